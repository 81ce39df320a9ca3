//! What groups need to know of transfers.

use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::identity::PublicKey;

use super::notices::checked_path;
use super::{Contents, State, Transfer, Transfers};
use crate::api::{Hex, RequestError, reply};
use crate::wire::notice::Notice;

const MAX_POSTED: usize = 256;

impl Contents {
    /// What a notice offers, or the body of a post.
    pub(crate) fn offered_in(bytes: &[u8]) -> Option<Self> {
        let Notice::Offer {
            root,
            size,
            manifest,
            files,
            name,
            ..
        } = Notice::parse(bytes)?
        else {
            return None;
        };
        Some(Self {
            root,
            size,
            manifest_len: manifest,
            files,
            name: name.into(),
        })
    }

    pub(super) fn offer(&self, transfer: [u8; 8]) -> Notice<'_> {
        Notice::Offer {
            transfer,
            root: self.root,
            size: self.size,
            manifest: self.manifest_len,
            files: self.files,
            name: &self.name,
        }
    }
}

impl Transfers {
    fn named(&self, Hex(id): &Hex) -> Option<&Transfer> {
        self.all.get(id.first_chunk::<8>()?)
    }

    pub(crate) fn get(&self, id: &Hex) -> Option<reply::Transfer> {
        Some(self.named(id)?.describe(*id.0.first_chunk()?))
    }

    /// What notices and pulls call a transfer.
    #[cfg(test)]
    pub(crate) fn number_of(&self, id: &Hex) -> [u8; 8] {
        self.named(id).unwrap().number
    }

    /// Whether it only remembers where the file of an own post is.
    pub(super) fn is_posted(&self, transfer: &Transfer) -> bool {
        transfer.peer == self.own && transfer.state == State::Offered
    }

    pub(crate) fn check_room_for_post(&self) -> Result<(), RequestError> {
        let is_own = |transfer: &&Transfer| transfer.peer == self.own && !transfer.has_ended();
        if self.all.values().filter(is_own).count() >= MAX_POSTED {
            return Err(RequestError::input(format!(
                "{MAX_POSTED} files have been posted within a day; wait, or cancel the transfer of one"
            )));
        }
        Ok(())
    }

    pub(crate) fn check_folder(&self, path: &str) -> Result<String, RequestError> {
        self.check_room().and_then(|()| checked_path(path))
    }

    /// The body of a post about what has been hashed.
    pub(crate) fn offer_of(&self, id: &Hex) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        self.named(id)
            .filter(|transfer| transfer.state == State::Offered)?
            .contents
            .offer([0; 8])
            .write(&mut bytes);
        Some(bytes)
    }

    pub(crate) fn has_contents(&self, id: &Hex, contents: &Contents) -> bool {
        self.named(id)
            .is_some_and(|transfer| transfer.contents == *contents)
    }

    /// The unanswered offers that agree with these contents in every field.
    pub(crate) fn offers_of(&self, contents: &Contents) -> impl Iterator<Item = (Hex, PublicKey)> {
        let offers = self
            .all
            .iter()
            .filter(move |(_, transfer)| transfer.is_unasked() && transfer.contents == *contents);
        offers.map(|(id, transfer)| (Hex(id.into()), transfer.peer))
    }

    /// Where these contents were last seen on this machine.
    pub(crate) fn path_of(&self, contents: &Contents) -> Option<String> {
        let is_here = |transfer: &Transfer| {
            transfer.state
                == if transfer.is_outgoing() {
                    State::Offered
                } else {
                    State::Done
                }
        };
        let (id, transfer) = self
            .all
            .iter()
            .filter(|(_, transfer)| transfer.contents == *contents && is_here(transfer))
            .max_by_key(|(_, transfer)| transfer.moved)?;
        transfer.describe(*id).path
    }

    /// Whether another sender would not help.
    pub(crate) fn has_failed_here(&self, id: &Hex) -> bool {
        self.named(id)
            .is_some_and(|transfer| transfer.has_failed_on_disk)
    }
}
