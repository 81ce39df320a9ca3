//! A node to dial: its key and its candidates. None of this is signed. The link's handshake proves
//! the key.

use crate::error::DropReason;
use crate::wire::bytes::{Reader, TooShort, Writer};
use crate::wire::candidates::{self, Candidate, Candidates};

/// The maximum number of contacts in a list.
pub const MAX_CONTACTS: usize = 12;

/// One entry of a list of contacts: `pk 32 | candidates`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Contact<'a> {
    /// The key that must answer the dial. It has not been validated.
    pub key: [u8; 32],
    /// The addresses to dial.
    pub candidates: Candidates<'a>,
}

/// A validated list of contacts as it was received: `count 1 | contact*`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Contacts<'a> {
    entries: Reader<'a>,
    left: u8,
}

impl<'a> Contacts<'a> {
    /// Reads a list that other bytes may follow. Spec OVL-5.
    pub(super) fn read(reader: &mut Reader<'a>, most: usize) -> Result<Self, DropReason> {
        let count = reader.u8()?;
        if usize::from(count) > most {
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
}

impl<'a> Iterator for Contacts<'a> {
    type Item = Contact<'a>;

    fn next(&mut self) -> Option<Contact<'a>> {
        self.left = self.left.checked_sub(1)?;
        entry(&mut self.entries).ok()
    }
}

fn entry<'a>(reader: &mut Reader<'a>) -> Result<Contact<'a>, DropReason> {
    let key = reader.array()?;
    let candidates = Candidates::read(reader)?;
    Ok(Contact { key, candidates })
}

/// Appends a list of contacts to a buffer, one entry at a time.
pub struct ContactsWriter<'w, 'a> {
    out: &'w mut Writer<'a>,
    count_at: usize,
    count: u8,
    most: usize,
}

impl<'w, 'a> ContactsWriter<'w, 'a> {
    pub(super) fn start(out: &'w mut Writer<'a>, most: usize) -> Result<Self, TooShort> {
        let count_at = out.len();
        out.u8(0)?;
        Ok(Self {
            out,
            count_at,
            count: 0,
            most,
        })
    }

    /// Adds an entry. Returns `false` and changes nothing if the list or the buffer is full.
    #[must_use]
    pub fn push(&mut self, key: &[u8; 32], list: impl Iterator<Item = Candidate> + Clone) -> bool {
        if usize::from(self.count) >= self.most {
            return false;
        }
        let before = self.out.len();
        let written = self
            .out
            .put(key)
            .and_then(|()| candidates::emit(self.out, list));
        if written.is_err() {
            self.out.truncate(before);
            return false;
        }
        self.count += 1;
        self.out.patch(self.count_at, &[self.count]).is_ok()
    }
}
