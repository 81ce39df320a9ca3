//! What a node announces on a link, and how often it answers there.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use super::partner::{Partner, Terms};
use super::{HOUR, MINUTE, SECOND};
use crate::craft::*;
use crate::profile::Profile::{Full, Leaf, Relay};
use crate::record::script::Script;
use crate::record::stories::Story;

pub(super) const STORIES: &[Story] = &[
    ("hello-of-a-leaf", Leaf, own_hello),
    ("hello-of-a-relay", Relay, own_hello),
    ("hello-of-a-full-node", Full, own_hello),
    ("hello-with-shorter-envelopes", Full, shorter_envelopes),
    ("hello-without-wall-time", Leaf, hello_without_time),
    ("hello-with-unknown-features", Leaf, unknown_features),
    ("eight-pings-a-minute", Leaf, pings),
    ("eight-answers-a-minute", Leaf, answers),
    ("two-links-and-the-direct-one", Leaf, two_links),
];

/// A link comes up. The node's HELLO has this time and no feature, and its `max_frame` is true.
fn announces(script: &mut Script, link: u32, unix: Option<u32>) -> Result<()> {
    let up = input::up(link, &script.peer()?.pk, MAX_FRAME, link.is_multiple_of(2));
    script.then(with(up, json!({ "announces": true })))?;
    let announced = script.out.event("hello").context("no HELLO")?;
    ensure!(
        announced["unix"] == json!(unix) && announced["features"] == 0,
        "{announced}"
    );
    ensure!(
        announced["maxFrame"] == "the longest that is read",
        "{announced}"
    );
    Ok(())
}

fn own_hello(script: &mut Script) -> Result<()> {
    script.cites("link.md#hello", &["LNK-6", "LNK-8", "CON-17"]);
    announces(script, 1, Some(UNIX))?;
    script.run(5 * HOUR + 900)?;
    announces(script, 2, Some(UNIX + 5 * 3_600))
}

fn shorter_envelopes(script: &mut Script) -> Result<()> {
    script.set("/config/maxEnvelope", 4_096.into())?;
    own_hello(script)
}

/// A node announces no time until it has one, and then also one that it was told.
fn hello_without_time(script: &mut Script) -> Result<()> {
    script.cites("link.md#hello", &["CON-17", "CON-14"]);
    script.set("/unix", Value::Null)?;
    announces(script, 1, None)?;
    script.datagram(1, &hello(3, MAX_FRAME, Some(UNIX + 77), 0))?;
    script.link_is(1, "down")?;
    script.run(MINUTE + 500)?;
    announces(script, 2, Some(UNIX + 77 + 60))
}

/// Unknown bits are ignored, and the newest HELLO says whether the neighbour forwards.
fn unknown_features(script: &mut Script) -> Result<()> {
    const UNASSIGNED: u32 = 1 << 5;
    const OPEN_NETWORK_RING_AND_ACCOUNTS: u32 = 0b1_1001;
    script.cites("link.md#hello", &["LNK-8", "LNK-11"]);
    let [relay, peer, other] = script.peers(0)?;
    script.link(1, &relay, true)?;
    script.hello(1, super::LEAF, 1_255)?;
    let features = UNASSIGNED | OPEN_NETWORK_RING_AND_ACCOUNTS;
    script.datagram(1, &hello(super::RELAY, u32::MAX, Some(UNIX), features))?;
    let mut partner = Partner::meet(script, 1, &peer, Terms::INITIATOR)?;
    partner.exchange(script)?;
    script.hello(1, super::LEAF, 1_255)?;
    script.send(&other, b"no way")?;
    ensure!(script.out.frames.is_empty());
    Ok(())
}

/// Nonces at both ends of each length of a varint.
const NONCES: [u32; 9] = [0, 127, 128, 16_383, 16_384, 1 << 21, 1 << 28, u32::MAX, 5];

fn pings(script: &mut Script) -> Result<()> {
    script.cites("link.md#ping", &["LNK-29", "MEM-11"]);
    script.relays([1, 2])?;
    let nine = NONCES
        .map(|nonce| frame(PING, &cat![varint(nonce), [0]]))
        .concat();
    for (wait, link) in [(0, 1), (0, 2), (MINUTE, 1), (HOUR, 1)] {
        script.run(wait)?;
        script.datagram(link, &nine)?;
        ensure!(script.frames(link, PING).len() == 8 && script.drops == [RATE_LIMITED]);
    }
    // PINGs and probes have a budget each.
    script.datagram(1, &frame(REACH_ASK, &cat![script.me.handle, [1, 1]]))?;
    ensure!(script.frames(1, REACH_ANSWER).len() == 1);
    Ok(())
}

/// A leaf answers 0 for itself and 255 for others, with any ttl. One more answer is allowed every 7.5 s.
fn answers(script: &mut Script) -> Result<()> {
    script.cites("routing.md#asking", &["RTE-54", "LNK-24"]);
    let [_, neighbour] = script.peers(2)?;
    let handles = [script.me.handle.clone(), neighbour.handle];
    let mut probes = Vec::new();
    for (number, nonce) in NONCES.into_iter().enumerate() {
        let ttl = u8::try_from(number % 3)?;
        probes.push(frame(
            REACH_ASK,
            &cat![handles[number % 2], varint(nonce), [ttl]],
        ));
    }
    for (wait, link, asked, answered) in [
        (0, 1, 9, 8),
        (0, 2, 1, 1),
        (7 * SECOND, 1, 1, 0),
        (SECOND, 1, 2, 1),
        (HOUR, 1, 9, 8),
    ] {
        script.run(wait)?;
        script.datagram(link, &probes[..asked].concat())?;
        ensure!(
            script.frames(link, REACH_ANSWER).len() == answered,
            "after {wait} ms"
        );
    }
    Ok(())
}

/// Of two links to a peer, messages take the one that will stay, also while the peer has yet to close the other.
fn two_links(script: &mut Script) -> Result<()> {
    script.cites("routing.md#introduction", &["RTE-29", "CON-4"]);
    let peer = script.peer()?;
    script.link(1, &peer, false)?;
    script.link(2, &peer, false)?;
    let mut partner = Partner::meet(script, 2, &peer, Terms::INITIATOR)?;
    script.run(SECOND)?;
    script.link_is(1, "down")?;
    partner.exchange(script)?;
    script.link(3, &peer, true)?;
    if script.me.pk < peer.pk {
        partner.link = 3;
    }
    partner.exchange(script)?;
    script.link_is(2, "down")
}
