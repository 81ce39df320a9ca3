//! The messages that applications offered to their cores: those accepted, and those refused.

use std::collections::{BTreeMap, BTreeSet};

use tom_core::error::Refusal;

use super::wrong::Wrong;
use super::{Account, Checks, Figures, Metric, Situation, Told};
use crate::scenario::names::REFUSED_RATE;
use crate::time::Time;

impl Checks {
    /// A node refused a message. `told.accepted` is when it was offered.
    pub(crate) fn note_refusal(&mut self, told: Told, refusal: Refusal) {
        self.tally.refused += 1;
        if matches!(refusal, Refusal::Full { .. }) {
            self.tally.saw(Situation::TableFull, told.accepted);
        }
        self.refusals.push((told, refusal));
    }

    /// The accepted messages, and then the refused ones, which never arrive.
    pub(crate) fn offered(&self) -> impl Iterator<Item = &Told> {
        let refused = self.refusals.iter().map(|(told, _)| told);
        self.told().chain(refused)
    }

    /// The metrics of the account, and the share refused among the messages of one class (or all) in a window.
    pub(crate) fn account_figures(
        &self,
        class: Option<u16>,
        (from, to): (Time, Time),
        figures: &Figures,
    ) -> BTreeMap<String, f64> {
        let counts = |told: &&Told| {
            class.is_none_or(|class| class == told.traffic) && (from..to).contains(&told.accepted)
        };
        let offered = self.offered().filter(counts).count();
        let refused = offered - self.told().filter(counts).count();
        let mut metrics = self.account((from, to), figures).metrics();
        if offered > 0 {
            metrics.insert(REFUSED_RATE.to_owned(), refused as f64 / offered as f64);
        }
        metrics
    }

    /// Covers the whole run. `window` is that of the rates.
    pub(crate) fn account(&self, (from, to): (Time, Time), figures: &Figures) -> Account {
        let in_rates = self.offered().filter(|told| {
            (from..to).contains(&told.accepted) && self.is_fair(told, Metric::DeliveryRate, figures)
        });
        let mut account = Account {
            sender_down: self.tally.absent,
            in_rates: in_rates.count() as u64,
            ..Account::default()
        };
        for (_, refusal) in &self.refusals {
            account.note_refusal(*refusal);
        }
        for told in self.told() {
            if told.delivered.is_some() {
                account.delivered += 1;
            } else if told.ends <= figures.lasted {
                account.expired += 1;
            } else {
                account.under_way += 1;
            }
        }
        account
    }

    /// The failure of a class of traffic that cannot be sent at all, for example over links that are too small.
    pub(crate) fn unsendable_traffic(&self) -> Option<Wrong> {
        let begun: BTreeSet<u16> = self.told().map(|told| told.traffic).collect();
        let (told, refusal) = self.refusals.iter().find(|(told, refusal)| {
            matches!(refusal, Refusal::Misuse(_)) && !begun.contains(&told.traffic)
        })?;
        Some(Wrong {
            what: "traffic".to_owned(),
            at_s: None,
            node: None,
            detail: format!("traffic[{}] is always refused: {refusal}", told.traffic),
            message: None,
        })
    }
}
