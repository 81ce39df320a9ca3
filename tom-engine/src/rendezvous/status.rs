//! Reports how the search for each peer stands. Spec: rendezvous, "Who is sought".

use alloc::string::ToString;

use tom_core::identity::PublicKey;
use tom_core::time::Instant;

use super::{Progress, Rendezvous};
use crate::api::{Code, reply};

impl Rendezvous {
    /// `None` if this peer is not sought, and need not be.
    pub(crate) fn progress_with(&self, now: Instant, peer: &PublicKey) -> Option<Progress> {
        if !self.is_on() {
            return self.needs_board.contains(peer).then_some(Progress::NoBoard);
        }
        self.sought(now)
            .find_map(|(other, progress)| (other == *peer).then_some(progress))
    }

    pub(crate) fn status(&self, now: Instant) -> Option<reply::Rendezvous> {
        if !self.is_on() {
            return None;
        }
        let sought = self.sought(now).map(|(peer, progress)| reply::Sought {
            address: peer.into(),
            code: progress.explain().0,
        });
        Some(reply::Rendezvous {
            dht_answers: self.has_board(),
            outside: self.outside().map(|at| at.to_string()),
            sought: sought.collect(),
        })
    }
}

impl Progress {
    /// What a message to this peer waits for, as a code and in words.
    pub(crate) const fn explain(self) -> (Code, &'static str) {
        match self {
            Self::NoBoard if !crate::HAS_RENDEZVOUS => (Code::AwaitsDht, super::NO_BOARD),
            Self::NoBoard => (
                Code::AwaitsDht,
                "from another network its recipient's invite needs the DHT, which this node does not use; turn `meet` on, or join a node that both can reach",
            ),
            Self::BoardIsSilent => (
                Code::AwaitsDht,
                "the DHT does not answer, so its recipient cannot be found; is UDP blocked here?",
            ),
            Self::Looking => (
                Code::AwaitsRoute,
                "its recipient is being looked for in the DHT",
            ),
            Self::Away => (
                Code::AwaitsPeer,
                "its recipient does not answer in the DHT: they are away, do not look for you there, or one of your clocks is wrong",
            ),
            Self::NoPath => (
                Code::AwaitsRelay,
                "its recipient is online, but your two NATs let no link through; join a node that both can reach",
            ),
        }
    }
}
