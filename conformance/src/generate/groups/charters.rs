//! Charters.

use anyhow::Result;
use serde_json::json;
use tom_core::crypto::{Suite, Tom1};

use super::{Layout, NO_POINT, Sheet, WEAK_KEY, all_bad, all_good, bad, good, pk_of};
use crate::craft::*;

pub(super) fn hash_of(charter: &[u8]) -> [u8; 32] {
    Tom1::sha256(&[b"ToM1-group", charter])
}

pub(super) fn charter(owner: [u8; 32], class: u8, name: &[u8]) -> Layout {
    let nonce = b"nonce...";
    let bytes = cat![owner, nonce, [class], name];
    let fields = json!({
        "owner": hex(&owner), "nonce": hex(nonce), "class": class,
        "name": String::from_utf8_lossy(name), "hash": hex(&hash_of(&bytes)),
    });
    (bytes, fields)
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("charter");
    sheet.at("groups.md#charter", &["GRP-4"]);
    let owner = pk_of(sheet.array());
    let named = |name: &str| charter(owner, 2, name.as_bytes());
    for class in 0..4 {
        let comment = format!("class {class}");
        good(
            sheet,
            &comment,
            "WellFormed",
            charter(owner, class, b"Chess club"),
        )?;
    }
    let neighbours = " ~\u{a0}\u{2029}\u{202f}\u{2065}\u{206a}";
    let edges = [
        ("a name of one byte", named("a")),
        ("a name of 64 bytes", named(&"\u{e9}".repeat(32))),
        ("a name with both slashes", named("a/b\\c")),
        ("a name of two dots", named("..")),
        ("the neighbours of what is forbidden", named(neighbours)),
    ];
    all_good(sheet, "Edge", edges)?;
    bad(sheet, "no bytes", "Cut", &[])?;
    let beyond = [
        ("no name", named("")),
        (
            "65 bytes in 33 characters",
            named(&("\u{e9}".repeat(32) + "a")),
        ),
        ("class 4", charter(owner, 4, b"a")),
    ];
    all_bad(sheet, "OutOfRange", beyond)?;
    for it in "\0\u{1f}\u{7f}\u{9f}\u{202a}\u{202e}\u{2066}\u{2069}".chars() {
        let comment = format!("a name with U+{:04X}", u32::from(it));
        bad(sheet, &comment, "BadName", &named(&format!("a{it}b")).0)?;
    }
    let not_text = [
        (
            "a name that ends inside a character",
            charter(owner, 2, b"a\xc3"),
        ),
        (
            "a name with a surrogate",
            charter(owner, 2, b"\xed\xa0\x80"),
        ),
    ];
    all_bad(sheet, "BadName", not_text)?;
    let keys = [
        ("an owner of small order", charter(WEAK_KEY, 2, b"a")),
        ("an owner that is no point", charter(NO_POINT, 2, b"a")),
    ];
    all_bad(sheet, "BadKey", keys)
}
