//! The engine and its inputs.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::net::SocketAddr;

use tom_core::Node;
use tom_core::api::{
    Check, DeliveryId, Input, LinkId, Outgoing, Record, RecordKey, RecordKind, Role, SocketId,
    Verdict,
};
use tom_core::entropy::{Drbg, Seed};
use tom_core::identity::PublicKey;
use tom_core::report::Score;
use tom_core::storage::Heap;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::punch::is_check;
use tom_core::wire::{Handle, MessageId, Reference};
use tom_host::{Identity, candidate_list};
use tom_smol::Endpoint;
use tom_smol::endpoint::Datagram;
use zeroize::Zeroizing;

use crate::backlog::Feedback;
use crate::{Error, MAX_OUTPUT, Options};

/// The wire counts seconds in 32 bits. A later time, in milliseconds, is a mistake of units.
const LATEST: u64 = u32::MAX as u64 * 1_000;
/// The most addresses that one node may have.
const ADDRESSES: usize = 8;

/// A node with its Noise links. Call [`poll`](Self::poll) until it returns `None` before you sleep.
///
/// `now` comes from a monotonic clock. An earlier one than the last counts as the last.
pub struct Engine {
    pub(crate) node: Node<Heap, Identity>,
    pub(crate) links: Endpoint<Identity>,
    /// The links that the node knows, and where it sees their peers.
    pub(crate) remotes: BTreeMap<LinkId, SocketAddr>,
    pub(crate) backlog: VecDeque<Feedback>,
    /// Received messages whose record is not yet durable: a subset of the node's inbox.
    pub(crate) unstored: BTreeMap<[u8; 16], Unstored>,
    /// The first kind of record that may still be restored.
    pub(crate) restoring: Option<RecordKind>,
    /// Whether loopback addresses of contacts may be dialled.
    pub(crate) loopback: bool,
    pub(crate) now: Instant,
    /// The buffer for the node's outputs.
    pub(crate) scratch: Zeroizing<Vec<u8>>,
    /// The bytes of the latest output.
    pub(crate) bytes: Zeroizing<Vec<u8>>,
}

#[derive(Default)]
pub(crate) struct Unstored {
    pub(crate) version: u32,
    confirmed: bool,
}

impl Engine {
    /// Builds an engine. `seed` must be fresh at every start.
    pub fn new(
        identity: Identity,
        options: Options,
        seed: &Seed,
        now: Instant,
    ) -> Result<Self, Error> {
        in_range(now.as_millis() <= LATEST)?;
        let mut drbg = Drbg::new(seed, "embed");
        let mut seed = || Seed::new(drbg.array());
        let heap = Heap::with_capacities(options.capacities());
        let node = Node::with_settings(heap, identity.clone(), options.settings(), seed(), now);
        Ok(Self {
            node: node.map_err(|_| Error::Range)?,
            links: Endpoint::new(identity, options.links(), &seed(), now),
            remotes: BTreeMap::new(),
            backlog: VecDeque::new(),
            unstored: BTreeMap::new(),
            restoring: options.durable.then_some(RecordKind::Session),
            loopback: false,
            now,
            scratch: vec![0; MAX_OUTPUT].into(),
            bytes: Vec::with_capacity(MAX_OUTPUT).into(),
        })
    }

    /// The node's address: what others send to.
    #[must_use]
    pub const fn address(&self) -> PublicKey {
        *self.node.public()
    }

    /// The work that the open network has lately given this node.
    pub fn role(&mut self) -> Role {
        self.node.role()
    }

    /// What this node has given and taken. All zero outside an open network.
    pub fn score(&mut self) -> Score {
        self.node.score()
    }

