//! `tom-conformance run`: runs all cases of a profile against a port.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};

use super::link::NodeOptions;
use super::missing::missing_cases;
use super::outcome::{Scope, failures, load, play};
use super::profile::ProfileOption;
use crate::files;
use crate::output::{remark, say, to_stdout};
use crate::report::{self, Grade, Verdict};
use crate::run::{Plan, Results};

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
    /// Milliseconds an answer may take
    #[arg(long, default_value_t = 5_000)]
    patience: u64,
    /// Write results.json, results.md, results.xml (JUnit), results.html and badge.json there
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
    /// Exit with 1 also if the run is incomplete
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
        remove_reports(out)?;
    }
    let asked = args.profile.asked();
    let loaded = load(&args.sources, &asked)?;
    let plan = Plan {
        port: &args.port,
        profile: asked.wanted(),
        patience: Duration::from_millis(args.patience),
        known: known(args.known.as_deref())?,
        first: args.fail_fast,
        only: args.only.as_deref(),
    };
    let node = args.node.chosen();
    let scope = Scope {
        asked: &asked,
        seed: args.seed,
        soaks: !args.no_soak,
        node: node.as_ref(),
    };
    let mut results = match play(&plan, &scope, &loaded) {
        Ok(results) => results,
        Err(fault) => {
            remark!("tom-conformance: {}: {fault}", args.port);
            return Ok(3);
        }
    };
    // A selection is incomplete anyway, and loading all cases would take longer than running it.
    let is_selection = results.cases.iter().any(|it| it.case == "left-out:only");
    if !args.sources.are_default() && !is_selection {
        results.cases.extend(missing_cases(&plan, &asked, &loaded));
    }
    to_stdout(failures(&results, &loaded, args.show));
    say!("{}", report::markdown(&results));
    args.profile.advise_if_absent();
    if let Some(out) = &args.out {
        write_reports(out, &results)?;
    }
    Ok(match Verdict::of(&results).grade {
        Grade::Green => 0,
        Grade::Incomplete => u8::from(args.require_green),
        Grade::Red => 1,
    })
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
