//! Accepted messages that wait in the store until the core's outbox has room. Spec FLW-23, FLW-26.

use alloc::vec::Vec;

use tom_core::api::{Dating, Outgoing, Policy};
use tom_core::error::{Full, Refusal, TableName};
use tom_core::identity::PublicKey;
use tom_core::report::UnsettledMessage;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::port::PortHeader;
use tom_core::wire::{MessageId, Reference};
use zeroize::Zeroizing;

use super::queues::{ALL_AHEAD_BYTES, Entry};
use super::record::{ANY_PROTECTION, CHOSEN_LIFE, HYBRID, Head, QUIET, TRACE};
use super::turns::{AFTER_ROOM, AFTER_SWEEP};
use super::{Clock, Spool};
use crate::api::RequestError;
use crate::output::Outputs;
use crate::store_key::BadRecord;
use crate::{Output, Port};

/// How often the queues are searched for expired messages, and offered to the core in any case.
const SWEEP: Span = Span::from_secs(1);
/// A queue from which nothing has left for this long has stalled.
const STALLED: Span = Span::from_secs(2);
/// A clock that has lost more than this was set back.
const SET_BACK: Span = Span::from_secs(150);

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
    let is_chosen = head.flags & CHOSEN_LIFE != 0;
    Entry {
        id,
        version,
        len: head.len,
        age: 0,
        since: clock.now,
        expiry: clock.now.plus(life_left(clock, head.expiry)),
        stored_expiry: is_chosen.then_some(head.expiry),
        dating: Dating {
            is_chosen,
            is_of_earlier_run: false,
        },
        record: None,
        handed_over: false,
    }
}

/// How long it is until the time reaches an expiry.
const fn time_until(clock: Clock, expiry: UnixTime) -> Span {
    Span::from_secs(expiry.as_secs().saturating_sub(clock.time.as_secs()))
}

/// A record here is never rewritten, so after a step back the next run would find a longer life. Spec CON-29, CON-30.
fn has_chosen_life_ended(entry: &mut Entry, clock: Clock, stored_expiry: UnixTime) -> bool {
    let end_by_record = clock.now.plus(time_until(clock, stored_expiry));
    let is_restored = entry.dating.is_of_earlier_run;
    if end_by_record > entry.expiry.plus(SET_BACK) || is_restored && clock.is_behind_last_run {
        entry.expiry = clock.now;
    } else if is_restored {
        entry.expiry = entry.expiry.min(end_by_record);
    }
    entry.expiry <= clock.now
}

/// Whether a message has expired for certain. Until the time is confirmed, a restored one follows each correction.
fn has_expired(entry: &mut Entry, clock: Clock) -> bool {
    if let Some(expiry) = entry.stored_expiry {
        if entry.dating.is_chosen {
            return has_chosen_life_ended(entry, clock, expiry);
        }
        entry.expiry = clock.now.plus(life_left(clock, expiry));
        let may_live = clock.time.as_secs() < expiry.as_secs().saturating_add(clock.unconfirmed);
        if clock.unconfirmed > 0 && may_live {
            return false;
        }
        entry.stored_expiry = None;
    }
    entry.expiry <= clock.now
}

/// What the index has of a message.
const fn locator(queue: usize, version: u32) -> u64 {
    (queue as u64) << 32 | version as u64
}

/// The first message of a queue, while it is offered to the core.
pub(crate) struct First {
    pub(crate) id: MessageId,
    pub(crate) age: Span,
    pub(crate) to: PublicKey,
    pub(crate) dating: Dating,
    left: Span,
    record: Zeroizing<Vec<u8>>,
}

impl First {
    /// Takes back what its life has gained by steps of the time. Spec CON-29.
    pub(crate) fn keep_stored_expiry(&mut self, clock: Clock) {
        if let Some(head) = Head::read(&self.record, Some(self.to)) {
            self.left = self.left.min(time_until(clock, head.expiry));
        }
    }

