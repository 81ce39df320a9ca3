//! What groups need of transfers. Spec: groups, "Files".
//!
//! A posted file has a transfer to this node itself, which only remembers where the file is. Each member that fetches
//! it gets an ordinary transfer.

use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::identity::PublicKey;

use super::requests::checked_path;
use super::{Contents, Purpose, Transfer, TransferNumber, Transfers};
use crate::api::{Code, Hex, RequestError, TransferState as State, reply, request};
use crate::context::Context;

/// The most files that this node's user has posted within a day. They do not count as transfers under way.
const MAX_POSTED: usize = 256;
/// The offer in a post is for no transfer.
const NO_NUMBER: TransferNumber = [0; 8];

impl Transfer {
    /// Whether its whole contents were at its path when it last moved.
    fn has_local_copy(&self) -> bool {
        if self.is_outgoing() {
            self.state == State::Offered
        } else {
            self.state == State::Done
        }
    }
}

impl Transfers {
    fn named(&self, Hex(id): &Hex) -> Option<&Transfer> {
        let id = id.first_chunk()?;
        let waiting = || Some(&*self.backlog.entries()[self.backlog.position(id)?].transfer);
        self.all.get(id).or_else(waiting)
    }

    pub(crate) fn get(&self, id: &Hex) -> Option<reply::Transfer> {
        self.named(id).map(Transfer::describe)
    }

    /// Its state, and the bytes that it has come to.
    pub(crate) fn progress_of(&self, id: &Hex) -> Option<(State, u64)> {
        let transfer = self.named(id)?;
        Some((transfer.state, transfer.bytes_done()))
    }

    /// The transfer that is bringing these contents into a folder.
    pub(crate) fn moving_into(&self, folder: &str, contents: &Contents) -> Option<reply::Transfer> {
        let found = self.all.values().find(|transfer| {
            let is_arriving = !transfer.is_outgoing() && transfer.state == State::Moving;
            is_arriving && transfer.path == folder && transfer.contents == *contents
        });
        found.map(Transfer::describe)
    }

    /// What notices and pulls call a transfer.
    #[cfg(test)]
    pub(crate) fn number_of(&self, id: &Hex) -> [u8; 8] {
        self.named(id).unwrap().number
    }

    pub(crate) fn check_room_for_post(&self) -> Result<(), RequestError> {
        let is_own = |transfer: &&Transfer| transfer.peer == self.own && !transfer.has_ended();
        if self.all.values().filter(is_own).count() >= MAX_POSTED {
            return Err(RequestError::coded(
                Code::Limit,
                format!(
                    "{MAX_POSTED} files have been posted within a day; wait, or cancel the transfer of one"
                ),
            ));
        }
        Ok(())
    }

    /// Whether files can be fetched into this folder. Returns its path as a transfer has it.
    pub(crate) fn check_folder(&self, path: &str) -> Result<String, RequestError> {
        self.check_enabled()?;
        checked_path(path)
    }

    /// Begins a transfer that goes to this node itself, and is offered to nobody. Returns its id.
    pub(crate) fn hash_for_post(
        &mut self,
        cx: &dyn Context,
        request: &request::PostFile,
    ) -> Result<Hex, RequestError> {
        let path = checked_path(&request.path)?;
        let transfer = self.begin_hashing(cx, cx.address(), path, Purpose::Share)?;
        transfer.skips_unsendable = request.skip_unsendable;
        Ok(transfer.hex_id())
    }

    /// Offers what is at a path only if it still has these contents. Spec GRP-20.
    pub(crate) fn offer_posted(
        &mut self,
        cx: &dyn Context,
        peer: PublicKey,
        path: String,
        contents: Contents,
    ) -> Result<Hex, RequestError> {
        let transfer = self.begin_hashing(cx, peer, path, Purpose::Share)?;
        transfer.contents = contents;
        // The post may have left those out, and the rest has to match it.
        transfer.skips_unsendable = true;
        Ok(transfer.hex_id())
    }

    /// The body of a post about a transfer's contents, once they are hashed.
    pub(crate) fn offer_of(&self, id: &Hex) -> Option<Vec<u8>> {
        let transfer = self.named(id)?;
        if transfer.state != State::Offered {
            return None;
        }
        let mut body = Vec::new();
        transfer.contents.offer(NO_NUMBER).write(&mut body);
        Some(body)
    }

    pub(crate) fn has_contents(&self, id: &Hex, contents: &Contents) -> bool {
        self.named(id)
            .is_some_and(|transfer| transfer.contents == *contents)
    }

    /// The id and the sender of each unanswered offer that agrees with these contents in every field.
    pub(crate) fn offers_of(&self, contents: &Contents) -> impl Iterator<Item = (Hex, PublicKey)> {
        self.all
            .values()
            .filter(move |transfer| transfer.is_unanswered() && transfer.contents == *contents)
            .map(|offer| (offer.hex_id(), offer.peer))
    }

    /// Where these contents were last seen on this machine.
    pub(crate) fn path_of(&self, contents: &Contents) -> Option<String> {
        let waiting = self.backlog.entries().iter().map(|entry| &*entry.transfer);
        let copies = self
            .all
            .values()
            .chain(waiting)
            .filter(|transfer| transfer.contents == *contents && transfer.has_local_copy());
        let latest = copies.max_by_key(|transfer| transfer.moved)?;
        latest.local_path()
    }

    pub(crate) fn is_being_pulled(&self, id: &Hex) -> bool {
        self.named(id)
            .is_some_and(|transfer| transfer.stream.is_some())
    }
}
