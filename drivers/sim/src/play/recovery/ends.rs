//! What excuses a promise: only what has happened to its two ends, or to the way between them.

use super::{ALL_TURNS, SETTLING};
use crate::play::Player;
use crate::scenario::Settings;
use crate::scenario::model::Nat;
use crate::time::Time;

impl Player {
    /// Since when a node has run with nothing wrong with it. [`Time::NEVER`] if it does not.
    pub(super) fn sound_since(&self, node: u32) -> Time {
        let host = self.sim.host(node);
        let is_limited = matches!(self.settings_of(node), Settings::Closed | Settings::Small);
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
    pub(super) fn faultless_since(&self) -> Time {
        let seeds = (0..self.scenario().seeds()).map(|seed| self.sound_since(seed));
        let spells = [self.faults.cuts, self.faults.network].map(|spells| spells.over_since());
        seeds.chain(spells).max().unwrap_or_default()
    }

    /// Since when a node has been online. Its turns count from then.
    pub(super) fn online_since(&self, node: u32) -> Time {
        self.sound_since(node).max(self.faultless_since())
    }

    /// Since when two nodes have been online, and neither they nor their relays have changed.
    pub(super) fn calm_since(&self, one: u32, other: u32) -> Time {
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

    /// Others can dial it, so it may relay for them, hold their mail and keep their entries.
    pub(in crate::play) fn is_relay(&self, node: u32) -> bool {
        matches!(self.sim.host(node).machine.nat, Nat::None | Nat::FullCone)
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
    pub(super) fn keys_lost_at(&self, node: u32) -> Option<Time> {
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
}
