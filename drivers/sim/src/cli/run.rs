//! `tom-sim run`.

use std::path::PathBuf;

use anyhow::Context;

use super::load::{Loaded, suite};
use super::{code, say, trace};
use crate::run::{Outcome, QueueKind, Verdict};
use crate::scenario::model::SuiteKind;
use crate::scenario::names::{SPENT, TABLE};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The scenario file
    scenario: PathBuf,
    /// The seed: the same seed gives the same run
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Override the scenario's cryptographic suite
    #[arg(long, value_parser = suite, value_name = "real|real-memo|sim-fast")]
    suite: Option<SuiteKind>,
    /// Override the number of nodes
    #[arg(long, value_name = "N")]
    nodes: Option<u32>,
    /// Order events with the plain heap: slower, with the same result
    #[arg(long)]
    heap: bool,
    /// Write the outcome as JSON into this directory, and a failure as .repro
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Print the outcome as JSON
    #[arg(long)]
    json: bool,
    /// Fail unless the run's hash is this
    #[arg(long, value_name = "HEX")]
    expect_hash: Option<String>,
    /// Restore a share of the nodes from backups of this age, such as 5min,3min,10%,2min
    #[arg(long, value_name = "AT,AGE,SHARE[,EVERY]", conflicts_with_all = ["out", "html", "perfetto"])]
    restore: Vec<crate::world::Restores>,
    #[command(flatten)]
    look: trace::Look,
}

pub(super) fn run(args: &Args) -> anyhow::Result<u8> {
    let loaded = Loaded::new(&args.scenario, args.suite)?.of_size(args.nodes)?;
    let loaded = loaded.with_restores(&args.restore)?;
    let queue = if args.heap {
        QueueKind::Heap
    } else {
        QueueKind::Wheel
    };
    let outcome = trace::run(&args.look, &loaded, args.seed, queue)?;
    if let Some(dir) = &args.out {
        let path = dir.join(format!("{}-{}.json", outcome.scenario, outcome.seed));
        std::fs::create_dir_all(dir)
            .and_then(|()| std::fs::write(&path, json(&outcome)))
            .with_context(|| format!("{}: cannot be written", path.display()))?;
        if loaded.fits_setup()
            && let Some(path) = super::replay::keep(dir, &loaded.setup(args.seed)?, &outcome)?
        {
            say::error(&format!(
                "to play it again: tom-sim replay {}",
                path.display()
            ));
        }
    }
    if args.json {
        say::line(&json(&outcome));
    } else {
        print(&outcome);
    }
    let xfail = loaded.scenario.scenario.xfail.as_deref();
    let mut exit = match (outcome.verdict, xfail) {
        (Verdict::Passed, Some(waits_for)) => {
            say::error(&format!(
                "it passed, though it is expected to fail until {waits_for}: remove `xfail`"
            ));
            code(Verdict::Failed)
        }
        (Verdict::Failed | Verdict::Liveness, Some(waits_for)) => {
            say::error(&format!("fails as expected until {waits_for}"));
            0
        }
        (verdict, _) => code(verdict),
    };
    if let Some(expected) = args.expect_hash.as_ref().filter(|h| **h != outcome.hash) {
        say::error(&format!("the hash is {}, not {expected}", outcome.hash));
        exit = code(Verdict::Failed);
    }
    Ok(exit)
}

/// An outcome as one JSON object.
pub(super) fn json(outcome: &Outcome) -> String {
    serde_json::to_string_pretty(outcome).unwrap_or_default()
}

fn print(outcome: &Outcome) {
    say::line(&format!(
        "{} seed {}: {:?}, {} nodes, {:.0} simulated s in {:.2} s, {} events, hash {}",
        outcome.scenario,
        outcome.seed,
        outcome.verdict,
        outcome.nodes,
        outcome.simulated_s,
        outcome.cpu_s,
        outcome.events,
        outcome.hash,
    ));
    for wrong in &outcome.wrong {
        let at = wrong.at_s.map(|at| format!(" at {at:.3} s"));
        let node = wrong.node.map(|node| format!(" at node {node}"));
        say::line(&format!(
            "  WRONG {}{}{}: {}",
            wrong.what,
            at.unwrap_or_default(),
            node.unwrap_or_default(),
            wrong.detail
        ));
    }
    let mut warm = Vec::new();
    for (name, value) in &outcome.metrics {
        match name.strip_prefix(SPENT) {
            Some(purpose) => warm.push(format!("{purpose} {:.1}", value / 1e3)),
            // Three for each table would bury the rest. `--json` has them.
            None if name.starts_with(TABLE) => {}
            None => say::line(&format!("  {name:<24} {value:.6}")),
        }
    }
    let figures = outcome
        .asserts
        .iter()
        .filter(|words| words.starts_with("metric"));
    for (assert, measured) in figures.zip(&outcome.measured) {
        let measured = measured.map_or_else(|| "nothing".to_owned(), |value| format!("{value:.4}"));
        say::line(&format!("  {assert}: {measured}"));
    }
    let spent: Vec<String> = outcome
        .spent
        .iter()
        .map(|(name, bytes)| format!("{name} {:.1}", *bytes as f64 / 1e3))
        .collect();
    say::line(&format!("  kB on links: {}", spent.join(", ")));
    if !warm.is_empty() {
        say::line(&format!("  kB since the warm-up: {}", warm.join(", ")));
    }
    let came_up: Vec<String> = outcome
        .situations
        .iter()
        .filter(|(_, times)| **times > 0)
        .map(|(name, times)| format!("{name} {times}"))
        .collect();
    if !outcome.situations.is_empty() {
        say::line(&format!("  came up: {}", came_up.join(", ")));
    }
}
