//! Several applications on one node, and who may write to them. Spec: ports.

mod admission;
mod live;
mod work;

use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::identity::{Handle, Keys, PublicKey};
use tom_core::wire::port as wire_port;

use crate::Engine;
use crate::api::{RequestError, reply, request};
use crate::engine::Kind;
use crate::sorted::SortedMap;
use crate::wire::{Reader, name, put_counted};
pub(crate) use live::{Live, live_payload};

/// A router's build has only ports for messages. The linker drops the rest.
pub(crate) const HAS_STREAMS: bool = !cfg!(tom_router);

const MAX_PORTS: usize = 256;
/// The most keys in the list of a port or a service.
const MAX_LISTED: usize = 1_024;
const MAX_BLOCKED: usize = 16_384;

/// The part of a node that one application reads. The default is the port that every node has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Port(pub(crate) wire_port::Port);

impl Port {
    pub(crate) const STREAMS: Self = Self(wire_port::Port([0x16, 0xa2, 0xb6, 0x0f]));
    pub(crate) const DIRECTORY: Self = Self(wire_port::Port([0x1a, 0x6a, 0x77, 0x5e]));
    pub(crate) const REVOCATIONS: Self = Self(wire_port::Port([0xc0, 0x9b, 0x6b, 0x8f]));
    pub(crate) const FILES: Self = Self(wire_port::Port([0xdd, 0xb1, 0x31, 0xf1]));
    pub(crate) const GROUPS: Self = Self(wire_port::Port([0x67, 0x2d, 0x7d, 0x30]));
    pub(crate) const GROUPS_LIVE: Self = Self(wire_port::Port([0xc4, 0x2e, 0x92, 0x95]));
    pub(crate) const TOPICS: Self = Self(wire_port::Port([0xc6, 0x37, 0x97, 0x9b]));
    pub(crate) const CHANNELS: Self = Self(wire_port::Port([0x6a, 0x8a, 0x9e, 0x1d]));

    /// The port with a name such as `org.example.chat`.
    ///
    /// # Errors
    /// The text is no such name, or belongs to the protocol.
    pub fn named(name: &str) -> Result<Self, RequestError> {
        let port = Self(name::port(checked_name(name)?));
        if port.is_the_engines() {
            return Err(RequestError::input(format!(
                "`{name}` has the number of one of the protocol's ports; choose another name"
            )));
        }
        Ok(port)
    }

    /// Its number, which is 0 for the default.
    #[must_use]
    pub const fn number(self) -> u32 {
        u32::from_le_bytes(self.0.0)
    }

    /// Stands for this port of a node where order is kept. Spec PRT-9.
    pub(crate) fn party(self, Handle(mut node): Handle) -> Handle {
        node.iter_mut()
            .zip(self.0.0)
            .for_each(|(byte, port)| *byte ^= port);
        Handle(node)
    }

    fn is_live(self) -> bool {
        [
            Self::STREAMS,
            Self::DIRECTORY,
            Self::GROUPS_LIVE,
            Self::TOPICS,
            Self::CHANNELS,
        ]
        .contains(&self)
    }

    pub(crate) fn is_the_engines(self) -> bool {
        self.is_live() || [Self::REVOCATIONS, Self::FILES, Self::GROUPS].contains(&self)
    }
}

pub(crate) fn checked_name(text: &str) -> Result<&str, RequestError> {
    if name::is_name(text) && !text.starts_with("tom.") {
        return Ok(text);
    }
    Err(RequestError::input(format!(
        "`{}` is no name for a port or a service: use 1 to 64 of a-z, 0-9, `.`, `_` and `-`, and do not begin with `tom.`",
        text.escape_debug()
    )))
}

/// Who may use a port or a service.
#[derive(Clone, Debug)]
pub(crate) struct Access {
    pub(crate) listed: Vec<PublicKey>,
    pub(crate) public: bool,
}

impl Access {
    pub(crate) fn new(allow: &[crate::api::Address], public: bool) -> Result<Self, RequestError> {
        if allow.len() > MAX_LISTED {
            return Err(RequestError::input(format!(
                "a list has at most {MAX_LISTED} addresses"
            )));
        }
        Ok(Self {
            listed: allow.iter().map(|address| address.0).collect(),
            public,
        })
    }

    pub(crate) fn addresses(&self) -> Vec<crate::api::Address> {
        self.listed.iter().copied().map(Into::into).collect()
    }
}

#[derive(Debug, Default)]
pub(crate) struct Ports {
    open: SortedMap<Port, (String, Access)>,
    blocked: BTreeSet<PublicKey>,
    /// The entries and blocks of the inbox that one port may have. Spec PRT-7.
    inbox_share: (u32, u32),
    /// Those of the outbox, for one port of one recipient. Spec PRT-8.
    pub(crate) outbox_share: (u32, u32),
}

