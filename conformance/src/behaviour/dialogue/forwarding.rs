//! What a relay does with the copies of others, and with their answers. Spec: routing; link.

use anyhow::Result;
use serde_json::Value;

use super::{ANN, BEN, DAY_S, Dialogue, MOMENT};
use crate::behaviour::{Case, HOUR, MINUTE, OrNote, SECOND, check, check_tuning};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "forwarding", "member";
    copy_without_a_way_may_come_again: "ENV-18 RTE-46 RTE-47",
    stuck_copy_gets_a_nack: "RTE-6 RTE-46",
    proven_copy_goes_no_further: "DLV-23",
    expired_copy_goes_no_further: "ENV-27",
    copy_keeps_its_out_link: "RTE-7",
    passed_starts_at_the_last_relay: "LNK-19",
    passed_returns_once: "LNK-20 RTE-49 RTE-50",
    way_back_lasts_a_day: "RTE-9",
    only_the_out_link_is_proven: "RTE-11 RTE-18 RTE-21",
    answers_do_not_renew_a_proof: "RTE-18",
    long_frame_waits_for_hello: "ENV-8 LNK-9",
    every_link_takes_a_short_frame: "LNK-11",
    trace_needs_room_for_eight_relays: "LNK-6 LNK-15",
};

/// The bounds of the relay hold time.
const SHORTEST_HOLD: u64 = 500;
const LONGEST_HOLD: u64 = 5 * SECOND;
const SHORT: usize = 64;
/// The longest envelope that every link carries.
const CARRIED_BY_ALL: usize = 1_200;
const UNKNOWN_DISTANCE: u8 = 255;

/// A DATA that no peer can decrypt. With the flag `P`, it commits to its secret.
fn copy_until(d: &mut Dialogue, dst: &[u8], flags: u8, len: usize, expiry: u32) -> Result<Sealed> {
    let normal_class = 2 << 4;
    let (sid_and_counter, secret) = (d.node.rng.bytes(6), d.node.rng.bytes(16));
    let head = header(DATA, flags | normal_class, 8, expiry, dst);
    let mut bytes = cat![head, sid_and_counter];
    if flags & P != 0 {
        bytes.extend(commitment(expiry, dst, &secret)?);
    }
    bytes.extend(d.node.rng.bytes(len - bytes.len()));
    Sealed::new(bytes, secret, Value::Null)
}

/// Ann gives the node a new copy.
fn give_copy(d: &mut Dialogue, dst: &[u8], flags: u8, len: usize) -> Result<Sealed> {
    let copy = copy_until(d, dst, flags, len, d.node.unix() + 600)?;
    d.give(ANN, &copy.bytes)?;
    Ok(copy)
}

fn has_got(d: &Dialogue, peer: usize, copy: &Sealed) -> bool {
    const BEHIND_PATH: usize = 3;
    let mut frames = d.peers[peer].frames.iter();
    frames.any(|(ftype, it)| *ftype == ENVELOPE && it.ends_with(&copy.bytes[BEHIND_PATH..]))
}

/// Starts a node between Ann and Ben, and returns Ben's handle.
fn start(d: &mut Dialogue) -> Result<Vec<u8>> {
    d.start(Value::Null)?;
    Ok(d.peers[BEN].identity.handle.clone())
}

/// Adds a neighbour that forwards.
fn add_relay(d: &mut Dialogue, ip: &str) -> Result<usize> {
    let relay = d.add_peer(ip, 0)?;
    d.peers[relay].forwards = true;
    d.greet(relay)?;
    Ok(relay)
}

/// Ann gives a copy for a new stranger, which has to leave over the node's only relay.
fn forward_over(d: &mut Dialogue, relay: usize, flags: u8) -> Result<Sealed> {
    let stranger = d.node.rng.bytes(8);
    let copy = give_copy(d, &stranger, flags, SHORT)?;
    let is_forwarded = has_got(d, relay, &copy);
    check("RTE-1", is_forwarded, "the copy at the only relay")?;
    Ok(copy)
}

