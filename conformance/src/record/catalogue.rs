//! The frozen transcripts that the suite ships. `transcripts.sha256` pins their names and bytes.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use sha2::{Digest, Sha256};

use crate::craft::hex;
use crate::files;
use crate::transcript::Transcript;

/// In the format of `sha256sum`.
const CHECKSUMS: &str = include_str!("../../transcripts.sha256");

/// A line of [`CHECKSUMS`].
struct Frozen {
    checksum: &'static str,
    file: &'static str,
}

impl Frozen {
    fn all() -> impl Iterator<Item = Self> {
        let lines = CHECKSUMS.lines().filter_map(|line| line.split_once("  "));
        lines.map(|(checksum, file)| Self { checksum, file })
    }

    fn matches(&self, text: &str) -> bool {
        hex(&Sha256::digest(text)) == self.checksum
    }

    /// Reads it from the checkout that this crate was built in.
    fn text(&self) -> Result<String> {
        let path = files::home("transcripts").join(self.file);
        let text =
            files::read(&path).context("a frozen transcript is missing from the checkout")?;
        ensure!(
            self.matches(&text),
            "{}: this frozen transcript was changed; restore it from git",
            path.display()
        );
        Ok(text)
    }
}

/// All transcripts, by file name without its extension.
///
/// # Errors
/// One is missing from the checkout that this crate was built in, or was changed there.
pub fn all() -> Result<Vec<(String, Transcript)>> {
    let named = |frozen: Frozen| {
        let name = files::stem(Path::new(frozen.file));
        Ok((name, serde_json::from_str(&frozen.text()?)?))
    };
    Frozen::all().map(named).collect()
}

/// Returns how many transcripts are missing from `directory`, or differ there. `bless` copies them from the checkout.
///
/// # Errors
/// With `bless`: the checkout has no intact copy of one, or a file cannot be written.
pub fn record(directory: &Path, bless: bool) -> Result<usize> {
    let mut different = 0;
    for frozen in Frozen::all() {
        let path = directory.join(frozen.file);
        if files::read(&path).is_ok_and(|text| frozen.matches(&text)) {
            continue;
        }
        different += 1;
        if bless {
            files::write(&path, &frozen.text()?)?;
        }
    }
    Ok(different)
}
