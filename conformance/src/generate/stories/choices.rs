//! Stories in which the book leaves a choice. The first reply is the advised or usual one. A port
//! that gives the second is not strict, but it does not fail.

use anyhow::Result;
use serde_json::{Value, json};

use super::{PAD, SOON, accepted, dropped};
use crate::cases::Expected::Acceptable;
use crate::craft::*;
use crate::generate::sheet::Sheet;
use crate::profile::Profile;
use crate::profile::Profile::{Leaf, Relay};

pub(in crate::generate) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.node("choices", Leaf);
    for number in 1..=3 {
        third_envelope(sheet, number)?;
    }
    for unix in [UNIX, UNIX + 7_777_777] {
        clock_of_a_neighbour(sheet, unix)?;
    }
    gone_with_the_tick(sheet)?;
    strangers(sheet)?;
    for jobs in [200, 250, 300] {
        backpressure(sheet, jobs)?;
    }
    parked(sheet, Leaf)?;
    sheet.node("choices of relays", Relay);
    parked(sheet, Relay)?;
    held(sheet)
}

/// Two envelopes of an unconfirmed message are acknowledged. A third may be dropped.
fn third_envelope(sheet: &mut Sheet, number: u8) -> Result<()> {
    sheet.at("delivery.md#held-and-doubled", &["DLV-26"]);
    let session = sheet.begin_in_session()?;
    let first = sheet.message(&[0x81, number], SOON)?;
    let again = cat![[0xC1], first.reference, [number]];
    sheet.message(&again, SOON)?;
    if number == 3 {
        sheet.data(&session, 0, &again)?;
    } else {
        sheet.message(&again, SOON)?;
    }
    let replies = [dropped(&[RATE_LIMITED]), dropped(&[ALREADY_DELIVERED])];
    let comment = format!("a third envelope of a message that waits to be taken, {number}");
    sheet.end(&comment, "Allowed", Acceptable, &replies)
}

/// A node without wall time may learn it from a neighbour. Then it can seal.
fn clock_of_a_neighbour(sheet: &mut Sheet, unix: u32) -> Result<()> {
    sheet.at("conventions.md#time", &["CON-11", "CON-12"]);
    sheet.begin(Leaf)?;
    sheet.story.reset["unix"] = Value::Null;
    sheet.datagram(&hello(3, MAX_FRAME, Some(unix), 0));
    let send = input::send(&sheet.peer()?.pk, &[], None);
    sheet.then(with(send, json!({ "class": 1 })));
    let replies = ["accepted", "refused"].map(|verdict| json!({ "verdict": verdict }));
    let comment = format!("a message after a neighbour's HELLO said that it is {unix}");
    sheet.end(&comment, "Allowed", Acceptable, &replies)
}

/// The entries of a full table have expired, but no tick has run since.
fn gone_with_the_tick(sheet: &mut Sheet) -> Result<()> {
    sheet.at("conformance.md#step", &["SES-7", "CNF-5"]);
    sheet.begin_small(Leaf, json!({ "opened": 64 }))?;
    super::tables::batches(sheet, 64, UNIX + 60, Sheet::peer)?;
    sheet.story.now = START + 1_000 * (60 + 300 + 1);
    sheet.stranger_writes()?;
    let replies = [dropped(&[OPENED_FULL]), accepted(&[])];
    let comment = "a one-shot when those that fill the table have just ended";
    sheet.end(comment, "Due", Acceptable, &replies)
}

/// A recipient may or may not become a stranger again once no message to it is under way.
fn strangers(sheet: &mut Sheet) -> Result<()> {
    sheet.at("memory.md#tables", &["MEM-1"]);
    super::tables::full_contacts(sheet, 16, Some(60_000))?;
    sheet.tick_after(1_000 * (60 + 300 + 2));
    sheet.message(PAD, UNIX + 900)?;
    let replies = [dropped(&[CONTACTS_FULL]), accepted(&[])];
    let comment = "a stranger's one-shot after the messages to all contacts ended";
    sheet.end(comment, "Undefined", Acceptable, &replies)
}

