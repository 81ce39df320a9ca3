//! Who is a contact: only the user's own act makes one. Spec PRT-13.

mod pins;

use alloc::vec::Vec;

use tom_core::error::{Misuse, Refusal};
use tom_core::identity::PublicKey;

use crate::Config;
use crate::api::reply::Contact;
use crate::output::Outputs;
use crate::people::{AddressBook, StoredBook};
use crate::sorted::{SortedMap, SortedSet};
use crate::store_key::{BadRecord, Kind};
use crate::upgrade::Earlier;
use crate::wire::Reader;
use crate::wire::retirement::Statement;

/// Beyond this many, the one that the user has turned to least recently is forgotten.
const MAX_CONTACTS: usize = 4_096;
/// There is room for the pins of all contacts, and of all names and marks in the address book.
const MAX_PINS: usize = MAX_CONTACTS + 2 * AddressBook::CAPACITY;
/// The most retired keys. Half of that has room for all contacts and names.
pub(crate) const MAX_RETIRED: usize = 2 * (MAX_CONTACTS + AddressBook::CAPACITY);
/// This follows the key in the record of a contact that is pinned. Spec HYB-22.
const PINNED: u8 = 1;

#[derive(Debug)]
pub(crate) struct ContactList {
    /// Those whom the user has written to or joined, each with the number of the last such act.
    made: SortedMap<PublicKey, u64>,
    acts: u64,
    pinned: SortedSet<PublicKey>,
    /// A node without ports has no guard, and so needs no list.
    is_kept: bool,
    /// Those whom a driver has listed besides.
    named: SortedSet<PublicKey>,
    pub(crate) people: StoredBook,
    /// The statements that this node has heard, also one about its own key. Spec RET-4.
    pub(crate) retired: SortedMap<PublicKey, Statement>,
    own: PublicKey,
    is_exclusive: bool,
    /// Those whom the settings join, until all records are restored.
    joined: Vec<PublicKey>,
    /// Those whose keys are to be fetched, once all blocks are restored.
    to_prepare: Vec<PublicKey>,
    /// `None` once the node has started, or the store has shown that it has a list.
    pub(crate) earlier: Option<Earlier>,
}

impl ContactList {
    pub(crate) fn new(own: PublicKey, config: &Config) -> Self {
        let mut earlier = Earlier::default();
        if let Some(memory) = &config.join.contacts {
            earlier.note_friends(memory);
        }
        Self {
            made: SortedMap::new(),
            acts: 0,
            pinned: SortedSet::new(),
            is_kept: config.ports,
            named: SortedSet::new(),
            people: StoredBook::default(),
            retired: SortedMap::new(),
            own,
            is_exclusive: false,
            joined: config.join.friends.iter().copied().collect(),
            to_prepare: config.join.friends.iter().copied().collect(),
            earlier: Some(earlier),
        }
    }

    pub(crate) fn has(&self, peer: &PublicKey) -> bool {
        self.made.contains_key(peer) || self.named.contains(peer) || self.people.has_name(peer)
    }

    /// All whose pins belong in a backup: the contacts, and whoever is verified. Some may come twice.
    pub(crate) fn known(&self) -> impl Iterator<Item = &PublicKey> {
        let in_book = self.people.addresses();
        self.made.keys().chain(self.named.iter()).chain(in_book)
    }

    pub(crate) fn knows(&self, peer: &PublicKey) -> bool {
        self.has(peer) || self.people.is_verified(peer)
    }

    /// A node whose own key is retired goes on using it, as it must to hand over its devices.
    #[inline]
    pub(crate) fn is_retired(&self, peer: &PublicKey) -> bool {
        !self.retired.is_empty() && self.retired.contains_key(peer) && *peer != self.own
    }

    #[inline]
    pub(crate) fn check_not_retired(&self, peer: &PublicKey) -> Result<(), Refusal> {
        if self.is_retired(peer) {
            return Err(Refusal::Misuse(Misuse::Retired));
        }
        Ok(())
    }

    pub(crate) fn note_retired(&mut self, statement: Statement, outputs: &mut Outputs) {
        self.retired.insert(statement.key(), statement);
        self.unverify_retired(outputs);
    }

    pub(crate) fn unverify_retired(&mut self, outputs: &mut Outputs) {
        let retired = &self.retired;
        (self.people).unverify(outputs, &|address| retired.contains_key(address));
    }

    /// Leaves out the node itself, which [`Self::note_stranger`] may have added.
    pub(crate) fn list(&self, own: &PublicKey) -> Vec<Contact> {
        let others = self.made.keys().filter(|peer| *peer != own);
        let contact = |peer: &PublicKey| Contact {
            address: (*peer).into(),
        };
        others.map(contact).collect()
    }

    /// Whether the node takes only contacts.
    pub(crate) const fn is_exclusive(&self) -> bool {
        self.is_exclusive
    }

    /// Returns the one that has made room.
    fn insert(&mut self, peer: PublicKey) -> Option<PublicKey> {
        self.acts += 1;
        self.made.insert(peer, self.acts);
        if self.made.len() <= MAX_CONTACTS {
            return None;
        }
        let (&oldest, _) = self.made.iter().min_by_key(|(_, act)| **act)?;
        self.made.remove(&oldest);
        Some(oldest)
    }