impl Ports {
    pub(crate) fn new(inbox: u32, outbox: u32, blocks: u32) -> Self {
        Self {
            inbox_share: ((inbox / 8).max(2), (blocks / 16).max(2)),
            outbox_share: ((outbox / 16).max(1), (blocks / 32).max(1)),
            ..Self::default()
        }
    }

    pub(crate) fn is_blocked(&self, peer: &PublicKey) -> bool {
        self.blocked.contains(peer)
    }

    /// Who may write to a port, if it is open.
    pub(crate) fn access(&self, port: Port) -> Option<&Access> {
        self.open.get(&port).map(|(_, access)| access)
    }

    pub(crate) fn restore(&mut self, kind: Kind, record: &[u8]) -> Option<()> {
        let mut r = Reader(record);
        if kind == Kind::Blocked {
            self.blocked.insert(r.key()?);
            return Some(());
        }
        let (public, name) = (r.flag()?, str::from_utf8(r.counted()?).ok()?);
        let listed = core::iter::from_fn(|| r.key()).collect();
        self.open.insert(
            Port::named(name).ok()?,
            (name.into(), Access { listed, public }),
        );
        Some(())
    }
}

impl<K: Keys> Engine<K> {
    /// The name of an open port.
    #[must_use]
    pub fn port_name(&self, port: Port) -> Option<&str> {
        self.ports.open.get(&port).map(|(name, _)| name.as_str())
    }

    pub(crate) fn open_port(
        &mut self,
        request: &request::OpenPort,
    ) -> Result<reply::OpenedPort, RequestError> {
        let (name, port) = (&request.port, Port::named(&request.port)?);
        let access = Access::new(&request.allow, request.public)?;
        match self.port_name(port) {
            _ if access.listed.is_empty() && !access.public => {
                Err("say who may write to the port: list addresses, or make it public".into())
            }
            Some(other) if other != name => Err(format!(
                "`{name}` has the same number as the open port `{other}`; choose another name"
            )),
            None if self.ports.open.len() >= MAX_PORTS => {
                Err(format!("{MAX_PORTS} ports are open; close one"))
            }
            _ => Ok(()),
        }
        .map_err(RequestError::Input)?;
        let mut record = alloc::vec![access.public.into()];
        put_counted(&mut record, name.as_bytes());
        record.extend(access.listed.iter().flat_map(PublicKey::as_bytes));
        self.store(Kind::Port.key(name.as_bytes()), record);
        let opened = describe(port, name, &access);
        self.ports.open.insert(port, (name.clone(), access));
        Ok(opened)
    }

    pub(crate) fn close_port(&mut self, name: &str) -> Result<(), RequestError> {
        let port = Port::named(name)?;
        if self.port_name(port) != Some(name) {
            return Err(RequestError::input(format!("no port `{name}` is open")));
        }
        self.ports.open.remove(&port);
        self.unstore(Kind::Port.key(name.as_bytes()));
        Ok(())
    }

    pub(crate) fn list_ports(&self) -> Vec<reply::OpenedPort> {
        let ports = self.ports.open.iter();
        ports
            .map(|(port, (name, access))| describe(*port, name, access))
            .collect()
    }

    pub(crate) fn block(&mut self, peer: PublicKey) -> Result<(), RequestError> {
        if self.ports.blocked.len() >= MAX_BLOCKED {
            return Err(RequestError::input(format!(
                "{MAX_BLOCKED} addresses are blocked; unblock some, or admit only contacts"
            )));
        }
        self.ports.blocked.insert(peer);
        self.store(Kind::Blocked.key(peer.as_bytes()), peer.as_bytes().to_vec());
        if HAS_STREAMS {
            self.streams.drop_peer(&peer);
            self.forget_offers_from(&peer);
            self.forget_invitations_from(&peer);
            self.live.is_due = true;
        }
        Ok(())
    }

    pub(crate) fn unblock(&mut self, peer: PublicKey) {
        if self.ports.blocked.remove(&peer) {
            self.unstore(Kind::Blocked.key(peer.as_bytes()));
        }
    }

    pub(crate) fn list_blocked(&self) -> Vec<crate::api::Address> {
        self.ports.blocked.iter().copied().map(Into::into).collect()
    }
}

fn describe(port: Port, name: &str, access: &Access) -> reply::OpenedPort {
    reply::OpenedPort {
        port: name.into(),
        number: port.number(),
        allow: access.addresses(),
        public: access.public,
    }
}
