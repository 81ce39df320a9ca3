//! Packets on byte streams. The known answers are the standard COBS examples. The other packets are
//! encoded here, following Cheshire and Baker.

use anyhow::Result;
use serde_json::{Value, json};

use super::sheet::Sheet;
use crate::craft::*;

/// The standard examples: a packet and its frame.
fn known() -> Vec<(Vec<u8>, Vec<u8>)> {
    let long = |from: u8, to: u8| Vec::from_iter(from..=to);
    vec![
        (vec![0], vec![1, 1]),
        (vec![0, 0], vec![1, 1, 1]),
        (vec![0, 0x11, 0], vec![1, 2, 0x11, 1]),
        (vec![0x11, 0x22, 0, 0x33], vec![3, 0x11, 0x22, 2, 0x33]),
        (
            vec![0x11, 0x22, 0x33, 0x44],
            vec![5, 0x11, 0x22, 0x33, 0x44],
        ),
        (vec![0x11, 0, 0, 0], vec![2, 0x11, 1, 1, 1]),
        (long(1, 254), cat![[255], long(1, 254)]),
        (cat![[0], long(1, 254)], cat![[1, 255], long(1, 254)]),
        (long(1, 255), cat![[255], long(1, 254), [2, 255]]),
        (cat![long(2, 255), [0]], cat![[255], long(2, 255), [1, 1]]),
        (
            cat![long(3, 255), [0, 1]],
            cat![[254], long(3, 255), [2, 1]],
        ),
    ]
}

/// COBS: each run of non-zero bytes follows its length plus one. A run of 254 implies no zero.
fn stuffed(packet: &[u8]) -> Vec<u8> {
    let mut frame = Vec::new();
    let mut run = Vec::new();
    let mut owed = true;
    let mut end = |run: &mut Vec<u8>| {
        frame.push(run.len() as u8 + 1);
        frame.append(run);
    };
    for byte in packet {
        if *byte == 0 {
            end(&mut run);
            owed = true;
        } else {
            run.push(*byte);
            owed = run.len() < 254;
            if !owed {
                end(&mut run);
            }
        }
    }
    if owed {
        end(&mut run);
    }
    frame
}

fn said(packets: &[impl AsRef<[u8]>]) -> Value {
    let packets: Value = packets.iter().map(|it| hex(it.as_ref())).collect();
    json!({ "packets": packets })
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("stream");
    sheet.at("link-noise.md#on-a-medium", &["NLK-25"]);
    for (number, (packet, frame)) in (1..).zip(known()) {
        let (ask, is) = (of(&cat![frame, [0]]), said(&[packet]));
        sheet.valid(&format!("known answer {number}"), "KnownAnswer", ask, is)?;
    }
    for number in 1..=8 {
        let packets = [drawn(sheet), drawn(sheet), drawn(sheet)];
        let frames = packets.each_ref().map(|it| cat![stuffed(it), [0]]);
        let (ask, is) = (of(&frames.concat()), said(&packets));
        sheet.valid(&format!("three packets, {number}"), "Drawn", ask, is)?;
    }
    odd_streams(sheet)?;
    sheet.group("encode");
    for (number, (packet, frame)) in (1..).zip(known()) {
        let ask = json!({ "as": "stream", "fields": said(&[packet]) });
        let is = of(&cat![frame, [0]]);
        sheet.valid(&format!("known answer {number}"), "KnownAnswer", ask, is)?;
    }
    Ok(())
}

/// A packet in which zeros are frequent, or rare.
fn drawn(sheet: &mut Sheet) -> Vec<u8> {
    let len = 1 + sheet.below(600) as usize;
    let often = sheet.below(2) == 0;
    let mut packet = sheet.bytes(len);
    for byte in &mut packet {
        if often && *byte < 40 {
            *byte = 0;
        }
    }
    packet
}

/// The decoder skips an empty or broken frame and reads the next one.
fn odd_streams(sheet: &mut Sheet) -> Result<()> {
    let mut case = |comment: &str, flag: &str, bytes: &[u8], packets: &[&[u8]]| {
        sheet.valid(comment, flag, of(bytes), said(packets))
    };
    case("nothing at all", "Empty", &[], &[])?;
    case("zero bytes alone", "Empty", &[0, 0, 0], &[])?;
    let comment = "a zero byte between two packets";
    case(comment, "Empty", &[2, 7, 0, 0, 2, 8, 0], &[&[7], &[8]])?;
    let bytes = [1, 0, 2, 7, 0];
    case("the frame of an empty packet", "Empty", &bytes, &[&[7]])?;
    case("no zero byte yet", "Unfinished", &[2, 7], &[])?;
    let comment = "one packet, and the beginning of another";
    case(comment, "Unfinished", &[2, 7, 0, 3, 8], &[&[7]])?;
    let comment = "a count of three bytes and one is there";
    case(comment, "Lost", &[4, 7, 0, 2, 8, 0], &[&[8]])?;
    let comment = "a count that is lost in the middle";
    case(comment, "Lost", &[2, 7, 9, 8, 0, 2, 8, 0], &[&[8]])
}
