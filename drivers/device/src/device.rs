//! The loop between a node, its link, its records and its application.

use core::mem::MaybeUninit;

use tom_core::Node;
use tom_core::api::{Event, Input, MessageState, Outgoing, Output, Record, RecordKey, RecordKind};
use tom_core::config::Profile;
use tom_core::entropy::{Drbg, Seed};
use tom_core::error::{ConfigError, Refusal};
use tom_core::identity::{PublicKey, SoftKeys};
use tom_core::link::packet::{DATA_HEAD, DATA_OVERHEAD};
use tom_core::storage::{Leaf, Storage};
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::{FRAME_HEAD_LEN, MessageId};

use crate::link::{Link, Turn};
use crate::replies::{Replies, Reply};
use crate::{Application, Error, Page, Records, SendError, Volatile};

const MAX_OUTPUT: usize = Leaf::CAPACITIES.max_output();
/// An output of the node, with room for what a Noise link adds in front and behind.
type Buffer = [u8; MAX_OUTPUT + DATA_OVERHEAD];

/// All that is large in a device with the tables `T` and the link `L`. A static of it takes no flash.
pub struct Memory<'m, T: Storage, L> {
    tables: T,
    buf: Buffer,
    node: MaybeUninit<Node<&'m mut T>>,
    link: MaybeUninit<L>,
}

impl<T: Storage, L> Memory<'_, T, L> {
    /// Memory around these empty tables.
    pub const fn new(tables: T) -> Self {
        Self {
            tables,
            buf: [0; _],
            node: MaybeUninit::uninit(),
            link: MaybeUninit::uninit(),
        }
    }
}

/// What every device starts from.
#[non_exhaustive]
pub struct Start<'a> {
    /// The secret of its identity: 32 random bytes that it draws once, and keeps.
    pub secret: &'a [u8; 32],
    /// Random bytes that are new at every start.
    pub seed: Seed,
    /// Its monotonic clock.
    pub now: Instant,
    /// Wall time, if it has a clock that runs through a restart.
    pub time: Option<UnixTime>,
    /// Who commands it: the recipient of its [page](crate::Page). Only its messages are guarded against replays and delays.
    pub owner: Option<PublicKey>,
    /// Whether it drops the messages of all but its `owner`, unproven and before it keeps anything of them.
    pub only_owner: bool,
}

impl<'a> Start<'a> {
    /// A start without wall time.
    #[must_use]
    pub const fn new(secret: &'a [u8; 32], seed: Seed, now: Instant) -> Self {
        Self {
            secret,
            seed,
            now,
            time: None,
            owner: None,
            only_owner: false,
        }
    }

    /// Takes messages from this node, and no other.
    #[must_use]
    pub const fn owned_by(mut self, owner: PublicKey) -> Self {
        self.owner = Some(owner);
        self.only_owner = true;
        self
    }
}

/// What the firmware may switch off until the next call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Sleep {
    /// When [`Device::run`] is due.
    pub wake_at: Option<Instant>,
    /// Whether the receiver has to stay on.
    pub listens: bool,
    /// Whether nothing is under way and each message has had its outcome, so that the device may lose its RAM and
    /// ignore `wake_at`.
    pub may_power_off: bool,
}

impl Sleep {
    #[cfg(feature = "member")]
    pub(crate) const LISTENING: Self = Self {
        wake_at: None,
        listens: true,
        may_power_off: false,
    };

