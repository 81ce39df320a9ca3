//! The medium's speed, and the times that follow from it. Spec: radio, "Time".

use super::divide::div;
use super::packet::{ACK_PACKET, LEAST_PACKET};
use crate::api::LinkId;
use crate::time::Span;

/// A LoRa modulation with an explicit header and a checksum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Lora {
    /// The spreading factor, 7 to 12.
    pub spreading: u8,
    /// The bandwidth in Hz, 7,800 to 1,625,000.
    pub bandwidth: u32,
    /// The denominator of the coding rate, 5 to 8.
    pub coding: u8,
    /// The length of the preamble in symbols, at least 6.
    pub preamble: u16,
    /// The milliseconds for which a modem with its own back-off, such as an RNode, may hold a packet on a clear
    /// channel. Every node of a channel with such a modem needs this setting. Otherwise the node repeats packets whose
    /// answer is on its way.
    pub delay: u16,
}

impl Lora {
    setters! {
        bandwidth: u32,
        coding: u8,
        preamble: u16,
        delay: u16,
    }

    /// A modulation with this spreading factor, 125 kHz of bandwidth, a coding rate of 4/5 and a preamble of 8 symbols.
    #[must_use]
    pub const fn sf(spreading: u8) -> Self {
        Self {
            spreading,
            bandwidth: 125_000,
            coding: 5,
            preamble: 8,
            delay: 0,
        }
    }

    /// The airtime of this many bytes, by Semtech's formula (AN1200.13).
    fn airtime_ms(&self, bytes: u32) -> u64 {
        let sf = u32::from(self.spreading.clamp(7, 12));
        // Symbols of 16 ms or more carry two bits less.
        let slow = 1_000 << sf >= self.bandwidth.saturating_mul(16);
        let blocks = (8 * bytes + 44)
            .saturating_sub(4 * sf)
            .div_ceil(4 * sf - if slow { 8 } else { 0 });
        let symbols = u32::from(self.preamble) + 8 + blocks * u32::from(self.coding);
        let ms_at_one_hertz = (u64::from(4 * symbols + 17) * 250) << sf;
        let bandwidth = u64::from(self.bandwidth.max(1));
        div(ms_at_one_hertz + bandwidth - 1, bandwidth)
    }
}

/// The medium that carries a mesh's packets. It must drop damaged packets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Medium {
    /// A LoRa channel. The radio puts one lead byte before each packet. Spec RAD-2.
    Lora(Lora),
    /// A medium other than LoRa, such as a slow line.
    Line {
        /// The medium's speed in bytes per second, at least 4.
        bytes_per_second: u32,
    },
    /// A line on which a packet may start so many milliseconds late.
    #[doc(hidden)]
    Bus { bytes_per_second: u32, delay: u16 },
}

impl Medium {
    /// How long a packet of the mesh takes on the medium, rounded up.
    #[must_use]
    pub fn airtime(&self, len: usize) -> Span {
        let len = len.min(255) as u32;
        Span::from_millis(match self {
            Self::Lora(lora) => lora.airtime_ms(len + 1),
            Self::Line { bytes_per_second }
            | Self::Bus {
                bytes_per_second, ..
            } => (1_000 * len).div_ceil(*bytes_per_second.max(&1)).into(),
        })
    }

    /// How late a packet may start.
    pub(super) fn delay(&self) -> Span {
        Span::from_millis(match self {
            Self::Lora(Lora { delay, .. }) | Self::Bus { delay, .. } => (*delay).into(),
            Self::Line { .. } => 0,
        })
    }

    /// How well a packet was heard, from 0 (barely) to 7, by its signal-to-noise ratio in dB. Spec RAD-21.
    pub(super) fn strength(&self, snr: i8) -> u64 {
        let Self::Lora(lora) = self else { return 0 };
        let floor = 10 - 5 * i32::from(lora.spreading) / 2;
        ((i32::from(snr) - floor) / 4)
            .clamp(0, 7)
            .unsigned_abs()
            .into()
    }
}

/// The settings of one node's mesh. All nodes of a channel need the same modulation; the other settings may differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MeshSettings {
    /// The medium that carries the packets.
    pub medium: Medium,
    /// The longest packet on the medium, 32 to 255 bytes. LoRa's lead byte counts.
    pub packet: u8,
    /// The share of any hour that this node may transmit, in thousandths. 1,000 means no limit.
    pub duty: u16,
    /// Whether the mesh repeats the packets of other nodes. Even the mesh of a leaf node can do so.
    pub relay: bool,
    /// Whether the mesh looks for a gateway, which gives it the time and makes its node reachable from outside.
    pub join: bool,
    /// Whether the node is a gateway: it has other links, and forwards between them and the radio. The mesh then needs
    /// room for guests.
    pub gateway: bool,
    /// Whether the receiver is off unless [an answer may come](super::Mesh::listens_until). The gateway then keeps
    /// the node's mail until the node sends. A sleeper cannot relay or be a gateway.
    pub sleeps: bool,
    /// The number by which the node knows its link to the channel. The links to guests take the next 65,535 numbers.
    pub link: LinkId,
}

