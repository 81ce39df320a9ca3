//! Checks what the members of the group read and report against its truth.

use std::collections::BTreeMap;

use tom_engine::api::{Address, GroupState, Hex, MemberRole, reply, request};

use super::truth::Post;
use super::{Group, LIFE, body};
use crate::check::Invariant;
use crate::play::Done;
use crate::play::samples::{Samples, for_ever};
use crate::play::scene::Scene;
use crate::time::{Span, Time};

pub(super) fn number_of(scene: &Scene<'_>, address: &Address) -> u32 {
    scene.sim.node_at(*address).unwrap_or(u32::MAX)
}

impl Group {
    pub(super) fn group_at(&self, scene: &mut Scene<'_>, node: u32) -> Option<reply::Group> {
        let groups = scene.query(node, request::Groups::new()).ok()?;
        let id = self.id();
        groups.into_iter().find(|group| group.group == id)
    }

    /// `None`: the node is down, or no member.
    pub(super) fn roster_at(
        &self,
        scene: &mut Scene<'_>,
        node: u32,
    ) -> Option<BTreeMap<u32, MemberRole>> {
        self.group_at(scene, node)
            .filter(|group| group.state == GroupState::Member)?;
        let members = request::Members::new(self.id());
        let members = scene.query(node, members).ok()?;
        let members = members
            .iter()
            .filter(|member| member.role != MemberRole::Invited);
        Some(
            members
                .map(|member| (number_of(scene, &member.address), member.role))
                .collect(),
        )
    }

    pub(super) fn read_posts(&mut self, scene: &mut Scene<'_>, node: u32) {
        while let after = self.places.get(&node).copied().unwrap_or(0)
            && let Ok(page) = scene.query(node, request::Posts::new(self.id()).after(after))
            && let Some(last) = page.last()
        {
            self.places.insert(node, last.place);
            for post in page {
                if post.file.is_some() {
                    let readers = self.file_readers.entry(post.id.0).or_default();
                    readers.insert(node);
                    continue;
                }
                let (author, truth) = (number_of(scene, &post.author), &mut self.truth);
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
                    |number| truth.read(scene.sim.now(), node, number),
                );
                scene.check(node, result);
            }
        }
    }

    /// What the authors answer when asked, beside what their events have said.
    fn check_proofs(&mut self, scene: &mut Scene<'_>) {
        for (id, number) in self.truth.numbers.clone() {
            let author = self.truth.posts[number].author;
            let Ok(proofs) = scene.query(author, request::Proofs::new(self.id(), Hex(id))) else {
                continue;
            };
            for proof in proofs.iter().filter(|proof| proof.proven) {
                let member = number_of(scene, &proof.address);
                let result = self.truth.proven(scene.sim.now(), number, member);
                scene.check(author, result);
            }
        }
    }

    /// All members that run have one roster, which lacks those removed. None has a post that has expired.
    pub(super) fn expect_group(&mut self, scene: &mut Scene<'_>) -> Done {
        self.check_proofs(scene);
        let rosters: Vec<_> = (0..self.people)
            .filter_map(|node| Some((node, self.roster_at(scene, node)?)))
            .collect();
        let (first, agreed) = rosters.first().ok_or("no member runs")?;
        self.truth.note_roster(|node| agreed.contains_key(&node));
        let truth = &self.truth;
        let expired = truth
            .posts
            .iter()
            .enumerate()
            .rfind(|(_, post)| scene.sim.now() > post.at.plus(LIFE).plus(Span::from_secs(2)));
        for (node, roster) in &rosters {
            if roster != agreed {
                return Err(format!(
                    "node {first} has the roster {agreed:?}, and node {node} has {roster:?}"
                )
                .into());
            } else if expired.is_some_and(|(number, post)| {
                scene.sim.host(*node).disk.holds(&body(number, post.size))
            }) {
                return Err(format!("node {node} has a post that has expired").into());
            }
        }
        let is_unaware = |node: u32| {
            scene.state(node).is_up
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

    pub(in crate::play) fn note_stopped(&mut self, now: Time, node: u32, loses_writes: bool) {
        let truth = &mut self.truth;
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

    pub(in crate::play) fn sample(&self, scene: &Scene<'_>, samples: &mut Samples) {
        let (for_ever, truth) = (for_ever(scene.scenario()), &self.truth);
        for post in &truth.posts {
            let seconds =
                |at: Option<Time>| at.map_or(for_ever, |at| at.since(post.at).0 as f64 / 1e9);
            for copy in truth.due(post, scene.sim.now()) {
                samples.begin("post_reached", post.at, copy.read.is_some().into());
                samples.begin("post_time", post.at, seconds(copy.read));
                samples.begin("post_proof_time", post.at, seconds(copy.proven));
            }
        }
    }

    pub(in crate::play) fn note_rolled_back(&mut self, now: Time, node: u32) {
        let person = self.truth.person(node);
        (person.life, person.rolled_back) = (person.life + 1, Some(now));
        self.truth.void_invitations_of(node);
    }
}
