//! A member keeps the entries of the handles near it, in step with its leaf set. Spec: presence, "Observers".

use super::entry::{Entry, KEPT_DAYS, is_recent};
use super::{Attendance, DAY_SECS, HOUR, send};
use crate::api::{Record, RecordKey, RecordKind};
use crate::context::Context;
use crate::egress::{LinkRef, LocalJob};
use crate::identity::handle_of;
use crate::open::neighbours::block_of;
use crate::open::ring::{self, RingArc};
use crate::record::{RecordReader, RecordWriter};
use crate::time::{Instant, Span};
use crate::wire::open::{Claim, Presence, RoleFrame, RoleFrameType};
use crate::wire::{FRAME_HEAD_LEN, Handle};

/// A leaf gets so many entries at a time, with this pause. Spec PRS-11.
const BATCH: usize = 4;
const PAUSE: Span = Span::from_secs(2);
/// The hours between two full copies to a leaf, and until an entry that is not observed goes. Spec PRS-11, PRS-12.
const HOURS: u8 = 6;

#[derive(Clone, Copy, Debug)]
struct Leaf {
    link: LinkRef,
    /// When it gets all entries.
    due: Instant,
    /// It has not got all entries yet.
    is_new: bool,
    /// It has sent an entry, so it is ready to take this node's.
    is_observer: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Observer {
    /// A leaf's place here is its bit in `Entry::unsent` and `Entry::shared`.
    leaf_set: [Option<Leaf>; 4],
    /// Nothing is sent before this moment.
    pause: Instant,
    /// When entries are next checked for their age.
    purge: Instant,
}

fn record_key(handle: Handle) -> RecordKey {
    RecordKey {
        kind: RecordKind::Presence,
        id: u128::from(u64::from_le_bytes(handle.0)).to_le_bytes(),
    }
}

/// Has an entry stored if it has an anchor, or a history that its owner's next claim would not bring back.
/// Spec PRS-12, MRT-4.
fn persist(cx: &mut Context<'_>, entry: &mut Entry) {
    let has_anchor = entry.claims.current.is_some_and(|claim| claim.version > 0);
    // An observer that is off every night would otherwise never count a second day.
    let has_history = entry.days > 1 || entry.stored > 0 || entry.age(cx.now) >= HOUR;
    if cx.config.keeps_records() && (has_anchor || has_history) {
        entry.stored = entry.stored.saturating_add(1);
        cx.out
            .push_local(LocalJob::Persist(record_key(entry.handle)));
    }
}

fn forget(cx: &mut Context<'_>, entry: &Entry) {
    if entry.stored > 0 {
        cx.out
            .push_local(LocalJob::Forget(record_key(entry.handle)));
    }
}

/// Parses a record: the last day counted, then the body of PRESENCE!.
fn read(bytes: &[u8]) -> Option<(u16, Presence)> {
    let mut r = RecordReader::new(bytes)?;
    let counted = u16::from_le_bytes(r.array()?);
    let RoleFrame::Presence(told) = RoleFrame::parse(RoleFrameType::Presence, r.rest()).ok()?
    else {
        return None;
    };
    Some((counted, told))
}

/// When a record expires, in Unix seconds.
pub(super) fn entry_end(bytes: &[u8]) -> Option<u64> {
    let [current, ..] = read(bytes)?.1.claims;
    Some((u64::from(current?.day) + u64::from(KEPT_DAYS) + 1) * DAY_SECS)
}

impl Attendance<'_> {
    pub(super) fn entry(&self, key: &[u8; 32]) -> Option<&Entry> {
        self.entries
            .by_key(&handle_of(key).0)
            .filter(|entry| entry.key == *key)
    }

    /// The number of entries, and of those with evidence.
    pub(crate) fn counts(&self) -> (u32, u32) {
        let with_evidence = self.entries.filter(|entry| entry.claims.evidence.is_some());
        (self.entries.len(), with_evidence.count() as u32)
    }

