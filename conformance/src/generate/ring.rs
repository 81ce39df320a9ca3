//! The ring: frames, positions and the field ROUTES.

use anyhow::Result;
use serde_json::json;
use tom_core::crypto::{Suite, Tom1};

use super::content::candidates;
use super::frames::{BadFrames, Family, Layout, counted, typed};
use super::open::Draft;
use super::sheet::{PLAIN, Sheet};
use crate::craft::*;

const FRAMES: Family = Family {
    types: LINKS..=MEMBERS,
    draw: made,
};

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("openDatagram");
    sheet.at("ring.md#frames", &["RNG-2"]);
    FRAMES.decoded(sheet)?;
    for (comment, frame) in [
        ("LINKS without flags or slots", links(sheet, 0, 0)),
        ("LINKS of a member", links(sheet, 1, 1)),
        ("LINKS with keep", links(sheet, 2, 1)),
        ("LINKS with all flags and slots", links(sheet, 7, 112)),
        ("ROUTE with 16 hops", wrapped(sheet, ROUTE, 16, &ping(7))),
        ("REPLY with no hops", wrapped(sheet, REPLY, 0, &ping(7))),
        (
            "ROUTE of an unknown frame",
            wrapped(sheet, ROUTE, 1, &[200, 0, 0]),
        ),
        (
            "ROUTE of a bad FIND",
            wrapped(sheet, ROUTE, 1, &[FIND, 0, 0]),
        ),
        ("MEMBERS of none", members(sheet, 0)),
        ("MEMBERS of 8", members(sheet, 8)),
    ] {
        sheet.good_frame(comment, "Edge", frame)?;
    }
    sheet.bad_frames(bad_links)?;
    sheet.bad_frames(bad_requests)?;
    positions(sheet)?;
    routes(sheet)
}

/// Draws a frame of this type.
fn made(sheet: &mut Sheet, ftype: u8) -> Layout {
    let small = sheet.below(8) as u8;
    match ftype {
        LINKS => links(sheet, small, 3),
        ROUTE => wrapped(sheet, ftype, small, &frame(FIND, &[small; 12])),
        REPLY => wrapped(sheet, ftype, small, &frame(STORED, &[small; 20])),
        NEAR => typed(ftype, &[], json!({})),
        _ => members(sheet, 2),
    }
}

pub(super) fn locator(sheet: &mut Sheet) -> Layout {
    let [class, count] = [5; 2].map(|bound| sheet.below(bound) as u8);
    let coordinates = [(); 3].map(|()| sheet.array());
    let [x, y, height] = coordinates.map(i16::from_le_bytes);
    let (list, all) = candidates(sheet, count);
    let fields = json!({ "class": class, "x": x, "y": y, "height": height, "candidates": all });
    (cat![[class], coordinates.concat(), list], fields)
}

fn links(sheet: &mut Sheet, flags: u8, count: u8) -> Layout {
    let (since, version) = (sheet.below(u32::MAX), sheet.below(u32::MAX));
    let (locator, located) = locator(sheet);
    let mut slot = 112;
    let (list, slots) = counted(count, || {
        slot -= 1;
        let ([link], sector, head) = (sheet.array(), sheet.bytes(4), sheet.bytes(4));
        let fields = json!({
            "slot": slot, "server": link > 127, "delay": link & 127,
            "sector": hex(&sector), "head": hex(&head),
        });
        (cat![[slot, link], sector, head], fields)
    });
    let fields = json!({
        "member": flags & 1 != 0, "keep": flags & 2 != 0, "resend": flags & 4 != 0,
        "since": since, "version": version, "slots": slots,
    });
    let head = cat![[flags], since.to_le_bytes(), version.to_le_bytes()];
    typed(LINKS, &cat![head, locator, list], with(fields, located))
}

fn wrapped(sheet: &mut Sheet, ftype: u8, hop: u8, inner: &[u8]) -> Layout {
    let (nonce, point) = (sheet.below(u32::MAX), sheet.bytes(8));
    let name = if ftype == ROUTE { "target" } else { "from" };
    let fields = json!({ "nonce": nonce, "hop": hop, name: hex(&point), "frame": hex(inner) });
    typed(
        ftype,
        &cat![nonce.to_le_bytes(), [hop], point, inner],
        fields,
    )
}

