//! The publications that a subscriber keeps, until they expire or newer ones need their room. Spec TOP-6, TOP-9.

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::cmp::Reverse;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::cursor::Cursor;
use super::feed::Feed;
use super::forgotten::Forgotten;
use super::order::{Sequence, Stamp};
use crate::api::{Hex, reply};
use crate::context::{Alarm, Context};
use crate::sorted::{SortedMap, sort_by_key};
use crate::wire::roster::ShortId;
use crate::wire::topic::{Number, Publication};

/// A publication expires this many seconds after it was made.
pub(super) const LIFE_SECS: u64 = 90;
/// A publication counts for this many bytes more than it has, for its entries in the tables.
const OVERHEAD: usize = 512;
/// A peer may bring twice as many publishers as stay free, and a topic may have four times as many. Spec TOP-9.
const PEER_SHARE: usize = 2;
const TOPIC_SHARE: usize = 4;
/// A publisher that takes more than this part of its topic's bytes loses its publications before the others do.
const BUSY_PART: usize = 16;
/// One publisher's publications wait for a gap only until they take this part of the budget.
const HELD_PART: usize = 4;
/// Up to so many publishers are remembered beyond their last publication, so that a loss in a pause is counted.
pub(super) const MAX_QUIET: usize = 256;
/// A new peer is told of the publications that have come within this time. Spec TOP-7.
const RECENT: Span = Span::from_secs(5);
/// The most that it is told of.
pub(super) const MAX_REPLAY: usize = 512;
/// A publication that looks old is still kept for this long, so that it can be read and passed on. Spec TOP-6.
const SHORTEST_STAY: Span = Span::from_secs(30);
/// A purge visits every publication, so it runs no more often than this.
const PURGE_INTERVAL: Span = Span::from_secs(1);
/// One reply has less than this many bytes of publications. Each counts for its body and for its other fields.
const MAX_PAGE_BYTES: usize = 100_000;
const PAGE_BYTES_BESIDE_BODY: usize = 320;

/// What all topics together may take.
#[derive(Clone, Copy, Debug)]
pub(super) struct Room {
    pub(super) budget: usize,
    pub(super) free_publishers: usize,
}

/// Its peer or its topic has too many publishers.
#[derive(Debug)]
pub(super) struct NoRoom;

pub(super) const fn cost_of(len: usize) -> usize {
    len + OVERHEAD
}

fn stamp_of(publication: &Publication<'_>) -> Stamp {
    Stamp {
        number: Number::from_nonce(publication.nonce),
        expiry: publication.expiry,
    }
}

#[derive(Debug)]
struct Kept {
    bytes: Vec<u8>,
    publisher: PublicKey,
    stamp: Stamp,
    arrived: Instant,
    age_at_arrival: Span,
    kept_until: Instant,
}

#[derive(Debug)]
struct Publisher {
    /// The peer that has brought it, or this node.
    source: PublicKey,
    /// Its publications, each with its number in the order of arrival.
    kept: VecDeque<(u64, ShortId)>,
    used: usize,
    /// Until then it has to be remembered, since an evicted publication may come again.
    active_until: Option<Instant>,
    sequence: Sequence,
}

#[derive(Debug, Default)]
pub(super) struct Cache {
    kept: SortedMap<ShortId, Box<Kept>>,
    publishers: SortedMap<PublicKey, Box<Publisher>>,
    active_publishers: usize,
    arrivals: u64,
    used: usize,
    feed: Feed,
    /// What had left before the latest `subscribe` is no loss to a new reader.
    first_reader_after: u64,
    /// No gap is given up earlier.
    release_at: Option<Instant>,
    purge_at: Instant,
    pub(super) forgotten: Forgotten,
}

impl Cache {
    pub(super) const fn used(&self) -> usize {
        self.used
    }

    pub(super) const fn len(&self) -> usize {
        self.kept.len()
    }

    pub(super) const fn active_publishers(&self) -> usize {
        self.active_publishers
    }

    pub(super) fn has(&self, id: &ShortId) -> bool {
        self.kept.contains_key(id)
    }

