//! Getting the file of a post, from one source after another. Spec GRP-20, GRP-29.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::search::Search;
use super::sources::Sources;
use super::{Answer, Ask, STALLED_AFTER};
use crate::api::{Code, Hex, Reply, RequestError, RequestId, TransferState, reply, request};
use crate::context::Context;
use crate::files::{Contents, Transfers};
use crate::groups::frames::tell_live;
use crate::wire::group::Frame;
use crate::wire::roster::ShortId;

/// For up to so many bytes the author is asked first: finding another source would take longer than sending them.
const SMALL_FILE: u64 = 256 * 1_024;
/// A source's speed is measured over this long.
const REVIEW_EVERY: Span = Span::from_secs(30);
/// A transfer that will end within so many of those periods keeps its source.
const NEARLY_DONE: u64 = 2;
/// Beyond one for each member, so many transfers may end without getting further.
const SPARE_TRIES: usize = 3;

/// What the user has asked for.
#[derive(Debug)]
pub(super) struct Order {
    pub(super) request: RequestId,
    pub(super) group: ShortId,
    pub(super) post: ShortId,
    pub(super) contents: Contents,
    pub(super) folder: String,
    pub(super) may_rename: bool,
}

/// How many bytes a transfer had at some time.
#[derive(Clone, Copy, Debug)]
struct Mark {
    at: Instant,
    done: u64,
}

/// An offer that this node has accepted.
#[derive(Debug)]
struct Accepted {
    transfer: Hex,
    moved: Mark,
    reviewed: Mark,
    /// The bytes between its last two reviews.
    speed: u64,
}

#[derive(Debug)]
pub(super) struct Fetch {
    pub(super) order: Order,
    sources: Sources,
    accepted: Option<Accepted>,
    /// It searches while it has no transfer, or a slow one.
    search: Option<Search>,
    /// The most bytes that any transfer has reached, and how many have ended since.
    furthest: u64,
    fruitless: usize,
}

impl Fetch {
    pub(super) fn new(now: Instant, order: Order, sources: Sources) -> Self {
        let size = order.contents.size();
        let first = sources.author().filter(|_| size <= SMALL_FILE);
        Self {
            order,
            sources,
            accepted: None,
            search: Some(Search::new(now, size, first)),
            furthest: 0,
            fruitless: 0,
        }
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        let next_ask = self.search.as_ref().map(|search| search.due);
        let next_look = self.accepted.as_ref().map(|accepted| {
            let stalls = accepted.moved.at.plus(STALLED_AFTER);
            stalls.min(accepted.reviewed.at.plus(REVIEW_EVERY))
        });
        next_ask.into_iter().chain(next_look).min()
    }

    pub(super) fn on_answer(&mut self, now: Instant, member: &PublicKey, answer: Answer) {
        if !self.sources.may_answer(member) {
            return;
        }
        self.sources.note_answer(member, answer);
        if let Some(search) = &mut self.search {
            search.on_answer(now, member, answer);
        }
    }

    pub(super) fn expects_offer(&self, member: &PublicKey, notice: &[u8]) -> bool {
        self.sources.has_asked(member)
            && Contents::offered_in(notice).as_ref() == Some(&self.order.contents)
    }

    /// Returns the reply to its request once it has ended.
    pub(super) fn run(
        &mut self,
        cx: &mut dyn Context,
        transfers: &mut Transfers,
    ) -> Option<Result<Reply, RequestError>> {
        let result = self.advance(cx, transfers).transpose();
        if result.is_some() || self.search.is_none() {
            self.decline_other_offers(cx, transfers);
        }
        Some(result?.map(|transfer| Reply::Transfer(Box::new(transfer))))
    }

    /// Takes the next step. Returns the transfer once the file is here.
    fn advance(
        &mut self,
        cx: &mut dyn Context,
        transfers: &mut Transfers,
    ) -> Result<Option<reply::Transfer>, RequestError> {
        if let Some(whole) = self.watch_transfer(cx, transfers)? {
            return Ok(Some(whole));
        }
        if self.search.is_none() {
            return Ok(None);
        }
        let offer = self.offers(transfers).next();
        // The user may have asked before, and two transfers must not write one folder.
        if self.accepted.is_none()
            && let Some(earlier) = transfers.moving_into(&self.order.folder, &self.order.contents)
        {
            self.follow(cx.now(), earlier);
        } else if let Some(offer) = offer {
            self.accept(cx, transfers, offer)?;
        } else {
            self.ask_next(cx)?;
        }
        Ok(None)
    }

