//! Broadcasts: frames and ids.

use anyhow::Result;
use serde_json::json;
use tom_core::crypto::{Suite, Tom1};

use super::frames::{BadFrames, Family, Layout, counted, skipped, typed};
use super::sheet::{PLAIN, Sheet};
use crate::craft::*;

/// A GOSSIP frame with `len` bytes of payload.
fn gossip(sheet: &mut Sheet, round: u8, len: usize) -> Layout {
    let (expiry, payload) = (sheet.below(u32::MAX), sheet.bytes(len));
    let fields = json!({ "round": round, "expiry": expiry, "payload": hex(&payload) });
    typed(
        GOSSIP,
        &cat![[round], expiry.to_le_bytes(), payload],
        fields,
    )
}

fn ihave(sheet: &mut Sheet, count: u8) -> Layout {
    let (body, had) = counted(count, || {
        let (id, round) = (sheet.bytes(8), sheet.below(256) as u8);
        (cat![id, [round]], json!({ "id": hex(&id), "round": round }))
    });
    typed(IHAVE, &body, json!({ "had": had }))
}

fn graft(id: &[u8]) -> Layout {
    typed(GRAFT, id, json!({ "id": hex(id) }))
}

const FRAMES: Family = Family {
    types: GOSSIP..=PRUNE,
    draw: made,
};

/// Draws a frame of this type.
fn made(sheet: &mut Sheet, ftype: u8) -> Layout {
    match ftype {
        GOSSIP => {
            let (round, len) = (sheet.below(256) as u8, sheet.below(60) as usize);
            gossip(sheet, round, len)
        }
        IHAVE => {
            let count = 1 + sheet.below(5) as u8;
            ihave(sheet, count)
        }
        GRAFT => graft(&sheet.bytes(8)),
        _ => typed(PRUNE, &[], json!({})),
    }
}

fn bad_bodies(sheet: &mut Sheet, bad: &mut BadFrames) {
    let entries = sheet.bytes(9 * 66);
    let had = |count: u8, len: usize| cat![[count], entries[..len]];

    bad.ftype = GOSSIP;
    bad.add("GOSSIP of nothing", &[], TRUNCATED);
    bad.add("GOSSIP cut in its expiry", &[0; 4], TRUNCATED);
    bad.add("GOSSIP of 1,001 bytes", &[7; 1_006], TOO_BIG);
    bad.add("GOSSIP of 60,000 bytes", &vec![7; 60_005], TOO_BIG);

    bad.ftype = IHAVE;
    bad.add("IHAVE of nothing", &[], TRUNCATED);
    bad.add("IHAVE of none", &[0], BAD_COUNT);
    bad.add("IHAVE of 65", &had(65, 9 * 65), BAD_COUNT);
    let body = had(0, 9);
    bad.flagged("IHAVE of none, and one is there", "Order", &body, BAD_COUNT);
    bad.flagged("IHAVE of 65, and none is there", "Order", &[65], BAD_COUNT);
    bad.add("IHAVE of two, and one is there", &had(2, 9), TRUNCATED);
    bad.add("IHAVE without its last round", &had(2, 17), TRUNCATED);
    bad.add("IHAVE of one, and two are there", &had(1, 18), BAD_LENGTH);

    bad.ftype = GRAFT;
    bad.add("GRAFT of nothing", &[], TRUNCATED);
    bad.add("GRAFT of seven bytes", &[1; 7], TRUNCATED);
    bad.add("GRAFT of nine bytes", &[1; 9], BAD_LENGTH);

    bad.ftype = PRUNE;
    bad.add("PRUNE of a byte", &[0], BAD_LENGTH);
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("openDatagram");
    sheet.at("gossip.md#frames", &["GSP-2"]);
    FRAMES.decoded(sheet)?;
    for (comment, frame) in [
        ("GOSSIP that says nothing", gossip(sheet, 0, 0)),
        ("GOSSIP of 1,000 bytes", gossip(sheet, 255, 1_000)),
        ("IHAVE of 64", ihave(sheet, 64)),
        ("GRAFT of none", graft(&[0; 8])),
    ] {
        sheet.good_frame(comment, "Edge", frame)?;
    }
    sheet.bad_frames(bad_bodies)?;
    let empty = skipped(frame(IHAVE, &[0]), BAD_COUNT);
    let frames = [made(sheet, GOSSIP), empty, made(sheet, PRUNE)];
    let comment = "an IHAVE of none between a GOSSIP and a PRUNE";
    sheet.bad_datagram(comment, "Middle", &frames)?;

    ids(sheet)
}

/// The id covers the expiry and the payload, but nothing that changes in transit.
fn ids(sheet: &mut Sheet) -> Result<()> {
    sheet.group("broadcast");
    sheet.at("gossip.md#once", &["GSP-3"]);
    let drawn = sheet.bytes(32);
    for (comment, flag, expiry, payload) in [
        ("a broadcast", PLAIN, 1_800_000_090, drawn.clone()),
        ("the same a second later", PLAIN, 1_800_000_091, drawn),
        ("one that says nothing", "Edge", 1_800_000_090, vec![]),
        ("one of 1,000 bytes", "Edge", u32::MAX, sheet.bytes(1_000)),
    ] {
        let hash = Tom1::sha256(&[b"tom-gsp", &expiry.to_le_bytes(), &payload]);
        let ask = json!({ "expiry": expiry, "payload": hex(&payload) });
        sheet.valid(comment, flag, ask, json!({ "id": hex(&hash[..8]) }))?;
    }
    Ok(())
}
