//! What has truly happened in the group, against which its members' reports are checked.

use std::collections::BTreeMap;

use tom_engine::api::Hex;

use crate::check::Invariant;
use crate::sim::Check;
use crate::time::{Span, Time};

pub(in crate::play) const LIFE: Span = Span::from_secs(86_100);
/// A node that runs for less has not returned.
const VISIT: Span = Span::from_secs(60);
const MAX_DIRECT: usize = 8;

#[derive(Clone, Copy, Default)]
pub(super) struct Copy {
    pub(super) read: Option<Time>,
    pub(super) proven: Option<Time>,
    /// How often the reader's disk had been rolled back then.
    life: u32,
}

pub(super) struct Post {
    pub(super) author: u32,
    pub(super) at: Time,
    pub(super) size: u32,
    pub(super) order: Hex,
    /// For each member that its author knew, and for the author.
    pub(super) copies: BTreeMap<u32, Copy>,
}

#[derive(Clone, Default)]
pub(super) struct Person {
    pub(super) accepted: Option<Time>,
    pub(super) invited: Option<Time>,
    pub(super) inviters: Vec<u32>,
    /// An admin that invited it has ceased to be one, perhaps before the owner knew of the addition.
    pub(super) is_in_doubt: bool,
    /// It is in doubt, and the roster has turned out to lack it.
    is_void: bool,
    /// When anybody last removed it, or it left.
    pub(super) departed: Option<Time>,
    /// Who has ended its first stay, while that one has lost nothing and is a member itself.
    pub(super) removed_by: Option<(u32, Time)>,
    pub(super) life: u32,
    pub(super) rolled_back: Option<Time>,
    /// When it started and stopped.
    pub(super) runs: Vec<(Time, Time)>,
}

#[derive(Default)]
pub(super) struct Truth {
    pub(super) posts: Vec<Post>,
    pub(super) numbers: BTreeMap<Vec<u8>, usize>,
    pub(super) people: BTreeMap<u32, Person>,
}

impl Truth {
    pub(super) fn person(&mut self, node: u32) -> &mut Person {
        self.people.entry(node).or_default()
    }

    /// Its removals may be lost, or void.
    pub(super) fn distrust(&mut self, remover: u32) {
        self.people
            .values_mut()
            .for_each(|person| _ = person.removed_by.take_if(|(by, _)| *by == remover));
    }

    pub(super) fn void_invitations_of(&mut self, admin: u32) {
        self.people
            .values_mut()
            .for_each(|person| person.is_in_doubt |= person.inviters.contains(&admin));
    }

    pub(super) fn note_roster(&mut self, is_member: impl Fn(u32) -> bool) {
        self.people
            .iter_mut()
            .for_each(|(node, person)| person.is_void |= person.is_in_doubt && !is_member(*node));
    }

    /// Whether nothing has happened that may have ended its membership.
    pub(super) fn has_stayed(&self, node: u32) -> bool {
        self.people.get(&node).is_some_and(|person| {
            person.departed.is_none() && person.rolled_back.is_none() && !person.is_void
        })
    }

    /// Whether a node has to be outside the roster of one that knows all, or of its remover.
    pub(super) fn is_out(&self, node: u32, knower: Option<u32>) -> bool {
        let person = self.people.get(&node);
        person.is_some_and(|person| {
            person.removed_by.is_some_and(|(by, at)| {
                knower.is_none_or(|knower| knower == by) && person.invited <= Some(at)
            })
        })
    }

    /// Spec GRP-16, GRP-18.
    pub(super) fn read(&mut self, now: Time, node: u32, number: usize) -> Check {
        let Person { accepted, life, .. } = *self.person(node);
        let post = &mut self.posts[number];
        let copy = post
            .copies
            .get_mut(&node)
            .filter(|_| accepted.is_some_and(|accepted| accepted <= post.at));
        let copy = copy.ok_or((
            Invariant::NothingForged,
            format!("it reads post {number}, which is not for it"),
        ))?;
        if copy.read.is_some() && copy.life == life {
            return Err((
                Invariant::NoDuplicateDelivery,
                format!("post {number} comes twice"),
            ));
        }
        (copy.read, copy.life) = (copy.read.or(Some(now)), life);
        Ok(())
    }

    /// Spec GRP-19.
    pub(super) fn proven(&mut self, now: Time, number: usize, member: u32) -> Check {
        let copy = self.posts[number]
            .copies
            .get_mut(&member)
            .filter(|copy| copy.read.is_some());
        let copy = copy.ok_or((
            Invariant::NoFalseDelivered,
            format!("node {member} lacks post {number}, and is called proven"),
        ))?;
        copy.proven.get_or_insert(now);
        Ok(())
    }

    /// The copies that had to arrive: the post was stored, and its addressee stayed a member and returned in time.
    pub(super) fn due<'a>(&'a self, post: &'a Post, end: Time) -> impl Iterator<Item = &'a Copy> {
        // Only members carry, and only a signed post can come from another than its author.
        let author = self.people.get(&post.author);
        let is_carried = author.is_some_and(|author| {
            author.departed.is_none() && !author.is_void && author.rolled_back < Some(post.at)
        }) || post.copies.len() > MAX_DIRECT
            && post
                .copies
                .iter()
                .any(|(node, copy)| copy.read.is_some() && self.has_stayed(*node));
        let is_safe = post.copies[&post.author].read.is_some() && is_carried;
        let until = post.at.plus(LIFE).min(end);
        let is_due = move |node: &u32| {
            self.people.get(node).is_some_and(|person| {
                let has_visited = person
                    .runs
                    .iter()
                    .any(|(start, stop)| (*start).max(post.at).plus(VISIT) <= (*stop).min(until));
                has_visited && self.has_stayed(*node)
            })
        };
        post.copies
            .iter()
            .filter(move |(node, _)| is_safe && **node != post.author && is_due(node))
            .map(|(_, copy)| copy)
    }
}
