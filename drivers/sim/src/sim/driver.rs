//! What a driver does for each engine: it carries out the outputs, and keeps the timer.

use tom_core::api::{DeliveryId, LinkId, RecordKind};
use tom_core::identity::{PublicKey, SoftKeys};
use tom_engine::api::{self, request};
use tom_engine::{Engine, FileJob, Message, Output, StoreKey};

use super::board::Question;
use super::disk::WRITE_TIME;
use super::disk::{Answer, Operation, Record};
use super::{Due, Event, Sim};
use crate::check::Invariant;
use crate::draw::{Purpose, draw, happens, mix};
use crate::engine::Key;
use crate::net::sample::sample;
use crate::time::{Span, Time};
use crate::trace::Fact;

/// The kinds of inputs in the run's hash.
pub(super) enum Hashed {
    Packet,
    Tick,
    Write,
    Burst,
}

/// What a driver does later. It waits while its node sleeps, and is dropped if that stops.
pub(super) enum Job {
    File(FileJob),
    Board(Question),
    Confirm(DeliveryId),
    MarkRead(PublicKey, DeliveryId),
    SendTampered(LinkId, Vec<u8>),
    Spam,
    Sleep,
    Resume,
    Attach,
    /// One of the node's carriers has room again.
    Write(usize),
}

impl Sim {
    pub(super) fn later(&mut self, wait: Span, node: u32, job: Job) {
        let start = self.host(node).starts;
        self.jobs.insert(self.sequence, (node, start, job));
        self.schedule(self.now.plus(wait), Due::Job(self.sequence));
    }

    pub(super) fn do_job(&mut self, number: u32) {
        let Some((node, start, job)) = self.jobs.remove(&number) else {
            return;
        };
        let host = self.host(node);
        if host.starts != start || !host.is_up() {
            return;
        }
        if host.asleep_until > self.now {
            return self.later(host.asleep_until.since(self.now), node, job);
        }
        match job {
            Job::File(job) => self.do_file_job(node, job),
            Job::Board(question) => self.answer_from_board(node, question),
            Job::Confirm(id) => {
                let _may_have_expired = self.feed(node, |engine, now| engine.confirm(now, id));
            }
            Job::MarkRead(from, id) => {
                let read = request::Read::new(from.into(), id.reference.into());
                let _may_be_busy = self.feed(node, |engine, now| engine.request(now, read.into()));
            }
            Job::SendTampered(link, bytes) => {
                let _runs = self.feed(node, |engine, now| engine.send_tampered(now, link, &bytes));
            }
            Job::Spam => self.spam(node),
            Job::Sleep => self.follow_duty_cycle(node),
            Job::Resume => self.resume(node),
            Job::Attach => {
                self.attach_carriers(node);
                let _runs = self.feed(node, |_, _| ());
            }
            Job::Write(index) => self.resume_writing(node, index),
        }
    }

    pub(super) fn wake(&mut self, key: Key, node: u32) {
        let host = &mut self.hosts[node as usize];
        // The queue cannot cancel an entry, so one whose deadline has moved still comes.
        let Some(engine) = host.engine.as_ref().filter(|_| host.wake_at == self.now) else {
            return;
        };
        host.wake_at = Time::NEVER;
        let linked = engine.links().map(|(_, link)| link.remote);
        host.sockets.sweep(self.now, linked);
        if host.clock_at <= self.now {
            self.tell_time(node);
        }
        self.hash.event(node, key, Hashed::Tick as u32, &[]);
        let _ticks_when_it_resumes = self.feed(node, Engine::tick);
    }

    pub(super) fn serve_disk(&mut self, key: Key, node: u32) {
        while let Some(name) = self.finish_disk_operation(node, self.now) {
            self.hash.event(node, key, Hashed::Write as u32, &name.0);
        }
    }

    /// Carries out the oldest operation if it is due by then, and returns its key.
    pub(super) fn finish_disk_operation(&mut self, node: u32, by: Time) -> Option<StoreKey> {
        if !self.runs(node) {
            return None;
        }
        let (key, answer) = self.write(node, by)?;
        let _runs = self.feed(node, |engine, now| match answer {
            Answer::Stored(version) => {
                let _only_refused_while_restoring = engine.stored(now, key, version, true);
            }
            Answer::Loaded(bytes) => engine.loaded(now, key, bytes.as_deref()),
            Answer::Nothing => {}
        });
        Some(key)
    }

    /// Like [`Self::finish_disk_operation`], without telling the engine.
    pub(super) fn write(&mut self, node: u32, by: Time) -> Option<(StoreKey, Answer)> {
        let (key, answer) = self.host_mut(node).disk.finish_one(by)?;
        let StoreKey([kind, id @ ..]) = key;
        if kind == RecordKind::Inbox.code() && matches!(answer, Answer::Stored(_)) {
            self.ledger.note_stored(self.now, node, id);
        }
        Some((key, answer))
    }

