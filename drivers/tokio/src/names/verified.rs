//! The addresses whose safety number the user has compared. In the file each is a comment, which earlier releases skip.

use super::{NameError, Names};
use crate::Address;

const PREFIX: &str = "# verified: ";

pub(super) fn parse(line: &str) -> Option<Address> {
    line.strip_prefix(PREFIX)?.trim().parse().ok()
}

pub(super) fn line(address: &Address) -> String {
    format!("{PREFIX}{address}\n")
}

/// For the command `tom`.
#[doc(hidden)]
impl Names {
    /// Whether the user has verified this address, under any name or none.
    #[must_use]
    pub fn is_verified(&self, address: &Address) -> bool {
        self.book.verified.contains(address)
    }

    /// All verified addresses, the earliest first.
    pub fn verified(&self) -> impl Iterator<Item = &Address> {
        self.book.verified.iter()
    }

    /// Records that the user has verified an address, or takes that back.
    ///
    /// # Errors
    /// Too many are verified, or the file cannot be written. Nothing has changed.
    pub fn set_verified(&mut self, address: Address, is_verified: bool) -> Result<(), NameError> {
        let mut book = self.book.clone();
        if !book.set_verified(address, is_verified) {
            return Err(NameError::TooManyVerified);
        }
        self.set_book(&book)
    }
}
