//! Claims about messages to offline nodes.

use std::path::Path;

use super::Row;
use super::play::{File, Played, Seeds, file};
use crate::scenario::ScenarioError;
use crate::scenario::model::Op;

/// A day in which three nodes in ten are offline at any time.
pub(super) fn day(seeds: &Seeds) -> Result<Vec<Row>, ScenarioError> {
    let played = Played::new(&file!("away"), None, seeds, None)?;
    let asked = "asked for here";
    let row = |what, metric, bar| played.row(what, asked, metric, bar);
    Ok(vec![
        row(
            "30 % away, 10 % swallow: delivered of those whose recipient was there for a minute",
            "met_rate",
            Some((Op::AtLeast, 0.999)),
        ),
        row(
            "the same: said to be delivered, and not",
            "false_delivered",
            Some((Op::AtMost, 0.0)),
        ),
        row(
            "the same: said to be expired, and proven after all",
            "false_expired",
            Some((Op::AtMost, 0.0)),
        ),
        row(
            "the same: delivered, and its sender has no proof",
            "unproven_rate",
            None,
        ),
        row("the same: bytes kept for others per node", "kept", None),
    ])
}

/// Whether custody storage keeps growing over thirty days.
pub(super) fn month(seeds: &Seeds) -> Result<Vec<Row>, ScenarioError> {
    let played = Played::new(&file!("month"), None, seeds, None)?;
    let mut row = played.asserted(
        "a third of each day away: bytes kept for others after 30 days, by those of day 2 (trend)",
        "0.95 to 1.05 (asked for here)",
        "kept_growth",
        None,
    );
    row.holds = Some(
        row.ours
            .is_some_and(|it| (0.95..=1.05).contains(&it.median)),
    );
    Ok(vec![row])
}

/// People who meet in a school carry messages for each other.
pub(super) fn school(seeds: &Seeds, data: Option<&Path>) -> Result<Vec<Row>, ScenarioError> {
    let delivered = "people who meet in a school: delivered";
    let others = "0.937 Epidemic and MaxProp, 0.914 PRoPHET, 0.584 and 0.447 Spray and Wait (16 and 6 copies), \
                  0.243 Direct (the ONE)";
    let played = match Played::new(&file!("19a-school"), None, seeds, data) {
        Ok(played) => played,
        Err(error) if error.absent => {
            return Ok(vec![Row {
                what: delivered.to_owned(),
                published: format!("skipped: {error}"),
                ours: None,
                seeds: 0,
                holds: None,
                command: "TOM_SIM_DATA=DIR tom-sim paper away".to_owned(),
            }]);
        }
        Err(error) => return Err(error),
    };
    Ok(vec![
        played.row(
            delivered,
            others,
            "delivery_rate",
            Some((Op::AtLeast, 0.584)),
        ),
        played.row(
            "the same: seconds to delivery, median",
            "no figure",
            "latency_p50",
            None,
        ),
        played.row(
            "the same: bytes on links by byte delivered",
            "236 copies by message Epidemic, 222 PRoPHET, 178 MaxProp, 25 and 11 Spray and Wait, 0 Direct",
            "frame_overhead",
            None,
        ),
    ])
}
