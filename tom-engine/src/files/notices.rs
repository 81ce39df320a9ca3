//! What the two ends tell each other about a transfer. Spec: files, "Notices".

use alloc::{format, vec::Vec};

use tom_core::api::ports::{Admit, Arriving};
use tom_core::identity::PublicKey;
use tom_core::time::{Span, UnixTime};

use super::cause::Cause;
use super::listing::escaped;
use super::round::Round;
use super::sink::Sink;
use super::{Contents, Side, Transfer, TransferNumber, Transfers};
use crate::Port;
use crate::api::{Code, TransferState as State};
use crate::context::Context;
use crate::streams::is_within_share;
use crate::wire::notice::{MAX_CAUSE, Notice};

/// The most unanswered offers. Neither a few senders nor all strangers together can take all of the room.
const MAX_OFFERS: usize = 256;
pub(super) const MAX_OFFERS_OF_SENDER: usize = 16;
const MAX_OFFERS_OF_STRANGERS: usize = 64;
/// A notice that has found no room in the outbox is tried again after this long.
const RETRY_AFTER: Span = Span::from_secs(5);

/// The values of `why` in CANCEL.
pub(super) const BY_USER: u8 = 0;
pub(super) const SOURCE_CHANGED: u8 = 1;
pub(super) const WRONG_PIECE: u8 = 2;

impl Transfer {
    // A notice leaves when the transfer is next reported. It takes the place of one that has not left yet.

    pub(super) fn queue_offer(&mut self) {
        self.notice.clear();
        self.contents.offer(self.number).write(&mut self.notice);
    }

    pub(super) fn queue_done(&mut self) {
        let transfer = self.number;
        self.notice.clear();
        Notice::Done { transfer }.write(&mut self.notice);
    }

    pub(super) fn queue_cancel(&mut self, why: u8) {
        let transfer = self.number;
        self.notice.clear();
        Notice::Cancel { transfer, why }.write(&mut self.notice);
    }

    /// The sender does not learn which folder the user has chosen. Spec FIL-10.
    pub(super) fn queue_stopped(&mut self, why: &str) {
        let folder = format!("{}/", escaped(&self.path));
        let cause = escaped(why).replace(&folder, "");
        let cause = cause.replace(&escaped(&self.path), "its folder");
        let cause = &cause[..cause.floor_char_boundary(MAX_CAUSE)];
        let transfer = self.number;
        self.notice.clear();
        Notice::Stopped { transfer, cause }.write(&mut self.notice);
    }

    /// Sends the notice that is queued, if there is one.
    pub(super) fn send_notice(&mut self, round: &mut Round<'_>) {
        if self.notice.is_empty() || self.is_waiting() {
            return;
        }
        // Whatever a sender says next outdates its offer. Spec FIL-8.
        if let Some(offer) = self.offer_message.take() {
            round.cx.recall_message(offer);
        }
        if let Ok(id) = round.cx.send_notice(self.peer, Port::FILES, &self.notice) {
            if self.is_outgoing() && !self.has_ended() {
                self.offer_message = Some(id.reference());
            }
            self.notice = Vec::new();
            // The record holds the notice too, and a restart would send it again.
            self.store(round.cx);
        } else {
            round.wake_at(round.cx.now().plus(RETRY_AFTER));
        }
    }

    fn on_done(&mut self) {
        // Only a recipient can say so. Spec FIL-4.
        if self.is_outgoing() {
            self.enter(State::Done);
        }
    }

    fn on_stopped(&mut self, cause: &str) {
        if self.is_outgoing() && !self.has_ended() {
            let why = format!("it has stopped at the recipient: {cause}");
            self.error = Some(Cause::new(Code::AwaitsResume, why));
            self.is_changed = true;
        }
    }

    /// The sender's user has sent it again, and waits. Spec FIL-10.
    fn on_repeated_offer(&mut self) {
        if self.is_outgoing() {
            return;
        }
        let was_accepted = !self.path.is_empty();
        match self.state {
            State::Done => self.queue_done(),
            State::Cancelled if self.has_lapsed() => self.enter(State::Offered),
            State::Cancelled => self.queue_cancel(BY_USER),
            State::Failed if was_accepted => self.enter(State::Offered),
            State::Failed | State::Hashing | State::Offered | State::Moving => {}
        }
    }

