//! A burst of posts costs each node work in proportion to its length.

use tom_core::time::Span;

use super::{Node, invite};
use crate::api::{Hex, request};
use crate::groups::DAY;
use crate::testing::key;

const STEP: Span = Span::from_millis(100);
const AUTHOR: usize = 1;
const SHORT_BURST: usize = 100;
const LONG_BURST: usize = 4 * SHORT_BURST;

/// A group whose first node has made it.
pub(super) struct Club {
    pub(super) id: Hex,
    pub(super) nodes: Vec<Node>,
    /// What is sent to this node is lost, and stays without a proof.
    pub(super) absent: Option<u8>,
    /// The place of the last post that each node's application has read.
    read_up_to: Vec<u64>,
    /// How many posts they have read together.
    reads: usize,
}

impl Club {
    pub(super) fn new(members: u8) -> Self {
        let mut nodes: Vec<Node> = (1..=members).map(Node::new).collect();
        let (owner, guests) = nodes.split_first_mut().unwrap();
        let id = invite(owner, &mut guests[0]);
        for guest in &guests[1..] {
            let invite = request::InviteMember::new(id.clone(), key(guest.number).into());
            owner
                .groups
                .invite_member(&mut owner.bench, &invite)
                .unwrap();
        }
        let mut club = Self {
            id,
            nodes,
            absent: None,
            read_up_to: vec![0; members.into()],
            reads: 0,
        };
        club.step(STEP);
        for guest in &mut club.nodes[1..] {
            let accept = request::AcceptInvitation::new(club.id.clone());
            guest
                .groups
                .accept_invitation(&mut guest.bench, &accept)
                .unwrap();
        }
        club.pass(Span::from_secs(30));
        club
    }

    /// Delivers all that was sent, and runs every node a while later.
    pub(super) fn step(&mut self, span: Span) {
        let now = self.nodes.iter().map(|node| node.bench.now).max().unwrap();
        for index in 0..self.nodes.len() {
            let sender = &mut self.nodes[index];
            let number = sender.number;
            let sent = sender.bench.take_sent_but_to(self.absent.map(key));
            for message in sent {
                let mut nodes = self.nodes.iter_mut();
                let recipient = nodes.find(|node| node.key == message.to);
                if self.absent != Some(number) {
                    recipient.unwrap().take(number, &message);
                }
            }
        }
        for node in &mut self.nodes {
            node.bench.now = now.plus(span);
            node.run();
        }
        for (node, place) in self.nodes.iter().zip(&mut self.read_up_to) {
            let page = node
                .posts()
                .map(|posts| posts.page(*place))
                .unwrap_or_default();
            self.reads += page.len();
            *place = page.last().map_or(*place, |post| post.place);
        }
    }

    pub(super) fn pass(&mut self, span: Span) {
        for _ in 0..span.as_millis() / STEP.as_millis() {
            self.step(STEP);
        }
    }

    /// How often each node has looked at a post since the last call.
    fn take_visits(&self) -> Vec<u64> {
        let visits = |node: &Node| node.posts().unwrap().all.visits.take();
        self.nodes.iter().map(visits).collect()
    }

    /// The author's posts that lack a receipt. This does not count as its work.
    fn count_unproven(&self) -> usize {
        let group = self.nodes[AUTHOR].groups.table.all.values().next().unwrap();
        let visits = group.posts.all.visits.get();
        let count = group.posts.count_unproven(&group.current);
        group.posts.all.visits.set(visits);
        count
    }

    /// The last node is away meanwhile. Every node runs after each post.
    fn write(&mut self, posts: usize) {
        self.absent = Some(self.nodes.len() as u8);
        let post = request::Post::new(self.id.clone(), Hex(b"hello".to_vec()));
        for _ in 0..posts {
            let author = &mut self.nodes[AUTHOR];
            author.groups.post(&mut author.bench, &post).unwrap();
            self.step(Span::from_millis(1));
        }
        self.absent = None;
    }

    fn prove_all(&mut self) {
        let mut seconds_left = 200_u32;
        while self.count_unproven() > 0 {
            seconds_left = seconds_left.checked_sub(1).expect("all posts are proven");
            self.pass(Span::from_secs(1));
        }
    }

    fn expire_all(&mut self) {
        self.step(DAY);
        for node in &self.nodes {
            assert_eq!(node.posts().unwrap().live.used, 0);
        }
    }
}

/// The work of each node in each phase of a burst's life.
fn play_burst(members: u8, posts: usize) -> [Vec<u64>; 3] {
    let mut club = Club::new(members);
    club.take_visits();
    club.write(posts);
    let writing = club.take_visits();
    club.prove_all();
    assert_eq!(club.reads, posts * usize::from(members));
    let proving = club.take_visits();
    club.expire_all();
    [writing, proving, club.take_visits()]
}

/// Quadratic work would be four times as much for each post. A few visits more allow for timers that only the longer
/// burst meets.
fn assert_linear(members: u8) {
    const SPARE_VISITS: u64 = 8;
    let short = play_burst(members, SHORT_BURST).concat();
    let long = play_burst(members, LONG_BURST).concat();
    for (short_visits, long_visits) in short.iter().zip(&long) {
        let allowed = 2 * short_visits / SHORT_BURST as u64 + SPARE_VISITS;
        let per_post = long_visits / LONG_BURST as u64;
        assert!(per_post <= allowed, "{short:?}, then {long:?}");
    }
}

#[test]
fn a_burst_that_its_author_sends_to_each_costs_linear_work() {
    assert_linear(3);
}

#[test]
fn a_burst_through_a_hub_costs_linear_work() {
    assert_linear(9);
}
