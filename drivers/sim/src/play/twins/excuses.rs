//! Why twins may differ. Each reason is a cell of the table of kinds, or a rule of the specification.

use tom_engine::kinds::{Cell, Kind, Promise};

use super::record::{Fact, Record, What};
use crate::play::{SETTLING, TURN};
use crate::scenario::{Action, Plan};
use crate::sim::Sim;
use crate::time::{Span, Time};

const LIFE: Span = Span::from_secs(24 * 3_600);
/// Among more nodes than this, held mail and recalls may take so long. Spec: recovery.
const VILLAGE: u32 = 6;
const TWO_ROUNDS: Span = Span::from_secs(30 * 60);

pub(super) struct Excuses<'a> {
    /// The second play, and its end.
    plan: &'a Plan,
    sim: &'a Sim,
    records: [&'a Record; 2],
}

impl<'a> Excuses<'a> {
    pub(super) const fn new(plan: &'a Plan, sim: &'a Sim, records: [&'a Record; 2]) -> Self {
        Self { plan, sim, records }
    }

    pub(super) fn cover(&self, fact: &Fact) -> bool {
        let either_declines =
            |promise| self.declines(fact.from, promise) || self.declines(fact.to, promise);
        match fact.what {
            What::Refusal | What::Contact => false,
            What::Message => {
                self.is_unwanted(fact) || self.may_miss_mail(fact) || self.may_miss_recall(fact)
            }
            What::Disorder => either_declines(Promise::Order) || !self.is_order_known(fact),
            What::Post => {
                either_declines(Promise::Groups)
                    || self.is_either_removed(fact)
                    || self.is_any_block_near(fact)
                    || self.may_miss_mail(fact)
            }
            What::Publication => either_declines(Promise::Topics) || self.is_any_block_near(fact),
            What::Reply => either_declines(Promise::Calls) || self.is_unwanted(fact),
            What::File => {
                either_declines(Promise::Files) || self.is_unwanted(fact) || !self.have_met(fact)
            }
            What::Block => self.declines(fact.from, Promise::Blocks),
        }
    }

    /// Whether a node does in either play.
    fn declines(&self, node: u32, promise: Promise) -> bool {
        let mut kinds = self.records.iter().flat_map(|it| &it.kinds[node as usize]);
        kinds.any(|kind| kind.cell(promise) != Cell::Kept)
    }

    /// The times of the events that pass a test.
    fn times_of(&self, is_it: impl Fn(Action) -> bool) -> impl Iterator<Item = Time> {
        let events = self.plan.events.iter();
        events
            .filter(move |it| is_it(it.action))
            .map(|it| Time(it.at.0))
    }

    /// Whether the two ends were online together for long enough, while the sender had what it had begun.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others lose nothing")]
    fn have_met(&self, fact: &Fact) -> bool {
        let is_end = |action| match action {
            Action::RollBack { node, .. } => node == fact.from,
            Action::Stop { node } | Action::Crash { node } => {
                node == fact.from && self.forgets(node)
            }
            _ => false,
        };
        let lost = self.times_of(is_end).find(|at| *at >= fact.begun);
        let until = fact.begun.plus(LIFE).min(lost.unwrap_or(Time::NEVER));
        let [from, to] = [fact.from, fact.to].map(|node| &self.sim.host(node).uptime);
        from.longest_with(to, fact.begun, until) >= Span(SETTLING.0 + TURN.0)
    }

    fn may_miss_mail(&self, fact: &Fact) -> bool {
        let Fact {
            begun, from, to, ..
        } = *fact;
        let has_moved = [from, to]
            .iter()
            .any(|end| self.sim.host(*end).disk.replaced_at.is_some());
        let uptime = &self.sim.host(to).uptime;
        let has_had_time = self.sim.node_count() <= VILLAGE
            || uptime.longest_with(uptime, begun, begun.plus(LIFE)) >= TWO_ROUNDS;
        let is_held = !self.declines(from, Promise::MailFromIt)
            && !self.declines(to, Promise::MailForIt)
            && (!has_moved || self.must_heal_alike(fact))
            && has_had_time;
        !is_held && !self.have_met(fact)
    }

    /// After a move, mail may be unreadable in two turns. Other kinds may use fewer or more of them, and further runs
    /// may save one. But no run may undo what has healed. Spec LET-6, DRV-43.
    fn must_heal_alike(&self, fact: &Fact) -> bool {
        let [first, second] = self.records;
        let heals_alike = |node: u32| {
            let index = node as usize;
            first.kinds[index] == second.kinds[index] && !self.declines(node, Promise::Healing)
        };
        first.facts.contains(fact) && heals_alike(fact.from) && heals_alike(fact.to)
    }

    /// A recall names its sender's last message.
    fn is_recalled(&self, fact: &Fact) -> bool {
        let is_recall = |action| {
            matches!(action, Action::Ask { node, request, .. }
                if node == fact.from && request.as_str() == "recall")
        };
        let is_send = |action| matches!(action, Action::Send { from, .. } if from == fact.from);
        let next_send = self.times_of(is_send).find(|at| *at > fact.begun);
        let period = fact.begun..next_send.unwrap_or(Time::NEVER);
        self.times_of(is_recall).any(|at| period.contains(&at))
    }

    fn may_miss_recall(&self, fact: &Fact) -> bool {
        self.is_recalled(fact)
            && (self.sim.node_count() > VILLAGE
                || self.forgets(fact.from)
                || self.declines(fact.from, Promise::Recall)
                || self.declines(fact.to, Promise::Recall))
    }

    /// It is not after a recall, nor where an end has lost its records. Spec ORD-6.
    fn is_order_known(&self, fact: &Fact) -> bool {
        let has_lost_records = |node| self.sim.host(node).disk.lost_at >= Some(fact.begun);
        !self.is_recalled(fact) && !has_lost_records(fact.from) && !has_lost_records(fact.to)
    }

    /// Nothing is promised for what was only in the memory of a run that has ended. Spec: recovery.
    fn forgets(&self, node: u32) -> bool {
        let mut plays = self.records.iter();
        plays.any(|it| it.kinds[node as usize].contains(&Kind::WithoutStore))
    }

    /// Nothing is promised where either user has blocked the other. What a block keeps out is judged in each play.
    /// Spec: recovery.
    fn is_unwanted(&self, fact: &Fact) -> bool {
        self.blocks(fact.from, fact.to, fact.begun) || self.blocks(fact.to, fact.from, fact.begun)
    }

    /// A post that is under way when its author or its reader is removed may or may not arrive. Spec GRP-16, GRP-17.
    fn is_either_removed(&self, fact: &Fact) -> bool {
        let is_removal = |action| matches!(action, Action::Remove { member, .. } if [fact.from, fact.to].contains(&member));
        let period = fact.begun..fact.begun.plus(LIFE);
        self.times_of(is_removal).any(|at| period.contains(&at))
    }

    /// Posts and publications pass through other members. Spec: recovery.
    fn is_any_block_near(&self, fact: &Fact) -> bool {
        let mut others = 0..self.sim.node_count();
        others.any(|other| {
            let with =
                |end| self.blocks(end, other, fact.begun) || self.blocks(other, end, fact.begun);
            with(fact.from) || with(fact.to)
        })
    }

    /// Whether it does at any time from then on.
    fn blocks(&self, node: u32, peer: u32, since: Time) -> bool {
        let blocked = self
            .times_of(|it| it == Action::Block { node, peer })
            .last();
        let mut unblocks = self.times_of(|it| it == Action::Unblock { node, peer });
        blocked.is_some_and(|blocked| !unblocks.any(|at| (blocked..since).contains(&at)))
    }
}
