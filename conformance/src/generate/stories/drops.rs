//! Inputs that a new node drops: malformed, expired or unrequested ones.

use anyhow::Result;

use super::SOON;
use crate::craft::*;
use crate::generate::sheet::Sheet;
use crate::profile::Profile::Leaf;

pub(in crate::generate) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.node("drops", Leaf);
    bad_lengths(sheet)?;
    bad_values(sheet)?;
    lifetimes(sheet)?;
    super::decryption::cases(sheet)?;
    answers(sheet)?;
    links(sheet)?;
    super::relays::not_forwarded(sheet)?;
    super::replies::cases(sheet)
}

/// Returns a function that adds a malformed datagram: comment, rule, bytes and drop.
fn malformed(sheet: &mut Sheet) -> impl FnMut(&str, &str, Vec<u8>, u8) -> Result<()> {
    |comment, rule, bytes, drop| {
        sheet.at("drops.md#form", &[rule, "DRP-1"]);
        sheet.begin(Leaf)?;
        sheet.datagram(&bytes);
        sheet.ends_dropped(comment, "Form", drop)
    }
}

fn an_ack(count: u8, len: usize) -> Vec<u8> {
    answer(ACK, SOON, &cat![[count], vec![7; len]])
}

fn bad_lengths(sheet: &mut Sheet) -> Result<()> {
    let mut case = malformed(sheet);
    case("a frame's head cut", "LNK-4", vec![PING, 1], TRUNCATED)?;
    let bytes = framed(&[0x11, 0, 8, 0, 0]);
    case("an envelope of 5 bytes", "ENV-9", bytes, TRUNCATED)?;
    let bytes = framed(&answer(RESP, SOON, &[1; 64]));
    case("a RESP a byte short", "ENV-13", bytes, TRUNCATED)?;
    let comment = "a frame longer than its datagram";
    case(comment, "LNK-4", vec![PING, 9, 0, 1], BAD_LENGTH)?;
    let bytes = framed(&an_ack(1, 25));
    case("an ACK with a byte behind it", "ENV-15", bytes, BAD_LENGTH)?;
    let bytes = framed(&cat![nack(SOON, &[9; 8], 1), [0]]);
    case("a NACK with a byte behind it", "ENV-17", bytes, BAD_LENGTH)
}

fn bad_values(sheet: &mut Sheet) -> Result<()> {
    let mut case = malformed(sheet);
    let seal = |flags, hop, dst| framed(&cat![header(SEAL, flags, hop, SOON, &[dst; 8]), [0; 120]]);
    let data = |hop, dst| framed(&cat![header(DATA, 0, hop, SOON, &[dst; 8]), [3; 60]]);
    let with_vt = |vt| patched(&seal(0, 8, 5), 5, &[vt]);
    for (ftype, body) in [(9, &[][..]), (11, &[1, 2]), (200, &[0; 30])] {
        let comment = format!("frame type {ftype}");
        case(&comment, "LNK-5", frame(ftype, body), UNKNOWN_FRAME)?;
    }
    let padded = [1, 3, 0x82, 0x80, 0x84, 0, 0, 0];
    for (comment, bytes) in [
        ("a PING whose nonce is too long", frame(PING, &[0x87, 0, 0])),
        ("a PING that is half an answer", frame(PING, &[7, 2])),
        ("a HELLO whose max_frame is too long", frame(HELLO, &padded)),
    ] {
        case(comment, "LNK-7", bytes, NOT_CANONICAL)?;
    }
    for version in [0, 2, 15] {
        let comment = format!("an envelope of version {version}");
        case(&comment, "ENV-1", with_vt(version << 4 | SEAL), BAD_VERSION)?;
    }
    case("a reserved flag", "ENV-2", seal(0x01, 8, 5), BAD_FLAGS)?;
    let bytes = seal(0x80, 8, 5);
    case("another reserved flag", "ENV-2", bytes, BAD_FLAGS)?;
    let bytes = framed(&flipped(&an_ack(1, 24), 1, P));
    case("an ACK with a flag", "ENV-2", bytes, BAD_FLAGS)?;
    for kind in [0, 6, 15] {
        let bytes = with_vt(0x10 | kind);
        case(&format!("kind {kind}"), "ENV-1", bytes, BAD_KIND)?;
    }
    case("an ACK of none", "ENV-15", framed(&an_ack(0, 0)), BAD_COUNT)?;
    let bytes = framed(&an_ack(50, 1_200));
    case("an ACK of fifty", "ENV-15", bytes, BAD_COUNT)?;
    case("a TAKEN of none", "LNK-22", frame(TAKEN, &[0]), BAD_COUNT)?;
    case("nine hops left in a SEAL", "ENV-4", seal(0, 9, 5), BAD_HOP)?;
    case("fifteen hops left in a DATA", "ENV-4", data(15, 5), BAD_HOP)?;
    let bytes = frame(REACH_ASK, &cat![[6; 8], [1, 3]]);
    case("a REACH? of ttl 3", "LNK-23", bytes, BAD_HOP)?;
    case("a SEAL to nobody", "ENV-5", seal(0, 8, 0), BAD_DST)?;
    case("a DATA to nobody", "ENV-5", data(8, 0), BAD_DST)?;
    let bytes = framed(&flipped(&nack(SOON, &[9; 8], 1), 9, 1));
    case("a NACK to somebody", "ENV-5", bytes, BAD_DST)?;
    for code in [0, 5, 255] {
        let bytes = framed(&nack(SOON, &[9; 8], code));
        case(&format!("a NACK of code {code}"), "ENV-17", bytes, BAD_NACK)?;
    }
    Ok(())
}

