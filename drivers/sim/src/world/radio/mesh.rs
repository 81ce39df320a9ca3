//! The core's mesh, in the size that fits a node.

use tom_core::entropy::Seed;
use tom_core::identity::PublicKey;
use tom_core::radio::{LargeMesh, MeshError, MeshSettings, SmallMesh};
use tom_core::time::Instant;

use crate::suite::SimSuite;

/// A mesh of either size.
#[derive(Clone, Debug)]
pub(super) enum Mesh<C: SimSuite> {
    Small(Box<SmallMesh<C>>),
    Large(Box<LargeMesh<C>>),
}

/// Calls a method that both sizes have.
macro_rules! call {
    ($mesh:expr, $($call:tt)+) => {
        match $mesh {
            Mesh::Small(mesh) => mesh.$($call)+,
            Mesh::Large(mesh) => mesh.$($call)+,
        }
    };
}
pub(super) use call;

impl<C: SimSuite> Mesh<C> {
    /// A gateway's mesh is always large, since it needs room for guests.
    pub(super) fn new(
        small: bool,
        own: &PublicKey,
        settings: MeshSettings,
        seed: &Seed,
        now: Instant,
    ) -> Result<Self, MeshError> {
        Ok(if small && !settings.gateway {
            Self::Small(Box::new(SmallMesh::new(own, settings, seed, now)?))
        } else {
            Self::Large(Box::new(LargeMesh::new(own, settings, seed, now)?))
        })
    }
}
