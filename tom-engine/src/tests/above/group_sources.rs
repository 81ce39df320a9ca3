//! From whom the file of a post comes. Spec GRP-27 to GRP-29.

use super::groups::Party;
use super::*;
use crate::api::TransferState as State;
use crate::wire::group::Frame;
use crate::wire::roster::PHONE;

const AUTHOR: u8 = 10;
const SIZE: usize = 1_500_000;

/// A group in which a file has been posted.
struct Club {
    party: Party,
    post: Hex,
}

impl Club {
    fn new(end: u8) -> Self {
        Self::of(Party::new(AUTHOR..end, &[]))
    }

    fn of(mut party: Party) -> Self {
        let net = &mut party.net;
        net.files.all.insert("/out/film".into(), Some(noise(SIZE)));
        let post = request::PostFile::new(party.id.clone(), "/out/film".into());
        let post = reply_of!(Post, net.call(AUTHOR, post)).id;
        net.run(1);
        Self { party, post }
    }

    fn begin(&mut self, member: u8) -> RequestId {
        let into = std::format!("/in-{member}");
        let fetch = request::FetchFile::new(self.party.id.clone(), self.post.clone(), into);
        self.party.net.begin(member, fetch)
    }

    /// Returns the source that has sent the end of the file.
    #[track_caller]
    fn finish(&mut self, member: u8, request: RequestId) -> Address {
        let net = &mut self.party.net;
        let transfer = reply_of!(Transfer, net.finish(member, request));
        assert!(net.files.all[&std::format!("/in-{member}/film")] == Some(noise(SIZE)));
        transfer.peer
    }

    #[track_caller]
    fn fetch(&mut self, member: u8) -> Address {
        let request = self.begin(member);
        self.finish(member, request)
    }

    fn limit_uplink(&mut self, member: u8, bytes_per_ms: u64) {
        self.party.net.host(member).uplink_bytes_per_ms = Some(bytes_per_ms);
    }

    fn forge(&mut self, from: u8, to: u8, frame: fn([u8; 8]) -> Frame<'static>) {
        let post = *self.post.0.first_chunk().unwrap();
        self.party.forge(from, to, &frame(post));
    }
}

// Covers: GRP-28
#[test]
fn members_that_fetch_in_turn_spare_the_author() {
    let mut club = Club::new(15);
    assert_eq!(club.fetch(11), address(AUTHOR));
    for member in 12..15 {
        assert_ne!(club.fetch(member), address(AUTHOR));
    }
}

// Covers: GRP-28
#[test]
fn a_member_waits_while_its_only_source_is_busy() {
    let mut club = Club::new(15);
    club.limit_uplink(AUTHOR, 30);
    let first = [11, 12].map(|member| (member, club.begin(member)));
    club.party.net.run(5);
    let third = club.begin(13);
    club.party.net.run(20);
    assert!(club.party.net.transfers(13).is_empty());
    // The first two might be slow themselves, so a third is tried. It shows that the uplink is full.
    club.party.net.run(15);
    assert_eq!(club.party.net.transfers(13).len(), 1);
    let fourth = club.begin(14);
    club.party.net.run(70);
    assert!(!club.party.net.has_reply(14, fourth));
    assert!(club.party.net.transfers(14).is_empty());
    for (member, request) in first.into_iter().chain([(13, third), (14, fourth)]) {
        club.finish(member, request);
    }
}

// Covers: GRP-27
#[test]
fn a_busy_source_refuses_both_try_and_fetch() {
    let mut club = Club::new(15);
    for member in 11..14 {
        club.forge(member, AUTHOR, Frame::Try);
    }
    assert_eq!(club.party.net.transfers(12).len(), 1);
    club.forge(13, AUTHOR, Frame::Fetch);
    club.forge(14, AUTHOR, Frame::Fetch);
    assert!(club.party.net.transfers(13).is_empty());
    assert!(club.party.net.transfers(14).is_empty());
}

// Covers: GRP-27
#[test]
fn members_that_ask_and_never_pull_hold_a_source_for_half_a_minute() {
    let mut club = Club::new(14);
    let began = club.party.net.now;
    club.forge(11, AUTHOR, Frame::Try);
    club.forge(12, AUTHOR, Frame::Try);
    club.fetch(13);
    assert!(club.party.net.now.since(began) < Span::from_secs(40));
}

// Covers: GRP-29
#[test]
fn a_slow_or_lost_source_is_replaced_and_its_pieces_are_kept() {
    for is_lost in [false, true] {
        let mut club = Club::new(13);
        club.fetch(11);
        club.limit_uplink(11, 12);
        let began = club.party.net.now;
        let request = club.begin(12);
        club.party.net.run(20);
        let first = club.party.net.transfers(12).remove(0);
        assert_eq!((first.peer, first.state), (address(11), State::Moving));
        assert!(first.done > 0);
        if is_lost {
            club.party.net.stop(11);
        }
        let resumed = |net: &Net| {
            let mut transfers = net.hosts[&12].engine.rooms.transfers.list().into_iter();
            transfers.find(|transfer| transfer.id != first.id && transfer.state == State::Moving)
        };
        club.party.net.run_until(20, |net| resumed(net).is_some());
        assert!(resumed(&club.party.net).unwrap().done >= first.done);
        assert_eq!(club.finish(12, request), address(AUTHOR));
        assert!(club.party.net.now.since(began) < Span::from_secs(45));
    }
}

// Covers: GRP-28
#[test]
fn a_phone_serves_only_if_no_other_member_can() {
    let mut party = Party::new(AUTHOR..13, &[13]);
    party.invite(AUTHOR, 13);
    // The class in its first ACCEPT counts.
    let (stay, class) = (1, PHONE);
    party.forge(13, AUTHOR, &Frame::Accept { stay, class });
    party.accept(13);
    party.net.run(5);
    let mut club = Club::of(party);
    club.fetch(13);
    assert_eq!(club.fetch(11), address(AUTHOR));
    club.party.net.stop(AUTHOR);
    club.party.net.stop(11);
    assert_eq!(club.fetch(12), address(13));
}

#[test]
fn a_second_request_follows_the_transfer_of_the_first() {
    let mut club = Club::new(13);
    club.fetch(11);
    club.limit_uplink(11, 100);
    let first = club.begin(12);
    club.party.net.run(3);
    club.party.net.host(12).engine.cancel(first);
    assert_eq!(club.fetch(12), address(11));
    assert_eq!(club.party.net.transfers(12).len(), 1);
}

#[test]
fn a_member_that_says_busy_and_gone_in_turn_keeps_nobody_waiting() {
    let mut club = Club::new(13);
    club.party.net.stop(AUTHOR);
    let request = club.begin(11);
    for _ in 0..10 {
        club.party.net.run(10);
        club.forge(12, 11, Frame::Busy);
        club.forge(12, 11, Frame::Gone);
    }
    assert!(club.party.net.has_reply(11, request));
}
