//! What excuses a promise: only what has happened to its two ends, or to the way between them. Spec: recovery.

use tom_engine::kinds::Kind;

use super::Scene;
use crate::check::Told;
use crate::play::recovery::{ALL_TURNS, SETTLING};
use crate::play::runs::NodeRun;
use crate::time::Time;

impl Scene<'_> {
    /// Since when a node has run with nothing wrong with it. [`Time::NEVER`] if it does not.
    pub(in crate::play) fn sound_since(&self, node: u32) -> Time {
        let host = self.sim.host(node);
        if !host.is_up() || self.is_shunned(node) {
            return Time::NEVER;
        }
        let times = [
            host.started_at,
            host.asleep_until,
            self.faults.of(node).unsound_until,
            self.plugged_since(node),
            self.unread_until(node),
        ];
        let of_gateways = self.gateways_of(node).map(|it| self.serving_since(it));
        of_gateways.chain(times).max().unwrap_or_default()
    }

    /// A small inbox keeps no shares, so messages that nobody reads shut out all else. Spec FLW-2.
    fn unread_until(&self, node: u32) -> Time {
        if self.is_of(node, Kind::Small) {
            self.sim.host(node).reads_from
        } else {
            Time::ZERO
        }
    }

    /// It runs without hybrid encryption, so the peers that have pinned it in an earlier run send it nothing. Spec
    /// HYB-12.
    fn is_shunned(&self, node: u32) -> bool {
        let mut runs = self.faults.runs.since(node, Time::ZERO);
        runs.next().is_some_and(|run| !run.is_hybrid) && runs.any(|run| run.is_hybrid)
    }

    /// It runs without the store that an earlier run has had.
    pub(in crate::play) fn lacks_its_store(&self, node: u32) -> bool {
        let mut runs = self.faults.runs.since(node, Time::ZERO);
        self.is_of(node, Kind::WithoutStore) && runs.any(|run| !run.is(Kind::WithoutStore))
    }

    /// Since when a node has been sound, and of a kind that forwards for others.
    pub(in crate::play) fn serving_since(&self, node: u32) -> Time {
        if self.serves_others(node) {
            self.sound_since(node)
        } else {
            Time::NEVER
        }
    }

    /// Since when a node has been able to hand over the mail on its disk. Other runs leave that alone. Spec DRV-43.
    pub(in crate::play) fn holding_since(&self, node: u32) -> Time {
        if self.is_of(node, Kind::WithoutStore) {
            Time::NEVER
        } else {
            self.serving_since(node)
        }
    }

    /// A seed node with small tables closes links in use, unless it has room for all nodes. Spec OVL-15.
    fn seeding_since(&self, seed: u32) -> Time {
        let links = self.sim.host(seed).machine.setup.capacities.links;
        if self.is_of(seed, Kind::Small) && links < self.sim.node_count() {
            return Time::NEVER;
        }
        self.serving_since(seed)
    }

    /// Since when the network has had no fault, and the seed nodes have served.
    pub(in crate::play) fn faultless_since(&self) -> Time {
        let seeds = (0..self.scenario().seeds()).map(|seed| self.seeding_since(seed));
        let spells = [self.faults.cuts, self.faults.network].map(|spells| spells.over_since());
        seeds.chain(spells).max().unwrap_or_default()
    }

    /// Since when a node has been online. Its turns count from then.
    pub(in crate::play) fn online_since(&self, node: u32) -> Time {
        self.sound_since(node).max(self.faultless_since())
    }

    /// Since when the sender of a message has been online in a run that can read its record. Spec DRV-43.
    pub(in crate::play) fn sender_online_since(&self, told: &Told) -> Time {
        let is_from_earlier_run = told.accepted < self.state(told.from).started_at;
        if is_from_earlier_run && self.is_of(told.from, Kind::WithoutStore) {
            return Time::NEVER;
        }
        self.online_since(told.from)
    }

    /// Since when two nodes have been online, and neither they nor their relays have changed.
    pub(in crate::play) fn calm_since(&self, one: u32, other: u32) -> Time {
        let calm = |node| {
            let of_node = self.faults.of(node);
            let changed = of_node.changed.max(of_node.relay_lost);
            self.online_since(node).max(changed)
        };
        let gateways = self.gateways_of(one).chain(self.gateways_of(other));
        let all = gateways.chain([one, other]);
        all.map(calm).max().unwrap_or_default()
    }

    pub(in crate::play) fn was_settled(&self, one: u32, other: u32, at: Time) -> bool {
        self.calm_since(one, other).plus(SETTLING) <= at
    }

    pub(in crate::play) fn have_met(&self, one: u32, other: u32, since: Time) -> bool {
        let met = self.calm_since(one, other).max(since).plus(ALL_TURNS);
        met.plus(self.slack(one, other)) <= self.now()
    }

    pub(in crate::play) fn is_relay(&self, node: u32) -> bool {
        self.sim.host(node).machine.is_relay()
    }

    /// Whether it may have lost anything that it has got or made since then.
    pub(in crate::play) fn has_lost_records(&self, node: u32, since: Time) -> bool {
        self.sim.host(node).disk.lost_at >= Some(since)
    }

    /// Whether it may have lost what it had at that time. A later run without a store loses nothing of that. Spec
    /// DRV-43.
    pub(in crate::play) fn has_lost_record_of(&self, node: u32, at: Time) -> bool {
        let runs = &self.faults.runs;
        let mut ended = runs
            .since(node, at)
            .filter(|run| (at..Time::NEVER).contains(&run.until));
        let was_volatile = |run: &NodeRun| run.from <= at && run.is(Kind::WithoutStore);
        self.has_lost_decisions(node, at)
            || ended.any(|run| run.ending.has_lost_writes || was_volatile(run))
    }

    /// A crash loses no decision that has had its reply or its proof, and a node without a store keeps them too. Spec
    /// DRV-34, DRV-35.
    pub(in crate::play) fn has_lost_decisions(&self, node: u32, since: Time) -> bool {
        self.sim.host(node).disk.replaced_at >= Some(since)
    }

    pub(in crate::play) fn has_all_decisions(&self, node: u32) -> bool {
        !self.has_lost_decisions(node, Time::ZERO)
    }

    /// When it has last lost its disk, or its user has had it wipe a pair key. Spec HYB-12, LET-6.
    pub(in crate::play) fn keys_lost_at(&self, node: u32) -> Option<Time> {
        let replaced = self.sim.host(node).disk.replaced_at;
        replaced.max(self.faults.of(node).unpinned)
    }

    /// Whether it has every key that it has ever had.
    pub(in crate::play) fn has_all_keys(&self, node: u32) -> bool {
        self.keys_lost_at(node).is_none() && !self.was_of(node, Kind::WithoutStore, Time::ZERO)
    }

    /// Whether it may have refused or evicted mail for lack of room. Spec CUS-10, CUS-17.
    pub(in crate::play) fn was_crowded(&mut self, node: u32, since: Time) -> bool {
        let mut runs = self.faults.runs.since(node, since);
        runs.any(|run| run.ending.was_crowded) || self.sim.is_crowded(node)
    }

    /// Whether an adversary has been at work since then. It may forge a NO_KEY, or keep a copy. Spec LET-5.
    pub(in crate::play) fn had_adversary(&self, since: Time) -> bool {
        self.faults.adversary_until > since
    }

    /// In so small a network every relay is asked about every message. Spec CUS-4.
    pub(in crate::play) const fn is_village(&self) -> bool {
        self.sim.node_count() <= 6
    }
}
