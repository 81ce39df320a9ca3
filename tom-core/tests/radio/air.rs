//! Nodes with their meshes on one channel.

use std::collections::{BTreeMap, BTreeSet};

use tom_core::api::{
    Event, Input, LinkId, MessageState, Outgoing, Output, Record, RecordKey, Verdict,
};
use tom_core::entropy::{Drbg, Seed};
use tom_core::error::{DropReason, Refusal};
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::radio::{Mesh, MeshSettings};
use tom_core::storage::{Capacities, Heap};
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::MessageId;
use tom_core::{Node, Settings};

use super::channel::Channel;
use crate::common::EPOCH;
use crate::network::Network;

/// The number of a node's link over a wire.
const WIRE: LinkId = LinkId(1 << 20);

pub type Small = Air<16, 2_560, 4>;
pub type Large = Air<128, 32_768, 32>;

pub struct Station<const N: usize, const B: usize, const G: usize> {
    pub keys: SoftKeys,
    pub node: Node<Heap>,
    pub mesh: Box<Mesh<N, B, G>>,
    pub got: Vec<Vec<u8>>,
    pub states: BTreeMap<MessageId, (MessageState, Instant)>,
    pub neighbours: Vec<PublicKey>,
    pub wire: Option<usize>,
    pub wakes: u32,
    records: BTreeMap<RecordKey, (u32, Vec<u8>)>,
}

#[derive(Clone, Debug)]
pub struct Sent {
    pub by: usize,
    pub from: Instant,
    pub until: Instant,
    pub bytes: Vec<u8>,
}

impl Sent {
    pub fn is_flood(&self) -> bool {
        self.bytes[3..5] == [0xFF; 2]
    }

    pub fn records(&self) -> Vec<&[u8]> {
        let mut rest = &self.bytes[5..];
        std::iter::from_fn(|| {
            let (len, after) = rest.split_first()?;
            let record;
            (record, rest) = after.split_at((*len).into());
            Some(record)
        })
        .collect()
    }

    pub fn has(&self, tag: u8) -> bool {
        self.records().iter().any(|record| record[0] == tag)
    }
}

pub struct Air<const N: usize, const B: usize, const G: usize> {
    pub now: Instant,
    pub node_settings: Settings,
    pub stations: Vec<Station<N, B, G>>,
    /// Who hears whom, and how well: (sender, receiver).
    pub snr: BTreeMap<(usize, usize), i8>,
    pub loss_percent: u64,
    /// The packets, by their number in `log`, that nobody gets.
    pub lost: BTreeSet<usize>,
    pub log: Vec<Sent>,
    channel: Channel<Instant>,
    /// The numbers of the packets on the channel, by their ends.
    flying: Network<Instant, usize>,
    rng: Drbg,
}

impl<const N: usize, const B: usize, const G: usize> Air<N, B, G> {
    pub fn new(seed: u8) -> Self {
        Self {
            now: Instant::ZERO,
            stations: Vec::new(),
            snr: BTreeMap::new(),
            loss_percent: 0,
            node_settings: Settings::default(),
            lost: BTreeSet::new(),
            log: Vec::new(),
            channel: Channel::default(),
            flying: Network::new(),
            rng: Drbg::new(&Seed::new([seed; 32]), "air"),
        }
    }

    /// Stations in a row. Each hears only the next on either side.
    pub fn row(seed: u8, count: usize, settings: MeshSettings) -> Self {
        let mut air = Self::new(seed);
        for at in 0..count {
            air.add(settings, true);
            if at > 0 {
                air.hear(at - 1, at, 0);
            }
        }
        air
    }

    pub fn add(&mut self, settings: MeshSettings, has_clock: bool) -> usize {
        let secret = self.rng.array();
        let station = self.station(secret, settings, has_clock);
        self.stations.push(station);
        self.stations.len() - 1
    }

