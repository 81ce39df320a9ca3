//! Subnets form, split and dissolve among default engines. Spec ACC-20, ACC-21, ACC-22.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use tom_sim::sim::{Error, Sim};

use crate::ring::{deliver, network, status, wait};

const HOUR: u64 = 3_600;
/// That of a computer. Spec OVL-10.
const NEIGHBOUR_LIMIT: u32 = 16;

/// Each sender writes to the recipient, so many times. Returns the relay of each sender's last message.
fn talk(
    sim: &mut Sim,
    senders: Range<u32>,
    recipient: u32,
    rounds: u32,
) -> Result<BTreeMap<u32, u32>, Error> {
    let mut relays = BTreeMap::new();
    for _ in 0..rounds {
        for sender in senders.clone() {
            relays.insert(sender, deliver(sim, sender, recipient, b"hello")?);
        }
        // After a longer pause a message takes two ways, and may arrive over either. Spec RNG-42.
        wait(sim, 2)?;
    }
    Ok(relays)
}

fn has_joined(sim: &mut Sim, node: u32) -> Result<bool, Error> {
    Ok(status(sim, node)?.network.subnets > 0)
}

fn is_linked(sim: &mut Sim, node: u32, relay: u32) -> Result<bool, Error> {
    let relay = sim.address(relay)?;
    Ok(status(sim, node)?.links.iter().any(|it| it.peer == relay))
}

/// Of these senders with their relays, those that have joined a subnet.
fn joined(sim: &mut Sim, relays: BTreeMap<u32, u32>) -> Result<Vec<(u32, u32)>, Error> {
    let mut joined = Vec::new();
    for (sender, relay) in relays {
        if has_joined(sim, sender)? {
            joined.push((sender, relay));
        }
    }
    Ok(joined)
}

#[test]
fn a_subnet_forms_in_a_long_conversation_and_dissolves_after_an_idle_day() -> Result<(), Error> {
    // A day is long to simulate, so the ring has few members.
    let mut sim = network(8, 5)?;
    let (recipient, senders) = (8, 9..13);
    let relays = talk(&mut sim, senders.clone(), recipient, 4)?;
    assert_eq!(joined(&mut sim, relays)?, []);

    let relays = talk(&mut sim, senders, recipient, 12)?;
    let joined = joined(&mut sim, relays)?;
    let [(idle, relay), (talker, _), ..] = joined[..] else {
        panic!("too few have joined: {joined:?}");
    };
    wait(&mut sim, 23 * HOUR)?;
    assert!(has_joined(&mut sim, idle)?);
    assert!(is_linked(&mut sim, idle, relay)?);

    talk(&mut sim, talker..talker + 1, recipient, 16)?;
    wait(&mut sim, HOUR + 60)?;
    assert!(!has_joined(&mut sim, idle)?);
    assert!(!is_linked(&mut sim, idle, relay)?);
    assert!(has_joined(&mut sim, talker)?);
    Ok(())
}

#[test]
fn a_subnet_forms_although_each_message_follows_a_pause() -> Result<(), Error> {
    let mut sim = network(8, 5)?;
    let (recipient, senders) = (8, 9..13);
    let mut relays = BTreeMap::new();
    for _ in 0..16 {
        relays = talk(&mut sim, senders.clone(), recipient, 1)?;
        wait(&mut sim, 30)?;
    }
    assert!(joined(&mut sim, relays)?.len() >= 2);
    Ok(())
}

const RELAYS: u32 = 20;

/// So many senders talk to one recipient. Returns their first relay, and the relays of the subnets that they join.
fn subnets_of(sim: &mut Sim, count: u32) -> Result<(u32, BTreeSet<u32>), Error> {
    let recipient = RELAYS;
    let senders = recipient + 1..recipient + 1 + count;
    let at_first = talk(sim, senders.clone(), recipient, 6)?;
    let first = at_first[&senders.start];

    let at_last = talk(sim, senders, recipient, 10)?;
    let relays = joined(sim, at_last)?.into_iter().map(|(_, relay)| relay);
    let subnets = BTreeSet::from_iter(relays);
    // No sender has begun at the relay of a further subnet, so that can only come from a split.
    let mut elsewhere = at_first.values().filter(|relay| **relay != first);
    assert!(elsewhere.all(|relay| !subnets.contains(relay)));
    Ok((first, subnets))
}

#[test]
fn a_subnet_splits_only_when_its_relay_is_full() -> Result<(), Error> {
    let mut sim = network(RELAYS, 11)?;
    let (first, subnets) = subnets_of(&mut sim, 2)?;
    assert!(status(&mut sim, first)?.network.neighbours < NEIGHBOUR_LIMIT);
    assert_eq!(subnets, [first].into());

    let mut sim = network(RELAYS, 11)?;
    let (first, subnets) = subnets_of(&mut sim, 10)?;
    assert_eq!(status(&mut sim, first)?.network.neighbours, NEIGHBOUR_LIMIT);
    assert!(subnets.contains(&first));
    assert_eq!(subnets.len(), 2);
    Ok(())
}
