//! Envelopes that only others still hold: this node's own, and those whose recall it passes on. Spec: custody,
//! "Taking it back". `confirm.rs` tells the holders.

use super::confirm::Unconfirmed;
use super::persist::{STORE_AGAIN, forgets, persist, proof_end};
use super::{Custody, ReplicaSet, StoredProof};
use crate::bounded::Idx;
use crate::context::Context;
use crate::wire::open::place_of;
use crate::wire::{Handle, MessageId, Proof, Reference};

/// What has become of the message of a withdrawn envelope.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// It goes on, in another envelope.
    Replaced,
    /// It is recalled. The secret stays here until a restart could not take it for a proof.
    Storing,
    Recalled,
}

/// An envelope that this node has taken out of its custody. Spec CUS-21.
#[derive(Clone, Debug)]
pub(crate) struct Withdrawn {
    /// This node's message in it. `None`: its sender has recalled it.
    pub(super) id: Option<MessageId>,
    pub(super) proof: Proof,
    pub(super) dst: Handle,
    pub(super) expiry: u32,
    pub(super) stage: Stage,
    /// The nodes that had it from this one. The first round of a recall moves them to `unconfirmed`.
    pub(super) replicas: ReplicaSet,
    pub(super) unconfirmed: Unconfirmed,
    pub(super) rounds: u32,
}

keyed! { Withdrawn, |withdrawn| -> [u8; 8] { withdrawn.proof.reference.0 } }

impl Withdrawn {
    /// An own envelope that was read back from its record.
    pub(super) fn restored(
        id: MessageId,
        proof: Proof,
        dst: Handle,
        expiry: u32,
        stage: Stage,
    ) -> Self {
        Self {
            id: Some(id),
            proof,
            dst,
            expiry,
            stage,
            replicas: ReplicaSet::RESTORED,
            unconfirmed: Unconfirmed::default(),
            rounds: 0,
        }
    }

    pub(super) fn is_of_place(&self, dst: Handle, place: Handle) -> bool {
        self.dst == dst && place_of(dst, self.expiry) == place
    }

    /// Whether it is recalled, and no node is known to have it.
    pub(super) fn is_complete(&self) -> bool {
        self.stage == Stage::Recalled && self.rounds > 0 && self.unconfirmed.count() == 0
    }
}

