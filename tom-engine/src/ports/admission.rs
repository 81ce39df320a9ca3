//! Who may write to which port now. Spec: ports, "Admission".

use tom_core::Node;
use tom_core::api::ports::{Admission, Admit, Arriving, Unread};
use tom_core::identity::Keys;
use tom_core::storage::Heap;
use tom_core::time::UnixTime;
use tom_core::wire::port::PortHeader;

use super::{HAS_STREAMS, Port, Ports};
use crate::files::Transfers;
use crate::join::Seeker;
use crate::services::Services;

/// What the core asks while it handles an input.
pub(crate) struct Gate<'a> {
    pub(crate) ports: &'a Ports,
    pub(crate) seeker: &'a Seeker,
    pub(crate) services: &'a Services,
    pub(crate) transfers: &'a Transfers,
    pub(crate) groups: &'a crate::groups::Groups,
    pub(crate) topics: &'a crate::topics::Topics,
    pub(crate) takes_signals: bool,
    pub(crate) time: UnixTime,
}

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

impl Admission for Gate<'_> {
    /// Spec PRT-6.
    fn admit(&self, message: &Arriving<'_>) -> Admit {
        let (ports, from, port) = (self.ports, message.from, Port(message.header.port));
        let is_live = message.header.has(PortHeader::LIVE);
        if ports.blocked.contains(from) || is_live != port.is_live() {
            return Admit::Closed;
        }
        let is_contact = || {
            message.is_friend
                || self.seeker.is_friend(from)
                || ports
                    .only_contacts
                    .as_ref()
                    .is_some_and(|named| named.contains(from))
        };
        let is_welcome = || !ports.admits_only_contacts() || is_contact();
        let is_open = match port {
            _ if port == Port::default() => {
                return if is_welcome() {
                    Admit::Yes
                } else {
                    Admit::Closed
                };
            }
            _ if port.is_the_engines() && !HAS_STREAMS => false,
            Port::STREAMS | Port::DIRECTORY => return Admit::Yes,
            Port::GROUPS | Port::GROUPS_LIVE => {
                self.groups.admits(message.bytes, is_welcome() && !is_live)
            }
            Port::CHANNELS => self.takes_signals && is_welcome(),
            Port::TOPICS => self.topics.admits(message.bytes),
            Port::REVOCATIONS => self
                .services
                .takes_revocation(from, message.bytes, self.time),
            Port::FILES => match self.transfers.admit(
                message,
                is_contact(),
                is_welcome() || self.groups.expects_offer_of(from),
            ) {
                Admit::Yes => true,
                refusal @ (Admit::Full | Admit::Closed) => return refusal,
            },
            _ => match ports.open.get(&port) {
                Some((_, access)) if access.listed.contains(from) => {
                    return ports.room(message, true);
                }
                open => open.is_some_and(|(_, access)| access.public) && is_welcome(),
            },
        };
        if is_open {
            ports.room(message, is_contact())
        } else {
            Admit::Closed
        }
    }
}
