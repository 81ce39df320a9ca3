//! The address book: the user's own names for people, and whom the user has verified. Spec: ports, "The address book".

mod mark;
mod stored;

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;

use tom_core::identity::PublicKey;

use crate::api::reply::Person;
pub(crate) use mark::Z_BASE_32;
pub use mark::mark;
pub(crate) use stored::StoredBook;

/// It is public only for a driver that keeps it in a file, and may change in any release.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AddressBook {
    /// A name means one address, and an address may have several.
    pub names: BTreeMap<String, PublicKey>,
    /// A verification stays with its address when a name goes to another.
    pub verified: Vec<PublicKey>,
}

impl AddressBook {
    /// The most names that requests can add, and the most verified addresses.
    pub const CAPACITY: usize = 4_096;

    /// The names of an address, in alphabetical order.
    pub fn names_of(&self, address: PublicKey) -> impl Iterator<Item = &str> {
        let own = self
            .names
            .iter()
            .filter(move |(_, other)| **other == address);
        own.map(|(name, _)| name.as_str())
    }

    /// Returns false, and changes nothing, if too many are verified.
    #[must_use]
    pub fn set_verified(&mut self, address: PublicKey, is_verified: bool) -> bool {
        if !is_verified {
            self.verified.retain(|other| *other != address);
        } else if !self.verified.contains(&address) {
            if self.verified.len() >= Self::CAPACITY {
                return false;
            }
            self.verified.push(address);
        }
        true
    }

    fn describe(&self, address: PublicKey) -> Person {
        let mut person = self.without_names(address);
        person.names = self.names_of(address).map(String::from).collect();
        person
    }

    fn without_names(&self, address: PublicKey) -> Person {
        Person {
            address: address.into(),
            names: Vec::new(),
            verified: self.verified.contains(&address),
            mark: mark(&address),
            long_mark: mark::long_mark(&address),
        }
    }
}
