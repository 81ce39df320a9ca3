//! What a run leaves out of its scenario. That may be meant, as with the first hour of a long trace.

use std::collections::BTreeSet;

use super::model::{Churn, Fault, Latency, Loss, Pattern, Pick, Shape, Traffic};
use super::{Deed, Files, Plan, Scenario, Schedule, Write};
use crate::draw::Chance;
use crate::time::Span;

/// The schedule has been drawn from these files, so they can be read.
pub(crate) fn warnings(plan: &Plan, schedule: &Schedule, files: &Files) -> Vec<String> {
    let scenario = &plan.scenario;
    let end = scenario.scenario.duration;
    let mut warnings = Vec::new();
    for (index, profile) in (0..).zip(&scenario.profile) {
        if profile.share > 0.0 && !schedule.profiles.contains(&index) {
            let class = &profile.class;
            warnings.push(format!("the share of `{class}` is less than one node"));
        }
    }
    for traffic in &scenario.traffic {
        if let Pattern::Trace { file, speedup } = &traffic.pattern
            && let Ok(writes) = files.writes(file)
        {
            let times = writes.iter().map(|write| time_of(write, traffic, *speedup));
            warnings.extend(late_rows(file, times, traffic.until.unwrap_or(end)));
            warnings.extend(changed_people(file, &writes, scenario.topology.nodes));
        }
    }
    for churn in &scenario.churn {
        if let Churn::Trace { file } = churn
            && let Ok(changes) = files.up_downs(file)
        {
            let calm = scenario.scenario.faults_until.unwrap_or(end);
            warnings.extend(late_rows(
                file,
                changes.iter().map(|change| change.at),
                calm,
            ));
        }
    }
    if let Shape::Contacts { file } = &scenario.topology.shape
        && let Ok(contacts) = files.contacts(file)
    {
        let meetings = contacts.iter().filter(|contact| contact.up);
        warnings.extend(late_rows(file, meetings.map(|meeting| meeting.at), end));
    }
    if let Latency::Coordinates { file } = &scenario.topology.latency
        && let Ok(points) = files.points(file)
    {
        let profiles = scenario.profiles();
        let has_radio = |profile| scenario.radio_of(profile).is_some();
        if scenario.places_radios() && points.len() < scenario.topology.nodes as usize {
            let count = points.len();
            warnings.push(format!(
                "`{file}` has coordinates for {count} radios, and the others stand at random"
            ));
        } else if !scenario.places_radios() && profiles.iter().any(has_radio) {
            warnings.push(format!("the coordinates of `{file}` place radios only with the transport `radio` and the shape `none` or `open`"));
        }
    }
    for (index, fault) in scenario.fault.iter().enumerate() {
        if let Some(why) = why_idle(scenario, schedule, index, fault) {
            warnings.push(format!("fault[{index}] does nothing: {why}"));
        }
    }
    warnings.extend(small_classes(scenario, schedule));
    warnings.extend(double_adversaries(schedule));
    for (index, event) in plan.events.iter().enumerate() {
        let apart = event.apart.unwrap_or(Span::from_secs(1));
        let repeats = u64::from(event.times.unwrap_or(1).saturating_sub(1));
        if event.at.0.saturating_add(apart.0.saturating_mul(repeats)) >= end.0 {
            warnings.push(format!("event[{index}] repeats beyond the end of the run"));
        }
    }
    warnings
}

