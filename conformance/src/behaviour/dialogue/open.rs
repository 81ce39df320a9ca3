//! Prekeys, and the limits of a node in the open network. Spec: overlay, custody and prekeys.

use anyhow::Result;
use serde_json::{Value, json};

use super::accounts::{add_neighbour, envelope};
use super::{ANN, Dialogue, bytes};
use crate::behaviour::{Case, HOUR, MINUTE, SECOND, check, require};
use crate::craft::*;
use crate::profile::Profile;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "open", "full+open+custody+ring";
    prekeys_follow_each_other: "OVL-21 PRE-6 PRE-8 PRE-10",
    prekey_from_the_future_is_not_announced: "OVL-21 PRE-11",
    one_recipient_has_limited_room: "CUS-16",
    neighbour_gets_limited_answers: "OVL-8",
    closed_peer_gets_no_open_frames: "OVL-40",
};

/// Those of the open network and of the ring.
const ROUTES: u32 = 0b1001;

fn start(d: &mut Dialogue) -> Result<()> {
    let open = json!({ "wanted": 5, "most": 16, "custody": 4_096, "prekeys": true });
    d.node
        .start(Profile::Full, json!({ "durable": true, "open": open }))
}

/// The prekey in the peer record with which the node greets a new link.
fn prekey(d: &mut Dialogue) -> Result<Value> {
    d.wait(5 * SECOND)?;
    let peer = d.add_peer("11.0.9.1", ROUTES)?;
    d.wait(2 * SECOND)?;
    let keep = d.peers[peer]
        .frames
        .iter()
        .rfind(|(ftype, _)| *ftype == KEEP);
    let (_, record) = require("OVL-21", keep, "its peer record after the first HELLO")?;
    let record = inspect(
        "beat",
        &json!({ "bytes": hex(record), "unix": d.node.unix(), "skew": 300 }),
    )?;
    Ok(record["prekey"].clone())
}

fn seal_to(d: &mut Dialogue, prekey: &Value) -> Result<Sealed> {
    let ephemeral = d.node.rng.hex(32);
    let mut ask = d.peers[ANN].identity.seal(
        &d.node.identity,
        &ephemeral,
        d.node.unix() + 600,
        &bytes(b"mail"),
    );
    ask["prekey"] = prekey.clone();
    let sealed = Sealed::make("seal", ask)?;
    d.give(ANN, &sealed.bytes)?;
    Ok(sealed)
}

fn prekeys_follow_each_other(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    add_neighbour(d, "11.0.0.1")?;
    let first = prekey(d)?;
    d.restart_after(24 * HOUR)?;
    let second = prekey(d)?;
    check(
        "PRE-10",
        first["kid"] == 1 && second["kid"] == 2,
        "the ids 1 and 2",
    )?;
    let old = seal_to(d, &first)?;
    check("PRE-6", d.is_proven(&old), "yesterday's prekey to work")?;
    let confused = seal_to(d, &with(first, json!({ "kid": 2 })))?;
    check(
        "PRE-8",
        d.nack_for(&confused) == Some(NO_KEY),
        "NO_KEY for another key with a known id",
    )
}

fn prekey_from_the_future_is_not_announced(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    d.node
        .feed(json!({ "is": "clock", "unix": d.node.unix() + 7_200 }))?;
    add_neighbour(d, "11.0.0.1")?;
    d.wait(MINUTE)?;
    d.node
        .feed(json!({ "is": "clock", "unix": d.node.unix() }))?;
    let created = prekey(d)?["created"].as_u64();
    check(
        "PRE-11",
        created.is_some_and(|at| at <= d.node.unix().into()),
        "a new prekey once the clock is right",
    )
}

fn one_recipient_has_limited_room(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    add_neighbour(d, "11.0.0.1")?;
    for _ in 0..80 {
        let mail = envelope(d, SEAL, ANN, &[7; 8], 1_024);
        d.datagram(ANN, &frame(STORE, &cat![[0; 4], mail]))?;
    }
    let is_kept = |(ftype, body): &&(u8, Vec<u8>)| *ftype == STORED && !body.ends_with(&[0; 8]);
    let kept = d.peers[ANN].frames.iter().filter(is_kept).count();
    check(
        "CUS-16",
        (62..=64).contains(&kept),
        "64 kB of short envelopes for one recipient",
    )
}

fn neighbour_gets_limited_answers(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    add_neighbour(d, "11.0.0.1")?;
    for nonce in 0..200 {
        d.datagram(ANN, &frame(FIND, &[nonce; 12]))?;
    }
    let answers = d.peers[ANN]
        .frames
        .iter()
        .filter(|(ftype, _)| *ftype == FOUND)
        .count();
    check(
        "OVL-8",
        (1..=120).contains(&answers),
        "at most 120 answers a minute",
    )
}

fn closed_peer_gets_no_open_frames(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    d.add_peer("11.0.0.1", 0)?;
    add_neighbour(d, "11.0.1.1")?;
    d.wait(15 * MINUTE)?;
    let is_spared = d.peers[ANN]
        .frames
        .iter()
        .all(|(ftype, _)| *ftype < NEIGHBOUR);
    check("OVL-40", is_spared, "only frames that every node knows")
}
