//! Runs two nodes of one driver through each kind of fault. Spec: driver, "What a driver owes".

use std::collections::BTreeSet;
use std::format;
use std::vec::Vec;

use super::history::{ANSWER, print};
use super::{End, Part, Plan, Report, Subject};
use crate::identity::{Keys, PublicKey, SoftKeys};
use crate::time::Span;

/// The phases of a run, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    /// No faults are injected.
    Quiet,
    /// Inputs are refused while outputs wait, and a Dial names a key that nobody has.
    BackPressure,
    /// Sent inputs are discarded.
    LostFeedback,
    /// Deadlines are reported late.
    LateTicks,
    /// One node is suspended.
    Suspend,
    /// Each node in turn stops and restarts while a message is under way.
    Restart,
}

impl Phase {
    /// All phases, in order.
    pub const ALL: [Self; 6] = [
        Self::Quiet,
        Self::BackPressure,
        Self::LostFeedback,
        Self::LateTicks,
        Self::Suspend,
        Self::Restart,
    ];

    fn plan(self, full: Plan) -> Plan {
        let quiet = Plan {
            refuse: 0,
            swallow: 0,
            late: Span::ZERO,
            dial: false,
            ..full
        };
        match self {
            Self::BackPressure => Plan {
                refuse: full.refuse,
                dial: full.dial,
                ..quiet
            },
            Self::LostFeedback => Plan {
                swallow: full.swallow,
                ..quiet
            },
            Self::LateTicks => Plan {
                late: full.late,
                ..quiet
            },
            Self::Suspend => quiet,
            Self::Quiet => quiet,
            Self::Restart => full,
        }
    }
}

/// The polling interval of a run.
const STEP: Span = Span::from_millis(20);
/// How long a node is suspended.
const STILL: Span = Span::from_secs(3);
/// The number of bursts per phase, in each direction.
const BURSTS: u32 = 3;
/// The number of messages per burst, enough to make outputs queue up.
const BURST: u32 = 4;
/// How long a message is, in bytes: two of them fill a datagram.
const LENGTH: usize = 500;

/// Runs two nodes of a driver through all phases. Stops early if a phase's messages do not arrive.
/// The identities follow from the plan's seed.
pub fn run(subject: &mut impl Subject, plan: Plan) -> Report {
    let report = Report::new(Phase::Quiet.plan(plan));
    let mut stage = Stage {
        subject,
        plan,
        report,
        got: [BTreeSet::new(), BTreeSet::new()],
        serial: 0,
    };
    for end in End::BOTH {
        stage.report.also_expect(&stage.key(end));
    }
    for end in End::BOTH {
        stage.start(end);
    }
    for phase in Phase::ALL {
        let mut history = stage.report.lock();
        (history.plan, history.phase) = (phase.plan(plan), Some(phase));
        drop(history);
        let arrived = match phase {
            Phase::Quiet | Phase::BackPressure | Phase::LostFeedback | Phase::LateTicks => {
                stage.exchange()
            }
            Phase::Suspend => stage.stand_still(),
            Phase::Restart => stage.restart(End::B) && stage.restart(End::A) && stage.exchange(),
        };
        if !arrived {
            break;
        }
    }
    stage.end();
    stage.report
}

/// Saturating subtraction.
fn less(span: Span, part: Span) -> Span {
    Span::from_millis(span.as_millis().saturating_sub(part.as_millis()))
}

struct Stage<'a, S> {
    subject: &'a mut S,
    plan: Plan,
    report: Report,
    got: [BTreeSet<u64>; 2],
    serial: u32,
}

