//! Role, score and anchor, as an application sees them. Spec: accounts; presence.

use super::calls::accepted;
use super::{Command, Input, Role};
use crate::crypto::Suite;
use crate::error::Refusal;
use crate::identity::{Keys, PublicKey};
use crate::node::Node;
use crate::report::{AnchorReport, Score, VitalSigns};
use crate::storage::Storage;
use crate::time::Instant;

impl<S: Storage, K: Keys, C: Suite> Node<S, K, C> {
    /// The work that the open network has recently given this node. [`Event::Role`](super::Event::Role) reports each
    /// change.
    #[must_use]
    pub fn role(&mut self) -> Role {
        self.world().open.role()
    }

    /// What this node has given and taken, and how its neighbours rate it. All zero outside an open network.
    #[must_use]
    pub fn score(&mut self) -> Score {
        let mut world = self.world();
        world.open.score(&world.cx)
    }

    /// The health of the open network.
    #[must_use]
    pub fn vital_signs(&mut self) -> VitalSigns {
        let mut world = self.world();
        world.open.vital_signs(&world.cx)
    }

    /// Publishes `state` as the next version of this node's anchor. The node first asks its observers for the
    /// current version, and then reports [`Event::AnchorSet`](super::Event::AnchorSet). Until then,
    /// another call replaces the state.
    ///
    /// # Errors
    /// The node is not in an open network or has no wall time, or it is already reading eight other anchors. Nothing
    /// changed.
    pub fn set_anchor(&mut self, now: Instant, state: [u8; 32]) -> Result<(), Refusal> {
        accepted(self.handle_input(now, Input::Command(Command::SetAnchor(state))))
    }

    /// Asks an identity's observers for its anchor and presence. [`Event::AnchorRead`](super::Event::AnchorRead)
    /// follows within about 30 s, and [`Self::anchor`] then has the result.
    ///
    /// # Errors
    /// The node is not in an open network or has no wall time, or it is already reading eight other anchors. Nothing
    /// changed.
    pub fn read_anchor(&mut self, now: Instant, of: PublicKey) -> Result<(), Refusal> {
        accepted(self.handle_input(now, Input::Command(Command::ReadAnchor(of))))
    }

    /// The result of [`Self::read_anchor`] for this identity, once the reading has finished. Only the latest eight
    /// readings are kept.
    #[must_use]
    pub fn anchor(&mut self, of: &PublicKey) -> Option<AnchorReport> {
        self.world().open.presence()?.report(of)
    }
}
