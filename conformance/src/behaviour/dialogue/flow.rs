//! Windows and shares. Spec: flow.

use std::collections::BTreeSet;

use anyhow::Result;
use serde_json::{Value, json};

use super::{ANN, BEN, BYTES, Dialogue, Heard, MOMENT, bytes, pad};
use crate::behaviour::{Case, MINUTE, OrNote, SECOND, check, check_tuning, require};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "flow", "member";
    window_limits_a_burst_and_grows: "FLW-7 FLW-9 FLW-11",
    silence_shrinks_the_window: "FLW-7 FLW-10 FLW-16",
    overtaken_message_is_repeated_early: "FLW-7 FLW-13",
    long_message_gets_its_transfer_time: "FLW-12",
    usual_delay_postpones_a_repeat: "FLW-28",
    taken_messages_leave_the_window: "FLW-7 FLW-14",
    return_notice_ends_a_refusal: "FLW-5 FLW-7 FLW-10",
    oldest_messages_go_first_after_a_pause: "FLW-7 PAC-9",
    burst_without_a_session_waits_for_one: "FLW-7 FLW-8 FLW-31 SES-5",
    data_may_overtake_the_resp: "DLV-41 FLW-32",
    lost_resp_costs_seconds: "FLW-34",
    unconfirmed_session_is_used: "FLW-30",
    old_counter_is_no_lost_session: "FLW-7 FLW-18",
    proof_ends_a_needless_renewal: "FLW-7 FLW-33",
    absent_recipient_leaves_room_for_others: "FLW-2",
    unread_sender_is_refused_and_called_back: "FLW-2 FLW-4 FLW-5",
    unread_strangers_do_not_fill_the_contacts: "FLW-3",
    full_tables_prevent_no_session: "FLW-6 FLW-17",
    failed_write_gives_no_proof: "DLV-16",
};

/// The envelope of such a payload takes four blocks, so 16 fill the first window.
const PAYLOAD: usize = 900;
const FIRST_WINDOW: usize = 16;

/// Afterwards Ann has proven one message in a session, and proves no more by herself.
pub(super) fn start_in_session(d: &mut Dialogue) -> Result<()> {
    d.start(Value::Null)?;
    d.shake_hands(ANN)?;
    d.send(ANN, b"hello")?;
    d.messages(ANN);
    d.peers[ANN].proves = |_| false;
    Ok(())
}

/// The node sends Ann so many messages at once. Returns those that have left.
fn burst(d: &mut Dialogue, count: u8, len: usize) -> Result<Vec<Heard>> {
    for place in 0..count {
        d.submit(ANN, &vec![place; len], Value::Null)?;
    }
    d.wait(10)?;
    let left = d.messages(ANN);
    check("FLW-7", left.len() >= 2, "at least two messages in flight")?;
    Ok(left)
}

/// Where these messages stand in their burst.
fn places(messages: &[Heard]) -> BTreeSet<u8> {
    messages
        .iter()
        .filter_map(|it| it.body.first().copied())
        .collect()
}

fn window_limits_a_burst_and_grows(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    let first = burst(d, 100, PAYLOAD)?;
    check("FLW-7", first.len() == FIRST_WINDOW, "64 blocks in flight")?;
    d.prove(ANN, &first)?;
    let second = d.messages(ANN);
    check(
        "FLW-9",
        (24..=33).contains(&second.len()),
        "about twice as many after prompt proofs",
    )
    .or_note(&mut d.node)?;
    check(
        "FLW-7",
        second.is_sorted_by_key(|it| &it.body),
        "the oldest first",
    )?;
    d.wait(600)?;
    check(
        "FLW-11",
        d.messages(ANN).is_empty(),
        "no repeat within 700 ms of a proof",
    )
    .or_note(&mut d.node)?;
    d.prove(ANN, &second)?;
    check(
        "FLW-9",
        d.messages(ANN).len() < second.len(),
        "fewer after slow proofs",
    )
    .or_note(&mut d.node)
}

