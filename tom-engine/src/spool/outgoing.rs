//! Accepted messages that wait in the store until the core's outbox has room. Spec FLW-23, FLW-26.

use alloc::vec::Vec;

use tom_core::api::{MessageState, Outgoing};
use tom_core::error::{Full, Misuse, Refusal, TableName};
use tom_core::identity::{Keys, PublicKey};
use tom_core::report::UnsettledMessage;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::port::PortHeader;
use tom_core::wire::{MessageId, Reference};

use super::queues::{ALL_AHEAD_BYTES, Entry};
use super::record::{Head, QUIET, TRACE};
use crate::api::{Event, RequestError};
use crate::{Engine, Output, Port};

/// How often the queues are searched for expired messages, and offered to the core in any case.
const SWEEP: Span = Span::from_secs(1);
/// A queue from which nothing has left for so long has stalled.
const STALLED: Span = Span::from_secs(2);

fn expired(id: [u8; 16]) -> Output {
    Output::Event(Event::Message {
        id: MessageId(id),
        state: MessageState::Expired.into(),
    })
}

impl<K: Keys> Engine<K> {
    /// The newest message that waits in the store for this recipient.
    pub(crate) fn newest_spooled(&self, to: &PublicKey, port: Port) -> Option<MessageId> {
        let side = &self.spool.get()?.outgoing;
        Some(MessageId(
            side.queues[side.find(to, port)?].entries.back()?.id,
        ))
    }

    /// Accepts a message that the core has no room for, or that must not overtake others. `None` without a spool.
    pub(crate) fn spool_outgoing(
        &mut self,
        header: PortHeader,
        message: Outgoing<'_>,
    ) -> Option<Result<MessageId, Refusal>> {
        self.spool.get()?;
        let (longest, max) = (
            self.node.settings().max_lifetime(),
            (self.node.max_payload()
                - usize::from(header != PortHeader::default()) * PortHeader::LEN)
                as u32,
        );
        let lifetime = message.lifetime.unwrap_or(longest);
        let len = u32::try_from(message.payload.len()).unwrap_or(u32::MAX);
        if !(1..=longest.as_secs()).contains(&lifetime.as_secs()) {
            return Some(Err(Refusal::Misuse(Misuse::Lifetime)));
        }
        if len > max {
            return Some(Err(Refusal::Misuse(Misuse::TooLong { max })));
        }
        let (party, class, flags) = (
            message.to,
            message.class,
            if message.trace { TRACE } else { 0 }
                | if header.has(PortHeader::QUIET) {
                    QUIET
                } else {
                    0
                },
        );
        let head = Head {
            party,
            port: Port(header.port),
            expiry: self.time().plus(lifetime),
            len,
            class,
            flags,
        };
        let side = &self.spool.get()?.outgoing;
        if !side.admits(&party, head.port, len, true) {
            return Some(Err(Refusal::Full(Full {
                table: TableName::Outbox,
                capacity: side.limits.messages,
            })));
        }
        let id = message
            .id
            .copied()
            .unwrap_or_else(|| self.numbering.first());
        // The engine removes it when it expires, by a clock that may have been set meanwhile.
        let (key, bytes) = (side.key(id.0), head.write(&[], message.payload));
        self.outputs.push_back(Output::Store {
            key,
            version: 1,
            expires: None,
            bytes,
        });
        self.push_outgoing(id.0, head, Span::ZERO);
        if self.node.settings().open.is_some() {
            self.outputs.push_back(Output::Event(Event::NotKept { id }));
        }
        Some(Ok(id))
    }

    fn push_outgoing(&mut self, id: [u8; 16], head: Head, age: Span) -> Option<()> {
        let (since, longest) = (self.now, self.node.settings().max_lifetime());
        let left_at = |time: UnixTime| head.expiry.as_secs().saturating_sub(time.as_secs());
        // More than the longest lifetime is left only of a message that was written after the clock jumped.
        let left = match left_at(self.time()) {
            0 => Some(left_at(self.steady_time(longest))).filter(|left| *left <= longest.as_secs()),
            left => Some(left.min(longest.as_secs())),
        };
        let expiry = since.plus(Span::from_secs(left.unwrap_or(0)));
        let age = u32::try_from(age.as_secs()).unwrap_or(u32::MAX);
        let spool = self.spool.get_mut()?;
        let queue = spool.outgoing.push(
            head.party,
            head.port,
            Entry {
                id,
                len: head.len,
                age,
                since,
                expiry,
                record: None,
                handed_over: false,
            },
        );
        spool.may_move |= queue.ahead + 1 == queue.entries.len();
        spool.sweep_at.get_or_insert(since.plus(SWEEP));
        Some(())
    }

    pub(super) fn restore_outgoing(&mut self, id: [u8; 16], head: &[u8], age: Span) -> Option<()> {
        let (head, key) = (Head::read(head, None)?, self.spool.get()?.outgoing.key(id));
        // A crash has come just after it moved to the outbox.
        if self.records.earlier_age.contains_key(&MessageId(id)) {
            self.outputs.push_back(Output::Forget(key));
            return Some(());
        }
        self.push_outgoing(id, head, age)
    }

