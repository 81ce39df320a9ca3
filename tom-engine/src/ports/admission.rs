//! Who may write to which port now. Spec: ports, "Admission".

use tom_core::api::ports::{Admission, Admit, Arriving};
use tom_core::identity::{Handle, PublicKey};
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
}

impl Ports {
    /// The entries and blocks of the inbox that a port has, or one sender in it.
    fn usage(&self, port: Port, sender: Option<Handle>) -> (u32, u32) {
        let unread = self
            .unread
            .iter()
            .filter(|(id, (of, _))| *of == port && sender.is_none_or(|sender| id.sender == sender));
        unread.fold((0, 0), |(entries, sum), (_, (_, blocks))| {
            (entries + 1, sum + blocks)
        })
    }

    /// Whether that is less than so many quarters of a port's share.
    fn is_below(&self, (entries, blocks): (u32, u32), quarters: u32) -> bool {
        let (most_entries, most_blocks) = self.inbox_share;
        4 * entries < quarters * most_entries && 4 * blocks < quarters * most_blocks
    }

    /// Whether further messages for a named port should wait in the store.
    pub(crate) fn is_crowded(&self, port: Port) -> bool {
        port != Port::default() && !self.is_below(self.usage(port, None), 1)
    }

    /// Spec PRT-7.
    fn room(&self, port: Port, from: &PublicKey, is_contact: bool) -> Admit {
        let has_room = self.is_below(self.usage(port, None), if is_contact { 4 } else { 3 })
            && self.is_below(self.usage(port, Some(from.handle())), 2);
        if has_room { Admit::Yes } else { Admit::Full }
    }
}

impl Admission for Gate<'_> {
    /// Spec PRT-6.
    fn admit(&self, message: &Arriving<'_>) -> Admit {
        let (ports, from, port) = (self.ports, message.from, Port(message.header.port));
        let is_live = message.header.has(PortHeader::LIVE);
        if ports.blocked.contains(from)
            || is_live != [Port::STREAMS, Port::DIRECTORY].contains(&port)
        {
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
            Port::REVOCATIONS => self.services.takes_revocation(from, message.bytes),
            Port::FILES => {
                match self
                    .transfers
                    .admit(from, message.bytes, is_contact(), is_welcome())
                {
                    Admit::Yes => true,
                    refusal @ (Admit::Full | Admit::Closed) => return refusal,
                }
            }
            _ => match ports.open.get(&port) {
                Some((_, access)) if access.listed.contains(from) => {
                    return ports.room(port, from, true);
                }
                open => open.is_some_and(|(_, access)| access.public) && is_welcome(),
            },
        };
        if is_open {
            ports.room(port, from, is_contact())
        } else {
            Admit::Closed
        }
    }
}
