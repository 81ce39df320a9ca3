//! A node starts, sleeps, moves and stops.

use std::net::SocketAddr;

use tom_core::entropy::Seed;
use tom_core::identity::PublicKey;
use tom_core::time as core_time;
use tom_engine::Peer;

use super::driver::Driver;
use super::effect::Effect;
use super::jobs::Job;
use super::sockets::Sockets;
use super::{Due, Error, Sim};
use crate::check::Invariant;
use crate::draw::Stream;
use crate::net::sleep;
use crate::scenario::model::Nat;
use crate::time::{Span, Time};
use crate::trace::Fact;

fn as_peers(seeds: &[(PublicKey, SocketAddr)]) -> Vec<Peer> {
    let peers = seeds.iter().map(|(key, addr)| Peer::at(*key, &[*addr]));
    peers.collect()
}

impl Driver<'_> {
    /// Returns whether the real store says that its records may be old.
    fn open_store(&mut self) -> Result<bool, Error> {
        let (clocks, host) = (self.clocks(), &mut *self.host);
        if !host.machine.has_real_store() {
            host.disk.outdate_files();
            return Ok(false);
        }
        let (node, owner) = (host.node, host.address());
        let seed = Seed::new(Stream::new(self.world.seed, &format!("node {node} disk")).array());
        let is_durable = host.machine.setup.settings.durable;
        let opened = host.disk.open_real_store(clocks, &seed, owner, is_durable);
        // A commit may have become durable without an answer.
        for key in Vec::from_iter(host.disk.records.keys().copied()) {
            self.note_durable(key);
        }
        opened.map_err(|refusal| {
            self.effects
                .push(Effect::Violation(Invariant::NoBug, refusal.to_string()));
            Error::impossible(refusal.to_string())
        })
    }

    fn build_engine(&mut self) -> Result<(), Error> {
        let was_copied = self.open_store()?;
        let host = &mut *self.host;
        let node = host.node;
        host.starts += 1;
        host.started_at = self.now;
        host.asleep_until = self.now;
        if !host.machine.setup.settings.durable && host.starts > 1 {
            host.disk.lost_at = Some(self.now);
        }
        let mut setup = host.machine.setup.clone();
        if !host.machine.keeps_seeds() {
            setup
                .config
                .join
                .seeds
                .extend(as_peers(&host.machine.seeds));
        }
        // Thousands of nodes would not fit otherwise, and they have no real secrets.
        setup.allocates_on_demand = true;
        // A node without a store leaves that news for the next one that has one.
        setup.settings.copied =
            setup.settings.durable && (std::mem::take(&mut host.disk.is_known_copy) || was_copied);
        let mut entropy = Stream::new(
            self.world.seed,
            &format!("node {node} start {}", host.starts),
        );
        let seed = Seed::new(entropy.array());
        let engine = setup
            .build(host.keys.clone(), &seed, host.instant(self.now))
            .map_err(|error| Error::impossible(format!("node {node} cannot be built: {error}")))?;
        host.uptime.begin(self.now);
        host.engine = Some(Box::new(engine));
        Ok(())
    }

    /// In the order of `tom node`.
    fn restore_from_real_store(&mut self) {
        let clocks = self.clocks();
        if let Some(engine) = &mut self.host.engine {
            super::driver::borrow_output_buffer(engine);
            self.host.disk.restore_from_real_store(clocks, engine);
        }
        self.drain_without_carriers();
        self.tell_time();
    }

    fn restore_by_key(&mut self) {
        self.tell_time();
        let host = &mut *self.host;
        let now = host.instant(self.now);
        let Some(engine) = &mut host.engine else {
            return;
        };
        for (key, record) in &host.disk.records {
            // The bindings take no age.
            let age = if host.machine.is_program {
                Span::ZERO
            } else {
                self.now.since(record.first_stored)
            };
            let age = core_time::Span::from_millis(age.as_millis());
            let _may_have_expired = engine.restore(now, *key, record.version, &record.bytes, age);
        }
    }

    /// Gives a new engine the time, its records and its addresses.
    fn restore(&mut self) {
        if self.host.disk.has_real_store() {
            self.restore_from_real_store();
        } else {
            self.restore_by_key();
        }
        let host = &mut *self.host;
        let now = host.instant(self.now);
        let Some(engine) = &mut host.engine else {
            return;
        };
        let local = host.sockets.local();
        if host.machine.has_udp {
            engine.set_interfaces(&[local.ip()]);
            engine.advertise(now, &[local]);
        }
        if host.machine.uses_board {
            engine.use_board(false);
        }
        if host.machine.keeps_seeds() {
            self.name_seeds();
        }
    }

    /// Tells a running engine of the seed nodes. The caller drains it.
    fn name_seeds(&mut self) {
        let host = &mut *self.host;
        let now = host.instant(self.now);
        let Some(engine) = &mut host.engine else {
            return;
        };
        if !host.machine.keeps_seeds() {
            return engine.list_seeds(now, as_peers(&host.machine.seeds));
        }
        for (key, addr) in &host.machine.seeds {
            let _may_keep_too_many = engine.keep(now, *key, &[*addr]);
        }
    }
}

