//! Runs the rendezvous on a node: lends it the links and contacts, and turns its actions into outputs and dials.
//!
//! The algorithm is UDP hole punching, with a public board as its signalling channel. Spec: rendezvous.

use tom_core::identity::{Keys, PublicKey};

use super::{Action, Path, Rendezvous, Surroundings};
use crate::Output;
use crate::base::Base;
use crate::contacts::ContactList;
use crate::groups::Groups;
use crate::links::Network;
use crate::ports::Ports;

impl Rendezvous {
    pub(crate) fn tick<K: Keys>(
        &mut self,
        base: &mut Base<K>,
        network: &mut Network<K>,
        contacts: &ContactList,
        ports: &Ports,
        groups: &Groups,
    ) {
        let around = Surroundings {
            now: base.now,
            time: base.time(),
            keys: base.node.keys(),
            traversal: base.node.settings().traversal,
            addresses: network.candidates(),
            links: &network.links,
            seeker: &network.seeker,
            contacts,
            ports,
            groups,
        };
        for action in self.run(&around) {
            action.execute(base, network);
        }
        self.store(&mut base.outputs);
        network.seeker.ration_dials(self.has_board());
        network.seeker.is_hiding = self.is_on();
        if self.is_on() {
            network.close_links_to_blocked(base);
        }
    }

    /// Takes a connectivity check that it [expects](Self::expects_check).
    pub(crate) fn on_check<K: Keys>(
        &mut self,
        base: &mut Base<K>,
        network: &mut Network<K>,
        path: Path,
        bytes: &[u8],
    ) {
        if let Some(action) = self.take_check(base.now, path, bytes) {
            action.execute(base, network);
        }
    }

    /// The user has turned to a contact. A friend to whom there is no link is then sought before others.
    pub(crate) fn seek_now<K: Keys>(
        &mut self,
        base: &mut Base<K>,
        network: &mut Network<K>,
        peer: PublicKey,
    ) {
        if self.is_on() && network.seeker.is_friend(&peer) && !network.links.has(&peer) {
            self.note_written_to(peer, base.now, base.time());
            network.seeker.note_interest(&peer, base.now);
            base.wake();
        }
    }
}

impl Action {
    fn execute<K: Keys>(self, base: &mut Base<K>, network: &mut Network<K>) {
        match self {
            Self::Read(slot) => base.outputs.push(Output::ReadSlot { slot }),
            Self::Write(slot, record) => base.outputs.push(Output::WriteSlot { slot, record }),
            Self::Check(path, _) | Self::Connect(_, path) if !network.may_dial(path.remote) => {}
            Self::Check(Path { socket, remote }, bytes) => {
                let bytes = bytes.to_vec();
                base.outputs.push(Output::Check {
                    socket,
                    remote,
                    bytes,
                });
            }
            Self::Connect(peer, path) => network.connect(base, peer, path.socket, path.remote),
        }
    }
}
