//! The port is a client or a member of the ring. Spec: ring.

use std::collections::BTreeSet;

use anyhow::Result;
use serde_json::{Value, json};
use tom_engine::Invite;
use tom_engine::api::request;
use tom_sim::scenario::Behaviour;
use tom_sim::sim::Fault;

use super::wiretap::Sent;
use super::{BEHIND_NAT, CLIENTS, EPOCH, MEMBERS, Network, PORT, PUBLIC, open};
use crate::behaviour::{Case, DAY, MINUTE, OrNote, SECOND, check, check_always, require};
use crate::craft::neighbour::{ASK, BYE, NEED};
use crate::craft::*;

pub(super) const CASES: &[Case<Network>] = cases! { "network", "member";
    client_is_reached_through_its_homes: "OVL-4 OVL-12 OVL-21 OVL-41 RNG-4 RNG-7 RNG-9 RNG-21 RNG-31",
    client_follows_a_growing_ring: "OVL-15 RNG-7 RNG-9 RNG-12 RNG-21",
    client_takes_a_shortcut: "OVL-22 OVL-42 RNG-21",
    client_comes_back_after_outages: "RNG-7 RNG-15",
    client_avoids_homes_that_fail: "RNG-13 RNG-29",
    member_does_its_upkeep: "OVL-4 OVL-12 OVL-21 OVL-34 RNG-4 RNG-7 RNG-8 RNG-10 RNG-12 RNG-15 RNG-17 RNG-21",
    member_keeps_long_links: "RNG-11",
    member_does_its_share: "OVL-31 OVL-35 RNG-7 RNG-8 RNG-12 RNG-16 RNG-17 RNG-19 RNG-21",
    member_comes_back_after_outages: "OVL-4 OVL-21 OVL-34 RNG-15",
    member_joins_two_rings: "RNG-10",
    member_lists_no_black_hole: "RNG-8 RNG-28",
    member_varies_the_way_of_a_retry: "RNG-7 RNG-20",
};

pub(super) fn homes(n: &Network) -> Result<BTreeSet<u32>> {
    Ok(&n.possible_homes()? & &n.neighbours())
}

/// The timers of the ring may take twice as long as the reference's.
const fn with_slack(limit: u64) -> u64 {
    2 * limit + MINUTE
}

pub(super) fn has_homes_within(n: &mut Network, limit: u64) -> Result<bool> {
    let possible = n.possible_homes()?;
    n.node
        .note(&format!("the members around its handle are {possible:?}"));
    let has_homes = n.within(with_slack(limit), |n| {
        (&possible & &n.neighbours()).len() >= 2
    })?;
    note_neighbours(n);
    Ok(has_homes)
}

fn note_neighbours(n: &mut Network) {
    let neighbours = n.neighbours();
    n.node.note(&format!("its neighbours are {neighbours:?}"));
}

fn has_leaf_set_within(n: &mut Network, limit: u64) -> Result<bool> {
    let leaf_set = n.leaf_set()?;
    n.node
        .note(&format!("the members around its position are {leaf_set:?}"));
    let has_leaf_set = n.within(with_slack(limit), |n| leaf_set.is_subset(&n.neighbours()))?;
    note_neighbours(n);
    Ok(has_leaf_set)
}

/// A node with other tuning gets more time, since a case cannot go on while it is away from its place.
fn finds_its_place(n: &mut Network, rule: &'static str, limit: u64, expected: &str) -> Result<()> {
    if has_leaf_set_within(n, limit)? {
        return Ok(());
    }
    check(rule, false, expected).or_note(&mut n.node)?;
    check(rule, has_leaf_set_within(n, EPOCH)?, expected)
}

/// The last peer record that the port has sent along the ring.
fn published(n: &Network) -> Result<Value> {
    let keep = n.wiretap.routed(KEEP, n.handle(PORT)?).next_back();
    let keep = require(
        "OVL-21",
        keep,
        "its peer record along the ring, in each epoch and after each change",
    )?;
    let record = inspect(
        "beat",
        &json!({ "bytes": hex(&keep.body), "unix": n.node.unix(), "skew": 0 }),
    );
    require(
        "OVL-4",
        record.ok(),
        "a peer record that is valid and fresh",
    )
}