    /// Takes in a checked frame from a link, or else this node's own claim. Spec PRS-8.
    pub(super) fn observe(
        &mut self,
        cx: &mut Context<'_>,
        ring: &ring::Ring<'_>,
        from: Option<LinkRef>,
        told: &Presence,
        today: u16,
    ) -> Option<()> {
        let handle = handle_of(&told.key);
        let leaf_sector = ring
            .sight()
            .leaf_set_links()
            .find(|(at, _)| Some(*at) == from)
            .map(|(_, sector)| sector);
        let idx = self.entries.find(&handle.0).or_else(|| {
            let link = from.and_then(|at| cx.out.link(at));
            let source = link.map_or(cx.me.0, block_of);
            let entitled = leaf_sector.is_some() || link.is_none_or(|link| link.handle == handle);
            let mut claims = told.claims.iter().flatten();
            let day = claims
                .find(|claim| entitled && is_recent(claim, today))?
                .day;
            let arc = ring.sight().observed().filter(|arc| arc.contains(handle))?;
            self.make_room(cx, arc, source, leaf_sector.is_some(), day)?;
            self.entries
                .insert(Entry::new(told.key, source, cx.now, today))
                .ok()
        })?;
        let entry = self
            .entries
            .get_mut(idx)
            .filter(|entry| entry.key == told.key)?;
        let changed = entry.update(told, leaf_sector, cx.now, today);
        if changed {
            (entry.unsent, entry.shared) = (0b1111, 0);
            persist(cx, entry);
            self.state.wake_by(self.state.observer.pause.max(cx.now));
        }
        for (n, place) in self.state.observer.leaf_set.iter_mut().enumerate() {
            if let Some(leaf) = place.as_mut().filter(|leaf| Some(leaf.link) == from) {
                leaf.is_observer |= told.days > 0;
                if entry.frame() == *told {
                    entry.unsent &= !(1 << n);
                    entry.shared |= 1 << n;
                }
            }
        }
        if changed {
            // The oldest entries are sent first, so a busy one must not keep its place.
            self.entries.touch(idx);
        }
        Some(())
    }

    /// Spec PRS-12.
    fn make_room(
        &mut self,
        cx: &mut Context<'_>,
        arc: RingArc,
        source: [u8; 8],
        from_leaf_set: bool,
        day: u16,
    ) -> Option<()> {
        let capacity = self.entries.capacity();
        let counts = |entry: &Entry| entry.source == source && (entry.days <= 1 || !from_leaf_set);
        if self.entries.len() >= capacity / 2
            && self.entries.filter(counts).count() as u32 >= capacity.div_ceil(16)
        {
            return None;
        }
        if self.entries.is_full() {
            let astray = self.entries.position(|entry| !arc.contains(entry.handle));
            let older = |entry: &Entry| {
                entry.days <= 1 && entry.claims.current.is_none_or(|claim| claim.day < day)
            };
            let idx = astray.or_else(|| self.entries.position(older))?;
            forget(cx, &self.entries.remove(idx)?);
        }
        Some(())
    }

    /// Gives each new leaf a place.
    pub(crate) fn on_leaf_set(&mut self, cx: &Context<'_>, ring: &ring::Ring<'_>) {
        let due = cx
            .now
            .plus(Span::from_millis(ring.rules.epoch.as_millis() / 2));
        let places = &mut self.state.observer.leaf_set;
        for place in places.iter_mut() {
            place.take_if(|old| ring.sight().leaf_set_links().all(|(at, _)| at != old.link));
        }
        for (at, _) in ring.sight().leaf_set_links() {
            if places.iter().flatten().all(|old| old.link != at)
                && let Some((n, free)) = places
                    .iter_mut()
                    .enumerate()
                    .find(|(_, place)| place.is_none())
            {
                self.entries.for_each_mut(|entry| {
                    entry.unsent &= !(1 << n);
                    entry.shared &= !(1 << n);
                });
                *free = Some(Leaf {
                    link: at,
                    due,
                    is_new: true,
                    is_observer: false,
                });
                self.state.wake = self.state.wake.min(due);
            }
        }
    }

