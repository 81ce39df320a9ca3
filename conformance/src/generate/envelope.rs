//! Envelopes: header and bodies.

use anyhow::Result;
use serde_json::json;

use super::frames::{Layout, counted};
use super::hand;
use super::sheet::{PLAIN, Sheet};
use crate::craft::*;

const NAMES: [&str; 6] = ["", "SEAL", "RESP", "DATA", "ACK", "NACK"];

/// Draws an envelope of this kind. The fields lack `msgId`.
fn made(sheet: &mut Sheet, kind: u8) -> Layout {
    let answers = matches!(kind, RESP | ACK | NACK);
    let expiry = UNIX + sheet.below(100_000_000);
    let flags = (sheet.below(4) as u8) << 4 | [0, P, TRACE, P | TRACE][sheet.below(4) as usize];
    let flags = if answers { 0 } else { flags };
    let (number, hop) = (sheet.below(16) as u8, sheet.below(9) as u8);
    let dst = if answers { [0; 8] } else { sheet.array() };
    let head = attempt(&header(kind, flags, hop, expiry, &dst), number);
    let fields = json!({
        "kind": NAMES[usize::from(kind)], "class": flags >> 4, "trace": flags & TRACE != 0,
        "attempt": number, "hop": hop, "expiry": expiry, "dst": hex(&dst),
    });
    let (body, more) = body(sheet, kind, flags & P != 0);
    (cat![head, body], with(fields, more))
}

fn body(sheet: &mut Sheet, kind: u8, commits: bool) -> Layout {
    let commit = sheet.bytes(if commits { 8 } else { 0 });
    let shown = commits.then(|| hex(&commit));
    match kind {
        SEAL => {
            let len = 98 + sheet.below(40) as usize;
            let (kid, noise) = (sheet.below(2) as u8 * 7, sheet.bytes(len));
            let is = json!({ "kid": kid, "commit": shown, "noise": hex(&noise) });
            (cat![[kid], commit, noise], is)
        }
        RESP => {
            let (reference, sid, noise) = (sheet.bytes(8), sheet.bytes(4), sheet.bytes(53));
            let is = json!({ "ref": hex(&reference), "sid": hex(&sid), "noise": hex(&noise) });
            (cat![reference, sid, noise], is)
        }
        DATA => {
            let len = 17 + sheet.below(60) as usize;
            let (sid, n16, text) = (sheet.bytes(4), sheet.below(65_536) as u16, sheet.bytes(len));
            let is = json!({ "sid": hex(&sid), "n16": n16, "commit": shown, "sealed": hex(&text) });
            (cat![sid, n16.to_le_bytes(), commit, text], is)
        }
        ACK => {
            let (bytes, proofs) = counted(1 + sheet.below(5) as u8, || {
                let (reference, secret) = (sheet.bytes(8), sheet.bytes(16));
                let is = json!({ "ref": hex(&reference), "secret": hex(&secret) });
                (cat![reference, secret], is)
            });
            (bytes, json!({ "proofs": proofs }))
        }
        _ => {
            let (reference, code) = (sheet.bytes(8), 1 + sheet.below(4) as u8);
            let arg = if code == 2 { sheet.below(60_000) } else { 0 };
            let is = json!({ "ref": hex(&reference), "code": code, "arg": arg });
            (cat![reference, [code], arg.to_le_bytes()], is)
        }
    }
}

fn section(kind: u8) -> String {
    format!("envelope.md#{}", NAMES[usize::from(kind)].to_lowercase())
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("envelope");
    hand::take(sheet, "envelope")?;
    for kind in [SEAL, RESP, DATA, ACK, NACK] {
        sheet.at(&section(kind), &["ENV-9", "ENV-19"]);
        for number in 1..=12 {
            let (bytes, fields) = made(sheet, kind);
            // The reference computes the id. The worked example and every port check this hash.
            let id = inspect("envelope", &of(&bytes))?["msgId"].clone();
            let is = with(fields, json!({ "msgId": id }));
            let ask = of(&bytes);
            sheet.valid(&format!("kind {kind}, drawn, {number}"), PLAIN, ask, is)?;
        }
    }
    bad_heads(sheet)?;
    bad_bodies(sheet)
}

