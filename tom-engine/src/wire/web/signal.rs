//! What two tabs tell each other to get a data channel. Spec: web, "Data channels".

use alloc::string::String;
use alloc::vec::Vec;
use core::net::{IpAddr, SocketAddr};

use crate::wire::Reader;

pub(super) const MAX_CANDIDATES: usize = 8;
pub(super) const MIN_UFRAG: usize = 4;
pub(super) const MIN_PASSWORD: usize = 22;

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

/// No other character may reach an SDP.
pub(super) fn ice_text(bytes: &[u8], least: usize) -> Option<String> {
    let is_allowed = |byte: &u8| byte.is_ascii_alphanumeric() || b"+/".contains(byte);
    let fits = (least..=255).contains(&bytes.len()) && bytes.iter().all(is_allowed);
    str::from_utf8(bytes).ok().filter(|_| fits).map(Into::into)
}

impl Candidate {
    fn read(r: &mut Reader<'_>) -> Option<Self> {
        let port = |r: &mut Reader<'_>| r.array().map(u16::from_le_bytes);
        Some(match r.u8()? {
            1 => Self::Name(r.array()?, port(r)?),
            4 => Self::Address((r.array::<4>()?, port(r)?).into()),
            6 => Self::Address((r.array::<16>()?, port(r)?).into()),
            _ => return None,
        })
    }

    fn write(self, out: &mut Vec<u8>) {
        let mut put = |kind: u8, address: &[u8], port: u16| {
            out.extend([&[kind], address, &port.to_le_bytes()].concat());
        };
        match self {
            Self::Name(uuid, port) => put(1, &uuid, port),
            Self::Address(addr) => match addr.ip() {
                IpAddr::V4(ip) => put(4, &ip.octets(), addr.port()),
                IpAddr::V6(ip) => put(6, &ip.octets(), addr.port()),
            },
        }
    }
}

impl Description {
    fn read(r: &mut Reader<'_>) -> Option<Self> {
        let text = |r: &mut Reader<'_>, least| {
            let len = r.u8()?;
            ice_text(r.bytes(len.into())?, least)
        };
        let mut description = Self {
            fingerprint: r.array()?,
            ufrag: text(r, MIN_UFRAG)?,
            password: text(r, MIN_PASSWORD)?,
            candidates: Vec::new(),
        };
        while !r.is_empty() && description.candidates.len() < MAX_CANDIDATES {
            description.candidates.push(Candidate::read(r)?);
        }
        Some(description)
    }

    fn write(&self, out: &mut Vec<u8>) {
        out.extend(self.fingerprint);
        for text in [&self.ufrag, &self.password] {
            out.push(text.len() as u8);
            out.extend(text.as_bytes());
        }
        self.candidates.iter().for_each(|each| each.write(out));
    }
}

impl Signal {
    /// Spec WEB-7.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        let r = &mut Reader(bytes);
        let signal = match (r.u8()?, r.array()?) {
            (1, nonce) => Self::Ask(nonce),
            (2, nonce) => Self::Offer(nonce, Description::read(r)?),
            (3, nonce) => Self::Answer(nonce, Description::read(r)?),
            _ => return None,
        };
        r.is_empty().then_some(signal)
    }

    /// Appends its bytes.
    pub fn write(&self, out: &mut Vec<u8>) {
        let (kind, nonce, description) = match self {
            Self::Ask(nonce) => (1, nonce, None),
            Self::Offer(nonce, description) => (2, nonce, Some(description)),
            Self::Answer(nonce, description) => (3, nonce, Some(description)),
        };
        out.push(kind);
        out.extend(nonce);
        description.into_iter().for_each(|it| it.write(out));
    }
}
