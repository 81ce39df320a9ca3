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
//! A mesh is made of these types. None calls one that is further down in the table.
//!
//! | type | what it owns |
//! |---|---|
//! | `Air` | the settings and times, the duty cycle's budget, whose turn it is, and the random numbers |
//! | `Hop` | the air, the queue of items with their parts and repeats, and the GOTs that are owed |
//! | `Trails`, `Ways` | where items came from; the next hops, and the roster of guests |
//! | `Router` | all of those, and the node's address and wall time. It starts and relays items, and leads answers back |
//! | `Stay` | what a guest knows: its calls, its gateway, and how long it listens |
//! | `Gateway` | the beacon, and the guests' mail |
//! | [`Mesh`] | a router, the two roles, and the node's link to the channel |
//!
//! `Mesh` decides which of them gets what: packets in `receive`, routed items in `forward`, answers in `answer`, and
//! the node's frames in `links`. `packet`, `notice` and `rejoin` have the wire format.

mod air;
mod answer;
mod budget;
mod divide;
mod forward;
mod gateway;
mod guest;
mod hop;
mod links;
mod medium;
mod notice;
mod packet;
mod queue;
mod receive;
mod rejoin;
mod router;
mod spent;
#[cfg(test)]
mod tests;
mod trail;
mod ways;

use core::marker::PhantomData;

