//! Datagrams and link frames.

use anyhow::Result;
use serde_json::{Value, json};

use super::content::candidates;
use super::frames::{BadFrames, Layout, counted, datagram, opaque, skipped, typed};
use super::hand;
use super::sheet::{PLAIN, Sheet};
use crate::craft::*;

/// A frame of a type, with its fields.
fn made(sheet: &mut Sheet, ftype: u8) -> Layout {
    let (body, fields) = match ftype {
        HELLO => {
            let profile = 1 + sheet.below(3) as u8;
            let max_frame = 1_205 + sheet.below(64_334);
            let unix = (sheet.below(2) == 1).then(|| UNIX + sheet.below(1_000_000));
            let features = sheet.below(4) * sheet.below(100_000);
            let body = hello(profile, max_frame, unix, features).split_off(3);
            let fields = json!({
                "version": 1, "profile": profile, "maxFrame": max_frame,
                "unix": unix, "features": features,
            });
            (body, fields)
        }
        ENVELOPE => enveloped(sheet),
        TAKEN => {
            let (body, refs) = counted(1 + sheet.below(5) as u8, || opaque(sheet.bytes(8)));
            (body, json!({ "refs": refs }))
        }
        PASSED => {
            let reference = sheet.bytes(8);
            let fields = json!({ "ref": hex(&reference) });
            (reference, fields)
        }
        REACH_ASK | REACH_ANSWER => {
            let handle = sheet.bytes(8);
            let nonce = sheet.below(u32::MAX) >> sheet.below(32);
            let last = sheet.below(3) as u8;
            let name = if ftype == REACH_ASK {
                "ttl"
            } else {
                "distance"
            };
            let fields = json!({ "handle": hex(&handle), "nonce": nonce, name: last });
            (cat![handle, varint(nonce), [last]], fields)
        }
        CANDIDATES => {
            let count = sheet.below(9) as u8;
            let (body, list) = candidates(sheet, count);
            (body, json!({ "candidates": list }))
        }
        _ => {
            let nonce = sheet.below(u32::MAX) >> sheet.below(32);
            let reply = sheet.below(2) == 1;
            let body = cat![varint(nonce), [u8::from(reply)]];
            (body, json!({ "nonce": nonce, "reply": reply }))
        }
    };
    typed(ftype, &body, fields)
}

/// The body of an ENVELOPE frame. The frame codec does not parse the envelope.
fn enveloped(sheet: &mut Sheet) -> Layout {
    let inner = sheet.some_bytes(0, 60);
    let mut body = (inner.len() as u16).to_le_bytes().to_vec();
    body.extend(&inner);
    let mut trace = Value::Null;
    if sheet.below(2) == 1 {
        let count = 1 + sheet.below(8) as u8;
        body.extend([1, count * 6]);
        let mut entries = Vec::new();
        for _ in 0..count {
            let (handle, ms) = (sheet.bytes(4), sheet.below(65_536) as u16);
            body.extend(&handle);
            body.extend(ms.to_le_bytes());
            entries.push(json!({ "handle": hex(&handle), "ms": ms }));
        }
        trace = entries.into();
    }
    let mut stamp = Value::Null;
    if sheet.below(3) == 1 {
        let nonce = sheet.bytes(8);
        body.extend([2, 8]);
        body.extend(&nonce);
        stamp = hex(&nonce).into();
    }
    let fields = json!({ "envelope": hex(&inner), "trace": trace, "stamp": stamp });
    (body, fields)
}

fn section(ftype: u8) -> &'static str {
    match ftype {
        HELLO => "link.md#hello",
        ENVELOPE => "link.md#envelope",
        TAKEN | PASSED => "link.md#taken-and-passed",
        REACH_ASK | REACH_ANSWER => "link.md#reach-and-reach",
        CANDIDATES => "link.md#candidates",
        _ => "link.md#ping",
    }
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("datagram");
    hand::take(sheet, "datagram")?;
    for ftype in HELLO..=PING {
        for number in 1..=8 {
            sheet.at(section(ftype), &["LNK-3"]);
            let frame = made(sheet, ftype);
            sheet.good_frame(&format!("type {ftype}, drawn, {number}"), PLAIN, frame)?;
        }
    }
    for number in 1..=20 {
        sheet.at("link.md#frame", &["LNK-3"]);
        let mut frames = Vec::new();
        for _ in 0..2 + sheet.below(4) {
            let ftype = 1 + sheet.below(8) as u8;
            frames.push(made(sheet, ftype));
        }
        let comment = format!("{} frames together, {number}", frames.len());
        let (bytes, is) = datagram(&frames);
        sheet.valid(&comment, PLAIN, of(&bytes), is)?;
    }
    bad_frames(sheet)?;
    in_the_middle(sheet)
}

