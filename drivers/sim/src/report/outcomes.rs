//! The outcomes of many runs, read back from files.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::run::Outcome;

/// Outcomes by scenario and suite, then by seed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Runs {
    /// The name of the outcomes' source.
    pub name: String,
    /// The outcomes by scenario and suite, then by seed.
    pub by: BTreeMap<(String, String), BTreeMap<u64, Outcome>>,
}

/// An unreadable file, or a line that is not an outcome.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}{}: {why}", file.display(), line.map(|line| format!(":{line}")).unwrap_or_default())]
pub(crate) struct Unread {
    /// The file.
    pub file: PathBuf,
    /// The line number, from 1, if the problem is in one line.
    pub line: Option<usize>,
    /// What is wrong with the file or the line.
    pub why: Why,
}

/// What is wrong with a file or a line.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Why {
    /// The file cannot be read.
    #[error("cannot be read: {0}")]
    Io(String),
    /// The text is not an outcome.
    #[error("is no outcome: {0}")]
    Json(String),
    /// There is another outcome of the same run.
    #[error("{scenario} seed {seed} ({suite}) is there already")]
    Twice {
        /// The scenario.
        scenario: String,
        /// The seed.
        seed: u64,
        /// The suite.
        suite: String,
    },
    /// The input holds no outcomes.
    #[error("holds no outcome")]
    Nothing,
}

/// Reads a file of outcomes, one per line, or a directory with such files (`*.jsonl`) or with one outcome per file
/// (`*.json`). A directory without any stands for the directories in it.
///
/// # Errors
/// The first invalid line. With `skip`, invalid lines are returned with the result, and only an unreadable or empty
/// input is an error.
pub(crate) fn read(path: &Path, skip: bool) -> Result<(Runs, Vec<Unread>), Unread> {
    let mut runs = Runs {
        name: path.display().to_string(),
        ..Runs::default()
    };
    let mut skipped = Vec::new();
    let files = files(path)?;
    let has_sweep = files.iter().any(|file| is_of_kind(file, "jsonl"));
    for file in files {
        let text = std::fs::read_to_string(&file).map_err(|error| io(&file, &error))?;
        let whole = is_of_kind(&file, "json");
        if whole && has_sweep {
            // Beside a sweep there may be one of its runs again, or JSON of another kind.
            let _adds_nothing = runs.add(&text);
            continue;
        }
        let parts: Vec<(Option<usize>, &str)> = if whole {
            vec![(None, text.as_str())]
        } else {
            text.lines()
                .enumerate()
                .map(|(at, line)| (Some(at + 1), line))
                .collect()
        };
        for (line, part) in parts
            .into_iter()
            .filter(|(_, part)| !part.trim().is_empty())
        {
            if let Err(why) = runs.add(part) {
                let file = file.clone();
                let unread = Unread { file, line, why };
                if !skip {
                    return Err(unread);
                }
                skipped.push(unread);
            }
        }
    }
    if runs.by.is_empty() {
        return Err(Unread {
            file: path.to_owned(),
            line: None,
            why: Why::Nothing,
        });
    }
    Ok((runs, skipped))
}

impl Runs {
    fn add(&mut self, text: &str) -> Result<(), Why> {
        let outcome: Outcome = serde_json::from_str(text).map_err(|e| Why::Json(e.to_string()))?;
        let key = (outcome.scenario.clone(), outcome.suite.clone());
        let seeds = self.by.entry(key).or_default();
        if seeds.contains_key(&outcome.seed) {
            return Err(Why::Twice {
                scenario: outcome.scenario,
                seed: outcome.seed,
                suite: outcome.suite,
            });
        }
        seeds.insert(outcome.seed, outcome);
        Ok(())
    }
}

fn io(file: &Path, error: &std::io::Error) -> Unread {
    Unread {
        file: file.to_owned(),
        line: None,
        why: Why::Io(error.to_string()),
    }
}

fn files(path: &Path) -> Result<Vec<PathBuf>, Unread> {
    if !path.is_dir() {
        return Ok(vec![path.to_owned()]);
    }
    let own = outcome_files(path)?;
    if !own.is_empty() {
        return Ok(own);
    }
    // The tasks of a cluster write into folders of their own.
    let mut parts = Vec::new();
    for folder in entries(path)?.iter().filter(|entry| entry.is_dir()) {
        parts.extend(outcome_files(folder)?);
    }
    Ok(parts)
}

fn entries(dir: &Path) -> Result<Vec<PathBuf>, Unread> {
    let entries = std::fs::read_dir(dir).map_err(|error| io(dir, &error))?;
    let mut all: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    all.sort();
    Ok(all)
}

fn is_of_kind(file: &Path, kind: &str) -> bool {
    file.extension().is_some_and(|own| own == kind)
}

/// Those of sweeps come first.
fn outcome_files(dir: &Path) -> Result<Vec<PathBuf>, Unread> {
    let mut files = entries(dir)?;
    files.retain(|file| is_of_kind(file, "jsonl") || is_of_kind(file, "json"));
    files.sort_by_key(|file| is_of_kind(file, "json"));
    Ok(files)
}
