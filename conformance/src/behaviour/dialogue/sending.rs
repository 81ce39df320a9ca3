//! What every node does as a sender. Spec: delivery.

use std::collections::BTreeSet;

use anyhow::Result;
use serde_json::{Value, json};

use super::peer::Heard;
use super::{ANN, BEN, DAY_S, Dialogue, SKEW_S};
use crate::behaviour::{Case, HOUR, MINUTE, SECOND, check, require};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "basics", "sensor client member";
    each_seal_has_a_new_key: "HRD-5 SES-1",
    only_its_own_proof_settles_a_message: "DLV-1 ENV-21",
    unbound_proof_settles_nothing: "HRD-3",
    lost_copy_is_repeated_without_a_flood: "DLV-5 DLV-7 DLV-8 DLV-9",
    message_sealed_again_keeps_its_id: "CNT-5 CNT-6 DLV-10 ENV-22 SES-33 SES-34",
    message_expires_and_a_late_proof_counts: "DLV-3 DLV-4 ENV-22 ENV-25",
    longest_message_leaves_and_impossible_ones_do_not: "CNT-7 DLV-27",
};

pub(super) const SESSION_CASES: &[Case<Dialogue>] = cases! { "basics", "sensor member";
    forged_nack_causes_no_downgrade: "HRD-8 HRD-9",
};

pub(super) const RECALL_CASES: &[Case<Dialogue>] = cases! { "basics", "client member";
    marked_proof_settles_nothing: "CUS-23",
};

/// The attempt numbers of one envelope.
const ATTEMPTS: usize = 16;
/// Enough for a handshake and a few retries, with any tuning.
const AMPLY: u64 = 30 * SECOND;

/// Sends a message that its recipient does not prove. Returns its id and its first envelope.
pub(super) fn send_unproven(
    d: &mut Dialogue,
    peer: usize,
    payload: &[u8],
) -> Result<(Value, Heard)> {
    d.peers[peer].proves = |heard| heard.what != super::BYTES;
    let id = d.send(peer, payload)?;
    d.wait(AMPLY)?;
    let heard = d.messages(peer).into_iter().find(|it| it.body == payload);
    Ok((id, require("CNT-7", heard, "the message to arrive")?))
}

fn each_seal_has_a_new_key(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let mut keys = BTreeSet::new();
    for peer in [ANN, BEN, ANN, BEN] {
        d.peers[peer].responds = false;
        let (_, heard) = send_unproven(d, peer, &[keys.len() as u8])?;
        let noise = unhex(&heard.head["noise"]).ok();
        let noise = require("SES-5", noise, "a SEAL while there is no session")?;
        let is_new = keys.insert(noise[..32].to_vec());
        check("HRD-5", is_new, "a new ephemeral key for each SEAL")?;
    }
    Ok(())
}

fn only_its_own_proof_settles_a_message(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let (to_ann, Heard { sealed: ann, .. }) = send_unproven(d, ANN, b"same text")?;
    let (to_ben, Heard { sealed: ben, .. }) = send_unproven(d, BEN, b"same text")?;
    let pair = |reference: &[u8], secret: &[u8]| framed(&ack(ann.expiry, reference, secret));
    let inverted = Vec::from_iter(ann.reference.iter().map(|byte| !byte));
    for (what, frames) in [
        (
            "a wrong first byte",
            pair(&ann.reference, &flipped(&ann.secret, 0, 1)),
        ),
        (
            "a wrong last byte",
            pair(&ann.reference, &flipped(&ann.secret, 15, 1)),
        ),
        ("a secret of zeros", pair(&ann.reference, &[0; 16])),
        (
            "another message's secret",
            pair(&ann.reference, &ben.secret),
        ),
        ("the mark of a recall", pair(&inverted, &ann.secret)),
        ("TAKEN", frame(TAKEN, &cat![[1], ann.reference])),
        ("PASSED", frame(PASSED, &ann.reference)),
        ("a NACK", framed(&ann.nack(NACK_FULL))),
    ] {
        d.node.note(&format!("a relay sends {what}"));
        d.datagram(ANN, &frames)?;
        d.wait(SECOND)?;
        let is_unproven = !d.node.has_proof(&to_ann) && !d.node.has_proof(&to_ben);
        check("DLV-1", is_unproven, &format!("no delivery on {what}"))?;
    }
    d.node.note("an ACK has a wrong pair, and then Ann's proof");
    let pairs = cat![[2], ben.reference, ann.secret, ann.reference, ann.secret];
    d.give(ANN, &answer(ACK, ann.expiry, &pairs))?;
    check(
        "ENV-21",
        d.node.has_proof(&to_ann),
        "the valid pair to count",
    )?;
    check(
        "ENV-21",
        !d.node.has_proof(&to_ben),
        "it to settle no other message",
    )?;
    d.give(BEN, &ben.ack())?;
    check(
        "DLV-1",
        d.node.has_proof(&to_ben),
        "the other proof to count",
    )
}

