//! Reads what is left of a damaged log. Each block is authenticated with its own offset, so it can be found and trusted
//! without those before it.

use std::fs;
use std::io;

use super::super::cipher::Cipher;
use super::block::Block;
use super::head::{self, Head};
use super::{Log, entries};

/// The whole blocks of a log.
pub(in crate::store) struct Salvage {
    /// It can only be read.
    pub(in crate::store) log: Log,
    /// The bytes that are damaged or were cut off.
    pub(in crate::store) lost_bytes: u64,
}

impl Salvage {
    /// Changes nothing in the file, so a node may be appending to it.
    pub(in crate::store) fn read(file: fs::File, head: Head, cipher: Cipher) -> io::Result<Self> {
        let file_len = file.metadata()?.len();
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
        Ok(Self { log, lost_bytes })
    }

    pub(in crate::store) const fn has_a_block(&self) -> bool {
        self.log.len > head::LEN as u64
    }
}
