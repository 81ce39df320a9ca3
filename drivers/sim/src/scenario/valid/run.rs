//! Refuses a valid scenario whose run would not do what the file says, and could pass all the same.
//!
//! `tom-sim explain` still prints such a scenario.

use std::collections::BTreeSet;

use super::{Check, Finding, ensure};
use crate::draw::Chance;
use crate::scenario::error::Bad;
use crate::scenario::model::{Assert, Churn, Fault, Loss, Pattern, Pick, Scenario, Traffic};
use crate::scenario::names::{Scope, scope};
use crate::scenario::traffic::MAX_SIZE;
use crate::scenario::units::show_span;
use crate::scenario::{Action, Deed, Plan, Schedule};
use crate::time::{Span, Time};
use crate::world::size;

/// `is_written` says whether the file has the key at a path, rather than its default.
pub(in crate::scenario) fn check(
    plan: &Plan,
    schedule: &Schedule,
    is_written: &dyn Fn(&str) -> bool,
) -> Check {
    let scenario = &plan.scenario;
    let mut senders = vec![BTreeSet::new(); scenario.traffic.len()];
    for external in &schedule.externals {
        if let Deed::Send { from, traffic, .. } = external.deed {
            senders[usize::from(traffic)].insert(schedule.profiles[from as usize]);
        }
    }
    let is_silent = !has_send_events(plan) && senders.iter().all(BTreeSet::is_empty);
    for (index, (traffic, senders)) in scenario.traffic.iter().zip(&senders).enumerate() {
        let path = format!("traffic[{index}]");
        // One entry may be switched off beside others, as the baseline of a sweep.
        if senders.is_empty() && (is_silent || !is_switched_off(traffic)) {
            return Err(draws_nothing(path, traffic));
        }
        listed_messages(scenario, &path, traffic)?;
        sendable(scenario, &path, traffic, senders)?;
    }
    for (index, assert) in scenario.assert.iter().enumerate() {
        measurable(plan, &format!("assert[{index}]"), assert)?;
    }
    bursts(scenario)?;
    disturbances(scenario, is_written)
}

/// A path has one model of its good and bad spells at a time.
fn bursts(scenario: &Scenario) -> Check {
    let mut earlier: Vec<(Time, Time)> = Vec::new();
    for (index, fault) in scenario.fault.iter().enumerate() {
        if let Fault::Weather {
            at,
            lasts,
            loss: Loss::Burst { .. },
        } = fault
        {
            let (begin, end) = (Time(at.0), Time(at.0).plus(*lasts));
            ensure(
                earlier
                    .iter()
                    .all(|(from, until)| *until <= begin || end <= *from),
                format!("fault[{index}]"),
                "this weather overlaps another, and both have bursts",
                "let one end first, or give one a steady loss",
            )?;
            earlier.push((begin, end));
        }
    }
    Ok(())
}

fn has_send_events(plan: &Plan) -> bool {
    let mut actions = plan.events.iter().map(|event| event.action);
    actions.any(|action| matches!(action, Action::Send { .. }))
}

fn is_switched_off(traffic: &Traffic) -> bool {
    match traffic.pattern {
        Pattern::Conversations { pairs, per_hour } => pairs == 0 || per_hour == 0.0,
        Pattern::Uniform { per_hour }
        | Pattern::Friends { per_hour, .. }
        | Pattern::Broadcast { per_hour, .. } => per_hour == 0.0,
        Pattern::List(_) | Pattern::Trace { .. } => false,
    }
}

fn draws_nothing(path: String, traffic: &Traffic) -> Finding {
    let bad = match &traffic.pattern {
        Pattern::Trace { file, .. } => Bad::new(
            format!("no message of `{file}` comes before the end of this traffic"),
            "check its times, raise `speedup`, or lengthen the run",
        ),
        Pattern::List(_) => Bad::new(
            "this traffic has no message between `from` and `until`",
            "add one, or leave the table out",
        ),
        Pattern::Uniform { .. }
        | Pattern::Conversations { .. }
        | Pattern::Friends { .. }
        | Pattern::Broadcast { .. } => Bad::new(
            "this traffic draws no message",
            "raise `per_hour`, give it more time, or leave the table out",
        ),
    };
    (path, bad)
}

fn listed_messages(scenario: &Scenario, path: &str, traffic: &Traffic) -> Check {
    let Pattern::List(messages) = &traffic.pattern else {
        return Ok(());
    };
    let until = traffic.until.unwrap_or(scenario.scenario.duration);
    for (index, (at, ..)) in messages.iter().enumerate() {
        ensure(
            (traffic.from..until).contains(at),
            format!("{path}.messages[{index}]"),
            format!("{} is not between `from` and `until`", show_span(*at)),
            "move the message, or leave those keys out",
        )?;
    }
    Ok(())
}