fn silence_shrinks_the_window(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    burst(d, 40, PAYLOAD)?;
    d.wait(5 * SECOND)?;
    d.messages(ANN);
    d.wait(100 * SECOND)?;
    check(
        "FLW-10",
        places(&d.messages(ANN)).len() <= 4,
        "few messages in flight",
    )?;
    d.peers[ANN].proves = |_| true;
    d.send(ANN, &[40])?;
    d.wait(2 * SECOND)?;
    check(
        "FLW-16",
        places(&d.messages(ANN)).len() == 41,
        "a new message to get the queue moving",
    )
    .or_note(&mut d.node)
}

fn overtaken_message_is_repeated_early(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    let left = burst(d, 16, 1)?;
    d.prove(ANN, &left[1..2])?;
    d.wait(MOMENT)?;
    check(
        "FLW-13",
        places(&d.messages(ANN)) == BTreeSet::from([0]),
        "only the lost message, within two round trips",
    )
    .or_note(&mut d.node)
}

fn long_message_gets_its_transfer_time(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    d.send(ANN, &vec![0; 60_000])?;
    d.wait(15 * SECOND)?;
    check(
        "FLW-12",
        d.messages(ANN).len() == 1,
        "no repeat of 60 kB within 19 s",
    )
    .or_note(&mut d.node)?;
    d.wait(15 * SECOND)?;
    check("FLW-12", !d.messages(ANN).is_empty(), "a repeat afterwards").or_note(&mut d.node)
}

fn usual_delay_postpones_a_repeat(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    for _ in 0..24 {
        d.send(ANN, b"slow")?;
        d.wait(180)?;
        let left = d.messages(ANN);
        d.prove(ANN, &left)?;
    }
    d.peers[BEN].responds = false;
    d.peers[BEN].proves = |_| false;
    d.send(BEN, b"first")?;
    d.wait(650)?;
    check(
        "FLW-28",
        d.messages(BEN).len() == 1,
        "no repeat within three times the usual delay",
    )
    .or_note(&mut d.node)
}

fn taken_messages_leave_the_window(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    for message in burst(d, 30, PAYLOAD)? {
        d.datagram(ANN, &frame(TAKEN, &cat![[1], message.sealed.reference]))?;
    }
    d.wait(5 * SECOND)?;
    check(
        "FLW-14",
        places(&d.messages(ANN)).contains(&16),
        "further messages while the first wait for the application",
    )
    .or_note(&mut d.node)
}

fn return_notice_ends_a_refusal(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    let mut left = burst(d, 40, PAYLOAD)?;
    for _ in 0..20 {
        for message in &left {
            d.datagram(ANN, &framed(&message.sealed.nack(NACK_FULL)))?;
        }
        d.wait(SECOND)?;
        left = d.messages(ANN);
    }
    check(
        "FLW-10",
        places(&left).len() <= 4,
        "few copies for a full recipient",
    )?;
    d.tell(ANN, &pad(b"back"))?;
    check(
        "FLW-5",
        d.messages(ANN).len() >= 12,
        "a whole window after the return notice",
    )
}

fn oldest_messages_go_first_after_a_pause(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    burst(d, 40, PAYLOAD)?;
    d.tell(ANN, &pad(&cat![b"slow", 30_u32.to_le_bytes()]))?;
    d.wait(20 * SECOND)?;
    d.messages(ANN);
    d.tell(ANN, &pad(b"back"))?;
    let left = d.messages(ANN);
    let is_in_order = left.len() >= 2
        && left
            .iter()
            .zip(0..)
            .all(|(it, place)| it.body.first() == Some(&place));
    check("PAC-9", is_in_order, "the oldest messages, in order").or_note(&mut d.node)
}