    pub(crate) fn at_most_until(mut self, deadline: Option<Instant>) -> Self {
        if deadline.is_some_and(|at| self.wake_at.is_none_or(|wake_at| at < wake_at)) {
            self.wake_at = deadline;
        }
        self
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum StoreHealth {
    Works,
    SaveFailed,
    /// Nothing may be saved after a removal that failed. Spec DRV-18.
    Broken,
}

/// The id that the application gets for a message of this device, and that the recipient sees. Spec DRV-49.
fn public_id(id: MessageId, sender: &PublicKey) -> MessageId {
    MessageId(id.sent_by(sender.handle()).id_bytes())
}

/// A node with its link and its records. See the [crate](crate).
pub struct Device<'m, T: Storage, L, R = Volatile> {
    pub(crate) node: &'m mut Node<&'m mut T>,
    pub(crate) link: &'m mut L,
    pub(crate) buf: &'m mut Buffer,
    records: R,
    health: StoreHealth,
    only_owner: bool,
}

impl<'m, T: Storage, L: Link, R: Records> Device<'m, T, L, R> {
    /// Builds a device and reads its records back. A message whose handling was cut off is unproven, so its sender
    /// repeats it.
    pub fn start(
        memory: &'m mut Memory<'m, T, L>,
        start: &Start<'_>,
        settings: &L::Settings,
        mut records: R,
        app: &mut dyn Application,
    ) -> Result<Self, Error> {
        if [[0; 32], [0xFF; 32]].contains(start.secret) {
            return Err(Error::BlankSecret);
        }
        tom_core::crypto::forbid_memo();
        let cursor = records.cursor();
        let counted = cursor
            .as_ref()
            .map(|_| records.count_boot(&start.seed))
            .transpose()?;
        let mut seeds = Drbg::new(counted.as_ref().unwrap_or(&start.seed), "device");
        let tables = &mut memory.tables;
        if tables.capacities().max_output() > MAX_OUTPUT {
            return Err(Error::Tables(ConfigError::MaxFrame));
        }
        let node = place(&mut memory.node, || {
            let keys = SoftKeys::from_seed(*start.secret);
            let mut settings = L::node_settings(settings).durable(cursor.is_some());
            settings.is_device = settings.profile != Profile::Full;
            Node::with_settings(tables, keys, settings, seeds.seed(), start.now)
                .map_err(Error::Tables)
        })?;
        if let Some(owner) = &start.owner {
            node.set_owner(owner, start.only_owner);
        }
        let link = L::build(
            &mut memory.link,
            settings,
            node.public(),
            &seeds.seed(),
            start.now,
        )?;
        if let Some(time) = link.resume(settings, node.keys(), start) {
            node.clock(start.now, time);
            records.clock(time);
        }
        let mut device = Self {
            node,
            link,
            buf: &mut memory.buf,
            records,
            health: StoreHealth::Works,
            only_owner: start.only_owner,
        };
        if let Some(cursor) = cursor {
            device.restore(start.now, cursor, app)?;
        }
        Ok(device)
    }

    /// The node gets no reply before the last record. Spec DRV-16.
    fn restore(
        &mut self,
        now: Instant,
        mut cursor: R::Cursor,
        app: &mut dyn Application,
    ) -> Result<(), Error> {
        let mut replies = Replies::default();
        let mut interrupted: Option<RecordKey> = None;
        while let Some(loaded) = self.records.load(&mut cursor, self.buf)? {
            let Some(record) = loaded else { continue };
            if record.key.kind != RecordKind::Inbox {
                let _may_be_refused = self.node.handle_input(now, Input::Restored(record));
                while self.handle_output(now, app, &mut replies) {}
            } else if let Some(older) = interrupted.replace(record.key) {
                // It only counts interruptions, and its sender has moved on. Spec DEV-10.
                self.records
                    .remove(older)
                    .then_some(())
                    .ok_or(Error::Storage)?;
            }
        }
        self.drain_with(now, app, &mut replies);
        Ok(())
    }

    /// Accepts a message. With records, it is in the flash when this succeeds, and so outlives a power cut. Spec DRV-30.
    /// The bytes of the result are the id that the recipient sees.
    pub fn send(
        &mut self,
        now: Instant,
        message: Outgoing<'_>,
        app: &mut dyn Application,
    ) -> Result<MessageId, SendError> {
        let id = self.accept(now, message).map_err(SendError::Refused)?;
        let id = public_id(id, self.node.public());
        if self.records.cursor().is_some() && !self.drain(now, app) {
            return Err(SendError::NotStored(id));
        }
        Ok(id)
    }

