//! The rows of the book's table of retries: when each copy leaves, and whether the wait doubles.

use anyhow::{Result, ensure};
use serde_json::json;

use super::partner::{Partner, Terms};
use super::{BYTES_WITH_ORIG, HOUR, LEAF, MINUTE, SECOND, retried_after, retried_at};
use crate::craft::*;
use crate::profile::Profile::Leaf;
use crate::record::script::Script;
use crate::record::stories::Story;

pub(super) const STORIES: &[Story] = &[
    ("wait-for-a-proof-doubles", Leaf, proof_wait),
    ("round-trip-of-a-link", Leaf, link_round_trip),
    ("round-trip-of-a-route", Leaf, route_round_trip),
    ("messages-wait-apart", Leaf, apart),
    ("early-retries-keep-the-wait", Leaf, early),
    ("link-refuses-a-copy", Leaf, refused),
    ("neighbour-turns-out-a-leaf", Leaf, turns_leaf),
    ("nack-with-one-link", Leaf, nack_one_link),
    ("nack-with-two-links", Leaf, nack_two_links),
    ("full-moves-into-the-session", Leaf, full),
    ("blocked-link-keeps-its-order", Leaf, blocked),
    ("many-wait-for-a-link", Leaf, many_wait),
    ("blocked-link-goes-down", Leaf, blocked_goes),
    ("first-copy-is-lost-with-its-link", Leaf, first_copy_lost),
    ("moved-copy-is-in-flight", Leaf, moved),
    ("recipient-is-a-leaf", Leaf, to_a_leaf),
];

/// The shortest waits for a TAKEN, and then for the proof. Spec DLV-8.
const TAKEN_WAIT: u64 = 300;
const PROOF_WAIT: u64 = 700;

/// Every copy is taken and none is proven. After 16, the message gets the next counter.
fn proof_wait(script: &mut Script) -> Result<()> {
    let rules = &["DLV-8", "DLV-9", "DLV-10", "DLV-31", "SES-33", "SES-34"];
    script.cites("delivery.md#every-retry", rules);
    let mut partner = Partner::connect(script, Terms::INITIATOR)?;
    let first = partner.send(script, b"take it")?;
    let wait = |doublings: u8| (PROOF_WAIT << doublings).min(HOUR);
    for number in 1..16 {
        script.taken(1, &first)?;
        ensure!(retried_after(script, wait(number - 1), 1)? == attempt(&first.bytes, number));
    }
    script.taken(1, &first)?;
    let again = retried_after(script, HOUR, 1)?;
    let again = partner.decrypt(again)?;
    let content = unhex(&again.fields["content"])?;
    ensure!(content == cat![[BYTES_WITH_ORIG], first.reference, b"take it"]);
    ensure!(retried_after(script, HOUR, 1)? == attempt(&again.bytes, 1));
    partner.prove(script, &again)?;
    script.arrives(1, &first.ack())?;
    ensure!(script.drops == [ACK_REPEAT] && script.run(3 * HOUR)?.is_empty());
    Ok(())
}

/// The first TAKEN of each copy is a sample. Three times the smoothed value is doubled like the shortest wait.
fn link_round_trip(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#retry-schedule", &["DLV-8", "DLV-9"]);
    let mut partner = Partner::connect(script, Terms::INITIATOR)?;
    for sample in [200, 441, 10] {
        let data = partner.send(script, b"measures")?;
        script.run(sample - 1)?;
        script.taken(1, &data)?;
        script.run(20)?;
        script.taken(1, &data)?;
        partner.prove(script, &data)?;
    }
    let smoothed = (3 * ((3 * 200 + 441) / 4) + 10) / 4;
    let data = partner.send(script, b"waits")?;
    retried_after(script, 3 * smoothed, 1)?;
    retried_after(script, 6 * smoothed, 1)?;
    partner.prove(script, &data)
}

