//! `tom-conformance run`: runs all cases of a profile against a port.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};

use super::outcome::{failures, play};
use crate::judge::Status;
use crate::profile::{Profile, Selection};
use crate::record::soak;
use crate::report::{self, Verdict};
use crate::run::{Plan, has_declined};
use crate::{behaviour, files};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The command that starts the port
    #[arg(long, value_name = "COMMAND")]
    port: String,
    /// The profile to ask for, with add-ons: `relay`, `relay+stream@0.1`
    #[arg(long, default_value = "codec")]
    profile: Selection,
    #[command(flatten)]
    sources: super::Sources,
    /// Only cases with this in their name or comment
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
    /// Leave out the networks and soak tests, which take most of the time
    #[arg(long)]
    no_soak: bool,
}

/// The names in a list of known failures.
fn known(path: Option<&Path>) -> Result<BTreeSet<String>> {
    let text = path.map(files::read).transpose()?.unwrap_or_default();
    let names = text.lines().filter_map(|line| line.split('#').next());
    let names = names.map(|name| name.trim().to_owned());
    Ok(names.filter(|name| !name.is_empty()).collect())
}

pub(super) fn run(args: &Args) -> Result<u8> {
    let loaded = args.sources.load()?;
    let plan = Plan {
        port: &args.port,
        profile: args.profile.wanted.clone(),
        patience: Duration::from_millis(args.patience),
        known: known(args.known.as_deref())?,
        first: args.fail_fast,
        only: args.only.as_deref(),
    };
    let mut results = match play(&plan, &args.profile.extensions, &loaded) {
        Ok(results) => results,
        Err(fault) => {
            eprintln!("tom-conformance: {}: {fault}", args.port);
            return Ok(3);
        }
    };
    behaviour::run_dialogues(&plan, &args.profile, args.seed, &mut results);
    if !args.no_soak {
        behaviour::run_networks(&plan, &args.profile, args.seed, &mut results);
        soak::run(&plan, &args.profile.extensions, args.seed, &mut results);
    }
    print!("{}", failures(&results, &loaded, args.show));
    let lacks_soak = args.no_soak && plan.profile.profile > Profile::Codec;
    let (_, transcripts) = &loaded;
    let port_falls_short =
        !results.port.claims_all(&args.profile) || has_declined(&results, transcripts);
    let left_out = lacks_soak || args.only.is_some() || port_falls_short;
    let verdict = Verdict::of(&results, left_out);
    let table = report::markdown_with(&results, verdict);
    println!("{table}");
    if let Some(out) = &args.out {
        std::fs::create_dir_all(out).with_context(|| out.display().to_string())?;
        let passed = results.count(Status::Pass);
        let badge = serde_json::json!({
            "schemaVersion": 1, "label": format!("ToM {}", results.profile),
            "message": format!("{passed} of {}", results.cases.len()),
            "color": verdict.badge_colour(),
        });
        for (name, text) in [
            ("results.json", serde_json::to_string_pretty(&results)?),
            ("results.md", table),
            ("results.xml", report::junit(&results)),
            ("results.html", report::page(std::slice::from_ref(&results))),
            ("badge.json", badge.to_string()),
        ] {
            files::write(&out.join(name), &text)?;
        }
    }
    Ok(u8::from(!results.is_green()))
}