    pub(super) fn loaded_outgoing(&mut self, id: [u8; 16], bytes: Option<&[u8]>) -> Option<()> {
        let spool = self.spool.get_mut()?;
        let (at, position) = spool.outgoing.find_ahead(&id)?;
        // A missing record is found out when it is its turn.
        spool.outgoing.queues[at].entries[position].record =
            Some(bytes.unwrap_or_default().to_vec().into());
        spool.may_move = true;
        Some(())
    }

    pub(super) fn move_outgoing(&mut self) -> Option<()> {
        // From the end, since a queue that becomes empty is removed.
        for at in (0..self.spool.get()?.outgoing.queues.len()).rev() {
            while self.move_first(at) == Some(true) {}
        }
        self.spool
            .get_mut()?
            .outgoing
            .read_ahead(self.now, &mut self.outputs);
        Some(())
    }

    /// Gives the first message of a queue to the core. Returns whether another follows.
    fn move_first(&mut self, at: usize) -> Option<bool> {
        let now = self.now;
        let queue = &mut self.spool.get_mut()?.outgoing.queues[at];
        let party = queue.party;
        let (more, first) = (queue.entries.len() > 1, queue.entries.front_mut()?);
        let (record, id, expiry) = (first.record.take()?, MessageId(first.id), first.expiry);
        let age = Span::from_secs(now.since(first.since).as_secs() + u64::from(first.age));
        let sent = Head::split(&record, party).map(|(head, _, payload)| {
            let mut message = Outgoing::new(head.party, payload)
                .class(head.class)
                .trace(head.flags & TRACE != 0);
            (message.lifetime, message.id) = (Some(expiry.since(now)), Some(&id));
            self.send_to_core(
                PortHeader::new(
                    head.port.0,
                    if head.flags & QUIET == 0 {
                        0
                    } else {
                        PortHeader::QUIET
                    },
                ),
                message,
            )
        });
        match sent {
            Some(Ok(_)) => {
                self.records.earlier_age.insert(id, age);
                // So that its new record is written before the old one is removed.
                self.drain_core();
            }
            Some(Err(Refusal::Full(_) | Refusal::Backpressure | Refusal::NoClock)) => {
                let side = &mut self.spool.get_mut()?.outgoing;
                side.queues[at].entries.front_mut()?.record = Some(record);
                if side.ahead_bytes >= ALL_AHEAD_BYTES {
                    side.unload(at);
                    side.queues[at].paused_until = now.plus(SWEEP);
                }
                return None;
            }
            // It has expired, or can never be sent.
            Some(Err(_)) | None => self.outputs.push_back(expired(id.0)),
        }
        let side = &mut self.spool.get_mut()?.outgoing;
        side.queues[at].moved = now;
        side.remove((at, 0), &mut self.outputs);
        Some(more)
    }

    pub(crate) fn sweep_spool(&mut self) -> Option<()> {
        let now = self.now;
        let spool = self.spool.get_mut()?;
        spool.sweep_at.take_if(|at| *at <= now)?;
        let side = &mut spool.outgoing;
        for at in (0..side.queues.len()).rev() {
            for position in (0..side.queues[at].entries.len()).rev() {
                if side.queues[at].entries[position].expiry <= now {
                    let entry = side.remove((at, position), &mut self.outputs)?;
                    self.outputs.push_back(expired(entry.id));
                }
            }
        }
        spool.sweep_at = (!side.queues.is_empty()).then(|| now.plus(SWEEP));
        spool.may_move = true;
        Some(())
    }

    /// `None`: no such message waits in the store.
    pub(crate) fn recall_spooled(&mut self, id: Reference) -> Option<()> {
        let side = &mut self.spool.get_mut()?.outgoing;
        let found = side.queues.iter().enumerate().find_map(|(at, queue)| {
            Some((
                at,
                queue
                    .entries
                    .iter()
                    .position(|entry| entry.id.starts_with(&id.0))?,
            ))
        });
        let entry = side.remove(found?, &mut self.outputs)?;
        self.outputs.push_back(expired(entry.id));
        Some(())
    }

    pub(crate) fn list_spooled(&self, into: &mut Vec<UnsettledMessage>) {
        let (now, time) = (self.now, self.time());
        for queue in self
            .spool
            .get()
            .iter()
            .flat_map(|spool| &spool.outgoing.queues)
        {
            into.extend(queue.entries.iter().map(|entry| {
                let age = Span::from_secs(now.since(entry.since).as_secs() + u64::from(entry.age));
                let end = time.plus(entry.expiry.since(now));
                UnsettledMessage::pending(MessageId(entry.id), queue.party, age, end, entry.len)
            }));
        }
    }

    /// Names what is full, after [`send`](Self::send) has said [`Refusal::Full`]. `None` if there is no
    /// [spool](crate::Config::spool), or if this recipient's messages are leaving, so that room will come.
    #[must_use]
    pub fn stalled_queue(&self, now: Instant, to: &PublicKey) -> Option<RequestError> {
        let side = &self.spool.get()?.outgoing;
        let own = side
            .queues
            .iter()
            .filter(|queue| queue.party == *to)
            .max_by_key(|queue| queue.moved);
        let heaviest = side
            .queues
            .iter()
            .max_by_key(|queue| side.percent(queue.usage()))?;
        let usage = heaviest.usage();
        (now.since(own.unwrap_or(heaviest).moved) >= STALLED).then(|| RequestError::OutboxFull {
            heaviest: heaviest.party.into(),
            messages: usage.messages,
            bytes: usage.bytes,
        })
    }
}