/// A proof is a sample only if one copy was sent. A second TAKEN does not start the wait again.
fn route_round_trip(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#retry-schedule", &["DLV-8", "DLV-9"]);
    let [_, peer] = script.peers(1)?;
    for sample in [600, 1_003] {
        let seal = script.send_seal(1, &peer, b"measures")?;
        script.taken(1, &seal)?;
        script.run(sample - 2)?;
        script.arrives(1, &seal.ack())?;
    }
    let wait = 3 * ((3 * 600 + 1_003) / 4);
    for _ in 0..2 {
        let seal = script.send_seal(1, &peer, b"waits")?;
        script.taken(1, &seal)?;
        let taken_at = script.now;
        script.run(500)?;
        script.taken(1, &seal)?;
        retried_at(script, taken_at + wait, 1)?;
        script.taken(1, &seal)?;
        retried_after(script, 2 * wait, 1)?;
        script.arrives(1, &seal.ack())?;
    }
    Ok(())
}

/// Each message has its own timer and doublings. One TAKEN names two of them.
fn apart(script: &mut Script) -> Result<()> {
    script.cites(
        "delivery.md#retry-schedule",
        &["DLV-8", "DLV-9", "DLV-5", "LNK-21"],
    );
    let mut partner = Partner::connect(script, Terms::INITIATOR)?;
    let old = partner.send(script, b"old")?;
    for doublings in 0..4 {
        retried_after(script, TAKEN_WAIT << doublings, 1)?;
    }
    let old_is_due = script.now + (TAKEN_WAIT << 4);
    let untaken = partner.send(script, b"not taken")?;
    let untaken_is_due = script.now + TAKEN_WAIT;
    let one = partner.send(script, b"one")?;
    let other = partner.send(script, b"other")?;
    script.datagram(
        1,
        &frame(TAKEN, &cat![[3], one.reference, [9; 8], other.reference]),
    )?;
    let taken_are_due = script.now + PROOF_WAIT;
    retried_at(script, untaken_is_due, 1)?;
    partner.prove(script, &untaken)?;
    partner.prove(script, &one)?;
    retried_at(script, taken_are_due, 1)?;
    partner.prove(script, &other)?;
    retried_at(script, old_is_due, 1)?;
    partner.prove(script, &old)?;
    // Their places are used again, with the shortest wait.
    let new = partner.send(script, b"new")?;
    retried_after(script, TAKEN_WAIT, 1)?;
    partner.prove(script, &new)
}

/// The only link goes down and comes back. The retry leaves a second after the last copy, or at once.
fn early(script: &mut Script) -> Result<()> {
    script.cites(
        "delivery.md#every-retry",
        &["DLV-11", "DLV-13", "DLV-28", "DLV-32"],
    );
    let [relay, peer] = script.peers(1)?;
    let seal = script.send_seal(1, &peer, b"hold on")?;
    for doublings in 0..3 {
        retried_after(script, TAKEN_WAIT << doublings, 1)?;
    }
    let left = script.now;
    script.link_is(1, "down")?;
    script.up(2, &relay)?;
    retried_at(script, left + SECOND, 2)?;
    // A TAKEN does not delay a retry that was brought forward.
    let left = script.now;
    script.up(3, &peer)?;
    script.taken(2, &seal)?;
    retried_at(script, left + SECOND, 3)?;
    script.link_is(2, "down")?;
    retried_at(script, left + SECOND + (TAKEN_WAIT << 3), 3)?;

    script.link_is(3, "down")?;
    script.run(10 * MINUTE)?;
    script.link(4, &relay, true)?;
    ensure!(script.sent(4, SEAL).len() == 1, "not when the link came up");
    retried_after(script, TAKEN_WAIT << 4, 4)?;
    script.arrives(4, &seal.ack())
}

/// The driver reports that a copy was not sent.
fn refused(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#every-retry", &["DLV-11", "DLV-13", "DLV-32"]);
    let mut partner = Partner::connect(script, Terms::INITIATOR)?;
    let data = partner.send(script, b"once more")?;
    retried_after(script, TAKEN_WAIT, 1)?;
    retried_after(script, TAKEN_WAIT << 1, 1)?;
    script.now += TAKEN_WAIT << 2;
    script.input(with(input::tick(), json!({ "fails": true })))?;
    ensure!(script.sent(1, DATA).len() == 1);
    retried_after(script, SECOND, 1)?;
    retried_after(script, TAKEN_WAIT << 3, 1)?;
    partner.prove(script, &data)
}

