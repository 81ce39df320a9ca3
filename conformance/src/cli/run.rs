//! `tom-conformance run`: runs all cases of each profile that a port claims, or of the one that is named.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use super::Loaded;
use super::link::NodeOptions;
use super::missing::missing_cases;
use super::outcome::{Scope, play};
use super::profile::ProfileOption;
use crate::files;
use crate::output::{remark, say, to_stdout};
use crate::process::Fault;
use crate::profile::Profile;
use crate::report::{self, Grade, Verdict};
use crate::run::{Plan, Results, vectors};

type Render = fn(&Results) -> String;

/// The files of `--out`.
const REPORTS: [(&str, Render); 5] = [
    ("results.json", |it| format!("{:#}", report::json(it))),
    ("results.md", report::markdown),
    ("results.xml", report::junit),
    ("results.html", |it| report::page(std::slice::from_ref(it))),
    ("badge.json", |it| report::badge(it).to_string()),
];

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The command that starts the port
    #[arg(long, value_name = "COMMAND")]
    port: String,
    #[command(flatten)]
    profile: ProfileOption,
    #[command(flatten)]
    node: NodeOptions,
    #[command(flatten)]
    sources: super::Sources,
    /// Only cases with this in their name or comment, or of this area
    #[arg(long)]
    only: Option<String>,
    /// Stop at the first failure
    #[arg(long)]
    fail_fast: bool,
    /// A file of known failures, one case per line; the run fails if one of them passes
    #[arg(long, value_name = "FILE")]
    known: Option<PathBuf>,
    /// How long an answer may take; a bare number counts milliseconds
    #[arg(long, value_name = "DURATION", default_value = "5s", value_parser = tom_host::duration::or_millis)]
    patience: Duration,
    /// Write results.json, results.md, results.xml (JUnit), results.html and badge.json there. Several profiles
    /// get a folder each
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Show at most this many failures
    #[arg(long, default_value_t = 10)]
    show: usize,
    /// Decides the keys, messages and losses of dialogues, networks and soak tests
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// Leave out the floods, networks and soak tests, which take most of the time
    #[arg(long)]
    no_soak: bool,
    /// Exit with 0 only if the run is green, even if another option narrows it
    #[arg(long)]
    require_green: bool,
}

/// The names in a list of known failures.
fn known(path: Option<&Path>) -> Result<BTreeSet<String>> {
    let text = path.map(files::read).transpose()?.unwrap_or_default();
    let names = text.lines().filter_map(|line| line.split('#').next());
    let names = names.map(|name| name.trim().to_owned());
    Ok(names.filter(|name| !name.is_empty()).collect())
}

pub(super) fn run(args: &Args) -> Result<u8> {
    if let Some(out) = &args.out {
        ensure!(!out.is_file(), "--out: {} is a file", out.display());
        remove_reports(out)?;
        for profile in Profile::ALL {
            remove_reports(&out.join(profile.name()))?;
        }
    }
    match run_profiles(args) {
        Ok(succeeds) => Ok(u8::from(!succeeds)),
        Err(error) => {
            let fault = error.downcast::<Fault>()?;
            remark!("tom-conformance: {}: {fault}", args.port);
            Ok(3)
        }
    }
}

/// Returns whether all runs succeed.
fn run_profiles(args: &Args) -> Result<bool> {
    let patience = args.patience;
    let known = known(args.known.as_deref())?;
    let profiles = args.profile.asked_of(&args.port, patience)?;
    let loaded = args.sources.load()?;
    let mut all_succeed = true;
    let mut any_matches = false;
    let mut unmatched = known.clone();
    for &profile in &profiles {
        let plan = Plan {
            port: &args.port,
            profile,
            patience,
            known: known.clone(),
            first: args.fail_fast,
            only: args.only.as_deref(),
        };
        let results = run_profile(args, &plan, &loaded)?;
        let has_match = !has_case(&results, "left-out:no-match");
        // Among several profiles, those in which `--only` selects nothing would bury the others.
        if has_match || profiles.len() == 1 {
            to_stdout(report::failures(&results, args.show));
            say!("{}", report::markdown(&results));
        }
        match &args.out {
            Some(out) if profiles.len() > 1 => {
                write_reports(&out.join(profile.name()), &results)?;
            }
            Some(out) => write_reports(out, &results)?,
            None => {}
        }
        all_succeed &= succeeds(args, &results);
        any_matches |= has_match;
        unmatched.retain(|name| !has_case(&results, name));
        if args.fail_fast && !results.is_green() {
            break;
        }
    }
    ensure!(any_matches, "--only matches no case, so nothing was tested");
    for name in unmatched {
        remark!("--known: no case of this run is named {name}");
    }
    Ok(all_succeed)
}

fn run_profile(args: &Args, plan: &Plan<'_>, loaded: &Loaded) -> Result<Results> {
    let vectors = vectors::of(plan.profile, loaded);
    let node = args.node.chosen();
    let scope = Scope {
        seed: args.seed,
        soaks: !args.no_soak,
        node: node.as_ref(),
    };
    let mut results = play(plan, &scope, &vectors)?;
    // A selection is incomplete anyway, and loading all cases would take longer than running it.
    if args.sources.vectors.is_some() && !has_case(&results, "left-out:only") {
        results.cases.extend(missing_cases(plan.profile, &vectors));
    }
    Ok(results)
}

fn has_case(results: &Results, name: &str) -> bool {
    results.cases.iter().any(|it| it.case == name)
}

/// A whole run has to be green. A narrowed one cannot be, so it only has to be without a failure.
fn succeeds(args: &Args, results: &Results) -> bool {
    let is_narrowed = args.only.is_some()
        || args.known.is_some()
        || args.no_soak
        || has_case(results, "left-out:missing");
    match Verdict::of(results).grade {
        Grade::Green => true,
        Grade::Incomplete => is_narrowed && !args.require_green,
        Grade::Red => false,
    }
}

/// A run that does not finish must not leave an earlier verdict behind.
fn remove_reports(out: &Path) -> Result<()> {
    for (name, _) in REPORTS {
        let path = out.join(name);
        if path.exists() {
            std::fs::remove_file(&path).with_context(|| path.display().to_string())?;
        }
    }
    Ok(())
}

fn write_reports(out: &Path, results: &Results) -> Result<()> {
    std::fs::create_dir_all(out).with_context(|| out.display().to_string())?;
    for (name, render) in REPORTS {
        files::write(&out.join(name), &render(results))?;
    }
    Ok(())
}
