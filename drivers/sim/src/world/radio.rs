//! The driver of a node's radio: it joins the node, the core's mesh and the shared air. Spec: radio.
//!
//! A new mesh knows nothing of earlier airtime. So a durable node keeps its mesh across a restart. Any other leaves
//! its radio off until its last packet is an hour old.

mod cell;
mod mesh;
mod power;
mod watch;

use std::collections::BTreeSet;

use tom_core::api::{Input, LinkEvent, LinkId, Verdict};
use tom_core::entropy::Seed;
use tom_core::radio::MeshSettings;
use tom_core::time::{Instant, UnixTime};

use super::item::Flight;
use super::{By, Item, What, World};
use crate::check::{Invariant, Situation};
use crate::draw::Stream;
use crate::engine::Queue;
use crate::net::disorder::Damage;
use crate::net::radio::{AirSlot, LEAD, OBSERVED};
use crate::scenario::Fleet;
use crate::scenario::model::Radio;
use crate::suite::SimSuite;
use crate::time::Time;
use crate::trace::Fact;
use cell::CELL;
pub(super) use cell::Waves;
use mesh::{Mesh, call};

/// The links of a mesh have this number and those above.
pub(super) const FIRST_LINK: LinkId = LinkId(1 << 31);
/// In a [`Flight`], in place of a link: a packet from the air.
pub(crate) const PACKET: u32 = u32::MAX;

/// One node's radio and its driver.
#[derive(Clone, Debug)]
struct Station<C: SimSuite> {
    radio: Radio,
    settings: MeshSettings,
    small: bool,
    /// `None` while the radio is off.
    mesh: Option<Mesh<C>>,
    /// The mesh's links that the node has.
    links: BTreeSet<u32>,
    wake_at: Time,
    /// The packet that it sends.
    on_air: Option<(AirSlot, Vec<u8>)>,
    /// The sender of the last packet heard.
    heard: Option<u32>,
    /// When its packets of the last hour began and ended.
    sent: Vec<(Time, Time)>,
    /// When the mesh was last given something, or seen empty.
    fresh: Instant,
    /// Only a sleeper has this.
    power: Option<power::Power>,
}

impl<C: SimSuite> Station<C> {
    const fn new(radio: Radio, settings: MeshSettings, small: bool) -> Self {
        Self {
            radio,
            settings,
            small,
            mesh: None,
            links: BTreeSet::new(),
            wake_at: Time::NEVER,
            on_air: None,
            heard: None,
            sent: Vec::new(),
            fresh: Instant::ZERO,
            power: None,
        }
    }

    /// When a new mesh may start.
    fn rested_at(&self) -> Time {
        let last = self.sent.last().filter(|_| self.settings.duty < 1_000);
        last.map_or(Time::ZERO, |(_, until)| until.plus(OBSERVED))
    }
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    fn station(&mut self, node: u32) -> Option<&mut Station<C>> {
        let waves = self.waves.as_mut()?;
        waves.stations.get_mut(node as usize)?.as_mut()
    }

    /// The station of a node that runs.
    fn listening(&mut self, node: u32) -> Option<&mut Station<C>> {
        let runs = self.members.get(node as usize)?.runs(self.now);
        self.station(node).filter(|_| runs)
    }

    /// A node's mesh, and what its clock shows.
    fn mesh(&mut self, node: u32) -> Option<(&mut Mesh<C>, Instant)> {
        let local = self.members.get(node as usize)?.local(self.now);
        Some((self.station(node)?.mesh.as_mut()?, local))
    }

    /// Whether a node has links other than its radio.
    pub(super) fn has_ip(&self, node: u32) -> bool {
        self.profile(node).is_none_or(|it| self.scenario.has_ip(it))
    }

    /// The links that a node has from its mesh.
    pub(super) fn mesh_links(&self, node: u32) -> impl Iterator<Item = u32> {
        let station = self.waves.as_ref().and_then(|it| it.station(node));
        station.into_iter().flat_map(|it| it.links.iter().copied())
    }

    /// The sender of the last packet that a node has heard.
    pub(super) fn heard_last(&self, node: u32) -> Option<u32> {
        self.waves.as_ref()?.station(node)?.heard
    }

