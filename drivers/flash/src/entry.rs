//! The headers of pages and entries.

use crate::medium::sum;

/// The length of an entry's head, in bytes, before it is rounded up to words.
pub(crate) const HEAD: usize = 40;
/// The length of a page's head.
pub(crate) const PAGE_HEAD: usize = 20;
/// The first bytes of a page: what this is, and the version of its layout.
const MAGIC: [u8; 4] = *b"ToM\x01";

const PUT: u8 = 1;
const FORGET: u8 = 2;

/// The head of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Head {
    /// The entry says that the record is forgotten.
    pub(crate) forgets: bool,
    /// The record's key. Kinds of later versions are kept too.
    pub(crate) key: [u8; 17],
    /// The length of the record.
    pub(crate) len: u16,
    /// The record's version.
    pub(crate) version: u32,
    /// When the record expires, in seconds since 1970, or 0 for never.
    pub(crate) end: u32,
    /// The record's position in insertion order.
    pub(crate) place: u32,
    /// The checksum of the record.
    pub(crate) body: u32,
}

impl Head {
    pub(crate) fn forget(key: [u8; 17]) -> Self {
        Self {
            forgets: true,
            key,
            len: 0,
            version: 0,
            end: 0,
            place: 0,
            body: sum(&[]),
        }
    }

    pub(crate) fn to_bytes(self) -> [u8; HEAD] {
        let mut bytes = [0; HEAD];
        let what = [if self.forgets { FORGET } else { PUT }];
        let parts: [&[u8]; 7] = [
            &what,
            &self.key,
            &self.len.to_le_bytes(),
            &self.version.to_le_bytes(),
            &self.end.to_le_bytes(),
            &self.place.to_le_bytes(),
            &self.body.to_le_bytes(),
        ];
        seal(&mut bytes, &parts);
        bytes
    }

    /// Returns `None` if the header is incomplete or damaged.
    pub(crate) fn from_bytes(bytes: &[u8; HEAD]) -> Option<Self> {
        let mut rest = open(bytes)?;
        let forgets = match take(&mut rest)? {
            [PUT] => false,
            [FORGET] => true,
            _ => return None,
        };
        Some(Self {
            forgets,
            key: take(&mut rest)?,
            len: u16::from_le_bytes(take(&mut rest)?),
            version: u32::from_le_bytes(take(&mut rest)?),
            end: u32::from_le_bytes(take(&mut rest)?),
            place: u32::from_le_bytes(take(&mut rest)?),
            body: u32::from_le_bytes(take(&mut rest)?),
        })
    }
}

/// The head of a page that belongs to the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PageHead {
    /// Its number, counting all pages the log ever had from 1.
    pub(crate) number: u32,
    /// The oldest page that belonged to the log when this one was begun.
    pub(crate) oldest: u32,
    /// Where the entries of the page before this one end.
    pub(crate) before: u32,
}

impl PageHead {
    /// The head of a new store's first page.
    pub(crate) const FIRST: Self = Self {
        number: 1,
        oldest: 1,
        before: 0,
    };

    pub(crate) fn to_bytes(self) -> [u8; PAGE_HEAD] {
        let mut bytes = [0; PAGE_HEAD];
        let parts: [&[u8]; 4] = [
            &MAGIC,
            &self.number.to_le_bytes(),
            &self.oldest.to_le_bytes(),
            &self.before.to_le_bytes(),
        ];
        seal(&mut bytes, &parts);
        bytes
    }

    /// `None`: the page does not belong to a log.
    pub(crate) fn from_bytes(bytes: &[u8; PAGE_HEAD]) -> Option<Self> {
        let mut rest = open(bytes)?;
        (take(&mut rest)? == MAGIC).then_some(())?;
        Some(Self {
            // No flash lives long enough for the last number; the next one must exist.
            number: Some(u32::from_le_bytes(take(&mut rest)?)).filter(|it| *it < u32::MAX)?,
            oldest: u32::from_le_bytes(take(&mut rest)?),
            before: u32::from_le_bytes(take(&mut rest)?),
        })
    }
}

/// Concatenates the parts and appends their checksum.
fn seal(bytes: &mut [u8], parts: &[&[u8]]) {
    if let Some((into, end)) = bytes.split_last_chunk_mut() {
        let all = parts.iter().copied().flatten();
        into.iter_mut().zip(all).for_each(|(to, from)| *to = *from);
        *end = sum(into).to_le_bytes();
    }
}

/// Verifies the checksum and returns the bytes before it.
fn open(bytes: &[u8]) -> Option<&[u8]> {
    let (rest, end) = bytes.split_last_chunk()?;
    (sum(rest) == u32::from_le_bytes(*end)).then_some(rest)
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    let (first, behind) = rest.split_first_chunk()?;
    *rest = behind;
    Some(*first)
}
