//! Exports one run as HTML or as a Perfetto trace, and many runs as a report.
//!
//! Each page is a single self-contained file.

mod across;
mod chart;
mod compare;
mod film;
mod html;
mod layout;
mod markdown;
mod outcomes;
mod page;
mod perfetto;
mod plot;
mod sheet;
mod words;

pub use crate::stats::{Interval, bootstrap, mean, quantile};
pub(crate) use across::families;
pub(crate) use film::watch_run;
pub use film::{Film, FilmNode, watch};
pub use layout::{SIDE, places};
pub use markdown::markdown;
pub(crate) use markdown::markdown_of;
pub use outcomes::{Runs, Unread, Why, read};
pub use page::page;
pub use perfetto::perfetto;
pub use sheet::sheet;
pub(crate) use sheet::{came_up, sheet_of, shown, without_unit};

#[cfg(test)]
mod tests;
