//! Compares ToM with published results. Each row names the command that reproduces it.

mod away;
mod broadcast;
mod busy;
mod claims;
mod engines;
mod hall;
mod play;
mod plot;
pub(crate) mod relays;
pub(crate) mod roles;
mod size;

use std::fmt;

pub(crate) use claims::{Claim, Extent, rows};
pub(crate) use play::Seeds;
pub(crate) use size::Growth;
pub(crate) use size::Part;

/// One claim.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Row {
    /// What is measured.
    pub what: String,
    /// The published result and its source.
    pub published: String,
    /// ToM's result: the median and its 95 % confidence interval. `None` if nothing was measured, and then `published`
    /// says why.
    pub ours: Option<Estimate>,
    /// The number of seeds that were run.
    pub seeds: usize,
    /// Whether ToM's result matches or beats the published result. `None` if they are shown only for context.
    pub holds: Option<bool>,
    /// The command that reproduces this row.
    pub command: String,
}

/// A median and its confidence interval.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Estimate {
    /// The median over seeds.
    pub median: f64,
    /// The lower end of the 95 % confidence interval.
    pub low: f64,
    /// The upper end of the 95 % confidence interval.
    pub high: f64,
}

impl Estimate {
    /// An estimate of a value that does not depend on the seed.
    #[must_use]
    pub(crate) const fn exact(value: f64) -> Self {
        Self {
            median: value,
            low: value,
            high: value,
        }
    }
}

impl fmt::Display for Estimate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let digits = if self.median.abs() < 100.0 { 3 } else { 0 };
        write!(f, "{:.digits$}", self.median)?;
        if self.low < self.high {
            write!(f, " ({:.digits$} .. {:.digits$})", self.low, self.high)?;
        }
        Ok(())
    }
}

/// Displays rows as a table.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Table<'a>(pub &'a [Row]);

impl fmt::Display for Table<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "| what | published | here | seeds | | command |")?;
        writeln!(f, "|---|---|---|---:|---|---|")?;
        for row in self.0 {
            let ours = row.ours.map_or_else(|| "-".to_owned(), |it| it.to_string());
            let holds = match row.holds {
                Some(true) => "holds",
                Some(false) => "**not yet**",
                None => "",
            };
            writeln!(
                f,
                "| {} | {} | {ours} | {} | {holds} | `{}` |",
                row.what, row.published, row.seeds, row.command
            )?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
