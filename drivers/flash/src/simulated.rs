//! An in-memory NOR flash for tests, with simulated power cuts. Writes only clear bits, and interrupted
//! operations leave arbitrary data.

use core::future::Future;
use core::ops::Range;
use core::pin::pin;
use core::task::{Context, Poll, Waker};

use embedded_storage_async::nor_flash::{
    ErrorType, NorFlash, NorFlashError, NorFlashErrorKind, ReadNorFlash,
};
use heapless::Vec;

/// Why an operation on the simulated flash failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The power is off (see [`Nor::cut_after`]), or was cut while these bytes were written (see [`Nor::set_ecc`]).
    Cut,
    /// A word was written that had not been erased.
    NotErased,
    /// The access is past the end, or is not aligned to a word or page.
    Place,
}

impl NorFlashError for Fault {
    fn kind(&self) -> NorFlashErrorKind {
        match self {
            Self::Cut | Self::NotErased => NorFlashErrorKind::Other,
            Self::Place => NorFlashErrorKind::OutOfBounds,
        }
    }
}

/// A flash with words of `WORD` and pages of `PAGE` bytes. A step is one word written or one page erased.
#[derive(Clone, Debug)]
pub struct Nor<M, const WORD: usize, const PAGE: usize> {
    memory: M,
    steps: u64,
    /// Steps left until the power is cut; `Some(0)`: it is.
    left: Option<u32>,
    worn: Option<usize>,
    /// The unreadable ranges, if error correction is on.
    torn: Option<Vec<Range<usize>, 64>>,
    chance: Chance,
}

/// Splitmix: the same seed gives the same story.
#[derive(Clone, Copy, Debug)]
struct Chance(u64);

impl Chance {
    const fn draw(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let z = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        z ^ (z >> 31)
    }

    const fn byte(&mut self) -> u8 {
        self.draw().to_le_bytes()[0]
    }
}

impl<M: AsRef<[u8]> + AsMut<[u8]>, const WORD: usize, const PAGE: usize> Nor<M, WORD, PAGE> {
    /// A flash backed by `memory`. `chance` seeds the data that power cuts leave behind.
    pub const fn new(memory: M, chance: u64) -> Self {
        Self {
            memory,
            steps: 0,
            left: None,
            worn: None,
            torn: None,
            chance: Chance(chance),
        }
    }

    /// Cuts the power in the middle of the given step, counting from 1, or at once for 0. `None` restores the power.
    pub const fn cut_after(&mut self, steps: Option<u32>) {
        self.left = steps;
    }

    /// Wears out a byte: it reads as erased, whatever is written there.
    pub const fn wear_out(&mut self, byte: usize) {
        self.worn = Some(byte);
    }

    /// Gives the flash error correction: what is half written or half erased from now on cannot be read until it
    /// is erased.
    pub fn set_ecc(&mut self) {
        self.torn = Some(Vec::new());
    }

    fn tear(&mut self, from: usize, len: usize) {
        if let Some(torn) = &mut self.torn {
            let full = torn.push(from..from.saturating_add(len));
            assert!(full.is_ok(), "more was torn than this flash remembers");
        }
    }

    /// The number of steps so far: words written and pages erased.
    pub const fn steps(&self) -> u64 {
        self.steps
    }

    /// The contents of the flash.
    pub fn memory(&mut self) -> &mut [u8] {
        self.memory.as_mut()
    }

    /// Whether the power lasts for one more step.
    fn lasts(&mut self) -> Result<bool, Fault> {
        match &mut self.left {
            None => {}
            Some(0) => return Err(Fault::Cut),
            Some(left) => {
                *left = left.wrapping_sub(1);
                if *left == 0 {
                    return Ok(false);
                }
            }
        }
        self.steps = self.steps.wrapping_add(1);
        Ok(true)
    }

    fn range(&mut self, from: usize, to: usize) -> Result<&mut [u8], Fault> {
        self.memory.as_mut().get_mut(from..to).ok_or(Fault::Place)
    }
}

impl<M, const WORD: usize, const PAGE: usize> ErrorType for Nor<M, WORD, PAGE> {
    type Error = Fault;
}

