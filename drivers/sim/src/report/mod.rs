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

pub(crate) use across::families;
pub(crate) use film::{Film, watch_run};
pub(crate) use markdown::markdown;
pub(crate) use outcomes::{Runs, read};
pub(crate) use page::page;
pub(crate) use perfetto::perfetto;
pub(crate) use sheet::{came_up, sheet, shown, without_unit};

#[cfg(test)]
mod tests;