fn burst_without_a_session_waits_for_one(d: &mut Dialogue) -> Result<()> {
    d.start(Value::Null)?;
    d.peers[ANN].responds = false;
    d.peers[ANN].proves = |_| false;
    let left = burst(d, 30, 1)?;
    check("FLW-8", left.len() <= 16, "at most 16 SEALs in flight").or_note(&mut d.node)?;
    d.refuse(ANN, &left[1], NACK_FULL)?;
    let resp = require(
        "SES-5",
        d.peers[ANN].resps.get(&left[0].sealed.reference).cloned(),
        "an offer of a session",
    )?;
    d.peers[ANN].proves = Heard::in_session;
    d.give(ANN, &resp)?;
    d.prove(ANN, &left[..1])?;
    d.prove(ANN, &left[2..])?;
    d.wait(MOMENT)?;
    let in_session = places(&d.take(ANN, Heard::in_session));
    check("FLW-8", in_session.contains(&29), "the rest in the session").or_note(&mut d.node)?;
    check(
        "FLW-31",
        in_session.contains(&1),
        "the refused SEAL in the session",
    )
}

fn data_may_overtake_the_resp(d: &mut Dialogue) -> Result<()> {
    d.start(Value::Null)?;
    d.peers[ANN].responds = false;
    d.peers[ANN].proves = |_| false;
    d.send(ANN, b"first")?;
    d.send(ANN, &[0; 2_000])?;
    check(
        "DLV-41",
        d.take(ANN, |it| it.is_pad(b"")).is_empty(),
        "no request beside a SEAL that offers a session",
    )?;
    let data = d.tell(ANN, &bytes(b"answer"))?;
    check(
        "FLW-32",
        d.nack_for(&data).is_none(),
        "no NO_KEY for a session that is on offer",
    )
}

fn lost_resp_costs_seconds(d: &mut Dialogue) -> Result<()> {
    d.start(Value::Null)?;
    d.peers[ANN].responds = false;
    let id = d.send(ANN, &[0; 2_000])?;
    d.peers[ANN].responds = true;
    d.wait(10 * SECOND)?;
    check(
        "FLW-34",
        d.node.has_proof(&id),
        "a second handshake long before a minute",
    )
    .or_note(&mut d.node)
}

fn unconfirmed_session_is_used(d: &mut Dialogue) -> Result<()> {
    d.start(Value::Null)?;
    let seal = d.peers[ANN].seal(&mut d.node, &bytes(b"first"), None, true)?;
    d.give(ANN, &seal.bytes)?;
    d.peers[ANN].complete_handshake(&seal)?;
    d.peers[ANN].responds = false;
    let id = d.send(ANN, &[0; 2_000])?;
    d.wait(5 * SECOND)?;
    check(
        "FLW-30",
        d.node.has_proof(&id),
        "a long message in the session that the peer has started",
    )
}

fn old_counter_is_no_lost_session(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    let left = burst(d, 2, 1)?;
    d.prove(ANN, &left[1..])?;
    d.refuse(ANN, &left[0], NO_KEY)?;
    d.wait(2 * SECOND)?;
    let is_resealed =
        |it: &Heard| it.head["sid"] == left[0].head["sid"] && it.head["n16"] != left[0].head["n16"];
    check(
        "FLW-18",
        d.messages(ANN).iter().any(is_resealed),
        "a new counter in the same session",
    )
}

fn proof_ends_a_needless_renewal(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    d.peers[ANN].responds = false;
    let left = burst(d, 2, 1)?;
    d.refuse(ANN, &left[0], NO_KEY)?;
    d.peers[ANN].proves = |it| it.what == BYTES && it.in_session();
    d.wait(20 * SECOND)?;
    let id = d.send(ANN, b"next")?;
    check("FLW-33", d.node.has_proof(&id), "the session in use again")
}

