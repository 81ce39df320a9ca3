//! The store's errors.

use core::fmt::{Debug, Display, Formatter, Result};

/// Why a call failed. `E` is the error of the flash driver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Error<E> {
    /// The flash driver failed. The next call rescans the flash first.
    Flash(E),
    /// A write failed verification. The next call continues on another page.
    Worn,
    /// There is no room until a record is removed or expires. Nothing has changed.
    Full,
    /// The record does not fit in a page. Nothing has changed.
    TooLong {
        /// The maximum length, in bytes.
        max: usize,
    },
    /// The buffer is too short for the next record. Retry with a longer one.
    ShortBuffer {
        /// The required length, in bytes.
        need: usize,
    },
    /// The region is not aligned to pages, or has fewer than two.
    Region,
    /// The region holds data that is not a store. Nothing was written to it.
    Foreign,
    /// Part of the store is missing, so none of it can be trusted. Nothing was written to it.
    Damaged,
    /// The store holds more records than this program's capacity. Nothing was written to it.
    TooMany,
}

impl<E: Debug> Display for Error<E> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        f.write_str(match self {
            Self::Flash(error) => return write!(f, "the flash failed: {error:?}"),
            Self::Worn => "the flash does not keep what is written to it",
            Self::Full => "the store is full until a record is forgotten or ends",
            Self::TooLong { max } => return write!(f, "the record is longer than {max} bytes"),
            Self::ShortBuffer { need } => return write!(f, "the buffer needs {need} bytes"),
            Self::Region => "the region does not consist of two or more whole pages",
            Self::Foreign => "something else is in the region",
            Self::Damaged => "a part of the store is missing",
            Self::TooMany => "the store holds more records than this program has places for",
        })
    }
}

impl<E: Debug> core::error::Error for Error<E> {}
