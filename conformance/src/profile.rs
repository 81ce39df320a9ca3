//! What a port can claim. Spec: conformance, "Profiles".

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// The version of the profiles.
pub(crate) const VERSION: &str = "0.3";

/// A set of cases with a verdict of its own. None includes another. An add-on is one that has only vectors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Profile {
    Sensor,
    Client,
    Member,
    Stream,
    Traversal,
    Radio,
    Sleep,
    Sleeper,
    EncountersCodec,
    GroupsCodec,
}

impl Profile {
    pub(crate) const ALL: [Self; 10] = [
        Self::Sensor,
        Self::Client,
        Self::Member,
        Self::Stream,
        Self::Traversal,
        Self::Radio,
        Self::Sleep,
        Self::Sleeper,
        Self::EncountersCodec,
        Self::GroupsCodec,
    ];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Sensor => "sensor",
            Self::Client => "client",
            Self::Member => "member",
            Self::Stream => "stream",
            Self::Traversal => "traversal",
            Self::Radio => "radio",
            Self::Sleep => "sleep",
            Self::Sleeper => "sleeper",
            Self::EncountersCodec => "encounters-codec",
            Self::GroupsCodec => "groups-codec",
        }
    }

    pub(crate) const fn has_node(self) -> bool {
        matches!(self, Self::Sensor | Self::Client | Self::Member)
    }

    /// The profiles with these names, each once and in the usual order.
    pub(crate) fn named<'a>(names: impl Iterator<Item = &'a str>) -> Result<Vec<Self>, String> {
        let mut profiles = names.map(str::parse).collect::<Result<Vec<_>, _>>()?;
        profiles.sort();
        profiles.dedup();
        Ok(profiles)
    }

    /// Reads a list such as `sensor+stream@0.3`. The version may be left out.
    pub(crate) fn list(text: &str) -> Result<Vec<Self>, String> {
        let (names, version) = text.split_once('@').unwrap_or((text, VERSION));
        if version != VERSION {
            return Err(format!("this suite has only version {VERSION}"));
        }
        Self::named(names.split('+'))
    }
}

impl fmt::Display for Profile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{VERSION}", self.name())
    }
}

impl FromStr for Profile {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let known = Self::ALL.into_iter().find(|it| it.name() == name);
        known.ok_or_else(|| {
            let names = Self::ALL.map(Self::name).join(", ");
            format!("{name:?}, which is none of {names}")
        })
    }
}

#[cfg(test)]
mod tests {
    use super::Profile::{self, GroupsCodec, Sensor, Stream};

    #[test]
    fn a_list_has_each_name_once_and_may_name_the_version() {
        assert_eq!(Profile::list("groups-codec"), Ok(vec![GroupsCodec]));
        assert_eq!(
            Profile::list("stream+sensor+stream@0.3"),
            Ok(vec![Sensor, Stream])
        );
    }

    #[test]
    fn an_unknown_name_or_version_is_refused_with_the_known_ones() {
        for (text, known) in [
            ("client@0.4", "version 0.3"),
            ("router", "sensor, client, member, stream"),
            ("sensor+groups", "groups-codec"),
        ] {
            let why = Profile::list(text).unwrap_err();
            assert!(why.contains(known), "{text}: {why}");
        }
    }
}
