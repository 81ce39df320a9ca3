//! What excuses a promise: only what has happened to its two ends, or to the way between them.

use super::Scene;
use crate::play::recovery::{ALL_TURNS, SETTLING};
use crate::scenario::Settings;
use crate::time::Time;

impl Scene<'_> {
    /// Since when a node has run with nothing wrong with it. [`Time::NEVER`] if it does not.
    pub(in crate::play) fn sound_since(&self, node: u32) -> Time {
        let host = self.sim.host(node);
        let is_limited = matches!(
            self.faults.of(node).settings,
            Settings::Closed | Settings::Small
        );
        if !host.is_up() || is_limited {
            return Time::NEVER;
        }
        let of_node = self.faults.of(node);
        let times = [
            host.started_at,
            host.asleep_until,
            of_node.unsound_until,
            self.plugged_since(node),
        ];
        let of_gateways = self.gateways_of(node).map(|it| self.sound_since(it));
        of_gateways.chain(times).max().unwrap_or_default()
    }

    /// Since when the network has had no fault, and the seed nodes have been sound.
    pub(in crate::play) fn faultless_since(&self) -> Time {
        let seeds = (0..self.scenario().seeds()).map(|seed| self.sound_since(seed));
        let spells = [self.faults.cuts, self.faults.network].map(|spells| spells.over_since());
        seeds.chain(spells).max().unwrap_or_default()
    }

    /// Since when a node has been online. Its turns count from then.
    pub(in crate::play) fn online_since(&self, node: u32) -> Time {
        self.sound_since(node).max(self.faultless_since())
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

    pub(in crate::play) fn has_lost_records(&self, node: u32, since: Time) -> bool {
        self.sim.host(node).disk.lost_at >= Some(since)
    }

    /// A crash loses no decision that has had its reply or its proof, and a node without a store keeps them too.
    pub(in crate::play) fn has_lost_decisions(&self, node: u32, since: Time) -> bool {
        self.sim.host(node).disk.replaced_at >= Some(since)
    }

    pub(in crate::play) fn has_all_decisions(&self, node: u32) -> bool {
        !self.has_lost_decisions(node, Time::ZERO)
    }

    /// When it last did something that may make mail for it unreadable.
    pub(in crate::play) fn keys_lost_at(&self, node: u32) -> Option<Time> {
        let of_node = self.faults.of(node);
        let on_disk = self.sim.host(node).disk.lost_at;
        // A clock that is ahead wipes prekeys.
        on_disk.max(of_node.unpinned).max(of_node.wrong_clock_until)
    }

    pub(in crate::play) fn has_all_keys(&self, node: u32) -> bool {
        self.keys_lost_at(node).is_none()
    }

    /// What a wrong clock has dated may have expired at once.
    pub(in crate::play) fn had_wrong_clock(&self, node: u32, since: Time) -> bool {
        self.faults.of(node).wrong_clock_until >= Some(since)
    }

    /// In so small a network every relay is asked about every message. Spec CUS-4.
    pub(in crate::play) const fn is_village(&self) -> bool {
        self.sim.node_count() <= 6
    }
}