    /// Returns the accepted transfer once it is done. Begins a search if it has broken off or is slow.
    fn watch_transfer(
        &mut self,
        cx: &mut dyn Context,
        transfers: &mut Transfers,
    ) -> Result<Option<reply::Transfer>, RequestError> {
        let now = cx.now();
        let Some(mut accepted) = self.accepted.take() else {
            return Ok(None);
        };
        let Some(transfer) = transfers.get(&accepted.transfer) else {
            self.start_over(now);
            return Ok(None);
        };
        if transfer.state == TransferState::Done {
            return Ok(Some(transfer));
        }
        let done = transfer.done;
        if done != accepted.moved.done {
            accepted.moved = Mark { at: now, done };
        }
        if transfer.state == TransferState::Moving && now.since(accepted.moved.at) < STALLED_AFTER {
            self.review(now, &mut accepted, &transfer);
            self.accepted = Some(accepted);
            return Ok(None);
        }

        let has_failed_here = matches!(transfer.code, Some(Code::Disk | Code::NameTaken));
        // The source must not go on waiting, or it would make no new offer.
        let _may_have_ended = transfers.cancel(&transfer.id);
        cx.wake();
        if has_failed_here {
            // Another source would not help.
            let code = transfer.code.unwrap_or(Code::Disk);
            let why = transfer.error.unwrap_or_default();
            return Err(RequestError::not_fetched(code, &why));
        }
        self.sources.note_speed(&transfer.peer.0, 0);
        self.count_failure(done)?;
        self.start_over(now);
        Ok(None)
    }

    /// Measures the source if that is due, and decides whether to look for a faster one.
    fn review(&mut self, now: Instant, accepted: &mut Accepted, transfer: &reply::Transfer) {
        let done = transfer.done;
        if now.since(accepted.reviewed.at) < REVIEW_EVERY {
            return;
        }
        let speed = done.saturating_sub(accepted.reviewed.done);
        accepted.speed = speed;
        accepted.reviewed = Mark { at: now, done };
        self.sources.note_speed(&transfer.peer.0, speed);
        let is_nearly_done = transfer.size.saturating_sub(done) / NEARLY_DONE <= speed;
        if is_nearly_done || !self.sources.may_beat(speed) {
            self.search = None;
        } else if self.search.is_none() {
            self.start_over(now);
        }
    }

    /// A member that offers the file and never sends it must not keep the user waiting for ever.
    fn count_failure(&mut self, done: u64) -> Result<(), RequestError> {
        if done > self.furthest {
            self.furthest = done;
            self.fruitless = 0;
            return Ok(());
        }
        self.fruitless += 1;
        if self.fruitless <= self.sources.count() + SPARE_TRIES {
            return Ok(());
        }
        let why = "members offer it, but its transfer does not move; try again later";
        Err(RequestError::not_fetched(Code::NoSource, why))
    }

    fn start_over(&mut self, now: Instant) {
        self.sources.reconsider_all();
        self.search = Some(Search::new(now, self.order.contents.size(), None));
    }

    /// The new transfer resumes from what an earlier one has written.
    fn accept(
        &mut self,
        cx: &mut dyn Context,
        transfers: &mut Transfers,
        offer: Hex,
    ) -> Result<(), RequestError> {
        if let Some(slow) = self.accepted.take() {
            let _it_has_not_ended = transfers.cancel(&slow.transfer);
        }
        // Files have had their turn in this round.
        cx.wake();
        let request = request::GetFile::new(offer, self.order.folder.clone());
        let transfer = transfers.accept_offer(&request.rename(self.order.may_rename))?;
        self.follow(cx.now(), transfer);
        Ok(())
    }

    fn follow(&mut self, now: Instant, transfer: reply::Transfer) {
        let done = transfer.done;
        let mark = Mark { at: now, done };
        self.search = None;
        self.accepted = Some(Accepted {
            transfer: transfer.id,
            moved: mark,
            reviewed: mark,
            speed: 0,
        });
    }

    fn ask_next(&mut self, cx: &mut dyn Context) -> Result<(), RequestError> {
        let now = cx.now();
        let Some(search) = self.search.as_mut().filter(|search| search.due <= now) else {
            return Ok(());
        };
        let speed = self.accepted.as_ref().map(|accepted| accepted.speed);
        if speed.is_none()
            && let Err(why) = search.check_hope(now, &self.sources)
        {
            return Err(RequestError::not_fetched(Code::NoSource, why));
        }
        if let Some(member) = search.next(now, &mut self.sources, speed) {
            let frame = match self.sources.note_ask(&member, speed.is_none()) {
                Ask::Try => Frame::Try(self.order.post),
                Ask::Fetch => Frame::Fetch(self.order.post),
            };
            tell_live(cx, &self.order.group, member, &frame);
        }
        Ok(())
    }

    /// The unanswered offers of the members that it has asked.
    fn offers(&self, transfers: &Transfers) -> impl Iterator<Item = Hex> {
        let offers = transfers.offers_of(&self.order.contents);
        offers.filter_map(|(offer, member)| self.sources.has_asked(&member).then_some(offer))
    }

    /// Several members may answer. Each keeps a place for its offer, and the user should not be left with it.
    fn decline_other_offers(&self, cx: &mut dyn Context, transfers: &mut Transfers) {
        let needless: Vec<Hex> = self.offers(transfers).collect();
        for offer in &needless {
            let _it_has_not_ended = transfers.cancel(offer);
            cx.wake();
        }
    }
}
