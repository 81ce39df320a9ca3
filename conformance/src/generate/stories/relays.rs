//! What a relay drops: copies that it cannot forward, and answers that it must not pass back.

use anyhow::Result;
use serde_json::{Value, json};

use super::SOON;
use crate::craft::*;
use crate::generate::sheet::Sheet;
use crate::profile::Profile::{Full, Relay};

/// A DATA for a random handle.
fn foreign(sheet: &mut Sheet) -> Vec<u8> {
    let head = header(DATA, 0x20, 5, SOON, &sheet.bytes(8));
    cat![head, sheet.bytes(60)]
}

/// `count` different DATA for `dst` arrive over a link. Returns the last one.
fn copies(sheet: &mut Sheet, link: u32, dst: &[u8], count: u32) -> Vec<u8> {
    let mut copy = Vec::new();
    for _ in 0..count {
        copy = patched(&foreign(sheet), 7, dst);
        sheet.then(input::datagram(link, &framed(&copy)));
    }
    copy
}

/// Starts a story of a relay with three neighbours. Returns the handle of the one on link 2.
pub(super) fn three_links(sheet: &mut Sheet, limits: Value) -> Result<Vec<u8>> {
    sheet.begin_small(Relay, limits)?;
    let far = sheet.join(2, MAX_FRAME)?;
    sheet.join(3, MAX_FRAME)?;
    Ok(far.handle)
}

pub(super) fn not_forwarded(sheet: &mut Sheet) -> Result<()> {
    sheet.node("forwarding drops", Relay);
    sheet.at("routing.md#forwarding", &["RTE-5"]);
    for number in 1..=3 {
        sheet.begin(Relay)?;
        let no_hops = patched(&sheet.seal(&[0x81, number])?, 2, &[0]);
        sheet.arrives(&patched(&no_hops, 7, &[0x55; 8]));
        let comment = format!("an envelope for somebody else with no hop left, {number}");
        sheet.ends_dropped(&comment, "Way", NO_HOPS)?;
    }
    for number in 1..=3 {
        sheet.at("drops.md#answers", &["RTE-11"]);
        sheet.begin(Relay)?;
        let stray = ack(SOON, &sheet.bytes(8), &sheet.bytes(16));
        sheet.arrives(&stray);
        let comment = format!("an ACK for what was never handed on, {number}");
        sheet.ends_dropped(&comment, "Answer", ACK_UNKNOWN)?;

        sheet.at("routing.md#forwarding", &["RTE-6"]);
        sheet.begin(Relay)?;
        let copy = foreign(sheet);
        sheet.arrives(&copy);
        let comment = format!("an envelope for somebody else, and no other link, {number}");
        sheet.ends_dropped(&comment, "Way", NO_ROUTE)?;

        sheet.at("routing.md#forwarding", &["RTE-4"]);
        sheet.begin(Relay)?;
        // The recipient is a neighbour, so the relay sends no probe.
        let other = sheet.peer()?;
        sheet.then(input::up(2, &other.pk, MAX_FRAME, false));
        let copy = copies(sheet, 1, &other.handle, 1);
        sheet.arrives(&copy);
        let comment = format!("a copy for the second time, {number}");
        sheet.ends_dropped(&comment, "Twice", DUPLICATE)?;
    }
    Ok(())
}

pub(super) fn shortage(sheet: &mut Sheet) -> Result<()> {
    sheet.node("full queues", Relay);
    full_queue(sheet, 4)?;
    full_queue(sheet, 8)?;
    sheet.at("routing.md#forwarding", &["RTE-6", "DLV-22"]);
    for (number, pause) in [(1, 2_000), (2, 2_500), (3, 60_000)] {
        let far = three_links(sheet, json!({ "forwards": 8 }))?;
        sheet.then(input::link(2, "blocked"));
        copies(sheet, 1, &far, 1);
        sheet.tick_after(pause);
        let comment = format!("a tick after a link took no copy for two seconds, {number}");
        sheet.ends_used(&comment, "Full", &[FORWARD_FULL])?;
    }
    return_routes(sheet)?;
    sheet.at("envelope.md#header", &["ENV-8"]);
    for (number, longer) in [(1, 1), (2, 300), (3, 20_000)] {
        sheet.begin(Full)?;
        let far = sheet.join(2, 1_255)?;
        let mut copy = patched(&foreign(sheet), 7, &far.handle);
        copy.resize(1_250 + longer, 0x33);
        sheet.arrives(&copy);
        let comment = format!("a copy longer than the next link carries, {number}");
        sheet.ends_dropped(&comment, "TooLong", TOO_BIG)?;
    }
    Ok(())
}

fn full_queue(sheet: &mut Sheet, room: u32) -> Result<()> {
    sheet.at("memory.md#memory", &["MEM-3"]);
    let far = three_links(sheet, json!({ "forwards": room }))?;
    sheet.then(input::link(2, "blocked"));
    copies(sheet, 1, &far, room / 4 + 1);
    let comment = format!("over a quarter of {room} copies for a link that takes nothing");
    sheet.ends_dropped(&comment, "Full", FORWARD_FULL)?;

    // All copies wait for the answer to one probe.
    three_links(sheet, json!({ "forwards": room }))?;
    let nobody = sheet.bytes(8);
    copies(sheet, 1, &nobody, room / 4 * 3 + 1);
    let comment = format!("over three quarters of {room} copies from one link");
    sheet.ends_dropped(&comment, "Full", FORWARD_FULL)?;

    sheet.at("memory.md#tables", &["MEM-1"]);
    three_links(sheet, json!({ "forwards": room }))?;
    copies(sheet, 1, &nobody, room / 4 * 3);
    copies(sheet, 2, &nobody, room / 4);
    copies(sheet, 3, &nobody, 1);
    let comment = format!("over {room} copies from three links");
    sheet.ends_dropped(&comment, "Full", FORWARD_FULL)
}

fn return_routes(sheet: &mut Sheet) -> Result<()> {
    sheet.at("routing.md#return-routes", &["RTE-10"]);
    for (number, link) in [(1, 1), (2, 3), (3, 3)] {
        let far = three_links(sheet, json!({}))?;
        let copy = copies(sheet, 1, &far, 1);
        if number == 3 {
            // The second attempt also leaves over link 2, which leads to the recipient.
            sheet.arrives(&attempt(&copy, 1));
        }
        let resp = answer(RESP, SOON, &cat![reference_of(&copy)?, sheet.bytes(4 + 53)]);
        sheet.then(input::datagram(link, &framed(&resp)));
        let comment = format!("a RESP over link {link}, the copy having left over 2, {number}");
        sheet.ends_dropped(&comment, "WrongLink", WRONG_LINK)?;
    }
    sheet.at("routing.md#return-routes", &["RTE-10", "RTE-35"]);
    for code in [1, 3, 4] {
        let far = three_links(sheet, json!({}))?;
        let copy = copies(sheet, 1, &far, 1);
        let nack = framed(&nack(SOON, &reference_of(&copy)?, code));
        sheet.then(input::datagram(2, &nack));
        sheet.then(input::datagram(2, &nack));
        let comment = format!("a second NACK of code {code} for one copy");
        sheet.ends_dropped(&comment, "TooSoon", NACK_LIMITED)?;
    }
    Ok(())
}
