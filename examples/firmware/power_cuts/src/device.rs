//! A durable leaf, its driver and its application.

use tom_core::Node;
use tom_core::api::{
    DeliveryId, Event, Input, LinkId, MessageState, Outgoing, Output, Record, RecordKind,
    SendResult,
};
use tom_core::config::Settings;
use tom_core::entropy::Seed;
use tom_core::error::{ConfigError, Refusal, TableName};
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::storage::{Leaf, TableUsage};
use tom_core::time::{Instant, UnixTime};
use tom_core::wire::MessageId;
use tom_flash::simulated::{Fault, Nor, at_once};
use tom_flash::{Error, Store};

use crate::board::{Chance, Chip, FLASH, Side};
use crate::witness::{RECORDS, Witness};

/// The longest output of a leaf, in bytes.
const MAX_OUTPUT: usize = Leaf::CAPACITIES.max_output();
/// How many messages a leaf has for its application at once.
const INBOX: usize = Leaf::CAPACITIES.inbox as usize;
/// When the first life begins, in seconds since 1970.
const BEGINNING: u64 = 1_800_000_000;
/// The longest datagram, in bytes.
const MTU: usize = 1_280;
/// The one link between the two.
const LINK: LinkId = LinkId(1);
/// The application writes no more while so many messages are under way: they take the memory that
/// receiving needs.
const UNSETTLED: u32 = 2;

