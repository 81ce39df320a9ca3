//! `tom-conformance watch`: runs the cases again whenever a file of the port is saved.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use anyhow::{Context, Result};
use notify::{Event, RecursiveMode, Watcher};

use super::Loaded;
use super::outcome::{Scope, play};
use super::profile::ProfileOption;
use crate::judge::Status;
use crate::output::{has_reader, say, to_stdout};
use crate::process::Fault;
use crate::profile::Profile;
use crate::report::{Verdict, failures};
use crate::run::{PATIENCE, Plan, vectors};

/// How long to wait for more of the same save, which may touch several files.
const SETTLES: Duration = Duration::from_millis(80);
/// What a build or an interpreter writes beside the sources.
const NOT_SOURCES: [&str; 5] = [
    "target",
    "build",
    "node_modules",
    "__pycache__",
    ".mypy_cache",
];

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The command that starts the port; one that builds first is `sh -c 'make && ./port'`
    #[arg(long, value_name = "COMMAND")]
    port: String,
    /// The folder to watch, including its subfolders
    #[arg(long, value_name = "DIR", default_value = ".")]
    folder: PathBuf,
    #[command(flatten)]
    profile: ProfileOption,
    /// Only cases with this in their name or comment, or of this area
    #[arg(long)]
    only: Option<String>,
    /// Show at most this many failures
    #[arg(long, default_value_t = 3)]
    show: usize,
    /// Exit after this many runs
    #[arg(long, value_name = "N")]
    runs: Option<u64>,
}

/// Whether a change of this file may change the port.
fn is_source(folder: &Path, path: &Path) -> bool {
    let inside = path.strip_prefix(folder).unwrap_or(path);
    inside.components().all(|part| {
        let Component::Normal(name) = part else {
            return true;
        };
        let name = name.to_string_lossy();
        !name.starts_with('.') && !name.ends_with('~') && !NOT_SOURCES.contains(&&*name)
    })
}

/// What is kept between two runs.
struct Watched {
    loaded: Loaded,
    /// How many cases of each profile failed.
    failed: BTreeMap<Profile, usize>,
}

/// Runs each profile, and returns whether nothing failed. A save may have changed what the port claims.
fn run_profiles(args: &Args, watched: &mut Watched) -> Result<bool> {
    let mut all_pass = true;
    for profile in args.profile.asked_of(&args.port, PATIENCE)? {
        let failed = run_profile(args, profile, watched)?;
        watched.failed.insert(profile, failed);
        all_pass &= failed == 0;
    }
    Ok(all_pass)
}

/// Runs the cases as `run --no-soak` does, prints a summary and returns the number of failures.
fn run_profile(args: &Args, profile: Profile, watched: &Watched) -> Result<usize, Fault> {
    let plan = Plan {
        only: args.only.as_deref(),
        ..Plan::new(&args.port, profile)
    };
    let scope = Scope {
        seed: 0,
        soaks: false,
        node: None,
    };
    let results = play(&plan, &scope, &vectors::of(profile, &watched.loaded))?;
    to_stdout(failures(&results, args.show));
    let failed = results.count(Status::Fail);
    let change = match watched.failed.get(&profile) {
        Some(&before) if before != failed => format!(" ({before} before)"),
        Some(_) | None => String::new(),
    };
    let verdict = Verdict::of(&results);
    let cases = results.cases.iter().filter(|case| !case.is_left_out());
    say!(
        "{}: {} pass, {failed} fail{change}, {} unsupported; {} ms; {}",
        results.profile,
        results.count(Status::Pass),
        cases
            .filter(|case| case.status == Status::Unsupported)
            .count(),
        results.took_ms,
        verdict.grade.word()
    );
    to_stdout(verdict.list());
    Ok(failed)
}

/// Whether an event changed a source file. Each run reads the port's files, and Linux reports that too.
fn is_save(folder: &Path, event: &Event) -> bool {
    !event.kind.is_access() && event.paths.iter().any(|path| is_source(folder, path))
}

/// Waits until a source file changes. Returns `false` if the watcher has stopped.
fn saved(folder: &Path, changes: &Receiver<notify::Result<Event>>) -> Result<bool> {
    for event in changes {
        if is_save(folder, &event.context("watching")?) {
            std::thread::sleep(SETTLES);
            changes.try_iter().for_each(drop);
            return Ok(true);
        }
    }
    Ok(false)
}

pub(super) fn run(args: &Args) -> Result<u8> {
    let folder = args
        .folder
        .canonicalize()
        .with_context(|| args.folder.display().to_string())?;
    let (sender, changes) = channel();
    let mut watcher = notify::recommended_watcher(sender).context("watching")?;
    watcher
        .watch(&folder, RecursiveMode::Recursive)
        .with_context(|| folder.display().to_string())?;
    let mut watched = Watched {
        loaded: super::Sources::default().load()?,
        failed: BTreeMap::new(),
    };
    let mut passes = false;
    for number in 1.. {
        passes = match run_profiles(args, &mut watched) {
            Ok(passes) => passes,
            // The next save may mend the port.
            Err(error) => {
                say!("{}: {}", args.port, error.downcast::<Fault>()?);
                false
            }
        };
        if args.runs == Some(number) || !has_reader() || !saved(&folder, &changes)? {
            break;
        }
    }
    Ok(u8::from(!passes))
}

#[cfg(test)]
mod tests;