pub(super) fn names_its_relays(n: &Network) -> Result<bool> {
    let neighbours: Vec<_> = n
        .neighbours()
        .into_iter()
        .map(|it| n.pk(it))
        .collect::<Result<_>>()?;
    let record = published(n)?;
    let relays = record["relays"].as_array().cloned().unwrap_or_default();
    let is_neighbour = |relay: &Value| neighbours.iter().any(|pk| relay["pk"] == *pk);
    Ok(!relays.is_empty() && relays.iter().all(is_neighbour))
}

/// The slots for a node, in the lists that the port's other neighbours have.
fn slots(n: &Network, node: u32) -> Result<Vec<&Value>> {
    let head = hex(&n.handle(node)?.to_be_bytes()[..4]);
    let others = n.neighbours().into_iter().filter(|it| *it != node);
    let lists = others.filter_map(|it| n.wiretap.lists.get(&it));
    Ok(lists
        .flat_map(|list| list.values())
        .filter(|slot| slot["head"] == head)
        .collect())
}

/// A neighbour hands the port a DATA for this handle. Returns all of it but the header.
fn give_copy(n: &mut Network, dst: &[u8], attempts: u8) -> Result<Vec<u8>> {
    let link = n.links.iter().flat_map(|links| links.peers.keys()).next();
    let link = require("RNG-7", link, "a link")?.0;
    let body = n.node.rng.bytes(64);
    let copy = cat![header(DATA, P, 7, n.node.unix() + 60, dst), body];
    for number in 0..attempts {
        n.node
            .feed(input::datagram(link, &framed(&attempt(&copy, number))))?;
    }
    n.settle()?;
    Ok(body)
}

pub(super) fn crash_all(n: &mut Network, nodes: &BTreeSet<u32>) -> Result<()> {
    nodes
        .iter()
        .try_for_each(|node| n.inject(Fault::Crash(*node)))
}

fn client_is_reached_through_its_homes(n: &mut Network) -> Result<()> {
    n.start(open(Value::Null), BEHIND_NAT)?;
    check("RNG-7", has_homes_within(n, 0)?, "two homes")?;
    check(
        "RNG-7",
        (&homes(n)? & &n.wiretap.told(NEED)).len() >= 2,
        "NEED to both",
    )?;
    check(
        "OVL-12",
        published(n)?["serves"] == false,
        "a node behind a NAT not to say that it serves",
    )?;
    check(
        "RNG-4",
        !n.wiretap.is_member,
        "a node behind a NAT not to be a member",
    )?;
    check(
        "OVL-41",
        names_its_relays(n)?,
        "its homes in its peer record",
    )?;
    n.meet_strangers("RNG-21")?;
    let lost = homes(n)?;
    n.wiretap.sent.clear();
    crash_all(n, &lost)?;
    let stranger = n.stranger()?;
    let mail = n.send(PORT, stranger)?;
    n.wait(40 * SECOND)?;
    let has_noticed = !n.wiretap.recipients(PING).is_empty() && !lost.is_subset(&n.linked());
    check("RNG-31", has_noticed, "a silent link to be closed")?;
    check("RNG-9", has_homes_within(n, 3 * MINUTE)?, "two new homes")?;
    n.expect_proof("RNG-21", &[mail], 2 * MINUTE)?;
    n.wait(2 * MINUTE)?;
    check(
        "OVL-41",
        names_its_relays(n)?,
        "its new homes in its peer record",
    )?;
    n.meet_strangers("RNG-7")
}

fn client_follows_a_growing_ring(n: &mut Network) -> Result<()> {
    n.add_port(open(Value::Null), BEHIND_NAT)?;
    n.grow(4, 2)?;
    n.inject(Fault::Start(PORT))?;
    n.wait(MINUTE)?;
    n.meet_strangers("RNG-21")?;
    n.grow(MEMBERS, 4)?;
    check(
        "RNG-9",
        has_homes_within(n, 2 * MINUTE)?,
        "homes that move as the ring grows",
    )?;
    n.meet_strangers("RNG-7")?;
    n.wiretap.parted.clear();
    n.wait(EPOCH)?;
    check(
        "RNG-12",
        homes(n)?.is_disjoint(&n.wiretap.parted),
        "no BYE with a home",
    )?;
    let possible = n.possible_homes()?;
    check(
        "RNG-12",
        n.neighbours().is_subset(&possible),
        "BYE to the former homes",
    )?;
    check(
        "OVL-15",
        (&n.wiretap.told(BYE) & &(&n.linked() - &possible)).len() <= 1,
        "idle links to be closed",
    )
}

