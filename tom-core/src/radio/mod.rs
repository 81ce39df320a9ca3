//! ToM over a shared radio channel or a slow line with small packets. Spec: radio.
//!
//! A [`Mesh`] stands between a [`Node`](crate::Node) and a radio. The node sees one slow link to a neighbour that
//! forwards. The mesh cuts envelopes into packets, repeats lost ones, finds the way over other radios, and stays
//! within the duty cycle. It sends nothing while there is nothing to say. Like the node, it does no I/O.
//!
//! ```
//! use tom_core::radio::{MeshSettings, SmallMesh};
//! use tom_core::{Node, api::Output, storage::Storage, time::Instant};
//!
//! /// Call this at either deadline, and after `mesh.receive` for each packet that is heard.
//! fn step(node: &mut Node<impl Storage>, mesh: &mut SmallMesh, now: Instant,
//!         is_clear: impl Fn() -> bool, mut send: impl FnMut(&[u8])) {
//!     let mut buf = vec![0; node.max_output()];
//!     node.tick(now);
//!     mesh.tick(now);
//!     loop {
//!         while let Ok(Some(output)) = node.poll_output(&mut buf) {
//!             match output {
//!                 Output::Transmit(it) => mesh.transmit(now, it.link, it.bytes),
//!                 Output::Close(link) => mesh.close(now, link),
//!                 _ => {} // messages and events, as in any driver
//!             }
//!         }
//!         let Some(input) = mesh.poll_input(&mut buf) else { break };
//!         node.handle_input(now, input);
//!     }
//!     if mesh.wants_air(now) {
//!         if !is_clear() {
//!             mesh.busy(now);
//!         } else if let Some(packet) = mesh.poll_packet(now, &mut [0; 255]) {
//!             send(packet);
//!         }
//!     }
//! }
//! ```
//!
//! The crate `tom-radio` has this loop for real radios.
//!
//! | file | subject |
//! |---|---|
//! | `medium`, `budget` | settings, airtime and the duty cycle |
//! | `packet` | the wire format |
//! | `queue`, `trail` | what is held, and what is remembered |
//! | `receive`, `forward`, `answer` | packets and their parts; messages; proofs and other answers |
//! | `send` | what leaves when, and what is repeated |
//! | `join`, `rejoin` | how a guest finds its gateway, and gets the time |
//! | `gateway/`, `guest/` | guests and their mail; sleep |
//! | `links` | what the node sees |

mod answer;
mod budget;
mod forward;
mod gateway;
mod guest;
mod join;
mod links;
mod medium;
mod packet;
mod queue;
mod receive;
mod rejoin;
mod send;
#[cfg(test)]
mod tests;
mod trail;

use core::marker::PhantomData;

use crate::config::MAX_LIFE;
use crate::crypto::{Suite, Tom1};
use crate::entropy::{Drbg, Seed};
use crate::identity::PublicKey;
use crate::time::{Instant, Span, UnixTime};
use crate::wire::{Handle, MIN_CARRIED};
use budget::Budget;
use medium::Times;
use packet::{FRAG_HEAD, HEAD, Id, MAX_PARTS, Short};
use queue::{NEVER, Queue, Stage};
use trail::Trail;

pub use guest::MEMO_LEN;
pub use links::CHANNEL;
pub use medium::{Lora, Medium, MeshError, MeshSettings};

/// The mesh of a microcontroller. It carries envelopes of 1,280 bytes.
pub type SmallMesh<C = Tom1> = Mesh<16, 2_560, 0, C>;
/// The mesh of a computer, which may be a gateway for 1,024 guests. It carries envelopes of 16 KiB, or of 128 packets.
pub type LargeMesh<C = Tom1> = Mesh<128, 32_768, 32, C>;

const HOUR: Span = Span::from_secs(3_600);

/// What a mesh has done so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct MeshStats {
    /// Packets sent.
    pub sent: u32,
    /// Packets received, including those meant for other nodes.
    pub heard: u32,
    /// How often the channel was busy when the mesh wanted to transmit.
    pub busy: u32,
    /// Envelopes from the mesh's own node for which it had no room or no route. The node retries them.
    pub refused: u32,
}

