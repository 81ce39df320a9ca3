//! Validates `[engine]`, `[hybrid]`, `[[event]]` and `[[path]]`. What a run would ignore is an error.

use std::ops::RangeInclusive;

use tom_core::error::TableName;

use super::{Check, carrier, ensure, events, in_range, twins};
use crate::scenario::error::Bad;
use crate::scenario::model::{Assert, Fault, Pick, Shape, SuiteKind, Transport};
use crate::scenario::names::{Invariant, Metric, READ, is_of_account, sampled};
use crate::scenario::{
    Action, CapacityModel, Event, FAULTS, Fleet, HUNT_NODES, HuntOptions, HybridOptions, NodeEntry,
    Plan, Scenario,
};
use crate::sim::{INVARIANTS, MAX_NODES, METRICS, Release};
use crate::time::Span;

const MAX_TIMES: u32 = 1_000_000;
/// In bits per second. A drawn trace is held in memory, and a slower one would be mostly gaps.
const MOBILE_SPEEDS: RangeInclusive<u64> = 10_000..=1_000_000_000;
const MAX_QUEUE_PACKETS: u32 = 1_000_000;

/// Checks a whole plan.
pub(in crate::scenario) fn check(plan: &Plan) -> Check {
    super::check(&plan.scenario)?;
    if let Some(bandwidth) = plan.engine.and_then(|engine| engine.relay_bandwidth) {
        super::bandwidth("engine.relay_bandwidth", &bandwidth)?;
    }
    if plan.engine.is_some() {
        engines(&plan.scenario)?;
    }
    if plan.engine.is_some_and(|it| it.records_of.is_some()) {
        ensure(
            plan.scenario.topology.nodes >= Release::NODES,
            "engine.records_of",
            format!("the records are of {} nodes", Release::NODES),
            "raise `topology.nodes`",
        )?;
    }
    for (index, assert) in plan.scenario.assert.iter().enumerate() {
        let needs_engines =
            matches!(assert, Assert::Metric { metric, .. } if sampled(metric).is_some());
        let needs_wiretap =
            matches!(assert, Assert::Metric { metric, .. } if READ.contains(&metric.as_str()));
        ensure(
            plan.hybrid.is_some() || !needs_wiretap,
            format!("assert[{index}]"),
            "this metric needs the wiretap",
            "add the table [hybrid]",
        )?;
        ensure(
            plan.engine.is_some() || !needs_engines,
            format!("assert[{index}]"),
            "this metric needs whole engines",
            "add the table [engine]",
        )?;
    }
    for (index, event) in plan.events.iter().enumerate() {
        self::event(plan, &format!("event[{index}]"), event)?;
    }
    for index in 0..plan.nodes.len() {
        node_entry(plan, index)?;
    }
    for index in 0..plan.paths.len() {
        path_entry(plan, index)?;
    }
    for index in 0..plan.carriers.len() {
        carrier::check(plan, index)?;
    }
    for index in 0..plan.sessions.len() {
        sessions(plan, index)?;
    }
    if let Some(options) = &plan.hybrid {
        hybrid(plan, options)?;
    }
    if let Some(options) = &plan.hunt {
        let has_board = plan.engine.is_some_and(|it| it.board.is_some());
        hunt(
            &plan.scenario,
            options,
            has_board && !plan.events.is_empty(),
        )?;
    }
    twins::check(plan)
}

/// `may_lack_seeds`: a drawn story of homes has the board in their place.
fn hunt(scenario: &Scenario, options: &HuntOptions, may_lack_seeds: bool) -> Check {
    ensure(
        scenario.runs_native_nodes() && (scenario.seeds() > 0 || may_lack_seeds),
        "hunt",
        "a hunt needs native nodes that know seed nodes",
        "write `schema = 3`, and no shape",
    )?;
    in_range("topology.nodes", scenario.topology.nodes, HUNT_NODES)?;
    for (table, is_empty) in [
        ("churn", scenario.churn.is_empty()),
        ("fault", scenario.fault.is_empty()),
        ("traffic", scenario.traffic.is_empty()),
        ("adversary", scenario.adversary.is_empty()),
    ] {
        ensure(is_empty, table, "a hunt draws its own", "leave it out")?;
    }
    for (index, known) in options.known.iter().enumerate() {
        if let Some(kind) = known.after.iter().find(|it| !FAULTS.contains(&it.as_str())) {
            let path = format!("hunt.known[{index}].after");
            return Err((path, Bad::unknown("fault", kind, &FAULTS)));
        }
        let kinds = tom_engine::kinds::Kind::ALL.map(crate::scenario::kind_name);
        if let Some(kind) = known.kinds.iter().find(|it| !kinds.contains(it)) {
            let path = format!("hunt.known[{index}].kinds");
            let kinds = kinds.each_ref().map(String::as_str);
            return Err((path, Bad::unknown("kind of node", kind, &kinds)));
        }
        let tables: Vec<_> = TableName::ALL.iter().map(|it| it.name()).collect();
        if let Some(name) = known.full.as_deref().filter(|it| !tables.contains(it)) {
            let path = format!("hunt.known[{index}].full");
            return Err((path, Bad::unknown("table", name, &tables)));
        }
    }
    Ok(())
}

