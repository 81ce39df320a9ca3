//! The log's unit of encryption. A commit is one block or more.
//!
//! ```text
//! u64  where its commit begins in the file
//! u32  the length of the changes, times two, plus one in the last block of a commit
//! ...  the changes, sealed together with these two numbers and the block's own offset
//! ```

use std::io;

use super::super::cipher::{Cipher, OVERHEAD};
use super::super::disk;

const HEAD: usize = 12;
/// What a block adds to its changes.
pub(super) const FRAMING: usize = HEAD + OVERHEAD;
/// A block ends once it has this many bytes. Reading one record takes its whole block.
pub(super) const FULL: usize = 8 << 10;
/// The offsets that one read covers in a search for a block.
const SEARCHED: u64 = 16 << 10;

#[derive(Clone)]
pub(super) struct Block {
    pub(super) at: u64,
    pub(super) commit: u64,
    pub(super) is_last: bool,
    pub(super) changes: Vec<u8>,
}

/// The most bytes that a commit with so many bytes of changes takes.
pub(super) const fn sealed_len(changes: u64) -> u64 {
    changes + (changes / FULL as u64 + 1) * FRAMING as u64
}

fn associated(at: u64, head: &[u8]) -> Vec<u8> {
    [&at.to_le_bytes(), head].concat()
}

/// Most of a search passes over the zeros that follow a log. Enough stay for a number that begins before them.
fn drop_last_zeros(bytes: &mut Vec<u8>) {
    const ZEROS: [u8; 256] = [0; 256];
    while bytes.ends_with(&ZEROS) {
        bytes.truncate(bytes.len() - (ZEROS.len() - 8));
    }
}

impl Block {
    /// The first block of a commit.
    pub(super) const fn first(at: u64) -> Self {
        Self {
            at,
            commit: at,
            is_last: false,
            changes: Vec::new(),
        }
    }

    /// Where the next block begins.
    pub(super) fn end(&self) -> u64 {
        self.at + (FRAMING + self.changes.len()) as u64
    }

    /// Appends its bytes to `out`, and becomes the empty block that follows.
    pub(super) fn seal(&mut self, cipher: &Cipher, out: &mut Vec<u8>) -> io::Result<()> {
        let len = u32::try_from(2 * self.changes.len() + usize::from(self.is_last));
        let len = len.map_err(|_| io::ErrorKind::FileTooLarge)?;
        let head = [&self.commit.to_le_bytes()[..], &len.to_le_bytes()].concat();
        out.extend_from_slice(&head);
        cipher.seal(&associated(self.at, &head), &self.changes, out)?;
        self.at = self.end();
        self.changes.clear();
        if self.is_last {
            self.commit = self.at;
        }
        Ok(())
    }

    /// `None`: no valid block begins here.
    pub(super) fn read(
        file: &disk::File,
        cipher: &Cipher,
        at: u64,
        file_len: u64,
    ) -> io::Result<Option<Self>> {
        let Some(room) = file_len.checked_sub(at + FRAMING as u64) else {
            return Ok(None);
        };
        let mut head = [0; HEAD];
        // In a file that was cut meanwhile, the zeros that are left fail the authentication.
        file.read_at(at, &mut head)?;
        let [commit @ .., a, b, c, d] = head;
        let (commit, len) = (u64::from_le_bytes(commit), u32::from_le_bytes([a, b, c, d]));
        if commit > at || u64::from(len / 2) > room {
            return Ok(None);
        }
        let mut sealed = vec![0; OVERHEAD + len as usize / 2];
        file.read_at(at + HEAD as u64, &mut sealed)?;
        let changes = cipher.open(&associated(at, &head), &sealed);
        Ok(changes.map(|changes| Self {
            at,
            commit,
            is_last: len % 2 == 1,
            changes,
        }))
    }

    /// The first valid block that begins at `from` or later.
    pub(super) fn first_from(
        file: &disk::File,
        cipher: &Cipher,
        from: u64,
        file_len: u64,
    ) -> io::Result<Option<Self>> {
        if let Some(block) = Self::read(file, cipher, from, file_len)? {
            return Ok(Some(block));
        }
        let mut start = from + 1;
        while start < file_len {
            let mut bytes = vec![0; SEARCHED as usize + 7];
            let len = file.read_at(start, &mut bytes)?;
            bytes.truncate(len);
            drop_last_zeros(&mut bytes);
            for (at, number) in (start..).zip(bytes.array_windows()) {
                // Ciphertext and zeros hardly ever pass for the beginning of a commit.
                if (1..=at).contains(&u64::from_le_bytes(*number))
                    && let Some(block) = Self::read(file, cipher, at, file_len)?
                {
                    return Ok(Some(block));
                }
            }
            start += SEARCHED;
        }
        Ok(None)
    }

    /// Whether another commit begins after `broken`. That one was durable then, so it is damaged, not torn.
    pub(super) fn any_commit_after(
        file: &disk::File,
        cipher: &Cipher,
        broken: u64,
        file_len: u64,
    ) -> io::Result<bool> {
        let mut from = broken;
        while let Some(block) = Self::first_from(file, cipher, from, file_len)? {
            if block.commit > broken {
                return Ok(true);
            }
            from = block.end();
        }
        Ok(false)
    }
}
