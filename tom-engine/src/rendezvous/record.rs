//! Secrets, slots, and what is sealed into them. Spec: rendezvous, "Slots and records".

use alloc::vec::Vec;
use core::fmt;
use core::net::SocketAddr;

use tom_core::crypto::{Key, Suite, Tom1};
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::UnixTime;
use tom_core::wire::punch::Signal;
use tom_core::wire::{Candidate, Candidates};

use crate::wire::{Reader, hash, prefix};

const DAY_SECS: u64 = 86_400;
/// All cards have this length, so that the board cannot count their addresses.
const CARD_LEN: usize = 176;
const SALT_LEN: usize = 16;

pub(super) type Token = [u8; 8];

/// What a pair shares, or the maker of a ticket with its holders.
#[derive(Clone, Debug)]
pub(super) struct Secret(Key);

impl Secret {
    pub(super) fn of_pair(keys: &dyn Keys, peer: &PublicKey) -> Option<Self> {
        let shared = keys.agree(&peer.to_x()).ok()?;
        Some(Self(Key::new(hash(&[b"ToM1-meet", shared.as_bytes()]))))
    }

    pub(super) fn of_ticket(ticket: &PublicKey) -> Self {
        Self(Key::new(hash(&[b"ToM1-ticket", ticket.as_bytes()])))
    }

    /// Each secret has its own midnight, so a node's slots do not all move at once.
    fn day(&self, time: UnixTime) -> [u8; 8] {
        let offset = u32::from_le_bytes(prefix(&hash(&[b"ToM1-day", self.0.as_bytes()])));
        let shifted = time.as_secs().saturating_add(u64::from(offset) % DAY_SECS);
        (shifted / DAY_SECS).to_le_bytes()
    }

    pub(super) fn slot(&self, owner: &PublicKey, time: UnixTime) -> Slot {
        let day = self.day(time);
        Slot(hash(&[
            b"ToM1-slot",
            self.0.as_bytes(),
            &day,
            owner.as_bytes(),
        ]))
    }

    pub(super) fn check_token(&self, time: UnixTime) -> Token {
        prefix(&hash(&[b"ToM1-check", self.0.as_bytes(), &self.day(time)]))
    }
}

/// The name of a place on the board. It is secret, since it opens the record there.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Slot(pub(super) [u8; 32]);

impl Slot {
    /// The seed of the key that signs this slot's item in the BitTorrent DHT. Spec RDV-14.
    #[must_use]
    pub fn signing_seed(&self) -> [u8; 32] {
        hash(&[b"ToM1-dht", &self.0])
    }

    fn key(&self, salt: &[u8; SALT_LEN]) -> Key {
        Key::new(hash(&[b"ToM1-record", &self.0, salt]))
    }

    /// The salt follows from the contents, so no key seals two of them, even after a snapshot.
    fn seal(&self, contents: &mut [u8]) -> Vec<u8> {
        let salt = prefix(&hash(&[b"ToM1-salt", &self.0, contents]));
        let tag = Tom1::aead_seal(self.key(&salt).as_bytes(), 0, &[], contents);
        [&salt, &*contents, &tag].concat()
    }

    fn open(&self, record: &[u8]) -> Option<Vec<u8>> {
        let (salt, sealed) = record.split_first_chunk()?;
        let (contents, tag) = sealed.split_last_chunk()?;
        let mut contents = contents.to_vec();
        Tom1::aead_open(self.key(salt).as_bytes(), 0, &[], &mut contents, tag).ok()?;
        Some(contents)
    }
}

impl fmt::Debug for Slot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Slot(..)")
    }
}

/// Asks the maker of a ticket to seek its writer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Knock {
    pub(super) writer: PublicKey,
    pub(super) nonce: [u8; 8],
}

impl Knock {
    pub(super) fn seal(&self, slot: &Slot) -> Vec<u8> {
        slot.seal(&mut [&self.writer.as_bytes()[..], &self.nonce].concat())
    }

    /// Spec RDV-2.
    pub(super) fn open(slot: &Slot, record: &[u8]) -> Option<Self> {
        let contents = slot.open(record)?;
        let mut reader = Reader(&contents);
        Some(Self {
            writer: reader.key()?,
            nonce: reader.array()?,
        })
    }
}

/// Says where its writer is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Card {
    /// The token of the reader's card, as the writer has last seen it.
    pub(super) saw: Token,
    pub(super) signal: Signal,
    pub(super) addresses: Vec<SocketAddr>,
}

impl Card {
    pub(super) fn seal(&self, slot: &Slot) -> Vec<u8> {
        let addresses = self.addresses.iter().copied().map(Candidate::from);
        let mut list = [0; CARD_LEN];
        let len = self.signal.emit(&addresses.collect::<Vec<_>>(), &mut list);
        let mut contents = [&self.saw[..], &[len.unwrap_or(0) as u8], &list].concat();
        contents.truncate(CARD_LEN);
        slot.seal(&mut contents)
    }

    /// Spec RDV-2.
    pub(super) fn open(slot: &Slot, record: &[u8]) -> Option<Self> {
        let contents = slot.open(record)?;
        let mut reader = Reader(&contents);
        let saw = reader.array()?;
        let list = reader.short_counted()?;
        Some(Self {
            saw,
            addresses: Candidates::parse(list).ok()?.map(Into::into).collect(),
            signal: Signal::find(list)?,
        })
    }
}

#[cfg(test)]
mod tests;
