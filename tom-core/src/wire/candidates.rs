//! Network addresses where a node may be reached. Spec: content, "CANDIDATES".

#[cfg(test)]
mod tests;

use core::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use heapless::Vec;

use super::bytes::{Reader, TooShort, Writer};
use crate::error::DropReason;

/// The maximum number of candidates in a list.
pub const MAX_CANDIDATES: usize = 8;

pub(super) const KIND_V4: u8 = 4;
pub(super) const KIND_V6: u8 = 6;
const LEN_V4: u8 = 6;
const LEN_V6: u8 = 18;

/// One network address. An IPv6 scope or flow label is not transmitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Candidate {
    /// An IPv4 address and port.
    V4 {
        /// The address in network order.
        address: [u8; 4],
        /// The port.
        port: u16,
    },
    /// An IPv6 address and port.
    V6 {
        /// The address in network order.
        address: [u8; 16],
        /// The port.
        port: u16,
    },
}

impl From<SocketAddr> for Candidate {
    fn from(socket: SocketAddr) -> Self {
        let port = socket.port();
        match socket.ip() {
            IpAddr::V4(ip) => Self::V4 {
                address: ip.octets(),
                port,
            },
            IpAddr::V6(ip) => Self::V6 {
                address: ip.octets(),
                port,
            },
        }
    }
}

impl From<Candidate> for SocketAddr {
    fn from(candidate: Candidate) -> Self {
        match candidate {
            Candidate::V4 { address, port } => (Ipv4Addr::from(address), port).into(),
            Candidate::V6 { address, port } => (Ipv6Addr::from(address), port).into(),
        }
    }
}

/// A validated view of a received list. Iteration skips unknown kinds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Candidates<'a> {
    entries: Reader<'a>,
    left: u8,
}

impl<'a> Candidates<'a> {
    /// Parses a list. Checks its count and lengths, and rejects trailing bytes. Spec LNK-26.
    ///
    /// # Errors
    /// `Truncated` if an entry's header is cut off. `BadCount` for more than 8 entries. `BadLength`
    /// if an entry overruns the list or has the wrong length for its kind, or for trailing bytes.
    pub fn parse(bytes: &'a [u8]) -> Result<Self, DropReason> {
        let mut reader = Reader::new(bytes);
        let list = Self::read(&mut reader)?;
        reader.end()?;
        Ok(list)
    }

    /// Reads a list that other bytes may follow.
    pub(super) fn read(reader: &mut Reader<'a>) -> Result<Self, DropReason> {
        let count = reader.u8()?;
        if usize::from(count) > MAX_CANDIDATES {
            return Err(DropReason::BadCount);
        }
        let entries = *reader;
        for _ in 0..count {
            entry(reader)?;
        }
        Ok(Self {
            entries,
            left: count,
        })
    }

    /// How many entries there are, unknown kinds included.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.left as usize
    }

    /// Whether there is no entry.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.left == 0
    }

    /// Copies the entries of known kinds into an owned list. It encodes as the received bytes
    /// without the unknown entries.
    #[must_use]
    pub fn to_list(self) -> CandidateList {
        let mut list = CandidateList::new();
        for candidate in self {
            // Cannot fail: `parse` bounds the count by the list's capacity.
            let _ = list.push(candidate);
        }
        list
    }
}

impl Iterator for Candidates<'_> {
    type Item = Candidate;

    fn next(&mut self) -> Option<Candidate> {
        while let Some(left) = self.left.checked_sub(1) {
            self.left = left;
            if let Some(candidate) = entry(&mut self.entries).ok()? {
                return Some(candidate);
            }
        }
        None
    }
}

/// Reads one entry; `None` for a kind that is not known. Spec LNK-27.
fn entry(reader: &mut Reader<'_>) -> Result<Option<Candidate>, DropReason> {
    let kind = reader.u8()?;
    let len = reader.u8()?;
    let mut value = Reader::new(reader.announced(usize::from(len))?);
    match (kind, len) {
        (KIND_V4, LEN_V4) => Ok(Some(Candidate::V4 {
            address: value.array()?,
            port: value.u16()?,
        })),
        (KIND_V6, LEN_V6) => Ok(Some(Candidate::V6 {
            address: value.array()?,
            port: value.u16()?,
        })),
        (KIND_V4 | KIND_V6, _) => Err(DropReason::BadLength),
        (_, _) => Ok(None),
    }
}

/// Up to eight candidates, best first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CandidateList {
    entries: Vec<Candidate, MAX_CANDIDATES>,
}

impl CandidateList {
    /// An empty list: "none known".
    #[must_use]
    pub const fn new() -> Self {
        Self {
            entries: Vec::new(),
        }
    }

    /// Adds a candidate at the end; `false` when the list is full.
    #[must_use]
    pub fn push(&mut self, candidate: Candidate) -> bool {
        self.entries.push(candidate).is_ok()
    }

    /// The candidates, best first.
    #[must_use]
    pub fn as_slice(&self) -> &[Candidate] {
        &self.entries
    }

    /// Writes the list and returns its length.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn emit(&self, out: &mut [u8]) -> Result<usize, TooShort> {
        let mut w = Writer::new(out);
        emit(&mut w, self.entries.iter().copied())?;
        Ok(w.len())
    }
}

/// Writes the count and the entries.
pub(super) fn emit(
    w: &mut Writer<'_>,
    entries: impl Iterator<Item = Candidate>,
) -> Result<(), TooShort> {
    let count_at = w.len();
    w.u8(0)?;
    let mut count = 0_u8;
    for candidate in entries.take(MAX_CANDIDATES) {
        count += 1;
        match candidate {
            Candidate::V4 { address, port } => {
                w.put(&[KIND_V4, LEN_V4])?;
                w.put(&address)?;
                w.u16(port)?;
            }
            Candidate::V6 { address, port } => {
                w.put(&[KIND_V6, LEN_V6])?;
                w.put(&address)?;
                w.u16(port)?;
            }
        }
    }
    w.patch(count_at, &[count])
}
