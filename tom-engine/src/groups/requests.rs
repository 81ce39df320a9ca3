//! The application's requests about groups.

use alloc::{format, vec::Vec};

use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};

use super::held::Held;
use super::{DAY, Group, MAX_GROUPS, Part, State, short_id};
use crate::Engine;
use crate::api::{
    Hex, MemberRole as Role, Reply, Request, RequestError, RequestId, reply, request,
};
use crate::wire::group::{BYTES, ENTRIES, FILE, Frame};
use crate::wire::notice::Notice;
use crate::wire::roster::{Change, Charter, ShortId};

const MAX_OPEN_LOGS: usize = 16;
const MAX_READERS: usize = 64;
/// One reply has posts up to this many bytes, counting 256 more for each.
const PAGE: usize = 100_000;

type Answer = Result<Option<Reply>, RequestError>;

impl Group {
    fn describe(&self, own: &PublicKey) -> reply::Group {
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

    fn list_members(&self) -> Vec<reply::Member> {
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
    fn page(&self, after: u64) -> Vec<reply::Post> {
        let (mut later, mut size): (Vec<_>, _) = (
            self.posts
                .all
                .values()
                .filter(|held| held.place > after)
                .collect(),
            0,
        );
        later.sort_unstable_by_key(|held| held.place);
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

    fn proofs(&self, id: &Hex) -> Result<Vec<reply::Proof>, RequestError> {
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

    fn open_logs_of(&self, key: &PublicKey) -> Vec<usize> {
        (1..self.roster.logs.len())
            .filter(|at| self.roster.logs[*at].signer == *key && !self.roster.logs[*at].is_closed)
            .collect()
    }
}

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
    fn add_group(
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
            self.forget_group(left.ok_or_else(|| {
                RequestError::input(format!("this node is in {MAX_GROUPS} groups; leave one"))
            })?);
        }
        let (id, part) = (new.id, new.part);
        let group = self.groups.all.entry(id).or_insert(new);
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

    /// Spec GRP-5.
    fn invite_member(&mut self, group: &mut Group, key: PublicKey) -> Result<(), RequestError> {
        if group.own_log(&self.address()).is_none() {
            return Err(RequestError::input(
                "only the group's owner and its admins can invite",
            ));
        } else if group.is_member(&key) {
            return Err(RequestError::input("that address is a member already"));
        }
        group.check_room(
            group.invited.len() + usize::from(!group.invited.contains_key(&key)),
            None,
        )?;
        // An acceptance may be under way for a day.
        let invited = (
            group
                .roster
                .removed_stay(&key)
                .checked_add(1)
                .ok_or(RequestError::RosterFull)?,
            self.time().plus(DAY.times(3)),
        );
        self.tell(
            &group.id,
            key,
            &Frame::Invite {
                stay: invited.0,
                charter: group.roster.charter.clone(),
            },
        )?;
        self.store_invited(&group.id, &key, invited);
        group.invited.insert(key, invited);
        Ok(())
    }

    /// Every inviter gets an answer, since anybody who knows a charter can invite. Accepting twice changes nothing.
    fn accept_invitation(&mut self, id: &ShortId) -> Result<reply::Group, RequestError> {
        self.drop_invitations(|_| false);
        let all: Vec<_> = self
            .groups
            .invitations
            .iter()
            .filter(|invitation| invitation.group() == *id)
            .cloned()
            .collect();
        let Some(first) = all.iter().min_by_key(|invitation| invitation.stay) else {
            let own = self.address();
            let joined = self
                .with_group(id, |_, group| group.describe(&own))
                .filter(|group| group.state != State::Left);
            return joined.ok_or_else(no_invitation);
        };
        let group = self.add_group(first.charter.clone(), first.stay, first.inviter)?;
        for invitation in &all {
            self.tell(
                id,
                invitation.inviter,
                &Frame::Accept {
                    stay: invitation.stay,
                    class: self.class(),
                },
            )?;
        }
        self.drop_invitations(|invitation| invitation.group() == *id);
        Ok(group)
    }

    fn decline_invitation(&mut self, id: &ShortId) -> Result<(), RequestError> {
        let all = Some(self.drop_invitations(|invitation| invitation.group() == *id))
            .filter(|all| !all.is_empty())
            .ok_or_else(no_invitation)?;
        all.iter().try_for_each(|invitation| {
            self.tell(id, invitation.inviter, &Frame::Decline(invitation.stay))
        })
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

fn no_invitation() -> RequestError {
    RequestError::input("there is no invitation to that group; one lasts a day")
}
