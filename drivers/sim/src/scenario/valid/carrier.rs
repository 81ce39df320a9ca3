//! Validates `[[carrier]]`.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::{Check, ensure, events, in_range};
use crate::scenario::error::Bad;
use crate::scenario::{CarrierEntry, Medium, Plan};

/// In bits per second.
const SPEEDS: RangeInclusive<u64> = 8..=1_000_000_000;
const MAX_ON_A_BUS: usize = 256;
const MAX_QUEUE: u32 = 10_000_000;

pub(super) fn check(plan: &Plan, index: usize) -> Check {
    let entry = &plan.carriers[index];
    let path = format!("carrier[{index}]");
    ensure(
        plan.engine.is_some(),
        &path,
        "[[carrier]] needs whole engines",
        "write `schema = 3`",
    )?;
    nodes(plan, &path, entry)?;
    longest(&format!("{path}.longest"), entry)?;
    in_range(format!("{path}.speed"), entry.speed, SPEEDS)?;
    in_range(format!("{path}.queue"), entry.queue, 1..=MAX_QUEUE)?;
    let refused = |why| Bad::new(format!("an engine refuses it: {why}"), "change it");
    let checked = entry.description(false).check();
    checked.map_err(|why| (path, refused(why)))
}

fn nodes(plan: &Plan, path: &str, entry: &CarrierEntry) -> Check {
    let key = format!("{path}.nodes");
    for node in &entry.nodes {
        events::node(&plan.scenario, &key, *node)?;
    }
    let count = entry.nodes.len();
    let most = match entry.medium {
        Medium::Bytes | Medium::Packets => 2,
        Medium::Bus => MAX_ON_A_BUS,
    };
    ensure(
        (2..=most).contains(&count) && BTreeSet::from_iter(&entry.nodes).len() == count,
        key,
        "a carrier cannot join these nodes",
        format!("name two different ones, or up to {MAX_ON_A_BUS} on a bus"),
    )?;
    for node in &entry.without_udp {
        let key = format!("{path}.without_udp");
        ensure(
            entry.nodes.contains(node),
            &key,
            format!("node {node} is not on this carrier"),
            "add it to `nodes`",
        )?;
        ensure(
            *node >= plan.scenario.seeds(),
            key,
            format!("node {node} is a seed node, which needs UDP"),
            "name a later node, or write shape = { kind = \"open\", seeds = 1 } in [topology]",
        )?;
    }
    Ok(())
}

fn longest(key: &str, entry: &CarrierEntry) -> Check {
    let most = match entry.medium {
        Medium::Bytes => {
            let problem = "a byte stream has no packets";
            return ensure(entry.longest.is_none(), key, problem, "leave it out");
        }
        Medium::Packets => u16::MAX.into(),
        Medium::Bus => u8::MAX.into(),
    };
    let problem = "the length of its packets is missing";
    ensure(entry.longest.is_some(), key, problem, "add `longest`")?;
    in_range(key, entry.longest.unwrap_or(0), 1..=most)
}
