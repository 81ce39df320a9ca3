//! The frames by which services are listed and found. Spec: services, "Directory".

use alloc::vec::Vec;

use tom_core::identity::PublicKey;

use super::name::{ServiceId, is_name};
use super::{KEY_LEN, Reader, put_counted, put_fields, put_short_counted};

/// The longest time for which an entry is kept. Spec SRV-11.
pub const MAX_MINUTES: u8 = 30;
/// The most bytes of all tags, with the commas between them.
const MAX_TAGS_LEN: usize = 64;
/// An entry has its provider's key, one byte for the length of its tags, and two for that of its grant.
const ENTRY_FIXED_LEN: usize = KEY_LEN + 1 + 2;

/// The first byte of a frame.
mod frame_type {
    pub(super) const OFFER: u8 = 1;
    pub(super) const LIST: u8 = 2;
    pub(super) const ENTRIES: u8 = 3;
    pub(super) const LOCATE: u8 = 4;
    pub(super) const KEEPERS: u8 = 5;
}

/// The most keepers that a KEEPERS names at each point.
pub(crate) const MAX_LOCATED: usize = 4;

/// The frames with which a node has its gateway search the ring. Spec GWY-13.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Location {
    Locate {
        nonce: u64,
        service: ServiceId,
        owner: Option<PublicKey>,
    },
    Keepers {
        nonce: u64,
        points: [Vec<PublicKey>; 2],
    },
}

impl Location {
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let reader = &mut Reader(bytes);
        let (frame_type, nonce) = (reader.u8()?, reader.u64()?);
        let mut keepers = || {
            let count = reader.u8().filter(|it| usize::from(*it) <= MAX_LOCATED)?;
            (0..count).map(|_| reader.key()).collect::<Option<_>>()
        };
        let frame = match frame_type {
            frame_type::KEEPERS => Self::Keepers {
                nonce,
                points: [keepers()?, keepers()?],
            },
            frame_type::LOCATE => Self::Locate {
                nonce,
                service: reader.array()?,
                owner: if reader.is_empty() {
                    None
                } else {
                    Some(reader.key()?)
                },
            },
            _ => return None,
        };
        reader.is_empty().then_some(frame)
    }

    /// Appends its bytes.
    pub(crate) fn write(&self, out: &mut Vec<u8>) {
        match self {
            Self::Locate {
                nonce,
                service,
                owner,
            } => {
                out.push(frame_type::LOCATE);
                put_fields(out, &[&nonce.to_le_bytes(), service]);
                out.extend(owner.iter().flat_map(PublicKey::as_bytes));
            }
            Self::Keepers { nonce, points } => {
                out.push(frame_type::KEEPERS);
                out.extend(nonce.to_le_bytes());
                for keepers in points {
                    out.push(keepers.len() as u8);
                    out.extend(keepers.iter().flat_map(PublicKey::as_bytes));
                }
            }
        }
    }
}

/// One provider of a service.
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

/// Whether a text is names joined by commas, or empty.
#[must_use]
pub fn are_tags(text: &str) -> bool {
    if text.is_empty() {
        return true;
    }
    text.len() <= MAX_TAGS_LEN && text.split(',').all(is_name)
}

fn read_tags<'a>(reader: &mut Reader<'a>) -> Option<&'a str> {
    let text = str::from_utf8(reader.short_counted()?).ok()?;
    are_tags(text).then_some(text)
}

impl<'a> Entry<'a> {
    fn read(reader: &mut Reader<'a>) -> Option<Self> {
        Some(Self {
            provider: reader.key()?,
            tags: read_tags(reader)?,
            grant: reader.counted()?,
        })
    }

    fn write(&self, out: &mut Vec<u8>) {
        out.extend(self.provider.as_bytes());
        put_short_counted(out, self.tags.as_bytes());
        put_counted(out, self.grant);
    }

    /// Its bytes in a frame.
    pub(crate) const fn size(&self) -> usize {
        ENTRY_FIXED_LEN + self.tags.len() + self.grant.len()
    }

    /// Whether it has every one of these tags.
    pub(crate) fn has_tags(&self, wanted: &str) -> bool {
        let has_tag = |wanted: &str| self.tags.split(',').any(|tag| tag == wanted);
        // Unlike `split`, this finds no tag in an empty text.
        wanted.split_terminator(',').all(has_tag)
    }
}

impl<'a> Frame<'a> {
    /// Spec SRV-11.
    #[must_use]
    pub fn parse(bytes: &'a [u8]) -> Option<Self> {
        let reader = &mut Reader(bytes);
        let frame_type = reader.u8()?;
        let nonce = reader.u64()?;
        let frame = match frame_type {
            frame_type::OFFER => Self::Offer {
                nonce,
                service: reader.array()?,
                minutes: reader.u8().filter(|minutes| *minutes <= MAX_MINUTES)?,
                tags: read_tags(reader)?,
                grant: reader.counted()?,
            },
            frame_type::LIST => Self::List {
                nonce,
                service: reader.array()?,
                tags: read_tags(reader)?,
                owner: if reader.is_empty() {
                    None
                } else {
                    Some(reader.key()?)
                },
            },
            frame_type::ENTRIES => {
                let mut entries = Vec::new();
                while !reader.is_empty() {
                    entries.push(Entry::read(reader)?);
                }
                Self::Entries { nonce, entries }
            }
            _ => return None,
        };
        reader.is_empty().then_some(frame)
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
                out.push(frame_type::OFFER);
                put_fields(out, &[&nonce.to_le_bytes(), service, &[*minutes]]);
                put_short_counted(out, tags.as_bytes());
                put_counted(out, grant);
            }
            Self::List {
                nonce,
                service,
                tags,
                owner,
            } => {
                out.push(frame_type::LIST);
                put_fields(out, &[&nonce.to_le_bytes(), service]);
                put_short_counted(out, tags.as_bytes());
                if let Some(owner) = owner {
                    out.extend(owner.as_bytes());
                }
            }
            Self::Entries { nonce, entries } => {
                out.push(frame_type::ENTRIES);
                out.extend(nonce.to_le_bytes());
                for entry in entries {
                    entry.write(out);
                }
            }
        }
    }
}
