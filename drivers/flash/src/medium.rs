//! A flash region, addressed from 0. Accesses start at a word boundary and may have any length.

use core::ops::Range;

use crc::{CRC_32_ISCSI, Crc, NoTable};
use embedded_storage_async::nor_flash::NorFlash;

use crate::error::Error;

/// Flash pages are combined up to this length, so that any record fits in one.
const SHORTEST: usize = 4_096;
/// What is read or written at once, in bytes: the longest word there may be.
pub(crate) const CHUNK: usize = 64;
/// The filler for an unreadable word. It is neither blank nor valid data.
pub(crate) const TORN: u8 = 0xEC;
/// Without a table: it would take 1 KB of the program.
const SUM: Crc<u32, NoTable> = Crc::<u32, NoTable>::new(&CRC_32_ISCSI);

/// Some drivers hand buffers to hardware that wants them aligned.
#[repr(align(8))]
struct Chunk([u8; CHUNK]);

/// A checksum.
pub(crate) fn sum(bytes: &[u8]) -> u32 {
    SUM.checksum(bytes)
}

/// A region of a flash.
#[derive(Debug)]
pub(crate) struct Medium<F> {
    pub(crate) flash: F,
    start: u32,
    /// The smallest unit of access, in bytes.
    word: u8,
    /// The length of a page, in bytes.
    pub(crate) page: u32,
    /// How many pages it has, at least two.
    pub(crate) pages: u32,
    /// A word that could not be read.
    pub(crate) unread: Option<u32>,
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::arithmetic_side_effects,
    reason = "places lie within the region, whose end is a u32; sizes are checked when compiling"
)]
impl<F: NorFlash> Medium<F> {
    /// The smallest unit of access, in bytes. Some drivers have a larger read size than write size.
    pub(crate) const WORD: usize = {
        let (read, write) = (F::READ_SIZE, F::WRITE_SIZE);
        let word = if read > write { read } else { write };
        assert!(
            read > 0 && write > 0 && word.is_multiple_of(read) && word.is_multiple_of(write),
            "of the flash driver's READ_SIZE and WRITE_SIZE one must be a multiple of the other"
        );
        assert!(
            CHUNK.is_multiple_of(word),
            "the flash driver's READ_SIZE and WRITE_SIZE must divide 64 bytes"
        );
        word
    };
    /// The length of a page, in bytes.
    pub(crate) const PAGE: u32 = {
        assert!(
            F::ERASE_SIZE.is_multiple_of(Self::WORD) && F::ERASE_SIZE <= 1 << 24,
            "the flash driver's ERASE_SIZE must be at most 16 MB and a multiple of READ_SIZE and WRITE_SIZE"
        );
        SHORTEST.next_multiple_of(F::ERASE_SIZE) as u32
    };

    /// Returns `None` unless the sizes are possible, and the region consists of at least two whole pages.
    pub(crate) fn new(
        flash: F,
        region: Range<u32>,
        write_len: u32,
        erase_len: u32,
    ) -> Option<Self> {
        let word = write_len.max(Self::WORD as u32);
        let page = (SHORTEST as u32).checked_next_multiple_of(erase_len)?;
        let len = region.end.checked_sub(region.start)?;
        let possible = word.is_power_of_two()
            && word as usize <= CHUNK
            && erase_len.is_multiple_of(word)
            && erase_len <= 1 << 24;
        let whole = region.start.is_multiple_of(erase_len) && len.is_multiple_of(page);
        let inside = region.end as usize <= flash.capacity();
        let pages = len / page;
        (possible && whole && inside && pages >= 2).then_some(Self {
            flash,
            start: region.start,
            word: word as u8,
            page,
            pages,
            unread: None,
        })
    }

    /// Rounds a length up to whole words.
    pub(crate) const fn room(&self, len: usize) -> u32 {
        len.next_multiple_of(self.word as usize) as u32
    }

