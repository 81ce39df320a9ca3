//! Stores and removes envelopes. Spec CUS-6, CUS-11.

use super::burst::Pace;
use super::burst::Rest;
use super::chain::{ItemList, ListEnds, ListNode};
use super::{Custody, Item, LETTERS, OwnDeposit, Place, ReplicaSet, SealedTo, Travel};
use crate::bounded::Idx;
use crate::time::Instant;
use crate::wire::{Commit, Handle, KID_AT, MessageId, PATH_AT, Proof, Reference, Secret};

/// An envelope to store.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NewItem<'a> {
    pub(crate) reference: Reference,
    pub(crate) place: Handle,
    pub(crate) dst: Handle,
    pub(crate) expiry: u32,
    pub(crate) commit: Commit,
    /// Its bytes. `path` will be stored as 0.
    pub(crate) envelope: &'a [u8],
    /// Its payer's alias and weight.
    pub(crate) source: Handle,
    pub(crate) weight: u32,
    /// The message of this node that it carries, and the secret that proves it.
    pub(crate) own: Option<(MessageId, Secret)>,
    /// Whether its recipient's room grows with the node's. Spec FLW-19.
    pub(crate) ample: bool,
    /// When it expires, on the monotonic clock.
    pub(crate) end: Instant,
    /// When it came, or was read back.
    pub(crate) since: Instant,
}

impl Place {
    const fn new(place: Handle, dst: Handle) -> Self {
        Self {
            place,
            dst,
            all: ListEnds::NONE,
            count: 0,
            short: 0,
            long: 0,
            own: 0,
            unannounced: 0,
            newest_proof: Idx::NONE,
            nonce: 0,
            asked: heapless::Vec::new(),
            turns: 0,
            grown: false,
            resends: 0,
            along_ring: false,
            stepping: false,
            pace: Pace::FRESH,
            over: None,
            round: 0,
            tries: 0,
        }
    }
}

