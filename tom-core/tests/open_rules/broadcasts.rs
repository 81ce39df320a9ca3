//! The waits and limits of broadcasts. Spec: gossip.

use super::*;
use tom_core::api::{Command, Verdict};
use tom_core::wire::open::{GossipFrame, GossipId, HaveWriter};

const IHAVE: u8 = 18;
const GRAFT: u8 = 19;

/// The host, and its link to a neighbour whose round trip it does not know.
fn with_neighbour() -> (Village, LinkId) {
    let mut village = host(few().heard(64));
    let link = neighbour(&mut village, 1);
    (village, link)
}

fn time_until(village: &mut Village, link: LinkId, ftype: u8) -> Option<Span> {
    village.run_until(Span::from_secs(2), |it| !told(it, link, ftype).is_empty())
}

// Covers: GSP-6
#[test]
fn a_lazy_link_gets_an_id_after_50_ms() {
    let (mut village, link) = with_neighbour();
    village.inject(0, link, &made(GossipFrame::prune));
    village.input(0, Input::Command(Command::Gossip(b"news")));
    let took = time_until(&mut village, link, IHAVE);
    assert_eq!(took, Some(Span::from_millis(50)));
}

// Covers: GSP-7
#[test]
fn without_a_round_trip_a_missing_broadcast_is_asked_for_after_500_ms() {
    let (mut village, link) = with_neighbour();
    let have = made(|out| {
        let mut have = HaveWriter::start(out)?;
        assert!(have.push(GossipId([7; 8]), 0));
        have.finish()
    });
    village.inject(0, link, &have);
    let took = time_until(&mut village, link, GRAFT);
    assert_eq!(took, Some(Span::from_millis(500)));
    assert_eq!(told(&village, link, GRAFT), [[7; 8]]);
}

// Covers: GSP-10
#[test]
fn a_burst_of_other_frames_ends_after_256() {
    let (mut village, link) = with_neighbour();
    let prune = made(GossipFrame::prune);
    let mut verdicts = (0..300).map(|_| village.inject(0, link, &prune));
    let limited = Verdict::Dropped(DropReason::RateLimited);
    assert_eq!(verdicts.position(|it| it == limited), Some(256));
}
