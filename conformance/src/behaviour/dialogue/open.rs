//! Peer records, lists, prekeys and limits of a node in the open network. Spec: overlay.

use anyhow::Result;
use serde_json::{Value, json};

use super::accounts::{add_neighbour, envelope};
use super::neighbours::find_record;
use super::relays::ROUTES;
use super::{ANN, Dialogue, bytes};
use crate::behaviour::{Case, HOUR, MINUTE, OrNote, SECOND, check, require};
use crate::craft::neighbour::{BYE, NEED};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "open", "member";
    lists_are_mended_and_kept_true: "RNG-17 RNG-18",
    only_a_stranger_shows_that_it_serves: "OVL-12 OVL-21",
    prekeys_follow_each_other: "PRE-6 PRE-8 PRE-10",
    prekey_is_wiped_after_two_days: "PRE-3 PRE-6",
    peer_record_is_signed_every_five_minutes: "OVL-4",
    prekey_from_the_future_is_not_announced: "PRE-11",
    neighbour_gets_limited_answers: "OVL-8",
    closed_peer_gets_no_open_frames: "OVL-40",
    link_lasts_while_it_is_needed: "RNG-12 RNG-16 RNG-31",
    lost_meet_is_repeated: "OVL-34",
    dead_link_is_closed_under_steady_traffic: "RNG-31",
};

// Flags of a LINKS.
const KEEPS_LINK: u8 = 2;
const RESEND: u8 = 4;

pub(super) fn start(d: &mut Dialogue) -> Result<()> {
    let open = json!({ "wanted": 5, "most": 16, "custody": 4_096, "prekeys": true });
    d.node.start(json!({ "durable": true, "open": open }))
}

/// The prekey in the peer record with which the node greets a new link.
fn prekey(d: &mut Dialogue) -> Result<Value> {
    d.wait(5 * SECOND)?;
    let peer = d.add_peer("11.0.9.1", ROUTES)?;
    d.wait(2 * SECOND)?;
    Ok(record(d, peer)?["prekey"].take())
}

/// The node's last peer record that a peer has got.
fn record(d: &Dialogue, peer: usize) -> Result<Value> {
    let keep = d.peers[peer]
        .frames
        .iter()
        .rfind(|(ftype, _)| *ftype == KEEP);
    let (_, record) = require("OVL-21", keep, "its peer record after the first HELLO")?;
    inspect(
        "beat",
        &json!({ "bytes": hex(record), "unix": d.node.unix(), "skew": 300 }),
    )
}

/// A LINKS without slots, of a computer that needs its link and is no member.
fn links(flags: u8, since: u32, version: u32) -> Vec<u8> {
    let locator = [3, 0, 0, 0, 0, 0, 0, 0];
    frame(
        LINKS,
        &cat![
            [KEEPS_LINK | flags],
            since.to_le_bytes(),
            version.to_le_bytes(),
            locator,
            [0]
        ],
    )
}

pub(super) fn add_client(d: &mut Dialogue, ip: &str) -> Result<usize> {
    let peer = d.add_peer(ip, ROUTES)?;
    d.datagram(peer, &cat![frame(NEIGHBOUR, &[NEED]), links(0, 0, 1)])?;
    Ok(peer)
}

/// The LINKS that Ann gets by the time that any change has to be told.
fn next_lists(d: &mut Dialogue) -> Result<Vec<Value>> {
    d.wait(26 * SECOND)?;
    let lists = d.peers[ANN]
        .frames
        .drain(..)
        .filter(|(ftype, _)| *ftype == LINKS);
    let decode = |(_, body): (u8, Vec<u8>)| {
        Ok(inspect("openDatagram", &of(&frame(LINKS, &body)))?["frames"][0].take())
    };
    lists.map(decode).collect()
}

