//! Answers the core: which door a message is for, and whether its port has room. Spec: ports, "Admission".

use core::cell::RefCell;

use tom_core::api::ports::{Admission, Admit, Arriving};
use tom_core::api::{DeliveryId, SkipNotice};
use tom_core::identity::{Handle, PublicKey};
use tom_core::time::Instant;
use tom_core::wire::port::PortHeader;

use super::Rooms;
use crate::api::OwnPort;
use crate::guard::{Door, Guard};
use crate::order::{Arrivals, Awaited, Skip};
use crate::pacing::Pacing;
use crate::ports::Shares;
use crate::spool::MaybeSpool;
use crate::{HAS_STREAMS, Port};

/// What the core asks while it takes a datagram, before it proves anything.
pub(crate) struct Doorman<'a> {
    pub(crate) guard: Guard<'a>,
    pub(crate) shares: Shares,
    pub(crate) spool: &'a MaybeSpool,
    pub(crate) stranger_limit: u64,
    pub(crate) now: Instant,
    /// It has to hear of each message before the next one of the same datagram is judged.
    pub(crate) pacing: RefCell<&'a mut Pacing>,
    pub(crate) arrivals: RefCell<&'a mut Arrivals>,
    /// Whether the user keeps a link to a peer.
    pub(crate) is_kept: &'a dyn Fn(&PublicKey) -> bool,
    pub(crate) rooms: &'a Rooms,
}

impl Admission for Doorman<'_> {
    /// Spec PRT-6.
    fn admit(&self, message: &Arriving<'_>) -> Admit {
        let port = Port(message.header.port);
        let own = port.own();
        let is_live = message.header.has(PortHeader::LIVE);
        // A peer of release 0.7 reports a node that does not prove this probe as outdated. Spec RET-9.
        if is_live && port == Port::REVOCATIONS && message.bytes.is_empty() {
            return self.admit_frame(message, OwnPort::Directory);
        }
        if is_live != own.is_some_and(OwnPort::is_live) {
            return Admit::Closed;
        }
        if let Some(own) = own {
            return self.admit_frame(message, own);
        }
        match self.guard.ask(message.from, Door::Message(port)) {
            Ok(_) if port == Port::default() && self.is_paused(message) => Admit::Full,
            Ok(pass) if pass.is_stranger && self.is_crowding_disk(message) => Admit::Full,
            // The core shares out the default port itself.
            Ok(_) if port == Port::default() => Admit::Yes,
            Ok(pass) => self.admit_to_share(message, !pass.is_stranger),
            Err(_) => Admit::Closed,
        }
    }

    fn is_blocked(&self, sender: &PublicKey) -> bool {
        !self.guard.lets_in(sender, Door::Handshake)
    }

    fn requires_hybrid(&self, port: tom_core::wire::port::Port) -> bool {
        self.guard.ports.requires_hybrid(Port(port))
    }

    fn note_message(&self, from: &PublicKey, handle: Handle) {
        if self.is_stranger(from) {
            self.pacing.borrow_mut().charge(self.now, from, handle);
        }
    }

    fn note_pause(&self, by: &PublicKey, seconds: u32) {
        self.pacing.borrow_mut().note_pause(self.now, by, seconds);
    }

    fn is_awaited(&self, message: &Arriving<'_>) -> bool {
        self.awaits(message) != Awaited::No
    }

    fn note_skip(&self, from: &PublicKey, notice: &SkipNotice) {
        // Each port takes an entry, so a sender may name only those that it can write to.
        if let Some((port, skip)) = Skip::read(notice)
            && (port.own().is_some() || self.guard.lets_in(from, Door::Message(port)))
        {
            let party = port.party(from.handle());
            self.arrivals.borrow_mut().note_skip(self.now, party, skip);
        }
    }
}

impl Doorman<'_> {
    fn awaits(&self, message: &Arriving<'_>) -> Awaited {
        self.arrivals.borrow().awaits(DeliveryId {
            sender: Port(message.header.port).party(message.handle),
            reference: message.id,
        })
    }

    /// Held messages may fill a share, and only the missing one can release them. Those of later gaps get less room,
    /// so that they never take that of the first. Spec PRT-7.
    fn admit_to_share(&self, message: &Arriving<'_>, is_contact: bool) -> Admit {
        let has_room = self.shares.admits(message, is_contact)
            || match self.awaits(message) {
                Awaited::No => false,
                Awaited::InLaterGap => self.shares.is_within(message, 2),
                Awaited::InFirstGap => self.shares.is_within(message, 4),
            };
        if has_room { Admit::Yes } else { Admit::Full }
    }

    /// Spec FLW-39.
    fn is_crowding_disk(&self, message: &Arriving<'_>) -> bool {
        let (port, limit) = (Port(message.header.port), self.stranger_limit);
        (self.spool.get()).is_some_and(|spool| spool.is_crowding(message.from, port, limit))
            && self.is_stranger(message.from)
            && !self.is_awaited(message)
    }

    fn is_stranger(&self, peer: &PublicKey) -> bool {
        !self.guard.contacts.has(peer) && !(self.is_kept)(peer)
    }

    /// Spec PAC-5.
    fn is_paused(&self, message: &Arriving<'_>) -> bool {
        self.is_stranger(message.from) && !self.pacing.borrow_mut().admits(self.now, message.handle)
    }

    /// A frame for one of the engine's own ports. The guard is asked again for an OPEN, a post and a publication.
    fn admit_frame(&self, message: &Arriving<'_>, port: OwnPort) -> Admit {
        let Self { guard, rooms, .. } = self;
        let Arriving { from, bytes, .. } = *message;
        if !HAS_STREAMS || !guard.lets_in(from, Door::Handshake) {
            return Admit::Closed;
        }
        let is_contact = guard.contacts.has(from);
        let is_open = match port {
            // These are live, and leave the inbox at once.
            OwnPort::Streams | OwnPort::Directory => return Admit::Yes,
            OwnPort::Revocations => {
                let owners = rooms.topics.owners();
                rooms.takes_retirement(guard, bytes)
                    || (rooms.services).takes_revocation(from, bytes, owners, guard.time)
            }
            OwnPort::Files => {
                let is_expected = rooms.groups.expects_offer(from, bytes);
                let may_offer = guard.lets_in(from, Door::Offer { is_expected });
                match rooms.transfers.admit(message, is_contact, may_offer) {
                    Admit::Yes => true,
                    refusal @ (Admit::Full | Admit::Closed) => return refusal,
                }
            }
            OwnPort::Groups => {
                let may_invite = guard.lets_in(from, Door::Invitation);
                rooms.groups.admits(bytes, may_invite)
            }
            // An invitation is never live.
            OwnPort::GroupsLive => rooms.groups.admits(bytes, false),
            // Spec PRT-17.
            OwnPort::Discard => guard.lets_in(from, Door::Message(Port::default())),
            OwnPort::Topics => rooms.topics.admits(bytes),
            OwnPort::Channels => rooms.signals.is_some() && guard.lets_in(from, Door::Channel),
        };
        if !is_open {
            return Admit::Closed;
        }
        // Whoever the engine writes to, as a fellow member, gets a contact's room for frames, though no right.
        self.admit_to_share(message, is_contact || message.is_friend)
    }
}