    pub(crate) fn message(&self) -> Result<(PortHeader, Outgoing<'_>), BadRecord> {
        let (head, _, payload) = Head::split(&self.record, self.to).ok_or(BadRecord)?;
        let mut message = Outgoing::new(head.party, payload)
            .class(head.class)
            .lifetime(Some(self.left))
            .trace(head.flags & TRACE != 0)
            .policy(policy_of(head.flags));
        message.id = Some(&self.id);
        message.dating = Some(self.dating);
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
        let chosen_life = message.lifetime.map_or(0, |_| CHOSEN_LIFE);
        let head = Head {
            party: message.to,
            port: Port(header.port),
            expiry: clock.time.plus(message.lifetime.unwrap_or(clock.longest)),
            len: message.payload.len() as u32,
            class: message.class,
            flags: trace | quiet | chosen_life | policy_flag(message.policy),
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
        let at = self.push_outgoing(head, entry(clock, id.0, version, head));
        let queue = &self.outgoing.queues[at];
        if queue.ahead + 1 == queue.entries.len() {
            self.turns.give_to(at);
            self.may_move = true;
        }
    }

    /// Returns the message's port.
    pub(crate) fn restore_outgoing(
        &mut self,
        clock: Clock,
        id: [u8; 16],
        version: u32,
        head: &[u8],
        age: Span,
    ) -> Result<Port, BadRecord> {
        let head = Head::read(head, None).ok_or(BadRecord)?;
        let mut entry = entry(clock, id, version, head);
        entry.age = u32::try_from(age.as_secs()).unwrap_or(u32::MAX);
        entry.dating.is_of_earlier_run = true;
        if clock.unconfirmed > 0 {
            entry.stored_expiry = Some(head.expiry);
        }
        self.push_outgoing(head, entry);
        self.give_turns(AFTER_ROOM);
        Ok(head.port)
    }

    /// Returns its queue.
    fn push_outgoing(&mut self, head: Head, entry: Entry) -> usize {
        self.sweep_at.get_or_insert(entry.since.plus(SWEEP));
        let (at, position) = self.outgoing.push(head.party, head.port, entry);
        let entry = &self.outgoing.queues[at].entries[position];
        self.by_name.insert(&entry.id, locator(at, entry.version));
        self.note_weight(at);
        at
    }

    fn note_weight(&mut self, at: usize) {
        let side = &self.outgoing;
        let weight = |at: usize| {
            let usage = side.queues.get(at)?.usage();
            Some((side.percent(usage), usage.messages))
        };
        if weight(at) > weight(self.heaviest) {
            self.heaviest = at;
        }
    }

    /// The queue and the position of the message whose id begins with this name.
    fn find_outgoing(&self, name: Reference) -> Option<(usize, usize)> {
        let locator = self.by_name.get(&name.0).next()?;
        let (at, version) = ((locator >> 32) as usize, locator as u32);
        let entries = &self.outgoing.queues.get(at)?.entries;
        // Only the records of old releases share a version.
        let first = entries.partition_point(|entry| entry.version < version);
        let position = (first..entries.len()).find(|it| entries[*it].id.starts_with(&name.0))?;
        Some((at, position))
    }

    pub(crate) fn loaded_outgoing(&mut self, id: [u8; 16], bytes: Option<&[u8]>) {
        // It may have expired or been recalled meanwhile.
        if let Some((at, position)) = self.find_outgoing(MessageId(id).reference())
            && let queue = &mut self.outgoing.queues[at]
            && position < queue.ahead
        {
            // A missing record is found out when it is its turn.
            let record = bytes.unwrap_or_default().to_vec();
            queue.entries[position].record = Some(record.into());
            self.turns.give_to(at);
            self.may_move = true;
        }
    }

    pub(super) fn give_turns(&mut self, count: usize) {
        self.turns.give_to_next(count);
        self.may_move = true;
    }

    /// A recipient that answers must not wait until all absent ones have had their turn.
    pub(super) fn give_turn_to(&mut self, to: PublicKey) {
        for at in self.outgoing.by_party.get(to.as_bytes()) {
            self.outgoing.queues[at as usize].paused_until = Instant::ZERO;
            self.turns.give_to(at as usize);
        }
    }

    /// The queues that are to offer their first messages to the core.
    pub(crate) fn take_turns(&mut self) -> Vec<usize> {
        self.turns.take(&self.outgoing.by_party)
    }

    /// Asks the driver for the first records of a queue.
    pub(crate) fn read_outgoing_ahead(&mut self, at: usize, now: Instant, outputs: &mut Outputs) {
        self.outgoing.read_ahead(at, now, outputs);
    }

    /// The first message of a queue, if it has been read back. [Put it back](Self::put_back), or
    /// [remove it](Self::remove_first).
    pub(crate) fn take_first(&mut self, clock: Clock, at: usize) -> Option<First> {
        let now = clock.now;
        let queue = self.outgoing.queues.get_mut(at)?;
        let first = queue.entries.front_mut()?;
        // The time may have stepped since the last sweep.
        let has_ended = first.dating.is_chosen && has_expired(first, clock);
        if has_ended || first.stored_expiry.is_some() && first.expiry <= now {
            return None;
        }
        Some(First {
            record: first.record.take()?,
            id: MessageId(first.id),
            age: first.age_at(now),
            to: queue.party,
            dating: first.dating,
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

    pub(crate) fn remove_first(&mut self, now: Instant, at: usize, outputs: &mut Outputs) {
        self.outgoing.queues[at].moved = now;
        self.remove_at((at, 0), outputs);
        // The core may have room for more.
        self.give_turns(AFTER_ROOM);
    }

    fn remove_at(&mut self, place: (usize, usize), outputs: &mut Outputs) {
        if let Some(entry) = self.outgoing.remove(place, outputs) {
            self.by_name
                .remove(&entry.id, locator(place.0, entry.version));
        }
    }

    pub(crate) fn remove_outgoing(&mut self, name: Reference, outputs: &mut Outputs) {
        if let Some(place) = self.find_outgoing(name) {
            self.remove_at(place, outputs);
        }
    }

    /// Returns the messages that have expired, if it is time to look.
    pub(crate) fn sweep(&mut self, clock: Clock) -> Vec<Reference> {
        let (now, mut expired) = (clock.now, Vec::new());
        if self.sweep_at.take_if(|at| *at <= now).is_none() {
            return expired;
        }
        for at in 0..self.outgoing.queues.len() {
            for entry in &mut self.outgoing.queues[at].entries {
                if has_expired(entry, clock) {
                    expired.push(MessageId(entry.id).reference());
                }
            }
            self.note_weight(at);
        }
        let has_more = self.outgoing.usage.messages as usize > expired.len();
        self.sweep_at = has_more.then(|| now.plus(SWEEP));
        self.give_turns(AFTER_SWEEP);
        expired
    }

    /// The whole id and the recipient of a message that waits here.
    pub(crate) fn outgoing_named(&self, name: Reference) -> Option<(MessageId, PublicKey)> {
        let (at, position) = self.find_outgoing(name)?;
        let queue = &self.outgoing.queues[at];
        Some((MessageId(queue.entries[position].id), queue.party))
    }

    /// The age of a message that waits here.
    pub(crate) fn age_of_outgoing(&self, now: Instant, name: Reference) -> Option<Span> {
        let (at, position) = self.find_outgoing(name)?;
        Some(self.outgoing.queues[at].entries[position].age_at(now))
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
                    entry.age_at(now),
                    end,
                    entry.len,
                )
            }));
        }
    }

    pub(super) fn stalled_queue(&self, now: Instant, to: &PublicKey) -> Option<RequestError> {
        let queues = &self.outgoing.queues;
        let heaviest = queues.get(self.heaviest);
        let heaviest = heaviest.filter(|queue| !queue.entries.is_empty())?;
        let own = self.outgoing.queues_of(*to).map(|at| queues[at].moved);
        let moved = own.max().unwrap_or(heaviest.moved);
        let usage = heaviest.usage();
        (now.since(moved) >= STALLED).then(|| RequestError::OutboxFull {
            heaviest: heaviest.party.into(),
            messages: usage.messages,
            bytes: usage.bytes,
        })
    }
}
