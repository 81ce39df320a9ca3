//! What the application is told about a group.

use alloc::vec::Vec;

use tom_core::identity::PublicKey;

use super::held::Held;
use super::{Group, short_id};
use crate::api::{Hex, MemberRole as Role, RequestError, reply};
use crate::sorted::sort_by_key;
use crate::wire::group::{ENTRIES, FILE};
use crate::wire::notice::Notice;
use crate::wire::roster::ShortId;

/// One reply has posts up to this many bytes, counting 256 more for each.
const PAGE: usize = 100_000;

impl Group {
    pub(super) fn describe(&self, own: &PublicKey) -> reply::Group {
        let keepers = self
            .present(&self.current)
            .take(if self.has_hub(own) { 3 } else { 0 });
        reply::Group {
            group: Hex(self.id.into()),
            name: self.roster.charter.name.clone(),
            owner: self.roster.charter.owner.into(),
            state: self.state,
            inviter: (self.part.inviter != *own).then(|| self.part.inviter.into()),
            members: self.current.members.len() as u32,
            keepers: keepers
                .map(|number| self.current.members[number].key.into())
                .collect(),
        }
    }

    pub(super) fn list_members(&self) -> Vec<reply::Member> {
        let role = |key, is_admin| {
            if key == self.roster.charter.owner {
                Role::Owner
            } else if is_admin {
                Role::Admin
            } else {
                Role::Member
            }
        };
        let members = self
            .current
            .members
            .iter()
            .map(|member| (member.key, role(member.key, member.is_admin)));
        let invited = self
            .invited
            .keys()
            .filter(|key| !self.is_member(key))
            .map(|key| (*key, Role::Invited));
        members
            .chain(invited)
            .map(|(key, role)| reply::Member {
                address: key.into(),
                role,
            })
            .collect()
    }

    pub(super) fn describe_post(&self, id: &ShortId) -> Option<reply::Post> {
        let (held, mut file) = (self.posts.all.get(id)?, None);
        let post = held.post().filter(|post| post.kind != ENTRIES)?;
        if post.kind == FILE {
            let Notice::Offer {
                size,
                manifest,
                files,
                name,
                ..
            } = Notice::parse(post.body)?
            else {
                return None;
            };
            file = Some(reply::PostedFile {
                name: name.into(),
                size: size - u64::from(manifest),
                files,
            });
        }
        Some(reply::Post {
            id: Hex(id.into()),
            author: held.key(held.author).into(),
            number: post.number,
            place: held.place,
            order: Hex([post.clock.to_be_bytes(), *id].concat()),
            expires: post.expiry,
            hex: Hex(if file.is_some() { &[] } else { post.body }.into()),
            file,
            unproven: held.is_own().then(|| held.owed.iter().count() as u32),
        })
    }

    /// It ends before a post that is not durable yet, so that a reader skips none.
    pub(super) fn page(&self, after: u64) -> Vec<reply::Post> {
        let (mut later, mut size): (Vec<_>, _) = (
            self.posts
                .all
                .values()
                .filter(|held| held.place > after)
                .collect(),
            0,
        );
        sort_by_key(&mut later, |held| held.place);
        let posts = later
            .into_iter()
            .take_while(|held| held.is_durable)
            .filter_map(|held| self.describe_post(&held.id()));
        posts
            .take_while(|post| {
                size += post.hex.0.len() + 256;
                size < PAGE
            })
            .collect()
    }

    pub(super) fn named_post(&self, id: &Hex) -> Result<&Held, RequestError> {
        self.posts
            .all
            .get(&short_id(id)?)
            .ok_or_else(|| RequestError::input("there is no such post; posts are kept for a day"))
    }

    pub(super) fn proofs(&self, id: &Hex) -> Result<Vec<reply::Proof>, RequestError> {
        let held = Some(self.named_post(id)?)
            .filter(|held| held.is_own())
            .ok_or_else(|| RequestError::input("only its author has the proofs of a post"))?;
        let others = (0..held.to.members.len()).filter(|number| *number != held.own);
        Ok(others
            .map(|number| reply::Proof {
                address: held.key(number).into(),
                proven: !held.owed.has(number),
            })
            .collect())
    }

    pub(super) fn open_logs_of(&self, key: &PublicKey) -> Vec<usize> {
        (1..self.roster.logs.len())
            .filter(|at| self.roster.logs[*at].signer == *key && !self.roster.logs[*at].is_closed)
            .collect()
    }
}
