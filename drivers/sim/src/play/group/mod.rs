//! One group. Its members accept every invitation and read every post.

mod judge;
mod stir;
mod truth;

use std::collections::{BTreeMap, BTreeSet};

use tom_engine::api::{Event, GroupState, Hex, request};

use super::Task;
use super::recovery::Subject;
use crate::draw::Stream;
use crate::play::scene::{Scene, scene};
use crate::play::{Done, Player};
use crate::scenario::Action;
use crate::time::{Span, Time};
use judge::number_of;
pub(super) use truth::LIFE;
use truth::{Copy, Post, Truth};

#[derive(Default)]
pub(super) struct Group {
    id: Vec<u8>,
    /// The nodes below this number take part.
    people: u32,
    /// The longest time until an invitation is accepted.
    hesitation: Span,
    /// The place of the last post that each has read.
    places: BTreeMap<u32, u64>,
    /// Who has read each post that offers a file.
    file_readers: BTreeMap<Vec<u8>, BTreeSet<u32>>,
    truth: Truth,
}

impl Group {
    pub(super) fn id(&self) -> Hex {
        Hex(self.id.clone())
    }

    fn remove(&mut self, scene: &mut Scene<'_>, node: u32, member: u32) -> Done {
        scene.decide(
            node,
            request::RemoveMember::new(self.id(), scene.address(member)),
        )?;
        let (now, truth) = (scene.sim.now(), &mut self.truth);
        truth.distrust(member);
        truth.void_invitations_of(member);
        let is_member = truth.person(node).departed.is_none();
        let person = truth.person(member);
        if person.departed.replace(now).is_none() && is_member {
            person.removed_by = Some((node, now));
        }
        Ok(())
    }

    pub(super) fn has_stayed(&self, node: u32) -> bool {
        self.truth.has_stayed(node) && !self.truth.people[&node].is_in_doubt
    }

    /// The time, the author and the reader of each post that was read.
    pub(super) fn readings(&self) -> impl Iterator<Item = (Time, u32, u32)> {
        self.truth.posts.iter().flat_map(|post| {
            let readers = post.copies.iter().filter(|(_, copy)| copy.read.is_some());
            readers.map(|(reader, _)| (post.at, post.author, *reader))
        })
    }

    pub(super) fn is_proven(&self, post: usize, member: u32) -> bool {
        self.truth.posts[post].copies[&member].proven.is_some()
    }

    pub(super) fn readers_of_file(&self, post: &Hex) -> BTreeSet<u32> {
        self.file_readers.get(&post.0).cloned().unwrap_or_default()
    }
}

fn body(number: usize, size: u32) -> Vec<u8> {
    let mut body = vec![0; size.max(8) as usize];
    Stream::new(0, &format!("post {number}")).fill(&mut body);
    body
}

impl Player {
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others are for calls")]
    pub(super) fn act_on_group(&mut self, action: Action) -> Done {
        match action {
            Action::Group {
                people,
                invited,
                hesitation,
            } => {
                let made = self.decide(0, request::CreateGroup::new("group".into()))?;
                let truth = std::mem::take(&mut self.group.truth);
                self.group = Group {
                    id: made.group.0,
                    people,
                    hesitation: hesitation.unwrap_or_default(),
                    file_readers: BTreeMap::new(),
                    places: BTreeMap::new(),
                    truth,
                };
                self.group.truth.person(0).accepted = Some(self.now());
                (1..invited.map_or(people, |invited| invited + 1))
                    .try_for_each(|member| self.invite(0, member))
            }
            Action::Invite { node, member } => self.invite(node, member),
            Action::Remove { node, member } => self.group.remove(scene!(self), node, member),
            Action::Admin { member, is } => {
                self.decide(
                    0,
                    request::SetAdmin::new(self.group.id(), self.address(member), is),
                )?;
                (!is).then(|| self.group.truth.void_invitations_of(member));
                Ok(())
            }
            Action::Post { from, size } => {
                let up: Vec<_> = (0..self.group.people)
                    .filter(|node| self.state(*node).is_up)
                    .collect();
                let (before, rest) = up.split_at(self.draw(up.len() as u64) as usize);
                let mut drawn = rest.iter().chain(before).copied();
                let author = from.or_else(|| {
                    drawn.find(|node| self.group.roster_at(scene!(self), *node).is_some())
                });
                self.post(author.ok_or("no member runs")?, size)
            }
            Action::CrashKeeper { of, place } => {
                let keeper = self
                    .group
                    .group_at(scene!(self), of)
                    .and_then(|group| group.keepers.get(place as usize).copied())
                    .ok_or("there is no such keeper")?;
                let keeper = number_of(scene!(self), &keeper);
                let _may_be_down = (keeper != of).then(|| self.stop(keeper, false));
                Ok(())
            }
            Action::ExpectGroup {} => self.group.expect_group(scene!(self)),
            Action::Stir {} => self.stir().or(Ok(())),
            Action::ComeAndGo { up, down } => {
                (0..self.group.people)
                    .for_each(|node| self.later(Span(0), node, Task::ComeOrGo(up, down, true)));
                Ok(())
            }
            _ => self.act_on_calls(action),
        }
    }

