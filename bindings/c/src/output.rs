//! The engine's outputs, as C sees them.

use std::ffi::c_int;
use std::fmt;
use std::net::SocketAddr;

use socket2::SockAddr;
use tom_core::api::Event;
use tom_embed::Polled;
use tom_embed::tom_engine::{Output, api};
use zeroize::Zeroizing;

use crate::errors::*;
use crate::node::State;
use crate::numbers::*;
use crate::tom_output;

/// An output, and what goes into the caller's buffer.
pub(crate) struct Described {
    out: tom_output,
    bytes: Zeroizing<Vec<u8>>,
}

impl Described {
    fn new(kind: c_int, bytes: impl Into<Zeroizing<Vec<u8>>>) -> Self {
        let bytes = bytes.into();
        let out = tom_output {
            kind,
            len: bytes.len(),
            ..tom_output::default()
        };
        Self { out, bytes }
    }

    fn json(kind: c_int, text: String) -> Self {
        let mut described = Self::new(kind, text.into_bytes());
        described.bytes.push(0);
        described
    }
}

impl fmt::Debug for Described {
    /// Leaves out the bytes, which may be secret.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.out.fmt(f)
    }
}

/// `tom_output` has only an `int` for it, so the numbers begin again after `INT_MAX`.
pub(crate) fn request_number(id: api::RequestId) -> c_int {
    id.0 as c_int & c_int::MAX
}

impl State {
    /// Describes the next output in `out`, which must be zeroed, and returns its bytes: at most `size`.
    pub(crate) fn poll(&mut self, out: &mut tom_output, size: usize) -> Result<Zeroizing<Vec<u8>>> {
        while self.waiting.is_none()
            && let Some(polled) = self.engine.poll()
        {
            self.waiting = self.describe(polled);
        }
        // A short buffer fails at once, and not only when the first long message comes.
        let needed = self
            .waiting
            .as_ref()
            .map_or(0, |next| next.bytes.len())
            .max(TOM_LONG_BUFFER_SIZE);
        if size < needed {
            out.len = needed;
            return Err(TOM_ERR_SHORT_BUFFER);
        }
        let next = self
            .waiting
            .take()
            .unwrap_or_else(|| Described::new(0, Vec::new()));
        *out = next.out;
        Ok(next.bytes)
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the rest is for drivers with more than one socket"
    )]
    fn describe(&mut self, polled: Polled) -> Option<Described> {
        let output = match polled {
            Polled::Packet(to, bytes) => return Some(self.describe_packet(to, bytes)),
            Polled::Output(output) => output,
        };
        let mut next;
        match output {
            Output::Message(message) => {
                next = Described::new(TOM_OUT_MESSAGE, message.payload);
                next.out.id = message.id.id_bytes();
                next.out.peer = self.addresses.text(message.from);
                next.out.value = message.in_session.into();
                next.out.event = message.port.number().cast_signed();
            }
            Output::Event(event) => next = self.describe_event(&event),
            Output::Store {
                key,
                version,
                expires,
                bytes,
                ..
            } => {
                next = Described::new(TOM_OUT_STORE, bytes);
                next.out.record.key = key.0;
                next.out.record.version = version;
                next.out.record.expires = expires
                    .and_then(|at| at.as_secs().try_into().ok())
                    .unwrap_or(0);
            }
            Output::Forget(key) => {
                next = Described::new(TOM_OUT_FORGET, Vec::new());
                next.out.record.key = key.0;
            }
            Output::Reply { id, result, .. } => {
                next = Described::json(TOM_OUT_REPLY, api::to_json(&result));
                next.out.value = request_number(id);
            }
            Output::Broadcast {
                payload, neighbour, ..
            } => {
                next = Described::new(TOM_OUT_BROADCAST, payload);
                next.out.peer = self.addresses.text(neighbour);
            }
            _ => return None,
        }
        Some(next)
    }

    fn describe_packet(&self, mut to: SocketAddr, bytes: Vec<u8>) -> Described {
        if let (true, SocketAddr::V4(v4)) = (self.dual_stack, to) {
            to.set_ip(v4.ip().to_ipv6_mapped().into());
        }
        let to = SockAddr::from(to);
        let mut packet = Described::new(TOM_OUT_PACKET, bytes);
        packet.out.to_len = to.len() as _;
        packet.out.to = to.as_storage();
        packet
    }

    fn describe_event(&mut self, event: &api::Event) -> Described {
        let numbered = event
            .to_core()
            .and_then(|event| self.describe_numbered(event));
        numbered.unwrap_or_else(|| Described::json(TOM_OUT_NOTICE, event.to_json()))
    }

    /// `None` for an event without a `TOM_EVENT_` number.
    fn describe_numbered(&mut self, event: Event) -> Option<Described> {
        let mut described = Described::new(TOM_OUT_EVENT, Vec::new());
        let (out, addresses) = (&mut described.out, &mut self.addresses);
        out.event = event.code().into();
        match event {
            Event::Message { id, state } => (out.id, out.value) = (id.0, state.code().into()),
            Event::Kept { id, holders } => (out.id, out.value) = (id.0, holders.into()),
            Event::Session { peer }
            | Event::NoPrekey { peer }
            | Event::Neighbour { peer, .. }
            | Event::NeighbourGone { peer }
            | Event::Twin { by: peer } => out.peer = addresses.text(peer),
            Event::Incompatible { peer, version } => {
                (out.peer, out.value) = (addresses.text(peer), version.into());
            }
            Event::Role { role } => out.value = role.code().into(),
            Event::Bug(_) => {}
            Event::AnchorSet { .. } | Event::AnchorRead { .. } | _ => return None,
        }
        Some(described)
    }
}