    fn on_cancel(&mut self, why: u8) {
        if self.state == State::Done {
            // What has arrived cannot be taken back.
            return;
        }
        match why {
            SOURCE_CHANGED => self.fail(Cause::new(
                Code::SourceChanged,
                "the sender's file has changed since it was offered, or cannot be read; it has to be sent again",
            )),
            WRONG_PIECE => self.fail(Cause::new(
                Code::SourceChanged,
                "the recipient got a piece that does not match the offer; see whether the file has changed, and send it again",
            )),
            // Any other value counts as `BY_USER`.
            _ => {
                let was_unanswered = self.code() == Some(Code::AwaitsAcceptance);
                let is_declined = self.is_declined || (self.is_outgoing() && was_unanswered);
                let why = if is_declined {
                    "its recipient has declined it"
                } else {
                    "the other side has cancelled it"
                };
                self.enter(State::Cancelled);
                self.error = Some(Cause::new(Code::Cancelled, why));
                self.is_declined = is_declined;
            }
        }
    }
}

impl Transfers {
    /// Whether the core may take a notice. One about a transfer that is known passes, whoever may make offers.
    pub(crate) fn admit(&self, message: &Arriving<'_>, is_contact: bool, may_offer: bool) -> Admit {
        if !self.is_enabled {
            return Admit::Closed;
        }
        let is_new_offer = match Notice::parse(message.bytes) {
            Some(Notice::Offer {
                transfer: number, ..
            }) => self.id_of(message.from, number).is_none(),
            Some(_) | None => false,
        };
        if !is_new_offer {
            let mut transfers = self.all.values();
            let is_known = transfers.any(|transfer| transfer.peer == *message.from);
            return if may_offer || is_known {
                Admit::Yes
            } else {
                Admit::Closed
            };
        }
        if !may_offer {
            Admit::Closed
        } else if self.has_room_for_offer(message, is_contact) {
            Admit::Yes
        } else {
            Admit::Full
        }
    }

    fn has_room_for_offer(&self, message: &Arriving<'_>, is_contact: bool) -> bool {
        // What is still in the inbox may be offers too, and may be from strangers.
        let mut in_all = message.of_port.messages as usize;
        let mut of_strangers = in_all;
        let mut of_sender = message.of_sender.messages as usize;
        for offer in self
            .all
            .values()
            .filter(|transfer| transfer.is_unanswered())
        {
            in_all += 1;
            if !offer.is_from_contact {
                of_strangers += 1;
            }
            if offer.peer == *message.from {
                of_sender += 1;
            }
        }
        is_within_share(MAX_OFFERS, in_all, of_sender)
            && of_sender < MAX_OFFERS_OF_SENDER
            && (is_contact || is_within_share(MAX_OFFERS_OF_STRANGERS, of_strangers, of_sender))
    }

    /// A notice that is malformed, or about a transfer that is not known, is ignored. Spec FIL-2.
    pub(crate) fn on_notice(
        &mut self,
        cx: &mut dyn Context,
        from: PublicKey,
        sent: UnixTime,
        bytes: &[u8],
    ) {
        match Notice::parse(bytes) {
            Some(Notice::Offer {
                transfer: number, ..
            }) => {
                if let Some(contents) = Contents::offered_in(bytes) {
                    self.on_offer(cx, from, sent, number, contents);
                }
            }
            Some(Notice::Done { transfer: number }) => {
                if let Some(transfer) = self.by_number(&from, number) {
                    transfer.on_done();
                }
            }
            Some(Notice::Cancel {
                transfer: number,
                why,
            }) => {
                if let Some(transfer) = self.by_number(&from, number) {
                    transfer.on_cancel(why);
                }
            }
            Some(Notice::Stopped {
                transfer: number,
                cause,
            }) => {
                if let Some(transfer) = self.by_number(&from, number) {
                    transfer.on_stopped(cause);
                }
            }
            None => {}
        }
    }

    fn on_offer(
        &mut self,
        cx: &mut dyn Context,
        from: PublicKey,
        sent: UnixTime,
        number: TransferNumber,
        contents: Contents,
    ) {
        if let Some(id) = self.id_of(&from, number)
            && let Some(known) = self.all.get_mut(&id)
        {
            known.on_repeated_offer();
            return;
        }
        let id = self.rng.array();
        let side = Side::Receiving(Sink::default());
        let mut offer = Transfer::new(id, from, contents, State::Offered, side, cx.time());
        offer.number = number;
        offer.sent = sent.min(cx.time());
        offer.place = self.next_place();
        offer.is_from_contact = cx.contacts().has(&from);
        // At once, since the notice is confirmed before this room's next turn.
        offer.store(cx);
        self.all.insert(id, offer);
    }
}
