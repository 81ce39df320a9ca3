//! To whom this node has given envelopes, so that a recall finds every copy. Spec CUS-25.
//!
//! A place has one list of nodes, and one record. Each envelope has a mask over that list, which a restart forgets.

use core::num::NonZeroU32;

use super::persist::STORE_AGAIN;
use super::recall::Withdrawn;
use super::{Custody, Item};
use crate::api::{RecordKey, RecordKind};
use crate::bounded::Idx;
use crate::config::MAX_LIFE;
use crate::context::Context;
use crate::egress::LocalJob;
use crate::time::Instant;
use crate::wire::{Handle, Reference};

/// The most nodes in a list.
pub(super) const LISTED: usize = 14;
/// A record's end is rounded up to this many seconds, so that steady mail seldom changes it.
const END_STEP: u32 = 600;

/// The nodes that were given one envelope: a bit for each in its place's list, and two flags.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReplicaSet(u16);

impl ReplicaSet {
    pub(super) const EMPTY: Self = Self(0);
    /// Any node of the list may have it.
    pub(super) const RESTORED: Self = Self(1 << 15);
    /// A node has it that is not in the list.
    const UNLISTED: Self = Self(1 << 14);

    const fn of(index: usize) -> Self {
        Self(1 << index)
    }

    const fn has(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }

    const fn add(&mut self, other: Self) {
        self.0 |= other.0;
    }
}

/// A node that was given envelopes of a place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Replica {
    pub(super) handle: Handle,
    /// When it got the first, in Unix seconds.
    pub(super) since: u32,
}

/// The nodes that were given any envelope of a place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ReplicaList {
    pub(super) place: Handle,
    pub(super) dst: Handle,
    /// Since when this node has lost track of none of them, in Unix seconds. `None`: it has.
    pub(super) complete_since: Option<NonZeroU32>,
    /// When the last of those envelopes expires, in Unix seconds. The record has it rounded up.
    pub(super) end: u32,
    pub(super) nodes: heapless::Vec<Replica, LISTED>,
    /// Whether further nodes may have some.
    pub(super) is_partial: bool,
    pub(super) version: u32,
    pub(super) is_stored: bool,
    /// If not, it knows nothing of the envelopes that were read back.
    pub(super) is_restored: bool,
}

keyed! { ReplicaList, |list| -> [u8; 8] { list.place.0 } }

/// The nodes that may have an envelope from this node.
#[derive(Debug, Default)]
pub(super) struct Replicas {
    pub(super) nodes: heapless::Vec<Replica, LISTED>,
    pub(super) has_unlisted: bool,
}

/// The second half of the key tells it from that of an envelope.
pub(super) const fn list_key(place: Handle) -> RecordKey {
    let [a, b, c, d, e, f, g, h] = place.0;
    RecordKey {
        kind: RecordKind::Custody,
        id: [a, b, c, d, e, f, g, h, 1, 0, 0, 0, 0, 0, 0, 0],
    }
}

/// The place whose list has this key.
pub(super) fn listed_place(key: RecordKey) -> Option<Handle> {
    let place = Handle(*key.id.first_chunk()?);
    (list_key(place) == key).then_some(place)
}

impl ReplicaList {
    pub(super) fn stored_end(&self) -> u32 {
        let rounded = self.end.checked_next_multiple_of(END_STEP);
        rounded.unwrap_or(self.end)
    }
}