/// Why a fault has no effect, if so.
fn why_idle(
    scenario: &Scenario,
    schedule: &Schedule,
    index: usize,
    fault: &Fault,
) -> Option<&'static str> {
    let nodes = scenario.topology.nodes as usize;
    match fault {
        Fault::Links { .. } => schedule
            .links
            .is_empty()
            .then_some("the shape has no links to break"),
        Fault::Partition { .. } => {
            let mut deeds = schedule.externals.iter().map(|external| &external.deed);
            let is_lopsided = deeds.any(|deed| {
                matches!(deed, Deed::Cut { cut, side, .. }
                    if *cut as usize == index && [0, nodes].contains(&side.len()))
            });
            is_lopsided.then_some("all nodes are on one side")
        }
        Fault::Weather { loss, .. } => {
            (*loss == Loss::Bernoulli(Chance::NEVER)).then_some("it has no `loss`")
        }
        Fault::Mtu { mtu, .. } => {
            let mut faults = scenario.fault.iter();
            let has_other =
                faults.any(|it| matches!(it, Fault::Mtu { mtu: other, .. } if other != mtu));
            (*mtu == scenario.topology.mtu && !has_other).then_some("paths have that `mtu` already")
        }
        Fault::ClockStep { .. } | Fault::Suspend { .. } | Fault::Disk { .. } => None,
    }
}

/// A share counts all nodes, so the class from which they are picked may have too few.
fn small_classes(scenario: &Scenario, schedule: &Schedule) -> Vec<String> {
    let mut picks = Vec::new();
    for (index, adversary) in scenario.adversary.iter().enumerate() {
        picks.push(("adversary", index, adversary.fraction, &adversary.pick));
    }
    for (index, churn) in scenario.churn.iter().enumerate() {
        if let Churn::Mass { fraction, pick, .. } = churn {
            picks.push(("churn", index, *fraction, pick));
        }
    }
    for (index, fault) in scenario.fault.iter().enumerate() {
        if let Fault::Partition { side, pick, .. } = fault {
            picks.push(("fault", index, *side, pick));
        }
    }
    let profiles = scenario.profiles();
    let mut warnings = Vec::new();
    for (table, index, share, pick) in picks {
        let Pick::Class(class) = pick else { continue };
        let wanted = libm::round(share.as_unit() * f64::from(scenario.topology.nodes)) as usize;
        let of_nodes = schedule.profiles.iter().map(|at| &profiles[*at as usize]);
        let size = of_nodes.filter(|profile| profile.class == *class).count();
        if wanted > size {
            warnings.push(format!(
                "{table}[{index}] asks for {wanted} nodes, as a share of all, but `{class}` has only {size}"
            ));
        }
    }
    warnings
}

/// A node has one behaviour at a time.
fn double_adversaries(schedule: &Schedule) -> Option<String> {
    let (mut adversaries, mut doubles) = (BTreeSet::new(), BTreeSet::new());
    for external in &schedule.externals {
        if let Deed::Turn { node, into } = external.deed {
            if into.is_none() {
                adversaries.remove(&node);
            } else if !adversaries.insert(node) {
                doubles.insert(node);
            }
        }
    }
    let count = doubles.len();
    (count > 0).then(|| {
        format!(
            "two adversaries overlap on {count} of the nodes, which meanwhile act as the later one"
        )
    })
}

/// People are mapped onto the nodes, and a node cannot write to itself.
fn changed_people(file: &str, writes: &[Write], nodes: u32) -> Option<String> {
    let people: BTreeSet<u32> = writes
        .iter()
        .flat_map(|write| [write.from, write.to])
        .collect();
    let used: BTreeSet<u32> = people.iter().map(|person| person % nodes).collect();
    if used.len() < people.len() {
        let (people, used) = (people.len(), used.len());
        return Some(format!(
            "the {people} people of `{file}` share {used} nodes"
        ));
    }
    let to_self = writes.iter().filter(|write| write.from == write.to).count();
    (to_self > 0).then(|| {
        format!("{to_self} messages of `{file}` are to their sender, and go to the next node")
    })
}

fn time_of(write: &Write, traffic: &Traffic, speedup: f64) -> Span {
    let after = super::dist::span_of_seconds(write.at_s / speedup);
    Span(traffic.from.0.saturating_add(after.0))
}

fn late_rows(file: &str, times: impl Iterator<Item = Span>, end: Span) -> Option<String> {
    let late = times.filter(|at| *at >= end).count();
    let end = super::units::show_span(end);
    (late > 0).then(|| format!("{late} rows of `{file}` come after {end}, and are left out"))
}