    pub(crate) fn accept(
        &mut self,
        now: Instant,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Refusal> {
        let accepted = self.node.send_message(now, message);
        // If the outbox is full, the gateway may be back by now.
        if accepted.is_ok() || self.link.has_rested(now) {
            self.link.wake(now);
        }
        accepted
    }

    /// Takes a packet, and may overwrite it.
    pub fn receive(
        &mut self,
        now: Instant,
        packet: &mut [u8],
        from: L::Source,
        app: &mut dyn Application,
    ) {
        self.drain(now, app);
        let node = &mut *self.node;
        let opened = self
            .link
            .receive(&mut Turn { now, node, app }, packet, from);
        let Some((link, mut rest)) = opened else {
            return;
        };
        // A sensor's inbox holds one message, and a datagram may have several.
        while let Some(bytes) = next_frame(&mut rest) {
            self.drain(now, app);
            let node = &mut *self.node;
            Turn { now, node, app }.feed(Input::Datagram { link, bytes });
        }
    }

    /// Does all that is due.
    pub fn run(&mut self, now: Instant, app: &mut dyn Application) -> Sleep {
        self.drain(now, app);
        if self.node_due(now).is_some_and(|at| at <= now) {
            self.node.tick(now);
        }
        loop {
            self.drain(now, app);
            if !self.link.advance(
                &mut Turn {
                    now,
                    node: self.node,
                    app,
                },
                self.buf,
            ) {
                break;
            }
        }
        let due = self.node_due(now);
        let mut sleep = self.link.sleep(now).at_most_until(due);
        sleep.may_power_off &= due.is_none_or(|at| at > now) && !self.node.has_unsettled();
        sleep
    }

    /// Devices that have collided have the same timers, so each is late by a time of its own. Spec DEV-11.
    fn node_due(&self, now: Instant) -> Option<Instant> {
        const GOLDEN_RATIO: u32 = 0x9E37_79B9;
        let at = self.node.next_deadline()?.at;
        let own = u32::from_le_bytes(*self.node.public().as_bytes().first_chunk()?);
        let share = (own ^ at.as_millis() as u32).wrapping_mul(GOLDEN_RATIO);
        let delay = (self.link.spread(now).as_millis() * u64::from(share)) >> u32::BITS;
        Some(at.plus(Span::from_millis(delay)))
    }

    pub(crate) fn can_follow(&self, page: &Page) -> bool {
        page.recipient != *self.address() && self.link.can_follow(page)
    }

    pub(crate) fn set_owner(&mut self, owner: &PublicKey) {
        self.node.set_owner(owner, self.only_owner);
    }

    /// Unproven messages stay, and leave through the page's gateway.
    pub(crate) fn follow(&mut self, now: Instant, page: &Page) {
        self.set_owner(&page.recipient);
        self.link
            .change_gateway(now, self.node.keys(), &page.gateway);
    }

    /// Carries out all outputs. Returns whether each record among them was saved.
    #[inline(never)]
    fn drain(&mut self, now: Instant, app: &mut dyn Application) -> bool {
        let mut replies = Replies::default();
        self.drain_with(now, app, &mut replies);
        !replies.has_failed_save
    }

    fn drain_with(&mut self, now: Instant, app: &mut dyn Application, replies: &mut Replies) {
        loop {
            let had_output = self.handle_output(now, app, replies);
            let has_replied = replies.offer(&mut Turn {
                now,
                node: self.node,
                app,
            });
            if !had_output && !has_replied {
                return;
            }
        }
    }

    /// Carries out the node's next output. Returns false if there is none.
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others need nothing from firmware"
    )]
    fn handle_output(
        &mut self,
        now: Instant,
        app: &mut dyn Application,
        replies: &mut Replies,
    ) -> bool {
        let turn = &mut Turn {
            now,
            node: self.node,
            app,
        };
        let is_broken = self.health == StoreHealth::Broken;
        let is_device = turn.node.settings().is_device;
        let Ok(Some(output)) = turn
            .node
            .poll_output(&mut self.buf[DATA_HEAD..DATA_HEAD + MAX_OUTPUT])
        else {
            return false;
        };
        let mut reply = None;
        match output {
            Output::Transmit(transmit) => {
                let (link, len) = (transmit.link, transmit.bytes.len());
                self.link.transmit(turn, link, self.buf, len);
            }
            Output::Close(link) => self.link.close(now, link),
            Output::Dial { peer, candidates } => self.link.dial(turn, peer, candidates),
            Output::Deliver(message) => {
                // Spec DEV-10.
                match core::mem::take(&mut replies.interruptions) {
                    0 => turn.app.on_message(&message),
                    2.. if cfg!(feature = "records") => {
                        turn.node.decline(message.id);
                        return true;
                    }
                    _ => turn.app.on_repeated_message(&message),
                }
                reply = Some(Reply::Taken(message.id));
            }
            Output::Notify(Event::Message {
                id,
                state: state @ (MessageState::Delivered | MessageState::Expired),
            }) => {
                let id = public_id(id, turn.node.public());
                turn.app.on_outcome(id, state == MessageState::Delivered);
            }
            Output::Persist(record) => {
                if let Some(time) = turn.node.time(now) {
                    self.records.clock(time);
                }
                let mut saved = record;
                let is_inbox = record.key.kind == RecordKind::Inbox;
                if is_inbox {
                    replies.interruptions = self.records.version_of(record.key);
                    saved = handling(record.key, replies.interruptions);
                }
                let ok = !is_broken && self.records.save(&saved);
                if !is_broken {
                    self.health = if ok {
                        StoreHealth::Works
                    } else {
                        StoreHealth::SaveFailed
                    };
                }
                replies.has_failed_save |= !ok;
                // A full node would prove a message as soon as its record is durable. Spec DEV-10.
                reply = (!is_inbox || is_device).then_some(Reply::Persisted {
                    key: record.key,
                    version: record.version,
                    ok,
                });
            }
            Output::Forget(key) if !is_broken && !self.records.remove(key) => {
                self.health = StoreHealth::Broken
            }
            _ => {}
        }
        if reply.is_some_and(|reply| !replies.push(reply)) {
            self.health = StoreHealth::Broken;
        }
        true
    }

