//! The radio mesh: its times, its packets and its parts.

mod gateways;
mod play;
pub(super) mod sleep;
pub(super) mod sleeper;
mod ways;

use anyhow::Result;
use serde_json::json;
use tom_core::crypto::{Suite, Tom1};

use super::sheet::{PLAIN, Sheet};
use crate::craft::*;
use play::*;

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    let mesh = Play::new(sheet.peer()?);
    times(sheet, &mesh)?;
    sheet.group("mesh");
    bad_packets(sheet, &mesh)?;
    bad_records(sheet, &mesh)?;
    forms(sheet, &mesh)?;
    bad_parts(sheet, &mesh)?;
    parts(sheet, &mesh)?;
    ways::cases(sheet, &mesh)?;
    gateways::cases(sheet, &mesh)
}

fn times(sheet: &mut Sheet, mesh: &Play) -> Result<()> {
    sheet.group("airtime");
    sheet.at("radio.md#time", &["RAD-2"]);
    for (sf, bandwidth, coding, preamble, len, ms) in [
        (7, 125_000, 5, 8, 0, 26),
        (7, 125_000, 5, 8, 25, 62),
        (7, 125_000, 5, 8, 221, 349),
        (7, 125_000, 5, 8, 222, 354),
        (9, 125_000, 5, 8, 221, 1_107),
        (11, 125_000, 5, 8, 25, 824),
        (11, 250_000, 5, 8, 25, 371),
        (12, 125_000, 5, 8, 54, 2_466),
        (8, 500_000, 8, 16, 100, 121),
    ] {
        let medium =
            json!({ "sf": sf, "bandwidth": bandwidth, "coding": coding, "preamble": preamble });
        let comment = format!("{len} bytes at SF{sf} and {bandwidth} Hz");
        sheet.valid(
            &comment,
            PLAIN,
            json!({ "medium": medium, "len": len }),
            json!({ "ms": ms }),
        )?;
    }
    sheet.group("channel");
    sheet.at("radio.md#the-nodes-side", &["RAD-9", "RAD-34"]);
    let pk = hex(&Tom1::sha256(&[b"tom-channel\x01"]));
    let ask =
        |medium, packet: u8| json!({ "seed": mesh.me.seed, "medium": medium, "packet": packet });
    for (comment, medium, packet, round_trip) in [
        ("SF7", json!({ "sf": 7 }), 222, 5_388),
        ("SF12", json!({ "sf": 12 }), 55, 30_792),
        ("a line", json!({ "bytesPerSecond": 100 }), 100, 13_200),
    ] {
        let node = json!([
            { "is": "up", "guest": null, "pk": pk },
            { "is": "speed", "guest": null, "roundTrip": round_trip },
            { "is": "hello", "guest": null, "profile": 2 },
        ]);
        sheet.valid(comment, PLAIN, ask(medium, packet), json!({ "node": node }))?;
    }
    sheet.refused("packets of 31 bytes", "Edge", ask(json!({ "sf": 7 }), 31))
}

fn bad_packets(sheet: &mut Sheet, mesh: &Play) -> Result<()> {
    sheet.at("radio.md#packets", &["RAD-1"]);
    mesh.waits(120 * MINUTE)
        .add(sheet, "an idle mesh is silent")?;
    sheet.at("radio.md#packets", &["RAD-5"]);
    let good = packet(A, mesh.name, &[&data(&mesh.me.handle, 17)?]);
    for (comment, bytes, drop) in [
        ("no bytes", vec![], TRUNCATED),
        ("four bytes", good[..4].to_vec(), TRUNCATED),
        ("another magic", flipped(&good, 0, 1), BAD_VERSION),
        ("from all", patched(&good, 1, &ALL), BAD_DST),
        (
            "an empty record after a good one",
            cat![good, [0]],
            BAD_LENGTH,
        ),
        (
            "a cut record after a good one",
            cat![good, [3, 0x0A, 1]],
            BAD_LENGTH,
        ),
    ] {
        let step = mesh.step(json!({ "packet": hex(&bytes) }));
        step.drops(drop).add(sheet, comment)?;
    }
    mesh.hears(A, mesh.name, &[]).add(sheet, "no records")
}

