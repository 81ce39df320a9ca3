//! Writes results, and replaces none unasked.

use std::path::{Path, PathBuf};

use anyhow::{Context, bail};

use crate::run::Outcome;

#[derive(Clone, Copy, Debug, clap::Args)]
pub(super) struct Output {
    /// Replace earlier results that differ
    #[arg(long)]
    pub(super) overwrite: bool,
}

impl Output {
    /// Fails if the file holds anything.
    pub(super) fn ensure_free(self, path: &Path) -> anyhow::Result<()> {
        if !self.overwrite && has_content(path) {
            bail!(
                "{} exists; name another file with --out, or add --overwrite",
                path.display()
            );
        }
        Ok(())
    }

    /// If the file holds something else, it is kept. The text then goes beside it, since it may have taken hours.
    pub(super) fn write(self, path: &Path, text: &str) -> anyhow::Result<()> {
        let is_taken = |path: &Path| {
            has_content(path) && !std::fs::read(path).is_ok_and(|old| old == text.as_bytes())
        };
        if self.overwrite || !is_taken(path) {
            return write(path, text);
        }
        let mut number = 1;
        while is_taken(&numbered(path, number)) {
            number += 1;
        }
        let spare = numbered(path, number);
        write(&spare, text)?;
        bail!(
            "{} holds another result and is kept, so this one is in {}; --overwrite would replace it",
            path.display(),
            spare.display()
        );
    }
}

/// Devices and the empty files of `mktemp` hold no result.
pub(super) fn has_content(path: &Path) -> bool {
    std::fs::metadata(path).is_ok_and(|file| file.is_file() && file.len() > 0)
}

fn numbered(path: &Path, number: u32) -> PathBuf {
    path.with_added_extension(number.to_string())
}

fn write(path: &Path, text: &str) -> anyhow::Result<()> {
    std::fs::write(path, text).with_context(|| format!("{}: cannot be written", path.display()))
}

/// What an outcome's JSON says, apart from the time that the run took. It is equal for equal runs.
pub(super) fn essence(json: &str) -> serde_json::Result<Outcome> {
    let mut outcome: Outcome = serde_json::from_str(json)?;
    outcome.cpu_s = 0.0;
    Ok(outcome)
}
