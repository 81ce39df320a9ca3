//! What truly became of each message, against which the engines' reports are checked.

use std::collections::BTreeMap;

use tom_core::api::MessageState;
use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::wire::MessageId;

use crate::check::{Account, Invariant, Judged, Metric, PAYLOAD_LEAST, quantile, window_of};
use crate::draw::Stream;
use crate::run::Outcome;
use crate::scenario::Scenario;
use crate::scenario::line::seconds;
use crate::scenario::model::Assert;
use crate::scenario::names::{REFUSED_RATE, sampled_metrics};
use crate::time::Time;

/// What every run of whole engines checks.
pub(crate) const INVARIANTS: [Invariant; 7] = [
    Invariant::NoFalseDelivered,
    Invariant::NoFalseExpired,
    Invariant::NoDuplicateDelivery,
    Invariant::NothingForged,
    Invariant::NoBug,
    Invariant::NoLivelock,
    Invariant::Converges,
];

/// What such a run measures.
pub(crate) const METRICS: [Metric; 9] = [
    Metric::DeliveryRate,
    Metric::ProvenRate,
    Metric::LatencyP50,
    Metric::LatencyP99,
    Metric::LatencyMax,
    Metric::ProofLatencyP50,
    Metric::ProofLatencyP99,
    Metric::Duplicates,
    Metric::Overhead,
];

/// The invariant that is violated, if any, and how.
pub(super) type Check = Result<(), (Invariant, String)>;

struct Message {
    sender: PublicKey,
    recipient: u32,
    size: u32,
    accepted: Time,
    ends: Time,
    /// Each time that the application got it, and in which of the recipient's starts.
    receipts: Vec<(Time, u32)>,
    proven: Option<Time>,
}

pub(super) struct Ledger {
    seed: u64,
    messages: Vec<Message>,
    numbers: BTreeMap<MessageId, usize>,
    /// Each with its time.
    pub(super) refusals: Vec<(Time, Refusal)>,
    /// The messages that were due while their sender was down.
    pub(super) sender_down: u64,
    /// The bytes of all packets, with their headers.
    pub(super) bytes_sent: u64,
}

impl Ledger {
    pub(super) const fn new(seed: u64) -> Self {
        Self {
            seed,
            messages: Vec::new(),
            numbers: BTreeMap::new(),
            refusals: Vec::new(),
            sender_down: 0,
            bytes_sent: 0,
        }
    }

    /// The message's number, then bytes that follow from it. So nothing has to keep a copy.
    fn payload(&self, number: usize, size: u32) -> Vec<u8> {
        let mut payload = vec![0; PAYLOAD_LEAST.max(size as usize)];
        Stream::new(self.seed, &format!("message {number}")).fill(&mut payload);
        payload[..4].copy_from_slice(&(number as u32).to_le_bytes());
        payload
    }

    /// The payload of the next message to be [accepted](Self::accepted).
    pub(super) fn next_payload(&self, size: u32) -> Vec<u8> {
        self.payload(self.messages.len(), size)
    }

    pub(super) fn accepted(
        &mut self,
        now: Time,
        id: MessageId,
        sender: PublicKey,
        recipient: u32,
        size: u32,
        ends: Time,
    ) {
        self.numbers.insert(id, self.messages.len());
        self.messages.push(Message {
            sender,
            recipient,
            size: size.max(PAYLOAD_LEAST as u32),
            accepted: now,
            ends,
            receipts: Vec::new(),
            proven: None,
        });
    }

    /// A node's application gets a message. `start` counts the node's starts.
    pub(super) fn received(
        &mut self,
        now: Time,
        node: u32,
        start: u32,
        sender: PublicKey,
        payload: &[u8],
    ) -> Check {
        let number = payload
            .first_chunk()
            .map(|tag| u32::from_le_bytes(*tag) as usize);
        let is_genuine = |&number: &usize| {
            self.messages.get(number).is_some_and(|sent| {
                (sent.sender, sent.recipient) == (sender, node)
                    && self.payload(number, sent.size) == payload
            })
        };
        let Some(number) = number.filter(is_genuine) else {
            let what = format!("{sender} never sent it these {} bytes", payload.len());
            return Err((Invariant::NothingForged, what));
        };
        let receipts = &mut self.messages[number].receipts;
        if receipts.last().is_some_and(|(_, last)| *last == start) {
            let what = format!("message {number} came twice without a restart");
            return Err((Invariant::NoDuplicateDelivery, what));
        }
        receipts.push((now, start));
        Ok(())
    }

