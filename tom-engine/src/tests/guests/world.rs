//! Default engines on an internet, with wires and a radio channel to nodes that have no IP address.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

use tom_core::api::{self as core_api, LinkId, MessageState, Outgoing, SocketId};
use tom_core::entropy::{Drbg, Seed};
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::radio::{LargeMesh, MeshSettings};
use tom_core::storage::{Capacities, Heap};
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::{Frame, Frames, Hello, MessageId, Profile};
use tom_core::{Node, Settings};

use crate::api::{Event, Reply, Request, RequestError};
use crate::testing::TestEngine;
use crate::tests::network::Network;
use crate::{Carrier, CarrierId, Link, LinkEvent, Output, Peer, Setup};

const UNIX_MS: u64 = 1_800_000_000_000;
const DELAY: Span = Span::from_millis(20);
/// Above the numbers of a mesh's links.
const FIRST_WIRE: u32 = 1 << 20;

enum Packet {
    Udp(SocketAddr, SocketAddr),
    Wire(usize, LinkId),
    Carrier(usize, CarrierId),
    Air(usize),
}

enum Machine {
    Off,
    Engine(Box<TestEngine>),
    /// A bare core, as in firmware.
    Leaf(Box<Node<Heap, &'static SoftKeys>>),
}

pub(super) struct Host {
    keys: &'static SoftKeys,
    machine: Machine,
    mesh: Option<Box<LargeMesh>>,
    /// Each with the host and the carrier at its other end.
    carriers: Vec<(CarrierId, usize, CarrierId)>,
    at: Option<SocketAddr>,
    /// Behind a firewall: the addresses that it has sent to, which alone get in.
    admitted: Option<BTreeSet<SocketAddr>>,
    due: Option<Instant>,
    replies: Vec<Result<Reply, RequestError>>,
    pub(super) received: usize,
    /// The bytes that it has sent and received on wires.
    pub(super) wire_bytes: usize,
    /// The envelopes that it has attracted for nodes that it has no link to.
    pub(super) swallowed: usize,
}

pub(super) struct World {
    pub(super) hosts: Vec<Host>,
    by_address: BTreeMap<SocketAddr, usize>,
    wires: BTreeMap<LinkId, [usize; 2]>,
    links_made: u32,
    packets: Network<Instant, (Packet, Vec<u8>)>,
    proven: Vec<MessageId>,
    pub(super) now: Instant,
    rng: Drbg,
}

pub(super) fn open() -> Setup {
    let mut setup = Setup::volatile();
    setup.allocates_on_demand = true;
    setup
}

/// A node without IP.
pub(super) fn wired() -> Setup {
    let mut setup = open();
    setup.settings.traversal = None;
    setup.config.noise = None;
    setup
}

pub(super) fn closed() -> Setup {
    let mut setup = wired();
    setup.settings.open = None;
    setup
}

impl World {
    /// A ring that has settled. Its members have the first numbers.
    pub(super) fn with_members(members: usize, seed: u8) -> Self {
        let mut world = Self {
            hosts: Vec::new(),
            by_address: BTreeMap::new(),
            wires: BTreeMap::new(),
            links_made: 0,
            packets: Network::new(),
            proven: Vec::new(),
            now: Instant::ZERO,
            rng: Drbg::new(&Seed::new([seed; 32]), "guests"),
        };
        for _ in 0..members {
            world.add_public(open());
            world.run(Span::from_millis(500));
        }
        world.run_secs(60);
        world
    }

    pub(super) fn key(&self, host: usize) -> PublicKey {
        *self.hosts[host].keys.public()
    }

    pub(super) fn peer(&self, host: usize) -> Peer {
        Peer::at(self.key(host), &[self.hosts[host].at.unwrap()])
    }

    pub(super) fn engine(&mut self, host: usize) -> &mut TestEngine {
        let Machine::Engine(engine) = &mut self.hosts[host].machine else {
            panic!("host {host} runs no engine");
        };
        engine
    }

    /// A host that is off.
    pub(super) fn add_host(&mut self, at: Option<SocketAddr>) -> usize {
        let host = self.hosts.len();
        self.by_address.extend(at.map(|at| (at, host)));
        self.hosts.push(Host {
            keys: Box::leak(Box::new(SoftKeys::from_seed(self.rng.array()))),
            machine: Machine::Off,
            mesh: None,
            carriers: Vec::new(),
            at,
            admitted: None,
            due: None,
            replies: Vec::new(),
            received: 0,
            wire_bytes: 0,
            swallowed: 0,
        });
        host
    }

