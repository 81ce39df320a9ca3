//! What a client's peer record says, and who gets it when. Spec: client, "Publish a peer record".

use anyhow::Result;
use serde_json::json;

use super::Dialogue;
use super::homes::{FLAGS_AT, NEEDS_LINK};
use super::relays::{RELAYS, ROUTES, Sent, links_of_member};
use crate::behaviour::{Case, MINUTE, SECOND, check, require};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "record", "client";
    new_ring_relay_gets_it: "OVL-21",
    it_is_renewed_and_sent_in_each_epoch: "OVL-4 OVL-21",
    lost_home_leaves_it: "OVL-4 OVL-21 OVL-41",
    it_names_only_members: "OVL-41",
    reply_has_the_hop_and_its_handle: "OVL-19 RNG-24",
};

const TIME: std::ops::Range<usize> = 32..36;
/// For a new record to reach the ring, with any tuning. Spec OVL-39.
const AMPLY: u64 = 70 * SECOND;

fn newest_at(sent: &[Sent], peer: usize) -> Option<&[u8]> {
    let keep = sent.iter().rfind(|it| it.to == peer && it.ftype == KEEP)?;
    Some(&keep.body)
}

fn newest_on_ring(sent: &[Sent]) -> Option<&[u8]> {
    sent.iter().rev().find_map(|it| it.request(KEEP))
}

fn time_of(record: &[u8]) -> Option<u32> {
    Some(u32::from_le_bytes(record.get(TIME)?.try_into().ok()?))
}

fn names(d: &Dialogue, record: &[u8], peer: usize) -> Result<bool> {
    let key = d.peers[peer].identity.key()?;
    Ok(record.windows(key.len()).any(|it| it == key))
}

fn new_ring_relay_gets_it(d: &mut Dialogue) -> Result<()> {
    d.start_among_servers()?;
    d.wait(MINUTE)?;
    let relay = d.add_peer("11.0.2.1", ROUTES)?;
    d.wait(SECOND)?;
    let sent = d.take_sent();
    let record = require(
        "OVL-21",
        newest_at(&sent, relay),
        "a KEEP after its first HELLO",
    )?;
    let ask = json!({ "bytes": hex(record), "unix": d.node.unix(), "skew": 300 });
    check(
        "OVL-4",
        inspect("beat", &ask).is_ok(),
        "a peer record that is valid and fresh",
    )
}

fn it_is_renewed_and_sent_in_each_epoch(d: &mut Dialogue) -> Result<()> {
    d.start_among_servers()?;
    d.wait(2 * MINUTE)?;
    for _ in 0..2 {
        let began = d.node.unix();
        let sent = d.sent_within(10 * MINUTE + AMPLY)?;
        let [first, second] = RELAYS.map(|home| newest_at(&sent, home));
        for (whom, record) in [
            ("one home", first),
            ("the other", second),
            ("the ring", newest_on_ring(&sent)),
        ] {
            let record = require(
                "OVL-21",
                record,
                &format!("a KEEP to {whom} at least every ten minutes"),
            )?;
            check(
                "OVL-4",
                time_of(record) > Some(began),
                "a newly signed record in it",
            )?;
        }
    }
    Ok(())
}

fn lost_home_leaves_it(d: &mut Dialogue) -> Result<()> {
    let [lost, kept] = RELAYS;
    d.start_among_servers()?;
    d.wait(AMPLY)?;
    let before = d.take_sent();
    d.link_is(lost, "down")?;
    d.wait(AMPLY)?;
    let after = d.take_sent();
    for (whom, old, new) in [
        ("a home", newest_at(&before, kept), newest_at(&after, kept)),
        ("the ring", newest_on_ring(&before), newest_on_ring(&after)),
    ] {
        let old = require("OVL-21", old, &format!("a KEEP to {whom}"))?;
        check(
            "OVL-41",
            names(d, old, lost)? && names(d, old, kept)?,
            "both homes in its record",
        )?;
        let new = require(
            "OVL-21",
            new,
            &format!("a KEEP to {whom} when a home is lost"),
        )?;
        check(
            "OVL-41",
            !names(d, new, lost)? && names(d, new, kept)?,
            "only the other home in it",
        )?;
        check("OVL-4", time_of(new) > time_of(old), "a later time in it")?;
    }
    Ok(())
}

fn it_names_only_members(d: &mut Dialogue) -> Result<()> {
    let [former, member] = RELAYS;
    d.start_among_servers()?;
    let links = links_of_member(&d.peers[former])?;
    d.take_sent();
    let not_serving = frame(KEEP, &d.peers[former].identity.record(d.node.unix())?);
    d.datagram(
        former,
        &cat![patched(&links, FLAGS_AT, &[NEEDS_LINK]), not_serving],
    )?;
    d.wait(AMPLY)?;
    let sent = d.take_sent();
    let record = require(
        "OVL-21",
        newest_at(&sent, member),
        "a KEEP when a home is no longer a member",
    )?;
    check(
        "OVL-41",
        !names(d, record, former)?,
        "that home not to be in it",
    )
}

fn reply_has_the_hop_and_its_handle(d: &mut Dialogue) -> Result<()> {
    d.start_among_servers()?;
    let own = d.node.identity.handle.clone();
    for (relay, hop) in RELAYS.into_iter().zip([3, 16]) {
        let head = cat![d.node.rng.bytes(4), [hop], own];
        let find = frame(FIND, &cat![d.node.rng.bytes(4), own]);
        let sent = d.answers_to(relay, &frame(ROUTE, &cat![head, find]))?;
        let fits = |it: &Sent| it.to == relay && it.ftype == REPLY && it.body.starts_with(&head);
        check(
            "RNG-24",
            sent.iter().any(fits),
            "a REPLY over the same link, with the ROUTE's nonce and hop",
        )?;
    }
    Ok(())
}