    /// When the next [`tick`](Self::tick) is due. Ask after polling.
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        if !self.backlog.is_empty() {
            return Some(self.now);
        }
        let node = self.node.next_deadline().map(|due| due.at);
        node.into_iter().chain(self.links.deadline()).min()
    }

    /// Sets wall time, in milliseconds since 1970. Call it first, and whenever that clock may have jumped.
    pub fn clock(&mut self, now: Instant, unix_ms: u64) -> Result<(), Error> {
        in_range(unix_ms <= LATEST)?;
        self.advance(now)?;
        self.input(Input::Clock {
            unix: UnixTime::from_secs(unix_ms / 1_000),
            error: Span::from_secs(1),
        })?;
        self.links.clock(self.now, unix_ms);
        Ok(())
    }

    /// Reads a record back. Records come sorted by key, after [`clock`](Self::clock) and before other inputs.
    pub fn restore(&mut self, now: Instant, record: Record<'_>) -> Result<(), Error> {
        self.advance(now)?;
        if self.restoring.is_none_or(|first| record.key.kind < first) {
            return Err(Error::Order);
        }
        self.input(Input::Restored(record))?;
        self.restoring = Some(record.key.kind);
        Ok(())
    }

    /// Sets up to eight addresses at which contacts may dial this node. With a loopback address among them,
    /// this node also dials the loopback addresses of its contacts.
    pub fn advertise(&mut self, now: Instant, addresses: &[SocketAddr]) -> Result<(), Error> {
        in_range(addresses.len() <= ADDRESSES)?;
        self.run(now)?;
        let addresses: Vec<_> = addresses.iter().copied().map(canonical).collect();
        self.node
            .candidates(self.now, &candidate_list(&addresses))?;
        self.loopback = addresses.iter().any(|own| own.ip().is_loopback());
        Ok(())
    }

    /// Stays linked with a peer at one to eight addresses. They are the caller's choice, and are not filtered.
    pub fn peer(
        &mut self,
        now: Instant,
        peer: &PublicKey,
        addresses: &[SocketAddr],
    ) -> Result<(), Error> {
        in_range((1..=ADDRESSES).contains(&addresses.len()))?;
        self.advance(now)?;
        let addresses: Vec<_> = addresses.iter().copied().map(canonical).collect();
        self.links.keep(self.now, peer, &addresses)?;
        self.restoring = None;
        Ok(())
    }

    /// Takes a UDP packet and decrypts it in place. Its contents never cause an error.
    pub fn packet(
        &mut self,
        now: Instant,
        from: SocketAddr,
        bytes: &mut [u8],
    ) -> Result<(), Error> {
        self.run(now)?;
        if !self.catch_up() {
            return Err(Error::Busy);
        }
        let remote = canonical(from);
        if is_check(bytes) {
            let socket = SocketId::LISTENER;
            let _may_be_lost = self.input(Input::Check(Check {
                socket,
                remote,
                bytes,
            }));
        } else if let Some(Datagram { link, bytes }) =
            self.links.receive(self.now, remote.into(), bytes)
        {
            if self
                .remotes
                .get(&link)
                .is_some_and(|known| *known != remote)
            {
                self.backlog.push_back(Feedback::Moved(link, remote));
            }
            // The link may have come up with this packet.
            if self.catch_up() && self.remotes.contains_key(&link) {
                self.node.datagram(self.now, link, bytes);
            }
        }
        Ok(())
    }

    /// Runs a bounded number of due timers. The rest stay due. Extra calls are harmless.
    pub fn tick(&mut self, now: Instant) -> Result<(), Error> {
        self.run(now)?;
        self.links.tick(self.now);
        self.catch_up();
        if self
            .node
            .next_deadline()
            .is_some_and(|due| due.at <= self.now)
        {
            self.node.tick(self.now);
        }
        Ok(())
    }

    /// Queues a message. On a durable node it is safe, and leaves, only once its record is stored.
    pub fn send(&mut self, now: Instant, message: Outgoing<'_>) -> Result<MessageId, Error> {
        self.advance(now)?;
        let id = self.node.send_message(self.now, message)?;
        self.restoring = None;
        Ok(id)
    }

    /// Confirms that the application has a message safely. A volatile node then acknowledges it. A durable
    /// node acknowledges it when its record is stored, and never earlier.
    pub fn done(&mut self, now: Instant, id: [u8; 16]) -> Result<(), Error> {
        self.advance(now)?;
        let delivery = delivery_id(id);
        match self.unstored.get_mut(&id) {
            Some(waiting) if waiting.confirmed => return Err(Error::UnknownId),
            Some(waiting) => waiting.confirmed = true,
            None => {
                let taken = Feedback::Taken(delivery);
                if self.node.end_of(delivery).is_none() || self.backlog.contains(&taken) {
                    return Err(Error::UnknownId);
                }
                self.report(taken)?;
            }
        }
        Ok(())
    }

    /// Answers an [`Output::Store`](crate::Output::Store). After a failure the record is offered again.
    pub fn stored(
        &mut self,
        now: Instant,
        key: RecordKey,
        version: u32,
        ok: bool,
    ) -> Result<(), Error> {
        self.advance(now)?;
        if !self.node.settings().durable {
            return Err(Error::Order);
        }
        self.report(Feedback::Stored { key, version, ok })?;
        if ok
            && key.kind == RecordKind::Inbox
            && self
                .unstored
                .get(&key.id)
                .is_some_and(|it| it.version == version)
            && self.unstored.remove(&key.id).is_some_and(|it| it.confirmed)
        {
            self.backlog.push_back(Feedback::Taken(delivery_id(key.id)));
        }
        Ok(())
    }

    pub(crate) fn input(&mut self, input: Input<'_>) -> Result<(), Error> {
        match self.node.handle_input(self.now, input) {
            Verdict::Refused(refusal) => Err(refusal.into()),
            Verdict::Accepted(_) | Verdict::Dropped(_) => Ok(()),
        }
    }

    fn advance(&mut self, now: Instant) -> Result<(), Error> {
        in_range(now.as_millis() <= LATEST)?;
        self.now = self.now.max(now);
        Ok(())
    }

    /// Advances time for an input after which no record may be restored. Spec DRV-16.
    fn run(&mut self, now: Instant) -> Result<(), Error> {
        self.advance(now)?;
        self.restoring = None;
        Ok(())
    }
}

impl fmt::Debug for Engine {
    /// Leaves out the buffers, which hold secrets.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Engine")
            .field("address", &self.address())
            .finish_non_exhaustive()
    }
}

fn in_range(holds: bool) -> Result<(), Error> {
    holds.then_some(()).ok_or(Error::Range)
}

/// Converts an IPv4-mapped address to IPv4.
fn canonical(mut addr: SocketAddr) -> SocketAddr {
    addr.set_ip(addr.ip().to_canonical());
    addr
}

const fn delivery_id([a, b, c, d, e, f, g, h, reference @ ..]: [u8; 16]) -> DeliveryId {
    DeliveryId {
        sender: Handle([a, b, c, d, e, f, g, h]),
        reference: Reference(reference),
    }
}
