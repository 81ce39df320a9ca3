//! Spec: services, "Directory".

use alloc::vec::Vec;

use tom_core::identity::PublicKey;

use super::name::{ServiceId, is_name};
use super::{Reader, put_counted};

pub const MAX_MINUTES: u8 = 30;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry<'a> {
    pub provider: PublicKey,
    pub tags: &'a str,
    pub grant: &'a [u8],
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Frame<'a> {
    Offer {
        nonce: u64,
        service: ServiceId,
        minutes: u8,
        tags: &'a str,
        grant: &'a [u8],
    },
    List {
        nonce: u64,
        service: ServiceId,
        tags: &'a str,
        owner: Option<PublicKey>,
    },
    Entries {
        nonce: u64,
        entries: Vec<Entry<'a>>,
    },
}

#[must_use]
pub fn are_tags(text: &str) -> bool {
    text.is_empty() || text.len() <= 64 && text.split(',').all(is_name)
}

fn tags<'a>(r: &mut Reader<'a>) -> Option<&'a str> {
    let len = r.u8()?;
    str::from_utf8(r.bytes(len.into())?)
        .ok()
        .filter(|text| are_tags(text))
}

fn put_tags(out: &mut Vec<u8>, tags: &str) {
    out.push(tags.len() as u8);
    out.extend(tags.as_bytes());
}

impl Entry<'_> {
    pub(crate) const fn size(&self) -> usize {
        35 + self.tags.len() + self.grant.len()
    }

    pub(crate) fn has_tags(&self, wanted: &str) -> bool {
        wanted
            .split_terminator(',')
            .all(|wanted| self.tags.split(',').any(|tag| tag == wanted))
    }
}

impl<'a> Frame<'a> {
    /// Spec SRV-11.
    #[must_use]
    pub fn parse(bytes: &'a [u8]) -> Option<Self> {
        let r = &mut Reader(bytes);
        let frame = match (r.u8()?, r.u64()?) {
            (1, nonce) => Self::Offer {
                nonce,
                service: r.array()?,
                minutes: r.u8().filter(|minutes| *minutes <= MAX_MINUTES)?,
                tags: tags(r)?,
                grant: r.counted()?,
            },
            (2, nonce) => Self::List {
                nonce,
                service: r.array()?,
                tags: tags(r)?,
                owner: if r.is_empty() { None } else { Some(r.key()?) },
            },
            (3, nonce) => {
                let mut entries = Vec::new();
                while !r.is_empty() {
                    entries.push(Entry {
                        provider: r.key()?,
                        tags: tags(r)?,
                        grant: r.counted()?,
                    });
                }
                Self::Entries { nonce, entries }
            }
            _ => return None,
        };
        r.is_empty().then_some(frame)
    }

    /// Appends its bytes.
    pub fn write(&self, out: &mut Vec<u8>) {
        match self {
            Self::Offer {
                nonce,
                service,
                minutes,
                tags,
                grant,
            } => {
                out.extend([&[1][..], &nonce.to_le_bytes(), service, &[*minutes]].concat());
                put_tags(out, tags);
                put_counted(out, grant);
            }
            Self::List {
                nonce,
                service,
                tags,
                owner,
            } => {
                out.extend([&[2][..], &nonce.to_le_bytes(), service].concat());
                put_tags(out, tags);
                out.extend(owner.iter().flat_map(PublicKey::as_bytes));
            }
            Self::Entries { nonce, entries } => {
                out.extend([&[3][..], &nonce.to_le_bytes()].concat());
                for entry in entries {
                    out.extend(entry.provider.as_bytes());
                    put_tags(out, entry.tags);
                    put_counted(out, entry.grant);
                }
            }
        }
    }
}