pub(in crate::scenario) fn fleet(plan: &Plan, fleet: &Fleet) -> Check {
    let scenario = &plan.scenario;
    ensure(
        plan.engine.is_none() && scenario.topology.transport != Transport::Radio,
        "fleet",
        "[fleet] is for bare cores around a gateway",
        "leave out [engine], `schema` and `transport`",
    )?;
    let sensors = fleet.sensors(scenario).len() as u64;
    ensure(
        sensors > 0,
        "topology.nodes",
        "the gateway and the repeaters leave no node for a sensor",
        "raise it",
    )?;
    let turns = scenario.scenario.duration.0 / fleet.every.0.max(1);
    ensure(
        fleet.every >= Span::from_secs(1)
            && turns >= 2
            && turns.saturating_mul(sensors) <= MAX_TIMES.into(),
        "fleet.every",
        "readings must be a second or more apart, at most half the run, and at most a million",
        "change it, or `scenario.duration`",
    )?;
    ensure(
        fleet.commands_at < Some(scenario.scenario.duration),
        "fleet.commands_at",
        "the run has ended by then",
        "write an earlier time",
    )?;
    ensure(
        (6..=1_000).contains(&fleet.preamble),
        "fleet.preamble",
        "this is out of range",
        "write 6 to 1000",
    )?;
    let figures = [
        fleet.battery_mah,
        fleet.send_ma,
        fleet.listen_ma,
        fleet.sleep_ma,
    ];
    ensure(
        figures.iter().all(|it| it.is_finite() && *it > 0.0),
        "fleet",
        "the battery's capacity and the currents must be positive",
        "take them from the data sheets",
    )
}

fn hybrid(plan: &Plan, options: &HybridOptions) -> Check {
    ensure(
        plan.engine.is_none(),
        "hybrid",
        "[hybrid] is for bare cores, and whole engines prefer hybrid encryption anyway",
        "leave it out",
    )?;
    let profiles = plan.scenario.profiles();
    for class in &options.classical {
        ensure(
            profiles.iter().any(|profile| profile.class == *class),
            "hybrid.classical",
            format!("no profile has the class `{class}`"),
            "name the `class` of a [[profile]]",
        )?;
    }
    Ok(())
}

fn sessions(plan: &Plan, index: usize) -> Check {
    let entry = &plan.sessions[index];
    let key = |key: &str| format!("sessions[{index}].{key}");
    let path = format!("sessions[{index}]");
    ensure(
        plan.engine.is_some(),
        &path,
        "[[sessions]] needs whole engines",
        "write `schema = 3`, or use [[churn]]",
    )?;
    ensure(
        plan.hunt.is_none(),
        path,
        "a hunt draws its own",
        "leave it out",
    )?;
    ensure(
        !entry.classes.is_empty(),
        key("classes"),
        "this names no profile",
        "name the `class` of a [[profile]]",
    )?;
    for class in &entry.classes {
        events::pick(&plan.scenario, &key("classes"), &Pick::Class(class.clone()))?;
        ensure(
            plan.sessions[..index]
                .iter()
                .all(|earlier| !earlier.classes.contains(class)),
            key("classes"),
            format!("`{class}` has its sessions already"),
            "name it in one table",
        )?;
    }
    in_range(key("writes"), entry.writes, 0.0..=1_000.0)?;
    super::dist(&key("up"), &entry.up_s, true)?;
    super::dist(&key("down"), &entry.down_s, true)
}

