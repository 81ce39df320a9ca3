//! Broken variants of the reference, and which case noticed each.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};

use crate::files;

const RESULTS: &str = "RESULTS.json";

/// One broken variant.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Mutant {
    /// What it does, in a few words with hyphens.
    pub name: String,
    /// The rule it breaks.
    pub rule: String,
    /// The file, under `tom-core/src`.
    pub file: String,
    /// Whether the file belongs to the Rust port instead.
    #[serde(default)]
    pub port: bool,
    /// The text to replace. It must occur exactly once.
    pub find: String,
    /// The replacement.
    pub replace: String,
}

impl Mutant {
    /// The file, from the root of the repository.
    #[must_use]
    pub fn path(&self) -> PathBuf {
        let folder = if self.port {
            "conformance/ports/rust/src"
        } else {
            "tom-core/src"
        };
        Path::new(folder).join(&self.file)
    }

    /// Applies the change to the text of the file.
    ///
    /// # Errors
    /// `find` does not occur exactly once.
    pub fn of(&self, whole: &str) -> Result<String> {
        ensure!(
            whole.matches(&self.find).count() == 1,
            "{}: `{}` does not stand once in {}",
            self.name,
            self.find,
            self.file
        );
        Ok(whole.replace(&self.find, &self.replace))
    }
}

#[derive(Debug, Deserialize)]
struct List {
    mutant: Vec<Mutant>,
}

/// The folder with the lists of mutants.
#[must_use]
pub fn home() -> PathBuf {
    PathBuf::from(concat!(env!("CARGO_MANIFEST_DIR"), "/mutants"))
}

/// The variants of all lists, in the order of the lists' names.
///
/// # Errors
/// A list is unreadable, or a name occurs twice.
pub fn read(directory: &Path) -> Result<Vec<Mutant>> {
    let paths = files::list(directory, "toml").with_context(|| directory.display().to_string())?;
    let mut all: Vec<Mutant> = Vec::new();
    for path in paths {
        let text = std::fs::read_to_string(&path)?;
        let list: List = toml::from_str(&text).with_context(|| path.display().to_string())?;
        for mutant in list.mutant {
            let known = all.iter().any(|it| it.name == mutant.name);
            ensure!(!known, "{} stands twice", mutant.name);
            all.push(mutant);
        }
    }
    Ok(all)
}

/// What noticed a variant when it was last tried.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct Noticed {
    /// The rule it breaks.
    pub rule: String,
    /// The first case that failed: `file:number`, or a transcript.
    pub by: String,
}

/// Results by the name of the mutant.
pub type Results = BTreeMap<String, Noticed>;

/// Reads the recorded results.
///
/// # Errors
/// The file exists but is unreadable.
pub fn results(directory: &Path) -> Result<Results> {
    let path = directory.join(RESULTS);
    if !path.exists() {
        return Ok(Results::new());
    }
    let text = std::fs::read_to_string(&path)?;
    serde_json::from_str(&text).with_context(|| path.display().to_string())
}

/// Writes the results, one line per mutant.
///
/// # Errors
/// It cannot be written.
pub fn keep(directory: &Path, results: &Results) -> Result<()> {
    let lines: Vec<String> = results
        .iter()
        .map(|(name, it)| Ok(format!("\"{name}\": {}", serde_json::to_string(it)?)))
        .collect::<Result<_>>()?;
    let text = format!("{{\n{}\n}}\n", lines.join(",\n"));
    std::fs::write(directory.join(RESULTS), text)?;
    Ok(())
}