fn lists_are_mended_and_kept_true(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    add_client(d, "11.0.0.1")?;
    let leaver = add_client(d, "11.0.1.1")?;
    next_lists(d)?;
    d.datagram(ANN, &links(RESEND, 1, 1))?;
    let is_whole = |it: &Value| it["since"] == 0 && it["version"] != 0;
    add_client(d, "11.0.2.1")?;
    check(
        "RNG-18",
        next_lists(d)?.iter().any(is_whole),
        "its whole list after `resend`",
    )?;
    d.datagram(ANN, &links(0, 5, 6))?;
    check(
        "RNG-18",
        next_lists(d)?.iter().any(|it| it["resend"] == true),
        "`resend` after a lost LINKS",
    )?;
    d.link_is(leaver, "down")?;
    let empties = |it: &Value| {
        it["slots"]
            .as_array()
            .into_iter()
            .flatten()
            .any(|slot| slot["delay"] == 0)
    };
    let is_told = next_lists(d)?.iter().any(|it| empties(it) || is_whole(it));
    check(
        "RNG-17",
        is_told,
        "the slot of a lost neighbour to be emptied",
    )
}

fn only_a_stranger_shows_that_it_serves(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    d.node
        .feed(json!({ "is": "candidates", "candidates": addresses("11.0.9.1") }))?;
    d.is_dialling = true;
    add_client(d, "11.0.0.1")?;
    let known = add_client(d, "11.0.1.1")?;
    d.is_dialling = false;
    d.wait(10 * MINUTE)?;
    d.link_is(known, "down")?;
    d.wait(MINUTE)?;
    d.link(known)?;
    d.wait(MINUTE)?;
    check(
        "OVL-12",
        record(d, ANN)?["serves"] == false,
        "the dial of a recent neighbour to prove nothing",
    )?;
    let stranger = add_client(d, "11.0.2.1")?;
    d.wait(MINUTE)?;
    check(
        "OVL-12",
        record(d, ANN)?["serves"] == true,
        "a stranger's dial to count",
    )?;
    d.link_is(stranger, "down")?;
    d.wait(35 * MINUTE)?;
    check(
        "OVL-12",
        record(d, ANN)?["serves"] == false,
        "that evidence to lapse",
    )
}

fn seal_to(d: &mut Dialogue, prekey: &Value) -> Result<Sealed> {
    let ephemeral = d.node.rng.hex(32);
    let mut ask = d.peers[ANN].identity.seal(
        &d.node.identity,
        &ephemeral,
        d.node.unix() + 600,
        &bytes(b"mail"),
    );
    ask["prekey"] = prekey.clone();
    let sealed = Sealed::make("seal", ask)?;
    d.give(ANN, &sealed.bytes)?;
    Ok(sealed)
}

fn prekeys_follow_each_other(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    add_neighbour(d, "11.0.0.1")?;
    let first = prekey(d)?;
    d.restart_after(24 * HOUR)?;
    let second = prekey(d)?;
    check(
        "PRE-10",
        first["kid"] == 1 && second["kid"] == 2,
        "the ids 1 and 2",
    )?;
    let old = seal_to(d, &first)?;
    check("PRE-6", d.is_proven(&old), "yesterday's prekey to work")?;
    let confused = seal_to(d, &with(first, json!({ "kid": 2 })))?;
    check(
        "PRE-8",
        d.nack_for(&confused) == Some(NO_KEY),
        "NO_KEY for another key with a known id",
    )
}

fn prekey_is_wiped_after_two_days(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    add_client(d, "11.0.0.1")?;
    let first = prekey(d)?;
    d.sleep(48 * HOUR - 5 * MINUTE)?;
    let in_time = seal_to(d, &first)?;
    check("PRE-6", d.is_proven(&in_time), "a prekey to work for 48 h")?;
    d.wait(6 * MINUTE)?;
    let late = seal_to(d, &first)?;
    check(
        "PRE-3",
        d.nack_for(&late) == Some(NO_KEY),
        "NO_KEY for a prekey that is over 48 h old",
    )
}

fn peer_record_is_signed_every_five_minutes(d: &mut Dialogue) -> Result<()> {
    /// Half a network epoch, and the seconds that an answer takes.
    const OLDEST_S: u64 = 303;
    start(d)?;
    // A stranger's dial would change the record, as it shows that the node serves.
    d.is_dialling = true;
    add_client(d, "11.0.0.1")?;
    d.wait(4 * MINUTE)?;
    // A new neighbour leaves the record as it is, and must not put off the next signature.
    add_client(d, "11.0.1.1")?;
    for _ in 0..12 {
        d.wait(30 * SECOND)?;
        let signed = find_record(d, ANN)?["time"].as_u64();
        check(
            "OVL-4",
            signed.is_some_and(|at| at + OLDEST_S >= d.node.unix().into()),
            "a peer record that is at most five minutes old",
        )?;
    }
    Ok(())
}

