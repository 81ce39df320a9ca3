//! The second half of a long page: host names and a second gateway. Spec: devices, "The page".

use core::net::{Ipv4Addr, SocketAddrV4};

use tom_core::crypto::{Suite, Tom1};
use tom_core::identity::PublicKey;

use crate::Page;
use crate::page::{CHECKSUM_LEN, FLAGS_AT, IS_LONG, MAGIC, field};

/// In the second half.
const ADDRESS_AT: usize = 32;
const PORT_AT: usize = 36;
const HOST_AT: usize = 38;
const SECOND_HOST_AT: usize = HOST_AT + Host::LONGEST;
const CHECKSUM_AT: usize = Page::LONG_LEN - CHECKSUM_LEN;

/// A host name or an IPv6 address, which the firmware resolves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Host([u8; Self::LONGEST]);

impl Host {
    /// The most characters.
    pub const LONGEST: usize = 43;

    /// `None`: it is empty or too long, or has other characters than letters, digits, `-`, `.` and `:`.
    #[must_use]
    pub fn new(name: &str) -> Option<Self> {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-.:".contains(&byte);
        let mut bytes = [0; Self::LONGEST];
        bytes
            .get_mut(..name.len())?
            .copy_from_slice(name.as_bytes());
        (!name.is_empty() && name.bytes().all(is_allowed)).then_some(Self(bytes))
    }

    /// The name.
    #[must_use]
    pub fn as_str(&self) -> &str {
        let name = self.0.split(|byte| *byte == 0).next().unwrap_or_default();
        str::from_utf8(name).unwrap_or_default()
    }

    /// The name, and zeros after it.
    #[doc(hidden)]
    #[must_use]
    pub const fn padded(&self) -> &[u8; Self::LONGEST] {
        &self.0
    }

    /// The outer `None`: these bytes are no name.
    fn read(annex: &[u8; Page::LEN], at: usize) -> Option<Option<Self>> {
        let read = Self(field(annex, at)?);
        if read.0 == [0; Self::LONGEST] {
            return Some(None);
        }
        Self::new(read.as_str()).map(Some)
    }
}

/// The gateway to which a device turns when its first one fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SecondGateway {
    /// Its key.
    pub key: PublicKey,
    /// As [`Page::address`].
    pub address: Option<SocketAddrV4>,
    /// As [`Page::host`].
    pub host: Option<Host>,
}

impl SecondGateway {
    /// A gateway without an address, as on a radio.
    #[must_use]
    pub const fn new(key: PublicKey) -> Self {
        Self {
            key,
            address: None,
            host: None,
        }
    }
}

impl Page {
    /// The length of a page with a host or a second gateway.
    pub const LONG_LEN: usize = 2 * Self::LEN;

    /// Reads a page of either length from the start of these bytes. `None`: it is blank, damaged or cut off.
    #[must_use]
    pub fn read(bytes: &[u8]) -> Option<Self> {
        let (first, rest) = bytes.split_first_chunk()?;
        let mut page = Self::parse(first)?;
        if first[FLAGS_AT] & IS_LONG == 0 {
            return Some(page);
        }
        let annex: &[u8; Self::LEN] = rest.first_chunk()?;
        if annex.last_chunk() != Some(&checksum(bytes)?) {
            return None;
        }
        page.host = Host::read(annex, HOST_AT)?;
        let key = field(annex, 0)?;
        if key != [0; 32] {
            let ip = Ipv4Addr::from(field(annex, ADDRESS_AT)?);
            let port = u16::from_le_bytes(field(annex, PORT_AT)?);
            page.second = Some(SecondGateway {
                key: PublicKey::from_bytes(key).ok()?,
                address: (port != 0).then_some(SocketAddrV4::new(ip, port)),
                host: Host::read(annex, SECOND_HOST_AT)?,
            });
        }
        Some(page)
    }

    /// Writes the page, and returns those of the bytes that it needs.
    pub fn write<'b>(&self, bytes: &'b mut [u8; Self::LONG_LEN]) -> &'b [u8] {
        *bytes = [0; Self::LONG_LEN];
        put(bytes, 0, &self.to_bytes());
        if !self.is_long() {
            return &bytes[..Self::LEN];
        }
        let annex = &mut bytes[Self::LEN..];
        if let Some(host) = &self.host {
            put(annex, HOST_AT, &host.0);
        }
        if let Some(second) = &self.second {
            put(annex, 0, second.key.as_bytes());
            if let Some(address) = second.address {
                put(annex, ADDRESS_AT, &address.ip().octets());
                put(annex, PORT_AT, &address.port().to_le_bytes());
            }
            if let Some(host) = &second.host {
                put(annex, SECOND_HOST_AT, &host.0);
            }
        }
        let checksum = checksum(bytes).unwrap_or_default();
        put(bytes, CHECKSUM_AT, &checksum);
        bytes
    }

    pub(crate) const fn is_long(&self) -> bool {
        self.host.is_some() || self.second.is_some()
    }

    /// Whether the sender of these bytes has meant them as a page.
    pub(crate) fn is_meant(bytes: &[u8]) -> bool {
        bytes.starts_with(&MAGIC)
    }

    pub(crate) const fn with_gateways_swapped(&self) -> Self {
        let Some(second) = self.second else {
            return *self;
        };
        Self {
            gateway: second.key,
            address: second.address,
            host: second.host,
            second: Some(SecondGateway {
                key: self.gateway,
                address: self.address,
                host: self.host,
            }),
            ..*self
        }
    }
}

fn put(bytes: &mut [u8], at: usize, field: &[u8]) {
    let room = bytes.iter_mut().skip(at);
    room.zip(field).for_each(|(to, from)| *to = *from);
}

fn checksum(bytes: &[u8]) -> Option<[u8; CHECKSUM_LEN]> {
    Tom1::sha256(&[bytes.get(..CHECKSUM_AT)?])
        .first_chunk()
        .copied()
}
