//! The engine's inputs, checked.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::net::SocketAddr;

use tom_core::api::{DeliveryId, Outgoing, Protection, Role, SocketId};
use tom_core::entropy::Seed;
use tom_core::identity::PublicKey;
use tom_core::report::Score;
use tom_core::time::{Instant, Span};
use tom_core::wire::MAX_CANDIDATES;
use tom_engine::StoreKey;
use tom_engine::api::RequestId;
use tom_host::Identity;

use crate::{Error, Options};

/// The wire counts seconds in 32 bits. A later time, in milliseconds, is a mistake of units.
const LATEST: u64 = u32::MAX as u64 * 1_000;

/// A node with its Noise links. Call [`poll`](Self::poll) until it returns `None` before you sleep.
///
/// `now` comes from a monotonic clock. If it goes backwards, the engine keeps the latest value.
pub struct Engine {
    pub(crate) inner: tom_engine::Engine<Identity>,
    pub(crate) durable: bool,
    /// At most one for each transfer.
    pub(crate) file_jobs: VecDeque<tom_engine::FileJob>,
    /// The longest packet of each attached carrier, or 0 for a byte stream. The engine bounds their number.
    pub(crate) carriers: BTreeMap<u32, usize>,
    /// The latest output for a carrier.
    pub(crate) carried: Vec<u8>,
}

impl Engine {
    /// Builds an engine. `seed` must be fresh at every start.
    pub fn new(
        identity: Identity,
        options: Options,
        seed: &Seed,
        now: Instant,
    ) -> Result<Self, Error> {
        let built = options.setup().build(identity, seed, checked(now)?);
        Ok(Self {
            inner: built.map_err(|_| Error::Range)?,
            durable: options.durable,
            file_jobs: VecDeque::new(),
            carriers: BTreeMap::new(),
            carried: Vec::new(),
        })
    }

    /// The node's address: what others send to.
    #[must_use]
    pub const fn address(&self) -> PublicKey {
        self.inner.address()
    }

    /// The role that the open network has recently given this node.
    pub fn role(&mut self) -> Role {
        self.inner.core().role()
    }

    /// How much this node has forwarded or held for others, and they for it. All zero outside an open network.
    pub fn score(&mut self) -> Score {
        self.inner.core().score()
    }

    /// When the next [`tick`](Self::tick) is due. Call this after polling.
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        if self.file_jobs.is_empty() {
            self.inner.deadline()
        } else {
            Some(self.inner.started())
        }
    }

    /// Sets wall time, in milliseconds since 1970. Call it first, and whenever that clock may have jumped.
    pub fn clock(&mut self, now: Instant, unix_ms: u64) -> Result<(), Error> {
        in_range(unix_ms <= LATEST)?;
        self.inner.clock(checked(now)?, unix_ms);
        Ok(())
    }

    /// Restores a stored record. Restore records in key order, after [`clock`](Self::clock) and before other inputs.
    pub fn restore(
        &mut self,
        now: Instant,
        key: StoreKey,
        version: u32,
        bytes: &[u8],
    ) -> Result<(), Error> {
        checked(now)?;
        Ok(self.inner.restore(now, key, version, bytes, Span::ZERO)?)
    }

    /// Sets up to eight addresses at which contacts may dial this node. With a loopback address among them,
    /// this node also dials the loopback addresses of its contacts.
    pub fn advertise(&mut self, now: Instant, addresses: &[SocketAddr]) -> Result<(), Error> {
        in_range(addresses.len() <= MAX_CANDIDATES)?;
        let addresses: Vec<_> = addresses.iter().copied().map(canonical).collect();
        self.inner.advertise(checked(now)?, &addresses);
        Ok(())
    }

    /// Stays linked with a peer at one to eight addresses. They are the caller's choice, and are not filtered.
    pub fn peer(
        &mut self,
        now: Instant,
        peer: &PublicKey,
        addresses: &[SocketAddr],
    ) -> Result<(), Error> {
        in_range((1..=MAX_CANDIDATES).contains(&addresses.len()))?;
        let addresses: Vec<_> = addresses.iter().copied().map(canonical).collect();
        Ok(self.inner.keep(checked(now)?, *peer, &addresses)?)
    }

    /// Takes a UDP packet and decrypts it in place. Its contents never cause an error.
    pub fn packet(
        &mut self,
        now: Instant,
        from: SocketAddr,
        bytes: &mut [u8],
    ) -> Result<(), Error> {
        Ok(self.inner.packet(
            checked(now)?,
            SocketId::LISTENER,
            canonical(from).into(),
            bytes,
        )?)
    }

    /// Runs a bounded number of due timers. The rest stay due. Extra calls are harmless.
    pub fn tick(&mut self, now: Instant) -> Result<(), Error> {
        self.inner.tick(checked(now)?);
        if let Some(job) = self.file_jobs.pop_front() {
            self.inner
                .file_job_done(now, job.ticket, tom_host::take_file_steps(job.steps));
        }
        Ok(())
    }

    /// Tells the linked nodes that this one stops. Poll before and after it, and then drop the engine.
    pub fn announce_stop(&mut self, now: Instant) -> Result<(), Error> {
        self.inner.announce_stop(checked(now)?);
        Ok(())
    }

    /// Queues a message, and returns its id. On a durable node, it is neither safe nor sent until its record is stored.
    pub fn send(&mut self, now: Instant, message: Outgoing<'_>) -> Result<[u8; 16], Error> {
        Ok(self.inner.send(checked(now)?, message)?.0)
    }

    /// Starts a [request](tom_engine::api::request) that is given as JSON. Its reply comes from
    /// [`poll`](Self::poll).
    pub fn call(&mut self, now: Instant, json: &[u8]) -> Result<RequestId, Error> {
        Ok(self.inner.request_json(checked(now)?, json)?)
    }

    /// Confirms that the application has safely received a message. A volatile node then acknowledges it. A durable
    /// node acknowledges it when its record is stored, and never earlier.
    pub fn done(&mut self, now: Instant, id: [u8; 16]) -> Result<(), Error> {
        let id = DeliveryId::from_id_bytes(id);
        Ok(self.inner.confirm(checked(now)?, id)?)
    }

    /// How a received message was encrypted. `None` once it is [`done`](Self::done), and for an unknown id.
    pub fn protection(&mut self, id: [u8; 16]) -> Option<Protection> {
        let id = DeliveryId::from_id_bytes(id);
        self.inner.core().protection_of(id)
    }

    /// Answers an [`Output::Store`](tom_engine::Output::Store). After a failure the record is offered again.
    pub fn stored(
        &mut self,
        now: Instant,
        key: StoreKey,
        version: u32,
        ok: bool,
    ) -> Result<(), Error> {
        checked(now)?;
        if !self.durable {
            return Err(Error::Order);
        }
        Ok(self.inner.stored(now, key, version, ok)?)
    }
}

impl fmt::Debug for Engine {
    /// Leaves out the buffers, which may hold secrets.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.fmt(f)
    }
}

fn in_range(holds: bool) -> Result<(), Error> {
    holds.then_some(()).ok_or(Error::Range)
}

pub(crate) fn checked(now: Instant) -> Result<Instant, Error> {
    in_range(now.as_millis() <= LATEST).map(|()| now)
}

/// Converts an IPv4-mapped address to IPv4.
fn canonical(mut addr: SocketAddr) -> SocketAddr {
    addr.set_ip(addr.ip().to_canonical());
    addr
}
