//! Accounts, presence and audits: frames, signatures and an order's point.

use anyhow::Result;
use serde_json::{Value, json};
use tom_core::crypto::{Suite, Tom1};

use super::frames::{BadFrames, Family, Layout, counted, typed};
use super::ring::locator;
use super::sheet::{PLAIN, Sheet};
use crate::cases::Expected::Invalid;
use crate::craft::*;

const FRAMES: Family = Family {
    types: VITALS..=AUDITED,
    draw: made,
};

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("openDatagram");
    sheet.at("accounts.md#accounts-and-roles", &["ACC-2"]);
    FRAMES.decoded(sheet)?;
    for (comment, frame) in [
        ("the least VITALS", vitals([0, 156, 0, 0, 0])),
        ("the greatest VITALS", vitals([228, 100, 16, 254, 16])),
        ("VITALS without signs", vitals([100, 0, 255, 255, 255])),
        ("PRESENCE! without claims", presence(sheet, 0)),
        ("PRESENCE! of 2", presence(sheet, 2)),
        ("PRESENCE! of 3", presence(sheet, 3)),
        ("AUDITED of a failure", audited(sheet, false)),
    ] {
        sheet.good_frame(comment, "Edge", frame)?;
    }
    sheet.bad_frames(bad_frames)?;
    claims(sheet)?;
    orders(sheet)
}

/// Draws a frame of this type.
fn made(sheet: &mut Sheet, ftype: u8) -> Layout {
    let (key, signature) = (sheet.bytes(32), sheet.bytes(64));
    match ftype {
        VITALS => {
            let body = [101, 100, 17, 255, 17].map(|bound| sheet.below(bound) as u8);
            vitals([body[0] | 128, !body[1], body[2], body[3], body[4]])
        }
        PRESENCE_ASK => typed(ftype, &key, json!({ "pk": hex(&key) })),
        PRESENCE => presence(sheet, 1),
        AUDIT => {
            let (rest, fields) = unsigned_order(sheet);
            let head = json!({ "signature": hex(&signature), "observer": hex(&key) });
            typed(ftype, &cat![signature, key, rest], with(head, fields))
        }
        _ => audited(sheet, true),
    }
}

fn vitals(body: [u8; 5]) -> Layout {
    let [account, balance, prompt, delay, lost] = body;
    let fields = json!({
        "probation": account > 127, "standing": account & 127, "balance": balance.cast_signed(),
        "prompt": prompt, "delay": delay, "lost": lost,
    });
    typed(VITALS, &body, fields)
}

fn claim_fields(claim: &[u8]) -> Value {
    let number = |bytes: &[u8]| bytes.iter().rfold(0, |n, it| n << 8 | u32::from(*it));
    json!({
        "day": number(&claim[..2]), "version": number(&claim[2..6]),
        "state": hex(&claim[6..38]), "signature": hex(&claim[38..]),
    })
}

fn presence(sheet: &mut Sheet, count: u8) -> Layout {
    let (pk, numbers) = (sheet.bytes(32), [sheet.array(), sheet.array()]);
    let [first, days] = numbers.map(u16::from_le_bytes);
    let (list, claims) = counted(count, || {
        let claim = sheet.bytes(102);
        (claim.clone(), claim_fields(&claim))
    });
    let fields = json!({ "pk": hex(&pk), "first": first, "days": days, "claims": claims });
    typed(PRESENCE, &cat![pk, numbers.concat(), list], fields)
}

/// An order from its `time` on.
fn unsigned_order(sheet: &mut Sheet) -> Layout {
    let (time, back, pk) = (sheet.array(), sheet.bytes(8), sheet.bytes(32));
    let (locator, located) = locator(sheet);
    let fields = json!({ "time": u32::from_le_bytes(time), "back": hex(&back), "pk": hex(&pk) });
    (cat![time, back, pk, locator], with(fields, located))
}

fn audited(sheet: &mut Sheet, passed: bool) -> Layout {
    let point = sheet.bytes(8);
    let fields = json!({ "point": hex(&point), "passed": passed });
    typed(AUDITED, &cat![point, [u8::from(passed)]], fields)
}

