//! The engine: feeds the core, and turns its outputs into the driver's.

mod backlog;
mod config;
mod confirmed;
mod drain;
mod jumps;
mod kind;
mod output;
mod records;
mod send;
mod time;

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::{vec, vec::Vec};
use core::fmt;
use core::net::SocketAddr;
use core::panic::{RefUnwindSafe, UnwindSafe};

use tom_core::Node;
use tom_core::api::ports::Admission;
use tom_core::api::{self as core_api, Command, Input, Verdict};
use tom_core::entropy::{Drbg, Seed};
use tom_core::error::{Refusal, TableName};
use tom_core::identity::{Keys, PublicKey};
use tom_core::storage::Heap;
use tom_core::time::Instant;
use zeroize::Zeroizing;

use crate::address::{candidate_list, may_be_dialled};
use crate::api::Requests;
use crate::directory::Directory;
use crate::files::Transfers;
use crate::guard::{ContactList, guard_of};
use crate::invite::OwnPlaces;
use crate::join::Seeker;
use crate::links::{Dialer, Links, NoiseLinks, Rest, TcpSchedule};
use crate::order::{Arrivals, Numbering};
use crate::ports::{Live, Ports};
use crate::services::Services;
use crate::spool::MaybeSpool;
use crate::streams::Streams;
use crate::wire::web::signal::Signal;
pub use backlog::Backlog;
pub use config::{Config, TransportConfig};
use jumps::Jumps;
pub(crate) use kind::Kind;
pub use output::{Message, Output, Transmit};
use records::Records;
pub use records::StoreKey;
pub(crate) use records::delivery_id;
use time::WallClock;

/// With this many outputs waiting, whatever can be repeated is refused until the driver polls.
const MAX_WAITING_OUTPUTS: usize = 1_024;