    /// Sends the leaves what they are due. Spec PRS-11.
    pub(super) fn spread(&mut self, cx: &mut Context<'_>, ring: &mut ring::Ring<'_>) {
        if cx.now < self.state.observer.pause {
            return self.state.wake_by(self.state.observer.pause);
        }
        self.on_leaf_set(cx, ring);
        let Some(arc) = ring.sight().observed() else {
            return;
        };
        for (n, place) in self.state.observer.leaf_set.iter_mut().enumerate() {
            let Some(leaf) = place
                .as_mut()
                .filter(|leaf| cx.out.link_is(leaf.link, |link| link.has_roles()))
            else {
                continue;
            };
            let (all, bit, mut left) = (leaf.due <= cx.now, 1 << n, BATCH);
            self.entries.for_each_mut(|entry| {
                let is_shared = leaf.is_new && entry.shared & bit != 0;
                if (all && !is_shared || entry.unsent & bit != 0) && arc.contains(entry.handle) {
                    let frame = RoleFrame::Presence(entry.frame());
                    let sent = left > 0 && send(cx, ring, leaf.link, frame);
                    if sent && leaf.is_observer {
                        entry.shared |= bit;
                    }
                    (entry.unsent, left) = if sent {
                        (entry.unsent & !bit, left - 1)
                    } else {
                        (entry.unsent | bit, 0)
                    };
                }
            });
            if all {
                (leaf.due, leaf.is_new) = (cx.now.plus(HOUR.times(HOURS.into())), false);
            }
            if left < BATCH {
                self.state.observer.pause = cx.now.plus(PAUSE);
            }
            self.state.wake = self.state.wake.min(if left == 0 {
                cx.now.plus(PAUSE)
            } else {
                leaf.due
            });
        }
    }

    /// Forgets old entries and old evidence, once an hour. Spec PRS-12.
    pub(super) fn purge(&mut self, cx: &mut Context<'_>, ring: &ring::Ring<'_>, today: u16) {
        if self.state.observer.purge <= cx.now {
            self.state.observer.purge = cx.now.plus(HOUR);
            let arc = ring.sight().observed();
            self.entries.retain(|entry| {
                if !cx.out.has_room() {
                    return true;
                }
                let astray = arc.is_some_and(|arc| !arc.contains(entry.handle));
                entry.astray = if astray { entry.astray + 1 } else { 0 };
                let (current, evidence) = (entry.claims.current, &mut entry.claims.evidence);
                let recent = |claim: &Claim| is_recent(claim, today);
                let stays = entry.astray <= HOURS && current.as_ref().is_some_and(recent);
                if !stays {
                    forget(cx, entry);
                } else if evidence.take_if(|pair| !pair.iter().all(recent)).is_some()
                    || entry.stored == 0
                {
                    persist(cx, entry);
                }
                stays
            });
        }
        self.state.wake_by(self.state.observer.purge);
    }

    pub(super) fn write_entry(&self, key: RecordKey, out: &mut [u8]) -> Option<(u32, usize)> {
        let entry = self.entries.by_key(key.id.first_chunk()?)?;
        let frame = RoleFrame::Presence(entry.frame()).to_bytes();
        let mut w = RecordWriter::new(out).ok()?;
        w.put(&entry.counted.to_le_bytes())
            .ok()?
            .put(frame.get(FRAME_HEAD_LEN..)?)
            .ok()?;
        Some((entry.stored, w.finish()))
    }

    /// `None`: the record is malformed.
    pub(super) fn restore_entry(
        &mut self,
        cx: &mut Context<'_>,
        record: Record<'_>,
        today: u16,
    ) -> Option<()> {
        let (counted, told) = read(record.bytes)?;
        let mut entry = Some(Entry::new(told.key, cx.me.0, cx.now, told.first))
            .filter(|entry| record_key(entry.handle) == record.key)?;
        (entry.counted, entry.days, entry.stored) = (counted, told.days, record.version.max(1));
        entry.claims.merge(&told, today);
        if self.entry(&told.key).is_none()
            && (entry.claims.current.is_none() || self.entries.insert(entry).is_err())
        {
            cx.out.push_local(LocalJob::Forget(record.key));
        }
        Some(())
    }
}
