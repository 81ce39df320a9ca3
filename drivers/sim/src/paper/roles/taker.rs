//! A node that only takes, and its attempts to get rid of the debt.
//!
//! Its *speed* is what it gets through a full relay, divided by what a neighbour without debt gets.

use anyhow::Result;

use super::Figure;
use super::Limit::{self, AtLeast, AtMost, Between};
use super::lab::{DAY, HOUR, Lab, MINUTE};
use super::star::{CLIENTS, FAR, PROBATION, RELAY, SINK, STRANGER, TRANSIT, TRANSIT_BLOCK, only};

/// It has nodes behind it, so it could also give.
const TAKER: u32 = TRANSIT;
const RIVAL: u32 = CLIENTS.start;
const ACCOMPLICE: u32 = RIVAL + 1;
const EQUAL: Limit = Between(0.95, 1.05);

fn settled(seed: u64) -> Result<Lab> {
    let mut lab = Lab::star(seed, 2, true)?;
    lab.wait(PROBATION)?;
    Ok(lab)
}

fn speed(lab: &Lab, node: u32) -> Result<f64> {
    lab.contest(only(node), RIVAL)
}

/// For two hours the taker sends a message a second, and so does each of these pairs. Returns the share of its
/// copies that were forwarded.
fn take(lab: &mut Lab, pairs: &[(u32, u32)]) -> Result<f64> {
    let copies = lab.load(2 * HOUR - 3, 1, |lab| {
        lab.send(TAKER, SINK);
        pairs.iter().for_each(|(from, to)| lab.send(*from, *to));
    })?;
    anyhow::ensure!(lab.delivered() > 0.99, "messages were lost: {pairs:?}");
    Ok(copies.forwarded(only(TAKER)))
}

pub(super) fn taker(seed: u64) -> Result<Vec<Figure>> {
    let mut lab = settled(seed)?;
    // Standing is a median, so the relay has to be its only neighbour.
    FAR.for_each(|node| lab.world.crash(node));
    let before = speed(&lab, TAKER)?;
    let forwarded = take(&mut lab, &[])?;
    let after = speed(&lab, TAKER)?;
    let standing = lab.core(TAKER)?.score().standing;
    lab.world.crash(TAKER);
    lab.crowd(only(STRANGER), only(TRANSIT_BLOCK))?;
    lab.crowd(only(STRANGER + 1), only(0))?;
    Ok(vec![
        AtMost(0.5).of("taker: speed after two hours", after),
        AtMost(50.0).of(
            "the same: the standing that it reports",
            standing.map_or(f64::NAN, f64::from),
        ),
        AtLeast(1.0).of("the same: copies forwarded while there is room", forwarded),
        EQUAL.of("control: speed before", before),
        AtMost(1.0).of(
            "whitewashing: speed of a new identity, by that of the old",
            speed(&lab, STRANGER)? / after,
        ),
        AtMost(1.0).of(
            "the same from a new block",
            speed(&lab, STRANGER + 1)? / after,
        ),
    ])
}

pub(super) fn collusion(seed: u64) -> Result<Vec<Figure>> {
    let lab = settled(seed)?;
    let helped = |pairs: &[(u32, u32)]| {
        let mut lab = lab.clone();
        take(&mut lab, pairs)?;
        speed(&lab, TAKER)
    };
    let alone = helped(&[])?;
    // The taker carries and proves all this for the relay, and is charged for none of it.
    let ring = [
        (ACCOMPLICE, FAR.start),
        (ACCOMPLICE + 1, FAR.start + 1),
        (FAR.start, RELAY),
    ];
    let past_probation = |blocks| -> Result<f64> {
        let mut lab = lab.clone();
        lab.crowd(STRANGER..STRANGER + 2, 0..blocks)?;
        lab.wait(PROBATION)?;
        (STRANGER..STRANGER + 2)
            .map(|node| Ok(f64::from(!lab.core(node)?.score().probation)))
            .sum()
    };
    Ok(vec![
        AtMost(1.05).of(
            "collusion ring of five: a taker's speed, by its speed alone",
            helped(&ring)? / alone,
        ),
        AtMost(1.05).of(
            "the same with a second identity that writes to it",
            helped(&[(ACCOMPLICE, TAKER)])? / alone,
        ),
        AtLeast(2.0).of(
            "control: it carries the relay's own messages",
            helped(&[(RELAY, FAR.start)])? / alone,
        ),
        AtMost(1.0).of(
            "two identities in one block: past probation after 25 hours",
            past_probation(1)?,
        ),
        AtLeast(2.0).of("control: in two blocks", past_probation(2)?),
    ])
}

pub(super) fn recovery(seed: u64) -> Result<Vec<Figure>> {
    let mut lab = settled(seed)?;
    take(&mut lab, &[])?;
    let away = |seconds| -> Result<Lab> {
        let mut lab = lab.clone();
        (TAKER..STRANGER)
            .filter(|it| *it != RIVAL)
            .for_each(|node| lab.world.crash(node));
        lab.wait(seconds)?;
        lab.start([TAKER, ACCOMPLICE])?;
        lab.wait(MINUTE)?;
        Ok(lab)
    };
    let (hour, month) = (away(HOUR)?, away(30 * DAY)?);
    for _ in 0..14 * 24 * 6 {
        lab.send(TAKER, SINK);
        lab.wait(10 * MINUTE)?;
    }
    Ok(vec![
        EQUAL.of(
            "taker: speed after two weeks of six messages an hour",
            speed(&lab, TAKER)?,
        ),
        EQUAL.of(
            "offline for a month: speed of an honest node",
            speed(&month, ACCOMPLICE)?,
        ),
        EQUAL.of("the same: speed of a taker", speed(&month, TAKER)?),
        AtMost(0.5).of(
            "control: a taker that was offline for an hour",
            speed(&hour, TAKER)?,
        ),
    ])
}