    /// A node has started. A mesh that it has kept offers its links again.
    pub(super) fn start_radio(&mut self, node: u32, keeps: bool) {
        let Some(station) = self.station(node) else {
            return;
        };
        station.mesh.take_if(|_| !keeps);
        for link in station.links.clone() {
            self.close_on_air(node, link);
        }
        self.wake_radio(node, self.now);
    }

    /// Gives the mesh the time of day, if its node has one.
    pub(super) fn tell_mesh_time(&mut self, node: u32) {
        let wall = self.members[node as usize].clock.wall_ms(self.now);
        if let (Some(wall), Some((mesh, local))) = (wall, self.mesh(node)) {
            call!(mesh, clock(local, UnixTime::from_secs(wall / 1_000)));
        }
    }

    /// Hands a datagram of the node to its mesh.
    pub(super) fn send_on_air(&mut self, node: u32, link: u32, bytes: &[u8]) {
        if let Some((mesh, local)) = self.mesh(node) {
            call!(mesh, transmit(local, LinkId(link), bytes));
            self.given(node, local);
        }
    }

    /// The node has closed or refused a link of its mesh.
    pub(super) fn close_on_air(&mut self, node: u32, link: u32) {
        if let Some((mesh, local)) = self.mesh(node) {
            call!(mesh, close(local, LinkId(link)));
        }
        if let Some(station) = self.station(node) {
            station.links.remove(&link);
        }
        self.wake_radio(node, self.now);
    }

    /// A packet has been heard.
    pub(super) fn hear_packet(&mut self, from: u32, node: u32, flight: Flight) {
        let mut packet = Vec::new();
        self.payloads.take(flight.payload, &mut packet);
        let keys = self.members[node as usize].keys.clone();
        let Some(station) = self.listening(node) else {
            return;
        };
        station.heard = Some(from);
        let radio = station.radio;
        let air = self.waves.as_ref().map(|it| &it.air);
        let snr = air.map_or(0, |air| air.snr(&radio, CELL, from, node));
        let fact = Fact::Arrived {
            from,
            under_way: flight.under_way,
            len: packet.len() as u32 + LEAD,
            frames: Vec::new(),
        };
        self.note(node, fact);
        if let Some((mesh, local)) = self.mesh(node) {
            let _noise = call!(mesh, receive(local, &keys, &packet, snr));
            self.given(node, local);
        }
    }

    /// The mesh has got something, and may have something to do at once.
    fn given(&mut self, node: u32, local: Instant) {
        if let Some(station) = self.station(node) {
            station.fresh = local;
        }
        self.wake_radio(node, self.now);
    }

    /// Schedules a node's radio, unless it is due earlier.
    pub(super) fn wake_radio(&mut self, node: u32, at: Time) {
        if let Some(station) = self.station(node).filter(|it| at < it.wake_at) {
            station.wake_at = at;
            self.due(By::Node(node), at, node, What::Radio);
        }
    }

    /// Does what is due at a node's radio, and schedules its next moment.
    pub(super) fn radio(&mut self, node: u32) {
        let now = self.now;
        let Some(station) = self.station(node).filter(|it| it.wake_at == now) else {
            return;
        };
        if let Some((slot, packet)) = station.on_air.take_if(|(slot, _)| slot.until <= now)
            && self.members[node as usize].core.is_some()
        {
            self.packet_ends(&slot, &packet);
        }
        let next = self.run_mesh(node);
        let Some(station) = self.station(node) else {
            return;
        };
        station.wake_at = Time::NEVER;
        let end = station.on_air.as_ref().map(|(slot, _)| slot.until);
        self.wake_radio(node, end.or(next).unwrap_or(Time::NEVER));
    }

    /// One turn of the driver's loop. Returns when the next is due.
    fn run_mesh(&mut self, node: u32) -> Option<Time> {
        let now = self.now;
        let station = self.listening(node)?;
        if station.mesh.is_none() {
            if station.rested_at() > now {
                return Some(station.rested_at());
            }
            self.build_mesh(node)?;
        }
        let (mesh, local) = self.mesh(node)?;
        call!(mesh, tick(local));
        self.feed_from_mesh(node);
        self.use_air(node);
        self.feed_from_mesh(node);
        self.switch_receiver(node);
        self.report_clock_error(node);
        let deadline = call!(self.mesh(node)?.0, deadline())?;
        if deadline <= local {
            // It counts as an input, so that a deadline that never moves is a livelock.
            self.checks.verdict(node, now, &Verdict::Accepted(None));
        }
        let clock = self.members[node as usize].clock;
        Some(clock.true_time_of(deadline.as_millis()).max(now))
    }