    pub(super) fn get(&self, id: &ShortId) -> Option<Publication<'_>> {
        Publication::parse(&self.kept.get(id)?.bytes)
    }

    pub(super) fn may_have_evicted(&self, publication: &Publication<'_>) -> bool {
        let publisher = self.publishers.get(&publication.publisher);
        publisher.is_some_and(|it| it.sequence.may_have_evicted(stamp_of(publication)))
    }

    /// What a new peer is told of: the newest, with this node's own before any others. Spec TOP-7.
    pub(super) fn replay(&self, now: Instant, own: &PublicKey) -> VecDeque<ShortId> {
        let is_recent = |id| (self.kept.get(id)).is_some_and(|it| now.since(it.arrived) < RECENT);
        let mut told = Vec::new();
        for (key, publisher) in self.publishers.iter() {
            let newest_first = publisher.kept.iter().rev().take(MAX_REPLAY);
            for (arrival, id) in newest_first.take_while(|(_, id)| key == own || is_recent(id)) {
                told.push(((key == own, *arrival), *id));
            }
        }
        sort_by_key(&mut told, |(rank, _)| *rank);
        let newest = told.iter().skip(told.len().saturating_sub(MAX_REPLAY));
        newest.map(|(_, id)| *id).collect()
    }

    pub(super) fn note_new_reader(&mut self) {
        let oldest = self.feed.after(0).iter().find(|entry| self.has(&entry.id));
        self.first_reader_after = oldest.map_or(self.feed.last_place(), |entry| entry.place - 1);
    }

    /// The publications after a cursor, as many as fit into one reply. Spec TOP-16.
    pub(super) fn page(&self, cx: &dyn Context, from: &Cursor) -> Vec<reply::Publication> {
        let after = match from.after {
            0 => self.first_reader_after,
            after => after,
        };
        let entries = self.feed.after(after);
        let mut page = Vec::new();
        if entries.is_empty() {
            return page;
        }
        let mut cursor = from.clone();
        cursor.after = after;
        let mut page_bytes = 0;
        for entry in entries {
            let (Some(kept), Some(publication)) = (self.kept.get(&entry.id), self.get(&entry.id))
            else {
                continue;
            };
            page_bytes += publication.body.len() + PAGE_BYTES_BESIDE_BODY;
            if page_bytes >= MAX_PAGE_BYTES {
                break;
            }
            let verdict = cursor.advance(entry, &kept.publisher, kept.stamp);
            let age = kept.age_at_arrival.plus(cx.now().since(kept.arrived));
            page.push(reply::Publication {
                place: entry.place,
                publisher: publication.publisher.into(),
                hex: Hex(publication.body.into()),
                age_ms: age.as_millis(),
                late: verdict.is_late,
                missed: verdict.missed,
                repeat: verdict.is_repeat,
                cursor: None,
            });
        }
        if let Some(last) = page.last_mut() {
            // No older publication is taken. Spec TOP-6.
            let oldest_expiry = (cx.time().as_secs()).saturating_sub(cx.settings().skew.as_secs());
            last.cursor = Some(cursor.to_hex(oldest_expiry));
        }
        page
    }

    /// Keeps a new publication. The caller then [evicts](Self::evict) what is beyond the budget.
    pub(super) fn insert(
        &mut self,
        cx: &mut dyn Context,
        id: ShortId,
        publication: &Publication<'_>,
        source: PublicKey,
        room: Room,
    ) -> Result<(), NoRoom> {
        let (now, time) = (cx.now(), cx.time().as_secs());
        let (key, stamp) = (publication.publisher, stamp_of(publication));
        let is_active = (self.publishers.get(&key)).is_some_and(|it| it.active_until.is_some());
        if !is_active && !self.has_room_for_publisher(&source, room) {
            return Err(NoRoom);
        }
        let seconds_left = u64::from(stamp.expiry).saturating_sub(time);
        let kept = Kept {
            bytes: publication.to_bytes(),
            publisher: key,
            stamp,
            arrived: now,
            age_at_arrival: Span::from_secs((time + LIFE_SECS).saturating_sub(stamp.expiry.into())),
            kept_until: now.plus(Span::from_secs(seconds_left).max(SHORTEST_STAY)),
        };
        let publisher = self.publishers.entry(key).or_insert_with(|| {
            Box::new(Publisher {
                source,
                kept: VecDeque::new(),
                used: 0,
                active_until: None,
                sequence: Sequence::default(),
            })
        });
        if !is_active {
            publisher.source = source;
            self.active_publishers += 1;
        }
        let cost = cost_of(kept.bytes.len());
        self.used += cost;
        self.arrivals += 1;
        publisher.used += cost;
        publisher.kept.push_back((self.arrivals, id));
        publisher.active_until = publisher.active_until.max(Some(kept.kept_until));
        self.kept.insert(id, Box::new(kept));

        let sequence = &mut publisher.sequence;
        sequence.take(id, stamp, now.plus(cx.short_slack(&source)), &mut self.feed);
        // Otherwise they would be evicted before a prompt reader has had them.
        if sequence.held() * cost > room.budget / HELD_PART {
            sequence.release_first(&mut self.feed);
        }
        self.release_at = earlier(self.release_at, sequence.deadline());
        Ok(())
    }

    fn has_room_for_publisher(&self, source: &PublicKey, room: Room) -> bool {
        let all = self.publishers.values();
        let brought = all.filter(|it| it.source == *source && it.active_until.is_some());
        brought.count() < PEER_SHARE * room.free_publishers
            && self.active_publishers < TOPIC_SHARE * room.free_publishers
    }

    /// Tells readers of a publication that has found no room, once for all its copies.
    pub(super) fn note_refused(&mut self, id: ShortId, publication: &Publication<'_>) {
        // The gap in a known publisher's numbers tells them.
        let is_known = self.publishers.contains_key(&publication.publisher);
        if self.forgotten.note_id(id) && !is_known {
            self.feed.skip(1);
        }
    }

    /// Drops the oldest publication of the busiest publisher, or the oldest of all if none is busy. Spec TOP-9.
    pub(super) fn evict(&mut self) -> Option<()> {
        let busy_from = self.used / BUSY_PART;
        let publisher = self.publishers.values_mut().max_by_key(|it| {
            let oldest = it.kept.front().map(|(arrival, _)| Reverse(*arrival));
            (it.used.saturating_sub(busy_from), oldest)
        })?;
        let (_, id) = publisher.kept.pop_front()?;
        let kept = self.kept.remove(&id)?;
        publisher.sequence.note_evicted(kept.stamp);
        self.forget(id, &kept);
        if self.feed.len() > 2 * self.kept.len() {
            self.feed.retain(|id| self.kept.contains_key(id));
        }
        Some(())
    }

    fn forget(&mut self, id: ShortId, kept: &Kept) {
        let cost = cost_of(kept.bytes.len());
        self.used -= cost;
        self.forgotten.note(id, kept.publisher, kept.stamp.expiry);
        if let Some(publisher) = self.publishers.get_mut(&kept.publisher) {
            publisher.used -= cost;
            publisher.sequence.forget(kept.stamp, &mut self.feed);
        }
    }

    /// Gives up the gaps that are overdue, and forgets the publications that have expired.
    pub(super) fn run(&mut self, now: Instant, alarm: &mut Alarm) {
        if self.release_at.is_some_and(|at| at <= now) {
            self.release_overdue(now);
        }
        if let Some(at) = self.release_at {
            alarm.ring_by(at);
        }
        if self.active_publishers > 0 && alarm.check(now, self.purge_at) {
            self.purge(now);
            self.purge_at = now.plus(PURGE_INTERVAL);
            alarm.ring_by(self.purge_at);
        }
    }

    fn release_overdue(&mut self, now: Instant) {
        self.release_at = None;
        for publisher in self.publishers.values_mut() {
            let sequence = &mut publisher.sequence;
            while sequence.deadline().is_some_and(|at| at <= now) {
                sequence.release_first(&mut self.feed);
            }
            self.release_at = earlier(self.release_at, sequence.deadline());
        }
    }

    fn purge(&mut self, now: Instant) {
        let expired = self.kept.take_if(|_, kept| kept.kept_until <= now);
        for (id, kept) in &expired {
            self.forget(*id, kept);
        }
        if !expired.is_empty() {
            self.feed.retain(|id| self.kept.contains_key(id));
        }
        let mut quiet = 0;
        self.publishers.retain(|_, publisher| {
            if !expired.is_empty() {
                publisher.kept.retain(|(_, id)| self.kept.contains_key(id));
            }
            publisher.kept.shrink_to(2 * publisher.kept.len());
            if publisher.active_until.take_if(|at| *at <= now).is_some() {
                self.active_publishers -= 1;
            }
            quiet += usize::from(publisher.active_until.is_none());
            publisher.active_until.is_some() || quiet <= MAX_QUIET
        });
    }
}

fn earlier(one: Option<Instant>, other: Option<Instant>) -> Option<Instant> {
    one.into_iter().chain(other).min()
}
