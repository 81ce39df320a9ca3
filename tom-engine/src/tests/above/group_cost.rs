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

#[test]
fn a_node_without_long_messages_refuses_a_post_that_it_could_not_send() {
    let mut party = Party::new(10..12, &[]);
    let settings = Settings::default()
        .durable(true)
        .max_envelope(tom_core::config::CARRIED_BY_ALL);
    party.net.start(10, settings, Config::default());
    party.net.keep(10, RELAY);
    let post = |party: &Party, len| request::Post::new(party.id.clone(), Hex(vec![b'x'; len]));
    let error = party
        .net
        .call(10, post(&party, 2_000))
        .unwrap_err()
        .to_string();
    let most: usize = error.split(' ').find_map(|word| word.parse().ok()).unwrap();
    let longest = party.post(10, &"x".repeat(most));
    party.net.run(5);
    assert_eq!((party.unproven(10, &longest), most > 1_000), (vec![], true));
}
