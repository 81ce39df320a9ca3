//! Binding ids, hedged keys, and the proofs of DATA.

use anyhow::{Result, ensure};
use serde_json::json;

use super::session::receiving;
use super::sheet::{PLAIN, Sheet};
use crate::craft::*;

/// The offsets of the commitment and the ciphertext in a DATA.
const COMMIT_AT: usize = 21;
const TEXT_AT: usize = 29;

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    binding_ids(sheet)?;
    hedges(sheet)?;
    let made = sealing(sheet)?;
    opening(sheet, &made)
}

fn binding_ids(sheet: &mut Sheet) -> Result<()> {
    sheet.group("bindingIds");
    sheet.at("hardening.md#bound-sessions", &["HRD-1", "HRD-2"]);
    for round in 1..=3 {
        let (from, to) = (sheet.peer()?, sheet.peer()?);
        let ask = from.seal(&to, &sheet.hex(32), UNIX, &sheet.bytes(20));
        let seal = Sealed::make("seal", ask)?.bytes;
        sheet.computed(&format!("of a SEAL, {round}"), PLAIN, to.receiving(&seal))?;
        let comment = format!("of a changed SEAL, {round}");
        let ask = to.receiving(&bad_tag(&seal));
        sheet.dropped(&comment, "Changed", ask, BAD_SEAL)?;
    }
    Ok(())
}

fn hedges(sheet: &mut Sheet) -> Result<()> {
    sheet.group("hedge");
    sheet.at("hardening.md#copies", &["HRD-5"]);
    let (random, prologue) = (sheet.hex(32), sheet.hex(48));
    for len in [2, 6, 64, 1_000] {
        let ask = json!({ "random": random, "prologue": prologue, "payload": sheet.hex(len) });
        sheet.computed(&format!("a payload of {len} bytes"), PLAIN, ask)?;
    }
    Ok(())
}

fn sealing(sheet: &mut Sheet) -> Result<Vec<(u32, Sealed)>> {
    sheet.group("data");
    sheet.at("hardening.md#bound-sessions", &["HRD-3"]);
    let mut made = Vec::new();
    for (n, dir, len) in [
        (0, 0, 1),
        (0, 1, 16),
        (63, 1, 17),
        (64, 0, 300),
        (70_000, 1, 48),
    ] {
        let session = json!({
            "key": sheet.hex(32), "ackRoot": sheet.hex(32), "to": sheet.peer()?.pk, "sid": sheet.hex(4),
            "dir": dir, "n": n, "bound": true,
        });
        let session = with(session, usual_header(UNIX));
        let mut secrets = Vec::new();
        for (which, flag) in [("first", PLAIN), ("second", "SameCounter")] {
            let ask = with(session.clone(), json!({ "content": sheet.hex(len) }));
            let comment = format!("n = {n} in direction {dir}, the {which} content");
            let is = sheet.computed(&comment, flag, ask.clone())?;
            secrets.push(is["ackSecret"].clone());
            made.push((n, Sealed::make("data", ask)?));
        }
        ensure!(secrets[0] != secrets[1], "one secret for two contents");
    }
    Ok(made)
}

fn opening(sheet: &mut Sheet, made: &[(u32, Sealed)]) -> Result<()> {
    sheet.basic_group("openData");
    sheet.at("hardening.md#bound-sessions", &["HRD-3"]);
    for (number, (n, data)) in made.iter().step_by(2).enumerate() {
        let ask = |bytes: &[u8]| receiving(data, Some(*n), bytes);
        let comment = |what: &str| format!("{what}, {number}");
        let whole = ask(&data.bytes);
        sheet.computed(&comment("as it was sent"), PLAIN, whole)?;
        for (what, place, drop) in [
            ("another commitment", COMMIT_AT, BAD_COMMIT),
            ("another ciphertext", TEXT_AT, BAD_TAG),
        ] {
            let changed = ask(&flipped(&data.bytes, place, 1));
            sheet.dropped(&comment(what), "Changed", changed, drop)?;
        }
        let other_dir = u8::from(data.fields["dir"] == 0);
        let other = with(ask(&data.bytes), json!({ "dir": other_dir }));
        sheet.dropped(
            &comment("the other direction"),
            "OtherSession",
            other,
            BAD_COMMIT,
        )?;
    }
    Ok(())
}
