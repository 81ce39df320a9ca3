//! What observers know: evidence of two states, and the days on which an owner was present.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use anyhow::Result;
use tom_core::api::{Command, Input};
use tom_core::wire::FRAME_HEAD_LEN;
use tom_core::wire::open::{Claim, Presence, ROUTE_HEAD_LEN, RingFrame, RingFrameType, RoleFrame};

use super::Limit::{AtLeast, AtMost};
use super::lab::{DAY, HOUR, Lab, MINUTE, encoded, framed, ring_frame, role_frame};
use super::{Figure, share};
use crate::net::clock::true_wall_ms;

const MEMBERS: u32 = 120;
/// These clients own anchors, and read each other's.
const CLIENTS: Range<u32> = MEMBERS..MEMBERS + 20;
const SHOWN: [u8; 32] = [1; 32];
const HIDDEN: [u8; 32] = [2; 32];

/// What hostile members do, besides ignoring the second state.
#[derive(Clone, Copy, PartialEq)]
enum Tactic {
    Hide,
    /// They drop every ROUTE, and so every NEAR.
    Drop,
    /// They strike honest members from each MEMBERS that they send or forward.
    Mislead,
}

fn one_face(frame: &[u8]) -> Option<Vec<u8>> {
    let RoleFrame::Presence(mut entry) = role_frame(frame)? else {
        return None;
    };
    entry.claims = [
        entry
            .claims
            .into_iter()
            .flatten()
            .find(|it| it.state != HIDDEN),
        None,
        None,
    ];
    Some(encoded(|out| RoleFrame::Presence(entry).emit(out)))
}

fn accomplices_only(reply: &[u8], keys: &[[u8; 32]]) -> Option<Vec<u8>> {
    let RingFrame::Reply { frame, .. } = ring_frame(reply)? else {
        return None;
    };
    let RingFrame::Members(all) = ring_frame(frame)? else {
        return None;
    };
    let members = encoded(|out| RingFrame::members(out, all.filter(|it| keys.contains(&it.0))));
    Some(framed(
        RingFrameType::Reply.code(),
        &[&reply[FRAME_HEAD_LEN..ROUTE_HEAD_LEN], &members],
    ))
}

/// The last `count` members turn hostile, and each owner shows a second state to one observer: an honest one, if
/// it has any. Returns the share of readings that find evidence.
fn attack(mut lab: Lab, count: u32, tactic: Tactic) -> Result<f64> {
    let hostile = move |node| (MEMBERS - count..MEMBERS).contains(&node);
    let keys: Vec<_> = (MEMBERS - count..MEMBERS)
        .map(|node| *lab.key(node).as_bytes())
        .collect();
    lab.world.script.tamper = Some(Arc::new(
        move |from, to, frame| match RingFrameType::from_code(frame[0]) {
            Some(RingFrameType::Route) if hostile(to) && tactic == Tactic::Drop => Some(Vec::new()),
            Some(RingFrameType::Reply) if hostile(from) && tactic == Tactic::Mislead => {
                accomplices_only(frame, &keys)
            }
            None if hostile(to) => one_face(frame),
            _ => None,
        },
    ));
    for owner in CLIENTS {
        let day = (true_wall_ms(lab.world.now) / 1_000 / DAY) as u16;
        let claim = Claim::sign(&lab.world.members[owner as usize].keys, day, 1, HIDDEN);
        let entry = Presence {
            key: *lab.key(owner).as_bytes(),
            first: 0,
            days: 0,
            claims: [Some(claim), None, None],
        };
        let observers = lab.around(lab.point(owner), 4).into_iter();
        if let Some(observer) = observers.min_by_key(|it| (hostile(*it), lab.draws.bits())) {
            lab.ask(
                owner,
                observer,
                &encoded(|out| RoleFrame::Presence(entry).emit(out)),
            )?;
        }
    }
    lab.wait(10)?;
    read(lab)
}

/// All readers of an anchor start together, so that they hardly profit from each other's findings.
fn read(mut lab: Lab) -> Result<f64> {
    let mut found = Vec::new();
    for owner in CLIENTS {
        let (key, readers) = (lab.key(owner), CLIENTS.filter(|it| *it != owner));
        for reader in readers.clone() {
            lab.world
                .feed(reader, Input::Command(Command::ReadAnchor(key)));
        }
        lab.wait(32)?;
        for reader in readers {
            let report = lab.core(reader)?.anchor(&key);
            found.push(report.is_some_and(|it| it.evidence.is_some()));
        }
    }
    Ok(share(found))
}