    fn invite(&mut self, node: u32, member: u32) -> Done {
        self.judges.contacts.allow(node, member);
        self.decide(
            node,
            request::InviteMember::new(self.group.id(), self.address(member)),
        )?;
        let person = self.group.truth.person(member);
        person.invited = Some(self.sim.now());
        person.inviters.push(node);
        Ok(())
    }

    fn post(&mut self, author: u32, size: u32) -> Done {
        let (roster, number) = (
            self.group
                .roster_at(scene!(self), author)
                .ok_or("it is no member")?,
            self.group.truth.posts.len(),
        );
        let post = self.decide(
            author,
            request::Post::new(self.group.id(), Hex(body(number, size))),
        )?;
        let truth = &mut self.group.truth;
        let copies = roster
            .into_keys()
            .filter(|member| !truth.is_out(*member, Some(author)))
            .map(|member| (member, Copy::default()))
            .collect();
        truth.numbers.insert(post.id.0, number);
        truth.posts.push(Post {
            author,
            at: self.sim.now(),
            size,
            order: post.order,
            copies,
        });
        let addressees = truth.posts[number].copies.clone().into_keys();
        for member in addressees.filter(|member| *member != author) {
            self.expect(Subject::Post(number), author, member);
        }
        Ok(())
    }

    pub(in crate::play) fn note_started(&mut self, node: u32) {
        self.group
            .truth
            .person(node)
            .runs
            .push((self.sim.now(), Time::NEVER));
        if node < self.group.people {
            self.group.read_posts(scene!(self), node);
            self.group
                .group_at(scene!(self), node)
                .into_iter()
                .for_each(|group| self.answer_invitation(node, group.state));
        }
    }

    fn answer_invitation(&mut self, node: u32, state: GroupState) {
        if state == GroupState::Invited {
            let (wait, accept) = (
                Span(self.draw(self.group.hesitation.0)),
                request::AcceptInvitation::new(self.group.id()),
            );
            let (at, accepted) = (
                self.sim.now().plus(wait),
                &mut self.group.truth.person(node).accepted,
            );
            *accepted = Some(accepted.map_or(at, |earlier| earlier.min(at)));
            self.ask_later(wait, node, accept);
        }
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others are not about groups"
    )]
    pub(super) fn on_group_event(&mut self, node: u32, event: Event) {
        match event {
            Event::Group { group, state, .. } if group == self.group.id() => {
                self.answer_invitation(node, state)
            }
            Event::Post { .. } => self.group.read_posts(scene!(self), node),
            Event::Proven { id, members, .. } => {
                for (member, number) in members.iter().zip(
                    self.group
                        .truth
                        .numbers
                        .get(&id.0)
                        .copied()
                        .into_iter()
                        .cycle(),
                ) {
                    let member = number_of(scene!(self), member);
                    let result = self.group.truth.proven(self.sim.now(), number, member);
                    scene!(self).check(node, result);
                }
            }
            _ => {}
        }
    }
}
