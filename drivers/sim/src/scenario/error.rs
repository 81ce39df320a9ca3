//! Scenario errors. Each names a file, a line, the problem and a remedy.

/// Why a scenario, or a file it names, cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{file}:{line}: {problem}; {remedy}")]
pub struct ScenarioError {
    /// The file, as it was given.
    pub file: String,
    /// The line number, from 1.
    pub line: usize,
    /// What is wrong.
    pub problem: String,
    /// How to fix the problem.
    pub remedy: String,
    /// The only problem is a missing data file, so a test may skip the scenario.
    pub absent: bool,
}

/// An error in a value, without its position yet.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{problem}; {remedy}")]
pub(crate) struct Bad {
    /// What is wrong.
    pub(crate) problem: String,
    /// What would be right.
    pub(crate) remedy: String,
}

impl Bad {
    /// Both halves of the line.
    pub(crate) fn new(problem: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self {
            problem: problem.into(),
            remedy: remedy.into(),
        }
    }

    /// The inverse of `Display`, for errors that were passed on as text.
    pub(crate) fn from_message(message: &str) -> Self {
        let (problem, remedy) = message
            .rsplit_once("; ")
            .unwrap_or((message, "correct the line"));
        Self::new(problem, remedy)
    }

    /// `word` is not among the `known` names of a `what`.
    pub(crate) fn unknown(what: &str, word: &str, known: &[impl ToString]) -> Self {
        let known: Vec<_> = known.iter().map(ToString::to_string).collect();
        let remedy = did_you_mean(word, known.iter().map(String::as_str));
        Self::new(format!("there is no {what} `{word}`"), remedy)
    }

    /// A table lacks a required key.
    pub(crate) fn missing(table: &str, key: &str) -> Self {
        Self::new(
            format!("{table} has no `{key}`"),
            format!("add `{key} = ..`"),
        )
    }

    /// Adds the file and the line.
    pub(crate) fn at(self, file: &str, line: usize) -> ScenarioError {
        ScenarioError {
            file: file.to_owned(),
            line,
            problem: one_line(&self.problem),
            remedy: one_line(&self.remedy),
            absent: false,
        }
    }
}

/// Control characters, line ends among them, become spaces.
fn one_line(text: &str) -> String {
    text.chars()
        .map(|c| if c.is_control() { ' ' } else { c })
        .collect()
}

/// The remedy for a word that is none of `known`: the nearest one, or all.
pub(crate) fn did_you_mean<'a>(word: &str, known: impl IntoIterator<Item = &'a str>) -> String {
    let known: Vec<&str> = known.into_iter().collect();
    let lower = word.to_lowercase().replace('_', "-");
    let near = known
        .iter()
        .map(|k| {
            let plain = k.replace('_', "-");
            (strsim::damerau_levenshtein(&lower, &plain), *k)
        })
        .min();
    match near {
        Some((distance, near)) if distance <= 2.max(near.len() / 3) && distance < near.len() => {
            format!("did you mean `{near}`?")
        }
        Some(_) => format!("it is one of {}", known.join(", ")),
        None => "leave it out".to_owned(),
    }
}
