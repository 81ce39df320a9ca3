//! What two tabs tell each other to get a data channel. Spec: web, "Data channels".

use alloc::string::String;
use alloc::vec::Vec;
use core::net::{IpAddr, SocketAddr};

use crate::wire::{Reader, put_fields, put_short_counted};

pub(super) const MAX_CANDIDATES: usize = 8;
/// The fewest characters in an ICE user name and in a password.
pub(super) const MIN_UFRAG: usize = 4;
pub(super) const MIN_PASSWORD: usize = 22;
/// The most in either, since its length has one byte.
const MAX_ICE_TEXT: usize = 255;

/// The first byte of a signal.
mod signal_type {
    pub(super) const ASK: u8 = 1;
    pub(super) const OFFER: u8 = 2;
    pub(super) const ANSWER: u8 = 3;
}

/// The first byte of a candidate.
mod candidate_kind {
    pub(super) const NAME: u8 = 1;
    pub(super) const IPV4: u8 = 4;
    pub(super) const IPV6: u8 = 6;
}

pub type Nonce = [u8; 8];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Candidate {
    Address(SocketAddr),
    /// The name under which a browser hides a local address, and the port.
    Name([u8; 16], u16),
}

/// All of an SDP that differs between two tabs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Description {
    pub(super) fingerprint: [u8; 32],
    pub(super) ufrag: String,
    pub(super) password: String,
    pub(crate) candidates: Vec<Candidate>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Signal {
    Ask(Nonce),
    Offer(Nonce, Description),
    Answer(Nonce, Description),
}

/// Checks an ICE user name or password. It goes into an SDP as it is, so no other character may pass.
pub(super) fn ice_text(bytes: &[u8], min_len: usize) -> Option<String> {
    let is_allowed = |byte: &u8| byte.is_ascii_alphanumeric() || b"+/".contains(byte);
    if !(min_len..=MAX_ICE_TEXT).contains(&bytes.len()) || !bytes.iter().all(is_allowed) {
        return None;
    }
    str::from_utf8(bytes).ok().map(String::from)
}

impl Candidate {
    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let ip = match reader.u8()? {
            candidate_kind::NAME => return Some(Self::Name(reader.array()?, reader.u16()?)),
            candidate_kind::IPV4 => IpAddr::from(reader.array::<4>()?),
            candidate_kind::IPV6 => IpAddr::from(reader.array::<16>()?),
            _ => return None,
        };
        Some(Self::Address(SocketAddr::new(ip, reader.u16()?)))
    }

    fn write(self, out: &mut Vec<u8>) {
        let mut put = |kind: u8, address: &[u8], port: u16| {
            put_fields(out, &[&[kind], address, &port.to_le_bytes()]);
        };
        match self {
            Self::Name(uuid, port) => put(candidate_kind::NAME, &uuid, port),
            Self::Address(addr) => match addr.ip() {
                IpAddr::V4(ip) => put(candidate_kind::IPV4, &ip.octets(), addr.port()),
                IpAddr::V6(ip) => put(candidate_kind::IPV6, &ip.octets(), addr.port()),
            },
        }
    }
}

impl Description {
    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let mut description = Self {
            fingerprint: reader.array()?,
            ufrag: ice_text(reader.short_counted()?, MIN_UFRAG)?,
            password: ice_text(reader.short_counted()?, MIN_PASSWORD)?,
            candidates: Vec::new(),
        };
        // Any more stay unread, for which the whole signal is refused.
        while !reader.is_empty() && description.candidates.len() < MAX_CANDIDATES {
            description.candidates.push(Candidate::read(reader)?);
        }
        Some(description)
    }

    fn write(&self, out: &mut Vec<u8>) {
        out.extend(self.fingerprint);
        put_short_counted(out, self.ufrag.as_bytes());
        put_short_counted(out, self.password.as_bytes());
        for candidate in &self.candidates {
            candidate.write(out);
        }
    }
}

impl Signal {
    /// Spec WEB-7.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        let reader = &mut Reader(bytes);
        let signal_type = reader.u8()?;
        let nonce = reader.array()?;
        let signal = match signal_type {
            signal_type::ASK => Self::Ask(nonce),
            signal_type::OFFER => Self::Offer(nonce, Description::read(reader)?),
            signal_type::ANSWER => Self::Answer(nonce, Description::read(reader)?),
            _ => return None,
        };
        reader.is_empty().then_some(signal)
    }

    /// Appends its bytes.
    pub fn write(&self, out: &mut Vec<u8>) {
        match self {
            Self::Ask(nonce) => put_fields(out, &[&[signal_type::ASK], nonce]),
            Self::Offer(nonce, description) => {
                put_fields(out, &[&[signal_type::OFFER], nonce]);
                description.write(out);
            }
            Self::Answer(nonce, description) => {
                put_fields(out, &[&[signal_type::ANSWER], nonce]);
                description.write(out);
            }
        }
    }
}
