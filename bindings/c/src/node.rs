//! The node behind the opaque pointer.

use std::ffi::CString;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Mutex, TryLockError};

use tom_core::api::RecordKey;
use tom_core::config::Name;
use tom_core::entropy::Seed;
use tom_core::time::Instant;
use tom_embed::tom_engine::StoreKey;
use tom_embed::{Engine, Identity, Options};

use crate::addresses::{Addresses, Text};
use crate::errors::*;
use crate::numbers::*;
use crate::output::Described;

const COMMON_FLAGS: u32 = TOM_DURABLE | TOM_LEAF | TOM_SMALL | TOM_DUAL_STACK;

type Secret<'a> = Option<&'a [u8; TOM_SECRET_SIZE]>;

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
    pub(crate) dual_stack: bool,
    /// It comes from `tom_open`.
    pub(crate) is_member: bool,
    pub(crate) has_called: bool,
    /// The output that has not fitted into the caller's buffer.
    pub(crate) waiting: Option<Described>,
    /// Why a carrier was last refused.
    pub(crate) carrier_problem: CString,
}

/// Turns a panic into an error.
pub(crate) fn guarded<T>(call: impl FnOnce() -> Result<T>) -> Result<T> {
    catch_unwind(AssertUnwindSafe(call)).unwrap_or(Err(TOM_ERR_PANIC))
}

impl tom_node {
    pub(crate) fn new(
        now: Instant,
        flags: u32,
        secret: Secret<'_>,
        seed: Secret<'_>,
    ) -> Result<Self> {
        if flags & !(COMMON_FLAGS | TOM_OPEN | TOM_PUNCH) != 0 {
            return Err(TOM_ERR_RANGE);
        }
        let mut options = Options::default();
        options.open = flags & TOM_OPEN != 0;
        options.punch = flags & TOM_PUNCH != 0;
        Self::start(now, options, flags, secret, seed)
    }

    pub(crate) fn member(
        now: Instant,
        flags: u32,
        name: Option<&[u8]>,
        secret: Secret<'_>,
        seed: Secret<'_>,
    ) -> Result<Self> {
        if flags & !(COMMON_FLAGS | TOM_CLOSED | TOM_NO_PUNCH | TOM_FILES | TOM_HYBRID_ONLY) != 0 {
            return Err(TOM_ERR_RANGE);
        }
        let checked = |name| {
            str::from_utf8(name)
                .ok()
                .and_then(Name::new)
                .ok_or(TOM_ERR_RANGE)
        };
        let mut options = Options::member();
        options.open = flags & TOM_CLOSED == 0;
        options.punch = flags & TOM_NO_PUNCH == 0;
        options.files = flags & TOM_FILES != 0;
        if flags & TOM_HYBRID_ONLY != 0 {
            options.hybrid = Some(tom_core::api::Policy::Require);
        }
        options.name = name.map(checked).transpose()?;
        Self::start(now, options, flags, secret, seed)
    }

    fn start(
        now: Instant,
        mut options: Options,
        flags: u32,
        secret: Secret<'_>,
        seed: Secret<'_>,
    ) -> Result<Self> {
        options.durable = flags & TOM_DURABLE != 0;
        options.leaf = flags & TOM_LEAF != 0;
        options.small = flags & TOM_SMALL != 0;
        // Records are useless to another identity.
        if options.durable && secret.is_none() {
            return Err(TOM_ERR_NULL);
        }
        let secret = match secret {
            Some(bytes) => *bytes,
            None => tom_host::random().map_err(|_| TOM_ERR_ENTROPY)?,
        };
        let seed = match seed {
            Some(bytes) => Seed::new(*bytes),
            None => tom_host::seed().map_err(|_| TOM_ERR_ENTROPY)?,
        };
        let identity = Identity::from_seed(secret);
        let engine = Engine::new(identity, options, &seed, now).map_err(code)?;
        let mut addresses = Addresses::default();
        Ok(Self {
            address: addresses.text(engine.address()),
            state: Mutex::new(State {
                engine,
                addresses,
                dual_stack: flags & TOM_DUAL_STACK != 0,
                is_member: options.remember,
                has_called: false,
                waiting: None,
                carrier_problem: CString::default(),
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
    /// Beside the core's records, a node that is no member has only those that its requests write.
    pub(crate) fn store_key(&self, key: [u8; TOM_KEY_SIZE]) -> Result<StoreKey> {
        let is_known =
            self.is_member || RecordKey::from_bytes(key).is_some() || StoreKey(key).is_above();
        is_known.then_some(StoreKey(key)).ok_or(TOM_ERR_BAD_RECORD)
    }
}
