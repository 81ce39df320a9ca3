//! What nodes store: whom it names, and whether it grows.

use anyhow::Result;
use memchr::memmem::find;
use tom_core::api::{Command, Input, RecordKind};
use tom_core::error::TableName;

use super::Limit::{AtLeast, AtMost, Between, Shown};
use super::lab::{HOUR, Lab, MINUTE};
use super::{Figure, share};
use crate::check::Metric;
use crate::time::{Span, Time};

/// The records on a node's disk, each with its id in front.
fn records(lab: &Lab, node: u32) -> impl Iterator<Item = (RecordKind, Vec<u8>)> {
    let disk = lab.world.members[node as usize].disk.iter();
    disk.flat_map(|it| it.records())
        .map(|(key, _, bytes)| (key.kind, [&key.id[..], &bytes].concat()))
}

/// Ten clients write to ten others, half of which are offline. Then every disk is searched.
pub(super) fn privacy(seed: u64) -> Result<Vec<Figure>> {
    let mut lab = Lab::ring(seed, 32, 12..32, "")?;
    lab.start(0..32)?;
    lab.wait(2 * MINUTE)?;
    for node in 12..32 {
        lab.world
            .feed(node, Input::Command(Command::SetAnchor([1; 32])));
    }
    lab.wait(MINUTE)?;
    (27..32).for_each(|node| lab.world.crash(node));
    let pairs = || (12..22).zip(22..32);
    pairs().for_each(|(from, to)| lab.send(from, to));
    lab.wait(HOUR)?;
    // The accounts list all neighbours, whoever wrote.
    let stored: Vec<_> = (0..12)
        .flat_map(|node| records(&lab, node))
        .filter(|it| it.0 != RecordKind::Accounts)
        .collect();
    let names = |bytes: &[u8], node| {
        let key = lab.key(node);
        find(bytes, key.as_bytes())
            .or(find(bytes, &key.handle().0))
            .is_some()
    };
    let linked = pairs().map(|(from, to)| {
        stored
            .iter()
            .any(|(_, it)| names(it, from) && names(it, to))
    });
    let held = (27..32).map(|to| {
        stored
            .iter()
            .any(|(kind, it)| *kind == RecordKind::Custody && names(it, to))
    });
    Ok(vec![
        AtMost(0.0).of(
            "conversations whose two ends one record of a relay names",
            share(linked),
        ),
        AtLeast(1.0).of(
            "control: offline recipients that the same search finds",
            share(held),
        ),
    ])
}

/// The scenario `month`, in which every node also has an anchor.
pub(super) fn tables(seed: u64) -> Result<Vec<Figure>> {
    const TABLES: [TableName; 4] = [
        TableName::Accounts,
        TableName::AddressBlocks,
        TableName::Presence,
        TableName::Readings,
    ];
    const KINDS: [RecordKind; 3] = [
        RecordKind::Accounts,
        RecordKind::Presence,
        RecordKind::Anchor,
    ];
    let mut lab = Lab::new(include_str!("../../../scenarios/month.toml"), seed, 0..0)?;
    let nodes = 0..lab.world.scenario.topology.nodes;
    lab.start(nodes.clone())?;
    let (mut entries, mut bytes) = ([0.0; 30], [0.0; 30]);
    for hour in 0..30 * 24 {
        lab.wait(HOUR)?;
        for node in nodes.clone() {
            if hour % 12 == 0 {
                lab.world
                    .feed(node, Input::Command(Command::SetAnchor([hour as u8; 32])));
            }
            let tables = lab.core(node).into_iter().flat_map(|it| it.table_usage());
            entries[hour / 24] += tables
                .filter(|it| TABLES.contains(&it.table))
                .map(|it| f64::from(it.len))
                .sum::<f64>();
            bytes[hour / 24] += records(&lab, node)
                .filter(|it| KINDS.contains(&it.0))
                .map(|it| it.1.len() as f64)
                .sum::<f64>();
        }
    }
    let figures = lab.world.figures();
    let window = (Time::ZERO.plus(Span::from_secs(24 * HOUR)), lab.world.now);
    let kept = lab
        .world
        .checks
        .figure(Metric::KeptGrowth, None, window, &figures);
    let steady = Between(0.95, 1.05);
    Ok(vec![
        steady.of(
            "month: entries of accounts and presence on day 30, by those on day 2",
            entries[29] / entries[1],
        ),
        steady.of("the same: bytes of their records", bytes[29] / bytes[1]),
        // One seed varies too much for this limit. `paper month` applies it to the median.
        Shown.of(
            "the same: bytes in custody (trend)",
            kept.unwrap_or(f64::NAN),
        ),
    ])
}
