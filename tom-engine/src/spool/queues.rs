//! The queues of one direction, and their shares. Spec FLW-23, FLW-24.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::api::Dating;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span, UnixTime};
use zeroize::Zeroizing;

use super::SpoolLimits;
use super::index::Index;
use crate::output::Outputs;
use crate::upgrade::UNORDERED;
use crate::{Output, Port, StoreKey};

/// How much of one queue is read ahead, and of all together. Each may always have one message.
const AHEAD_MESSAGES: usize = 64;
const AHEAD_BYTES: u32 = 128 << 10;
pub(super) const ALL_AHEAD_BYTES: u64 = 4 << 20;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Usage {
    pub(super) messages: u32,
    pub(super) bytes: u64,
}

#[derive(Debug)]
pub(super) struct Entry {
    pub(super) id: [u8; 16],
    /// Of its record. Versions grow along a queue, so that its order outlasts a restart. Spec ORD-10.
    pub(super) version: u32,
    /// Of its payload.
    pub(super) len: u32,
    /// How old it was at `since`, in seconds.
    pub(super) age: u32,
    pub(super) since: Instant,
    pub(super) expiry: Instant,
    /// The expiry in its record, if its life is chosen, or while the time that has passed since the last run is not
    /// confirmed. Spec CON-26, CON-29.
    pub(super) stored_expiry: Option<UnixTime>,
    pub(super) dating: Dating,
    /// Its record, once that has been read back.
    pub(super) record: Option<Zeroizing<Vec<u8>>>,
    /// Whether it is a received message that has gone to the application.
    pub(super) handed_over: bool,
}

impl Entry {
    pub(super) fn age_at(&self, now: Instant) -> Span {
        Span::from_secs(now.since(self.since).as_secs() + u64::from(self.age))
    }
}

#[derive(Debug)]
pub(super) struct Queue {
    pub(super) party: PublicKey,
    pub(super) port: Port,
    pub(super) entries: VecDeque<Entry>,
    bytes: u64,
    /// This many at the front have been asked for.
    pub(super) ahead: usize,
    /// This many at the end still have their place in the core's inbox.
    pub(super) in_core: usize,
    /// When a message last left it, or it began.
    pub(super) moved: Instant,
    pub(super) paused_until: Instant,
}

impl Queue {
    pub(super) fn usage(&self) -> Usage {
        Usage {
            messages: self.entries.len() as u32,
            bytes: self.bytes,
        }
    }

    fn ahead_bytes(&self) -> u32 {
        self.entries
            .iter()
            .take(self.ahead)
            .map(|entry| entry.len)
            .sum()
    }
}

#[derive(Debug)]
pub(super) struct Side {
    kind: u8,
    pub(super) limits: SpoolLimits,
    pub(super) usage: Usage,
    pub(super) ahead_bytes: u64,
    /// A queue keeps its place. An empty one is only a free place.
    pub(super) queues: Vec<Queue>,
    free: Vec<usize>,
    /// The places of each party's queues.
    pub(super) by_party: Index,
    max_queues: usize,
}

impl Side {
    pub(super) fn new(kind: u8, limits: SpoolLimits, max_queues: usize) -> Self {
        Self {
            kind,
            limits,
            usage: Usage::default(),
            ahead_bytes: 0,
            queues: Vec::new(),
            free: Vec::new(),
            by_party: Index::default(),
            max_queues,
        }
    }

    pub(super) fn key(&self, id: [u8; 16]) -> StoreKey {
        let mut key = [self.kind; 17];
        key[1..].copy_from_slice(&id);
        StoreKey(key)
    }

    /// The places of a party's queues, one for each port.
    pub(super) fn queues_of(&self, party: PublicKey) -> impl Iterator<Item = usize> {
        let places = self.by_party.get(party.as_bytes()).map(|at| at as usize);
        places.filter(move |at| self.queues[*at].party == party)
    }

    pub(super) fn find(&self, party: &PublicKey, port: Port) -> Option<usize> {
        if self.queues.is_empty() {
            return None;
        }
        self.queues_of(*party)
            .find(|at| self.queues[*at].port == port)
    }

    /// The queue and the position of a message that has been asked for.
    pub(super) fn find_ahead(&self, id: &[u8; 16]) -> Option<(usize, usize)> {
        self.queues.iter().enumerate().find_map(|(at, queue)| {
            Some((
                at,
                queue
                    .entries
                    .iter()
                    .take(queue.ahead)
                    .position(|entry| entry.id == *id)?,
            ))
        })
    }

    pub(super) fn percent(&self, usage: Usage) -> u32 {
        let messages = u64::from(usage.messages) * 100 / u64::from(self.limits.messages.max(1));
        u32::try_from(messages.max(usage.bytes * 100 / self.limits.bytes.max(1)))
            .unwrap_or(u32::MAX)
    }

