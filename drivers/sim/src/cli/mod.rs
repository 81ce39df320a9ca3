//! The command line.
//!
//! Exit codes: 0 passed; 1 an assertion failed; 2 invalid input; 3 a safety violation; 4 a liveness
//! violation; 5 a panic. `replay` of a `.repro` file exits with 0 if the failure was reproduced, and
//! with 1 otherwise.

mod bench;
mod explain;
mod hunt;
mod oracles;
mod output;
mod overrides;
mod paper;
#[cfg(tom_planted)]
mod planted;
mod replay;
mod report;
mod run;
mod say;
mod shrink;
mod sink;
mod sweep;
mod trace;
mod walk;

use std::process::ExitCode;

use clap::{Parser, Subcommand};

use crate::load;
use crate::run::Verdict;

/// Thousands of ToM nodes from one seed, faults included.
#[derive(Debug, Parser)]
#[command(name = "tom-sim", version, arg_required_else_help = true)]
struct Cli {
    /// Activate a bug planted in the core
    #[cfg(tom_planted)]
    #[arg(long, global = true, value_name = "BUG", value_parser = planted::bug)]
    with_bug: Option<tom_core::planted::Bug>,
    /// Activate a bug planted in the engine's groups
    #[cfg(tom_planted)]
    #[arg(long, global = true, value_name = "BUG", value_parser = tom_engine::planted::BUGS)]
    with_group_bug: Option<String>,
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, Subcommand)]
enum What {
    /// Run one scenario with one seed
    Run(run::Args),
    /// Run scenarios with many seeds, on all cores
    Sweep(sweep::Args),
    /// Draw scenarios over all features and faults, and shrink those that fail
    Hunt(hunt::Args),
    /// Replay a failure, stop at any moment and step back
    Replay(replay::Args),
    /// Shrink a failure to a minimal run
    Shrink(shrink::Args),
    /// Print a scenario with the schedule that a seed generates
    Explain(explain::Args),
    /// Summarise many runs as HTML or Markdown
    Report(report::Args),
    /// Compare the simulator with known results
    Oracles(oracles::Args),
    /// Measure the claims and compare them with published results
    Paper(paper::Args),
    /// Look for the bugs planted in the core
    #[cfg(tom_planted)]
    Planted(planted::Args),
    /// Measure the scheduler, the suites and bare cores
    Bench(bench::Args),
}

/// The input was wrong: exit code 2.
const WRONG_INPUT: u8 = 2;

/// Runs the command line of this process.
#[must_use]
pub fn main() -> ExitCode {
    let cli = Cli::parse();
    #[cfg(tom_planted)]
    tom_core::planted::set(cli.with_bug);
    #[cfg(tom_planted)]
    tom_engine::planted::set(cli.with_group_bug.as_deref().unwrap_or_default());
    let done = match cli.what {
        What::Run(args) => run::run(&args),
        What::Sweep(args) => sweep::run(&args),
        What::Hunt(args) => hunt::run(&args),
        What::Report(args) => report::run(&args),
        What::Replay(args) => replay::run(&args),
        What::Shrink(args) => shrink::run(&args),
        What::Explain(args) => explain::run(&args),
        What::Oracles(args) => oracles::run(&args),
        What::Paper(args) => paper::run(&args),
        #[cfg(tom_planted)]
        What::Planted(args) => planted::run(&args),
        What::Bench(args) => bench::run(&args),
    };
    match done {
        Ok(code) => ExitCode::from(code),
        Err(error) => {
            say::failure(&error);
            ExitCode::from(WRONG_INPUT)
        }
    }
}

/// The exit code of a verdict.
const fn code(verdict: Verdict) -> u8 {
    match verdict {
        Verdict::Passed => 0,
        Verdict::Failed => 1,
        Verdict::Safety => 3,
        Verdict::Liveness => 4,
        Verdict::Crash => 5,
    }
}
