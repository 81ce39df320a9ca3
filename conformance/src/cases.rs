//! Vector files in Wycheproof's format. Each case has a request, the expected reply, a section of
//! the book and flags.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Result, bail, ensure};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::profile::Profile;

/// A file of vectors.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct File {
    /// What it is about.
    pub(crate) algorithm: String,
    /// The name of its schema.
    pub(crate) schema: String,
    /// How many cases.
    pub(crate) number_of_tests: u32,
    /// What each flag means.
    pub(crate) notes: BTreeMap<String, String>,
    /// The cases.
    pub(crate) test_groups: Vec<Group>,
}

/// Cases of one kind.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Group {
    /// The function that is inspected. Reports call it the area.
    pub(crate) what: String,
    /// The profiles and add-ons that have these cases.
    pub(crate) profiles: Vec<Profile>,
    /// The cases.
    pub(crate) tests: Vec<Case>,
}

/// One case.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Case {
    /// Its number in the file.
    pub(crate) tc_id: u32,
    /// What it is, in words.
    pub(crate) comment: String,
    /// Chapter and heading: `envelope.md#seal`.
    pub(crate) spec_ref: String,
    /// The rules it is about.
    pub(crate) rules: Vec<String>,
    /// What is special about the case, or what makes it invalid.
    pub(crate) flags: Vec<String>,
    /// Whether the book accepts it.
    pub(crate) result: Expected,
    /// The request without `id`, `do` and `what`.
    pub(crate) ask: Map<String, Value>,
    /// The reply without `id`.
    pub(crate) expect: Map<String, Value>,
    /// Other replies that the book allows. Only acceptable cases have them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) also: Vec<Map<String, Value>>,
}

/// Whether the book accepts something.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Expected {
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

/// A file that cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Unreadable {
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
pub(crate) fn read(path: &Path) -> Result<File, Unreadable> {
    let path = path.to_owned();
    match std::fs::read_to_string(&path) {
        Ok(text) => checked(&text).map_err(|error| Unreadable::Shape {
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
    pub(crate) fn cases(&self) -> impl Iterator<Item = &Case> {
        self.test_groups.iter().flat_map(|group| &group.tests)
    }
}

/// The vector files in a directory, in the order of their names.
///
/// # Errors
/// The directory cannot be read.
pub(crate) fn files(directory: &Path) -> Result<Vec<PathBuf>, Unreadable> {
    let path = directory.to_owned();
    crate::files::list(directory, "json").map_err(|source| Unreadable::Io { path, source })
}
