//! The profiles of versions 0.2 and 0.3, and what a run asks for in any version. Spec: conformance, "Profiles".

use std::fmt;
use std::str::FromStr;

use super::{Profile, Selection, Wanted};

/// Both versions have the same profiles and requests. The later one has more dialogues.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Version {
    V0_2,
    V0_3,
}

impl Version {
    pub(crate) const NEWEST: Self = Self::V0_3;

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::V0_2 => "0.2",
            Self::V0_3 => "0.3",
        }
    }

    pub(crate) fn named(name: &str) -> Option<Self> {
        let all = [Self::V0_2, Self::V0_3];
        all.into_iter().find(|it| it.name() == name)
    }
}

/// A profile of version 0.2 or 0.3. None includes another.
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
    /// Without a version, that which the port claims.
    V2(ProfileV2, Option<Version>),
}

impl Asked {
    /// The runs that test these claims of a port. The error continues "the port claims".
    pub(crate) fn claimed(names: &[String]) -> Result<Vec<Self>, String> {
        let remedy = "put \"sensor\", \"client\" or \"member\" into `profiles` of its reply to `hello`, \
            or name one with --profile";
        let is_claimed = |name: &str| names.iter().any(|it| it == name);
        let newer = ProfileV2::ALL
            .into_iter()
            .filter(|it| is_claimed(it.name()));
        let mut runs = Vec::from_iter(newer.map(|profile| Self::V2(profile, None)));

        // In version 0.1 each profile includes those before it, so one run tests them and all add-ons.
        let highest = Profile::ALL.into_iter().rfind(|it| is_claimed(it.name()));
        let mut addons = Vec::from_iter(names.iter().map(String::as_str));
        addons.retain(|name| Self::profile_names().all(|profile| profile != *name));
        if highest.is_some() || !addons.is_empty() {
            let base = highest.unwrap_or(Profile::Codec).name();
            let is_unknown = |name: &&&str| format!("{base}+{name}").parse::<Selection>().is_err();
            if let Some(name) = addons.iter().find(is_unknown) {
                return Err(format!(
                    "{name:?}, which this suite does not know: {remedy}"
                ));
            }
            addons.insert(0, base);
            runs.push(Self::V1(addons.join("+").parse()?));
        }

        if runs.is_empty() {
            return Err(format!("no profile: {remedy}"));
        }
        Ok(runs)
    }

    /// The profiles of all versions.
    pub(crate) fn profile_names() -> impl Iterator<Item = &'static str> {
        let older = Profile::ALL.map(Profile::name);
        ProfileV2::ALL.map(ProfileV2::name).into_iter().chain(older)
    }

    /// The profile, without add-ons and version.
    pub(crate) const fn profile_name(&self) -> &'static str {
        match self {
            Self::V1(selection) => selection.wanted.profile.name(),
            Self::V2(profile, _) => profile.name(),
        }
    }

    pub(crate) const fn v2(&self) -> Option<ProfileV2> {
        match self {
            Self::V1(_) => None,
            Self::V2(profile, _) => Some(*profile),
        }
    }

    pub(crate) const fn version(&self) -> Option<Version> {
        match self {
            Self::V1(_) => None,
            Self::V2(_, version) => *version,
        }
    }

    /// The profile of a plan. A run of version 0.2 does not read it.
    pub(crate) fn wanted(&self) -> Wanted {
        match self {
            Self::V1(selection) => selection.wanted.clone(),
            Self::V2(..) => Profile::Codec.into(),
        }
    }

    /// The profile and each add-on.
    pub(crate) fn names(&self) -> Vec<&'static str> {
        match self {
            Self::V1(selection) => selection.names(),
            Self::V2(profile, _) => vec![profile.name()],
        }
    }

    pub(crate) fn has_node(&self) -> bool {
        match self {
            Self::V1(selection) => selection.wanted.profile > Profile::Codec,
            Self::V2(..) => true,
        }
    }

    pub(crate) fn includes(&self, needs: &Self) -> bool {
        let (Self::V1(asked), Self::V1(needs)) = (self, needs) else {
            return self.v2() == needs.v2();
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
            Self::V2(profile, None) => f.write_str(profile.name()),
            Self::V2(profile, Some(version)) => write!(f, "{}@{}", profile.name(), version.name()),
        }
    }
}

impl FromStr for Asked {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (names, version) = text.split_once('@').unzip();
        let names = names.unwrap_or(text);
        let first = names.split('+').next().unwrap_or_default();
        let choice = "versions 0.2 and 0.3 have sensor, client and member, and no add-ons";
        let known = version.and_then(Version::named);
        match ProfileV2::named(first) {
            Some(profile) if names == first && (version.is_none() || known.is_some()) => {
                Ok(Self::V2(profile, known))
            }
            Some(_) => Err(choice.to_owned()),
            None if known.is_some() => Err(choice.to_owned()),
            None => text
                .parse()
                .map(Self::V1)
                .map_err(|why| format!("{choice}; in version {}, {why}", super::VERSION)),
        }
    }
}
