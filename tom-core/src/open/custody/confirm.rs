//! Holders are told of a recall until they confirm it. Spec CUS-22, CUS-26.
//!
//! This is Dijkstra and Scholten's termination detection for diffusing computations (1980): a holder confirms only when
//! all nodes that had the envelope from it have confirmed. The question for that is a CHECK of the recall's mark.

use super::concern::Host;
use super::frames::responder;
use super::gateway::{link_to_holder, pause_of_rounds};
use super::persist::proof_end;
use super::recall::{Stage, Withdrawn};
use super::replicas::{LISTED, Replica, Replicas, unix_of};
use super::routed::route_proofs;
use super::timers::TURN;
use super::{ASKED, Custody, Reach, ReplicaSet};
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{CustodyJob, Encoded, Queue};
use crate::open::ring::{self, Aim, Requester, Via, point};
use crate::open::uplink;
use crate::policy::backoff;
use crate::routing;
use crate::time::{Instant, Span};
use crate::wire::open::{CheckWriter, MAX_CHECKED, confirmed_age, place_of};
use crate::wire::{Handle, MessageId, Reference};

/// The first wait for the holders' answers.
const FIRST_WAIT: Span = Span::from_secs(1);
/// The pause between the rounds for two recipients, or two batches, of this node's own envelopes.
const PACE: Span = Span::from_millis(125);
/// One CHECK names so many envelopes, each with its mark.
const BATCH: usize = MAX_CHECKED / 2;
/// A confirmation has travelled, and two clocks have rounded and drifted.
const AGE_TOLERANCE_SECS: u32 = 5;
const MOST_UNCONFIRMED: usize = LISTED + ASKED;

type Handles = heapless::Vec<Handle, MOST_UNCONFIRMED>;

/// What is known of a node that has yet to confirm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Possession {
    /// It is asked only because a round asks it. If another holder has given it a copy, that holder waits for it.
    Unlikely,
    Likely,
    /// It has none now, and has yet to answer for the mark. A holder that lacks CUS-26 does that even while it has the copy.
    Deleted,
}

#[derive(Clone, Copy, Debug)]
struct Holder {
    /// `Handle::NONE` stands for the ring.
    handle: Handle,
    possession: Possession,
    /// It may have had the envelope from this node since then, in Unix seconds.
    since: u32,
}

/// The nodes that have yet to confirm a recall.
#[derive(Clone, Debug, Default)]
pub(super) struct Unconfirmed {
    holders: heapless::Vec<Holder, MOST_UNCONFIRMED>,
    /// Whether there may be further ones, which this node cannot ask.
    has_unlisted: bool,
    /// Whether one has left the list that says nothing of its own replicas.
    is_unverified: bool,
    /// Of the latest CHECK. An answer to an earlier one is as good.
    nonce: u32,
}

impl From<Replicas> for Unconfirmed {
    fn from(replicas: Replicas) -> Self {
        let mut unconfirmed = Self::default();
        unconfirmed.add_replicas(replicas);
        unconfirmed
    }
}

impl Unconfirmed {
    pub(super) fn count(&self) -> usize {
        self.holders.len() + usize::from(self.has_unlisted)
    }

    fn contains(&self, handle: Handle) -> bool {
        self.holders.iter().any(|holder| holder.handle == handle)
    }

    fn handles(&self) -> Handles {
        self.holders.iter().map(|holder| holder.handle).collect()
    }

    fn add(&mut self, handle: Handle, possession: Possession, since: u32) {
        if !self.contains(handle) {
            let holder = Holder {
                handle,
                possession,
                since,
            };
            self.has_unlisted |= self.holders.push(holder).is_err();
        }
    }

    fn add_replicas(&mut self, replicas: Replicas) {
        self.has_unlisted |= replicas.has_unlisted;
        for Replica { handle, since } in replicas.nodes {
            self.add(handle, Possession::Likely, since);
        }
    }

    fn note(&mut self, via: Via, from: Handle, possession: Possession) {
        for holder in &mut self.holders {
            if holder.is_answered_by(via, from) {
                holder.possession = possession;
            }
        }
    }

    /// Takes the node that has answered off the list, if this was all that was known of it. Returns whether it was.
    fn remove(&mut self, via: Via, from: Handle, possession: Possession) -> bool {
        let before = self.holders.len();
        let is_done =
            |holder: &Holder| holder.possession == possession && holder.is_answered_by(via, from);
        self.holders.retain(|holder| !is_done(holder));
        self.holders.len() < before
    }

