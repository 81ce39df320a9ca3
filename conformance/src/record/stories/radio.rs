//! A node on slow and small links. These stories belong to the add-on `radio`.

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::{Story, first_sent};
use crate::craft::*;
use crate::profile::Profile::Leaf;
use crate::record::script::Script;

pub(super) const STORIES: &[Story] = &[
    ("radio-patience", Leaf, patience),
    ("radio-speed-told-late", Leaf, told_late),
    ("radio-payload-too-long", Leaf, too_long),
    ("radio-late-resp", Leaf, late_resp),
];

fn speed(script: &mut Script, link: u32, bytes_per_second: u32, round_trip: u32) -> Result<()> {
    script.then(json!({
        "is": "speed", "link": link, "bytesPerSecond": bytes_per_second, "roundTrip": round_trip,
    }))
}

/// Checks that the next copy leaves after exactly `ms`.
fn retried_after(script: &mut Script, ms: u64) -> Result<()> {
    let begun = script.now;
    let (at, _) = first_sent(&script.run(ms)?, 1, SEAL).context("no retry")?;
    ensure!(at - begun == ms, "after {} ms", at - begun);
    Ok(())
}

/// The patience replaces the wait for TAKEN and the wait for the proof, and doubles like them.
fn patience(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#retry-schedule", &["LNK-35", "DLV-44"]);
    let peer = script.connect(1)?;
    speed(script, 1, 100, 2_001)?;
    let seal = script.send_seal(1, &peer, b"slowly")?;
    let patience = 3 * 2_100 + 10 * seal.bytes.len() as u64;
    retried_after(script, patience)?;
    script.run(500)?;
    script.taken(1, &seal)?;
    retried_after(script, 2 * patience)?;
    retried_after(script, 4 * patience)
}

fn told_late(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#retry-schedule", &["LNK-35", "DLV-44"]);
    let peer = script.connect(1)?;
    let seal = script.send_seal(1, &peer, b"slower than it seemed")?;
    script.run(200)?;
    speed(script, 1, 0, 1_000)?;
    retried_after(script, 3_000 + 1_000 * seal.bytes.len() as u64)
}

fn too_long(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#held-and-doubled", &["DLV-45"]);
    let [tiny, small, usual] = script.peers(0)?;
    script.then(input::up(1, &tiny.pk, 139, false))?;
    script.send(&tiny, b"")?;
    ensure!(script.has("refused"));
    script.then(input::up(2, &small.pk, 400, false))?;
    script.send(&small, &[7; 262])?;
    ensure!(script.has("refused"));
    let seal = script.send_seal(2, &small, &[7; 261])?;
    script.arrives(2, &seal.ack())?;
    script.link_is(1, "down")?;
    script.link_is(2, "down")?;
    script.then(input::up(3, &usual.pk, 1_205, false))?;
    speed(script, 3, 100, 2_000)?;
    script.send(&usual, &[7; 1_067])?;
    ensure!(script.has("refused"));
    script.send(&usual, &[7; 1_066])?;
    ensure!(script.has("accepted"));
    Ok(())
}

/// A handshake outlives its proven SEAL by twelve round trips.
fn late_resp(script: &mut Script) -> Result<()> {
    script.cites("session.md#answer", &["SES-39"]);
    for (link, wait, in_time) in [(1, 119_000, true), (2, 121_000, false)] {
        let peer = script.connect(link)?;
        speed(script, link, 100, 10_000)?;
        let seal = script.send_seal(link, &peer, b"shall we?")?;
        script.arrives(link, &seal.ack())?;
        script.run(wait)?;
        let (resp, _) = peer.respond(script, &seal, 1_200)?;
        script.arrives(link, &resp)?;
        ensure!(script.has("session") == in_time);
        script.link_is(link, "down")?;
    }
    Ok(())
}
