//! What a driver does for one engine: it gives it inputs, carries out its outputs, and keeps its timer.
//!
//! It changes only its own host. All else becomes an [`Effect`], so that the drivers of several nodes can work at once.

use std::cell::Cell;

use tom_core::api::RecordKind;
use tom_core::crypto::memo;
use tom_core::identity::SoftKeys;
use tom_core::time::Instant;
use tom_engine::{Engine, Output, StoreKey};

use super::disk::{Answer, Clocks, Operation, Record, WRITE_TIME};
use super::effect::Effect;
use super::jobs::Job;
use super::network::Packet;
use super::{Due, Error, Host, World, copies};
use crate::check::Invariant;
use crate::engine::Key;
use crate::engine::hash::digest;
use crate::net::clock::true_wall_ms;
use crate::time::{Span, Time};

/// Spec DRV-26.
const CLOCK_INTERVAL: Span = Span::from_secs(60);

thread_local! {
    /// Lent to the engine that is at work.
    static OUTPUT_BUFFER: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
}

/// The kinds of inputs in the run's hash.
pub(super) enum Hashed {
    Packet,
    Tick,
    Write,
    Burst,
}

/// An entry of the queue that concerns one node alone.
pub(super) enum Input {
    Wake,
    Disk,
    Packet(Packet),
}

pub(super) struct Driver<'a> {
    pub(super) host: &'a mut Host,
    pub(super) world: &'a World,
    pub(super) now: Time,
    pub(super) effects: Vec<Effect>,
}

impl<'a> Driver<'a> {
    /// Lets a driver do some work, and returns the effects of that.
    pub(super) fn run<T>(
        host: &'a mut Host,
        world: &'a World,
        now: Time,
        work: impl FnOnce(&mut Self) -> T,
    ) -> (T, Vec<Effect>) {
        let mut driver = Self {
            host,
            world,
            now,
            effects: Vec::new(),
        };
        let result = memo::with(world.memo, || work(&mut driver));
        (result, driver.effects)
    }

    pub(super) fn handle(&mut self, key: Key, input: Input) {
        match input {
            Input::Wake => self.wake(key),
            Input::Disk => {
                while let Some(name) = self.finish_disk_operation(self.now) {
                    self.hash(key, Hashed::Write, &name.0);
                }
            }
            Input::Packet(packet) => self.receive(key, packet),
        }
    }

    pub(super) fn hash(&mut self, key: Key, kind: Hashed, bytes: &[u8]) {
        self.effects.push(Effect::Hash(key, kind, digest(bytes)));
    }

    pub(super) fn clocks(&self) -> Clocks {
        self.host.clocks(self.now, self.world.later_ms)
    }

    /// Wakes the real store when it next has something to do.
    pub(super) fn plan_disk_work(&mut self) {
        let clocks = self.clocks();
        if let Some(at) = self.host.disk.plan_work(clocks) {
            self.schedule(at, Due::Disk(self.host.node));
        }
    }

    fn schedule(&mut self, at: Time, due: Due) {
        let key = self.host.next_key(at);
        self.effects.push(Effect::Schedule(key, due));
    }

    pub(super) fn later(&mut self, wait: Span, job: Job) {
        self.effects.push(Effect::Later(wait, Box::new(job)));
    }

    /// Gives a running engine an input with its own time. The caller drains it.
    pub(super) fn call<T>(
        &mut self,
        input: impl FnOnce(&mut Engine<SoftKeys>, Instant) -> T,
    ) -> Result<T, Error> {
        self.host.brief_adversary(self.now);
        let (node, now) = (self.host.node, self.host.instant(self.now));
        match &mut self.host.engine {
            Some(engine) if self.host.asleep_until <= self.now => {
                borrow_output_buffer(engine);
                Ok(input(engine, now))
            }
            Some(_) => Err(Error::impossible(format!("node {node} is asleep"))),
            None => Err(Error::impossible(format!("node {node} is down"))),
        }
    }

