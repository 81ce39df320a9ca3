//! How a member prunes and repairs the tree of broadcasts. Spec: gossip.

use anyhow::Result;

use super::{ANN, BEN, Dialogue, MOMENT, open};
use crate::behaviour::{Case, SECOND, check};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "gossip", "member";
    only_a_second_link_is_pruned: "GSP-5",
    each_announcer_is_asked_three_times: "GSP-7 GSP-11",
};

/// The bound of the broadcast repair wait.
const LONGEST_REPAIR_WAIT: u64 = 2 * SECOND;
const ROUND: u8 = 0;

/// Starts a member whose neighbours are Ann and Ben.
fn start(d: &mut Dialogue) -> Result<()> {
    open::start(d)?;
    open::add_client(d, "11.0.0.1")?;
    open::add_client(d, "11.0.1.1")?;
    d.wait(SECOND)
}

fn only_a_second_link_is_pruned(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    let broadcast = cat![(d.node.unix() + 90).to_le_bytes(), b"to all"];
    let gossip = frame(GOSSIP, &cat![[ROUND], broadcast]);
    for _ in 0..2 {
        d.datagram(ANN, &gossip)?;
        d.wait(MOMENT)?;
    }
    let is_passed = d.bodies(BEN, GOSSIP) == [cat![[ROUND + 1], broadcast]];
    check("GSP-5", is_passed, "the broadcast once at a new neighbour")?;
    check(
        "GSP-5",
        d.bodies(ANN, PRUNE).is_empty(),
        "no PRUNE for a repeat over the same link",
    )?;
    d.datagram(BEN, &gossip)?;
    d.wait(MOMENT)?;
    let is_pruned = !d.bodies(BEN, PRUNE).is_empty();
    check("GSP-5", is_pruned, "PRUNE for a repeat over another link")
}

fn each_announcer_is_asked_three_times(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    let id = d.node.rng.bytes(8);
    for peer in [ANN, BEN] {
        d.datagram(peer, &frame(IHAVE, &cat![[1], id, [ROUND]]))?;
    }
    let mut asked = Vec::new();
    let end = d.node.now + 8 * LONGEST_REPAIR_WAIT;
    while d.node.now < end {
        // Less than the shortest repair wait, so that the order of the requests shows.
        d.wait(50)?;
        for peer in [ANN, BEN] {
            let grafts = d.bodies(peer, GRAFT);
            asked.extend(grafts.iter().filter(|it| **it == id).map(|_| peer));
        }
    }
    let is_first = asked.first() == Some(&ANN);
    check("GSP-7", is_first, "GRAFT to the first announcer")?;
    check(
        "GSP-11",
        asked == [ANN, BEN].repeat(3),
        "three GRAFTs to each announcer, in turn",
    )
}
