//! Listens between each core and its links, where datagrams are not encrypted yet: for the trace, and for the checks
//! of envelopes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tom_core::api::{DeliveryId, Input, Output, Verdict};
use tom_core::error::{DropReason, TableName};
use tom_core::identity::SoftKeys;
use tom_core::time::Instant;
use tom_core::wire::{Body, Envelope, Frame, Frames, Handle, Kind, MAX_HOPS, Reference};
use tom_engine::{Engine, Recorder};

use super::driver::Driver;
use super::effect::Effect;
use super::{Check, Sim};
use crate::check::Invariant;
use crate::engine::hash::digest;
use crate::net::clock::true_wall_ms;
use crate::scenario::External;
use crate::time::Time;
use crate::trace::{Fact, Trace};

/// An engine owns its hooks, and they must be `Sync`.
pub(super) type Shared<T> = Arc<Mutex<T>>;

pub(super) fn lock<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(super) enum Heard {
    /// A datagram, with the sender of its packet and the time of sending, if it came in one.
    Received(Vec<u8>, Option<(u32, Time)>),
    Dropped(DropReason),
    Admitted(DeliveryId),
    Sent(Vec<u8>),
}

/// The sender, the recipient, the session's id, the digest of its RESP if the sender has made that, and the low bits of
/// the counter. Among thousands of seeds, one node's sessions with two peers get the same id by chance.
type Nonce = (u32, Handle, [u8; 4], Option<u64>, u16);

/// Set `checks_envelopes` before any node starts.
#[derive(Default)]
pub(crate) struct Tap {
    pub(crate) trace: Option<Trace>,
    /// The faults so far, if there is a trace.
    pub(crate) externals: Vec<External>,
    /// Only for runs with less than 65,536 envelopes in a session, since the wire has no more of a counter.
    pub(crate) checks_envelopes: bool,
    /// How often something has come up, by kind and name.
    pub(crate) reached: BTreeMap<(&'static str, &'static str), u64>,
    /// The envelopes that carry messages of applications, once a trace or an adversary needs them.
    pub(super) envelopes: Shared<BTreeSet<Reference>>,
    /// The digest of what each has encrypted.
    nonces: BTreeMap<Nonce, u64>,
    /// Those digests alone.
    sealed: BTreeSet<u64>,
    /// The digest of each node's last RESP for a session id. A SEAL that outlives its session gets another, with new keys.
    resps: BTreeMap<(u32, [u8; 4]), u64>,
}

impl Tap {
    pub(crate) fn count(&mut self, kind: &'static str, name: &'static str, times: u64) {
        *self.reached.entry((kind, name)).or_default() += times;
    }
}

struct Listener {
    heard: Shared<Vec<Heard>>,
    hears_inputs: bool,
    hears_outputs: bool,
}

impl Recorder for Listener {
    fn input(&mut self, _: Instant, input: &Input<'_>) {
        if self.hears_inputs
            && let Input::Datagram { bytes, .. } = input
        {
            lock(&self.heard).push(Heard::Received(bytes.to_vec(), None));
        }
    }

    fn verdict(&mut self, verdict: Verdict) {
        if self.hears_inputs
            && let Verdict::Dropped(reason) = verdict
        {
            lock(&self.heard).push(Heard::Dropped(reason));
        }
    }

    fn output(&mut self, _: Instant, output: &Output<'_>) {
        if let Output::Deliver(message) = output {
            lock(&self.heard).push(Heard::Admitted(message.id));
        } else if self.hears_outputs
            && let Output::Transmit(transmit) = output
        {
            lock(&self.heard).push(Heard::Sent(transmit.bytes.to_vec()));
        }
    }
}

impl Driver<'_> {
    pub(super) fn read_tap(&mut self) {
        for mut heard in lock(&self.host.heard).drain(..) {
            if let Heard::Received(_, source) = &mut heard {
                *source = self.host.last_packet;
            }
            self.effects.push(Effect::Heard(heard));
        }
    }
}

impl Sim {
    pub(super) fn listen_to(&mut self, node: u32) {
        let host = &mut self.hosts[node as usize];
        if let Some(engine) = &mut host.engine {
            engine.record(Box::new(Listener {
                heard: Arc::clone(&host.heard),
                hears_inputs: self.tap.trace.is_some(),
                hears_outputs: self.tap.checks_envelopes,
            }));
        }
    }

    /// The trace begins with the nodes and links as they are now.
    pub(crate) fn begin_trace(&mut self, trace: Trace) {
        self.tap.trace = Some(trace);
        self.world.names_envelopes = true;
        for node in 0..self.node_count() {
            self.listen_to(node);
            let host = self.host(node);
            let Some(engine) = host.running() else {
                continue;
            };
            let mut facts = vec![Fact::Life { up: true }];
            let peers = engine
                .links()
                .filter_map(|(_, link)| self.node_at(link.peer));
            facts.extend(peers.map(|peer| Fact::Link { peer, up: true }));
            let until = host.asleep_until;
            facts.extend((until > self.now).then_some(Fact::Still { until }));
            for fact in facts {
                self.note(node, fact);
            }
        }
    }

