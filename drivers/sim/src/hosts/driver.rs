//! What a driver does for each engine: its socket, its timer and its disk.

#[cfg(test)]
mod duties;

use std::collections::{BTreeMap, VecDeque};
use std::net::{Ipv4Addr, SocketAddr};

use tom_core::api::{Policy, SocketId};
use tom_core::entropy::Seed;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::storage::{Capacities, Heap};
use tom_core::time::{self as core_time, Instant};
use tom_core::{Node, Settings};
use tom_engine::api::{Event, Reply, request};
use tom_engine::{Config, Contacts, Engine, Output, StoreKey};

use super::apps::{Asked, Task};
use super::lanes::Direction;
use super::{Due, Hosts, Packet};
use crate::check::Invariant;
use crate::draw::Stream;
use crate::engine::Key;
use crate::net::Why;
use crate::net::clock::true_wall_ms;
use crate::net::cost::IP_UDP;
use crate::scenario::model::{Open, Profile};
use crate::time::{Span, Time};
use crate::world::{WRITE_TIME, size};

/// Public addresses begin here, each in a /24 of its own.
const FIRST_IP: Ipv4Addr = Ipv4Addr::new(11, 0, 0, 1);
const PORT: u16 = 4433;
/// Spec DRV-26.
const CLOCK_INTERVAL: Span = Span::from_secs(60);

/// The kinds of inputs in the run's hash.
enum Hashed {
    Packet,
    Tick,
    Write,
}

/// A record's version and bytes.
type Record = (u32, Vec<u8>);

/// A machine, and its engine while that runs.
pub(super) struct Host {
    keys: SoftKeys,
    settings: Settings,
    capacities: Capacities,
    engine: Option<Box<Engine<SoftKeys>>>,
    pub(super) addr: Option<SocketAddr>,
    /// The invite that it made when it last started.
    pub(super) invite: String,
    pub(super) starts: u32,
    pub(super) started_at: Time,
    /// It knows no ports, and is classical.
    pub(super) is_old: bool,
    /// It runs an application.
    pub(super) uses_ports: bool,
    pub(super) packets_sent: u64,
    pub(super) wake_at: Time,
    clock_at: Time,
    disk: BTreeMap<StoreKey, Record>,
    backup: Option<BTreeMap<StoreKey, Record>>,
    /// Writes under way, oldest first, with the time when each is durable. `None` removes the record.
    writes: VecDeque<(Time, StoreKey, Option<Record>)>,
    /// The payloads that its application has got.
    #[cfg(test)]
    received: Vec<Vec<u8>>,
}

impl Host {
    pub(super) fn new(
        identities: &mut Stream,
        profile: &Profile,
        open: Option<Open>,
        uses_ports: bool,
    ) -> Self {
        Self {
            keys: SoftKeys::from_seed(random_bytes(identities)),
            settings: size::settings(profile, open),
            capacities: size::limits(profile.size).into(),
            engine: None,
            addr: None,
            invite: String::new(),
            starts: 0,
            started_at: Time::ZERO,
            is_old: false,
            uses_ports,
            packets_sent: 0,
            wake_at: Time::NEVER,
            clock_at: Time::ZERO,
            disk: BTreeMap::new(),
            backup: None,
            writes: VecDeque::new(),
            #[cfg(test)]
            received: Vec::new(),
        }
    }

    pub(super) fn address(&self) -> PublicKey {
        *self.keys.public()
    }

    pub(super) const fn is_up(&self) -> bool {
        self.engine.is_some()
    }

    pub(super) fn running(&self) -> Option<&Engine<SoftKeys>> {
        self.engine.as_deref()
    }

    pub(super) fn records(&self) -> usize {
        self.disk.len()
    }

    pub(super) fn has_stored(&self, payload: &[u8]) -> bool {
        self.disk
            .values()
            .any(|(_, record)| record.ends_with(payload))
    }

    fn write(&mut self, key: StoreKey, record: Option<Record>) {
        match record {
            Some(record) => self.disk.insert(key, record),
            None => self.disk.remove(&key),
        };
    }
}

