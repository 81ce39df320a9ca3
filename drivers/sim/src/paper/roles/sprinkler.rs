//! A stranger floods a default engine whose messages a person reads.

use anyhow::Result;
use tom_engine::Setup;
use tom_engine::api::request::{SlowStrangers, Status};

use super::lab::{HOUR, MINUTE};
use super::{Figure, Limit};
use crate::paper::engines::{add_members, wait};
use crate::scenario::model::Nat;
use crate::sim::{Fault, Sim};

const FLOOD: u32 = 2_000;
/// More than any key gets through at once.
const BURST: u32 = 400;
const KEYS: u32 = 60;

/// All messages cross a relay, so the reader never sees a sender's IP address.
fn add_user(sim: &mut Sim) -> Result<u32> {
    let user = sim.add_node_with(Setup::native(), Nat::Symmetric)?;
    sim.join(user, 0)?;
    wait(sim, 10)?;
    Ok(user)
}

fn with_reader(seed: u64) -> Result<(Sim, u32)> {
    let mut sim = Sim::new(seed);
    add_members(&mut sim, 0, 3)?;
    let reader = add_user(&mut sim)?;
    sim.ask(reader, SlowStrangers::new(true).taken(true))?;
    Ok((sim, reader))
}

/// Returns how many are proven in that time.
fn write(sim: &mut Sim, from: u32, to: u32, count: u32, seconds: u64) -> Result<f64> {
    for number in 0..count {
        sim.send(from, to, &number.to_le_bytes())?;
    }
    wait(sim, seconds)?;
    Ok(sim.ask(from, Status::new())?.counters.delivered as f64)
}

fn received(sim: &mut Sim, node: u32) -> Result<f64> {
    Ok(sim.ask(node, Status::new())?.counters.received as f64)
}

pub(super) fn one_key(seed: u64) -> Result<Vec<Figure>> {
    let (mut sim, reader) = with_reader(seed)?;
    let friend = add_user(&mut sim)?;
    sim.send(reader, friend, b"hello")?;
    let flooder = add_user(&mut sim)?;
    write(&mut sim, flooder, reader, FLOOD, HOUR)?;
    let flood = received(&mut sim, reader)?;
    let bytes = sim.ask(reader, Status::new())?.counters.bytes_in as f64;
    let of_friend = write(&mut sim, friend, reader, FLOOD, 20)?;
    Ok(vec![
        Limit::Between(700.0, 999.0).of("a stranger's messages that are taken in an hour", flood),
        Limit::Shown.of(
            "the megabytes that its recipient gets meanwhile",
            bytes / 1e6,
        ),
        Limit::AtLeast(FLOOD.into()).of("a friend's in the next 20 s", of_friend),
    ])
}

pub(super) fn new_keys(seed: u64) -> Result<Vec<Figure>> {
    let (mut sim, reader) = with_reader(seed)?;
    let mut of_last = 0.0;
    for _ in 0..KEYS {
        let flooder = add_user(&mut sim)?;
        of_last = write(&mut sim, flooder, reader, BURST, MINUTE - 10)?;
        sim.inject(Fault::Stop(flooder))?;
    }
    let flood = received(&mut sim, reader)?;
    let newcomer = add_user(&mut sim)?;
    let of_newcomer = write(&mut sim, newcomer, reader, 20, 20)?;
    Ok(vec![
        Limit::Shown.of(
            "messages taken in an hour from a new key each minute",
            flood,
        ),
        Limit::AtMost(100.0).of("those of the last key", of_last),
        Limit::AtLeast(20.0).of("of an honest newcomer's 20 afterwards", of_newcomer),
    ])
}
