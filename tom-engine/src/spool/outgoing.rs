//! Accepted messages that wait in the store until the core's outbox has room. Spec FLW-23, FLW-26.

use alloc::vec::Vec;

use tom_core::api::{MessageState, Outgoing, Policy};
use tom_core::error::{Full, Refusal, TableName};
use tom_core::identity::PublicKey;
use tom_core::report::UnsettledMessage;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::port::PortHeader;
use tom_core::wire::{MessageId, Reference};
use zeroize::Zeroizing;

use super::queues::{ALL_AHEAD_BYTES, Entry};
use super::record::{ANY_PROTECTION, HYBRID, Head, QUIET, TRACE};
use super::{Clock, Spool};
use crate::api::{Event, RequestError};
use crate::output::Outputs;
use crate::store_key::BadRecord;
use crate::{Output, Port};

/// How often the queues are searched for expired messages, and offered to the core in any case.
const SWEEP: Span = Span::from_secs(1);
/// A queue from which nothing has left for this long has stalled.
const STALLED: Span = Span::from_secs(2);

pub(crate) fn expired(id: [u8; 16]) -> Event {
    Event::Message {
        id: MessageId(id),
        state: MessageState::Expired.into(),
    }
}

/// `Prefer` is stored as no policy at all, and so becomes the node's.
fn policy_flag(policy: Option<Policy>) -> u8 {
    match policy {
        Some(Policy::Require) => HYBRID,
        Some(Policy::Any) => ANY_PROTECTION,
        _ => 0,
    }
}

fn policy_of(flags: u8) -> Option<Policy> {
    if flags & HYBRID != 0 {
        return Some(Policy::Require);
    }
    (flags & ANY_PROTECTION != 0).then_some(Policy::Any)
}

fn age_of(entry: &Entry, now: Instant) -> Span {
    Span::from_secs(now.since(entry.since).as_secs() + u64::from(entry.age))
}

/// For how long a message with this expiry still lives.
fn life_left(clock: Clock, expiry: UnixTime) -> Span {
    let longest = clock.longest.as_secs();
    let left_at = |time: UnixTime| expiry.as_secs().saturating_sub(time.as_secs());
    if left_at(clock.time) > 0 {
        return Span::from_secs(left_at(clock.time).min(longest));
    }
    // It may seem expired only because the clock has jumped ahead. But more than the longest lifetime is left only of a
    // message that was written after that jump.
    let left = left_at(clock.steady_time);
    Span::from_secs(if left <= longest { left } else { 0 })
}

fn entry(clock: Clock, id: [u8; 16], version: u32, head: Head) -> Entry {
    Entry {
        id,
        version,
        len: head.len,
        age: 0,
        since: clock.now,
        expiry: clock.now.plus(life_left(clock, head.expiry)),
        stored_expiry: None,
        record: None,
        handed_over: false,
    }
}

/// Whether a message has expired for certain. Until the time is confirmed, a restored one follows each correction.
fn has_expired(entry: &mut Entry, clock: Clock) -> bool {
    if let Some(expiry) = entry.stored_expiry {
        entry.expiry = clock.now.plus(life_left(clock, expiry));
        let may_live = clock.time.as_secs() < expiry.as_secs().saturating_add(clock.unconfirmed);
        if clock.unconfirmed > 0 && may_live {
            return false;
        }
        entry.stored_expiry = None;
    }
    entry.expiry <= clock.now
}

/// The first message of a queue, while it is offered to the core.
pub(crate) struct First {
    pub(crate) id: MessageId,
    pub(crate) age: Span,
    to: PublicKey,
    left: Span,
    record: Zeroizing<Vec<u8>>,
}

