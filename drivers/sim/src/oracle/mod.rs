//! Validates the engine against known results, using simple nodes.
//!
//! The results come from theory or from other simulators. They are reproduced with the same event queue
//! as a real run.

pub(crate) mod contacts;
pub(crate) mod gossip;
pub(crate) mod kademlia;
pub(crate) mod percolation;

use std::fmt;
use std::path::{Path, PathBuf};

/// The variable that names the directory with real inputs.
pub(crate) const DATA_VARIABLE: &str = "TOM_SIM_DATA";

/// One known result beside the measured one.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Row {
    /// What is reproduced.
    pub oracle: &'static str,
    /// The case that this row measures.
    pub case: String,
    /// The known result.
    pub published: f64,
    /// The measured result, or `None` if the input file is missing.
    pub measured: Option<f64>,
    /// The tolerance: three standard deviations for random results.
    pub band: f64,
    /// Whether the result is within the tolerance. Also true if nothing was measured.
    pub ok: bool,
    /// Why nothing was measured.
    pub note: Option<String>,
}

impl Row {
    /// Creates a row for a result that was measured.
    #[must_use]
    pub(crate) fn new(
        oracle: &'static str,
        case: impl Into<String>,
        published: f64,
        measured: f64,
        band: f64,
    ) -> Self {
        // A value printed with four digits is only that precise.
        let ok = (published - measured).abs() <= band + 0.000_05;
        Self {
            oracle,
            case: case.into(),
            published,
            measured: Some(measured),
            band,
            ok,
            note: None,
        }
    }

    /// A result that was not measured. It passes if it was merely skipped.
    fn without(oracle: &'static str, case: &str, note: String, ok: bool) -> Self {
        Self {
            oracle,
            case: case.into(),
            published: f64::NAN,
            measured: None,
            band: 0.0,
            ok,
            note: Some(note),
        }
    }
}

/// Whether to run a check in full, or in a size that suits a test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effort {
    /// Fewer nodes and fewer runs, wider bands.
    Small,
    /// The size at which the known results were measured.
    Whole,
}

/// The directory with real inputs, if the environment names one.
#[must_use]
pub(crate) fn data_dir() -> Option<PathBuf> {
    std::env::var_os(DATA_VARIABLE).map(PathBuf::from)
}

/// Reproduces all known results. Those that need a file in `data` are not measured if the file is missing.
#[must_use]
pub(crate) fn oracles(data: Option<&Path>) -> Vec<Row> {
    let mut rows = percolation::rows(Effort::Whole);
    rows.extend(gossip::rows(Effort::Whole));
    rows.extend(kademlia::rows(Effort::Whole));
    rows.extend(contacts::rows(data));
    rows
}

/// Displays rows as a table.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Table<'a>(pub &'a [Row]);

impl fmt::Display for Table<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lengths = |length: fn(&Row) -> usize| self.0.iter().map(length).max().unwrap_or(0);
        let oracle = lengths(|row| row.oracle.len()).max("oracle".len());
        let case = lengths(|row| row.case.chars().count()).max("case".len());
        writeln!(
            f,
            "| {:oracle$} | {:case$} | published |  measured |   band |    |",
            "oracle", "case"
        )?;
        writeln!(
            f,
            "|{:-<oracle$}--|{:-<case$}--|----------:|----------:|-------:|----|",
            "", ""
        )?;
        for row in self.0 {
            let ok = match (row.ok, row.measured) {
                (false, _) => "NO",
                (true, Some(_)) => "ok",
                (true, None) => "- ",
            };
            write!(f, "| {:oracle$} | {:case$} ", row.oracle, row.case)?;
            match (row.measured, &row.note) {
                (Some(measured), _) => {
                    let (published, band) = (row.published, row.band);
                    writeln!(
                        f,
                        "| {published:9.4} | {measured:9.4} | {band:6.4} | {ok} |"
                    )?;
                }
                (None, note) => {
                    let note = note.as_deref().unwrap_or("not measured");
                    writeln!(f, "| {note} | | | {ok} |")?;
                }
            }
        }
        Ok(())
    }
}

/// The arithmetic mean; 0 of nothing.
fn mean(values: impl IntoIterator<Item = f64>) -> f64 {
    let (count, sum) = values
        .into_iter()
        .fold((0.0, 0.0), |(count, sum), value| (count + 1.0, sum + value));
    if count > 0.0 { sum / count } else { 0.0 }
}

#[cfg(test)]
mod tests;
