//! A client, behind a NAT. It is judged by what strangers and its homes can see. Spec: client.

use anyhow::Result;
use serde_json::Value;
use tom_sim::draw::Chance;
use tom_sim::sim::Fault;

use super::custody::leave;
use super::ring::{crash_all, has_homes_within, homes, names_its_relays};
use super::{BEHIND_NAT, EPOCH, MEMBERS, Network, PORT};
use crate::behaviour::{Case, DAY, HOUR, MINUTE, SECOND, check};
use crate::craft::neighbour::NEED;

pub(super) const CASES: &[Case<Network>] = cases! { "network", "client";
    client_finds_homes_and_keeps_them: "OVL-21 OVL-41 RNG-7 RNG-12 RNG-21",
    client_replaces_lost_homes: "OVL-41 RNG-7 RNG-9 RNG-13",
    client_moves_as_the_ring_grows: "RNG-7 RNG-9 RNG-12",
    client_returns_after_an_outage: "RNG-7 RNG-15",
    client_gets_its_held_mail: "DLV-17 RNG-7",
    client_loses_nothing_over_lossy_links: "DLV-8 DLV-17 SES-22 SES-31",
};

/// For a link to time out, a failed member to be left out, and two searches. Each wait for it allows twice that.
const NEW_HOMES: u64 = 4 * MINUTE;
/// For a change to reach the ring in a peer record.
const NEW_RECORD: u64 = 2 * MINUTE;

fn expect_homes(n: &mut Network, rule: &'static str, expected: &str) -> Result<()> {
    check(rule, has_homes_within(n, NEW_HOMES)?, expected)?;
    n.wait(NEW_RECORD)?;
    check(
        "OVL-41",
        names_its_relays(n)?,
        "its homes in its peer record",
    )?;
    n.meet_strangers(rule)
}

fn client_finds_homes_and_keeps_them(n: &mut Network) -> Result<()> {
    /// A client at rest sends about a hundred in an epoch.
    const MOST_FRAMES: usize = 1_000;
    n.start(Value::Null, BEHIND_NAT)?;
    expect_homes(n, "RNG-7", "two homes around its handle")?;
    let has_asked = (&homes(n)? & &n.wiretap.told(NEED)).len() >= 2;
    check("RNG-7", has_asked, "NEED to both")?;
    check("RNG-4", !n.wiretap.is_member, "a client not to be a member")?;
    n.wait(EPOCH)?;
    n.wiretap.sent.clear();
    n.wiretap.parted.clear();
    n.wait(EPOCH)?;
    check(
        "RNG-12",
        homes(n)?.is_disjoint(&n.wiretap.parted),
        "no BYE with a home",
    )?;
    check(
        "OVL-8",
        n.wiretap.sent.len() <= MOST_FRAMES,
        "no flood of frames at rest",
    )?;
    expect_homes(n, "RNG-12", "homes that last")
}

fn client_replaces_lost_homes(n: &mut Network) -> Result<()> {
    n.start(Value::Null, BEHIND_NAT)?;
    check("RNG-7", has_homes_within(n, NEW_HOMES)?, "two homes")?;
    crash_all(n, &homes(n)?)?;
    let stranger = n.stranger()?;
    let mail = [n.send(PORT, stranger)?, n.send(stranger, PORT)?];
    expect_homes(n, "RNG-9", "two new homes")?;
    n.expect_proof("RNG-21", &mail, EPOCH)
}

fn client_moves_as_the_ring_grows(n: &mut Network) -> Result<()> {
    n.add_port(Value::Null, BEHIND_NAT)?;
    n.grow(4, 2)?;
    n.inject(Fault::Start(PORT))?;
    n.wait(MINUTE)?;
    n.meet_strangers("RNG-21")?;
    n.grow(MEMBERS, 4)?;
    expect_homes(n, "RNG-9", "homes that move as the ring grows")?;
    n.wait(EPOCH)?;
    let has_left = n.neighbours().is_subset(&n.possible_homes()?);
    check("RNG-12", has_left, "BYE to the former homes")
}

fn client_returns_after_an_outage(n: &mut Network) -> Result<()> {
    n.start(Value::Null, BEHIND_NAT)?;
    n.inject(Fault::Partition(vec![PORT]))?;
    n.wait(10 * MINUTE)?;
    n.inject(Fault::Heal)?;
    expect_homes(n, "RNG-7", "homes after an outage of ten minutes")?;
    n.inject(Fault::Crash(PORT))?;
    n.pause(3 * DAY)?;
    n.wait(2 * MINUTE)?;
    n.inject(Fault::Start(PORT))?;
    expect_homes(n, "RNG-7", "homes after three days")
}

fn client_gets_its_held_mail(n: &mut Network) -> Result<()> {
    n.start(Value::Null, BEHIND_NAT)?;
    let (friend, stranger) = (n.stranger()?, n.stranger()?);
    for _ in 0..5 {
        n.deliver("RNG-21", friend, PORT)?;
    }
    leave(n, PORT)?;
    let mail = [n.send(friend, PORT)?, n.send(stranger, PORT)?];
    n.wait(30 * SECOND)?;
    n.inject(Fault::Crash(friend))?;
    n.inject(Fault::Crash(stranger))?;
    n.pause(20 * HOUR)?;
    n.wait(2 * MINUTE)?;
    n.inject(Fault::Start(PORT))?;
    n.expect_arrival("RNG-7", &mail, NEW_HOMES)?;
    n.wait(MINUTE)?;
    check(
        "DLV-17",
        n.payloads(PORT).len() == 7,
        "each message once, whichever holders bring it",
    )?;
    n.inject(Fault::Crash(PORT))?;
    n.inject(Fault::Start(friend))?;
    n.inject(Fault::Start(stranger))?;
    n.expect_proof("DLV-17", &mail, 3 * MINUTE)
}

fn client_loses_nothing_over_lossy_links(n: &mut Network) -> Result<()> {
    /// The friends' sessions pass into a second epoch.
    const ROUNDS: usize = 80;
    n.start(Value::Null, BEHIND_NAT)?;
    let friends = [n.stranger()?, n.stranger()?];
    n.inject(Fault::Loss(Some(Chance::from_unit(0.05))))?;
    let mut mail = Vec::new();
    for round in 0..ROUNDS {
        for friend in friends {
            mail.push(n.send(friend, PORT)?);
            if round % 20 == 0 {
                mail.push(n.send(PORT, friend)?);
            }
        }
        n.wait(SECOND / 2)?;
    }
    n.inject(Fault::Loss(None))?;
    n.expect_proof("DLV-8", &mail, EPOCH)?;
    let is_once = n.payloads(PORT).len() == ROUNDS * friends.len();
    check("DLV-17", is_once, "each message once")?;
    n.inject(Fault::Crash(PORT))?;
    n.inject(Fault::Start(PORT))?;
    n.wait(2 * MINUTE)?;
    let into_lost_sessions = [n.send(friends[0], PORT)?, n.send(friends[1], PORT)?];
    n.expect_proof("SES-31", &into_lost_sessions, 2 * MINUTE)
}
