//! Messages of every length, class and header, and the states that a sender reports.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::partner::{Partner, Terms};
use super::{BYTES, BYTES_TYPE, HOUR, READ_TYPE, retried_after};
use crate::craft::*;
use crate::profile::Profile::{Full, Leaf};
use crate::record::script::Script;
use crate::record::stories::Story;

pub(super) const STORIES: &[Story] = &[
    ("sends-every-length", Leaf, sends_lengths),
    ("receives-every-length", Leaf, receives_lengths),
    ("long-envelopes-of-a-full-node", Full, long_envelopes),
    ("sends-every-class", Leaf, sends_classes),
    ("receives-every-header", Leaf, receives_headers),
    ("states-only-advance", Leaf, states),
    ("ack-with-49-pairs", Leaf, many_pairs),
    ("read-names-several", Leaf, read_several),
    ("read-is-sent-and-retried", Leaf, sends_read),
];

/// What a DATA adds to the application's bytes, and a SEAL without a sid.
const DATA_OVERHEAD: usize = 46;
const SEAL_OVERHEAD: usize = 122;

/// The longest message fills 1,200 bytes once it is sealed again with a sid and `orig`.
fn sends_lengths(script: &mut Script) -> Result<()> {
    script.cites(
        "delivery.md#held-and-doubled",
        &["DLV-27", "CNT-7", "SES-5", "ENV-8"],
    );
    let peer = script.connect(1)?;
    let empty = script.send_seal(1, &peer, &[])?;
    let mut partner = Partner::answer(script, 1, &peer, &empty)?;
    partner.prove(script, &empty)?;
    for len in [0, 255, 256] {
        let payload = script.bytes(len);
        let data = partner.send(script, &payload)?;
        partner.prove(script, &data)?;
    }
    let payload = script.bytes(LONGEST_PAYLOAD);
    let data = partner.send(script, &payload)?;
    script.arrives(1, &data.nack(NO_KEY))?;
    let seal = script.sent_seal(1, &peer)?;
    ensure!(seal.bytes.len() == 1_200);
    partner.prove(script, &seal)
}

/// An envelope arrives in a frame with these trailers. Its message is delivered, confirmed and proven.
fn is_delivered(
    script: &mut Script,
    from: &Peer,
    envelope: &Sealed,
    trailers: &[u8],
) -> Result<()> {
    let elen = u16::try_from(envelope.bytes.len())?.to_le_bytes();
    script.datagram(1, &frame(ENVELOPE, &cat![elen, envelope.bytes, trailers]))?;
    ensure!(script.has("deliver"), "{}", envelope.fields);
    script.confirm(from, &envelope.reference)?;
    ensure!(script.proves(1, envelope));
    Ok(())
}

/// A peer may fill all 1,200 bytes, and eight relays may trace the envelope.
fn receives_lengths(script: &mut Script) -> Result<()> {
    script.cites("link.md#hello", &["LNK-9", "LNK-6", "CNT-7", "ENV-8"]);
    let partner = Partner::connect(script, Terms::RESPONDER)?;
    let peer = &partner.peer;
    let full_trace = cat![[1, 48], script.bytes(48)];
    for (n, len) in (1..).zip([0, 255, 256, 1_200 - DATA_OVERHEAD]) {
        let content = cat![[BYTES_TYPE], script.bytes(len)];
        let data = partner.data(script, n, &content)?;
        is_delivered(script, peer, &data, &full_trace)?;
    }
    let content = cat![[BYTES_TYPE], script.bytes(1_200 - SEAL_OVERHEAD)];
    let seal = script.seal(peer, &content, None)?;
    ensure!(seal.bytes.len() == 1_200);
    is_delivered(script, peer, &seal, &full_trace)
}