    /// Whether a party may add a message. Beyond the limits, a quarter
    /// more is kept for friends that have little.
    pub(super) fn admits(&self, party: &PublicKey, port: Port, len: u32, friend: bool) -> bool {
        let queue = self.find(party, port).map(|at| &self.queues[at]);
        let own = queue.map(Queue::usage).unwrap_or_default();
        let is_within = |usage: Usage, times: u64, parts: u64| {
            u64::from(usage.messages) < u64::from(self.limits.messages) * times / parts
                && usage.bytes + u64::from(len) <= self.limits.bytes.saturating_mul(times) / parts
        };
        (queue.is_some() || self.by_party.len() < self.max_queues)
            && (is_within(self.usage, 1, 1)
                || friend && is_within(self.usage, 5, 4) && is_within(own, 1, 32))
    }

    /// The version for the record of a new message.
    pub(super) fn next_version(&self, party: &PublicKey, port: Port) -> u32 {
        let last = self
            .find(party, port)
            .and_then(|at| self.queues[at].entries.back());
        last.map_or(UNORDERED, |last| last.version)
            .saturating_add(1)
    }

    fn add_queue(&mut self, party: PublicKey, port: Port, now: Instant) -> usize {
        let queue = Queue {
            party,
            port,
            entries: VecDeque::new(),
            bytes: 0,
            ahead: 0,
            in_core: 0,
            moved: now,
            paused_until: Instant::ZERO,
        };
        let at = self.free.pop().unwrap_or(self.queues.len());
        match self.queues.get_mut(at) {
            Some(free) => *free = queue,
            None => self.queues.push(queue),
        }
        self.by_party.insert(party.as_bytes(), at as u64);
        at
    }

    /// Puts an entry where its version says. Only one that is read back may belong before others. Returns its queue and
    /// its position.
    pub(super) fn push(
        &mut self,
        party: PublicKey,
        port: Port,
        mut entry: Entry,
    ) -> (usize, usize) {
        let known = self.find(&party, port);
        let at = known.unwrap_or_else(|| self.add_queue(party, port, entry.since));
        let queue = &mut self.queues[at];
        self.usage.messages += 1;
        self.usage.bytes += u64::from(entry.len);
        queue.bytes += u64::from(entry.len);
        if entry.version <= UNORDERED {
            entry.version = queue.entries.back().map_or(UNORDERED, |last| last.version);
        }
        let position = queue
            .entries
            .partition_point(|other| other.version <= entry.version);
        queue.entries.insert(position, entry);
        (at, position)
    }

    /// The queue that takes the most of the limits.
    pub(super) fn heaviest(&self) -> Option<&Queue> {
        let queues = self.queues.iter().filter(|queue| !queue.entries.is_empty());
        queues.max_by_key(|queue| self.percent(queue.usage()))
    }

    /// Removes a message and its record. The queue goes too if it is empty then.
    pub(super) fn remove(
        &mut self,
        (at, position): (usize, usize),
        outputs: &mut Outputs,
    ) -> Option<Entry> {
        let queue = self.queues.get_mut(at)?;
        let entry = queue.entries.remove(position)?;
        let len = u64::from(entry.len);
        if position < queue.ahead {
            queue.ahead -= 1;
            self.ahead_bytes -= len;
        }
        queue.in_core -= usize::from(position + queue.in_core > queue.entries.len());
        queue.bytes -= len;
        self.usage.messages -= 1;
        self.usage.bytes -= len;
        if queue.entries.is_empty() {
            queue.entries = VecDeque::new();
            self.by_party.remove(queue.party.as_bytes(), at as u64);
            self.free.push(at);
        }
        if self.usage.messages == 0 {
            self.queues = Vec::new();
            self.free = Vec::new();
        }
        outputs.push(Output::Forget(self.key(entry.id)));
        Some(entry)
    }

    /// Asks for the first records of a queue.
    pub(super) fn read_ahead(&mut self, at: usize, now: Instant, outputs: &mut Outputs) {
        let Some(mut bytes) = self.queues.get(at).map(Queue::ahead_bytes) else {
            return;
        };
        while let queue = &mut self.queues[at]
            && let Some(&Entry { id, len, .. }) = queue.entries.get(queue.ahead)
            && queue.paused_until <= now
            && (queue.ahead == 0
                || queue.ahead < AHEAD_MESSAGES
                    && bytes < AHEAD_BYTES
                    && self.ahead_bytes < ALL_AHEAD_BYTES)
        {
            queue.ahead += 1;
            bytes += len;
            self.ahead_bytes += u64::from(len);
            outputs.push(Output::Load(self.key(id)));
        }
    }

    /// Drops what has been read of a queue.
    pub(super) fn unload(&mut self, at: usize) {
        let queue = &mut self.queues[at];
        self.ahead_bytes -= u64::from(queue.ahead_bytes());
        let ahead = core::mem::take(&mut queue.ahead);
        for entry in queue.entries.iter_mut().take(ahead) {
            entry.record = None;
        }
    }
}