/// The tail of a distribution of sizes may be too long. Those messages are refused in the run, and rates count them.
fn sendable(scenario: &Scenario, path: &str, traffic: &Traffic, senders: &BTreeSet<u16>) -> Check {
    let profiles = scenario.profiles();
    let median = traffic.size.quantile(0.5).floor();
    ensure(
        median <= MAX_SIZE,
        format!("{path}.size"),
        format!("a message of {median} bytes is too long for [[traffic]]"),
        format!("write at most {MAX_SIZE}B"),
    )?;
    for sender in senders {
        let profile = &profiles[usize::from(*sender)];
        let max_size = size::max_payload(profile);
        ensure(
            median <= max_size as f64,
            format!("{path}.size"),
            format!(
                "nodes of class `{}` refuse a message of {median} bytes as too long",
                profile.class
            ),
            format!("write at most {max_size}B, or give their [[profile]] size = \"phone\""),
        )?;
        let max_lifetime = size::settings(profile, None).max_lifetime().as_secs();
        ensure(
            traffic.lifetime.unwrap_or_default().as_secs() <= max_lifetime,
            format!("{path}.lifetime"),
            "nodes refuse this lifetime, since they allow for wrong clocks",
            format!(
                "write at most {}, or leave it out for the longest",
                show_span(Span::from_secs(max_lifetime))
            ),
        )?;
    }
    Ok(())
}

fn measurable(plan: &Plan, path: &str, assert: &Assert) -> Check {
    let Assert::Metric {
        metric,
        class,
        window,
        ..
    } = assert
    else {
        return Ok(());
    };
    let scenario = &plan.scenario;
    let scope = scope(metric, plan.engine.is_some());
    ensure(
        class.is_none() || scope == Scope::ChosenMessages,
        format!("{path}.class"),
        format!("{metric} is not measured by class"),
        "leave `class` out",
    )?;
    ensure(
        window.is_none() || matches!(scope, Scope::ChosenMessages | Scope::Window),
        format!("{path}.window"),
        format!("{metric} is not measured in a window"),
        "leave `window` out",
    )?;
    let (begin, end) = match scope {
        Scope::ChosenMessages => crate::check::window_of(scenario, *window),
        Scope::AllMessages => (Time::ZERO, Time::NEVER),
        Scope::Window | Scope::Run => return Ok(()),
    };
    let is_counted = |traffic: &Traffic| {
        class.as_ref().is_none_or(|class| *class == traffic.class)
            && !is_switched_off(traffic)
            && traffic.from.0 < end.0
            && traffic.until.is_none_or(|until| until.0 > begin.0)
    };
    let (problem, remedy) = match scenario.traffic.is_empty() {
        true => ("nothing is sent".to_owned(), "add [[traffic]]"),
        false => (
            format!("it counts from {begin} s on, and its traffic lies outside"),
            "move the traffic, the window or the warm-up",
        ),
    };
    ensure(
        has_send_events(plan) || scenario.traffic.iter().any(is_counted),
        path,
        format!("{metric} has no message to measure: {problem}"),
        remedy,
    )
}

/// Adversaries, faults and churn have to strike somebody, unless their fraction is written as 0.
fn disturbances(scenario: &Scenario, is_written: &dyn Fn(&str) -> bool) -> Check {
    let nodes = f64::from(scenario.topology.nodes);
    let strikes = |path: &str, fraction: Chance, pick: &Pick| {
        let key = format!("{path}.fraction");
        let is_baseline = fraction == Chance::NEVER && is_written(&key);
        let is_listed = matches!(pick, Pick::Nodes(listed) if !listed.is_empty());
        ensure(
            is_baseline || is_listed || libm::round(fraction.as_unit() * nodes) > 0.0,
            key,
            format!("{path} affects none of the {nodes} nodes"),
            "write a `fraction` that is at least one node, or 0 for nobody",
        )
    };
    for (index, adversary) in scenario.adversary.iter().enumerate() {
        let path = format!("adversary[{index}]");
        strikes(&path, adversary.fraction, &adversary.pick)?;
        super::events::in_safety(scenario, &format!("{path}.from"), adversary.from)?;
    }
    for (index, churn) in scenario.churn.iter().enumerate() {
        let path = format!("churn[{index}]");
        match churn {
            Churn::Mass { fraction, pick, .. } => strikes(&path, *fraction, pick)?,
            Churn::FlashCrowd { fraction, .. } => strikes(&path, *fraction, &Pick::Uniform)?,
            Churn::Sessions { .. } | Churn::Daily { .. } | Churn::Trace { .. } => {}
        }
    }
    for (index, fault) in scenario.fault.iter().enumerate() {
        let path = format!("fault[{index}]");
        match fault {
            Fault::ClockStep { fraction, .. }
            | Fault::Suspend { fraction, .. }
            | Fault::Disk { fraction, .. } => strikes(&path, *fraction, &Pick::Uniform)?,
            Fault::Links { .. }
            | Fault::Partition { .. }
            | Fault::Weather { .. }
            | Fault::Mtu { .. } => {}
        }
    }
    Ok(())
}