use crate::crypto::{Suite, Tom1};
use crate::entropy::{Drbg, Seed};
use crate::identity::{Keys, PublicKey};
use crate::time::{Instant, Span, UnixTime};
use crate::wire::{MIN_CARRIED, Reference};
use air::Air;
use gateway::Gateway;
use guest::Stay;
use medium::Times;
use queue::{NEVER, Stage};
use router::Router;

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
    router: Router<N, BYTES, GUESTS>,
    stay: Stay<N, BYTES, GUESTS>,
    gateway: Gateway<N, BYTES, GUESTS>,
    channel: links::Offer,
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
    #[inline(always)] // Otherwise the tables are built on the stack, and copied.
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
        // Devices that get their power back together must not all call at once.
        let soon = now.plus(Span::from_millis(rng.below(times.round_trip / 2)));
        let soon_if = |is_wanted| if is_wanted { soon } else { NEVER };
        Ok(Self {
            stay: Stay::new(soon_if(settings.join)),
            gateway: Gateway::new(rng.array(), soon_if(settings.gateway), now),
            router: Router::new(own, Air::new(settings, times, rng, now)),
            channel: links::Offer::new(settings.link, now),
            suite: PhantomData,
        })
    }

    /// Sets the mesh's wall time. Call this whenever you set the node's. Otherwise the mesh learns the time only from a
    /// gateway.
    pub fn clock(&mut self, now: Instant, unix: UnixTime) {
        self.router.wall = Some((unix, now));
        self.stay.has_own_clock = true;
    }

    /// Wall time, once the mesh knows it. Firmware can set its own clock by it.
    #[must_use]
    pub fn time(&self, now: Instant) -> Option<UnixTime> {
        self.router.time(now)
    }

    /// When [`tick`](Self::tick) is due, or the mesh [wants to transmit](Self::wants_air).
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        let router = &self.router;
        let items = router.hop.deadline().min(router.trails.deadline());
        let roles = self
            .stay
            .deadline()
            .min(self.gateway.deadline(&router.ways.roster));
        let first = items.min(roles).min(self.offers_at());
        (first < NEVER).then_some(first)
    }

    /// Advances the mesh's time to `now`, and does the work that is due. `receive`, `transmit`, `close`, `busy` and
    /// `poll_packet` do so too.
    pub fn tick(&mut self, now: Instant) {
        self.router.tick(now);
        self.stay.tick(&mut self.router);
        if self.router.is_gateway() {
            self.gateway.tick(&mut self.router);
        }
    }

    /// Whether the mesh wants to transmit a packet now. If so, listen to the channel first. Then call
    /// [`poll_packet`](Self::poll_packet) if the channel is clear, and [`busy`](Self::busy) if not. Spec RAD-12.
    #[must_use]
    pub fn wants_air(&self, now: Instant) -> bool {
        self.router.hop.air_at() <= now.max(self.router.now())
    }

    /// Tells the mesh that the channel was busy when it wanted to transmit.
    pub fn busy(&mut self, now: Instant) {
        self.tick(now);
        self.router.hop.air.on_busy();
    }

    /// The packet to transmit now. Its airtime is already counted, so send it at once or not at all.
    #[cfg_attr(not(feature = "heap"), inline(never))]
    pub fn poll_packet<'b>(&mut self, now: Instant, buf: &'b mut [u8; 255]) -> Option<&'b [u8]> {
        self.tick(now);
        if self.router.is_gateway() {
            self.gateway.decide_marks(&mut self.router);
        }
        let len = self.router.write_packet(buf)?;
        // An item that is not repeated is done.
        self.tick(now);
        buf.get(..len)
    }

    /// How long the duty cycle would hold back a new envelope of `len` bytes. An envelope is 46 bytes longer than its
    /// payload in a session, and 126 bytes longer without one. Losses and a busy channel can add to the delay, as can
    /// waiting up to a round trip to share a packet with other envelopes. Spec RAD-11.
    #[must_use]
    pub fn wait(&self, now: Instant, len: usize) -> Span {
        self.router.hop.departure(usize::MAX, len).since(now)
    }

    /// How long the duty cycle will hold back an envelope that is queued in the mesh. Returns `None` if the envelope
    /// has been sent, or the mesh never had it.
    #[must_use]
    pub fn wait_of(&self, now: Instant, reference: Reference) -> Option<Span> {
        let id = self
            .router
            .trails
            .get(self.router.trails.find(reference)?)?
            .id;
        let at = self
            .router
            .hop
            .queue
            .find(|item| item.id == id && item.stage == Stage::Queued)?;
        let due = self.router.hop.queue.items.get(at)?.due;
        Some(self.router.hop.departure(at + 1, 0).max(due).since(now))
    }

    /// The settings with which the mesh was built.
    #[must_use]
    pub const fn settings(&self) -> &MeshSettings {
        &self.router.hop.air.settings
    }

    /// The mesh's counters.
    #[must_use]
    pub const fn stats(&self) -> MeshStats {
        self.router.hop.air.stats
    }

    /// How long this node has transmitted in the last hour.
    #[must_use]
    pub fn airtime(&self, now: Instant) -> Span {
        self.router.hop.air.budget.used(now)
    }

    /// Tells a new mesh how much airtime its radio used before a restart, and how long ago. Spec RAD-10.
    pub fn carry_over(&mut self, ago: Span, airtime: Span) {
        self.router.hop.air.budget.carry_over(ago, airtime);
    }

    /// The total size in bytes of the envelopes and other items that the mesh holds.
    #[must_use]
    pub fn held(&self) -> usize {
        let items = self
            .router
            .hop
            .queue
            .items
            .iter()
            .map(|item| usize::from(item.len));
        items.sum::<usize>() + self.gateway.held()
    }

    /// Makes a joining mesh that does not relay use this gateway and no other. It then takes the time only from
    /// authenticated answers. `keys` are the node's.
    pub fn pin_gateway(&mut self, keys: &impl Keys, gateway: &PublicKey) {
        self.stay.pin(&self.router, keys, gateway);
    }

    /// Tells a sensor's gateway that it will have another. Spec DEV-20.
    #[doc(hidden)]
    pub fn leave_gateway(&mut self, now: Instant) {
        self.tick(now);
        self.stay.leave(&mut self.router);
    }

    /// Makes a sensor the guest of another gateway, to which it is pinned from now on.
    #[doc(hidden)]
    pub fn change_gateway(&mut self, now: Instant, keys: &impl Keys, gateway: &PublicKey) {
        self.tick(now);
        self.stay = Stay::new(now);
        self.router.ways.forget_all();
        self.pin_gateway(keys, gateway);
    }

    /// Whether the last answer came from a gateway that does not have this sensor as its guest. Spec SLP-12.
    #[doc(hidden)]
    #[must_use]
    pub const fn is_stranger(&self) -> bool {
        self.stay.is_stranger
    }

    /// Whether the gateway of a sensor has answered a REJOIN. Spec DEV-15.
    #[doc(hidden)]
    #[must_use]
    pub const fn has_had_time(&self) -> bool {
        self.stay.has_had_time
    }

    /// The longest time that an envelope and its proof should take.
    #[doc(hidden)]
    #[must_use]
    pub const fn round_trip(&self) -> Span {
        Span::from_millis(self.router.times().round_trip)
    }

    /// How long a sleeper rests, if its last copy has brought no proof. Spec SLP-14.
    #[doc(hidden)]
    #[must_use]
    pub fn retry_pause(&self) -> Option<Span> {
        let has_failed = self.stay.lacks_proof();
        has_failed.then(|| self.stay.retry_pause(&self.router.hop.air))
    }

    /// Until when the receiver has to stay on. `None`: for ever, since the mesh does not
    /// [sleep](MeshSettings::sleeps). Ask again after each other call. Spec SLP-1.
    #[must_use]
    pub fn listens_until(&self) -> Option<Instant> {
        let sleeps = self.settings().sleeps;
        sleeps.then(|| self.stay.listens_until(&self.router))
    }

    /// What a sleeper should keep, for example in retained RAM, before it loses the rest: its gateway, the time and
    /// its airtime. It holds no secret.
    #[must_use]
    pub fn memo(&self, now: Instant) -> [u8; MEMO_LEN] {
        self.stay.memo(&self.router, now)
    }

    /// Gives a new mesh the memo of `slept` ago. `keys` are the node's. Returns false, and changes nothing, if the
    /// bytes are no memo of this node, as after a change of batteries.
    pub fn resume(&mut self, keys: &impl Keys, memo: &[u8; MEMO_LEN], slept: Span) -> bool {
        self.stay.resume(&mut self.router, keys, memo, slept)
    }

    /// The keys of a gateway's guests.
    pub fn guests(&self) -> impl Iterator<Item = &PublicKey> {
        self.router.ways.roster.keys()
    }

    /// Gives up a guest that the gateway's node reaches in a better way, and the mail for it.
    #[doc(hidden)]
    pub fn dismiss_guest(&mut self, guest: &PublicKey) {
        self.router.ways.roster.dismiss(guest.handle());
        self.router.ways.forget(guest.handle());
        self.gateway.forget_mail_for(guest.handle());
    }

    /// A number that changes whenever [`stored_guests`](Self::stored_guests) are worth storing again.
    #[must_use]
    pub const fn guests_version(&self) -> u32 {
        self.router.ways.roster.version
    }

    /// The bytes to keep for [`restore_guests`](Self::restore_guests). They hold addresses, but no secret.
    pub fn stored_guests(&self) -> impl Iterator<Item = u8> {
        self.router.ways.roster.stored()
    }

    /// Gives a new gateway its guests back, since sleepers miss its beacon. Damaged entries are skipped. Spec SLP-13.
    pub fn restore_guests(&mut self, stored: &[u8]) {
        self.router.ways.roster.restore(stored, self.channel.link);
    }
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite> core::fmt::Debug
    for Mesh<N, BYTES, GUESTS, C>
{
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("Mesh")
            .field("settings", self.settings())
            .field("stats", &self.stats())
            .finish_non_exhaustive()
    }
}
