//! What the tests share.

use core::net::SocketAddr;

use tom_core::entropy::{Drbg, Seed};
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::storage::{Capacities, Heap};
use tom_core::time::Instant;
use tom_core::{Node, Settings};

use crate::context::Context;
use crate::{Config, Engine, Peer};

pub(crate) type TestEngine = Engine<&'static SoftKeys>;

pub(crate) fn key(number: u8) -> PublicKey {
    *SoftKeys::from_seed([number; 32]).public()
}

pub(crate) fn addr(number: u8) -> SocketAddr {
    ([198, 51, number, 1], 4433).into()
}

pub(crate) fn peer(number: u8) -> Peer {
    Peer::at(key(number), &[addr(number)])
}

pub(crate) fn rng() -> Drbg {
    Drbg::new(&Seed::new([1; 32]), "test")
}

pub(crate) fn engine_with(
    number: u8,
    settings: Settings,
    capacities: Capacities,
    config: Config,
    now: Instant,
) -> TestEngine {
    let mut engine = unclocked_engine(number, settings, capacities, config, now);
    engine.clock(now, 1_800_000_000_000 + now.as_millis());
    engine
}

pub(crate) fn unclocked_engine(
    number: u8,
    settings: Settings,
    capacities: Capacities,
    config: Config,
    now: Instant,
) -> TestEngine {
    let keys: &SoftKeys = Box::leak(Box::new(SoftKeys::from_seed([number; 32])));
    let mut seeds = Drbg::new(&Seed::new([number; 32]), &now.as_millis().to_string());
    let heap = Heap::on_demand(capacities);
    let node = Node::with_settings(heap, keys, settings, Seed::new(seeds.array()), now).unwrap();
    Engine::new(node, keys, config, &Seed::new(seeds.array()), now)
}

/// For a test that makes a node send what its rooms would not.
pub(crate) fn context(engine: &mut TestEngine) -> &mut dyn Context {
    &mut engine.messenger
}
