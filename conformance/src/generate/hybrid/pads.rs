//! Which PADs belong to the exchange, and the fields of a half.

use anyhow::Result;
use serde_json::json;

use crate::cases::Expected::Invalid;
use crate::craft::*;
use crate::generate::sheet::Sheet;

pub(super) const KEY: &[u8] = b"kem>";
const CIPHERTEXT: &[u8] = b"kem<";
pub(super) const HALF_KEY: usize = 592;
const HALF_CIPHERTEXT: usize = 544;

pub(super) const ID_LEN: usize = 8;
pub(super) const ID_AT: usize = 4;
pub(super) const FLAGS_AT: usize = 12;
pub(super) const HALF_AT: usize = 13;

pub(super) const SECOND: u8 = 0x01;
pub(super) const KEEPS: u8 = 0x02;
const UNUSED: u8 = 0xFC;

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("kemPad");
    sheet.at("hybrid.md#the-exchange", &["HYB-3"]);
    let is = json!({ "kind": "question" });
    sheet.valid("a question", "WellFormed", of(b"kem?"), is.clone())?;
    sheet.valid("a question that insists", "WellFormed", of(b"kem!"), is)?;
    halves(sheet)?;
    ordinary(sheet)
}

fn halves(sheet: &mut Sheet) -> Result<()> {
    for (kind, label, len, flags) in [
        ("key", KEY, HALF_KEY, KEEPS),
        ("key", KEY, HALF_KEY, SECOND | UNUSED),
        ("ciphertext", CIPHERTEXT, HALF_CIPHERTEXT, UNUSED),
        ("ciphertext", CIPHERTEXT, HALF_CIPHERTEXT, SECOND | KEEPS),
    ] {
        let id = sheet.bytes(ID_LEN);
        let half = sheet.bytes(len);
        let is = json!({
            "kind": kind, "id": hex(&id), "half": hex(&half),
            "second": flags & SECOND != 0, "keeps": flags & KEEPS != 0,
        });
        let comment = format!("half of a {kind}, with the flags {flags:#04x}");
        let body = cat![label, id, [flags], half];
        sheet.valid(&comment, "WellFormed", of(&body), is)?;
    }
    Ok(())
}

fn ordinary(sheet: &mut Sheet) -> Result<()> {
    let half = |label: &[u8], len: usize| cat![label, [1; ID_LEN], [0], vec![0; len]];
    for (comment, body) in [
        ("an empty body", Vec::new()),
        ("a question that is cut", b"kem".to_vec()),
        ("a question with a byte behind it", b"kem?\0".to_vec()),
        ("the label of a key alone", KEY.to_vec()),
        ("half of a key, a byte short", half(KEY, HALF_KEY - 1)),
        ("half of a key, a byte long", half(KEY, HALF_KEY + 1)),
        ("a key of a ciphertext's length", half(KEY, HALF_CIPHERTEXT)),
        ("a ciphertext of a key's length", half(CIPHERTEXT, HALF_KEY)),
        ("another label", half(b"KEM<", HALF_CIPHERTEXT)),
    ] {
        let expect = json!({ "is": { "kind": "ordinary" } });
        sheet.add(comment, &["Ordinary"], Invalid, of(&body), &[expect])?;
    }
    Ok(())
}
