//! Time limits to the second, and clocks that are set or disagree. Spec: conventions; envelope.

use anyhow::Result;
use serde_json::{Value, json};

use super::receiving::seal_until;
use super::{ANN, DAY_S, Dialogue, SKEW_S};
use crate::behaviour::{Case, MINUTE, SECOND, check, require};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "clocks", "sensor client member";
    expiry_is_judged_to_the_second: "ENV-23 ENV-24",
};

pub(super) const SENDER_CASES: &[Case<Dialogue>] = cases! { "clocks", "sensor member";
    message_lives_to_its_last_millisecond: "CNF-5 DLV-3",
};

pub(super) const MEMBER_CASES: &[Case<Dialogue>] = cases! { "clocks", "member";
    setting_one_moves_no_retry: "CON-10",
    only_the_node_that_dialled_gives_way: "CON-15 CON-23",
};

const LIFETIME_S: u32 = 600;

/// Waits until this second of wall time begins.
pub(super) fn wait_for_second(d: &mut Dialogue, unix: u32) -> Result<()> {
    d.wait(SECOND - d.node.now % SECOND)?;
    d.wait_until(unix)
}

/// Sends Ann a message, which gets neither a session nor a proof. Returns its id and its expiry.
fn send_unanswered(d: &mut Dialogue) -> Result<(Value, u32)> {
    d.peers[ANN].proves = |_| false;
    d.peers[ANN].responds = false;
    let payload = d.node.rng.bytes(8);
    let lifetime = u64::from(LIFETIME_S) * SECOND;
    let id = d.submit(ANN, &payload, json!({ "lifetime": lifetime }))?;
    d.wait(10 * SECOND)?;
    let heard = d.messages(ANN).into_iter().find(|it| it.body == payload);
    let heard = require("CNT-7", heard, "the message to arrive")?;
    Ok((id, heard.sealed.expiry))
}

fn expiry_is_judged_to_the_second(d: &mut Dialogue) -> Result<()> {
    let (earliest, latest) = (-i32::try_from(SKEW_S)?, i32::try_from(DAY_S + SKEW_S)?);
    d.start_behind_relays()?;
    let node = d.node.identity.clone();
    for (rule, ahead, is_valid) in [
        ("ENV-23", latest, true),
        ("ENV-23", latest + 1, false),
        ("ENV-24", earliest, true),
        ("ENV-24", earliest - 1, false),
    ] {
        let unix = d.node.unix() + 1;
        wait_for_second(d, unix)?;
        let seal = seal_until(d, &node, unix.saturating_add_signed(ahead))?;
        d.give(ANN, &seal.bytes)?;
        let answer = if is_valid { "a proof" } else { "no proof" };
        let expected = format!("{answer} of a SEAL whose expiry is {ahead} s from now");
        check(rule, d.is_proven(&seal) == is_valid, &expected)?;
    }
    Ok(())
}

fn message_lives_to_its_last_millisecond(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let (id, expiry) = send_unanswered(d)?;
    wait_for_second(d, expiry + SKEW_S)?;
    d.wait(SECOND - 1)?;
    d.node.feed(input::tick())?;
    check(
        "CNF-5",
        !d.node.has_reported(&id, "expired"),
        "no `expired` in a step whose time is a millisecond too early",
    )?;
    d.wait(1)?;
    check(
        "DLV-3",
        d.node.has_reported(&id, "expired"),
        "`expired` as soon as the next second begins",
    )
}

fn setting_one_moves_no_retry(d: &mut Dialogue) -> Result<()> {
    d.start(json!({}))?;
    send_unanswered(d)?;
    // By then the waits have doubled to far more than the time that the steps take.
    d.wait(2 * MINUTE)?;
    d.messages(ANN);
    for ahead in [8, 0, 8, 0] {
        d.node.note(&format!("its clock is set {ahead} s ahead"));
        d.node
            .feed(json!({ "is": "clock", "unix": d.node.unix() + ahead }))?;
        d.wait(2 * SECOND)?;
    }
    let count = d.messages(ANN).len();
    check("CON-10", count <= 1, "no retry because the clock is set")?;
    d.wait(5 * MINUTE)?;
    check(
        "CON-10",
        count + d.messages(ANN).len() > 0,
        "the retry that was due",
    )
}

fn only_the_node_that_dialled_gives_way(d: &mut Dialogue) -> Result<()> {
    const AHEAD_S: u32 = 3_600;
    const FULL_NODE: u8 = 3;
    d.start(json!({}))?;
    d.node
        .feed(json!({ "is": "clock", "unix": d.node.unix() }))?;
    for (is_dialling, correction, expected) in [
        (false, 0, "its own time, as its neighbour has dialled"),
        (
            true,
            AHEAD_S,
            "the time of the neighbour that it has dialled",
        ),
    ] {
        d.link_is(ANN, "down")?;
        d.is_dialling = is_dialling;
        d.link(ANN)?;
        d.node.note("the clock of peer 0 is an hour ahead");
        let unix = d.node.unix();
        d.datagram(ANN, &hello(FULL_NODE, MAX_FRAME, Some(unix + AHEAD_S), 0))?;
        let (_, expiry) = send_unanswered(d)?;
        let error = expiry.abs_diff(unix + correction + LIFETIME_S);
        check("CON-15", error <= 2, &format!("an expiry by {expected}"))?;
    }
    Ok(())
}