    /// Takes a node off the list if its confirmation covers all the time in which it may have had a copy.
    fn confirm(&mut self, via: Via, from: Handle, complete_since: u32) {
        self.holders.retain(|holder| {
            holder.possession != Possession::Deleted
                || !holder.is_answered_by(via, from)
                || holder.since < complete_since
        });
    }
}

impl Holder {
    fn is_answered_by(&self, via: Via, from: Handle) -> bool {
        self.handle == from || self.handle.is_none() && matches!(via, Via::Reply(..))
    }
}

impl Withdrawn {
    /// Whether this node has recalled it, and another may still hold it.
    fn is_open_recall(&self) -> bool {
        let may_be_held = self.replicas != ReplicaSet::EMPTY || self.unconfirmed.count() > 0;
        self.id.is_some() && self.stage != Stage::Replaced && may_be_held
    }

    /// What a CHECK asks about it.
    fn questions(&self) -> impl Iterator<Item = Reference> + use<> {
        let reference = self.proof.reference;
        let mark = (self.stage == Stage::Recalled).then_some(reference.inverted());
        core::iter::once(reference).chain(mark)
    }
}

impl Custody<'_> {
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

    /// A node is linked that may have to confirm recalls. The link may not last until their next round.
    pub(crate) fn turn_recalls_for(&mut self, now: Instant, holder: Handle) {
        for (idx, withdrawn) in self.withdrawn.iter() {
            if withdrawn.unconfirmed.contains(holder) {
                self.recall_turns.set(idx, now);
            }
        }
    }

    /// The node may soon stop. Spec CUS-19.
    pub(super) fn hurry_recalls(&mut self, now: Instant) {
        for (idx, withdrawn) in self.withdrawn.iter() {
            if withdrawn.stage == Stage::Recalled && withdrawn.is_open_recall() {
                self.recall_turns.set(idx, now);
            }
        }
    }

    pub(crate) fn has_open_recalls(&self) -> bool {
        self.withdrawn.any(Withdrawn::is_open_recall)
    }

    pub(super) fn next_recall_turn(&self) -> Option<(Instant, Idx)> {
        let (at, idx) = self.recall_turns.next()?;
        Some((at.max(self.state.recalls_from), idx))
    }

    /// How many nodes have yet to confirm the recall of a message. It is at least one until any has been asked, and
    /// wherever this node does not know them all.
    pub(crate) fn unconfirmed_holders(&self, id: MessageId) -> u32 {
        self.most_unconfirmed(&|it| it.id == Some(id))
    }

    /// The same for the message to this recipient that has the most. One that cannot confirm counts too.
    pub(crate) fn unconfirmed_holders_for(&self, dst: Handle) -> u32 {
        let is_chosen = |it: &Withdrawn| it.id.is_some() && it.dst == dst;
        let is_unverified =
            (self.withdrawn).any(|it| is_chosen(it) && it.unconfirmed.is_unverified);
        self.most_unconfirmed(&is_chosen).max(is_unverified.into())
    }

    fn most_unconfirmed(&self, is_chosen: &dyn Fn(&Withdrawn) -> bool) -> u32 {
        let chosen = self.withdrawn.filter(|it| is_chosen(it));
        let counts = chosen.map(|it| it.unconfirmed.count().max(usize::from(it.rounds == 0)));
        let in_doubt = usize::from(self.state.doubts_until.is_some());
        counts.max().unwrap_or(0).max(in_doubt) as u32
    }

    /// Whether a holder that lacks CUS-26 has had a recalled message. Spec CUS-22.
    pub(crate) fn is_recall_unverified(&self, id: MessageId) -> bool {
        (self.withdrawn).any(|it| it.id == Some(id) && it.unconfirmed.is_unverified)
    }

    /// The recalled message whose id begins with this name. A restart forgets its other traces.
    pub(crate) fn recalled_id(&self, name: Reference) -> Option<MessageId> {
        let recalled = self.withdrawn.filter(|it| it.stage != Stage::Replaced);
        let mut ids = recalled.filter_map(|it| it.id);
        ids.find(|id| id.reference() == name)
    }

    /// An ACK says that a node no longer has an envelope.
    pub(crate) fn on_recall_ack(
        &mut self,
        cx: &Context<'_>,
        via: Via,
        reference: Reference,
    ) -> Option<()> {
        let recalled = self.withdrawn.by_key_mut(&reference.0)?;
        (recalled.unconfirmed).note(via, responder(cx, via)?, Possession::Deleted);
        Some(())
    }

    /// Takes a STORED for a withdrawn envelope or its mark. `None`: this node has not asked about that. Spec CUS-12.
    pub(super) fn on_recall_answer(
        &mut self,
        cx: &mut Context<'_>,
        via: Via,
        reference: Reference,
        proof: [u8; 8],
    ) -> Option<()> {
        let of_envelope = self.withdrawn.find(&reference.0);
        let idx = of_envelope.or_else(|| self.withdrawn.find(&reference.inverted().0))?;
        let recalled = self.withdrawn.get_mut(idx)?;
        if recalled.stage != Stage::Recalled {
            return (recalled.stage == Stage::Replaced).then_some(());
        }
        let from = responder(cx, via)?;
        let unconfirmed = &mut recalled.unconfirmed;
        match (proof != [0; 8], of_envelope) {
            (false, Some(_)) => {
                unconfirmed.remove(via, from, Possession::Unlikely);
                unconfirmed.note(via, from, Possession::Deleted);
            }
            (false, None) => {
                if unconfirmed.remove(via, from, Possession::Deleted) {
                    unconfirmed.is_unverified = true;
                    // A holder has no way to say that to the sender.
                    unconfirmed.has_unlisted |= recalled.id.is_none();
                }
            }
            (true, None) => {
                let age = confirmed_age(proof)?.saturating_add(AGE_TOLERANCE_SECS);
                unconfirmed.confirm(via, from, unix_of(cx).saturating_sub(age));
            }
            // Two holders that waited for each other would never confirm.
            (true, Some(_)) if recalled.id.is_none() || unconfirmed.contains(from) => {
                unconfirmed.note(via, from, Possession::Likely);
            }
            (true, Some(_)) => {
                unconfirmed.add(from, Possession::Likely, unix_of(cx));
                self.recall_turns.set(idx, cx.now.plus(FIRST_WAIT));
            }
        }
        if recalled.id.is_none() && recalled.unconfirmed.count() == 0 {
            self.drop_withdrawn(cx, idx);
        }
        Some(())
    }

    pub(super) fn encode_check_withdrawn(&self, reference: Reference, space: &mut [u8]) -> Encoded {
        let Some(withdrawn) = self.withdrawn.by_key(&reference.0) else {
            return Encoded::Gone;
        };
        let Ok(mut check) = CheckWriter::start(space, withdrawn.unconfirmed.nonce) else {
            return Encoded::NoRoom;
        };
        if !withdrawn.questions().all(|question| check.push(question)) {
            return Encoded::NoRoom;
        }
        check.finish().map_or(Encoded::NoRoom, Encoded::Done)
    }

    /// The envelopes like the first whose round is due, as far as one CHECK can name them.
    fn due_recalls(&self, now: Instant, first: Idx) -> heapless::Vec<Idx, BATCH> {
        let kind_of = |it: &Withdrawn| (it.dst, it.stage, it.id.is_some());
        let kind = self.withdrawn.get(first).map(kind_of);
        let others = self.withdrawn.iter().filter(|(idx, it)| {
            let is_due = self.recall_turns.get(*idx).is_some_and(|at| at <= now);
            *idx != first && Some(kind_of(it)) == kind && is_due
        });
        let all = core::iter::once(first).chain(others.map(|(idx, _)| idx));
        all.take(BATCH).collect()
    }

    /// Begins an envelope's round, and plans the next. `holders` are those that a round asks today. Returns the nodes
    /// that get the secret.
    fn begin_recall_round(
        &mut self,
        cx: &Context<'_>,
        idx: Idx,
        holders: &[Handle],
        nonce: u32,
    ) -> Option<Handles> {
        let withdrawn = self.withdrawn.get_mut(idx)?;
        withdrawn.unconfirmed.nonce = nonce;
        if withdrawn.stage == Stage::Replaced {
            let end = proof_end(cx, withdrawn.expiry, true);
            self.recall_turns.set(idx, end);
            return None;
        }
        let place = place_of(withdrawn.dst, withdrawn.expiry);
        let set = core::mem::replace(&mut withdrawn.replicas, ReplicaSet::EMPTY);
        let replicas = self.replicas(place, set);
        let recalled = self.withdrawn.get_mut(idx)?;
        let unconfirmed = &mut recalled.unconfirmed;
        unconfirmed.add_replicas(replicas);
        let has_way = holders.contains(&Handle::NONE);
        (unconfirmed.holders).retain(|holder| has_way || !holder.handle.is_none());
        if recalled.rounds == 0 {
            for holder in holders {
                unconfirmed.add(*holder, Possession::Unlikely, u32::MAX);
            }
        }
        recalled.rounds += u32::from(!holders.is_empty() || unconfirmed.count() > 0);
        let wait = if unconfirmed.holders.is_empty() {
            TURN
        } else {
            backoff(FIRST_WAIT, TURN, recalled.rounds)
        };
        let wait = pause_of_rounds(cx, wait);
        self.recall_turns.set(idx, cx.now.plus(wait));
        Some(unconfirmed.handles())
    }

    /// Gives the secrets of recalled envelopes to those who may hold them, and asks them and today's holders. Returns
    /// those to which there is no link. Spec CUS-12.
    fn run_recall_round(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        reach: &mut Reach<'_>,
        due: &[Idx],
    ) -> Option<Handles> {
        let first = self.withdrawn.get(*due.first()?)?;
        let dst = first.dst;
        let holders = match first.id {
            Some(_) => reach.holders_for(cx, dst, true, core::iter::empty()),
            None => heapless::Vec::new(),
        };
        let nonce = self.draw_nonce(reach);
        let mut frame = [0; 8 + 8 * MAX_CHECKED];
        let mut routed_check = CheckWriter::start(&mut frame, nonce).ok()?;
        let mut unlinked = Handles::new();
        for &idx in due {
            let told = self.begin_recall_round(cx, idx, &holders, nonce);
            let told = told.unwrap_or_default();
            let withdrawn = self.withdrawn.get(idx)?;
            let reference = withdrawn.proof.reference;
            for question in withdrawn.questions() {
                let _they_are_few_enough = routed_check.push(question);
            }
            for &holder in &told {
                if let Some(at) = link_to_holder(cx, routing, holder) {
                    self.give_proof(cx, at, reference);
                } else if let Some(ring) = reach.ring().filter(|_| holder.is_none()) {
                    route_proofs(self, cx, ring, dst, &[reference]);
                } else if !unlinked.contains(&holder) {
                    let _is_dialled_in_a_later_round = unlinked.push(holder);
                }
            }
            // A gateway that has confirmed gets no further copy.
            let asks_others = uplink::holder(cx).is_none();
            let others = holders
                .iter()
                .filter(|it| asks_others && !told.contains(it));
            for &holder in told.iter().chain(others) {
                if let Some(at) = link_to_holder(cx, routing, holder) {
                    let job = CustodyJob::CheckWithdrawn(reference);
                    cx.out.push(at, Queue::Normal, job);
                }
            }
        }
        let len = routed_check.finish().ok()?;
        if let Some(ring) = reach.ring().filter(|_| holders.contains(&Handle::NONE)) {
            let aim = Aim::at(point(dst), 0);
            ring.request(cx, aim, Requester::Mail, frame.get(..len)?);
        }
        Some(unlinked)
    }
}

