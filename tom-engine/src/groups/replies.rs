//! What the application is told about a group and its posts, and its requests that wait for a post.

use alloc::vec::Vec;

use tom_core::config::Settings;
use tom_core::error::Refusal;

use super::group::Group;
use super::held::Held;
use super::invitations::Invitation;
use super::peers::KEEPERS;
use super::posts::Posts;
use super::short_id;
use crate::api::{Code, GroupState, Hex, MemberRole, Reply, RequestError, RequestId, reply};
use crate::context::Context;
use crate::wire::group::{FILE, Post};
use crate::wire::notice::Notice;
use crate::wire::roster::ShortId;

/// The posts in one reply have fewer bytes than this.
const PAGE_LEN: usize = 100_000;
/// What a post counts in a page for its fields beside the body.
const FIELDS_LEN: usize = 256;
/// The most requests that may wait for a post in one group.
const MAX_READERS: usize = 64;

pub(super) fn no_such_post() -> RequestError {
    RequestError::coded(Code::NotFound, "there is no such post, or its day is over")
}

impl Invitation {
    pub(super) fn describe(&self) -> reply::Group {
        reply::Group {
            group: Hex(self.group().into()),
            name: self.charter.name.clone(),
            owner: self.charter.owner.into(),
            state: GroupState::Invited,
            inviter: Some(self.inviter.into()),
            members: 0,
            keepers: Vec::new(),
            retired_admin: None,
            unread: 0,
            expired_posts: Vec::new(),
        }
    }
}

impl Group {
    pub(super) fn describe(&self, cx: &dyn Context) -> reply::Group {
        let mut keepers = Vec::new();
        if self.current.needs_hub(cx) {
            for number in self.peers.present(&self.current).take(KEEPERS) {
                keepers.push(self.current.members[number].key.into());
            }
        }
        // The owner counts as its own inviter.
        let was_invited = self.part.inviter != cx.address();
        reply::Group {
            group: Hex(self.id.into()),
            name: self.roster.charter.name.clone(),
            owner: self.owner().into(),
            state: self.state,
            inviter: was_invited.then(|| self.part.inviter.into()),
            members: self.current.members.len() as u32,
            keepers,
            retired_admin: self.retired_admin(cx).map(Into::into),
            unread: self.posts.unread_count as u32,
            expired_posts: self.posts.new_outcomes(),
        }
    }

    /// The members, and then those whom this node has invited.
    pub(super) fn list_members(&self) -> Vec<reply::Member> {
        let owner = self.owner();
        let mut list = Vec::new();
        for member in &self.current.members {
            let role = if member.key == owner {
                MemberRole::Owner
            } else if member.is_admin || member.key == self.founder() {
                MemberRole::Admin
            } else {
                MemberRole::Member
            };
            list.push(reply::Member {
                address: member.key.into(),
                role,
                dropped: false,
            });
        }
        for (&key, invited) in self.invited.iter() {
            if !self.is_member(&key) {
                list.push(reply::Member {
                    address: key.into(),
                    role: MemberRole::Invited,
                    dropped: invited.is_dropped,
                });
            }
        }
        list
    }
}

/// Reads the body of a post about a file. Returns `None` if it is no offer.
fn describe_file(body: &[u8]) -> Option<reply::PostedFile> {
    let Notice::Offer {
        size,
        manifest,
        files,
        name,
        ..
    } = Notice::parse(body)?
    else {
        return None;
    };
    Some(reply::PostedFile {
        name: name.into(),
        size: size - u64::from(manifest),
        files,
    })
}

/// A post's clock follows that of any member who is ahead, while its expiry depends on its author's alone.
fn time_of_writing(post: &Post<'_>) -> u32 {
    let life = Settings::default().max_lifetime().as_secs();
    post.expiry.saturating_sub(life as u32)
}

