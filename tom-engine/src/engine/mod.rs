//! The engine's public face. It joins a [messenger](crate::messenger), which moves messages, and the
//! [rooms](crate::rooms), which build on those, and holds no protocol logic of its own.

mod board;
mod carriers;
mod config;
mod declines;
mod links;
mod messages;
mod outcomes;
mod peers;
mod requests;
mod setup;
mod status;
mod store;

use alloc::boxed::Box;
use alloc::vec::Vec;
use core::fmt;

use tom_core::Node;
use tom_core::api::{Command, Input, LinkId};
use tom_core::entropy::Seed;
use tom_core::error::TableName;
use tom_core::identity::{Keys, PublicKey};
use tom_core::storage::Heap;
use tom_core::time::{Instant, Span, UnixTime};

use crate::messenger::Messenger;
use crate::rooms::{CoreFacts, Rooms};
use crate::{HAS_STREAMS, Output, Recorder, Tamperer};
pub use config::{Config, TransportConfig};
pub use messages::{Acceptance, Manner};
pub use outcomes::Outcomes;
pub use setup::Setup;

/// A whole node without I/O. `K` holds its identity.
///
/// `now` comes from a monotonic clock. If it goes backwards, the engine keeps the latest value.
pub struct Engine<K: Keys> {
    pub(crate) messenger: Messenger<K>,
    pub(crate) rooms: Rooms,
    /// The id of the last request.
    last_request: u64,
    #[cfg(feature = "driver-check")]
    pub(crate) watch: Option<crate::driver_check::Watch>,
}

impl<K: Keys> Engine<K> {
    /// Builds an engine around a new core. `keys` must be the core's keys, and `seed` must be fresh at every start.
    /// Call [`clock`](Self::clock) next. [`Setup::start`] does all of this.
    pub fn new(node: Node<Heap, K>, keys: K, config: Config, seed: &Seed, now: Instant) -> Self {
        let messenger = Messenger::new(node, keys, &config, seed, now);
        let core = CoreFacts {
            own: messenger.base.address(),
            skew: messenger.base.node.settings().skew,
            outbox: messenger.base.capacity(TableName::Outbox),
        };
        Self {
            rooms: Rooms::new(core, &config, seed, now),
            #[cfg(feature = "driver-check")]
            watch: crate::driver_check::Watch::attach(messenger.base.address(), &config, seed),
            messenger,
            last_request: 0,
        }
    }

    /// The next thing to do. Call it until it returns `None`, and then send the [packets](Self::packets).
    pub fn poll(&mut self) -> Option<Output> {
        watched!(self.watch => probe(&mut self.messenger));
        let output = self.next_output();
        watched!(self.watch => polled(output.as_ref()));
        output
    }

    fn next_output(&mut self) -> Option<Output> {
        loop {
            if self.messenger.base.outputs.has_any() {
                return self.messenger.base.outputs.pop(self.messenger.base.now);
            }
            // The rooms wait until the messenger is done, so that one round sees all that has happened. The barrier comes
            // last, since it has to follow every record.
            let has_worked = self.messenger.step()
                || (!self.messenger.network.carriers.is_unused() && self.take_from_carriers())
                || self.run_rooms()
                || self
                    .messenger
                    .base
                    .outputs
                    .write_barrier(self.messenger.base.now);
            if !has_worked {
                return None;
            }
        }
    }

    /// Returns false if no round was due.
    fn run_rooms(&mut self) -> bool {
        let messenger = &mut self.messenger;
        if !HAS_STREAMS || !messenger.news.is_due || messenger.records.is_restoring() {
            return false;
        }
        messenger.news.is_due = false;
        messenger.news.due_at = None;
        self.rooms.run_round(messenger);
        true
    }

    /// Runs a bounded number of due timers. The rest stay due. Extra calls are harmless.
    pub fn tick(&mut self, now: Instant) {
        self.start(now);
        watched!(self.watch => ticked(now));
        if self.messenger.base.outputs.check_room().is_err() {
            return;
        }
        if self
            .rooms_deadline()
            .is_some_and(|due| due <= self.messenger.base.now)
        {
            self.messenger.news.is_due = true;
        }
        self.messenger.send_pause_notices(&self.rooms.ports);
        self.messenger.tick(&self.rooms.ports, &self.rooms.groups);
    }

