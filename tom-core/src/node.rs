//! The node: a state machine that turns inputs into outputs.

use core::marker::PhantomData;

use crate::api::ports::Admission;
use crate::api::{Deadline, DeliveryId, Input, Output, ShortBuffer, Verdict};
use crate::clock::Clock;
use crate::config::Settings;
use crate::context::{Context, Fault, HOUSEKEEPING, Own};
use crate::crypto::{Suite, Tom1};
use crate::dispatch::World;
use crate::egress::FRAME_EXTRA;
use crate::entropy::Seed;
use crate::error::{ConfigError, DropReason};
use crate::flow::IfHeap;
use crate::identity::{Keys, PublicKey, SoftKeys, XPublic};
use crate::owner::{KeyStart, Owner};
use crate::report::MessagePath;
#[cfg(feature = "open")]
use crate::report::UnsettledMessage;
use crate::session::Me;
use crate::stats::Stats;
use crate::storage::{Storage, TableUsage};
use crate::time::{Instant, Span, UnixTime};
use crate::wire::{Handle, MAX_FRAMED_ENVELOPE, MessageId};

/// One participant of the network: client and relay at once.
///
/// `S` is where its tables live, `K` holds its identity, `C` is the cipher suite. It does no I/O and
/// reads no clock; see the crate's documentation for the contract. Spec: driver.
///
/// A clone would reuse counters and secrets. So a node is `Clone` only with the feature
/// `sim-suites`, for the simulator's snapshots.
#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub struct Node<S: Storage, K: Keys = SoftKeys, C: Suite = Tom1> {
    storage: S,
    keys: K,
    public: PublicKey,
    handle: Handle,
    x: XPublic,
    config: Settings,
    now: Instant,
    clock: Clock,
    stats: Stats,
    own: Own,
    deadline: Option<Deadline>,
    suite: PhantomData<C>,
    #[cfg(feature = "driver-check")]
    slot: crate::driver_check::Slot,
}

impl<S: Storage, K: Keys> Node<S, K, Tom1> {
    /// Builds a node with the protocol's own cipher suite.
    ///
    /// # Errors
    /// The settings or the storage's capacities are invalid.
    pub fn with_settings(
        storage: S,
        keys: K,
        config: Settings,
        seed: Seed,
        now: Instant,
    ) -> Result<Self, ConfigError> {
        Self::build(storage, keys, config, seed, now)
    }
}

impl<S: Storage, K: Keys, C: Suite> Node<S, K, C> {
    /// Builds a node with a given cipher suite. `seed` must be fresh at every start.
    ///
    /// # Errors
    /// The settings or the storage's capacities are invalid.
    pub fn build(
        mut storage: S,
        keys: K,
        config: Settings,
        seed: Seed,
        now: Instant,
    ) -> Result<Self, ConfigError> {
        config.check()?;
        storage.capacities().check(&config)?;
        storage.seed(&seed, config.seal_opens_per_second);
        #[cfg(feature = "open")]
        if config.has_open_concerns() || config.has_own_custody() {
            // Fixed tables do without custody.
            let has_joined = storage.join(&config, &seed, now);
            if !has_joined && config.has_open_concerns() {
                return Err(ConfigError::NotBuilt);
            }
        }
        let public = *keys.public();
        let frame = storage.capacities().scratch as usize + FRAME_EXTRA;
        let max_frame = u32::try_from(frame.min(MAX_FRAMED_ENVELOPE + 5)).unwrap_or(u32::MAX);
        Ok(Self {
            #[cfg(feature = "driver-check")]
            slot: crate::driver_check::Slot::new(&public, &seed, config.keeps_records(), now),
            handle: public.handle(),
            x: public.to_x(),
            public,
            storage,
            keys,
            config,
            now,
            clock: Clock::default(),
            stats: Stats::default(),
            own: Own::new(max_frame, now),
            deadline: None,
            suite: PhantomData,
        })
    }