    pub fn station(
        &mut self,
        secret: [u8; 32],
        settings: MeshSettings,
        has_clock: bool,
    ) -> Station<N, B, G> {
        let (keys, now) = (|| SoftKeys::from_seed(secret), self.now);
        let heap = Heap::with_capacities(Capacities::phone());
        let seed = Seed::new(self.rng.array());
        let mut node = Node::with_settings(heap, keys(), self.node_settings, seed, now).unwrap();
        let mut mesh = Box::new(
            Mesh::new(node.public(), settings, &Seed::new(self.rng.array()), now).unwrap(),
        );
        if has_clock {
            let unix = UnixTime::from_secs(EPOCH).plus(now.since(Instant::ZERO));
            node.clock(now, unix);
            mesh.clock(now, unix);
        }
        let (got, states, neighbours) = Default::default();
        Station {
            keys: keys(),
            node,
            mesh,
            got,
            states,
            neighbours,
            wire: None,
            wakes: 0,
            records: BTreeMap::new(),
        }
    }

    pub fn restore(&mut self, at: usize, before: &Station<N, B, G>) {
        for (&key, &(version, ref bytes)) in &before.records {
            let record = Input::Restored(Record {
                key,
                version,
                bytes,
            });
            self.stations[at].node.handle_input(self.now, record);
        }
    }

    pub fn hear(&mut self, a: usize, b: usize, snr: i8) {
        self.snr.extend([((a, b), snr), ((b, a), snr)]);
    }

    /// Gives two nodes a fast link.
    pub fn wire(&mut self, a: usize, b: usize) {
        for (one, other) in [(a, b), (b, a)] {
            let peer = self.key(other);
            self.stations[one].wire = Some(other);
            self.stations[one]
                .node
                .link_up(self.now, WIRE, peer, one == a)
                .unwrap();
        }
    }

    pub fn key(&self, at: usize) -> PublicKey {
        *self.stations[at].keys.public()
    }

    pub fn try_send(&mut self, from: usize, to: usize, len: usize) -> Result<MessageId, Refusal> {
        self.pump(from);
        let payload: Vec<u8> = (0..len).map(|at| at as u8).collect();
        let send = Outgoing::new(self.key(to), &payload);
        let id = self.stations[from].node.send_message(self.now, send);
        self.pump(from);
        id
    }

    pub fn send(&mut self, from: usize, to: usize, len: usize) -> MessageId {
        self.try_send(from, to, len).unwrap()
    }

    pub fn is_proven(&self, from: usize, id: MessageId) -> bool {
        self.stations[from]
            .states
            .get(&id)
            .is_some_and(|it| it.0 == MessageState::Delivered)
    }

    /// Sends a message and waits for its proof, and for the air to fall silent. Returns the packets that it took.
    pub fn prove(&mut self, from: usize, to: usize, len: usize, within: u64) -> Vec<Sent> {
        let (before, id) = (self.log.len(), self.send(from, to, len));
        self.run(within);
        assert!(self.is_proven(from, id), "{}", self.story(before));
        self.log[before..].to_vec()
    }

    pub fn story(&self, from: usize) -> String {
        let line = |it: &Sent| {
            let tags: Vec<_> = it.records().iter().map(|record| record[0]).collect();
            format!(
                "{:?} {} {:02x?} {} B {tags:02x?}\n",
                it.from,
                it.by,
                &it.bytes[1..5],
                it.bytes.len()
            )
        };
        self.log[from..].iter().take(200).map(line).collect()
    }

    pub fn inject(&mut self, at: usize, packet: &[u8]) -> Result<(), DropReason> {
        let station = &mut self.stations[at];
        let result = station.mesh.receive(self.now, &station.keys, packet, 0);
        self.pump(at);
        result
    }

    pub fn run(&mut self, seconds: u64) {
        let end = self.now.plus(Span::from_secs(seconds));
        (0..self.stations.len()).for_each(|at| self.pump(at));
        loop {
            let dues: Vec<_> = (0..self.stations.len()).map(|at| self.due(at)).collect();
            let deadlines = dues.iter().flatten().copied();
            if !self.flying.advance(deadlines, &mut self.now, end) {
                return;
            }
            while let Some(packet) = self.flying.receive(self.now) {
                self.land(packet);
            }
            for (at, due) in dues.into_iter().enumerate() {
                if due.is_some_and(|due| due <= self.now) {
                    self.wake(at);
                }
            }
        }
    }

    fn due(&mut self, at: usize) -> Option<Instant> {
        let station = &mut self.stations[at];
        let node = station.node.next_deadline().map(|it| it.at);
        node.into_iter().chain(station.mesh.deadline()).min()
    }

