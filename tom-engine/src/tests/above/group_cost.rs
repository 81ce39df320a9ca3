//! What a post costs, without the hops over relays.

use super::groups::Party;
use super::*;

fn bytes_from(party: &mut Party, members: Range<u8>) -> u64 {
    members
        .map(|member| party.net.host(member).engine.core().stats().bytes_out)
        .sum()
}

#[test]
fn a_post_of_100_bytes_to_30_members_costs_at_most_a_tenth_more_than_12_kb() {
    let (members, text) = (10..40, "x".repeat(100));
    let mut party = Party::new(members.clone(), &[]);
    let (author, _) = party.keepers();
    // The first one begins the sessions.
    party.post(author, &text);
    party.net.run(30);
    let before = bytes_from(&mut party, members.clone());
    let post = party.post(author, &text);
    party.net.run(2);
    assert_eq!(party.unproven(author, &post), []);
    // Only envelopes count. Each reader takes a copy, a receipt and two ACKs, and a frame adds 5 bytes to each.
    let cost = bytes_from(&mut party, members) - before - 29 * 4 * 5;
    assert!(cost <= 13_200, "{cost}");
}