fn lifetimes(sheet: &mut Sheet) -> Result<()> {
    let (first, last) = (UNIX - 300, UNIX + 86_400 + 300);
    let past = [
        ("a second after its end and the skew", first - 1),
        ("an hour after its end", UNIX - 3_600),
        ("of the year 1970", 1),
    ];
    let ahead = [
        ("a second too far in the future", last + 1),
        ("a day too far in the future", last + 86_400),
        ("as far in the future as can be", u32::MAX),
    ];
    for (rule, drop, cases) in [("ENV-24", EXPIRED, past), ("ENV-23", EXPIRY_TOO_FAR, ahead)] {
        sheet.at("envelope.md#life", &[rule]);
        for (comment, expiry) in cases {
            sheet.begin(Leaf)?;
            sheet.message(&[0x81, 1, 2, 3], expiry)?;
            sheet.ends_dropped(comment, "Life", drop)?;
        }
    }
    Ok(())
}

fn answers(sheet: &mut Sheet) -> Result<()> {
    for number in 1..=3 {
        let resp = answer(RESP, SOON, &sheet.bytes(65));
        let ack = ack(SOON, &sheet.bytes(8), &sheet.bytes(16));
        let nack = nack(SOON, &sheet.bytes(8), number);
        let passed = frame(PASSED, &sheet.bytes(8));
        let reach = frame(REACH_ANSWER, &cat![sheet.bytes(8), [number, 1]]);
        for (what, rule, bytes, drop) in [
            ("a RESP", "SES-15", framed(&resp), RESP_UNKNOWN),
            ("an ACK", "ENV-21", framed(&ack), ACK_UNKNOWN),
            ("a NACK", "RTE-37", framed(&nack), NACK_UNKNOWN),
            ("a PASSED", "LNK-21", passed, RECEIPT_UNKNOWN),
            ("a REACH!", "LNK-25", reach, REACH_UNKNOWN),
        ] {
            sheet.at("drops.md#answers", &[rule]);
            sheet.begin(Leaf)?;
            sheet.datagram(&bytes);
            sheet.ends_dropped(&format!("{what} to nothing, {number}"), "Answer", drop)?;
        }
    }
    Ok(())
}

fn links(sheet: &mut Sheet) -> Result<()> {
    sheet.at("conformance.md#step", &["DRV-23"]);
    for (what, link, bytes) in [
        ("a datagram", 9, ping(7)),
        ("another datagram", 0, ping(7)),
        ("a datagram of no frames", 77, Vec::new()),
    ] {
        sheet.begin(Leaf)?;
        sheet.then(input::datagram(link, &bytes));
        let comment = format!("{what} of a link that is not up");
        sheet.ends_dropped(&comment, "Link", UNKNOWN_LINK)?;
    }
    Ok(())
}
