//! The keys that the node knows to be retired, so that every command can mark them without asking it. In the file each
//! is a comment, which earlier releases skip. The node's store has the statements.

use super::{NameError, Names};
use crate::Address;

const PREFIX: &str = "# retired: ";

pub(super) fn parse(line: &str) -> Option<Address> {
    line.strip_prefix(PREFIX)?.trim().parse().ok()
}

impl Names {
    /// Whether this key is retired.
    #[doc(hidden)]
    #[must_use]
    pub fn is_retired(&self, address: &Address) -> bool {
        self.retired.contains(address)
    }

    /// Marks a key as retired, and no longer as verified.
    pub(crate) fn set_retired(&mut self, address: Address) -> Result<(), NameError> {
        self.set_verified(address, false)?;
        let turn = self.take_turn()?;
        if !self.is_retired(&address) {
            self.append(&format!("{PREFIX}{address}\n"), &turn)?;
            self.retired.insert(address);
        }
        Ok(())
    }
}
