//! Reports. All formats are rendered from the data of `results.json`.
//!
//! | file | what |
//! |---|---|
//! | `verdict.rs` | green, incomplete or red, and why |
//! | `text.rs` | for a terminal, and Markdown |
//! | `json.rs` | `results.json` and the badge |
//! | `junit.rs` | for build servers |
//! | `page.rs` | one static page: ports by areas, down to the first difference |

mod json;
mod junit;
mod page;
mod text;
mod verdict;

use std::collections::BTreeMap;

use crate::judge::Status;
use crate::run::Results;

pub(crate) use json::{badge, json};
pub(crate) use junit::junit;
pub(crate) use page::page;
pub(crate) use text::{failures, markdown};
pub(crate) use verdict::{Grade, Verdict};

/// What a report says if only the conformance port was tested.
const LINK_UNTESTED: &str = "The link was not tested, so this node may be unable to reach any other. \
    The whole verdict needs `--node` or `--device`, and a run that does not stop early.";

/// How the cases of one area came out.
pub(crate) type Row = BTreeMap<Status, usize>;

/// The areas of a run, each with its counts.
pub(crate) fn by_area(results: &Results) -> BTreeMap<&str, Row> {
    let mut areas: BTreeMap<&str, Row> = BTreeMap::new();
    for case in results.cases.iter().filter(|case| !case.is_left_out()) {
        let row = areas.entry(case.area.as_str()).or_default();
        *row.entry(case.status).or_default() += 1;
    }
    areas
}