fn node_entry(plan: &Plan, index: usize) -> Check {
    let NodeEntry { node, twin, .. } = plan.nodes[index];
    let key = format!("node[{index}].node");
    ensure(
        plan.engine.is_some(),
        format!("node[{index}]"),
        "[[node]] needs whole engines",
        "write `schema = 3`",
    )?;
    events::node(&plan.scenario, &key, node)?;
    ensure(
        plan.nodes[..index]
            .iter()
            .all(|other| (other.node, other.twin) != (node, twin)),
        key,
        format!("node {node} has its settings already"),
        "name it in one table",
    )
}

fn path_entry(plan: &Plan, index: usize) -> Check {
    let entry = &plan.paths[index];
    let key = |key: &str| format!("path[{index}].{key}");
    ensure(
        plan.engine.is_some(),
        format!("path[{index}]"),
        "[[path]] needs whole engines",
        "add the table [engine]",
    )?;
    events::node(&plan.scenario, &key("node"), entry.node)?;
    events::within(&plan.scenario, &key("at"), entry.at)?;
    let mut earlier = plan.paths[..index].iter();
    ensure(
        earlier.all(|other| other.node != entry.node || other.at < entry.at),
        key("at"),
        format!(
            "this path of node {} does not begin after its previous one",
            entry.node
        ),
        "give it a later `at`",
    )?;
    in_range(
        key("queue_packets"),
        entry.queue_packets,
        1..=MAX_QUEUE_PACKETS,
    )?;
    for (direction, capacity) in entry.capacities() {
        if let CapacityModel::Mobile { mean } = capacity {
            in_range(key(&format!("{direction}.mean")), *mean, MOBILE_SPEEDS)?;
        }
    }
    Ok(())
}

fn event(plan: &Plan, path: &str, event: &Event) -> Check {
    let scenario = &plan.scenario;
    let key = |key: &str| format!("{path}.{key}");
    let kind: &str = event.action.into();
    if event.action.needs_engines() {
        events::within(scenario, &key("at"), event.at)?;
        let problem = format!("`{kind}` needs whole engines");
        ensure(
            plan.engine.is_some(),
            key("kind"),
            problem,
            "add the table [engine]",
        )?;
    } else {
        events::in_safety(scenario, &key("at"), event.at)?;
        let is_for_both = matches!(event.action, Action::Turn { .. });
        supported(&key("kind"), is_for_both || plan.engine.is_none())?;
        ensure(
            event.times.is_none(),
            key("times"),
            "only events of whole engines repeat",
            "leave it out",
        )?;
    }
    in_range(key("times"), event.times.unwrap_or(1), 1..=MAX_TIMES)?;
    ensure(
        event.apart.is_none() || event.times.is_some(),
        key("apart"),
        "the event happens only once",
        "add `times`",
    )?;
    if let Action::Unplug { node, .. } = event.action {
        ensure(
            plan.carriers.iter().any(|it| it.nodes.contains(&node)),
            key("node"),
            format!("node {node} has no carrier"),
            "name it in a [[carrier]]",
        )?;
    }
    action(scenario, path, event.action)
}