    /// An address in a block of its own.
    pub(super) fn next_address(&self) -> SocketAddr {
        let [high, low] = u16::try_from(self.hosts.len()).unwrap().to_be_bytes();
        ([20, high, low, 1], 4433).into()
    }

    pub(super) fn add_public(&mut self, setup: Setup) -> usize {
        let host = self.add_host(Some(self.next_address()));
        self.start(host, setup);
        host
    }

    pub(super) fn add_behind_firewall(&mut self) -> usize {
        let host = self.add_host(Some(self.next_address()));
        self.hosts[host].admitted = Some(BTreeSet::new());
        self.start(host, open());
        host
    }

    pub(super) fn add_guest(&mut self, gateway: usize, setup: Setup) -> usize {
        let guest = self.add_host(None);
        self.start(guest, setup);
        self.plug(guest, gateway);
        guest
    }

    pub(super) fn add_leaf(&mut self, gateway: usize) -> usize {
        let host = self.add_host(None);
        let (keys, tables) = (
            self.hosts[host].keys,
            Heap::on_demand(Capacities::desktop()),
        );
        let leaf = Node::with_settings(tables, keys, Settings::leaf(), self.rng.seed(), self.now);
        self.hosts[host].machine = Machine::Leaf(Box::new(leaf.unwrap()));
        self.plug(host, gateway);
        host
    }

    pub(super) fn add_radio(&mut self, host: usize, is_gateway: bool) {
        let mut settings = MeshSettings::line(960, 244);
        settings.gateway = is_gateway;
        settings.join = !is_gateway;
        let mesh = LargeMesh::new(&self.key(host), settings, &self.rng.seed(), self.now);
        let mut mesh = Box::new(mesh.unwrap());
        mesh.clock(self.now, UnixTime::from_secs(self.unix_ms() / 1_000));
        self.hosts[host].mesh = Some(mesh);
        self.drain(host);
    }

    fn unix_ms(&self) -> u64 {
        UNIX_MS + self.now.as_millis()
    }

    /// Starts an engine that remembers nothing. With an address it joins the network.
    pub(super) fn start(&mut self, host: usize, setup: Setup) {
        let (keys, now) = (self.hosts[host].keys, self.now);
        let engine = setup.start(keys, &self.rng.seed(), now, self.unix_ms());
        let mut engine = engine.unwrap();
        if let Some(at) = self.hosts[host].at {
            engine.advertise(now, &[at]);
            let seed = if host == 0 { 1 } else { 0 };
            if seed < self.hosts.len() {
                engine.list_seeds(now, vec![self.peer(seed)]);
            }
        }
        self.hosts[host].machine = Machine::Engine(Box::new(engine));
        self.drain(host);
    }

    pub(super) fn stop(&mut self, host: usize) {
        self.unplug(host);
        self.hosts[host].machine = Machine::Off;
        self.hosts[host].due = None;
    }

    fn next_link(&mut self) -> LinkId {
        self.links_made += 1;
        LinkId(FIRST_WIRE + self.links_made)
    }

    pub(super) fn plug(&mut self, guest: usize, gateway: usize) {
        self.plug_knowing(guest, gateway, None);
    }

    /// The guest is told the gateway's place, as by a carrier's handshake.
    pub(super) fn plug_knowing(&mut self, guest: usize, gateway: usize, place: Option<Peer>) {
        let (id, now) = (self.next_link(), self.now);
        self.wires.insert(id, [guest, gateway]);
        let down = Link::without_address(self.key(guest), false, 1_200);
        self.engine(gateway)
            .link_event(now, LinkEvent::Up(id, down));
        let mut up = Link::without_address(self.key(gateway), true, 1_200);
        up.place = place;
        match &mut self.hosts[guest].machine {
            Machine::Engine(engine) => engine.link_event(now, LinkEvent::Up(id, up)),
            Machine::Leaf(leaf) => leaf.link_up(now, id, up.peer, true).unwrap(),
            Machine::Off => panic!("host {guest} is off"),
        }
        self.drain(guest);
        self.drain(gateway);
    }

    pub(super) fn attach(&mut self, guest: usize, gateway: usize, carrier: Carrier) {
        let now = self.now;
        let up = self.engine(guest).attach(now, carrier).unwrap();
        let down = self.engine(gateway).attach(now, carrier).unwrap();
        self.hosts[guest].carriers.push((up, gateway, down));
        self.hosts[gateway].carriers.push((down, guest, up));
        self.drain(guest);
        self.drain(gateway);
    }

    pub(super) fn unplug(&mut self, host: usize) {
        let cut = self.wires.extract_if(.., |_, ends| ends.contains(&host));
        let now = self.now;
        for (id, ends) in cut.collect::<Vec<_>>() {
            for end in ends {
                self.engine(end).link_event(now, LinkEvent::Cut(id));
                self.drain(end);
            }
        }
    }