    pub(crate) fn world(&mut self) -> World<'_, K, C> {
        let parts = self.storage.parts();
        World {
            cx: Context {
                now: self.now,
                config: &self.config,
                public: &self.public,
                me: self.handle,
                clock: &mut self.clock,
                stats: &mut self.stats,
                own: &mut self.own,
                out: parts.out,
                scratch: parts.scratch,
            },
            me: Me {
                keys: &self.keys,
                public: &self.public,
                handle: self.handle,
                x: &self.x,
            },
            session: parts.session,
            delivery: parts.delivery,
            routing: parts.routing,
            open: parts.open,
            admission: IfHeap::default(),
            suite: PhantomData,
        }
    }

    /// Tells the node what happened. Every input goes through this call.
    ///
    /// A `now` earlier than the last one is treated as the last one.
    pub fn handle_input(&mut self, now: Instant, input: Input<'_>) -> Verdict {
        self.handle_input_with(now, input, None)
    }

    /// The same for a node with ports. Without `admission` it drops their messages.
    #[doc(hidden)]
    #[cfg_attr(not(feature = "heap"), inline(always))]
    pub fn handle_input_with(
        &mut self,
        now: Instant,
        input: Input<'_>,
        admission: Option<&dyn Admission>,
    ) -> Verdict {
        #[cfg(feature = "driver-check")]
        if let Some(verdict) = self.slot.enter(now, &input) {
            return verdict;
        }
        if now < self.now {
            self.stats.clock_steps_back = self.stats.clock_steps_back.saturating_add(1);
        } else {
            self.now = now;
        }
        #[cfg(feature = "heap")]
        let housekeeping = self.own.housekeeping;
        let mut world = self.world();
        world.admission = IfHeap::new(admission);
        let verdict = world.input(input);
        let deadline = world.next_deadline();
        #[cfg(feature = "driver-check")]
        let waits = world.cx.out.waits();
        self.deadline = deadline;
        #[cfg(feature = "heap")]
        if self.own.housekeeping != housekeeping {
            self.storage.give_back();
        }
        #[cfg(feature = "driver-check")]
        self.slot.left(verdict, deadline, waits);
        verdict
    }

    /// The next thing the driver must do; `Ok(None)` when there is nothing. Never advances time.
    /// Spec DRV-9.
    ///
    /// # Errors
    /// `buf` is shorter than [`Node::max_output`]. No output is consumed.
    #[cfg_attr(not(feature = "heap"), inline(never))]
    pub fn poll_output<'b>(
        &mut self,
        buf: &'b mut [u8],
    ) -> Result<Option<Output<'b>>, ShortBuffer> {
        let need = self.max_output();
        if buf.len() < need {
            #[cfg(feature = "driver-check")]
            self.slot.short();
            return Err(ShortBuffer { need });
        }
        #[cfg(feature = "driver-check")]
        if let Some((peer, len)) = self.slot.dial(buf) {
            let candidates = buf.get(..len).unwrap_or_default();
            return Ok(Some(Output::Dial { peer, candidates }));
        }
        // Every drain ends with a call that finds nothing. That call needs no tables.
        let idle = cfg!(feature = "heap") && !self.storage.parts().out.waits();
        let output = if idle { None } else { self.world().poll(buf) };
        #[cfg(feature = "driver-check")]
        self.slot
            .polled(output.as_ref(), self.storage.parts().out.waits());
        Ok(output)
    }

    /// False if [`Self::poll_output`] would return nothing. It is much cheaper, and an engine asks after every step.
    #[doc(hidden)]
    #[inline]
    pub fn may_have_output(&mut self) -> bool {
        // The driver kit has to see the poll that finds nothing.
        cfg!(feature = "driver-check") || self.storage.parts().out.waits()
    }

    /// The buffer length that suffices for every output, in bytes.
    #[must_use]
    pub fn max_output(&self) -> usize {
        self.storage.capacities().max_output()
    }

    /// When to feed the next [`Input::Tick`], and why. Returns `None` if no timer is running.
    #[must_use]
    pub fn next_deadline(&self) -> Option<Deadline> {
        #[cfg(feature = "driver-check")]
        return self.slot.told(self.deadline);
        #[cfg(not(feature = "driver-check"))]
        self.deadline
    }

    #[cfg(feature = "driver-check")]
    pub(crate) const fn slot(&mut self) -> &mut crate::driver_check::Slot {
        &mut self.slot
    }

    /// Wall time as the node uses it, once its driver or a neighbour has told it.
    #[must_use]
    pub fn time(&self, now: Instant) -> Option<UnixTime> {
        self.clock.unix(now).map(UnixTime::from_secs)
    }

    /// Whether a message still waits for its proof.
    #[doc(hidden)]
    pub fn has_unsettled(&mut self) -> bool {
        self.world().delivery.outbox.oldest().is_some()
    }

    /// Lets all messages for this recipient expire now. Drain the outputs before. Spec DEV-14.
    #[doc(hidden)]
    pub fn give_up_messages_to(&mut self, to: &PublicKey) {
        let (mut world, to) = (self.world(), to.handle());
        let mut next = world.delivery.outbox.oldest();
        while let Some(idx) = next.filter(|_| world.cx.out.has_room()) {
            next = world.delivery.outbox.after(idx);
            let message = world.delivery.outbox.get(idx);
            if message.is_some_and(|message| message.contact.handle == to) {
                world
                    .delivery
                    .expire(&mut world.cx, &mut world.session, idx);
            }
        }
    }

    /// Drops a delivered message without a proof, and tells its sender. Spec DEV-10.
    #[doc(hidden)]
    pub fn decline(&mut self, id: crate::api::DeliveryId) {
        self.world().decline(id);
    }

    /// The messages of this node are commands. With `is_alone`, it takes no others. Spec DEV-7, DEV-24.
    #[doc(hidden)]
    pub fn set_owner(&mut self, owner: &PublicKey, is_alone: bool) {
        self.config.owner = Some(Owner::new(owner, is_alone));
    }

    /// A key with this start is heard besides the owner. Zeros mean none. Spec DEV-29.
    #[doc(hidden)]
    pub const fn set_recovery_key(&mut self, start: KeyStart) {
        self.config.recovery_key = start;
    }

    /// Forgets the time of issue of the last command, and all sessions, whose records hold it. Spec DEV-30.
    #[doc(hidden)]
    pub fn forget_commands(&mut self, now: Instant) {
        self.world().forget_commands();
        // The records of dropped sessions are removed at the end of an input.
        self.tick(now);
    }

    /// No present session carries a command any more. Spec DEV-24.
    #[doc(hidden)]
    pub fn bar_sessions(&mut self, now: Instant) {
        self.world().session.state.last_command.bar_all(now);
    }

    /// Whether a contact is known to be a small device. Spec DEV-1.
    #[cfg(feature = "heap")]
    #[doc(hidden)]
    pub fn is_small_device(&mut self, peer: &PublicKey) -> bool {
        let contacts = self.storage.parts().session.contacts;
        let size = contacts
            .find(peer)
            .map(|at| crate::flow::size_of_peer(&contacts, at));
        size == Some(crate::flow::Size::Small)
    }

    /// The node's counters.
    #[must_use]
    pub const fn stats(&self) -> &Stats {
        &self.stats
    }

    /// The current and peak use of each table.
    pub fn table_usage(&self) -> impl Iterator<Item = TableUsage> {
        let tables = self.storage.table_usage().into_iter();
        #[cfg(feature = "open")]
        let tables = tables.chain(self.storage.open_usage());
        tables
    }

    /// This node's identity.
    #[must_use]
    pub const fn public(&self) -> &PublicKey {
        &self.public
    }

    /// What holds its identity.
    #[doc(hidden)]
    pub const fn keys(&self) -> &K {
        &self.keys
    }

    /// The settings with which the node was built.
    #[must_use]
    pub const fn settings(&self) -> &Settings {
        &self.config
    }

    /// How many seconds the driver's clock is ahead of the time that this node uses. It is 0 unless
    /// the neighbours' clocks contradict the driver's. Spec CON-15.
    #[cfg(feature = "open")]
    #[must_use]
    pub const fn clock_ahead(&self) -> i64 {
        self.clock.ahead()
    }

    /// The longest payload a message may have, in bytes.
    #[must_use]
    pub fn max_payload(&mut self) -> usize {
        crate::delivery::max_payload(&self.world().cx)
    }

    /// What is known about the path of one of this node's messages, or `None` if it is forgotten.
    #[must_use]
    pub fn message_path(&mut self, id: MessageId) -> Option<MessagePath> {
        self.world().path(id)
    }

    /// The id of this node's message that begins with this name, which is all that an application shows.
    #[cfg(feature = "open")]
    #[doc(hidden)]
    #[must_use]
    pub fn whole_id(&mut self, name: crate::wire::Reference) -> Option<MessageId> {
        let mut world = self.world();
        let known = world.delivery.whole_id(name);
        known.or_else(|| world.open.custody()?.recalled_id(name))
    }

    /// How many nodes have yet to confirm that they do not hold a recalled message. Spec CUS-22.
    #[cfg(feature = "open")]
    #[doc(hidden)]
    #[must_use]
    pub fn unconfirmed_holders(&mut self, id: MessageId) -> u32 {
        let mut world = self.world();
        let custody = world.open.custody();
        custody.map_or(0, |custody| custody.unconfirmed_holders(id))
    }

    /// At least how many nodes may still hold a recalled message for this recipient. Spec RET-5.
    #[cfg(feature = "open")]
    #[doc(hidden)]
    #[must_use]
    pub fn unconfirmed_holders_for(&mut self, to: &PublicKey) -> u32 {
        let mut world = self.world();
        let custody = world.open.custody();
        custody.map_or(0, |custody| custody.unconfirmed_holders_for(to.handle()))
    }

    /// Whether a holder of a recalled message cannot say if it has passed that on. Spec CUS-22.
    #[cfg(feature = "open")]
    #[doc(hidden)]
    #[must_use]
    pub fn is_recall_unverified(&mut self, id: MessageId) -> bool {
        let mut world = self.world();
        let custody = world.open.custody();
        custody.is_some_and(|custody| custody.is_recall_unverified(id))
    }

    /// Whether the node is closed, and has peers of which none holds mail. Spec CUS-24.
    #[cfg(feature = "open")]
    #[doc(hidden)]
    #[must_use]
    pub fn has_only_closed_peers(&mut self) -> bool {
        crate::open::custody::has_only_closed_peers(&self.world().cx)
    }

    /// The expiry of a received, unconfirmed message, by its sender's clock. Most messages live for
    /// [`Settings::max_lifetime`], so this also tells when they were written.
    #[must_use]
    pub fn end_of(&mut self, id: DeliveryId) -> Option<UnixTime> {
        let inbox = self.storage.parts().delivery.inbox;
        let entry = inbox.find(&id.to_bytes()).and_then(|idx| inbox.get(idx))?;
        Some(UnixTime::from_secs(entry.expiry.into()))
    }

    /// The protection of a received, unconfirmed message, as its delivery has said it.
    #[doc(hidden)]
    pub fn protection_of(&mut self, id: crate::api::DeliveryId) -> Option<crate::api::Protection> {
        let inbox = self.storage.parts().delivery.inbox;
        let entry = inbox.get(inbox.find(&id.to_bytes())?)?;
        Some(entry.is_hybrid.protection())
    }

    /// The messages of this node's application that are not settled, oldest first.
    #[cfg(feature = "open")]
    #[must_use]
    pub fn unsettled(&mut self) -> alloc::vec::Vec<UnsettledMessage> {
        self.world().unsettled().all()
    }

    /// One of [`Self::unsettled`], without a walk through all.
    #[cfg(feature = "open")]
    #[doc(hidden)]
    #[must_use]
    pub fn unsettled_message(&mut self, id: MessageId) -> Option<UnsettledMessage> {
        self.world().unsettled().get(id)
    }

    /// What this node knows about hybrid encryption with a peer, if anything.
    #[cfg(feature = "hybrid")]
    #[must_use]
    pub fn pair_status(&mut self, peer: &PublicKey) -> Option<crate::api::PairStatus> {
        let mut world = self.world();
        world.open.hybrid()?.status(world.cx.now, peer)
    }

    /// The id of the application's newest unsettled message to a recipient's port 0. Spec ORD-1.
    #[cfg(feature = "open")]
    #[doc(hidden)]
    pub fn newest_unsettled(&mut self, to: &PublicKey) -> Option<crate::wire::MessageId> {
        let world = self.world();
        let contacts = &world.session.contacts;
        let to = contacts.get(contacts.find(to)?)?;
        let mut messages =
            crate::flow::Outgoing::to(to)?.of_port(&world.delivery.outbox, Default::default());
        messages.next().map(|message| message.id)
    }

    /// How far wall time has moved ahead without a witness. Spec CON-26.
    #[cfg(feature = "open")]
    #[doc(hidden)]
    pub fn unconfirmed_time(&self, now: Instant) -> crate::report::Unconfirmed {
        self.clock.unconfirmed(now)
    }

    /// Tells the node so, usually before it gets its records. A time that has witnesses stays confirmed. Spec DRV-45.
    #[cfg(feature = "open")]
    #[doc(hidden)]
    pub fn set_unconfirmed_time(&mut self, now: Instant, amount: crate::report::Unconfirmed) {
        let has_witness = crate::neighbour::clocks::has_witness(&self.world().cx);
        if !has_witness {
            self.clock.set_unconfirmed(now, amount);
        }
    }

    /// Moves the restored messages whose expiry is among `ends` by some seconds. Without `ends`, it moves those whose
    /// life must not grow. Spec DRV-47.
    #[cfg(feature = "open")]
    #[doc(hidden)]
    pub fn redate_messages(&mut self, ends: Option<&core::ops::Range<u64>>, by: i64) {
        self.world().redate_messages(ends, by);
    }

    /// Whether this sender's unconfirmed messages take so much room that more should wait elsewhere. Spec FLW-25.
    #[cfg(feature = "open")]
    #[doc(hidden)]
    pub fn is_crowding_inbox(&mut self, from: &PublicKey) -> bool {
        let world = self.world();
        let contact = world.session.contacts.0.by_key(from.as_bytes());
        contact.is_some_and(|from| crate::flow::is_crowding(&world.cx.out, &world.delivery, from))
    }

    /// All nodes whose peer record is stored here, oldest entry first. Spec OVL-9.
    #[cfg(feature = "open")]
    #[must_use]
    pub fn known_peers(&mut self) -> alloc::vec::Vec<crate::open::peers::PeerInfo> {
        let mut world = self.world();
        world.open.peers(&world.cx, &world.routing)
    }

    /// The open network as this node sees it. All values are zero if the node takes no part in one.
    #[cfg(feature = "open")]
    #[must_use]
    pub fn network_status(&mut self) -> crate::open::overlay::NetworkStatus {
        let mut world = self.world();
        world.open.status(&world.cx)
    }

    /// How neighbours see this node, and the kind of NAT that it is behind. Unknown without traversal.
    #[cfg(feature = "open")]
    pub fn nat(&mut self) -> crate::report::NatStatus {
        let mut world = self.world();
        world.open.nat(&world.cx)
    }

    /// The node's storage, for tests that search it for leftover secrets.
    #[doc(hidden)]
    pub const fn storage(&self) -> &S {
        &self.storage
    }
}

impl From<DropReason> for Verdict {
    fn from(reason: DropReason) -> Self {
        Self::Dropped(reason)
    }
}

impl From<Fault> for Verdict {
    fn from(fault: Fault) -> Self {
        match fault {
            Fault::Refused(refusal) => Self::Refused(refusal),
            Fault::Dropped(reason) => Self::Dropped(reason),
        }
    }
}

/// Nothing a node needs to be woken for is ever further away than housekeeping.
const _: () = assert!(HOUSEKEEPING.as_millis() > Span::ZERO.as_millis());