fn members(sheet: &mut Sheet, count: u8) -> Layout {
    let (list, members) = counted(count, || {
        let (pk, (locator, fields)) = (sheet.bytes(32), locator(sheet));
        (cat![pk, locator], with(json!({ "pk": hex(&pk) }), fields))
    });
    typed(MEMBERS, &list, json!({ "members": members }))
}

fn bad_links(sheet: &mut Sheet, bad: &mut BadFrames) {
    // No addresses, and one slot.
    let good = cat![[0; 17], [1], [7; 10]];
    let set = |at, value| patched(&good, at, &[value]);
    bad.ftype = LINKS;
    bad.add("LINKS of nothing", &[], TRUNCATED);
    bad.add("LINKS cut in its locator", &good[..15], TRUNCATED);
    bad.add("LINKS without its count", &good[..17], TRUNCATED);
    bad.add("LINKS cut in a slot", &good[..27], TRUNCATED);
    bad.add("LINKS and a byte more", &cat![good, [0]], BAD_LENGTH);
    bad.add("LINKS with bit 3", &set(0, 8), BAD_FLAGS);
    bad.add("LINKS with bit 7", &set(0, 128), BAD_FLAGS);
    bad.add("LINKS of class 5", &set(9, 5), BAD_FLAGS);
    bad.add("LINKS with slot 112", &set(18, 112), BAD_COUNT);
    let five = cat![good[..16], candidates(sheet, 5).0, [0]];
    bad.add("LINKS with five addresses", &five, BAD_COUNT);
    let long = cat![good[..16], [1, 4, 6, 0]];
    bad.add("LINKS with an address past its end", &long, BAD_LENGTH);
    bad.flagged("LINKS of 113, cut", "Order", &set(17, 113), BAD_COUNT);
    bad.flagged("LINKS with bit 3, cut", "Order", &[8], BAD_FLAGS);
}

fn bad_requests(_: &mut Sheet, bad: &mut BadFrames) {
    let good = cat![[7; 13], ping(7)];
    let far = patched(&good, 4, &[17]);
    bad.ftype = ROUTE;
    bad.add("ROUTE cut in its target", &good[..12], TRUNCATED);
    bad.add("ROUTE without a frame", &good[..13], TRUNCATED);
    bad.add("ROUTE cut in the inner header", &good[..15], TRUNCATED);
    bad.add("ROUTE cut in the inner body", &good[..17], BAD_LENGTH);
    bad.add("ROUTE of two frames", &cat![good, ping(8)], BAD_LENGTH);
    bad.add("ROUTE with 17 hops", &far, BAD_COUNT);
    bad.flagged("ROUTE with 17 hops, cut", "Order", &far[..5], BAD_COUNT);

    bad.ftype = REPLY;
    bad.add("REPLY without a frame", &good[..13], TRUNCATED);
    bad.add("REPLY and a byte more", &cat![good, [0]], BAD_LENGTH);
    bad.add("REPLY with 17 hops", &far, BAD_COUNT);

    bad.ftype = NEAR;
    bad.add("NEAR with a body", &[0], BAD_LENGTH);

    let good = cat![[1], [7; 32], [0; 8]];
    bad.ftype = MEMBERS;
    bad.add("MEMBERS of nothing", &[], TRUNCATED);
    bad.add("MEMBERS cut in a locator", &good[..40], TRUNCATED);
    bad.add("MEMBERS and a byte more", &cat![good, [0]], BAD_LENGTH);
    bad.add("MEMBERS of class 5", &patched(&good, 33, &[5]), BAD_FLAGS);
    bad.flagged("MEMBERS of 9, cut", "Order", &[9], BAD_COUNT);
}

