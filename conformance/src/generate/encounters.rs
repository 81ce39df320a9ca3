//! Encounters: their frames.

use anyhow::Result;
use serde_json::json;

use super::frames::{BadFrames, Family, Layout, counted, typed};
use super::sheet::Sheet;
use crate::craft::*;

const FRAMES: Family = Family {
    types: OFFER..=CARRY,
    draw: made,
};

fn offer(sheet: &mut Sheet, count: u8) -> Layout {
    let (list, offered) = counted(count, || {
        let (reference, head, bar) = (sheet.bytes(8), sheet.bytes(4), sheet.below(10) as u8);
        let fields = json!({ "ref": hex(&reference), "head": hex(&head), "bar": bar });
        (cat![reference, head, [bar]], fields)
    });
    typed(OFFER, &list, json!({ "offered": offered }))
}

fn want(sheet: &mut Sheet, level: u8) -> Layout {
    let reference = sheet.bytes(8);
    let fields = json!({ "ref": hex(&reference), "level": level });
    typed(WANT, &cat![reference, [level]], fields)
}

fn carry(sheet: &mut Sheet, budget: u8, mark: u8) -> Layout {
    let envelope = sheet.some_bytes(100, 60);
    let fields = json!({ "budget": budget, "mark": mark, "envelope": hex(&envelope) });
    typed(CARRY, &cat![[budget, mark], envelope], fields)
}

/// Draws a frame of this type.
fn made(sheet: &mut Sheet, ftype: u8) -> Layout {
    let (some, level) = (1 + sheet.below(5) as u8, sheet.below(8) as u8);
    match ftype {
        OFFER => offer(sheet, some),
        WANT => want(sheet, level),
        _ => carry(sheet, some, level),
    }
}

fn bad_bodies(_: &mut Sheet, bad: &mut BadFrames) {
    let entries = |count: u8, len: usize| cat![[count], vec![7; len]];

    bad.ftype = OFFER;
    bad.add("OFFER of nothing", &[], TRUNCATED);
    bad.add("OFFER of none", &[0], BAD_COUNT);
    bad.add("OFFER of 65", &entries(65, 13 * 65), BAD_COUNT);
    bad.add("OFFER of two, one is there", &entries(2, 13), TRUNCATED);
    bad.add("OFFER of one, two are there", &entries(1, 26), BAD_LENGTH);
    let body = cat![entries(2, 12), [10]];
    bad.flagged("OFFER cut after a bar of 10", "Order", &body, BAD_COUNT);

    bad.ftype = WANT;
    bad.add("WANT without its level", &[7; 8], TRUNCATED);
    bad.add("WANT of level 9", &[9; 9], BAD_COUNT);
    bad.add("WANT of a byte more", &[7; 10], BAD_LENGTH);

    bad.ftype = CARRY;
    bad.add("CARRY without its mark", &[1], TRUNCATED);
    bad.add("CARRY of budget 0", &[0, 0], BAD_COUNT);
    bad.add("CARRY of budget 17", &[17, 0], BAD_COUNT);
    bad.add("CARRY of mark 9", &[1, 9], BAD_COUNT);
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("openDatagram");
    sheet.at("encounters.md#frames", &["ENC-3"]);
    FRAMES.decoded(sheet)?;
    for (comment, frame) in [
        ("OFFER of 64", offer(sheet, 64)),
        ("WANT of level 8", want(sheet, 8)),
        ("CARRY of budget 16 and mark 8", carry(sheet, 16, 8)),
    ] {
        sheet.good_frame(comment, "Edge", frame)?;
    }
    sheet.bad_frames(bad_bodies)
}
