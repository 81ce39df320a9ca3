//! The publications that a subscriber keeps until they expire, and who may fill how much of it. Spec TOP-6, TOP-9.

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::forgotten::Forgotten;
use crate::api::{Hex, reply};
use crate::context::{Alarm, Context};
use crate::sorted::{SortedMap, SortedSet};
use crate::wire::roster::ShortId;
use crate::wire::topic::Publication;

/// A publication counts for this many bytes more than it has, for its entries in the tables.
const OVERHEAD: usize = 512;
/// A publisher may take as much as stays free, a peer twice that, and a topic four times. So the busiest are refused
/// first. Spec TOP-9.
const PEER_SHARE: usize = 2;
const TOPIC_SHARE: usize = 4;
/// A new peer is told of the publications that have come within this time. Spec TOP-7.
const RECENT: Span = Span::from_secs(5);
/// A publication that looks old is still kept for this long, so that it can be read and passed on. Spec TOP-6.
const SHORTEST_STAY: Span = Span::from_secs(30);
/// A purge visits every publication, so it runs no more often than this.
const PURGE_INTERVAL: Span = Span::from_secs(1);
/// One reply has less than this many bytes of publications. Each counts for its body and for its other fields.
const MAX_PAGE_BYTES: usize = 100_000;
const PAGE_BYTES_BESIDE_BODY: usize = 256;

/// The publication, its publisher, its peer or its topic would take too much of the budget.
#[derive(Debug)]
pub(super) struct NoRoom;

#[derive(Debug)]
struct Kept {
    bytes: Vec<u8>,
    publisher: PublicKey,
    /// The peer that it came from, or this node.
    source: PublicKey,
    is_own: bool,
    /// Its number in the order of arrival, from 1.
    place: u64,
    arrived: Instant,
    /// As its publisher has dated it.
    expiry: u32,
    kept_until: Instant,
}

/// How many of the bytes are due to each key.
#[derive(Debug, Default)]
struct Usage(SortedMap<PublicKey, usize>);

impl Usage {
    fn of(&self, key: &PublicKey) -> usize {
        self.0.get(key).copied().unwrap_or(0)
    }

    fn add(&mut self, key: PublicKey, cost: usize) {
        *self.0.entry(key).or_default() += cost;
    }

    fn subtract(&mut self, key: PublicKey, cost: usize) {
        self.0.entry(key).and_modify(|used| *used -= cost);
    }

    fn forget_unused(&mut self) {
        self.0.retain(|_, used| *used > 0);
    }
}

#[derive(Debug, Default)]
pub(super) struct Cache {
    kept: SortedMap<ShortId, Kept>,
    /// It needs no B-tree, however long it gets: places only rise, and a purge removes all its entries in one pass.
    by_place: SortedMap<u64, ShortId>,
    last_place: u64,
    purge_at: Instant,
    /// The bytes of all publications, those of each publisher, and those that each peer has brought.
    used: usize,
    by_publisher: Usage,
    by_source: Usage,
    pub(super) forgotten: Forgotten,
}

impl Cache {
    pub(super) const fn used(&self) -> usize {
        self.used
    }

    pub(super) fn has(&self, id: &ShortId) -> bool {
        self.kept.contains_key(id)
    }

    pub(super) fn get(&self, id: &ShortId) -> Option<Publication<'_>> {
        Publication::parse(&self.kept.get(id)?.bytes)
    }

    /// What a new peer is told of, in the order of arrival. Spec TOP-7.
    pub(super) fn own_and_recent(&self, now: Instant) -> Vec<ShortId> {
        let mut ids = Vec::new();
        for id in self.by_place.values() {
            let is_told = |kept: &Kept| kept.is_own || now.since(kept.arrived) < RECENT;
            if self.kept.get(id).is_some_and(is_told) {
                ids.push(*id);
            }
        }
        ids
    }

    /// The publications after a place, as many as fit into one reply.
    pub(super) fn page(&self, after: u64) -> Vec<reply::Publication> {
        let mut page = Vec::new();
        let mut page_bytes = 0;
        for (place, id) in self.by_place.range(after.saturating_add(1)..) {
            let Some(publication) = self.get(id) else {
                // Cannot happen: each place belongs to a publication that is kept.
                continue;
            };
            page_bytes += publication.body.len() + PAGE_BYTES_BESIDE_BODY;
            if page_bytes >= MAX_PAGE_BYTES {
                break;
            }
            page.push(reply::Publication {
                place: *place,
                publisher: publication.publisher.into(),
                hex: Hex(publication.body.into()),
                age_ms: 0,
                late: false,
                missed: 0,
            });
        }
        page
    }

    /// Keeps a new publication. `free_bytes` is what all topics together have left of their budget. Spec TOP-9.
    pub(super) fn insert(
        &mut self,
        cx: &dyn Context,
        id: ShortId,
        publication: &Publication<'_>,
        source: PublicKey,
        free_bytes: usize,
    ) -> Result<(), NoRoom> {
        let publisher = publication.publisher;
        let bytes = publication.to_bytes();
        let cost = bytes.len() + OVERHEAD;
        let stays_free = free_bytes.checked_sub(cost).ok_or(NoRoom)?;
        let is_within_shares = self.by_publisher.of(&publisher) < stays_free
            && self.by_source.of(&source) < PEER_SHARE * stays_free
            && self.used < TOPIC_SHARE * stays_free;
        if !is_within_shares {
            return Err(NoRoom);
        }
        self.used += cost;
        self.by_publisher.add(publisher, cost);
        self.by_source.add(source, cost);

        let now = cx.now();
        let seconds_left = u64::from(publication.expiry).saturating_sub(cx.time().as_secs());
        self.last_place += 1;
        let kept = Kept {
            bytes,
            publisher,
            source,
            is_own: source == cx.address(),
            place: self.last_place,
            arrived: now,
            expiry: publication.expiry,
            kept_until: now.plus(Span::from_secs(seconds_left).max(SHORTEST_STAY)),
        };
        self.kept.insert(id, kept);
        self.by_place.insert(self.last_place, id);
        Ok(())
    }

    /// Forgets the publications that have expired, if it is time for that.
    pub(super) fn expire(&mut self, now: Instant, alarm: &mut Alarm) {
        if self.kept.is_empty() || !alarm.check(now, self.purge_at) {
            return;
        }
        self.purge(now);
        self.purge_at = now.plus(PURGE_INTERVAL);
        alarm.ring_by(self.purge_at);
    }

    fn purge(&mut self, now: Instant) {
        let mut expired_places = Vec::new();
        for (id, expired) in self.kept.take_if(|_, kept| kept.kept_until <= now) {
            let cost = expired.bytes.len() + OVERHEAD;
            self.used -= cost;
            self.by_publisher.subtract(expired.publisher, cost);
            self.by_source.subtract(expired.source, cost);
            self.forgotten.note(id, expired.publisher, expired.expiry);
            expired_places.push(expired.place);
        }
        let expired_places = SortedSet::from_iter(expired_places);
        self.by_place
            .retain(|place, _| !expired_places.contains(place));
        self.by_publisher.forget_unused();
        self.by_source.forget_unused();
    }
}
