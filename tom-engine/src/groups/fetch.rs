//! Getting the file of a post: members are asked one after another, until one offers it. Spec GRP-20.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::{vec, vec::Vec};

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::frames::tell_live;
use super::group::Group;
use super::held::Held;
use crate::api::{Hex, Reply, RequestError, RequestId, TransferState, reply, request};
use crate::context::Context;
use crate::files::{Contents, Transfers};
use crate::sorted::sort_by_key;
use crate::wire::group::Frame;
use crate::wire::roster::ShortId;

/// Without an offer, the next member is asked after this long.
const ASK_NEXT_AFTER: Span = Span::from_secs(3);
/// After it has asked the last member, it waits this long for one that is still hashing.
const LAST_WAIT: Span = Span::from_secs(60);
/// It waits only this long once the author has lost the file, since then the user is most likely waiting in vain.
const LAST_WAIT_WITHOUT_AUTHOR: Span = Span::from_secs(20);
/// A transfer that has not moved for this long is given up.
const STALLED_AFTER: Span = Span::from_secs(30);
/// Beyond one for each member, so many transfers may end without getting further.
const SPARE_TRIES: usize = 3;

/// An offer that this node has accepted.
#[derive(Debug)]
struct Accepted {
    transfer: Hex,
    /// How far it had come when it last moved.
    done: u64,
}

#[derive(Debug)]
pub(super) struct Fetch {
    pub(super) request: RequestId,
    group: ShortId,
    post: ShortId,
    contents: Contents,
    folder: String,
    may_rename: bool,
    /// Who may have the file, in the order in which they are asked.
    members: Vec<PublicKey>,
    /// How many of them have been asked.
    asked: usize,
    author: PublicKey,
    /// Those that have answered that they do not have the file.
    lacking: Vec<PublicKey>,
    accepted: Option<Accepted>,
    /// The most bytes that any transfer has reached, and how many have ended since.
    furthest: u64,
    fruitless: usize,
    /// When the next member is asked, or the accepted transfer has stalled.
    pub(super) until: Instant,
}

/// The other addressees of a post that are still members: the author first, and the rest by rank.
fn members_to_ask(group: &Group, held: &Held) -> Vec<PublicKey> {
    let author = held.author_key();
    let own = held.key_of(held.own);
    let mut members = vec![author];
    members.extend(held.to.keys_by_rank().filter(|key| *key != author));
    members.retain(|key| *key != own && group.is_member(key));
    members
}

impl Fetch {
    pub(super) fn new(
        now: Instant,
        request: RequestId,
        group: &Group,
        held: &Held,
        contents: Contents,
        folder: String,
        may_rename: bool,
    ) -> Self {
        Self {
            request,
            group: group.id,
            post: held.id(),
            contents,
            folder,
            may_rename,
            members: members_to_ask(group, held),
            asked: 0,
            author: held.author_key(),
            lacking: Vec::new(),
            accepted: None,
            furthest: 0,
            fruitless: 0,
            until: now,
        }
    }

    fn has_asked(&self, member: &PublicKey) -> bool {
        self.members[..self.asked].contains(member)
    }

    pub(super) fn is_for(&self, group: &ShortId, post: &ShortId) -> bool {
        self.group == *group && self.post == *post
    }

    /// Waits no longer for a member that does not have the file. Spec GRP-26.
    pub(super) fn note_gone(&mut self, now: Instant, member: &PublicKey) {
        if self.accepted.is_some() || !self.has_asked(member) || self.lacking.contains(member) {
            return;
        }
        self.lacking.push(*member);
        let has_more_to_ask = self.asked < self.members.len();
        let is_last_asked = self.members[self.asked - 1] == *member;
        let do_all_lack_it = self.lacking.len() == self.members.len();
        if do_all_lack_it || (has_more_to_ask && is_last_asked) {
            self.until = now;
        } else if *member == self.author {
            self.until = self.until.min(now.plus(LAST_WAIT_WITHOUT_AUTHOR));
        }
    }

    pub(super) fn expects_offer(&self, member: &PublicKey, notice: &[u8]) -> bool {
        self.has_asked(member) && Contents::offered_in(notice).as_ref() == Some(&self.contents)
    }

    /// Returns the reply to its request once it has ended.
    pub(super) fn run(
        &mut self,
        cx: &mut dyn Context,
        transfers: &mut Transfers,
    ) -> Option<Result<Reply, RequestError>> {
        let result = match self.advance(cx, transfers) {
            Ok(None) => None,
            Ok(Some(transfer)) => Some(Ok(Reply::Transfer(Box::new(transfer)))),
            Err(error) => Some(Err(error)),
        };
        if result.is_some() || self.accepted.is_some() {
            self.decline_other_offers(transfers);
        }
        result
    }