impl First {
    pub(crate) fn message(&self) -> Result<(PortHeader, Outgoing<'_>), BadRecord> {
        let (head, _, payload) = Head::split(&self.record, self.to).ok_or(BadRecord)?;
        let mut message = Outgoing::new(head.party, payload)
            .class(head.class)
            .lifetime(Some(self.left))
            .trace(head.flags & TRACE != 0)
            .policy(policy_of(head.flags));
        message.id = Some(&self.id);
        let flags = if head.flags & QUIET == 0 {
            0
        } else {
            PortHeader::QUIET
        };
        Ok((PortHeader::new(head.port.0, flags), message))
    }
}

impl Spool {
    /// The newest message that waits for this port of a recipient.
    pub(crate) fn newest_outgoing(&self, to: &PublicKey, port: Port) -> Option<MessageId> {
        let at = self.outgoing.find(to, port)?;
        Some(MessageId(self.outgoing.queues[at].entries.back()?.id))
    }

    pub(crate) fn check_outgoing(&self, port: Port, message: &Outgoing<'_>) -> Result<(), Refusal> {
        // The user has chosen the recipient, so it gets a friend's share.
        if self
            .outgoing
            .admits(&message.to, port, message.payload.len() as u32, true)
        {
            return Ok(());
        }
        Err(Refusal::Full(Full {
            table: TableName::Outbox,
            capacity: self.outgoing.limits.messages,
        }))
    }

    pub(crate) fn store_outgoing(
        &mut self,
        clock: Clock,
        outputs: &mut Outputs,
        id: MessageId,
        header: PortHeader,
        message: &Outgoing<'_>,
    ) {
        let trace = if message.trace { TRACE } else { 0 };
        let quiet = if header.has(PortHeader::QUIET) {
            QUIET
        } else {
            0
        };
        let head = Head {
            party: message.to,
            port: Port(header.port),
            expiry: clock.time.plus(message.lifetime.unwrap_or(clock.longest)),
            len: message.payload.len() as u32,
            class: message.class,
            flags: trace | quiet | policy_flag(message.policy),
        };
        let version = self.outgoing.next_version(&head.party, head.port);
        outputs.push(Output::Store {
            key: self.outgoing.key(id.0),
            version,
            // The engine removes it when it expires, by a clock that may have been set meanwhile.
            expires: None,
            bytes: head.write(&[], message.payload),
            may_linger: false,
        });
        self.push_outgoing(head, entry(clock, id.0, version, head));
    }

    pub(crate) fn restore_outgoing(
        &mut self,
        clock: Clock,
        id: [u8; 16],
        version: u32,
        head: &[u8],
        age: Span,
    ) -> Result<(), BadRecord> {
        let head = Head::read(head, None).ok_or(BadRecord)?;
        let entry = Entry {
            age: u32::try_from(age.as_secs()).unwrap_or(u32::MAX),
            stored_expiry: (clock.unconfirmed > 0).then_some(head.expiry),
            ..entry(clock, id, version, head)
        };
        self.push_outgoing(head, entry);
        Ok(())
    }

    fn push_outgoing(&mut self, head: Head, entry: Entry) {
        self.sweep_at.get_or_insert(entry.since.plus(SWEEP));
        let queue = self.outgoing.push(head.party, head.port, entry);
        self.may_move |= queue.ahead + 1 == queue.entries.len();
    }

    pub(crate) fn loaded_outgoing(&mut self, id: [u8; 16], bytes: Option<&[u8]>) {
        // It may have expired or been recalled meanwhile.
        if let Some((at, position)) = self.outgoing.find_ahead(&id) {
            // A missing record is found out when it is its turn.
            let record = bytes.unwrap_or_default().to_vec();
            self.outgoing.queues[at].entries[position].record = Some(record.into());
            self.may_move = true;
        }
    }

    pub(crate) const fn outgoing_queues(&self) -> usize {
        self.outgoing.queues.len()
    }

    /// The first message of a queue, if it has been read back. [Put it back](Self::put_back), or
    /// [remove it](Self::remove_first).
    pub(crate) fn take_first(&mut self, now: Instant, at: usize) -> Option<First> {
        let queue = &mut self.outgoing.queues[at];
        let first = queue.entries.front_mut()?;
        if first.stored_expiry.is_some() && first.expiry <= now {
            return None;
        }
        Some(First {
            record: first.record.take()?,
            id: MessageId(first.id),
            age: age_of(first, now),
            to: queue.party,
            left: first.expiry.since(now),
        })
    }

