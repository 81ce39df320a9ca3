//! The names in invites that the user has written to, but not joined by. Whoever made the invite chose the name, so it
//! is no petname. In the file it is a comment, which no release takes for one.

use super::{NameError, Names, petname};
use crate::Address;

const PREFIX: &str = "# an invite claimed: ";
/// Beyond so many, the oldest is forgotten.
pub(super) const MAX_ANSWERED: usize = 256;

pub(super) fn parse(line: &str) -> Option<(String, Address)> {
    let (name, address) = line.strip_prefix(PREFIX)?.split_once(' ')?;
    Some((petname(name).ok()?, address.trim().parse().ok()?))
}

pub(super) fn line((name, address): &(String, Address)) -> String {
    format!("{PREFIX}{name} {address}\n")
}

/// For the command `tom`.
#[doc(hidden)]
impl Names {
    /// Those that look like no petname. Several addresses may have claimed one name.
    pub fn answered(&self) -> impl Iterator<Item = (&str, &Address)> {
        let all = self.answered.iter();
        all.map(|(name, address)| (&**name, address))
            .filter(|(name, address)| self.mistaken_for(name, address).is_none())
    }

    /// Keeps the name in an invite of this address, in place of an earlier one.
    ///
    /// # Errors
    /// The name is invalid, or the file cannot be written. Nothing has changed.
    pub fn set_answered(&mut self, name: &str, address: Address) -> Result<(), NameError> {
        let name = petname(name)?;
        self.change(|names| {
            names.answered.retain(|(_, other)| *other != address);
            names.answered.insert(0, (name, address));
            names.answered.truncate(MAX_ANSWERED);
        })
    }
}