fn bad_frames(_: &mut Sheet, bad: &mut BadFrames) {
    let set = |len, at, value| patched(&vec![0; len], at, &[value]);
    bad.ftype = VITALS;
    bad.add("VITALS of four bytes", &[0; 4], TRUNCATED);
    bad.add("VITALS and a byte more", &[0; 6], BAD_LENGTH);
    bad.add("standing 101", &set(5, 0, 101), BAD_COUNT);
    bad.add("standing 101 on probation", &set(5, 0, 229), BAD_COUNT);
    bad.add("balance 101", &set(5, 1, 101), BAD_COUNT);
    bad.add("balance -101", &set(5, 1, 155), BAD_COUNT);
    bad.add("balance -128", &set(5, 1, 128), BAD_COUNT);
    bad.add("prompt 17", &set(5, 2, 17), BAD_COUNT);
    bad.add("prompt 254", &set(5, 2, 254), BAD_COUNT);
    bad.add("lost 17", &set(5, 4, 17), BAD_COUNT);
    bad.flagged("standing 101, cut", "Order", &[101], BAD_COUNT);

    bad.ftype = PRESENCE_ASK;
    bad.add("PRESENCE? cut in its key", &[7; 31], TRUNCATED);
    bad.add("PRESENCE? and a byte more", &[7; 33], BAD_LENGTH);

    bad.ftype = PRESENCE;
    bad.add("PRESENCE! without its count", &[0; 36], TRUNCATED);
    bad.add("PRESENCE! cut in a claim", &set(138, 36, 1), TRUNCATED);
    bad.add("PRESENCE! and a byte more", &set(140, 36, 1), BAD_LENGTH);
    bad.add("PRESENCE! of 4", &set(445, 36, 4), BAD_COUNT);
    bad.flagged("PRESENCE! of 4, cut", "Order", &set(37, 36, 4), BAD_COUNT);

    bad.ftype = AUDIT;
    bad.add("AUDIT of nothing", &[], TRUNCATED);
    bad.add("AUDIT cut in its locator", &[0; 147], TRUNCATED);
    bad.add("AUDIT and a byte more", &[0; 149], BAD_LENGTH);
    bad.add("AUDIT of class 5", &set(148, 140, 5), BAD_FLAGS);

    bad.ftype = AUDITED;
    bad.add("AUDITED without its verdict", &[0; 8], TRUNCATED);
    bad.add("AUDITED and a byte more", &[0; 10], BAD_LENGTH);
    bad.add("AUDITED with verdict 2", &set(9, 8, 2), BAD_COUNT);
}

/// The neutral element as a key, and a signature that fits it for any message.
fn weak() -> [Vec<u8>; 2] {
    [cat![[1], [0; 31]], cat![[1], [0; 63]]]
}

fn forged(sheet: &mut Sheet, comment: &str, ask: Value, is: Value) -> Result<()> {
    sheet.add(comment, &["Forged"], Invalid, ask, &[json!({ "is": is })])
}

fn claims(sheet: &mut Sheet) -> Result<()> {
    sheet.group("signClaim");
    sheet.at("presence.md#frames", &["PRS-3"]);
    let owner = sheet.peer()?;
    for (day, version, state) in [(TODAY, 0, 0), (TODAY, 258, 7), (u16::MAX, u32::MAX, 255)] {
        let is = json!({ "signature": hex(&owner.claim(day, version, state)?[38..]) });
        let state = hex(&[state; 32]);
        let ask = json!({ "seed": owner.seed, "day": day, "version": version, "state": state });
        sheet.valid(&format!("version {version}"), PLAIN, ask, is)?;
    }
    sheet.group("claim");
    let good = cat![owner.key()?, owner.claim(TODAY, 3, 7)?];
    let ask = |it: &[u8]| with(claim_fields(&it[32..]), json!({ "pk": hex(&it[..32]) }));
    sheet.valid("a claim", PLAIN, ask(&good), json!({ "valid": true }))?;
    let [key, signature] = weak();
    for (comment, bytes) in [
        ("another owner", patched(&good, 0, &sheet.peer()?.key()?)),
        ("another day", flipped(&good, 32, 1)),
        ("another version", flipped(&good, 37, 1)),
        ("another state", flipped(&good, 69, 1)),
        ("another signature", flipped(&good, 102, 1)),
        ("a weak key", cat![key, good[32..70], signature]),
    ] {
        forged(sheet, comment, ask(&bytes), json!({ "valid": false }))?;
    }
    Ok(())
}

fn orders(sheet: &mut Sheet) -> Result<()> {
    sheet.group("signOrder");
    sheet.at("audits.md#frames", &["AUD-7"]);
    let (observer, (rest, fields)) = (sheet.peer()?, unsigned_order(sheet));
    let good = observer.order(&rest)?;
    let ask = json!({ "seed": observer.seed, "fields": fields });
    sheet.valid("an order", PLAIN, ask, of(&good))?;
    sheet.group("order");
    let point = |order: &[u8]| hex(&Tom1::sha256(&[&order[..64]])[..8]);
    let is = |order: &[u8]| json!({ "point": point(order), "valid": order == good });
    sheet.valid("an order and its point", PLAIN, of(&good), is(&good))?;
    let [key, signature] = weak();
    for (comment, bytes) in [
        ("a changed signature", flipped(&good, 32, 1)),
        (
            "another observer",
            patched(&good, 64, &sheet.peer()?.key()?),
        ),
        ("another time", flipped(&good, 96, 1)),
        ("another way back", flipped(&good, 107, 1)),
        ("another member", flipped(&good, 108, 1)),
        ("another locator", flipped(&good, 146, 1)),
        ("a weak observer", cat![signature, key, rest]),
    ] {
        forged(sheet, comment, of(&bytes), is(&bytes))?;
    }
    Ok(())
}
