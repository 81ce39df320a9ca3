//! A driver in simulated time, with one fault at a time.

use std::collections::{BTreeMap, VecDeque};

use tom_core::api::{Outgoing, RecordKey, SocketId};
use tom_core::entropy::Seed;
use tom_core::error::Refusal;
use tom_core::identity::{PublicKey, SoftKeys};
use tom_core::time::{Instant, Span};

use super::{Duty, End, Part, Plan, Subject, run};
use crate::testing::{TestEngine, addr};
use crate::{FileAnswer, Output, Setup, SpoolLimits, StoreKey};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    None,
    RepeatsItsSeed,
    RestoresOnlyTheCoresRecords,
    RestoresBackwards,
    DropsRefusedMessages,
    SendsABatchAsOnePacket,
    CutsLongPackets,
    TicksOnlyForTheCore,
    AnswersNoStore,
    AnswersOnlyTheCoresRecords,
    AnswersAWrongVersion,
    ConfirmsNothing,
    IgnoresFileJobs,
    IgnoresLoads,
    IgnoresHostNames,
}

#[derive(Default)]
struct Host {
    engine: Option<TestEngine>,
    disk: BTreeMap<StoreKey, (u32, Vec<u8>)>,
    delivered: Vec<Vec<u8>>,
}

struct Two {
    fault: Fault,
    hosts: [Host; 2],
    /// Each with its destination.
    packets: VecDeque<(End, Vec<u8>)>,
    now: Instant,
    starts: u8,
}

impl Two {
    fn drain(&mut self, end: End) {
        let Self { fault, now, .. } = *self;
        let host = &mut self.hosts[end as usize];
        while let Some(output) = host.engine.as_mut().and_then(TestEngine::poll) {
            host.carry_out(fault, now, output);
        }
        let Some(engine) = &mut host.engine else {
            return;
        };
        while let Some(batch) = engine.packets() {
            let each = if fault == Fault::SendsABatchAsOnePacket {
                batch.bytes.len()
            } else {
                batch.each
            };
            for packet in batch.bytes.chunks(each) {
                self.packets.push_back((end.other(), packet.to_vec()));
            }
            engine.packets_sent();
        }
    }

    fn step(&mut self) {
        for (to, mut packet) in std::mem::take(&mut self.packets) {
            if self.fault == Fault::CutsLongPackets {
                packet.truncate(1_024);
            }
            if let Some(engine) = &mut self.hosts[to as usize].engine {
                let from = addr(to.other() as u8).into();
                let _may_be_lost = engine.packet(self.now, SocketId::LISTENER, from, &mut packet);
            }
        }
        for end in [End::A, End::B] {
            if let Some(engine) = &mut self.hosts[end as usize].engine {
                let deadline = if self.fault == Fault::TicksOnlyForTheCore {
                    engine.core().next_deadline().map(|due| due.at)
                } else {
                    engine.deadline()
                };
                if deadline.is_some_and(|due| due <= self.now) {
                    engine.tick(self.now);
                }
            }
            self.drain(end);
        }
    }
}

impl Host {
    #[expect(clippy::wildcard_enum_match_arm, reason = "a driver may ignore them")]
    fn carry_out(&mut self, fault: Fault, now: Instant, output: Output) {
        let engine = self.engine.as_mut().unwrap();
        match output {
            Output::Message(message) => {
                if fault != Fault::ConfirmsNothing {
                    engine.confirm(now, message.id).unwrap();
                }
                self.delivered.push(message.payload);
            }
            Output::Store {
                key,
                version,
                bytes,
                ..
            } => {
                self.disk.insert(key, (version, bytes.to_vec()));
                match fault {
                    Fault::AnswersNoStore => {}
                    Fault::AnswersOnlyTheCoresRecords if !is_the_cores(key) => {}
                    Fault::AnswersAWrongVersion => engine.stored(now, key, 0, true).unwrap(),
                    _ => engine.stored(now, key, version, true).unwrap(),
                }
            }
            Output::Forget(key) => _ = self.disk.remove(&key),
            Output::Load(key) if fault != Fault::IgnoresLoads => {
                let bytes = self.disk.get(&key).map(|(_, bytes)| &bytes[..]);
                engine.loaded(now, key, bytes);
            }
            Output::File(job) if fault != Fault::IgnoresFileJobs => {
                engine.file_job_done(now, job.ticket, Ok(FileAnswer::default()));
            }
            Output::Resolve(peer) if fault != Fault::IgnoresHostNames => {
                engine.resolved(now, &peer, &[]);
            }
            _ => {}
        }
    }
}

