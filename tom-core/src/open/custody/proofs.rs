//! The proofs that remain of delivered envelopes. Spec CUS-8.

use core::iter::successors;

use super::Tables;
use crate::bounded::Idx;
use crate::time::Instant;
use crate::wire::{Handle, MessageId, Proof, Reference, Secret};

/// The proof of a delivered envelope.
#[derive(Clone, Debug)]
pub(crate) struct StoredProof {
    pub(crate) reference: Reference,
    pub(super) place: Handle,
    pub(crate) expiry: u32,
    pub(crate) secret: Secret,
    /// Whether the other holders know about it.
    announced: bool,
    /// The previous proof of its place. That slot may have been reused since.
    prev_in_place: Idx,
}

keyed! { StoredProof, |proof| -> [u8; 8] { proof.reference.0 } }

impl Tables<'_> {
    /// Replaces a delivered envelope by its proof, which stays until `keep_until`. Returns the
    /// place whose holders should be told. Calls `on_evict` for an evicted proof.
    pub(crate) fn replace_with_proof(
        &mut self,
        Proof { reference, secret }: Proof,
        keep_until: Instant,
        on_evict: impl FnMut(Reference),
    ) -> Option<Handle> {
        let idx = self.items.find(&reference.0)?;
        let item = self.items.get(idx)?;
        let (place, expiry) = (item.place, item.expiry);
        let at = self.places.find(&place.0).unwrap_or(Idx::NONE);
        let prev_in_place = self.places.get_mut(at).map_or(Idx::NONE, |place| {
            place.unannounced += 1;
            place.newest_proof
        });
        self.forget(idx);
        if self.proofs.is_full()
            && let Some(oldest) = self.proofs.oldest()
        {
            self.drop_proof(oldest).into_iter().for_each(on_evict);
        }
        let proof = StoredProof {
            reference,
            place,
            expiry,
            secret,
            announced: false,
            prev_in_place,
        };
        self.insert_proof(proof, keep_until);
        if let Some((place, newest)) = self.places.get_mut(at).zip(self.proofs.newest()) {
            place.newest_proof = newest;
        }
        Some(place)
    }

    /// Restores a proof. Returns `false` if there is no room.
    pub(crate) fn restore_proof(
        &mut self,
        reference: Reference,
        place: Handle,
        expiry: u32,
        secret: Secret,
        keep_until: Instant,
    ) -> bool {
        let proof = StoredProof {
            reference,
            place,
            expiry,
            secret,
            announced: true,
            prev_in_place: Idx::NONE,
        };
        self.insert_proof(proof, keep_until)
    }

    fn insert_proof(&mut self, proof: StoredProof, keep_until: Instant) -> bool {
        let idx = self.proofs.insert(proof);
        idx.is_ok_and(|idx| self.proof_ends.set(idx, keep_until))
    }

    /// Removes a proof and returns its reference.
    pub(crate) fn drop_proof(&mut self, idx: Idx) -> Option<Reference> {
        self.proof_ends.clear(idx);
        let proof = self.proofs.remove(idx)?;
        if !proof.announced {
            self.decrement_unannounced(proof.place);
        }
        Some(proof.reference)
    }

    fn decrement_unannounced(&mut self, place: Handle) {
        if let Some(entry) = self.place(place) {
            entry.unannounced = entry.unannounced.saturating_sub(1);
        }
        self.close(place);
    }

    /// Marks a proof as already known to other holders.
    pub(crate) fn mark_announced(&mut self, reference: Reference) {
        if let Some(proof) = self.proofs.by_key_mut(&reference.0)
            && !core::mem::replace(&mut proof.announced, true)
        {
            let place = proof.place;
            self.decrement_unannounced(place);
        }
    }

    /// Up to `N` proofs of a place that the other holders do not know yet.
    pub(crate) fn unannounced_proofs<const N: usize>(
        &self,
        place: Handle,
    ) -> heapless::Vec<Reference, N> {
        let (unannounced, last) = self.place_at(place).map_or((0, None), |entry| {
            (entry.unannounced, Some(entry.newest_proof))
        });
        let of_place = |idx| self.proofs.get(idx).filter(|proof| proof.place == place);
        let chained = successors(last, |idx| Some(of_place(*idx)?.prev_in_place))
            .take(self.proofs.len() as usize);
        // The whole table is searched only if an expired proof has broken the chain.
        let all = successors(self.proofs.newest(), |idx| self.proofs.before(*idx));
        let mut found = chained
            .chain(all)
            .filter_map(of_place)
            .filter(|proof| !proof.announced);
        let mut due = heapless::Vec::new();
        while due.len() < N.min(unannounced as usize)
            && let Some(proof) = found.next()
        {
            if !due.contains(&proof.reference) {
                let _room = due.push(proof.reference);
            }
        }
        due
    }

    /// The reference and secret of the deposited envelope of one of our messages.
    pub(crate) fn own_deposit(&self, id: MessageId) -> Option<Proof> {
        Some(self.mine.by_key(&id.0)?.proof)
    }
}
