//! Turns the node's JSON into types, and keeps the JSON where the command passes it on.

use std::fmt;
use std::ops::Deref;

use anyhow::Context;
use serde_json::Value;
use tom::api::from_json::FromJson;

pub(super) const OTHER_VERSION: &str = "the running node does not speak this version; restart it";

/// Reads the node's JSON as a `T`.
pub(crate) fn read<T: FromJson>(json: &Value) -> anyhow::Result<T> {
    T::from_json(json).context(OTHER_VERSION)
}

/// An answer of the node, both as a type and as it came.
///
/// `--json` prints it as it came. So the output has every field that the node has sent, even one that this release
/// does not know, and none that it has not.
#[derive(Clone, Debug)]
pub(crate) struct Answer<T> {
    pub(crate) typed: T,
    pub(crate) json: Value,
}

impl<T: FromJson> Answer<T> {
    pub(crate) fn read(json: Value) -> anyhow::Result<Self> {
        let typed = read(&json)?;
        Ok(Self { typed, json })
    }

    /// Stands in for an answer that has not come: every field is zero or empty.
    pub(crate) fn empty() -> anyhow::Result<Self> {
        Self::read(Value::Null)
    }
}

impl<T> Answer<Vec<T>> {
    /// The items of a list, each with its own JSON.
    pub(crate) fn into_items(self) -> Vec<Answer<T>> {
        let Value::Array(jsons) = self.json else {
            return Vec::new();
        };
        let pairs = self.typed.into_iter().zip(jsons);
        pairs.map(|(typed, json)| Answer { typed, json }).collect()
    }
}

impl<T> Deref for Answer<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.typed
    }
}

impl<T> fmt::Display for Answer<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.json, f)
    }
}