    pub(super) fn note(&mut self, node: u32, fact: Fact) {
        if let Some(trace) = &mut self.tap.trace {
            trace.put(self.now, node, fact);
        }
    }

    pub(super) fn take_heard(&mut self, node: u32, heard: Heard) {
        match heard {
            Heard::Received(bytes, source) => {
                if let (Some(trace), Some((sender, sent))) = (&mut self.tap.trace, source) {
                    let micros = u32::try_from(self.now.since(sent).0 / 1_000).unwrap_or(u32::MAX);
                    trace.arrived(self.now, node, sender, micros, &bytes);
                }
            }
            Heard::Dropped(reason) => self.note(node, Fact::Dropped(reason)),
            Heard::Admitted(id) => {
                let result = self.ledger.note_admitted(self.now, node, id);
                self.check(node, result);
            }
            Heard::Sent(bytes) => {
                let result = self.check_envelopes(node, &bytes);
                self.check(node, result);
            }
        }
    }

    fn check_envelopes(&mut self, node: u32, datagram: &[u8]) -> Check {
        for frame in Frames::new(datagram).flatten() {
            let Frame::Envelope { bytes, .. } = frame else {
                continue;
            };
            let Ok(Envelope { head, body, .. }) = Envelope::parse(bytes) else {
                continue;
            };
            let last_ms = u64::from(head.expiry) * 1_000 + self.ledger.grace().as_millis();
            let now_ms = true_wall_ms(self.now) + self.world.later_ms;
            if matches!(head.kind, Kind::Seal | Kind::Data) && now_ms > last_ms {
                return Err((Invariant::Ttl, "it sends a copy after its expiry".into()));
            }
            // A relay has taken a hop away.
            if head.hop < MAX_HOPS {
                continue;
            }
            if let Body::Resp { sid, noise, .. } = body {
                self.tap.resps.insert((node, sid.0), digest(noise));
            }
            if let Body::Data {
                sid, n16, sealed, ..
            } = body
                && !is_withdraw(sid.0, sealed)
            {
                let digest = digest(sealed);
                // A copy has the keys of its time, also if another RESP has left since.
                if !self.tap.sealed.insert(digest) {
                    continue;
                }
                let resp = self.tap.resps.get(&(node, sid.0)).copied();
                let earlier = self
                    .tap
                    .nonces
                    .insert((node, head.dst, sid.0, resp, n16), digest);
                if earlier.is_some() {
                    let what = "it uses a key and a nonce twice";
                    return Err((Invariant::NoPlaintext, what.into()));
                }
            }
        }
        Ok(())
    }

    /// Learns which envelopes carry a node's messages now. Nothing on the wire shows that.
    pub(super) fn name_envelopes(&mut self, node: u32) {
        let engine = self.hosts[node as usize].engine.as_mut();
        let Some(engine) = engine.filter(|_| self.world.names_envelopes) else {
            return;
        };
        for (number, id) in self.ledger.truth.open_of(node) {
            if let Some(path) = engine.core().message_path(id)
                && lock(&self.tap.envelopes).insert(path.reference)
                && path.reference != id.reference()
                && let Some(trace) = &mut self.tap.trace
            {
                let fact = Fact::Resealed {
                    number,
                    reference: path.reference,
                };
                trace.put(self.now, node, fact);
            }
        }
    }

    /// Whether a table has been full at any node.
    pub(crate) fn was_full(&mut self, table: &str) -> bool {
        let at_stopped = self.tap.reached.keys().any(|key| *key == ("full", table));
        let running = self.hosts.iter_mut().flat_map(|host| &mut host.engine);
        let mut at_running = running.flat_map(|engine| full_tables(engine));
        at_stopped || at_running.any(|name| name == table)
    }

    /// Whether any node tries to get through a NAT.
    pub(crate) fn is_punching(&mut self) -> bool {
        let mut running = self.hosts.iter_mut().flat_map(|host| &mut host.engine);
        running.any(|engine| {
            let mut tables = engine.core().table_usage();
            tables.any(|it| it.table == TableName::Punches && it.len > 0)
        })
    }

    /// Adds the drops and full tables of a node's engine to what has come up. Call it once, at the engine's end.
    pub(crate) fn count_drops(&mut self, node: u32) {
        let Some(engine) = &mut self.hosts[node as usize].engine else {
            return;
        };
        for table in full_tables(engine) {
            self.tap.count("full", table, 1);
        }
        let stats = engine.core().stats();
        for reason in DropReason::ALL {
            self.tap.count("drop", reason.name(), stats.drops(*reason));
        }
    }
}

fn full_tables(engine: &mut Engine<SoftKeys>) -> impl Iterator<Item = &'static str> {
    let tables = engine.core().table_usage();
    let full = tables.filter(|it| it.capacity > 0 && it.high_water == it.capacity);
    full.map(|it| it.table.name())
}

/// It has the form of a DATA, and is sealed by no key. Spec DEV-8.
fn is_withdraw(sid: [u8; 4], sealed: &[u8]) -> bool {
    let reference = sealed.strip_prefix(b"withdraw!");
    sid == [0; 4] && reference.is_some_and(|it| it.len() == 8)
}
