//! A file in a post. Any member that has it offers it on request, as an ordinary transfer. Spec: groups, "Files".

use alloc::boxed::Box;
use alloc::vec::Vec;

use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::time::Instant;

use super::fetch::Fetch;
use super::frames::tell_live;
use super::group::Group;
use super::held::Held;
use super::table::Table;
use super::writing::no_member;
use crate::api::{GroupState, Hex, Reply, RequestError, RequestId, TransferState, request};
use crate::context::Context;
use crate::files::{Contents, Transfers};
use crate::wire::group::{FILE, Frame};
use crate::wire::roster::ShortId;

/// The most files that the application may be posting, and the most that it may be fetching.
const MAX_UNDER_WAY: usize = 16;
/// The most transfers that members may have asked for, since each has a file hashed: in all, and for each member.
const MAX_SERVED: usize = 8;
const MAX_SERVED_PER_MEMBER: usize = 2;

impl Held {
    /// The file that this post is about, if any.
    fn contents(&self) -> Option<Contents> {
        if self.kind != FILE {
            return None;
        }
        Contents::offered_in(self.post()?.body)
    }
}

fn state_of(transfers: &Transfers, id: &Hex) -> Option<TransferState> {
    transfers.get(id).map(|transfer| transfer.state)
}

/// A file that is being hashed for a post.
#[derive(Debug)]
struct Posting {
    request: RequestId,
    group: ShortId,
    transfer: Hex,
}

impl Posting {
    /// Writes the post, once the hashing has ended.
    fn finish(
        &self,
        cx: &mut dyn Context,
        table: &mut Table,
        transfers: &Transfers,
    ) -> Result<Reply, RequestError> {
        let Some(offer) = transfers.offer_of(&self.transfer) else {
            let error = transfers
                .get(&self.transfer)
                .and_then(|transfer| transfer.error);
            return Err(RequestError::input(
                error.unwrap_or_else(|| "it was cancelled".into()),
            ));
        };
        let group = table.open_named(cx, &Hex(self.group.into()))?;
        let id = group.write_post(cx, FILE, &offer)?;
        Ok(match group.posts.describe(&id) {
            Some(post) => Reply::Post(Box::new(post)),
            None => Reply::OK,
        })
    }
}

/// A transfer that a member has asked for.
#[derive(Debug)]
struct Served {
    member: PublicKey,
    group: ShortId,
    post: ShortId,
    transfer: Hex,
    /// The copy is being compared with the post, and the member has had no offer yet.
    is_hashing: bool,
}

impl Served {
    /// Tells the member if the hashing has found the copy moved or changed. Spec GRP-26.
    fn watch_hashing(&mut self, cx: &mut dyn Context, transfers: &Transfers) {
        if !self.is_hashing {
            return;
        }
        let state = state_of(transfers, &self.transfer);
        self.is_hashing = state == Some(TransferState::Hashing);
        if state == Some(TransferState::Failed) {
            tell_live(cx, &self.group, self.member, &Frame::Gone(self.post));
        }
    }
}

/// A member's FETCH finds every place taken by a transfer that is being hashed or is moving.
#[derive(Clone, Copy, Debug)]
struct AllBusy;

#[derive(Debug, Default)]
pub(super) struct Files {
    postings: Vec<Posting>,
    fetches: Vec<Fetch>,
    /// The one that was asked for longest ago comes first.
    served: Vec<Served>,
}

impl Files {
    /// What it serves does not count: that belongs to a group, which keeps the room running.
    pub(super) const fn is_idle(&self) -> bool {
        self.postings.is_empty() && self.fetches.is_empty()
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        self.fetches.iter().map(|fetch| fetch.until).min()
    }

    /// Ends a fetch. A posting goes on.
    pub(super) fn cancel(&mut self, request: RequestId) {
        self.fetches.retain(|fetch| fetch.request != request);
    }

    pub(super) fn expects_offer(&self, member: &PublicKey, notice: &[u8]) -> bool {
        self.fetches
            .iter()
            .any(|fetch| fetch.expects_offer(member, notice))
    }

    pub(super) fn begin_posting(
        &mut self,
        cx: &dyn Context,
        transfers: &mut Transfers,
        group: &Group,
        id: RequestId,
        request: &request::PostFile,
    ) -> Result<(), RequestError> {
        if group.state != GroupState::Member {
            return Err(no_member());
        }
        if self.postings.len() >= MAX_UNDER_WAY {
            return Err(Refusal::Backpressure.into());
        }
        transfers.check_room_for_post()?;
        let transfer = transfers.hash_for_post(cx, request)?;
        self.postings.push(Posting {
            request: id,
            group: group.id,
            transfer,
        });
        Ok(())
    }

