//! Default engines that can talk only through relays.

use tom_core::api::Outgoing;
use tom_engine::Port;
use tom_engine::api::Hex;
use tom_engine::api::request::{OpenPort, Status, Submit};
use tom_sim::sim::{Error, Fault, Sim};

use crate::ring::{deliver, network, wait};

/// Each user writes to its partner in turn. Returns the sum of the delays, and the relay of the last message.
fn round(sim: &mut Sim, users: std::ops::Range<u32>) -> Result<(u64, Option<u32>), Error> {
    let begin = sim.now();
    let mut relay = None;
    for user in users {
        relay = Some(deliver(sim, user, user ^ 1, b"hello")?);
    }
    let took = sim.now().since(begin);
    wait(sim, 5)?;
    Ok((took.0, relay))
}

// Covers: RNG-39, RNG-40
#[test]
fn a_conversation_moves_to_a_nearer_relay_and_outlives_it() -> Result<(), Error> {
    let mut sim = network(30, 12)?;
    let users = 30..42;
    let homes = |sim: &mut Sim| -> Result<u32, Error> {
        users
            .clone()
            .map(|user| Ok(sim.ask(user, Status::new())?.network.homes))
            .sum()
    };
    assert_eq!(homes(&mut sim)?, 24);
    let rounds = (0..20).map(|_| round(&mut sim, users.clone()));
    let rounds = rounds.collect::<Result<Vec<_>, _>>()?;
    let (at_homes, _) = rounds[5];
    let (at_last, relay) = rounds[19];
    assert!(at_last < at_homes * 9 / 10, "{rounds:?}");
    assert!(homes(&mut sim)? > 24);

    sim.inject(Fault::Crash(relay.expect("a node")))?;
    round(&mut sim, users.clone())?;
    wait(&mut sim, 3_700)?;
    assert_eq!(homes(&mut sim)?, 24);
    Ok(())
}

// Covers: MRT-6
#[test]
fn what_a_relay_carries_on_a_port_or_quietly_counts_at_both_ends() -> Result<(), Error> {
    let mut sim = network(2, 2)?;
    round(&mut sim, 2..4)?;
    sim.ask(3, OpenPort::new("photos".into()).public(true))?;
    let photo = [0; 50_000];
    sim.send_on(
        2,
        Port::named("photos")?,
        Outgoing::new(sim.address(3)?.0, &photo),
    )?;
    let quiet = Submit::new(sim.address(3)?, Hex(photo.into()));
    sim.ask(2, quiet.quiet(true))?;
    wait(&mut sim, 4)?;
    for user in [2, 3] {
        let taken = sim.ask(user, Status::new())?.score.taken_bytes;
        assert!((100_000..110_000).contains(&taken), "{taken}");
    }
    Ok(())
}
