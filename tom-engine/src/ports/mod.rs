//! Several applications on one node, and who may write to them. Spec: ports.
//!
//! This room holds the open ports and the blocked addresses. Both are the user's decisions, so each change is
//! stored before its reply leaves. The [guard](crate::guard) reads them; nothing here decides.

mod access;
mod shares;

use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::api::{Outgoing, Policy};
use tom_core::identity::PublicKey;

use crate::Port;
use crate::api::{Address, Code, RequestError, reply, request};
use crate::output::Outputs;
use crate::sorted::LargeSet;
use crate::sorted::SortedMap;
use crate::store_key::{BadRecord, Kind};
use crate::wire::{Reader, put_counted};
pub(crate) use access::Access;
pub(crate) use shares::Shares;

const MAX_PORTS: usize = 256;
const MAX_BLOCKED: usize = 16_384;
/// The bits of a port's record.
const PUBLIC: u8 = 1;
const REQUIRES_HYBRID: u8 = 2;

#[derive(Debug)]
struct OpenPort {
    name: String,
    access: Access,
    requires_hybrid: bool,
}

impl OpenPort {
    fn describe(&self, port: Port) -> reply::OpenedPort {
        reply::OpenedPort {
            port: self.name.clone(),
            number: port.number(),
            allow: self.access.addresses(),
            public: self.access.public,
            require_hybrid: self.requires_hybrid,
        }
    }

    fn to_record(&self) -> Vec<u8> {
        let public = if self.access.public { PUBLIC } else { 0 };
        let hybrid = if self.requires_hybrid {
            REQUIRES_HYBRID
        } else {
            0
        };
        let mut record = alloc::vec![public | hybrid];
        put_counted(&mut record, self.name.as_bytes());
        record.extend(self.access.listed.iter().flat_map(PublicKey::as_bytes));
        record
    }

    fn from_record(record: &[u8]) -> Option<Self> {
        let mut reader = Reader(record);
        let bits = reader
            .u8()
            .filter(|bits| *bits <= PUBLIC | REQUIRES_HYBRID)?;
        let public = bits & PUBLIC != 0;
        let name = str::from_utf8(reader.counted()?).ok()?.into();
        let listed = core::iter::from_fn(|| reader.key()).collect();
        let access = Access { listed, public };
        Some(Self {
            name,
            access,
            requires_hybrid: bits & REQUIRES_HYBRID != 0,
        })
    }
}

#[derive(Debug, Default)]
pub(crate) struct Ports {
    open: SortedMap<Port, OpenPort>,
    blocked: LargeSet<PublicKey>,
}

impl Ports {
    /// The name of a port, if it is open.
    pub(crate) fn name(&self, port: Port) -> Option<&str> {
        self.open.get(&port).map(|open| open.name.as_str())
    }

    /// Who may write to a port, if it is open.
    pub(crate) fn access(&self, port: Port) -> Option<&Access> {
        self.open.get(&port).map(|open| &open.access)
    }

    /// Spec HYB-20.
    pub(crate) fn requires_hybrid(&self, port: Port) -> bool {
        self.open
            .get(&port)
            .is_some_and(|open| open.requires_hybrid)
    }

