//! Scripted experiments on accounts, roles, presence and audits. README.md states what each assumes.

mod anchor;
mod flood;
mod lab;
mod members;
mod merit;
mod sprinkler;
mod star;
mod storage;
mod taker;

use anyhow::{Context, Result};
use clap::ValueEnum;

use super::Row;
use super::play::{Seeds, each, estimate};

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, strum::Display)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Experiment {
    Flood,
    Swarm,
    Newcomers,
    Block,
    Taker,
    Collusion,
    Recovery,
    Join,
    Audit,
    GroundKeys,
    Evidence,
    Days,
    Privacy,
    Tables,
    Sprinkler,
    NewKeys,
    Validators,
    Health,
}

impl Experiment {
    fn run(self, seed: u64) -> Result<Vec<Figure>> {
        match self {
            Self::Flood => flood::flood(seed, 1, 1),
            Self::Swarm => flood::flood(seed, 1_600, 200),
            Self::Newcomers => flood::newcomers(seed),
            Self::Block => flood::block(seed),
            Self::Taker => taker::taker(seed),
            Self::Collusion => taker::collusion(seed),
            Self::Recovery => taker::recovery(seed),
            Self::Join => members::join(seed),
            Self::Audit => members::audit(seed),
            Self::GroundKeys => members::ground_keys(seed),
            Self::Evidence => anchor::evidence(seed),
            Self::Days => anchor::days(seed),
            Self::Privacy => storage::privacy(seed),
            Self::Tables => storage::tables(seed),
            Self::Sprinkler => sprinkler::one_key(seed),
            Self::NewKeys => sprinkler::new_keys(seed),
            Self::Validators => merit::validators(seed),
            Self::Health => merit::health(seed),
        }
    }
}

#[derive(Clone, Copy, Debug, strum::Display)]
enum Limit {
    #[strum(to_string = "at least {0}")]
    AtLeast(f64),
    #[strum(to_string = "at most {0}")]
    AtMost(f64),
    #[strum(to_string = "{0} to {1}")]
    Between(f64, f64),
    #[strum(to_string = "no limit")]
    Shown,
}

impl Limit {
    /// NaN, which means that there was nothing to measure, misses every limit.
    fn holds(self, value: f64) -> Option<bool> {
        match self {
            Self::AtLeast(least) => Some(value >= least),
            Self::AtMost(most) => Some(value <= most),
            Self::Between(least, most) => Some((least..=most).contains(&value)),
            Self::Shown => None,
        }
    }

    fn of(self, what: impl Into<String>, value: f64) -> Figure {
        Figure {
            what: what.into(),
            value,
            limit: self,
        }
    }
}

/// One result of one seed.
struct Figure {
    what: String,
    value: f64,
    limit: Limit,
}

/// The share of `true`.
fn share(all: impl IntoIterator<Item = bool>) -> f64 {
    let (some, all) = all
        .into_iter()
        .fold((0, 0), |(some, all), it| (some + u32::from(it), all + 1));
    f64::from(some) / f64::from(all)
}

/// The rows of these experiments, or of all. A limit must hold with every seed.
pub(crate) fn rows(only: &[Experiment], seeds: &Seeds) -> Result<Vec<Row>> {
    let mut rows = Vec::new();
    for it in if only.is_empty() {
        Experiment::value_variants()
    } else {
        only
    } {
        let runs = each(seeds, |seed| {
            Ok(it.run(seed).with_context(|| format!("{it}, seed {seed}")))
        })?;
        let runs = runs.into_iter().collect::<Result<Vec<_>>>()?;
        for (n, figure) in runs.first().into_iter().flatten().enumerate() {
            let values: Vec<f64> = runs.iter().map(|run| run[n].value).collect();
            rows.push(Row {
                what: figure.what.clone(),
                published: figure.limit.to_string(),
                ours: estimate(&values),
                seeds: values.len(),
                holds: values.iter().filter_map(|it| figure.limit.holds(*it)).min(),
                command: format!(
                    "tom-sim paper roles --only {it} --seeds {}..{}",
                    seeds.start(),
                    seeds.end()
                ),
            });
        }
    }
    Ok(rows)
}
