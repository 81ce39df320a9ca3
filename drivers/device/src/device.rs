//! The loop between a node, its link, its records and its application.

use core::mem::MaybeUninit;

use tom_core::Node;
use tom_core::api::{Event, Input, MessageState, Outgoing, Output};
use tom_core::entropy::{Drbg, Seed};
use tom_core::error::ConfigError;
use tom_core::identity::{PublicKey, SoftKeys};
use tom_core::link::packet::{DATA_HEAD, DATA_OVERHEAD};
use tom_core::storage::{Leaf, Storage};
use tom_core::time::{Instant, UnixTime};
use tom_core::wire::MessageId;

use crate::link::{Link, Turn};
use crate::replies::{Replies, Reply};
use crate::{Application, Error, Records, SendError, Volatile};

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
        }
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
    /// Whether nothing is under way, so that the device may lose its RAM and ignore `wake_at`.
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

/// A node with its link and its records. See the [crate](crate).
pub struct Device<'m, T: Storage, L, R = Volatile> {
    pub(crate) node: &'m mut Node<&'m mut T>,
    pub(crate) link: &'m mut L,
    pub(crate) buf: &'m mut Buffer,
    records: R,
    health: StoreHealth,
}

impl<'m, T: Storage, L: Link, R: Records> Device<'m, T, L, R> {
    /// Builds a device and reads its records back. `app` gets the messages that a power cut kept from it.
    pub fn start(
        memory: &'m mut Memory<'m, T, L>,
        start: &Start<'_>,
        settings: &L::Settings,
        mut records: R,
        app: &mut dyn Application,
    ) -> Result<Self, Error> {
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
            let settings = L::node_settings(settings).durable(cursor.is_some());
            Node::with_settings(tables, keys, settings, seeds.seed(), start.now)
                .map_err(Error::Tables)
        })?;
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
        while let Some(loaded) = self.records.load(&mut cursor, self.buf)? {
            if let Some(record) = loaded {
                let _may_be_refused = self.node.handle_input(now, Input::Restored(record));
                while self.handle_output(now, app, &mut replies) {}
            }
        }
        self.drain_with(now, app, &mut replies);
        Ok(())
    }

    /// Accepts a message. With records, it is in the flash when this succeeds, and so outlives a power cut. Spec DRV-30.
    pub fn send(
        &mut self,
        now: Instant,
        message: Outgoing<'_>,
        app: &mut dyn Application,
    ) -> Result<MessageId, SendError> {
        let id = self
            .node
            .send_message(now, message)
            .map_err(SendError::Refused)?;
        self.link.wake(now);
        if self.records.cursor().is_some() && !self.drain(now, app) {
            return Err(SendError::NotStored(id));
        }
        Ok(id)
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
        self.link.receive(
            &mut Turn {
                now,
                node: self.node,
                app,
            },
            packet,
            from,
        );
    }

    /// Does all that is due.
    pub fn run(&mut self, now: Instant, app: &mut dyn Application) -> Sleep {
        self.drain(now, app);
        if self.node.next_deadline().is_some_and(|due| due.at <= now) {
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
        let due = self.node.next_deadline().map(|due| due.at);
        let mut sleep = self.link.sleep(now).at_most_until(due);
        sleep.may_power_off &= due.is_none_or(|at| at > now);
        sleep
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
                turn.app.on_message(&message);
                reply = Some(Reply::Taken(message.id));
            }
            Output::Notify(Event::Message {
                id,
                state: MessageState::Delivered,
            }) => turn.app.on_outcome(id, true),
            Output::Notify(Event::Message {
                id,
                state: MessageState::Expired,
            }) => turn.app.on_outcome(id, false),
            Output::Persist(record) => {
                if let Some(time) = turn.node.time(now) {
                    self.records.clock(time);
                }
                let ok = !is_broken && self.records.save(&record);
                if !is_broken {
                    self.health = if ok {
                        StoreHealth::Works
                    } else {
                        StoreHealth::SaveFailed
                    };
                }
                replies.has_failed_save |= !ok;
                reply = Some(Reply::Persisted {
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

/// Makes a part in a call of its own, whose stack is free again before the next part.
#[inline(never)]
fn place<T>(
    room: &mut MaybeUninit<T>,
    make: impl FnOnce() -> Result<T, Error>,
) -> Result<&mut T, Error> {
    Ok(room.write(make()?))
}
