//! Where a node's answers go, what they look like, and what gets none. Spec: delivery, "Receiving"; link.

use anyhow::Result;
use serde_json::json;

use super::relays::{RELAYS, Sent};
use super::tables::{confirm_all, new_data, new_seal};
use super::{ANN, BEN, BYTES, DAY_S, Dialogue, PAD, SKEW_S, bytes};
use crate::behaviour::{Case, MINUTE, SECOND, check, require};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "answers", "sensor client member";
    ack_follows_the_newest_copy: "DLV-21 LNK-17",
    first_ack_also_takes_a_direct_link: "DLV-21",
    each_has_its_header_and_is_sent_once: "DLV-14 ENV-4 ENV-16 ENV-17 ENV-18",
    answer_gets_none: "LNK-18 LNK-29",
    content_that_does_not_ask_gets_no_ack: "CNT-4",
    data_that_expires_too_late_gets_none: "ENV-23",
};

pub(super) const OPEN_CASES: &[Case<Dialogue>] = cases! { "answers", "client member";
    hello_pause_grows: "OVL-26",
};

/// The neighbours that have got an ACK with this envelope's proof.
fn proofs_of(sealed: &Sealed, sent: &[Sent]) -> Vec<usize> {
    let pair = cat![sealed.reference, sealed.secret];
    let has_pair = |ack: Vec<u8>| ack.windows(pair.len()).any(|it| it == pair);
    let with_proof = sent
        .iter()
        .filter(|it| it.envelope(ACK).is_some_and(has_pair));
    with_proof.map(|it| it.to).collect()
}

fn ack_follows_the_newest_copy(d: &mut Dialogue) -> Result<()> {
    let [first, second] = RELAYS;
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    for sealed in [new_data(d, ANN)?, new_seal(d, ANN)?] {
        let copy = |number| framed(&attempt(&sealed.bytes, number));
        d.node.confirms = false;
        d.answers_to(first, &copy(0))?;
        let sent = d.answers_to(second, &copy(1))?;
        let is_taken = sent.iter().any(|it| it.ftype == TAKEN && it.to == second);
        check("LNK-17", is_taken, "TAKEN over the link of the second copy")?;
        confirm_all(d)?;
        let neighbours = proofs_of(&sealed, &d.take_sent());
        check(
            "DLV-21",
            neighbours == [second],
            "the ACK over the link of the newest copy",
        )?;
        let neighbours = proofs_of(&sealed, &d.answers_to(first, &copy(2))?);
        check(
            "DLV-21",
            neighbours == [first],
            "a repeated ACK over the link of its copy",
        )?;
    }
    Ok(())
}

fn first_ack_also_takes_a_direct_link(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let sender = d.add_peer("11.0.2.1", 0)?;
    let sealed = new_seal(d, sender)?;
    let mut neighbours = proofs_of(&sealed, &d.answers_to(RELAYS[0], &framed(&sealed.bytes))?);
    neighbours.sort_unstable();
    check(
        "DLV-21",
        neighbours == [RELAYS[0], sender],
        "one ACK to the relay, and one to the sender",
    )
}

fn each_has_its_header_and_is_sent_once(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(BEN)?;
    let offer = d.peers[ANN].seal(&mut d.node, &bytes(b"offer"), None, true)?;
    let unknown = json!({ "sid": d.node.rng.hex(4), "expiry": offer.expiry + 77 });
    let unknown = Sealed::make("data", with(new_data(d, BEN)?.fields, unknown))?;
    d.take_sent();
    d.datagram(
        RELAYS[0],
        &cat![framed(&offer.bytes), framed(&unknown.bytes)],
    )?;
    d.wait(5 * MINUTE)?;
    let sent = d.take_sent();
    for (rule, name, kind, start) in [
        (
            "ENV-4",
            "RESP",
            RESP,
            answer(RESP, offer.expiry, &offer.reference),
        ),
        ("ENV-16", "ACK", ACK, offer.ack()),
        ("ENV-17", "NACK", NACK, unknown.nack(NO_KEY)),
    ] {
        let answers = Vec::from_iter(sent.iter().filter_map(|it| it.envelope(kind)));
        let first = require(rule, answers.first(), &format!("a {name}"))?;
        let expected = format!(
            "a {name} that begins with {}, not {}",
            hex(&start),
            hex(first)
        );
        check(rule, first.starts_with(&start), &expected)?;
        check(
            "DLV-14",
            answers.len() == 1,
            &format!("one {name} for one copy"),
        )?;
    }
    Ok(())
}

fn answer_gets_none(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let (expiry, reference) = (d.node.unix() + 600, d.node.rng.bytes(8));
    let answers = cat![
        frame(PING, &[7, 1]),
        framed(&ack(expiry, &reference, &[7; 16])),
        framed(&nack(expiry, &reference, NO_KEY)),
        framed(&answer(RESP, expiry, &cat![reference, [7; 57]]))
    ];
    let sent = d.answers_to(RELAYS[0], &answers)?;
    let has_no_pong = !sent
        .iter()
        .any(|it| it.ftype == PING && it.body[..] == [7, 1]);
    check("LNK-29", has_no_pong, "no answer to a PING that is a reply")?;
    let is_quiet = !sent.iter().any(|it| matches!(it.ftype, TAKEN | ENVELOPE));
    check(
        "LNK-18",
        is_quiet,
        "no TAKEN and no envelope for an ACK, a NACK or a RESP",
    )
}

fn content_that_does_not_ask_gets_no_ack(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    for kind in [PAD, BYTES] {
        let both = [d.seal(ANN, &[kind, 1], None)?, d.tell(ANN, &[kind, 2])?];
        d.wait(SECOND)?;
        let is_unproven = !both.iter().any(|it| d.is_proven(it));
        check(
            "CNT-4",
            is_unproven,
            "no ACK for a content that does not ask",
        )?;
    }
    check(
        "CNT-4",
        d.node.payloads() == [[1], [2]],
        "its messages to be delivered all the same",
    )
}

fn data_that_expires_too_late_gets_none(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    let latest = d.node.unix() + DAY_S + SKEW_S;
    for (expiry, is_valid) in [
        (latest + 30, false),
        (u32::MAX, false),
        (0, false),
        (latest - 30, true),
    ] {
        let data = Sealed::make(
            "data",
            with(new_data(d, ANN)?.fields, json!({ "expiry": expiry })),
        )?;
        d.give(ANN, &data.bytes)?;
        let expected =
            "a proof of a DATA if, and only if, it expires within a day and the clock skew";
        check("ENV-23", d.is_proven(&data) == is_valid, expected)?;
    }
    Ok(())
}

fn hello_pause_grows(d: &mut Dialogue) -> Result<()> {
    let neighbour = d.start_in_open_network()?;
    let mut answers_in = |seconds| -> Result<usize> {
        d.bodies(neighbour, HELLO);
        for _ in 0..seconds {
            d.greet(neighbour)?;
            d.greet(neighbour)?;
            d.wait(SECOND)?;
        }
        Ok(d.bodies(neighbour, HELLO).len())
    };
    check(
        "OVL-26",
        answers_in(5)? <= 6,
        "at most one answer a second to repeated HELLOs",
    )?;
    answers_in(600)?;
    check(
        "OVL-26",
        answers_in(120)? <= 12,
        "a longer pause after ten minutes of them",
    )
}
