//! The node leaves mail with its home, or holds some. Spec: custody.

use std::collections::BTreeSet;

use anyhow::Result;
use serde_json::{Value, json};

use super::accounts::envelope;
use super::open::{add_client, start};
use super::{ANN, Dialogue, bytes};
use crate::behaviour::{Case, HOUR, MINUTE, OrNote, SECOND, check};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "custody", "member";
    sender_keeps_asking_its_holders: "CUS-3 CUS-9 CUS-12",
    read_receipt_goes_into_custody: "CUS-3",
    holder_repeats_and_remembers_the_proof: "CUS-6 CUS-7 CUS-8 CUS-9 CUS-15",
    each_recipient_has_its_room: "CUS-16",
};

pub(super) const NONCE: [u8; 4] = [9; 4];

/// Lets time pass, and returns the envelopes about which a holder has been asked.
pub(super) fn checked_within(
    d: &mut Dialogue,
    holder: usize,
    ms: u64,
) -> Result<BTreeSet<Vec<u8>>> {
    d.wait(ms)?;
    let checks = d.bodies(holder, CHECK);
    let references = checks
        .iter()
        .filter_map(|body| body.get(5..))
        .flat_map(|all| all.chunks(8));
    Ok(references.map(<[u8]>::to_vec).collect())
}

/// Ann has the node store an envelope. Returns whether it has.
pub(super) fn store(d: &mut Dialogue, envelope: &[u8]) -> Result<bool> {
    d.datagram(ANN, &frame(STORE, &cat![NONCE, envelope]))?;
    Ok(d.bodies(ANN, STORED)
        .iter()
        .any(|body| !body.ends_with(&[0; 8])))
}

fn sender_keeps_asking_its_holders(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    add_client(d, "11.0.0.1")?;
    d.wait(2 * MINUTE)?;
    let absent = d.node.rng.peer()?;
    for place in 0..20 {
        d.node.send(&absent.pk, &[place], Value::Null)?;
    }
    let all = checked_within(d, ANN, 35 * SECOND)?;
    check("CUS-3", all.len() == 20, "a CHECK for each of 20 messages")?;
    check(
        "CUS-9",
        checked_within(d, ANN, 6 * MINUTE)? == all,
        "a second round after a minute",
    )?;
    checked_within(d, ANN, HOUR)?;
    check(
        "CUS-9",
        checked_within(d, ANN, 26 * MINUTE)? == all,
        "a round every ten minutes",
    )?;
    d.peers.clear();
    d.restart_after(SECOND)?;
    d.wait(20 * MINUTE + 30 * SECOND)?;
    add_client(d, "11.0.0.1")?;
    check(
        "CUS-12",
        checked_within(d, ANN, 10 * SECOND)?.len() == 20,
        "a round after its first neighbour",
    )
    .or_note(&mut d.node)?;
    check(
        "CUS-12",
        checked_within(d, ANN, MINUTE)?.len() == 20,
        "another a minute later",
    )
    .or_note(&mut d.node)
}

fn read_receipt_goes_into_custody(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    add_client(d, "11.0.0.1")?;
    let writer = d.add_peer("11.0.1.1", 0)?;
    d.seal(writer, &bytes(b"mail"), None)?;
    d.link_is(writer, "down")?;
    let delivery = d.node.delivery(b"mail");
    d.node
        .feed(json!({ "is": "read", "from": delivery["from"], "message": delivery["message"] }))?;
    check(
        "CUS-3",
        !checked_within(d, ANN, 35 * SECOND)?.is_empty(),
        "a CHECK for the receipt",
    )
}

fn holder_repeats_and_remembers_the_proof(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    add_client(d, "11.0.0.1")?;
    let recipient = d.add_peer("11.0.1.1", 0)?;
    d.link_is(recipient, "down")?;
    let ephemeral = d.node.rng.hex(32);
    let ask = d.peers[ANN].identity.seal(
        &d.peers[recipient].identity,
        &ephemeral,
        d.node.unix() + 7_200,
        &bytes(b"mail"),
    );
    let mail = Sealed::make("seal", ask)?;
    check("CUS-6", store(d, &mail.bytes)?, "the envelope to be stored")?;
    d.peers[recipient].proves = |_| false;
    d.link(recipient)?;
    d.wait(80 * MINUTE)?;
    let copies = d.messages(recipient);
    check(
        "CUS-15",
        copies.len() >= 10,
        "repeats at most ten minutes apart",
    )?;
    let is_counted = copies
        .iter()
        .zip((0..16).cycle())
        .all(|(it, attempt)| it.head["attempt"] == attempt);
    check(
        "CUS-7",
        is_counted && copies[0].head["hop"] == 8,
        "8 hops, and the next attempt number each time",
    )?;
    d.link_is(recipient, "down")?;
    d.peers[recipient].proves = |_| true;
    d.link(recipient)?;
    d.wait_for(4 * SECOND, MINUTE, |d| d.is_proven(&mail))?;
    check(
        "CUS-9",
        d.is_proven(&mail),
        "the proof to be passed on within 3 s",
    )?;
    d.restart_after(20 * HOUR)?;
    d.peers.iter_mut().for_each(|peer| peer.proofs.clear());
    d.datagram(ANN, &frame(CHECK, &cat![NONCE, [1], mail.reference]))?;
    d.wait(SECOND)?;
    check(
        "CUS-8",
        d.is_proven(&mail),
        "the proof, after a restart and past the expiry",
    )
}

fn each_recipient_has_its_room(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    add_client(d, "11.0.0.1")?;
    for (dst, len, offered, room) in [(7, 1_024, 70, 62), (7, 60_000, 3, 2), (8, 1_024, 5, 5)] {
        let mut kept = 0;
        for _ in 0..offered {
            let mail = envelope(d, SEAL, ANN, &[dst; 8], len);
            kept += u32::from(store(d, &mail)?);
        }
        check(
            "CUS-16",
            kept >= room * 3 / 4,
            "64 kB of short and 128 kB of long envelopes for each recipient",
        )?;
    }
    Ok(())
}
