//! Answers the core: which door a message is for, and whether its port has room. Spec: ports, "Admission".

use tom_core::Node;
use tom_core::api::ports::{Admission, Admit, Arriving, Unread};
use tom_core::identity::{Keys, PublicKey};
use tom_core::storage::Heap;
use tom_core::wire::port::PortHeader;

use super::{HAS_STREAMS, Port, Ports};
use crate::guard::{Door, Guard};

impl Ports {
    /// Whether that is less than so many quarters of a port's share.
    const fn is_below(&self, unread: Unread, quarters: u32) -> bool {
        let (most_entries, most_blocks) = self.inbox_share;
        4 * unread.messages < quarters * most_entries && 4 * unread.blocks < quarters * most_blocks
    }

    /// Spec PRT-7.
    const fn room(&self, message: &Arriving<'_>, is_contact: bool) -> Admit {
        let has_room = self.is_below(message.of_port, if is_contact { 4 } else { 3 })
            && self.is_below(message.of_sender, 2);
        if has_room { Admit::Yes } else { Admit::Full }
    }

    /// Whether further messages for a named port should wait in the store.
    pub(crate) fn is_crowded(&self, node: &mut Node<Heap, impl Keys>, port: Port) -> bool {
        port != Port::default() && !self.is_below(node.port_inbox(port.0), 1)
    }
}

impl Admission for Guard<'_> {
    /// Spec PRT-6.
    fn admit(&self, message: &Arriving<'_>) -> Admit {
        let (from, port) = (message.from, Port(message.header.port));
        if message.header.has(PortHeader::LIVE) != port.is_live() {
            return Admit::Closed;
        }
        if port.is_the_engines() {
            return self.admit_frame(message, port);
        }
        match self.ask(from, Door::Message(port)) {
            Ok(_) if port == Port::default() => Admit::Yes,
            Ok(pass) => self.ports.room(message, !pass.is_stranger),
            Err(_) => Admit::Closed,
        }
    }

    fn is_blocked(&self, sender: &PublicKey) -> bool {
        !self.lets_in(sender, Door::Handshake)
    }
}

impl Guard<'_> {
    /// A frame for one of the engine's own ports. The guard is asked again for an OPEN, a post and a publication.
    fn admit_frame(&self, message: &Arriving<'_>, port: Port) -> Admit {
        let (from, bytes) = (message.from, message.bytes);
        if !HAS_STREAMS || !self.lets_in(from, Door::Handshake) {
            return Admit::Closed;
        }
        let is_contact = self.contacts.has(from);
        let is_open = match port {
            Port::STREAMS | Port::DIRECTORY => return Admit::Yes,
            Port::GROUPS => self
                .groups
                .admits(bytes, self.lets_in(from, Door::Invitation)),
            Port::GROUPS_LIVE => self.groups.admits(bytes, false),
            Port::CHANNELS => self.takes_signals && self.lets_in(from, Door::Channel),
            Port::TOPICS => self.topics.admits(bytes),
            Port::REVOCATIONS => self.services.takes_revocation(from, bytes, self.time),
            Port::FILES => {
                let may_offer = self.lets_in(from, Door::Offer { notice: bytes });
                match self.transfers.admit(message, is_contact, may_offer) {
                    Admit::Yes => true,
                    refusal @ (Admit::Full | Admit::Closed) => return refusal,
                }
            }
            _ => false,
        };
        if !is_open {
            return Admit::Closed;
        }
        // Whoever the engine writes to, as a fellow member, gets a contact's room for frames, though no right.
        self.ports.room(message, is_contact || message.is_friend)
    }
}
