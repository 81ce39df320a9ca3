//! Cases for rules that no case of the other files shows.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::sheet::Sheet;
use super::stories::SOON;
use crate::cases::Expected::{Acceptable, Valid};
use crate::craft::*;
use crate::profile::Profile::Leaf;
use crate::transcript::Step;

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    keys(sheet)?;
    traced(sheet)?;
    counters(sheet)?;
    acks(sheet)?;
    traced_here(sheet)?;
    for (comment, script, expect) in crate::record::last_replies()? {
        let course = script.transcript()?;
        let rules: Vec<&str> = course.rules.iter().map(String::as_str).collect();
        sheet.node("open on the way", course.profile);
        sheet.at(&course.spec_ref, &rules);
        let step = |it: &Step| json!({ "now": it.now, "entropy": it.entropy, "in": it.input });
        let steps: Value = course.steps.iter().map(step).collect();
        let ask = json!({ "reset": course.reset, "steps": steps });
        sheet.add(comment, &["LastReply"], Valid, ask, &[expect])?;
    }
    Ok(())
}

/// 2^255 - 19 + k is a non-canonical encoding of k. These points are of large order.
fn keys(sheet: &mut Sheet) -> Result<()> {
    sheet.group("key");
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
    sheet.group("open");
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
    sheet.group("openData");
    sheet.at("session.md#receiving-window", &["SES-22"]);
    for top in [32_768_u32, 40_000] {
        let (to, n) = (sheet.peer()?, top - 32_768);
        let ask = json!({
            "key": sheet.hex(32), "ackRoot": sheet.hex(32), "dir": 0, "to": to.pk, "n": n,
            "sid": sheet.hex(4), "content": "8107",
        });
        let data = Sealed::make("data", with(ask, usual_header(UNIX)))?;
        let ask = super::session::receiving(&data, Some(top), &data.bytes);
        let is = json!({ "n": n, "content": "8107", "ackSecret": hex(&data.secret) });
        let comment = format!("n = {n} where {top} was the highest");
        sheet.valid(&comment, "Halfway", ask, is)?;
    }
    Ok(())
}

/// The same at a node.
fn traced_here(sheet: &mut Sheet) -> Result<()> {
    sheet.node("traced", Leaf);
    sheet.at("session.md#handshake", &["SES-1", "CON-6"]);
    for number in 0..2_u8 {
        sheet.begin(Leaf)?;
        let mut ask = sheet.seal_request(&[0x81, number], SOON);
        ask["trace"] = true.into();
        sheet.arrives(&Sealed::make("seal", ask)?.bytes);
        let expect = json!({ "verdict": "accepted" });
        let comment = format!("a SEAL that wants a trace is opened, {number}");
        sheet.end(&comment, "Trace", Valid, &[expect])?;
    }
    Ok(())
}

/// A whole ACK: it has the expiry of the SEAL and the full hop limit.
fn acks(sheet: &mut Sheet) -> Result<()> {
    sheet.node("acks", Leaf);
    for number in 1..=3_u8 {
        sheet.begin(Leaf)?;
        let seal = sheet.message(&[0x81, number], UNIX + 600 * u32::from(number))?;
        sheet.then(input::confirm(&sheet.story.peer.pk, hex(&seal.reference)));
        let bytes = framed(&seal.ack());
        sheet.at("envelope.md#ack", &["ENV-16", "ENV-4", "RTE-13"]);
        let expect = json!({
            "verdict": "accepted", "out": [{ "is": "transmit", "link": 1, "bytes": hex(&bytes) }],
        });
        let comment = format!("the ACK of a message, {number}");
        // It may wait 20 ms for others that could share its envelope.
        let later = json!({ "verdict": "accepted", "out": [] });
        sheet.end(&comment, "Exact", Acceptable, &[expect, later])?;
    }
    Ok(())
}
