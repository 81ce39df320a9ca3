//! Accounts for every message of a run, of cores or of whole engines.

use std::collections::BTreeMap;
use std::fmt;

use tom_core::error::{Misuse, Refusal};

use super::wrong::Wrong;
use crate::scenario::names::MESSAGES;

/// Followed by a reason: the messages that were refused for it.
const REFUSED_FOR: &str = "messages.refused.";

/// What became of the planned messages. Each is in exactly one field, apart from `in_rates`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Account {
    /// No application was there to write them.
    pub(crate) sender_down: u64,
    /// By reason.
    pub(crate) refused: BTreeMap<String, u64>,
    pub(crate) delivered: u64,
    pub(crate) expired: u64,
    pub(crate) under_way: u64,
    /// The denominator of `delivery_rate`.
    pub(crate) in_rates: u64,
}

impl Account {
    /// The names of its counts as metrics, after [`MESSAGES`].
    pub(crate) const COUNTS: [&str; 8] = [
        "planned",
        "sender_down",
        "refused",
        "accepted",
        "delivered",
        "expired",
        "under_way",
        "in_rates",
    ];

    /// Sums the accounts in the metrics of some runs.
    pub(crate) fn sum<'a>(runs: impl IntoIterator<Item = &'a BTreeMap<String, f64>>) -> Self {
        let mut sum = Self::default();
        for (name, value) in runs.into_iter().flatten() {
            let count = match (name.strip_prefix(REFUSED_FOR), name.strip_prefix(MESSAGES)) {
                (Some(reason), _) => sum.refused.entry(reason.to_owned()).or_default(),
                (_, Some("sender_down")) => &mut sum.sender_down,
                (_, Some("delivered")) => &mut sum.delivered,
                (_, Some("expired")) => &mut sum.expired,
                (_, Some("under_way")) => &mut sum.under_way,
                (_, Some("in_rates")) => &mut sum.in_rates,
                _ => continue,
            };
            *count = count.saturating_add(*value as u64);
        }
        sum
    }

    pub(crate) fn note_refusal(&mut self, refusal: Refusal) {
        *self.refused.entry(reason(refusal)).or_default() += 1;
    }

    fn all_refused(&self) -> u64 {
        self.refused.values().copied().fold(0, u64::saturating_add)
    }

    const fn accepted(&self) -> u64 {
        self.delivered
            .saturating_add(self.expired)
            .saturating_add(self.under_way)
    }

    pub(crate) fn planned(&self) -> u64 {
        self.sender_down
            .saturating_add(self.all_refused())
            .saturating_add(self.accepted())
    }

    pub(crate) fn metrics(&self) -> BTreeMap<String, f64> {
        let counts = [
            self.planned(),
            self.sender_down,
            self.all_refused(),
            self.accepted(),
            self.delivered,
            self.expired,
            self.under_way,
            self.in_rates,
        ];
        let mut metrics = BTreeMap::new();
        for (name, count) in Self::COUNTS.into_iter().zip(counts) {
            metrics.insert(format!("{MESSAGES}{name}"), count as f64);
        }
        for (reason, count) in &self.refused {
            metrics.insert(format!("{REFUSED_FOR}{reason}"), *count as f64);
        }
        metrics
    }

    /// The failure of traffic that was planned and never began. Such a run shows nothing.
    pub(crate) fn nothing_sent(&self) -> Option<Wrong> {
        (self.planned() > 0 && self.accepted() == 0).then(|| Wrong {
            what: "traffic".to_owned(),
            at_s: None,
            node: None,
            detail: format!("nothing was sent: {self}"),
            message: None,
        })
    }
}

impl fmt::Display for Account {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} planned: ", self.planned())?;
        if self.sender_down > 0 {
            write!(f, "{} with their sender down, ", self.sender_down)?;
        }
        write!(f, "{} refused", self.all_refused())?;
        if !self.refused.is_empty() {
            let reasons: Vec<String> = self
                .refused
                .iter()
                .map(|(reason, count)| format!("{reason} {count}"))
                .collect();
            write!(f, " ({})", reasons.join(", "))?;
        }
        write!(
            f,
            ", {} accepted ({} delivered, {} expired, {} under way); rates count {}",
            self.accepted(),
            self.delivered,
            self.expired,
            self.under_way,
            self.in_rates
        )
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the enum is non-exhaustive")]
fn reason(refusal: Refusal) -> String {
    match refusal {
        Refusal::Full(full) => format!("{}_full", full.table.name().to_lowercase()),
        Refusal::Misuse(Misuse::TooLong { .. }) => "too_long".to_owned(),
        Refusal::Misuse(Misuse::Lifetime) => "lifetime".to_owned(),
        Refusal::Backpressure => "back_pressure".to_owned(),
        Refusal::NoClock => "no_clock".to_owned(),
        _ => "other".to_owned(),
    }
}