fn random_bytes(stream: &mut Stream) -> [u8; 32] {
    let mut bytes = [0; 32];
    stream.fill(&mut bytes);
    bytes
}

fn len_on_wire(packet: &[u8]) -> u32 {
    packet.len() as u32 + IP_UDP
}

impl Hosts<'_> {
    pub(super) const fn instant(&self) -> Instant {
        Instant::from_millis(self.now.as_millis())
    }

    pub(super) fn engine(&mut self, node: u32) -> Result<&mut Engine<SoftKeys>, String> {
        let engine = self.hosts[node as usize].engine.as_deref_mut();
        engine.ok_or_else(|| format!("node {node} is down"))
    }

    pub(super) fn start(&mut self, node: u32, moves: bool, forget: bool) -> Result<(), String> {
        let now = self.instant();
        let host = &mut self.hosts[node as usize];
        if host.engine.is_some() {
            return Err(format!("node {node} is up"));
        }
        if forget {
            host.disk.clear();
        }
        let unused = Ipv4Addr::from_bits(FIRST_IP.to_bits() + ((self.owners.len() as u32) << 8));
        let addr = host.addr.filter(|_| !moves);
        let addr = *host.addr.insert(addr.unwrap_or((unused, PORT).into()));
        self.owners.insert(addr, node);

        host.starts += 1;
        host.started_at = self.now;
        let name = format!("node {node} start {}", host.starts);
        let mut entropy = Stream::new(self.setup.seed, &name);
        let mut seed = || Seed::new(random_bytes(&mut entropy));
        let heap = Heap::on_demand(host.capacities);
        let is_hybrid = self.options.hybrid && !host.is_old;
        let settings = host.settings.hybrid(is_hybrid.then_some(Policy::Prefer));
        let core = Node::with_settings(heap, host.keys.clone(), settings, seed(), now)
            .map_err(|error| format!("node {node} cannot be built: {error}"))?;
        let mut config = Config::default();
        config.fragments = self.options.fragments;
        (config.ports, config.files) = (!host.is_old, true);
        config.join.contacts = self.options.contact_memory.then(Contacts::default);
        let mut engine = Box::new(Engine::new(core, host.keys.clone(), config, &seed(), now));
        engine.clock(now, true_wall_ms(self.now));
        host.clock_at = self.now.plus(CLOCK_INTERVAL);
        for (key, (version, bytes)) in &host.disk {
            let _may_have_expired =
                engine.restore(now, *key, *version, bytes, core_time::Span::ZERO);
        }
        engine.advertise(now, &[addr]);
        host.engine = Some(engine);
        // Restored records may have filled the engine's outputs.
        self.drain(node);
        self.ask(node, request::Invite::new(), Asked::Surely)?;
        self.note_started(node);
        self.serve_again(node)
    }

    pub(super) fn back_up(&mut self, node: u32) {
        let host = &mut self.hosts[node as usize];
        host.backup = Some(host.disk.clone());
    }

    pub(super) fn roll_back(&mut self, node: u32) -> Result<(), String> {
        let backup = self.hosts[node as usize]
            .backup
            .clone()
            .ok_or_else(|| format!("node {node} has no backup"))?;
        self.stop(node, false)?;
        self.hosts[node as usize].disk = backup;
        self.note_rolled_back(node);
        self.start(node, false, false)
    }

    pub(super) fn stop(&mut self, node: u32, finish_writes: bool) -> Result<(), String> {
        self.engine(node)?;
        let host = &mut self.hosts[node as usize];
        (host.engine, host.wake_at) = (None, Time::NEVER);
        let writes = std::mem::take(&mut host.writes);
        if finish_writes {
            for (_, key, record) in writes {
                host.write(key, record);
            }
        } else {
            self.lose_unsynced_writes(node);
        }
        self.note_stopped(node, !finish_writes);
        self.end_subscription(node);
        self.apps.asked.retain(|(asker, _), _| *asker != node);
        Ok(())
    }

    pub(super) fn wake(&mut self, key: Key, node: u32) {
        let now = self.instant();
        let host = &mut self.hosts[node as usize];
        // The queue cannot cancel an entry, so one whose deadline has moved still comes.
        let Some(engine) = host.engine.as_mut().filter(|_| host.wake_at == self.now) else {
            return;
        };
        host.wake_at = Time::NEVER;
        if host.clock_at <= self.now {
            engine.clock(now, true_wall_ms(self.now));
            host.clock_at = self.now.plus(CLOCK_INTERVAL);
        }
        engine.tick(now);
        self.hash.event(node, key, Hashed::Tick as u32, &[]);
        self.drain(node);
    }

    /// Completes the oldest write, unless it has ended with its engine.
    pub(super) fn finish_write(&mut self, key: Key, node: u32) {
        let host = &mut self.hosts[node as usize];
        let Some((_, name, record)) = host.writes.pop_front_if(|(at, ..)| *at <= self.now) else {
            return;
        };
        self.hash.event(node, key, Hashed::Write as u32, &name.0);
        self.complete_write(node, name, record);
    }

    /// Completes the oldest write before it is due. Returns false if there is none.
    pub(super) fn hurry_write(&mut self, node: u32) -> bool {
        let Some((_, name, record)) = self.hosts[node as usize].writes.pop_front() else {
            return false;
        };
        self.complete_write(node, name, record);
        true
    }

    fn complete_write(&mut self, node: u32, name: StoreKey, record: Option<Record>) {
        let now = self.instant();
        let host = &mut self.hosts[node as usize];
        if let (Some(engine), Some((version, _))) = (&mut host.engine, &record) {
            let _only_refused_while_restoring = engine.stored(now, name, *version, true);
        }
        host.write(name, record);
        self.drain(node);
    }

    pub(super) fn arrive(&mut self, packet: Packet) {
        let len = len_on_wire(self.payloads.get(packet.bytes));
        let landed = self.path.land(packet.node, self.now, len).ok();
        match landed.and_then(|at| self.cross_lane(packet.node, Direction::Down, at, len)) {
            Some(through) => self.schedule(through, Due::Receive(packet)),
            None => self.payloads.free(packet.bytes),
        }
    }

    fn cross_lane(&mut self, node: u32, direction: Direction, at: Time, len: u32) -> Option<Time> {
        let through = self.lanes.cross(node, direction, at, len);
        if through.is_none() {
            self.path.count(Why::Queue);
        }
        through
    }

    pub(super) fn receive(&mut self, key: Key, packet: Packet) {
        let (now, node, mut bytes) = (self.instant(), packet.node, Vec::new());
        self.payloads.take(packet.bytes, &mut bytes);
        let host = &mut self.hosts[node as usize];
        let Some(engine) = host
            .engine
            .as_mut()
            .filter(|_| host.addr == Some(packet.to))
        else {
            return self.path.count(Why::Asleep);
        };
        self.hash.event(node, key, Hashed::Packet as u32, &bytes);
        let _lost_if_refused =
            engine.packet(now, SocketId::LISTENER, packet.from.into(), &mut bytes);
        self.drain(node);
    }

    /// Carries out all that an engine wants, and sets its timer.
    pub(super) fn drain(&mut self, node: u32) {
        let Some(mut engine) = self.hosts[node as usize].engine.take() else {
            return;
        };
        loop {
            while let Some(output) = engine.poll() {
                self.carry_out(node, &mut engine, output);
            }
            let Some(batch) = engine.packets() else { break };
            for packet in batch.packets() {
                self.transmit(node, batch.path.remote, packet);
            }
            engine.packets_sent();
        }
        let due = |at: Instant| Time(Span::from_millis(at.as_millis()).0).max(self.now);
        let wake_at = engine.deadline().map_or(Time::NEVER, due);
        let host = &mut self.hosts[node as usize];
        host.engine = Some(engine);
        if std::mem::replace(&mut host.wake_at, wake_at) != wake_at && wake_at != Time::NEVER {
            self.schedule(wake_at, Due::Wake(node));
        }
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "there is no other transport, no NAT, no resolver and no local network"
    )]
    fn carry_out(&mut self, node: u32, engine: &mut Engine<SoftKeys>, output: Output) {
        let host = &mut self.hosts[node as usize];
        match output.contacts_as_record() {
            Output::Message(message) => {
                #[cfg(test)]
                host.received.push(message.payload.clone());
                let (from, payload) = (message.from, &message.payload);
                let result = self
                    .ledger
                    .received(self.now, node, host.starts, from, payload);
                self.check(node, result);
                self.check_admission(node, from.into(), message.port);
                let confirmed = engine.confirm(self.instant(), message.id);
                let bug = |refusal| (Invariant::NoBug, format!("cannot confirm: {refusal}"));
                self.check(node, confirmed.map_err(bug));
            }
            Output::Event(Event::Message { id, state, .. }) => {
                let may_lie = host.uses_ports;
                let sent = self.ledger.sent(id);
                let is_on_disk = || {
                    sent.as_ref()
                        .is_some_and(|(to, payload)| self.hosts[*to as usize].has_stored(payload))
                };
                // A member that lies sends past its engine, which then takes the message for the application's.
                if sent.is_some() || !may_lie {
                    let result = self.ledger.reported(self.now, id, state.0, is_on_disk);
                    self.check(node, result);
                }
            }
            Output::Event(Event::Bug { bug, .. }) => {
                self.check(node, Err((Invariant::NoBug, format!("{bug:?}"))));
            }
            Output::Reply {
                result: Ok(Reply::Invite(made)),
                ..
            } => host.invite = made.invite,
            Output::Reply { id, result, .. }
                if matches!(self.apps.asked.get(&(node, id)), Some(Asked::Now)) =>
            {
                self.apps.asked.remove(&(node, id));
                self.apps.answer = Some(result);
            }
            output @ (Output::Reply { .. }
            | Output::Event(
                Event::Transfer { .. }
                | Event::Group { .. }
                | Event::Post { .. }
                | Event::Proven { .. },
            )) => self.later(Span(0), node, Task::Output(output)),
            output @ Output::File(_) => self.later(WRITE_TIME, node, Task::Output(output)),
            Output::Store {
                key,
                version,
                bytes,
                ..
            } => self.begin_write(node, key, Some((version, bytes.to_vec()))),
            Output::Forget(key) => self.begin_write(node, key, None),
            _ => {}
        }
    }

    fn begin_write(&mut self, node: u32, key: StoreKey, record: Option<Record>) {
        let at = self.now.plus(WRITE_TIME);
        let host = &mut self.hosts[node as usize];
        host.writes.push_back((at, key, record));
        self.schedule(at, Due::Written(node));
    }

    fn transmit(&mut self, sender: u32, to: SocketAddr, packet: &[u8]) {
        let (host, len) = (&mut self.hosts[sender as usize], len_on_wire(packet));
        host.packets_sent += 1;
        self.ledger.bytes_sent += u64::from(len);
        let (Some(from), Some(&node)) = (host.addr, self.owners.get(&to)) else {
            return;
        };
        if self.cut.contains(&(sender, node)) {
            return;
        }
        let sequence = host.packets_sent;
        let Some(through) = self.cross_lane(sender, Direction::Up, self.now, len) else {
            return;
        };
        // The network's model needs its calls in time order, so the lane's time is added afterwards.
        let in_lane = through.since(self.now);
        let flight = self.path.fly(sender, node, sequence, self.now, len);
        for arrival in flight.arrivals.into_iter().flatten() {
            let mut bytes = self.payloads.put(packet);
            arrival.damage.apply(self.payloads.change(&mut bytes));
            let packet = Packet {
                node,
                from,
                to,
                bytes,
            };
            self.schedule(arrival.at.plus(in_lane), Due::Arrive(packet));
        }
    }
}
