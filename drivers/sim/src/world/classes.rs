//! The traffic of each profile class.

use super::{Item, World};
use crate::check::Upkeep;
use crate::engine::Queue;
use crate::suite::SimSuite;

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Counts a packet for its recipient, even if it gets lost. Only open networks report this.
    pub(super) fn count_received(&mut self, node: u32, bytes: u64) {
        if self.scenario.open().is_some()
            && let Some(member) = self.members.get_mut(node as usize)
            && member.runs(self.now)
        {
            member.bytes_received += bytes;
        }
    }

    /// By profile: all bytes sent and received so far, and the uptime.
    pub(super) fn class_totals(&self) -> Vec<Upkeep> {
        let mut totals = vec![Upkeep::default(); self.profiles.len()];
        for (node, member) in (0..).zip(&self.members) {
            let alive: u64 = member.ends.iter().map(|end| self.kept_alive(end)).sum();
            if let Some(total) = totals.get_mut(usize::from(member.profile)) {
                total.bytes += member.bytes_sent + member.bytes_received + 2 * alive;
                total.up.0 += self.checks.truth.time_up_of(node, self.now).0;
            }
        }
        totals
    }

    /// By class: the bytes that a node has sent and received per second since the warm-up.
    pub(super) fn class_rates(&self) -> Vec<(String, f64)> {
        let warm = &self.checks.tally.warm_classes;
        let totals = self.class_totals().into_iter().enumerate();
        let rates = totals.filter_map(|(at, total)| {
            let total = total.since(warm.get(at).copied().unwrap_or_default());
            Some((self.profiles[at].class.clone(), total.rate(total.bytes)?))
        });
        rates.collect()
    }
}