impl Custody<'_> {
    /// Makes sure that an envelope's place has a list. Without one, a later run could not tell whether the envelope has
    /// had no holder or unknown ones.
    pub(super) fn open_list(&mut self, cx: &mut Context<'_>, reference: Reference) -> Option<Idx> {
        let &Item {
            place,
            dst,
            expiry,
            own,
            ..
        } = self.items.by_key(&reference.0)?;
        let idx = match self.lists.find(&place.0) {
            Some(idx) => idx,
            None => {
                self.make_room_for_list(cx, own.is_some())?;
                self.insert_list(cx, place, dst)?
            }
        };
        let list = self.lists.get_mut(idx)?;
        let before = list.stored_end();
        list.end = list.end.max(expiry);
        if list.stored_end() != before {
            self.store_list(cx, idx);
        }
        Some(idx)
    }

    /// Drops a list whose envelopes are gone, if that is needed and possible. Nobody displaces a list that is in use.
    fn make_room_for_list(&mut self, cx: &mut Context<'_>, is_own: bool) -> Option<()> {
        let capacity = self.lists.capacity();
        // With a list for each place, the payers' shares of custody are also their shares of the lists.
        let is_scarce = capacity < self.places.capacity();
        let limit = if is_scarce && !is_own {
            capacity / 2
        } else {
            capacity
        };
        if self.lists.len() < limit {
            return Some(());
        }
        let is_empty = |list: &ReplicaList| self.places.find(&list.place.0).is_none();
        let is_unused = |list: &ReplicaList| {
            let needs_it =
                |it: &Withdrawn| !it.is_complete() && it.is_of_place(list.dst, list.place);
            is_empty(list) && !self.withdrawn.any(needs_it)
        };
        let unused = self.lists.position(is_unused);
        let spare = unused.or_else(|| self.lists.position(is_empty).filter(|_| is_own))?;
        self.drop_list(cx, spare)
    }

    fn insert_list(&mut self, cx: &Context<'_>, place: Handle, dst: Handle) -> Option<Idx> {
        let is_unknown = |replicas: ReplicaSet| replicas != ReplicaSet::EMPTY;
        let is_partial = self.items_of(place).any(|it| is_unknown(it.replicas))
            || (self.withdrawn).any(|it| is_unknown(it.replicas) && it.is_of_place(dst, place));
        let list = ReplicaList {
            place,
            dst,
            complete_since: NonZeroU32::new(
                unix_of(cx).saturating_sub(self.complete_for(cx, None)),
            ),
            end: 0,
            nodes: heapless::Vec::new(),
            is_partial,
            version: 0,
            is_stored: false,
            is_restored: false,
        };
        self.lists.insert(list).ok()
    }

    /// Notes that a node has an envelope from this one, or is about to get it.
    pub(crate) fn note_replica(
        &mut self,
        cx: &mut Context<'_>,
        reference: Reference,
        node: Handle,
    ) -> Option<()> {
        let list = self.open_list(cx, reference);
        let index = list.and_then(|list| self.enter_in_list(cx, list, node));
        let replicas = &mut self.items.by_key_mut(&reference.0)?.replicas;
        replicas.add(index.map_or(ReplicaSet::UNLISTED, ReplicaSet::of));
        Some(())
    }

    /// This node forgets who has had an envelope of this place from it. Spec CUS-26.
    pub(super) fn note_loss(&mut self, now: Instant, place: Handle) -> Option<()> {
        self.state.complete_since = now;
        let idx = self.lists.find(&place.0)?;
        let list = self.lists.get_mut(idx)?;
        if list.complete_since.take().is_some() {
            list.version = list.version.saturating_add(1);
            list.is_stored = false;
            self.list_turns.set(idx, now);
        }
        Some(())
    }

    /// For how many seconds this node has lost track of no envelope, or of none of this place. Spec CUS-26.
    pub(super) fn complete_for(&self, cx: &Context<'_>, place: Option<Handle>) -> u32 {
        let list = place.and_then(|place| self.lists.by_key(&place.0));
        let since = list.and_then(|list| list.complete_since);
        let of_list = since.map_or(0, |since| unix_of(cx).saturating_sub(since.get()));
        let of_run = cx.now.since(self.state.complete_since).as_secs();
        u32::try_from(of_run).unwrap_or(u32::MAX).max(of_list)
    }

    /// Returns the node's index, if the list has room for it.
    fn enter_in_list(&mut self, cx: &mut Context<'_>, idx: Idx, node: Handle) -> Option<usize> {
        let list = self.lists.get_mut(idx)?;
        let before = (list.nodes.len(), list.is_partial);
        let is_node = |listed: &Replica| listed.handle == node;
        if !list.nodes.iter().any(is_node) {
            let replica = Replica {
                handle: node,
                since: unix_of(cx),
            };
            list.is_partial |= list.nodes.push(replica).is_err();
        }
        let index = list.nodes.iter().position(is_node);
        if before != (list.nodes.len(), list.is_partial) {
            self.store_list(cx, idx);
        }
        index
    }

    /// The nodes of a set. An envelope whose list is missing may be anywhere.
    pub(super) fn replicas(&self, place: Handle, set: ReplicaSet) -> Replicas {
        let is_restored = set.has(ReplicaSet::RESTORED);
        let Some(list) = self.lists.by_key(&place.0) else {
            return Replicas {
                has_unlisted: set != ReplicaSet::EMPTY,
                ..Replicas::default()
            };
        };
        let knows_earlier_runs = list.is_restored && !list.is_partial;
        let numbered = list.nodes.iter().enumerate();
        let given = numbered.filter(|(index, _)| is_restored || set.has(ReplicaSet::of(*index)));
        Replicas {
            nodes: given.map(|(_, node)| *node).collect(),
            has_unlisted: set.has(ReplicaSet::UNLISTED) || is_restored && !knows_earlier_runs,
        }
    }

    fn store_list(&mut self, cx: &mut Context<'_>, idx: Idx) -> Option<()> {
        let list = self.lists.get_mut(idx)?;
        list.version = list.version.saturating_add(1);
        list.is_stored = false;
        self.plan_list(cx, idx)
    }

    /// Offers a list's record until it is durable, and then waits for its end. Spec DRV-15.
    fn plan_list(&mut self, cx: &mut Context<'_>, idx: Idx) -> Option<()> {
        let list = self.lists.get(idx)?;
        let at = if list.is_stored || !cx.config.keeps_records() {
            end_of(cx, list)
        } else {
            cx.out.push_local(LocalJob::Persist(list_key(list.place)));
            cx.now.plus(STORE_AGAIN)
        };
        self.list_turns.set(idx, at);
        Some(())
    }

    pub(super) fn on_list_stored(
        &mut self,
        cx: &mut Context<'_>,
        place: Handle,
        version: u32,
    ) -> Option<()> {
        let idx = self.lists.find(&place.0)?;
        let list = self.lists.get_mut(idx).filter(|it| it.version == version)?;
        list.is_stored = true;
        self.plan_list(cx, idx)
    }

    /// The timer of a list has run out.
    pub(super) fn turn_list(&mut self, cx: &mut Context<'_>, idx: Idx) {
        let goes_on = |list: &ReplicaList| {
            cx.confirmed_unix()
                .is_some_and(|unix| unix < list.end.into())
        };
        if self.lists.get(idx).is_some_and(goes_on) {
            self.plan_list(cx, idx);
        } else {
            self.drop_list(cx, idx);
        }
    }

    fn drop_list(&mut self, cx: &mut Context<'_>, idx: Idx) -> Option<()> {
        self.list_turns.clear(idx);
        let list = self.lists.remove(idx)?;
        // Their masks would fit no later list of that place.
        self.withdrawn.for_each_mut(|withdrawn| {
            if withdrawn.is_of_place(list.dst, list.place)
                && withdrawn.replicas != ReplicaSet::EMPTY
            {
                withdrawn.replicas = ReplicaSet::UNLISTED;
            }
        });
        if cx.config.keeps_records() {
            cx.out.push_local(LocalJob::Forget(list_key(list.place)));
        }
        Some(())
    }

    /// A list that finds no room is left in the store, and counts as missing.
    pub(super) fn restore_list(&mut self, cx: &mut Context<'_>, list: ReplicaList) -> Option<()> {
        let idx = self.lists.insert(list).ok()?;
        // The original may have found further holders. Spec HRD-6.
        if cx.config.copied {
            self.lists.get_mut(idx)?.is_partial = true;
            return self.store_list(cx, idx);
        }
        self.plan_list(cx, idx)
    }
}

/// 0 without wall time.
pub(super) fn unix_of(cx: &Context<'_>) -> u32 {
    cx.unix().map_or(0, |unix| unix as u32)
}

fn end_of(cx: &Context<'_>, list: &ReplicaList) -> Instant {
    let end = cx.clock.when_confirmed(cx.now, list.end.into());
    end.unwrap_or(cx.now.plus(MAX_LIFE))
}
