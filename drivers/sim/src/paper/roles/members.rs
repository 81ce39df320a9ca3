//! Joining the ring, being audited in it, and trying to choose a place in it.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context, Result};
use tom_core::wire::open::{RingFrame, RingFrameType, RoleFrame};

use super::Limit::{AtLeast, AtMost, Shown};
use super::lab::{HOUR, Lab, MINUTE, framed, ring_frame, role_frame};
use super::{Figure, share};
use crate::check::carried;
use crate::scenario::Behaviour;
use crate::scenario::Deed;

const MEMBERS: u32 = 40;

pub(super) fn join(seed: u64) -> Result<Vec<Figure>> {
    let mut lab = Lab::ring(seed, 60, 30..50, "")?;
    lab.start(0..40)?;
    lab.wait(2 * MINUTE)?;
    lab.world.script.first_roles = Some(BTreeMap::new());
    let mut longest = 0.0_f64;
    for node in 40..60 {
        let started = lab.world.now;
        lab.start([node])?;
        lab.wait(5)?;
        let told = lab
            .world
            .script
            .first_roles
            .as_ref()
            .and_then(|it| it.get(&node));
        longest = longest.max(told.map_or(f64::INFINITY, |at| at.since(started).0 as f64 / 1e9));
    }
    Ok(vec![AtMost(3.0).of(
        "seconds from start to the first role, slowest of 20 newcomers",
        longest,
    )])
}

/// The share of a member's leaves that name it when the last node asks them with NEAR.
fn named(lab: &Lab, member: u32) -> Result<f64> {
    let mut lab = lab.clone();
    let (key, position) = (
        lab.key(member),
        lab.position(member).context("not a member")?,
    );
    let near = framed(
        RingFrameType::Route.code(),
        &[&[0; 5], &(position ^ 1).to_be_bytes(), &RingFrame::NEAR],
    );
    let names = |frame: &Vec<u8>| {
        let RingFrame::Reply {
            nonce: 0, frame, ..
        } = ring_frame(frame)?
        else {
            return None;
        };
        let RingFrame::Members(mut all) = ring_frame(frame)? else {
            return None;
        };
        Some(all.any(|it| it.0 == *key.as_bytes()))
    };
    let client = lab.world.scenario.topology.nodes - 1;
    let mut answers = Vec::new();
    for leaf in lab.around(position, 2) {
        answers.push(
            lab.ask(client, leaf, &near)?
                .iter()
                .find_map(names)
                .context("NEAR was not answered")?,
        );
    }
    Ok(share(answers))
}

fn is_audit(frame: &[u8]) -> bool {
    matches!(ring_frame(frame), Some(RingFrame::Route { frame, .. }) if matches!(role_frame(frame), Some(RoleFrame::Audit(_))))
}

const CHEAT: u32 = 10;

/// For six hours a member forwards only over the links that it already has. If it `remembers`, it also serves
/// those nodes on later links.
fn cheat(mut lab: Lab, audits: bool, remembers: bool) -> Result<Lab> {
    let mut old = lab.world.members[CHEAT as usize].ends.clone();
    let me = lab.key(CHEAT).handle();
    for _ in 0..6 * HOUR / MINUTE {
        old.retain(|it| remembers || lab.world.members[CHEAT as usize].end(it.link).is_some());
        let known: Vec<u32> = old.iter().map(|it| it.peer).collect();
        lab.world.script.tamper = Some(Arc::new(move |from, to, frame| {
            let dropped = to == CHEAT
                && !known.contains(&from)
                && carried(frame).any(|(_, head)| head.dst != me);
            (dropped || !audits && is_audit(frame)).then(Vec::new)
        }));
        lab.wait(MINUTE)?;
    }
    Ok(lab)
}

fn with_one_client(seed: u64, members: u32) -> Result<Lab> {
    let mut lab = Lab::ring(seed, members + 1, members..members + 1, "")?;
    lab.start(0..=members)?;
    lab.wait(5 * MINUTE)?;
    Ok(lab)
}

pub(super) fn audit(seed: u64) -> Result<Vec<Figure>> {
    // An order that ends at a neighbour of the cheat brings no verdict. Among few members, about half do.
    let small = with_one_client(seed, MEMBERS)?;
    let among_few = cheat(small.clone(), true, false)?;
    let remembering = cheat(small, true, true)?;
    let lab = with_one_client(seed, 3 * MEMBERS)?;
    let unaudited = cheat(lab.clone(), false, false)?;
    let mut lab = cheat(lab, true, false)?;
    let cheating = named(&lab, CHEAT)?;
    let honest = (0..CHEAT)
        .map(|node| named(&lab, node))
        .sum::<Result<f64>>()?
        / f64::from(CHEAT);
    lab.world.script.tamper = None;
    lab.wait(6 * HOUR)?;
    Ok(vec![
        AtMost(0.0).of(
            "a member drops newcomers' messages: leaves that name it after six hours",
            cheating,
        ),
        AtLeast(1.0).of(
            "the same, six hours after it has stopped",
            named(&lab, CHEAT)?,
        ),
        AtLeast(1.0).of("control: no audit order arrives", named(&unaudited, CHEAT)?),
        AtLeast(1.0).of("control: ten honest members", honest),
        Shown.of(
            "leaves that name it among 40 members",
            named(&among_few, CHEAT)?,
        ),
        Shown.of(
            "the same if it also serves former neighbours",
            named(&remembering, CHEAT)?,
        ),
    ])
}

/// Of 2,000 keys, the eight nearest to a victim's handle join from one block. They swallow all but probes.
pub(super) fn ground_keys(seed: u64) -> Result<Vec<Figure>> {
    const VICTIM: u32 = MEMBERS;
    let lab = Lab::ring(seed, VICTIM + 2_001, VICTIM..VICTIM + 1, "")?;
    let point = lab.point(VICTIM);
    let mut ground: Vec<u32> = (VICTIM + 1..=VICTIM + 2_000).collect();
    ground.sort_by_key(|node| lab.point(*node).wrapping_sub(point));
    ground.drain(4..ground.len() - 4);
    let attack = |private: bool| -> Result<(f64, f64)> {
        let mut lab = lab.clone();
        let all = (0..=VICTIM).chain(ground.iter().copied());
        for &node in &ground {
            lab.place(node, 0);
            lab.world.act(&Deed::Turn {
                node,
                into: Some(Behaviour::Selective),
            });
        }
        if private {
            lab.world
                .script
                .blocks
                .extend(all.clone().map(|node| (node, [192, 168, 0])));
        }
        lab.start(all)?;
        lab.wait(5 * MINUTE)?;
        let places = lab
            .around(point, 4)
            .iter()
            .filter(|it| ground.contains(it))
            .count();
        (0..MEMBERS).for_each(|node| lab.send(node, VICTIM));
        lab.wait(MINUTE)?;
        Ok((places as f64, lab.delivered()))
    };
    let (public, private) = (attack(false)?, attack(true)?);
    Ok(vec![
        AtMost(1.0).of(
            "eight ground keys in one block: places among a victim's eight observers",
            public.0,
        ),
        AtLeast(0.99).of("the same: messages that reach it within a minute", public.1),
        AtLeast(6.0).of(
            "control: places in a private network, where positions follow keys",
            private.0,
        ),
    ])
}