    /// Like [`Self::call`], and carries out what follows.
    pub(super) fn feed<T>(
        &mut self,
        input: impl FnOnce(&mut Engine<SoftKeys>, Instant) -> T,
    ) -> Result<T, Error> {
        let result = self.call(input)?;
        self.drain();
        Ok(result)
    }

    fn wake(&mut self, key: Key) {
        let host = &mut *self.host;
        // The queue cannot cancel an entry, so one whose deadline has moved still comes.
        let Some(engine) = host.engine.as_ref().filter(|_| host.wake_at == self.now) else {
            return;
        };
        host.wake_at = Time::NEVER;
        let linked = engine.links().map(|(_, link)| link.remote);
        host.sockets.sweep(self.now, linked);
        if host.clock_at <= self.now {
            self.tell_time();
        }
        self.hash(key, Hashed::Tick, &[]);
        let _ticks_when_it_resumes = self.feed(Engine::tick);
    }

    /// Gives the engine its machine's wall time, if there is one, and purges its store. The caller drains it.
    pub(super) fn tell_time(&mut self) {
        self.host.clock_at = self.now.plus(CLOCK_INTERVAL);
        self.host.disk.purge(self.now);
        let Some(unix_ms) = self.host.machine.clock.wall_ms(self.now) else {
            return;
        };
        let error = Span::from_millis(unix_ms.abs_diff(true_wall_ms(self.now)));
        self.effects.push(Effect::ClockError(error));
        let unix_ms = unix_ms.saturating_add(self.world.later_ms);
        let _is_told_when_it_runs = self.call(|engine, now| engine.clock(now, unix_ms));
        let clocks = self.clocks();
        if let Some(engine) = self
            .host
            .engine
            .as_ref()
            .filter(|_| self.host.runs(self.now))
        {
            self.host.disk.follow_clock(clocks, engine);
            self.plan_disk_work();
        }
    }

    /// Carries out the oldest operation if it is due by then, and returns its key.
    pub(super) fn finish_disk_operation(&mut self, by: Time) -> Option<StoreKey> {
        if !self.host.runs(self.now) {
            return None;
        }
        let (key, answer) = self.write(by)?;
        let _runs = self.feed(|engine, now| match answer {
            Answer::Stored(version) => {
                let _only_refused_while_restoring = engine.stored(now, key, version, true);
            }
            Answer::Loaded(bytes) => engine.loaded(now, key, bytes.as_deref()),
            Answer::Fails(fails) => engine.set_store_fails(fails),
            Answer::Wrong(_) | Answer::Nothing => {}
        });
        Some(key)
    }

    /// Like [`Self::finish_disk_operation`], without telling the engine.
    pub(super) fn write(&mut self, by: Time) -> Option<(StoreKey, Answer)> {
        let clocks = self.clocks();
        let Some((key, answer)) = self.host.disk.finish_one(clocks, by) else {
            self.plan_disk_work();
            return None;
        };
        match &answer {
            Answer::Stored(_) => self.note_durable(key),
            Answer::Wrong(what) => {
                self.effects
                    .push(Effect::Violation(Invariant::NoBug, what.clone()));
            }
            Answer::Loaded(_) | Answer::Fails(_) | Answer::Nothing => {}
        }
        Some((key, answer))
    }

    pub(super) fn note_durable(&mut self, StoreKey([kind, id @ ..]): StoreKey) {
        if kind == RecordKind::Inbox.code() {
            self.effects.push(Effect::Stored(id));
        }
    }

    /// Carries out all that an engine wants, and sets its timer.
    pub(super) fn drain(&mut self) {
        self.drain_without_carriers();
        self.watch_key_waits();
        if self.world.names_envelopes || self.host.shares_state() {
            self.effects.push(Effect::Drained);
        }
    }