    /// The recipient and the payload of a message, or `None` if no application has written it.
    pub(super) fn sent(&self, id: MessageId) -> Option<(u32, Vec<u8>)> {
        let number = *self.numbers.get(&id)?;
        let message = &self.messages[number];
        Some((message.recipient, self.payload(number, message.size)))
    }

    /// A sender reports a message's state. One that waits for an earlier one is only on its recipient's disk. Spec ORD-3.
    pub(super) fn reported(
        &mut self,
        now: Time,
        id: MessageId,
        state: MessageState,
        is_on_disk: impl Fn() -> bool,
    ) -> Check {
        let number = self.numbers.get(&id);
        let message = number.map(|number| &mut self.messages[*number]);
        match (state, message) {
            (MessageState::Delivered | MessageState::Read, message) => {
                let Some(message) =
                    message.filter(|message| !message.receipts.is_empty() || is_on_disk())
                else {
                    let what = format!("{id:?} is called delivered, and its recipient lacks it");
                    return Err((Invariant::NoFalseDelivered, what));
                };
                message.proven.get_or_insert(now);
                Ok(())
            }
            (MessageState::Expired, Some(message)) if message.proven.is_some() => {
                let what = format!("{id:?} is called expired after its proof");
                Err((Invariant::NoFalseExpired, what))
            }
            _ => Ok(()),
        }
    }

    /// How many messages were accepted in a window, and how many refused.
    fn offered(&self, (from, until): (Time, Time)) -> (u64, u64) {
        let window = from..until;
        let accepted = self
            .messages
            .iter()
            .filter(|sent| window.contains(&sent.accepted));
        let refused = self.refusals.iter().filter(|(at, _)| window.contains(at));
        (accepted.count() as u64, refused.count() as u64)
    }

    /// Covers the whole run. `window` is that of the rates.
    fn account(&self, now: Time, window: (Time, Time)) -> Account {
        let (accepted, refused) = self.offered(window);
        let mut account = Account {
            sender_down: self.sender_down,
            in_rates: accepted + refused,
            ..Account::default()
        };
        for (_, refusal) in &self.refusals {
            account.note_refusal(*refusal);
        }
        for message in &self.messages {
            if !message.receipts.is_empty() {
                account.delivered += 1;
            } else if message.ends <= now {
                account.expired += 1;
            } else {
                account.under_way += 1;
            }
        }
        account
    }

    /// The metrics of the account, and the share refused in a window.
    fn account_figures(&self, now: Time, window: (Time, Time)) -> BTreeMap<String, f64> {
        let mut metrics = self.account(now, window).metrics();
        let (accepted, refused) = self.offered(window);
        if accepted + refused > 0 {
            let rate = refused as f64 / (accepted + refused) as f64;
            metrics.insert(REFUSED_RATE.to_owned(), rate);
        }
        metrics
    }

    /// Whether a message between the two that was accepted since then has been proven.
    pub(super) fn has_proven(&self, sender: PublicKey, recipient: u32, since: Time) -> bool {
        let mut later = self
            .messages
            .iter()
            .rev()
            .take_while(|sent| sent.accepted >= since);
        later.any(|sent| {
            sent.recipient == recipient && sent.sender == sender && sent.proven.is_some()
        })
    }

    /// The numbers of a sender's messages that are not proven.
    pub(super) fn unproven(&self, sender: PublicKey) -> impl Iterator<Item = usize> {
        let numbered = self.messages.iter().enumerate();
        numbered
            .filter(move |(_, sent)| sent.sender == sender && sent.proven.is_none())
            .map(|(number, _)| number)
    }

    /// One line about a message.
    pub(super) fn describe(&self, number: usize) -> String {
        let Some(message) = self.messages.get(number) else {
            return format!("message {number} has not been sent");
        };
        let when = |at: Option<Time>| at.map_or("no".to_owned(), |at| format!("{} s", seconds(at)));
        format!(
            "message {number} to node {}, {} bytes, accepted {} s, ends {} s; delivered: {}, proven: {}",
            message.recipient,
            message.size,
            seconds(message.accepted),
            seconds(message.ends),
            when(message.receipts.first().map(|(at, _)| *at)),
            when(message.proven),
        )
    }

