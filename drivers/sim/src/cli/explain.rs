//! `tom-sim explain`.

use std::path::PathBuf;

use super::overrides::{Overrides, warn};
use super::say;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The scenario file
    scenario: PathBuf,
    /// The seed
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// List every external event, one per line
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    overrides: Overrides,
}

pub(super) fn run(args: &Args) -> anyhow::Result<u8> {
    let loaded = args.overrides.only_variant(&args.scenario)?;
    let plan = loaded.plan_for(args.seed);
    let text = plan.explain(args.seed, &loaded.files, args.all)?;
    let text = text + &plan.own_tables();
    say::line(text.trim_end());
    match loaded.prepare(args.seed) {
        Ok(run) => warn(&run, &loaded),
        Err(error) => say::error(&format!("warning: it cannot be run: {error}")),
    }
    Ok(0)
}
