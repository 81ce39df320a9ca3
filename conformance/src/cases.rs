//! Vector files in Wycheproof's format. Each case has a request, the expected reply, a section of
//! the book and flags.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::profile::{Addon, Profile};

/// A file of vectors.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct File {
    /// What it is about.
    pub algorithm: String,
    /// The name of its schema.
    pub schema: String,
    /// How many cases.
    pub number_of_tests: u32,
    /// What each flag means.
    pub notes: BTreeMap<String, String>,
    /// The cases.
    pub test_groups: Vec<Group>,
}

/// Cases of one kind.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Group {
    /// `inspect` for single requests, or `node` for stories.
    #[serde(rename = "type")]
    pub kind: String,
    /// The function inspected, or the subject of the stories. Reports call it the area.
    pub what: String,
    /// The smallest profile that must pass these cases.
    pub profile: Profile,
    /// If set, the cases run only when this add-on is requested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub addon: Option<Addon>,
    /// The cases.
    pub tests: Vec<Case>,
}

/// One case.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Case {
    /// Its number in the file.
    pub tc_id: u32,
    /// What it is, in words.
    pub comment: String,
    /// Chapter and heading: `envelope.md#seal`.
    pub spec_ref: String,
    /// The rules it is about.
    pub rules: Vec<String>,
    /// What is special about the case, or what makes it invalid.
    pub flags: Vec<String>,
    /// Whether the book accepts it.
    pub result: Expected,
    /// The request without `id`, `do` and `what`. A story has `reset` and `steps`.
    pub ask: Map<String, Value>,
    /// The reply without `id`. For a story: fields of the last reply.
    pub expect: Map<String, Value>,
    /// Other replies that the book allows. Only acceptable cases have them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub also: Vec<Map<String, Value>>,
}

impl Case {
    /// Whether the case needs more than a profile offers: small tables or the open network.
    #[must_use]
    pub fn asks_for_more(&self) -> bool {
        let Some(config) = self.ask.get("reset").map(|reset| &reset["config"]) else {
            return false;
        };
        let limits = config["limits"].as_object();
        limits.is_some_and(|limits| !limits.is_empty()) || !config["open"].is_null()
    }
}

/// Whether the book accepts something.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Expected {
    /// It does.
    Valid,
    /// It does not.
    Invalid,
    /// It leaves a choice: one answer is expected, and others are not strict.
    Acceptable,
}

/// A request with these fields, still without its id.
pub(crate) fn request(what: &str, fields: &Value) -> Map<String, Value> {
    let mut request = fields.as_object().cloned().unwrap_or_default();
    request.insert("do".to_owned(), what.into());
    request
}

/// The requests of a story, in their order: the reset, then each step.
///
/// # Errors
/// The story has no steps.
pub fn story(ask: &Value) -> Result<Vec<Map<String, Value>>> {
    let steps = ask["steps"].as_array().context("a story without steps")?;
    let steps = steps.iter().map(|step| request("step", step));
    let reset = request("reset", &ask["reset"]);
    Ok(std::iter::once(reset).chain(steps).collect())
}

/// A file that cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum Unreadable {
    /// It is missing or unreadable.
    #[error("{}: {source}", path.display())]
    Io {
        /// Which file.
        path: PathBuf,
        /// Why.
        source: std::io::Error,
    },
    /// It does not match the schema.
    #[error("{}: {what}; `tom-conformance generate` writes such files", path.display())]
    Shape {
        /// Which file.
        path: PathBuf,
        /// What is wrong, and where.
        what: String,
    },
}

/// The schema of vector files.
const SCHEMA: &str = include_str!("../schema/vectors.json");

/// Reads a file and checks it against its schema and its own counts.
///
/// # Errors
/// The file is unreadable or malformed.
pub fn read(path: &Path) -> Result<File, Unreadable> {
    parse(path, checked)
}

/// Reads a file and parses it. Errors name the file.
pub(crate) fn parse<T>(path: &Path, parser: fn(&str) -> Result<T>) -> Result<T, Unreadable> {
    let path = path.to_owned();
    match std::fs::read_to_string(&path) {
        Ok(text) => parser(&text).map_err(|error| Unreadable::Shape {
            path,
            what: error.to_string(),
        }),
        Err(source) => Err(Unreadable::Io { path, source }),
    }
}

fn checked(text: &str) -> Result<File> {
    let value: Value = serde_json::from_str(text)?;
    let schema = jsonschema::validator_for(&serde_json::from_str(SCHEMA)?)?;
    if let Err(error) = schema.validate(&value) {
        bail!("{error} at `{}`", error.instance_path());
    }
    let file: File = serde_json::from_value(value)?;
    for (number, case) in (1..).zip(file.cases()) {
        let id = case.tc_id;
        ensure!(id == number, "tcId {id} stands in place {number}");
        ensure!(
            (case.result == Expected::Acceptable) != case.also.is_empty(),
            "tcId {id}: `also` belongs to what is acceptable, and to nothing else"
        );
        if let Some(flag) = case.flags.iter().find(|it| !file.notes.contains_key(*it)) {
            bail!("tcId {id}: no note says what {flag} is");
        }
    }
    let (said, all) = (file.number_of_tests as usize, file.cases().count());
    ensure!(said == all, "numberOfTests is {said}, and there are {all}");
    Ok(file)
}

impl File {
    /// All cases in their order.
    pub fn cases(&self) -> impl Iterator<Item = &Case> {
        self.test_groups.iter().flat_map(|group| &group.tests)
    }
}

/// The vector files in a directory, in the order of their names.
///
/// # Errors
/// The directory cannot be read.
pub fn files(directory: &Path) -> Result<Vec<PathBuf>, Unreadable> {
    let path = directory.to_owned();
    crate::files::list(directory, "json").map_err(|source| Unreadable::Io { path, source })
}
