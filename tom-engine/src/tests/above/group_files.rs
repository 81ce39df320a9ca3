//! Spec: groups, "Files".

use super::groups::Party;
use super::*;
use crate::api::TransferState;
use crate::wire::group::{DIRECT, FILE, Frame, Post};

// Covers: GRP-20
#[test]
fn a_posted_file_comes_from_another_member_while_its_author_is_away() {
    let mut party = Party::new(10..13, &[]);
    let (id, net) = (party.id.clone(), &mut party.net);
    net.files
        .all
        .insert("/out/plan".into(), Some(noise(300_000)));
    let post = reply_of!(
        Post,
        net.call(10, request::PostFile::new(id.clone(), "/out/plan".into()))
    );
    assert_eq!(post.file.unwrap().size, 300_000);
    net.run(1);
    let fetch = |into: &str| request::FetchFile::new(id.clone(), post.id.clone(), into.into());
    net.ok(11, fetch("/one"));
    net.stop(10);
    net.files.all.remove("/out/plan");
    net.host(12).engine.admit_only_contacts(Some(Vec::new()));
    net.ok(12, fetch("/two"));
    assert!(net.files.all["/two/plan"] == Some(noise(300_000)));
    net.stop(11);
    net.fails(12, fetch("/three"), Code::NoSource, "online");
}

#[test]
fn posted_files_fill_a_table_of_their_own_and_stop_no_transfer() {
    let Party { mut net, id } = Party::new(10..12, &[]);
    let path = |number: usize| std::format!("/out/{number}");
    let post = |number| request::PostFile::new(id.clone(), path(number));
    net.files
        .all
        .extend((0..=256).map(|number| (path(number), Some(noise(9)))));
    let first = reply_of!(Post, net.call(10, post(0))).id;
    for number in 1..256 {
        net.ok(10, post(number));
        net.run(1);
    }
    net.stop(10);
    net.start_end(10);
    net.run(5);
    net.refuses(10, post(256), "256 files have been posted");

    net.ok(10, request::SendFile::new(address(11), path(256)));
    net.ok(11, request::FetchFile::new(id.clone(), first, "/in".into()));
    assert_eq!(net.files.all["/in/0"], Some(noise(9)));

    let oldest = reply_of!(Transfers, net.call(10, request::Transfers::new())).remove(0);
    net.ok(10, request::CancelTransfer::new(oldest.id));
    net.ok(10, post(256));
}

#[test]
fn a_file_that_has_changed_since_its_post_is_offered_to_nobody() {
    let mut party = Party::new(10..13, &[]);
    let (id, net) = (party.id.clone(), &mut party.net);
    net.files.all.insert("/out/plan".into(), Some(vec![1]));
    let post = request::PostFile::new(id.clone(), "/out/plan".into());
    let post = reply_of!(Post, net.call(10, post)).id;
    net.run(1);
    let fetch = |into: &str| request::FetchFile::new(id.clone(), post.clone(), into.into());
    net.ok(11, fetch("/one"));

    // The author's has the same size and time. The member has added private notes to its copy.
    net.files.all.insert("/out/plan".into(), Some(vec![2]));
    net.files.all.insert("/one/plan".into(), Some(vec![1, 3]));
    net.refuses(12, fetch("/two"), "unchanged");
    assert!(net.transfers(12).is_empty());
}

#[test]
fn an_offer_is_taken_only_if_it_agrees_with_the_post_in_name_size_and_files() {
    // In an OFFER: the lowest byte of `size`, of `manifest` and of `files`, and the first of `name`.
    for altered in [Some(41), Some(49), Some(53), Some(57), None] {
        let mut party = Party::new(10..12, &[]);
        let view = party.roster(10).view();
        let net = &mut party.net;
        net.files.all.insert("/out/plan".into(), Some(noise(99)));
        let send = request::SendFile::new(address(11), "/out/plan".into());
        let sent = reply_of!(Transfer, net.call(10, send)).id;
        net.run(1);
        let author = &net.host(10).engine;
        let mut body = author.rooms.transfers.offer_of(&sent).unwrap();
        if let Some(at) = altered {
            body[at] ^= 1;
        }
        let post = Post {
            author: (key(10) > key(11)).into(),
            number: 1,
            clock: 0,
            expiry: author.time().as_secs() as u32 + 3_600,
            kind: FILE,
            view: &view,
            body: &body,
        };
        let (role, signature) = (DIRECT, None);
        party.forge(
            10,
            11,
            &Frame::Post {
                role,
                signature,
                post,
            },
        );

        let Party { mut net, id } = party;
        let post = reply_of!(Posts, net.call(11, request::Posts::new(id.clone()))).remove(0);
        let fetched = net.call(11, request::FetchFile::new(id, post.id, "/in".into()));
        assert_eq!(fetched.is_ok(), altered.is_none(), "{altered:?}");
        assert_eq!(net.files.below("/in").is_empty(), altered.is_some());
    }
}

