//! The page of flash that tells one image what to do. Spec: devices, "The page".

use core::net::{Ipv4Addr, SocketAddrV4};

use tom_core::crypto::{Suite, Tom1};
use tom_core::identity::PublicKey;
use tom_core::radio::{Lora, Medium, MeshSettings};

use crate::{Host, Recovery, SecondGateway};

pub(crate) const MAGIC: [u8; 4] = *b"ToMp";
pub(crate) const CHECKSUM_LEN: usize = 4;
const CHECKSUM_AT: usize = Page::LEN - CHECKSUM_LEN;
pub(crate) const FLAGS_AT: usize = 96;
pub(crate) const IS_LONG: u8 = 1;
const HAS_RECOVERY: u8 = 2;
const RECOVERY_AT: usize = 97;

/// A LoRa channel, and the limits that the law sets on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Channel {
    /// In Hz.
    pub frequency: u32,
    /// The modulation.
    pub lora: Lora,
    /// In dBm.
    pub power: u8,
    /// In thousandths.
    pub duty: u16,
    /// The longest packet, in bytes.
    pub packet: u8,
}

impl Channel {
    /// The channel of a mesh with these settings, unless its medium is not LoRa.
    #[must_use]
    pub const fn new(frequency: u32, power: u8, mesh: &MeshSettings) -> Option<Self> {
        let Medium::Lora(lora) = mesh.medium else {
            return None;
        };
        Some(Self {
            frequency,
            lora,
            power,
            duty: mesh.duty,
            packet: mesh.packet,
        })
    }

    /// The settings of a repeater on this channel.
    #[must_use]
    pub const fn mesh(&self) -> MeshSettings {
        MeshSettings::lora(self.lora.spreading)
            .medium(Medium::Lora(self.lora))
            .duty(self.duty)
            .packet(self.packet)
    }
}

/// What `tom provision` writes. It holds no secret, and is the same for a whole fleet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Page {
    /// Who gets the readings, and may send commands.
    pub recipient: PublicKey,
    /// The node through which the device sends, and from which it takes the time.
    pub gateway: PublicKey,
    /// The seconds between two readings.
    pub interval: u32,
    /// The gateway's UDP address, for a device with IP.
    pub address: Option<SocketAddrV4>,
    /// The channel, for a device with a radio.
    pub channel: Option<Channel>,
    /// The gateway's name. The firmware resolves it, and takes only the port from `address`.
    pub host: Option<Host>,
    /// The gateway to which [`Pages`](crate::Pages) turns when this one fails.
    pub second: Option<SecondGateway>,
    /// The key that can take the device from its owner. Spec DEV-29.
    pub recovery: Option<Recovery>,
}

impl Page {
    /// Its length in bytes.
    pub const LEN: usize = 128;

    /// A page for hourly readings, without an address or a channel.
    #[must_use]
    pub const fn new(recipient: PublicKey, gateway: PublicKey) -> Self {
        Self {
            recipient,
            gateway,
            interval: 3_600,
            address: None,
            channel: None,
            host: None,
            second: None,
            recovery: None,
        }
    }

    /// `None`: the flash is blank or damaged. Only [`read`](Self::read) finds a host and a second gateway.
    #[must_use]
    pub fn parse(bytes: &[u8; Self::LEN]) -> Option<Self> {
        if field(bytes, 0)? != MAGIC || field(bytes, CHECKSUM_AT)? != checksum(bytes) {
            return None;
        }
        let short = |at| field(bytes, at).map(u16::from_le_bytes);
        let long = |at| field(bytes, at).map(u32::from_le_bytes);
        let address = SocketAddrV4::new(Ipv4Addr::from(field(bytes, 72)?), short(76)?);
        let [spreading, coding, power, packet] = field(bytes, 92)?;
        let lora = Lora::sf(spreading)
            .coding(coding)
            .bandwidth(long(84)?)
            .preamble(short(88)?)
            .delay(short(90)?);
        let channel = Channel {
            frequency: long(80)?,
            lora,
            power,
            duty: short(78)?,
            packet,
        };
        let has_recovery = bytes[FLAGS_AT] & HAS_RECOVERY != 0;
        Some(Self {
            recipient: PublicKey::from_bytes(field(bytes, 4)?).ok()?,
            gateway: PublicKey::from_bytes(field(bytes, 36)?).ok()?,
            interval: long(68).filter(|interval| *interval > 0)?,
            address: (address.port() != 0).then_some(address),
            channel: (channel.frequency != 0).then_some(channel),
            host: None,
            second: None,
            recovery: has_recovery.then_some(Recovery(field(bytes, RECOVERY_AT)?)),
        })
    }

    /// The bytes to write to the flash. A page with a host or a second gateway needs [`write`](Self::write).
    #[must_use]
    pub fn to_bytes(&self) -> [u8; Self::LEN] {
        let mut bytes = [0; Self::LEN];
        let mut put = |at: usize, field: &[u8]| {
            bytes
                .iter_mut()
                .skip(at)
                .zip(field)
                .for_each(|(to, from)| *to = *from);
        };
        put(0, &MAGIC);
        put(4, self.recipient.as_bytes());
        put(36, self.gateway.as_bytes());
        put(68, &self.interval.to_le_bytes());
        if let Some(address) = self.address {
            put(72, &address.ip().octets());
            put(76, &address.port().to_le_bytes());
        }
        if let Some(Channel {
            frequency,
            lora,
            power,
            duty,
            packet,
        }) = self.channel
        {
            put(78, &duty.to_le_bytes());
            put(80, &frequency.to_le_bytes());
            put(84, &lora.bandwidth.to_le_bytes());
            put(88, &lora.preamble.to_le_bytes());
            put(90, &lora.delay.to_le_bytes());
            put(92, &[lora.spreading, lora.coding, power, packet]);
        }
        if let Some(recovery) = &self.recovery {
            put(RECOVERY_AT, &recovery.0);
            bytes[FLAGS_AT] |= HAS_RECOVERY;
        }
        if self.is_long() {
            bytes[FLAGS_AT] |= IS_LONG;
        }
        let checksum = checksum(&bytes);
        bytes[CHECKSUM_AT..].copy_from_slice(&checksum);
        bytes
    }
}

#[inline(always)]
pub(crate) fn field<const LEN: usize>(bytes: &[u8; Page::LEN], at: usize) -> Option<[u8; LEN]> {
    bytes.get(at..)?.first_chunk().copied()
}

fn checksum(bytes: &[u8; Page::LEN]) -> [u8; 4] {
    let [a, b, c, d, ..] = Tom1::sha256(&[&bytes[..CHECKSUM_AT]]);
    // Firmware that would ignore the recovery key has to refuse the page.
    [a ^ (bytes[FLAGS_AT] & HAS_RECOVERY), b, c, d]
}