fn bad_bodies(sheet: &mut Sheet) -> BadFrames {
    let (handle, entry) = (sheet.bytes(8), sheet.bytes(6));
    let mut bad = BadFrames::default();
    bad_hellos_and_envelopes(&mut bad, &entry);
    bad_control_frames(&mut bad, &handle);
    bad
}

fn bad_hellos_and_envelopes(bad: &mut BadFrames, entry: &[u8]) {
    let size = varint(MAX_FRAME);
    let hello = |rest: &[u8]| cat![[1, 3], rest];
    let trailed = |rest: &[u8]| cat![[0, 0], rest];

    bad.ftype = HELLO;
    bad.flagged("nothing", "Cut", &[], TRUNCATED);
    let body = cat![[0, 3], size, [0, 0]];
    bad.flagged("version 0", "BadVersion", &body, BAD_VERSION);
    let body = cat![[2, 3], size, [0, 0]];
    bad.flagged("version 2", "BadVersion", &body, BAD_VERSION);
    bad.flagged("version 255 and no more", "BadVersion", &[255], BAD_VERSION);
    bad.flagged("no profile", "Cut", &[1], TRUNCATED);
    bad.flagged("half a number", "Cut", &hello(&[0x82]), TRUNCATED);
    bad.flagged("no features", "Cut", &hello(&cat![size, [0]]), TRUNCATED);
    let body = hello(&[0x82, 0x80, 0x84, 0x00, 0, 0]);
    bad.flagged("a zero too many", "NotCanonical", &body, NOT_CANONICAL);
    let body = hello(&cat![size, [2, 5, 0]]);
    bad.flagged("an option of 2", "NotCanonical", &body, NOT_CANONICAL);
    let body = hello(&cat![size, [0, 0, 0]]);
    bad.flagged("a byte behind it", "Trailing", &body, BAD_LENGTH);

    bad.ftype = ENVELOPE;
    bad.flagged("no length", "Cut", &[], TRUNCATED);
    bad.flagged("half a length", "Cut", &[3], TRUNCATED);
    let comment = "an envelope that leaves the frame";
    bad.flagged(comment, "BadLength", &[5, 0, 1, 2], BAD_LENGTH);
    let body = trailed(&[2]);
    bad.flagged("a tag without a length", "BadTrailer", &body, TRUNCATED);
    let comment = "a trailer that leaves the frame";
    bad.flagged(comment, "BadTrailer", &trailed(&[2, 8, 1]), BAD_LENGTH);
    let body = trailed(&[3, 0, 3, 0]);
    bad.flagged("a tag twice", "BadTrailer", &body, NOT_CANONICAL);
    let body = trailed(&[9, 0, 3, 0]);
    bad.flagged("tags that descend", "BadTrailer", &body, NOT_CANONICAL);
    let body = trailed(&cat![[1, 5], entry[..5]]);
    bad.flagged("a trace of 5 bytes", "BadTrailer", &body, BAD_LENGTH);
    let body = trailed(&[1, 0]);
    bad.flagged("a trace of none", "BadTrailer", &body, BAD_COUNT);
    let body = trailed(&cat![[1, 54], entry.repeat(9)]);
    bad.flagged("a trace of nine", "BadTrailer", &body, BAD_COUNT);
    let body = trailed(&[2, 7, 1, 2, 3, 4, 5, 6, 7]);
    bad.flagged("a stamp of 7 bytes", "BadTrailer", &body, BAD_LENGTH);
}

