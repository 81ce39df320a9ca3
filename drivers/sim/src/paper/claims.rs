//! The claims, and the published results they are compared with.

use std::path::Path;

use super::Row;
use super::play::{File, Played, Seeds, file};
use super::size::Growth;
use crate::scenario::ScenarioError;
use crate::scenario::model::Op;

/// A claim about ToM, which a group of rows tests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Claim {
    /// How many lookups succeed.
    LookUp,
    /// What arrives in the minute after many nodes are gone at once.
    Crash,
    /// The maintenance cost under churn.
    Churn,
    /// What changes when the network grows.
    Size,
    /// Broadcasts.
    Broadcast,
    /// Broadcasts among ten times as many nodes (twenty times at full size), with the first seed only.
    Crowd,
    /// Goodput under overload.
    Load,
    /// Delivery when most nodes are adversaries.
    Attack,
    /// Delays between real cities.
    Cities,
    /// Delivery when many nodes are offline.
    Away,
    /// Custody storage after thirty days.
    Month,
}

impl Claim {
    /// All claims, in the order of the table.
    pub(crate) const ALL: [Self; 11] = [
        Self::LookUp,
        Self::Crash,
        Self::Churn,
        Self::Size,
        Self::Broadcast,
        Self::Crowd,
        Self::Load,
        Self::Attack,
        Self::Cities,
        Self::Away,
        Self::Month,
    ];

    /// The name as it is written.
    #[must_use]
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::LookUp => "look-up",
            Self::Crash => "crash",
            Self::Churn => "churn",
            Self::Size => "size",
            Self::Broadcast => "broadcast",
            Self::Crowd => "crowd",
            Self::Load => "load",
            Self::Attack => "attack",
            Self::Cities => "cities",
            Self::Away => "away",
            Self::Month => "month",
        }
    }
}

/// The size of the simulated networks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Extent {
    /// Up to 10,000 nodes.
    Usual,
    /// Up to 30,000 nodes.
    Full,
}

/// Measures the rows of a claim. `data` is the directory with real inputs.
///
/// # Errors
/// One of the scenarios is invalid.
pub(crate) fn rows(
    claim: Claim,
    extent: Extent,
    seeds: &Seeds,
    data: Option<&Path>,
) -> Result<Vec<Row>, ScenarioError> {
    match claim {
        Claim::LookUp => look_ups(&[30, 300], seeds),
        Claim::Crash => crash(seeds),
        Claim::Churn => churn(seeds),
        Claim::Size => Ok(Growth::measure(extent, seeds)?.rows()),
        Claim::Broadcast => super::broadcast::rows(claim.name(), BROADCAST, seeds),
        Claim::Crowd => {
            let (asked, nodes) = match extent {
                Extent::Usual => ("crowd", CROWD),
                Extent::Full => ("crowd --full", FULL_CROWD),
            };
            super::broadcast::rows(asked, nodes, &(*seeds.start()..=*seeds.start()))
        }
        Claim::Load => super::busy::rows(seeds),
        Claim::Attack => attack(seeds),
        Claim::Cities => cities(seeds, data),
        Claim::Away => {
            let mut rows = super::away::day(seeds)?;
            rows.extend(super::away::school(seeds, data)?);
            Ok(rows)
        }
        Claim::Month => super::away::month(seeds),
    }
}

/// The network sizes for broadcasts: iroh-gossip's, HyParView's, and iroh-gossip's large one.
const BROADCAST: u32 = 1_000;
const CROWD: u32 = 10_000;
const FULL_CROWD: u32 = 20_000;

/// Lookups along the ring, in the network of the size claim.
pub(super) fn look_ups(sizes: &[u32], seeds: &Seeds) -> Result<Vec<Row>, ScenarioError> {
    let row = |nodes: &u32| {
        let played = Played::new(&file!("size-rest"), Some(*nodes), seeds, None)?;
        let what = format!("lookups that find a running node among {nodes}");
        let asked = "at least 0.99 (asked for here)";
        Ok(played.row(&what, asked, "look_up_rate", Some((Op::AtLeast, 0.99))))
    };
    sizes.iter().map(row).collect()
}

