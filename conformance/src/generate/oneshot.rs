//! SEAL and RESP: sealing, decrypting and answering, with valid and tampered input.

use anyhow::Result;
use serde_json::{Value, json};

use super::sheet::{PLAIN, Sheet};
use crate::craft::*;

fn terms(sheet: &mut Sheet) -> Value {
    let bits = sheet.below(2) << 2 | sheet.below(2) << 3 | sheet.below(4) << 4;
    super::content::terms(bits as u8)
}

/// Draws the header fields of a request for a SEAL or a DATA.
pub(super) fn any_header(sheet: &mut Sheet, proves: bool) -> Value {
    json!({
        "class": sheet.below(4), "trace": sheet.below(2) == 1, "prove": proves,
        "expiry": UNIX + sheet.below(100_000_000),
        "hop": sheet.below(9), "attempt": sheet.below(16),
    })
}

/// Draws a SEAL and its recipient.
fn made(sheet: &mut Sheet, offers: bool, proves: bool) -> Result<(Sealed, Peer)> {
    let (sender, to) = (sheet.hex(32), sheet.peer()?);
    let ends = json!({ "seed": sender, "to": to.pk, "ephemeral": sheet.hex(32) });
    let content = hex(&sheet.some_bytes(1, 80));
    let fields = with(terms(sheet), json!({ "sid": null, "content": content }));
    let mut ask = with(ends, any_header(sheet, proves));
    ask["fields"] = fields;
    if offers {
        ask = offering(ask)?;
    }
    Ok((Sealed::make("seal", ask)?, to))
}

/// Draws a SEAL, its recipient, and the request to answer it.
fn to_answer(sheet: &mut Sheet, offers: bool) -> Result<(Sealed, Peer, Value)> {
    let (seal, to) = made(sheet, offers, true)?;
    let fields = terms(sheet);
    let more = json!({ "ephemeral": sheet.hex(32), "fields": fields });
    let ask = accepting(with(to.receiving(&seal.bytes), more))?;
    Ok((seal, to, ask))
}

/// Draws a SEAL, its recipient, and the RESP.
fn answered(sheet: &mut Sheet) -> Result<(Sealed, Peer, Vec<u8>)> {
    let (seal, to, ask) = to_answer(sheet, true)?;
    Ok((seal, to, unhex(&inspect("answer", &ask)?["bytes"])?))
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("seal");
    for number in 1..=30_u32 {
        let (seal, _) = made(sheet, number % 2 == 0, number % 3 != 0)?;
        sheet.at("session.md#0-rtt", &["SES-1", "SES-2", "ENV-20"]);
        sheet.computed(&format!("drawn, {number}"), PLAIN, seal.fields)?;
    }
    sheet.basic_group("open");
    for number in 1..=25_u32 {
        let (seal, to) = made(sheet, number % 2 == 0, number % 3 != 0)?;
        sheet.at("session.md#handshake", &["SES-1", "SES-3"]);
        let comment = format!("drawn, {number}");
        sheet.computed(&comment, PLAIN, to.receiving(&seal.bytes))?;
    }
    for round in 1..=4 {
        bad_seals(sheet, round)?;
    }
    sheet.group("answer");
    for number in 1..=12 {
        let (.., ask) = to_answer(sheet, true)?;
        sheet.at("session.md#answer", &["SES-1", "SES-13"]);
        sheet.computed(&format!("drawn, {number}"), PLAIN, ask)?;
    }
    for number in 1..=4 {
        let (.., ask) = to_answer(sheet, false)?;
        sheet.at("session.md#answer", &["SES-13"]);
        sheet.refused(&format!("no session offered, {number}"), "NoOffer", ask)?;
    }
    sheet.group("answered");
    for number in 1..=12 {
        let (seal, _, resp) = answered(sheet)?;
        sheet.at("session.md#transport", &["SES-1", "SES-17"]);
        sheet.computed(&format!("drawn, {number}"), PLAIN, seal.answered_by(&resp))?;
    }
    for round in 1..=4 {
        bad_answers(sheet, round)?;
    }
    Ok(())
}