    /// The message as it may go to this port of another node. Spec HYB-9.
    pub(crate) fn protect<'a>(&self, port: Port, message: Outgoing<'a>) -> Outgoing<'a> {
        if self.requires_hybrid(port) {
            message.policy(Some(Policy::Require))
        } else {
            message
        }
    }

    /// Opens a port, or changes who may write to it.
    pub(crate) fn open(
        &mut self,
        outputs: &mut Outputs,
        request: &request::OpenPort,
    ) -> Result<reply::OpenedPort, RequestError> {
        let name = &request.port;
        let port = Port::named(crate::api::checked_name(name)?)?;
        let access = Access::new(&request.allow, request.public)?;
        if access.listed.is_empty() && !access.public {
            return Err(RequestError::input(
                "say who may write to the port: list addresses, or make it public",
            ));
        }
        match self.name(port) {
            Some(other) if other != name => {
                return Err(RequestError::input(format!(
                    "`{name}` has the same number as the open port `{other}`; choose another name"
                )));
            }
            None if self.open.len() >= MAX_PORTS => {
                return Err(RequestError::coded(
                    Code::Limit,
                    format!("{MAX_PORTS} ports are open; close one"),
                ));
            }
            Some(_) | None => {}
        }
        let open = OpenPort {
            name: name.clone(),
            access,
            requires_hybrid: request.require_hybrid.unwrap_or(self.requires_hybrid(port)),
        };
        outputs.store(Kind::Port.key(name.as_bytes()), open.to_record());
        let opened = open.describe(port);
        self.open.insert(port, open);
        Ok(opened)
    }

    pub(crate) fn close(&mut self, outputs: &mut Outputs, name: &str) -> Result<(), RequestError> {
        let port = Port::named(name)?;
        if self.name(port) != Some(name) {
            return Err(RequestError::coded(
                Code::NotFound,
                format!("no port `{name}` is open"),
            ));
        }
        outputs.unstore(Kind::Port.key(name.as_bytes()));
        self.open.remove(&port);
        Ok(())
    }

    pub(crate) fn list(&self) -> Vec<reply::OpenedPort> {
        let ports = self.open.iter();
        ports.map(|(port, open)| open.describe(*port)).collect()
    }

    pub(crate) fn restore_port(&mut self, record: &[u8]) -> Result<(), BadRecord> {
        let open = OpenPort::from_record(record).ok_or(BadRecord)?;
        let port = Port::named(&open.name).map_err(|_| BadRecord)?;
        self.open.insert(port, open);
        Ok(())
    }

    pub(crate) fn is_blocked(&self, peer: &PublicKey) -> bool {
        self.blocked.contains(peer)
    }

    /// The `retired` keys take none of the room for the user's blocks.
    pub(crate) fn block(
        &mut self,
        outputs: &mut Outputs,
        peer: PublicKey,
        retired: usize,
    ) -> Result<(), RequestError> {
        if self.blocked.len() >= MAX_BLOCKED + retired {
            return Err(RequestError::coded(
                Code::Limit,
                format!(
                    "{MAX_BLOCKED} addresses are blocked; unblock some, or admit only contacts"
                ),
            ));
        }
        outputs.store(Kind::Blocked.key(peer.as_bytes()), peer.as_bytes().to_vec());
        self.blocked.insert(peer);
        Ok(())
    }

    /// For a block that has its record already.
    pub(crate) fn note_blocked(&mut self, peer: PublicKey) {
        self.blocked.insert(peer);
    }

    /// Whether a key is blocked, or on the list of a port.
    pub(crate) fn names(&self, key: &PublicKey) -> bool {
        let mut ports = self.open.values();
        self.is_blocked(key) || ports.any(|port| port.access.listed.contains(key))
    }

    pub(crate) fn unblock(&mut self, outputs: &mut Outputs, peer: PublicKey) {
        if self.blocked.remove(&peer) {
            outputs.unstore(Kind::Blocked.key(peer.as_bytes()));
        }
    }

    pub(crate) fn list_blocked(&self) -> Vec<Address> {
        self.blocked.iter().copied().map(Into::into).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Output;
    use crate::testing::key;

    #[test]
    fn a_port_comes_back_from_its_record_with_its_list() {
        let mut outputs = Outputs::new(crate::testing::key(1).handle(), true, true);
        let request = request::OpenPort::new("chat".into()).allow(vec![key(2).into()]);
        let opened = Ports::default().open(&mut outputs, &request).unwrap();
        let Some(Output::Store { bytes, .. }) = outputs.pop(tom_core::time::Instant::ZERO) else {
            panic!("nothing was stored");
        };

        let mut restored = Ports::default();
        assert_eq!(restored.restore_port(&bytes[..2]), Err(BadRecord));
        assert_eq!(restored.restore_port(&bytes), Ok(()));
        assert_eq!(restored.list()[0].allow, opened.allow);
        assert_eq!(restored.name(Port::named("chat").unwrap()), Some("chat"));
    }
}