    pub(super) fn begin_fetch(
        &mut self,
        now: Instant,
        transfers: &Transfers,
        group: &Group,
        id: RequestId,
        request: &request::FetchFile,
    ) -> Result<(), RequestError> {
        let held = group.posts.named(&request.post)?;
        let folder = transfers.check_folder(&request.into)?;
        let Some(contents) = held.contents() else {
            return Err(RequestError::input("that post has no file"));
        };
        if self.fetches.len() >= MAX_UNDER_WAY {
            return Err(Refusal::Backpressure.into());
        }
        let fetch = Fetch::new(now, id, group, held, contents, folder, request.rename);
        self.fetches.push(fetch);
        Ok(())
    }

    /// Offers a member the file of a post. Without an offer, it asks somebody else. Spec GRP-20, GRP-26.
    pub(super) fn on_fetch(
        &mut self,
        cx: &mut dyn Context,
        transfers: &mut Transfers,
        group: &Group,
        member: PublicKey,
        post: &ShortId,
    ) {
        let held = group
            .posts
            .all
            .get(post)
            .filter(|held| held.is_addressed_to(&member));
        let Some(contents) = held.and_then(Held::contents) else {
            // This node has no such post for that member, or it is about no file.
            return;
        };
        let Some(path) = transfers.path_of(&contents) else {
            // This node has not fetched the file, or its user has withdrawn it.
            tell_live(cx, &group.id, member, &Frame::Gone(*post));
            return;
        };
        self.forget_ended(cx, transfers);
        let is_same = |served: &Served| {
            served.member == member && transfers.has_contents(&served.transfer, &contents)
        };
        if let Some(place) = self.served.iter().position(is_same) {
            // It has asked again, which shows that it still waits.
            let served = self.served.remove(place);
            self.served.push(served);
            return;
        }
        if let Err(AllBusy) = self.make_room_to_serve(transfers, &member) {
            return;
        }
        if let Ok(transfer) = transfers.offer_posted(cx, member, path, contents) {
            self.served.push(Served {
                member,
                group: group.id,
                post: *post,
                transfer,
                is_hashing: true,
            });
        }
    }

    /// Spec GRP-26.
    pub(super) fn on_gone(
        &mut self,
        now: Instant,
        group: &ShortId,
        member: &PublicKey,
        post: &ShortId,
    ) {
        for fetch in &mut self.fetches {
            if fetch.is_for(group, post) {
                fetch.note_gone(now, member);
            }
        }
    }

    fn forget_ended(&mut self, cx: &mut dyn Context, transfers: &Transfers) {
        use TransferState::{Hashing, Moving, Offered};
        for served in &mut self.served {
            served.watch_hashing(cx, transfers);
        }
        self.served.retain(|served| {
            matches!(
                state_of(transfers, &served.transfer),
                Some(Hashing | Offered | Moving)
            )
        });
    }

    /// Cancels a transfer if there are too many. Its member may have gone, and will ask again if not.
    fn make_room_to_serve(
        &mut self,
        transfers: &mut Transfers,
        member: &PublicKey,
    ) -> Result<(), AllBusy> {
        use TransferState::{Moving, Offered};
        let is_for_member = |served: &Served| served.member == *member;
        let is_unanswered =
            |served: &Served| state_of(transfers, &served.transfer) == Some(Offered);
        let is_broken_off = |served: &Served| {
            state_of(transfers, &served.transfer) == Some(Moving)
                && !transfers.is_being_pulled(&served.transfer)
        };
        let for_member = self
            .served
            .iter()
            .filter(|served| is_for_member(served))
            .count();
        let oldest = if for_member >= MAX_SERVED_PER_MEMBER {
            self.served.iter().position(is_for_member)
        } else if self.served.len() >= MAX_SERVED {
            let unanswered = self.served.iter().position(is_unanswered);
            unanswered.or_else(|| self.served.iter().position(is_broken_off))
        } else {
            return Ok(());
        };
        let evicted = self.served.remove(oldest.ok_or(AllBusy)?);
        let _it_has_not_ended = transfers.cancel(&evicted.transfer);
        Ok(())
    }

    /// Posts the files that are hashed, and goes on with each fetch.
    pub(super) fn run(
        &mut self,
        cx: &mut dyn Context,
        table: &mut Table,
        transfers: &mut Transfers,
    ) {
        for posting in core::mem::take(&mut self.postings) {
            if state_of(transfers, &posting.transfer) == Some(TransferState::Hashing) {
                self.postings.push(posting);
            } else {
                let result = posting.finish(cx, table, transfers);
                cx.reply(posting.request, result);
            }
        }
        for served in &mut self.served {
            served.watch_hashing(cx, transfers);
        }
        for mut fetch in core::mem::take(&mut self.fetches) {
            match fetch.run(cx, transfers) {
                Some(result) => cx.reply(fetch.request, result),
                None => self.fetches.push(fetch),
            }
        }
    }
}
