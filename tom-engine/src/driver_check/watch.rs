//! The kit's hook inside an engine, and what it has seen.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;
use alloc::vec::Vec;
use std::sync::{Mutex, MutexGuard, PoisonError};

use tom_core::api::{DeliveryId, RecordKey};
use tom_core::entropy::{Drbg, Seed};
use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};

use super::{Breach, Duty, Plan};
use crate::messenger::Messenger;
use crate::noise::Batch;
use crate::{Config, FileJob, Output, Peer, StoreKey};

/// A packet is known by its start, which holds its session and its counter.
const HEAD_LEN: usize = 24;
/// The length of a message that needs many packets.
const LONG: usize = 30_000;
/// The length of a message that every node carries.
const SHORT: usize = 1_000;
/// No record has this key, and no transfer this ticket.
const PROBE_KEY: StoreKey = StoreKey([0xfd; 17]);
const PROBE_TICKET: u64 = u64::MAX;
/// The kit's own deadline, of which the core knows nothing, comes this long after the probes.
const ALARM_AFTER: Span = Span::from_millis(700);

/// The identities whose engines are watched from their next start on.
static EXPECTED: Mutex<BTreeMap<PublicKey, Watch>> = Mutex::new(BTreeMap::new());

/// Something that a driver still has to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Debt {
    Probes,
    Poll,
    Tick,
    Store(StoreKey, u32),
    Confirm(DeliveryId),
    Load(StoreKey),
    File(u64),
    Resolve(PublicKey),
}

impl Debt {
    const fn breach(self) -> (Duty, &'static str) {
        match self {
            Self::Probes | Self::Poll => (Duty::Poll, "it does not poll until nothing is left"),
            Self::Tick => (Duty::Time, "no tick came at the engine's deadline"),
            Self::Store(..) => (Duty::Store, "a Store was not answered with its version"),
            Self::Confirm(_) => (Duty::Confirm, "a message was not confirmed"),
            Self::Load(_) => (Duty::Answer, "a Load was not answered"),
            Self::File(_) => (Duty::Answer, "a file job was not answered"),
            Self::Resolve(_) => (Duty::Answer, "a Resolve was not answered"),
        }
    }
}

/// What has happened since a node last started.
#[derive(Debug, Default)]
struct Life {
    config: Config,
    debts: BTreeSet<Debt>,
    /// The engine's own records that were output and not answered yet. The core's kit follows the core's.
    writing: BTreeSet<StoreKey>,
    restored: BTreeSet<StoreKey>,
    has_begun: bool,
    /// A message was taken, and the driver has not polled since.
    has_unpolled_message: bool,
    alarm: Option<Instant>,
    longest_message: usize,
}

/// What has happened to one identity.
#[derive(Debug, Default)]
struct History {
    seeds: BTreeSet<u64>,
    /// The engine's own records that the driver has called durable.
    durable: BTreeSet<StoreKey>,
    life: Life,
}

#[derive(Debug)]
struct Ledger {
    plan: Plan,
    nodes: BTreeMap<PublicKey, History>,
    /// The length of each packet that was output.
    packets: BTreeMap<[u8; HEAD_LEN], usize>,
    breaches: Vec<Breach>,
}

/// Watches the engines of one identity, one after the other.
#[derive(Clone, Debug)]
pub(crate) struct Watch {
    node: PublicKey,
    ledger: Arc<Mutex<Ledger>>,
}

/// The run's side.
impl Watch {
    /// Watches every engine that this process builds with this identity from now on. `other` is the run's other node.
    pub(super) fn expect(node: PublicKey, plan: Plan, other: Option<&Self>) -> Self {
        let new_ledger = || {
            Arc::new(Mutex::new(Ledger {
                plan,
                nodes: BTreeMap::new(),
                packets: BTreeMap::new(),
                breaches: Vec::new(),
            }))
        };
        let ledger = other.map_or_else(new_ledger, |other| other.ledger.clone());
        let watch = Self { node, ledger };
        expected().insert(node, watch.clone());
        watch
    }

