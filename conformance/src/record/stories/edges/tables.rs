//! Small tables that many entries pass through. A node that leaks an entry stops working.

use anyhow::{Result, ensure};
use serde_json::json;

use super::partner::{Partner, Terms};
use super::{BYTES, BYTES_WITH_ORIG, MINUTE, PAD, PAD_WITH_ACK, SECOND, nacks};
use crate::craft::*;
use crate::profile::Profile::Leaf;
use crate::record::script::Script;
use crate::record::stories::Story;

pub(super) const STORIES: &[Story] = &[
    ("outbox-turns-over", Leaf, outbox),
    ("inbox-turns-over", Leaf, inbox),
    ("quota-comes-back", Leaf, quota),
    ("strangers-pass-a-friend", Leaf, contacts),
    ("links-turn-over", Leaf, links),
    ("copies-spend-no-budget", Leaf, known_copies),
    ("recipients-turn-over", Leaf, recipients),
    ("refusals-change-nothing", Leaf, refusals),
];

/// The outbox is filled and emptied three times. The newest proofs are kept.
fn outbox(script: &mut Script) -> Result<()> {
    script.cites("memory.md#tables", &["MEM-2", "DLV-4", "DLV-5"]);
    script.set("/config/limits", json!({ "outbox": 8, "proofs": 16 }))?;
    let mut partner = Partner::connect(script, Terms::INITIATOR)?;
    let mut proven = Vec::new();
    for _ in 0..3 {
        let mut pairs = vec![8];
        for _ in 0..8 {
            let data = partner.send(script, &[])?;
            pairs.extend(cat![data.reference, data.secret]);
            proven.push(data.reference);
        }
        script.send(&partner.peer, b"no room")?;
        ensure!(script.has("refused"));
        script.arrives(1, &answer(ACK, UNIX, &pairs))?;
    }
    partner.writes(script, 1, &cat![[super::READ_TYPE], proven[8..].concat()])?;
    ensure!(script.out.events.len() == 16);
    Ok(())
}

/// A full inbox refuses DATA and SEAL, spends nothing on them, and still proves what it has had.
fn inbox(script: &mut Script) -> Result<()> {
    script.cites(
        "routing.md#shortage",
        &["RTE-41", "SES-26", "SES-6", "LNK-17"],
    );
    script.set("/config/limits", json!({ "inbox": 4 }))?;
    let [_, _, peer] = script.peers(2)?;
    let partner = Partner::meet(script, 1, &peer, Terms::RESPONDER)?;
    let old = partner.is_accepted(script, 1)?;
    let mut waiting = Vec::new();
    for n in 2..6 {
        waiting.push(partner.writes(script, n, BYTES)?);
    }
    let refused = [
        partner.data(script, 6, BYTES)?,
        script.seal(&peer, BYTES, None)?,
    ];
    for envelope in &refused {
        script.arrives(2, &envelope.bytes)?;
        ensure!(script.drops == [INBOX_FULL] && nacks(script, 2, NACK_FULL));
    }
    // Unlike NO_KEY, FULL has no limit.
    let mut datagram = Vec::new();
    for n in 30..40 {
        datagram.extend(framed(&partner.data(script, n, BYTES)?.bytes));
    }
    script.datagram(2, &datagram)?;
    ensure!(script.sent(2, NACK).len() == 10);
    partner.is_replay(script, &old)?;
    for envelope in &waiting {
        script.confirm(&peer, &envelope.reference)?;
    }
    for envelope in &refused {
        script.arrives(1, &attempt(&envelope.bytes, 1))?;
        script.confirm(&peer, &envelope.reference)?;
        ensure!(script.proves(1, envelope));
    }
    // Neither duplicates nor messages without an ACK keep an entry.
    for n in 7..12 {
        partner.writes(
            script,
            2 * n,
            &cat![[BYTES_WITH_ORIG], waiting[0].reference, BYTES[1..]],
        )?;
        let unasked = partner.writes(script, 2 * n + 1, &[0x01])?;
        ensure!(script.has("deliver"));
        script.confirm(&peer, &unasked.reference)?;
    }
    Ok(())
}