fn bad_heads(sheet: &mut Sheet) -> Result<()> {
    for kind in [SEAL, RESP, DATA, ACK, NACK] {
        let good = made(sheet, kind).0;
        let mut case = |what: &str, rule: &str, flag: &str, bytes: &[u8], drop| {
            sheet.at("envelope.md#header", &[rule]);
            sheet.dropped(&format!("kind {kind}: {what}"), flag, of(bytes), drop)
        };
        for cut in [1, 3, 7, 14] {
            let comment = format!("{cut} bytes of the header");
            case(&comment, "ENV-9", "CutHead", &good[..cut], TRUNCATED)?;
        }
        for version in [0, 2, 15] {
            let bytes = patched(&good, 0, &[version << 4 | kind]);
            let comment = format!("version {version}");
            case(&comment, "ENV-1", "BadVersion", &bytes, BAD_VERSION)?;
        }
        for reserved in [0x01, 0x08, 0x40, 0x80] {
            let bytes = flipped(&good, 1, reserved);
            let comment = format!("flag {reserved:#04x}");
            case(&comment, "ENV-2", "BadFlags", &bytes, BAD_FLAGS)?;
        }
        for hop in [9, 15] {
            let bytes = patched(&good, 2, &[good[2] & 0xF0 | hop]);
            let comment = format!("{hop} hops left");
            case(&comment, "ENV-4", "BadHop", &bytes, BAD_HOP)?;
        }
        let answers = matches!(kind, RESP | ACK | NACK);
        let bytes = patched(&good, 7, &u64::from(answers).to_be_bytes());
        let comment = "the other kind of destination";
        case(comment, "ENV-5", "BadDst", &bytes, BAD_DST)?;
        if answers {
            for flags in [P, TRACE, 0x10, 0x30] {
                let bytes = patched(&good, 1, &[flags]);
                let comment = format!("flags {flags:#04x} on an answer");
                case(&comment, "ENV-2", "BadFlags", &bytes, BAD_FLAGS)?;
            }
        }
        // With two faults, the one that is checked first decides the drop.
        let both = patched(&good, 0, &[0x20 | kind, good[1] | 0x80]);
        case("version and flags", "ENV-9", "Order", &both, BAD_VERSION)?;
        let both = patched(&good, 1, &[good[1] | 0x40, good[2] | 0x0F]);
        case("flags and hops", "ENV-9", "Order", &both, BAD_FLAGS)?;
    }
    for kind in [0_u8, 6, 7, 8, 9, 10, 15] {
        let mut bytes = made(sheet, SEAL).0;
        bytes[0] = 0x10 | kind;
        sheet.at("envelope.md#header", &["ENV-1"]);
        sheet.dropped(&format!("kind {kind}"), "BadKind", of(&bytes), BAD_KIND)?;
    }
    let mut long = made(sheet, DATA).0;
    long.resize(65_536, 0xAB);
    sheet.at("envelope.md#header", &["ENV-6"]);
    sheet.dropped("65,536 bytes", "TooBig", of(&long), TOO_BIG)
}

fn bad_bodies(sheet: &mut Sheet) -> Result<()> {
    for kind in [SEAL, RESP, DATA, ACK, NACK] {
        let good = made(sheet, kind).0;
        sheet.at(&section(kind), &["ENV-9"]);
        // Where the fixed part of each kind ends, commitment included.
        let commit = if good[1] & P != 0 { 8 } else { 0 };
        let fixed = match kind {
            SEAL => 16 + commit + 98,
            DATA => 21 + commit + 17,
            ACK => 16,
            _ => good.len(),
        };
        for cut in [15, 16, fixed - 1] {
            // An ACK that ends after its count is `BadLength`, not `Truncated`.
            if cut < fixed {
                let bytes = of(good.get(..cut).unwrap_or_default());
                let comment = format!("kind {kind}: {cut} bytes of it");
                sheet.dropped(&comment, "CutBody", bytes, TRUNCATED)?;
            }
        }
        if matches!(kind, RESP | ACK | NACK) {
            for more in [1, 24] {
                let mut bytes = good.clone();
                bytes.resize(good.len() + more, 0x5A);
                let comment = format!("kind {kind}: {more} bytes behind it");
                sheet.dropped(&comment, "Trailing", of(&bytes), BAD_LENGTH)?;
            }
        }
    }
    let ack = made(sheet, ACK).0;
    sheet.at("envelope.md#ack", &["ENV-15"]);
    for count in [0_u8, 50, 255] {
        let bytes = patched(&ack, 15, &[count]);
        let ask = of(&bytes);
        sheet.dropped(&format!("an ACK of {count}"), "BadCount", ask, BAD_COUNT)?;
    }
    for count in [1_usize, 48, 49] {
        let mut bytes = cat![ack[..15], [count as u8], sheet.bytes(24 * count)];
        sheet.computed(&format!("an ACK of {count}"), "Edge", of(&bytes))?;
        bytes.pop();
        let comment = format!("an ACK of {count}, a byte short");
        sheet.dropped(&comment, "Trailing", of(&bytes), BAD_LENGTH)?;
    }
    let nack = made(sheet, NACK).0;
    sheet.at("envelope.md#nack", &["ENV-17"]);
    for code in [0_u8, 5, 6, 255] {
        let bytes = patched(&nack, 23, &[code]);
        let ask = of(&bytes);
        sheet.dropped(&format!("a NACK of code {code}"), "BadNack", ask, BAD_NACK)?;
    }
    let both = flipped(&cat![nack, [0]], 23, 0xF0);
    let ask = of(&both);
    sheet.dropped("a NACK too long and of no code", "Order", ask, BAD_LENGTH)
}
