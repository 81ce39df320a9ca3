//! Enters the engines' messages into the [`Truth`], which judges those of bare cores too.
//!
//! The payloads are an application's own and carry no number, so a message is known by its id and a digest.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use tom_core::api::{DeliveryId, MessageState, Protection};
use tom_core::error::Refusal;
use tom_core::identity::Handle;
use tom_core::wire::MessageId;
use tom_engine::api::RequestId;
use tom_engine::{Message, Port, StoreKey};

use super::Sim;
use crate::check::truth::Truth;
use crate::check::{Invariant, Metric, SKEW, Told};
use crate::engine::hash::digest;
use crate::time::{Span, Time};
use crate::trace::Fact;

/// What every run of whole engines checks.
pub(crate) const INVARIANTS: [Invariant; 8] = [
    Invariant::NoFalseDelivered,
    Invariant::NoFalseExpired,
    Invariant::NoDuplicateDelivery,
    Invariant::NothingForged,
    Invariant::Ttl,
    Invariant::NoBug,
    Invariant::NoLivelock,
    Invariant::Converges,
];

/// What such a run measures.
pub(crate) const METRICS: [Metric; 10] = [
    Metric::DeliveryRate,
    Metric::MetRate,
    Metric::ProvenRate,
    Metric::LatencyP50,
    Metric::LatencyP99,
    Metric::LatencyMax,
    Metric::ProofLatencyP50,
    Metric::ProofLatencyP99,
    Metric::Duplicates,
    Metric::Overhead,
];

/// Both ends count whole seconds, and round down twice.
const ROUNDING: Span = Span::from_secs(4);

/// The invariant that is violated, if any, and how.
pub(crate) type Check = Result<(), (Invariant, String)>;

/// A message as its application has written it.
#[derive(Clone, Copy)]
pub(crate) struct Draft {
    pub(crate) from: u32,
    sender: Handle,
    /// `None` if no node has the address.
    pub(crate) to: Option<u32>,
    pub(crate) len: u32,
    digest: u64,
    lifetime: Span,
    pub(super) requires_hybrid: bool,
}

impl Draft {
    pub(super) fn new(
        (from, sender): (u32, Handle),
        to: Option<u32>,
        payload: &[u8],
        lifetime: Span,
    ) -> Self {
        Self {
            from,
            sender,
            to,
            len: payload.len() as u32,
            digest: digest(payload),
            lifetime,
            requires_hybrid: false,
        }
    }
}

/// What only a run of engines knows of a message.
pub(crate) struct Entry {
    pub(crate) number: u32,
    draft: Draft,
    /// When its recipient's core first took it. It may then wait for an earlier one. Spec ORD-3.
    pub(crate) admitted: Option<Time>,
    pub(crate) is_confirmed: bool,
    pub(crate) is_classical: bool,
    /// Its two ends had not met when it was sent.
    pub(crate) is_first_contact: bool,
    /// How often its sender had transmitted it when the proof came.
    pub(crate) attempts: Option<u32>,
    /// When it was first seen not to wait for a pair key.
    pub(crate) key_wait_ended: Option<Time>,
    /// It was first handed over after a later one of its sender to the same port, and not called late.
    pub(crate) is_out_of_order: bool,
}

#[derive(Default)]
pub(crate) struct Ledger {
    pub(crate) truth: Truth,
    /// By the bytes of their [`DeliveryId`].
    entries: BTreeMap<[u8; 16], Entry>,
    ids: BTreeMap<u32, DeliveryId>,
    /// The highest number that was handed over, by sender, recipient and port.
    newest: BTreeMap<(u32, u32, Port), u32>,
    /// The pairs of which one has taken the other's invite, or has had a message from the other. The lower comes first.
    met: BTreeSet<(u32, u32)>,
    /// Submitted messages whose ids are not known. One stays here if its node stops before it replies.
    pub(super) drafts: BTreeMap<RequestId, Draft>,
    /// By a message's number, the keys of the records in which holders keep its envelopes.
    pub(super) deposits: BTreeMap<u32, BTreeSet<StoreKey>>,
    /// These have sent past their engines, which take such a message for the application's.
    pub(crate) liars: BTreeSet<u32>,
    /// Each with its time.
    pub(crate) refusals: Vec<(Time, Refusal, Draft)>,
    /// The messages that were due while their sender did not run.
    pub(crate) sender_down: u64,
    /// The furthest that any wall clock has been off.
    pub(crate) clock_error: Span,
}

