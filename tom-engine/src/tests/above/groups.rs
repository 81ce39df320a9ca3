//! Spec: groups, "Catching up", "Carrying".

use super::*;
use crate::Port;
use crate::wire::group::{Frame, Post};

/// A group whose owner is the first of its nodes.
pub(super) struct Party {
    pub(super) net: Net,
    pub(super) id: Hex,
}

impl Party {
    pub(super) fn new(members: Range<u8>, others: &[u8]) -> Self {
        let mut net = star(members.clone().chain(others.iter().copied()));
        let id = reply_of!(
            Group,
            net.call(members.start, request::CreateGroup::new("Crew".into()))
        )
        .group;
        let mut party = Self { net, id };
        members
            .clone()
            .skip(1)
            .for_each(|member| party.add(members.start, member));
        party
    }

    pub(super) fn invite(&mut self, admin: u8, member: u8) {
        self.net.ok(
            admin,
            request::InviteMember::new(self.id.clone(), address(member)),
        );
        self.net.run(1);
    }

    pub(super) fn accept(&mut self, member: u8) {
        self.net
            .ok(member, request::AcceptInvitation::new(self.id.clone()));
        self.net.run(2);
    }

    pub(super) fn add(&mut self, admin: u8, member: u8) {
        self.invite(admin, member);
        self.accept(member);
    }

    pub(super) fn post(&mut self, author: u8, text: &str) -> Hex {
        reply_of!(
            Post,
            self.net.call(
                author,
                request::Post::new(self.id.clone(), Hex(text.into()))
            )
        )
        .id
    }

    /// In the common order.
    pub(super) fn read(&mut self, member: u8) -> Vec<String> {
        let mut posts = reply_of!(
            Posts,
            self.net.call(member, request::Posts::new(self.id.clone()))
        );
        posts.sort_by_key(|post| post.order.0.clone());
        posts
            .into_iter()
            .map(|post| String::from_utf8(post.hex.0).unwrap())
            .collect()
    }

    pub(super) fn unproven(&mut self, author: u8, post: &Hex) -> Vec<Address> {
        let proofs = reply_of!(
            Proofs,
            self.net
                .call(author, request::Proofs::new(self.id.clone(), post.clone()))
        );
        proofs
            .iter()
            .filter(|proof| !proof.proven)
            .map(|proof| proof.address)
            .collect()
    }

    pub(super) fn describe(&mut self, member: u8) -> reply::Group {
        reply_of!(Groups, self.net.call(member, request::Groups::new())).remove(0)
    }

    /// An author that is no keeper, and its keepers.
    pub(super) fn keepers(&mut self) -> (u8, Vec<u8>) {
        let keepers: Vec<_> = self
            .describe(10)
            .keepers
            .iter()
            .map(|keeper| number_of(*keeper))
            .collect();
        (
            (10..).find(|number| !keepers.contains(number)).unwrap(),
            keepers,
        )
    }

    /// Sends a frame as an honest node would not.
    pub(super) fn forge(&mut self, from: u8, to: u8, frame: &Frame<'_>) {
        let mut bytes = Vec::new();
        frame.write(self.id.0.first_chunk().unwrap(), &mut bytes);
        crate::testing::context(&mut self.net.host(from).engine)
            .send_notice(key(to), Port::GROUPS, &bytes)
            .unwrap();
        self.net.run(1);
    }
}

pub(super) fn number_of(of: Address) -> u8 {
    (1..).find(|number| address(*number) == of).unwrap()
}

#[test]
fn all_members_have_the_same_order_and_each_proves_a_post_with_or_without_a_hub() {
    for end in [13, 20] {
        let mut party = Party::new(10..end, &[]);
        assert_eq!(
            party.describe(10).keepers.len(),
            if end == 13 { 0 } else { 3 }
        );
        party.net.loss_percent = 5;
        let posts: Vec<_> = (10..end)
            .map(|author| (author, party.post(author, &author.to_string())))
            .collect();
        party.net.run(90);
        party.post(11, "last");
        party.net.run(60);
        let order = party.read(10);
        assert_eq!(
            (order.len(), order.last().unwrap().as_str()),
            (posts.len() + 1, "last")
        );
        for (author, post) in posts {
            assert_eq!(
                (party.read(author), party.unproven(author, &post)),
                (order.clone(), vec![])
            );
        }
    }
}

// Covers: GRP-18, GRP-19
#[test]
fn only_a_members_own_receipt_for_a_stored_post_proves_it() {
    let mut party = Party::new(10..13, &[]);
    party.net.ok(11, request::Block::new(address(10)));
    party.net.host(12).disk_hangs = true;
    let post = party.post(10, "hi");
    let id = *post.0.first_chunk().unwrap();
    party.net.run(60);
    assert_eq!(
        (party.unproven(10, &post).len(), party.read(12).len()),
        (2, 0)
    );
    party.net.start_end(12);
    let receipts = [0_u16, 1, 2].map(|number| {
        [&id[..], &number.to_le_bytes(), &[0; 8]]
            .concat()
            .try_into()
            .unwrap()
    });
    party.forge(12, 10, &Frame::Receipts(&receipts));
    party.forge(
        12,
        10,
        &Frame::Owed {
            post: id,
            bits: &[0],
        },
    );
    party.net.run(60);
    assert_eq!(party.unproven(10, &post), [address(11)]);
}

