//! The proofs that remain of delivered envelopes. Spec CUS-8.

use core::iter::successors;

use super::{Custody, ReplicaSet};
use crate::bounded::Idx;
use crate::config::{MAX_LIFE, MAX_SKEW};
use crate::time::Instant;
use crate::wire::{Handle, MessageId, Proof, Reference, Secret};

/// The proof of a delivered envelope.
#[derive(Clone, Debug)]
pub(crate) struct StoredProof {
    pub(crate) reference: Reference,
    pub(super) place: Handle,
    pub(crate) expiry: u32,
    pub(crate) secret: Secret,
    pub(super) is_own: bool,
    /// Whether its sender has given the secret away, so that it proves nothing. Spec CUS-23.
    pub(super) is_recalled: bool,
    /// The nodes that had its envelope from this one. They count only for a recall, until they are asked.
    pub(super) replicas: ReplicaSet,
    /// Whether the other holders know about it.
    announced: bool,
    /// The previous proof of its place. That slot may have been reused since.
    prev_in_place: Idx,
    /// Who gave the envelope.
    payer: Handle,
}

impl StoredProof {
    /// Whether it is another node's recall, of which this holder has yet to tell its replicas. Spec CUS-26.
    pub(super) fn owes_recall(&self) -> bool {
        self.is_recalled && !self.is_own && self.replicas != ReplicaSet::EMPTY
    }
}

/// When a proof is no longer needed, in Unix seconds. It waits a day for a sender that is away. At the sender, it only
/// has to outlast the copies, on any clock. Spec CUS-8.
pub(super) fn proof_expiry(expiry: u32, is_own: bool) -> u64 {
    let grace = if is_own { MAX_SKEW } else { MAX_LIFE.as_secs() };
    u64::from(expiry) + grace
}

/// Payers are counted in so many groups.
const GROUPS: usize = 64;
/// How many proofs an eviction looks at.
const EVICTION_STEPS: u32 = 64;

/// How many proofs each group of payers has.
#[derive(Clone, Debug)]
pub(super) struct Shares([u32; GROUPS]);

impl Shares {
    pub(super) const EMPTY: Self = Self([0; GROUPS]);

    fn of(&mut self, payer: Handle) -> Option<&mut u32> {
        let [.., last] = payer.0;
        self.0.get_mut(usize::from(last) % GROUPS)
    }

    fn largest(&self) -> u32 {
        self.0.iter().copied().max().unwrap_or(0)
    }
}

keyed! { StoredProof, |proof| -> [u8; 8] { proof.reference.0 } }

impl Custody<'_> {
    /// Replaces a delivered envelope by its proof, which stays until `keep_until`. Returns the
    /// place whose holders should be told. Calls `on_evict` for an evicted proof.
    pub(crate) fn replace_with_proof(
        &mut self,
        now: Instant,
        idx: Idx,
        Proof { reference, secret }: Proof,
        keep_until: Instant,
        on_evict: impl FnMut(Reference),
    ) -> Option<Handle> {
        let item = self.items.get(idx)?;
        let (place, expiry, payer) = (item.place, item.expiry, item.source);
        let (is_own, replicas) = (item.own.is_some(), item.replicas);
        let at = self.places.find(&place.0).unwrap_or(Idx::NONE);
        let prev_in_place = self.places.get_mut(at).map_or(Idx::NONE, |place| {
            place.unannounced += 1;
            place.newest_proof
        });
        self.forget(idx);
        self.make_room_for_proof(now, on_evict);
        let proof = StoredProof {
            reference,
            place,
            expiry,
            secret,
            is_own,
            is_recalled: false,
            replicas,
            announced: false,
            prev_in_place,
            payer,
        };
        self.insert_proof(proof, keep_until);
        if let Some((place, newest)) = self.places.get_mut(at).zip(self.proofs.newest()) {
            place.newest_proof = newest;
        }
        Some(place)
    }

    pub(super) fn make_room_for_proof(&mut self, now: Instant, on_evict: impl FnMut(Reference)) {
        if self.proofs.is_full()
            && let Some(spare) = self.proof_to_evict()
        {
            if let Some(proof) = self.proofs.get(spare).filter(|it| it.owes_recall()) {
                self.note_loss(now, proof.place);
            }
            self.drop_proof(spare).into_iter().for_each(on_evict);
        }
    }

    /// Restores a proof. Returns `false` if there is no room.
    pub(crate) fn restore_proof(
        &mut self,
        Proof { reference, secret }: Proof,
        place: Handle,
        expiry: u32,
        is_own: bool,
        keep_until: Instant,
    ) -> bool {
        let proof = StoredProof {
            reference,
            place,
            expiry,
            secret,
            is_own,
            is_recalled: false,
            replicas: ReplicaSet::RESTORED,
            announced: true,
            prev_in_place: Idx::NONE,
            payer: Handle::NONE,
        };
        self.insert_proof(proof, keep_until)
    }

    fn insert_proof(&mut self, proof: StoredProof, keep_until: Instant) -> bool {
        let payer = proof.payer;
        let Ok(idx) = self.proofs.insert(proof) else {
            return false;
        };
        if let Some(share) = self.state.proof_shares.of(payer) {
            *share += 1;
        }
        self.proof_ends.set(idx, keep_until)
    }

    /// The oldest proof of a payer that has many, so that nobody can flush those of others. The ones that are passed
    /// over move to the end. Spec CUS-18.
    fn proof_to_evict(&mut self) -> Option<Idx> {
        let many = self.state.proof_shares.largest().div_ceil(2);
        for _ in 0..EVICTION_STEPS {
            let oldest = self.proofs.oldest()?;
            let payer = self.proofs.get(oldest)?.payer;
            if *self.state.proof_shares.of(payer)? >= many {
                break;
            }
            self.proofs.touch(oldest);
        }
        self.proofs.oldest()
    }

    /// Removes a proof. Returns its reference, unless its record is that of an own withdrawn envelope.
    pub(crate) fn drop_proof(&mut self, idx: Idx) -> Option<Reference> {
        self.proof_ends.clear(idx);
        let proof = self.proofs.remove(idx)?;
        if let Some(share) = self.state.proof_shares.of(proof.payer) {
            *share = share.saturating_sub(1);
        }
        if !proof.announced {
            self.decrement_unannounced(proof.place);
        }
        Some(proof.reference).filter(|it| self.own_withdrawn(*it).is_none())
    }

    #[inline]
    fn decrement_unannounced(&mut self, place: Handle) {
        if let Some(idx) = self.places.find(&place.0)
            && let Some(entry) = self.places.get_mut(idx)
        {
            entry.unannounced = entry.unannounced.saturating_sub(1);
            self.close(idx);
        }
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

    /// Marks all proofs of a place as known to other holders.
    pub(super) fn give_up_announcing(&mut self, place: Handle) {
        let mut next = self.proofs.oldest();
        while let Some(idx) = next {
            next = self.proofs.after(idx);
            let proof = self.proofs.get(idx).filter(|proof| proof.place == place);
            if let Some(reference) = proof.map(|proof| proof.reference) {
                self.mark_announced(reference);
            }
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
