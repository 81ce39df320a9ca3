//! ToM in firmware. A [`Device`] joins a node, its link, its records and its sleep, without I/O or an allocator.
//!
//! ```
//! use tom_core::{entropy::Seed, identity::PublicKey, storage::Sensor, time::Instant};
//! use tom_device::{Application, Device, Error, Memory, Start, Uplink, UplinkSettings, Volatile};
//!
//! fn first_reading(secret: &[u8; 32], seed: Seed, gateway: PublicKey, app: &mut dyn Application) -> Result<(), Error> {
//!     let mut memory = Memory::<_, Uplink>::new(Sensor::new()); // in firmware, a static
//!     let start = Start::new(secret, seed, Instant::ZERO);
//!     let link = UplinkSettings::new(gateway).sleeps(true);
//!     let mut device = Device::start(&mut memory, &start, &link, Volatile, app)?;
//!     // Call `run` again at `sleep.wake_at`, and after each `receive` and `send`.
//!     let sleep = device.run(Instant::ZERO, app);
//!     assert!(sleep.listens);
//!     Ok(())
//! }
//! ```
//!
//! | link | for |
//! |---|---|
//! | [`Air`] | a sensor or a repeater on LoRa |
//! | [`Uplink`] | a leaf with one gateway, over UDP or a serial line |
//! | `Member` | a member of the open network, over UDP |
//!
//! A device that takes commands should be [owned](Start::owned_by). With [`Pages`], its owner can move it, and
//! a [`Recovery`] key can give it another owner.
#![cfg_attr(docsrs, feature(doc_cfg))]
#![no_std]
#![warn(clippy::indexing_slicing)]

#[cfg(feature = "member")]
extern crate alloc;

mod air;
mod device;
mod link;
mod long_page;
mod noise;
mod page;
mod pages;
mod records;
mod recovery;
mod replies;

use core::net::SocketAddr;

use tom_core::api::Incoming;
use tom_core::error::{ConfigError, Refusal};
use tom_core::radio::MeshError;
use tom_core::wire::MessageId;

pub use air::{Air, AirSettings};
pub use device::{Device, Memory, Sleep, Start};
pub use link::Link;
pub use long_page::{Host, SecondGateway};
pub use noise::MAX_PACKET;
#[cfg(feature = "member")]
pub use noise::member::{Member, MemberSettings};
pub use noise::uplink::{Uplink, UplinkSettings};
pub use page::{Channel, Page};
pub use pages::{Change, Pages};
pub use records::{Records, Volatile};
pub use recovery::Recovery;

/// What a device calls while it runs.
pub trait Application {
    /// A message has arrived before its expiry. Check its sender, unless the device takes [only its
    /// owner's](Start::only_owner). The proof leaves after this has returned, so do not reset the device here.
    fn on_message(&mut self, message: &Incoming<'_>);

    /// Like [`on_message`](Self::on_message), for a message during whose first handling the device was reset. Only a
    /// device with records knows that. If it is reset again, the message gets no third call and no proof.
    fn on_repeated_message(&mut self, message: &Incoming<'_>) {
        self.on_message(message);
    }

    /// A message of this device has its recipient's proof, or has expired without one. A proof may still follow.
    fn on_outcome(&mut self, _id: MessageId, _is_proven: bool) {}

    /// Sends a packet of a Noise link, or drops it if there is no room. Those of an [`Uplink`] have no address.
    fn transmit(&mut self, _packet: &[u8], _to: Option<SocketAddr>) {}
}

/// Why a device does not start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Error {
    /// The tables do not suit the link. Their scratch buffer must have 1,200 bytes.
    Tables(ConfigError),
    /// A setting of the radio is out of range.
    Radio(MeshError),
    /// The records cannot be read or written.
    Storage,
    /// The secret is all zeros or all ones, as in blank flash. Anybody could act as such a device.
    BlankSecret,
}

impl core::fmt::Display for Error {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        match self {
            Self::Tables(why) => why.fmt(f),
            Self::Radio(why) => why.fmt(f),
            Self::Storage => f.write_str("the records cannot be read or written"),
            Self::BlankSecret => f.write_str("the secret is blank; draw 32 random bytes"),
        }
    }
}

impl core::error::Error for Error {}

/// Why a device has not accepted a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum SendError {
    /// Nothing has changed. Until the gateway has told the time, the reason is [`Refusal::NoClock`].
    Refused(Refusal),
    /// The flash is full or has failed. The message may be only in RAM, and leaves if the flash recovers.
    NotStored(MessageId),
}

impl core::fmt::Display for SendError {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        match self {
            Self::Refused(why) => why.fmt(f),
            Self::NotStored(_) => f.write_str("the message could not be stored"),
        }
    }
}

impl core::error::Error for SendError {}
