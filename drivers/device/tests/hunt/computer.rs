//! The engine of `tom node` with a disk, and on a gateway with a radio.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use tom_core::api::{LinkId, MessageState};
use tom_core::entropy::Drbg;
use tom_core::identity::SoftKeys;
use tom_core::radio::{LargeMesh, MeshSettings};
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::MessageId;
use tom_engine::api::Event;
use tom_engine::{Engine, Output, Peer, Setup, StoreKey};

use super::hostile::Hostility;
use crate::common::{EPOCH, address, secret};

pub(super) const SEED: usize = 0;
const RADIO_LINKS: LinkId = LinkId(0x7000_0000);

type Datagram = (SocketAddr, Vec<u8>);
/// Each record with its place in the order of first writing, and its version.
type Disk = BTreeMap<StoreKey, (usize, u32, Vec<u8>)>;

pub(super) fn socket(number: usize) -> SocketAddr {
    ([11, number as u8, 0, 1], 4433).into()
}

pub(super) struct Running {
    pub(super) engine: Engine<&'static SoftKeys>,
    pub(super) mesh: Option<Box<LargeMesh>>,
}

/// A running machine, with its memory.
pub(super) struct Snapshot {
    running: Option<Running>,
    disk: Disk,
    taken: Instant,
}

/// What the clocks of a machine do when it is put back.
#[derive(Clone, Copy, Debug)]
pub(super) enum Clocks {
    BothJump,
    WallClockIsSet,
    /// Only its neighbours know the time.
    NeitherMoves,
}

pub(super) struct Computer {
    pub(super) keys: &'static SoftKeys,
    pub(super) running: Option<Running>,
    pub(super) due: u64,
    pub(super) received: Vec<Vec<u8>>,
    /// The date of the last of those, in seconds.
    pub(super) last_written: u64,
    /// Each with the time of its proof.
    pub(super) proven: BTreeMap<MessageId, u64>,
    /// Each with the number of starts until it expired.
    pub(super) expired: BTreeMap<MessageId, usize>,
    pub(super) starts: usize,
    /// Its wall time when the world began, in seconds.
    pub(super) epoch: u64,
    pub(super) hostility: Hostility,
    pub(super) disk: Disk,
    /// Whether its store would notice at the next start that the disk is a copy.
    pub(super) is_copy: bool,
    /// How far its monotonic clock is behind the world's, in milliseconds.
    lag: u64,
    number: usize,
    radio: Option<MeshSettings>,
    writes: usize,
    guests: Vec<u8>,
}

impl Computer {
    pub(super) fn new(number: usize, radio: Option<MeshSettings>) -> Self {
        Self {
            keys: Box::leak(Box::new(SoftKeys::from_seed(secret(number)))),
            running: None,
            due: u64::MAX,
            received: Vec::new(),
            last_written: 0,
            proven: BTreeMap::new(),
            expired: BTreeMap::new(),
            starts: 0,
            epoch: EPOCH,
            hostility: Hostility::default(),
            lag: 0,
            number,
            radio,
            disk: BTreeMap::new(),
            is_copy: false,
            writes: 0,
            guests: Vec::new(),
        }
    }

    pub(super) fn start(&mut self, now: Instant, rng: &mut Drbg) {
        self.starts += 1;
        self.lag = 0;
        let mut setup = Setup::native();
        setup.allocates_on_demand = true;
        setup.settings.copied = std::mem::take(&mut self.is_copy);
        let unix_ms = 1_000 * self.epoch + now.as_millis();
        let mut engine = setup.start(self.keys, &rng.seed(), now, unix_ms).unwrap();
        let mut records: Vec<_> = self.disk.iter().collect();
        records.sort_by_key(|(key, (place, ..))| (key.0[0], *place));
        for (key, (_, version, bytes)) in records {
            engine
                .restore(now, *key, *version, bytes, Span::ZERO)
                .unwrap();
        }
        self.running = Some(Running { engine, mesh: None });
        self.drain(now);
        let running = self.running.as_mut().unwrap();
        running.engine.advertise(now, &[socket(self.number)]);
        if self.number != SEED {
            let seed = Peer::at(address(SEED), &[socket(SEED)]);
            running.engine.list_seeds(now, vec![seed]);
        }
        running.mesh = self.radio.map(|settings| {
            let settings = settings.gateway(true).join(true).link(RADIO_LINKS);
            let mesh = LargeMesh::new(&address(self.number), settings, &rng.seed(), now);
            let mut mesh = Box::new(mesh.unwrap());
            mesh.restore_guests(&self.guests);
            mesh
        });
        self.due = now.as_millis();
    }

    pub(super) fn stop(&mut self) {
        if let Some(mesh) = self.running.take().and_then(|running| running.mesh) {
            self.guests = mesh.stored_guests().collect();
        }
        self.due = u64::MAX;
    }

