//! Takes two nodes of a driver through the core's phases, and then through the engine's.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::{vec, vec::Vec};

use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::time::Span;

use super::watch::Debt;
use super::{Breach, Duty, End, Part, Plan, Report, Subject, Watch};

/// The polling interval of a run.
const STEP: Span = Span::from_millis(20);

/// Runs two nodes of a driver through all phases. It stops after the core's if those show a breach.
pub fn run(subject: &mut impl Subject, plan: Plan) -> Report {
    let mut stage = Stage {
        subject,
        plan,
        nodes: BTreeMap::new(),
    };
    let core = tom_core::driver_check::run(&mut stage, plan);
    let mut cores_breaches = core.breaches();
    if cores_breaches.is_empty() {
        cores_breaches = stage.run_engines_phase();
    }
    let mut breaches = Vec::new();
    for node in stage.nodes.values() {
        breaches = node.watch.breaches();
        node.watch.end();
    }
    breaches.extend(cores_breaches.iter().map(|breach| Breach {
        duty: Duty::of(breach),
        what: breach.what,
        node: breach.node,
    }));
    Report {
        breaches,
        provoked: core.provoked(),
    }
}

struct Node {
    part: Part,
    watch: Watch,
    is_running: bool,
}

/// Stands between the core's kit and the driver, to learn the identities that the kit chooses.
struct Stage<'a, S> {
    subject: &'a mut S,
    plan: Plan,
    nodes: BTreeMap<End, Node>,
}

impl<S: Subject> Subject for Stage<'_, S> {
    fn start(&mut self, end: End, part: Part) {
        let address = *SoftKeys::from_seed(part.identity).public();
        let known = self.nodes.values().next().map(|node| &node.watch);
        let node = Node {
            part,
            watch: Watch::expect(address, self.plan, known),
            is_running: true,
        };
        self.nodes.insert(end, node);
        self.subject.start(end, part);
    }

    fn send(&mut self, end: End, to: PublicKey, payload: &[u8]) {
        self.subject.send(end, to, payload);
    }

    fn delivered(&mut self, end: End) -> Vec<Vec<u8>> {
        self.subject.delivered(end)
    }

    fn stop(&mut self, end: End) -> bool {
        let has_stopped = self.subject.stop(end);
        if let Some(node) = self.nodes.get_mut(&end) {
            node.is_running = !has_stopped;
        }
        has_stopped
    }

    fn wait(&mut self, span: Span) {
        self.subject.wait(span);
    }

    fn suspend(&mut self, end: End, span: Span) -> bool {
        self.subject.suspend(end, span)
    }
}

impl<S: Subject> Stage<'_, S> {
    /// Returns what the core's kit has seen meanwhile.
    fn run_engines_phase(&mut self) -> Vec<tom_core::driver_check::Breach> {
        // A HELLO that the core's kit drops would keep long frames off a link, which is no fault of the driver.
        let quiet = Plan {
            refuse: 0,
            swallow: 0,
            late: Span::ZERO,
            dial: false,
            ..self.plan
        };
        let peers = self.nodes.values().map(|node| &node.part.peer);
        let watch_core = |peer| tom_core::driver_check::expect(peer, quiet);
        let reports: Vec<_> = peers.map(watch_core).collect();
        let ends: Vec<End> = self.nodes.keys().copied().collect();
        for end in &ends {
            let node = &self.nodes[end];
            if !node.is_running {
                self.start(*end, node.part);
            }
        }
        for node in self.nodes.values() {
            node.watch.order_probes();
        }
        // A driver polls after a message at the latest. Its engine then tells how long one may be.
        self.exchange(1, "a message did not arrive after a restart");
        let longest = self.nodes.values().map(|node| node.watch.longest_message());
        let longest = longest.min().unwrap_or_default();
        self.exchange(longest, "short messages arrive, but a long one does not");
        self.collect_debts();
        for end in ends {
            self.stop(end);
        }
        reports
            .iter()
            .flat_map(|report| report.breaches())
            .collect()
    }

    /// Sends a message of this length each way, and waits for both.
    fn exchange(&mut self, len: usize, failure: &'static str) {
        let payload = vec![b'.'; len];
        let mut senders = BTreeSet::new();
        for (end, node) in &self.nodes {
            self.subject.send(*end, node.part.peer, &payload);
            senders.insert(*end);
        }
        self.wait_until(|stage| {
            senders.retain(|end| !stage.subject.delivered(end.other()).contains(&payload));
            senders.is_empty()
        });
        for end in senders {
            self.nodes[&end].watch.breach(Duty::Send, failure);
        }
    }

    /// Waits until the drivers have done what they owe now. What they come to owe meanwhile does not count.
    fn collect_debts(&mut self) {
        let watches = self.nodes.values().map(|node| node.watch.clone());
        let watches: Vec<Watch> = watches.collect();
        let mut unpaid: Vec<BTreeSet<Debt>> = watches.iter().map(Watch::debts).collect();
        self.wait_until(|_| {
            for (watch, unpaid) in watches.iter().zip(&mut unpaid) {
                let owed = watch.debts();
                unpaid.retain(|debt| owed.contains(debt));
            }
            unpaid.iter().all(BTreeSet::is_empty)
        });
        for (watch, unpaid) in watches.iter().zip(unpaid) {
            for debt in unpaid {
                watch.breach_for(debt);
            }
        }
    }

    /// Gives up after the plan's patience.
    fn wait_until(&mut self, mut is_done: impl FnMut(&mut Self) -> bool) {
        for _ in 0..self.plan.patience.as_millis() / STEP.as_millis() {
            if is_done(self) {
                return;
            }
            self.subject.wait(STEP);
        }
    }
}