pub(super) fn evidence(seed: u64) -> Result<Vec<Figure>> {
    let mut lab = Lab::ring(seed, CLIENTS.end, CLIENTS, "")?;
    lab.start(0..CLIENTS.end)?;
    lab.wait(10 * MINUTE)?;
    for owner in CLIENTS {
        lab.world
            .feed(owner, Input::Command(Command::SetAnchor(SHOWN)));
    }
    lab.wait(MINUTE)?;
    let quarter = |tactic| attack(lab.clone(), MEMBERS / 4, tactic);
    Ok(vec![
        AtLeast(0.99).of(
            "two states, a quarter of all blocks hide one: readers with evidence",
            quarter(Tactic::Hide)?,
        ),
        AtLeast(0.99).of(
            "the same, and they drop all requests",
            quarter(Tactic::Drop)?,
        ),
        AtLeast(0.99).of(
            "the same, and they name only each other",
            quarter(Tactic::Mislead)?,
        ),
        AtMost(0.0).of(
            "control: all blocks hide it",
            attack(lab.clone(), MEMBERS, Tactic::Hide)?,
        ),
        AtMost(0.0).of("control: one state", read(lab)?),
    ])
}

/// The shares of observers that agree with their median on an owner's days, and of medians that are right.
fn count_days(seed: u64, votes: bool) -> Result<(f64, f64)> {
    const NODES: u32 = 24;
    // An observer that keeps its disk hardly needs the votes. Spec MRT-4.
    let churn =
        r#"churn = [{ kind = "sessions", up = "exp(8h)", down = "exp(2h)", forget = true }]"#;
    let mut lab = Lab::ring(seed, NODES, 0..0, churn)?;
    if !votes {
        // Node 0 asks the questions at the end.
        lab.world.script.tamper = Some(Arc::new(|_, to, frame| {
            let RoleFrame::Presence(entry) = role_frame(frame)? else {
                return None;
            };
            let frame = RoleFrame::Presence(Presence {
                first: 0,
                days: 0,
                ..entry
            });
            (to != 0).then(|| encoded(|out| frame.emit(out)))
        }));
    }
    lab.start(0..NODES - 4)?;
    let mut present = BTreeSet::new();
    for hour in 1..=3 * 24 + 18 {
        lab.wait(HOUR)?;
        if hour == 2 * 24 {
            lab.start(NODES - 4..NODES)?;
        }
        present.extend(
            (0..NODES)
                .filter(|it| lab.core(*it).is_ok())
                .map(|it| (it, hour / 24)),
        );
    }
    let (mut agree, mut right) = (Vec::new(), Vec::new());
    for owner in 0..NODES {
        let key = *lab.key(owner).as_bytes();
        let ask = encoded(|out| RoleFrame::PresenceAsk(key).emit(out));
        let mut days = Vec::new();
        for observer in lab
            .around(lab.point(owner), 4)
            .into_iter()
            .filter(|it| *it != 0)
        {
            days.extend(lab.ask(0, observer, &ask)?.iter().find_map(|frame| {
                let RoleFrame::Presence(entry) = role_frame(frame)? else {
                    return None;
                };
                (entry.key == key).then_some(usize::from(entry.days))
            }));
        }
        days.sort_unstable();
        let median = days.get(days.len().saturating_sub(1) / 2);
        agree.extend(days.iter().map(|it| Some(it) == median));
        right.push(median == Some(&present.iter().filter(|it| it.0 == owner).count()));
    }
    Ok((share(agree), share(right)))
}

pub(super) fn days(seed: u64) -> Result<Vec<Figure>> {
    let (agree, right) = count_days(seed, true)?;
    Ok(vec![
        AtLeast(0.9).of(
            "four days of churn: observers that agree on an owner's days",
            agree,
        ),
        AtLeast(0.9).of("the same: owners whose median is the true number", right),
        AtMost(0.5).of(
            "control: the same without the votes of leaves",
            count_days(seed, false)?.1,
        ),
    ])
}
