//! ToM on LoRa and other packet radios, without `std`, an allocator or a particular executor.
//!
//! The protocol is [`tom_core::radio::Mesh`]. This crate adds the I/O: a [`Radio`] moves packets, and a [`Station`]
//! runs a node and its mesh on one.
//!
//! ```
//! use tom_core::api::{Event, MessageState, Outgoing, Output};
//! use tom_core::{identity::{PublicKey, SoftKeys}, storage::Leaf};
//! use tom_radio::{Clock, Radio, Station};
//!
//! /// Sends a reading, and returns whether it was proven.
//! async fn report<R: Radio>(
//!     station: &mut Station<'_, Leaf, SoftKeys, R, impl Clock, 16, 2_560, 0>,
//!     to: PublicKey,
//! ) -> Result<bool, R::Error> {
//!     let Ok(sent) = station.node.send_message(station.clock.now(), Outgoing::new(to, b"21.5 C")) else {
//!         return Ok(false);
//!     };
//!     let end = station.run(None, |output| match output {
//!         Output::Notify(Event::Message { id, state: MessageState::Delivered }) if id == sent => Some(true),
//!         Output::Notify(Event::Message { id, state: MessageState::Expired }) if id == sent => Some(false),
//!         _ => None,
//!     });
//!     Ok(end.await? == Some(true))
//! }
//! ```
#![cfg_attr(docsrs, feature(doc_cfg))]
#![no_std]
#![allow(
    async_fn_in_trait,
    reason = "firmware has one thread, and other callers know their radio's type"
)]

#[cfg(feature = "rnode")]
extern crate std;

#[cfg(feature = "lora-phy")]
pub mod phy;
#[cfg(feature = "rnode")]
pub mod rnode;
mod station;

use tom_core::radio::{Lora, Medium};
use tom_core::time::Instant;

pub use station::Station;

/// A packet that a radio has received.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Heard {
    /// The packet's length in bytes.
    pub len: usize,
    /// The packet's signal-to-noise ratio in dB, or 0 if the radio does not measure it.
    pub snr: i8,
}

/// A half-duplex packet radio. It drops damaged packets.
///
/// On LoRa it puts one lead byte before each packet that it sends, and strips it from each that it receives, as an
/// RNode does. Spec RAD-2.
pub trait Radio {
    /// Why the radio failed.
    type Error: core::fmt::Debug;

    /// The radio's modulation, which determines [the airtime](Medium::airtime) of a packet. The mesh must use the same
    /// one.
    fn medium(&self) -> Medium;

    /// Transmits a packet at once.
    async fn send(&mut self, packet: &[u8]) -> Result<(), Self::Error>;

    /// Waits for a packet. Dropping the future must not lose one, or abort one that is arriving.
    async fn receive(&mut self, buf: &mut [u8; 255]) -> Result<Heard, Self::Error>;

    /// Whether nobody else is transmitting.
    async fn is_clear(&mut self) -> Result<bool, Self::Error>;

    /// Switches the receiver off until the next call of another method. By default it stays on.
    async fn sleep(&mut self) -> Result<(), Self::Error> {
        Ok(())
    }
}

/// A monotonic clock that keeps running in sleep.
pub trait Clock {
    /// The current time.
    fn now(&self) -> Instant;

    /// Sleeps until `at`.
    async fn sleep_until(&self, at: Instant);
}

/// Returns `lora` with an RNode's timing. Every radio that shares a channel with an RNode needs this timing.
///
/// The modem's preamble has 18 symbols and lasts at least 24 ms. Before each packet it waits for 2 to 16 slots, each
/// of 12 symbols but between 24 and 100 ms. It waits longer after heavy use.
#[must_use]
pub const fn like_rnode(lora: Lora) -> Lora {
    const fn clamp(value: u64, least: u16, most: u16) -> u16 {
        if value < least as u64 {
            least
        } else if value > most as u64 {
            most
        } else {
            value as u16
        }
    }
    let chips: u64 = 1 << clamp(lora.spreading as u64, 7, 12);
    let hz = if lora.bandwidth == 0 {
        1
    } else {
        lora.bandwidth as u64
    };
    let slot = clamp((12_000 * chips).div_ceil(hz), 24, 100);
    lora.preamble(clamp((24 * hz).div_ceil(1_000 * chips), 18, 1_000))
        .delay(16 * slot)
}
