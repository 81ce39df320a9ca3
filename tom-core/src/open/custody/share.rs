//! Quotas for the room in custody. Spec CUS-10.

use super::chain::{ItemList, ListEnds};
use super::{Custody, Item, LETTERS, NewItem, Place};
use crate::bounded::Idx;
use crate::config::CARRIED_BY_ALL;
use crate::open::accounts::{FULL_WEIGHT, load};
use crate::time::Instant;
use crate::wire::{Handle, MessageId, Reference};

/// The limits per recipient, unless a part of the room is more. Spec CUS-16.
const PER_RECIPIENT: u32 = 256;
const SHORT_PER_RECIPIENT: u32 = 65_536;
const LONG_PER_RECIPIENT: u32 = 131_072;

/// Mail for so few recipients may take all of the node's own room.
const FEW_PLACES: usize = 16;

/// The envelopes that one payer gave us.
#[derive(Clone, Debug)]
pub(crate) struct Source {
    handle: Handle,
    all: ListEnds,
    count: u32,
    blocks: u32,
    weight: u32,
    /// The blocks that an entry counts as.
    blocks_each: u32,
}

keyed! { Source, |source| -> [u8; 8] { source.handle.0 } }

impl Place {
    /// The byte count, short or long, that an envelope of this length belongs to.
    pub(super) const fn bytes_of_class(&mut self, len: u32) -> &mut u32 {
        if len > CARRIED_BY_ALL {
            &mut self.long
        } else {
            &mut self.short
        }
    }
}

const fn blocks(len: u32) -> u32 {
    len.div_ceil(crate::bounded::BLOCK as u32)
}

/// The room that envelopes use, in blocks: the larger of their share of entries and their share of
/// blocks.
const fn share(count: u32, blocks: u32, blocks_each: u32) -> u32 {
    let entries = count * blocks_each;
    if entries > blocks { entries } else { blocks }
}

impl Source {
    pub(super) const fn share(&self) -> u32 {
        share(self.count, self.blocks, self.blocks_each)
    }

    fn load(&self) -> u64 {
        load(self.share(), self.weight)
    }

    /// The key in the heap. A greater load sorts first.
    fn rank(&self) -> Instant {
        Instant::from_millis((1 << 40) - self.load())
    }
}