fn absent_recipient_leaves_room_for_others(d: &mut Dialogue) -> Result<()> {
    d.start(json!({ "limits": { "outbox": 128 } }))?;
    d.link_is(ANN, "down")?;
    let mut accepted = 0;
    for _ in 0..128 {
        let id = d
            .node
            .try_send(&d.peers[ANN].identity.pk, b"away", Value::Null)?;
        accepted += usize::from(id.is_some());
    }
    check(
        "FLW-2",
        (1..=127).contains(&accepted),
        "three quarters of the outbox for one recipient",
    )?;
    let id = d.send(BEN, b"here")?;
    check(
        "FLW-2",
        d.node.has_proof(&id),
        "a message to another recipient",
    )
}

fn unread_sender_is_refused_and_called_back(d: &mut Dialogue) -> Result<()> {
    d.start(json!({ "limits": { "inbox": 128 } }))?;
    d.shake_hands(ANN)?;
    d.node.confirms = false;
    // With any tuning, Ann is refused in the end.
    for place in 0..129 {
        d.tell(ANN, &bytes(&[place]))?;
    }
    let unread = Vec::from_iter(
        d.node
            .outputs("deliver")
            .map(|it| input::confirm(&it["from"], &it["message"])),
    );
    check_tuning(
        "FLW-2",
        unread.len() == 96,
        "three quarters of the inbox for one sender",
    )
    .or_note(&mut d.node)?;
    let other = d.seal(BEN, &bytes(b"other"), None)?;
    check("FLW-2", d.is_proven(&other), "room for another sender")?;
    let (first_read, rest) = unread.split_at(unread.len().min(10));
    for confirmation in first_read {
        d.node.feed(confirmation.clone())?;
    }
    let early = d.tell(ANN, &bytes(b"early"))?;
    check_tuning(
        "FLW-4",
        d.nack_for(&early) == Some(NACK_FULL),
        "FULL until a quarter is read",
    )
    .or_note(&mut d.node)?;
    for confirmation in rest {
        d.node.feed(confirmation.clone())?;
    }
    d.wait(MOMENT)?;
    check(
        "FLW-5",
        !d.take(ANN, |it| it.is_pad(b"back")).is_empty(),
        "a return notice",
    )
}

fn unread_strangers_do_not_fill_the_contacts(d: &mut Dialogue) -> Result<()> {
    d.start(json!({ "limits": { "contacts": 128, "sessions": 64 } }))?;
    d.node.confirms = false;
    for place in 0..110 {
        d.peers[ANN].identity = d.node.rng.peer()?;
        d.seal(ANN, &bytes(&[place]), None)?;
    }
    check(
        "FLW-3",
        (1..=96).contains(&d.node.payloads().len()),
        "unread messages of half as many strangers as there are contacts",
    )
}

fn full_tables_prevent_no_session(d: &mut Dialogue) -> Result<()> {
    d.start(json!({ "limits": { "opened": 128, "sessions": 64 } }))?;
    for _ in 0..70 {
        d.peers[ANN].identity = d.node.rng.peer()?;
        check(
            "FLW-17",
            d.shake_hands(ANN).is_ok(),
            "a session for each newcomer",
        )?;
    }
    for _ in 0..70 {
        d.peers[ANN].identity = d.node.rng.peer()?;
        d.seal(ANN, &bytes(b"once"), None)?;
    }
    let seal = d.peers[BEN].seal(&mut d.node, &bytes(b"first"), None, true)?;
    d.give(BEN, &seal.bytes)?;
    check(
        "FLW-6",
        d.peers[BEN].resps.contains_key(&seal.reference),
        "a RESP despite a full table of SEALs",
    )
}

fn failed_write_gives_no_proof(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    d.node.confirms = false;
    d.node.disk_works = false;
    let data = d.tell(ANN, &bytes(b"mail"))?;
    d.give(ANN, &attempt(&data.bytes, 1))?;
    check("DLV-16", !d.is_proven(&data), "no ACK while the disk fails")?;
    d.node.disk_works = true;
    d.wait(MINUTE)?;
    d.give(ANN, &attempt(&data.bytes, 2))?;
    check("DLV-16", d.is_proven(&data), "an ACK once it works")
}