/// One node's part of a radio network. See the [module](self).
///
/// It holds up to `N` items, such as envelopes, with `BYTES` bytes in all. It remembers where `N` items came from, and
/// `N` next hops. A gateway's node has links to fewer than `GUESTS` guests at a time. The mesh keeps 32 times as many
/// guests and their mail, in 7 kB for each of `GUESTS`. `C` is the node's suite.
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub struct Mesh<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite = Tom1> {
    settings: MeshSettings,
    times: Times,
    own: PublicKey,
    handle: Handle,
    rng: Drbg,
    now: Instant,
    /// Wall time, and when it was that.
    wall: Option<(UnixTime, Instant)>,
    budget: Budget,
    queue: Queue<N, BYTES>,
    /// The oldest first, as are the routes.
    trails: heapless::Vec<Trail, N>,
    routes: heapless::Vec<(Handle, Short), N>,
    /// The GOTs that are owed.
    gots: heapless::Vec<Id, N>,
    /// When their neighbours have stopped waiting for them.
    gots_until: Instant,
    /// Until when answers, and messages, leave the air to others.
    quiet: [Instant; 2],
    /// When this node's last packet ends.
    sending: Instant,
    /// The slots among which a random delay is drawn.
    window: u8,
    channel: links::Offer,
    joining: join::Joining,
    stay: guest::Stay,
    roster: gateway::Roster<GUESTS>,
    mailbox: gateway::Mailbox<GUESTS>,
    stats: MeshStats,
    suite: PhantomData<C>,
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite> Mesh<N, BYTES, GUESTS, C> {
    /// A mesh for the node with the identity `own`. Draw `seed` anew at every start.
    ///
    /// A new mesh knows nothing of earlier airtime. A device that restarts often has to keep its mesh in memory, [resume](Self::resume) it, or
    /// stay silent for an hour after it has used its budget.
    ///
    /// # Errors
    /// A setting is out of range.
    pub fn new(
        own: &PublicKey,
        settings: MeshSettings,
        seed: &Seed,
        now: Instant,
    ) -> Result<Self, MeshError> {
        const { assert!(N >= 8 && BYTES >= 2 * MIN_CARRIED && BYTES <= 2 * u16::MAX as usize) };
        settings.check()?;
        if settings.gateway && GUESTS == 0 {
            return Err(MeshError::Guests);
        }
        let (times, mut rng) = (Times::of(&settings), Drbg::new(seed, "radio"));
        Ok(Self {
            joining: join::Joining::new(&settings, &mut rng, now, times.round_trip),
            stay: guest::Stay::default(),
            roster: gateway::Roster::EMPTY,
            mailbox: gateway::Mailbox::EMPTY,
            gots_until: NEVER,
            channel: links::Offer::new(settings.link, now),
            budget: Budget::new(settings.duty, now),
            own: *own,
            handle: own.handle(),
            wall: None,
            queue: Queue::new(),
            trails: heapless::Vec::new(),
            routes: heapless::Vec::new(),
            gots: heapless::Vec::new(),
            quiet: [now; 2],
            sending: now,
            window: send::LEAST_WINDOW,
            stats: MeshStats::default(),
            suite: PhantomData,
            settings,
            times,
            rng,
            now,
        })
    }

    /// Sets the mesh's wall time. Call this whenever you set the node's. Otherwise the mesh learns the time only from a
    /// gateway.
    pub fn clock(&mut self, now: Instant, unix: UnixTime) {
        self.wall = Some((unix, now));
        self.stay.has_own_clock = true;
    }

    /// Wall time, once the mesh knows it. Firmware can set its own clock by it.
    #[must_use]
    pub fn time(&self, now: Instant) -> Option<UnixTime> {
        let (unix, at) = self.wall?;
        Some(unix.plus(now.since(at)))
    }

    /// When [`tick`](Self::tick) is due, or the mesh [wants to transmit](Self::wants_air).
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        let items = self.queue.items.iter().map(|item| {
            if item.stage == Stage::Sent {
                item.due.min(item.until)
            } else {
                item.until
            }
        });
        let trails = self.trails.iter().map(|trail| trail.at.plus(MAX_LIFE));
        let gots = if self.gots.is_empty() {
            NEVER
        } else {
            self.gots_until
        };
        let others = [
            self.air_at(),
            self.joining_at(),
            self.gateway_at(),
            self.offers_at(),
            gots,
        ];
        items
            .chain(trails)
            .chain(others)
            .min()
            .filter(|at| *at < NEVER)
    }

    /// Advances the mesh's time to `now`, and does the work that is due. `receive`, `transmit`, `close`, `busy` and
    /// `poll_packet` do so too.
    pub fn tick(&mut self, now: Instant) {
        let now = self.now.max(now);
        self.now = now;
        for at in (0..self.queue.items.len()).rev() {
            match self.queue.items.get(at) {
                Some(item) if item.until <= now => self.queue.remove(at),
                Some(item) if item.stage == Stage::Sent && item.due <= now => self.unanswered(at),
                Some(_) | None => {}
            }
        }
        self.trails.retain(|trail| now.since(trail.at) < MAX_LIFE);
        if self.gots_until <= now {
            self.gots.clear();
        }
        self.tick_joining();
        if self.is_gateway() {
            self.tick_gateway();
        }
    }

    /// The settings with which the mesh was built.
    #[must_use]
    pub const fn settings(&self) -> &MeshSettings {
        &self.settings
    }

    /// The mesh's counters.
    #[must_use]
    pub const fn stats(&self) -> MeshStats {
        self.stats
    }

    /// How long this node has transmitted in the last hour.
    #[must_use]
    pub fn airtime(&self, now: Instant) -> Span {
        self.budget.used(now)
    }

    /// Tells a new mesh how much airtime its radio used before a restart, and how long ago. Spec RAD-10.
    pub fn carry_over(&mut self, ago: Span, airtime: Span) {
        self.budget.carry_over(ago, airtime);
    }

    /// The total size in bytes of the envelopes and other items that the mesh holds.
    #[must_use]
    pub fn held(&self) -> usize {
        let items = self.queue.items.iter().map(|item| usize::from(item.len));
        items.sum::<usize>() + self.mailbox.held()
    }

    fn short(&self) -> Short {
        Short::of(self.handle)
    }

    fn is_gateway(&self) -> bool {
        GUESTS > 0 && self.settings.gateway
    }

    fn unix(&self) -> Option<u32> {
        u32::try_from(self.time(self.now)?.as_secs()).ok()
    }

    /// Whether this is a gateway that has spent a quarter of its airtime, and keeps the rest for proofs. Spec SLP-17.
    fn is_thrifty(&self) -> bool {
        let quarter = HOUR.as_secs() * u64::from(self.settings.duty) / 4;
        self.is_gateway() && self.airtime(self.now).as_millis() > quarter
    }

    /// Two round trips after one failure, and four times as long after each further one.
    fn growing_pause(&self, failures: u8) -> Span {
        Span::from_millis(self.times.round_trip << (2 * failures.clamp(1, 12) - 1))
    }

    /// The moment this many milliseconds from now.
    fn after(&self, ms: u64) -> Instant {
        self.now.plus(Span::from_millis(ms))
    }

    /// A random delay of 1 to `slots` slots, in milliseconds.
    fn jitter(&mut self, slots: u64) -> u64 {
        (1 + self.rng.below(slots)) * self.times.slot
    }

    /// The bytes of an item in one FRAG.
    fn part_size(&self) -> usize {
        self.settings.room() - HEAD - FRAG_HEAD
    }

    /// The longest item that this mesh carries.
    fn longest(&self) -> usize {
        (BYTES / 2).min(MAX_PARTS * self.part_size())
    }
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite> core::fmt::Debug
    for Mesh<N, BYTES, GUESTS, C>
{
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("Mesh")
            .field("settings", &self.settings)
            .field("stats", &self.stats)
            .finish_non_exhaustive()
    }
}
