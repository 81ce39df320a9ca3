//! NAT traversal: the PUNCH entry and the connectivity check.

use std::net::SocketAddr;

use anyhow::Result;
use serde_json::{Value, json};

use super::sheet::{PLAIN, Sheet};
use crate::craft::punch::*;
use crate::craft::*;

const INSIDE: SocketAddr = v4([192, 168, 1, 2], 4_433);
const OUTSIDE: SocketAddr = v4([198, 51, 100, 7], 40_001);

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("punch");
    sheet.at("traversal.md#offer-and-answer", &["NAT-5"]);
    entries(sheet)?;
    lists(sheet)?;
    sheet.at("traversal.md#checks", &["NAT-13"]);
    checks(sheet)
}

/// Draws the value of a PUNCH entry. Returns its bytes and its fields.
fn drawn(sheet: &mut Sheet, flags: u8, mapping: &str, outside: SocketAddr) -> (Vec<u8>, Value) {
    let (token, wait) = (sheet.bytes(8), sheet.below(65_536) as u16);
    let set = |flag| flags & flag != 0;
    let fields = json!({
        "token": hex(&token), "answer": set(ANSWER), "second": set(SECOND), "search": set(SEARCH),
        "low": set(LOW), "mapping": mapping, "wait": wait,
        "outside": (outside.port() != 0).then(|| address(outside)),
    });
    (punch(&token, flags, wait, outside), fields)
}

fn entries(sheet: &mut Sheet) -> Result<()> {
    for (comment, flags, mapping, outside) in [
        ("an offer", 0, "unknown", OUTSIDE),
        ("an answer", ANSWER, "unknown", OUTSIDE),
        ("a second try", SECOND, "unknown", OUTSIDE),
        ("a search is allowed", SEARCH, "unknown", OUTSIDE),
        ("low ports", LOW, "unknown", OUTSIDE),
        ("a stable mapping", STABLE, "stable", OUTSIDE),
        ("a varying mapping", VARYING, "varying", OUTSIDE),
        ("both mappings", STABLE | VARYING, "unknown", OUTSIDE),
        ("unknown flags", 0xC0 | STABLE, "stable", OUTSIDE),
        ("no outside address", 0, "unknown", NOWHERE),
        ("an address with port 0", 0, "unknown", v4([9; 4], 0)),
    ] {
        let (value, fields) = drawn(sheet, flags, mapping, outside);
        let is = json!({ "candidates": [address(INSIDE)], "punch": fields });
        sheet.valid(comment, "WellFormed", of(&list(&[INSIDE], &[&value])), is)?;
    }
    Ok(())
}

fn lists(sheet: &mut Sheet) -> Result<()> {
    let (value, fields) = drawn(sheet, SEARCH, "unknown", OUTSIDE);
    let (other, _) = drawn(sheet, ANSWER, "unknown", NOWHERE);
    let (short, long) = (&other[..16], cat![value, [7; 5]]);
    for (comment, addresses, punches, found) in [
        ("no addresses", 0, vec![&value[..]], true),
        ("seven addresses", 7, vec![&value], true),
        ("no entry", 1, vec![], false),
        ("a longer entry", 1, vec![&long], true),
        ("an entry of 16 bytes", 1, vec![short], false),
        (
            "a short entry, then a whole one",
            1,
            vec![short, &value],
            true,
        ),
        ("two entries", 1, vec![&value, &other], true),
    ] {
        let bytes = list(&vec![INSIDE; addresses], &punches);
        let candidates = vec![address(INSIDE); addresses];
        let is = json!({ "candidates": candidates, "punch": found.then_some(&fields) });
        sheet.valid(comment, "Edge", of(&bytes), is)?;
    }
    let whole = list(&[], &[&value]);
    for (comment, flag, bytes, drop) in [
        (
            "the entry is the ninth",
            "Edge",
            list(&[INSIDE; 8], &[&value]),
            BAD_COUNT,
        ),
        ("the entry is cut", "Cut", whole[..19].to_vec(), BAD_LENGTH),
        (
            "a byte after the entry",
            "Trailing",
            cat![whole, [0]],
            BAD_LENGTH,
        ),
    ] {
        sheet.dropped(comment, flag, of(&bytes), drop)?;
    }
    Ok(())
}

fn checks(sheet: &mut Sheet) -> Result<()> {
    sheet.group("check");
    let token = sheet.bytes(8);
    for (comment, dialler) in [("from the dialler", true), ("from the other end", false)] {
        let ask = json!({ "token": hex(&token), "dialler": dialler });
        sheet.valid(comment, PLAIN, ask, of(&check(&token, dialler)))?;
    }
    sheet.group("isCheck");
    let good = check(&token, true);
    for (comment, flag, bytes, is) in [
        ("a check", PLAIN, good.clone(), true),
        ("an unknown role", "Edge", patched(&good, 4, &[2]), true),
        ("12 bytes", "Cut", good[..12].to_vec(), false),
        ("14 bytes", "Trailing", cat![good, [0]], false),
        ("another first byte", "Edge", flipped(&good, 0, 0x40), false),
        (
            "another fourth byte",
            "Edge",
            flipped(&good, 3, 0x20),
            false,
        ),
    ] {
        sheet.valid(comment, flag, of(&bytes), json!({ "check": is }))?;
    }
    Ok(())
}
