//! What every node does as a recipient. Spec: delivery, "Receiving".

use anyhow::Result;
use serde_json::{Value, json};

use super::relays::RELAYS;
use super::{ANN, ASKS, BEN, BYTES, DAY_S, Dialogue, MOMENT, ORIG, SKEW_S, bytes, pad};
use crate::behaviour::{Case, MINUTE, SECOND, check, require};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "basics", "sensor client member";
    one_handshake_of_a_leaf: "CNT-4 CNT-7 HRD-1 HRD-2 HRD-3 HRD-11 SES-13",
    ack_waits_for_the_application: "DLV-15 DLV-40",
    forged_seal_gets_no_ack: "ENV-20 ENV-23 ENV-24 RTE-8 SES-4",
    forged_data_gets_no_ack: "ENV-20 ENV-24 HRD-4 RTE-8",
    duplicate_is_delivered_once: "CNT-6 DLV-17 DLV-19 DLV-39",
    replayed_data_is_delivered_once: "DLV-17 DLV-18 DLV-38",
    sessions_are_kept_apart: "SES-12 SES-19 SES-22",
    unknown_key_gets_a_nack: "ENV-10 SES-31",
    unknown_parts_are_skipped: "CNT-2 LNK-5 LNK-14 LNK-29",
    each_copy_gets_taken: "LNK-17",
    seal_is_remembered_until_it_expires: "CNT-3 LNK-17 SES-7",
    id_is_remembered_behind_other_messages: "DLV-17 DLV-20",
    only_bytes_reach_the_application: "CNT-1 CNT-4",
    longest_message_is_delivered_whole: "CNT-7",
};

pub(super) const LEAF_CASES: &[Case<Dialogue>] = cases! { "basics", "sensor client";
    leaf_forwards_nothing: "RTE-8 RTE-34",
};

pub(super) const SAME_ID_CASES: &[Case<Dialogue>] = cases! { "basics", "client member";
    same_id_with_another_body_is_delivered: "DLV-17 HRD-7",
};

const UNKNOWN_CONTENT_TYPE: u8 = 31;
/// A node that keeps order may hold a message so long for an earlier one.
const LONGEST_GAP: u64 = MINUTE + SECOND;

pub(super) fn with_orig(orig: &[u8], payload: &[u8]) -> Vec<u8> {
    cat![[ASKS | ORIG | BYTES], orig, payload]
}

/// The deliveries of this payload from a peer.
fn deliveries(d: &Dialogue, peer: usize, payload: &[u8]) -> Vec<Value> {
    let (from, payload) = (&d.peers[peer].identity.pk, hex(payload));
    let all = d.node.outputs("deliver");
    all.filter(|it| it["from"] == *from && it["payload"] == payload)
        .cloned()
        .collect()
}

fn has_once(d: &Dialogue, peer: usize, payload: &[u8]) -> bool {
    deliveries(d, peer, payload).len() == 1
}

fn forget_proofs(d: &mut Dialogue) {
    d.peers.iter_mut().for_each(|it| it.proofs.clear());
}

fn has_no_proofs(d: &Dialogue) -> bool {
    d.peers.iter().all(|it| it.proofs.is_empty())
}

/// Gives the node the next attempt of an envelope. Returns whether that is proven.
pub(super) fn is_proven_again(d: &mut Dialogue, peer: usize, sealed: &Sealed) -> Result<bool> {
    forget_proofs(d);
    d.node.note(&format!("peer {peer} repeats an envelope"));
    d.give(peer, &attempt(&sealed.bytes, 1))?;
    d.wait(SECOND)?;
    Ok(d.is_proven(sealed))
}

/// A SEAL of Ann that expires then.
pub(super) fn seal_until(d: &mut Dialogue, to: &Peer, expiry: u32) -> Result<Sealed> {
    let ephemeral = d.node.rng.hex(32);
    let ann = &d.peers[ANN].identity;
    Sealed::make("seal", ann.seal(to, &ephemeral, expiry, &bytes(b"text")))
}

