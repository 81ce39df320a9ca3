//! What an application can know of a node without asking it.

use tom_engine::Peer;

use super::{Error, Sim};
use crate::time::Time;

/// What the [faults](super::Fault) so far have made of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NodeState {
    /// It has started and not stopped. It may be asleep.
    pub is_up: bool,
    /// How often it has started.
    pub starts: u32,
    /// When it last started.
    pub started_at: Time,
    /// When it wakes, or last woke.
    pub asleep_until: Time,
    /// Its disk takes no writes.
    pub is_disk_full: bool,
}

impl Sim {
    /// A node's state, also while it is down.
    ///
    /// # Errors
    /// There is no such node.
    pub fn state(&self, node: u32) -> Result<NodeState, Error> {
        self.ensure_exists(node)?;
        let host = self.host(node);
        Ok(NodeState {
            is_up: host.is_up(),
            starts: host.starts,
            started_at: host.started_at,
            asleep_until: host.asleep_until,
            is_disk_full: host.disk.fails,
        })
    }

    /// Whether a node is up and awake.
    #[must_use]
    pub fn runs(&self, node: u32) -> bool {
        let state = self.state(node);
        state.is_ok_and(|state| state.is_up && state.asleep_until <= self.now)
    }

    /// A node's address with that of its socket, which is private behind a NAT.
    ///
    /// # Errors
    /// There is no such node.
    pub fn peer(&self, node: u32) -> Result<Peer, Error> {
        self.ensure_exists(node)?;
        let host = self.host(node);
        Ok(Peer::at(host.address(), &[host.sockets.local()]))
    }
}