/// A sender's 0-RTT messages count for its quota only until they have expired.
fn quota(script: &mut Script) -> Result<()> {
    script.cites("session.md#opening", &["SES-7", "SES-37", "SES-8"]);
    script.set("/config/limits", json!({ "opened": 64 }))?;
    let (peer, node) = (script.connect(1)?, script.me.clone());
    for _ in 0..16 {
        script.run(SECOND)?;
        let ask = script.ask_seal(&peer, &node, PAD, 60);
        script.arrives(1, &Sealed::make("seal", ask)?.bytes)?;
    }
    let seal = script.seal_arrives(1, &peer, PAD_WITH_ACK, None)?;
    ensure!(script.drops == [OPENED_FULL] && script.out.proofs.is_empty());
    script.run(10 * MINUTE)?;
    script.arrives(1, &attempt(&seal.bytes, 1))?;
    ensure!(script.drops.is_empty() && script.proves(1, &seal));
    Ok(())
}

/// More strangers write than there are contacts. A friend keeps its session, and the oldest stranger loses its own.
fn contacts(script: &mut Script) -> Result<()> {
    script.cites("memory.md#tables", &["MEM-2", "MEM-3"]);
    script.set("/config/limits", json!({ "contacts": 16 }))?;
    let [_, friend, oldest] = script.peers(1)?;
    let mut friend = Partner::meet(script, 1, &friend, Terms::INITIATOR)?;
    let oldest = Partner::meet(script, 1, &oldest, Terms::RESPONDER)?;
    for _ in 0..18 {
        script.run(SECOND)?;
        let stranger = script.peer()?;
        script.seal_arrives(1, &stranger, PAD, None)?;
        ensure!(script.drops.is_empty());
    }
    oldest.is_refused(script, 1, UNKNOWN_SESSION)?;
    friend.is_accepted(script, 1)?;
    friend.exchange(script)?;
    let newcomer = script.peer()?;
    Partner::meet(script, 1, &newcomer, Terms::RESPONDER)?.exchange(script)
}

/// A link's place is used again, and inherits neither a profile nor a block nor a spent budget.
fn links(script: &mut Script) -> Result<()> {
    script.cites("memory.md#tables", &["MEM-2", "LNK-9", "LNK-29"]);
    script.set("/config/limits", json!({ "links": 2 }))?;
    let mut partner = Partner::connect(script, Terms::INITIATOR)?;
    for link in [255, 256, 65_537, u32::MAX] {
        script.run(100)?;
        script.hello(partner.link, super::LEAF, 1_255)?;
        script.datagram(partner.link, &ping(7).repeat(8))?;
        ensure!(script.drops.is_empty());
        script.link_is(partner.link, "blocked")?;
        script.link_is(partner.link, "down")?;
        let relay = script.peer()?;
        script.link(link, &relay, true)?;
        partner.link = link;
        partner.exchange(script)?;
    }
    Ok(())
}

/// The budget for 0-RTT messages is not spent on copies of one that is known.
fn known_copies(script: &mut Script) -> Result<()> {
    script.cites("session.md#opening", &["SES-6", "SES-9"]);
    let peer = script.connect(1)?;
    let seal = script.seal_arrives(1, &peer, PAD_WITH_ACK, None)?;
    script.repeat(input::datagram(1, &framed(&seal.bytes)), 300, 0)?;
    script.run(100)?;
    let next = script.seal_arrives(1, &peer, PAD_WITH_ACK, None)?;
    ensure!(script.proves(1, &next));
    Ok(())
}

/// The node writes to more peers than it has contacts. The one with an unsettled message stays.
fn recipients(script: &mut Script) -> Result<()> {
    script.cites("memory.md#tables", &["MEM-2"]);
    script.set("/config/limits", json!({ "contacts": 16 }))?;
    let [_, peer] = script.peers(1)?;
    let mut partner = Partner::meet(script, 1, &peer, Terms::INITIATOR)?;
    let unsettled = partner.send(script, b"takes its time")?;
    let due = script.now + 300;
    for _ in 0..17 {
        let other = script.peer()?;
        let seal = script.send_seal(1, &other, &[])?;
        partner.prove(script, &seal)?;
    }
    super::retried_at(script, due, 1)?;
    partner.prove(script, &unsettled)?;
    partner.exchange(script)
}

/// Inputs that the node cannot use leave its link and its session as they were.
fn refusals(script: &mut Script) -> Result<()> {
    script.cites("conformance.md#step", &["DLV-27", "MEM-2"]);
    script.set("/config/limits", json!({ "links": 2 }))?;
    let mut partner = Partner::connect(script, Terms::INITIATOR)?;
    let (node, other) = (script.me.clone(), script.peer()?);
    script.link(1, &other, false)?;
    ensure!(script.has("refused"), "that link is up");
    script.relays([2])?;
    script.link(3, &other, false)?;
    ensure!(script.has("refused"), "there is no room");
    script.send(&node, b"to itself")?;
    ensure!(script.has("refused"));
    partner.exchange(script)
}