/// The timer of a withdrawn envelope has run out.
pub(super) fn turn<'a>(host: &mut impl Host<'a>, idx: Idx) -> Option<()> {
    let (mut custody, cx, routing, mut reach) = host.custody()?;
    custody.recall_turns.set(idx, cx.now.plus(TURN));
    let &Withdrawn {
        id,
        dst,
        expiry,
        stage,
        rounds,
        ..
    } = custody.withdrawn.get(idx)?;
    // Without wall time, the end would move on with each turn.
    let has_no_end = stage == Stage::Replaced && cx.unix().is_none();
    if has_no_end || proof_end(cx, expiry, true) <= cx.now {
        custody.drop_withdrawn(cx, idx);
        return Some(());
    }
    if stage == Stage::Storing {
        custody.store_recall(cx, idx);
        return Some(());
    }
    if id.is_some() {
        custody.state.recalls_from = cx.now.plus(PACE);
    }
    let due = custody.due_recalls(cx.now, idx);
    let unlinked = custody.run_recall_round(cx, routing, &mut reach, &due);
    // The sender's first round reaches the nearest member without a link.
    let must_dial = id.is_none() || rounds > 0;
    for holder in unlinked.into_iter().flatten().filter(|_| must_dial) {
        dial(host, holder);
    }
    // Only the sender has a message to report on.
    id?;
    for idx in due.into_iter().filter(|_| stage == Stage::Recalled) {
        let &Withdrawn { id, proof, .. } = host.custody()?.0.withdrawn.get(idx)?;
        host.on_recall_round(id?, dst, proof.reference);
    }
    Some(())
}

/// After a restart, the holder's peer record has to be fetched first.
fn dial<'a>(host: &mut impl Host<'a>, holder: Handle) -> Option<()> {
    let (mut ring, cx, routing) = host.ring()?;
    if !ring.peers.dial_peer(cx, routing, holder, None) {
        ring::find_shortcut(host, holder, 1);
    }
    Some(())
}
