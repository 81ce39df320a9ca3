//! How a client finds members, and which it dials. Spec: client, steps 9 and 10.

use std::collections::BTreeSet;
use std::net::IpAddr;

use anyhow::Result;
use serde_json::json;

use super::Dialogue;
use super::layout::encoded;
use super::lies::{new_question, reply};
use super::malformed::members;
use super::relays::{RELAYS, REQUEST_AT, Relays};
use crate::behaviour::{Case, MINUTE, OrNote, SECOND, check, check_always, check_tuning};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "search", "client";
    near_is_repeated_without_a_flood: "RNG-9 RNG-24",
    members_around_it_are_dialled_first: "RNG-7",
    failed_member_gives_way_to_the_next: "RNG-13",
    members_are_dialled_after_an_outage: "RNG-15",
};

struct Member {
    identity: Peer,
    ip: String,
    position: u64,
}

fn point(bytes: &[u8]) -> Result<u64> {
    Ok(u64::from_be_bytes(bytes.try_into()?))
}

fn distance(a: u64, b: u64) -> u64 {
    a.wrapping_sub(b).min(b.wrapping_sub(a))
}

fn member_at(d: &mut Dialogue, ip: String) -> Result<Member> {
    let identity = d.node.rng.peer()?;
    let ask = json!({ "handle": hex(&identity.handle), "candidates": addresses(&ip) });
    let position = point(&unhex(&inspect("position", &ask)?["position"])?)?;
    Ok(Member {
        identity,
        ip,
        position,
    })
}

/// Members with addresses of either family, the nearest first.
fn new_members(d: &mut Dialogue, count: usize) -> Result<Vec<Member>> {
    let mut all = Vec::new();
    for _ in 0..count {
        let random = d.node.rng.bytes(5);
        let ip = match random[0] % 2 {
            0 => format!("12.{}.{}.{}", random[1], random[2], 1 + random[3] / 2),
            _ => format!("2a01:{}:{}::1", hex(&random[1..3]), hex(&random[3..])),
        };
        all.push(member_at(d, ip.parse::<IpAddr>()?.to_string())?);
    }
    let own = point(&d.node.identity.handle)?;
    all.sort_by_key(|it| distance(own, it.position));
    Ok(all)
}

/// Answers a NEAR with these members, of which no dial succeeds.
fn name(d: &mut Dialogue, all: &[Member]) -> Result<()> {
    let entries = all
        .iter()
        .map(|it| Ok((it.identity.key()?, vec![it.ip.as_str()])));
    let body = encoded(&members(&Result::<Vec<_>>::from_iter(entries)?)?);
    let question = new_question(d)?;
    reply(d, &question, &body)
}

/// The positions of the two nearest sectors' nearest members, on each side. Spec RNG-7.
fn around(own: u64, all: &[Member]) -> Vec<u64> {
    let side = |way: fn(u64, u64) -> u64| {
        let mut positions = Vec::from_iter(all.iter().map(|it| it.position));
        positions.sort_by_key(|it| way(*it, own));
        positions.dedup_by_key(|it| *it >> 32);
        positions.truncate(2);
        positions
    };
    [
        side(u64::wrapping_sub),
        side(|it, own| own.wrapping_sub(it)),
    ]
    .concat()
}

/// For each dial so far, the member's place in the list.
fn dialled(d: &Dialogue, all: &[Member]) -> Vec<usize> {
    let places = d
        .dials
        .iter()
        .filter_map(|dial| all.iter().position(|it| dial["pk"] == it.identity.pk));
    places.collect()
}

fn near_is_repeated_without_a_flood(d: &mut Dialogue) -> Result<()> {
    const NONCE_LEN: usize = 4;
    d.start_behind_relays()?;
    d.relays = Some(Relays::without_ring());
    d.restart_behind_relays()?;
    d.wait(20 * MINUTE)?;
    let mut nears = d.take_sent();
    nears.retain(|it| it.request(NEAR).is_some());
    let expected = format!(
        "pauses that double from a second to a minute, not {} NEARs in 20 minutes",
        nears.len()
    );
    check_always("RNG-9", (12..=100).contains(&nears.len()), &expected)?;
    let nonces = BTreeSet::from_iter(nears.iter().map(|it| &it.body[..NONCE_LEN]));
    check("RNG-24", nonces.len() == nears.len(), "a new nonce in each")?;
    let hop_and_target = cat![[16], d.node.identity.handle];
    let is_for_itself = nears[0].body[NONCE_LEN..REQUEST_AT] == hop_and_target;
    check(
        "RNG-24",
        is_for_itself,
        "16 hops, and its own handle as the target",
    )?;
    let relays = BTreeSet::from_iter(nears.iter().map(|it| it.to));
    check_always(
        "RNG-9",
        relays == RELAYS.into(),
        "the other relay to be asked if one never answers",
    )
}

fn members_around_it_are_dialled_first(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let own = point(&d.node.identity.handle)?;
    let mut are_nearest = true;
    for _ in 0..12 {
        let mut all = new_members(d, 6)?;
        // Further keys in the nearest sector must gain nothing. They come last, since a node may take the first two.
        for _ in 0..2 {
            all.push(member_at(d, all[0].ip.clone())?);
        }
        let nearest = (0..8).min_by_key(|it| distance(own, all[*it].position));
        all.swap(0, nearest.unwrap_or(0));
        name(d, &all)?;
        d.wait(5 * SECOND)?;
        let first_two = Vec::from_iter(dialled(d, &all).into_iter().take(2));
        are_nearest &= first_two.contains(&0) && first_two.contains(&1);
        let around = around(own, &all);
        let are_around = first_two.len() == 2
            && first_two
                .iter()
                .all(|it| around.contains(&all[*it].position));
        check(
            "RNG-7",
            are_around,
            "the first dials to two of the members around its handle",
        )?;
    }
    // The chapter on clients asks for this, but the rule leaves the choice to the node.
    check_tuning("RNG-7", are_nearest, "the first dials to the two nearest").or_note(&mut d.node)
}

fn failed_member_gives_way_to_the_next(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let all = new_members(d, 4)?;
    name(d, &all)?;
    d.wait(25 * SECOND)?;
    let dialled = dialled(d, &all);
    let members = BTreeSet::from_iter(&dialled);
    check_always(
        "RNG-13",
        members.len() > 2,
        "a dial to another member after one has failed",
    )?;
    let expected = format!("a pause before a failed member is dialled again, not {dialled:?}");
    check_always("RNG-13", dialled.len() <= 3 * all.len(), &expected)
}

fn members_are_dialled_after_an_outage(d: &mut Dialogue) -> Result<()> {
    d.start_among_servers()?;
    // A link that forwards nothing must not end the dials.
    d.add_peer("11.0.2.1", 0)?;
    d.wait(MINUTE)?;
    for relay in RELAYS {
        d.link_is(relay, "down")?;
    }
    for (pause, time, expected) in [
        (
            0,
            50 * SECOND,
            "a dial to a known member within 50 s of losing every relay",
        ),
        (10 * MINUTE, 2 * MINUTE, "further dials ten minutes later"),
    ] {
        d.wait(pause)?;
        d.dials.clear();
        d.wait(time)?;
        let is_member = |pk| RELAYS.iter().any(|it| pk == &d.peers[*it].identity.pk);
        check_always(
            "RNG-15",
            d.dials.iter().any(|it| is_member(&it["pk"])),
            expected,
        )?;
    }
    Ok(())
}