    /// Carries out all that an engine wants, and sets its timer.
    pub(super) fn drain(&mut self, node: u32) {
        let Some(mut engine) = self.host_mut(node).engine.take() else {
            return;
        };
        loop {
            while let Some(output) = engine.poll() {
                self.read_tap(node);
                self.carry_out(node, &mut engine, output);
            }
            let Some(batch) = engine.packets() else {
                if self.write_carriers(node, &mut engine) {
                    continue;
                }
                break;
            };
            let remote = batch.path.remote;
            let socket = self.host(node).sockets.routes.socket(remote);
            for packet in batch.packets() {
                self.transmit(node, socket, remote, packet);
            }
            engine.packets_sent();
        }
        self.read_tap(node);
        self.name_envelopes(node, &mut engine);
        self.send_for_adversary(node);
        let host = &mut self.hosts[node as usize];
        let deadline = engine.deadline();
        let due = deadline.map(|at| host.machine.clock.true_time_of(at.as_millis()));
        let wake_at = due.unwrap_or(Time::NEVER).max(self.now);
        self.output_buffer = std::mem::take(engine.output_buffer());
        host.engine = Some(engine);
        if std::mem::replace(&mut host.wake_at, wake_at) != wake_at && wake_at != Time::NEVER {
            self.schedule(wake_at, Due::Wake(node));
        }
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "there is no other transport and no local network"
    )]
    fn carry_out(&mut self, node: u32, engine: &mut Engine<SoftKeys>, output: Output) {
        match output {
            Output::Message(message) => self.hand_over(node, engine, message),
            Output::Event(event) => self.report(node, event),
            Output::Reply { id, result, .. } => self.reply(node, id, result),
            Output::Broadcast { payload, .. } => {
                self.events.push_back((node, Event::Broadcast(payload)));
            }
            Output::File(job) => self.later(WRITE_TIME, node, Job::File(job)),
            Output::Store {
                key,
                version,
                expires,
                bytes,
                ..
            } => {
                self.note_deposit(node, key, &bytes);
                // The real store, too, does not follow a wall clock that jumps.
                let life = expires.map(|at| at.as_secs().saturating_sub(engine.time().as_secs()));
                let record = Record {
                    version,
                    bytes: bytes.to_vec(),
                    first_stored: self.now.plus(WRITE_TIME),
                    expires: life.map(|seconds| self.now.plus(Span::from_secs(seconds))),
                };
                self.ask_disk(node, key, Operation::Store(record));
            }
            Output::Forget(key) => self.ask_disk(node, key, Operation::Forget),
            Output::Load(key) => self.ask_disk(node, key, Operation::Load),
            Output::ReadSlot { slot, .. } => self.read_slot(node, slot),
            Output::WriteSlot { slot, record, .. } => {
                self.write_slot(node, slot, record, engine.time());
            }
            // No host has a name.
            Output::Resolve(peer) => engine.resolved(self.host(node).instant(self.now), &peer, &[]),
            Output::Check {
                socket,
                remote,
                bytes,
                ..
            } => {
                self.host_mut(node).sockets.routes.checked(socket.0, remote);
                self.transmit(node, socket.0, remote, &bytes);
            }
            Output::Connect { socket, remote, .. } => {
                self.host_mut(node).sockets.routes.set(socket.0, remote);
            }
            _ => {}
        }
    }

    fn ask_disk(&mut self, node: u32, key: StoreKey, operation: Operation) {
        let at = self.now.plus(WRITE_TIME);
        let disk = &mut self.host_mut(node).disk;
        disk.pending.push_back((at, key, operation));
        self.schedule(at, Due::Disk(node));
    }

    fn hand_over(&mut self, node: u32, engine: &mut Engine<SoftKeys>, message: Message) {
        self.enter_delivery(node, &message);
        let host = self.host(node);
        let reference = u64::from_le_bytes(message.id.reference.0);
        let bits = draw(self.seed, node, 0, reference, Purpose::Application);
        let wait = Span::from_millis(sample(host.machine.takes_after_ms, bits) as u64);
        let wait = wait.max(host.reads_from.since(self.now));
        let is_read = happens(mix(bits), host.machine.reads);
        if wait == Span::ZERO {
            let confirmed = engine.confirm(host.instant(self.now), message.id);
            let bug = |refusal| (Invariant::NoBug, format!("cannot confirm: {refusal}"));
            self.check(node, confirmed.map_err(bug));
        } else {
            self.later(wait, node, Job::Confirm(message.id));
        }
        if is_read {
            self.later(wait, node, Job::MarkRead(message.from, message.id));
        }
        self.events.push_back((node, Event::Message(message)));
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the others are passed on")]
    fn report(&mut self, node: u32, event: api::Event) {
        match event {
            api::Event::Message { id, state, .. } => self.enter_report(node, id, state.0),
            api::Event::Bug { bug, .. } => {
                self.check(node, Err((Invariant::NoBug, format!("{bug:?}"))));
            }
            api::Event::NeighbourUp { peer, .. } | api::Event::NeighbourDown { peer, .. } => {
                let up = matches!(event, api::Event::NeighbourUp { .. });
                if let Some(peer) = self.node_at(peer) {
                    self.note(node, Fact::Link { peer, up });
                }
            }
            _ => {}
        }
        self.events.push_back((node, Event::Report(event)));
    }
}