fn client_takes_a_shortcut(n: &mut Network) -> Result<()> {
    n.start(open(Value::Null), BEHIND_NAT)?;
    let mut is_sought = false;
    for _ in 0..3 {
        let friend = n.stranger()?;
        for _ in 0..6 {
            n.deliver("RNG-21", PORT, friend)?;
            n.wait(SECOND)?;
        }
        let status = n.sim.ask_at_once(friend, request::Status::new())?;
        let relays =
            BTreeSet::from_iter(status.links.iter().filter_map(|it| n.sim.node_at(it.peer)));
        check(
            "OVL-22",
            !relays.is_disjoint(&n.linked()),
            "a link to a relay of its friend",
        )
        .or_note(&mut n.node)?;
        is_sought |= n.wiretap.routed(FIND, n.handle(friend)?).next().is_some();
    }
    check("OVL-22", is_sought, "a FIND").or_note(&mut n.node)?;
    let absent = n.stranger()?;
    n.inject(Fault::Crash(absent))?;
    n.wait(MINUTE)?;
    n.wiretap.loses = vec![FIND];
    n.send(PORT, absent)?;
    let handle = n.handle(absent)?;
    n.within(MINUTE, |n| n.wiretap.routed(FIND, handle).next().is_some())?;
    n.wait(5 * SECOND)?;
    check(
        "OVL-42",
        n.wiretap.routed(FIND, handle).count() >= 3,
        "a lost FIND to be repeated every 2 s",
    )
    .or_note(&mut n.node)
}

fn client_comes_back_after_outages(n: &mut Network) -> Result<()> {
    n.start(open(Value::Null), BEHIND_NAT)?;
    let former = homes(n)?;
    n.inject(Fault::Partition(vec![PORT]))?;
    n.wait(5 * MINUTE)?;
    crash_all(n, &former)?;
    n.wait(5 * MINUTE)?;
    n.inject(Fault::Heal)?;
    check_always(
        "RNG-15",
        has_homes_within(n, 3 * MINUTE)?,
        "homes after an outage of ten minutes",
    )?;
    n.wait(30 * SECOND)?;
    n.meet_strangers("RNG-15")?;
    n.inject(Fault::Crash(PORT))?;
    n.pause(3 * DAY)?;
    n.wait(2 * MINUTE)?;
    n.inject(Fault::Start(PORT))?;
    check(
        "RNG-7",
        has_homes_within(n, MINUTE)?,
        "homes after three days",
    )?;
    n.wait(30 * SECOND)?;
    n.meet_strangers("RNG-7")
}

fn client_avoids_homes_that_fail(n: &mut Network) -> Result<()> {
    n.start(open(Value::Null), BEHIND_NAT)?;
    let unreachable = BTreeSet::from_iter(homes(n)?.into_iter().take(2));
    for home in &unreachable {
        n.inject(Fault::Cut(PORT, *home))?;
    }
    n.members.retain(|it| !unreachable.contains(it));
    check(
        "RNG-13",
        has_homes_within(n, 3 * MINUTE)?,
        "other homes than those that it cannot dial",
    )
    .or_note(&mut n.node)?;
    n.inject(Fault::Crash(PORT))?;
    for home in &unreachable {
        n.inject(Fault::Repair(PORT, *home))?;
        n.inject(Fault::Turn(*home, Some(Behaviour::BlackHole)))?;
    }
    n.inject(Fault::Start(PORT))?;
    n.wait(MINUTE)?;
    check(
        "RNG-29",
        has_homes_within(n, 4 * MINUTE)?,
        "other homes than those that drop its relay probes",
    )
    .or_note(&mut n.node)
}

