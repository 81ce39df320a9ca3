//! `tom-conformance watch`: runs the cases again whenever a file of the port is saved.

use std::path::{Component, Path, PathBuf};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use anyhow::{Context, Result};
use notify::{Event, RecursiveMode, Watcher};

use super::Loaded;
use super::outcome::{Scope, failures, load, play};
use super::profile::ProfileOption;
use crate::judge::Status;
use crate::output::{has_reader, say, to_stdout};
use crate::report::Verdict;
use crate::run::Plan;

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

/// Runs the cases as `run --no-soak` does, prints a summary and returns the number of failures.
fn once(args: &Args, loaded: &Loaded, before: Option<usize>) -> Option<usize> {
    let asked = args.profile.asked();
    let plan = Plan {
        only: args.only.as_deref(),
        ..Plan::new(&args.port, asked.wanted())
    };
    let scope = Scope {
        asked: &asked,
        seed: 0,
        soaks: false,
        node: None,
    };
    let results = match play(&plan, &scope, loaded) {
        Ok(results) => results,
        Err(fault) => {
            say!("{}: {fault}", args.port);
            return before;
        }
    };
    to_stdout(failures(&results, loaded, args.show));
    let failed = results.count(Status::Fail);
    let change = match before {
        Some(before) if before != failed => format!(" ({before} before)"),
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
    Some(failed)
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
    args.profile.advise_if_absent();
    let loaded = load(&super::Sources::default(), &args.profile.asked())?;
    let folder = args
        .folder
        .canonicalize()
        .with_context(|| args.folder.display().to_string())?;
    let (sender, changes) = channel();
    let mut watcher = notify::recommended_watcher(sender).context("watching")?;
    watcher
        .watch(&folder, RecursiveMode::Recursive)
        .with_context(|| folder.display().to_string())?;
    let mut failed = None;
    for number in 1.. {
        failed = once(args, &loaded, failed);
        if args.runs == Some(number) || !has_reader() || !saved(&folder, &changes)? {
            break;
        }
    }
    Ok(u8::from(failed != Some(0)))
}

#[cfg(test)]
mod tests;