/// The relay claims a link to each destination that the node has asked it for.
fn answer_probes(d: &mut Dialogue, relay: usize) -> Result<()> {
    for probe in d.bodies(relay, REACH_ASK) {
        if let [question @ .., _ttl] = probe.as_slice() {
            d.datagram(relay, &frame(REACH_ANSWER, &cat![question, [1]]))?;
        }
    }
    Ok(())
}

fn copy_without_a_way_may_come_again(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    let stranger = d.node.rng.bytes(8);
    let copy = give_copy(d, &stranger, P, SHORT)?;
    let is_refused = d.nack_for(&copy) == Some(NACK_NO_ROUTE);
    check("RTE-46", is_refused, "NO_ROUTE if no neighbour forwards")?;
    let relay = add_relay(d, "11.0.2.1")?;
    d.give(ANN, &copy.bytes)?;
    check(
        "RTE-47",
        has_got(d, relay, &copy),
        "the same attempt to pass once there is a way",
    )
}

fn stuck_copy_gets_a_nack(d: &mut Dialogue) -> Result<()> {
    let ben = start(d)?;
    d.link_is(BEN, "blocked")?;
    let first = give_copy(d, &ben, P, SHORT)?;
    d.wait(LONGEST_HOLD)?;
    let is_refused = d.nack_for(&first) == Some(NACK_FULL);
    check("RTE-46", is_refused, "FULL if the link stays blocked")?;
    let second = give_copy(d, &ben, P, SHORT)?;
    d.link_is(BEN, "down")?;
    d.wait(MOMENT)?;
    let is_refused = d.nack_for(&second) == Some(NACK_NO_ROUTE);
    check("RTE-46", is_refused, "NO_ROUTE if that link goes down")
}

fn proven_copy_goes_no_further(d: &mut Dialogue) -> Result<()> {
    let ben = start(d)?;
    d.link_is(BEN, "blocked")?;
    let proven = give_copy(d, &ben, P, SHORT)?;
    let other = give_copy(d, &ben, P, SHORT)?;
    d.give(BEN, &proven.ack())?;
    d.link_is(BEN, "writable")?;
    d.wait(LONGEST_HOLD)?;
    check("RTE-6", has_got(d, BEN, &other), "the other copy to leave")?;
    check("DLV-23", d.is_proven(&proven), "the ACK to be passed back")?;
    check(
        "DLV-23",
        !has_got(d, BEN, &proven) && d.nack_for(&proven).is_none(),
        "the proven copy to be dropped, without a NACK",
    )
}

fn expired_copy_goes_no_further(d: &mut Dialogue) -> Result<()> {
    let ben = start(d)?;
    // The next second has to begin while every relay still holds the copies.
    d.wait(2 * SECOND - d.node.now % SECOND - SHORTEST_HOLD / 2)?;
    d.link_is(BEN, "blocked")?;
    let expiring = copy_until(d, &ben, P, SHORT, d.node.unix())?;
    d.give(ANN, &expiring.bytes)?;
    let other = give_copy(d, &ben, P, SHORT)?;
    d.wait(2 * MOMENT)?;
    d.link_is(BEN, "writable")?;
    d.wait(MOMENT)?;
    check("RTE-6", has_got(d, BEN, &other), "the other copy to leave")?;
    let is_dropped = !has_got(d, BEN, &expiring);
    check("ENV-27", is_dropped, "the expired copy to be dropped")
}

