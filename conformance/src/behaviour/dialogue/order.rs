//! The order of messages. Spec: order.

use anyhow::Result;
use serde_json::{Value, json};

use super::flow::start_in_session;
use super::{ANN, ASKS, BEN, BYTES, Dialogue, MOMENT, ORIG, bytes, pad};
use crate::behaviour::{Case, MINUTE, SECOND, check, require};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "order", "member";
    sender_numbers_its_messages: "ORD-1 ORD-2",
    recipient_waits_for_a_gap: "ORD-3 ORD-6",
    skip_hides_no_missing_message: "ORD-3",
    gap_is_given_up: "ORD-4 ORD-5 ORD-6",
    repeated_id_with_another_content_is_delivered: "HRD-7",
    volatile_recipient_reports_a_gap: "DLV-15 ORD-7",
    gap_notice_brings_a_repeat: "FLW-7 ORD-8",
    each_sender_has_its_own_order: "ORD-3 ORD-4 ORD-6",
};

/// The last byte of an id that follows another.
const FOLLOWS: u8 = 0xA7;

fn number(id: &[u8]) -> u64 {
    id.iter()
        .take(7)
        .rfold(0, |number, byte| number << 8 | u64::from(*byte))
}

/// The id that comes so many places after another.
pub(super) fn id_after(id: &[u8], places: u64) -> Vec<u8> {
    cat![(number(id) + places).to_le_bytes()[..7], [FOLLOWS]]
}

/// Ann sends the message at this place of a run. Its payload is the place.
fn follow(d: &mut Dialogue, first: &Sealed, place: u8) -> Result<Sealed> {
    follow_from(d, ANN, first, place)
}

fn follow_from(d: &mut Dialogue, peer: usize, first: &Sealed, place: u8) -> Result<Sealed> {
    d.tell(
        peer,
        &cat![
            [ASKS | ORIG | BYTES],
            id_after(&first.reference, place.into()),
            [place]
        ],
    )
}

fn sender_numbers_its_messages(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    for place in 0..3 {
        d.submit(ANN, &[place], Value::Null)?;
    }
    let run = d.messages(ANN);
    let is_run = run.len() == 3
        && run
            .windows(2)
            .all(|it| it[1].id() == id_after(it[0].id(), 1));
    check("ORD-1", is_run, "three messages that follow each other")?;
    d.prove(ANN, &run[1..])?;
    d.send(ANN, b"fourth")?;
    let follows = d
        .messages(ANN)
        .iter()
        .any(|it| it.id() == id_after(run[2].id(), 1));
    check(
        "ORD-1",
        follows,
        "a message that follows the last one, although that is proven",
    )?;
    d.peers[ANN].proves = |it| it.what != BYTES;
    d.restart_after(SECOND)?;
    d.send(ANN, b"fifth")?;
    d.wait(5 * SECOND)?;
    let fifth = require(
        "ORD-2",
        d.take(ANN, |it| it.body == b"fifth").pop(),
        "a message",
    )?;
    let leap = number(fifth.id()).wrapping_sub(number(run[0].id())) % (1 << 56);
    check(
        "ORD-2",
        (1 << 24..1 << 41).contains(&leap),
        "a leap in the numbers after a restart",
    )?;
    d.peers[ANN].proves = |_| true;
    d.wait(MINUTE)?;
    d.send(ANN, b"sixth")?;
    let sixth = require("ORD-1", d.messages(ANN).pop(), "a message")?;
    check(
        "ORD-1",
        sixth.id() != id_after(fifth.id(), 1),
        "a new run once all is settled",
    )
}

fn recipient_waits_for_a_gap(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    let first = d.tell(ANN, &bytes(&[0]))?;
    follow(d, &first, 3)?;
    let held = follow(d, &first, 2)?;
    check(
        "ORD-3",
        d.is_proven(&held),
        "an ACK for a stored message that is held back",
    )?;
    d.wait(SECOND)?;
    follow(d, &first, 1)?;
    check(
        "ORD-3",
        d.node.payloads().concat() == [0, 1, 2, 3],
        "the order of writing",
    )?;
    check(
        "ORD-6",
        d.node.delivery(&[1])["late"] == false,
        "no mark on a message in its place",
    )
}

/// The notice names a message that is still missing, and the lowest byte of the skip fits the one that has come.
fn skip_hides_no_missing_message(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    let first = d.tell(ANN, &bytes(&[0]))?;
    let from = id_after(&first.reference, 1);
    let to = id_after(&first.reference, (1 << 24) + 1);
    d.tell(ANN, &pad(&cat![b"skip", [0; 4], from, to]))?;
    d.tell(ANN, &cat![[ASKS | ORIG | BYTES], to, [2]])?;
    d.wait(SECOND)?;
    follow(d, &first, 1)?;
    d.wait(2 * MINUTE)?;
    check(
        "ORD-3",
        d.node.payloads().concat() == [0, 1, 2],
        "the order of writing",
    )
}