fn is_the_cores(key: StoreKey) -> bool {
    RecordKey::from_bytes(key.0).is_some()
}

impl Subject for Two {
    fn start(&mut self, end: End, part: Part) {
        let mut setup = Setup::durable();
        // In the open network, the core's own deadlines come so often that any tick is in time.
        setup.settings.open = None;
        setup.config.noise = Some(crate::noise::Config::default());
        setup.config.spool = Some(SpoolLimits::default());
        setup.config.files = true;
        setup.config.resolver = true;
        if self.fault != Fault::RepeatsItsSeed {
            self.starts += 2;
        }
        let seed = Seed::new([self.starts + end as u8; 32]);
        let keys: &SoftKeys = Box::leak(Box::new(SoftKeys::from_seed(part.identity)));
        let unix_ms = 1_800_000_000_000 + self.now.as_millis();
        let mut engine = setup.start(keys, &seed, self.now, unix_ms).unwrap();
        let host = &mut self.hosts[end as usize];
        let mut records: Vec<_> = host.disk.iter().collect();
        if self.fault == Fault::RestoresBackwards {
            records.reverse();
        }
        if self.fault == Fault::RestoresOnlyTheCoresRecords {
            records.retain(|(key, _)| is_the_cores(**key));
        }
        for (key, (version, bytes)) in records {
            let _the_kit_judges = engine.restore(self.now, *key, *version, bytes, Span::ZERO);
        }
        let other = [addr(end.other() as u8)];
        engine.keep(self.now, part.peer, &other).unwrap();
        host.engine = Some(engine);
        self.drain(end);
    }

    fn send(&mut self, end: End, to: PublicKey, payload: &[u8]) {
        let engine = self.hosts[end as usize].engine.as_mut().unwrap();
        let result = engine.send(self.now, Outgoing::new(to, payload));
        if result == Err(Refusal::Backpressure) && self.fault != Fault::DropsRefusedMessages {
            self.drain(end);
            self.send(end, to, payload);
        }
    }

    fn delivered(&mut self, end: End) -> Vec<Vec<u8>> {
        std::mem::take(&mut self.hosts[end as usize].delivered)
    }

    fn stop(&mut self, end: End) -> bool {
        self.hosts[end as usize].engine = None;
        true
    }

    fn wait(&mut self, span: Span) {
        let end = self.now.plus(span);
        while self.now < end {
            self.step();
            self.now = self.now.plus(Span::from_millis(10));
        }
    }
}

/// The duty that the kit names first.
fn broken_by(fault: Fault) -> Option<Duty> {
    let mut two = Two {
        fault,
        hosts: Default::default(),
        packets: VecDeque::new(),
        now: Instant::ZERO,
        starts: 0,
    };
    // The seed chooses the identities, and tests that run together must not share one.
    let report = run(&mut two, Plan::full(7_000 + fault as u64));
    println!("{fault:?}: {:#?}", report.breaches);
    report.breaches.first().map(|breach| breach.duty)
}

#[test]
fn a_driver_that_does_its_duties_passes() {
    assert_eq!(broken_by(Fault::None), None);
}

#[test]
fn each_fault_is_named_by_its_duty() {
    let faults = [
        (Fault::RepeatsItsSeed, Duty::Start),
        (Fault::RestoresOnlyTheCoresRecords, Duty::Start),
        (Fault::RestoresBackwards, Duty::Start),
        (Fault::DropsRefusedMessages, Duty::Poll),
        (Fault::SendsABatchAsOnePacket, Duty::Send),
        (Fault::CutsLongPackets, Duty::Send),
        (Fault::TicksOnlyForTheCore, Duty::Time),
        (Fault::AnswersNoStore, Duty::Store),
        (Fault::AnswersOnlyTheCoresRecords, Duty::Store),
        (Fault::AnswersAWrongVersion, Duty::Store),
        (Fault::ConfirmsNothing, Duty::Confirm),
        (Fault::IgnoresFileJobs, Duty::Answer),
        (Fault::IgnoresLoads, Duty::Answer),
        (Fault::IgnoresHostNames, Duty::Answer),
    ];
    let named = faults.map(|(fault, _)| (fault, broken_by(fault)));
    assert_eq!(named, faults.map(|(fault, duty)| (fault, Some(duty))));
}
