//! All that a room may know of its node, and do to it.
//!
//! A room gets a `&mut dyn Context` with each call. So it is compiled once, whatever holds the node's keys, and a test
//! can run it on a [`bench`](mod@bench) in place of an engine. The context never calls a room: what the core reports
//! while a room is at work waits in [`News`] for the next round.

mod alarm;
#[cfg(test)]
pub(crate) mod bench;
mod live;
mod news;
mod returns;

use alloc::vec::Vec;

use tom_core::Settings;
use tom_core::api::{Command, DeliveryId, Gateway};
use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::port::PortHeader;
use tom_core::wire::{MessageId, Reference};

use crate::api::{Event, Reply, RequestError, RequestId};
use crate::contacts::ContactList;
use crate::output::Outputs;
use crate::sorted::SortedSet;
use crate::wire::retirement::Statement;
use crate::wire::roster::{COMPUTER, ON_RADIO, PHONE, SERVER};
use crate::{Port, StoreKey};
pub(crate) use alarm::Alarm;
pub(crate) use live::{Live, live_payload};
pub(crate) use news::{Arrived, News, Settled};

/// The bytes that are usually ahead of a frame on a slow way, and those of the longest message and a full queue.
const SHORT_QUEUE: u64 = 8 << 10;
const LONG_QUEUE: u64 = 96 << 10;

/// The best kind of link that a node has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reach {
    Nobody,
    Radio,
    Internet,
}

pub(crate) trait Context {
    // Time.

    fn now(&self) -> Instant;
    /// For how long the node has run.
    fn uptime(&self) -> Span;
    /// Wall time, as the neighbours have corrected it.
    fn time(&self) -> UnixTime;
    /// The time by which something that is kept for `life` is erased. It leaves out recent jumps of the clock.
    fn steady_time(&self, life: Span) -> UnixTime;

    // This node.

    /// They sign for it.
    fn keys(&self) -> &dyn Keys;
    fn settings(&self) -> &Settings;
    /// The most bytes in a message.
    fn max_payload(&mut self) -> usize;

    // Its peers.

    fn reach(&self) -> Reach;
    /// The first `most` peers to which it has a link. Metered links count only if it has no others.
    fn neighbours(&self, most: usize) -> Vec<PublicKey>;
    fn is_neighbour(&self, peer: &PublicKey) -> bool;
    /// The neighbour through which a guest or a closed node reaches the open network.
    fn gateway(&mut self) -> Option<Gateway>;
    /// How long a segment for this peer should be, if the way carries many long frames at a time.
    fn long_segment_len(&mut self, peer: &PublicKey) -> Option<usize>;
    /// Whether the window and the pace allow one more live message to this peer. If not, a round follows when they do.
    fn has_live_window(&mut self, peer: &PublicKey) -> bool;
    /// What a slow way to this peer adds to the wait for an answer, if so many bytes may be ahead of it.
    fn slack(&mut self, peer: &PublicKey, bytes: u64) -> Span;
    /// Whether it dials this peer for as long as it runs.
    fn is_friend(&self, peer: &PublicKey) -> bool;
    fn contacts(&self) -> &ContactList;
    /// Call this only for what the user has asked for, with the address that the user has given.
    fn make_contact(&mut self, peer: PublicKey);
    /// From now on nothing goes to the statement's key.
    fn note_retired(&mut self, statement: Statement);
    /// Recalls the messages to retired keys, and stops dialling them.
    fn recall_from_retired(&mut self);
    /// At least how many nodes may still hold a recalled message for this peer.
    fn unconfirmed_holders_for(&mut self, peer: &PublicKey) -> u32;
    /// Keeps the link to this peer from resting.
    fn note_traffic(&mut self, peer: PublicKey);
    /// The same for something that the user sends or fetches. It may make a friend.
    fn note_written_to(&mut self, peer: PublicKey);
    /// The peer may have become a friend, but the user has not made it a contact.
    fn note_stranger(&mut self, peer: PublicKey);
    /// A group has other members, whom a rendezvous may have to seek.
    fn note_new_members(&mut self);
    /// Fetches a pair key ahead of the first message. The peer sees that, so it has to know of this node's interest.
    fn prepare(&mut self, peer: PublicKey);

    // Sending.

    /// Sends a message that is stored, repeated and put into custody.
    fn send_message(
        &mut self,
        to: PublicKey,
        header: PortHeader,
        bytes: &[u8],
    ) -> Result<MessageId, Refusal>;
    /// Takes such a message back, also from its holders, unless it has been proven.
    fn recall_message(&mut self, id: Reference);
    /// Those of [`News::awaited`] that it is still trying to deliver.
    fn awaited_under_way(&mut self) -> SortedSet<MessageId>;
    /// Gives the core a command. That for a message returns its id.
    fn command(&mut self, command: Command<'_>) -> Result<Option<MessageId>, Refusal>;
    /// Says that a room has dealt with a stored message, so that its sender gets the proof.
    fn confirm(&mut self, id: DeliveryId);
    /// The same for a live one.
    fn confirm_live(&mut self, id: DeliveryId);
    /// Carries out all that the core has to say.
    fn drain(&mut self);
    fn live(&mut self) -> &mut Live;
    fn news(&mut self) -> &mut News;

    // Storing and replying.

    fn outputs(&mut self) -> &mut Outputs;
}

impl dyn Context + '_ {
    pub(crate) fn address(&self) -> PublicKey {
        *self.keys().public()
    }

    /// Wall time in milliseconds. Within a second it only shows which came first.
    pub(crate) fn unix_ms(&self) -> u64 {
        1_000 * self.time().as_secs() + self.now().as_millis() % 1_000
    }

    /// The kind of device that this node is, as groups and topics name it.
    pub(crate) fn device_class(&self) -> u8 {
        if self.reach() == Reach::Radio {
            return ON_RADIO;
        }
        // The more a node offers the open network, the larger its machine.
        match self.settings().open.map(|network| network.service) {
            Some(..=2) => PHONE,
            Some(3) | None => COMPUTER,
            Some(4..) => SERVER,
        }
    }

    /// What a slow way adds to the pause before a question is repeated. Spec CAR-27.
    pub(crate) fn short_slack(&mut self, peer: &PublicKey) -> Span {
        self.slack(peer, SHORT_QUEUE)
    }

    /// What it adds to the wait before a frame or its peer is given up.
    pub(crate) fn long_slack(&mut self, peer: &PublicKey) -> Span {
        self.slack(peer, LONG_QUEUE)
    }

    /// Asks for another round of the rooms, because one of them has new work.
    pub(crate) fn wake(&mut self) {
        self.news().is_due = true;
    }

    /// Sends a message to one of the engine's own ports.
    pub(crate) fn send_notice(
        &mut self,
        to: PublicKey,
        port: Port,
        bytes: &[u8],
    ) -> Result<MessageId, Refusal> {
        self.send_message(to, PortHeader::new(port.0, 0), bytes)
    }

    pub(crate) fn store(&mut self, key: StoreKey, bytes: Vec<u8>) {
        self.outputs().store(key, bytes);
    }

    pub(crate) fn unstore(&mut self, key: StoreKey) {
        self.outputs().unstore(key);
    }

    pub(crate) fn reply(&mut self, id: RequestId, result: Result<Reply, RequestError>) {
        self.outputs().reply(id, result);
    }

    pub(crate) fn emit(&mut self, event: Event) {
        self.outputs().emit(event);
    }
}
