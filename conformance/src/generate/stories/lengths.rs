//! Messages whose length or lifetime is just inside or just outside the limits.

use anyhow::Result;
use serde_json::json;

use crate::cases::Expected::{Invalid, Valid};
use crate::craft::*;
use crate::generate::sheet::Sheet;
use crate::profile::Profile;
use crate::profile::Profile::{Full, Leaf, Relay};

/// The overhead of a SEAL with a sid, a commitment and `orig`: 15 + 1 + 8 + 96 + 5 + 9.
const ADDED: usize = 134;
const LIFE: u64 = 86_400;

pub(in crate::generate) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.node("lengths", Leaf);
    payloads(sheet, Leaf, None, 1_200)?;
    lifetimes(sheet)?;
    sheet.node("lengths of relays", Relay);
    payloads(sheet, Relay, None, 1_200)?;
    sheet.node("lengths at full nodes", Full);
    payloads(sheet, Full, Some(4_096), 4_096)?;
    payloads(sheet, Full, None, 65_533)?;
    // The peer has said in its RESP that it accepts at most 1,200 bytes.
    for (len, flag) in [(1_200 - ADDED, "Longest"), (1_201 - ADDED, "TooLong")] {
        let seal = sheet.begin_sending(Full)?;
        sheet.respond(&seal)?;
        sheet.then(input::send(&sheet.story.peer.pk, &vec![0x61; len], None));
        let comment = format!("a payload of {len} bytes to a peer that opens 1,200");
        end(sheet, &comment, flag)?;
    }
    Ok(())
}

/// Only the messages flagged `Longest` are accepted.
fn end(sheet: &mut Sheet, comment: &str, flag: &str) -> Result<()> {
    match flag {
        "Longest" => sheet.end(comment, flag, Valid, &[json!({ "verdict": "accepted" })]),
        _ => sheet.end(comment, flag, Invalid, &[json!({ "verdict": "refused" })]),
    }
}

fn payloads(sheet: &mut Sheet, profile: Profile, own: Option<u32>, longest: usize) -> Result<()> {
    sheet.at("delivery.md#held-and-doubled", &["DLV-27"]);
    for (over, flag) in [(0, "Longest"), (1, "TooLong"), (ADDED, "TooLong")] {
        let len = longest - ADDED + over;
        sheet.begin(profile)?;
        sheet.story.reset["config"]["maxEnvelope"] = own.into();
        sheet.send_to_stranger(&vec![0x61; len], None)?;
        let comment = format!("a payload of {len} bytes, envelopes having at most {longest}");
        end(sheet, &comment, flag)?;
    }
    Ok(())
}

fn lifetimes(sheet: &mut Sheet) -> Result<()> {
    sheet.at("delivery.md#held-and-doubled", &["DLV-27", "ENV-22"]);
    for skew in [300, 1, 3_600] {
        let most = 1_000 * (LIFE - skew);
        let short = [0, 1, 999].map(|ms| (ms, "TooShort"));
        let fine = [1_000, most, most + 999].map(|ms| (ms, "Longest"));
        let long = [most + 1_000, 1_000 * LIFE + 1_000].map(|ms| (ms, "TooLong"));
        for (lifetime, flag) in short.into_iter().chain(fine).chain(long) {
            sheet.begin(Leaf)?;
            sheet.story.reset["config"]["skew"] = skew.into();
            sheet.send_to_stranger(b"aaa", Some(lifetime))?;
            let comment = format!("a life of {lifetime} ms, clocks differing by {skew} s at most");
            end(sheet, &comment, flag)?;
        }
    }
    Ok(())
}