/// None of these envelopes may be delivered or acknowledged.
fn expect_nothing(d: &mut Dialogue, forgeries: &[(&'static str, &str, Vec<u8>)]) -> Result<()> {
    forget_proofs(d);
    for (rule, what, envelope) in forgeries {
        d.node.note(&format!("a relay sends an envelope {what}"));
        d.give(ANN, envelope)?;
        d.wait(SECOND)?;
        let is_ignored = has_no_proofs(d) && d.node.payloads().is_empty();
        check(
            rule,
            is_ignored,
            &format!("no delivery and no ACK for an envelope {what}"),
        )?;
    }
    Ok(())
}

fn one_handshake_of_a_leaf(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let mut keys = Vec::new();
    for peer in [ANN, BEN] {
        let seal = d.peers[peer].seal(&mut d.node, &bytes(b"first"), None, true)?;
        d.give(peer, &seal.bytes)?;
        check(
            "CNT-7",
            has_once(d, peer, b"first"),
            "the message, with its sender",
        )?;
        check("CNT-4", d.is_proven(&seal), "its proof")?;
        let resp = require("SES-13", d.peers[peer].resps.get(&seal.reference), "a RESP")?;
        keys.push(unhex(&inspect("envelope", &of(resp))?["noise"])?[..32].to_vec());
        let session = Session::initiated(&seal, resp).ok();
        let session = require("SES-13", session, "a RESP that can be decrypted")?;
        let ids = inspect("bindingIds", &d.node.identity.receiving(&seal.bytes))?;
        check(
            "HRD-1",
            session.sid == ids["responder"][0],
            "its first binding id as its sid",
        )?;
        d.peers[peer].complete_handshake(&seal)?;
        let data = d.tell(peer, &bytes(b""))?;
        check(
            "CNT-7",
            has_once(d, peer, b""),
            "an empty message in the session",
        )?;
        check(
            "HRD-2",
            d.is_proven(&data),
            "a proof that is bound to the content",
        )?;
    }
    check(
        "SES-1",
        keys[0] != keys[1],
        "a new ephemeral key for each RESP",
    )?;
    // A request for a session is answered although the last one is under a minute old.
    d.shake_hands(ANN)?;
    check(
        "CNT-4",
        d.node.payloads().len() == 4,
        "no PAD to be delivered",
    )
}

fn ack_waits_for_the_application(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(BEN)?;
    forget_proofs(d);
    d.node.confirms = false;
    let of_ann = d.seal(ANN, &bytes(b"slow"), None)?;
    let of_ben = d.tell(BEN, &with_orig(&of_ann.reference, b"slow"))?;
    d.seal(ANN, &with_orig(&of_ann.reference, b"slow"), None)?;
    d.wait(LONGEST_GAP)?;
    check(
        "DLV-15",
        has_no_proofs(d),
        "no ACK before the application has confirmed",
    )?;
    for (peer, sealed) in [(ANN, &of_ann), (BEN, &of_ben)] {
        let is_proven = is_proven_again(d, peer, sealed)?;
        check(
            "DLV-40",
            !is_proven,
            "no ACK for a copy of an unconfirmed message",
        )?;
    }
    for (peer, sealed) in [(ANN, &of_ann), (BEN, &of_ben)] {
        check(
            "DLV-15",
            !d.is_proven(sealed),
            "no ACK when another sender's message is confirmed",
        )?;
        check(
            "CNT-6",
            has_once(d, peer, b"slow"),
            "each sender's message once",
        )?;
        let delivery = &deliveries(d, peer, b"slow")[0];
        d.node.note(&format!(
            "the application confirms the message of peer {peer}"
        ));
        d.node
            .feed(input::confirm(&delivery["from"], &delivery["message"]))?;
        d.wait(MOMENT)?;
        check(
            "DLV-15",
            d.is_proven(sealed),
            "the ACK once it has confirmed",
        )?;
    }
    Ok(())
}

fn forged_seal_gets_no_ack(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let (node, unix) = (d.node.identity.clone(), d.node.unix());
    let sound = seal_until(d, &node, unix + 600)?;
    let expired = seal_until(d, &node, unix - SKEW_S - 10)?;
    let early = seal_until(d, &node, unix + DAY_S + SKEW_S + 60)?;
    let misdirected = seal_until(d, &d.peers[BEN].identity.clone(), unix + 600)?;
    expect_nothing(
        d,
        &[
            ("SES-4", "with a wrong tag", bad_tag(&sound.bytes)),
            (
                "SES-4",
                "with a changed expiry",
                flipped(&sound.bytes, 3, 1),
            ),
            (
                "ENV-20",
                "with a wrong commitment",
                flipped(&sound.bytes, KID_AT + 1, 1),
            ),
            (
                "RTE-8",
                "for another handle",
                flipped(&sound.bytes, DST.start, 1),
            ),
            ("ENV-11", "that is cut off", sound.bytes[..60].to_vec()),
            ("ENV-24", "that has expired", expired.bytes),
            ("ENV-23", "that expires too late", early.bytes),
            (
                "SES-4",
                "that is sealed to another key",
                patched(&misdirected.bytes, DST.start, &node.handle),
            ),
        ],
    )?;
    d.give(ANN, &sound.bytes)?;
    check(
        "ENV-20",
        d.is_proven(&sound),
        "the true envelope to be proven after its forgeries",
    )?;
    let late = seal_until(d, &node, d.node.unix() - SKEW_S + 30)?;
    d.give(ANN, &late.bytes)?;
    check(
        "ENV-24",
        d.is_proven(&late),
        "an envelope within the clock skew to be proven",
    )
}

fn forged_data_gets_no_ack(d: &mut Dialogue) -> Result<()> {
    const COMMIT_AT: usize = 21;
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    let sound = d.peers[ANN].data(&mut d.node, &bytes(b"text"))?;
    let expired = json!({ "expiry": d.node.unix() - SKEW_S - 10 });
    let expired = Sealed::make("data", with(sound.fields.clone(), expired))?;
    expect_nothing(
        d,
        &[
            ("HRD-4", "with a wrong tag", bad_tag(&sound.bytes)),
            (
                "HRD-4",
                "with a changed expiry",
                flipped(&sound.bytes, 3, 1),
            ),
            (
                "ENV-20",
                "with a wrong commitment",
                flipped(&sound.bytes, COMMIT_AT, 1),
            ),
            (
                "RTE-8",
                "for another handle",
                flipped(&sound.bytes, DST.start, 1),
            ),
            ("ENV-24", "that has expired", expired.bytes),
        ],
    )?;
    d.give(ANN, &sound.bytes)?;
    check(
        "ENV-20",
        d.is_proven(&sound),
        "a forgery to spend no counter",
    )
}

fn duplicate_is_delivered_once(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let first = d.seal(ANN, &bytes(b"once"), None)?;
    let is_proven = is_proven_again(d, ANN, &first)?;
    check("DLV-39", is_proven, "a copy to be acknowledged again")?;
    d.shake_hands(ANN)?;
    let again = with_orig(&first.reference, b"once");
    let sealed_again = [d.seal(ANN, &again, None)?, d.tell(ANN, &again)?];
    let of_ben = d.seal(BEN, &again, None)?;
    d.wait(LONGEST_GAP)?;
    let are_proven = sealed_again.iter().all(|it| d.is_proven(it));
    check(
        "DLV-19",
        are_proven,
        "each envelope of a message to get its own proof",
    )?;
    check(
        "DLV-17",
        has_once(d, ANN, b"once"),
        "one delivery of a message that is sealed again",
    )?;
    let is_kept_apart = has_once(d, BEN, b"once") && d.is_proven(&of_ben);
    check(
        "CNT-6",
        is_kept_apart,
        "another sender's message with the same id to be delivered",
    )?;
    let id = &deliveries(d, BEN, b"once")[0]["message"];
    check("CNT-6", *id == hex(&first.reference), "`orig` as its id")?;
    d.seal(ANN, &bytes(b"once"), None)?;
    let count = deliveries(d, ANN, b"once").len();
    check(
        "DLV-17",
        count == 2,
        "a new message with the same text to be delivered",
    )
}

fn replayed_data_is_delivered_once(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    for peer in [ANN, BEN] {
        d.shake_hands(peer)?;
        let first = d.tell(peer, &bytes(b"first"))?;
        d.tell(peer, &bytes(b"second"))?;
        let is_proven = is_proven_again(d, peer, &first)?;
        check(
            "DLV-18",
            is_proven,
            "a replayed DATA to be acknowledged again",
        )?;
        check(
            "DLV-17",
            has_once(d, peer, b"first"),
            "it to be delivered once",
        )?;
        forget_proofs(d);
        d.node.note(&format!(
            "peer {peer} spends that counter on another message"
        ));
        let other = json!({ "content": hex(&bytes(b"other")) });
        let other = Sealed::make("data", with(first.fields, other))?;
        d.give(peer, &other.bytes)?;
        let is_refused = has_no_proofs(d) && !d.node.has_delivered(b"other");
        check(
            "DLV-18",
            is_refused,
            "no ACK for another DATA with a spent counter",
        )?;
        check(
            "DLV-38",
            d.nack_for(&other) == Some(NO_KEY),
            "NO_KEY for it",
        )?;
    }
    Ok(())
}

fn sessions_are_kept_apart(d: &mut Dialogue) -> Result<()> {
    /// More than an epoch.
    const COUNT: u8 = 70;
    d.start_behind_relays()?;
    let mut all = Vec::new();
    for peer in [ANN, BEN] {
        d.shake_hands(peer)?;
    }
    for number in 0..COUNT {
        for peer in [ANN, BEN] {
            all.push((
                peer,
                number,
                d.peers[peer].data(&mut d.node, &bytes(&[number]))?,
            ));
        }
    }
    // The first of each comes last, when a later epoch is open.
    all.rotate_left(2);
    for (peer, number, data) in all {
        d.give(peer, &data.bytes)?;
        let has_arrived = has_once(d, peer, &[number]) && d.is_proven(&data);
        let expected =
            format!("message {number} of peer {peer}, although both use the same counters");
        check("SES-22", has_arrived, &expected)?;
    }
    Ok(())
}

fn unknown_key_gets_a_nack(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    let known = d.peers[ANN].data(&mut d.node, &pad(b""))?;
    let sid = json!({ "sid": d.node.rng.hex(4) });
    let data = Sealed::make("data", with(known.fields, sid))?;
    d.give(ANN, &data.bytes)?;
    // A node that keeps windows first waits for a RESP that the DATA may have overtaken.
    d.wait(10 * SECOND)?;
    check(
        "SES-31",
        d.nack_for(&data) == Some(NO_KEY),
        "NO_KEY for an unknown sid",
    )?;
    let to_identity = d.peers[BEN].seal(&mut d.node, &pad(b""), None, false)?;
    let prekey = json!({ "prekey": { "kid": 200, "spk": d.node.rng.hex(32) } });
    let seal = Sealed::make("seal", with(to_identity.fields, prekey))?;
    d.give(BEN, &seal.bytes)?;
    check(
        "ENV-10",
        d.nack_for(&seal) == Some(NO_KEY),
        "NO_KEY for an unknown prekey",
    )
}

fn unknown_parts_are_skipped(d: &mut Dialogue) -> Result<()> {
    const CAPABILITIES: u8 = 64;
    d.start_behind_relays()?;
    let mut seal = |payload: &[u8]| d.peers[ANN].seal(&mut d.node, &bytes(payload), None, false);
    let (behind_frames, with_trailers) = (seal(b"frames")?, seal(b"trailers")?);
    let unknown = cat![
        frame(CAPABILITIES, &[]),
        frame(CAPABILITIES, &[0xFE, 1, 7]),
        frame(200, &[2; 40])
    ];
    d.node
        .note("a relay sends unknown frames, and then an envelope");
    d.datagram(ANN, &cat![unknown, framed(&behind_frames.bytes)])?;
    d.wait(SECOND)?;
    check(
        "LNK-5",
        d.is_proven(&behind_frames),
        "the frame behind unknown ones to be used",
    )?;
    let length = u16::try_from(with_trailers.bytes.len())?.to_le_bytes();
    let trailers = [100, 3, 1, 2, 3, 200, 0];
    d.node
        .note("a relay sends an envelope with unknown trailers");
    d.datagram(
        ANN,
        &frame(ENVELOPE, &cat![length, with_trailers.bytes, trailers]),
    )?;
    d.wait(SECOND)?;
    check(
        "LNK-14",
        d.is_proven(&with_trailers),
        "unknown trailers to be skipped",
    )?;
    let content = d.seal(BEN, &[ASKS | UNKNOWN_CONTENT_TYPE, 1], None)?;
    let is_dropped = !d.is_proven(&content) && d.node.payloads().len() == 2;
    check(
        "CNT-2",
        is_dropped,
        "no delivery and no ACK for an unknown content",
    )?;
    d.datagram(RELAYS[0], &ping(7))?;
    d.wait(SECOND)?;
    let has_answered = d.bodies(RELAYS[0], PING).contains(&vec![7, 1]);
    check("LNK-29", has_answered, "an answer to a PING")?;
    check(
        "DRP-4",
        !d.peers[RELAYS[0]].was_closed,
        "the link to stay up",
    )
}

fn leaf_forwards_nothing(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let neighbour = d.peers[RELAYS[1]].identity.clone();
    let seal = seal_until(d, &neighbour, d.node.unix() + 600)?;
    expect_nothing(d, &[("RTE-8", "for another node", seal.bytes.clone())])?;
    check("RTE-34", d.nack_for(&seal).is_none(), "no NACK from a leaf")?;
    let is_quiet = d.relays.iter().all(|it| it.copies.is_empty());
    check("RTE-8", is_quiet, "it not to be forwarded")
}

/// Ann sends an envelope. Returns whether the relay that brings it gets TAKEN.
pub(super) fn is_taken(d: &mut Dialogue, sealed: &Sealed, attempt_number: u8) -> Result<bool> {
    d.bodies(RELAYS[0], TAKEN);
    d.peers[ANN].link = d.peers[RELAYS[0]].link;
    d.node
        .note(&format!("peer 0 sends attempt {attempt_number}"));
    d.give(ANN, &attempt(&sealed.bytes, attempt_number))?;
    let bodies = d.bodies(RELAYS[0], TAKEN);
    let lists = bodies.iter().filter_map(|body| body.get(1..));
    let mut references = lists.flat_map(|list| list.chunks(8));
    Ok(references.any(|it| it == sealed.reference))
}

fn each_copy_gets_taken(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    let seal = d.peers[ANN].seal(&mut d.node, &bytes(b"sealed"), None, false)?;
    let data = d.peers[ANN].data(&mut d.node, &bytes(b"in a session"))?;
    for (kind, sealed) in [("SEAL", seal), ("DATA", data)] {
        for number in [0, 1] {
            let expected = format!("TAKEN for attempt {number} of a {kind}");
            check("LNK-17", is_taken(d, &sealed, number)?, &expected)?;
        }
    }
    Ok(())
}

fn seal_is_remembered_until_it_expires(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    // The table of ids would hide a forgotten SEAL with a message. One with an unknown content shows it by TAKEN.
    let content = [ASKS | UNKNOWN_CONTENT_TYPE, 1];
    let unknown = d.peers[ANN].seal(&mut d.node, &content, None, false)?;
    check(
        "LNK-17",
        !is_taken(d, &unknown, 0)?,
        "no TAKEN for an unknown content",
    )?;
    check(
        "CNT-3",
        is_taken(d, &unknown, 1)?,
        "TAKEN for a copy of that SEAL",
    )?;
    d.wait_until(unknown.expiry + SKEW_S - 30)?;
    check(
        "SES-7",
        is_taken(d, &unknown, 2)?,
        "TAKEN for a copy until 300 s after its expiry",
    )
}

fn id_is_remembered_behind_other_messages(d: &mut Dialogue) -> Result<()> {
    /// The smallest table of ids has 64 entries, and a message may take two.
    const OTHERS: u8 = 30;
    d.start_behind_relays()?;
    d.shake_hands(BEN)?;
    let first = d.seal(ANN, &bytes(b"once"), None)?;
    for number in 0..OTHERS {
        d.tell(BEN, &bytes(&[number]))?;
    }
    d.wait(10 * MINUTE)?;
    let again = d.seal(ANN, &with_orig(&first.reference, b"once"), None)?;
    d.wait(LONGEST_GAP)?;
    check(
        "DLV-20",
        has_once(d, ANN, b"once"),
        "one delivery of a message that comes again after 30 others",
    )?;
    check(
        "DLV-17",
        d.is_proven(&again),
        "a proof of its second envelope",
    )
}

fn same_id_with_another_body_is_delivered(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let id = d.node.rng.bytes(8);
    for payload in [b"before", b"beyond", b"beyond"] {
        let sealed = d.seal(ANN, &with_orig(&id, payload), None)?;
        d.wait(LONGEST_GAP)?;
        check(
            "HRD-7",
            has_once(d, ANN, payload),
            "one delivery of each body that comes with an id",
        )?;
        check("DLV-17", d.is_proven(&sealed), "a proof of each envelope")?;
    }
    Ok(())
}

fn only_bytes_reach_the_application(d: &mut Dialogue) -> Result<()> {
    const READ: u8 = 2;
    const CANDIDATE_LIST: u8 = 3;
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    for (what, content) in [
        ("a PAD", pad(b"filler")),
        ("a READ", cat![[ASKS | READ], [7; 8]]),
        ("a list of candidates", vec![ASKS | CANDIDATE_LIST, 0]),
    ] {
        let sealed = d.tell(ANN, &content)?;
        check("CNT-4", d.is_proven(&sealed), &format!("a proof of {what}"))?;
        check(
            "CNT-4",
            d.node.payloads().is_empty(),
            &format!("no delivery of {what}"),
        )?;
    }
    let cut_off = d.tell(ANN, &cat![[ASKS | READ], [7; 7]])?;
    check(
        "CNT-1",
        !d.is_proven(&cut_off),
        "no ACK for a READ that is cut off",
    )
}

fn longest_message_is_delivered_whole(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    let (in_seal, in_data) = (
        d.node.rng.bytes(LONGEST_PAYLOAD),
        d.node.rng.bytes(LONGEST_PAYLOAD),
    );
    d.seal(ANN, &bytes(&in_seal), None)?;
    check(
        "CNT-7",
        has_once(d, ANN, &in_seal),
        "all 1,066 bytes of a SEAL's message",
    )?;
    d.tell(ANN, &bytes(&in_data))?;
    check(
        "CNT-7",
        has_once(d, ANN, &in_data),
        "all 1,066 bytes of a DATA's message",
    )
}
