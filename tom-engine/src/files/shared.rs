//! What groups need to know of transfers.

use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::identity::PublicKey;

use super::notices::checked_path;
use super::{Contents, State, Transfer, Transfers};
use crate::api::{Hex, RequestError, reply};
use crate::wire::Hash;
use crate::wire::notice::Notice;

const MAX_POSTED: usize = 256;

impl Contents {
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

    /// The unanswered offers of these contents.
    pub(crate) fn offers_of(&self, root: &Hash) -> impl Iterator<Item = (Hex, PublicKey)> {
        let offers = self
            .all
            .iter()
            .filter(move |(_, transfer)| transfer.is_unasked() && transfer.contents.root == *root);
        offers.map(|(id, transfer)| (Hex(id.into()), transfer.peer))
    }

    /// Where these contents are on this machine.
    pub(crate) fn path_of(&self, root: &Hash) -> Option<String> {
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
            .find(|(_, transfer)| transfer.contents.root == *root && is_here(transfer))?;
        transfer.describe(*id).path
    }

    /// Whether another sender would not help.
    pub(crate) fn has_failed_here(&self, id: &Hex) -> bool {
        self.named(id)
            .is_some_and(|transfer| transfer.has_failed_on_disk)
    }
}
