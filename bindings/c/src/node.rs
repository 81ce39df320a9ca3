//! The node behind the opaque pointer.

use std::net::SocketAddr;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Mutex, TryLockError};

use socket2::SockAddr;
use tom_core::api::Event;
use tom_core::entropy::Seed;
use tom_core::time::Instant;
use tom_embed::{Engine, Identity, Options, Output};

use crate::addresses::{Addresses, Text};
use crate::errors::*;
use crate::numbers::*;
use crate::tom_output;

/// A node.
#[derive(Debug)]
pub struct tom_node {
    pub(crate) address: Text,
    /// Never waited for. It detects a second thread, and remembers a panic.
    state: Mutex<State>,
}

#[derive(Debug)]
pub(crate) struct State {
    pub(crate) engine: Engine,
    pub(crate) addresses: Addresses,
    dual_stack: bool,
}

/// Turns a panic into an error.
pub(crate) fn guarded<T>(call: impl FnOnce() -> Result<T>) -> Result<T> {
    catch_unwind(AssertUnwindSafe(call)).unwrap_or(Err(TOM_ERR_PANIC))
}

impl tom_node {
    pub(crate) fn new(
        now: Instant,
        flags: u32,
        secret: Option<&[u8; 32]>,
        seed: Option<&[u8; 32]>,
    ) -> Result<Self> {
        if flags & !(TOM_DURABLE | TOM_OPEN | TOM_LEAF | TOM_PUNCH | TOM_SMALL | TOM_DUAL_STACK)
            != 0
        {
            return Err(TOM_ERR_RANGE);
        }
        let mut options = Options::default();
        options.durable = flags & TOM_DURABLE != 0;
        options.open = flags & TOM_OPEN != 0;
        options.leaf = flags & TOM_LEAF != 0;
        options.punch = flags & TOM_PUNCH != 0;
        options.small = flags & TOM_SMALL != 0;
        // Records are useless to another identity.
        if options.durable && secret.is_none() {
            return Err(TOM_ERR_NULL);
        }
        let or_random = |given: Option<&[u8; 32]>| match given {
            Some(bytes) => Ok(*bytes),
            None => tom_host::random().map_err(|_| TOM_ERR_ENTROPY),
        };
        let identity = Identity::from_seed(or_random(secret)?);
        let seed = Seed::new(or_random(seed)?);
        let engine = Engine::new(identity, options, &seed, now).map_err(code)?;
        let mut addresses = Addresses::default();
        Ok(Self {
            address: addresses.text(engine.address()),
            state: Mutex::new(State {
                engine,
                addresses,
                dual_stack: flags & TOM_DUAL_STACK != 0,
            }),
        })
    }

    pub(crate) fn enter<T>(&self, call: impl FnOnce(&mut State) -> Result<T>) -> Result<T> {
        guarded(|| match self.state.try_lock() {
            Ok(mut state) => call(&mut state),
            Err(TryLockError::WouldBlock) => Err(TOM_ERR_IN_USE),
            Err(TryLockError::Poisoned(_)) => Err(TOM_ERR_PANIC),
        })
    }
}

impl State {
    /// Describes the next output in `out`, which must be zeroed, and returns its bytes.
    pub(crate) fn poll(&mut self, out: &mut tom_output) -> &[u8] {
        let Some((output, bytes)) = self.engine.poll() else {
            return &[];
        };
        out.len = bytes.len();
        match output {
            Output::Packet { mut to } => {
                if let (true, SocketAddr::V4(v4)) = (self.dual_stack, to) {
                    to.set_ip(v4.ip().to_ipv6_mapped().into());
                }
                let to = SockAddr::from(to);
                out.kind = TOM_OUT_PACKET;
                out.to_len = to.len() as _;
                out.to = to.as_storage();
            }
            Output::Message {
                id,
                from,
                in_session,
            } => {
                out.kind = TOM_OUT_MESSAGE;
                out.id = id;
                out.peer = self.addresses.text(from);
                out.value = in_session.into();
            }
            Output::Event(event) => describe_event(event, &mut self.addresses, out),
            Output::Store {
                key,
                version,
                expires,
            } => {
                out.kind = TOM_OUT_STORE;
                out.record.key = key.to_bytes();
                out.record.version = version;
                out.record.expires = expires
                    .and_then(|at| at.as_secs().try_into().ok())
                    .unwrap_or(0);
            }
            Output::Forget { key } => {
                out.kind = TOM_OUT_FORGET;
                out.record.key = key.to_bytes();
            }
        }
        bytes
    }
}

fn describe_event(event: Event, addresses: &mut Addresses, out: &mut tom_output) {
    out.kind = TOM_OUT_EVENT;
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
            (out.peer, out.value) = (addresses.text(peer), version.into())
        }
        Event::Role { role } => out.value = role.code().into(),
        Event::Bug(_) | Event::AnchorSet { .. } | Event::AnchorRead { .. } | _ => {}
    }
}
