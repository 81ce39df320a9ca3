//! What `tom-engine` needs for ports. It is no part of the promised interface. Spec: ports.

use crate::identity::{Handle, PublicKey};
use crate::wire::Reference;
use crate::wire::port::PortHeader;

/// Decides who may write to which port. Its answers are inputs like any other. Spec PRT-6.
pub trait Admission {
    /// Judges an authenticated message. A message may be judged several times, and be a duplicate.
    fn admit(&self, message: &Arriving<'_>) -> Admit;

    /// Whether nothing of this sender is answered, not even a handshake. Spec PRT-14.
    fn is_blocked(&self, _sender: &PublicKey) -> bool {
        false
    }

    /// Whether this port refuses classical messages. Spec HYB-20.
    fn requires_hybrid(&self, _port: crate::wire::port::Port) -> bool {
        false
    }

    /// A new message for port 0 has entered the inbox. Spec PAC-1.
    fn note_message(&self, _from: &PublicKey, _handle: Handle) {}

    /// A friend refuses this node's messages for so many seconds, or with 0 takes them again. Spec PAC-7.
    fn note_pause(&self, _by: &PublicKey, _seconds: u32) {}

    /// Whether later messages are held back for this one. Spec FLW-4.
    fn is_awaited(&self, _message: &Arriving<'_>) -> bool {
        false
    }

    /// A sender says which message another comes after. Spec ORD-11.
    fn note_skip(&self, _from: &PublicKey, _notice: &super::SkipNotice) {}
}

/// A message that waits for admission.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Arriving<'a> {
    /// Its sender.
    pub from: &'a PublicKey,
    /// That node's handle.
    pub handle: Handle,
    /// Its id. Spec CNT-6.
    pub id: Reference,
    /// Whether the application has written to that node.
    pub is_friend: bool,
    /// The default for BYTES.
    pub header: PortHeader,
    /// The application's bytes.
    pub bytes: &'a [u8],
    /// What its port has in the inbox, if that is a named one and the message is not live.
    pub of_port: Unread,
    /// Its sender's part of that.
    pub of_sender: Unread,
}

/// A part of the inbox.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Unread {
    /// Its entries.
    pub messages: u32,
    /// Their blocks.
    pub blocks: u32,
}

impl Unread {
    /// That of a named port, or of one sender in it.
    pub(crate) fn of(
        delivery: &crate::delivery::Messages<'_>,
        port: crate::wire::port::Port,
        sender: Option<Handle>,
    ) -> Self {
        let entries = delivery.inbox.values().filter(|entry| {
            entry
                .port
                .header()
                .is_some_and(|header| header.port == port)
                && sender.is_none_or(|sender| entry.contact.handle == sender)
        });
        entries.fold(Self::default(), |sum, entry| Self {
            messages: sum.messages + 1,
            blocks: sum.blocks + entry.payload.blocks(),
        })
    }
}

/// The answer of an [`Admission`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Admit {
    /// It may enter the inbox.
    Yes,
    /// Its port has no room now.
    Full,
    /// Its port is closed to this sender.
    Closed,
}

/// The unsettled messages for one port of one recipient.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct PortQueue {
    /// Their number.
    pub messages: u32,
    /// The blocks that they take.
    pub blocks: u32,
    /// The last one written.
    pub newest: Option<crate::wire::MessageId>,
}

/// What decides whether a live message should be sent now.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct LiveQueue {
    /// A new message would have to wait in the core.
    pub is_closed: bool,
    /// The window is not full.
    pub has_room: bool,
    /// The earliest time that the pace allows.
    pub next_send: crate::time::Instant,
    /// In bytes.
    pub in_flight: u32,
    /// In bytes, and without the dips in which the round trip is measured.
    pub window: u32,
    /// The way holds so much that short segments would not fill it.
    pub is_wide: bool,
}

#[cfg(feature = "open")]
impl<S: crate::storage::Storage, K: crate::identity::Keys, C: crate::crypto::Suite>
    crate::Node<S, K, C>
{
    /// What is under way to a named port. Spec PRT-8, PRT-9.
    #[doc(hidden)]
    pub fn port_queue(&mut self, to: &PublicKey, port: crate::wire::port::Port) -> PortQueue {
        let world = self.world();
        let contact = world.session.contacts.0.by_key(to.as_bytes());
        let queue = contact.and_then(crate::flow::Outgoing::to);
        let messages = queue
            .into_iter()
            .flat_map(|queue| queue.of_port(&world.delivery.outbox, port));
        messages.fold(PortQueue::default(), |sum, message| PortQueue {
            messages: sum.messages + 1,
            blocks: sum.blocks + message.envelope.blocks(),
            newest: sum.newest.or(Some(message.id)),
        })
    }

    /// The port that an unsettled message is addressed to.
    #[doc(hidden)]
    pub fn port_of(&mut self, id: crate::wire::MessageId) -> Option<crate::wire::port::Port> {
        let delivery = self.world().delivery;
        let crate::delivery::Found::Live(index) = delivery.find_id(id)? else {
            return None;
        };
        let header = delivery.outbox.get(index)?.port.header();
        Some(header.unwrap_or_default().port)
    }

    /// The port of a received, unconfirmed message.
    #[doc(hidden)]
    pub fn port_of_received(&mut self, id: super::DeliveryId) -> Option<crate::wire::port::Port> {
        let inbox = self.world().delivery.inbox;
        let header = inbox.by_key(&id.to_bytes())?.port.header();
        Some(header.unwrap_or_default().port)
    }

    /// What a named port has in the inbox. Spec PRT-7.
    #[doc(hidden)]
    pub fn port_inbox(&mut self, port: crate::wire::port::Port) -> Unread {
        Unread::of(&self.world().delivery, port, None)
    }

    /// The state of the live messages to this recipient, if it is a contact. Spec PRT-11.
    #[doc(hidden)]
    pub fn live_queue(&mut self, to: &PublicKey) -> Option<LiveQueue> {
        let mut world = self.world();
        let to = world.session.contacts.find(to)?;
        let lane = crate::flow::Lane::new(to, crate::delivery::Purpose::Live);
        let queue =
            crate::flow::SendQueue::of(&mut world.delivery, &mut world.session.contacts, lane);
        queue?.report()
    }

    /// The slowest part of the way to this contact, if any is slow. Spec CAR-26.
    #[doc(hidden)]
    pub fn slow_way(&mut self, to: &PublicKey) -> Option<super::SlowWay> {
        let world = self.world();
        if !world.cx.own.has_met_slow_link {
            return None;
        }
        world.slow_paths().slow_way(to)
    }

    /// The neighbour through which a guest or a closed node reaches the open network. Spec GWY-3.
    #[doc(hidden)]
    pub fn gateway(&mut self) -> Option<super::Gateway> {
        self.world().gateway()
    }

    /// Whether this guest has the only copy of an envelope of its own guests. Spec GWY-4.
    #[doc(hidden)]
    pub fn would_strand_guests(&mut self) -> bool {
        self.world().would_strand_guests()
    }
}