    /// Makes a node believe in a link to another, so that it claims that one as its guest.
    pub(super) fn pretend(&mut self, liar: usize, victim: usize) {
        let (id, now) = (self.next_link(), self.now);
        let link = Link::without_address(self.key(victim), false, 1_200);
        let mut hello = [0; 64];
        let frame = Frame::Hello(Hello::new(Profile::LEAF, 65_538, None, 0));
        let len = frame.emit(&mut hello).unwrap();
        self.engine(liar).link_event(now, LinkEvent::Up(id, link));
        self.engine(liar).datagram(now, id, &mut hello[..len]);
        self.drain(liar);
    }

    pub(super) fn send(&mut self, from: usize, to: usize) -> MessageId {
        let (now, message) = (self.now, Outgoing::new(self.key(to), b"hello"));
        let id = self.engine(from).send(now, message).unwrap();
        self.drain(from);
        id
    }

    pub(super) fn ask(
        &mut self,
        host: usize,
        request: impl Into<Request>,
    ) -> Result<Reply, RequestError> {
        let now = self.now;
        self.engine(host).request(now, request.into()).unwrap();
        self.drain(host);
        self.run_until(60, |world| !world.hosts[host].replies.is_empty());
        self.hosts[host].replies.pop().unwrap()
    }

    pub(super) fn count_proven(&self, ids: &[MessageId]) -> usize {
        ids.iter().filter(|id| self.proven.contains(id)).count()
    }

    pub(super) fn run_secs(&mut self, secs: u64) {
        self.run(Span::from_secs(secs));
    }

    /// Returns whether it was done in time.
    pub(super) fn run_until(&mut self, secs: u64, done: impl Fn(&Self) -> bool) -> bool {
        let end = self.now.plus(Span::from_secs(secs));
        while self.now < end && !done(self) {
            self.run(Span::from_millis(100));
        }
        done(self)
    }

    fn run(&mut self, span: Span) {
        let end = self.now.plus(span);
        loop {
            let deadlines = self.hosts.iter().filter_map(|host| host.due);
            if !self.packets.advance(deadlines, &mut self.now, end) {
                return;
            }
            while let Some((packet, mut bytes)) = self.packets.receive(self.now) {
                self.deliver(&packet, &mut bytes);
            }
            for host in 0..self.hosts.len() {
                if self.hosts[host].due.is_some_and(|due| due <= self.now) {
                    self.hosts[host].tick(self.now);
                    self.drain(host);
                }
            }
        }
    }

    fn deliver(&mut self, packet: &Packet, bytes: &mut [u8]) -> Option<()> {
        let now = self.now;
        let to = match *packet {
            Packet::Udp(_, to) => *self.by_address.get(&to)?,
            Packet::Wire(to, _) | Packet::Carrier(to, _) | Packet::Air(to) => to,
        };
        let host = &mut self.hosts[to];
        match (packet, &mut host.machine) {
            (Packet::Udp(from, _), Machine::Engine(engine)) => {
                if host.admitted.as_ref().is_none_or(|it| it.contains(from)) {
                    let _may_be_a_check =
                        engine.packet(now, SocketId::LISTENER, (*from).into(), bytes);
                }
            }
            (Packet::Wire(_, id), Machine::Engine(engine)) => engine.datagram(now, *id, bytes),
            (Packet::Wire(_, id), Machine::Leaf(leaf)) => _ = leaf.datagram(now, *id, bytes),
            (Packet::Carrier(_, id), Machine::Engine(engine)) => {
                engine.carrier_input(now, *id, bytes)
            }
            (Packet::Air(_), _) => _ = host.mesh.as_mut()?.receive(now, host.keys, bytes, 10),
            (Packet::Udp(..) | Packet::Wire(..) | Packet::Carrier(..), _) => {}
        }
        self.drain(to);
        Some(())
    }

