//! The requests about the address book, and its records. Spec PRT-15.

use alloc::collections::BTreeSet;
use alloc::{format, vec::Vec};

use tom_core::identity::PublicKey;

use super::AddressBook;
use crate::StoreKey;
use crate::api::reply::Person;
use crate::api::{Address, Code, RequestError, request};
use crate::output::Outputs;
use crate::store_key::{BadRecord, Kind};
use crate::wire::Reader;
use crate::wire::manifest::is_hidden;

const MAX_NAME_BYTES: usize = 128;

#[derive(Debug, Default)]
pub(crate) struct StoredBook {
    book: AddressBook,
    /// The addresses with a name, since every arriving message asks for that.
    named: BTreeSet<PublicKey>,
    /// The driver keeps the book in a file, so it has no records.
    is_in_file: bool,
}

fn full(what: &str) -> RequestError {
    let most = AddressBook::CAPACITY;
    RequestError::coded(
        Code::Limit,
        format!("the address book has {most} {what}; remove one"),
    )
}

impl StoredBook {
    pub(crate) const fn book(&self) -> &AddressBook {
        &self.book
    }

    pub(crate) fn has_name(&self, address: &PublicKey) -> bool {
        self.named.contains(address)
    }

    pub(crate) fn is_verified(&self, address: &PublicKey) -> bool {
        self.book.verified.contains(address)
    }

    /// Those with a name, and then the verified ones.
    pub(crate) fn addresses(&self) -> impl Iterator<Item = &PublicKey> {
        self.named.iter().chain(&self.book.verified)
    }

    pub(crate) fn take_from_file(&mut self, book: AddressBook) {
        self.book = book;
        self.is_in_file = true;
        self.index();
    }

    /// Takes the marks from these addresses. A driver that keeps the book in a file does the same there.
    pub(crate) fn unverify(
        &mut self,
        outputs: &mut Outputs,
        is_chosen: &dyn Fn(&PublicKey) -> bool,
    ) {
        let all = self.book.verified.iter().copied();
        for address in Vec::from_iter(all.filter(is_chosen)) {
            self.book.verified.retain(|other| *other != address);
            self.write(outputs, Kind::Verified.key(address.as_bytes()), None);
        }
    }

    fn index(&mut self) {
        self.named.clear();
        self.named.extend(self.book.names.values());
    }

    fn write(&self, outputs: &mut Outputs, key: StoreKey, record: Option<Vec<u8>>) {
        match record {
            _ if self.is_in_file => {}
            Some(record) => outputs.store(key, record),
            None => outputs.unstore(key),
        }
    }

    pub(crate) fn set_name(
        &mut self,
        outputs: &mut Outputs,
        request: request::SetName,
    ) -> Result<Person, RequestError> {
        let name = request.name;
        let address = request.address.0;
        let fits = (1..=MAX_NAME_BYTES).contains(&name.len());
        if !fits || name.trim() != name || name.contains(is_hidden) {
            return Err(RequestError::input(format!(
                "a name has 1 to {MAX_NAME_BYTES} bytes, no control characters, and no space at its ends"
            )));
        }
        if self.book.names.len() >= AddressBook::CAPACITY && !self.book.names.contains_key(&name) {
            return Err(full("names"));
        }
        let record = [address.as_bytes(), name.as_bytes()].concat();
        self.write(outputs, Kind::Name.key(name.as_bytes()), Some(record));
        let is_first = self.named.insert(address);
        if self.book.names.insert(name.clone(), address).is_some() {
            self.index();
        }
        // Looking for an address's other names takes a pass over the whole book.
        if !is_first {
            return Ok(self.book.describe(address));
        }
        let mut person = self.book.without_names(address);
        person.names.push(name);
        Ok(person)
    }

    pub(crate) fn remove_name(
        &mut self,
        outputs: &mut Outputs,
        name: &str,
    ) -> Result<Person, RequestError> {
        let Some(address) = self.book.names.remove(name) else {
            return Err(RequestError::coded(
                Code::NotFound,
                "that is nobody's name here",
            ));
        };
        self.index();
        self.write(outputs, Kind::Name.key(name.as_bytes()), None);
        Ok(self.book.describe(address))
    }

    pub(crate) fn set_verified(
        &mut self,
        outputs: &mut Outputs,
        request: &request::SetVerified,
    ) -> Result<Person, RequestError> {
        let address = request.address.0;
        if !self.book.set_verified(address, request.verified) {
            return Err(full("verified addresses"));
        }
        let record = request.verified.then(|| address.as_bytes().to_vec());
        self.write(outputs, Kind::Verified.key(address.as_bytes()), record);
        Ok(self.book.describe(address))
    }

    /// Everybody in the book, and `others`.
    pub(crate) fn list(&self, others: &[Address]) -> Vec<Person> {
        let mut all = self.named.clone();
        all.extend(&self.book.verified);
        all.extend(others.iter().map(|other| other.0));
        let all = all.into_iter();
        let mut people: Vec<Person> = all.map(|it| self.book.without_names(it)).collect();
        for (name, address) in &self.book.names {
            let found = people.binary_search_by(|person| person.address.0.cmp(address));
            if let Some(person) = found.ok().and_then(|at| people.get_mut(at)) {
                person.names.push(name.clone());
            }
        }
        people
    }

    pub(crate) fn restore(&mut self, kind: Kind, record: &[u8]) -> Result<(), BadRecord> {
        if self.is_in_file {
            return Err(BadRecord);
        }
        let mut reader = Reader(record);
        let address = reader.key().ok_or(BadRecord)?;
        if kind == Kind::Verified {
            return self
                .book
                .set_verified(address, true)
                .then_some(())
                .ok_or(BadRecord);
        }
        let name = str::from_utf8(reader.rest()).or(Err(BadRecord))?;
        self.book.names.insert(name.into(), address);
        self.named.insert(address);
        Ok(())
    }
}