/// A copy went to a neighbour before its HELLO. That neighbour forwards nothing.
fn turns_leaf(script: &mut Script) -> Result<()> {
    script.cites(
        "delivery.md#every-retry",
        &["DLV-42", "DLV-28", "LNK-9", "LNK-11"],
    );
    let [leaf, unknown, relay, peer] = script.peers(0)?;
    script.link(1, &leaf, true)?;
    let seal = script.send_seal(1, &peer, b"pass it on")?;
    for doublings in 0..3 {
        retried_after(script, TAKEN_WAIT << doublings, 1)?;
    }
    let left = script.now;
    script.hello(1, LEAF, 1_255)?;
    script.up_as(2, &unknown, 9, 1_255)?;
    script.up_as(3, &relay, super::RELAY, 1_255)?;
    retried_at(script, left + SECOND, 3)?;
    retried_after(script, TAKEN_WAIT << 3, 3)?;
    script.arrives(3, &seal.ack())
}

/// With no other relay, a NACK changes neither the schedule nor the envelope.
fn nack_one_link(script: &mut Script) -> Result<()> {
    script.cites("routing.md#nacks", &["RTE-36", "RTE-57", "DLV-2"]);
    let [_, leaf, peer] = script.peers(1)?;
    script.up_as(2, &leaf, LEAF, 1_255)?;
    let mut partner = Partner::meet(script, 1, &peer, Terms::INITIATOR)?;
    let data = partner.send(script, b"try again")?;
    retried_after(script, TAKEN_WAIT, 1)?;
    retried_after(script, TAKEN_WAIT << 1, 1)?;
    for (number, code) in [(3, NACK_NO_ROUTE), (4, NACK_FULL), (5, NACK_TOO_BIG)] {
        let due = script.now + (TAKEN_WAIT << (number - 1));
        script.arrives(1, &data.nack(code))?;
        ensure!(script.quiet() && retried_at(script, due, 1)? == attempt(&data.bytes, number));
    }
    partner.prove(script, &data)
}

/// With one other relay, every second retry may be early.
fn nack_two_links(script: &mut Script) -> Result<()> {
    script.cites("routing.md#nacks", &["RTE-36", "RTE-57", "DLV-32"]);
    let [_, _, peer] = script.peers(2)?;
    script.send(&peer, b"try elsewhere")?;
    let seal = peer.decrypt(retried_after(script, 400, 1)?)?;
    retried_after(script, TAKEN_WAIT, 2)?;
    retried_after(script, TAKEN_WAIT << 1, 1)?;
    for (doublings, code) in [(2, NACK_NO_ROUTE), (3, NACK_FULL), (4, NACK_TOO_BIG)] {
        let left = script.now;
        script.arrives(1, &seal.nack(code))?;
        retried_at(script, left + SECOND, 2)?;
        let left = script.now;
        script.arrives(2, &seal.nack(code))?;
        retried_at(script, left + (TAKEN_WAIT << doublings), 1)?;
    }
    script.arrives(1, &seal.ack())
}

/// The recipient has no room for a 0-RTT message, but answers its handshake.
fn full(script: &mut Script) -> Result<()> {
    script.cites("routing.md#nacks", &["RTE-36", "SES-33", "DLV-10"]);
    let peer = script.connect(1)?;
    let seal = script.send_seal(1, &peer, b"no room")?;
    let due = script.now + TAKEN_WAIT;
    script.arrives(1, &seal.nack(NACK_FULL))?;
    ensure!(retried_at(script, due, 1)? == attempt(&seal.bytes, 1));
    let mut partner = Partner::answer(script, 1, &peer, &seal)?;
    script.arrives(1, &seal.nack(NACK_NO_ROUTE))?;
    ensure!(script.quiet(), "a session does not help against that");
    script.arrives(1, &seal.nack(NACK_FULL))?;
    let data = partner.sent(script)?;
    retried_after(script, TAKEN_WAIT << 2, 1)?;
    partner.prove(script, &data)
}

/// Nothing leaves over a blocked link, and nothing is lost. Bulk comes last.
fn blocked(script: &mut Script) -> Result<()> {
    const BULK: u8 = 3;
    script.cites("routing.md#order", &["RTE-38", "DLV-29"]);
    let partner = Partner::connect(script, Terms::INITIATOR)?;
    script.link_is(1, "blocked")?;
    let bulk = input::send(&partner.peer.pk, b"bulk", None);
    script.then(with(bulk, json!({ "class": BULK })))?;
    for payload in [b"1", b"2", b"3"] {
        script.send(&partner.peer, payload)?;
    }
    let incoming = partner.writes(script, 1, super::PAD_WITH_ACK)?;
    ensure!(script.quiet());
    script.run(100)?;
    // The ACK, and two of the three.
    script.then(with(input::link(1, "writable"), json!({ "first": 3 })))?;
    ensure!(script.proves(1, &incoming) && script.sent(1, DATA).len() == 2);
    script.link_is(1, "down")
}