impl Custody<'_> {
    /// Stores an envelope, and calls `gone` for each one that it evicts. Returns `false` and
    /// changes nothing if there is no room. Spec CUS-10.
    pub(crate) fn put(&mut self, new: &NewItem<'_>, gone: impl FnMut(Reference)) -> bool {
        let key = &new.reference.0;
        let hash = self.items.hash(key);
        if self.items.find_hashed(hash, key).is_some() {
            return true;
        }
        // Never store an envelope that is already proven, or that this node has withdrawn.
        let is_over = self.proofs.find(key).is_some() || self.withdrawn.find(key).is_some();
        if is_over || !self.make_room(new, gone) {
            return false;
        }
        if self.places.is_full() && self.places.find(&new.place.0).is_none() {
            self.close_an_empty_place();
        }
        // The path byte is always stored as 0.
        let Some((head, [_path, rest @ ..])) = new.envelope.split_at_checked(PATH_AT) else {
            return false;
        };
        let Some(envelope) = self.pool.store(&[head, &[0], rest]) else {
            return false;
        };
        let item = Item {
            reference: new.reference,
            place: new.place,
            dst: new.dst,
            expiry: new.expiry,
            since: new.since,
            commit: new.commit,
            envelope,
            source: new.source,
            own: new.own.map(|(id, _)| id),
            checked: 0,
            held: 0,
            given: 0,
            replicas: ReplicaSet::EMPTY,
            told: 0,
            handed: 0,
            rest: Rest::default(),
            travel: Travel::default(),
            in_place: ListNode::default(),
            in_source: ListNode::default(),
        };
        let Ok(idx) = self.items.insert_hashed(hash, item) else {
            self.pool.free(envelope);
            return false;
        };
        self.ends.set(idx, new.end);
        self.charge_source(idx, new);
        if let Some((id, secret)) = new.own {
            let reference = new.reference;
            let proof = Proof { reference, secret };
            let prekey = match new.envelope.get(KID_AT) {
                Some(0) | None => SealedTo::Identity,
                Some(_) => SealedTo::UnknownPrekey,
            };
            let _as_many_as_items = self.mine.insert(OwnDeposit {
                id,
                proof,
                prekey,
                is_refused: false,
                lacks_room_at_gateway: false,
            });
        }
        self.chain(idx, new);
        true
    }

    /// Closes a place that has only proofs to announce. There is one if places are full and items are not. The other
    /// holders learn of those proofs when they next ask.
    fn close_an_empty_place(&mut self) {
        let empty = self.places.values().find(|place| place.count == 0);
        if let Some(place) = empty.map(|place| place.place) {
            self.give_up_announcing(place);
        }
    }

    /// Appends an item to its place's list, creating the place if necessary.
    fn chain(&mut self, idx: Idx, new: &NewItem<'_>) {
        let place = match self.places.find(&new.place.0) {
            Some(place) => place,
            None => match self.places.insert(Place::new(new.place, new.dst)) {
                Ok(place) => place,
                // Unreachable: `put` has made room.
                Err(_) => return,
            },
        };
        if let Some(place) = self.places.get_mut(place) {
            place.all.append(&mut self.items, ItemList::Place, idx);
            place.count += 1;
            place.grown = true;
            place.own += u32::from(new.own.is_some());
            let len = u32::try_from(new.envelope.len()).unwrap_or(0);
            *place.bytes_of_class(len) += len;
        }
    }

    /// Removes an envelope that is neither proven nor expired. Returns its reference. Spec CUS-26.
    pub(super) fn evict(&mut self, now: Instant, idx: Idx) -> Option<Reference> {
        let item = self.items.get(idx)?;
        if item.replicas != ReplicaSet::EMPTY {
            self.note_loss(now, item.place);
        }
        self.forget(idx)
    }

    /// Wipes and removes an envelope. Returns its reference. Spec CUS-11.
    #[inline]
    pub(crate) fn forget(&mut self, idx: Idx) -> Option<Reference> {
        self.ends.clear(idx);
        let item = self.items.remove(idx)?;
        self.pool.free(item.envelope);
        self.refund_source(idx, &item);
        if let Some(id) = item.own
            && let Some(mine) = self.mine.find(&id.0)
        {
            self.mine.discard(mine);
        }
        if let Some(at) = self.places.find(&item.place.0)
            && let Some(place) = self.places.get_mut(at)
        {
            place
                .all
                .remove(&mut self.items, ItemList::Place, idx, &item);
            place.count = place.count.saturating_sub(1);
            place.own = place.own.saturating_sub(u32::from(item.own.is_some()));
            let len = item.envelope.len();
            *place.bytes_of_class(len) -= len;
            self.close(at);
        }
        Some(item.reference)
    }

    /// Schedules an immediate turn for the places of this node's own messages and letters, and for its recalls.
    pub(crate) fn turn_own(&mut self, now: Instant) {
        self.turn_recalls(now);
        for letter in self.items.filter(|item| item.source == LETTERS) {
            if let Some(idx) = self.places.find(&letter.place.0) {
                self.turns.set(idx, now);
            }
        }
        for (idx, place) in self.places.iter() {
            if place.is_sender() {
                self.turns.set(idx, now);
            }
        }
    }

    /// Schedules a turn for all places, spread over the next seconds. Spec CUS-9.
    pub(crate) fn turn_all(&mut self, now: Instant) {
        for (n, (idx, _)) in (20..).zip(self.places.iter()) {
            let at = now.plus(crate::time::Span::from_millis(250 * n));
            self.turns
                .set(idx, self.turns.get(idx).map_or(at, |due| due.min(at)));
        }
    }

    /// Removes a place that has no envelopes and no proofs to announce.
    pub(crate) fn close(&mut self, idx: Idx) {
        if self.places.get(idx).is_some_and(Place::is_over) {
            self.turns.clear(idx);
            self.resends.clear(idx);
            self.paces.clear(idx);
            self.places.discard(idx);
        }
    }
}