    pub(super) const fn instant(&self, world_ms: u64) -> Instant {
        Instant::from_millis(world_ms - self.lag)
    }

    pub(super) fn freeze(&mut self, world_ms: u64) -> Snapshot {
        Snapshot {
            running: self.running.take(),
            disk: self.disk.clone(),
            taken: self.instant(world_ms),
        }
    }

    pub(super) fn put_back(&mut self, world_ms: u64, snapshot: Snapshot, clocks: Clocks) {
        (self.running, self.disk) = (snapshot.running, snapshot.disk);
        self.due = world_ms;
        self.lag = match clocks {
            Clocks::BothJump => 0,
            Clocks::WallClockIsSet | Clocks::NeitherMoves => world_ms - snapshot.taken.as_millis(),
        };
        let now = self.instant(world_ms);
        if let (Some(running), Clocks::WallClockIsSet) = (&mut self.running, clocks) {
            running.engine.clock(now, 1_000 * self.epoch + world_ms);
        }
    }

    /// Does what is due, and returns its packets for UDP and for the air.
    pub(super) fn step(
        &mut self,
        now: Instant,
        is_clear: bool,
    ) -> (Vec<Datagram>, Option<Vec<u8>>) {
        let Some(Running { engine, .. }) = &mut self.running else {
            return (Vec::new(), None);
        };
        if engine.deadline().is_some_and(|due| due <= now) {
            engine.tick(now);
        }
        self.drain(now);
        let on_air = self.use_radio(now, is_clear);
        let mut packets = Vec::new();
        while let Some(Running { engine, .. }) = &mut self.running
            && let Some(batch) = engine.packets()
        {
            packets.extend(batch.packets().map(|it| (batch.path.remote, it.to_vec())));
            engine.packets_sent();
            self.drain(now);
        }
        let Running { engine, mesh } = self.running.as_ref().unwrap();
        let deadlines = [
            engine.deadline(),
            mesh.as_ref().and_then(|it| it.deadline()),
        ];
        let due = deadlines.into_iter().flatten().min();
        self.due = due
            .map_or(u64::MAX, Instant::as_millis)
            .max(now.as_millis() + 1)
            .saturating_add(self.lag);
        (packets, on_air)
    }

    fn use_radio(&mut self, now: Instant, is_clear: bool) -> Option<Vec<u8>> {
        loop {
            let Running { engine, mesh } = self.running.as_mut()?;
            let mesh = mesh.as_mut()?;
            let time = engine.time().as_secs() - self.hostility.lag_s;
            mesh.clock(now, UnixTime::from_secs(time));
            mesh.tick(now);
            if let Some(input) = mesh.poll_input(&mut [0; 2_048]) {
                engine.radio_input(now, input);
                self.drain(now);
            } else if !mesh.wants_air(now) {
                return None;
            } else if is_clear {
                return mesh.poll_packet(now, &mut [0; 255]).map(<[u8]>::to_vec);
            } else {
                mesh.busy(now);
            }
        }
    }

    fn drain(&mut self, now: Instant) {
        let Running { engine, mesh } = self.running.as_mut().unwrap();
        while let Some(output) = engine.poll() {
            match (output.contacts_as_record(), &mut *mesh) {
                (Output::Message(message), _) => {
                    engine.confirm(now, message.id).unwrap();
                    self.last_written = message.written.as_secs();
                    self.received.push(message.payload);
                }
                (Output::Event(Event::Message { id, state, .. }), _)
                    if state == MessageState::Delivered.into() =>
                {
                    self.proven.entry(id).or_insert(now.as_millis() + self.lag);
                }
                (Output::Event(Event::Message { id, state, .. }), _)
                    if state == MessageState::Expired.into() =>
                {
                    self.expired.entry(id).or_insert(self.starts);
                }
                (
                    Output::Store {
                        key,
                        version,
                        bytes,
                        ..
                    },
                    _,
                ) => {
                    self.writes += 1;
                    let place = self.disk.get(&key).map_or(self.writes, |record| record.0);
                    self.disk.insert(key, (place, version, bytes.to_vec()));
                    engine.stored(now, key, version, true).unwrap();
                }
                (Output::Forget(key), _) => drop(self.disk.remove(&key)),
                (Output::Load(key), _) => {
                    engine.loaded(now, key, self.disk.get(&key).map(|record| &record.2[..]));
                }
                (Output::Transmit(it), Some(mesh)) => {
                    for (link, bytes) in self.hostility.carry(it.link, &it.bytes) {
                        mesh.transmit(now, link, &bytes);
                    }
                }
                (Output::Close(link), Some(mesh)) => mesh.close(now, link),
                _ => {}
            }
        }
    }
}
