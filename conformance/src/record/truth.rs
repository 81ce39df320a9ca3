//! Invariants of every network: no false `delivered`, no duplicate delivery, no drop that blames a
//! correct node, and messages to neighbours arrive.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;

use super::village::{Letter, Village};

/// Drops that only a node which breaks the book causes. Spec drops, "Fault".
pub(super) const LIES: [u8; 10] = [1, 2, 4, 6, 9, 10, 11, 12, 21, 64];

/// A message that must arrive: sender, recipient and id.
pub(super) type Last = (usize, usize, String);

/// Everybody sends to each neighbour once more.
pub(super) fn last_words(village: &mut Village, nodes: usize) -> Result<Vec<Last>> {
    let mut all = Vec::new();
    for from in 0..nodes {
        for to in (0..nodes).filter(|to| *to != from) {
            if village.joined(from, to) > 0 {
                let words = format!("in the end {from} {to}");
                all.push((from, to, village.send(from, to, words.as_bytes())?));
            }
        }
    }
    Ok(all)
}

/// Describes each violated invariant.
pub(super) fn violations(village: &Village, nodes: usize, last: &[Last]) -> Vec<String> {
    let mut wrong = Vec::new();
    let mut taken: BTreeMap<Letter, usize> = BTreeMap::new();
    let mut proven: BTreeMap<Letter, usize> = BTreeMap::new();
    for at in 0..nodes {
        for letter in village.confirmed(at) {
            *taken.entry(letter).or_default() += 1;
        }
        for letter in village.proven(at) {
            *proven.entry(letter).or_default() += 1;
        }
        if !village.has_restarted(at) {
            let mut once = BTreeSet::new();
            for given in village.seen(at, "deliver") {
                if !once.insert((given["from"].to_string(), given["message"].to_string())) {
                    wrong.push(format!("node {at} was handed {} twice", given["message"]));
                }
            }
        }
        for number in LIES {
            let count = village.dropped(at, number);
            if count > 0 {
                wrong.push(format!("node {at} counts drop {number}, {count} times"));
            }
        }
    }
    for (letter, count) in proven {
        let there = taken.get(&letter).copied().unwrap_or(0);
        if there < count {
            let [from, to, payload] = letter;
            let start: String = payload.chars().take(24).collect();
            wrong.push(format!(
                "{from} says delivered {count} times, {to} has taken it {there} times: {start}.."
            ));
        }
    }
    for (from, to, message) in last {
        let states = village.states(*from, message);
        if !states.contains(&"delivered") {
            let message = format!("the last message from node {from} to its neighbour {to}");
            wrong.push(format!("{message} went no further than {states:?}"));
        }
    }
    wrong
}