impl<S: Subject> Stage<'_, S> {
    fn identity(&self, end: End) -> [u8; 32] {
        let mut seed = [end as u8 + 1; 32];
        if let Some(start) = seed.first_chunk_mut() {
            *start = self.plan.seed.to_le_bytes();
        }
        seed
    }

    fn key(&self, end: End) -> PublicKey {
        *SoftKeys::from_seed(self.identity(end)).public()
    }

    fn start(&mut self, end: End) {
        let part = Part {
            identity: self.identity(end),
            peer: self.key(end.other()),
        };
        self.subject.start(end, part);
    }

    fn send(&mut self, from: End) -> (End, u64) {
        self.serial += 1;
        let text = format!("driver-check {} {}", self.plan.seed, self.serial);
        let mut payload = Vec::from(text);
        payload.resize(LENGTH, b'.');
        let to = self.key(from.other());
        self.subject.send(from, to, &payload);
        (from, print(&payload))
    }

    fn wait(&mut self, span: Span) {
        let calls = |stage: &Self| {
            End::BOTH.map(|end| {
                let history = stage.report.lock();
                history
                    .nodes
                    .get(&stage.key(end))
                    .map_or(0, |n| n.life.calls)
            })
        };
        let before = calls(self);
        self.subject.wait(span);
        for end in End::BOTH {
            let all = self.subject.delivered(end);
            if let Some(got) = self.got.get_mut(end as usize) {
                got.extend(all.iter().map(|payload| print(payload)));
            }
        }
        // If a node got no input during a long wait, check what its driver missed.
        let after = calls(self);
        for (end, quiet) in End::BOTH.into_iter().zip(before.iter().zip(after)) {
            if *quiet.0 == quiet.1 {
                self.asleep(end, span);
            }
        }
    }

    fn asleep(&self, end: End, span: Span) {
        if span <= self.plan.tolerance {
            return;
        }
        let who = self.key(end);
        let mut history = self.report.lock();
        let latest = less(span, self.plan.tolerance);
        let slept = history.nodes.get(&who).is_some_and(|node| {
            let until = node.life.last.plus(latest);
            node.life.calls > 0 && node.life.due.is_some_and(|due| due < until)
        });
        if slept {
            history.breach(&who, 21, "it sleeps on after the deadline");
        }
        history.debts(&who, span);
    }

    /// Sends messages both ways and waits for their proofs.
    fn exchange(&mut self) -> bool {
        let mut sent = Vec::new();
        for _ in 0..BURSTS {
            for end in End::BOTH {
                sent.extend((0..BURST).map(|_| self.send(end)));
            }
            self.wait(STEP);
        }
        self.arrive(&sent)
    }

    /// Waits until these messages have reached the application and their senders have the proofs.
    fn arrive(&mut self, sent: &[(End, u64)]) -> bool {
        let rounds = self.plan.patience.as_millis() / STEP.as_millis();
        for _ in 0..rounds {
            if sent.iter().all(|(from, hash)| self.is_done(*from, *hash)) {
                return true;
            }
            self.wait(STEP);
        }
        let long = self.plan.tolerance.times(3);
        self.wait(long);
        self.report.settle();
        if self.report.breaches().is_empty() {
            for (from, hash) in sent {
                if !self.is_done(*from, *hash) {
                    self.blame(*from, *hash);
                }
            }
        }
        false
    }

    fn is_done(&self, from: End, hash: u64) -> bool {
        let here = self.got.get(from.other() as usize);
        let history = self.report.lock();
        let proven = history.nodes.get(&self.key(from));
        here.is_some_and(|got| got.contains(&hash))
            && proven.is_some_and(|node| node.proven.contains(&hash))
    }

    /// Finds the breach that explains why a message did not arrive or was not proven.
    fn blame(&self, from: End, hash: u64) {
        let (sender, recipient) = (self.key(from), self.key(from.other()));
        let got = self.got.get(from.other() as usize);
        let got = got.is_some_and(|got| got.contains(&hash));
        let mut history = self.report.lock();
        let fed = |node: &super::history::Watched| node.sent.values().any(|sent| *sent == hash);
        if !history.nodes.get(&sender).is_some_and(fed) {
            return history.breach(
                &sender,
                22,
                "a message of the application was never accepted",
            );
        }
        for who in [sender, recipient] {
            let node = history.nodes.get(&who);
            if node.is_some_and(|node| !node.life.storing.is_empty()) {
                return history.breach(&who, 28, "a Persist was not answered");
            }
        }
        let Some(node) = history.nodes.get(&recipient) else {
            return;
        };
        match (
            node.put_out.contains(&hash),
            node.life.confirmed.contains(&hash),
        ) {
            (true, _) if !got => {
                history.breach(
                    &recipient,
                    27,
                    "a delivered message did not reach the application",
                );
            }
            (true, false) => history.breach(&recipient, 27, "a message was never called taken"),
            (true, true) | (false, _) => {
                history.breach(&sender, 25, "a message or its proof did not get through");
            }
        }
    }

    fn stand_still(&mut self) -> bool {
        let key = self.key(End::B);
        let past = less(STILL, Span::from_millis(300));
        let stands = |node: &mut super::history::Watched| {
            node.life.still = Some(node.life.last.plus(past));
        };
        self.report.lock().nodes.get_mut(&key).map(stands);
        if !self.subject.suspend(End::B, STILL) {
            if let Some(node) = self.report.lock().nodes.get_mut(&key) {
                node.life.still = None;
            }
            return true;
        }
        self.report.lock().provoked.suspends += 1;
        let arrived = self.exchange();
        let mut history = self.report.lock();
        let still = history
            .nodes
            .get_mut(&key)
            .and_then(|n| n.life.still.take());
        if arrived && still.is_some() {
            history.breach(&key, 11, "its clock stood still while the node did");
        }
        arrived
    }

    /// Restarts a node while a message is under way: from it if it is durable, otherwise to it.
    fn restart(&mut self, end: End) -> bool {
        let key = self.key(end);
        let durable = {
            let history = self.report.lock();
            history
                .nodes
                .get(&key)
                .is_some_and(|node| node.life.durable)
        };
        // The message is unsettled at the crash, so only its record survives.
        let mut sent = Vec::new();
        let both = durable && self.subject.stop(end.other());
        if both {
            sent.push(self.send(end));
            self.wait(STEP.times(10));
        }
        if !self.subject.stop(end) {
            return true;
        }
        if !both {
            sent.push(self.send(end.other()));
            self.wait(STEP.times(10));
        }
        self.start(end);
        if both {
            self.start(end.other());
        }
        self.arrive(&sent)
    }

    /// Gives the driver time to finish its duties, then stops both nodes.
    fn end(&mut self) {
        let pending = |stage: &Self| {
            let history = stage.report.lock();
            history.nodes.values().any(|node| {
                let life = &node.life;
                !(life.dials.is_empty() && life.owed.is_empty() && life.storing.is_empty())
            })
        };
        self.wait(self.plan.tolerance.times(2));
        let rounds = ANSWER.as_millis() / 1_000 + 2;
        for _ in 0..rounds {
            if !pending(self) {
                break;
            }
            self.wait(Span::from_secs(1));
        }
        if pending(self) {
            for end in End::BOTH {
                let more = Span::from_millis(ANSWER.as_millis() + 1_000);
                self.report.lock().debts(&self.key(end), more);
            }
        }
        self.report.settle();
        for end in End::BOTH {
            self.subject.stop(end);
        }
    }
}