impl Custody<'_> {
    /// Drops a message's deposited envelope, so that it is deposited again or recalled.
    pub(crate) fn withdraw(&mut self, cx: &mut Context<'_>, id: MessageId) -> Option<()> {
        let proof = self.own_deposit(id)?;
        let idx = self.items.find(&proof.reference.0)?;
        let item = self.items.get(idx)?;
        let withdrawn = Withdrawn {
            replicas: item.replicas,
            ..Withdrawn::restored(id, proof, item.dst, item.expiry, Stage::Replaced)
        };
        self.forget(idx);
        self.keep_withdrawn(cx, withdrawn);
        persist(cx, proof.reference);
        Some(())
    }

    pub(super) fn keep_withdrawn(&mut self, cx: &mut Context<'_>, withdrawn: Withdrawn) {
        if self.withdrawn.is_full() {
            self.evict_withdrawn(cx);
        }
        let (stage, expiry) = (withdrawn.stage, withdrawn.expiry);
        let Ok(idx) = self.withdrawn.insert(withdrawn) else {
            return;
        };
        match stage {
            Stage::Replaced => _ = self.recall_turns.set(idx, proof_end(cx, expiry, true)),
            Stage::Storing => self.store_recall(cx, idx),
            Stage::Recalled => _ = self.publish_recall(cx, idx),
        }
    }

    fn evict_withdrawn(&mut self, cx: &mut Context<'_>) -> Option<()> {
        let complete = self.withdrawn.position(Withdrawn::is_complete);
        let replaced = || self.withdrawn.position(|it| it.stage == Stage::Replaced);
        let spare = complete.or_else(replaced).or(self.withdrawn.oldest())?;
        let &Withdrawn {
            id, proof, expiry, ..
        } = self.withdrawn.get(spare)?;
        if id.is_none() {
            self.state.complete_since = cx.now;
            // The next question about it begins again.
            if let Some(stored) = self.proofs.by_key_mut(&proof.reference.0) {
                stored.replicas = ReplicaSet::RESTORED;
            }
        } else if complete.is_none() {
            self.doubt_recalls(cx, expiry);
        }
        self.drop_withdrawn(cx, spare);
        Some(())
    }

    /// An own envelope with this expiry may exist although no table knows it.
    pub(super) fn doubt_recalls(&mut self, cx: &Context<'_>, expiry: u32) {
        let until = &mut self.state.doubts_until;
        *until = Some(proof_end(cx, expiry, true)).max(*until);
    }

    pub(super) fn drop_withdrawn(&mut self, cx: &mut Context<'_>, idx: Idx) {
        self.recall_turns.clear(idx);
        // Another node's envelope has only its proof's record.
        let Some(withdrawn) = self.withdrawn.remove(idx).filter(|it| it.id.is_some()) else {
            return;
        };
        let reference = withdrawn.proof.reference;
        if let Some(proof) = self.proofs.find(&reference.0) {
            self.drop_proof(proof);
        }
        forgets(cx.config, &mut cx.out)(reference);
    }

    pub(super) fn own_withdrawn(&self, reference: Reference) -> Option<(MessageId, &Withdrawn)> {
        let withdrawn = self.withdrawn.by_key(&reference.0)?;
        Some((withdrawn.id?, withdrawn))
    }

    fn replaced_of(&self, id: MessageId) -> Option<Idx> {
        self.withdrawn
            .position(|it| it.id == Some(id) && it.stage == Stage::Replaced)
    }

    /// The recipient of a proven message acknowledges its earlier envelopes itself.
    pub(super) fn forget_replaced(&mut self, cx: &mut Context<'_>, id: MessageId) {
        while !self.withdrawn.is_empty()
            && let Some(idx) = self.replaced_of(id)
        {
            self.drop_withdrawn(cx, idx);
        }
    }

    /// Recalls every envelope of a message, and calls `void` for each: its secret will prove nothing. Spec CUS-13.
    pub(crate) fn recall(
        &mut self,
        cx: &mut Context<'_>,
        id: MessageId,
        mut void: impl FnMut(Reference),
    ) {
        self.withdraw(cx, id);
        while let Some(idx) = self.replaced_of(id)
            && let Some(withdrawn) = self.withdrawn.get_mut(idx)
        {
            withdrawn.stage = Stage::Storing;
            void(withdrawn.proof.reference);
            self.store_recall(cx, idx);
        }
    }

    pub(super) fn store_recall(&mut self, cx: &mut Context<'_>, idx: Idx) {
        if !cx.config.keeps_records() {
            self.publish_recall(cx, idx);
        } else if let Some(withdrawn) = self.withdrawn.get(idx) {
            persist(cx, withdrawn.proof.reference);
            self.recall_turns.set(idx, cx.now.plus(STORE_AGAIN));
        }
    }

    /// The record of a recall is durable.
    pub(super) fn on_recall_stored(&mut self, cx: &mut Context<'_>, reference: Reference) {
        if let Some(idx) = self.withdrawn.find(&reference.0)
            && (self.withdrawn.get(idx)).is_some_and(|it| it.stage == Stage::Storing)
        {
            self.publish_recall(cx, idx);
        }
    }

    /// From now on the secret is given to whoever asks about the envelope.
    fn publish_recall(&mut self, cx: &mut Context<'_>, idx: Idx) -> Option<()> {
        let withdrawn = self.withdrawn.get_mut(idx)?;
        withdrawn.stage = Stage::Recalled;
        let Withdrawn {
            proof, dst, expiry, ..
        } = *withdrawn;
        self.recall_turns.set(idx, cx.now);
        self.make_room_for_proof(cx.now, forgets(cx.config, &mut cx.out));
        let until = proof_end(cx, expiry, true);
        self.restore_proof(proof, place_of(dst, expiry), expiry, true, until);
        self.note_recalled(proof.reference);
        Some(())
    }

    pub(super) fn note_recalled(&mut self, reference: Reference) {
        if let Some(proof) = self.proofs.by_key_mut(&reference.0) {
            proof.is_recalled = true;
        }
    }

    /// Begins to tell the nodes that had a recalled envelope from this holder. Without room, the recall stays open, and
    /// the next question about it tries again. Spec CUS-26.
    pub(super) fn pass_on_recall(&mut self, cx: &Context<'_>, reference: Reference) -> Option<()> {
        let stored = self.recall_to_pass_on(reference)?;
        let (place, expiry, secret) = (stored.place, stored.expiry, stored.secret);
        let replicas = self.replicas(place, stored.replicas);
        let unconfirmed = Unconfirmed::from(replicas);
        if unconfirmed.count() > 0 {
            // The other half is for this node's own.
            (self.withdrawn.len() < self.withdrawn.capacity() / 2).then_some(())?;
            let withdrawn = Withdrawn {
                id: None,
                proof: Proof { reference, secret },
                dst: self.lists.by_key(&place.0)?.dst,
                expiry,
                stage: Stage::Recalled,
                replicas: ReplicaSet::EMPTY,
                unconfirmed,
                rounds: 0,
            };
            let idx = self.withdrawn.insert(withdrawn).ok()?;
            self.recall_turns.set(idx, cx.now);
        }
        self.proofs.by_key_mut(&reference.0)?.replicas = ReplicaSet::EMPTY;
        Some(())
    }

    fn recall_to_pass_on(&self, reference: Reference) -> Option<&StoredProof> {
        let stored = self.proofs.by_key(&reference.0);
        stored.filter(|it| it.owes_recall())
    }

    /// For how many seconds this holder can say that neither it nor any node that had the envelope from it still has it.
    /// `None`: one may. Spec CUS-26.
    pub(super) fn age_of_confirmation(
        &self,
        cx: &Context<'_>,
        reference: Reference,
    ) -> Option<u32> {
        let withdrawn = self.withdrawn.by_key(&reference.0);
        let is_open = self.items.find(&reference.0).is_some()
            || withdrawn.is_some_and(|it| it.id.is_none())
            || self.recall_to_pass_on(reference).is_some();
        if is_open {
            return None;
        }
        let place = self.proofs.by_key(&reference.0).map(|proof| proof.place);
        Some(self.complete_for(cx, place))
    }

    #[cfg(feature = "hybrid")]
    pub(crate) fn has_withdrawn(&self, reference: Reference) -> bool {
        self.own_withdrawn(reference).is_some()
    }
}
