//! Which lists of candidates make a node dial, and what its own list holds. Spec: routing, "Introduction".

use std::net::Ipv4Addr;

use anyhow::Result;

use super::relays::RELAYS;
use super::{ANN, ASKS, Dialogue, ROUND_TRIP};
use crate::behaviour::{Case, MINUTE, SECOND, check};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "introduction", "sensor member";
    only_one_list_a_minute_counts_and_only_in_a_session: "CNT-9 RTE-27 RTE-31",
    peer_is_dialled_again_after_its_link_is_lost: "RTE-27",
    two_neighbours_must_agree_on_address_and_port: "LNK-28 RTE-26",
};

const CANDIDATE_LIST: u8 = 3;

fn candidate(ip: &str, port: u16) -> Result<Vec<u8>> {
    let address = ip.parse::<Ipv4Addr>()?.octets();
    Ok(cat![[4, 6], address, port.to_le_bytes()])
}

/// A content with one candidate.
fn list_of(ip: &str) -> Result<Vec<u8>> {
    Ok(cat![[ASKS | CANDIDATE_LIST], [1], candidate(ip, UDP_PORT)?])
}

fn has_dialled(d: &Dialogue, ip: &str) -> bool {
    let lists = d.dials.iter().filter_map(|it| it["candidates"].as_array());
    lists.flatten().any(|it| it["ip"] == ip)
}

fn only_one_list_a_minute_counts_and_only_in_a_session(d: &mut Dialogue) -> Result<()> {
    let [sealed, first, second] = ["11.0.7.1", "11.0.8.1", "11.0.9.1"];
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    d.seal(ANN, &list_of(sealed)?, None)?;
    d.wait(70 * SECOND)?;
    check(
        "RTE-31",
        !has_dialled(d, sealed),
        "no dial for a list in a 0-RTT message",
    )?;
    d.tell(ANN, &list_of(first)?)?;
    d.wait(50 * SECOND)?;
    check(
        "RTE-27",
        has_dialled(d, first),
        "a dial for a list in a session",
    )?;
    d.tell(ANN, &list_of(second)?)?;
    d.wait(5 * SECOND)?;
    check(
        "RTE-31",
        !has_dialled(d, second),
        "no dial for a second list within a minute",
    )
}

fn peer_is_dialled_again_after_its_link_is_lost(d: &mut Dialogue) -> Result<()> {
    let [first, second] = ["11.0.8.1", "11.0.9.1"];
    d.start_behind_relays()?;
    d.shake_hands(ANN)?;
    let list = d.peers[ANN].data(&mut d.node, &list_of(first)?)?;
    d.datagram(ANN, &framed(&list.bytes))?;
    // Short steps stop before the dial has failed.
    let end = d.node.now + 50 * SECOND;
    while !has_dialled(d, first) && d.node.now < end {
        d.wait(ROUND_TRIP / 2)?;
    }
    check("RTE-27", has_dialled(d, first), "a dial for a list")?;
    d.answers.retain(|(_, input)| input["is"] != "dialFailed");
    d.link_directly(ANN, first)?;
    d.wait(10 * SECOND)?;
    d.link_is(ANN, "down")?;
    d.peers[ANN].link = d.peers[RELAYS[0]].link;
    d.wait(2 * MINUTE)?;
    d.tell(ANN, &list_of(second)?)?;
    d.send(ANN, b"over a relay")?;
    d.wait(50 * SECOND)?;
    check(
        "RTE-27",
        has_dialled(d, second),
        "a dial for a new list, after the link from the first dial is lost",
    )
}

fn two_neighbours_must_agree_on_address_and_port(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let others = [d.add_peer("11.0.2.1", 0)?, d.add_peer("11.0.3.1", 0)?];
    let disputed = [candidate("12.0.0.1", 5_001)?, candidate("12.0.0.1", 5_002)?];
    let agreed = candidate("12.0.1.1", 5_003)?;
    for (neighbour, seen) in [
        (RELAYS[0], &disputed[0]),
        (RELAYS[1], &disputed[1]),
        (others[0], &agreed),
        (others[1], &agreed),
    ] {
        d.datagram(neighbour, &frame(CANDIDATES, &cat![[1], seen]))?;
    }
    d.shake_hands(ANN)?;
    d.tell(ANN, &list_of("11.0.8.1")?)?;
    d.wait(10 * SECOND)?;
    let lists = d.take(ANN, |it| it.what == CANDIDATE_LIST);
    let is_listed = |entry: &Vec<u8>| {
        let mut parts = lists.iter().flat_map(|it| it.body.windows(entry.len()));
        parts.any(|it| it == entry)
    };
    check(
        "RTE-26",
        is_listed(&agreed),
        "a list with the address that two neighbours have reported",
    )?;
    check(
        "LNK-28",
        !disputed.iter().any(is_listed),
        "no address for which each neighbour has reported another port",
    )
}