impl Held {
    /// Returns `None` for a post that the application does not see: one with entries, or with a malformed offer.
    fn describe(&self) -> Option<reply::Post> {
        if !self.is_for_application() {
            return None;
        }
        let post = self.post()?;
        let file = if post.kind == FILE {
            Some(describe_file(post.body)?)
        } else {
            None
        };
        let body = if file.is_some() { &[] } else { post.body };
        let id = self.id();
        let has_readers = self.to.members.len() > 1;
        let is_delivered = has_readers && self.owed.is_empty();
        Some(reply::Post {
            id: Hex(id.into()),
            author: self.author_key().into(),
            number: post.number,
            place: self.place,
            // Members sort posts by their clocks, and then by their ids.
            order: Hex([post.clock.to_be_bytes(), id].concat()),
            written: time_of_writing(&post),
            expires: post.expiry,
            hex: Hex(body.into()),
            file,
            unproven: self.is_own().then(|| self.owed.iter().count() as u32),
            delivered: self.is_own().then_some(is_delivered),
        })
    }

    /// For each other addressee, whether its receipt has come, or why not. Spec GRP-32.
    pub(super) fn proofs(&self, cx: &dyn Context) -> Result<Vec<reply::Proof>, RequestError> {
        if !self.is_own() {
            return Err(RequestError::coded(
                Code::NotPermitted,
                "only its author has the proofs of a post",
            ));
        }
        // After a jump of the clock it is kept for longer, but the others refuse it.
        let has_expired = self.is_over || u64::from(self.expiry) <= cx.time().as_secs();
        let mut proofs = Vec::new();
        for (number, member) in self.to.members.iter().enumerate() {
            if number != self.own {
                let why_not = if cx.contacts().is_retired(&member.key) {
                    Code::Retired
                } else if has_expired {
                    Code::Expired
                } else {
                    Code::Unproven
                };
                proofs.push(reply::Proof {
                    address: member.key.into(),
                    proven: !self.owed.has(number),
                    code: self.owed.has(number).then_some(why_not),
                });
            }
        }
        Ok(proofs)
    }
}

impl Posts {
    /// The post that a request names.
    pub(super) fn named(&self, id: &Hex) -> Result<&Held, RequestError> {
        self.all.get(&short_id(id)?).ok_or_else(no_such_post)
    }

    pub(super) fn describe(&self, id: &ShortId) -> Option<reply::Post> {
        self.all.get(id)?.describe()
    }

    /// The posts after this place, as far as they fit one reply.
    pub(super) fn page(&self, after: u64) -> Vec<reply::Post> {
        let mut page = Vec::new();
        let mut len = 0;
        for held in self.all.after(after) {
            if !held.is_durable {
                // A reader goes on after the last place in the page, so it would skip this post for good.
                break;
            }
            let Some(post) = held.describe() else {
                continue;
            };
            len += post.hex.0.len() + FIELDS_LEN;
            if len >= PAGE_LEN {
                break;
            }
            page.push(post);
        }
        page
    }
}

#[derive(Debug)]
struct WaitingReader {
    request: RequestId,
    /// The place of the last post that it has had.
    after: u64,
}

/// The requests that wait for a post.
#[derive(Debug, Default)]
pub(super) struct Readers(Vec<WaitingReader>);

impl Readers {
    pub(super) fn add(&mut self, request: RequestId, after: u64) -> Result<(), Refusal> {
        if self.0.len() >= MAX_READERS {
            return Err(Refusal::Backpressure);
        }
        self.0.push(WaitingReader { request, after });
        Ok(())
    }

    pub(super) fn cancel(&mut self, request: RequestId) {
        self.0.retain(|reader| reader.request != request);
    }

    /// Answers each for which there are new posts.
    pub(super) fn answer(&mut self, cx: &mut dyn Context, posts: &Posts) {
        for reader in core::mem::take(&mut self.0) {
            let page = posts.page(reader.after);
            if page.is_empty() {
                self.0.push(reader);
            } else {
                cx.reply(reader.request, Ok(Reply::Posts(page)));
            }
        }
    }

    /// Tells each that its group has been forgotten.
    pub(super) fn dismiss(&self, cx: &mut dyn Context) {
        for reader in &self.0 {
            let error = RequestError::coded(Code::NotFound, "this node is in that group no more");
            cx.reply(reader.request, Err(error));
        }
    }
}