fn copy_keeps_its_out_link(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    let stranger = d.node.rng.bytes(8);
    let chosen = add_relay(d, "11.0.2.1")?;
    d.link_is(chosen, "blocked")?;
    let copy = give_copy(d, &stranger, P, SHORT)?;
    let nearer = add_relay(d, "11.0.3.1")?;
    d.node.note("a second copy makes the node probe");
    give_copy(d, &stranger, P, SHORT)?;
    answer_probes(d, nearer)?;
    d.link_is(chosen, "writable")?;
    d.wait(LONGEST_HOLD)?;
    check(
        "RTE-7",
        has_got(d, chosen, &copy) && !has_got(d, nearer, &copy),
        "the first copy to leave only over the link that was chosen for it",
    )
}

fn passed_starts_at_the_last_relay(d: &mut Dialogue) -> Result<()> {
    let ben = start(d)?;
    let copy = give_copy(d, &ben, P, SHORT)?;
    let is_told = d.bodies(ANN, PASSED) == [copy.reference];
    check("LNK-19", is_told, "PASSED for a copy to a neighbour")?;
    give_copy(d, &ben, 0, SHORT)?;
    let is_quiet = d.bodies(ANN, PASSED).is_empty();
    check("LNK-19", is_quiet, "none for a copy without a commitment")?;
    let relay = add_relay(d, "11.0.2.1")?;
    forward_over(d, relay, P)?;
    let is_quiet = d.bodies(ANN, PASSED).is_empty();
    check("LNK-19", is_quiet, "none for a copy to another relay")
}

fn passed_returns_once(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    let relay = add_relay(d, "11.0.2.1")?;
    let copy = forward_over(d, relay, P)?;
    for (rule, from, count, expected) in [
        ("RTE-50", BEN, 0, "another link's PASSED to be dropped"),
        ("LNK-20", relay, 1, "the out-link's PASSED to reach Ann"),
        ("RTE-49", relay, 0, "a second PASSED to be dropped"),
    ] {
        d.datagram(from, &frame(PASSED, &copy.reference))?;
        d.wait(MOMENT)?;
        let passed = d.bodies(ANN, PASSED);
        let is_right = passed == vec![copy.reference.clone(); count];
        check(rule, is_right, expected)?;
    }
    Ok(())
}

/// Time passes without a step, which spares the node hours of upkeep. Its links stay up.
fn skip(d: &mut Dialogue, ms: u64) -> Result<()> {
    d.node.note(&format!("{} s pass", ms / SECOND));
    d.node.now += ms;
    d.node.feed(input::tick())?;
    d.wait(MINUTE)
}

fn way_back_lasts_a_day(d: &mut Dialogue) -> Result<()> {
    let ben = start(d)?;
    let copy = copy_until(d, &ben, P, SHORT, d.node.unix() + DAY_S - 600)?;
    d.give(ANN, &copy.bytes)?;
    skip(d, 23 * HOUR)?;
    d.give(BEN, &copy.ack())?;
    check("RTE-9", d.is_proven(&copy), "an ACK to return after 23 h")
}

/// Whether the node tells Ben, from its own knowledge, that it reaches the copy's destination.
fn vouches(d: &mut Dialogue, copy: &Sealed) -> Result<bool> {
    let (nonce, ttl) = (1, 1);
    let question = cat![copy.bytes[DST], [nonce]];
    d.datagram(BEN, &frame(REACH_ASK, &cat![question, [ttl]]))?;
    d.wait(SECOND)?;
    let answers = d.bodies(BEN, REACH_ANSWER);
    let is_answered = answers.iter().any(|it| it.starts_with(&question));
    check("RTE-16", is_answered, "an answer to a probe")?;
    Ok(answers != [cat![question, [UNKNOWN_DISTANCE]]])
}

