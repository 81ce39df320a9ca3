//! Whole nodes on a radio channel. Every transmission is checked against the duty cycle. Spec: radio.
#![allow(
    clippy::unwrap_used,
    clippy::wildcard_enum_match_arm,
    reason = "the air is part of each test, and each looks for one kind of thing"
)]

mod air;
mod airtime;
mod bounds;
mod channel;
mod gateway;
mod parts;
mod sleep;
mod ways;

use tom_core::radio::MeshSettings;

const SF9: MeshSettings = MeshSettings::lora(9);
const FRAG: u8 = 0x09;
const GOT: u8 = 0x0A;
const MISSING: u8 = 0x0B;
const ACK_GOT: u8 = 0x24;
const HOUR: u64 = 3_600;
