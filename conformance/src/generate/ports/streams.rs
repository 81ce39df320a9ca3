//! The frames of streams.

use anyhow::Result;
use serde_json::{Value, json};

use super::{Layout, Sheet, bad, cut, good, trailing};
use crate::craft::*;

/// No SEGMENT reaches this offset.
const OFFSETS: u64 = 1 << 62;

fn ask(sheet: &mut Sheet) -> Layout {
    let nonce = sheet.bytes(8);
    (cat![[1], nonce], json!({ "type": 1, "nonce": hex(&nonce) }))
}

fn token(sheet: &mut Sheet) -> Layout {
    let (nonce, token) = (sheet.bytes(8), sheet.bytes(8));
    let fields = json!({ "type": 2, "nonce": hex(&nonce), "token": hex(&token) });
    (cat![[2], nonce, token], fields)
}

fn of_stream(sheet: &mut Sheet, ftype: u8, rest: &[u8], fields: Value) -> Layout {
    let stream = sheet.bytes(8);
    let head = json!({ "type": ftype, "stream": hex(&stream) });
    (cat![[ftype], stream, rest], with(head, fields))
}

fn open(sheet: &mut Sheet, flags: u8, patience: u32, grant_len: usize) -> Layout {
    let (service, grant) = (sheet.bytes(8), sheet.bytes(grant_len));
    let fields = json!({
        "service": hex(&service), "call": flags == 1, "patience": patience, "grant": hex(&grant),
    });
    let rest = cat![service, [flags], patience.to_le_bytes(), grant];
    of_stream(sheet, 3, &rest, fields)
}

fn segment(sheet: &mut Sheet, flags: u8, offset: u64, len: usize) -> Layout {
    let (offset, bytes) = (offset.to_le_bytes(), sheet.bytes(len));
    let fields = json!({ "end": flags == 1, "offset": hex(&offset), "bytes": hex(&bytes) });
    of_stream(sheet, 4, &cat![[flags], offset, bytes], fields)
}

fn credit(sheet: &mut Sheet, flags: u8, limit: u64) -> Layout {
    let limit = limit.to_le_bytes();
    let fields = json!({ "done": flags == 1, "limit": hex(&limit) });
    of_stream(sheet, 5, &cat![[flags], limit], fields)
}

fn reset(sheet: &mut Sheet, flags: u8, reason: u8, age: u32) -> Layout {
    let fields = json!({ "unseen": flags == 1, "reason": reason, "age": age });
    of_stream(sheet, 6, &cat![[flags, reason], age.to_le_bytes()], fields)
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("streamFrame");
    sheet.at("streams.md#frames", &["STR-1"]);
    for (comment, frame) in [
        ("ASK", ask(sheet)),
        ("TOKEN", token(sheet)),
        ("OPEN", open(sheet, 0, 0, 0)),
        ("OPEN of a call, with a grant", open(sheet, 1, 5_000, 145)),
        ("SEGMENT", segment(sheet, 0, 16_384, 40)),
        ("SEGMENT with the end", segment(sheet, 1, 0, 5)),
        ("CREDIT", credit(sheet, 0, 2 << 20)),
        ("CREDIT, done", credit(sheet, 1, 16_384)),
        ("RESET, STALE", reset(sheet, 0, 2, 70_000)),
        ("RESET, BUSY and unseen", reset(sheet, 1, 5, 0)),
    ] {
        good(sheet, comment, "WellFormed", frame)?;
    }
    for (comment, frame) in [
        ("OPEN with a grant of one byte", open(sheet, 0, u32::MAX, 1)),
        ("SEGMENT without bytes", segment(sheet, 0, 7, 0)),
        ("SEGMENT up to 2^62 - 1", segment(sheet, 1, OFFSETS - 4, 3)),
        ("CREDIT of the greatest limit", credit(sheet, 0, u64::MAX)),
        ("RESET, VIOLATION", reset(sheet, 0, 8, u32::MAX)),
        ("RESET for an unknown reason", reset(sheet, 0, 9, 0)),
    ] {
        good(sheet, comment, "Edge", frame)?;
    }
    ignored(sheet)
}

fn ignored(sheet: &mut Sheet) -> Result<()> {
    bad(sheet, "no bytes", "Cut", &[])?;
    for (ftype, (like, _)) in [(0, ask(sheet)), (7, reset(sheet, 0, 0, 0))] {
        let bytes = patched(&like, 0, &[ftype]);
        bad(sheet, &format!("type {ftype}"), "UnknownType", &bytes)?;
    }
    for (name, has_rest, (bytes, _)) in [
        ("ASK", false, ask(sheet)),
        ("TOKEN", false, token(sheet)),
        ("OPEN", true, open(sheet, 0, 0, 0)),
        ("SEGMENT", true, segment(sheet, 0, 0, 0)),
        ("CREDIT", false, credit(sheet, 0, 0)),
        ("RESET", false, reset(sheet, 0, 0, 0)),
    ] {
        cut(sheet, name, &bytes)?;
        if !has_rest {
            trailing(sheet, name, &bytes)?;
        }
    }
    for flags in [0x02, 0x81] {
        for (name, (bytes, _)) in [
            ("OPEN", open(sheet, flags, 0, 0)),
            ("SEGMENT", segment(sheet, flags, 0, 1)),
            ("CREDIT", credit(sheet, flags, 16_384)),
            ("RESET", reset(sheet, flags, 0, 0)),
        ] {
            let comment = format!("{name} with flags {flags:#04x}");
            bad(sheet, &comment, "ReservedBit", &bytes)?;
        }
    }
    for (comment, offset, len) in [
        ("SEGMENT up to 2^62", OFFSETS - 3, 3),
        ("SEGMENT without bytes at 2^62", OFFSETS, 0),
        ("SEGMENT whose end wraps around", u64::MAX, 2),
    ] {
        let (bytes, _) = segment(sheet, 0, offset, len);
        bad(sheet, comment, "OutOfRange", &bytes)?;
    }
    Ok(())
}
