//! Plays twins, and compares what has come of the two plays.
//!
//! Each play has the hunt's usual judges too, since a fault that both share makes no difference.

mod excuses;
mod record;

use std::borrow::Cow;

use super::scene::scene;
use super::{Played, Player, Run};
use crate::check::Invariant;
use crate::draw::mix;
use crate::run::{Progress, QueueKind, Verdict};
use crate::scenario::Play;
use crate::trace::Trace;
use excuses::Excuses;
use record::{Fact, Record};

fn chosen_play(run: &Run) -> Option<Play> {
    run.plan.hunt.as_ref()?.play
}

pub(super) fn are_compared(run: &Run) -> bool {
    run.plan.has_twins() && chosen_play(run).is_none()
}

/// The run that traces and steps show: of twins the second play, unless their file chooses the first.
pub(super) fn shown_play(run: &Run) -> Cow<'_, Run> {
    if !run.plan.has_twins() {
        return Cow::Borrowed(run);
    }
    Cow::Owned(of_play(run, chosen_play(run).unwrap_or(Play::Second)))
}

fn of_play(twins: &Run, play: Play) -> Run {
    let mut run = twins.clone();
    run.plan = twins.plan.of_play(play);
    if play == Play::Second && run.plan.hunt.as_ref().is_some_and(|it| it.other_keys) {
        run.setup.seed = mix(run.setup.seed);
    }
    run
}

/// Returns the second play, unless the first has failed by itself.
pub(super) fn play(
    twins: &Run,
    queue: QueueKind,
    trace: Option<Trace>,
    progress: Progress<'_>,
) -> Played {
    let first_run = of_play(twins, Play::First);
    let mut record = Record::default();
    let keep = |player: &mut Player| record = Record::of(player);
    let first = first_run.play_once(queue, None, &|_| {}, keep);
    if first.outcome.verdict != Verdict::Passed {
        return match trace {
            Some(_) => first_run.play_once(queue, trace, progress, |_| ()),
            None => first,
        };
    }
    let first = first.outcome;
    let mut second = twins.play_once(queue, trace, progress, |player| compare(&record, player));
    let outcome = &mut second.outcome;
    outcome.seed = first.seed;
    outcome.cpu_s += first.cpu_s;
    for (situation, times) in first.situations {
        *outcome.situations.entry(situation).or_default() += times;
    }
    second
}

fn compare(first: &Record, player: &mut Player) {
    let second = Record::of(player);
    let excuses = Excuses::new(&player.run.plan, &player.sim, [first, &second]);
    let facts = first.facts.union(&second.facts);
    let (excused, compared): (Vec<&Fact>, Vec<&Fact>) = facts.partition(|fact| excuses.cover(fact));
    let tap = &mut player.sim.tap;
    tap.count("twins", "compared", compared.len() as u64);
    tap.count("twins", "excused", excused.len() as u64);
    for fact in compared {
        let play = match (first.facts.contains(fact), second.facts.contains(fact)) {
            (true, false) => "first",
            (false, true) => "second",
            _ => continue,
        };
        let Fact {
            begun,
            from,
            to,
            what,
        } = *fact;
        let what = format!(
            "{} only in the {play} play: from node {from} to node {to}, begun at {begun} s",
            what.text()
        );
        scene!(player).check_between(from, &[to], Err((Invariant::Converges, what)));
    }
}