fn crash(seeds: &Seeds) -> Result<Vec<Row>, ScenarioError> {
    let cases = [
        (
            file!("04a-mass-crash-10"),
            10,
            "1.000 (flood over 5 links each, no repair)",
            0.99,
        ),
        (file!("04b-mass-crash-30"), 30, "0.998 (the same)", 0.95),
        (file!("04c-mass-crash-50"), 50, "0.953 (the same)", 0.85),
        (
            file!("05a-mass-crash-80"),
            80,
            "about 1 after healing (HyParView)",
            0.95,
        ),
        (
            file!("05b-mass-crash-95"),
            95,
            "about 0.9 after healing (HyParView)",
            0.8,
        ),
    ];
    let mut rows = Vec::new();
    for (file, share, published, bar) in cases {
        let played = Played::new(&file, None, seeds, None)?;
        let what = format!("delivered of what is sent right after {share} % crashed");
        rows.push(played.asserted(&what, published, "delivery_rate", Some((Op::AtLeast, bar))));
    }
    Ok(rows)
}

fn churn(seeds: &Seeds) -> Result<Vec<Row>, ScenarioError> {
    let played = Played::new(&file!("churn-noise"), None, seeds, None)?;
    let quic = Played::new(&file!("churn"), None, seeds, None)?;
    let bar = |op, bar| Some((op, bar));
    Ok(vec![
        played.row(
            "bytes per second and node to be one of 1,000 that stay for 84 s, median, over Noise links",
            "under 900 (Bamboo)",
            "maintenance",
            bar(Op::Below, 900.0),
        ),
        quic.row(
            "the same over QUIC, whose handshakes are larger",
            "none",
            "maintenance",
            None,
        ),
        played.row(
            "look-ups that find who is there, meanwhile",
            "all but a few (Bamboo)",
            "look_up_rate",
            bar(Op::AtLeast, 0.99),
        ),
    ])
}

fn attack(seeds: &Seeds) -> Result<Vec<Row>, ScenarioError> {
    let asked = "at least 0.99 (asked for here)";
    let bar = Some((Op::AtLeast, 0.99));
    let cases = [
        (
            file!("15-eclipse"),
            "all seeds and every fifth node swallow",
        ),
        (file!("14-sybil"), "one liar to each honest node"),
        (file!("sybil"), "ten liars to each honest node"),
    ];
    let mut rows = Vec::new();
    for (file, what) in cases {
        let played = Played::new(&file, None, seeds, None)?;
        let what = format!("{what}: delivered between honest nodes");
        rows.push(played.row(&what, asked, "honest_rate", bar));
    }
    Ok(rows)
}

/// Delivery rate and latency when a tenth of the nodes are black holes and links lose 1 %.
fn holes(seeds: &Seeds, data: Option<&Path>) -> Result<Vec<Row>, ScenarioError> {
    let played = Played::new(&file!("cities-holes"), None, seeds, data)?;
    let figures = [
        (
            "delivered at the first try after 50 messages each",
            "first_try_rate",
            Op::AtLeast,
            0.9,
        ),
        (
            "delivered of what somebody was there for",
            "delivery_rate",
            Op::AtLeast,
            1.0,
        ),
        (
            "said to be expired and proven after all",
            "false_expired",
            Op::AtMost,
            0.0,
        ),
        (
            "s to delivery beyond the distance, 99th percentile",
            "detour_p99",
            Op::AtMost,
            0.5,
        ),
    ];
    let row = |(what, metric, op, bar)| {
        let what = format!("242 cities, 10 % black holes, 1 % loss: {what}");
        played.asserted(&what, "asked for here", metric, Some((op, bar)))
    };
    Ok(figures.into_iter().map(row).collect())
}

fn cities(seeds: &Seeds, data: Option<&Path>) -> Result<Vec<Row>, ScenarioError> {
    let what = "242 cities: round trips from sending to proof, median";
    match Played::new(&file!("cities"), None, seeds, data) {
        Ok(played) => {
            let mut rows = vec![played.row(
                what,
                "1.01 to 1.04 (Yggdrasil, simulated)",
                "round_trips_p50",
                Some((Op::AtMost, 1.04)),
            )];
            rows.extend(holes(seeds, data)?);
            Ok(rows)
        }
        Err(error) if error.absent => Ok(vec![Row {
            what: what.to_owned(),
            published: format!("skipped: {error}"),
            ours: None,
            seeds: 0,
            holds: None,
            command: "TOM_SIM_DATA=DIR tom-sim paper cities".to_owned(),
        }]),
        Err(error) => Err(error),
    }
}
