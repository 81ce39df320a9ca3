//! The application's requests about groups.

use alloc::boxed::Box;
use alloc::{format, vec::Vec};

use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};

use super::held::Held;
use super::{Group, MAX_GROUPS, Part, State, short_id};
use crate::Engine;
use crate::api::{Hex, Reply, Request, RequestError, RequestId, reply, request};
use crate::wire::group::{BYTES, ENTRIES};
use crate::wire::roster::{Change, Charter};

const MAX_OPEN_LOGS: usize = 16;
const MAX_READERS: usize = 64;
type Answer = Result<Option<Reply>, RequestError>;

impl<K: Keys> Engine<K> {
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others are for topics")]
    pub(crate) fn handle_for_groups(&mut self, id: RequestId, request: Request) -> Answer {
        let done = |()| Some(Reply::OK);
        let group = |group| Some(Reply::Group(alloc::boxed::Box::new(group)));
        match request {
            Request::CreateGroup(request) => self.create_group(request.name).map(group),
            Request::Groups(_) => Ok(Some(Reply::Groups(self.list_groups()))),
            Request::Members(request) => self.with_named_group(&request.group, |_, group| {
                Ok(Some(Reply::Members(group.list_members())))
            }),
            Request::InviteMember(request) => self
                .with_named_group(&request.group, |engine, group| {
                    engine.invite_member(group, request.address.0)
                })
                .map(done),
            Request::AcceptInvitation(request) => self
                .accept_invitation(&short_id(&request.group)?)
                .map(group),
            Request::DeclineInvitation(request) => self
                .decline_invitation(&short_id(&request.group)?)
                .map(done),
            Request::RemoveMember(request) => self
                .with_named_group(&request.group, |engine, group| {
                    engine.remove_member(group, request.address.0)
                })
                .map(done),
            Request::SetAdmin(request) => self
                .with_named_group(&request.group, |engine, group| {
                    engine.set_admin(group, &request)
                })
                .map(done),
            Request::LeaveGroup(request) => self
                .with_named_group(&request.group, |engine, group| {
                    engine.leave(group, request.force)
                })
                .map(done),
            Request::Post(request) => self.with_named_group(&request.group, |engine, group| {
                let id = engine.write_post(group, BYTES, &request.hex.0)?;
                Ok(group
                    .describe_post(&id)
                    .map(|post| Reply::Post(post.into())))
            }),
            Request::Posts(request) => {
                self.with_named_group(&request.group, |_, group| match group.page(request.after) {
                    page if !page.is_empty() || !request.wait => Ok(Some(Reply::Posts(page))),
                    _ if group.readers.len() >= MAX_READERS => Err(Refusal::Backpressure.into()),
                    _ => {
                        group.readers.push((id, request.after));
                        Ok(None)
                    }
                })
            }
            Request::Proofs(request) => self.with_named_group(&request.group, |_, group| {
                Ok(Some(Reply::Proofs(group.proofs(&request.post)?)))
            }),
            Request::PostFile(request) => self
                .with_named_group(&request.group, |engine, group| {
                    engine.post_file(group, id, &request.path)
                })
                .map(|()| None),
            Request::FetchFile(request) => self
                .with_named_group(&request.group, |engine, group| {
                    engine.fetch_file(group, id, &request)
                })
                .map(|()| None),
            _ => self.handle_for_topics(id, request),
        }
    }

    pub(super) fn answer_readers(&mut self, group: &mut Group) {
        for (request, after) in core::mem::take(&mut group.readers) {
            match (after < group.posts.last_place).then(|| group.page(after)) {
                Some(page) if !page.is_empty() => self.reply(request, Ok(Reply::Posts(page))),
                _ => group.readers.push((request, after)),
            }
        }
    }

    /// A group that this node has left makes room.
    pub(super) fn add_group(
        &mut self,
        charter: Charter,
        consent: u32,
        inviter: PublicKey,
    ) -> Result<reply::Group, RequestError> {
        let (own, since) = (self.address(), self.time());
        let new = Group::new(
            charter,
            Part {
                consent,
                inviter,
                has_joined: inviter == own,
                number: 0,
                since,
            },
        );
        if self.groups.all.len() >= MAX_GROUPS && !self.groups.all.contains_key(&new.id) {
            let left = self
                .groups
                .all
                .values()
                .find(|group| group.state == State::Left)
                .map(|group| group.id);
            let left = left.and_then(|id| self.groups.all.remove(&id));
            self.forget_group(*left.ok_or_else(|| {
                RequestError::input(format!("this node is in {MAX_GROUPS} groups; leave one"))
            })?);
        }
        let (id, part) = (new.id, new.part);
        let group = self.groups.all.entry(id).or_insert(Box::new(new));
        // A false invitation must not end a membership.
        let part = if group.state == State::Member {
            group.part
        } else {
            part
        };
        (group.part, group.is_changed) = (
            Part {
                number: group.part.number,
                ..part
            },
            true,
        );
        group.catching_up.begin(self.now);
        self.with_named_group(&Hex(id.into()), |engine, group| {
            engine.store_group(group);
            Ok(group.describe(&own))
        })
    }