    /// Whether the flash is full or has failed. Messages then wait; if that lasts, restart the device.
    #[must_use]
    pub fn has_storage_failed(&self) -> bool {
        self.health != StoreHealth::Works
    }

    /// The device's address, for its label and the gateway's list.
    #[must_use]
    pub fn address(&self) -> &PublicKey {
        self.node.public()
    }

    /// Wall time, once the device knows it.
    #[must_use]
    pub fn time(&self, now: Instant) -> Option<UnixTime> {
        self.node.time(now)
    }

    /// The node, for its counters, its role and its score.
    pub fn node(&mut self) -> &mut Node<&'m mut T> {
        self.node
    }
}

/// The record of a message that is about to be handled. It needs no payload, since no proof leaves before the handler
/// has returned. Its version counts the tries. Spec DEV-10.
const fn handling(key: RecordKey, interruptions: u32) -> Record<'static> {
    Record {
        key,
        version: interruptions.saturating_add(1),
        bytes: &[],
    }
}

/// Splits off one frame, or all that is left if that is none.
fn next_frame<'p>(datagram: &mut &'p mut [u8]) -> Option<&'p mut [u8]> {
    let len = match **datagram {
        [] => return None,
        [_, low, high, ..] => FRAME_HEAD_LEN + usize::from(u16::from_le_bytes([low, high])),
        _ => datagram.len(),
    };
    datagram.split_off_mut(..len.min(datagram.len()))
}

/// Makes a part in a call of its own, whose stack is free again before the next part.
#[inline(never)]
fn place<T>(
    room: &mut MaybeUninit<T>,
    make: impl FnOnce() -> Result<T, Error>,
) -> Result<&mut T, Error> {
    Ok(room.write(make()?))
}