fn each_sender_has_its_own_order(d: &mut Dialogue) -> Result<()> {
    let expect = |d: &Dialogue, rule, peer: usize, places: &[u8], expected| {
        let all = d.node.outputs("deliver");
        let own = Vec::from_iter(all.filter(|it| it["from"] == d.peers[peer].identity.pk));
        let payloads = own.iter().flat_map(|it| unhex(&it["payload"])).flatten();
        check(rule, Vec::from_iter(payloads) == places, expected)?;
        let is_in_place = own.iter().all(|it| it["late"] != true);
        check(
            "ORD-6",
            is_in_place,
            "no mark because of another sender's messages",
        )
    };
    start_in_session(d)?;
    d.shake_hands(BEN)?;
    let of_ann = d.tell(ANN, &bytes(&[0]))?;
    follow(d, &of_ann, 2)?;
    let of_ben = d.tell(BEN, &bytes(&[0]))?;
    expect(
        d,
        "ORD-4",
        ANN,
        &[0],
        "another sender's new run to release nothing",
    )?;
    follow_from(d, BEN, &of_ben, 1)?;
    expect(d, "ORD-3", BEN, &[0, 1], "no wait for another sender's gap")?;
    // Ben uses the very id that Ann's gap lacks.
    follow_from(d, BEN, &of_ann, 1)?;
    expect(
        d,
        "ORD-3",
        ANN,
        &[0],
        "another sender's message to fill no gap",
    )?;
    follow(d, &of_ann, 1)?;
    expect(
        d,
        "ORD-3",
        ANN,
        &[0, 1, 2],
        "each sender's order of writing",
    )
}

fn gap_is_given_up(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    let first = d.tell(ANN, &bytes(&[0]))?;
    follow(d, &first, 4)?;
    follow(d, &first, 2)?;
    d.wait(2 * MINUTE + SECOND)?;
    check(
        "ORD-5",
        d.node.payloads().concat() == [0, 2, 4],
        "the held messages after 5 s, in order",
    )?;
    follow(d, &first, 1)?;
    check(
        "ORD-6",
        d.node.delivery(&[1])["late"] == true,
        "the missing one at once, marked as late",
    )?;
    follow(d, &first, 6)?;
    let far_away = (number(&first.reference) ^ 1 << 55).to_le_bytes();
    d.tell(ANN, &cat![[ASKS | ORIG | BYTES], far_away, [9]])?;
    check(
        "ORD-4",
        d.node.payloads().concat().ends_with(&[6, 9]),
        "a new run to release what was held",
    )
}

fn repeated_id_with_another_content_is_delivered(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    let first = d.tell(ANN, &bytes(&[0]))?;
    follow(d, &first, 1)?;
    follow(d, &first, 1)?;
    d.tell(
        ANN,
        &cat![[ASKS | ORIG | BYTES], id_after(&first.reference, 1), [9]],
    )?;
    check(
        "HRD-7",
        d.node.payloads().concat() == [0, 1, 9],
        "each content once",
    )
}

fn volatile_recipient_reports_a_gap(d: &mut Dialogue) -> Result<()> {
    d.start(json!({ "durable": false }))?;
    d.shake_hands(ANN)?;
    let first = d.tell(ANN, &bytes(&[0]))?;
    let held = follow(d, &first, 3)?;
    d.wait(1_500)?;
    check(
        "DLV-15",
        !d.is_proven(&held),
        "no ACK for what only memory holds",
    )?;
    let notice = cat![b"gap:", id_after(&first.reference, 3), [2]];
    check(
        "ORD-7",
        !d.take(ANN, |it| it.is_pad(&notice)).is_empty(),
        "a gap notice",
    )
}

fn gap_notice_brings_a_repeat(d: &mut Dialogue) -> Result<()> {
    start_in_session(d)?;
    for place in 0..12 {
        d.submit(ANN, &[place], Value::Null)?;
    }
    let last = require("FLW-7", d.messages(ANN).pop(), "messages")?;
    d.tell(ANN, &pad(&cat![b"gap:", last.id(), [2]]))?;
    d.wait(MOMENT)?;
    let repeated = Vec::from_iter(d.messages(ANN).into_iter().flat_map(|it| it.body));
    check(
        "ORD-8",
        repeated.contains(&9) && repeated.contains(&10),
        "the two missing messages again",
    )
}
