//! Reads what is left of a damaged log. Each block is authenticated with its own offset, so it can be found and trusted
//! without those before it.

use std::io;

use tom_core::identity::PublicKey;

use super::super::cipher::Cipher;
use super::super::disk;
use super::super::original::Mark;
use super::block::Block;
use super::head::{self, Head, VERSION};
use super::{Log, entries};

/// The whole blocks of a log.
pub(in crate::store) struct Salvage {
    /// It can only be read, until it is [resumed](Self::resume).
    pub(in crate::store) log: Log,
    /// The bytes that are damaged or were cut off.
    pub(in crate::store) lost_bytes: u64,
}

impl Salvage {
    /// Changes nothing in the file, so a node may be appending to it.
    pub(in crate::store) fn read(file: disk::File, head: Head, cipher: Cipher) -> io::Result<Self> {
        let file_len = file.len()?;
        let mut log = Log::empty(file, head, cipher);
        let mut lost_bytes = 0;
        while let Some(block) = Block::first_from(&log.file, &log.cipher, log.len, file_len)? {
            lost_bytes += block.at - log.len;
            log.len = block.end();
            for (key, new) in entries(&block)? {
                log.note(key, new);
            }
        }
        lost_bytes += head.whole.saturating_sub(log.len);
        log.is_damaged = lost_bytes > 0;
        Ok(Self { log, lost_bytes })
    }

    /// Writes a head in the place of one that was unreadable.
    pub(in crate::store) fn restore_head(
        &mut self,
        owner: &PublicKey,
        file: Mark,
    ) -> io::Result<()> {
        self.log.write_head(Head {
            version: VERSION,
            owner: *owner.as_bytes(),
            key: self.log.cipher.id,
            file,
            whole: self.log.len,
        })
    }

    /// Goes on in the damaged file, which has to be open for writing. Its next renewal repairs it.
    pub(in crate::store) fn resume(mut self) -> io::Result<Log> {
        self.log.holds_removed = true;
        self.log.prepare_to_append()?;
        Ok(self.log)
    }

    pub(in crate::store) const fn has_a_block(&self) -> bool {
        self.log.len > head::LEN as u64
    }
}
