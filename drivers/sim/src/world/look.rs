//! Periodic checks, and the totals at the end of a run.

use std::collections::BTreeMap;

use tom_core::api::Input;
use tom_core::error::TableName;

use super::member::{EndState, Member};
use super::{By, Item, What, World};
use crate::check::{Figures, Invariant, OnLinks, Situation, Upkeep};
use crate::draw::{Purpose, draw};
use crate::engine::Queue;
use crate::scenario::graph;
use crate::scenario::names::{NO_HOME, NO_ROOM};
use crate::suite::SimSuite;
use crate::time::Time;

/// Each node's tables are looked at once in this many checks.
const ROUND: u32 = 32;
/// Seconds between samples of custody storage.
const KEPT_EVERY: u64 = 60;

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Once a simulated second.
    pub(super) fn check(&mut self) {
        let now = self.now;
        self.checks.second(now);
        super::served::check(self);
        let second = u32::try_from(now.as_secs()).unwrap_or(u32::MAX);
        for node in (second % ROUND..self.nodes()).step_by(ROUND as usize) {
            self.look_at_tables(node);
            self.look_at_mesh(node);
        }
        self.wake_early(now);
        self.probe();
        if self.scenario.open().is_some() && now.as_secs().is_multiple_of(KEPT_EVERY) {
            let (_, bytes) = self.kept();
            self.checks.tally.keeps(now, bytes);
        }
        if now.as_secs() == self.scenario.scenario.warmup.as_secs() {
            self.checks.tally.warm = self.upkeep();
            self.checks.tally.warm_links = (now, self.on_links());
            self.checks.tally.warm_classes = self.class_totals();
            self.checks.tally.warm_spent = self.checks.tally.spent;
            self.checks.tally.warm_spent.keep_alive += self.alive_now();
        }
        self.due(By::Checks, now.plus(crate::check::EVERY), 0, What::Check);
    }

    /// No table holds more than it can, and no rule of the core's own was broken.
    fn look_at_tables(&mut self, node: u32) {
        let Some(core) = self.members.get(node as usize).and_then(|m| m.core()) else {
            return;
        };
        let over = core.table_usage().find(|table| table.len > table.capacity);
        let bugs = core.stats().bugs;
        if let Some(over) = over {
            let what = format!("{over:?}");
            self.checks
                .violate(Invariant::TablesInCapacity, self.now, node, what);
        }
        if bugs > 0 {
            let what = format!("{bugs} internal rules did not hold");
            self.checks.violate(Invariant::NoBug, self.now, node, what);
        }
    }

    /// One node is woken before its deadline: nothing may come of it, since waking at deadlines must
    /// be enough.
    fn wake_early(&mut self, now: Time) {
        let bits = draw(self.seed, 0, 0, now.0, Purpose::Application);
        let node = u32::try_from(bits % u64::from(self.nodes().max(1))).unwrap_or(0);
        let Some(member) = self.members.get(node as usize) else {
            return;
        };
        let early = member.runs(now)
            && member.core().is_some_and(|core| {
                core.next_deadline()
                    .is_none_or(|deadline| deadline.at > member.local(now))
            });
        if early {
            self.checks.hush(node);
            self.feed(node, Input::Tick);
            self.checks.heard();
        }
        self.wake_mesh_early(node);
    }

    /// The maintenance cost so far.
    fn upkeep(&self) -> Upkeep {
        let tally = &self.checks.tally;
        // Without traffic, every envelope is a probe or its proof.
        let probes = if self.scenario.traffic.is_empty() {
            tally.spent.envelopes()
        } else {
            0
        };
        Upkeep {
            bytes: tally.spent.upkeep() + probes + self.alive_now(),
            up: self.checks.truth.time_up(self.now),
            dials: tally.dials,
        }
    }

    /// What the links that are up have spent on being kept alive.
    fn alive_now(&self) -> u64 {
        let ends = self.members.iter().flat_map(|member| &member.ends);
        ends.map(|end| self.kept_alive(end)).sum()
    }

    /// What has gone over links until now.
    fn on_links(&self) -> OnLinks {
        let alive = self.alive_now();
        let sum = |of: fn(&Member<C>) -> u64| self.members.iter().map(of).sum::<u64>() + alive;
        OnLinks {
            all: sum(|member| member.bytes_sent),
            own: sum(|member| member.link_bytes),
        }
    }

    /// Custody at running nodes: total envelopes, and bytes per node.
    fn kept(&mut self) -> (u32, f64) {
        let (mut up, mut kept, mut bytes) = (0_u32, 0_u32, 0_u64);
        for core in self.members.iter_mut().filter_map(|it| it.core.as_mut()) {
            let vitals = core.network_status();
            up += 1;
            kept += vitals.kept;
            bytes += vitals.kept_bytes;
        }
        (kept, bytes as f64 / f64::from(up.max(1)))
    }

    /// The mean number of neighbours of running nodes, and the share of them in the largest component.
    fn company(&mut self) -> (f64, f64) {
        let (mut up, mut near) = (0_u32, 0_u32);
        let mut links = Vec::new();
        for (node, member) in (0..).zip(&mut self.members) {
            if let Some(core) = &mut member.core {
                up += 1;
                near += core.network_status().neighbours;
            }
            let ends = member.ends.iter().filter(|end| end.state == EndState::Up);
            links.extend(ends.map(|end| (node, end.peer)));
        }
        let there = |node: u32| {
            let member = self.members.get(node as usize);
            member.is_some_and(|member| member.core.is_some())
        };
        links.retain(|(a, b)| there(*a) && there(*b));
        let part = graph::parts(self.nodes(), &links);
        let mut sizes = vec![0_u32; part.len()];
        for (node, part) in (0..).zip(part) {
            if let Some(size) = sizes.get_mut(part as usize).filter(|_| there(node)) {
                *size += 1;
            }
        }
        let largest = sizes.into_iter().max().unwrap_or(0);
        let of_all = |some: u32| f64::from(some) / f64::from(up.max(1));
        (of_all(near), of_all(largest))
    }

    /// The shares of running nodes that have no home, and that report that they find no room.
    fn homes(&mut self) -> Vec<(&'static str, f64)> {
        let (mut up, mut no_home, mut no_room) = (0_u32, 0_u32, 0_u32);
        for member in &mut self.members {
            let Some(core) = &mut member.core else {
                continue;
            };
            let network = core.network_status();
            up += 1;
            no_home += u32::from(network.homes == 0);
            no_room += u32::from(network.no_room);
        }
        let of_all = |some: u32| f64::from(some) / f64::from(up.max(1));
        vec![(NO_HOME, of_all(no_home)), (NO_ROOM, of_all(no_room))]
    }

    /// For each table: the mean and the highest of its peaks at the running nodes, and its largest capacity.
    fn table_peaks(&self) -> Vec<(String, f64)> {
        let cores = || self.members.iter().filter_map(Member::core);
        let running = cores().count() as f64;
        let mut tables = BTreeMap::<String, [f64; 3]>::new();
        for usage in cores().flat_map(|core| core.table_usage()) {
            let name = format!("{:?}", usage.table).to_lowercase();
            let [mean, max, capacity] = tables.entry(name).or_default();
            *mean += f64::from(usage.high_water) / running;
            *max = max.max(usage.high_water.into());
            *capacity = capacity.max(usage.capacity.into());
        }
        let named = tables.into_iter().flat_map(|(table, values)| {
            let names = ["mean", "max", "capacity"].map(|it| format!("{table}.{it}"));
            names.into_iter().zip(values)
        });
        named.collect()
    }

    /// The totals of the run. Call this at its end.
    #[must_use]
    pub(crate) fn figures(&mut self) -> Figures {
        let mut figures = Figures {
            nodes: self.nodes(),
            lasted: self.now,
            events: self.events,
            bytes: self.on_links(),
            ..Figures::default()
        };
        let mut tally = self.checks.tally.clone();
        for node in 0..self.nodes() {
            self.look_at_tables(node);
        }
        for (node, member) in (0..).zip(&self.members) {
            if member.adversary.is_some() {
                figures.adverse.push(node);
            }
            let Some(core) = member.core() else {
                figures.load.push(member.forwarded);
                continue;
            };
            tally.add(core.stats());
            figures.load.push(member.forwarded + core.stats().forwarded);
            for table in core
                .table_usage()
                .filter(|table| holds_messages(table.table))
            {
                figures.residue.0 += u64::from(table.len);
                figures.residue.1 += u64::from(table.high_water);
            }
        }
        tally.air.fleet = self.fleet_figures();
        tally.air.far = self.far_messages();
        tally.lost = self.air.counts();
        tally.bytes = figures.bytes.all;
        if self.scenario.open().is_some() {
            figures.upkeep = self.upkeep().since(tally.warm);
            tally.class_rates = self.class_rates();
            tally.tables = self.table_peaks();
            tally.homes = self.homes();
            (figures.neighbours, figures.connected) = self.company();
            figures.residue.0 += u64::from(self.kept().0);
        }
        tally.spent.keep_alive += self.alive_now();
        let (overtaken, met) = self.air.disorder();
        tally.saw_often(Situation::PacketReordered, overtaken, self.now);
        tally.saw_often(Situation::Burst, met, self.now);
        tally.conclude(self.now);
        for told in self.checks.told() {
            let at = told.number as usize;
            if figures.straight.len() < at {
                figures.straight.resize(at, (0, 0));
            }
            if let Some(slot) = figures.straight.get_mut(at - 1) {
                let there = self.air.one_way(told.from, told.to).0;
                *slot = (there, there + self.air.one_way(told.to, told.from).0);
            }
        }
        self.checks.tally = tally;
        figures
    }
}

/// Tables whose entries are messages, and gone with them.
const fn holds_messages(table: TableName) -> bool {
    matches!(
        table,
        TableName::Outbox | TableName::Inbox | TableName::Forwards
    )
}

#[cfg(test)]
#[path = "look_test.rs"]
mod tests;