    /// Reads from a word boundary. Chips with error correction cannot read a half-written word; it is
    /// returned as torn.
    pub(crate) async fn read(&mut self, at: u32, into: &mut [u8]) {
        let mut chunk = Chunk([0; CHUNK]);
        let mut at = self.start + at;
        for part in into.chunks_mut(CHUNK) {
            let (words, _) = chunk.0.split_at_mut(self.room(part.len()) as usize);
            if self.flash.read(at, words).await.is_err() {
                for (at, word) in (at..)
                    .step_by(usize::from(self.word))
                    .zip(words.chunks_mut(usize::from(self.word)))
                {
                    if self.flash.read(at, word).await.is_err() {
                        self.unread = Some(at);
                        word.fill(TORN);
                    }
                }
            }
            part.iter_mut()
                .zip(words)
                .for_each(|(to, from)| *to = *from);
            at += CHUNK as u32;
        }
    }

    /// Says why a word could not be read, if there was one.
    pub(crate) async fn fault(&mut self) -> Result<(), Error<F::Error>> {
        let Some(at) = self.unread.take() else {
            return Ok(());
        };
        let mut chunk = Chunk([0; CHUNK]);
        let (word, _) = chunk.0.split_at_mut(usize::from(self.word));
        self.flash.read(at, word).await.map_err(Error::Flash)
    }

    /// Writes at a word boundary, pads the last word, and verifies the result.
    pub(crate) async fn write(&mut self, at: u32, bytes: &[u8]) -> Result<(), Error<F::Error>> {
        let mut at = self.start + at;
        for part in bytes.chunks(CHUNK) {
            let mut chunk = Chunk([0xFF; CHUNK]);
            let (words, _) = chunk.0.split_at_mut(self.room(part.len()) as usize);
            words
                .iter_mut()
                .zip(part)
                .for_each(|(to, from)| *to = *from);
            self.flash.write(at, words).await.map_err(Error::Flash)?;
            let mut there = Chunk([0; CHUNK]);
            let (there, _) = there.0.split_at_mut(words.len());
            self.flash.read(at, there).await.map_err(Error::Flash)?;
            if there != words {
                return Err(Error::Worn);
            }
            at += CHUNK as u32;
        }
        Ok(())
    }

    /// Erases the page that begins there.
    pub(crate) async fn erase(&mut self, page: u32) -> Result<(), Error<F::Error>> {
        let from = self.start + page;
        let erased = self.flash.erase(from, from + self.page).await;
        erased.map_err(Error::Flash)
    }

    /// Copies whole words.
    pub(crate) async fn copy(
        &mut self,
        from: u32,
        to: u32,
        len: u32,
    ) -> Result<(), Error<F::Error>> {
        let mut chunk = [0; CHUNK];
        for done in (0..len).step_by(CHUNK) {
            let (part, _) = chunk.split_at_mut(CHUNK.min((len - done) as usize));
            self.read(from + done, part).await;
            self.write(to + done, part).await?;
        }
        Ok(())
    }

    /// Whether everything in this range reads as erased.
    pub(crate) async fn is_blank(&mut self, range: Range<u32>) -> bool {
        let mut chunk = [0; CHUNK];
        for at in range.clone().step_by(CHUNK) {
            let (part, _) = chunk.split_at_mut(CHUNK.min((range.end - at) as usize));
            self.read(at, part).await;
            if !blank(part) {
                return false;
            }
        }
        true
    }

    /// The checksum of so many bytes.
    pub(crate) async fn sum(&mut self, at: u32, len: u16) -> u32 {
        let mut chunk = [0; CHUNK];
        let mut digest = SUM.digest();
        for done in (0..u32::from(len)).step_by(CHUNK) {
            let (part, _) = chunk.split_at_mut(CHUNK.min((u32::from(len) - done) as usize));
            self.read(at + done, part).await;
            digest.update(part);
        }
        digest.finalize()
    }
}

/// Whether these bytes read as erased.
pub(crate) fn blank(bytes: &[u8]) -> bool {
    bytes.iter().all(|byte| *byte == 0xFF)
}
