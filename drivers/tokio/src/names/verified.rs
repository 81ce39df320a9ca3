//! The addresses whose safety number the user has compared. In the file each is a comment, which earlier releases skip.

use tom_engine::people::AddressBook;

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
        let turn = self.take_turn()?;
        if is_verified == self.is_verified(&address) {
            return Ok(());
        }
        if !is_verified {
            return self.rewrite(&turn, |names| {
                names.book.verified.retain(|other| *other != address);
            });
        }
        if self.book.verified.len() >= AddressBook::CAPACITY {
            return Err(NameError::TooManyVerified);
        }
        self.append(&line(&address), &turn)?;
        self.book.verified.push(address);
        Ok(())
    }
}