    /// The core has no room for it yet.
    pub(crate) fn put_back(&mut self, now: Instant, at: usize, first: First) {
        let side = &mut self.outgoing;
        side.queues[at].entries[0].record = Some(first.record);
        // Queues that cannot move must not hold all the memory for reading ahead.
        if side.ahead_bytes >= ALL_AHEAD_BYTES {
            side.unload(at);
            side.queues[at].paused_until = now.plus(SWEEP);
        }
    }

    /// Returns whether the queue has more.
    pub(crate) fn remove_first(&mut self, now: Instant, at: usize, outputs: &mut Outputs) -> bool {
        let queue = &mut self.outgoing.queues[at];
        let has_more = queue.entries.len() > 1;
        queue.moved = now;
        self.outgoing.remove((at, 0), outputs);
        has_more
    }

    /// Removes what has expired, if it is time to look.
    pub(crate) fn sweep(&mut self, clock: Clock, outputs: &mut Outputs) {
        let now = clock.now;
        if self.sweep_at.take_if(|at| *at <= now).is_none() {
            return;
        }
        let side = &mut self.outgoing;
        // From the end, since entries and queues are removed.
        for at in (0..side.queues.len()).rev() {
            for position in (0..side.queues[at].entries.len()).rev() {
                if has_expired(&mut side.queues[at].entries[position], clock)
                    && let Some(entry) = side.remove((at, position), outputs)
                {
                    outputs.emit(expired(entry.id));
                }
            }
        }
        self.sweep_at = (!side.queues.is_empty()).then(|| now.plus(SWEEP));
        self.may_move = true;
    }

    /// Returns false if no such message waits here.
    pub(crate) fn recall(&mut self, id: Reference, outputs: &mut Outputs) -> bool {
        let is_it = |entry: &Entry| entry.id.starts_with(&id.0);
        let mut queues = self.outgoing.queues.iter().enumerate();
        let place =
            queues.find_map(|(at, queue)| Some((at, queue.entries.iter().position(is_it)?)));
        let Some(entry) = place.and_then(|place| self.outgoing.remove(place, outputs)) else {
            return false;
        };
        outputs.emit(expired(entry.id));
        true
    }

    /// The age of a message that waits here.
    pub(crate) fn age_of_outgoing(&self, now: Instant, id: Reference) -> Option<Span> {
        let mut entries = self.outgoing.queues.iter().flat_map(|queue| &queue.entries);
        let entry = entries.find(|entry| entry.id.starts_with(&id.0))?;
        Some(age_of(entry, now))
    }

    pub(crate) fn list_outgoing(
        &self,
        now: Instant,
        time: UnixTime,
        into: &mut Vec<UnsettledMessage>,
    ) {
        for queue in &self.outgoing.queues {
            into.extend(queue.entries.iter().map(|entry| {
                let end = time.plus(entry.expiry.since(now));
                UnsettledMessage::pending(
                    MessageId(entry.id),
                    queue.party,
                    age_of(entry, now),
                    end,
                    entry.len,
                )
            }));
        }
    }

    pub(super) fn stalled_queue(&self, now: Instant, to: &PublicKey) -> Option<RequestError> {
        let heaviest = self.outgoing.heaviest()?;
        let own = self
            .outgoing
            .queues
            .iter()
            .filter(|queue| queue.party == *to);
        let moved = own.map(|queue| queue.moved).max().unwrap_or(heaviest.moved);
        let usage = heaviest.usage();
        (now.since(moved) >= STALLED).then(|| RequestError::OutboxFull {
            heaviest: heaviest.party.into(),
            messages: usage.messages,
            bytes: usage.bytes,
        })
    }
}
