//! How a link begins, what it must carry, and which of two links stays. Spec: link; routing, "Introduction".

use anyhow::Result;
use serde_json::json;

use super::peer::ScriptedPeer;
use super::relays::RELAYS;
use super::{ANN, Dialogue, MOMENT, bytes};
use crate::behaviour::{Case, SECOND, check};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "links", "sensor member";
    neighbour_learns_its_address: "LNK-31",
    other_version_ends_the_datagram: "LNK-10",
    lower_key_keeps_its_link: "RTE-29",
    newer_link_of_one_dialler_stays: "RTE-29",
};

pub(super) const CLIENT_CASES: &[Case<Dialogue>] = cases! { "links", "sensor client member";
    longest_envelope_arrives_with_a_full_trace: "LNK-6 LNK-11",
    nonce_of_each_length_comes_back: "LNK-7 LNK-29",
};

fn neighbour_learns_its_address(d: &mut Dialogue) -> Result<()> {
    d.node.start(json!({}))?;
    let peer = d.add_peer("11.0.7.1", 0)?;
    d.wait(SECOND)?;
    let one_ipv4_address = cat![[1], [4, 6], [11, 0, 7, 1], UDP_PORT.to_le_bytes()];
    check(
        "LNK-31",
        d.bodies(peer, CANDIDATES) == [one_ipv4_address],
        "CANDIDATES with the address at which it sees the neighbour",
    )
}

fn other_version_ends_the_datagram(d: &mut Dialogue) -> Result<()> {
    const VERSION_AT: usize = 3;
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    let relay = RELAYS[1];
    d.link_is(relay, "down")?;
    d.link_without_hello(relay)?;
    let data = d.peers[ANN].data(&mut d.node, &bytes(b"behind"))?;
    d.node.note("the next HELLO has version 2");
    let greeting = patched(&open_hello(), VERSION_AT, &[2]);
    d.datagram(relay, &cat![greeting, framed(&data.bytes)])?;
    d.wait(SECOND)?;
    let is_ignored = !d.node.has_delivered(b"behind");
    check("LNK-10", is_ignored, "the DATA behind it to be ignored")?;
    d.give(ANN, &data.bytes)?;
    let is_delivered = d.node.has_delivered(b"behind");
    check("LNK-10", is_delivered, "that DATA to count on another link")
}

fn longest_envelope_arrives_with_a_full_trace(d: &mut Dialogue) -> Result<()> {
    const LONGEST: u16 = 1_200;
    const TRACE_TAG: u8 = 1;
    const EIGHT_ENTRIES: u8 = 48;
    const PATH_AT: usize = 2;
    d.start_behind_relays()?;
    let (ephemeral, expiry) = (d.node.rng.hex(32), d.node.unix() + 3_600);
    let seal = |payload: &[u8]| {
        let ann = &d.peers[ANN].identity;
        let ask = ann.seal(&d.node.identity, &ephemeral, expiry, &bytes(payload));
        Sealed::make("seal", with(ask, json!({ "trace": true })))
    };
    let payload = vec![7; usize::from(LONGEST) - seal(b"")?.bytes.len()];
    let after_eight_hops = patched(&seal(&payload)?.bytes, PATH_AT, &[0]);
    let entries = d.node.rng.bytes(EIGHT_ENTRIES.into());
    let trace = cat![[TRACE_TAG, EIGHT_ENTRIES], entries];
    let body = cat![LONGEST.to_le_bytes(), after_eight_hops, trace];
    d.datagram(RELAYS[0], &frame(ENVELOPE, &body))?;
    d.wait(SECOND)?;
    check(
        "LNK-6",
        d.node.has_delivered(&payload),
        "the delivery of an envelope of 1,200 B in a frame of 1,255 B",
    )
}

fn nonce_of_each_length_comes_back(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let limits = [7, 14, 21, 28].map(|bits| [(1 << bits) - 1, 1 << bits]);
    for nonce in limits.into_iter().flatten().chain([u32::MAX]) {
        d.datagram(RELAYS[0], &frame(PING, &cat![varint(nonce), [0]]))?;
        // A node answers only 8 PINGs a minute.
        d.wait(10 * SECOND)?;
        check(
            "LNK-7",
            d.bodies(RELAYS[0], PING)
                .contains(&cat![varint(nonce), [1]]),
            &format!("an answer to PING with the nonce {nonce}"),
        )?;
    }
    Ok(())
}

/// A new identity, whose key is below or above the node's.
fn identity_with_key(d: &mut Dialogue, is_lower: bool) -> Result<Peer> {
    loop {
        let identity = d.node.rng.peer()?;
        if (identity.key()? < d.node.identity.key()?) == is_lower {
            return Ok(identity);
        }
    }
}

/// Each link to an identity has a scripted peer of its own, whose number this returns.
fn add_link(d: &mut Dialogue, identity: &Peer, node_dials: bool) -> Result<usize> {
    let peer = d.peers.len();
    let dialler = if node_dials { "the node" } else { "that peer" };
    d.node
        .note(&format!("{dialler} dials the link of peer {peer}"));
    d.peers
        .push(ScriptedPeer::new(peer, identity.clone(), "11.0.0.1", 0));
    d.is_dialling = node_dials;
    d.link(peer)?;
    d.wait(MOMENT)?;
    Ok(peer)
}

/// Gives the node two links to a new peer. `node_dials` says which of them it has dialled, the older first.
fn expect_to_stay(
    d: &mut Dialogue,
    peer_is_lower: bool,
    node_dials: [bool; 2],
    stays: usize,
) -> Result<()> {
    let identity = identity_with_key(d, peer_is_lower)?;
    let side = if peer_is_lower { "lower" } else { "higher" };
    d.node
        .note(&format!("the next two peers are one, with a {side} key"));
    let older = add_link(d, &identity, node_dials[0])?;
    let newer = add_link(d, &identity, node_dials[1])?;
    let (links, goes) = ([older, newer], 1 - stays);
    let (kept, redundant) = (links[stays], links[goes]);
    d.send(kept, b"direct")?;
    check(
        "RTE-29",
        !d.peers[kept].was_closed && !d.messages(kept).is_empty(),
        &format!("the link of peer {kept} to stay, and to carry a message"),
    )?;
    if node_dials[goes] {
        let is_closed = d.peers[redundant].was_closed;
        check("RTE-29", is_closed, "it to close the link that it dialled")?;
    } else {
        d.link_is(redundant, "down")?;
    }
    d.link_is(kept, "down")
}

fn lower_key_keeps_its_link(d: &mut Dialogue) -> Result<()> {
    d.node.start(json!({}))?;
    for peer_is_lower in [false, true] {
        let (by_lower, by_higher) = (!peer_is_lower, peer_is_lower);
        expect_to_stay(d, peer_is_lower, [by_lower, by_higher], 0)?;
        expect_to_stay(d, peer_is_lower, [by_higher, by_lower], 1)?;
    }
    Ok(())
}

fn newer_link_of_one_dialler_stays(d: &mut Dialogue) -> Result<()> {
    d.node.start(json!({}))?;
    for peer_is_lower in [false, true] {
        for node_dials in [false, true] {
            expect_to_stay(d, peer_is_lower, [node_dials; 2], 1)?;
        }
    }
    Ok(())
}
