//! This node's envelopes that only others still hold, and how those are told of a recall. Spec: custody, "Taking it back".

use super::concern::Host;
use super::persist::{forgets, persist, proof_end};
use super::routed::route_proofs;
use super::timers::TURN;
use super::{ASKED, Custody};
use crate::bounded::Idx;
use crate::context::Context;
use crate::open::ring::{self, Aim, Requester, Via, point};
use crate::policy::backoff;
use crate::routing;
use crate::time::{Instant, Span};
use crate::wire::open::{CheckWriter, MAX_CHECKED, place_of};
use crate::wire::{Handle, MessageId, Proof, Reference};

/// The first wait for the holders' answers. Spec CUS-22.
const FIRST_WAIT: Span = Span::from_secs(1);
/// The pause between the rounds for two recipients, or two batches.
const PACE: Span = Span::from_millis(250);
/// The wait before a record that is not durable yet is offered again.
const STORE_AGAIN: Span = Span::from_secs(5);

/// What has become of the message of a withdrawn envelope.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// It goes on, in another envelope.
    Replaced,
    /// It is recalled. The secret stays here until a restart could not take it for a proof.
    Storing,
    Recalled,
}

/// An envelope that this node has taken out of its own custody. Spec CUS-21.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Withdrawn {
    pub(super) id: MessageId,
    pub(super) proof: Proof,
    pub(super) dst: Handle,
    pub(super) expiry: u32,
    pub(super) stage: Stage,
    /// The nodes that may hold it. `Handle::NONE` stands for the ring.
    unconfirmed: heapless::Vec<Handle, ASKED>,
    rounds: u32,
}

keyed! { Withdrawn, |withdrawn| -> [u8; 8] { withdrawn.proof.reference.0 } }

impl Withdrawn {
    pub(super) const fn new(
        id: MessageId,
        proof: Proof,
        dst: Handle,
        expiry: u32,
        stage: Stage,
    ) -> Self {
        Self {
            id,
            proof,
            dst,
            expiry,
            stage,
            unconfirmed: heapless::Vec::new(),
            rounds: 0,
        }
    }

    fn suspect(&mut self, holder: Handle) {
        if !self.unconfirmed.contains(&holder) {
            let _others_ask_in_their_rounds = self.unconfirmed.push(holder);
        }
    }
}

