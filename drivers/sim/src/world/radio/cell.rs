//! Who has a radio, who hears whom, and what becomes of each packet.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use tom_core::radio::Medium;

use super::power::Power;
use super::{FIRST_LINK, PACKET, Station};
use crate::check::Situation;
use crate::engine::Queue;
use crate::net::Why;
use crate::net::disorder::Damage;
use crate::net::latency::Table;
use crate::net::radio::{Air, AirSlot, Ground, LEAD, mesh_settings};
use crate::scenario::model::{Profile, Shape};
use crate::scenario::{Fleet, Scenario, Schedule};
use crate::suite::SimSuite;
use crate::world::flight::micros;
use crate::world::item::Flight;
use crate::world::{By, Item, What, World, size};

/// All radios of a run share one channel.
pub(super) const CELL: u32 = 0;

/// All radios of a run.
#[derive(Clone, Debug)]
pub(in crate::world) struct Waves<C: SimSuite> {
    pub(super) air: Air,
    /// By node.
    pub(super) stations: Vec<Option<Station<C>>>,
    /// Holds any input from any mesh.
    pub(super) buf: Vec<u8>,
    pub(super) fleet: Option<Fleet>,
}

impl<C: SimSuite> Waves<C> {
    /// `None` if nobody has a radio.
    pub(in crate::world) fn new(
        scenario: &Scenario,
        schedule: &Schedule,
        table: &Table,
        seed: u64,
    ) -> Option<Box<Self>> {
        let profiles = scenario.profiles();
        profiles.iter().find_map(|it| scenario.radio_of(it))?;
        let is_gateway = |it: &Profile| it.radio.is_some() && scenario.has_ip(it);
        let gateways = profiles.iter().any(is_gateway);
        let station = |node: u32| {
            let place = schedule.profiles.get(node as usize).copied();
            let profile = profiles.get(usize::from(place.unwrap_or(0)))?;
            let radio = scenario.radio_of(profile)?;
            let settings = mesh_settings(&radio, scenario.topology.mtu)
                .link(FIRST_LINK)
                .relay(profile.relays)
                .gateway(is_gateway(profile))
                .join(gateways && !is_gateway(profile));
            Some(Station::new(radio, settings, size::is_small(profile.size)))
        };
        let stations: Vec<_> = (0..scenario.topology.nodes).map(station).collect();
        let mut air = if matches!(scenario.topology.shape, Shape::None | Shape::Open { .. }) {
            Air::new(Ground::for_radios(stations.iter().flatten().count()), seed)
        } else {
            Air::of_pairs(&schedule.links, seed)
        };
        if let Table::Coordinates(points) = table
            && scenario.places_radios()
        {
            air.sites = points.iter().map(|&(x, y)| [x as i64, y as i64]).collect();
        }
        let buf = Vec::new();
        Some(Box::new(Self {
            air,
            stations,
            buf,
            fleet: None,
        }))
    }

    /// Gives all radios the fleet's preamble, and lets those sleep that do not relay.
    pub(in crate::world) fn equip(&mut self, fleet: &Fleet, scenario: &Scenario) {
        self.air.preamble = fleet.preamble.into();
        for station in self.stations.iter_mut().flatten() {
            let settings = &mut station.settings;
            if let Medium::Lora(lora) = &mut settings.medium {
                lora.preamble = fleet.preamble;
            }
            settings.sleeps = settings.join && !settings.relay;
            // A repeater needs no time, and gets no mail.
            settings.join = settings.sleeps;
            station.power = settings
                .sleeps
                .then(|| Power::new(scenario.scenario.warmup));
        }
        self.fleet = Some(fleet.clone());
    }

    pub(in crate::world) fn site(&self, node: u32) -> Option<(i64, i64)> {
        self.air.sites.get(node as usize).map(|&[x, y]| (x, y))
    }

    pub(super) fn station(&self, node: u32) -> Option<&Station<C>> {
        self.stations.get(node as usize)?.as_ref()
    }

    /// The radios in range of a node that use its modulation.
    fn listeners(&self, node: u32) -> Vec<u32> {
        let tuned = |node| {
            self.station(node)
                .map(|it| (it.radio.sf, it.radio.bandwidth))
        };
        let mut near = self.air.near(CELL, node, self.stations.len() as u32);
        near.retain(|other| tuned(*other).is_some() && tuned(*other) == tuned(node));
        near
    }

    /// The nodes that a packet of this one reaches in three hops or more, and not in fewer.
    fn far_from(&self, node: u32) -> BTreeSet<u32> {
        let (mut seen, mut far) = (BTreeSet::from([node]), BTreeSet::new());
        let mut next = VecDeque::from([(node, 0)]);
        while let Some((at, hops)) = next.pop_front() {
            if hops >= 3 {
                far.insert(at);
            }
            if hops == 0 || self.station(at).is_some_and(|it| it.settings.relay) {
                let new = self.listeners(at).into_iter().filter(|it| seen.insert(*it));
                next.extend(new.map(|it| (it, hops + 1)));
            }
        }
        far
    }
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Two nodes of a contact trace come into range, or leave it.
    pub(in crate::world) fn bring_in_range(&mut self, a: u32, b: u32, near: bool) {
        if let Some(waves) = &mut self.waves {
            waves.air.pair(a, b, near);
        }
    }

    /// The numbers of the messages whose ends are at least three hops apart on the air.
    pub(in crate::world) fn far_messages(&self) -> BTreeSet<u32> {
        let Some(waves) = &self.waves else {
            return BTreeSet::new();
        };
        let mut known = BTreeMap::new();
        let far = self.checks.offered().filter(|told| {
            let far = known.entry(told.from);
            far.or_insert_with(|| waves.far_from(told.from))
                .contains(&told.to)
        });
        far.map(|told| told.number).collect()
    }

    /// A packet has ended. Everybody in range gets it, or loses it for a reason of their own.
    pub(super) fn packet_ends(&mut self, slot: &AirSlot, packet: &[u8]) {
        let (now, node, len) = (self.now, slot.node, packet.len() as u32 + LEAD);
        let listeners = self.waves.as_ref().map(|it| it.listeners(node));
        for to in listeners.unwrap_or_default() {
            self.count_received(to, len.into());
            if let Some(why) = self.missed(slot, to, len) {
                self.air.count(why);
                self.note_loss(node, to, Some(why), None);
                continue;
            }
            let flight = Flight {
                link: PACKET,
                payload: self.payloads.put(packet),
                damage: Damage::None,
                landed: true,
                under_way: micros(now.since(slot.from)),
            };
            self.due(By::Node(node), now, to, What::Datagram(flight));
        }
    }

    /// Why a listener does not get a packet, if it does not.
    fn missed(&mut self, slot: &AirSlot, to: u32, len: u32) -> Option<Why> {
        let waves = self.waves.as_ref()?;
        let awake = self.members[to as usize].runs(slot.locks);
        let station = waves.station(to)?;
        let listens = station
            .power
            .is_none_or(|power| power.hears(slot.locks, slot.until));
        if !awake || !listens || station.mesh.is_none() {
            return Some(Why::Asleep);
        }
        if !waves.air.received(slot, to) {
            if waves.air.collided(slot, to) {
                self.checks.tally.saw(Situation::RadioCollision, self.now);
            }
            return Some(Why::Air);
        }
        self.air.fades(slot.node, to, slot.from, len)
    }
}
