//! Lends a [rendezvous](crate::rendezvous) what it needs, and carries out what it decides.

use alloc::string::ToString;

use tom_core::identity::{Keys, PublicKey};

use super::{Messenger, waits};
use crate::Output;
use crate::api::reply;
use crate::ports::Ports;
use crate::rendezvous::{Action, Path, Progress, Surroundings};

impl<K: Keys> Messenger<K> {
    pub(super) fn continue_rendezvous(&mut self, ports: &Ports) {
        let around = Surroundings {
            now: self.base.now,
            time: self.base.time(),
            keys: self.base.node.keys(),
            traversal: self.base.node.settings().traversal,
            addresses: self.network.candidates(),
            links: &self.network.links,
            seeker: &self.network.seeker,
            contacts: &self.contacts,
            ports,
        };
        for action in self.rendezvous.run(&around) {
            self.act(action);
        }
        self.rendezvous.store(&mut self.base.outputs);
        self.network
            .seeker
            .ration_dials(self.rendezvous.has_board());
    }

    pub(crate) fn take_rendezvous_check(&mut self, path: Path, bytes: &[u8]) {
        if let Some(action) = self.rendezvous.take_check(self.base.now, path, bytes) {
            self.act(action);
        }
    }

    fn act(&mut self, action: Action) {
        let Self { base, network, .. } = self;
        match action {
            Action::Read(slot) => base.outputs.push(Output::ReadSlot { slot }),
            Action::Write(slot, record) => base.outputs.push(Output::WriteSlot { slot, record }),
            Action::Check(path, _) | Action::Connect(_, path) if !network.may_dial(path.remote) => {
            }
            Action::Check(Path { socket, remote }, bytes) => {
                let bytes = bytes.to_vec();
                base.outputs.push(Output::Check {
                    socket,
                    remote,
                    bytes,
                });
            }
            Action::Connect(peer, path) => network.connect(base, peer, path.socket, path.remote),
        }
    }

    /// The ticket for a new invite, if this node uses a board.
    pub(crate) fn issue_ticket(&mut self) -> Option<PublicKey> {
        if !self.rendezvous.is_on() {
            return None;
        }
        let base = &mut self.base;
        let ticket = self
            .rendezvous
            .issue_ticket(base.node.keys(), base.now, base.time());
        self.rendezvous.store(&mut base.outputs);
        base.wake();
        ticket
    }

    /// The user has turned to a contact.
    pub(super) fn seek_now(&mut self, peer: PublicKey) {
        let Self { base, network, .. } = self;
        if self.rendezvous.is_on() && network.seeker.is_friend(&peer) && !network.links.has(&peer) {
            self.rendezvous.note_written_to(peer, base.now, base.time());
            network.seeker.note_interest(&peer, base.now);
            base.wake();
        }
    }

    /// `None` if this peer is not sought.
    pub(super) fn progress_with(&self, peer: &PublicKey) -> Option<Progress> {
        if !self.rendezvous.is_on() {
            return None;
        }
        let mut sought = self.rendezvous.sought(self.base.now);
        sought.find_map(|(other, progress)| (other == *peer).then_some(progress))
    }

    pub(crate) fn rendezvous_status(&self) -> Option<reply::Rendezvous> {
        if !self.rendezvous.is_on() {
            return None;
        }
        let sought = self
            .rendezvous
            .sought(self.base.now)
            .map(|(peer, progress)| reply::Sought {
                address: peer.into(),
                code: waits::explain_search(progress).0,
            });
        Some(reply::Rendezvous {
            dht_answers: self.rendezvous.has_board(),
            outside: self.rendezvous.outside().map(|at| at.to_string()),
            sought: sought.collect(),
        })
    }
}
