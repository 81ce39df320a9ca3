//! One group. Its members accept every invitation and read every post.

mod stir;
mod truth;

use std::collections::BTreeMap;

use tom_engine::api::{Address, Event, GroupState, Hex, MemberRole, Reply, reply, request};

use super::{Asked, Task};
use crate::check::Invariant;
use crate::draw::Stream;
use crate::hosts::Hosts;
use crate::scenario::Action;
use crate::time::{Span, Time};
use truth::{Copy, LIFE, Post, Truth};

#[derive(Default)]
pub(super) struct Group {
    id: Vec<u8>,
    /// The nodes below this number take part.
    people: u32,
    /// The longest time until an invitation is accepted.
    hesitation: Span,
    numbers: BTreeMap<[u8; 32], u32>,
    /// The place of the last post that each has read.
    places: BTreeMap<u32, u64>,
    truth: Truth,
}

fn body(number: usize, size: u32) -> Vec<u8> {
    let mut body = vec![0; size.max(8) as usize];
    Stream::new(0, &format!("post {number}")).fill(&mut body);
    body
}

impl Hosts<'_> {
    fn group_id(&self) -> Hex {
        Hex(self.apps.group.id.clone())
    }

    fn number_of(&self, address: &Address) -> u32 {
        self.apps
            .group
            .numbers
            .get(address.0.as_bytes())
            .copied()
            .unwrap_or(u32::MAX)
    }

    fn group_at(&mut self, node: u32) -> Option<reply::Group> {
        let Ok(Reply::Groups(groups)) = self.query(node, request::Groups::new()) else {
            return None;
        };
        groups.into_iter().next()
    }

    /// `None`: the node is down, or no member.
    fn roster_at(&mut self, node: u32) -> Option<BTreeMap<u32, MemberRole>> {
        self.group_at(node)
            .filter(|group| group.state == GroupState::Member)?;
        let Ok(Reply::Members(members)) = self.query(node, request::Members::new(self.group_id()))
        else {
            return None;
        };
        let members = members
            .iter()
            .filter(|member| member.role != MemberRole::Invited);
        Some(
            members
                .map(|member| (self.number_of(&member.address), member.role))
                .collect(),
        )
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the others are for calls")]
    pub(super) fn act_on_group(&mut self, action: Action) -> Result<(), String> {
        match action {
            Action::Group {
                people,
                invited,
                hesitation,
            } => {
                let Reply::Group(made) =
                    self.query(0, request::CreateGroup::new("group".into()))?
                else {
                    return Err("no group was made".into());
                };
                let numbers = (0..people)
                    .map(|node| (*self.address(node).0.as_bytes(), node))
                    .collect();
                let truth = std::mem::take(&mut self.apps.group.truth);
                self.apps.group = Group {
                    id: made.group.0,
                    people,
                    hesitation: hesitation.unwrap_or_default(),
                    numbers,
                    places: BTreeMap::new(),
                    truth,
                };
                self.apps.group.truth.person(0).accepted = Some(self.now);
                (1..invited.map_or(people, |invited| invited + 1))
                    .try_for_each(|member| self.invite(0, member))
            }
            Action::Invite { node, member } => self.invite(node, member),
            Action::Remove { node, member } => self.remove(node, member),
            Action::Admin { member, is } => {
                self.query(
                    0,
                    request::SetAdmin::new(self.group_id(), self.address(member), is),
                )?;
                (!is).then(|| self.apps.group.truth.void_invitations_of(member));
                Ok(())
            }
            Action::Post { from, size } => {
                let up: Vec<_> = (0..self.apps.group.people)
                    .filter(|node| self.hosts[*node as usize].is_up())
                    .collect();
                let (before, rest) = up.split_at(self.draw(up.len() as u64) as usize);
                let mut drawn = rest.iter().chain(before).copied();
                let author = from.or_else(|| drawn.find(|node| self.roster_at(*node).is_some()));
                self.post(author.ok_or("no member runs")?, size)
            }
            Action::CrashKeeper { of, place } => {
                let keeper = self
                    .group_at(of)
                    .and_then(|group| group.keepers.get(place as usize).copied())
                    .ok_or("there is no such keeper")?;
                let keeper = self.number_of(&keeper);
                let _may_be_down = (keeper != of).then(|| self.stop(keeper, false));
                Ok(())
            }
            Action::ExpectGroup {} => self.expect_group(),
            Action::Stir {} => self.stir().or(Ok(())),
            Action::ComeAndGo { up, down } => {
                (0..self.apps.group.people)
                    .for_each(|node| self.later(Span(0), node, Task::ComeOrGo(up, down, true)));
                Ok(())
            }
            _ => self.act_on_calls(action),
        }
    }

    fn invite(&mut self, node: u32, member: u32) -> Result<(), String> {
        self.query(
            node,
            request::InviteMember::new(self.group_id(), self.address(member)),
        )?;
        let person = self.apps.group.truth.person(member);
        person.invited = Some(self.now);
        person.inviters.push(node);
        Ok(())
    }

    fn remove(&mut self, node: u32, member: u32) -> Result<(), String> {
        self.query(
            node,
            request::RemoveMember::new(self.group_id(), self.address(member)),
        )?;
        let (now, truth) = (self.now, &mut self.apps.group.truth);
        truth.distrust(member);
        truth.void_invitations_of(member);
        let is_member = truth.person(node).departed.is_none();
        let person = truth.person(member);
        if person.departed.replace(now).is_none() && is_member {
            person.removed_by = Some((node, now));
        }
        Ok(())
    }

    fn post(&mut self, author: u32, size: u32) -> Result<(), String> {
        let (roster, number) = (
            self.roster_at(author).ok_or("it is no member")?,
            self.apps.group.truth.posts.len(),
        );
        let Reply::Post(post) = self.query(
            author,
            request::Post::new(self.group_id(), Hex(body(number, size))),
        )?
        else {
            return Err("nothing was posted".into());
        };
        let truth = &mut self.apps.group.truth;
        let copies = roster
            .into_keys()
            .filter(|member| !truth.is_out(*member, Some(author)))
            .map(|member| (member, Copy::default()))
            .collect();
        truth.numbers.insert(post.id.0, number);
        truth.posts.push(Post {
            author,
            at: self.now,
            size,
            order: post.order,
            copies,
        });
        Ok(())
    }

    pub(in crate::hosts) fn note_started(&mut self, node: u32) {
        self.apps
            .group
            .truth
            .person(node)
            .runs
            .push((self.now, Time::NEVER));
        if node < self.apps.group.people {
            self.read_posts(node);
            self.group_at(node)
                .into_iter()
                .for_each(|group| self.answer_invitation(node, group.state));
        }
    }

    pub(in crate::hosts) fn note_stopped(&mut self, node: u32, loses_writes: bool) {
        let (now, truth) = (self.now, &mut self.apps.group.truth);
        truth
            .person(node)
            .runs
            .last_mut()
            .into_iter()
            .for_each(|(_, stop)| *stop = now);
        if loses_writes {
            truth.distrust(node);
        }
    }

    fn answer_invitation(&mut self, node: u32, state: GroupState) {
        if state == GroupState::Invited {
            let (wait, accept) = (
                Span(self.draw(self.apps.group.hesitation.0)),
                request::AcceptInvitation::new(self.group_id()),
            );
            let (at, accepted) = (
                self.now.plus(wait),
                &mut self.apps.group.truth.person(node).accepted,
            );
            *accepted = Some(accepted.map_or(at, |earlier| earlier.min(at)));
            self.later(wait, node, Task::Ask(accept.into(), Asked::Perhaps));
        }
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others are not about groups"
    )]
    pub(super) fn on_group_event(&mut self, node: u32, event: Event) {
        match event {
            Event::Group { state, .. } => self.answer_invitation(node, state),
            Event::Post { .. } => self.read_posts(node),
            Event::Proven { id, members, .. } => {
                for (member, number) in members.iter().zip(
                    self.apps
                        .group
                        .truth
                        .numbers
                        .get(&id.0)
                        .copied()
                        .into_iter()
                        .cycle(),
                ) {
                    let member = self.number_of(member);
                    let result = self.apps.group.truth.proven(self.now, number, member);
                    self.check(node, result);
                }
            }
            _ => {}
        }
    }

    fn read_posts(&mut self, node: u32) {
        while let after = self.apps.group.places.get(&node).copied().unwrap_or(0)
            && let Ok(Reply::Posts(page)) =
                self.query(node, request::Posts::new(self.group_id()).after(after))
            && let Some(last) = page.last()
        {
            self.apps.group.places.insert(node, last.place);
            for post in page {
                let (author, truth) = (self.number_of(&post.author), &mut self.apps.group.truth);
                let is_genuine = |number: &usize| {
                    let Post {
                        author: writer,
                        size,
                        order,
                        ..
                    } = &truth.posts[*number];
                    (*writer, order, body(*number, *size))
                        == (author, &post.order, post.hex.0.clone())
                };
                let number = truth.numbers.get(&post.id.0).copied().filter(is_genuine);
                let result = number.map_or(
                    Err((
                        Invariant::NothingForged,
                        "it reads a post that nobody wrote".into(),
                    )),
                    |number| truth.read(self.now, node, number),
                );
                self.check(node, result);
            }
        }
    }

    /// What the authors answer when asked, beside what their events have said.
    fn check_proofs(&mut self) {
        for (id, number) in self.apps.group.truth.numbers.clone() {
            let author = self.apps.group.truth.posts[number].author;
            let Ok(Reply::Proofs(proofs)) =
                self.query(author, request::Proofs::new(self.group_id(), Hex(id)))
            else {
                continue;
            };
            for proof in proofs.iter().filter(|proof| proof.proven) {
                let member = self.number_of(&proof.address);
                let result = self.apps.group.truth.proven(self.now, number, member);
                self.check(author, result);
            }
        }
    }

    /// All members that run have one roster, which lacks those removed. None has a post that has expired.
    fn expect_group(&mut self) -> Result<(), String> {
        self.check_proofs();
        let rosters: Vec<_> = (0..self.apps.group.people)
            .filter_map(|node| Some((node, self.roster_at(node)?)))
            .collect();
        let (first, agreed) = rosters.first().ok_or("no member runs")?;
        self.apps
            .group
            .truth
            .note_roster(|node| agreed.contains_key(&node));
        let truth = &self.apps.group.truth;
        let expired = truth
            .posts
            .iter()
            .enumerate()
            .rfind(|(_, post)| self.now > post.at.plus(LIFE).plus(Span::from_secs(2)));
        for (node, roster) in &rosters {
            if roster != agreed {
                return Err(format!(
                    "node {first} has the roster {agreed:?}, and node {node} has {roster:?}"
                ));
            } else if expired.is_some_and(|(number, post)| {
                self.hosts[*node as usize].has_stored(&body(number, post.size))
            }) {
                return Err(format!("node {node} has a post that has expired"));
            }
        }
        let is_unaware = |node: u32| {
            self.hosts[node as usize].is_up()
                && truth.has_stayed(node)
                && rosters.iter().all(|(member, _)| *member != node)
        };
        match agreed
            .keys()
            .find(|node| truth.is_out(**node, None) || is_unaware(**node))
        {
            Some(node) => Err(format!(
                "node {node} is in the roster, and was removed or does not know it"
            )),
            None => Ok(()),
        }
    }

    pub(in crate::hosts) fn sample_group(&mut self) {
        let (for_ever, truth, samples) = (
            self.for_ever(),
            &self.apps.group.truth,
            &mut self.apps.samples,
        );
        for post in &truth.posts {
            let seconds =
                |at: Option<Time>| at.map_or(for_ever, |at| at.since(post.at).0 as f64 / 1e9);
            for copy in truth.due(post, self.now) {
                samples.begin("post_reached", post.at, copy.read.is_some().into());
                samples.begin("post_time", post.at, seconds(copy.read));
                samples.begin("post_proof_time", post.at, seconds(copy.proven));
            }
        }
    }
}
