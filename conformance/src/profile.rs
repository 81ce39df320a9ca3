//! The profiles and add-ons that a port can claim. See profiles-0.1.md, "Profiles".

mod v2;

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

pub(crate) use v2::{Asked, ProfileV2, Version};

/// The version of the profiles and add-ons in this module's public types.
pub const VERSION: &str = "0.1";

/// A profile. Each includes the ones before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Profile {
    /// Functions alone.
    Codec,
    /// A node that forwards nothing.
    Leaf,
    /// A node that forwards.
    Relay,
    /// The same with large tables.
    Full,
}

impl Profile {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::Codec, Self::Leaf, Self::Relay, Self::Full];

    /// Its name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Codec => "codec",
            Self::Leaf => "leaf",
            Self::Relay => "relay",
            Self::Full => "full",
        }
    }
}

impl fmt::Display for Profile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// What a port can claim beside its profile.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Addon {
    /// Packets on byte streams.
    Stream,
    /// The open network.
    Open,
    /// Storing envelopes for offline recipients.
    Custody,
    /// The radio mesh, and slow links.
    Radio,
}

impl Addon {
    /// Its name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Stream => "stream",
            Self::Open => "open",
            Self::Custody => "custody",
            Self::Radio => "radio",
        }
    }
}

/// What a port is asked for: `relay`, `relay@0.1`, `relay+stream@0.1`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wanted {
    /// The profile.
    pub profile: Profile,
    /// The add-ons.
    pub addons: BTreeSet<Addon>,
}

impl From<Profile> for Wanted {
    fn from(profile: Profile) -> Self {
        Self {
            profile,
            addons: BTreeSet::new(),
        }
    }
}

impl fmt::Display for Wanted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.profile)?;
        for addon in &self.addons {
            write!(f, "+{}", addon.name())?;
        }
        write!(f, "@{VERSION}")
    }
}

impl FromStr for Wanted {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (names, version) = text.split_once('@').unwrap_or((text, VERSION));
        if version != VERSION {
            return Err(format!("this suite has the profiles of version {VERSION}"));
        }
        let mut names = names.split('+');
        let mut wanted = Self::from(names.next().unwrap_or_default().parse::<Profile>()?);
        for name in names {
            wanted.addons.insert(match name {
                "stream" => Addon::Stream,
                "open" => Addon::Open,
                "custody" => Addon::Custody,
                "radio" => Addon::Radio,
                _ => return Err("the add-ons are stream, open, custody and radio".to_owned()),
            });
        }
        Ok(wanted)
    }
}

/// An add-on that is newer than [`Addon`], which is closed. Its cases are those that cite its chapters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Extension {
    /// NAT traversal.
    Traversal,
    /// The ring.
    Ring,
    /// Accounts, presence and audits.
    Roles,
    /// The frames of encounters.
    Encounters,
    /// The codecs of ports, streams, services and files.
    Ports,
    /// The codecs of groups and topics, and the roster.
    Groups,
    /// Bound proofs, and nodes that allow no downgrade.
    Hardening,
    /// The codecs and the cryptography of hybrid encryption.
    Hybrid,
    /// The codec and the cryptography of letters.
    Letters,
    /// A gateway and a relay for sleepers.
    Sleep,
    /// Who validates, short visits, the score and health.
    Merit,
    /// A sleeper's own side.
    Sleeper,
    /// A node that exchanges pair keys, with pins and policies.
    HybridNode,
    /// A node that keeps windows and order.
    FlowNode,
    /// A node with ports, streams and calls.
    PortsNode,
}

impl Extension {
    pub(crate) const ALL: [Self; 15] = [
        Self::Traversal,
        Self::Ring,
        Self::Roles,
        Self::Encounters,
        Self::Ports,
        Self::Groups,
        Self::Hardening,
        Self::Hybrid,
        Self::Letters,
        Self::Sleep,
        Self::Merit,
        Self::Sleeper,
        Self::HybridNode,
        Self::FlowNode,
        Self::PortsNode,
    ];

    /// Its name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Traversal => "traversal",
            Self::Ring => "ring",
            Self::Roles => "roles",
            Self::Encounters => "encounters",
            Self::Ports => "ports",
            Self::Groups => "groups",
            Self::Hardening => "hardening",
            Self::Hybrid => "hybrid",
            Self::Letters => "letters",
            Self::Sleep => "sleep",
            Self::Merit => "merit",
            Self::Sleeper => "sleeper",
            Self::HybridNode => "hybrid-node",
            Self::FlowNode => "flow-node",
            Self::PortsNode => "ports-node",
        }
    }

    /// The name in reports. It says "codec" if no case asks for a node.
    pub(crate) const fn full_name(self) -> &'static str {
        match self {
            Self::Encounters => "encounters-codec",
            Self::Ports => "ports-codec",
            Self::Groups => "groups-codec",
            Self::Hybrid => "hybrid-codec",
            Self::Letters => "letters-codec",
            Self::Traversal
            | Self::Ring
            | Self::Roles
            | Self::Hardening
            | Self::Sleep
            | Self::Sleeper
            | Self::Merit
            | Self::HybridNode
            | Self::FlowNode
            | Self::PortsNode => self.name(),
        }
    }

    pub(crate) fn is_named(self, name: &str) -> bool {
        name == self.name() || name == self.full_name()
    }

    fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|it| it.is_named(name))
    }

    /// The extension of a case with this `specRef`.
    #[must_use]
    pub fn of(spec_ref: &str) -> Option<Self> {
        match spec_ref.split_once(".md")?.0 {
            "conformance" if spec_ref.ends_with("#sleeper") => Some(Self::Sleeper),
            "accounts" | "presence" | "audits" => Some(Self::Roles),
            "streams" | "services" | "files" => Some(Self::Ports),
            "topics" => Some(Self::Groups),
            chapter => Self::named(chapter),
        }
    }
}

/// A [`Wanted`] that may also name extensions, as in `relay+open+traversal@0.1`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Selection {
    /// The profile and the add-ons of release 0.1.
    pub wanted: Wanted,
    /// The newer add-ons.
    pub extensions: BTreeSet<Extension>,
}

impl Selection {
    /// The profile and each add-on, as reports name them.
    pub(crate) fn names(&self) -> Vec<&'static str> {
        let mut names = vec![self.wanted.profile.name()];
        names.extend(self.wanted.addons.iter().map(|it| it.name()));
        names.extend(self.extensions.iter().map(|it| it.full_name()));
        names
    }
}

impl fmt::Display for Selection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{VERSION}", self.names().join("+"))
    }
}

impl FromStr for Selection {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (names, version) = text.split_once('@').unwrap_or((text, VERSION));
        let older = names.split('+').filter(|it| Extension::named(it).is_none());
        let wanted = format!("{}@{version}", Vec::from_iter(older).join("+")).parse();
        Ok(Self {
            wanted: wanted.map_err(|why: String| {
                let newer = Extension::ALL.map(Extension::full_name).join(", ");
                why.replace("custody", &format!("custody, {newer}"))
            })?,
            extensions: names.split('+').filter_map(Extension::named).collect(),
        })
    }
}

impl FromStr for Profile {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let known = Self::ALL.into_iter().find(|profile| profile.name() == text);
        known.ok_or_else(|| "there are codec, leaf, relay and full".to_owned())
    }
}

#[cfg(test)]
mod tests;
