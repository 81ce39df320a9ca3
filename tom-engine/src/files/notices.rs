//! What the two ends, and their users, say about a transfer. Spec: files, "Notices".

use alloc::format;
use alloc::string::String;

use tom_core::api::ports::{Admit, Arriving};
use tom_core::identity::{Keys, PublicKey};

use super::{Contents, Side, Sink, State, Transfer, Transfers};
use crate::Engine;
use crate::api::{Hex, RequestError, reply, request};
use crate::engine::Kind;
use crate::wire::notice::Notice;

const MAX_OFFERS: usize = 256;
const MAX_OFFERS_OF_SENDER: usize = 16;
const MAX_OFFERS_OF_STRANGERS: usize = 64;
const MAX_PATH: usize = 4_096;

/// The values of `why` in CANCEL.
pub(super) const BY_USER: u8 = 0;
pub(super) const SOURCE_CHANGED: u8 = 1;
pub(super) const WRONG_PIECE: u8 = 2;

impl Transfer {
    pub(super) fn tell(&mut self, notice: Notice<'_>) {
        self.notice.clear();
        notice.write(&mut self.notice);
    }

    pub(super) fn tell_cancelled(&mut self, why: u8) {
        self.tell(Notice::Cancel {
            transfer: self.number,
            why,
        });
    }
}

impl Transfers {
    /// A notice about a transfer that is known passes, whoever may make offers.
    pub(crate) fn admit(
        &self,
        message: &Arriving<'_>,
        is_contact: bool,
        is_welcome: bool,
    ) -> Admit {
        let from = message.from;
        if !matches!(Notice::parse(message.bytes), Some(Notice::Offer { .. })) {
            let is_known = self.all.values().any(|transfer| transfer.peer == *from);
            return if self.is_enabled && (is_welcome || is_known) {
                Admit::Yes
            } else {
                Admit::Closed
            };
        }
        let offers = || self.all.values().filter(|transfer| transfer.is_unasked());
        // What is still in the inbox may be offers too.
        let (unread, own) = (
            message.of_port.messages as usize,
            message.of_sender.messages as usize,
        );
        let has_room = unread + offers().count() < MAX_OFFERS
            && own + offers().filter(|offer| offer.peer == *from).count() < MAX_OFFERS_OF_SENDER
            && (is_contact
                || unread + offers().filter(|offer| !offer.is_from_contact).count()
                    < MAX_OFFERS_OF_STRANGERS);
        match has_room {
            _ if !is_welcome || !self.is_enabled => Admit::Closed,
            true => Admit::Yes,
            false => Admit::Full,
        }
    }

    pub(super) fn numbered(&mut self, peer: &PublicKey, number: [u8; 8]) -> Option<&mut Transfer> {
        self.all
            .values_mut()
            .find(|transfer| transfer.peer == *peer && transfer.number == number)
    }
}

pub(super) fn checked_path(path: &str) -> Result<String, RequestError> {
    let trimmed = path.trim_end_matches('/');
    let is_absolute = path.starts_with(['/', '\\']) || path.get(1..2) == Some(":");
    if !is_absolute || path.len() > MAX_PATH {
        return Err(RequestError::input(format!(
            "give a whole path, from the root, of at most {MAX_PATH} bytes"
        )));
    }
    Ok(if trimmed.is_empty() { "/." } else { trimmed }.into())
}