impl Sim {
    pub(super) fn start(&mut self, node: u32) -> Result<(), Error> {
        if self.host(node).is_up() {
            return Err(Error::impossible(format!("node {node} is up")));
        }
        self.drive(node, |driver| driver.build_engine())?;
        self.listen_to(node);
        self.note(node, Fact::Life { up: true });
        self.drive(node, |driver| driver.restore());
        self.attach_carriers(node);
        self.install_adversary(node);
        self.drain(node);
        self.keep_invite_ready(node);
        if self.host(node).machine.duty.is_some() {
            self.later(Span::ZERO, node, Job::Sleep);
        }
        Ok(())
    }

    fn announce_stop(&mut self, node: u32) {
        self.drain(node);
        let now = self.host(node).instant(self.now);
        if let Some(engine) = &mut self.host_mut(node).engine {
            engine.announce_stop(now);
        }
        self.drain(node);
    }

    /// A node that is asked to stop tells its peers and finishes its writes. One that crashes does neither.
    pub(super) fn stop(&mut self, node: u32, is_clean: bool) -> Result<(), Error> {
        if is_clean {
            self.announce_stop(node);
        }
        self.count_drops(node);
        if self.host_mut(node).engine.take().is_none() {
            return Err(Error::impossible(format!("node {node} is down")));
        }
        if is_clean {
            self.drive(node, |driver| while driver.write(Time::NEVER).is_some() {});
        } else {
            self.files.lose_unsynced_writes(node);
        }
        let host = &mut self.hosts[node as usize];
        let clocks = host.clocks(self.now, self.world.later_ms);
        host.disk.close_real_store(clocks, is_clean);
        host.disk.lose_pending(self.now);
        if !host.machine.setup.settings.durable {
            host.disk.lost_at = Some(self.now);
        }
        host.uptime.end(self.now);
        host.wake_at = Time::NEVER;
        host.requests.clear();
        host.sockets.routes = tom_udp::Routes::default();
        self.forget_carriers(node);
        self.note(node, Fact::Life { up: false });
        Ok(())
    }

    /// Call it before the crash that a power cut begins with. The commit under way gets so many writes and syncs.
    pub(crate) fn interrupt_commit(&mut self, node: u32, after: usize) {
        self.drive(node, |driver| {
            let clocks = driver.clocks();
            driver.host.disk.interrupt_commit(clocks, after);
        });
    }

    /// The machine of a node that is down loses some of what it has not synced, and boots again.
    pub(crate) fn cut_power(&mut self, node: u32) {
        self.host_mut(node).disk.cut_power();
    }

