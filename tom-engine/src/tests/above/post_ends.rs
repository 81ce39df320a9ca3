//! What outlasts a post's day: an unread post, and the outcome of an own one.

use super::groups::Party;
use super::*;

const DAY_S: u64 = 86_400;

impl Party {
    /// The members are off for so long.
    fn restart_after(&mut self, members: Range<u8>, secs: u64) {
        self.net.run(5);
        members.clone().for_each(|member| self.net.stop(member));
        self.net.run(secs);
        members.for_each(|member| self.net.start_end(member));
        self.net.run(10);
    }

    fn ask_for_posts(&self) -> request::Posts {
        request::Posts::new(self.id.clone())
    }

    fn handle_all(&mut self, member: u8) {
        let mut after = 0;
        while let request = self.ask_for_posts().after(after)
            && let Some(last) = reply_of!(Posts, self.net.call(member, request)).last()
        {
            after = last.place;
        }
    }

    fn codes(&mut self, author: u8, post: &Hex) -> Vec<Option<Code>> {
        let request = request::Proofs::new(self.id.clone(), post.clone());
        let proofs = reply_of!(Proofs, self.net.call(author, request));
        proofs.iter().map(|proof| proof.code).collect()
    }

    pub(super) fn has_on_disk(&self, member: u8, text: &[u8]) -> bool {
        let mut records = self.net.hosts[&member].disk.values();
        records.any(|(.., record)| record.windows(text.len()).any(|part| part == text))
    }
}

// Covers: GRP-31
#[test]
fn a_proven_post_stays_until_it_is_handled() {
    let mut party = Party::new(10..12, &[]);
    party.post(10, "first order");
    party.net.run(1);
    party.post(10, "second order");
    for _ in 0..2 {
        party.restart_after(10..12, 2 * DAY_S);
        assert_eq!(party.read(11), ["first order", "second order"]);
    }
    let page = reply_of!(Posts, party.net.call(11, party.ask_for_posts()));
    let only_looking = party.ask_for_posts().after(page[1].place).handled(Some(0));
    party.net.ok(11, only_looking);
    party.net.ok(11, party.ask_for_posts().after(u64::MAX));
    assert_eq!(party.describe(11).unread, 2);

    party.net.ok(11, party.ask_for_posts().after(page[0].place));
    assert!(!party.has_on_disk(11, b"first order"));
    party.restart_after(11..12, 1);
    assert_eq!(party.read(11), ["second order"]);
    assert_eq!(party.describe(11).unread, 1);
}

// Covers: GRP-31
#[test]
fn a_removed_member_keeps_its_group_until_it_has_handled_the_posts() {
    let mut party = Party::new(10..12, &[]);
    party.post(10, "farewell");
    party.net.run(5);
    let removal = request::RemoveMember::new(party.id.clone(), address(11));
    party.net.ok(10, removal);
    party.restart_after(10..12, 3 * DAY_S);
    assert_eq!(party.read(11), ["farewell"]);
    party.handle_all(11);
    party.restart_after(11..12, 1);
    assert!(reply_of!(Groups, party.net.call(11, request::Groups::new())).is_empty());
}

// Covers: GRP-32
#[test]
fn an_author_learns_the_outcomes_of_posts_whose_day_has_ended_while_it_was_off() {
    let mut party = Party::new(10..12, &[]);
    let delivered = party.post(10, "has arrived");
    party.net.run(5);
    party.net.stop(11);
    let lost = party.post(10, "has not arrived");
    assert_eq!(party.codes(10, &lost), [Some(Code::Unproven)]);
    for _ in ["they end", "their outcomes are restored"] {
        party.restart_after(10..11, 2 * DAY_S);
        assert_eq!(
            party.describe(10).expired_posts,
            std::slice::from_ref(&lost)
        );
    }
    assert!(party.read(10).is_empty() && !party.has_on_disk(10, b"arrived"));
    for _ in ["they are seen", "that is restored"] {
        assert_eq!(party.codes(10, &delivered), [None]);
        assert_eq!(party.codes(10, &lost), [Some(Code::Expired)]);
        party.restart_after(10..11, 1);
        assert!(party.describe(10).expired_posts.is_empty());
    }
}

// Covers: GRP-32
#[test]
fn a_post_for_a_key_that_is_retired_says_so() {
    let mut party = Party::new(10..12, &[]);
    party.net.stop(11);
    let post = party.post(10, "too late");
    party.net.ok(10, super::retirement::retire(11, &[]));
    assert_eq!(party.codes(10, &post), [Some(Code::Retired)]);
}