#[test]
fn members_that_go_away_while_they_fetch_stop_no_other() {
    let mut party = Party::new(10..16, &[]);
    let (id, net) = (party.id.clone(), &mut party.net);
    let posts = ["/out/one", "/out/two"].map(|path| {
        net.files.all.insert(path.into(), Some(noise(100_000)));
        let post = request::PostFile::new(id.clone(), path.into());
        reply_of!(Post, net.call(10, post)).id
    });
    net.run(1);
    let fetch = |member: u8, post: &Hex| {
        request::FetchFile::new(id.clone(), post.clone(), std::format!("/in-{member}"))
    };
    let count_moving = |net: &Net| {
        let transfers = net.hosts[&10].engine.rooms.transfers.list();
        let states = transfers.iter().map(|transfer| transfer.state);
        states
            .filter(|state| *state == TransferState::Moving)
            .count()
    };
    for member in 11..15 {
        for post in &posts {
            party.forge(member, 10, &Frame::Fetch(*post.0.first_chunk().unwrap()));
        }
        let net = &mut party.net;
        let moving = count_moving(net) + posts.len();
        for offer in net.transfers(member) {
            let into = std::format!("/in-{member}");
            net.begin(member, request::GetFile::new(offer.id, into));
        }
        net.run_until(30, |net| count_moving(net) == moving);
        net.stop(member);
        // Stalled transfers leave room for further ones, until all eight places are taken.
        net.run(35);
    }
    party.net.run(130);
    party.net.ok(15, fetch(15, &posts[0]));
}

// Covers: GRP-26
#[test]
fn a_member_is_told_at_once_that_the_author_has_moved_or_changed_a_file() {
    for replacement in [None, Some(vec![2])] {
        let Party { mut net, id } = Party::new(10..14, &[]);
        net.files.all.insert("/out/plan".into(), Some(vec![1]));
        let post = request::PostFile::new(id.clone(), "/out/plan".into());
        let post = reply_of!(Post, net.call(10, post)).id;
        net.run(1);
        net.files.all.remove("/out/plan");
        if replacement.is_some() {
            net.files.all.insert("/out/plan".into(), replacement);
        }
        let fetch = request::FetchFile::new(id, post, "/in".into());
        let began = net.now;
        net.refuses(11, fetch.clone(), "its author has moved or changed it");
        assert!(net.now.since(began) < Span::from_secs(3));

        net.stop(13);
        let began = net.now;
        net.refuses(11, fetch, "its author has moved or changed it");
        assert!(net.now.since(began) < Span::from_secs(30));
    }
}

#[test]
fn a_repeated_fetch_cancels_no_transfer() {
    let mut party = Party::new(10..12, &[]);
    let posts = ["/out/one", "/out/two"].map(|path| {
        party.net.files.all.insert(path.into(), Some(noise(99)));
        let post = request::PostFile::new(party.id.clone(), path.into());
        let id = reply_of!(Post, party.net.call(10, post)).id;
        *id.0.first_chunk().unwrap()
    });
    party.net.run(1);
    for post in [posts[0], posts[1], posts[1]] {
        party.forge(11, 10, &Frame::Fetch(post));
    }
    let offers = party.net.transfers(11);
    let states: Vec<_> = offers.iter().map(|offer| offer.state).collect();
    assert_eq!(states, [TransferState::Offered; 2]);
}

/// GRP-20.
#[test]
fn a_fetch_ends_if_the_file_is_offered_and_never_arrives() {
    let Party { mut net, id } = Party::new(10..12, &[]);
    net.files
        .all
        .insert("/out/plan".into(), Some(noise(300_000)));
    let post = request::PostFile::new(id.clone(), "/out/plan".into());
    let post = reply_of!(Post, net.call(10, post));
    net.run(1);
    net.mtu = 1_000;
    let fetch = request::FetchFile::new(id, post.id, "/in".into());
    let now = net.now;
    let request = net.host(11).engine.request(now, fetch.into()).unwrap();
    net.run(600);
    let error = net.host(11).replies.remove(&request).unwrap().unwrap_err();
    assert!(error.to_string().contains("does not move"), "{error}");
}