/// What must not happen.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The store refused something.
    Store(#[expect(dead_code, reason = "printed")] Error<Fault>),
    /// A record came back that had been forgotten, or that was never acknowledged like this.
    CameBack(#[expect(dead_code, reason = "printed")] RecordKind),
    /// A record that was acknowledged is missing.
    Lost,
    /// The node was not made.
    Config(#[expect(dead_code, reason = "printed")] ConfigError),
    /// The node refused what it may not.
    Refused(#[expect(dead_code, reason = "printed")] Refusal),
    /// A rule inside the node did not hold.
    Bug,
    /// A message ended though its recipient was there.
    Expired,
    /// A message is not the one that was written.
    Garbled,
    /// There are more records or messages than there may be.
    TooMany,
    /// Nothing moves any more.
    Stuck,
}

impl From<Error<Fault>> for Failure {
    fn from(error: Error<Fault>) -> Self {
        Self::Store(error)
    }
}

/// What is too large for the stack.
pub(crate) struct Memory {
    tables: Leaf,
    output: [u8; MAX_OUTPUT],
    record: [u8; MAX_OUTPUT],
}

impl Memory {
    pub(crate) const fn new() -> Self {
        Self {
            tables: Leaf::new(),
            output: [0; MAX_OUTPUT],
            record: [0; MAX_OUTPUT],
        }
    }
}

/// What is particular to one life of a device.
pub(crate) struct Life {
    /// When it begins, in milliseconds since the first.
    pub(crate) start: u64,
    /// In which step of the flash the power goes.
    pub(crate) cut: Option<u32>,
    pub(crate) seed: [u8; 32],
}

/// One of the two.
pub(crate) struct Device {
    node: Node<&'static mut Leaf>,
    store: Store<Chip, RECORDS>,
    witness: &'static mut Witness,
    peer: PublicKey,
    output: &'static mut [u8; MAX_OUTPUT],
    /// The message that is being accepted.
    writing: Option<(MessageId, u32)>,
    /// Messages the application has yet to take, perhaps in its next life.
    later: [Option<(DeliveryId, u32)>; INBOX],
}

impl Device {
    /// Starts a device: reads back what its flash holds, and gives it to the node.
    pub(crate) fn start(
        keys: SoftKeys,
        peer: PublicKey,
        side: &'static mut Side,
        memory: &'static mut Memory,
        life: Life,
    ) -> Result<Self, Failure> {
        let dials = keys.public().as_bytes() < peer.as_bytes();
        let mut nor = Nor::new(&mut side.flash[..], life.start);
        nor.cut_after(life.cut);
        let mut store = at_once(Store::open(Chip(nor), 0..FLASH as u32))?;
        let unix = UnixTime::from_secs(BEGINNING + life.start / 1_000);
        check(&mut store, &mut side.witness, unix, &mut memory.record)?;
        let config = Settings::leaf().durable(true);
        let seed = Seed::new(life.seed);
        let node = Node::with_settings(&mut memory.tables, keys, config, seed, Instant::ZERO);
        let mut this = Self {
            node: node.map_err(Failure::Config)?,
            store,
            witness: &mut side.witness,
            peer,
            output: &mut memory.output,
            writing: None,
            later: [None; INBOX],
        };
        this.restore(unix, &mut memory.record)?;
        let up = this.node.link_up(Instant::ZERO, LINK, peer, dials);
        up.map_err(Failure::Refused)?;
        Ok(this)
    }

    fn restore(&mut self, unix: UnixTime, buf: &mut [u8]) -> Result<(), Failure> {
        self.store.clock(unix);
        self.node.clock(Instant::ZERO, unix);
        let mut kept = self.store.kept();
        while let Some(record) = at_once(self.store.load_next(&mut kept, buf))? {
            let record = record.map_err(|_| Failure::Lost)?;
            let _used = self
                .node
                .handle_input(Instant::ZERO, Input::Restored(record));
            while self.poll(0, &mut [])?.is_some() {}
        }
        Ok(())
    }

    /// Does what the node asks for, until there is a datagram for the other or nothing more.
    fn poll(&mut self, now: u64, wire: &mut [u8]) -> Result<Option<usize>, Failure> {
        let now = Instant::from_millis(now);
        while let Ok(Some(output)) = self.node.poll_output(self.output) {
            match output {
                Output::Transmit(transmit) => {
                    let (ticket, len) = (transmit.ticket, transmit.bytes.len());
                    let place = wire.get_mut(..len).ok_or(Failure::Garbled)?;
                    place.copy_from_slice(transmit.bytes);
                    let result = SendResult::Sent;
                    self.node.handle_input(now, Input::Sent { ticket, result });
                    return Ok(Some(len));
                }
                Output::Persist(record) => {
                    self.witness.will_put(&record);
                    at_once(self.store.save(&record))?;
                    self.witness.done().ok_or(Failure::TooMany)?;
                    let Record { key, version, .. } = record;
                    // From here on the application may rely on it. Spec DRV-30.
                    if let Some((_, number)) = self.writing.take_if(|(id, _)| id.0 == key.id) {
                        self.witness.accepted.add(number);
                    }
                    let ok = true;
                    self.node
                        .handle_input(now, Input::Persisted { key, version, ok });
                }
                Output::Forget(key) => {
                    self.witness.will_forget(key);
                    at_once(self.store.remove(key))?;
                    self.witness.done().ok_or(Failure::TooMany)?;
                }
                Output::Deliver(delivery) => {
                    let number = number(delivery.payload).ok_or(Failure::Garbled)?;
                    let place = self.later.iter_mut().find(|place| place.is_none());
                    *place.ok_or(Failure::TooMany)? = Some((delivery.id, number));
                }
                Output::Notify(Event::Message {
                    state: MessageState::Expired,
                    ..
                }) => return Err(Failure::Expired),
                Output::Notify(Event::Bug(_)) => return Err(Failure::Bug),
                // There is one link, which stays.
                Output::Notify(_)
                | Output::Heard { .. }
                | Output::Dial { .. }
                | Output::Close(_) => {}
                _ => {}
            }
        }
        Ok(None)
    }

    /// Hands everything it has for the other over; false: nothing.
    pub(crate) fn talk(&mut self, now: u64, other: &mut Self) -> Result<bool, Failure> {
        let (mut wire, mut moved) = ([0; MTU], false);
        while let Some(len) = self.poll(now, &mut wire)? {
            let bytes = wire.get_mut(..len).ok_or(Failure::Garbled)?;
            // What is dropped for want of room is sent again.
            let _used = other.node.datagram(Instant::from_millis(now), LINK, bytes);
            moved = true;
        }
        Ok(moved)
    }

    /// The application takes what it was handed.
    pub(crate) fn take(&mut self, now: u64) -> Result<(), Failure> {
        for place in &mut self.later {
            let Some((id, number)) = *place else { continue };
            match self.node.confirm(Instant::from_millis(now), id) {
                Ok(()) => {}
                // Offered again once the outputs are drained. Spec DRV-22.
                Err(Refusal::Backpressure) => return Ok(()),
                Err(refusal) => return Err(Failure::Refused(refusal)),
            }
            *place = None;
            if !self.witness.received.add(number) {
                self.witness.again += 1;
            }
        }
        Ok(())
    }

    /// The application writes a message, if the node takes one.
    pub(crate) fn write(&mut self, now: u64, chance: &mut Chance) {
        let full = |it: TableUsage| it.table == TableName::Outbox && it.len >= UNSETTLED;
        if self.node.table_usage().any(full) {
            return;
        }
        let (number, len) = (self.witness.written, 4 + chance.draw() as usize % 600);
        let mut payload = [0; 604];
        for part in payload.chunks_exact_mut(4) {
            part.copy_from_slice(&number.to_le_bytes());
        }
        let send = Outgoing::new(self.peer, payload.get(..len).unwrap_or_default());
        if let Ok(id) = self.node.send_message(Instant::from_millis(now), send) {
            self.witness.written += 1;
            self.writing = Some((id, number));
        }
    }

    pub(crate) fn tick(&mut self, now: u64) {
        self.node.tick(Instant::from_millis(now));
    }

    /// When the node wants to be woken, in milliseconds.
    pub(crate) fn deadline(&self) -> Option<u64> {
        Some(self.node.next_deadline()?.at.as_millis())
    }

    /// Whether every message that the other's application was told is accepted has arrived.
    pub(crate) fn has_all_of(&self, other: &Self) -> bool {
        self.witness.received.has(&other.witness.accepted)
    }

    pub(crate) fn witness(&self) -> &Witness {
        self.witness
    }
}

/// Compares what the store has after a start with what it acknowledged.
fn check(
    store: &mut Store<Chip, RECORDS>,
    witness: &mut Witness,
    unix: UnixTime,
    buf: &mut [u8],
) -> Result<(), Failure> {
    let (mut kept, mut missing) = (store.kept(), witness.missing());
    while let Some(record) = at_once(store.load_next(&mut kept, buf))? {
        let record = record.map_err(|_| Failure::Lost)?;
        if !witness.came(&record, &mut missing) {
            return Err(Failure::CameBack(record.key.kind));
        }
    }
    let all = witness.all_came(missing, unix);
    all.then_some(()).ok_or(Failure::Lost)
}

/// The number of a message that is as it was written.
fn number(payload: &[u8]) -> Option<u32> {
    let number = *payload.first_chunk()?;
    let mut bytes = payload.iter().zip(number.iter().cycle());
    bytes
        .all(|(is, was)| is == was)
        .then_some(u32::from_le_bytes(number))
}