    fn wake(&mut self, at: usize) {
        let (now, station) = (self.now, &mut self.stations[at]);
        station.wakes += 1;
        station.node.tick(now);
        station.mesh.tick(now);
        self.pump(at);
        if !self.stations[at].mesh.wants_air(now) {
            return;
        }
        assert!(!self.channel.is_sending(at), "two packets at once");
        let hears = |sender| self.snr.contains_key(&(sender, at));
        if self.channel.is_busy(now, hears) {
            return self.stations[at].mesh.busy(now);
        }
        let mesh = &mut self.stations[at].mesh;
        let bytes = mesh
            .poll_packet(now, &mut [0; 255])
            .expect("it wanted the air")
            .to_vec();
        let settings = *mesh.settings();
        assert!(bytes.len() <= settings.packet.into());
        let until = now.plus(settings.medium.airtime(bytes.len()));
        self.channel.transmit(at, now, until, bytes.clone());
        self.flying.send(until, self.log.len());
        self.log.push(Sent {
            by: at,
            from: now,
            until,
            bytes,
        });
        assert!(
            self.airtime(at, until) <= 3_600 * u64::from(settings.duty),
            "over the duty cycle"
        );
    }

    /// The milliseconds that a station has sent in the hour before a moment.
    pub fn airtime(&self, by: usize, before: Instant) -> u64 {
        let start = Instant::from_millis(before.as_millis().saturating_sub(3_600_000));
        let own = self.log.iter().filter(|it| it.by == by);
        own.map(|it| it.until.since(it.from.max(start)).as_millis())
            .sum()
    }

    fn land(&mut self, number: usize) {
        let sent = self.channel.take_ended(self.now).unwrap();
        for at in 0..self.stations.len() {
            let Some(&snr) = self.snr.get(&(sent.by, at)) else {
                continue;
            };
            if sent.reaches(at, |sender| self.snr.contains_key(&(sender, at)))
                && !self.lost.contains(&number)
                && self.rng.below(100) >= self.loss_percent
            {
                let station = &mut self.stations[at];
                let _dropped = station
                    .mesh
                    .receive(self.now, &station.keys, &sent.bytes, snr);
                self.pump(at);
            }
        }
    }

    /// Passes everything between a node, its mesh and its wire.
    pub fn pump(&mut self, at: usize) {
        let (now, station) = (self.now, &mut self.stations[at]);
        let (mut buf, mut wired) = (vec![0; station.node.max_output()], Vec::new());
        loop {
            while let Some(output) = station.node.poll_output(&mut buf).unwrap() {
                match output {
                    Output::Transmit(it) if it.link == WIRE => wired.push(it.bytes.to_vec()),
                    Output::Transmit(it) => station.mesh.transmit(now, it.link, it.bytes),
                    Output::Persist(Record {
                        key,
                        version,
                        bytes,
                    }) => {
                        station.records.insert(key, (version, bytes.to_vec()));
                        let stored = Input::Persisted {
                            key,
                            version,
                            ok: true,
                        };
                        station.node.handle_input(now, stored);
                    }
                    Output::Forget(key) => drop(station.records.remove(&key)),
                    Output::Deliver(it) => {
                        station.got.push(it.payload.to_vec());
                        station.node.confirm(now, it.id).unwrap();
                    }
                    Output::Notify(Event::Message { id, state }) => {
                        station.states.insert(id, (state, now));
                    }
                    Output::Notify(Event::Neighbour { peer, .. }) => station.neighbours.push(peer),
                    Output::Notify(Event::NeighbourGone { peer }) => {
                        station.neighbours.retain(|it| *it != peer)
                    }
                    _ => {}
                }
            }
            let Some(input) = station.mesh.poll_input(&mut buf) else {
                break;
            };
            let is_datagram = matches!(input, Input::Datagram { .. });
            let verdict = station.node.handle_input(now, input);
            assert!(
                is_datagram || verdict == Verdict::Accepted(None),
                "{verdict:?}"
            );
        }
        for (mut bytes, other) in wired.into_iter().zip(station.wire.into_iter().cycle()) {
            self.stations[other].node.datagram(now, WIRE, &mut bytes);
            self.pump(other);
        }
    }
}