fn prekey_from_the_future_is_not_announced(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    d.node
        .feed(json!({ "is": "clock", "unix": d.node.unix() + 7_200 }))?;
    add_neighbour(d, "11.0.0.1")?;
    d.wait(MINUTE)?;
    d.node
        .feed(json!({ "is": "clock", "unix": d.node.unix() }))?;
    let created = prekey(d)?["created"].as_u64();
    check(
        "PRE-11",
        created.is_some_and(|at| at <= d.node.unix().into()),
        "a new prekey once the clock is right",
    )
}

fn neighbour_gets_limited_answers(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    add_neighbour(d, "11.0.0.1")?;
    let heard = d.peers[ANN].frames.len();
    for _ in 0..200 {
        d.datagram(ANN, &frame(PEERS, &[1, 0]))?;
    }
    let answers = d.peers[ANN]
        .frames
        .iter()
        .skip(heard)
        .filter(|(ftype, _)| *ftype == PEERS)
        .count();
    check(
        "OVL-8",
        (1..=120).contains(&answers),
        "at most 120 answers a minute",
    )
}

fn closed_peer_gets_no_open_frames(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    d.add_peer("11.0.0.1", 0)?;
    add_neighbour(d, "11.0.1.1")?;
    d.wait(15 * MINUTE)?;
    let is_spared = d.peers[ANN]
        .frames
        .iter()
        .all(|(ftype, _)| *ftype < NEIGHBOUR);
    check("OVL-40", is_spared, "only frames that every node knows")
}

fn link_lasts_while_it_is_needed(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    // The first two stand in as its homes.
    add_client(d, "11.0.0.1")?;
    add_client(d, "11.0.1.1")?;
    let leaf = d.add_peer("11.0.2.1", 0)?;
    let head = hex(&d.peers[leaf].identity.handle[..4]);
    let is_listed = next_lists(d)?
        .iter()
        .any(|it| it["slots"].to_string().contains(&head));
    check(
        "RNG-16",
        is_listed,
        "a node outside the open network in its list",
    )?;
    let guest = add_client(d, "11.0.3.1")?;
    d.wait(15 * MINUTE)?;
    check(
        "RNG-12",
        !d.bodies(guest, NEIGHBOUR).contains(&vec![BYE]),
        "no BYE while the neighbour needs the link",
    )?;
    for _ in 0..30 {
        d.datagram(guest, &ping(1))?;
        d.wait(SECOND)?;
    }
    check(
        "RNG-31",
        d.bodies(guest, PING).len() == 30,
        "an answer to a PING every second",
    )
}

fn lost_meet_is_repeated(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    d.is_dialling = true;
    add_client(d, "11.0.0.1")?;
    for ip in ["11.0.8.1", "11.0.9.1"] {
        d.node
            .feed(json!({ "is": "candidates", "candidates": addresses(ip) }))?;
        d.wait(2 * MINUTE)?;
        check(
            "OVL-34",
            d.bodies(ANN, MEET).len() >= 4,
            "four MEETs for each new address",
        )
        .or_note(&mut d.node)?;
    }
    d.wait(75 * MINUTE)?;
    check(
        "OVL-34",
        !d.bodies(ANN, MEET).is_empty(),
        "a MEET at least hourly",
    )
    .or_note(&mut d.node)
}

fn dead_link_is_closed_under_steady_traffic(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    add_client(d, "11.0.0.1")?;
    let (dead, alive) = (add_client(d, "11.0.1.1")?, add_client(d, "11.0.2.1")?);
    d.wait(MINUTE)?;
    d.peers[dead].answers_pings = false;
    for peer in [dead, alive].repeat(48) {
        let dst = d.peers[peer].identity.handle.clone();
        let copy = envelope(d, DATA, ANN, &dst, 64);
        d.datagram(ANN, &framed(&copy))?;
        d.wait(250)?;
    }
    check(
        "RNG-31",
        d.peers[dead].was_closed,
        "a link to be closed after 8 s of silence",
    )?;
    check(
        "RNG-31",
        !d.peers[alive].was_closed,
        "a link that answers PINGs to stay",
    )
}