impl Custody<'_> {
    /// Drops a message's deposited envelope, so that it is deposited again or recalled.
    pub(crate) fn withdraw(&mut self, cx: &mut Context<'_>, id: MessageId) -> Option<()> {
        let proof = self.own_deposit(id)?;
        let idx = self.items.find(&proof.reference.0)?;
        let item = self.items.get(idx)?;
        let mut withdrawn = Withdrawn::new(id, proof, item.dst, item.expiry, Stage::Replaced);
        withdrawn.unconfirmed = self.place_at(item.place)?.asked.clone();
        self.forget(idx);
        self.keep_withdrawn(cx, withdrawn);
        persist(cx, proof.reference);
        Some(())
    }

    pub(super) fn keep_withdrawn(&mut self, cx: &mut Context<'_>, withdrawn: Withdrawn) {
        if self.withdrawn.is_full() {
            let replaced = self.withdrawn.position(|it| it.stage == Stage::Replaced);
            if let Some(spare) = replaced.or(self.withdrawn.oldest()) {
                self.drop_withdrawn(cx, spare);
            }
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

    fn drop_withdrawn(&mut self, cx: &mut Context<'_>, idx: Idx) {
        self.recall_turns.clear(idx);
        let Some(withdrawn) = self.withdrawn.remove(idx) else {
            return;
        };
        let reference = withdrawn.proof.reference;
        if let Some(proof) = self.proofs.find(&reference.0) {
            self.drop_proof(proof);
        }
        forgets(cx.config, &mut cx.out)(reference);
    }

    fn replaced_of(&self, id: MessageId) -> Option<Idx> {
        self.withdrawn
            .position(|it| it.id == id && it.stage == Stage::Replaced)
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

    fn store_recall(&mut self, cx: &mut Context<'_>, idx: Idx) {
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
        self.make_room_for_proof(forgets(cx.config, &mut cx.out));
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

    /// A node has found its first neighbour. Spec CUS-12.
    pub(super) fn turn_recalls(&mut self, now: Instant) {
        let mut next = self.withdrawn.oldest();
        while let Some(idx) = next {
            next = self.withdrawn.after(idx);
            let withdrawn = self.withdrawn.get_mut(idx);
            if let Some(withdrawn) = withdrawn.filter(|it| it.stage != Stage::Storing) {
                withdrawn.rounds = 0;
                self.recall_turns.set(idx, now);
            }
        }
    }

    pub(super) fn next_recall_turn(&self) -> Option<(Instant, Idx)> {
        let (at, idx) = self.recall_turns.next()?;
        Some((at.max(self.state.recalls_from), idx))
    }

    /// How many nodes have yet to confirm the recall of a message. It is at least one until any has been asked.
    pub(crate) fn unconfirmed_holders(&self, id: MessageId) -> u32 {
        let of_message = self.withdrawn.filter(|it| it.id == id);
        let counts = of_message.map(|it| it.unconfirmed.len().max(usize::from(it.rounds == 0)));
        counts.max().unwrap_or(0) as u32
    }

    #[cfg(feature = "hybrid")]
    pub(crate) fn has_withdrawn(&self, reference: Reference) -> bool {
        self.withdrawn.find(&reference.0).is_some()
    }

    /// Takes a node's word on whether it holds an envelope. `None`: this node has not asked about that one.
    /// Spec CUS-12, CUS-22.
    pub(crate) fn on_recall_answer(
        &mut self,
        cx: &Context<'_>,
        via: Via,
        reference: Reference,
        is_held: bool,
    ) -> Option<()> {
        let idx = self.withdrawn.find(&reference.0)?;
        let recalled = self.withdrawn.get_mut(idx)?;
        if recalled.stage != Stage::Recalled {
            return (recalled.stage == Stage::Replaced).then_some(());
        }
        let holder = match via {
            Via::Link(at) => cx.out.link(at)?.handle,
            Via::Reply(..) => Handle::NONE,
            Via::Route(..) => return None,
        };
        if !is_held {
            recalled.unconfirmed.retain(|other| *other != holder);
        } else if !recalled.unconfirmed.contains(&holder) {
            recalled.suspect(holder);
            self.recall_turns.set(idx, cx.now.plus(FIRST_WAIT));
        }
        Some(())
    }

    /// The envelopes of one recipient and stage whose round is due, as far as one CHECK can name them.
    fn due_recalls(&self, now: Instant, first: Idx) -> heapless::Vec<Idx, MAX_CHECKED> {
        let kind = self.withdrawn.get(first).map(|it| (it.dst, it.stage));
        let others = self.withdrawn.iter().filter(|(idx, it)| {
            let is_due = self.recall_turns.get(*idx).is_some_and(|at| at <= now);
            *idx != first && Some((it.dst, it.stage)) == kind && is_due
        });
        let all = core::iter::once(first).chain(others.map(|(idx, _)| idx));
        all.take(MAX_CHECKED).collect()
    }

    /// Gives the secrets of recalled envelopes to those who may hold them, and asks all holders. Spec CUS-12, CUS-22.
    fn run_recall_round(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        ring: &mut ring::Ring<'_>,
        dst: Handle,
        due: &[Idx],
    ) -> Option<()> {
        let mut asked = Self::holders_for(cx, ring, dst, true, core::iter::empty());
        let holders = asked.clone();
        let mut frame = [0; 8 + 8 * MAX_CHECKED];
        let mut check = CheckWriter::start(&mut frame, ring.draw_nonce()).ok()?;
        for &idx in due {
            let recalled = self.withdrawn.get_mut(idx)?;
            let reference = recalled.proof.reference;
            let _they_are_few_enough = check.push(reference);
            if recalled.stage == Stage::Replaced {
                let end = proof_end(cx, recalled.expiry, true);
                self.recall_turns.set(idx, end);
                continue;
            }
            let is_way = |holder: &Handle| !holder.is_none() || holders.contains(holder);
            recalled.unconfirmed.retain(is_way);
            if recalled.rounds == 0 {
                holders.iter().for_each(|holder| recalled.suspect(*holder));
            }
            recalled.rounds += u32::from(!holders.is_empty());
            let wait = if recalled.unconfirmed.is_empty() {
                TURN
            } else {
                backoff(FIRST_WAIT, TURN, recalled.rounds)
            };
            self.recall_turns.set(idx, cx.now.plus(wait));
            for holder in recalled.unconfirmed.clone() {
                if holder.is_none() {
                    route_proofs(self, cx, ring, dst, &[reference]);
                } else if let Some(at) = routing.well_linked_to(cx, holder) {
                    self.tell_proof(cx, ring, Via::Link(at), reference);
                } else {
                    ring.peers.dial_peer(cx, routing, holder, None);
                }
                if !asked.contains(&holder) {
                    let _is_asked_in_a_later_round = asked.push(holder);
                }
            }
        }
        let len = check.finish().ok()?;
        let check = frame.get(..len)?;
        for holder in asked {
            if holder.is_none() {
                ring.request(cx, Aim::at(point(dst), 0), Requester::Mail, check);
            } else if let Some(at) = routing.well_linked_to(cx, holder) {
                ring.neighbours
                    .queue_frame(&mut cx.out, cx.now, at, &[check]);
            }
        }
        Some(())
    }
}

/// The timer of a withdrawn envelope has run out.
pub(super) fn turn<'a>(host: &mut impl Host<'a>, idx: Idx) -> Option<()> {
    let (mut custody, cx, routing, mut ring) = host.custody()?;
    custody.recall_turns.set(idx, cx.now.plus(TURN));
    let Withdrawn {
        dst, expiry, stage, ..
    } = *custody.withdrawn.get(idx)?;
    // Without wall time, the end would move on with each turn.
    let has_no_end = stage == Stage::Replaced && cx.unix().is_none();
    if has_no_end || proof_end(cx, expiry, true) <= cx.now {
        custody.drop_withdrawn(cx, idx);
    } else if stage == Stage::Storing {
        custody.store_recall(cx, idx);
    } else {
        custody.state.recalls_from = cx.now.plus(PACE);
        let due = custody.due_recalls(cx.now, idx);
        custody.run_recall_round(cx, routing, &mut ring, dst, &due);
        // Spec BRG-7.
        if ring.peers.is_among_old_nodes() {
            host.look_up_among_old_nodes(place_of(dst, expiry), 0);
        }
        for idx in due.into_iter().filter(|_| stage == Stage::Recalled) {
            let Withdrawn { id, proof, .. } = *host.custody()?.0.withdrawn.get(idx)?;
            host.on_recall_round(id, dst, proof.reference);
        }
    }
    Some(())
}