    /// Takes the next step. Returns the transfer once the file is here.
    fn advance(
        &mut self,
        cx: &mut dyn Context,
        transfers: &mut Transfers,
    ) -> Result<Option<reply::Transfer>, RequestError> {
        let now = cx.now();
        if let Some(mut accepted) = self.accepted.take()
            && let Some(transfer) = transfers.get(&accepted.transfer)
        {
            if transfer.state == TransferState::Done {
                return Ok(Some(transfer));
            }
            if transfer.state == TransferState::Failed
                && transfers.has_failed_here(&accepted.transfer)
            {
                // Another sender would not help. This one must not go on waiting, or it would ignore the next FETCH.
                let _has_not_ended = transfers.cancel(&accepted.transfer);
                cx.wake();
                return Err(RequestError::NotFetched(transfer.error.unwrap_or_default()));
            }
            if transfer.state == TransferState::Moving {
                if transfer.done != accepted.done {
                    accepted.done = transfer.done;
                    self.until = now.plus(STALLED_AFTER);
                }
                if now < self.until {
                    self.accepted = Some(accepted);
                    return Ok(None);
                }
            }
            let _may_have_ended = transfers.cancel(&accepted.transfer);
            cx.wake();
            self.count_failure(transfer.done)?;
            self.start_over(now, &transfer.peer.0);
        }

        let offer = transfers
            .offers_of(&self.contents)
            .find(|(_, peer)| self.has_asked(peer));
        if let Some((transfer, _)) = offer {
            self.accept(cx, transfers, transfer)?;
        } else if self.until <= now {
            self.ask_next(cx)?;
        }
        Ok(None)
    }

    /// A member that offers the file and never sends it must not keep the user waiting for ever.
    fn count_failure(&mut self, done: u64) -> Result<(), RequestError> {
        if done > self.furthest {
            self.furthest = done;
            self.fruitless = 0;
            return Ok(());
        }
        self.fruitless += 1;
        if self.fruitless <= self.members.len() + SPARE_TRIES {
            return Ok(());
        }
        let why = "members offer it, but its transfer does not move; try again later";
        Err(RequestError::NotFetched(why.into()))
    }

    /// All are asked again, and the one whose transfer has failed last.
    fn start_over(&mut self, now: Instant, failed: &PublicKey) {
        sort_by_key(&mut self.members, |member| member == failed);
        self.asked = 0;
        self.lacking.clear();
        self.until = now;
    }

    fn accept(
        &mut self,
        cx: &mut dyn Context,
        transfers: &mut Transfers,
        transfer: Hex,
    ) -> Result<(), RequestError> {
        let request = request::GetFile::new(transfer.clone(), self.folder.clone());
        self.accepted = Some(Accepted { transfer, done: 0 });
        self.until = cx.now().plus(STALLED_AFTER);
        // Files have had their turn in this round.
        cx.wake();
        transfers.accept_offer(&request.rename(self.may_rename))?;
        Ok(())
    }

    fn ask_next(&mut self, cx: &mut dyn Context) -> Result<(), RequestError> {
        let has_author_lost_it = self.lacking.contains(&self.author);
        let Some(&member) = self.members.get(self.asked) else {
            let why = if has_author_lost_it {
                "its author has moved or changed it, and no member that has it unchanged is online; ask the author \
                 to post it again"
            } else {
                "no member that has it unchanged is online; try again later"
            };
            return Err(RequestError::NotFetched(why.into()));
        };
        self.asked += 1;
        let is_last = self.asked == self.members.len();
        let wait = if !is_last {
            ASK_NEXT_AFTER
        } else if has_author_lost_it {
            LAST_WAIT_WITHOUT_AUTHOR
        } else {
            LAST_WAIT
        };
        self.until = cx.now().plus(wait);
        tell_live(cx, &self.group, member, &Frame::Fetch(self.post));
        Ok(())
    }

    /// Several members may answer. The user has not asked for those offers, and should not be left with them.
    fn decline_other_offers(&self, transfers: &mut Transfers) {
        let mut needless = Vec::new();
        for (transfer, peer) in transfers.offers_of(&self.contents) {
            if self.members.contains(&peer) {
                needless.push(transfer);
            }
        }
        for transfer in &needless {
            let _it_has_not_ended = transfers.cancel(transfer);
        }
    }
}
