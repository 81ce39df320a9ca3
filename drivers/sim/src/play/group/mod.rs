//! One group. Its members accept every invitation and read every post.

mod stir;
mod truth;

use std::collections::{BTreeMap, BTreeSet};

use tom_engine::api::{Address, Event, GroupState, Hex, MemberRole, reply, request};

use super::Task;
use super::recovery::Subject;
use crate::check::Invariant;
use crate::draw::Stream;
use crate::play::{Done, Player};
use crate::scenario::Action;
use crate::time::{Span, Time};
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
    pub(super) fn has_stayed(&self, node: u32) -> bool {
        self.truth.has_stayed(node) && !self.truth.people[&node].is_in_doubt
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
    pub(super) fn group_id(&self) -> Hex {
        Hex(self.group.id.clone())
    }

    fn number_of(&self, address: &Address) -> u32 {
        self.sim.node_at(*address).unwrap_or(u32::MAX)
    }

    fn group_at(&mut self, node: u32) -> Option<reply::Group> {
        let groups = self.query(node, request::Groups::new()).ok()?;
        let id = self.group_id();
        groups.into_iter().find(|group| group.group == id)
    }

    /// `None`: the node is down, or no member.
    fn roster_at(&mut self, node: u32) -> Option<BTreeMap<u32, MemberRole>> {
        self.group_at(node)
            .filter(|group| group.state == GroupState::Member)?;
        let members = request::Members::new(self.group_id());
        let members = self.query(node, members).ok()?;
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
            Action::Remove { node, member } => self.remove(node, member),
            Action::Admin { member, is } => {
                self.decide(
                    0,
                    request::SetAdmin::new(self.group_id(), self.address(member), is),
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
                (0..self.group.people)
                    .for_each(|node| self.later(Span(0), node, Task::ComeOrGo(up, down, true)));
                Ok(())
            }
            _ => self.act_on_calls(action),
        }
    }

    fn invite(&mut self, node: u32, member: u32) -> Done {
        self.decide(
            node,
            request::InviteMember::new(self.group_id(), self.address(member)),
        )?;
        let person = self.group.truth.person(member);
        person.invited = Some(self.sim.now());
        person.inviters.push(node);
        Ok(())
    }

    fn remove(&mut self, node: u32, member: u32) -> Done {
        self.decide(
            node,
            request::RemoveMember::new(self.group_id(), self.address(member)),
        )?;
        let (now, truth) = (self.sim.now(), &mut self.group.truth);
        truth.distrust(member);
        truth.void_invitations_of(member);
        let is_member = truth.person(node).departed.is_none();
        let person = truth.person(member);
        if person.departed.replace(now).is_none() && is_member {
            person.removed_by = Some((node, now));
        }
        Ok(())
    }

    fn post(&mut self, author: u32, size: u32) -> Done {
        let (roster, number) = (
            self.roster_at(author).ok_or("it is no member")?,
            self.group.truth.posts.len(),
        );
        let post = self.decide(
            author,
            request::Post::new(self.group_id(), Hex(body(number, size))),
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
            self.read_posts(node);
            self.group_at(node)
                .into_iter()
                .for_each(|group| self.answer_invitation(node, group.state));
        }
    }

    pub(in crate::play) fn note_stopped(&mut self, node: u32, loses_writes: bool) {
        let (now, truth) = (self.sim.now(), &mut self.group.truth);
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
                Span(self.draw(self.group.hesitation.0)),
                request::AcceptInvitation::new(self.group_id()),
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
            Event::Group { group, state, .. } if group == self.group_id() => {
                self.answer_invitation(node, state)
            }
            Event::Post { .. } => self.read_posts(node),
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
                    let member = self.number_of(member);
                    let result = self.group.truth.proven(self.sim.now(), number, member);
                    self.check(node, result);
                }
            }
            _ => {}
        }
    }

    fn read_posts(&mut self, node: u32) {
        while let after = self.group.places.get(&node).copied().unwrap_or(0)
            && let Ok(page) = self.query(node, request::Posts::new(self.group_id()).after(after))
            && let Some(last) = page.last()
        {
            self.group.places.insert(node, last.place);
            for post in page {
                if post.file.is_some() {
                    let readers = self.group.file_readers.entry(post.id.0).or_default();
                    readers.insert(node);
                    continue;
                }
                let (author, truth) = (self.number_of(&post.author), &mut self.group.truth);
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
                    |number| truth.read(self.sim.now(), node, number),
                );
                self.check(node, result);
            }
        }
    }

    /// What the authors answer when asked, beside what their events have said.
    fn check_proofs(&mut self) {
        for (id, number) in self.group.truth.numbers.clone() {
            let author = self.group.truth.posts[number].author;
            let Ok(proofs) = self.query(author, request::Proofs::new(self.group_id(), Hex(id)))
            else {
                continue;
            };
            for proof in proofs.iter().filter(|proof| proof.proven) {
                let member = self.number_of(&proof.address);
                let result = self.group.truth.proven(self.sim.now(), number, member);
                self.check(author, result);
            }
        }
    }

    /// All members that run have one roster, which lacks those removed. None has a post that has expired.
    fn expect_group(&mut self) -> Done {
        self.check_proofs();
        let rosters: Vec<_> = (0..self.group.people)
            .filter_map(|node| Some((node, self.roster_at(node)?)))
            .collect();
        let (first, agreed) = rosters.first().ok_or("no member runs")?;
        self.group
            .truth
            .note_roster(|node| agreed.contains_key(&node));
        let truth = &self.group.truth;
        let expired = truth
            .posts
            .iter()
            .enumerate()
            .rfind(|(_, post)| self.sim.now() > post.at.plus(LIFE).plus(Span::from_secs(2)));
        for (node, roster) in &rosters {
            if roster != agreed {
                return Err(format!(
                    "node {first} has the roster {agreed:?}, and node {node} has {roster:?}"
                )
                .into());
            } else if expired.is_some_and(|(number, post)| {
                self.sim.host(*node).disk.holds(&body(number, post.size))
            }) {
                return Err(format!("node {node} has a post that has expired").into());
            }
        }
        let is_unaware = |node: u32| {
            self.state(node).is_up
                && truth.has_stayed(node)
                && rosters.iter().all(|(member, _)| *member != node)
        };
        match agreed
            .keys()
            .find(|node| truth.is_out(**node, None) || is_unaware(**node))
        {
            Some(node) => Err(format!(
                "node {node} is in the roster, and was removed or does not know it"
            )
            .into()),
            None => Ok(()),
        }
    }

    pub(in crate::play) fn sample_group(&mut self) {
        let (for_ever, truth, samples) = (self.for_ever(), &self.group.truth, &mut self.samples);
        for post in &truth.posts {
            let seconds =
                |at: Option<Time>| at.map_or(for_ever, |at| at.since(post.at).0 as f64 / 1e9);
            for copy in truth.due(post, self.sim.now()) {
                samples.begin("post_reached", post.at, copy.read.is_some().into());
                samples.begin("post_time", post.at, seconds(copy.read));
                samples.begin("post_proof_time", post.at, seconds(copy.proven));
            }
        }
    }
}