fn member_does_its_upkeep(n: &mut Network) -> Result<()> {
    n.start(open(Value::Null), PUBLIC)?;
    check(
        "OVL-34",
        published(n)?["serves"] == true,
        "a public node to find out that it serves",
    )?;
    check(
        "RNG-4",
        n.wiretap.is_member,
        "a node that serves to be a member",
    )?;
    check("RNG-8", has_leaf_set_within(n, 0)?, "links to its leaf set")?;
    check("RNG-7", has_homes_within(n, 0)?, "two homes")?;
    n.meet_strangers("RNG-21")?;
    n.wait(EPOCH)?;
    n.wiretap.sent.clear();
    n.wiretap.parted.clear();
    n.wiretap.dials = 0;
    let before = n.neighbours();
    n.wait(with_slack(EPOCH))?;
    let has_dialled = n.wiretap.dials > 0;
    let lasting = &before & &n.neighbours();
    check(
        "RNG-12",
        (&n.leaf_set()? | &homes(n)?).is_disjoint(&n.wiretap.parted),
        "no BYE for a link that is needed",
    )?;
    check(
        "RNG-17",
        lasting.is_subset(&n.wiretap.recipients(LINKS)),
        "LINKS in each epoch",
    )?;
    check(
        "OVL-21",
        lasting.is_subset(&n.wiretap.recipients(KEEP)),
        "its peer record for its neighbours in each epoch",
    )?;
    check(
        "OVL-12",
        published(n)?["serves"] == true,
        "a member to stay one",
    )?;
    check(
        "RNG-10",
        n.wiretap.routed(NEAR, n.position(PORT)?).next().is_some(),
        "NEAR for its own position in each epoch",
    )?;
    n.meet_strangers("RNG-21")?;
    check(
        "RNG-15",
        has_dialled,
        "a dial of a remembered node in each epoch",
    )
    .or_note(&mut n.node)
}

fn member_keeps_long_links(n: &mut Network) -> Result<()> {
    n.start(open(Value::Null), PUBLIC)?;
    // In so small a ring, both aims may fall on members that are neighbours anyway.
    for _ in 0..6 {
        n.wait(MINUTE)?;
        let far = &(&n.neighbours() - &n.leaf_set()?) - &n.possible_homes()?;
        if !n.wiretap.told(ASK).is_disjoint(&far) {
            return Ok(());
        }
        n.inject(Fault::Crash(PORT))?;
        n.sim.inject(Fault::Move(PORT))?;
        n.wiretap.sent.clear();
        n.inject(Fault::Start(PORT))?;
        n.wait(2 * MINUTE)?;
    }
    check(
        "RNG-11",
        false,
        "a long link from at least one of six positions",
    )
}

fn member_does_its_share(n: &mut Network) -> Result<()> {
    n.start(open(Value::Null), PUBLIC)?;
    let identity = n.identity_at_port()?;
    let guest = n.sim.add_node_as(super::keys_of(&identity)?, BEHIND_NAT)?;
    for other in 1..guest {
        n.sim.inject(Fault::Cut(guest, other))?;
    }
    n.wiretap.sent.clear();
    let invite = Invite::new(n.sim.peer(PORT)?, None);
    n.sim
        .ask_at_once(guest, request::Join::new(invite.to_string()))?;
    let early = give_copy(n, &identity.handle, 1)?;
    n.wait(40 * SECOND)?;
    let names_recipient = |it: &Sent| {
        n.handle(it.to)
            .is_ok_and(|by| it.body.starts_with(&by.to_be_bytes()))
    };
    let is_passed_on = n
        .wiretap
        .all(ENVELOPE)
        .any(|it| it.to == guest && it.body.ends_with(&early));
    check(
        "RNG-21",
        is_passed_on,
        "a copy at the end of its way to wait for its recipient's link",
    )?;
    check(
        "OVL-31",
        n.neighbours().contains(&guest),
        "a YES for a newcomer that needs a home",
    )?;
    check(
        "OVL-35",
        n.wiretap.all(MEET).any(names_recipient),
        "its MEET to be passed on",
    )?;
    check(
        "RNG-17",
        slots(n, guest)?.len() >= n.neighbours().len() - 2,
        "the neighbours to hear of it",
    )?;
    for _ in 0..3 {
        let (sender, recipient) = (n.stranger()?, n.stranger()?);
        n.deliver("RNG-19", sender, guest)?;
        n.deliver("RNG-19", guest, recipient)?;
    }
    n.wait(6 * MINUTE)?;
    check(
        "RNG-12",
        !n.wiretap.told(BYE).contains(&guest),
        "no BYE for a node that needs its home",
    )?;
    let lost = n.leaf_set()?;
    crash_all(n, &lost)?;
    check(
        "RNG-8",
        has_leaf_set_within(n, 3 * MINUTE)?,
        "a new leaf set",
    )?;
    n.wait(2 * MINUTE)?;
    for node in lost {
        check(
            "RNG-16",
            slots(n, node)?.is_empty(),
            "no lost neighbour in its list",
        )?;
    }
    let sender = n.stranger()?;
    n.deliver("RNG-19", sender, guest)
}

