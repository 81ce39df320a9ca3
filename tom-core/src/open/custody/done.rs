//! The proofs that remain of delivered envelopes. Spec CUS-8.

use core::iter::successors;

use super::Tables;
use crate::bounded::{Entry, Idx};
use crate::time::Instant;
use crate::wire::{Handle, MessageId, Reference, Secret};

/// The proof of a delivered envelope.
#[derive(Clone, Debug)]
pub(crate) struct Done {
    pub(crate) reference: Reference,
    pub(super) place: Handle,
    pub(crate) expiry: u32,
    pub(crate) secret: Secret,
    /// Whether the other holders know about it.
    told: bool,
    /// The previous proof of its place. That slot may have been reused since.
    earlier: Idx,
}

impl Entry for Done {
    type Key = [u8; 8];
    fn key(&self) -> [u8; 8] {
        self.reference.0
    }
}

impl Tables<'_> {
    /// Replaces a delivered envelope by its proof, which is stored `until` it expires. Returns the
    /// place whose holders should be told. Calls `gone` for an evicted proof.
    pub(crate) fn finish(
        &mut self,
        (reference, secret): (Reference, Secret),
        until: Instant,
        gone: impl FnMut(Reference),
    ) -> Option<Handle> {
        let idx = self.items.find(&reference.0)?;
        let item = self.items.get(idx)?;
        let (place, expiry) = (item.place, item.expiry);
        let at = self.places.find(&place.0).unwrap_or(Idx::NONE);
        let earlier = self.places.get_mut(at).map_or(Idx::NONE, |place| {
            place.untold += 1;
            place.last_done
        });
        self.forget(idx);
        if self.done.is_full()
            && let Some(oldest) = self.done.oldest()
        {
            self.drop_done(oldest).into_iter().for_each(gone);
        }
        let done = Done {
            reference,
            place,
            expiry,
            secret,
            told: false,
            earlier,
        };
        self.add_done(done, until);
        if let Some((place, newest)) = self.places.get_mut(at).zip(self.done.newest()) {
            place.last_done = newest;
        }
        Some(place)
    }

    /// Restores a proof. Returns `false` if there is no room.
    pub(crate) fn restore_done(
        &mut self,
        reference: Reference,
        (place, expiry, secret): (Handle, u32, Secret),
        until: Instant,
    ) -> bool {
        let done = Done {
            reference,
            place,
            expiry,
            secret,
            told: true,
            earlier: Idx::NONE,
        };
        self.add_done(done, until)
    }

    fn add_done(&mut self, done: Done, until: Instant) -> bool {
        let idx = self.done.insert(done);
        idx.is_ok_and(|idx| self.done_ends.set(idx, until))
    }

    /// Removes a proof and returns its reference.
    pub(crate) fn drop_done(&mut self, idx: Idx) -> Option<Reference> {
        self.done_ends.clear(idx);
        let done = self.done.remove(idx)?;
        if !done.told {
            self.heard(done.place);
        }
        Some(done.reference)
    }

    /// Decrements a place's count of unannounced proofs.
    fn heard(&mut self, place: Handle) {
        if let Some(it) = self.place(place) {
            it.untold = it.untold.saturating_sub(1);
        }
        self.close(place);
    }

    /// Marks a proof as already known to other holders.
    pub(crate) fn known_elsewhere(&mut self, reference: Reference) {
        let done = self.done.find(&reference.0);
        if let Some(done) = done.and_then(|idx| self.done.get_mut(idx))
            && !core::mem::replace(&mut done.told, true)
        {
            let place = done.place;
            self.heard(place);
        }
    }

    /// Up to `N` proofs of a place that the other holders do not know yet.
    pub(crate) fn to_tell<const N: usize>(&self, place: Handle) -> heapless::Vec<Reference, N> {
        let (untold, last) = self
            .place_at(place)
            .map_or((0, None), |it| (it.untold, Some(it.last_done)));
        let of_place = |idx| self.done.get(idx).filter(|it| it.place == place);
        let chained =
            successors(last, |idx| Some(of_place(*idx)?.earlier)).take(self.done.len() as usize);
        // The whole table is searched only if an expired proof has broken the chain.
        let all = successors(self.done.newest(), |idx| self.done.before(*idx));
        let mut found = chained
            .chain(all)
            .filter_map(of_place)
            .filter(|it| !it.told);
        let mut due = heapless::Vec::new();
        while due.len() < N.min(untold as usize)
            && let Some(done) = found.next()
        {
            if !due.contains(&done.reference) {
                let _room = due.push(done.reference);
            }
        }
        due
    }

    /// The reference and secret of the deposited envelope of one of our messages.
    pub(crate) fn of_own(&self, id: MessageId) -> Option<(Reference, Secret)> {
        let mine = self.mine.get(self.mine.find(&id.0)?)?;
        Some((mine.reference, mine.secret))
    }
}
