//! The table `[[carrier]]`: a line or a bus between whole engines, apart from the IP network.

use serde::{Deserialize, Serialize};
use tom_core::time as core_time;
use tom_engine::Carrier;

use super::defaults;
use super::format::values;
use crate::draw::Chance;
use crate::time::Span;

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct CarrierEntry {
    /// Its two ends, or all that are on a bus.
    pub(crate) nodes: Vec<u32>,
    /// Those of them that have no IP address.
    #[serde(default)]
    pub(crate) without_udp: Vec<u32>,
    #[serde(default)]
    pub(crate) medium: Medium,
    /// The longest packet, in bytes. A byte stream has none.
    pub(crate) longest: Option<u32>,
    /// Bits per second in each direction, or on the whole bus.
    #[serde(with = "values::speed")]
    pub(crate) speed: u64,
    /// From the end of sending to the arrival.
    #[serde(default)]
    pub(crate) delay: Span,
    /// The chance that a bit is flipped.
    #[serde(default)]
    pub(crate) bit_errors: Chance,
    /// The chance that a packet, or a piece of a stream, is lost.
    #[serde(default)]
    pub(crate) loss: Chance,
    /// A node's driver takes no output while so many bytes wait to be sent.
    #[serde(default = "defaults::int::<4_096>", with = "values::bytes")]
    pub(crate) queue: u32,
    #[serde(default)]
    pub(crate) metered: bool,
    /// The engines are not told its speed.
    #[serde(default)]
    pub(crate) undeclared: bool,
    /// Only the second play of twins has it.
    #[serde(default)]
    pub(crate) twin: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Medium {
    #[default]
    Bytes,
    Packets,
    Bus,
}

impl CarrierEntry {
    /// How long so many bytes occupy it.
    pub(crate) const fn time_for(&self, bytes: u64) -> Span {
        Span(Span::from_secs(bytes * 8).0 / self.speed)
    }

    pub(crate) const fn round_trip(&self) -> Span {
        Span(self.delay.0.saturating_mul(2))
    }

    /// What its user would tell an engine. Validation has checked the ranges.
    pub(crate) fn description(&self, is_gateway: bool) -> Carrier {
        let longest = self.longest.unwrap_or(0);
        let mut carrier = match self.medium {
            Medium::Bytes => Carrier::bytes(),
            Medium::Packets => Carrier::packets(longest as u16),
            Medium::Bus if is_gateway => Carrier::bus(longest as u8).gateway(),
            Medium::Bus => Carrier::bus(longest as u8),
        };
        if !self.undeclared {
            let round_trip = core_time::Span::from_millis(self.round_trip().as_millis());
            carrier = carrier.speed((self.speed / 8) as u32, round_trip);
        }
        if self.metered {
            carrier = carrier.metered();
        }
        carrier
    }
}
