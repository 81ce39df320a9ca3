//! Computes the ways of first messages through a settled ring, which may be far larger than any that can be simulated.
//!
//! It builds the links that the reference would keep, and chooses each next hop as the reference does. There is no
//! time, loss or churn. It uses no crate, so that `scale.py` can compile it by itself.
//!
//! `ways NODES MEMBERS SERVERS` prints the figures as JSON.
#![expect(clippy::float_arithmetic, reason = "the figures are means and shares")]

mod ring;
mod route;

use std::process::ExitCode;

use ring::{Random, Ring, Sizes};
use route::{Hops, follow};

const MESSAGES: usize = 5_000;
/// The links of a member need so many others to choose from.
const FEWEST_MEMBERS: usize = 32;

fn read_sizes() -> Option<Sizes> {
    let words = std::env::args().skip(1);
    let numbers: Vec<u32> = words.map(|word| word.parse().ok()).collect::<Option<_>>()?;
    let [nodes, members, servers] = numbers[..] else {
        return None;
    };
    let sizes = Sizes {
        nodes: nodes as usize,
        members: members as usize,
        servers: servers as usize,
    };
    let nested = servers <= members && members <= nodes;
    (nested && sizes.members >= FEWEST_MEMBERS).then_some(sizes)
}

fn main() -> ExitCode {
    let Some(sizes) = read_sizes() else {
        eprintln!(
            "usage: ways NODES MEMBERS SERVERS, each at most the one before, with {FEWEST_MEMBERS} or more members"
        );
        return ExitCode::FAILURE;
    };
    let mut random = Random::default();
    let ring = Ring::settled(sizes, &mut random);
    let mut relays = Vec::new();
    let mut lost_without_leaps = 0_u32;
    for _ in 0..MESSAGES {
        let from = random.below(sizes.nodes);
        let to = (from + 1 + random.below(sizes.nodes - 1)) % sizes.nodes;
        relays.extend(follow(&ring, from, to, Hops::WithLeaps));
        lost_without_leaps += u32::from(follow(&ring, from, to, Hops::AlwaysSpent).is_none());
    }
    let mean = relays.iter().sum::<usize>() as f64 / relays.len() as f64;
    let lost = (MESSAGES - relays.len()) as f64 / MESSAGES as f64;
    let lost_without_leaps = f64::from(lost_without_leaps) / MESSAGES as f64;
    let neighbours = ring.link_ends() as f64 / sizes.nodes as f64;
    println!(
        r#"{{"relays_mean": {mean}, "neighbours": {neighbours}, "lost": {lost}, "lost_without_leaps": {lost_without_leaps}}}"#
    );
    ExitCode::SUCCESS
}