/// More waits for the link than one datagram holds. Each leaves as attempt 0.
fn many_wait(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#every-retry", &["DLV-28", "LNK-8"]);
    let mut partner = Partner::connect(script, Terms::INITIATOR)?;
    script.link_is(1, "down")?;
    for number in 0..5 {
        script.send(&partner.peer, &[number; 250])?;
    }
    ensure!(script.run(HOUR)?.is_empty());
    script.link(2, &partner.peer, true)?;
    partner.link = 2;
    let copies = script.sent(2, DATA);
    ensure!(copies.len() == 5);
    for copy in copies {
        let data = partner.session.decrypt(&partner.peer, copy, None)?;
        partner.prove(script, &data)?;
    }
    Ok(())
}

/// A copy that never left keeps its attempt number.
fn blocked_goes(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#every-retry", &["DLV-29", "DLV-33"]);
    let [peer, _] = script.peers(2)?;
    script.link_is(1, "blocked")?;
    script.send(&peer, b"is queued")?;
    script.run(100)?;
    script.link_is(1, "down")?;
    let seal = script.sent_seal(2, &peer)?;
    ensure!(seal.bytes == attempt(&seal.bytes, 0));
    script.arrives(2, &seal.ack())
}

/// Only the first copy is replaced at once. A link that carries no copy changes nothing when it goes down.
fn first_copy_lost(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#every-retry", &["DLV-11", "DLV-13", "DLV-32"]);
    let [peer, _, leaf] = script.peers(2)?;
    script.up_as(3, &leaf, LEAF, 1_255)?;
    let seal = script.send_seal(1, &peer, b"hold on")?;
    script.link_is(1, "down")?;
    ensure!(script.sent(2, SEAL) == [attempt(&seal.bytes, 1)]);
    for doublings in 0..3 {
        retried_after(script, TAKEN_WAIT << doublings, 2)?;
    }
    let due = script.now + (TAKEN_WAIT << 3);
    script.link_is(3, "down")?;
    script.up_as(4, &leaf, LEAF, 1_255)?;
    retried_at(script, due, 2)?;
    script.arrives(2, &seal.ack())
}

/// A copy moves from a blocked link. Its wait starts when it leaves, and the new neighbour's receipts count.
fn moved(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#every-retry", &["DLV-29", "LNK-21"]);
    let [peer, _] = script.peers(2)?;
    script.link_is(1, "blocked")?;
    script.link_is(2, "blocked")?;
    script.send(&peer, b"is queued")?;
    let queued = script.now;
    script.run(SECOND)?;
    script.link_is(2, "writable")?;
    let seal = peer.decrypt(retried_at(script, queued + 4 * TAKEN_WAIT, 2)?)?;
    script.link_is(1, "writable")?;
    script.taken(2, &seal)?;
    ensure!(script.says("relayed"));
    ensure!(retried_after(script, PROOF_WAIT, 1)? == attempt(&seal.bytes, 1));
    script.arrives(1, &seal.ack())
}

/// A link to the recipient needs no forwarding. Other links come and go, and the schedule stays.
fn to_a_leaf(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#every-retry", &["DLV-42", "RTE-43", "RTE-1"]);
    let [peer, other] = script.peers(0)?;
    script.up_as(1, &peer, LEAF, 1_255)?;
    let seal = script.send_seal(1, &peer, b"from leaf to leaf")?;
    for doublings in 0..3 {
        retried_after(script, TAKEN_WAIT << doublings, 1)?;
    }
    let due = script.now + (TAKEN_WAIT << 3);
    script.up_as(2, &other, LEAF, 1_255)?;
    script.link_is(2, "down")?;
    retried_at(script, due, 1)?;
    script.taken(1, &seal)?;
    ensure!(script.quiet(), "the recipient's TAKEN is no state");
    script.arrives(1, &seal.ack())
}
