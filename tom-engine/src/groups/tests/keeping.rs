//! The bounds on what outlasts a post's day.

use tom_core::time::Span;

use super::bursts::Club;
use crate::api::{Code, Hex, RequestId, reply, request};
use crate::groups::held::Plan;
use crate::groups::keeping::MAX_OUTCOMES;
use crate::groups::{DAY, short_id};
use crate::wire::group::Sums;

const MOMENT: Span = Span::from_secs(1);

impl Club {
    fn post(&mut self, author: usize) -> Hex {
        let node = &mut self.nodes[author];
        let post = request::Post::new(self.id.clone(), Hex(vec![7; 1_000]));
        node.groups.post(&mut node.bench, &post).unwrap().id
    }

    fn posts_after(&mut self, reader: usize, after: u64) -> Vec<reply::Post> {
        let node = &mut self.nodes[reader];
        let request = request::Posts::new(self.id.clone()).after(after);
        let page = node.groups.posts(&mut node.bench, RequestId(1), &request);
        page.unwrap().unwrap()
    }

    /// One for each member that has not proven the post.
    fn codes(&mut self, author: usize, post: &Hex) -> Result<Vec<Code>, Code> {
        let node = &mut self.nodes[author];
        let request = request::Proofs::new(self.id.clone(), post.clone());
        let proofs = node.groups.proofs(&mut node.bench, &request);
        let proofs = proofs.map_err(|error| error.code())?;
        Ok(proofs.iter().filter_map(|proof| proof.code).collect())
    }
}

// Covers: GRP-13, GRP-31
#[test]
fn a_hub_that_is_full_of_unread_posts_drops_none_proves_no_more_and_goes_on_serving() {
    let mut club = Club::new(9);
    let owner = &mut club.nodes[0];
    let hub_key = owner.groups.list(&mut owner.bench)[0].keepers[0].0;
    let hub = club.nodes.iter().position(|node| node.key == hub_key);
    let hub = hub.unwrap();
    let author = (hub + 1) % club.nodes.len();
    club.nodes[hub].groups.table.budget = 10_000;

    let mut proven = Vec::new();
    let refused = loop {
        assert!(proven.len() < 10, "the room has a bound");
        club.step(DAY);
        club.pass(MOMENT);
        let post = club.post(author);
        club.pass(MOMENT);
        if club.codes(author, &post) != Ok(vec![]) {
            break post;
        }
        proven.push(post);
    };
    assert!(proven.len() > 1);
    assert_eq!(club.codes(author, &refused), Ok(vec![Code::Unproven]));
    let at_author = club.nodes[author].posts().unwrap();
    let plan = at_author.named(&refused).unwrap().plan;
    assert!(matches!(plan, Plan::StandBy(_)), "it needs no second hub");

    // The others get nothing whose day is over.
    let author_key = club.nodes[author].key;
    let group = club.nodes[hub].groups.table.all.values_mut().next();
    let at_hub = &mut group.unwrap().posts;
    let no_sums: Sums = [0; size_of::<Sums>()];
    let offered = at_hub.differing_from(&author_key, &no_sums);
    assert_eq!(offered, [short_id(&refused).unwrap()]);
    at_hub.on_want(&author_key, &[short_id(&proven[0]).unwrap()]);
    assert!(at_hub.named(&proven[0]).unwrap().queue.is_empty());

    let page = club.posts_after(hub, 0);
    let ids: Vec<Hex> = page.iter().map(|post| post.id.clone()).collect();
    assert_eq!(ids, [&proven[..], std::slice::from_ref(&refused)].concat());
    club.posts_after(hub, page.last().unwrap().place);
    club.pass(Span::from_secs(30));
    assert_eq!(club.codes(author, &refused), Ok(vec![]));
    assert_eq!(club.nodes[hub].posts().unwrap().unread.used, 0);
}

// Covers: GRP-32
#[test]
fn of_too_many_outcomes_a_delivered_one_goes_before_one_that_is_news() {
    let mut club = Club::new(2);
    club.absent = Some(2);
    let lost = club.post(0);
    club.step(DAY);
    club.step(MOMENT);
    club.absent = None;
    let mut delivered = Vec::new();
    for _ in 0..MAX_OUTCOMES {
        delivered.push(club.post(0));
        club.step(Span::from_millis(1));
    }
    club.pass(MOMENT);
    club.step(DAY);
    assert_eq!(club.codes(0, &delivered[0]), Err(Code::NotFound));
    assert_eq!(club.codes(0, &delivered[1]), Ok(vec![]));
    assert_eq!(club.codes(0, &lost), Ok(vec![Code::Expired]));
}