    fn build_mesh(&mut self, node: u32) -> Option<()> {
        let member = self.members.get(node as usize)?;
        let (own, local, mut seed) = (member.public, member.local(self.now), [0; 32]);
        Stream::new(self.seed, &format!("mesh {node} start {}", member.starts)).fill(&mut seed);
        let station = self.station(node)?;
        let seed = Seed::new(seed);
        match Mesh::new(station.small, &own, station.settings, &seed, local) {
            Ok(mesh) => (station.mesh, station.fresh) = (Some(mesh), local),
            Err(error) => {
                let what = format!("no mesh can be built: {error}");
                self.checks.violate(Invariant::NoBug, self.now, node, what);
            }
        }
        if self.station(node)?.settings.sleeps {
            let keys = self.members[node as usize].keys.clone();
            let gateway = self.members[Fleet::GATEWAY as usize].public;
            call!(self.mesh(node)?.0, pin_gateway(&keys, &gateway));
        }
        self.tell_mesh_time(node);
        Some(())
    }

    /// Gives the node all that its mesh has for it.
    fn feed_from_mesh(&mut self, node: u32) -> Option<()> {
        // The node's outputs need the world's buffer meanwhile.
        let mut buf = std::mem::take(&mut self.waves.as_mut()?.buf);
        let len = self.members[node as usize].core()?.max_output();
        buf.resize(buf.len().max(len), 0);
        while let Some((mesh, _)) = self.mesh(node)
            && let Some(input) = call!(mesh, poll_input(&mut buf[..len]))
        {
            self.feed_one(node, input);
        }
        self.waves.as_mut()?.buf = buf;
        Some(())
    }

    fn feed_one(&mut self, node: u32, input: Input<'_>) -> Option<()> {
        if let Input::Datagram { link, bytes } = input {
            let flight = Flight {
                link: link.0,
                payload: self.payloads.put(bytes),
                damage: Damage::None,
                landed: true,
                under_way: 0,
            };
            self.hand_in(node, self.heard_last(node).unwrap_or(node), flight);
        } else if let Input::Link(LinkEvent::Up { link, .. }) = input {
            self.station(node)?.links.insert(link.0);
            if !matches!(self.feed(node, input)?, Verdict::Accepted(_)) {
                self.close_on_air(node, link.0);
            }
        } else {
            if let Input::Link(LinkEvent::Down { link }) = input {
                self.station(node)?.links.remove(&link.0);
            }
            self.feed(node, input);
        }
        Some(())
    }

    /// Listens, and sends a packet if the mesh has one.
    fn use_air(&mut self, node: u32) -> Option<()> {
        let (now, member) = (self.now, self.members.get_mut(node as usize)?);
        let (local, waves) = (member.local(now), self.waves.as_mut()?);
        let station = waves.stations.get_mut(node as usize)?.as_mut()?;
        let mesh = station.mesh.as_mut()?;
        if station.on_air.is_some() || !call!(&*mesh, wants_air(local)) {
            return None;
        }
        if waves.air.is_busy(&station.radio, CELL, node, now) {
            call!(mesh, busy(local));
            return None;
        }
        let packet = call!(&mut *mesh, poll_packet(local, &mut [0; 255])?.to_vec());
        let len = packet.len() as u32 + LEAD;
        if call!(&*mesh, wait(local, packet.len())).as_millis() > 0 {
            self.checks.tally.saw(Situation::DutyLimit, now);
        }
        let slot = waves.air.begin(&station.radio, CELL, node, now, len);
        if let Some(power) = &mut station.power {
            power.send(slot.from, slot.until);
        }
        station.on_air = Some((slot, packet));
        member.bytes_sent += u64::from(len);
        self.checks.tally.spent.packet(len.into());
        self.checks.tally.air.packets += 1;
        self.check_duty(&slot);
        Some(())
    }
}

#[cfg(test)]
#[path = "radio_test.rs"]
mod tests;
