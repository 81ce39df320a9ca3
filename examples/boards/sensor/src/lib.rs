//! A sleeping sensor and a repeater for LoRa, both set up by a page of flash.
#![no_std]

#[cfg(feature = "board")]
pub mod board;
mod identity;
pub mod repeater;
pub mod sensor;

pub use identity::{identity, provisioned};
