//! The name of a request in a scenario file.

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use tom_engine::api::Request;

use super::error::Bad;

/// One of the engine's requests, written as its name in JSON.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct RequestName(usize);

impl RequestName {
    pub(crate) fn new(name: &str) -> Option<Self> {
        let index = Request::NAMES.iter().position(|known| *known == name);
        index.map(Self)
    }

    /// Its place in [`Request::NAMES`].
    pub(crate) const fn index(self) -> usize {
        self.0
    }

    /// The name.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        Request::NAMES[self.0]
    }
}

impl std::fmt::Debug for RequestName {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.as_str())
    }
}

impl Serialize for RequestName {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(self.as_str())
    }
}

impl<'de> Deserialize<'de> for RequestName {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let name = String::deserialize(from)?;
        let unknown = || de::Error::custom(Bad::unknown("request", &name, Request::NAMES));
        Self::new(&name).ok_or_else(unknown)
    }
}