fn unbound_proof_settles_nothing(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    let (id, heard) = send_unproven(d, ANN, b"bound")?;
    // A client need not send in a session.
    if heard.in_session() {
        let secret = d.peers[ANN].unbound_secret(&heard)?;
        d.node
            .note("peer 0 sends a secret that does not depend on the content");
        d.give(
            ANN,
            &ack(heard.sealed.expiry, &heard.sealed.reference, &secret),
        )?;
        check(
            "HRD-3",
            !d.node.has_proof(&id),
            "no delivery on an unbound proof",
        )?;
    }
    d.give(ANN, &heard.sealed.ack())?;
    check("HRD-3", d.node.has_proof(&id), "the true proof to count")
}

/// The copies for a peer that the relays have got since the last call.
fn copies_for(d: &mut Dialogue, peer: usize) -> Vec<Vec<u8>> {
    let handle = &d.peers[peer].identity.handle;
    let copies = d.relays.iter_mut().flat_map(|it| it.copies.drain(..));
    copies
        .filter(|copy| copy.get(DST) == Some(handle))
        .collect()
}

fn lose_copies(d: &mut Dialogue, loses: bool) {
    d.relays.iter_mut().for_each(|it| it.lose_copies = loses);
}

fn lost_copy_is_repeated_without_a_flood(d: &mut Dialogue) -> Result<()> {
    /// The shortest waits that the bounds allow give 18 copies in an hour.
    const MOST_COPIES: usize = 40;
    d.start_behind_relays()?;
    for (peer, relays_lose) in [(ANN, true), (BEN, false)] {
        lose_copies(d, relays_lose);
        d.peers[peer].proves = |_| false;
        d.peers[peer].responds = false;
        let id = d.send(peer, b"again")?;
        d.wait(2 * MINUTE)?;
        let copies = copies_for(d, peer);
        let first = require("DLV-8", copies.first(), "a first copy")?;
        let repeats = copies.iter().filter(|it| attempt(it, 0) == *first);
        check(
            "DLV-7",
            BTreeSet::from_iter(repeats).len() >= 3,
            "the same envelope under three attempt numbers within two minutes",
        )?;
        lose_copies(d, false);
        d.peers[peer].proves = |_| true;
        d.wait(10 * MINUTE)?;
        check(
            "DLV-8",
            d.node.has_proof(&id),
            "a retry once the loss has ended",
        )?;
        let count = copies.len() + copies_for(d, peer).len();
        check("DLV-9", count <= MOST_COPIES, "waits that double")?;
        d.messages(peer);
        d.wait(HOUR / 2)?;
        check(
            "DLV-5",
            d.messages(peer).is_empty(),
            "no copy after the proof",
        )?;
    }
    Ok(())
}

fn forged_nack_causes_no_downgrade(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    let (id, heard) = send_unproven(d, ANN, b"secret")?;
    check("SES-5", heard.in_session(), "a message in the session")?;
    d.peers[ANN].responds = false;
    d.refuse(ANN, &heard, NO_KEY)?;
    d.wait(5 * MINUTE)?;
    let stays = d.messages(ANN).iter().all(Heard::in_session);
    check("HRD-9", stays, "the message never to become a SEAL")?;
    d.peers[ANN].responds = true;
    d.peers[ANN].proves = |_| true;
    d.wait(20 * MINUTE)?;
    check(
        "HRD-8",
        d.node.has_proof(&id),
        "the message to arrive in the end",
    )
}

fn marked_proof_settles_nothing(d: &mut Dialogue) -> Result<()> {
    d.start_in_open_network()?;
    d.peers[ANN].proves = |_| false;
    let id = d.send(ANN, b"recalled")?;
    let sealed = require("CNT-7", d.messages(ANN).pop(), "the message to arrive")?.sealed;
    let mark = Vec::from_iter(sealed.reference.iter().map(|byte| !byte));
    let pairs = cat![[2], mark, sealed.secret, sealed.reference, sealed.secret];
    d.node.note("peer 0 sends a marked ACK");
    d.give(ANN, &answer(ACK, sealed.expiry, &pairs))?;
    check(
        "CUS-23",
        !d.node.has_proof(&id),
        "no delivery on a marked ACK",
    )
}

/// Sends Ann a message, and gets neither a session nor a proof. Returns its id and its first envelope.
fn send_unanswered(d: &mut Dialogue, lifetime: Option<u64>) -> Result<(Value, Heard)> {
    d.peers[ANN].proves = |_| false;
    d.peers[ANN].responds = false;
    let id = d.submit(ANN, b"unanswered", json!({ "lifetime": lifetime }))?;
    d.wait(AMPLY)?;
    let first = envelopes_of_message(d).next().cloned();
    let first = require("CNT-7", first, "the message to arrive")?;
    let latest_expiry = d.node.unix() + DAY_S - SKEW_S;
    check(
        "ENV-22",
        first.sealed.expiry <= latest_expiry,
        "an expiry within a day, less the clock skew",
    )?;
    Ok((id, first))
}

