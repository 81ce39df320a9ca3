//! Datagrams that are partly used: a bad frame does not affect the others.

use anyhow::Result;

use super::{PAD, SOON, dropped};
use crate::cases::Expected::Invalid;
use crate::craft::*;
use crate::generate::sheet::Sheet;
use crate::profile::Profile::Leaf;

pub(in crate::generate) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.node("mixed datagrams", Leaf);
    frames(sheet)?;
    seals(sheet)?;
    proofs(sheet, 0)?;
    proofs(sheet, 1)?;
    receipts(sheet)
}

fn frames(sheet: &mut Sheet) -> Result<()> {
    let (ping, unknown) = (ping(7), frame(9, &[1, 2, 3]));
    let (long, cut) = ([PING, 9, 0, 1], [PING, 1]);
    sheet.at("link.md#frame", &["LNK-3", "LNK-4", "LNK-5", "DRP-4"]);
    let mut case = |comment: &str, bytes: Vec<u8>, drops: &[u8]| {
        sheet.begin(Leaf)?;
        sheet.datagram(&bytes);
        sheet.ends_used(comment, "Mixed", drops)
    };
    let bytes = cat![ping, unknown];
    case("a PING, and a frame nobody knows", bytes, &[UNKNOWN_FRAME])?;
    let bytes = cat![unknown, ping];
    case("a frame nobody knows, and a PING", bytes, &[UNKNOWN_FRAME])?;
    let comment = "a PING between two frames nobody knows";
    case(comment, cat![unknown, ping, unknown], &[UNKNOWN_FRAME; 2])?;
    let comment = "a PING, and a frame longer than what is left";
    case(comment, cat![ping, long], &[BAD_LENGTH])?;
    let bytes = cat![ping, ping, cut];
    case("two PINGs, and a head that is cut", bytes, &[TRUNCATED])?;

    sheet.at("link.md#frame", &["LNK-3"]);
    for (comment, count) in [("no frames", 0), ("two PINGs", 2)] {
        sheet.begin(Leaf)?;
        sheet.datagram(&ping.repeat(count));
        sheet.ends_used(comment, "AllGood", &[])?;
    }
    sheet.at("link.md#frame", &["LNK-4", "LNK-5"]);
    sheet.begin(Leaf)?;
    sheet.datagram(&cat![unknown, unknown, long]);
    let reply = dropped(&[BAD_LENGTH, UNKNOWN_FRAME, UNKNOWN_FRAME]);
    let comment = "two frames nobody knows, and one longer than what is left";
    sheet.end(comment, "AllBad", Invalid, &[reply])
}

fn seals(sheet: &mut Sheet) -> Result<()> {
    sheet.at("link.md#frame", &["LNK-3", "DRP-4"]);
    sheet.begin(Leaf)?;
    let seal = sheet.seal(PAD)?;
    sheet.together(&[seal.clone(), seal]);
    let comment = "a one-shot twice in one datagram";
    sheet.ends_used(comment, "Mixed", &[ALREADY_OPENED])?;

    sheet.begin(Leaf)?;
    let (first, second) = (sheet.seal(PAD)?, sheet.seal(PAD)?);
    sheet.together(&[flipped(&first, 60, 4), second]);
    let comment = "a one-shot behind one that does not open";
    sheet.ends_used(comment, "Mixed", &[BAD_SEAL])?;

    sheet.begin(Leaf)?;
    let (first, second) = (sheet.seal(PAD)?, sheet.seal(PAD)?);
    sheet.together(&[flipped(&first, 60, 4), flipped(&second, 110, 4)]);
    let comment = "two one-shots that do not open";
    sheet.end(comment, "AllBad", Invalid, &[dropped(&[BAD_SEAL; 2])])
}

/// Each proof in an ACK is judged separately.
fn proofs(sheet: &mut Sheet, number: u32) -> Result<()> {
    sheet.at("envelope.md#ack", &["ENV-15", "DRP-4"]);
    let seal = sheet.begin_sending(Leaf)?;
    let other = sheet.bytes(24);
    let mut both = [cat![seal.reference, seal.secret], other.clone()];
    both.rotate_left(number as usize);
    sheet.arrives(&answer(ACK, seal.expiry, &cat![[2], both.concat()]));
    let comment = format!("a proof in place {number} of two, and one of nothing");
    sheet.ends_used(&comment, "Mixed", &[ACK_UNKNOWN])?;

    sheet.begin_sending(Leaf)?;
    let body = cat![[2], other, sheet.bytes(24)];
    sheet.arrives(&answer(ACK, SOON + number, &body));
    let comment = format!("two proofs of nothing, {number}");
    sheet.end(&comment, "AllBad", Invalid, &[dropped(&[ACK_UNKNOWN; 2])])
}

/// A TAKEN for another node's message is ignored, and no drop is counted.
fn receipts(sheet: &mut Sheet) -> Result<()> {
    sheet.at("link.md#taken-and-passed", &["LNK-21"]);
    let (seal, other) = (sheet.begin_sending(Leaf)?, sheet.bytes(8));
    sheet.datagram(&frame(TAKEN, &cat![[2], seal.reference, other]));
    let comment = "a TAKEN for a message and for what is not the node's own";
    sheet.ends_used(comment, "AllGood", &[])?;

    let (seal, other) = (sheet.begin_sending(Leaf)?, sheet.bytes(8));
    sheet.datagram(&cat![frame(PASSED, &seal.reference), frame(PASSED, &other)]);
    let comment = "a PASSED for a message, and one for nothing";
    sheet.ends_used(comment, "Mixed", &[RECEIPT_UNKNOWN])
}
