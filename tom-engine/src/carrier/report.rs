//! What the status says of each carrier.

use alloc::vec::Vec;

use tom_core::time::{Instant, Span};

use super::bus::Bus;
use super::description::Medium;
use super::health::{Health, Hint};
use super::line::Line;
use super::opening::first_pause;
use super::{Carrier, CarrierId};
use crate::api::Address;
use crate::api::reply::CarrierStats;

/// A hint waits for so many tries, and at least so long.
const TRIES: u64 = 4;
const LEAST_PATIENCE: Span = Span::from_secs(30);

pub(super) fn of_line(now: Instant, id: CarrierId, line: &Line) -> CarrierStats {
    let carrier = line.description();
    let patience = line.longest_pause().times(TRIES).max(LEAST_PATIENCE);
    let hint = line.health.hint(now, patience, carrier.peer.is_some());
    let hint = hint.filter(|_| line.link.is_none());
    stats(id, &carrier, &line.health, hint, [line].into_iter())
}

pub(super) fn of_bus(now: Instant, id: CarrierId, bus: &Bus) -> CarrierStats {
    let pause = first_pause(&bus.carrier, bus.carrier.round_trip);
    let patience = pause.times(TRIES).max(LEAST_PATIENCE);
    let hint = bus.health.hint_on_bus(now, patience);
    let mut stats = stats(id, &bus.carrier, &bus.health, hint, bus.lines());
    if bus.carrier.is_gateway {
        stats.guests = stats.peers.clone();
        stats.guests.extend(bus.mesh.guests().copied().map(Address));
    }
    stats
}

fn stats<'l>(
    id: CarrierId,
    carrier: &Carrier,
    health: &Health,
    hint: Option<Hint>,
    lines: impl Iterator<Item = &'l Line> + Clone,
) -> CarrierStats {
    let links = lines.filter_map(|line| line.link.as_ref());
    let paths = links.clone().map(|link| &link.path);
    CarrierStats {
        id: id.0,
        medium: match carrier.medium {
            Medium::Bytes => "bytes",
            Medium::Packets(_) => "packets",
            Medium::Bus(_) => "bus",
        }
        .into(),
        metered: carrier.is_metered || paths.clone().any(|path| path.is_metered),
        named_peer: carrier.peer.map(Address),
        peers: links.map(|link| Address(link.peer)).collect(),
        guests: Vec::new(),
        bytes_in: health.bytes_in,
        bytes_out: health.bytes_out,
        packets_in: health.packets_in,
        packets_out: health.packets_out,
        damaged: health.damaged,
        repeats: health.repeats,
        echoes: health.echoes,
        bytes_per_s: paths.clone().map(|path| path.speed()).max(),
        round_trip_ms: paths.map(|path| path.round_trip().as_millis()).min(),
        hint: hint.map(|hint| hint.name().into()),
        advice: hint.map(|hint| hint.advice().into()),
    }
}