fn only_the_out_link_is_proven(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    let relay = add_relay(d, "11.0.2.1")?;
    let direct = forward_over(d, relay, P)?;
    let roundabout = forward_over(d, relay, P)?;
    let uncommitted = forward_over(d, relay, 0)?;
    let other = add_relay(d, "11.0.3.1")?;
    for (from, copy) in [
        (relay, &direct),
        (other, &roundabout),
        (relay, &uncommitted),
    ] {
        d.give(from, &copy.ack())?;
        check("RTE-10", d.is_proven(copy), "each ACK to be passed back")?;
    }
    let is_proven = vouches(d, &direct)?;
    check_tuning("RTE-18", is_proven, "it to vouch for a proven route").or_note(&mut d.node)?;
    check(
        "RTE-21",
        !vouches(d, &roundabout)?,
        "an ACK over a link that the copy did not take to prove no route",
    )?;
    check(
        "RTE-11",
        !vouches(d, &uncommitted)?,
        "an ACK without a commitment to prove no route",
    )?;
    skip(d, HOUR)?;
    let has_lapsed = !vouches(d, &direct)?;
    check("RTE-18", has_lapsed, "it to vouch for an hour at most")
}

fn answers_do_not_renew_a_proof(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    let relay = add_relay(d, "11.0.2.1")?;
    let copy = forward_over(d, relay, P)?;
    d.give(relay, &copy.ack())?;
    let (nonce, ttl) = (2, 2);
    for _ in 0..6 {
        skip(d, 11 * MINUTE)?;
        d.datagram(ANN, &frame(REACH_ASK, &cat![copy.bytes[DST], [nonce, ttl]]))?;
        answer_probes(d, relay)?;
    }
    let has_lapsed = !vouches(d, &copy)?;
    check("RTE-18", has_lapsed, "no vouching an hour after the proof")
}

/// Starts a node with a link to Ben that has not brought a HELLO yet. Returns Ben's handle.
fn start_without_hello(d: &mut Dialogue) -> Result<Vec<u8>> {
    let ben = start(d)?;
    d.link_is(BEN, "down")?;
    d.link_without_hello(BEN)?;
    Ok(ben)
}

fn leaf_hello(max_frame: u32) -> Vec<u8> {
    hello(1, max_frame, None, 0)
}

fn long_frame_waits_for_hello(d: &mut Dialogue) -> Result<()> {
    let ben = start_without_hello(d)?;
    let short = give_copy(d, &ben, P, CARRIED_BY_ALL)?;
    check("LNK-9", has_got(d, BEN, &short), "1,200 B before the HELLO")?;
    let long = give_copy(d, &ben, P, 1_251)?;
    let is_withheld = !has_got(d, BEN, &long);
    check("LNK-9", is_withheld, "no frame over 1,255 B before it")?;
    let is_refused = d.nack_for(&long) == Some(NACK_TOO_BIG);
    check("ENV-8", is_refused, "TOO_BIG for that copy")?;
    d.greet(BEN)?;
    let long = give_copy(d, &ben, P, 1_251)?;
    check("LNK-8", has_got(d, BEN, &long), "a longer frame after it")
}

fn every_link_takes_a_short_frame(d: &mut Dialogue) -> Result<()> {
    let ben = start_without_hello(d)?;
    d.datagram(BEN, &leaf_hello(100))?;
    let copy = give_copy(d, &ben, P | TRACE, CARRIED_BY_ALL)?;
    check(
        "LNK-11",
        has_got(d, BEN, &copy),
        "a `max_frame` of 100 to count as 1,255",
    )
}

fn trace_needs_room_for_eight_relays(d: &mut Dialogue) -> Result<()> {
    let ben = start_without_hello(d)?;
    d.datagram(BEN, &leaf_hello(2_000))?;
    // A frame adds 5 bytes to its envelope, and a full trace 50 more.
    for (rule, flags, longest) in [("LNK-6", P, 1_995), ("LNK-15", P | TRACE, 1_945)] {
        let fitting = give_copy(d, &ben, flags, longest)?;
        let too_long = give_copy(d, &ben, flags, longest + 1)?;
        check(
            rule,
            has_got(d, BEN, &fitting) && !has_got(d, BEN, &too_long),
            &format!("a `max_frame` of 2,000 to take {longest} B, and no more"),
        )?;
    }
    Ok(())
}