    pub(super) fn end(&self) {
        expected().remove(&self.node);
    }

    /// Those of both nodes.
    pub(super) fn breaches(&self) -> Vec<Breach> {
        self.ledger().breaches.clone()
    }

    pub(super) fn breach(&self, duty: Duty, what: &'static str) {
        let node = self.node;
        let breach = Breach { duty, what, node };
        let breaches = &mut self.ledger().breaches;
        if !breaches.contains(&breach) {
            breaches.push(breach);
        }
    }

    pub(super) fn breach_for(&self, debt: Debt) {
        let (duty, what) = debt.breach();
        self.breach(duty, what);
    }

    pub(super) fn debts(&self) -> BTreeSet<Debt> {
        self.history(|history| history.life.debts.clone())
    }

    /// The probes follow at the driver's next poll.
    pub(super) fn order_probes(&self) {
        self.history(|history| history.life.debts.insert(Debt::Probes));
    }

    /// The length of the longest message to try. It is 0 until the driver has polled.
    pub(super) fn longest_message(&self) -> usize {
        self.history(|history| history.life.longest_message)
    }

    fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn history<T>(&self, visit: impl FnOnce(&mut History) -> T) -> T {
        visit(self.ledger().nodes.entry(self.node).or_default())
    }

    fn pay(&self, debt: Debt) {
        self.history(|history| history.life.debts.remove(&debt));
    }
}

fn expected() -> MutexGuard<'static, BTreeMap<PublicKey, Watch>> {
    EXPECTED.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The engine's side.
impl Watch {
    pub(crate) fn attach(node: PublicKey, config: &Config, seed: &Seed) -> Option<Self> {
        let watch = expected().get(&node)?.clone();
        let fingerprint = Drbg::new(seed, "driver-check").below(u64::MAX);
        let is_fresh = watch.history(|history| {
            history.life = Life {
                config: config.clone(),
                ..Life::default()
            };
            history.seeds.insert(fingerprint)
        });
        if !is_fresh {
            watch.breach(Duty::Start, "a start has the seed of an earlier one");
        }
        Some(watch)
    }

    pub(crate) fn restored(&self, key: StoreKey, is_in_turn: bool) {
        self.history(|history| history.life.restored.insert(key));
        if !is_in_turn {
            self.breach(
                Duty::Start,
                "records are not restored first, or not sorted by key",
            );
        }
    }

    /// No record can be restored any more.
    pub(crate) fn begun(&self) {
        let is_any_missing = self.history(|History { life, durable, .. }| {
            let is_first = !core::mem::replace(&mut life.has_begun, true);
            is_first && !durable.is_subset(&life.restored)
        });
        if is_any_missing {
            self.breach(
                Duty::Start,
                "a record that was called durable was not restored",
            );
        }
    }

    /// Refuses a message if the driver has not polled since the last one.
    pub(crate) fn admit_message(&self) -> Result<(), Refusal> {
        let refuses = self.ledger().plan.refuse > 0;
        let has_unpolled = self
            .history(|history| core::mem::replace(&mut history.life.has_unpolled_message, true));
        if refuses && has_unpolled {
            return Err(Refusal::Backpressure);
        }
        Ok(())
    }