fn bad_records(sheet: &mut Sheet, mesh: &Play) -> Result<()> {
    sheet.at("radio.md#packets", &["RAD-5", "RAD-6", "RAD-7", "RAD-8"]);
    let good = data(&mesh.me.handle, 17)?;
    for (comment, bad, drop) in [
        ("an unknown tag", vec![0x77, 1], UNKNOWN_FRAME),
        ("a GOT without an id", vec![0x0A], BAD_LENGTH),
        ("a GOT with an odd byte", vec![0x0A, 1, 2, 3], BAD_LENGTH),
        ("a MISSING without an id", vec![0x0B, 1], TRUNCATED),
        (
            "a MISSING with 17 bytes of bits",
            vec![0x0B; 20],
            BAD_LENGTH,
        ),
        ("an ACK without its name", vec![0x14, 1], TRUNCATED),
        ("a short ACK", vec![0x14; 18], BAD_LENGTH),
        ("a long ACK", vec![0x24; 20], BAD_LENGTH),
        ("a short RESP", vec![0x12; 59], BAD_LENGTH),
        ("a NACK with code 5", vec![0x15, 1, 2, 5], BAD_LENGTH),
        ("a CALL of two bytes", vec![0x41, 0], TRUNCATED),
        ("a long CALL", vec![0x41, 0, 8, 1, 2, 3, 4, 5], BAD_LENGTH),
        (
            "a CALL without its zero",
            vec![0x41, 1, 8, 1, 2, 3, 4],
            BAD_LENGTH,
        ),
        (
            "a CALL with nine hops",
            vec![0x41, 0, 9, 1, 2, 3, 4],
            BAD_HOP,
        ),
        ("a short BEACON", cat![[0x42, 0, 8], [1; 39]], BAD_LENGTH),
        ("a long JOIN", cat![[0x43, 0, 8], [1; 53]], BAD_LENGTH),
        ("a cut DATA", good[..45].to_vec(), TRUNCATED),
        (
            "a DATA with a reserved flag",
            flipped(&good, 1, 1),
            BAD_FLAGS,
        ),
        ("a DATA with nine hops", hop(&good, 9), BAD_HOP),
        (
            "a short DATA of six bytes",
            short(&good)[..6].to_vec(),
            TRUNCATED,
        ),
        (
            "a next DATA that is the first",
            cat![[0x33, 0], good[21..]],
            TRUNCATED,
        ),
    ] {
        let step = mesh.hears(A, mesh.name, &[&bad, &good]).drops(drop);
        step.gives(&good).confirms(&good).add(sheet, comment)?;
    }
    Ok(())
}

fn forms(sheet: &mut Sheet, mesh: &Play) -> Result<()> {
    sheet.at(
        "radio.md#packets",
        &["RAD-3", "RAD-4", "RAD-6", "RAD-7", "RAD-31"],
    );
    let (mine, to) = (data(&mesh.me.handle, 17)?, mesh.name);
    let seal = cat![header(SEAL, 0, 3, EXPIRY, &mesh.me.handle), [0; 99]];
    for (comment, whole) in [("a short DATA", &mine), ("a short SEAL", &seal)] {
        mesh.gets(A, &short(whole))
            .gives(whole)
            .confirms(whole)
            .add(sheet, comment)?;
    }
    let flood = mesh.hears(A, ALL, &[&short(&mine)]);
    flood.drops(TRUNCATED).add(sheet, "a short DATA for all")?;
    mesh.hears(A, ALL, &[&mine])
        .gives(&mine)
        .add(sheet, "a flood gets no GOT")?;
    let other = mesh.hears(A, B, &[&mine, &short(&mine), &[0x41]]);
    other.add(sheet, "routed items in a packet for another node")?;
    sheet.at("radio.md#packets", &["RAD-8"]);
    let follows = |first: &[u8], expiry: u32, n16: u16| {
        patched(
            &patched(first, 3, &expiry.to_le_bytes()),
            19,
            &n16.to_le_bytes(),
        )
    };
    let next = |later: u8| cat![[0x33, later], mine[21..]];
    let (second, third) = (
        follows(&mine, EXPIRY + 5, 2),
        follows(&mine, EXPIRY + 260, 3),
    );
    let three = mesh.hears(A, to, &[&short(&mine), &next(5), &next(255)]);
    let three = three.gives(&mine).gives(&second).gives(&third);
    three
        .confirms(&mine)
        .confirms(&second)
        .confirms(&third)
        .add(sheet, "two next DATA")?;
    let last = follows(&mine, EXPIRY, u16::MAX);
    let wrapped = mesh.hears(A, ALL, &[&last, &next(0)]).gives(&last);
    wrapped
        .gives(&follows(&mine, EXPIRY, 0))
        .add(sheet, "the counter wraps")?;
    let apart = mesh.hears(A, ALL, &[&mine, &got(&seal), &next(0)]);
    apart
        .gives(&mine)
        .drops(TRUNCATED)
        .add(sheet, "a next DATA after a GOT")
}

