//! What gets a TAKEN or an ACK, and over which link they go and count. Spec: link; delivery.

use anyhow::Result;
use serde_json::{Value, json};

use super::peer::Heard;
use super::receiving::{is_taken, with_orig};
use super::relays::RELAYS;
use super::sending::send_unproven;
use super::tables::confirm_all;
use super::{ANN, BEN, Dialogue, MOMENT, ROUND_TRIP, bytes};
use crate::behaviour::{Case, MINUTE, SECOND, check, check_always, require};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "receipts", "sensor client member";
    two_envelopes_are_proven_over_their_own_links: "DLV-21 DLV-26",
    answers_get_no_taken: "LNK-17 LNK-18",
    forged_seal_is_not_remembered: "LNK-17 SES-10",
    one_ack_proves_several_messages: "DLV-5 ENV-21",
};

pub(super) const SENDER_CASES: &[Case<Dialogue>] = cases! { "receipts", "sensor member";
    taken_of_another_neighbour_delays_no_retry: "DLV-9 LNK-21",
    taken_counts_for_each_copy: "DLV-8 DLV-9",
};

fn two_envelopes_are_proven_over_their_own_links(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.node.confirms = false;
    let first = d.seal(ANN, &bytes(b"twice"), None)?;
    d.peers[ANN].link = d.peers[RELAYS[1]].link;
    let second = d.seal(ANN, &with_orig(&first.reference, b"twice"), None)?;
    confirm_all(d)?;
    let sent = d.take_sent();
    for (relay, sealed) in RELAYS.into_iter().zip([first, second]) {
        check("DLV-26", d.is_proven(&sealed), "a proof of both envelopes")?;
        let pair = cat![sealed.reference, sealed.secret];
        let has_pair = |ack: Vec<u8>| ack.windows(pair.len()).any(|it| it == pair);
        let over_its_link = sent.iter().filter(|it| it.to == relay);
        check(
            "DLV-21",
            over_its_link
                .filter_map(|it| it.envelope(ACK))
                .any(has_pair),
            "each proof over the link that has brought its envelope",
        )?;
    }
    Ok(())
}

fn answers_get_no_taken(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    // Ann answers an offer with a RESP by herself.
    let (_, heard) = send_unproven(d, ANN, b"answered")?;
    d.refuse(ANN, &heard, NACK_FULL)?;
    d.give(ANN, &heard.sealed.ack())?;
    check(
        "LNK-18",
        d.take_sent().iter().all(|it| it.ftype != TAKEN),
        "no TAKEN for a RESP, a NACK or an ACK",
    )?;
    let seal = d.peers[ANN].seal(&mut d.node, &bytes(b"text"), None, false)?;
    check("LNK-17", is_taken(d, &seal, 0)?, "TAKEN for a SEAL")
}

fn forged_seal_is_not_remembered(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let sound = d.peers[ANN].seal(&mut d.node, &bytes(b"text"), None, false)?;
    let forged = Sealed::new(bad_tag(&sound.bytes), Vec::new(), Value::Null)?;
    for number in [0, 1] {
        let expected = format!("no TAKEN for attempt {number} of a forged SEAL");
        check("SES-10", !is_taken(d, &forged, number)?, &expected)?;
    }
    check("LNK-17", is_taken(d, &sound, 0)?, "TAKEN for the true one")
}

fn one_ack_proves_several_messages(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let (first_id, Heard { sealed: first, .. }) = send_unproven(d, ANN, b"first")?;
    let (second_id, Heard { sealed: second, .. }) = send_unproven(d, ANN, b"second")?;
    let pairs = cat![
        [2],
        first.reference,
        first.secret,
        second.reference,
        second.secret
    ];
    d.give(ANN, &answer(ACK, second.expiry, &pairs))?;
    check(
        "ENV-21",
        d.node.has_proof(&first_id) && d.node.has_proof(&second_id),
        "both pairs of an ACK to count",
    )?;
    d.messages(ANN);
    d.wait(5 * MINUTE)?;
    check(
        "DLV-5",
        d.messages(ANN).is_empty(),
        "no copy of a proven message",
    )
}

/// Waits for Ann's next copy. Returns its `ref`, and how long it took.
fn next_copy(d: &mut Dialogue) -> Result<(Vec<u8>, u64)> {
    let start = d.node.now;
    d.peers[ANN].heard.clear();
    d.wait_for(MOMENT, 10 * MINUTE, |d| !d.peers[ANN].heard.is_empty())?;
    let copy = require("DLV-8", d.messages(ANN).pop(), "a retry")?;
    Ok((copy.sealed.reference, copy.at - start))
}

/// The bounds of the two waits overlap, so the node's own earlier wait is the measure.
fn taken_of_another_neighbour_delays_no_retry(d: &mut Dialogue) -> Result<()> {
    d.start(json!({}))?;
    d.peers[ANN].responds = false;
    send_unproven(d, ANN, b"not taken")?;
    next_copy(d)?;
    let (reference, wait) = next_copy(d)?;
    d.wait(wait + wait / 2)?;
    d.datagram(BEN, &frame(TAKEN, &cat![[1], reference]))?;
    d.wait(wait + SECOND)?;
    check(
        "LNK-21",
        !d.messages(ANN).is_empty(),
        "a retry after twice the last wait, although another neighbour has sent TAKEN",
    )
}

fn taken_counts_for_each_copy(d: &mut Dialogue) -> Result<()> {
    const SHORTEST_PROOF_WAIT: u64 = 500;
    d.start(json!({}))?;
    d.peers[ANN].responds = false;
    d.peers[ANN].proves = |_| false;
    d.submit(ANN, b"taken", Value::Null)?;
    let first = require("CNT-7", d.messages(ANN).pop(), "the message to arrive")?;
    let taken = frame(TAKEN, &cat![[1], first.sealed.reference]);
    for retries in 0..4 {
        d.datagram(ANN, &taken)?;
        let (start, shortest) = (d.node.now, SHORTEST_PROOF_WAIT << retries);
        // In short steps, so that the next TAKEN comes within any taken wait.
        while d.messages(ANN).is_empty() {
            check("DLV-8", d.node.now < start + 2 * MINUTE, "a retry")?;
            d.wait(ROUND_TRIP)?;
        }
        check_always(
            "DLV-8",
            d.node.now - start >= shortest,
            &format!("at least {shortest} ms from the TAKEN for attempt {retries} to the next"),
        )?;
    }
    Ok(())
}
