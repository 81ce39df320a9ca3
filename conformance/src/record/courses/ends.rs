//! Two nodes and what becomes of a message between them.

use anyhow::{Result, ensure};

use super::{Course, ENDS, SENDER, Seats, greeted, lose_first, met, pair};
use crate::craft::*;
use crate::profile::Profile::Full;
use crate::record::village::Village;

pub(super) const COURSES: &[Course] = &[
    ("first-contact", first_contact),
    ("no-link-at-first", no_link_at_first),
    ("lost-first-copy", lost_first_copy),
    ("lost-ack", lost_ack),
    ("late-taken", late_taken),
    ("expires-unproven", expires_unproven),
    ("proof-after-the-end", proof_after_the_end),
    ("read-receipt", read_receipt),
    ("every-datagram-twice", every_datagram_twice),
    ("five-at-once", five_at_once),
    ("link-comes-back", link_comes_back),
];

fn first_contact(village: &mut Village) -> Result<Seats> {
    village.cites("delivery.md#states", &["DLV-1", "SES-5"]);
    met(village)?;
    ensure!(village.delivered(1) == 1);
    Ok(ENDS)
}

fn no_link_at_first(village: &mut Village) -> Result<Seats> {
    village.cites("delivery.md#retry-schedule", &["DLV-9"]);
    village.add(&[Full, Full])?;
    let message = village.send(0, 1, b"anybody there?")?;
    village.run(5_000)?;
    ensure!(village.states(0, &message).is_empty());
    village.join(0, 1)?;
    village.run(2_000)?;
    village.ends_in(0, &message, "delivered")?;
    Ok(ENDS)
}

fn lost_first_copy(village: &mut Village) -> Result<Seats> {
    village.cites("delivery.md#retry-schedule", &["DLV-8"]);
    greeted(village)?;
    lose_first(village, SEAL, 2);
    village.deliver(0, 1, b"third time lucky", 30_000)?;
    Ok(ENDS)
}

fn lost_ack(village: &mut Village) -> Result<Seats> {
    village.cites("delivery.md#receiving", &["DLV-17"]);
    greeted(village)?;
    lose_first(village, ACK, 1);
    village.deliver(0, 1, b"did you get it?", 30_000)?;
    ensure!(village.delivered(1) == 1, "twice");
    Ok(ENDS)
}

fn late_taken(village: &mut Village) -> Result<Seats> {
    village.cites("delivery.md#receiving", &["DLV-15"]);
    greeted(village)?;
    village.confirms(1, false);
    let message = village.send(0, 1, b"take your time")?;
    village.run(20_000)?;
    village.ends_in(0, &message, "sent")?;
    village.confirm_all(1)?;
    village.run(10_000)?;
    village.ends_in(0, &message, "delivered")?;
    ensure!(village.delivered(1) == 1, "twice");
    Ok(ENDS)
}

fn expires_unproven(village: &mut Village) -> Result<Seats> {
    village.cites("delivery.md#states", &["DLV-3"]);
    greeted(village)?;
    village.lose(|_, _, _| true);
    let message = village.send_for(0, 1, b"into the void", 60_000)?;
    village.run(420_000)?;
    village.ends_in(0, &message, "expired")?;
    Ok(SENDER)
}

fn proof_after_the_end(village: &mut Village) -> Result<Seats> {
    village.cites("delivery.md#states", &["DLV-4"]);
    greeted(village)?;
    village.confirms(1, false);
    let message = village.send_for(0, 1, b"better late", 60_000)?;
    village.run(5_000)?;
    village.lose(|_, _, _| true);
    village.run(415_000)?;
    village.ends_in(0, &message, "expired")?;
    village.lose_nothing();
    village.confirm_all(1)?;
    village.run(2_000)?;
    village.ends_in(0, &message, "delivered")?;
    Ok(SENDER)
}

fn read_receipt(village: &mut Village) -> Result<Seats> {
    village.cites("content.md#read", &["CNT-8"]);
    pair(village)?;
    let message = village.send(0, 1, b"read me")?;
    village.run(2_000)?;
    village.read(1)?;
    village.run(2_000)?;
    village.ends_in(0, &message, "read")?;
    Ok(ENDS)
}

fn every_datagram_twice(village: &mut Village) -> Result<Seats> {
    village.cites("link.md#taken-and-passed", &["LNK-17", "SES-7", "DLV-17"]);
    village.twice();
    met(village)?;
    village.deliver(0, 1, b"once is enough", 2_000)?;
    ensure!(village.delivered(1) == 2, "handed out twice");
    Ok(ENDS)
}

fn five_at_once(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#answer", &["SES-11", "SES-13"]);
    greeted(village)?;
    let mut last = String::new();
    for number in 0..5_u8 {
        last = village.send(0, 1, &[number; 20])?;
    }
    village.run(5_000)?;
    village.ends_in(0, &last, "delivered")?;
    ensure!(village.delivered(1) == 5);
    Ok(ENDS)
}

fn link_comes_back(village: &mut Village) -> Result<Seats> {
    village.cites("delivery.md#retry-schedule", &["DLV-12"]);
    met(village)?;
    village.part(0, 1)?;
    let message = village.send(0, 1, b"when you are back")?;
    village.run(300_000)?;
    village.join(0, 1)?;
    village.run(5_000)?;
    village.ends_in(0, &message, "delivered")?;
    Ok(ENDS)
}
