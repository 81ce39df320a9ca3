//! The flags that change a scenario: `--set`, `--nodes` and `--suite`.

use std::path::Path;

use anyhow::ensure;

use super::say;
use crate::load::{Loaded, read_text, suite};
use crate::scenario::model::SuiteKind;

#[derive(Debug, clap::Args)]
pub(super) struct Overrides {
    /// Override the scenario's cryptographic suite
    #[arg(long, value_parser = suite, value_name = "real|real-memo|sim-fast")]
    suite: Option<SuiteKind>,
    /// Override the number of nodes
    #[arg(long, value_name = "N")]
    nodes: Option<u32>,
    /// Override any key, such as topology.loss=5% or profile.phone.share=30%. A sweep takes several
    /// values, as in topology.loss=1%,5%, and runs all combinations
    #[arg(long = "set", value_name = "KEY=VALUE")]
    sets: Vec<String>,
}

impl Overrides {
    pub(super) fn keys(&self) -> Vec<&str> {
        let keys = self.sets.iter().filter_map(|set| set.split('=').next());
        keys.map(str::trim).collect()
    }

    /// The scenario with each combination of values.
    pub(super) fn variants(&self, path: &Path) -> anyhow::Result<Vec<Loaded>> {
        for (key, is_given) in [
            ("topology.nodes", self.nodes.is_some()),
            ("scenario.suite", self.suite.is_some()),
        ] {
            ensure!(
                !is_given || !self.keys().contains(&key),
                "{key} is given by its own flag and by --set; leave one out"
            );
        }
        let name = path.display().to_string();
        let variants = Loaded::variants(&read_text(path)?, &name, None, self.suite, &self.sets)?;
        let sized = variants
            .into_iter()
            .map(|loaded| loaded.of_size(self.nodes));
        Ok(sized.collect::<Result<_, _>>()?)
    }

    pub(super) fn only_variant(&self, path: &Path) -> anyhow::Result<Loaded> {
        let mut variants = self.variants(path)?;
        ensure!(
            variants.len() == 1,
            "--set has several values; `tom-sim sweep` runs them all"
        );
        Ok(variants.remove(0))
    }
}

/// Prints what a run leaves out of its scenario.
pub(super) fn warn(run: &crate::play::Run, loaded: &Loaded) {
    let name = &loaded.scenario.scenario.name;
    for warning in crate::scenario::warnings(&run.plan, &run.setup.schedule, &loaded.files) {
        say::error(&format!("warning: {name}: {warning}"));
    }
}
