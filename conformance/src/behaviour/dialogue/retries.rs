//! When a sender repeats a message, and over which link. Spec: delivery; routing.

use std::collections::BTreeSet;

use anyhow::Result;
use serde_json::{Value, json};

use super::peer::Heard;
use super::relays::{RELAYS, ROUTES, Sent};
use super::sending::send_unproven;
use super::{ANN, BYTES, Dialogue, MOMENT, SKEW_S};
use crate::behaviour::{Case, MINUTE, SECOND, check, check_always, require};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "retries", "sensor client member";
    direct_link_comes_first: "RTE-1",
    leaf_is_not_asked_to_forward: "LNK-11 RNG-1",
    nack_does_not_end_them: "DLV-8 HRD-8",
    flapping_links_cause_no_storm: "DLV-13",
    every_envelope_has_the_id_and_can_be_proven: "CNT-5 SES-33 SES-34",
    longest_ack_counts_over_any_link: "ENV-21",
};

pub(super) const CLIENT_CASES: &[Case<Dialogue>] = cases! { "retries", "client";
    relays_take_turns: "ENV-4 RTE-3",
    new_link_brings_one_forward: "DLV-11",
    none_leaves_after_the_expiry: "DLV-9",
};

/// The SEALs for a peer among these frames.
pub(super) fn copies<'a>(d: &Dialogue, peer: usize, sent: &'a [Sent]) -> Vec<&'a Sent> {
    let handle = &d.peers[peer].identity.handle;
    let is_for_peer = |seal: Vec<u8>| seal.get(DST) == Some(handle);
    Vec::from_iter(
        sent.iter()
            .filter(|it| it.envelope(SEAL).is_some_and(is_for_peer)),
    )
}

/// Sends Ann a message, which gets neither a session nor a proof.
pub(super) fn send_unanswered(d: &mut Dialogue, options: Value) -> Result<Value> {
    d.peers[ANN].proves = |_| false;
    d.peers[ANN].responds = false;
    d.take_sent();
    d.submit(ANN, b"unanswered", options)
}

fn direct_link_comes_first(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let recipient = d.add_peer("11.0.2.1", 0)?;
    d.send(recipient, b"direct")?;
    let sent = d.take_sent();
    let first = copies(d, recipient, &sent).first().map(|it| it.to);
    check(
        "RTE-1",
        first == Some(recipient),
        "the first copy over the link to its recipient",
    )
}

fn leaf_is_not_asked_to_forward(d: &mut Dialogue) -> Result<()> {
    const UNKNOWN_PROFILE: u8 = 9;
    d.start_behind_relays()?;
    let leaves = [d.add_peer("11.0.2.1", 0)?, d.add_peer("11.0.3.1", 0)?];
    d.datagram(
        leaves[1],
        &hello(UNKNOWN_PROFILE, MAX_FRAME, None, ROUTES << 20),
    )?;
    let without_ring = d.add_peer("11.0.4.1", 1 << 20)?;
    send_unanswered(d, Value::Null)?;
    d.wait(10 * MINUTE)?;
    let sent = d.take_sent();
    let is_spared = copies(d, ANN, &sent)
        .iter()
        .all(|it| !leaves.contains(&it.to));
    check(
        "LNK-11",
        is_spared,
        "no copy to a leaf, or to a node with an unknown profile",
    )?;
    let mut of_ring = sent.iter().filter(|it| matches!(it.ftype, LINKS | ROUTE));
    let is_spared = of_ring.all(|it| it.to != without_ring && !leaves.contains(&it.to));
    check(
        "RNG-1",
        is_spared,
        "no LINKS or ROUTE to a node outside the ring",
    )
}

fn nack_does_not_end_them(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.peers[ANN].responds = false;
    for code in [NO_KEY, NACK_FULL] {
        let (id, heard) = send_unproven(d, ANN, &[code])?;
        d.refuse(ANN, &heard, code)?;
        d.peers[ANN].proves = |_| true;
        d.wait(10 * MINUTE)?;
        check(
            "DLV-8",
            d.node.has_proof(&id),
            &format!("a retry after NACK {code}"),
        )?;
    }
    Ok(())
}

fn flapping_links_cause_no_storm(d: &mut Dialogue) -> Result<()> {
    /// One for each shortest gap in 5 s, and a few whose waits have ended.
    const MOST_COPIES: usize = 14;
    d.start_behind_relays()?;
    send_unanswered(d, Value::Null)?;
    d.wait(MINUTE)?;
    d.take_sent();
    for _ in 0..5 * SECOND / MOMENT {
        d.relink_relays()?;
        d.wait(MOMENT)?;
    }
    let sent = d.take_sent();
    let count = copies(d, ANN, &sent).len();
    check_always(
        "DLV-13",
        count <= MOST_COPIES,
        &format!("half a second between copies, not {count} in 5 s"),
    )
}