fn member_comes_back_after_outages(n: &mut Network) -> Result<()> {
    n.start(open(Value::Null), PUBLIC)?;
    let half = (0..n.sim.node_count()).step_by(2).collect();
    let with_one = [PORT]
        .into_iter()
        .chain(n.leaf_set()?.pop_first())
        .collect();
    for (side, limit) in [
        (vec![PORT], 3 * MINUTE),
        (with_one, 3 * MINUTE),
        (half, EPOCH),
    ] {
        n.inject(Fault::Partition(side))?;
        n.wait(4 * MINUTE)?;
        n.inject(Fault::Heal)?;
        finds_its_place(n, "RNG-15", limit, "its place after a partition")?;
        n.wait(2 * MINUTE)?;
        n.meet_strangers("RNG-15")?;
    }
    n.inject(Fault::Move(PORT))?;
    finds_its_place(n, "OVL-34", EPOCH, "a new place at a new address")?;
    n.wait(MINUTE)?;
    let address = super::candidate(n.sim.socket(PORT));
    check(
        "OVL-21",
        published(n)?["addresses"][0] == address,
        "the new address in its peer record",
    )?;
    n.meet_strangers("OVL-21")
}

fn member_joins_two_rings(n: &mut Network) -> Result<()> {
    n.add_port(open(Value::Null), PUBLIC)?;
    n.grow(MEMBERS / 2, 1)?;
    n.inject(Fault::Start(PORT))?;
    n.wait(MINUTE)?;
    let first_ring = std::mem::take(&mut n.members);
    n.grow(MEMBERS / 2, 1)?;
    n.dial_entrance()?;
    n.wait(10 * SECOND)?;
    let has_asked = n
        .wiretap
        .routed(NEAR, n.position(PORT)?)
        .any(|it| n.members.contains(&it.to));
    check(
        "RNG-10",
        has_asked,
        "NEAR over a link that it has dialled without needing it",
    )?;
    n.members.extend(first_ring);
    check(
        "RNG-10",
        has_leaf_set_within(n, EPOCH)?,
        "its place in the joined ring",
    )
}

fn member_lists_no_black_hole(n: &mut Network) -> Result<()> {
    n.add_port(open(Value::Null), PUBLIC)?;
    n.grow(MEMBERS, CLIENTS)?;
    let hole = require("RNG-8", n.leaf_set()?.pop_first(), "a ring")?;
    n.inject(Fault::Turn(hole, Some(Behaviour::BlackHole)))?;
    n.inject(Fault::Start(PORT))?;
    n.within(3 * MINUTE, |n| n.neighbours().contains(&hole))?;
    n.wait(50 * SECOND)?;
    let has_sector = |n: &Network| {
        slots(n, hole).is_ok_and(|all| all.iter().any(|slot| slot["sector"] != "00000000"))
    };
    check(
        "RNG-28",
        !has_sector(n),
        "no sector in its list for a member that drops relay probes",
    )?;
    n.inject(Fault::Turn(hole, None))?;
    check(
        "RNG-28",
        n.within(EPOCH, has_sector)?,
        "that sector again once the member relays",
    )
}

fn member_varies_the_way_of_a_retry(n: &mut Network) -> Result<()> {
    n.start(open(Value::Null), PUBLIC)?;
    let mut varied = 0;
    for _ in 0..16 {
        let dst = n.node.rng.bytes(8);
        let body = give_copy(n, &dst, 2)?;
        let copies = n
            .wiretap
            .all(ENVELOPE)
            .filter(|it| it.body.ends_with(&body));
        varied += u32::from(BTreeSet::from_iter(copies.map(|it| it.to)).len() == 2);
    }
    check(
        "RNG-20",
        varied >= 4,
        "another next hop for a second attempt, where there is one",
    )
    .or_note(&mut n.node)
}