    fn drain(&mut self, host: usize) {
        while self.take_output(host).is_some()
            || self.take_leaf_output(host).is_some()
            || self.take_packets(host).is_some()
            || self.take_carrier_output(host).is_some()
            || self.serve_radio(host).is_some()
        {}
        let host = &mut self.hosts[host];
        let own = match &mut host.machine {
            Machine::Off => None,
            Machine::Engine(engine) => engine.deadline(),
            Machine::Leaf(leaf) => leaf.next_deadline().map(|deadline| deadline.at),
        };
        let mesh = host.mesh.as_mut().and_then(|mesh| mesh.deadline());
        let soonest = self.now.plus(Span::from_millis(1));
        host.due = own.into_iter().chain(mesh).min().map(|at| at.max(soonest));
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the tests need no others")]
    fn take_output(&mut self, host: usize) -> Option<()> {
        let Machine::Engine(engine) = &mut self.hosts[host].machine else {
            return None;
        };
        match engine.poll()? {
            Output::Transmit(transmit) => self.transmit(host, transmit.link, &transmit.bytes),
            Output::Check { remote, bytes, .. } => self.send_udp(host, remote, &bytes),
            Output::Message(message) => {
                engine.confirm(self.now, message.id).unwrap();
                self.hosts[host].received += 1;
            }
            Output::Event(Event::Message { id, state })
                if state == MessageState::Delivered.into() =>
            {
                self.proven.push(id);
            }
            Output::Reply { result, .. } => self.hosts[host].replies.push(result),
            _ => {}
        }
        Some(())
    }

    fn take_leaf_output(&mut self, host: usize) -> Option<()> {
        let Machine::Leaf(leaf) = &mut self.hosts[host].machine else {
            return None;
        };
        let mut buf = vec![0; leaf.max_output()];
        let output = leaf.poll_output(&mut buf).unwrap()?;
        if let core_api::Output::Deliver(message) = output {
            leaf.confirm(self.now, message.id).unwrap();
            self.hosts[host].received += 1;
        } else if let core_api::Output::Transmit(transmit) = output {
            self.transmit(host, transmit.link, transmit.bytes);
        }
        Some(())
    }

    fn take_packets(&mut self, host: usize) -> Option<()> {
        let Machine::Engine(engine) = &mut self.hosts[host].machine else {
            return None;
        };
        let batch = engine.packets().cloned()?;
        engine.packets_sent();
        for packet in batch.packets() {
            self.send_udp(host, batch.path.remote, packet);
        }
        Some(())
    }

    fn take_carrier_output(&mut self, host: usize) -> Option<()> {
        let Host {
            machine, carriers, ..
        } = &mut self.hosts[host];
        let Machine::Engine(engine) = machine else {
            return None;
        };
        let mut buf = [0; 255];
        let (len, packet) = carriers.iter().find_map(|&(id, other, others_id)| {
            let len = engine.carrier_output(self.now, id, &mut buf)?;
            Some((len, Packet::Carrier(other, others_id)))
        })?;
        self.packets
            .send(self.now.plus(DELAY), (packet, buf[..len].into()));
        Some(())
    }

    fn serve_radio(&mut self, host: usize) -> Option<()> {
        let (now, Host { machine, mesh, .. }) = (self.now, &mut self.hosts[host]);
        let (Machine::Engine(engine), Some(mesh)) = (machine, mesh) else {
            return None;
        };
        if let Some(input) = mesh.poll_input(&mut vec![0; 66_000]) {
            engine.radio_input(now, input);
            return Some(());
        }
        let packet = mesh.poll_packet(now, &mut [0; 255])?.to_vec();
        let ends = now.plus(mesh.settings().medium.airtime(packet.len()));
        for other in (0..self.hosts.len()).filter(|other| *other != host) {
            self.packets
                .send(ends, (Packet::Air(other), packet.clone()));
        }
        Some(())
    }

    fn send_udp(&mut self, host: usize, to: SocketAddr, bytes: &[u8]) {
        let Host { at, admitted, .. } = &mut self.hosts[host];
        if let Some(admitted) = admitted {
            admitted.insert(to);
        }
        if let Some(from) = *at {
            let packet = (Packet::Udp(from, to), bytes.into());
            self.packets.send(self.now.plus(DELAY), packet);
        }
    }

    fn transmit(&mut self, host: usize, link: LinkId, bytes: &[u8]) {
        if let Some(ends) = self.wires.get(&link).copied() {
            for end in ends {
                self.hosts[end].wire_bytes += bytes.len();
            }
            let other = if ends[0] == host { ends[1] } else { ends[0] };
            let packet = (Packet::Wire(other, link), bytes.into());
            self.packets.send(self.now.plus(DELAY), packet);
        } else if let Some(mesh) = &mut self.hosts[host].mesh {
            mesh.transmit(self.now, link, bytes);
        } else {
            let envelopes =
                Frames::new(bytes).filter(|it| matches!(it, Ok(Frame::Envelope { .. })));
            self.hosts[host].swallowed += envelopes.count();
        }
    }
}

impl Host {
    fn tick(&mut self, now: Instant) {
        if let Some(mesh) = &mut self.mesh {
            mesh.tick(now);
        }
        match &mut self.machine {
            Machine::Off => {}
            Machine::Engine(engine) => engine.tick(now),
            Machine::Leaf(leaf) => leaf.tick(now),
        }
    }
}
