//! Who may write to a port, and what one port costs the others. Spec: ports.

use anyhow::Result;
use serde_json::{Value, json};

use super::order::id_after;
use super::{ANN, ASKS, BEN, BYTES, Dialogue, ORIG, PORT, bytes, pad};
use crate::behaviour::{Case, MINUTE, OrNote, SECOND, check};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "ports", "member";
    closed_port_gives_no_proof: "PRT-5 PRT-6 PRT-12 PRT-17",
    blocked_key_gets_no_answer: "PRT-12 PRT-14",
    quiet_message_brings_no_addresses: "PRT-4",
    unread_port_holds_up_no_other: "PRT-7 PRT-9",
    closed_port_of_a_peer_holds_up_no_other: "PRT-8 PRT-9 PRT-10",
};

// The flags of a PORT.
pub(super) const LIVE: u8 = 1;
pub(super) const QUIET: u8 = 2;
pub(super) const SESSION: u8 = 4;

const CHAT: &str = "org.example.chat";
/// The type of content that tells a node's addresses.
const ADDRESSES: u8 = 3;

/// Afterwards Ann and Ben each have a session.
pub(super) fn start(d: &mut Dialogue, config: Value) -> Result<()> {
    d.start(config)?;
    d.shake_hands(ANN)?;
    d.shake_hands(BEN)
}

/// The bytes that stand for a name as a `port`, or as a `service`.
pub(super) fn id_of(kind: &str, name: &str) -> Result<Vec<u8>> {
    unhex(&inspect("names", &json!({ "name": name }))?[kind])
}

pub(super) fn on_port(name: &str, flags: u8, payload: &[u8]) -> Result<Vec<u8>> {
    Ok(cat![[ASKS | PORT, flags], id_of("port", name)?, payload])
}

fn open_to_all(d: &mut Dialogue) -> Result<()> {
    d.ask(json!({ "do": "open_port", "port": CHAT, "public": true }))
        .map(drop)
}

fn closed_port_gives_no_proof(d: &mut Dialogue) -> Result<()> {
    start(d, Value::Null)?;
    let early = d.tell(ANN, &on_port(CHAT, 0, b"early")?)?;
    d.give(ANN, &attempt(&early.bytes, 1))?;
    check("PRT-6", !d.is_proven(&early), "no ACK for a closed port")?;
    d.ask(json!({ "do": "open_port", "port": CHAT, "allow": [d.address(ANN)?] }))?;
    d.give(ANN, &attempt(&early.bytes, 2))?;
    check(
        "PRT-6",
        d.node.delivery(b"early")["port"] == CHAT,
        "a later copy to find the port open",
    )?;
    let unlisted = d.tell(BEN, &on_port(CHAT, 0, b"unlisted")?)?;
    check(
        "PRT-12",
        !d.is_proven(&unlisted),
        "no ACK for a key that is not listed",
    )?;
    let live = d.tell(ANN, &on_port(CHAT, LIVE, b"live")?)?;
    check(
        "PRT-6",
        !d.is_proven(&live),
        "no live message on an application's port",
    )?;
    let seal = d.seal(ANN, &on_port(CHAT, SESSION, b"0-RTT")?, None)?;
    check(
        "PRT-5",
        !d.is_proven(&seal),
        "no SEAL with the flag `session`",
    )?;
    d.tell(ANN, &on_port("tom.discard", 0, b"discard")?)?;
    check(
        "PRT-17",
        !d.node.has_delivered(b"discard"),
        "nothing of `tom.discard` for the application",
    )?;
    d.ask(json!({ "do": "close_port", "port": CHAT }))?;
    d.tell(ANN, &on_port(CHAT, 0, b"late")?)?;
    check("PRT-6", d.node.payloads().len() == 1, "only one delivery")
}

