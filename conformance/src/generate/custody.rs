//! Custody: frames, places and the proofs of holders.

use anyhow::Result;
use serde_json::json;
use tom_core::crypto::{Suite, Tom1};

use super::frames::{BadFrames, Family, Layout, counted, opaque, typed};
use super::sheet::{PLAIN, Sheet};
use crate::craft::*;

fn check(sheet: &mut Sheet, count: u8) -> Layout {
    let nonce = sheet.below(u32::MAX);
    let (list, refs) = counted(count, || opaque(sheet.bytes(8)));
    let fields = json!({ "nonce": nonce, "refs": refs });
    typed(CHECK, &cat![nonce.to_le_bytes(), list], fields)
}

const FRAMES: Family = Family {
    types: CHECK..=STORED,
    draw: made,
};

/// Draws a frame of this type.
fn made(sheet: &mut Sheet, ftype: u8) -> Layout {
    if ftype == CHECK {
        let count = 1 + sheet.below(5) as u8;
        return check(sheet, count);
    }
    let nonce = sheet.below(u32::MAX);
    if ftype == STORE {
        let envelope = sheet.some_bytes(100, 60);
        let fields = json!({ "nonce": nonce, "envelope": hex(&envelope) });
        return typed(STORE, &cat![nonce.to_le_bytes(), envelope], fields);
    }
    let (reference, proof) = (sheet.bytes(8), sheet.bytes(8));
    let fields = json!({ "nonce": nonce, "ref": hex(&reference), "proof": hex(&proof) });
    typed(STORED, &cat![nonce.to_le_bytes(), reference, proof], fields)
}

fn bad_bodies(sheet: &mut Sheet, bad: &mut BadFrames) {
    let bytes = sheet.bytes(8 * 17);
    let refs = |count: u8, len: usize| cat![[7, 7, 7, 7, count], bytes[..len]];

    bad.ftype = CHECK;
    bad.add("CHECK of nothing", &[], TRUNCATED);
    bad.add("CHECK without its count", &[7; 4], TRUNCATED);
    bad.add("CHECK of none", &refs(0, 0), BAD_COUNT);
    bad.add("CHECK of 17", &refs(17, 8 * 17), BAD_COUNT);
    let body = refs(17, 0);
    bad.flagged("CHECK of 17, and none is there", "Order", &body, BAD_COUNT);
    bad.add("CHECK of two, and one is there", &refs(2, 8), TRUNCATED);
    bad.add("CHECK of one, and two are there", &refs(1, 16), BAD_LENGTH);

    bad.ftype = STORE;
    bad.add("STORE cut in its nonce", &[7; 3], TRUNCATED);

    bad.ftype = STORED;
    bad.add("STORED cut in its proof", &[7; 19], TRUNCATED);
    bad.add("STORED of a byte more", &[7; 21], BAD_LENGTH);
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("openDatagram");
    sheet.at("custody.md#frames", &["CUS-2"]);
    FRAMES.decoded(sheet)?;
    let longest = check(sheet, 16);
    sheet.good_frame("CHECK of 16", "Edge", longest)?;
    sheet.bad_frames(bad_bodies)?;
    places(sheet)?;
    proofs(sheet)
}

/// The place depends on the recipient and the day of the expiry.
fn places(sheet: &mut Sheet) -> Result<()> {
    sheet.group("custodyPlace");
    sheet.at("custody.md#custody", &["CUS-1"]);
    let dst = sheet.bytes(8);
    let noon = 20_833 * 86_400 + 43_200;
    for (comment, flag, expiry) in [
        ("that ends at noon", PLAIN, noon),
        ("in the last second of that day", "Edge", noon + 43_199),
        ("in the first of the next", "Edge", noon + 43_200),
        ("at the end of time", "Edge", u32::MAX),
    ] {
        let day = expiry / 86_400;
        let hash = Tom1::sha256(&[b"tom-cust", &dst, &day.to_le_bytes()]);
        let ask = json!({ "dst": hex(&dst), "expiry": expiry });
        sheet.valid(comment, flag, ask, json!({ "place": hex(&hash[..8]) }))?;
    }
    Ok(())
}

/// A proof depends on the whole envelope and on the nonce.
fn proofs(sheet: &mut Sheet) -> Result<()> {
    sheet.group("custodyProof");
    sheet.at("custody.md#having-it-kept", &["CUS-5"]);
    let envelope = sheet.bytes(200);
    let short: Vec<u8> = envelope.iter().copied().take(199).collect();
    for (comment, nonce, bytes) in [
        ("an envelope", 7_u32, &envelope),
        ("the same, asked again", 8, &envelope),
        ("the same without its last byte", 8, &short),
    ] {
        let hash = Tom1::sha256(&[b"tom-held", &nonce.to_le_bytes(), bytes]);
        let ask = json!({ "nonce": nonce, "bytes": hex(bytes) });
        sheet.valid(comment, PLAIN, ask, json!({ "proof": hex(&hash[..8]) }))?;
    }
    Ok(())
}
