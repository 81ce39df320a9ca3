//! What a modem is set to, and the timing that follows.

use tom_core::radio::{Lora, Medium, MeshSettings};

/// A modem's settings. All nodes of a channel need the same frequency, bandwidth and spreading factor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RNodeSettings {
    /// The centre frequency in Hz.
    pub frequency: u32,
    /// The bandwidth in Hz, one that the modem's chip has: usually 125,000, 250,000 or 500,000.
    pub bandwidth: u32,
    /// The spreading factor, 7 to 12.
    pub spreading: u8,
    /// The denominator of the coding rate, 5 to 8.
    pub coding: u8,
    /// The power at the antenna socket in dBm.
    pub power: u8,
    /// The share of any hour that the modem may transmit, in thousandths. 1,000 means no limit.
    pub duty: u16,
}

impl RNodeSettings {
    /// 868.3 MHz, 125 kHz, 14 dBm and 1 %: within the European limits for 868.0 to 868.6 MHz, with an antenna that
    /// has no more gain than a dipole.
    #[must_use]
    pub const fn eu868(spreading: u8) -> Self {
        Self {
            frequency: 868_300_000,
            bandwidth: 125_000,
            spreading,
            coding: 5,
            power: 14,
            duty: 10,
        }
    }

    /// The settings of a mesh on such a modem. Once it is open, prefer [`RNode::mesh`](super::RNode::mesh).
    #[must_use]
    pub fn mesh(&self) -> MeshSettings {
        MeshSettings::lora(self.spreading)
            .medium(Medium::Lora(self.lora()))
            .duty(self.duty)
    }

    pub(super) fn lora(&self) -> Lora {
        crate::like_rnode(
            Lora::sf(self.spreading)
                .bandwidth(self.bandwidth)
                .coding(self.coding),
        )
    }
}
