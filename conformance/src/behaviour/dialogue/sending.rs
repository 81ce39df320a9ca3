//! What every node of version 0.2 does as a sender. Spec: delivery.

use std::collections::BTreeSet;

use anyhow::Result;
use serde_json::Value;

use super::peer::Heard;
use super::{ANN, BEN, Dialogue};
use crate::behaviour::{Case, HOUR, MINUTE, SECOND, check, require};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "basics", "sensor client member";
    each_seal_has_a_new_key: "HRD-5 SES-1",
    only_its_own_proof_settles_a_message: "DLV-1 ENV-21",
    unbound_proof_settles_nothing: "HRD-3",
    lost_copy_is_repeated_without_a_flood: "DLV-5 DLV-7 DLV-8 DLV-9",
};

pub(super) const SESSION_CASES: &[Case<Dialogue>] = cases! { "basics", "sensor member";
    forged_nack_causes_no_downgrade: "HRD-8 HRD-9",
};

/// Enough for a handshake and a few retries, with any tuning.
const AMPLY: u64 = 30 * SECOND;

/// Sends a message that its recipient does not prove. Returns its id and its first envelope.
fn send_unproven(d: &mut Dialogue, peer: usize, payload: &[u8]) -> Result<(Value, Heard)> {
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
            .note("peer 0 sends the secret of a session that is not bound");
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
