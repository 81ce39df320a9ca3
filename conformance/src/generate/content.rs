//! Contents, and what the two handshake messages carry.

use std::net::IpAddr;

use anyhow::Result;
use serde_json::{Value, json};

use super::frames::{Layout, counted, opaque};
use super::hand;
use super::sheet::{PLAIN, Sheet};
use crate::craft::*;

pub(super) fn candidates(sheet: &mut Sheet, count: u8) -> Layout {
    counted(count, || {
        let port = sheet.below(65_536) as u16;
        let (entry, ip) = if sheet.below(2) == 0 {
            let address: [u8; 4] = sheet.array();
            (cat![[4, 6], address], IpAddr::from(address))
        } else {
            let address: [u8; 16] = sheet.array();
            (cat![[6, 18], address], IpAddr::from(address))
        };
        let fields = json!({ "ip": ip, "port": port });
        (cat![entry, port.to_le_bytes()], fields)
    })
}

/// A content of a type, with its fields.
fn made(sheet: &mut Sheet, kind: u8) -> Layout {
    let (asks, orig) = (sheet.below(2) == 1, sheet.below(2) == 1);
    let orig: Option<Vec<u8>> = orig.then(|| sheet.bytes(8));
    let mut bytes = vec![kind | u8::from(asks) << 7 | u8::from(orig.is_some()) << 6];
    bytes.extend(orig.iter().flatten());
    let head = json!({ "type": kind, "asksAck": asks, "orig": orig.map(|orig| hex(&orig)) });
    let (name, (body, value)) = match kind {
        0 | 1 => ("bytes", opaque(sheet.some_bytes(0, 40))),
        2 => {
            let (list, refs) = counted(1 + sheet.below(4) as u8, || opaque(sheet.bytes(8)));
            ("refs", (list[1..].to_vec(), refs))
        }
        _ => {
            let count = sheet.below(4) as u8;
            ("candidates", candidates(sheet, count))
        }
    };
    (cat![bytes, body], with(head, json!({ name: value })))
}

fn section(kind: u8) -> String {
    let headings = ["content", "bytes", "read", "candidates"];
    format!("content.md#{}", headings[usize::from(kind)])
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("content");
    hand::take(sheet, "content")?;
    for kind in 0..4_u8 {
        for number in 1..=10 {
            sheet.at(&section(kind), &["CNT-1"]);
            let (bytes, fields) = made(sheet, kind);
            let ask = of(&bytes);
            sheet.valid(&format!("type {kind}, drawn, {number}"), PLAIN, ask, fields)?;
        }
    }
    bad_contents(sheet)?;
    payloads(sheet)
}

fn bad_contents(sheet: &mut Sheet) -> Result<()> {
    sheet.at("content.md#content", &["CNT-1"]);
    sheet.dropped("nothing", "Empty", of(&[]), BAD_CONTENT)?;
    for kind in 0..4_u8 {
        for len in [0_usize, 3, 7] {
            let bytes = cat![[kind | 0x40], sheet.bytes(len)];
            let comment = format!("type {kind}: {len} bytes of orig");
            sheet.at("content.md#orig", &["CNT-1"]);
            sheet.dropped(&comment, "CutOrig", of(&bytes), BAD_CONTENT)?;
        }
    }
    sheet.at("content.md#read", &["CNT-1"]);
    for len in [0_usize, 1, 7, 9, 15, 17] {
        let bytes = cat![[0x82], sheet.bytes(len)];
        let comment = format!("READ of {len} bytes");
        sheet.dropped(&comment, "BadRefs", of(&bytes), BAD_CONTENT)?;
    }
    sheet.at("content.md#content", &["CNT-2"]);
    for kind in [4_u8, 5, 6, 9, 31, 62, 63] {
        for head in [kind, kind | 0x80] {
            let bytes = cat![[head], sheet.bytes(9)];
            let comment = format!("type {kind}, head {head:#04x}");
            sheet.dropped(&comment, "UnknownType", of(&bytes), UNKNOWN_CONTENT)?;
        }
    }
    sheet.at("content.md#candidates", &["LNK-26", "CNT-1"]);
    let (good, _) = candidates(sheet, 2);
    let mut case = |comment: &str, flag: &str, list: &[u8]| {
        sheet.dropped(comment, flag, of(&cat![[0x83], list]), BAD_CONTENT)
    };
    case("no count", "BadList", &[])?;
    case("nine announced", "BadList", &cat![[9], good[1..]])?;
    let comment = "an entry less than announced";
    case(comment, "BadList", &cat![[3], good[1..]])?;
    case("a byte behind the list", "Trailing", &cat![good, [0]])?;
    case("IPv4 of 18 bytes", "BadList", &cat![[1, 4, 18], [7; 18]])?;
    case("IPv6 of 6 bytes", "BadList", &[1, 6, 6, 1, 2, 3, 4, 5, 6])?;
    let comment = "a length that leaves the list";
    case(comment, "BadList", &[1, 9, 200, 1, 2, 3])
}