/// Sees every input and output of the core, as a flight recorder does.
pub trait Recorder: Send + Sync + UnwindSafe + RefUnwindSafe {
    /// An input, before the core decrypts it in place.
    fn input(&mut self, now: Instant, input: &Input<'_>);
    /// The core's verdict on the last input.
    fn verdict(&mut self, verdict: Verdict);
    /// An output.
    fn output(&mut self, now: Instant, output: &core_api::Output<'_>);
}

/// Changes the datagrams between the core and its links, for a relay that misbehaves in a demonstration.
#[doc(hidden)]
pub trait Tamperer: Send + Sync + UnwindSafe + RefUnwindSafe {
    /// Edits a datagram for the node `me`, and returns an answer to its sender, which may be empty.
    fn incoming(
        &self,
        me: tom_core::identity::Handle,
        bytes: &mut alloc::vec::Vec<u8>,
    ) -> alloc::vec::Vec<u8>;
    /// Edits a datagram from the node.
    fn outgoing(&self, bytes: &mut [u8]);
}

/// A whole node without I/O. `K` holds its identity.
///
/// `now` comes from a monotonic clock. An earlier one than the last counts as the last.
pub struct Engine<K: Keys> {
    pub(crate) node: Node<Heap, K>,
    pub(crate) now: Instant,
    pub(crate) started: Instant,
    pub(crate) outputs: VecDeque<Output>,
    pub(crate) links: Links,
    pub(crate) noise: Option<NoiseLinks<K>>,
    pub(crate) dialer: Dialer,
    pub(crate) tcp: TcpSchedule,
    pub(crate) rest: Rest,
    pub(crate) seeker: Seeker,
    pub(crate) own_places: OwnPlaces,
    pub(crate) requests: Requests,
    pub(crate) records: Records,
    pub(crate) stores_decisions: bool,
    pub(crate) numbering: Numbering,
    pub(crate) arrivals: Arrivals,
    pub(crate) spool: MaybeSpool,
    pub(crate) has_ports: bool,
    pub(crate) ports: Ports,
    pub(crate) contacts: ContactList,
    pub(crate) live: Live,
    /// Messages for the engine's own ports. They stay in the core's inbox meanwhile, which bounds them.
    pub(crate) notices: VecDeque<Message>,
    /// The same for a tab that wants data channels.
    pub(crate) signals: Option<VecDeque<(PublicKey, Signal)>>,
    pub(crate) streams: Streams,
    pub(crate) services: Services,
    pub(crate) directory: Directory,
    pub(crate) transfers: Transfers,
    pub(crate) groups: crate::groups::Groups,
    pub(crate) topics: crate::topics::Topics,
    numbers_messages: bool,
    unchecked: Option<send::Unchecked>,
    /// What contacts are told, once the driver has said it.
    candidates: Option<Vec<SocketAddr>>,
    loopback_when_local: bool,
    /// Datagrams are dropped, and so are sent again.
    pub(crate) paused: bool,
    pub(crate) twin: Option<PublicKey>,
    wall: WallClock,
    jumps: Jumps,
    /// When the engine's own timers are next looked at. The core and the Noise links have theirs.
    upkeep_at: Option<Instant>,
    recorder: Option<Box<dyn Recorder>>,
    pub(crate) tamperer: Option<Box<dyn Tamperer>>,
    /// Holds any output of the core.
    scratch: Zeroizing<Vec<u8>>,
}

impl<K: Keys> Engine<K> {
    /// Makes a whole node of a new core. `keys` are the core's, and `seed` must be fresh at every start. Call
    /// [`clock`](Self::clock) next.
    pub fn new(node: Node<Heap, K>, keys: K, config: Config, seed: &Seed, now: Instant) -> Self {
        let (own, settings) = (*node.public(), node.settings());
        let open = settings.open.is_some();
        let capacity = |table| {
            node.table_usage()
                .find(|usage| usage.table == table)
                .map_or(0, |usage| usage.capacity)
        };
        let [inbox, outbox, blocks] =
            [TableName::Inbox, TableName::Outbox, TableName::Blocks].map(capacity);
        let room_for_posts = (outbox.min(1_024) as usize) << 15;
        Self {
            now,
            started: now,
            outputs: VecDeque::new(),
            links: Links::default(),
            noise: config
                .noise
                .map(|links| NoiseLinks::new(keys, links, config.fragments, seed, now)),
            dialer: Dialer::new(&config),
            tcp: TcpSchedule::new(config.transport.unwrap_or_default().tcp),
            rest: Rest::new(
                config
                    .transport
                    .and_then(|transport| transport.rest_interval),
            ),
            requests: Requests::default(),
            records: Records::new(settings.durable, &config),
            stores_decisions: config.stores_decisions,
            numbering: Numbering::new(Drbg::new(seed, "ids")),
            arrivals: Arrivals::new(!settings.durable),
            spool: MaybeSpool::new(config.spool.filter(|_| settings.durable)),
            has_ports: config.ports,
            ports: Ports::new(inbox, outbox, blocks),
            contacts: ContactList::new(&config),
            live: Live::new(outbox, blocks),
            notices: VecDeque::new(),
            signals: None,
            streams: Streams::new(Drbg::new(seed, "streams"), now),
            services: Services::new(own, settings.skew).remembering_grants(config.stores_decisions),
            directory: Directory::new(Drbg::new(seed, "directory")),
            transfers: Transfers::new(own, Drbg::new(seed, "files"), config.files),
            groups: crate::groups::Groups::new(Drbg::new(seed, "groups"), room_for_posts),
            topics: crate::topics::Topics::new(Drbg::new(seed, "topics"), room_for_posts / 4),
            numbers_messages: config.numbers_messages,
            unchecked: None,
            own_places: OwnPlaces::new(config.join.hosts.clone()),
            seeker: Seeker::new(own, open, config.join, Drbg::new(seed, "join"), now),
            candidates: None,
            loopback_when_local: config.loopback_when_local && open,
            paused: false,
            twin: None,
            wall: WallClock::default(),
            jumps: Jumps::default(),
            upkeep_at: Some(now),
            recorder: None,
            tamperer: None,
            scratch: vec![0; node.max_output()].into(),
            node,
        }
    }

    /// The node's address: what others send to.
    #[must_use]
    pub const fn address(&self) -> PublicKey {
        *self.node.public()
    }

    /// The core, for its reports. Inputs go through the engine.
    pub const fn core(&mut self) -> &mut Node<Heap, K> {
        &mut self.node
    }

    /// When it was made.
    #[must_use]
    pub const fn started(&self) -> Instant {
        self.started
    }

    /// The neighbour that has reported a second node with this identity.
    #[must_use]
    pub const fn twin(&self) -> Option<PublicKey> {
        self.twin
    }

    /// Records the core's inputs and outputs from now on.
    pub fn record(&mut self, recorder: Box<dyn Recorder>) {
        self.recorder = Some(recorder);
    }

    #[doc(hidden)]
    pub fn tamper(&mut self, tamperer: Box<dyn Tamperer>) {
        self.tamperer = Some(tamperer);
    }

    /// Drops incoming datagrams while `paused`, for example because the disk is behind. Their senders repeat them.
    pub const fn pause(&mut self, paused: bool) {
        self.paused = paused;
    }

    /// Sets the addresses at which contacts may dial this node. They are told the first eight.
    pub fn advertise(&mut self, now: Instant, addrs: &[SocketAddr]) {
        self.start(now);
        if self.candidates.as_deref() != Some(addrs) {
            self.candidates = Some(addrs.to_vec());
            let list = candidate_list(addrs);
            self.feed_or_drain(|| Input::Command(Command::Candidates(&list)));
        }
    }

    /// The addresses that it advertises.
    #[must_use]
    pub fn candidates(&self) -> &[SocketAddr] {
        self.candidates.as_deref().unwrap_or_default()
    }

    /// Runs a bounded number of due timers. The rest stay due. Extra calls are harmless.
    pub fn tick(&mut self, now: Instant) {
        self.start(now);
        if self.check_room().is_err() {
            return;
        }
        self.tick_noise();
        for notice in self.arrivals.tick(self.now) {
            let _reported_again = self.command(notice);
        }
        self.sweep_spool();
        self.report_unkept();
        self.live.is_due |= self.above_deadline().is_some_and(|due| due <= self.now);
        if self.upkeep_at.is_some_and(|at| at <= self.now) {
            self.upkeep();
        }
        if self
            .node
            .next_deadline()
            .is_some_and(|due| due.at <= self.now)
        {
            self.feed(Input::Tick);
        }
    }

    /// When the next [`tick`](Self::tick) is due. It may have passed. Ask after polling.
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        let core = self.node.next_deadline().map(|due| due.at);
        let noise = self.noise.as_ref().and_then(NoiseLinks::deadline);
        let unchecked = self.unchecked.map(send::Unchecked::deadline);
        [
            core,
            noise,
            self.upkeep_at,
            self.arrivals.deadline(),
            self.spool.deadline(),
            unchecked,
            self.above_deadline().filter(|_| !self.live.is_due),
        ]
        .into_iter()
        .flatten()
        .min()
    }

    fn upkeep(&mut self) {
        self.expire_early_links();
        self.redial_cut_off();
        self.close_spare_links();
        self.pace_links();
        self.continue_requests();
        self.continue_dials();
        self.seek_links();
        self.continue_tcp_fallback();
        let deadlines = [
            self.links.deadline(),
            self.rest.deadline(),
            self.requests.deadline(),
            self.dialer.deadline(),
            self.tcp.deadline(),
            self.seeker.deadline(),
        ];
        self.upkeep_at = deadlines.into_iter().flatten().min();
    }

    /// Makes the next tick look at all of the engine's own timers, because one may have moved.
    pub(crate) const fn wake(&mut self) {
        self.upkeep_at = Some(self.now);
    }

    /// Notes the time, for the calls that take none. It runs no timer.
    pub fn advance(&mut self, now: Instant) {
        self.now = self.now.max(now);
    }

    pub(crate) fn check_room(&self) -> Result<(), Refusal> {
        if self.outputs.len() < MAX_WAITING_OUTPUTS {
            Ok(())
        } else {
            Err(Refusal::Backpressure)
        }
    }

    pub(crate) fn may_dial(&self, addr: SocketAddr) -> bool {
        let advertises_loopback = self.candidates().iter().any(|own| own.ip().is_loopback());
        // A node that tells nobody its addresses still has to find others on this machine.
        let is_local = self.loopback_when_local && self.links.all_on_loopback();
        may_be_dialled(addr, advertises_loopback || is_local)
    }

    /// Feeds an input that may be lost.
    pub(crate) fn feed(&mut self, input: Input<'_>) -> Verdict {
        let guard = guard_of!(self);
        let admission = self.has_ports.then_some::<&dyn Admission>(&guard);
        let Some(recorder) = &mut self.recorder else {
            return self.node.handle_input_with(self.now, input, admission);
        };
        recorder.input(self.now, &input);
        let verdict = self.node.handle_input_with(self.now, input, admission);
        recorder.verdict(verdict);
        verdict
    }

    /// Feeds an input that must not be lost. If the core's outputs are in the way, they move to the engine's queue.
    /// Spec DRV-22.
    pub(crate) fn feed_or_drain<'a>(&mut self, input: impl Fn() -> Input<'a>) -> Verdict {
        let verdict = self.feed(input());
        if verdict != Verdict::Refused(Refusal::Backpressure) {
            return verdict;
        }
        self.drain_core();
        self.feed(input())
    }

    pub(crate) fn command(&mut self, command: Command<'_>) -> Result<(), Refusal> {
        accepted(self.feed_or_drain(|| Input::Command(command)))
    }
}

const fn accepted(verdict: Verdict) -> Result<(), Refusal> {
    match verdict {
        Verdict::Refused(refusal) => Err(refusal),
        Verdict::Accepted(_) | Verdict::Dropped(_) => Ok(()),
    }
}

impl<K: Keys> fmt::Debug for Engine<K> {
    /// Leaves out the tables and buffers, which hold secrets.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Engine")
            .field("address", &self.address())
            .finish_non_exhaustive()
    }
}