/// A datagram has more frames than the output queue has room. The number of outputs is up to the
/// node, since one TAKEN or ACK may name many messages. They come through a relay, so each is
/// acknowledged over two links.
fn backpressure(sheet: &mut Sheet, jobs: u32) -> Result<()> {
    const ASKS_ACK: &[u8] = &[0x80];
    sheet.at("driver.md#contract", &["DRV-1", "MEM-6"]);
    let limits = json!({
        "jobs": jobs, "links": 4, "outbox": 8, "proofs": 16, "inbox": 4, "forwards": 2,
    });
    sheet.begin_small(Leaf, limits)?;
    let session = sheet.session()?;
    sheet.join(2, MAX_FRAME)?;
    let mut many = Vec::new();
    for n in 0..400 {
        many.extend(framed(&session.data(&sheet.story.me, n, ASKS_ACK, SOON)?));
    }
    sheet.then(input::datagram(2, &many));
    let replies = [accepted(&[BACKPRESSURE]), accepted(&[])];
    let comment = format!("400 messages in one datagram, and room for {jobs} outputs");
    sheet.end(&comment, "Bound", Acceptable, &replies)
}

/// The book gives a leaf and a small relay two parked epochs. It also says that only a node without
/// an allocator keeps fewer than other nodes.
fn parked(sheet: &mut Sheet, profile: Profile) -> Result<()> {
    sheet.at("memory.md#profiles", &["SES-23", "SES-25"]);
    sheet.begin(profile)?;
    let session = sheet.session()?;
    for n in [0, 64, 128, 192, 256, 1] {
        sheet.data(&session, n, PAD)?;
    }
    let replies = [dropped(&[TOO_OLD]), accepted(&[])];
    let comment = "the DATA of n = 1 with three epochs with gaps behind the newest two";
    sheet.end(comment, "Undefined", Acceptable, &replies)
}

/// A relay has held a copy for a blocked link for `ms` milliseconds.
fn holding(sheet: &mut Sheet, ms: u64) -> Result<Sealed> {
    let far = super::relays::three_links(sheet, json!({}))?;
    sheet.then(input::link(2, "blocked"));
    let (secret, rest) = (sheet.bytes(16), sheet.bytes(40));
    let head = header(DATA, P | 0x20, 5, SOON, &far);
    let copy = cat![head, sheet.bytes(6), commitment(SOON, &far, &secret)?, rest];
    sheet.arrives(&copy);
    sheet.story.now += ms;
    Sealed::new(copy, secret, Value::Null)
}

/// A relay holds a copy for at most two seconds.
fn held(sheet: &mut Sheet) -> Result<()> {
    sheet.at("routing.md#forwarding", &["RTE-6"]);
    let replies = [accepted(&[]), accepted(&[FORWARD_FULL])];
    holding(sheet, 1_000)?;
    sheet.then(input::tick());
    let comment = "a tick after a link took no copy for a second";
    sheet.end(comment, "Bound", Acceptable, &replies)?;

    sheet.at("conformance.md#step", &["RTE-6", "CNF-5"]);
    holding(sheet, 2_500)?;
    sheet.datagram(&ping(7));
    let comment = "a PING when a copy was held for over two seconds";
    sheet.end(comment, "Due", Acceptable, &replies)?;

    let copy = holding(sheet, 2_500)?;
    sheet.arrives(&ack(SOON, &flipped(&copy.reference, 0, 1), &copy.secret));
    let replies = [&[ACK_UNKNOWN][..], &[FORWARD_FULL, ACK_UNKNOWN]].map(dropped);
    let comment = "an ACK for nothing when a copy was held for over two seconds";
    sheet.end(comment, "Due", Acceptable, &replies)
}