    /// Says what the next [`FullDisk`](super::Fault::FullDisk) does to the real store.
    pub(crate) fn choose_ailment(&mut self, node: u32, ailment: super::Ailment) {
        self.host_mut(node).disk.ailment = ailment;
    }

    /// Flips a bit in the file of a running node's real store.
    pub(crate) fn flip_bit(&mut self, node: u32, draw: u64) -> Result<(), Error> {
        let disk = &self.host(node).disk;
        if !self.runs(node) || !disk.has_real_store() || disk.is_in_trouble() {
            return Err(Error::impossible(format!(
                "node {node} has no real store at work"
            )));
        }
        self.drive(node, |driver| {
            let clocks = driver.clocks();
            driver.host.disk.flip_bit(clocks, draw);
        });
        self.tell_disk(node);
        Ok(())
    }

    pub(super) fn tell_time(&mut self, node: u32) {
        self.drive(node, |driver| driver.tell_time());
    }

    pub(super) fn suspend(&mut self, node: u32, lasts: Span) {
        let until = self.now.plus(lasts);
        let host = &mut self.hosts[node as usize];
        if host.is_up() && host.asleep_until < until {
            host.uptime.end(self.now);
            host.uptime.begin(until);
            host.asleep_until = until;
            self.later(lasts, node, Job::Resume);
            self.note(node, Fact::Still { until });
        }
    }

    pub(super) fn follow_duty_cycle(&mut self, node: u32) {
        let Some((duty, phase)) = self.host(node).machine.duty else {
            return;
        };
        let awake = sleep::next_awake(self.now, duty, phase);
        if awake > self.now {
            self.suspend(node, awake.since(self.now));
        }
        let asleep = sleep::next_asleep(awake, duty, phase);
        self.later(asleep.since(self.now), node, Job::Sleep);
    }

    pub(super) fn resume(&mut self, node: u32) {
        self.tell_time(node);
        self.tell_network(node);
        self.tell_disk(node);
    }

    pub(super) fn move_elsewhere(&mut self, node: u32) {
        let ip = self.world.addresses.assign(node);
        let host = self.host_mut(node);
        host.sockets = Sockets::new(ip, host.machine.nat);
        self.tell_network(node);
        self.keep_invite_ready(node);
    }

    /// The node's router gets another address. A node behind it is told nothing.
    pub(crate) fn renumber(&mut self, node: u32) {
        let nat = self.host(node).machine.nat;
        if nat == Nat::None {
            return self.move_elsewhere(node);
        }
        let ip = self.world.addresses.assign(node);
        self.host_mut(node).sockets.renumber(ip, nat);
    }

    fn tell_network(&mut self, node: u32) {
        let host = self.host(node);
        let local = host.machine.has_udp.then(|| host.sockets.local());
        let _is_told_when_it_runs = self.feed(node, |engine, now| {
            engine.network_changed(now, local.map(|addr| addr.ip()).as_slice());
            engine.advertise(now, local.as_slice());
        });
    }

    pub(super) fn tell_disk(&mut self, node: u32) {
        let disk = &self.host(node).disk;
        // The real store says so itself.
        if !disk.has_real_store() {
            let fails = disk.fails;
            let _is_told_when_it_runs = self.feed(node, |engine, _| engine.set_store_fails(fails));
        }
        self.schedule(self.now, node, Due::Disk(node));
    }

    /// Gives a node the addresses of the nodes below `seeds`, now and at each later start.
    pub(crate) fn list_seeds(&mut self, node: u32, seeds: u32) {
        if !self.host(node).machine.has_udp {
            return;
        }
        let others = (0..seeds).filter(|seed| *seed != node);
        let others = others.map(|seed| self.host(seed));
        let seeds = Vec::from_iter(others.map(|seed| (seed.address(), seed.sockets.local())));
        self.machine_mut(node).seeds = seeds;
        self.drive(node, |driver| driver.name_seeds());
        if self.runs(node) {
            self.drain(node);
        }
    }
}
