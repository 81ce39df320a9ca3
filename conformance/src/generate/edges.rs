//! Edge cases: keys near the bounds of the field.

use anyhow::Result;
use serde_json::json;
use tom_core::crypto::{Suite, Tom1};

use super::forge::forged;
use super::sheet::Sheet;
use crate::craft::*;

/// Points with y near an end of the field, and their u: (1 + y) / (1 - y), computed with integers.
const POINTS: &[(&str, &str)] = &[
    (
        "03",
        "ebffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    ),
    (
        "04",
        "4755555555555555555555555555555555555555555555555555555555555555",
    ),
    (
        "05",
        "f5ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff3f",
    ),
    (
        "06",
        "c0cccccccccccccccccccccccccccccccccccccccccccccccccccccccccccc4c",
    ),
    (
        "09",
        "faffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff1f",
    ),
    (
        "12",
        "3f4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b4b",
    ),
    (
        "eaffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "f6ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff3f",
    ),
    (
        "e9ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "2b33333333333333333333333333333333333333333333333333333333333333",
    ),
    (
        "e8ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "4855555555555555555555555555555555555555555555555555555555555555",
    ),
    // The base point, whose u is 9.
    (
        "5866666666666666666666666666666666666666666666666666666666666666",
        "09",
    ),
];

/// Values of y that are not on the curve: 2, 7, 8, p - 2, p - 7, p - 8.
const NO_POINTS: [&str; 6] = [
    "02",
    "07",
    "08",
    "ebffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    "e6ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    "e5ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
];

/// Points with u near an end of the field, and their y: (u - 1) / (u + 1).
const SENDERS: &[(&str, &str)] = &[
    (
        "04",
        "c2cccccccccccccccccccccccccccccccccccccccccccccccccccccccccccc4c",
    ),
    (
        "06",
        "d4b66ddbb66ddbb66ddbb66ddbb66ddbb66ddbb66ddbb66ddbb66ddbb66ddb36",
    ),
    (
        "09",
        "5866666666666666666666666666666666666666666666666666666666666666",
    ),
    (
        "ebffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "03",
    ),
    (
        "e9ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "a6aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa2a",
    ),
];

/// Values of u on the twist: 2, 3, 5, p - 3, p - 5, p - 6.
const TWIST: [&str; 6] = [
    "02",
    "03",
    "05",
    "eaffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    "e8ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    "e7ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
];

/// u of small order: 0, 1, p - 1, where y is not even defined, and the two of order 8.
const WEAK: [&str; 5] = [
    "00",
    "01",
    "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    "e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800",
    "5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157",
];

/// Pads a little-endian number to 32 bytes.
fn number(text: &str) -> Result<[u8; 32]> {
    Ok(unhex(&format!("{text:0<64}").into())?[..].try_into()?)
}

/// 2^255 - 19 and a little more.
fn over(more: u8) -> [u8; 32] {
    let mut number = [0xFF; 32];
    number[0] = 0xED + more;
    number[31] = 0x7F;
    number
}

/// Sets the top bit. It is the sign of a key, and is never set in a u.
fn topped(mut number: [u8; 32]) -> [u8; 32] {
    number[31] |= 0x80;
    number
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    keys(sheet)?;
    senders(sheet)
}

fn keys(sheet: &mut Sheet) -> Result<()> {
    sheet.basic_group("key");
    for (y, u) in POINTS {
        for sign in [false, true] {
            let y = number(y)?;
            let pk = if sign { topped(y) } else { y };
            let handle = Tom1::sha256(&[b"tom-hdl", &pk]);
            let is = json!({ "xPk": hex(&number(u)?), "handle": hex(&handle[..8]) });
            sheet.at("identity.md#identity", &["IDN-1", "IDN-2"]);
            let comment = format!("y = {}, sign {}", hex(&y), u8::from(sign));
            sheet.valid(&comment, "Canonical", json!({ "pk": hex(&pk) }), is)?;
        }
    }
    sheet.at("identity.md#identity", &["IDN-1"]);
    for more in 0..=18 {
        // With either sign in turn; some of them would be points if they were reduced.
        let pk = if more % 3 == 1 {
            topped(over(more))
        } else {
            over(more)
        };
        let comment = format!("y = 2^255 - 19 + {more}");
        sheet.refused(&comment, "NonCanonical", json!({ "pk": hex(&pk) }))?;
    }
    for y in NO_POINTS {
        let pk = hex(&number(y)?);
        let comment = format!("y = {pk}");
        sheet.refused(&comment, "NotOnCurve", json!({ "pk": pk }))?;
    }
    Ok(())
}

fn senders(sheet: &mut Sheet) -> Result<()> {
    sheet.basic_group("open");
    for (u, y) in SENDERS {
        for sign in [false, true] {
            let (ask, secret) = forged(sheet, number(u)?, sign)?;
            let y = number(y)?;
            let from = if sign { topped(y) } else { y };
            let payload = json!({
                "sign": sign, "sid": null, "persists": false, "window": 128,
                "maxEnvelope": 1_200, "content": "00",
            });
            let is = json!({ "from": hex(&from), "payload": payload, "ackSecret": secret });
            sheet.at("identity.md#identity", &["IDN-5", "SES-3"]);
            let comment = format!("a sender's u of {u}, sign {}", u8::from(sign));
            sheet.valid(&comment, "Canonical", ask, is)?;
        }
    }
    let mut weak: Vec<(String, &str, [u8; 32])> = Vec::new();
    for more in [2, 4, 6, 9, 18] {
        weak.push((format!("2^255 - 19 + {more}"), "NonCanonical", over(more)));
    }
    for (u, _) in SENDERS {
        let comment = format!("{u} with the top bit set");
        weak.push((comment, "NonCanonical", topped(number(u)?)));
    }
    for u in TWIST {
        weak.push((u.to_owned(), "NotOnCurve", number(u)?));
    }
    for u in WEAK {
        weak.push((u.to_owned(), "SmallOrder", number(u)?));
    }
    for more in [0, 1] {
        weak.push((format!("2^255 - 19 + {more}"), "SmallOrder", over(more)));
    }
    for (comment, flag, x) in weak {
        let part = if flag == "NonCanonical" {
            "IDN-9"
        } else {
            "IDN-10"
        };
        sheet.at("identity.md#identity", &["IDN-5", part, "SES-3", "SES-4"]);
        let (ask, _) = forged(sheet, x, comment.len() % 2 == 0)?;
        let comment = format!("a sender's u of {comment}");
        sheet.dropped(&comment, flag, ask, WEAK_KEY)?;
    }
    Ok(())
}