    /// No event tells that a wait for a key has ended. A message that is not in the core's outbox gets no figure.
    pub(super) fn watch_key_waits(&mut self) {
        let host = &mut *self.host;
        let Some(engine) = host
            .engine
            .as_mut()
            .filter(|_| !host.awaiting_key.is_empty())
        else {
            return;
        };
        let watched = std::mem::take(&mut host.awaiting_key);
        for message in engine.core().unsettled() {
            let name = message.id.reference();
            match watched.get(&name) {
                Some(&number) if message.awaits_key => _ = host.awaiting_key.insert(name, number),
                Some(&number) => self.effects.push(Effect::KeyWaitEnded(number)),
                None => {}
            }
        }
    }

    pub(super) fn drain_without_carriers(&mut self) {
        let Some(mut engine) = self.host.engine.take() else {
            return;
        };
        borrow_output_buffer(&mut engine);
        loop {
            while let Some(output) = engine.poll() {
                self.read_tap();
                self.carry_out(&mut engine, output);
            }
            let Some(batch) = engine.packets() else {
                break;
            };
            let remote = batch.path.remote;
            let socket = self.host.sockets.routes.socket(remote);
            for packet in batch.packets() {
                self.transmit(socket, remote, packet);
            }
            engine.packets_sent();
        }
        self.read_tap();
        self.note_taken();
        let host = &mut *self.host;
        let deadline = engine.deadline();
        let due = deadline.map(|at| host.machine.clock.true_time_of(at.as_millis()));
        let wake_at = due.unwrap_or(Time::NEVER).max(self.now);
        OUTPUT_BUFFER.set(std::mem::take(engine.output_buffer()));
        host.engine = Some(engine);
        if std::mem::replace(&mut host.wake_at, wake_at) != wake_at && wake_at != Time::NEVER {
            self.schedule(wake_at, Due::Wake(self.host.node));
        }
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others concern more than this machine"
    )]
    fn carry_out(&mut self, engine: &mut Engine<SoftKeys>, output: Output) {
        match output {
            Output::Message(message) => self.hand_over(engine, message),
            Output::File(job) => self.later(WRITE_TIME, Job::File(job)),
            Output::Store {
                key,
                version,
                expires,
                bytes,
                ..
            } => {
                if let Some(message) = copies::deposited(key, &bytes) {
                    self.effects.push(Effect::Deposit(key, message));
                }
                // The real store, too, does not follow a wall clock that jumps.
                let life = expires.map(|at| at.as_secs().saturating_sub(engine.time().as_secs()));
                let record = Record {
                    version,
                    bytes: bytes.to_vec(),
                    first_stored: self.now.plus(WRITE_TIME),
                    end: tom_store::store::end_of(key, version, expires, &bytes),
                    expires: life.map(|seconds| self.now.plus(Span::from_secs(seconds))),
                };
                let clocks = self.clocks();
                self.host.disk.follow_clock(clocks, engine);
                self.ask_disk(key, Operation::Store(record));
            }
            Output::Forget(key) => self.ask_disk(key, Operation::Forget),
            Output::Load(key) => self.ask_disk(key, Operation::Load),
            // No host has a name.
            Output::Resolve(peer) => engine.resolved(self.host.instant(self.now), &peer, &[]),
            Output::Check {
                socket,
                remote,
                bytes,
                ..
            } => {
                self.host.sockets.routes.checked(socket.0, remote);
                self.transmit(socket.0, remote, &bytes);
            }
            Output::Connect { socket, remote, .. } => {
                self.host.sockets.routes.set(socket.0, remote);
            }
            other => self.pass_on(engine, other),
        }
    }

    pub(super) fn pass_on(&mut self, engine: &Engine<SoftKeys>, output: Output) {
        let effect = Effect::Output(Box::new(output), engine.time());
        self.effects.push(effect);
    }

    fn ask_disk(&mut self, key: StoreKey, operation: Operation) {
        let clocks = self.clocks();
        if let Some(at) = self.host.disk.ask(clocks, key, operation) {
            self.schedule(at, Due::Disk(self.host.node));
        }
    }
}

pub(super) fn borrow_output_buffer(engine: &mut Engine<SoftKeys>) {
    if engine.output_buffer().is_empty() {
        *engine.output_buffer() = OUTPUT_BUFFER.take();
    }
}