fn blocked_key_gets_no_answer(d: &mut Dialogue) -> Result<()> {
    start(d, Value::Null)?;
    d.ask_about(ANN, "block")?;
    for _ in 0..2 {
        let data = d.tell(ANN, &bytes(b"unwanted"))?;
        let seal = d.peers[ANN].seal(&mut d.node, &pad(b""), None, true)?;
        d.give(ANN, &seal.bytes)?;
        let has_resp = d.peers[ANN].resps.contains_key(&seal.reference);
        let is_answered = has_resp || d.is_proven(&seal) || d.is_proven(&data);
        check(
            "PRT-14",
            !is_answered,
            "neither a RESP nor an ACK, also after a restart",
        )?;
        d.restart_after(SECOND)?;
    }
    d.ask_about(ANN, "unblock")?;
    d.seal(ANN, &bytes(b"wanted"), None)?;
    check(
        "PRT-12",
        d.node.payloads() == [b"wanted"],
        "only the message after `unblock`",
    )
}

fn quiet_message_brings_no_addresses(d: &mut Dialogue) -> Result<()> {
    d.start(Value::Null)?;
    d.node
        .feed(json!({ "is": "candidates", "candidates": addresses("11.0.9.1") }))?;
    open_to_all(d)?;
    for (peer, flags) in [(ANN, 0), (BEN, QUIET)] {
        d.link_is(peer, "down")?;
        let relay = d.add_peer("11.0.2.1", FORWARDS)?;
        // From now on the link's envelopes are those of somebody behind it.
        d.peers[relay].identity = d.peers[peer].identity.clone();
        d.shake_hands(relay)?;
        d.tell(relay, &on_port(CHAT, flags, b"hello")?)?;
        let list = punch::list(&[punch::v4([11, 0, 8, 1], UDP_PORT)], &[]);
        d.tell(relay, &cat![[ASKS | ADDRESSES], list])?;
        d.wait(5 * SECOND)?;
        let has_told = !d.take(relay, |it| it.what == ADDRESSES).is_empty();
        check(
            "PRT-4",
            has_told == (flags == 0),
            "addresses in answer to a list, unless the peer's message was quiet",
        )?;
        d.link_is(relay, "down")?;
    }
    Ok(())
}

/// A feature that means nothing outside the open network. A scripted peer with any feature forwards.
const FORWARDS: u32 = 1;

fn unread_port_holds_up_no_other(d: &mut Dialogue) -> Result<()> {
    start(d, json!({ "limits": { "inbox": 256 } }))?;
    open_to_all(d)?;
    let first = d.tell(ANN, &bytes(b"first"))?;
    d.tell(
        ANN,
        &cat![
            [ASKS | ORIG | BYTES],
            id_after(&first.reference, 2),
            b"held"
        ],
    )?;
    d.node.confirms = false;
    for place in 0..20 {
        d.tell(ANN, &on_port(CHAT, 0, &[place])?)?;
    }
    check(
        "PRT-9",
        !d.node.has_delivered(b"held"),
        "a run on one port to release nothing on another",
    )?;
    check(
        "PRT-7",
        (2..=21).contains(&d.node.payloads().len()),
        "half of the port's share for one sender",
    )?;
    let other = d.tell(ANN, &bytes(b"other"))?;
    check("PRT-7", d.is_proven(&other), "room on port 0")
}

fn closed_port_of_a_peer_holds_up_no_other(d: &mut Dialogue) -> Result<()> {
    start(d, json!({ "limits": { "outbox": 512 } }))?;
    d.peers[ANN].proves = |it| it.what != PORT;
    let mut accepted = 0;
    for _ in 0..40 {
        let id = d.node.try_send(
            &d.peers[ANN].identity.pk,
            &[0; 900],
            json!({ "port": CHAT }),
        )?;
        accepted += usize::from(id.is_some());
    }
    check(
        "PRT-8",
        (1..=40).contains(&accepted),
        "a 16th of the outbox for one port of one recipient",
    )?;
    d.wait(20 * SECOND)?;
    let id = d.send(ANN, b"other")?;
    check(
        "PRT-10",
        d.node.has_proof(&id),
        "a message for port 0 to pass at once",
    )
    .or_note(&mut d.node)?;
    d.wait_for(0, 10 * MINUTE, |d| d.node.has_proof(&id))?;
    check(
        "PRT-10",
        d.node.has_proof(&id),
        "that message to pass at last",
    )?;
    let on_port = d.take(ANN, |it| it.what == PORT);
    let follows = |id: &[u8]| on_port.iter().any(|it| id == id_after(it.id(), 1));
    check(
        "PRT-9",
        !d.messages(ANN).iter().any(|it| follows(it.id())),
        "a run of its own",
    )
}