fn bad_seals(sheet: &mut Sheet, round: u32) -> Result<()> {
    let (seal, to) = made(sheet, round.is_multiple_of(2), true)?;
    // The offsets of the ephemeral key, the static key, its tag, and the payload.
    let [e, s, tag, payload] = [24, 56, 88, 104];
    let len = seal.bytes.len();
    let bits = 1_u8 << sheet.below(8);
    let mut at = |from: usize, to: usize| from + sheet.below((to - from) as u32) as usize;
    let places = [
        ("the ephemeral", "TamperedEphemeral", at(e, s - 1)),
        ("the static key", "TamperedStatic", at(s, tag)),
        ("the static key's tag", "TamperedTag", at(tag, payload)),
        ("the payload", "TamperedPayload", at(payload, len - 16)),
        ("the payload's tag", "TamperedTag", at(len - 16, len)),
        ("the expiry", "TamperedHeader", at(3, 7)),
        ("the kid", "TamperedHeader", 15),
    ];
    sheet.at("session.md#handshake", &["SES-1", "SES-4"]);
    for (what, flag, place) in places {
        let ask = to.receiving(&flipped(&seal.bytes, place, bits));
        let comment = format!("{what} changed in byte {place}, {round}");
        sheet.dropped(&comment, flag, ask, BAD_SEAL)?;
    }
    let ask = to.receiving(&flipped(&seal.bytes, 1, 0x10));
    let comment = format!("another class, {round}");
    sheet.dropped(&comment, "TamperedHeader", ask, BAD_SEAL)?;
    let stranger = json!({ "seed": sheet.hex(32), "bytes": hex(&seal.bytes) });
    let comment = format!("for somebody else, {round}");
    sheet.dropped(&comment, "OtherEnd", stranger, BAD_SEAL)?;
    sheet.at("envelope.md#commitment", &["ENV-20"]);
    let place = 16 + sheet.below(8) as usize;
    let ask = to.receiving(&flipped(&seal.bytes, place, bits));
    let comment = format!("the commitment changed in byte {place}, {round}");
    sheet.dropped(&comment, "BadCommit", ask, BAD_COMMIT)?;
    sheet.at("session.md#handshake", &["SES-4"]);
    let key = cat![[u8::from(round.is_multiple_of(2))], [0; 31]];
    let weak = patched(&seal.bytes, e, &key);
    let comment = format!("a weak ephemeral, {round}");
    sheet.dropped(&comment, "WeakKey", to.receiving(&weak), WEAK_KEY)?;
    sheet.at("envelope.md#seal", &["ENV-11"]);
    let cut = to.receiving(seal.bytes.get(..payload + 10).unwrap_or_default());
    sheet.dropped(&format!("cut off, {round}"), "Cut", cut, TRUNCATED)?;
    let (_, other, resp) = answered(sheet)?;
    let ask = other.receiving(&resp);
    sheet.at("session.md#handshake", &["SES-1"]);
    sheet.refused(&format!("a RESP, {round}"), "OtherKind", ask)
}

fn bad_answers(sheet: &mut Sheet, round: u32) -> Result<()> {
    let (seal, _, resp) = answered(sheet)?;
    let bits = 1_u8 << sheet.below(8);
    let step = round as usize;
    let (e, payload, tag) = (27 + 7 * step, 59 + step, 64 + 3 * step);
    for (what, rule, flag, at, drop) in [
        ("ref", "SES-15", "OtherRef", 15, RESP_UNKNOWN),
        ("sid", "SES-15", "OtherSid", 24, RESP_MISMATCH),
        ("expiry", "SES-15", "OtherExpiry", 4, RESP_MISMATCH),
        ("ephemeral", "SES-16", "TamperedEphemeral", e, BAD_RESP),
        ("payload", "SES-16", "TamperedPayload", payload, BAD_RESP),
        ("tag", "SES-16", "TamperedTag", tag, BAD_RESP),
    ] {
        sheet.at("session.md#answer", &[rule]);
        let ask = seal.answered_by(&flipped(&resp, at, bits));
        sheet.dropped(&format!("another {what}, {round}"), flag, ask, drop)?;
    }
    sheet.at("session.md#handshake", &["SES-4"]);
    let ask = seal.answered_by(&patched(&resp, 27, &[0; 32]));
    let comment = format!("a weak ephemeral, {round}");
    sheet.dropped(&comment, "WeakKey", ask, WEAK_KEY)?;
    sheet.at("envelope.md#resp", &["ENV-13"]);
    let ask = seal.answered_by(&resp[..79]);
    sheet.dropped(&format!("a byte short, {round}"), "Cut", ask, TRUNCATED)?;
    let mut swapped = seal.answered_by(&resp);
    swapped["ephemeral"] = sheet.hex(32).into();
    sheet.at("session.md#answer", &["SES-11"]);
    let comment = format!("of another ephemeral, {round}");
    sheet.refused(&comment, "OtherEnd", swapped)?;
    sheet.at("session.md#handshake", &["SES-1"]);
    let ask = seal.answered_by(&seal.bytes);
    sheet.refused(&format!("a SEAL, {round}"), "OtherKind", ask)
}