impl<K: Keys> Engine<K> {
    pub(crate) fn on_file_notice(&mut self, from: PublicKey, bytes: &[u8]) -> Option<()> {
        match Notice::parse(bytes)? {
            Notice::Offer {
                transfer: number, ..
            } => {
                self.transfers
                    .numbered(&from, number)
                    .is_none()
                    .then_some(())?;
                let contents = Contents::offered_in(bytes)?;
                let mut offer = Transfer::new(
                    from,
                    number,
                    contents,
                    State::Offered,
                    Side::Receiving(Sink::default()),
                    self.time(),
                );
                offer.is_from_contact = self.contacts.has(&from);
                let id = self.transfers.rng.array();
                // Before the notice is confirmed.
                self.store_transfer(id, &mut offer);
                self.transfers.all.insert(id, offer);
            }
            Notice::Done { transfer } => {
                let transfer = self
                    .transfers
                    .numbered(&from, transfer)
                    .filter(|transfer| transfer.is_outgoing())?;
                transfer.enter(State::Done, None);
            }
            Notice::Cancel { transfer, why } => {
                let transfer = self
                    .transfers
                    .numbered(&from, transfer)
                    .filter(|transfer| transfer.state != State::Done)?;
                let (state, why) = match why {
                    SOURCE_CHANGED => (
                        State::Failed,
                        "the sender's file has changed since it was offered; it has to be sent again",
                    ),
                    WRONG_PIECE => (
                        State::Failed,
                        "the recipient got a piece that does not match the offer; see whether the file has changed, and send it again",
                    ),
                    _ => (State::Cancelled, "the other side has cancelled it"),
                };
                transfer.enter(state, Some(why.into()));
            }
        }
        Some(())
    }

    pub(crate) fn forget_offers_from(&mut self, peer: &PublicKey) {
        let offers = self
            .transfers
            .all
            .take_if(|_, transfer| transfer.peer == *peer && transfer.is_unasked());
        for (id, _) in offers {
            self.unstore(Kind::Transfer.key(&id));
        }
    }

    pub(crate) fn get_file(
        &mut self,
        request: &request::GetFile,
    ) -> Result<reply::Transfer, RequestError> {
        let transfer = self.accept_offer(request)?;
        self.written_to(transfer.peer.0);
        Ok(transfer)
    }

    /// It makes no contact: the user has not chosen the member that serves a post's file. Spec FIL-3.
    pub(crate) fn accept_offer(
        &mut self,
        request: &request::GetFile,
    ) -> Result<reply::Transfer, RequestError> {
        let (into, room) = (checked_path(&request.into)?, self.transfers.check_room());
        let (id, transfer) = self.transfers.find(&request.transfer)?;
        match transfer.state {
            State::Offered | State::Failed if !transfer.is_outgoing() => room?,
            State::Moving | State::Done if !transfer.is_outgoing() && transfer.path == into => {
                return Ok(transfer.describe(id));
            }
            State::Hashing
            | State::Offered
            | State::Moving
            | State::Done
            | State::Failed
            | State::Cancelled => {
                return Err(RequestError::input(
                    "that transfer is no offer that waits for this node",
                ));
            }
        }
        // What an earlier transfer of the same contents has left in that folder need not come again.
        let contents = transfer.contents.clone();
        let earlier = self
            .transfers
            .all
            .values()
            .filter_map(|other| match &other.side {
                Side::Receiving(sink)
                    if other.path == into
                        && other.contents == contents
                        && other.state != State::Done =>
                {
                    Some(sink.durable)
                }
                Side::Receiving(_) | Side::Sending(_) => None,
            });
        let side = Side::Receiving(Sink::resuming_at(earlier.max().unwrap_or(0)));
        let (_, transfer) = self.transfers.find(&request.transfer)?;
        (transfer.path, transfer.side) = (into, side);
        transfer.enter(State::Moving, None);
        Ok(transfer.describe(id))
    }

    pub(crate) fn cancel_transfer(&mut self, id: &Hex) -> Result<reply::Transfer, RequestError> {
        let (id, transfer) = self.transfers.find(id)?;
        if matches!(transfer.state, State::Done | State::Cancelled) {
            return Err(RequestError::input("that transfer has ended"));
        }
        if transfer.state != State::Hashing {
            transfer.tell_cancelled(BY_USER);
        }
        transfer.enter(State::Cancelled, None);
        Ok(transfer.describe(id))
    }
}
