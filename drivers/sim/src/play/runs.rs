//! What kind of node each has been in each of its runs, and when its clock was wrong.

use std::collections::BTreeMap;
use std::ops::Range;

use tom_engine::kinds::Kind;

use crate::sim::Machine;
use crate::time::Time;

/// The time from a node's start to its stop.
pub(super) struct NodeRun {
    pub(super) from: Time,
    /// [`Time::NEVER`] while it lasts.
    pub(super) until: Time,
    pub(super) kinds: Vec<Kind>,
    pub(super) is_hybrid: bool,
    pub(super) lists_contacts: bool,
    pub(super) ending: Ending,
}

/// What was noticed when a run ended.
#[derive(Clone, Copy, Default)]
pub(super) struct Ending {
    pub(super) has_lost_writes: bool,
    /// It has had little room left for the mail of others.
    pub(super) was_crowded: bool,
}

impl NodeRun {
    pub(super) fn is(&self, kind: Kind) -> bool {
        self.kinds.contains(&kind)
    }
}

#[derive(Default)]
pub(super) struct Runs {
    /// By node, oldest first.
    all: BTreeMap<u32, Vec<NodeRun>>,
    wrong_clocks: BTreeMap<u32, Vec<Range<Time>>>,
}

impl Runs {
    pub(super) fn begin(&mut self, now: Time, node: u32, machine: &Machine) {
        self.all.entry(node).or_default().push(NodeRun {
            from: now,
            until: Time::NEVER,
            kinds: machine.kinds(),
            is_hybrid: machine.setup.settings.hybrid.is_some(),
            lists_contacts: machine.setup.config.ports,
            ending: Ending::default(),
        });
    }

    pub(super) fn end(&mut self, now: Time, node: u32, ending: Ending) {
        if let Some(run) = self.all.entry(node).or_default().last_mut() {
            run.until = now;
            run.ending = ending;
        }
    }

    pub(super) fn note_wrong_clock(&mut self, node: u32, period: Range<Time>) {
        self.wrong_clocks.entry(node).or_default().push(period);
    }

    /// The runs that have lasted until then or longer, newest first. The last run of a node that is down counts too,
    /// since others still take the node for what it was.
    pub(super) fn since(&self, node: u32, since: Time) -> impl Iterator<Item = &NodeRun> {
        let newest_first = self.all.get(&node).into_iter().flatten().rev().enumerate();
        let recent = newest_first.take_while(move |(age, run)| *age == 0 || run.until >= since);
        recent.map(|(_, run)| run)
    }

    /// The last run that had begun by then.
    pub(super) fn at(&self, node: u32, at: Time) -> Option<&NodeRun> {
        self.all.get(&node)?.iter().rfind(|run| run.from <= at)
    }

    pub(super) fn last(&self, node: u32) -> Option<&NodeRun> {
        self.all.get(&node)?.last()
    }

    fn wrong_clocks_of(&self, node: u32) -> impl Iterator<Item = &Range<Time>> {
        self.wrong_clocks.get(&node).into_iter().flatten()
    }

    /// When a node's clock was first wrong, or [`Time::NEVER`].
    pub(super) fn first_wrong_clock(&self, node: u32) -> Time {
        let starts = self.wrong_clocks_of(node).map(|wrong| wrong.start);
        starts.min().unwrap_or(Time::NEVER)
    }

    /// Whether what a node has signed or sent at that time has a wrong date. Nothing is promised for it. Spec: recovery.
    pub(super) fn is_misdated(&self, node: u32, at: Time) -> bool {
        let mut periods = self.wrong_clocks_of(node);
        periods.any(|wrong| wrong.start <= at && at <= wrong.end)
    }

    /// Whether a node has run with a wrong clock since then, and so has dated its unsettled messages anew. Spec CON-16,
    /// CON-24.
    pub(super) fn has_redated(&self, node: u32, since: Time) -> bool {
        let mut periods = self.wrong_clocks_of(node).filter(|it| it.end >= since);
        periods.any(|wrong| {
            let mut runs = self.since(node, since);
            runs.any(|run| run.from <= wrong.end && run.until >= wrong.start)
        })
    }
}