    /// If the run has ordered them, outputs one of each kind that the driver has to answer.
    pub(crate) fn probe<K: Keys>(&self, messenger: &mut Messenger<K>) {
        let base = &mut messenger.base;
        let longest = base.node.max_payload();
        let config = self.history(|History { life, .. }| {
            let has_fragments = life.config.fragments || life.config.noise.is_none();
            life.longest_message = longest.min(if has_fragments { LONG } else { SHORT });
            if !life.has_begun || !life.debts.remove(&Debt::Probes) {
                return None;
            }
            life.alarm = Some(base.now.plus(ALARM_AFTER));
            life.debts.insert(Debt::Tick);
            Some(life.config.clone())
        });
        let Some(config) = config else { return };
        if base.node.settings().durable || config.stores_decisions {
            base.outputs.push_barrier();
        }
        if messenger.spool.get().is_some() {
            base.outputs.push(Output::Load(PROBE_KEY));
        }
        if config.files {
            base.outputs.push(Output::File(FileJob {
                ticket: PROBE_TICKET,
                steps: Vec::new(),
            }));
        }
        if config.resolver {
            base.outputs.push(Output::Resolve(Peer::at(self.node, &[])));
        }
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others need no answer, or the core's kit follows them"
    )]
    pub(crate) fn polled(&self, output: Option<&Output>) {
        self.history(|history| {
            let life = &mut history.life;
            life.has_unpolled_message = false;
            let Some(output) = output else {
                life.debts.remove(&Debt::Poll);
                return;
            };
            life.debts.insert(Debt::Poll);
            match output {
                Output::Store { key, version, .. } => history.note_store(*key, *version),
                Output::Forget(key) => history.note_forget(*key),
                Output::Message(message) => _ = life.debts.insert(Debt::Confirm(message.id)),
                Output::Load(key) => _ = life.debts.insert(Debt::Load(*key)),
                Output::File(job) => _ = life.debts.insert(Debt::File(job.ticket)),
                Output::Resolve(peer) => _ = life.debts.insert(Debt::Resolve(peer.address)),
                _ => {}
            }
        });
    }

    pub(crate) fn stored(&self, key: StoreKey, version: u32, ok: bool) {
        self.pay(Debt::Store(key, version));
        self.history(|history| {
            if history.life.writing.remove(&key) && ok {
                history.durable.insert(key);
            }
        });
    }

    pub(crate) fn confirmed(&self, id: DeliveryId) {
        self.pay(Debt::Confirm(id));
    }

    pub(crate) fn loaded(&self, key: StoreKey) {
        self.pay(Debt::Load(key));
    }

    pub(crate) fn file_job_done(&self, ticket: u64) {
        self.pay(Debt::File(ticket));
    }

    pub(crate) fn resolved(&self, peer: &Peer) {
        self.pay(Debt::Resolve(peer.address));
    }

    pub(crate) fn alarm(&self) -> Option<Instant> {
        self.history(|history| history.life.alarm)
    }

    pub(crate) fn ticked(&self, now: Instant) {
        let alarm = self.history(|history| history.life.alarm.take_if(|at| *at <= now));
        let Some(alarm) = alarm else { return };
        self.pay(Debt::Tick);
        let tolerance = self.ledger().plan.tolerance;
        if now.since(alarm) > tolerance {
            self.breach_for(Debt::Tick);
        }
    }

    pub(crate) fn batch(&self, batch: &Batch) {
        let packets = &mut self.ledger().packets;
        for packet in batch.packets() {
            if let Some(head) = packet.first_chunk() {
                packets.insert(*head, packet.len());
            }
        }
    }

    /// The socket may carry other traffic too, so only a packet with a known start is judged.
    pub(crate) fn packet(&self, bytes: &[u8]) {
        let head = bytes.first_chunk();
        let sent_len = head.and_then(|head| self.ledger().packets.get(head).copied());
        if sent_len.is_some_and(|len| len < bytes.len()) {
            self.breach(Duty::Send, "the packets of a batch arrive as one");
        }
        if sent_len.is_some_and(|len| len > bytes.len()) {
            self.breach(Duty::Send, "a packet arrives without its end");
        }
    }
}

impl History {
    fn note_store(&mut self, key: StoreKey, version: u32) {
        // A driver may write only the latest version.
        self.cancel_answers(key);
        self.life.debts.insert(Debt::Store(key, version));
        if RecordKey::from_bytes(key.0).is_none() && key != StoreKey::BARRIER {
            self.life.writing.insert(key);
        }
    }

    fn note_forget(&mut self, key: StoreKey) {
        if key != StoreKey::BARRIER {
            self.cancel_answers(key);
        }
        self.life.writing.remove(&key);
        self.durable.remove(&key);
    }

    fn cancel_answers(&mut self, key: StoreKey) {
        let is_other = |debt: &Debt| !matches!(debt, Debt::Store(owed, _) if *owed == key);
        self.life.debts.retain(is_other);
    }
}
