//! A file in a post. Any member that has it offers it on request, as an ordinary transfer. Spec: groups, "Files".

use alloc::string::String;
use alloc::vec::Vec;

use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};

use super::{Group, Groups, State};
use crate::Engine;
use crate::api::{Hex, Reply, RequestError, RequestId, TransferState, request};
use crate::files::Contents;
use crate::sorted::sort_by_key;
use crate::wire::group::{FILE, Frame};
use crate::wire::roster::ShortId;

const MAX_UNDER_WAY: usize = 16;
/// The most transfers that members have asked for: in all, and each.
const MAX_SERVED: (usize, usize) = (8, 2);
const ASK_NEXT: Span = Span::from_secs(3);
const STALLED: Span = Span::from_secs(30);
/// After it has asked the last member, it waits so long for one that is still hashing.
const LAST_WAIT: Span = Span::from_secs(60);

/// A file that is being hashed for a post.
#[derive(Debug)]
struct Posting {
    request: RequestId,
    group: ShortId,
    transfer: Hex,
}

#[derive(Debug)]
struct Fetch {
    request: RequestId,
    group: ShortId,
    post: ShortId,
    contents: Contents,
    into: String,
    /// The first so many have been asked.
    members: Vec<PublicKey>,
    asked: usize,
    /// The transfer, and how far it had come when the timer was set.
    transfer: Option<(Hex, u64)>,
    until: Instant,
}

#[derive(Debug, Default)]
pub(super) struct Files {
    postings: Vec<Posting>,
    fetches: Vec<Fetch>,
    /// Who has asked for which transfer.
    served: Vec<(PublicKey, Hex)>,
}

impl Files {
    pub(super) fn deadline(&self) -> Option<Instant> {
        self.fetches.iter().map(|fetch| fetch.until).min()
    }

    pub(super) fn cancel(&mut self, request: RequestId) {
        self.fetches.retain(|fetch| fetch.request != request);
    }
}

impl Groups {
    /// Whether this node has asked a member for the file that its notice offers.
    pub(crate) fn expects_offer(&self, member: &PublicKey, notice: &[u8]) -> bool {
        self.files.fetches.iter().any(|fetch| {
            fetch.members[..fetch.asked].contains(member)
                && Contents::offered_in(notice).as_ref() == Some(&fetch.contents)
        })
    }
}

impl Group {
    fn contents_of(&self, post: &ShortId) -> Option<Contents> {
        let post = self
            .posts
            .all
            .get(post)?
            .post()
            .filter(|post| post.kind == FILE)?;
        Contents::offered_in(post.body)
    }
}

impl<K: Keys> Engine<K> {
    pub(super) fn post_file(
        &mut self,
        group: &Group,
        request: RequestId,
        path: &str,
    ) -> Result<(), RequestError> {
        if group.state != State::Member {
            return Err(RequestError::input(
                "this node is no member of that group, or not yet",
            ));
        } else if self.groups.files.postings.len() >= MAX_UNDER_WAY {
            return Err(Refusal::Backpressure.into());
        }
        self.transfers.check_room_for_post()?;
        let transfer = self.hash_for_post(path)?;
        self.groups.files.postings.push(Posting {
            request,
            group: group.id,
            transfer,
        });
        Ok(())
    }

    pub(super) fn fetch_file(
        &mut self,
        group: &Group,
        id: RequestId,
        request: &request::FetchFile,
    ) -> Result<(), RequestError> {
        let (held, into) = (
            group.named_post(&request.post)?,
            self.transfers.check_folder(&request.into)?,
        );
        let contents = group
            .contents_of(&held.id())
            .ok_or_else(|| RequestError::input("that post has no file"))?;
        if self.groups.files.fetches.len() >= MAX_UNDER_WAY {
            return Err(Refusal::Backpressure.into());
        }
        let others = held
            .to
            .ranking
            .iter()
            .copied()
            .filter(|number| *number != held.author);
        let numbers = [held.author]
            .into_iter()
            .chain(others)
            .filter(|number| *number != held.own);
        let members = numbers
            .map(|number| held.key(number))
            .filter(|key| group.is_member(key))
            .collect();
        self.groups.files.fetches.push(Fetch {
            request: id,
            group: group.id,
            post: held.id(),
            contents,
            into,
            members,
            asked: 0,
            transfer: None,
            until: self.now,
        });
        Ok(())
    }

