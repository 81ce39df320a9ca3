//! A search among members that never offer. Spec GRP-28.

use super::search::Search;
use super::*;
use crate::testing::{key, rng};
use crate::wire::roster::COMPUTER;

const AUTHOR: u8 = 1;

/// Returns after how long it has given up, and why.
fn search_among(
    members: u8,
    mut answer: impl FnMut(PublicKey, Ask) -> Option<Answer>,
) -> (Span, &'static str) {
    let members = (1..=members).map(|number| (key(number), COMPUTER));
    let mut sources = Sources::new(key(AUTHOR), members, &mut rng());
    let mut search = Search::new(Instant::ZERO, 1_000_000, None);
    loop {
        let now = search.due;
        let elapsed = now.since(Instant::ZERO);
        assert!(elapsed < Span::from_secs(86_400), "it never ends");
        if let Err(why) = search.check_hope(now, &sources) {
            return (elapsed, why);
        }
        if let Some(member) = search.next(now, &mut sources, None)
            && let Some(answer) = answer(member, sources.note_ask(&member, true))
        {
            sources.note_answer(&member, answer);
            search.on_answer(now, &member, answer);
        }
    }
}

#[test]
fn a_source_that_stays_busy_is_asked_ever_less_and_never_called_offline() {
    for (source, excuse) in [(key(AUTHOR), Answer::Busy), (key(77), Answer::Soon)] {
        let mut asks = 0;
        let (elapsed, why) = search_among(200, |member, _| {
            asks += u32::from(member == source);
            (member == source).then_some(excuse)
        });
        assert!(why.contains("busy"), "{why}");
        assert!((3_700..3_800).contains(&elapsed.as_secs()), "{elapsed:?}");
        assert!((30..150).contains(&asks), "{asks}");
    }
}

#[test]
fn every_silent_member_gets_fetch_before_a_search_ends() {
    let mut fetched_from = std::collections::BTreeSet::new();
    let (_, why) = search_among(50, |member, ask| {
        if ask == Ask::Fetch {
            fetched_from.insert(member);
        }
        None
    });
    assert!(why.contains("online"), "{why}");
    assert_eq!(fetched_from.len(), 50);
}