// Covers: GRP-17
#[test]
fn a_post_in_anothers_name_or_with_a_longer_life_is_ignored() {
    let mut party = Party::new(10..13, &[]);
    party.post(10, "real");
    party.net.run(1);
    let (.., record) = party
        .net
        .host(11)
        .disk
        .iter()
        .rfind(|(key, (.., record))| {
            key.0[0] == crate::store_key::Kind::Post as u8 && record.ends_with(b"real")
        })
        .unwrap()
        .1
        .clone();
    let real = Post::parse(&record[10..]).unwrap();
    let post = Post {
        body: b"false",
        ..real
    };
    party.forge(
        11,
        12,
        &Frame::Post {
            role: 0,
            signature: None,
            post,
        },
    );
    party.forge(
        11,
        12,
        &Frame::Post {
            role: 1,
            signature: Some([1; 64]),
            post,
        },
    );
    party.forge(
        10,
        12,
        &Frame::Post {
            role: 0,
            signature: None,
            post: Post {
                expiry: real.expiry + 3_600,
                ..post
            },
        },
    );
    assert_eq!(party.read(12), ["real"]);
    party.forge(
        10,
        12,
        &Frame::Post {
            role: 0,
            signature: None,
            post,
        },
    );
    assert_eq!(party.read(12).len(), 2);
}

// Covers: GRP-14, GRP-15
#[test]
fn a_shadow_or_a_candidate_finishes_what_a_dead_hub_has_begun() {
    for (dead, within) in [(1, 6), (2, 11)] {
        let mut party = Party::new(10..20, &[]);
        let (author, keepers) = party.keepers();
        let late = (10..)
            .find(|number| *number != author && !keepers.contains(number))
            .unwrap();
        // It hears nothing for a moment, and so does not ask.
        party.net.host(late).engine.pause(true);
        party.post(author, "hi");
        party.net.run(1);
        keepers[..dead]
            .iter()
            .chain([&author])
            .for_each(|number| party.net.stop(*number));
        party.net.host(late).engine.pause(false);
        party.net.run(2);
        assert!(party.read(late).is_empty());
        party.net.run(within - 3);
        assert_eq!(party.read(late), ["hi"]);
    }
}

// Covers: GRP-10, GRP-11
#[test]
fn a_member_that_returns_gets_its_posts_from_anybody_and_proves_them_to_a_keeper() {
    let mut party = Party::new(10..20, &[]);
    let (author, keepers) = party.keepers();
    let away = (10..)
        .find(|number| *number != author && !keepers.contains(number))
        .unwrap();
    party.net.stop(away);
    let posts: Vec<_> = (0..150)
        .map(|number| party.post(author, &number.to_string()))
        .collect();
    party.net.run(60);
    keepers
        .iter()
        .chain([&author])
        .for_each(|number| party.net.stop(*number));
    party.net.start_end(away);
    party.net.run(30);
    assert_eq!(party.read(away).len(), 150);
    [author, keepers[2]]
        .into_iter()
        .for_each(|number| party.net.start_end(number));
    party.net.run(30);
    assert!(
        posts
            .iter()
            .all(|post| party.unproven(author, post).is_empty())
    );
}

// Covers: GRP-18, GRP-19
#[test]
fn a_reader_waits_for_the_next_post_and_none_that_is_handled_outlives_its_day() {
    let mut party = Party::new(10..12, &[]);
    let waiting = party
        .net
        .begin(11, request::Posts::new(party.id.clone()).wait(true));
    party.net.run(10);
    assert!(!party.net.has_reply(11, waiting));
    party.post(10, "fleeting");
    let page = reply_of!(Posts, party.net.finish(11, waiting));
    assert_eq!(page.len(), 1);
    let next = request::Posts::new(party.id.clone()).after(page[0].place);
    party.net.ok(11, next);
    party.net.start_end(11);
    (0..23).for_each(|_| party.net.run(3_600));
    assert_eq!(party.read(11), ["fleeting"]);
    party.net.run(3_310);
    let mut records = party.net.hosts.values().flat_map(|host| host.disk.values());
    assert!(
        !records.any(|(.., record)| record.ends_with(b"fleeting")) && party.read(11).is_empty()
    );
}

#[test]
fn an_author_has_a_share_of_the_room_and_a_member_without_room_proves_nothing() {
    let mut party = Party::new(10..12, &[]);
    party.net.capacities = Capacities::phone();
    [12, 13]
        .into_iter()
        .for_each(|number| party.net.start_end(number));
    party.net.run(1);
    party.add(10, 12);
    let long = "x".repeat(16_384);
    let refused = |party: &mut Party| {
        party.net.run(1);
        party
            .net
            .call(
                12,
                request::Post::new(party.id.clone(), Hex(long.clone().into())),
            )
            .is_err_and(|error| error.code() == Code::PostsFull)
    };
    assert!((110..130).contains(&(0..200).position(|_| refused(&mut party)).unwrap()));
    let posts: Vec<_> = (0..100).map(|_| party.post(10, &long)).collect();
    party.net.run(300);
    let unproven = posts
        .iter()
        .filter(|post| party.unproven(10, post) == [address(12)])
        .count();
    assert!((30..80).contains(&unproven), "{unproven}");
    party.net.refuses(
        10,
        request::Post::new(party.id.clone(), Hex(vec![0; 16_385])),
        "as a file",
    );
}

#[test]
fn a_post_has_its_time_of_writing_and_is_not_delivered_if_it_is_for_nobody() {
    let mut party = Party::new(10..11, &[11]);
    party.post(10, "alone");
    party.add(10, 11);
    party.net.stop(11);
    party.post(10, "together");
    let written = party.net.host(10).engine.time().as_secs();
    party.net.run(600);
    party.net.start_end(11);
    party.net.run(900);

    let request = request::Posts::new(party.id.clone());
    let own = reply_of!(Posts, party.net.call(10, request.clone()));
    let delivered: Vec<_> = own.iter().map(|post| post.delivered).collect();
    assert_eq!(delivered, [Some(false), Some(true)]);
    let read = reply_of!(Posts, party.net.call(11, request));
    assert_eq!(u64::from(read[0].written), written);
}