    /// When the next [`tick`](Self::tick) is due. The deadline may be in the past. Call this after polling.
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        let deadlines = [
            self.messenger.deadline(),
            self.rooms_deadline(),
            #[cfg(feature = "driver-check")]
            self.watch.as_ref().and_then(|watch| watch.alarm()),
        ];
        deadlines.into_iter().flatten().min()
    }

    /// There is none while a round is due anyway.
    fn rooms_deadline(&self) -> Option<Instant> {
        if !HAS_STREAMS || self.messenger.news.is_due {
            return None;
        }
        let deadlines = [
            self.messenger.news.due_at,
            self.messenger.live.deadline(),
            self.rooms.deadline(),
        ];
        deadlines.into_iter().flatten().min()
    }

    /// Updates the time for the methods that have no `now` argument. It runs no timers.
    pub fn advance(&mut self, now: Instant) {
        self.messenger.advance(now);
    }

    /// Advances time for an input after which no record may be restored. Spec DRV-16.
    fn start(&mut self, now: Instant) {
        watched!(self.watch => begun());
        let Self {
            messenger, rooms, ..
        } = self;
        messenger.advance(now);
        messenger.end_restoring();
        if !messenger.contacts.is_complete() {
            let engine_writes_to = |peer: &PublicKey| HAS_STREAMS && rooms.has_heard_of(peer);
            messenger
                .contacts
                .complete(&engine_writes_to, &mut messenger.base.outputs);
        }
        while let Some(peer) = messenger.contacts.next_to_prepare() {
            if !rooms.ports.is_blocked(&peer) {
                messenger.command_if_hybrid(Command::Prepare(peer));
            }
        }
    }

    /// Sets wall time, in milliseconds since 1970. Call it first, about once a minute, and when it has
    /// [jumped](Self::clock_has_jumped). Spec DRV-26.
    pub fn clock(&mut self, now: Instant, unix_ms: u64) {
        let Self {
            messenger, rooms, ..
        } = self;
        messenger.advance(now);
        messenger.base.set_wall_clock(unix_ms);
        if let Some(noise) = &mut messenger.network.noise {
            noise.clock(messenger.base.now, unix_ms);
        }
        messenger.feed_or_drain(|| Input::Clock {
            unix: UnixTime::from_secs(unix_ms / 1_000),
            error: Span::from_secs(1),
        });
        messenger.records.follow_time(&mut messenger.base);
        messenger.store_ended();
        if HAS_STREAMS {
            messenger.base.note_jump();
            rooms.services.limit_doubt(messenger);
        }
    }

    /// Whether the wall clock was set since the last call of [`clock`](Self::clock).
    #[must_use]
    pub fn clock_has_jumped(&self, now: Instant, unix_ms: u64) -> bool {
        self.messenger.base.wall_clock_has_jumped(now, unix_ms)
    }

    /// The wall time that the node uses. It differs from the driver's clock if the neighbours contradict that clock.
    #[must_use]
    pub fn time(&self) -> UnixTime {
        self.messenger.base.time()
    }

    /// The node's address: what others send to.
    #[must_use]
    pub const fn address(&self) -> PublicKey {
        self.messenger.base.address()
    }

    /// The core, for its reports. Inputs go through the engine. Compare the ids of messages in them by their references.
    pub const fn core(&mut self) -> &mut Node<Heap, K> {
        &mut self.messenger.base.node
    }

    /// When the engine was created.
    #[must_use]
    pub const fn started(&self) -> Instant {
        self.messenger.base.started
    }

    /// The neighbour that has reported a second node with this identity.
    #[must_use]
    pub const fn twin(&self) -> Option<PublicKey> {
        self.messenger.twin
    }

    /// Records the core's inputs and outputs from now on.
    pub fn record(&mut self, recorder: Box<dyn Recorder>) {
        self.messenger.base.recorder = Some(recorder);
    }

    /// The 64 kB in which the core writes an output. It holds nothing between calls, so the engines of a simulation
    /// pass one around. An engine that has none allocates it.
    #[doc(hidden)]
    pub fn output_buffer(&mut self) -> &mut Vec<u8> {
        &mut self.messenger.scratch
    }

    #[doc(hidden)]
    pub fn tamper(&mut self, tamperer: Box<dyn Tamperer>) {
        self.messenger.network.tamperer = Some(tamperer);
    }

    /// Sends a datagram that a [tamperer](Self::tamper) has made up.
    #[doc(hidden)]
    pub fn send_tampered(&mut self, now: Instant, link: LinkId, bytes: &[u8]) {
        self.advance(now);
        if self.link(link).is_some() {
            let Messenger { network, base, .. } = &mut self.messenger;
            network.hand_to_link(base, link, bytes, None);
        }
    }

    /// Drops incoming datagrams while `paused`, for example because the disk is behind. Their senders retransmit them.
    pub const fn pause(&mut self, paused: bool) {
        self.messenger.network.is_paused = paused;
    }

    /// Resets the streams that are open, and leaves the directory, so that nobody waits for a node that is about to
    /// stop. Returns whether there are frames to send.
    pub fn reset_streams(&mut self) -> bool {
        self.messenger.news.is_due = true;
        let was_listed = self.rooms.directory.leave(&mut self.messenger);
        let has_streams = self.rooms.streams.reset_all();
        was_listed || has_streams
    }

    /// Whether earlier grants are refused because a revocation may have been lost, and the user has not
    /// [confirmed](crate::api::request::ConfirmGrants) any yet.
    #[must_use]
    pub fn doubts_grants(&self) -> bool {
        self.rooms.services.doubts_grants(self.time())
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
