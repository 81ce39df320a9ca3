//! A test kit for drivers. It watches a run, injects faults, and names each rule that the driver
//! breaks. Spec: driver, "What a driver owes".
//!
//! The kit is for tests only and needs the feature `driver-check`. Without that feature it adds
//! nothing to a node. The driver under test needs no changes and still owns its [`Node`]. There are
//! three entry points:
//!
//! * [`expect`] watches every node built from now on with a given identity, including restarts.
//! * [`watch`] watches one existing node.
//! * [`run`] takes two nodes through all [`Phase`]s. For this, implement [`Subject`].
//!
//! All faults are allowed by the contract, and follow from the plan's seed. The kit refuses or
//! drops inputs with `Backpressure` while outputs are waiting, discards Sent, and reports deadlines
//! late. It also asks the driver to dial a key that nobody has, at another node's addresses. A
//! [`Subject`] is also suspended and restarted.
//!
//! ```
//! use tom_core::{Node, Settings, driver_check, entropy::Seed, identity::{Keys, SoftKeys}};
//! use tom_core::{storage::{Capacities, Heap}, time::{Instant, UnixTime}};
//! let keys = SoftKeys::from_seed([11; 32]);
//! let report = driver_check::expect(keys.public(), driver_check::Plan::quiet(7));
//! // A driver whose clock runs backwards:
//! let (tables, seed) = (Heap::with_capacities(Capacities::desktop()), Seed::new([2; 32]));
//! let mut node = Node::with_settings(tables, keys, Settings::default(), seed, Instant::ZERO).unwrap();
//! node.clock(Instant::from_millis(5), UnixTime::from_secs(1_800_000_000));
//! node.tick(Instant::from_millis(4));
//! assert_eq!(report.clauses(), [driver_check::Clause(11)]);
//! ```

mod audit;
mod history;
mod links;
mod outputs;
mod records;
mod run;
mod subject;

use core::fmt;
use std::collections::BTreeMap;
use std::string::String;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::vec::Vec;

use crate::api::{Deadline, Input, Output, Verdict};
use crate::crypto::Suite;
use crate::entropy::Seed;
use crate::identity::{Keys, PublicKey};
use crate::node::Node;
use crate::storage::Storage;
use crate::time::{Instant, Span};

use history::History;
pub use run::{Phase, run};
pub use subject::{End, Part, Subject};

/// The rules that the kit checks.
pub const CLAUSES: [Clause; 15] = [
    Clause(11),
    Clause(12),
    Clause(13),
    Clause(14),
    Clause(16),
    Clause(18),
    Clause(20),
    Clause(21),
    Clause(22),
    Clause(23),
    Clause(24),
    Clause(25),
    Clause(26),
    Clause(27),
    Clause(28),
];

/// A rule of the chapter on drivers: `Clause(11)` is DRV-11.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Clause(pub u8);

impl fmt::Display for Clause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "DRV-{}", self.0)
    }
}

/// A rule that the driver broke. Each kind of breach is reported once per node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Breach {
    /// The rule.
    pub clause: Clause,
    /// What the driver did, or did not do.
    pub what: &'static str,
    /// The node whose driver broke the rule.
    pub node: PublicKey,
    /// The time of the node's last input before the breach was found.
    pub at: Instant,
    /// The phase of the [`run`], if there is one.
    pub phase: Option<Phase>,
}

impl fmt::Display for Breach {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let at = self.at.as_millis();
        write!(f, "{} ({} at {at} ms", self.clause, self.node)?;
        if let Some(phase) = self.phase {
            write!(f, ", {phase:?}")?;
        }
        write!(f, "): {}", self.what)
    }
}

/// Which faults to inject, and how long to wait for the driver.
#[derive(Clone, Copy, Debug)]
pub struct Plan {
    /// The injected faults depend only on this seed and the driver's calls.
    pub seed: u64,
    /// The percentage of inputs to refuse or drop while outputs are waiting.
    pub refuse: u8,
    /// The percentage of Sent inputs to discard.
    pub swallow: u8,
    /// The longest delay to add to a reported deadline.
    pub late: Span,
    /// Whether to inject one Dial for a key that nobody has.
    pub dial: bool,
    /// Whether the medium between watched nodes is lossless. If so, any loss is the driver's fault.
    pub lossless: bool,
    /// Whether the driver knows wall time.
    pub wall: bool,
    /// How late a driver may be for anything, on its own clock. A loaded machine needs seconds.
    pub tolerance: Span,
    /// How long [`run`] waits for messages and their proofs in one phase.
    pub patience: Span,
}

impl Plan {
    /// A plan that only watches, and injects no faults.
    #[must_use]
    pub const fn quiet(seed: u64) -> Self {
        Self {
            seed,
            refuse: 0,
            swallow: 0,
            late: Span::ZERO,
            dial: false,
            lossless: true,
            wall: true,
            tolerance: Span::from_secs(2),
            patience: Span::from_secs(60),
        }
    }

    /// A plan that injects every kind of fault.
    #[must_use]
    pub const fn full(seed: u64) -> Self {
        Self {
            refuse: 25,
            swallow: 50,
            late: Span::from_millis(300),
            dial: true,
            ..Self::quiet(seed)
        }
    }
}

/// How many faults were injected. Use this to make sure that a test exercised the driver.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Provoked {
    /// Inputs refused or dropped with `Backpressure`.
    pub refused: u32,
    /// Sent inputs discarded.
    pub swallowed: u32,
    /// Deadlines reported late.
    pub late: u32,
    /// Dials for a key nobody has.
    pub dials: u32,
    /// Times that a node was suspended.
    pub suspends: u32,
    /// Times that a node was restarted.
    pub restarts: u32,
}

