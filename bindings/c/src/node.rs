//! The node behind the opaque pointer.

use std::ffi::CString;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Mutex, TryLockError};

use tom_core::config::Name;
use tom_core::entropy::Seed;
use tom_core::time::Instant;
use tom_embed::{Engine, Identity, Options};

use crate::addresses::{Addresses, Text};
use crate::errors::*;
use crate::numbers::*;
use crate::output::Described;

const FLAGS: u32 = TOM_DURABLE
    | TOM_OPEN
    | TOM_LEAF
    | TOM_PUNCH
    | TOM_SMALL
    | TOM_DUAL_STACK
    | TOM_CLOSED
    | TOM_NO_PUNCH
    | TOM_FILES
    | TOM_HYBRID_ONLY;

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
    /// The output that has not fitted into the caller's buffer.
    pub(crate) waiting: Option<Described>,
    /// Why a carrier was last refused.
    pub(crate) carrier_problem: CString,
}

/// Turns a panic into an error.
pub(crate) fn guarded<T>(call: impl FnOnce() -> Result<T>) -> Result<T> {
    catch_unwind(AssertUnwindSafe(call)).unwrap_or(Err(TOM_ERR_PANIC))
}

fn options_of(flags: u32, name: Option<&[u8]>) -> Result<Options> {
    let has = |wanted| flags & wanted == wanted;
    let is_contradictory = has(TOM_OPEN | TOM_CLOSED) || has(TOM_PUNCH | TOM_NO_PUNCH);
    if flags & !FLAGS != 0 || is_contradictory {
        return Err(TOM_ERR_RANGE);
    }
    let checked = |name| {
        str::from_utf8(name)
            .ok()
            .and_then(Name::new)
            .ok_or(TOM_ERR_RANGE)
    };
    let mut options = Options::default();
    options.durable = has(TOM_DURABLE);
    options.closed = has(TOM_CLOSED);
    options.leaf = has(TOM_LEAF);
    options.no_punch = has(TOM_NO_PUNCH);
    options.small = has(TOM_SMALL);
    options.files = has(TOM_FILES);
    options.hybrid_only = has(TOM_HYBRID_ONLY);
    options.name = name.map(checked).transpose()?;
    Ok(options)
}

impl tom_node {
    pub(crate) fn new(
        now: Instant,
        flags: u32,
        name: Option<&[u8]>,
        secret: Secret<'_>,
        seed: Secret<'_>,
    ) -> Result<Self> {
        let options = options_of(flags, name)?;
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
