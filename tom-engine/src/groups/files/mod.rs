//! A file in a post. Any member that has it offers it on request, as an ordinary transfer. Spec: groups, "Files".

mod fetch;
mod search;
mod serving;
mod sources;
#[cfg(test)]
mod tests;

use alloc::boxed::Box;
use alloc::vec::Vec;

use tom_core::entropy::Drbg;
use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::group::Group;
use super::held::Held;
use super::table::Table;
use super::writing::no_member;
use crate::api::{Code, GroupState, Hex, Reply, RequestError, RequestId, TransferState, request};
use crate::context::Context;
use crate::files::{Contents, Transfers};
use crate::wire::group::FILE;
use crate::wire::roster::ShortId;
use fetch::{Fetch, Order};
use serving::Serving;
use sources::Sources;

/// The most files that the application may be posting, and the most that it may be fetching.
const MAX_UNDER_WAY: usize = 16;
/// A transfer that has not moved for this long has stalled.
const STALLED_AFTER: Span = Span::from_secs(30);

/// The frames that ask for a file. FETCH follows a TRY that has no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ask {
    Try,
    Fetch,
}

/// The frames that answer them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    Gone,
    Busy,
    Soon,
}

impl Held {
    /// The file that this post is about, if any.
    pub(super) fn contents(&self) -> Option<Contents> {
        if self.kind != FILE {
            return None;
        }
        Contents::offered_in(self.post()?.body)
    }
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
            let transfer = transfers.get(&self.transfer);
            let cause = transfer.and_then(|transfer| transfer.code.zip(transfer.error));
            let (code, why) = cause.unwrap_or((Code::Cancelled, "it was cancelled".into()));
            return Err(RequestError::coded(code, why));
        };
        let group = table.open_named(cx, &Hex(self.group.into()))?;
        let id = group.write_post(cx, FILE, &offer)?;
        Ok(match group.posts.describe(&id) {
            Some(post) => Reply::Post(Box::new(post)),
            None => Reply::OK,
        })
    }
}

#[derive(Debug, Default)]
pub(super) struct Files {
    postings: Vec<Posting>,
    fetches: Vec<Fetch>,
    pub(super) serving: Serving,
}

impl Files {
    /// What it serves does not count: that belongs to a group, which keeps the room running.
    pub(super) const fn is_idle(&self) -> bool {
        self.postings.is_empty() && self.fetches.is_empty()
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        self.fetches.iter().filter_map(Fetch::deadline).min()
    }

    /// Ends a fetch. A posting goes on.
    pub(super) fn cancel(&mut self, request: RequestId) {
        self.fetches.retain(|fetch| fetch.order.request != request);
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
        rng: &mut Drbg,
        transfers: &Transfers,
        group: &Group,
        id: RequestId,
        request: &request::FetchFile,
    ) -> Result<(), RequestError> {
        let held = group.posts.named(&request.post)?;
        if held.is_over {
            let why = "members serve a post's file only for a day";
            return Err(RequestError::coded(Code::NotFound, why));
        }
        let folder = transfers.check_folder(&request.into)?;
        let Some(contents) = held.contents() else {
            return Err(RequestError::input("that post has no file"));
        };
        if self.fetches.len() >= MAX_UNDER_WAY {
            return Err(Refusal::Backpressure.into());
        }
        let order = Order {
            request: id,
            group: group.id,
            post: held.id(),
            contents,
            folder,
            may_rename: request.rename,
        };
        let own = held.key_of(held.own);
        let addressees = held.to.members.iter().map(|it| (it.key, it.class));
        let others = addressees.filter(|(key, _)| *key != own && group.is_member(key));
        let sources = Sources::new(held.author_key(), others, rng);
        self.fetches.push(Fetch::new(now, order, sources));
        Ok(())
    }

    pub(super) fn on_answer(
        &mut self,
        now: Instant,
        group: ShortId,
        member: &PublicKey,
        post: ShortId,
        answer: Answer,
    ) {
        for fetch in &mut self.fetches {
            if fetch.order.group == group && fetch.order.post == post {
                fetch.on_answer(now, member, answer);
            }
        }
    }

    /// Posts the files that are hashed, and goes on with each fetch.
    pub(super) fn run(
        &mut self,
        cx: &mut dyn Context,
        table: &mut Table,
        transfers: &mut Transfers,
    ) {
        for posting in core::mem::take(&mut self.postings) {
            if let Some((TransferState::Hashing, _)) = transfers.progress_of(&posting.transfer) {
                self.postings.push(posting);
            } else {
                let result = posting.finish(cx, table, transfers);
                cx.reply(posting.request, result);
            }
        }
        self.serving.watch(cx, transfers);
        for mut fetch in core::mem::take(&mut self.fetches) {
            match fetch.run(cx, transfers) {
                Some(result) => cx.reply(fetch.order.request, result),
                None => self.fetches.push(fetch),
            }
        }
    }
}
