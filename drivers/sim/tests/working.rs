//! At a full relay, a default engine that works is served better than one that hides. Spec ACC-28.
//!
//! ```text
//!  CLIENT ── WORKER ──┐
//!             HIDER ──┴── RELAY ── SINK
//! ```
//!
//! The worker and the relay are members of a ring. The other three are behind NATs.

use tom_engine::Setup;
use tom_engine::api::request::Status;
use tom_sim::scenario::model::Nat;
use tom_sim::sim::{Error, Event, Fault, Sim};
use tom_sim::time::Span;

use crate::ring::wait;

const RELAY: u32 = 0;
const WORKER: u32 = 1;
const HIDER: u32 = 2;
const SINK: u32 = 3;
const CLIENT: u32 = 4;
/// With fewer, the ring would be small, and have no relay probes.
const OTHER_MEMBERS: std::ops::Range<u32> = 5..9;
/// The messages that each rival sends at once.
const BURST: u32 = 200;

fn join_only(sim: &mut Sim, node: u32, home: u32) -> Result<(), Error> {
    for other in (0..OTHER_MEMBERS.end).filter(|it| ![node, home].contains(it)) {
        sim.inject(Fault::Cut(node, other))?;
    }
    sim.join(node, home)
}

/// The network, after both rivals have been the relay's neighbours for so long.
fn network_after(hours: u64) -> Result<Sim, Error> {
    let mut sim = Sim::new(1);
    for node in 0..OTHER_MEMBERS.end {
        match node {
            HIDER | SINK | CLIENT => sim.add_node_with(Setup::native(), Nat::Symmetric)?,
            _ => sim.add_node()?,
        };
    }
    for member in OTHER_MEMBERS.chain([WORKER]) {
        sim.join(member, RELAY)?;
        wait(&mut sim, 1)?;
    }
    join_only(&mut sim, HIDER, RELAY)?;
    wait(&mut sim, hours * 3_600 + 60)?;
    // Otherwise the worker could also use the accounts of other members.
    for member in OTHER_MEMBERS {
        sim.inject(Fault::Crash(member))?;
    }
    join_only(&mut sim, SINK, RELAY)?;
    join_only(&mut sim, CLIENT, WORKER)?;
    wait(&mut sim, 300)?;
    // Strangers would be slowed.
    for friend in [WORKER, HIDER, CLIENT] {
        sim.send(SINK, friend, b"hello")?;
    }
    wait(&mut sim, 60)?;
    Ok(sim)
}

/// Each rival sends 5 MB, and the worker also carries 20 MB for its client.
fn run_up_debts(sim: &mut Sim) -> Result<(), Error> {
    for node in [WORKER, HIDER, CLIENT, CLIENT, CLIENT, CLIENT].repeat(100) {
        sim.send(node, SINK, &vec![0; 50_000])?;
        let has_arrived = sim.run_until(Span::from_secs(60), |_, _, event| {
            Ok(matches!(event, Event::Message(_)))
        })?;
        assert!(has_arrived);
    }
    // The next VITALS tells the standings.
    wait(sim, 800)
}

/// Returns how much of the worker's burst and of the hider's the sink has when one of them is complete.
fn race(sim: &mut Sim) -> Result<[u32; 2], Error> {
    let standing = |node| {
        sim.ask(node, Status::new())
            .ok()?
            .score
            .relay_standing_percent
    };
    let standings = [WORKER, HIDER].map(standing);
    // A Noise link takes two long frames at a time, so these have to wait at the relay.
    for _ in 0..BURST {
        sim.send(HIDER, SINK, &[0; 2_000])?;
        sim.send(WORKER, SINK, &[0; 2_000])?;
    }
    let mut arrived = [0; 2];
    let is_complete = sim.run_until(Span::from_secs(300), |sim, _, event| {
        if let Event::Message(message) = event {
            arrived[usize::from(sim.node_at(message.from) == Some(HIDER))] += 1;
        }
        Ok(arrived.contains(&BURST))
    })?;
    println!("worker and hider: standings {standings:?}, arrived {arrived:?}");
    assert!(is_complete);
    Ok(arrived)
}

#[test]
fn a_full_relay_serves_a_worker_better_than_a_node_that_hides() -> Result<(), Error> {
    let mut sim = network_after(25)?;
    run_up_debts(&mut sim)?;
    let [worker, hider] = race(&mut sim)?;
    assert!(hider < worker * 9 / 10);
    Ok(())
}

#[test]
fn both_are_served_alike_at_first() -> Result<(), Error> {
    let [worker, hider] = race(&mut network_after(0)?)?;
    assert!(worker.abs_diff(hider) < BURST / 20);
    Ok(())
}
