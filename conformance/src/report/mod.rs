//! Reports. All formats are rendered from the data of `results.json`.
//!
//! | file | what |
//! |---|---|
//! | `text.rs` | for a terminal, and Markdown |
//! | `junit.rs` | for build servers |
//! | `page.rs` | one static page: ports by areas, down to the first difference |

mod junit;
mod page;
mod text;

use std::collections::BTreeMap;

use crate::judge::Status;
use crate::run::Results;

pub use junit::junit;
pub use page::page;
pub use text::{failures, markdown};
pub(crate) use text::{failures_with, markdown_with};

/// What a run says of a port.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Green,
    /// Nothing failed, but cases were left out.
    Incomplete,
    Red,
}

impl Verdict {
    pub(crate) fn of(results: &Results, left_out: bool) -> Self {
        match (results.is_green(), left_out) {
            (false, _) => Self::Red,
            (true, true) => Self::Incomplete,
            (true, false) => Self::Green,
        }
    }

    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Green => "green",
            Self::Incomplete => "incomplete, without a failure",
            Self::Red => "RED",
        }
    }

    pub(crate) const fn badge_colour(self) -> &'static str {
        match self {
            Self::Green => "brightgreen",
            Self::Incomplete => "yellow",
            Self::Red => "red",
        }
    }
}

/// How the cases of one area came out.
pub(crate) type Row = BTreeMap<Status, usize>;

/// The areas of a run, each with its counts.
pub(crate) fn by_area(results: &Results) -> BTreeMap<&str, Row> {
    let mut areas: BTreeMap<&str, Row> = BTreeMap::new();
    for case in &results.cases {
        let row = areas.entry(case.area.as_str()).or_default();
        *row.entry(case.status).or_default() += 1;
    }
    areas
}
