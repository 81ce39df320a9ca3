//! SEALs and DATA that do not decrypt, carry bad content, or arrive twice.

use anyhow::Result;

use super::SOON;
use crate::craft::*;
use crate::generate::sheet::Sheet;
use crate::profile::Profile::Leaf;

// Offsets in a SEAL that has a commitment.
const COMMIT: usize = 16;
const EPHEMERAL: usize = 24;
const STATIC: usize = 56;
const PAYLOAD: usize = 104;

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    tampered_seals(sheet)?;
    authentic_seals(sheet)?;
    sessions(sheet)
}

fn tampered_seals(sheet: &mut Sheet) -> Result<()> {
    let mut flip = |what: &str, at: usize, bits: &[u8]| {
        let (rule, drop) = match at {
            KID_AT => ("ENV-10", UNKNOWN_KID),
            COMMIT..EPHEMERAL => ("ENV-20", BAD_COMMIT),
            _ => ("SES-4", BAD_SEAL),
        };
        sheet.at("session.md#opening", &["SES-6", rule]);
        sheet.begin(Leaf)?;
        let mut seal = sheet.seal(&[0x81, 1, 2, 3])?;
        for (byte, bits) in seal.iter_mut().skip(at).zip(bits) {
            *byte ^= bits;
        }
        sheet.arrives(&seal);
        sheet.ends_dropped(&format!("a SEAL, {what}"), "Opening", drop)
    };
    flip("its static key changed", STATIC + 3, &[1])?;
    flip("its payload changed", PAYLOAD, &[0x80])?;
    flip("its ephemeral changed", EPHEMERAL + 7, &[4])?;
    flip("its commitment changed in front", COMMIT, &[1])?;
    flip("its commitment changed behind", COMMIT + 7, &[0x40])?;
    flip("its commitment changed all over", COMMIT, &[0xFF; 8])?;
    for kid in [1, 128, 255] {
        flip(&format!("to kid {kid}"), KID_AT, &[kid])?;
    }
    sheet.at("session.md#opening", &["SES-4"]);
    for (what, weak) in [("zero", 0), ("one", 1)] {
        sheet.begin(Leaf)?;
        let seal = sheet.seal(&[0x81, 1, 2, 3])?;
        sheet.arrives(&patched(&seal, EPHEMERAL, &cat![[weak], [0; 31]]));
        let comment = format!("a SEAL whose ephemeral is {what}");
        sheet.ends_dropped(&comment, "Opening", WEAK_KEY)?;
    }
    Ok(())
}

fn authentic_seals(sheet: &mut Sheet) -> Result<()> {
    let (bad, unknown) = (("CNT-1", BAD_CONTENT), ("CNT-2", UNKNOWN_CONTENT));
    for (what, content, (rule, drop)) in [
        ("READ of nothing", &[0x82][..], bad),
        ("READ of 7 bytes", &[0x82, 1, 2, 3, 4, 5, 6, 7], bad),
        ("an orig that is cut", &[0xC1, 1, 2, 3], bad),
        ("type 4", &[0x84, 1], unknown),
        ("type 5", &[0x05], unknown),
        ("type 63", &[0xBF, 9, 9], unknown),
    ] {
        sheet.at("content.md#content", &[rule]);
        sheet.begin(Leaf)?;
        sheet.message(content, SOON)?;
        sheet.ends_dropped(&format!("a SEAL with {what}"), "Content", drop)?;
    }
    sheet.at("session.md#opening", &["SES-7"]);
    for (when, number, pause) in [
        ("at once", 0, 0),
        ("as a second attempt", 1, 0),
        ("after an hour", 2, 3_600_000),
    ] {
        sheet.begin(Leaf)?;
        // It asks for no ACK, so nothing waits for the application to confirm it.
        let seal = sheet.message(&[0x01, 7], UNIX + 86_000)?;
        sheet.story.now += pause;
        sheet.arrives(&attempt(&seal.bytes, number));
        let comment = format!("a SEAL once more, {when}");
        sheet.ends_dropped(&comment, "Twice", ALREADY_OPENED)?;
    }
    Ok(())
}

fn sessions(sheet: &mut Sheet) -> Result<()> {
    let tampered = |sheet: &mut Sheet, (number, at, bits): (u8, usize, u8), drop| {
        let session = sheet.begin_in_session()?;
        // The first DATA confirms the session. After that, a failure means tampering.
        sheet.data(&session, 0, &[0x01, 5])?;
        let next = session.data(&sheet.story.me, 4, &[0x01, 6, 7, 8, 9, 10, 11], SOON)?;
        sheet.arrives(&flipped(&next, at, bits));
        let comment = format!("a DATA that was changed, {number}");
        sheet.ends_dropped(&comment, "Session", drop)
    };
    // Changes to the ciphertext and the tag.
    sheet.at("session.md#receiving-window", &["SES-24", "SES-26"]);
    for change in [(1, 29, 2), (2, 40, 0x10), (3, 31, 0x80)] {
        tampered(sheet, change, BAD_TAG)?;
    }
    // With another counter or commitment it looks like an envelope of another session.
    sheet.at("session.md#no_key", &["SES-31"]);
    for change in [(4, 19, 1), (5, 21, 4), (6, 28, 0x40)] {
        tampered(sheet, change, UNKNOWN_SESSION)?;
    }
    sheet.at("session.md#receiving-window", &["SES-23"]);
    for n in [0, 3, 70] {
        let session = sheet.begin_in_session()?;
        let data = sheet.data(&session, n, &[0x01, 5])?;
        sheet.arrives(&attempt(&data, 1));
        sheet.ends_dropped(&format!("the DATA of n = {n} twice"), "Twice", REPLAY)?;
    }
    for n in [17 * 64, 20 * 64 + 5, 32_000] {
        let session = sheet.begin_in_session()?;
        sheet.data(&session, 0, &[0x01, 5])?;
        sheet.data(&session, n, &[0x01, 6])?;
        let comment = format!("the DATA of n = {n} after that of 0");
        sheet.ends_dropped(&comment, "Session", TOO_FAR_AHEAD)?;
    }
    sheet.at("session.md#no_key", &["SES-31"]);
    for number in 1..=3 {
        let session = sheet.begin_in_session()?;
        let data = session.data(&sheet.story.me, 0, &[0x01, 5], SOON)?;
        sheet.arrives(&flipped(&data, 14 + number, 0x11));
        let comment = format!("a DATA of another session, {number}");
        sheet.ends_dropped(&comment, "Session", UNKNOWN_SESSION)?;
    }
    Ok(())
}
