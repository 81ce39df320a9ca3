//! The formats of hole punching. Spec: traversal, "Offer and answer" and "Checks".

use core::net::{Ipv4Addr, SocketAddrV4};

use super::bytes::{Reader, TooShort, Writer};
use super::candidates::{self, Candidate, MAX_CANDIDATES};
#[cfg(feature = "open")]
#[doc(hidden)]
pub use crate::open::traversal::search_check;

/// The length of a connectivity check, in bytes.
pub const CHECK_LEN: usize = 13;
const MAGIC: [u8; 4] = *b"\0ToM";

pub(super) const KIND: u8 = 16;
pub(super) const LEN: u8 = 17;
const ANSWER: u8 = 0x01;
const SECOND: u8 = 0x02;
const SEARCH: u8 = 0x04;
const LOW: u8 = 0x08;
const STABLE: u8 = 0x10;
const VARYING: u8 = 0x20;

/// Whether a UDP datagram is a connectivity check rather than a packet of a link.
#[must_use]
pub fn is_check(datagram: &[u8]) -> bool {
    datagram.len() == CHECK_LEN && datagram.starts_with(&MAGIC)
}

/// The connectivity check that one end of a hole punch sends.
#[must_use]
pub const fn check(token: [u8; 8], from_dialler: bool) -> [u8; CHECK_LEN] {
    let [m, n, o, p] = MAGIC;
    let [a, b, c, d, e, f, g, h] = token;
    [m, n, o, p, from_dialler as u8, a, b, c, d, e, f, g, h]
}

/// How a NAT picks external ports, from worst to best.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mapping {
    /// Each destination gets a different port.
    Varying,
    /// Too few neighbours have reported the address that they see.
    #[default]
    Unknown,
    /// All destinations get the same port.
    Stable,
}

/// An offer or an answer: the PUNCH entry of a candidate list.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Signal {
    /// Identifies the punch and its checks.
    pub token: [u8; 8],
    /// Whether this is the answer.
    pub answer: bool,
    /// Whether this is the second try, which swaps the roles.
    pub second: bool,
    /// Whether the sender takes part in a port search.
    pub search: bool,
    /// Whether the sender can bind low ports.
    pub low: bool,
    /// The mapping of the sender's NAT.
    pub mapping: Mapping,
    /// How long the answer is expected to travel, in milliseconds.
    pub wait: u16,
    /// The address at which the sender's neighbours see it.
    pub outside: Option<SocketAddrV4>,
}

impl Signal {
    /// Finds the PUNCH entry in a candidate list. Spec NAT-5.
    #[must_use]
    pub fn find(list: &[u8]) -> Option<Self> {
        let mut list = Reader::new(list);
        for _ in 0..list.u8().ok()? {
            let [kind, len] = list.array().ok()?;
            let value = list.announced(len.into()).ok()?;
            if kind == KIND && len >= LEN {
                return Self::read(Reader::new(value));
            }
        }
        None
    }

    fn read(mut value: Reader<'_>) -> Option<Self> {
        let token = value.array().ok()?;
        let flags = value.u8().ok()?;
        let wait = value.u16().ok()?;
        let address = Ipv4Addr::from(value.array::<4>().ok()?);
        let port = value.u16().ok()?;
        Some(Self {
            token,
            answer: flags & ANSWER != 0,
            second: flags & SECOND != 0,
            search: flags & SEARCH != 0,
            low: flags & LOW != 0,
            mapping: match flags & (STABLE | VARYING) {
                STABLE => Mapping::Stable,
                VARYING => Mapping::Varying,
                _ => Mapping::Unknown,
            },
            wait,
            outside: (port != 0).then(|| SocketAddrV4::new(address, port)),
        })
    }

    /// Writes a list of up to seven addresses and this entry, and returns its length.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn emit(&self, addresses: &[Candidate], out: &mut [u8]) -> Result<usize, TooShort> {
        let count = addresses.len().min(MAX_CANDIDATES - 1);
        let mut w = Writer::new(out);
        candidates::emit(&mut w, addresses.iter().copied().take(count))?;
        w.patch(0, &[count as u8 + 1])?;
        w.put(&[KIND, LEN])?;
        w.put(&self.token)?;
        let flags = [
            (self.answer, ANSWER),
            (self.second, SECOND),
            (self.search, SEARCH),
            (self.low, LOW),
            (self.mapping == Mapping::Stable, STABLE),
            (self.mapping == Mapping::Varying, VARYING),
        ];
        w.u8(flags.iter().map(|(set, bit)| u8::from(*set) * bit).sum())?;
        w.u16(self.wait)?;
        w.put(&self.outside.map_or([0; 4], |at| at.ip().octets()))?;
        w.u16(self.outside.map_or(0, |at| at.port()))?;
        Ok(w.len())
    }
}