/// Each copy of a message that Ann has got.
fn envelopes_of_message(d: &Dialogue) -> impl Iterator<Item = &Heard> {
    d.peers[ANN]
        .heard
        .iter()
        .filter(|it| it.what == super::BYTES)
}

fn message_sealed_again_keeps_its_id(d: &mut Dialogue) -> Result<()> {
    /// The bound of the longest retry wait, and room for jitter.
    const LONGEST_SILENCE: u64 = 2 * HOUR + 30 * MINUTE;
    d.start_behind_relays()?;
    let (id, first) = send_unanswered(d, None)?;
    let is_its_id = id
        .as_str()
        .is_some_and(|id| id.starts_with(&hex(first.id())));
    check("CNT-6", is_its_id, "the same id at both ends")?;
    let is_first = |it: &&Heard| it.sealed.reference == first.sealed.reference;
    let second_envelope = |d: &Dialogue| envelopes_of_message(d).find(|it| !is_first(it)).cloned();
    // Lost links bring retries forward. Waits alone would outlast a message that lives for an hour.
    for _ in 0..2 * ATTEMPTS {
        if second_envelope(d).is_some() {
            break;
        }
        d.relink_relays()?;
        d.wait(5 * SECOND)?;
    }
    while second_envelope(d).is_none() && d.node.unix() < first.sealed.expiry {
        d.wait(MINUTE)?;
    }
    let copies = Vec::from_iter(envelopes_of_message(d).filter(is_first));
    // The first attempt may go to two neighbours (RNG-42).
    let is_doubled = copies.get(1).is_some_and(|it| it.head["attempt"] == 0);
    check(
        "DLV-10",
        copies.len() - usize::from(is_doubled) <= ATTEMPTS,
        "at most 16 attempts with one envelope",
    )?;
    let Some(second) = second_envelope(d) else {
        // Other tuning may let the message expire first.
        let silence = copies.last().map_or(0, |it| d.node.now - it.at);
        return check(
            "DLV-10",
            silence <= LONGEST_SILENCE,
            "retries until the message expires",
        );
    };
    check(
        "CNT-5",
        second.id() == first.id(),
        "the message's id as `orig` in its second envelope",
    )?;
    let is_same = second.body == first.body && second.sealed.expiry == first.sealed.expiry;
    check(
        "SES-33",
        is_same,
        "the same bytes and expiry in its second envelope",
    )?;
    d.give(ANN, &first.sealed.ack())?;
    check(
        "SES-34",
        d.node.has_proof(&id),
        "the proof of the first envelope to count",
    )
}

fn message_expires_and_a_late_proof_counts(d: &mut Dialogue) -> Result<()> {
    /// Wall time is counted in whole seconds.
    const MARGIN_S: u32 = 3;
    d.start_behind_relays()?;
    let (id, first) = send_unanswered(d, Some(10 * MINUTE))?;
    let expiry = first.sealed.expiry;
    d.wait_until(expiry + SKEW_S - MARGIN_S)?;
    check(
        "DLV-3",
        !d.node.has_reported(&id, "expired"),
        "no `expired` until 300 s after the expiry",
    )?;
    d.wait_until(expiry + SKEW_S + MARGIN_S)?;
    check(
        "DLV-3",
        d.node.has_reported(&id, "expired"),
        "`expired` 300 s after the expiry",
    )?;
    d.wait_until(expiry + DAY_S - SKEW_S)?;
    check(
        "DLV-1",
        !d.node.has_proof(&id),
        "no delivery without a proof",
    )?;
    d.give(ANN, &first.sealed.ack())?;
    check(
        "DLV-4",
        d.node.has_proof(&id),
        "a proof to count for 24 h after the expiry",
    )
}

fn longest_message_leaves_and_impossible_ones_do_not(d: &mut Dialogue) -> Result<()> {
    /// One more than fits into the longest envelope that any node may have.
    const TOO_LONG: usize = 65_533 - 134 + 1;
    d.start_behind_relays()?;
    let longest = d.node.rng.bytes(LONGEST_PAYLOAD);
    let (ann, own) = (d.peers[ANN].identity.pk.clone(), d.node.identity.pk.clone());
    d.node.note("the application sends 1,066 bytes to peer 0");
    let id = d.node.try_send(&ann, &longest, Value::Null)?;
    check(
        "DLV-27",
        id.is_some(),
        "a message of 1,066 bytes to be accepted",
    )?;
    d.wait(AMPLY)?;
    let has_arrived = d.messages(ANN).iter().any(|it| it.body == longest);
    check("CNT-7", has_arrived, "it to arrive unchanged")?;
    let id = d.node.try_send(&ann, &vec![7; TOO_LONG], Value::Null)?;
    check(
        "DLV-27",
        id.is_none(),
        "a message of 65,400 bytes to be refused",
    )?;
    let id = d.node.try_send(&own, b"to itself", Value::Null)?;
    check(
        "DLV-27",
        id.is_none(),
        "a message to its own key to be refused",
    )
}