impl MeshSettings {
    setters! {
        medium: Medium,
        packet: u8,
        duty: u16,
        relay: bool,
        join: bool,
        gateway: bool,
        sleeps: bool,
        link: LinkId,
    }

    /// Settings for a relay with [this spreading factor](Lora::sf) and a duty cycle of 1 %. No packet takes over 2.5 s.
    #[must_use]
    pub const fn lora(spreading: u8) -> Self {
        Self {
            medium: Medium::Lora(Lora::sf(spreading)),
            packet: match spreading {
                ..=9 => 222,
                10 => 115,
                _ => 55,
            },
            duty: 10,
            relay: true,
            join: false,
            gateway: false,
            sleeps: false,
            link: LinkId(0),
        }
    }

    /// Settings for one end of a line with this speed and maximum packet length. A line has no duty cycle.
    #[must_use]
    pub const fn line(bytes_per_second: u32, packet: u8) -> Self {
        Self {
            medium: Medium::Line { bytes_per_second },
            packet,
            duty: 1_000,
            relay: false,
            ..Self::lora(7)
        }
    }

    /// The longest packet that the mesh makes.
    pub(super) fn room(&self) -> usize {
        usize::from(self.packet).saturating_sub(matches!(self.medium, Medium::Lora(_)).into())
    }

    /// Checks the settings before a radio is started with them.
    ///
    /// # Errors
    /// A setting is out of range.
    pub fn check(&self) -> Result<(), MeshError> {
        let sound = match self.medium {
            Medium::Lora(lora) => {
                (7..=12).contains(&lora.spreading)
                    && (7_800..=1_625_000).contains(&lora.bandwidth)
                    && (5..=8).contains(&lora.coding)
                    && lora.preamble >= 6
            }
            Medium::Line { bytes_per_second }
            | Medium::Bus {
                bytes_per_second, ..
            } => bytes_per_second >= 4,
        };
        let longest = self.medium.airtime(self.room()).as_millis();
        if !sound || longest > 64_000 {
            Err(MeshError::Medium)
        } else if self.packet < LEAST_PACKET {
            Err(MeshError::Packet)
        } else if self.duty > 1_000 || longest + 4 > 2_880 * u64::from(self.duty) {
            Err(MeshError::Duty)
        } else if self.sleeps && (self.relay || self.gateway) {
            Err(MeshError::Sleep)
        } else {
            Ok(())
        }
    }
}

/// Why a mesh cannot be built.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MeshError {
    /// A value of the medium is out of range, or one packet would take over a minute.
    Medium,
    /// The longest packet is under 32 bytes.
    Packet,
    /// The duty cycle is over 1,000, or too small for one packet an hour.
    Duty,
    /// A gateway has no room for guests.
    Guests,
    /// A relay or a gateway is meant to sleep.
    Sleep,
}

impl core::fmt::Display for MeshError {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str(match self {
            Self::Medium => "the modulation is out of range or too slow: SF 7 to 12, 7.8 to 1,625 kHz, rate 4/5 to 4/8",
            Self::Packet => "a packet must hold at least 32 bytes",
            Self::Duty => "the duty cycle must be at most 100 %, and allow one packet an hour",
            Self::Guests => "a gateway's mesh needs room for guests",
            Self::Sleep => "a relay or a gateway cannot sleep",
        })
    }
}

impl core::error::Error for MeshError {}

/// The time that a node needs to read a packet and turn its radio round.
pub(super) const TURN: Span = Span::from_millis(100);

/// Every time constant of the mesh, in milliseconds. Spec RAD-9.
#[derive(Clone, Copy, Debug)]
pub(super) struct Times {
    /// The unit of random delays.
    pub(super) slot: u64,
    /// From the end of one packet to the end of the longest that can follow at once.
    pub(super) packet: u64,
    /// From the end of a packet to the end of a short answer.
    pub(super) reply: u64,
    /// What the node is told: a few hops and back, with a loss on the way.
    pub(super) round_trip: u64,
}

impl Times {
    pub(super) fn of(settings: &MeshSettings) -> Self {
        let air = |len| settings.medium.airtime(len).as_millis();
        let turn = TURN.as_millis() + settings.medium.delay().as_millis();
        let (slot, packet) = (air(0).max(10), air(settings.room()) + turn);
        Self {
            slot,
            packet,
            reply: turn + slot + air(ACK_PACKET),
            round_trip: 12 * packet,
        }
    }
}