fn action(scenario: &Scenario, path: &str, action: Action) -> Check {
    let key = |key: &str| format!("{path}.{key}");
    let exists = |name, node| events::node(scenario, &key(name), node);
    let long_enough = |every: Span| {
        ensure(
            every >= Span::from_secs(1),
            key("every"),
            "this interval is too short",
            "write 1s or more",
        )
    };
    let pair = |(first, a), (second, b)| {
        exists(first, a)?;
        exists(second, b)?;
        let problem = format!("`{first}` and `{second}` are the same node");
        ensure(a != b, key(second), problem, "name another")
    };
    action
        .users()
        .into_iter()
        .try_for_each(|(name, node)| exists(name, node))?;
    match action {
        Action::Start { node, .. }
        | Action::Stop { node }
        | Action::Crash { node }
        | Action::BackUp { node }
        | Action::RollBack { node, .. }
        | Action::Suspend { node, .. }
        | Action::FullDisk { node, .. }
        | Action::FailingDisk { node, .. }
        | Action::FlipBit { node }
        | Action::PowerCut { node }
        | Action::ReadSlowly { node, .. }
        | Action::FailToRead { node, .. }
        | Action::WrongClock { node, .. }
        | Action::Move { node }
        | Action::Renumber { node }
        | Action::Upgrade { node }
        | Action::StartWith { node, .. }
        | Action::StayAway { node, .. }
        | Action::Unplug { node, .. }
        | Action::Detour { node, .. }
        | Action::OwnTopic { node }
        | Action::AdmitPublisher { node }
        | Action::RevokePublisher { node }
        | Action::Turn { node, .. }
        | Action::Restart { node, .. } => exists("node", node),
        Action::Restore { every, .. } => every.map_or(Ok(()), long_enough),
        Action::Clone { every, .. } => long_enough(every),
        Action::Join { node, inviter } => pair(("node", node), ("inviter", inviter)),
        Action::ExpectLink { node, peer } | Action::Cut { node, peer, .. } => {
            pair(("node", node), ("peer", peer))
        }
        Action::SendFile { from, to, .. } => pair(("from", from), ("to", to)),
        Action::OfferNames { count } | Action::FindNames { count, .. } => {
            in_range(key("count"), count, 1..=MAX_TIMES)
        }
        Action::Group {
            people, invited, ..
        } => in_range(
            key("invited"),
            invited.unwrap_or(0),
            0..=people.saturating_sub(1),
        ),
        Action::Post { size, .. } | Action::Publish { size, .. } => {
            in_range(key("size"), size, 0..=16_384)
        }
        Action::ComeAndGo { up, down } => {
            in_range(key("up"), up.min(down).as_secs(), 1..=31_536_000)
        }
        Action::Partition { below, .. } => {
            in_range(key("below"), below, 1..=scenario.topology.nodes - 1)
        }
        Action::Invite { .. }
        | Action::Weather { .. }
        | Action::Pause { .. }
        | Action::PostFile { .. }
        | Action::FetchFile { .. }
        | Action::Ask { .. }
        | Action::Remove { .. }
        | Action::Admin { .. }
        | Action::CrashKeeper { .. }
        | Action::Stir {}
        | Action::ExpectGroup {}
        | Action::Subscribe { .. }
        | Action::JoinAll { .. }
        | Action::MeetFriends { .. }
        | Action::OpenPort { .. }
        | Action::Block { .. }
        | Action::Unblock { .. }
        | Action::Serve { .. }
        | Action::Call { .. }
        | Action::Grant { .. }
        | Action::Revoke { .. } => Ok(()),
        Action::Send { from, to, size, .. } => {
            pair(("from", from), ("to", to))?;
            in_range(key("size"), size, 0..=u16::MAX.into())
        }
    }
}

fn supported(path: &str, is_supported: bool) -> Check {
    let problem = format!("a run of whole engines does not support this {path}");
    ensure(is_supported, path, problem, "leave it out")
}

fn engines(scenario: &Scenario) -> Check {
    let (head, topology) = (&scenario.scenario, &scenario.topology);
    in_range("topology.nodes", topology.nodes, 2..=MAX_NODES)?;
    supported("scenario.suite", head.suite == SuiteKind::Real)?;
    supported("scenario.converge_within", head.converge_within.is_none())?;
    supported(
        "topology.shape",
        matches!(topology.shape, Shape::None | Shape::Open { .. }),
    )?;
    supported("topology.transport", topology.transport == Transport::Noise)?;
    for (index, profile) in scenario.profile.iter().enumerate() {
        supported(&format!("profile[{index}].radio"), profile.radio.is_none())?;
    }
    for (index, fault) in scenario.fault.iter().enumerate() {
        // It breaks the links of a shape, and engines choose their own.
        let is_supported = !matches!(fault, Fault::Links { .. });
        supported(&format!("fault[{index}].kind"), is_supported)?;
    }
    for (index, assert) in scenario.assert.iter().enumerate() {
        let is_supported = match assert {
            Assert::Always(name) => {
                Invariant::from_name(name).is_some_and(|named| INVARIANTS.contains(&named))
            }
            Assert::Sometimes(_) => false,
            Assert::Metric { metric, class, .. } => {
                class.is_none()
                    && (sampled(metric).is_some()
                        || is_of_account(metric)
                        || Metric::from_name(metric).is_some_and(|named| METRICS.contains(&named)))
            }
        };
        supported(&format!("assert[{index}]"), is_supported)?;
    }
    Ok(())
}
