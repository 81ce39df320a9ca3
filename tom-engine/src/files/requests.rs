//! The application's requests `send_file`, `get_file` and `cancel_transfer`.

use alloc::format;
use alloc::string::String;

use tom_core::error::{Misuse, Refusal};

use super::notices::BY_USER;
use super::offer::Repeat;
use super::sink::Sink;
use super::stage::Naming;
use super::{Contents, Purpose, Side, Transfer, TransferId, Transfers};
use crate::api::{Code, Hex, RequestError, RequestId, TransferState as State, reply, request};
use crate::context::Context;

/// The most bytes in a path that the user gives. Linux takes no more.
const MAX_PATH: usize = 4_096;

/// The path without a `/` at its end, so that components can be added.
pub(super) fn checked_path(path: &str) -> Result<String, RequestError> {
    let has_drive_letter = path.get(1..2) == Some(":");
    let is_absolute = path.starts_with(['/', '\\']) || has_drive_letter;
    if !is_absolute || path.len() > MAX_PATH {
        return Err(RequestError::input(format!(
            "give a whole path, from the root, of at most {MAX_PATH} bytes"
        )));
    }
    match path.trim_end_matches('/') {
        // The root itself. An empty path would mean that the user has chosen none.
        "" => Ok("/.".into()),
        trimmed => Ok(trimmed.into()),
    }
}

pub(super) fn unknown() -> RequestError {
    RequestError::coded(Code::NotFound, "there is no such transfer")
}

impl Transfers {
    /// Returns no transfer if the path is being sent to this peer already. The reply then comes once it is hashed.
    pub(super) fn send(
        &mut self,
        cx: &mut dyn Context,
        id: RequestId,
        request: &request::SendFile,
    ) -> Result<Option<reply::Transfer>, RequestError> {
        let peer = request.to.0;
        if peer == cx.address() {
            return Err(Refusal::Misuse(Misuse::ToSelf).into());
        }
        let path = checked_path(&request.path)?;
        self.check_room_to_wait(&peer)?;
        self.check_room(&peer, Purpose::Offer)?;
        let earlier = self.under_way(&peer, &path);
        let transfer = self.begin_hashing(cx, peer, path, Purpose::Offer)?;
        transfer.skips_unsendable = request.skip_unsendable;
        transfer.more = request.more;
        let answer = if earlier.is_empty() {
            Some(transfer.describe())
        } else {
            transfer.repeat = Some(Repeat {
                request: id,
                earlier,
            });
            None
        };
        cx.note_written_to(peer);
        cx.make_contact(peer);
        Ok(answer)
    }

    /// Accepts an offer that the user has chosen.
    pub(super) fn fetch(
        &mut self,
        cx: &mut dyn Context,
        request: &request::GetFile,
    ) -> Result<reply::Transfer, RequestError> {
        let transfer = self.accept_offer(request)?;
        cx.note_written_to(transfer.peer.0);
        cx.note_stranger(transfer.peer.0);
        Ok(transfer)
    }

    /// Accepts an offer, or resumes a transfer that has failed. Unlike [`fetch`](Self::fetch) it makes no friend: the
    /// user has not chosen the member that serves a post's file. Spec FIL-3.
    pub(crate) fn accept_offer(
        &mut self,
        request: &request::GetFile,
    ) -> Result<reply::Transfer, RequestError> {
        let into = checked_path(&request.into)?;
        let transfer = self.find(&request.transfer)?;
        let is_incoming = !transfer.is_outgoing();
        let is_accepted = matches!(transfer.state, State::Moving | State::Done);
        if is_incoming && is_accepted && transfer.path == into {
            // The same request again changes nothing.
            return Ok(transfer.describe());
        }
        if let Some(why) = &transfer.error
            && transfer.has_lapsed()
        {
            return Err(RequestError::coded(Code::NotFound, why.text.clone()));
        }
        let is_waiting = matches!(transfer.state, State::Offered | State::Failed);
        if !is_incoming || !is_waiting {
            return Err(RequestError::input(
                "that transfer is no offer that waits for this node",
            ));
        }
        let contents = transfer.contents.clone();
        let sender = transfer.peer;
        self.check_room(&sender, Purpose::Receive)?;
        let naming = Naming {
            may_rename: request.rename,
            given_up: 0,
        };
        let mut sink = Sink::resuming_at(self.pieces_left_in(&into, &contents), naming);

        let transfer = self.find(&request.transfer)?;
        if let Side::Receiving(earlier) = &transfer.side {
            sink.is_restored = earlier.is_restored;
        }
        transfer.path = into;
        transfer.side = Side::Receiving(sink);
        transfer.enter(State::Moving);
        Ok(transfer.describe())
    }

    /// How many pieces of these contents an unfinished transfer has left in a folder. They need not come again.
    fn pieces_left_in(&self, folder: &str, contents: &Contents) -> u64 {
        let mut most = 0;
        for transfer in self.all.values() {
            if let Side::Receiving(sink) = &transfer.side
                && transfer.path == folder
                && transfer.contents == *contents
                && transfer.state != State::Done
            {
                most = sink.durable.max(most);
            }
        }
        most
    }

    /// Declines an offer, or ends a transfer.
    pub(crate) fn cancel(&mut self, id: &Hex) -> Result<reply::Transfer, RequestError> {
        let transfer = self.find(id)?;
        if matches!(transfer.state, State::Done | State::Cancelled) {
            return Err(RequestError::input("that transfer has ended"));
        }
        // The peer has not heard of one that is still being hashed.
        if transfer.state != State::Hashing {
            transfer.queue_cancel(BY_USER);
        }
        let is_declined = transfer.is_unanswered();
        transfer.enter(State::Cancelled);
        transfer.is_declined = is_declined;
        Ok(transfer.describe())
    }

    pub(super) fn find(&mut self, Hex(id): &Hex) -> Result<&mut Transfer, RequestError> {
        let id = TransferId::try_from(id.as_slice()).map_err(|_| unknown())?;
        self.by_id(&id).ok_or_else(unknown)
    }
}