impl<M: AsRef<[u8]> + AsMut<[u8]>, const WORD: usize, const PAGE: usize> ReadNorFlash
    for Nor<M, WORD, PAGE>
{
    const READ_SIZE: usize = WORD;

    async fn read(&mut self, offset: u32, bytes: &mut [u8]) -> Result<(), Fault> {
        let from = offset as usize;
        if !from.is_multiple_of(WORD) || !bytes.len().is_multiple_of(WORD) {
            return Err(Fault::Place);
        }
        if self.left == Some(0) {
            return Err(Fault::Cut);
        }
        let to = from.saturating_add(bytes.len());
        let mut torn = self.torn.iter().flatten();
        if torn.any(|torn| torn.start < to && from < torn.end) {
            return Err(Fault::Cut);
        }
        bytes.copy_from_slice(self.memory.as_ref().get(from..to).ok_or(Fault::Place)?);
        Ok(())
    }

    fn capacity(&self) -> usize {
        self.memory.as_ref().len()
    }
}

impl<M: AsRef<[u8]> + AsMut<[u8]>, const WORD: usize, const PAGE: usize> NorFlash
    for Nor<M, WORD, PAGE>
{
    const WRITE_SIZE: usize = WORD;
    const ERASE_SIZE: usize = PAGE;

    async fn erase(&mut self, from: u32, to: u32) -> Result<(), Fault> {
        let (from, to) = (from as usize, to as usize);
        if !from.is_multiple_of(PAGE) || !to.is_multiple_of(PAGE) {
            return Err(Fault::Place);
        }
        for page in (from..to).step_by(PAGE) {
            let lasts = self.lasts()?;
            let mut chance = self.chance;
            for part in self.range(page, page.saturating_add(PAGE))?.chunks_mut(16) {
                // A chip clears all bits before it sets them, and some parts are done before others.
                match chance.draw() % 4 {
                    _ if lasts => part.fill(0xFF),
                    0 => part.fill(0xFF),
                    1 => part.fill(0),
                    2 => part.fill_with(|| chance.byte()),
                    _ => {}
                }
            }
            self.chance = chance;
            if let Some(torn) = &mut self.torn {
                let erased = page..page.saturating_add(PAGE);
                torn.retain(|torn| !erased.contains(&torn.start));
            }
            if !lasts {
                self.tear(page, PAGE);
                return Err(Fault::Cut);
            }
        }
        Ok(())
    }

    async fn write(&mut self, offset: u32, bytes: &[u8]) -> Result<(), Fault> {
        let from = offset as usize;
        if !from.is_multiple_of(WORD) || !bytes.len().is_multiple_of(WORD) {
            return Err(Fault::Place);
        }
        for (at, word) in (from..).step_by(WORD).zip(bytes.chunks(WORD)) {
            let lasts = self.lasts()?;
            let mut chance = self.chance;
            let place = self.range(at, at.saturating_add(WORD))?;
            if place.iter().any(|byte| *byte != 0xFF) {
                return Err(Fault::NotErased);
            }
            // Of the bits that are to be cleared all are, or none, some, or those of the first bytes.
            let (whole, torn) = match chance.draw() % 4 {
                _ if lasts => (WORD, false),
                0 => (WORD, false),
                1 => (0, false),
                2 => (WORD, true),
                _ => (WORD / 2, false),
            };
            for (byte, new) in place.iter_mut().zip(word).take(whole) {
                *byte = if torn { *new | chance.byte() } else { *new };
            }
            self.chance = chance;
            if torn || whole == WORD / 2 {
                self.tear(at, WORD);
            }
            if !lasts {
                return Err(Fault::Cut);
            }
        }
        if let Some(worn) = self.worn.and_then(|it| self.memory.as_mut().get_mut(it)) {
            *worn = 0xFF;
        }
        Ok(())
    }
}

/// Runs a future that never waits, such as any operation on this flash.
///
/// # Panics
///
/// If the future is not ready at once.
pub fn at_once<T>(work: impl Future<Output = T>) -> T {
    match pin!(work).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(done) => done,
        Poll::Pending => panic!("a flash in memory never waits"),
    }
}
