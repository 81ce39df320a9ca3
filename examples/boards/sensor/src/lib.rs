//! A sensor without a clock. It joins a gateway over its radio, and reports to one address.
#![no_std]

#[cfg(feature = "board")]
pub mod board;
mod identity;

use core::convert::Infallible;
use core::mem::MaybeUninit;

use tom_core::api::{Event, MessageState, Outgoing, Output};
use tom_core::entropy::Seed;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::radio::{Medium, Mesh, MeshSettings};
use tom_core::storage::Leaf;
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;
use tom_core::{Node, Settings};
use tom_radio::{Clock, Radio, Station};

pub use identity::identity;

/// How often it reports. A reading also lives this long, so that old ones do not fill the outbox.
pub const EVERY: Span = Span::from_secs(3_600);

/// The smallest mesh. It holds a leaf's whole outbox or two of its longest envelopes, and nothing for others.
const ITEMS: usize = 8;
const BYTES: usize = 2_400;

type LeafNode = Node<&'static mut Leaf, &'static SoftKeys>;

/// All that is large. It starts as zeros, so a static of it takes no flash.
pub struct Memory {
    tables: Leaf,
    buf: [u8; Leaf::CAPACITIES.max_output()],
    keys: MaybeUninit<SoftKeys>,
    lent_keys: MaybeUninit<&'static SoftKeys>,
    node: MaybeUninit<LeafNode>,
    mesh: MaybeUninit<Mesh<ITEMS, BYTES, 0>>,
}

impl Memory {
    /// Memory that no sensor uses yet.
    #[must_use]
    pub const fn unused() -> Self {
        Self {
            tables: Leaf::new(),
            buf: [0; _],
            keys: MaybeUninit::uninit(),
            lent_keys: MaybeUninit::uninit(),
            node: MaybeUninit::uninit(),
            mesh: MaybeUninit::uninit(),
        }
    }
}

/// A leaf on a radio.
pub struct Sensor<R, T> {
    station: Station<'static, &'static mut Leaf, &'static SoftKeys, R, T, ITEMS, BYTES, 0>,
    to: PublicKey,
}

impl<R: Radio, T: Clock> Sensor<R, T> {
    /// A sensor with the identity `secret` that reports to `to`. `seed` must be new at every start.
    ///
    /// It keeps a duty cycle of 1 % and relays for nobody. `None`: the mesh cannot use the radio's medium.
    #[inline(never)]
    pub fn new(
        memory: &'static mut Memory,
        radio: R,
        clock: T,
        secret: [u8; 32],
        seed: Seed,
        to: PublicKey,
    ) -> Option<Self> {
        let settings = match radio.medium() {
            medium @ Medium::Lora(lora) => MeshSettings::lora(lora.spreading).medium(medium),
            _ => return None,
        };
        let (now, settings) = (clock.now(), settings.relay(false).join(true));
        let keys = &*place(&mut memory.keys, || Some(SoftKeys::from_seed(secret)))?;
        let mesh = || Mesh::new(keys.public(), settings, &seed, now).ok();
        let mesh = place(&mut memory.mesh, mesh)?;
        let tables = &mut memory.tables;
        let node = || Node::with_settings(tables, keys, Settings::leaf(), seed, now).ok();
        let station = Station {
            node: place(&mut memory.node, node)?,
            mesh,
            keys: memory.lent_keys.write(keys),
            buf: &mut memory.buf,
            radio,
            clock,
        };
        Some(Self { station, to })
    }

    /// Reports [every hour](EVERY), for ever.
    ///
    /// # Errors
    /// The radio failed.
    pub async fn run<'a>(
        &mut self,
        mut read: impl FnMut() -> &'a [u8],
    ) -> Result<Infallible, R::Error> {
        loop {
            self.send(&mut read).await?;
            self.listen(EVERY, None).await?;
        }
    }

    /// Sends a reading. The node refuses until a gateway has told the time, so this tries ever more seldom.
    ///
    /// # Errors
    /// The radio failed.
    pub async fn send<'a>(
        &mut self,
        mut read: impl FnMut() -> &'a [u8],
    ) -> Result<MessageId, R::Error> {
        let mut wait = Span::from_secs(4);
        loop {
            let (now, mut reading) = (self.station.clock.now(), Outgoing::new(self.to, read()));
            reading.lifetime = Some(EVERY);
            if let Ok(id) = self.station.node.send_message(now, reading) {
                return Ok(id);
            }
            self.listen(wait, None).await?;
            wait = wait.times(2).min(EVERY);
        }
    }

    /// Runs the node for this long, or until the message `awaited` is proven. Returns whether it was.
    ///
    /// # Errors
    /// The radio failed.
    pub async fn listen(
        &mut self,
        span: Span,
        awaited: Option<MessageId>,
    ) -> Result<bool, R::Error> {
        let until: Instant = self.station.clock.now().plus(span);
        loop {
            let news = self.station.run(Some(until), |output| match output {
                Output::Deliver(message) => Some(Some(message.id)),
                Output::Notify(Event::Message {
                    id,
                    state: MessageState::Delivered,
                }) if Some(id) == awaited => Some(None),
                _ => None,
            });
            match news.await? {
                // This sensor takes no orders. Confirming a message frees its room.
                Some(Some(message)) => {
                    let _gone = self.station.node.confirm(self.station.clock.now(), message);
                }
                proof => return Ok(proof.is_some()),
            }
        }
    }
}

/// Makes a part in a call of its own, whose stack is free again before the next part.
#[inline(never)]
fn place<T>(room: &mut MaybeUninit<T>, make: impl FnOnce() -> Option<T>) -> Option<&mut T> {
    Some(room.write(make()?))
}
