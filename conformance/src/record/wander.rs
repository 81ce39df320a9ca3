//! Random networks, reproducible from a salt. The reference or a port plays each node.

use anyhow::{Context, Result};
use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};

use super::player::Player;
use super::truth;
use super::village::Village;
use crate::craft::*;
use crate::profile::Profile;
use crate::transcript::Transcript;

/// The number of random actions.
const DEEDS: u32 = 40;
/// The maximum number of nodes in a network.
pub const MOST: usize = 5;

/// The result of a random network.
#[derive(Debug)]
pub struct Wandered {
    /// The transcript of each node.
    pub courses: Vec<Transcript>,
    /// The invariants that were violated.
    pub wrong: Vec<String>,
    /// The player of each node.
    pub players: Vec<Player>,
}

/// Runs the network of this salt. `player` supplies the implementation for each node.
///
/// # Errors
/// A player gives no valid reply.
pub fn wander(
    salt: u64,
    profile: Profile,
    mut player: impl FnMut(usize) -> Result<Player>,
) -> Result<Wandered> {
    let name = format!("wander {salt:016x}");
    let mut village = Village::new(&name);
    village.cites("conformance.md#step", &[]);
    village.keep_entropy();
    let mut rng = ChaCha8Rng::seed_from_u64(salt);
    let nodes = 2 + rng.below(MOST as u32 - 1) as usize;
    for at in 0..nodes {
        let profiles: &[Profile] = match profile {
            Profile::Codec | Profile::Leaf => &[Profile::Leaf],
            Profile::Relay => &[Profile::Leaf, Profile::Relay],
            Profile::Full => &[Profile::Leaf, Profile::Relay, Profile::Full],
        };
        let which = rng.below(profiles.len() as u32) as usize;
        let profile = profiles.get(which).copied().context("no profile")?;
        // Only volatile nodes: a durable node's counters after a restart are up to the port (SES-20).
        village.seat(profile, player(at)?)?;
    }
    for node in 1..nodes {
        village.join(node, rng.below(node as u32) as usize)?;
    }
    for _ in 0..DEEDS {
        deed(&mut village, &mut rng, nodes)?;
        let pause = 10_u64 << rng.below(12);
        village.run(pause)?;
    }
    village.lose_nothing();
    for at in 0..nodes {
        village.confirm_all(at)?;
    }
    village.run(120_000)?;
    let last = truth::last_words(&mut village, nodes)?;
    village.run(120_000)?;
    let wrong = truth::violations(&village, nodes, &last);
    let courses = (0..nodes).map(|at| village.transcript(at, &format!("node {at}")));
    Ok(Wandered {
        courses: courses.collect::<Result<_>>()?,
        wrong,
        players: village.leave().collect(),
    })
}

/// Performs one random action.
fn deed(village: &mut Village, rng: &mut ChaCha8Rng, nodes: usize) -> Result<()> {
    let one = rng.below(nodes as u32) as usize;
    let other = (one + 1 + rng.below(nodes as u32 - 1) as usize) % nodes;
    match rng.below(16) {
        0..=6 => {
            let len = match rng.below(8) {
                0 => 1_500 + rng.below(3_000),
                1 => 0,
                _ => rng.below(300),
            };
            let payload = rng.bytes(len as usize);
            let lifetime = (rng.below(4) == 0).then(|| 1_000 * u64::from(1 + rng.below(90)));
            let _refused = village.try_send(one, other, &payload, lifetime)?;
        }
        7 | 8 => {
            let mut left = 1 + rng.below(12);
            let share = 1 + rng.below(3);
            let mut dice = ChaCha8Rng::seed_from_u64(u64::from(rng.next_u32()));
            village.lose(move |_, _, _| {
                let hit = left > 0 && dice.below(4) < share;
                left -= u32::from(hit);
                hit
            });
        }
        9 => village.part(one, other)?,
        10 | 11 if village.joined(one, other) > 0 => {}
        10 | 11 => village.join(one, other)?,
        12 => village.confirms(one, false),
        13 => village.confirm_all(one)?,
        14 => village.restart(one)?,
        _ => village.read(one)?,
    }
    Ok(())
}