/// A full node receives what it announces, and sends what its peer announces.
fn long_envelopes(script: &mut Script) -> Result<()> {
    const MAX_ENVELOPE: usize = 4_096;
    const RESERVED: usize = 134;
    script.cites("envelope.md#pflags", &["ENV-8", "DLV-27"]);
    script.set("/config/maxEnvelope", MAX_ENVELOPE.into())?;
    let mut partner = Partner::connect(script, Terms::RESPONDER)?;
    let content = cat![[BYTES_TYPE], script.bytes(MAX_ENVELOPE - DATA_OVERHEAD)];
    let data = partner.data(script, 1, &content)?;
    is_delivered(script, &partner.peer, &data, &[])?;
    let payload = script.bytes(MAX_ENVELOPE - RESERVED);
    let data = partner.send(script, &payload)?;
    partner.prove(script, &data)
}

/// A message keeps its class and its lifetime when it is sealed again.
fn sends_classes(script: &mut Script) -> Result<()> {
    script.cites("envelope.md#header", &["ENV-2", "ENV-22", "SES-33"]);
    let peer = script.connect(1)?;
    let mut partner = Partner::meet(script, 1, &peer, Terms::INITIATOR)?;
    for class in 0..4 {
        let lifetime = 70_999 + class * HOUR;
        script.then(with(
            input::send(&peer.pk, b"x", Some(lifetime)),
            json!({ "class": class }),
        ))?;
        let data = partner.sent(script)?;
        script.run(100)?;
        script.arrives(1, &data.nack(NO_KEY))?;
        let seal = script.sent_seal(1, &peer)?;
        ensure!(
            seal.bytes[..7].ends_with(&data.bytes[1..7]),
            "another header"
        );
        partner = Partner::answer(script, 1, &peer, &seal)?;
        partner.prove(script, &seal)?;
        script.run(10_500)?;
    }
    Ok(())
}

/// Whatever a sender or a relay may put into the header or behind the envelope, the recipient accepts it.
fn receives_headers(script: &mut Script) -> Result<()> {
    script.cites("envelope.md#header", &["ENV-3", "ENV-4", "LNK-14", "CNT-4"]);
    let [_, peer] = script.peers(1)?;
    let partner = Partner::meet(script, 1, &peer, Terms::RESPONDER)?;
    let stamp_and_unknown = cat![[2, 8], [5; 8], [77, 2, 1, 2]];
    let headers: [(Value, &[u8]); 3] = [
        (json!({ "class": 0, "hop": 0, "attempt": 15 }), &[]),
        (
            json!({ "class": 1, "hop": 1, "trace": true }),
            &[1, 6, 1, 2, 3, 4, 5, 0],
        ),
        (
            json!({ "class": 3, "hop": 7, "attempt": 8 }),
            &stamp_and_unknown,
        ),
    ];
    for (n, (header, trailers)) in (1..).zip(headers) {
        let data = with(partner.data(script, n, BYTES)?.fields, header.clone());
        is_delivered(script, &peer, &Sealed::make("data", data)?, trailers)?;
        let seal = with(script.seal(&peer, BYTES, None)?.fields, header);
        is_delivered(script, &peer, &Sealed::make("seal", seal)?, trailers)?;
    }
    let without_commitment = json!({ "prove": false });
    let seal = with(
        script.seal(&peer, BYTES, None)?.fields,
        without_commitment.clone(),
    );
    is_delivered(script, &peer, &Sealed::make("seal", seal)?, &[])?;
    let asks_for_no_ack = with(
        partner.data(script, 4, &[0x01, 7])?.fields,
        without_commitment,
    );
    let data = Sealed::make("data", asks_for_no_ack)?;
    script.arrives(1, &data.bytes)?;
    ensure!(script.has("deliver"));
    script.confirm(&peer, &data.reference)?;
    ensure!(script.quiet());
    // Nor is a copy of what asks for no ACK acknowledged.
    let seal = script.seal_arrives(1, &peer, super::PAD, None)?;
    script.arrives(1, &attempt(&seal.bytes, 1))?;
    ensure!(script.drops == [ALREADY_OPENED] && script.out.proofs.is_empty());
    Ok(())
}

