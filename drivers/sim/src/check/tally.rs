//! Counts of a run, and which situations came up.

use std::collections::{BTreeMap, BTreeSet};

use tom_core::error::DropReason;
use tom_core::stats::Stats;

use super::{OnLinks, Situation, Spent, Upkeep};
use crate::net::Counts;
use crate::time::Time;

/// The counters of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tally {
    /// Messages accepted by their senders.
    pub sent: u64,
    /// Messages refused by their senders' nodes.
    pub refused: u64,
    /// Messages whose senders were offline.
    pub absent: u64,
    /// Sessions that became usable, counted at each end.
    pub sessions: u64,
    /// Links dialled.
    pub dials: u64,
    /// Failed dials.
    pub dial_failures: u64,
    /// All bytes, including link overhead.
    pub bytes: u64,
    /// Bytes on links, by purpose.
    pub spent: Spent,
    /// The maintenance cost at the end of the warm-up.
    pub(crate) warm: Upkeep,
    /// When that was, and what had gone over links by then.
    pub(crate) warm_links: (Time, OnLinks),
    /// The same by purpose.
    pub(crate) warm_spent: Spent,
    /// The same by profile, sent and received.
    pub(crate) warm_classes: Vec<Upkeep>,
    /// By class: bytes sent and received per node and second since then.
    pub(crate) class_rates: Vec<(String, f64)>,
    /// By table and statistic: the most entries at a running node.
    pub(crate) tables: Vec<(String, f64)>,
    /// By metric: the shares of running nodes that have no home, and that say so.
    pub(crate) homes: Vec<(&'static str, f64)>,
    /// The number of successful lookups of running nodes, and the number of all such lookups.
    pub looked_up: (u64, u64),
    /// Samples of the bytes in custody per running node, with their times.
    kept: Vec<(Time, f64)>,
    /// Envelopes forwarded.
    pub forwarded: u64,
    /// Attempts beyond each message's first.
    pub retries: u64,
    /// Messages sealed again.
    pub resealed: u64,
    /// Messages that arrived again and were acknowledged again.
    pub duplicates: u64,
    /// Proofs that arrived after expiry.
    pub late: u64,
    /// Packets that did not arrive, by reason.
    pub lost: Counts,
    /// A node has begun to lie or to forge.
    pub(crate) has_liar: bool,
    pub(crate) air: super::air::OnAir,
    pub(crate) cuts: Vec<(u32, Time)>,
    pub(crate) mended: Option<Time>,
    /// The first side of each cut that is not mended.
    pub(crate) sides: BTreeMap<u32, BTreeSet<u32>>,
    /// The first side of the cut that was mended last.
    pub(crate) healed: Option<BTreeSet<u32>>,
    drops: BTreeMap<u8, u64>,
    seen: BTreeMap<Situation, (u64, Time)>,
}

impl Tally {
    /// A situation came up.
    pub(crate) fn saw(&mut self, situation: Situation, now: Time) {
        self.saw_often(situation, 1, now);
    }

    /// A situation came up this many times.
    pub(crate) fn saw_often(&mut self, situation: Situation, times: u64, now: Time) {
        if times > 0 {
            self.seen.entry(situation).or_insert((0, now)).0 += times;
        }
    }

    /// How often a situation occurred, and when it first did.
    #[must_use]
    pub(crate) fn seen(&self, situation: Situation) -> Option<(u64, Time)> {
        self.seen.get(&situation).copied()
    }

    /// Whether two nodes were on two sides of the cut that was mended last.
    pub(crate) fn crossed(&self, one: u32, other: u32) -> bool {
        let side = self.healed.as_ref();
        side.is_some_and(|side| side.contains(&one) != side.contains(&other))
    }

    /// The number of drops with this reason.
    #[must_use]
    #[cfg(test)]
    pub(crate) fn drops(&self, reason: DropReason) -> u64 {
        self.drops.get(&reason.code()).copied().unwrap_or(0)
    }

    pub(crate) fn dropped(&mut self, reason: DropReason, now: Time) {
        *self.drops.entry(reason.code()).or_default() += 1;
        // Honest nodes cause such drops too, with receipts that come late.
        let applies = |situation: &Situation| *situation != Situation::LieRefused || self.has_liar;
        if let Some(situation) = situation(reason).filter(applies) {
            self.saw(situation, now);
        }
    }

    /// Records the mean bytes in custody per running node.
    pub(crate) fn keeps(&mut self, now: Time, bytes: f64) {
        self.kept.push((now, bytes));
    }

    /// The custody samples between two times.
    pub(crate) fn kept_within(&self, (from, to): (Time, Time)) -> Vec<f64> {
        let within = self.kept.iter().filter(|(at, _)| (from..to).contains(at));
        within.map(|(_, bytes)| *bytes).collect()
    }

    /// Adds what one node counted in its life.
    pub(crate) fn add(&mut self, stats: &Stats) {
        self.forwarded += stats.forwarded;
        self.retries += stats.retries;
        self.resealed += stats.resealed;
        self.duplicates += stats.duplicates;
        self.late += stats.late;
    }

    /// Derives situations from the counts at the end of a run.
    pub(crate) fn conclude(&mut self, now: Time) {
        self.saw_often(Situation::Retry, self.retries, now);
        self.saw_often(Situation::DuplicateDropped, self.duplicates, now);
        self.saw_often(Situation::LateProof, self.late, now);
        self.saw_often(Situation::DialFailed, self.dial_failures, now);
        self.saw_often(
            Situation::Asleep,
            self.lost.of(crate::net::Why::Asleep),
            now,
        );
        let damaged = self.lost.of(crate::net::Why::Damaged);
        self.saw_often(Situation::DamagedDropped, damaged, now);
    }
}

/// The situation that a drop reason indicates.
#[expect(clippy::wildcard_enum_match_arm, reason = "the enum is non-exhaustive")]
fn situation(reason: DropReason) -> Option<Situation> {
    match reason {
        DropReason::Duplicate
        | DropReason::AlreadyOpened
        | DropReason::AlreadyDelivered
        | DropReason::Replay => Some(Situation::DuplicateDropped),
        DropReason::Backpressure => Some(Situation::BackPressure),
        DropReason::ForwardFull
        | DropReason::InboxFull
        | DropReason::OpenedFull
        | DropReason::ContactsFull => Some(Situation::TableFull),
        DropReason::NoRoute => Some(Situation::NoRouteNack),
        DropReason::BadProof
        | DropReason::BadNack
        | DropReason::WrongLink
        | DropReason::ReceiptUnknown
        | DropReason::AckUnknown => Some(Situation::LieRefused),
        _ => None,
    }
}
