//! Metrics of open networks that [`Metric`] does not list.

use super::metrics::share;
use super::{Checks, Figures, Metric, Told};
use crate::scenario::names::{CLASS_RATE, FIVE_TRIES, RELAYS, RELAYS_DEVIATION, SPENT, TABLE};
use crate::stats::mean;
use crate::time::Time;

impl Checks {
    /// These metrics by name. Those of messages cover one traffic class (or all) in a window.
    pub(crate) fn open_figures(
        &self,
        class: Option<u16>,
        (from, to): (Time, Time),
        figures: &Figures,
    ) -> Vec<(String, f64)> {
        let counts = |told: &&Told| {
            class.is_none_or(|class| class == told.traffic)
                && (from..to).contains(&told.accepted)
                && self.is_fair(told, Metric::FirstTryRate, figures)
        };
        let counted = || self.offered().filter(counts);
        let relays: Vec<f64> = counted()
            .filter_map(|told| told.way.relays.map(f64::from))
            .collect();
        let five = share(counted(), |told| told.within_tries(5));
        let mut all = Vec::new();
        all.extend(five.map(|rate| (FIVE_TRIES.to_owned(), rate)));
        if let Some(centre) = mean(&relays) {
            let squares: Vec<f64> = relays.iter().map(|it| (it - centre).powi(2)).collect();
            all.push((RELAYS.to_owned(), centre));
            all.extend(mean(&squares).map(|it| (RELAYS_DEVIATION.to_owned(), it.sqrt())));
        }
        for (name, share) in &self.tally.homes {
            all.push(((*name).to_owned(), *share));
        }
        for (name, entries) in &self.tally.tables {
            all.push((format!("{TABLE}{name}"), *entries));
        }
        for (class, rate) in &self.tally.class_rates {
            all.push((format!("{CLASS_RATE}{class}"), *rate));
        }
        for (purpose, bytes) in self.tally.spent.since(&self.tally.warm_spent).by_name() {
            all.push((format!("{SPENT}{purpose}"), bytes as f64));
        }
        all
    }
}