fn bad_control_frames(bad: &mut BadFrames, handle: &[u8]) {
    let reach = |rest: &[u8]| cat![handle, rest];

    bad.ftype = TAKEN;
    bad.flagged("nothing", "Cut", &[], TRUNCATED);
    bad.flagged("none", "BadCount", &[0], BAD_COUNT);
    let body = cat![[2], handle];
    bad.flagged("two, and one there", "BadLength", &body, BAD_LENGTH);
    let body = cat![[1], handle, [0]];
    bad.flagged("one, and a byte behind it", "Trailing", &body, BAD_LENGTH);

    bad.ftype = PASSED;
    bad.flagged("7 bytes", "Cut", &handle[..7], TRUNCATED);
    bad.flagged("9 bytes", "Trailing", &reach(&[0]), BAD_LENGTH);

    bad.ftype = REACH_ASK;
    bad.flagged("half a handle", "Cut", &handle[..5], TRUNCATED);
    bad.flagged("no ttl", "Cut", &reach(&[7]), TRUNCATED);
    bad.flagged("a ttl of 3", "BadHop", &reach(&[7, 3]), BAD_HOP);
    bad.flagged("a ttl of 255", "BadHop", &reach(&[7, 255]), BAD_HOP);
    let body = reach(&[0x87, 0x00, 1]);
    bad.flagged("a nonce too long", "NotCanonical", &body, NOT_CANONICAL);
    let body = reach(&[7, 1, 0]);
    bad.flagged("a byte behind it", "Trailing", &body, BAD_LENGTH);

    bad.ftype = REACH_ANSWER;
    bad.flagged("no distance", "Cut", &reach(&[0x87, 0x01]), TRUNCATED);
    let body = reach(&[0x80, 0x80, 0x00, 1]);
    bad.flagged("a nonce too long", "NotCanonical", &body, NOT_CANONICAL);
    let body = reach(&[7, 1, 9]);
    bad.flagged("a byte behind it", "Trailing", &body, BAD_LENGTH);

    bad.ftype = CANDIDATES;
    bad.flagged("nothing", "Cut", &[], TRUNCATED);
    bad.flagged("nine", "BadCount", &[9], BAD_COUNT);
    bad.flagged("one without a length", "BadList", &[1, 4], TRUNCATED);
    let body = [1, 4, 6, 1, 2];
    bad.flagged("one that leaves the list", "BadList", &body, BAD_LENGTH);
    let body = [1, 4, 7, 1, 2, 3, 4, 5, 6, 7];
    bad.flagged("an IPv4 of 7 bytes", "BadList", &body, BAD_LENGTH);
    bad.flagged("a byte behind it", "Trailing", &[0, 0], BAD_LENGTH);

    bad.ftype = PING;
    bad.flagged("nothing", "Cut", &[], TRUNCATED);
    bad.flagged("no answer", "Cut", &[7], TRUNCATED);
    bad.flagged("an answer of 2", "NotCanonical", &[7, 2], NOT_CANONICAL);
    let body = [0x87, 0x80, 0x00, 1];
    bad.flagged("a nonce too long", "NotCanonical", &body, NOT_CANONICAL);
    bad.flagged("a byte behind it", "Trailing", &[7, 1, 1], BAD_LENGTH);
}

fn bad_frames(sheet: &mut Sheet) -> Result<()> {
    for (ftype, comment, flag, frame) in bad_bodies(sheet).rows {
        sheet.at(section(ftype), &["LNK-7"]);
        let comment = format!("type {ftype}: {comment}");
        sheet.bad_datagram(&comment, flag, &[frame])?;
    }
    sheet.at("link.md#frame", &["LNK-4"]);
    for cut in [1_usize, 2] {
        let bytes = sheet.bytes(cut);
        let comment = format!("{cut} bytes of a frame's head");
        sheet.bad_datagram(&comment, "Cut", &[skipped(bytes, TRUNCATED)])?;
    }
    for (announced, there) in [(1_u8, 0_usize), (9, 8), (255, 100)] {
        let bytes = cat![[8, announced, 0], sheet.bytes(there)];
        let comment = format!("{announced} bytes announced, {there} there");
        sheet.bad_datagram(&comment, "BadLength", &[skipped(bytes, BAD_LENGTH)])?;
    }
    sheet.at("link.md#frame", &["LNK-5"]);
    for ftype in [0_u8, 9, 10, 11, 64, 127, 128, 255] {
        let body = sheet.bytes(usize::from(ftype) % 7);
        let frame = skipped(frame(ftype, &body), UNKNOWN_FRAME);
        sheet.bad_datagram(&format!("type {ftype}"), "UnknownFrame", &[frame])?;
    }
    Ok(())
}

/// A bad frame affects only itself. A bad frame length ends the datagram.
fn in_the_middle(sheet: &mut Sheet) -> Result<()> {
    sheet.at("link.md#frame", &["LNK-3"]);
    for (ftype, what, _, bad) in bad_bodies(sheet).rows.into_iter().step_by(2) {
        let (first, last) = (1 + sheet.below(8) as u8, 1 + sheet.below(8) as u8);
        let frames = [made(sheet, first), bad, made(sheet, last)];
        let comment = format!("between two: type {ftype}: {what}");
        sheet.bad_datagram(&comment, "Middle", &frames)?;
    }
    sheet.at("link.md#frame", &["LNK-4"]);
    let frames = [made(sheet, PING), skipped(vec![3, 200, 0, 1], BAD_LENGTH)];
    let comment = "one, then a length that leaves the datagram";
    sheet.bad_datagram(comment, "Middle", &frames)
}