const WINDOWS: [u32; 2] = [128, 1_024];
const LONGEST: [u32; 4] = [1_200, 4_096, 16_384, 65_535];

/// The session terms that these flag bits encode.
pub(super) fn terms(bits: u8) -> Value {
    json!({
        "persists": bits & 4 != 0,
        "window": WINDOWS[usize::from(bits >> 3 & 1)],
        "maxEnvelope": LONGEST[usize::from(bits >> 4 & 3)],
    })
}

fn payloads(sheet: &mut Sheet) -> Result<()> {
    let mut made: Vec<(&str, Vec<u8>, Value)> = Vec::new();
    for bits in (0..0x40_u8).step_by(3) {
        let sid: [u8; 4] = sheet.array();
        let content = sheet.some_bytes(1, 20);
        let offered: &[u8] = if bits & 2 == 2 { &sid } else { &[] };
        let fields = json!({
            "sign": bits & 1 == 1,
            "sid": (bits & 2 == 2).then(|| hex(&sid)),
            "content": hex(&content),
        });
        let bytes = cat![[bits], offered, content];
        made.push(("sealPayload", bytes, with(fields, terms(bits))));
    }
    for bits in (0..0x40_u8).step_by(4) {
        let sid: [u8; 4] = sheet.array();
        let bytes = cat![[bits], sid];
        let fields = json!({ "sid": hex(&sid) });
        made.push(("respPayload", bytes, with(fields, terms(bits))));
    }
    for what in ["sealPayload", "respPayload"] {
        sheet.group(what);
        hand::take(sheet, what)?;
        sheet.at("envelope.md#pflags", &["ENV-12"]);
        for (_, bytes, fields) in made.iter().filter(|(kind, _, _)| *kind == what) {
            let comment = format!("flags {:#04x}", bytes[0]);
            sheet.valid(&comment, PLAIN, of(bytes), fields.clone())?;
        }
        bad_payloads(sheet, what)?;
    }
    Ok(())
}

fn bad_payloads(sheet: &mut Sheet, what: &str) -> Result<()> {
    let seal = what == "sealPayload";
    // The flags, and how many random bytes follow them.
    let mut case = |comment: &str, flag: &str, head: &[u8], len| {
        let bytes = cat![head, sheet.bytes(len)];
        sheet.dropped(comment, flag, of(&bytes), BAD_CONTENT)
    };
    for bits in [0x40, 0x80, 0xC0] {
        case(&format!("flags {bits:#04x}"), "ReservedBit", &[bits], 4)?;
    }
    if !seal {
        for bits in [1, 2, 3] {
            let comment = format!("flags {bits:#04x}, a SEAL's");
            case(&comment, "ReservedBit", &[bits], 4)?;
        }
        case("a byte behind it", "Trailing", &[4], 5)?;
    }
    case("nothing", "Empty", &[], 0)?;
    for len in [0, 2, 3] {
        let comment = format!("{len} bytes of the sid");
        case(&comment, "CutPayload", &[if seal { 2 } else { 0 }], len)?;
    }
    if seal {
        case("no content", "CutPayload", &[2], 4)?;
        case("no content and no sid", "CutPayload", &[0], 0)?;
    }
    Ok(())
}