    /// Spec GRP-20.
    pub(super) fn on_fetch(
        &mut self,
        group: &Group,
        from: PublicKey,
        post: &ShortId,
    ) -> Option<()> {
        group.posts.all.get(post)?.to.number_of(&from)?;
        let contents = group.contents_of(post)?;
        let path = self.transfers.path_of(&contents)?;
        let is_under_way = |id: &Hex| {
            self.transfers.get(id).is_some_and(|transfer| {
                matches!(
                    transfer.state,
                    TransferState::Hashing | TransferState::Offered | TransferState::Moving
                )
            })
        };
        let served = &mut self.groups.files.served;
        served.retain(|(_, id)| is_under_way(id));
        // The oldest makes room: its asker may have gone, and will ask again if not.
        let own = served
            .iter()
            .position(|(asker, _)| *asker == from)
            .filter(|_| served.iter().filter(|(asker, _)| *asker == from).count() >= MAX_SERVED.1);
        let idle = served.iter().position(|(_, id)| {
            self.transfers
                .get(id)
                .is_some_and(|transfer| transfer.state == TransferState::Offered)
        });
        if own.is_some() || served.len() >= MAX_SERVED.0 {
            let (_, id) = served.remove(own.or(idle)?);
            self.cancel_transfer(&id).ok();
        }
        let served = &mut self.groups.files.served;
        let same = served
            .iter()
            .position(|(asker, id)| *asker == from && self.transfers.has_contents(id, &contents));
        let id = match same {
            Some(at) => served.remove(at).1,
            None => self.offer_posted(from, path, contents).ok()?,
        };
        self.groups.files.served.push((from, id));
        Some(())
    }

    pub(super) fn continue_group_files(&mut self) {
        for posting in core::mem::take(&mut self.groups.files.postings) {
            match self.transfers.get(&posting.transfer) {
                Some(transfer) if transfer.state == TransferState::Hashing => {
                    self.groups.files.postings.push(posting)
                }
                transfer => {
                    let failure = || {
                        RequestError::input(
                            transfer
                                .and_then(|transfer| transfer.error)
                                .unwrap_or("it was cancelled".into()),
                        )
                    };
                    let posted = self
                        .transfers
                        .offer_of(&posting.transfer)
                        .ok_or_else(failure)
                        .and_then(|offer| {
                            self.with_named_group(&Hex(posting.group.into()), |engine, group| {
                                let id = engine.write_post(group, FILE, &offer)?;
                                Ok(group
                                    .describe_post(&id)
                                    .map_or(Reply::OK, |post| Reply::Post(post.into())))
                            })
                        });
                    self.reply(posting.request, posted);
                }
            }
        }
        for mut fetch in core::mem::take(&mut self.groups.files.fetches) {
            let result = self.continue_fetch(&mut fetch);
            if result.is_some() || fetch.transfer.is_some() {
                for (id, _) in self
                    .transfers
                    .offers_of(&fetch.contents)
                    .filter(|(_, peer)| fetch.members.contains(peer))
                    .collect::<Vec<_>>()
                {
                    self.cancel_transfer(&id).ok();
                }
            }
            match result {
                Some(result) => self.reply(fetch.request, result),
                None => self.groups.files.fetches.push(fetch),
            }
        }
    }

    /// Spec GRP-20.
    fn continue_fetch(&mut self, fetch: &mut Fetch) -> Option<Result<Reply, RequestError>> {
        let now = self.now;
        if let Some((id, done)) = fetch.transfer.take()
            && let Some(transfer) = self.transfers.get(&id)
        {
            match transfer.state {
                TransferState::Done => return Some(Ok(Reply::Transfer(transfer.into()))),
                TransferState::Failed if self.transfers.has_failed_here(&id) => {
                    return Some(Err(RequestError::NotFetched(
                        transfer.error.unwrap_or_default(),
                    )));
                }
                TransferState::Moving if transfer.done != done || now < fetch.until => {
                    fetch.until = if transfer.done == done {
                        fetch.until
                    } else {
                        now.plus(STALLED)
                    };
                    fetch.transfer = Some((id, transfer.done));
                    return None;
                }
                TransferState::Hashing
                | TransferState::Offered
                | TransferState::Moving
                | TransferState::Failed
                | TransferState::Cancelled => {
                    self.cancel_transfer(&id).ok();
                    // The others are asked again, and this one last.
                    sort_by_key(&mut fetch.members, |member| *member == transfer.peer.0);
                    (fetch.asked, fetch.until) = (0, now);
                }
            }
        }
        let offered = self
            .transfers
            .offers_of(&fetch.contents)
            .find(|(_, peer)| fetch.members[..fetch.asked].contains(peer));
        if let Some((id, _)) = offered {
            (fetch.transfer, fetch.until, self.live.is_due) =
                (Some((id.clone(), 0)), now.plus(STALLED), true);
            return self
                .accept_offer(&request::GetFile::new(id, fetch.into.clone()))
                .err()
                .map(Err);
        }
        (fetch.until <= now).then_some(())?;
        let Some(member) = fetch.members.get(fetch.asked).copied() else {
            return Some(Err(RequestError::NotFetched(
                "no member that has it unchanged is online; try again later".into(),
            )));
        };
        fetch.asked += 1;
        fetch.until = now.plus(if fetch.asked < fetch.members.len() {
            ASK_NEXT
        } else {
            LAST_WAIT
        });
        self.tell_live(&fetch.group, member, &Frame::Fetch(fetch.post));
        None
    }
}