/// The findings so far. You can read them while the driver runs. Clones share one report.
#[derive(Clone, Debug)]
pub struct Report {
    history: Arc<Mutex<History>>,
}

impl Report {
    fn new(plan: Plan) -> Self {
        Self {
            history: Arc::new(Mutex::new(History::new(plan))),
        }
    }

    fn lock(&self) -> MutexGuard<'_, History> {
        self.history.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Every breach, in the order they were found.
    #[must_use]
    pub fn breaches(&self) -> Vec<Breach> {
        self.lock().breaches.clone()
    }

    /// The rules broken, each once, by number.
    #[must_use]
    pub fn clauses(&self) -> Vec<Clause> {
        let mut all: Vec<_> = self.lock().breaches.iter().map(|b| b.clause).collect();
        all.sort_unstable();
        all.dedup();
        all
    }

    /// How many faults were injected.
    #[must_use]
    pub fn provoked(&self) -> Provoked {
        self.lock().provoked
    }

    /// Watches another node under the same plan. The kit compares what watched nodes send and
    /// receive.
    pub fn also<S: Storage, K: Keys, C: Suite>(&self, node: &mut Node<S, K, C>) {
        let public = *node.public();
        node.slot().attach(public, self.clone());
    }

    /// Watches every node that this process builds with this identity from now on, under this report's plan. See
    /// [`expect`].
    pub fn also_expect(&self, identity: &PublicKey) {
        let mut expected = EXPECTED.lock().unwrap_or_else(PoisonError::into_inner);
        expected.insert(*identity, self.clone());
    }

    /// Records unfinished duties as breaches. Call this at the end, after the driver has had time
    /// to finish.
    pub fn settle(&self) {
        self.lock().settle();
    }

    /// Asserts that the driver has broken no rule.
    ///
    /// # Panics
    /// If a rule was broken. The message lists all breaches.
    #[track_caller]
    pub fn assert_clean(&self) {
        let found = self.breaches();
        let lines: Vec<String> = found.iter().map(|b| std::format!("{b}")).collect();
        assert!(found.is_empty(), "the driver broke:\n{}", lines.join("\n"));
    }
}

/// Watches this node from now on.
pub fn watch<S: Storage, K: Keys, C: Suite>(node: &mut Node<S, K, C>, plan: Plan) -> Report {
    let report = Report::new(plan);
    report.also(node);
    report
}

/// Watches every node that this process builds with this identity from now on. Use this to cover
/// restarts, or if the driver does not expose its node.
#[must_use]
pub fn expect(identity: &PublicKey, plan: Plan) -> Report {
    let report = Report::new(plan);
    report.also_expect(identity);
    report
}

static EXPECTED: Mutex<BTreeMap<PublicKey, Report>> = Mutex::new(BTreeMap::new());

/// The kit's hook inside a node.
pub(crate) struct Slot {
    /// A fingerprint of the node's seed.
    print: u64,
    durable: bool,
    started: Instant,
    watch: Option<(PublicKey, Report)>,
}

impl fmt::Debug for Slot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Slot").field(&self.watch.is_some()).finish()
    }
}

/// A clone of a node has no driver, so it is not watched.
impl Clone for Slot {
    fn clone(&self) -> Self {
        Self {
            watch: None,
            ..*self
        }
    }
}

impl Slot {
    pub(crate) fn new(public: &PublicKey, seed: &Seed, durable: bool, now: Instant) -> Self {
        let mut slot = Self {
            print: seed.print(),
            durable,
            started: now,
            watch: None,
        };
        let expected = EXPECTED.lock().unwrap_or_else(PoisonError::into_inner);
        let report = expected.get(public).cloned();
        drop(expected);
        if let Some(report) = report {
            slot.attach(*public, report);
        }
        slot
    }

    fn attach(&mut self, public: PublicKey, report: Report) {
        report
            .lock()
            .start(public, self.print, self.durable, self.started);
        self.watch = Some((public, report));
    }

    /// Called before an input. Returns a verdict if the node should skip the input.
    #[inline]
    pub(crate) fn enter(&self, now: Instant, input: &Input<'_>) -> Option<Verdict> {
        let (public, report) = self.watch.as_ref()?;
        report.lock().enter(public, now, input)
    }

    /// Called after an input.
    #[inline]
    pub(crate) fn left(&self, verdict: Verdict, deadline: Option<Deadline>, waits: bool) {
        if let Some((public, report)) = &self.watch {
            report.lock().left(public, verdict, deadline, waits);
        }
    }

    /// The Dial to inject now, if any: its peer, and the length of the candidate list written to
    /// `buf`.
    #[inline]
    pub(crate) fn dial(&self, buf: &mut [u8]) -> Option<(PublicKey, usize)> {
        let (public, report) = self.watch.as_ref()?;
        report.lock().dial(public, buf)
    }

    pub(crate) fn short(&self) {
        if let Some((public, report)) = &self.watch {
            report.lock().short(public);
        }
    }

    #[inline]
    pub(crate) fn polled(&self, output: Option<&Output<'_>>, waits: bool) {
        if let Some((public, report)) = &self.watch {
            report.lock().polled(public, output, waits);
        }
    }

    /// The deadline to report to the driver.
    #[inline]
    pub(crate) fn told(&self, deadline: Option<Deadline>) -> Option<Deadline> {
        match &self.watch {
            Some((public, report)) => report.lock().told(public, deadline),
            None => deadline,
        }
    }
}