fn every_envelope_has_the_id_and_can_be_proven(d: &mut Dialogue) -> Result<()> {
    const ENVELOPES: usize = 4;
    d.start_behind_relays()?;
    let id = send_unanswered(d, Value::Null)?;
    let mut envelopes = Vec::<Heard>::new();
    // Lost links bring retries forward.
    for _ in 0..20 * ENVELOPES {
        d.relink_relays()?;
        d.wait(5 * SECOND)?;
        envelopes.extend(d.take(ANN, |it| it.what == BYTES));
        envelopes.dedup_by(|a, b| a.sealed.reference == b.sealed.reference);
        if envelopes.len() >= ENVELOPES {
            break;
        }
    }
    // With other tuning, there may be fewer.
    let first = require("CNT-7", envelopes.first(), "the message to arrive")?;
    for it in &envelopes {
        check(
            "CNT-5",
            it.id() == first.id(),
            "the same id in every envelope",
        )?;
        let is_same = it.body == first.body && it.sealed.expiry == first.sealed.expiry;
        check(
            "SES-33",
            is_same,
            "the same bytes and expiry in every envelope",
        )?;
    }
    d.give(ANN, &envelopes[(envelopes.len() - 1) / 2].sealed.ack())?;
    check(
        "SES-34",
        d.node.has_proof(&id),
        "the proof of an envelope in the middle to count",
    )
}

fn longest_ack_counts_over_any_link(d: &mut Dialogue) -> Result<()> {
    const MOST_PAIRS: u8 = 49;
    const PAIR_LEN: usize = 24;
    d.start_behind_relays()?;
    let (id, Heard { sealed, .. }) = send_unproven(d, ANN, b"text")?;
    let others = d.node.rng.bytes(usize::from(MOST_PAIRS - 1) * PAIR_LEN);
    let pairs = cat![[MOST_PAIRS], others, sealed.reference, sealed.secret];
    let stranger = d.add_peer("11.0.2.1", 0)?;
    d.give(stranger, &answer(ACK, sealed.expiry + 60, &pairs))?;
    let expected = "the last of 49 pairs to count, with a later expiry and over another link";
    check("ENV-21", d.node.has_proof(&id), expected)
}

fn relays_take_turns(d: &mut Dialogue) -> Result<()> {
    const PATH_AT: usize = 2;
    d.start_behind_relays()?;
    d.relays.iter_mut().for_each(|it| it.lose_copies = true);
    send_unanswered(d, Value::Null)?;
    d.wait(2 * MINUTE)?;
    let sent = d.take_sent();
    let copies = copies(d, ANN, &sent);
    let relays = BTreeSet::from_iter(copies.iter().take(4).map(|it| it.to));
    check(
        "RTE-3",
        relays == RELAYS.into(),
        "each relay to get one of the first four copies",
    )?;
    let path = copies[0].envelope(SEAL).map(|it| it[PATH_AT]);
    check(
        "ENV-4",
        path == Some(8),
        "a first copy with attempt 0 and 8 hops",
    )?;
    let is_prompt = copies[1].at - copies[0].at <= 4 * SECOND;
    check_always("DLV-8", is_prompt, "the second copy within 4 s")
}

fn new_link_brings_one_forward(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    send_unanswered(d, Value::Null)?;
    d.wait(5 * MINUTE)?;
    // Three in a row cannot all be due by their waits.
    for pause in [0, 0, 20 * SECOND] {
        for relay in RELAYS {
            d.link_is(relay, "down")?;
        }
        d.sent_within(pause)?;
        d.link_relays()?;
        d.wait(10 * SECOND)?;
        let sent = d.take_sent();
        let is_repeated = !copies(d, ANN, &sent).is_empty();
        check_always(
            "DLV-11",
            is_repeated,
            "a copy as soon as its lost link has a successor",
        )?;
    }
    Ok(())
}

fn none_leaves_after_the_expiry(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    send_unanswered(d, json!({ "lifetime": 10 * MINUTE }))?;
    d.wait(10 * SECOND)?;
    let first = require("CNT-7", d.messages(ANN).pop(), "the message to arrive")?;
    let life = first.sealed.expiry.saturating_sub(d.node.unix());
    d.sleep(u64::from(life + SKEW_S + 5) * SECOND)?;
    d.take_sent();
    d.relink_relays()?;
    d.wait(20 * MINUTE)?;
    let sent = d.take_sent();
    check(
        "DLV-9",
        copies(d, ANN, &sent).is_empty(),
        "no copy of an expired message",
    )
}
