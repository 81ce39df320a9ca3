//! What a modem is set to, and the timing that follows.

use tom_core::radio::{Lora, Medium, MeshSettings};

use super::kiss;

/// One setting as the modem takes it.
pub(super) struct Setting {
    pub(super) name: &'static str,
    pub(super) command: u8,
    pub(super) value: u32,
    /// The value's bytes.
    pub(super) len: usize,
    /// How far the modem may round it.
    slack: u32,
}

impl Setting {
    pub(super) const fn is_met_by(&self, echo: u32) -> bool {
        echo.abs_diff(self.value) <= self.slack
    }
}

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
    /// The maximum airtime of one packet, in milliseconds. Packet sizes are limited to fit.
    pub dwell: Option<u16>,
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
            dwell: None,
        }
    }

    /// The mesh settings for a modem with these settings. Once the modem is open, prefer
    /// [`RNode::mesh`](super::RNode::mesh).
    #[must_use]
    pub fn mesh(&self) -> MeshSettings {
        self.mesh_on(Medium::Lora(self.lora()))
    }

    pub(super) fn mesh_on(&self, medium: Medium) -> MeshSettings {
        let mesh = MeshSettings::lora(self.spreading)
            .medium(medium)
            .duty(self.duty);
        let dwell = self.dwell.map_or(u64::MAX, u64::from);
        // A packet's size counts the lead byte, which `airtime` adds.
        let fits = |size: &u8| medium.airtime(usize::from(size - 1)).as_millis() <= dwell;
        mesh.packet((1..=mesh.packet).rev().find(fits).unwrap_or(0))
    }

    /// What the modem is told.
    pub(super) fn commands(&self) -> [Setting; 7] {
        let limit = u32::from(if self.duty < 1_000 { self.duty * 10 } else { 0 });
        let setting = |name, command, value, len, slack| Setting {
            name,
            command,
            value,
            len,
            slack,
        };
        [
            setting("frequency in Hz", kiss::FREQUENCY, self.frequency, 4, 100),
            setting("bandwidth in Hz", kiss::BANDWIDTH, self.bandwidth, 4, 0),
            setting("power in dBm", kiss::POWER, self.power.into(), 1, 0),
            setting(
                "spreading factor",
                kiss::SPREADING,
                self.spreading.into(),
                1,
                0,
            ),
            setting("coding rate", kiss::CODING, self.coding.into(), 1, 0),
            setting("short-term airtime limit", kiss::SHORT_LOCK, 0, 2, 0),
            setting("airtime limit in 0.01 %", kiss::LONG_LOCK, limit, 2, 1),
        ]
    }

    pub(super) fn lora(&self) -> Lora {
        crate::like_rnode(
            Lora::sf(self.spreading)
                .bandwidth(self.bandwidth)
                .coding(self.coding),
        )
    }
}