    /// A metric over the messages that were offered in the window.
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "only `METRICS` are measured"
    )]
    fn figure(&self, metric: Metric, (from, until): (Time, Time)) -> Option<f64> {
        let in_window = |message: &&Message| (from..until).contains(&message.accepted);
        let messages = || self.messages.iter().filter(in_window);
        let seconds = |message: &Message, at: Time| at.since(message.accepted).0 as f64 / 1e9;
        let deliveries =
            messages().filter_map(|sent| Some(seconds(sent, sent.receipts.first()?.0)));
        let proofs = messages().filter_map(|sent| Some(seconds(sent, sent.proven?)));
        let ratio = |part: u64, whole: u64| (whole > 0).then(|| part as f64 / whole as f64);
        let (accepted, refused) = self.offered((from, until));
        match metric {
            Metric::DeliveryRate => ratio(deliveries.count() as u64, accepted + refused),
            Metric::ProvenRate => ratio(proofs.count() as u64, accepted + refused),
            Metric::LatencyP50 => quantile(deliveries, 0.5),
            Metric::LatencyP99 => quantile(deliveries, 0.99),
            Metric::LatencyMax => quantile(deliveries, 1.0),
            Metric::ProofLatencyP50 => quantile(proofs, 0.5),
            Metric::ProofLatencyP99 => quantile(proofs, 0.99),
            Metric::Duplicates => {
                Some(messages().filter(|sent| sent.receipts.len() > 1).count() as f64)
            }
            // Packets belong to no message, so this covers the whole run.
            Metric::Overhead => {
                let delivered = self
                    .messages
                    .iter()
                    .filter(|sent| !sent.receipts.is_empty());
                ratio(
                    self.bytes_sent,
                    delivered.map(|sent| u64::from(sent.size)).sum(),
                )
            }
            _ => None,
        }
    }

    /// Adds the metrics to an outcome, and the assertions that fail. `sampled` gives those of the applications.
    pub(super) fn judge(
        &self,
        now: Time,
        scenario: &Scenario,
        sampled: impl Fn(&str, (Time, Time)) -> Option<f64>,
        outcome: &mut Outcome,
    ) {
        let figures = sampled_metrics()
            .filter_map(|name| Some((sampled(&name, window_of(scenario, None))?, name)));
        outcome
            .metrics
            .extend(figures.map(|(value, name)| (name, value)));
        for metric in METRICS {
            if let Some(value) = self.figure(metric, window_of(scenario, None)) {
                outcome.metrics.insert(metric.name().to_owned(), value);
            }
        }
        let whole = window_of(scenario, None);
        outcome.metrics.extend(self.account_figures(now, whole));
        outcome.spent.insert("packets".to_owned(), self.bytes_sent);
        for assert in &scenario.assert {
            let Assert::Metric {
                metric,
                window,
                op,
                value,
                ..
            } = assert
            else {
                continue;
            };
            let window = window_of(scenario, *window);
            let measured = Metric::from_name(metric)
                .and_then(|metric| self.figure(metric, window))
                .or_else(|| sampled(metric, window))
                .or_else(|| self.account_figures(now, window).remove(metric));
            outcome.measured.push(measured);
            if !measured.is_some_and(|measured| op.holds(measured, *value)) {
                let assert = format!("{metric} {} {value}", op.sign());
                outcome.wrong.push((&Judged { assert, measured }).into());
            }
        }
        outcome
            .wrong
            .extend(self.account(now, whole).nothing_sent());
    }
}

#[cfg(test)]
mod tests {
    use tom_core::identity::{Keys, SoftKeys};

    use super::*;

    #[test]
    fn each_false_report_violates_its_invariant() {
        let key = |seed| *SoftKeys::from_seed([seed; 32]).public();
        let violated = |check: Check| check.err().map(|(invariant, _)| invariant);
        let (mut ledger, now, id) = (Ledger::new(1), Time::ZERO, MessageId([7; 16]));
        let payload = ledger.next_payload(100);
        ledger.accepted(now, id, key(0), 1, 100, Time::NEVER);

        let early = ledger.reported(now, id, MessageState::Delivered, || false);
        assert_eq!(violated(early), Some(Invariant::NoFalseDelivered));
        for (node, sender, len) in [(2, 0, 100), (1, 2, 100), (1, 0, 99), (1, 0, 0)] {
            let forged = ledger.received(now, node, 1, key(sender), &payload[..len]);
            assert_eq!(violated(forged), Some(Invariant::NothingForged));
        }
        let mut receive = |start| violated(ledger.received(now, 1, start, key(0), &payload));
        let twice = Some(Invariant::NoDuplicateDelivery);
        assert_eq!([receive(1), receive(1), receive(2)], [None, twice, None]);
        assert_eq!(
            ledger.reported(now, id, MessageState::Delivered, || false),
            Ok(())
        );
        let late = ledger.reported(now, id, MessageState::Expired, || false);
        assert_eq!(violated(late), Some(Invariant::NoFalseExpired));
        let all = (Time::ZERO, Time::NEVER);
        assert_eq!(ledger.figure(Metric::Duplicates, all), Some(1.0));
    }
}
