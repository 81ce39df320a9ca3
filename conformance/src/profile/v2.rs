//! The profiles of version 0.2, and what a run asks for in either version. Spec: conformance, "Profiles".

use std::fmt;
use std::str::FromStr;

use super::{Profile, Selection, Wanted};

const VERSION: &str = "0.2";

/// A profile of version 0.2. None includes another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ProfileV2 {
    Sensor,
    Client,
    Member,
}

impl ProfileV2 {
    const ALL: [Self; 3] = [Self::Sensor, Self::Client, Self::Member];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Sensor => "sensor",
            Self::Client => "client",
            Self::Member => "member",
        }
    }

    fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|it| it.name() == name)
    }
}

/// What a run asks of a port, or what a case needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Asked {
    V1(Selection),
    V2(ProfileV2),
}

impl Asked {
    pub(crate) const fn v2(&self) -> Option<ProfileV2> {
        match self {
            Self::V1(_) => None,
            Self::V2(profile) => Some(*profile),
        }
    }

    /// The profile of a plan. A run of version 0.2 does not read it.
    pub(crate) fn wanted(&self) -> Wanted {
        match self {
            Self::V1(selection) => selection.wanted.clone(),
            Self::V2(_) => Profile::Codec.into(),
        }
    }

    /// The profile and each add-on.
    pub(crate) fn names(&self) -> Vec<&'static str> {
        match self {
            Self::V1(selection) => selection.names(),
            Self::V2(profile) => vec![profile.name()],
        }
    }

    pub(crate) fn has_node(&self) -> bool {
        match self {
            Self::V1(selection) => selection.wanted.profile > Profile::Codec,
            Self::V2(_) => true,
        }
    }

    pub(crate) fn includes(&self, needs: &Self) -> bool {
        let (Self::V1(asked), Self::V1(needs)) = (self, needs) else {
            return self == needs;
        };
        needs.wanted.profile <= asked.wanted.profile
            && needs.wanted.addons.is_subset(&asked.wanted.addons)
            && needs.extensions.is_subset(&asked.extensions)
    }
}

impl fmt::Display for Asked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::V1(selection) => selection.fmt(f),
            Self::V2(profile) => write!(f, "{}@{VERSION}", profile.name()),
        }
    }
}

impl FromStr for Asked {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (names, version) = text.split_once('@').unzip();
        let names = names.unwrap_or(text);
        let first = names.split('+').next().unwrap_or_default();
        let choice = format!("version {VERSION} has sensor, client and member, and no add-ons");
        match ProfileV2::named(first) {
            Some(profile) if names == first && version.is_none_or(|it| it == VERSION) => {
                Ok(Self::V2(profile))
            }
            Some(_) => Err(choice),
            None if version == Some(VERSION) => Err(choice),
            None => text
                .parse()
                .map(Self::V1)
                .map_err(|why| format!("{choice}; in version {}, {why}", super::VERSION)),
        }
    }
}
