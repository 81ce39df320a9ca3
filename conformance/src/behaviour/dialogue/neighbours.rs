//! What a node answers its neighbours. Spec: link; overlay.

use anyhow::Result;
use serde_json::{Value, json};

use super::Dialogue;
use super::relays::RELAYS;
use crate::behaviour::{Case, SECOND, check, require};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "basics", "sensor client member";
    other_version_closes_the_link: "LNK-10",
};

pub(super) const LEAF_CASES: &[Case<Dialogue>] = cases! { "basics", "sensor client";
    leaf_reaches_only_itself: "RTE-54",
};

pub(super) const OPEN_CASES: &[Case<Dialogue>] = cases! { "basics", "client member";
    hello_is_repeated_and_answered: "OVL-25 OVL-26",
    find_gets_its_peer_record: "OVL-4 OVL-19 RNG-24",
};

/// The bound of the hello interval, and of the first hello pause.
const LONGEST_HELLO_WAIT: u64 = 5 * SECOND;

fn other_version_closes_the_link(d: &mut Dialogue) -> Result<()> {
    const VERSION_AT: usize = 3;
    d.start_behind_relays()?;
    let relay = RELAYS[1];
    d.link_is(relay, "down")?;
    d.link_without_hello(relay)?;
    d.node.note("the next HELLO has version 2");
    d.datagram(relay, &patched(&open_hello(), VERSION_AT, &[2]))?;
    d.wait(SECOND)?;
    check("LNK-10", d.peers[relay].was_closed, "the link to be closed")?;
    check(
        "LNK-10",
        !d.peers[RELAYS[0]].was_closed,
        "the other link to stay up",
    )
}

fn leaf_reaches_only_itself(d: &mut Dialogue) -> Result<()> {
    const TTL: u8 = 2;
    d.start_behind_relays()?;
    let own = d.node.identity.handle.clone();
    let neighbour = d.peers[RELAYS[1]].identity.handle.clone();
    let stranger = d.node.rng.bytes(8);
    for (nonce, whom, handle, distance) in [
        (1, "itself", own, 0),
        (2, "its other neighbour", neighbour, 255),
        (3, "a stranger", stranger, 255),
    ] {
        d.datagram(RELAYS[0], &frame(REACH_ASK, &cat![handle, [nonce, TTL]]))?;
        d.wait(SECOND)?;
        let answers = d.bodies(RELAYS[0], REACH_ANSWER);
        let expected = format!("REACH! with the distance {distance} for {whom}");
        check(
            "RTE-54",
            answers == [cat![handle, [nonce, distance]]],
            &expected,
        )?;
    }
    Ok(())
}

fn hello_is_repeated_and_answered(d: &mut Dialogue) -> Result<()> {
    let neighbour = d.start_in_open_network()?;
    d.link_is(neighbour, "down")?;
    d.bodies(neighbour, HELLO);
    d.node.note(&format!(
        "peer {neighbour} has a new link, and its HELLO is lost"
    ));
    d.link_without_hello(neighbour)?;
    d.wait(2 * LONGEST_HELLO_WAIT + SECOND)?;
    let count = d.bodies(neighbour, HELLO).len();
    check(
        "OVL-25",
        count >= 3,
        "HELLO at least every 5 s until the neighbour's arrives",
    )?;
    d.greet(neighbour)?;
    d.wait(2 * LONGEST_HELLO_WAIT)?;
    d.bodies(neighbour, HELLO);
    d.greet(neighbour)?;
    d.wait(SECOND)?;
    let has_answered = !d.bodies(neighbour, HELLO).is_empty();
    check("OVL-26", has_answered, "an answer to a repeated HELLO")
}

fn find_gets_its_peer_record(d: &mut Dialogue) -> Result<()> {
    let neighbour = d.start_in_open_network()?;
    d.wait(10 * SECOND)?;
    find_record(d, neighbour).map(drop)
}

/// A neighbour asks for the node's peer record. Returns its fields.
pub(super) fn find_record(d: &mut Dialogue, neighbour: usize) -> Result<Value> {
    /// The offset of the frame in the body of a REPLY.
    const ANSWER_AT: usize = 13;
    let (route_nonce, find_nonce) = (d.node.rng.bytes(4), d.node.rng.bytes(4));
    let handle = d.node.identity.handle.clone();
    let find = frame(FIND, &cat![find_nonce, handle]);
    let no_more_hops = [0];
    d.node.note(&format!(
        "peer {neighbour} sends a ROUTE with a FIND for the node"
    ));
    d.datagram(
        neighbour,
        &frame(ROUTE, &cat![route_nonce, no_more_hops, handle, find]),
    )?;
    d.wait(SECOND)?;
    let replies = d.bodies(neighbour, REPLY);
    let reply = replies.iter().find(|it| it.starts_with(&route_nonce));
    let reply = require("RNG-24", reply, "a REPLY with the ROUTE's nonce")?;
    let record = reply
        .get(ANSWER_AT..)
        .and_then(|it| only_record(it, &find_nonce));
    let record = require(
        "OVL-19",
        record,
        "a FOUND with the FIND's nonce and one peer record",
    )?;
    check(
        "OVL-19",
        record.starts_with(&d.node.identity.key()?),
        "its own peer record",
    )?;
    let ask = json!({ "bytes": hex(record), "unix": d.node.unix(), "skew": 300 });
    require(
        "OVL-4",
        inspect("beat", &ask).ok(),
        "a peer record that is valid and fresh",
    )
}

/// The peer record in a FOUND with this nonce, one record and no contacts.
fn only_record<'a>(found: &'a [u8], nonce: &[u8]) -> Option<&'a [u8]> {
    let (_, body) = split_frames(found).find(|(ftype, _)| *ftype == FOUND)?;
    body.strip_prefix(nonce)?
        .strip_prefix(&[1])?
        .strip_suffix(&[0])
}