/// Lists of addresses, and the block that decides.
const PUBLIC: [(&str, [u8; 6]); 17] = [
    ("198.51.100.1", [4, 198, 51, 100, 0, 0]),
    ("198.51.100.254", [4, 198, 51, 100, 0, 0]),
    ("100.63.255.255", [4, 100, 63, 255, 0, 0]),
    ("100.128.0.0", [4, 100, 128, 0, 0, 0]),
    ("169.253.0.1", [4, 169, 253, 0, 0, 0]),
    ("172.15.255.255", [4, 172, 15, 255, 0, 0]),
    ("172.32.0.0", [4, 172, 32, 0, 0, 0]),
    ("192.0.1.0", [4, 192, 0, 1, 0, 0]),
    ("223.255.255.255", [4, 223, 255, 255, 0, 0]),
    ("2000::1", [6, 0x20, 0, 0, 0, 0]),
    ("3fff::1", [6, 0x3f, 0xff, 0, 0, 0]),
    ("2001:db8:a000::1", [6, 0x20, 1, 0x0d, 0xb8, 0xa0]),
    ("2001:db8:afff::1", [6, 0x20, 1, 0x0d, 0xb8, 0xa0]),
    ("10.0.0.1 2001:db8::1", [6, 0x20, 1, 0x0d, 0xb8, 0]),
    ("2001:db8::1 192.0.2.1", [4, 192, 0, 2, 0, 0]),
    ("10.0.0.1 192.0.2.1", [4, 192, 0, 2, 0, 0]),
    ("203.0.113.1 192.0.2.1", [4, 203, 0, 113, 0, 0]),
];

/// Lists without a public address.
const PRIVATE: [&str; 6] = [
    "",
    "0.1.2.3 10.255.0.1 127.0.0.1 169.254.0.1",
    "100.64.0.0 100.127.255.255 172.16.0.0 172.31.255.255",
    "192.0.0.255 192.168.7.1 224.0.0.0 255.255.255.255",
    "::1 1fff::1 4000::1",
    "fd00::1 fe80::1",
];

fn positions(sheet: &mut Sheet) -> Result<()> {
    sheet.group("position");
    sheet.at("ring.md#members", &["RNG-3"]);
    let handle = sheet.bytes(8);
    let mut case = |handle: &[u8], ips: &str, sector: &[u8]| {
        let ask = json!({ "handle": hex(handle), "candidates": addresses(ips) });
        let is = json!({ "position": hex(&cat![sector[..4], handle[..4]]) });
        sheet.valid(&format!("{} at [{ips}]", hex(handle)), "Edge", ask, is)
    };
    for (ips, block) in PUBLIC {
        case(&handle, ips, &Tom1::sha256(&[b"tom-posn", &block]))?;
    }
    for ips in PRIVATE {
        case(&handle, ips, &handle)?;
    }
    case(&[0, 0, 0, 0, 7, 7, 7, 7], "", &[0, 0, 0, 1])
}

fn routes(sheet: &mut Sheet) -> Result<()> {
    sheet.group("beatRoutes");
    sheet.at("ring.md#the-ring", &["RNG-1"]);
    let old = Draft::new(sheet).with(2, b"Ada");
    let new = old.clone().with(5, b"");
    for (comment, draft, routes) in [
        ("ROUTES", new.clone(), true),
        ("ROUTES with a value", old.clone().with(5, &[0, 7]), true),
        ("only a later tag", old.clone().with(6, b""), false),
        ("no ROUTES", old, false),
    ] {
        let is = json!({ "routes": routes });
        sheet.valid(comment, PLAIN, of(&draft.signed()), is)?;
    }
    let twice = new.clone().with(5, b"").signed();
    sheet.dropped("ROUTES twice", "Edge", of(&twice), NOT_CANONICAL)?;
    sheet.group("signBeat");
    let fields = json!({
        "time": UNIX, "service": new.service, "serves": false, "addresses": null,
        "name": "Ada", "prekey": null, "relays": null, "routes": true,
    });
    let ask = json!({ "seed": hex(&new.seed), "fields": fields });
    sheet.valid("a name and ROUTES", PLAIN, ask, of(&new.signed()))
}