    fn create_group(&mut self, name: alloc::string::String) -> Result<reply::Group, RequestError> {
        let charter = Charter {
            owner: self.address(),
            nonce: self.groups.rng.array(),
            class: self.class(),
            name,
        };
        let charter = Charter::parse(&charter.to_bytes()).ok_or_else(|| {
            RequestError::input("a group's name has 1 to 64 bytes, without control characters")
        })?;
        self.add_group(charter, 1, self.address())
    }

    fn list_groups(&mut self) -> Vec<reply::Group> {
        self.drop_invitations(|_| false);
        let (own, ids): (_, Vec<_>) = (self.address(), self.groups.all.keys().copied().collect());
        let mut all: Vec<_> = ids
            .iter()
            .filter_map(|id| self.with_group(id, |_, group| group.describe(&own)))
            .collect();
        for invitation in &self.groups.invitations {
            let (group, Charter { owner, name, .. }) =
                (Hex(invitation.group().into()), invitation.charter.clone());
            all.retain(|known| known.group != group || known.state == State::Member);
            let inviter = Some(invitation.inviter.into());
            all.push(reply::Group {
                group,
                name,
                owner: owner.into(),
                state: State::Invited,
                inviter,
                members: 0,
                keepers: Vec::new(),
            });
        }
        all
    }

    /// It also withdraws an invitation, and any other admin's with the same stay.
    fn remove_member(&mut self, group: &mut Group, key: PublicKey) -> Result<(), RequestError> {
        let (own, owner, logs) = (
            self.address(),
            group.roster.charter.owner,
            group.open_logs_of(&key),
        );
        let stay = group
            .current
            .get(&key)
            .map(|member| member.stay)
            .or(group.invited.get(&key).map(|(stay, _)| *stay));
        let stay = stay
            .ok_or_else(|| RequestError::input("that address is neither a member nor invited"))?;
        if key == own || key == owner || !logs.is_empty() && own != owner {
            return Err(RequestError::input(
                "nobody removes the owner or themselves, and only the owner an admin",
            ));
        }
        logs.into_iter()
            .try_for_each(|log| self.end_log(group, log, false, false))?;
        self.sign(group, Change::Remove { key, stay })?;
        group
            .invited
            .remove(&key)
            .into_iter()
            .for_each(|_| self.unstore_invited(&group.id, &key));
        Ok(())
    }

    fn set_admin(
        &mut self,
        group: &mut Group,
        request: &request::SetAdmin,
    ) -> Result<(), RequestError> {
        let (key, logs) = (request.address.0, group.roster.logs.clone());
        let open = group.open_logs_of(&key);
        if self.address() != group.roster.charter.owner || key == self.address() {
            return Err(RequestError::input(
                "only the owner names admins, and is none itself",
            ));
        } else if request.undo && !request.admin {
            let mut unsealed =
                (1..logs.len()).filter(|at| logs[*at].signer == key && !logs[*at].is_sealed);
            return unsealed.try_for_each(|log| self.end_log(group, log, true, true));
        } else if !request.admin {
            return open
                .into_iter()
                .try_for_each(|log| self.end_log(group, log, false, false));
        } else if !group.is_member(&key) {
            return Err(RequestError::input("only a member can be an admin"));
        } else if open.is_empty()
            && logs.iter().filter(|log| !log.is_closed).count() >= MAX_OPEN_LOGS
        {
            return Err(RequestError::input(format!(
                "a group has at most {} admins",
                MAX_OPEN_LOGS - 1
            )));
        }
        if open.is_empty() {
            self.sign(group, Change::Open(key))
        } else {
            Ok(())
        }
    }

    /// Spec GRP-6.
    fn leave(&mut self, group: &mut Group, is_forced: bool) -> Result<(), RequestError> {
        let own = self.address();
        let is_unproven = |held: &&Held| {
            held.is_own()
                && held.post().is_some_and(|post| post.kind != ENTRIES)
                && held
                    .owed
                    .iter()
                    .any(|number| group.is_member(&held.key(number)))
        };
        let unproven = group.posts.all.values().filter(is_unproven).count();
        if unproven > 0 && !is_forced {
            return Err(RequestError::UnprovenPosts(unproven as u32));
        }
        let stay = group
            .current
            .get(&own)
            .map_or(group.part.consent, |member| member.stay);
        if group.own_log(&own).is_some() {
            self.sign(group, Change::Remove { key: own, stay })?;
        } else if group.state != State::Left {
            self.say_leave(group, stay, false);
        }
        (group.part.consent, group.is_changed) = (0, true);
        self.store_group(group);
        Ok(())
    }
}
