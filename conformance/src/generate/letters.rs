//! One exchange by letters, and the letters that are ignored.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::sheet::{PLAIN, Sheet};
use crate::craft::*;

const SECTION: &str = "letters.md#offer-and-reply";
const LAST_OF_ID: usize = 11;
const FLAGS_AT: usize = 12;
const KEEPS: u8 = 0x02;

fn given(ask: &Value, letter: &[u8]) -> Value {
    with(ask.clone(), of(letter))
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    let ends = json!({ "offerer": sheet.peer()?.pk, "replier": sheet.peer()?.pk });
    let secret = sheet.hex(64);
    let offerer = with(ends.clone(), json!({ "random": secret }));
    let replier = with(
        ends,
        json!({ "random": sheet.hex(32), "prekey": 1_800_000_001 }),
    );

    sheet.group("letterOffer");
    sheet.at(SECTION, &["LET-2"]);
    let ask = json!({ "random": secret, "noKey": true, "prekey": 1_800_000_000 });
    let offer = unhex(&sheet.computed("an offer", PLAIN, ask)?["bytes"])?;

    sheet.group("letterReply");
    sheet.at(SECTION, &["LET-3"]);
    let replied = sheet.computed("its reply", PLAIN, given(&replier, &offer))?;
    for (comment, letter) in [
        ("an offer with another id", flipped(&offer, LAST_OF_ID, 1)),
        (
            "an offer without a promise",
            flipped(&offer, FLAGS_AT, KEEPS),
        ),
        ("an offer that is a byte long", cat![offer, [0]]),
    ] {
        sheet.refused(comment, "Ignored", given(&replier, &letter))?;
    }

    sheet.group("letterKey");
    sheet.at(SECTION, &["LET-4"]);
    let reply = unhex(&replied["bytes"])?;
    let taken = sheet.computed("the offerer's key", PLAIN, given(&offerer, &reply))?;
    ensure!(
        taken["pairKey"] == replied["pairKey"],
        "the two ends differ"
    );
    let unpromised = given(&offerer, &flipped(&reply, FLAGS_AT, KEEPS));
    sheet.valid("a reply without a promise", PLAIN, unpromised, taken)?;
    let other = given(&offerer, &flipped(&reply, LAST_OF_ID, 1));
    sheet.refused("a reply to another offer", "Ignored", other)
}
