//! The claim about goodput under overload.

use super::play::{Seeds, estimate, play};
use super::{Estimate, Row};
use crate::load::Loaded;
use crate::scenario::ScenarioError;
use crate::scenario::model::Op;

const LOAD: &str = include_str!("../../scenarios/load.toml");
/// Multiples of the scenario's load; the last one is three times the one before it, where goodput is highest.
const LOADS: [f64; 5] = [1.0, 4.0, 8.0, 16.0, 48.0];
/// The share of goodput that must remain.
const LEFT: f64 = 0.8;

/// One row: goodput at three times the best load, as a share of the peak.
pub(super) fn rows(seeds: &Seeds) -> Result<Vec<Row>, ScenarioError> {
    let mut goodput: Vec<Vec<f64>> = Vec::new();
    for times in LOADS {
        let loaded = Loaded::of_text(LOAD, "load.toml", None, None)?.busier(times);
        let of_seed = play(&loaded, seeds)?;
        let bytes = of_seed.iter().map(|it| it.metrics.get("goodput").copied());
        goodput.push(bytes.map(Option::unwrap_or_default).collect());
    }
    let left: Vec<f64> = (0..seeds.clone().count())
        .filter_map(|seed| {
            let of_seed = || goodput.iter().filter_map(|load| load.get(seed));
            let most = of_seed().copied().fold(0.0, f64::max);
            of_seed().next_back().map(|last| last / most.max(1.0))
        })
        .collect();
    let ours: Option<Estimate> = estimate(&left);
    Ok(vec![Row {
        what: "goodput at three times the load that gives most, by the most".to_owned(),
        published: "at least 0.8 (asked for here)".to_owned(),
        ours,
        seeds: left.len(),
        holds: Some(ours.is_some_and(|ours| Op::AtLeast.holds(ours.median, LEFT))),
        command: format!(
            "tom-sim paper load --seeds {}..{}",
            seeds.start(),
            seeds.end()
        ),
    }])
}
