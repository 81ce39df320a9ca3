//! Cases for rules that no case of the other files shows.

use anyhow::{Result, ensure};
use serde_json::json;

use super::sheet::Sheet;
use crate::craft::*;

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    keys(sheet)?;
    traced(sheet)?;
    counters(sheet)
}

/// 2^255 - 19 + k is a non-canonical encoding of k. These points are of large order.
fn keys(sheet: &mut Sheet) -> Result<()> {
    sheet.basic_group("key");
    sheet.at("identity.md#identity", &["IDN-1"]);
    for k in [3_u8, 4, 5, 6, 9, 10] {
        for sign in [0x7F_u8, 0xFF] {
            let pk = cat![[0xED + k], [0xFF; 30], [sign]];
            let comment = format!("y = 2^255 - 19 + {k}, sign bit {}", sign >> 7);
            sheet.refused(&comment, "NotCanonical", json!({ "pk": hex(&pk) }))?;
        }
    }
    Ok(())
}

fn traced(sheet: &mut Sheet) -> Result<()> {
    sheet.basic_group("open");
    sheet.at("session.md#handshake", &["SES-1", "CON-6"]);
    for number in 0..3_u8 {
        let (from, to) = (sheet.peer()?, sheet.peer()?);
        let ask = from.seal(&to, &sheet.hex(32), UNIX, &[0x81, number]);
        let seal = Sealed::make("seal", with(ask, json!({ "class": number, "trace": true })))?;
        let comment = format!("a SEAL that wants a trace, class {number}");
        let is = sheet.computed(&comment, "Trace", to.receiving(&seal.bytes))?;
        ensure!(is["from"] == from.pk && is["ackSecret"] == hex(&seal.secret));
    }
    Ok(())
}

/// Two counters are equally near: the lower one is meant.
fn counters(sheet: &mut Sheet) -> Result<()> {
    sheet.basic_group("openData");
    sheet.at("session.md#receiving-window", &["SES-22"]);
    for top in [32_768_u32, 40_000] {
        let (to, n) = (sheet.peer()?, top - 32_768);
        let ask = json!({
            "key": sheet.hex(32), "ackRoot": sheet.hex(32), "dir": 0, "to": to.pk, "n": n,
            "sid": sheet.hex(4), "content": "8107", "bound": true,
        });
        let data = Sealed::make("data", with(ask, usual_header(UNIX)))?;
        let ask = super::session::receiving(&data, Some(top), &data.bytes);
        let is = json!({ "n": n, "content": "8107", "ackSecret": hex(&data.secret) });
        let comment = format!("n = {n} where {top} was the highest");
        sheet.valid(&comment, "Halfway", ask, is)?;
    }
    Ok(())
}