impl Custody<'_> {
    /// Charges an item to its source.
    pub(super) fn charge_source(&mut self, idx: Idx, new: &NewItem<'_>) {
        let source = match self.sources.find(&new.source.0) {
            Some(source) => source,
            None => match self.sources.insert(Source {
                handle: new.source,
                all: ListEnds::NONE,
                count: 0,
                blocks: 0,
                weight: new.weight,
                blocks_each: blocks_each(self),
            }) {
                Ok(source) => source,
                // Unreachable: there is room for as many sources as items.
                Err(_) => return,
            },
        };
        if let Some(entry) = self.sources.get_mut(source) {
            entry.all.append(&mut self.items, ItemList::Source, idx);
            entry.count += 1;
            entry.weight = new.weight;
            entry.blocks += blocks(new.envelope.len() as u32);
            // This node's own envelopes are never evicted.
            if new.own.is_none() {
                self.heaviest.set(source, entry.rank());
            }
        }
    }

    /// Releases the quota of an item that was already removed from the table.
    pub(super) fn refund_source(&mut self, idx: Idx, item: &Item) {
        let Some(source) = self.sources.find(&item.source.0) else {
            return;
        };
        let Some(entry) = self.sources.get_mut(source) else {
            return;
        };
        entry
            .all
            .remove(&mut self.items, ItemList::Source, idx, item);
        entry.count = entry.count.saturating_sub(1);
        entry.blocks = entry.blocks.saturating_sub(blocks(item.envelope.len()));
        if entry.count == 0 {
            self.heaviest.clear(source);
            self.sources.discard(source);
        } else if item.own.is_none() {
            // Only others are ranked for eviction.
            self.heaviest.set(source, entry.rank());
        }
    }

    /// Whether this node's own envelope of this length would be accepted now.
    pub(crate) fn has_room(&self, me: Handle, len: u32) -> bool {
        let share = self.share_with(me, len, true);
        share.is_some_and(|share| {
            !self.lacks(len) || self.of_heaviest(me, load(share, FULL_WEIGHT)).is_some()
        })
    }

    /// Whether this node's own envelopes have seven eighths of their room, in many places. Spec HYB-28.
    pub(crate) fn is_crowded_by(&self, me: Handle) -> bool {
        let most = self.items.capacity() / 2 / 8 * 7;
        let own = self.sources.by_key(&me.0);
        let is_large = own.is_some_and(|own| own.share() >= most * blocks_each(self));
        let mut places = self.places.filter(|place| place.is_sender());
        is_large && places.nth(FEW_PLACES).is_some()
    }

    /// The own message whose envelope has to make room for one of this length in `place`. Spec CUS-20.
    pub(super) fn displaced_by(&self, place: Handle, len: u32) -> Option<MessageId> {
        let own_items = |place| self.items_of(place).filter(|item| item.own.is_some());
        let own_bytes = |place| {
            own_items(place)
                .map(|item| item.envelope.len())
                .sum::<u32>()
        };
        let wanted = own_bytes(place) + len;
        if wanted > LONG_PER_RECIPIENT {
            return None;
        }
        let others = self.places.values().filter(|other| other.own > 1);
        let largest = others
            .map(|other| other.place)
            .max_by_key(|other| own_bytes(*other))?;
        let newest = own_items(largest).last()?;
        // With less left, it would take the room back.
        let left = own_bytes(largest) - newest.envelope.len();
        newest.own.filter(|_| left >= wanted)
    }

    /// Evicts envelopes to make room, if the quotas allow the new one.
    pub(super) fn make_room(&mut self, new: &NewItem<'_>, mut gone: impl FnMut(Reference)) -> bool {
        let len = new.envelope.len() as u32;
        let Some(share) = self.share_with(new.source, len, new.own.is_some()) else {
            return false;
        };
        if new.own.is_none() && !recipient_takes(self, new) {
            return false;
        }
        // The next run may have room for all that is stored. Spec DRV-43.
        let keeps_records = new.since < self.state.unread_until;
        if keeps_records && self.lacks(len) && new.own.is_none() && new.source != LETTERS {
            return false;
        }
        while self.lacks(len) {
            // This terminates: each round frees an item or returns.
            let Some(idx) = self.of_heaviest(new.source, load(share, new.weight)) else {
                return false;
            };
            let evicted = self.evict(new.since, idx).filter(|_| !keeps_records);
            evicted.into_iter().for_each(&mut gone);
        }
        true
    }

    /// A source's share with one more envelope, or `None` if that exceeds its quota.
    fn share_with(&self, source: Handle, len: u32, own: bool) -> Option<u32> {
        let source = self.sources.by_key(&source.0);
        let (count, used) = source.map_or((0, 0), |source| (source.count, source.blocks));
        let need = blocks(len);
        // This node's own envelopes may use half the room.
        let shares = if own { 2 } else { 1 };
        let fits = count < (self.items.capacity() / shares).max(1)
            && used + need <= (self.pool.capacity() / shares).max(need);
        fits.then(|| share(count + 1, used + need, blocks_each(self)))
    }

    /// Whether an envelope of this length needs an eviction.
    fn lacks(&self, len: u32) -> bool {
        self.items.is_full() || self.pool.free_blocks() < blocks(len)
    }

    /// The newest envelope of the payer with the greatest load, if that is another payer with more than `load`.
    fn of_heaviest(&self, payer: Handle, load: u64) -> Option<Idx> {
        let (_, source) = self.heaviest.next()?;
        let most = self.sources.get(source)?;
        (most.handle != payer && most.load() > load).then_some(most.all.last)
    }
}

fn blocks_each(custody: &Custody<'_>) -> u32 {
    custody.pool.capacity() / custody.items.capacity().max(1)
}

/// Whether the envelope's recipient has room left for it. Spec CUS-16, FLW-19.
fn recipient_takes(custody: &Custody<'_>, new: &NewItem<'_>) -> bool {
    let (Some(place), len) = (custody.place_at(new.place), new.envelope.len() as u32) else {
        return true;
    };
    let (bytes, least) = if len > CARRIED_BY_ALL {
        (place.long, LONG_PER_RECIPIENT)
    } else {
        (place.short, SHORT_PER_RECIPIENT)
    };
    if place.count < PER_RECIPIENT && bytes + len <= least {
        return true;
    }
    let most = custody.items.capacity() / 8 * 3;
    let most_blocks = custody.pool.capacity() / 32 * 15;
    let fits = |count, used| count < most && used + blocks(len) <= most_blocks;
    let given = custody.sources.by_key(&new.source.0);
    // A payer that has given little must not find the room used up by another.
    new.ample
        && (fits(place.count, blocks(place.short + place.long))
            || given.is_none_or(|given| fits(given.count, given.blocks)))
}