/// The three FRAGs of an item.
fn frags(item: &[u8]) -> [Vec<u8>; 3] {
    let parts = Vec::from_iter(item.chunks(item.len().div_ceil(3)));
    let head = cat![[0x09], id(item), (item.len() as u16).to_le_bytes()];
    [0, 1, 2].map(|index| cat![head, [index as u8, 3], parts[index]])
}

fn bad_parts(sheet: &mut Sheet, mesh: &Play) -> Result<()> {
    sheet.at("radio.md#parts", &["RAD-16"]);
    let [first, second, third] = frags(&data(&mesh.me.handle, 500)?);
    for (comment, bad, drop) in [
        ("a FRAG of six bytes", first[..6].to_vec(), TRUNCATED),
        ("part 3 of 3", patched(&first, 5, &[3]), BAD_COUNT),
        ("no parts", patched(&first, 6, &[0]), BAD_COUNT),
        ("129 parts", patched(&first, 6, &[129]), BAD_COUNT),
        ("an empty part", first[..7].to_vec(), BAD_LENGTH),
        ("a short part", first[..100].to_vec(), BAD_LENGTH),
        ("a long last part", cat![third, [0]], BAD_LENGTH),
    ] {
        mesh.gets(A, &bad).drops(drop).add(sheet, comment)?;
    }
    let two = mesh.gets(A, &first).ms(0).gets(A, &second).ms(0);
    let changed = two.gets(A, &flipped(&third, 9, 1));
    changed
        .drops(BAD_LENGTH)
        .add(sheet, "parts that do not give their id")
}

fn parts(sheet: &mut Sheet, mesh: &Play) -> Result<()> {
    sheet.at("radio.md#parts", &["RAD-16", "RAD-17"]);
    let mine = data(&mesh.me.handle, 500)?;
    let [first, second, third] = frags(&mine);
    let missing = |item: &[u8], bits: u8| cat![[0x0B], id(item), [bits]];
    let gap = mesh
        .gets(A, &first)
        .ms(0)
        .gets(A, &third)
        .says(A, &missing(&mine, 2), 1);
    let whole = gap.ms(100).gets(B, &second).gives(&mine).confirms(&mine);
    whole
        .gets(A, &third)
        .confirms(&mine)
        .add(sheet, "a lost part comes from another node")?;
    let silent = mesh.gets(A, &first).ms(800).waits(MINUTE);
    silent
        .says(A, &missing(&mine, 6), 1)
        .add(sheet, "silence after the first part")?;
    let flooded = mesh
        .hears(A, ALL, &[&second])
        .says(A, &missing(&mine, 5), 3);
    flooded.add(sheet, "one part of a flood")?;
    mesh.hears(A, B, &[&third])
        .add(sheet, "a part for another node")?;
    sheet.at("radio.md#parts", &["RAD-15", "RAD-18"]);
    let long = data(&FAR, 500)?;
    let [first, second, third] = frags(&long);
    let sent = mesh.knows_the_way()?.sends(&long);
    let sent = sent
        .says(B, &first, 1)
        .says(B, &second, 1)
        .says(B, &third, 1)
        .at_once();
    let asked = sent
        .gets(A, &missing(&long, 1))
        .ms(200)
        .gets(B, &missing(&long, 2));
    let again = asked
        .says(B, &second, 1)
        .at_once()
        .waits(MINUTE)
        .says(B, &third, 1);
    again
        .at_once()
        .add(sheet, "only the next hop gets a part again")
}
