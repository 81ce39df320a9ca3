//! The numbers of ports, and the names that stand for them. Spec: ports.

use alloc::format;

use tom_core::identity::Handle;
use tom_core::wire::port as wire_port;

use super::RequestError;
use crate::wire::name;

/// The part of a node that one application reads. The default is the port that every node has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Port(pub(crate) wire_port::Port);

impl Port {
    // The numbers of the protocol's own names, which begin with `tom.`.
    pub(crate) const STREAMS: Self = Self(wire_port::Port([0x16, 0xa2, 0xb6, 0x0f]));
    pub(crate) const DIRECTORY: Self = Self(wire_port::Port([0x1a, 0x6a, 0x77, 0x5e]));
    pub(crate) const REVOCATIONS: Self = Self(wire_port::Port([0xc0, 0x9b, 0x6b, 0x8f]));
    pub(crate) const FILES: Self = Self(wire_port::Port([0xdd, 0xb1, 0x31, 0xf1]));
    pub(crate) const GROUPS: Self = Self(wire_port::Port([0x67, 0x2d, 0x7d, 0x30]));
    pub(crate) const GROUPS_LIVE: Self = Self(wire_port::Port([0xc4, 0x2e, 0x92, 0x95]));
    pub(crate) const TOPICS: Self = Self(wire_port::Port([0xc6, 0x37, 0x97, 0x9b]));
    pub(crate) const DISCARD: Self = Self(wire_port::Port::DISCARD);
    pub(crate) const CHANNELS: Self = Self(wire_port::Port([0x6a, 0x8a, 0x9e, 0x1d]));

    /// The port with a name such as `org.example.chat`. On `tom.discard`, a node proves a message and keeps nothing.
    ///
    /// # Errors
    /// The name is invalid, or is reserved for the protocol.
    pub fn named(name: &str) -> Result<Self, RequestError> {
        if name == "tom.discard" {
            return Ok(Self::DISCARD);
        }
        let port = Self(name::port(checked_name(name)?));
        if port.own().is_some() {
            return Err(RequestError::input(format!(
                "`{name}` has the number of one of the protocol's ports; choose another name"
            )));
        }
        Ok(port)
    }

    /// The port's number. The default port is 0.
    #[must_use]
    pub const fn number(self) -> u32 {
        u32::from_le_bytes(self.0.0)
    }

    /// Stands for this port of a node where order is kept. Spec PRT-9.
    pub(crate) fn party(self, Handle(mut node): Handle) -> Handle {
        for (byte, port) in node.iter_mut().zip(self.0.0) {
            *byte ^= port;
        }
        Handle(node)
    }

    /// Whether only the engine's rooms write to it.
    pub(crate) fn is_internal(self) -> bool {
        self.own().is_some() && self != Self::DISCARD
    }

    /// Which of the engine's own ports this is, if any.
    pub(crate) const fn own(self) -> Option<OwnPort> {
        match self {
            Self::STREAMS => Some(OwnPort::Streams),
            Self::DIRECTORY => Some(OwnPort::Directory),
            Self::REVOCATIONS => Some(OwnPort::Revocations),
            Self::FILES => Some(OwnPort::Files),
            Self::GROUPS => Some(OwnPort::Groups),
            Self::GROUPS_LIVE => Some(OwnPort::GroupsLive),
            Self::TOPICS => Some(OwnPort::Topics),
            Self::CHANNELS => Some(OwnPort::Channels),
            Self::DISCARD => Some(OwnPort::Discard),
            _ => None,
        }
    }
}

/// A port that the engine reads itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OwnPort {
    Streams,
    Directory,
    Revocations,
    Files,
    Groups,
    GroupsLive,
    Topics,
    Channels,
    Discard,
}

impl OwnPort {
    /// Whether its messages are never stored.
    pub(crate) const fn is_live(self) -> bool {
        match self {
            Self::Streams | Self::Directory | Self::GroupsLive | Self::Topics | Self::Channels => {
                true
            }
            Self::Revocations | Self::Files | Self::Groups | Self::Discard => false,
        }
    }
}

/// The text, if an application may give it to a port or a service.
pub(crate) fn checked_name(text: &str) -> Result<&str, RequestError> {
    if name::is_name(text) && !text.starts_with("tom.") {
        return Ok(text);
    }
    Err(RequestError::input(format!(
        "`{}` is no name for a port or a service: use 1 to 64 of a-z, 0-9, `.`, `_` and `-`, and do not begin with `tom.`",
        text.escape_default()
    )))
}
