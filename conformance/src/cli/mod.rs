//! The command line.
//!
//! Exit codes: 0 success; 1 something failed, or a whole run is not green; 2 bad input; 3 the port does not answer `hello`
//! with a claim that the suite can test, or the device answers no handshake.

mod device;
mod diff;
mod explain;
#[cfg(feature = "generators")]
mod generate;
#[cfg(not(feature = "generators"))]
mod left_out;
mod link;
mod missing;
mod new_port;
mod outcome;
mod profile;
mod progress;
mod run;
mod watch;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Result;
use clap::{Parser, Subcommand};

use crate::cases::{self, File};
use crate::files;
use crate::output::remark;
use crate::run::vectors;
#[cfg(not(feature = "generators"))]
use left_out as generate;

/// Checks that an implementation in any language conforms to ToM.
#[derive(Debug, Parser)]
#[command(name = "tom-conformance", version, arg_required_else_help = true)]
struct Cli {
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, Subcommand)]
enum What {
    /// Run all cases of the profiles that a port claims
    Run(run::Args),
    /// Run the cases again whenever a file of the port is saved
    Watch(watch::Args),
    /// Test a running node over its Noise link
    Device(device::Args),
    /// Show a case and the rules it cites, or one rule
    Explain(explain::Args),
    /// Compare two results
    Diff(diff::Args),
    /// Write a skeleton for a port in another language
    NewPort(new_port::Args),
    /// Check or write the generated vectors
    Generate(generate::Args),
}

/// Files of vectors, each with its name.
type Loaded = Vec<(String, File)>;

/// The directory of the vectors. By default it is next to the source of this crate.
#[derive(Debug, Default, clap::Args)]
struct Sources {
    /// Where the vectors are
    #[arg(long, value_name = "DIR")]
    vectors: Option<PathBuf>,
}

fn or_home(given: Option<&PathBuf>, default: &str) -> PathBuf {
    given.cloned().unwrap_or_else(|| files::home(default))
}

impl Sources {
    fn directory(&self) -> PathBuf {
        or_home(self.vectors.as_ref(), "vectors")
    }

    fn files(&self) -> Result<Loaded> {
        let directory = self.directory();
        let mut loaded = Vec::new();
        for path in cases::files(&directory)? {
            loaded.push((files::stem(&path), cases::read(&path)?));
        }
        anyhow::ensure!(!loaded.is_empty(), "{}: no vectors", directory.display());
        Ok(loaded)
    }

    /// The files, and the book's vectors for invites.
    fn load(&self) -> Result<Loaded> {
        let mut loaded = self.files()?;
        loaded.push((vectors::INVITES.to_owned(), vectors::invites()?));
        Ok(loaded)
    }
}

/// Runs the command line of this process.
#[must_use]
pub(crate) fn main() -> ExitCode {
    let done = match Cli::parse().what {
        What::Run(args) => run::run(&args),
        What::Watch(args) => watch::run(&args),
        What::Device(args) => device::run(&args),
        What::Explain(args) => explain::run(&args),
        What::Diff(args) => diff::run(&args),
        What::NewPort(args) => new_port::run(&args),
        What::Generate(args) => generate::run(&args),
    };
    match done {
        Ok(code) => ExitCode::from(code),
        Err(error) => {
            remark!("tom-conformance: {error:#}");
            ExitCode::from(2)
        }
    }
}
