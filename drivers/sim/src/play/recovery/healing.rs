//! After a loss of keys, held mail may be unreadable for a while. Spec: recovery, letters.

use std::collections::{BTreeMap, BTreeSet};

use tom_engine::kinds::Promise::{Healing, MailForIt};

use super::TURN;
use crate::check::Told;
use crate::play::scene::Scene;
use crate::time::{Span, Time};

/// Mail may be unreadable in so many of its recipient's turns.
const UNREADABLE_TURNS: u32 = 2;
/// A letter has to be alive when its reader comes.
const LETTER_LIFE: Span = Span::from_secs(23 * 3_600);

/// The turns in which a recipient that has lost its keys could not read a sender's mail.
#[derive(Clone, Copy)]
struct Misses {
    count: u32,
    last: Time,
}

#[derive(Default)]
pub(super) struct Healings {
    /// By sender and recipient.
    misses: BTreeMap<(u32, u32), Misses>,
    /// When each node has been online for a turn.
    turns: BTreeMap<u32, BTreeSet<Time>>,
}

/// When a sender or a recipient has last lost a key that the other may still use.
pub(super) fn keys_lost_between(scene: &Scene<'_>, from: u32, to: u32) -> Option<Time> {
    let by_kind = scene.declined_until(to, MailForIt);
    scene
        .keys_lost_at(from)
        .max(scene.keys_lost_at(to))
        .max(by_kind)
}

/// Whether the recipient has the keys of a copy that was deposited at that time. A later run that gives up its held
/// mail leaves that for the next. Spec LET-8.
pub(super) fn is_readable(scene: &Scene<'_>, told: &Told, deposited: Time) -> bool {
    let Told { from, to, .. } = *told;
    let has_lost_keys = scene
        .keys_lost_at(from)
        .max(scene.keys_lost_at(to))
        .is_some();
    !has_lost_keys
        && scene
            .declined_from(to, MailForIt)
            .is_none_or(|at| at > deposited)
}

impl Healings {
    /// Notes that mail was unreadable, and returns whether that has been so in too many turns. Spec LET-6.
    pub(super) fn is_overdue(&mut self, scene: &Scene<'_>, told: &Told) -> bool {
        let Told {
            from, to, accepted, ..
        } = *told;
        let upset = keys_lost_between(scene, from, to).max(scene.declined_until(from, Healing));
        let earlier = self.misses.get(&(from, to)).copied();
        let count = match earlier.filter(|it| upset < Some(it.last)) {
            // Its sender has not been online since.
            Some(earlier) if accepted < earlier.last => return false,
            Some(earlier) if self.had_turn(from, earlier.last) => earlier.count + 1,
            Some(_) | None => 1,
        };
        let last = scene.now();
        self.misses.insert((from, to), Misses { count, last });
        count > UNREADABLE_TURNS && scene.keeps(from, Healing) && scene.keeps(to, Healing)
    }

    /// Whether a node has had a turn in the life of a letter that was written then.
    fn had_turn(&self, node: u32, written: Time) -> bool {
        let mut turns = self.turns.get(&node).into_iter().flatten();
        let period = written.plus(TURN)..written.plus(LETTER_LIFE);
        turns.any(|ended| period.contains(ended))
    }

    /// Notes the end of each node's first minute online.
    pub(super) fn note_turns(&mut self, scene: &Scene<'_>) {
        for node in 0..scene.sim.node_count() {
            let ended = scene.online_since(node).plus(TURN);
            if ended <= scene.now() {
                self.turns.entry(node).or_default().insert(ended);
            }
        }
    }
}
