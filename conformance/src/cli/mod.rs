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
mod wander;
mod watch;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Result;
use clap::{Parser, Subcommand};

use crate::cases::{self, File};
use crate::files;
use crate::output::remark;
use crate::transcript::{self, Transcript};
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
    /// Compare a port with the reference in random networks
    Wander(wander::Args),
    /// Test a running node over its Noise link
    Device(device::Args),
    /// Show a case and the rules it cites, or one rule
    Explain(explain::Args),
    /// Compare two results
    Diff(diff::Args),
    /// Write a skeleton for a port in another language
    NewPort(new_port::Args),
    /// Check or write the generated vectors, and check the frozen transcripts
    Generate(generate::Args),
}

/// Vectors and transcripts, each with its file.
type Loaded = (Vec<(PathBuf, File)>, Vec<(PathBuf, Transcript)>);

/// The directories of the cases. By default they are next to the source of this crate.
#[derive(Debug, Default, clap::Args)]
struct Sources {
    /// Where the vectors are
    #[arg(long, value_name = "DIR")]
    vectors: Option<PathBuf>,
    /// Where the transcripts are
    #[arg(long, value_name = "DIR")]
    transcripts: Option<PathBuf>,
}

fn or_home(given: Option<&PathBuf>, default: &str) -> PathBuf {
    given.cloned().unwrap_or_else(|| files::home(default))
}

impl Sources {
    const fn are_default(&self) -> bool {
        self.vectors.is_none() && self.transcripts.is_none()
    }

    fn directories(&self) -> (PathBuf, PathBuf) {
        let vectors = or_home(self.vectors.as_ref(), "vectors");
        (vectors, or_home(self.transcripts.as_ref(), "transcripts"))
    }

    fn vectors(&self) -> Result<Vec<(PathBuf, File)>> {
        let (directory, _) = self.directories();
        let mut files = Vec::new();
        for path in cases::files(&directory)? {
            files.push((path.clone(), cases::read(&path)?));
        }
        anyhow::ensure!(!files.is_empty(), "{}: no vectors", directory.display());
        Ok(files)
    }

    fn load(&self) -> Result<Loaded> {
        let files = self.vectors()?;
        let (_, directory) = self.directories();
        let mut transcripts = Vec::new();
        for path in cases::files(&directory)? {
            transcripts.push((path.clone(), transcript::read(&path)?));
        }
        Ok((files, transcripts))
    }
}

/// Runs the command line of this process.
#[must_use]
pub fn main() -> ExitCode {
    let done = match Cli::parse().what {
        What::Run(args) => run::run(&args),
        What::Watch(args) => watch::run(&args),
        What::Wander(args) => wander::run(&args),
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