impl Ledger {
    /// A message to nobody gets no entry, so any proof of it is false.
    pub(super) fn accept(&mut self, now: Time, draft: Draft, id: MessageId) -> Option<&Told> {
        let number = self.next_number();
        let mut told = Told::new(number, draft.from, draft.to?, id);
        told.len = draft.len;
        told.accepted = now;
        told.ends = now.plus(draft.lifetime);
        self.truth.accepted(told);
        let entry = Entry {
            number,
            draft,
            admitted: None,
            is_confirmed: false,
            is_classical: false,
            is_first_contact: !self.met.contains(&pair(draft.from, draft.to?)),
            attempts: None,
            key_wait_ended: None,
            is_out_of_order: false,
        };
        let id = id.sent_by(draft.sender);
        self.entries.insert(id.to_bytes(), entry);
        self.ids.insert(number, id);
        self.truth.get(number)
    }

    pub(super) fn note_met(&mut self, one: u32, other: u32) {
        self.met.insert(pair(one, other));
    }

    pub(super) fn end_key_wait(&mut self, now: Time, number: u32) {
        let id = self.ids.get(&number);
        if let Some(entry) = id.and_then(|id| self.entries.get_mut(&id.to_bytes())) {
            entry.key_wait_ended = Some(now);
        }
    }

    pub(crate) const fn next_number(&self) -> u32 {
        self.truth.last_number() + 1
    }

    pub(crate) fn find(&self, id: DeliveryId) -> Option<(&Told, &Entry)> {
        let entry = self.entries.get(&id.to_bytes())?;
        Some((self.truth.get(entry.number)?, entry))
    }

    pub(crate) fn entry(&self, number: u32) -> Option<&Entry> {
        self.entries.get(&self.ids.get(&number)?.to_bytes())
    }

    pub(crate) fn admitted_at(&self, number: u32) -> Option<Time> {
        self.entry(number)?.admitted
    }

