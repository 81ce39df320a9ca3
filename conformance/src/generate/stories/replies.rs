//! Wrong answers to the node's own messages, and inputs that come too often.

use anyhow::Result;

use super::SOON;
use crate::craft::*;
use crate::generate::sheet::Sheet;
use crate::profile::Profile::Leaf;

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.node("replies", Leaf);
    for number in 1..=3 {
        proofs(sheet, number)?;
        handshakes(sheet, number)?;
        sealed_again(sheet, number)?;
    }
    let probe = frame(REACH_ASK, &cat![[9; 8], [1, 1]]);
    for (what, rule, bytes) in [("PING", "LNK-29", ping(7)), ("REACH?", "LNK-24", probe)] {
        sheet.at("link.md#ping", &[rule]);
        sheet.begin(Leaf)?;
        for _ in 0..9 {
            sheet.datagram(&bytes);
        }
        let comment = format!("the ninth {what} of a minute");
        sheet.ends_dropped(&comment, "Twice", RATE_LIMITED)?;
    }
    Ok(())
}

fn proofs(sheet: &mut Sheet, number: usize) -> Result<()> {
    sheet.at("envelope.md#commitment", &["ENV-21", "DLV-1"]);
    let mut seal = sheet.begin_sending(Leaf)?;
    seal.secret = sheet.bytes(16);
    sheet.arrives(&seal.ack());
    let comment = format!("an ACK whose secret is another one, {number}");
    sheet.ends_dropped(&comment, "Answer", BAD_PROOF)?;

    let mut seal = sheet.begin_sending(Leaf)?;
    seal.secret[5 * number] ^= 1;
    sheet.arrives(&seal.ack());
    let comment = format!("an ACK whose secret is wrong in one bit, {number}");
    sheet.ends_dropped(&comment, "Answer", BAD_PROOF)?;

    sheet.at("drops.md#answers", &["DRP-1"]);
    let seal = sheet.begin_sending(Leaf)?;
    sheet.arrives(&seal.ack());
    sheet.arrives(&seal.ack());
    let comment = format!("an ACK for the second time, {number}");
    sheet.ends_dropped(&comment, "Twice", ACK_REPEAT)
}

fn handshakes(sheet: &mut Sheet, number: usize) -> Result<()> {
    for (what, rule, bits, drop) in [
        ("for another sid", "SES-15", 0x40, RESP_MISMATCH),
        ("that does not authenticate", "SES-16", 0, BAD_RESP),
    ] {
        sheet.at("session.md#answer", &[rule]);
        let seal = sheet.begin_sending(Leaf)?;
        let sid = flipped(&unhex(&seal.fields["sid"])?, number, bits);
        let body = cat![seal.reference, sid, sheet.bytes(53)];
        sheet.arrives(&answer(RESP, seal.expiry, &body));
        sheet.ends_dropped(&format!("a RESP {what}, {number}"), "Answer", drop)?;
    }
    Ok(())
}

/// The message was already delivered in another envelope.
fn sealed_again(sheet: &mut Sheet, number: usize) -> Result<()> {
    sheet.at("content.md#orig", &["CNT-6", "DLV-17"]);
    sheet.begin(Leaf)?;
    let payload = sheet.bytes(3 + number);
    let orig = sheet.message(&cat![[0x01], payload], SOON)?.reference;
    sheet.then(input::confirm(&sheet.story.peer.pk, hex(&orig)));
    sheet.message(&cat![[0x41], orig, payload], SOON)?;
    let comment = format!("a message sealed again after it was delivered, {number}");
    sheet.ends_dropped(&comment, "Twice", ALREADY_DELIVERED)
}