/// Receipts come twice, late and in any order. Only the ACK ends the retries.
fn states(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#states", &["DLV-1", "DLV-5", "LNK-21", "CNT-8"]);
    let [_, peer] = script.peers(1)?;
    let mut partner = Partner::meet(script, 1, &peer, Terms::INITIATOR)?;
    let data = partner.send(script, b"step by step")?;
    let passed = frame(PASSED, &data.reference);
    script.datagram(1, &passed)?;
    ensure!(script.says("passed"));
    script.taken(1, &data)?;
    retried_after(script, 700, 1)?;
    let due = script.now + 600;
    partner.writes(script, 1, &cat![[READ_TYPE], data.reference])?;
    ensure!(!script.has("state"), "a READ proves nothing");
    super::retried_at(script, due, 1)?;
    script.arrives(1, &data.ack())?;
    ensure!(script.says("read"));
    script.taken(1, &data)?;
    script.datagram(1, &passed)?;
    ensure!(script.quiet());
    script.arrives(1, &data.ack())?;
    ensure!(script.drops == [ACK_REPEAT] && !script.has("state"));
    Ok(())
}

/// Each pair counts by itself: the first, the last, and those after an unknown or a wrong one.
fn many_pairs(script: &mut Script) -> Result<()> {
    const PAIRS: u8 = 49;
    script.cites("envelope.md#ack", &["ENV-15", "ENV-21", "ENV-25"]);
    let mut partner = Partner::connect(script, Terms::INITIATOR)?;
    let mut pairs = Vec::from_iter((0..PAIRS).map(|_| script.bytes(24)));
    for place in [48, 0, 33, 2] {
        let data = partner.send(script, b"x")?;
        pairs[place] = cat![data.reference, data.secret];
    }
    pairs[1] = flipped(&pairs[2], 23, 0x80);
    // The expiry of an ACK does not count.
    script.arrives(
        1,
        &answer(ACK, UNIX - 9_999, &cat![[PAIRS], pairs.concat()]),
    )?;
    ensure!(script.out.events.len() == 4);
    Ok(())
}

/// A READ names messages by their first envelope, hours after they were proven.
fn read_several(script: &mut Script) -> Result<()> {
    script.cites("content.md#read", &["CNT-8", "CNT-6", "DLV-5"]);
    let mut partner = Partner::connect(script, Terms::INITIATOR)?;
    let mut sent = Vec::new();
    for _ in 0..3 {
        let data = partner.send(script, b"x")?;
        partner.prove(script, &data)?;
        sent.push(data.reference);
    }
    let refused = partner.send(script, b"sealed again")?;
    script.arrives(1, &refused.nack(NO_KEY))?;
    let seal = script.sent_seal(1, &partner.peer)?;
    partner.prove(script, &seal)?;
    script.run(20 * HOUR)?;
    let read = cat![[READ_TYPE], sent[2], [9; 8], refused.reference, sent[0]];
    let first = partner.writes(script, 1, &read)?;
    ensure!(script.out.events.len() == 3 && script.proves(1, &first));
    partner.writes(script, 2, &read)?;
    ensure!(script.out.events.is_empty());
    Ok(())
}

/// The node's own READ names a message by its `orig`, is retried, and has no state.
fn sends_read(script: &mut Script) -> Result<()> {
    script.cites("content.md#read", &["CNT-6", "CNT-4", "DLV-8"]);
    let mut partner = Partner::connect(script, Terms::RESPONDER)?;
    let id = script.bytes(8);
    let data = partner.writes(script, 1, &cat![[super::BYTES_WITH_ORIG], id, b"read me"])?;
    script.confirm(&partner.peer, &id)?;
    ensure!(script.proves(1, &data));
    script.then(json!({ "is": "read", "from": partner.peer.pk, "message": hex(&id) }))?;
    let read = partner.sent(script)?;
    ensure!(unhex(&read.fields["content"])? == cat![[READ_TYPE], id]);
    retried_after(script, 300, 1)?;
    script.arrives(1, &read.ack())?;
    ensure!(script.quiet() && script.run(HOUR)?.is_empty());
    Ok(())
}