    /// Whether a node has a message that is not settled.
    pub(super) fn has_open(&self, node: u32) -> bool {
        !self.truth.open_of(node).is_empty() || self.drafts.values().any(|draft| draft.from == node)
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = (&Told, &Entry)> {
        let entries = self.entries.values();
        entries.filter_map(|entry| Some((self.truth.get(entry.number)?, entry)))
    }

    fn find_for(&mut self, recipient: u32, id: [u8; 16]) -> Option<(&Told, &mut Entry)> {
        let entry = self.entries.get_mut(&id)?;
        let told = self.truth.get(entry.number)?;
        (told.to == recipient).then_some((told, entry))
    }

    /// Whether a message between the two that was accepted since then has been proven.
    pub(crate) fn has_proven(&self, sender: u32, recipient: u32, since: Time) -> bool {
        let newest_first = self.truth.all().rev();
        newest_first
            .take_while(|told| told.accepted >= since)
            .any(|told| (told.from, told.to) == (sender, recipient) && told.proven.is_some())
    }

    /// How long a copy may outlive its expiry, given the clocks of its writer and its reader.
    pub(super) const fn grace(&self) -> Span {
        Span((SKEW.0 + ROUNDING.0).saturating_add(self.clock_error.0.saturating_mul(2)))
    }

    pub(super) fn note_admitted(&mut self, now: Time, node: u32, id: DeliveryId) -> Check {
        let grace = self.grace();
        if let Some((told, entry)) = self.find_for(node, id.to_bytes())
            && *entry.admitted.get_or_insert(now) > told.ends.plus(grace)
        {
            let what = format!("message {} arrives after its expiry", told.number);
            return Err((Invariant::Ttl, what));
        }
        Ok(())
    }

    pub(super) fn note_stored(&mut self, now: Time, node: u32, id: [u8; 16]) {
        if let Some((&Told { number, .. }, _)) = self.find_for(node, id) {
            self.truth.safe(number, now);
        }
    }

    pub(super) fn note_confirmed(&mut self, node: u32, id: DeliveryId) {
        if let Some((_, entry)) = self.find_for(node, id.to_bytes()) {
            entry.is_confirmed = true;
        }
    }

    /// A node's application gets a message. `start` counts the node's starts.
    fn note_handed_over(
        &mut self,
        now: Time,
        (node, start): (u32, u32),
        id: DeliveryId,
        payload: &[u8],
        is_direct: bool,
    ) -> Check {
        let digest = digest(payload);
        let is_it = |draft: &Draft| {
            (draft.sender, draft.to, draft.digest) == (id.sender, Some(node), digest)
        };
        if self.find(id).is_none()
            && let Some((&request, &draft)) = self.drafts.iter().find(|(_, draft)| is_it(draft))
        {
            self.drafts.remove(&request);
            self.accept(now, draft, MessageId(id.id_bytes()));
        }
        let entry = self.find_for(node, id.to_bytes());
        let Some((&Told { number, .. }, _)) = entry.filter(|(_, entry)| is_it(&entry.draft)) else {
            let what = format!("nobody has sent it these {} bytes", payload.len());
            return Err((Invariant::NothingForged, what));
        };
        self.truth.safe(number, now);
        self.truth
            .delivered(number, start as u16, now, id, is_direct)
    }

    fn note_order(&mut self, node: u32, message: &Message) {
        let Some((told, _)) = self.find(message.id).filter(|it| it.0.deliveries == 1) else {
            return;
        };
        let (number, queue) = (told.number, (told.from, node, message.port));
        let newest = self.newest.entry(queue).or_default();
        *newest = number.max(*newest);
        if let Some(entry) = self.entries.get_mut(&message.id.to_bytes()) {
            entry.is_out_of_order = number < *newest && !message.late;
        }
    }

    /// A sender reports a message's state. `lost_at` is when its disk last lost something, such as a proof.
    fn note_reported(
        &mut self,
        now: Time,
        (node, lost_at): (u32, Option<Time>),
        id: DeliveryId,
        state: MessageState,
    ) -> Check {
        let is_proof = matches!(state, MessageState::Delivered | MessageState::Read);
        let Some((told, _)) = self.find(id) else {
            let has_drafts = self.drafts.values().any(|draft| draft.from == node);
            if is_proof && !has_drafts && !self.liars.contains(&node) {
                let what = "a message that was sent to no node is called delivered";
                return Err((Invariant::NoFalseDelivered, what.to_owned()));
            }
            return Ok(());
        };
        if state == MessageState::Expired && told.proven > lost_at {
            let what = format!("message {} is called expired after its proof", told.number);
            return Err((Invariant::NoFalseExpired, what));
        }
        let judged = self.truth.state(node, now, told.id, state);
        judged.map_err(|(invariant, what, _)| (invariant, what))
    }
}

fn pair(one: u32, other: u32) -> (u32, u32) {
    (one.min(other), one.max(other))
}

impl Sim {
    pub(super) fn enter_delivery(&mut self, node: u32, message: &Message) {
        if self
            .world
            .foreign
            .is_some_and(|it| self.host(it).address() == message.from)
        {
            return;
        }
        let recipient = (node, self.host(node).starts);
        let is_direct = message.neighbour == message.from;
        let ledger = &mut self.ledger;
        let result =
            ledger.note_handed_over(self.now, recipient, message.id, &message.payload, is_direct);
        self.check(node, result);
        self.ledger.note_order(node, message);
        let Some((told, entry)) = self.ledger.find_for(node, message.id.to_bytes()) else {
            return;
        };
        entry.is_classical = message.protection != Protection::Hybrid;
        let Told {
            number, from, id, ..
        } = *told;
        if entry.is_classical && (entry.draft.requires_hybrid || self.calls_hybrid(from, id)) {
            let what = format!("message {number} went classically, and is called hybrid");
            self.check(from, Err((Invariant::NoPlaintext, what)));
        }
        self.ledger.note_met(from, node);
        let over = self.node_at(message.neighbour).unwrap_or(from);
        self.note(node, Fact::Delivered { number, over });
    }

    /// Spec HYB-21.
    fn calls_hybrid(&mut self, sender: u32, id: MessageId) -> bool {
        let engine = self.host_mut(sender).engine.as_mut();
        let path = engine.and_then(|engine| engine.core().message_path(id));
        path.is_some_and(|path| path.protection == Some(Protection::Hybrid))
    }

    fn enter_attempts(&mut self, sender: u32, id: MessageId) {
        let host = self.host_mut(sender);
        let name = id.sent_by(host.address().handle());
        let path = host
            .engine
            .as_mut()
            .and_then(|it| it.core().message_path(id));
        if let Some(entry) = self.ledger.entries.get_mut(&name.to_bytes()) {
            entry.attempts = entry.attempts.or(path.map(|path| path.sends));
        }
    }

    pub(super) fn enter_report(&mut self, node: u32, id: MessageId, state: MessageState) {
        if state == MessageState::Delivered {
            self.enter_attempts(node, id);
        }
        let host = self.host(node);
        let id = id.sent_by(host.address().handle());
        let sender = (node, host.disk.lost_at);
        let result = self.ledger.note_reported(self.now, sender, id, state);
        self.check(node, result);
        if let Some((&Told { number, state, .. }, _)) = self.ledger.find(id) {
            self.note(node, Fact::Told { number, state });
        }
    }
}