    pub(crate) const fn set_exclusive(&mut self, is_exclusive: bool) {
        self.is_exclusive = is_exclusive;
    }

    pub(crate) fn set_named(&mut self, named: Vec<PublicKey>) {
        self.named = SortedSet::from_iter(named);
    }

    /// Call this only for what the user has asked for, with the address that the user has given. Returns whether
    /// the contact is new.
    pub(crate) fn make(&mut self, peer: PublicKey, outputs: &mut Outputs) -> bool {
        if !self.is_kept {
            return false;
        }
        let is_new = !self.made.contains_key(&peer);
        let forgotten = self.insert(peer);
        if is_new {
            self.store(peer, outputs);
        }
        if let Some(forgotten) = forgotten {
            self.store(forgotten, outputs);
            outputs.unstore(Kind::Contact.key(forgotten.as_bytes()));
        }
        is_new
    }

    /// Writes the record of a contact, or the pin of anybody else.
    fn store(&self, peer: PublicKey, outputs: &mut Outputs) {
        let (kind, flag): (Kind, &[u8]) =
            match (self.made.contains_key(&peer), self.pinned.contains(&peer)) {
                (true, true) => (Kind::Contact, &[PINNED]),
                (true, false) => (Kind::Contact, &[]),
                (false, true) => (Kind::Pin, &[]),
                (false, false) => return,
            };
        outputs.store(kind.key(peer.as_bytes()), [peer.as_bytes(), flag].concat());
    }

    /// Does nothing for somebody who is not [known](Self::known). A pin outlasts its name while there is room.
    fn pin(&mut self, peer: PublicKey, outputs: &mut Outputs) {
        if !self.is_kept || !self.knows(&peer) || self.pinned.contains(&peer) {
            return;
        }
        if self.pinned.len() >= MAX_PINS {
            let Some(&spare) = self.pinned.iter().find(|other| !self.knows(other)) else {
                return;
            };
            self.unpin(spare, outputs);
        }
        self.pinned.insert(peer);
        self.store(peer, outputs);
    }

    pub(crate) fn unpin(&mut self, peer: PublicKey, outputs: &mut Outputs) {
        if self.pinned.remove(&peer) {
            self.store(peer, outputs);
            // A contact may have one too, from before it became one.
            outputs.unstore(Kind::Pin.key(peer.as_bytes()));
        }
    }

    /// Call it before the node writes to or befriends a peer without making it a contact. Without a list, the next
    /// start would take that peer for one. So an empty list gets the node itself.
    pub(crate) fn note_stranger(
        &mut self,
        peer: &PublicKey,
        own: PublicKey,
        outputs: &mut Outputs,
    ) {
        if !self.is_kept || self.made.contains_key(peer) {
            return;
        }
        if self.made.is_empty() {
            self.make(own, outputs);
        }
    }

    /// Takes the record of a contact or of a pin. Returns the peer, and whether it was pinned.
    pub(crate) fn restore(
        &mut self,
        kind: Kind,
        record: &[u8],
    ) -> Result<(PublicKey, bool), BadRecord> {
        let mut reader = Reader(record);
        let peer = reader.key().ok_or(BadRecord)?;
        let is_pinned = kind == Kind::Pin || reader.u8() == Some(PINNED);
        if is_pinned {
            self.pinned.insert(peer);
        }
        self.earlier = None;
        if kind == Kind::Contact {
            self.insert(peer);
        }
        Ok((peer, is_pinned))
    }

    #[inline]
    pub(crate) const fn is_complete(&self) -> bool {
        self.earlier.is_none() && self.joined.is_empty()
    }

    /// Adds what had to wait until all records were restored. `engine_writes_to` says whether a group or a transfer
    /// names a peer.
    pub(crate) fn complete(
        &mut self,
        engine_writes_to: &dyn Fn(&PublicKey) -> bool,
        outputs: &mut Outputs,
    ) {
        if let Some(earlier) = self.earlier.take() {
            for peer in earlier.contacts(engine_writes_to) {
                self.make(peer, outputs);
            }
        }
        while let Some(peer) = self.joined.pop() {
            self.make(peer, outputs);
        }
    }
}

#[cfg(test)]
mod tests {
    use tom_core::identity::{Keys, SoftKeys};

    use super::*;
    use crate::wire::hash;

    #[test]
    fn a_full_list_forgets_the_contact_that_was_written_to_least_recently() {
        let key = |number: usize| *SoftKeys::from_seed(hash(&[&number.to_le_bytes()])).public();
        let mut list = ContactList::new(key(usize::MAX), &Config::default());
        for number in (0..MAX_CONTACTS).chain([0]) {
            assert_eq!(list.insert(key(number)), None);
        }
        assert_eq!(list.insert(key(MAX_CONTACTS)), Some(key(1)));
        assert_eq!([0, 1].map(|number| list.has(&key(number))), [true, false]);
        assert_eq!(list.made.len(), MAX_CONTACTS);
    }
}
