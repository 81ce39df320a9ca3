//! Faults that overlap both hold: the end of one does not end the other.

use std::collections::BTreeMap;

use super::Deed;
use super::model::Loss;
use crate::draw::Chance;

/// Tells apart the entries of a file, and whatever else begins faults.
pub(crate) type Origin = u32;

/// What a fault strikes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Target {
    Life(u32),
    Disk(u32),
    Behaviour(u32),
    Path(u32, u32),
    Weather,
}

/// The faults that hold, by their target.
#[derive(Default)]
pub(crate) struct Overlaps {
    /// Each with the deed that has begun it. The latest comes last.
    holding: BTreeMap<Target, Vec<(Origin, Deed)>>,
    /// The starts that would have emptied a disk, had the node not been held down.
    postponed: BTreeMap<Target, Deed>,
}

/// A deed's target, and whether it begins a fault or ends one.
#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "the others end nothing but themselves"
)]
fn target_of(deed: &Deed) -> Option<(Target, bool)> {
    Some(match *deed {
        Deed::Crash { node } => (Target::Life(node), true),
        Deed::Start { node, .. } => (Target::Life(node), false),
        Deed::Disk { node, fails } => (Target::Disk(node), fails),
        Deed::Turn { node, into } => (Target::Behaviour(node), into.is_some()),
        Deed::Break { a, b, .. } => (Target::Path(a.min(b), a.max(b)), true),
        Deed::Repair { a, b } => (Target::Path(a.min(b), a.max(b)), false),
        Deed::Weather(loss) => (Target::Weather, loss.is_some()),
        _ => return None,
    })
}

impl Overlaps {
    /// What has to happen for this deed, given the faults of other origins.
    pub(crate) fn resolve(&mut self, origin: Origin, deed: Deed) -> Option<Deed> {
        let Some((target, begins)) = target_of(&deed) else {
            return Some(deed);
        };
        let holding = self.holding.entry(target).or_default();
        holding.retain(|(other, _)| *other != origin);
        if begins {
            holding.push((origin, deed.clone()));
        }
        let Some((_, latest)) = holding.last() else {
            return self.postponed.remove(&target).or(Some(deed));
        };
        if target == Target::Weather {
            let losses = holding.iter().filter_map(|(_, deed)| loss_of(deed));
            return Some(Deed::Weather(losses.reduce(both)));
        }
        if begins || matches!(target, Target::Behaviour(_)) {
            return Some(latest.clone());
        }
        if matches!(deed, Deed::Start { forget: true, .. }) {
            self.postponed.insert(target, deed);
        }
        None
    }
}

const fn loss_of(deed: &Deed) -> Option<Loss> {
    if let Deed::Weather(loss) = deed {
        *loss
    } else {
        None
    }
}

/// A packet has to survive both. Validation refuses two bursts at once.
fn both(one: Loss, other: Loss) -> Loss {
    let either =
        |a: Chance, b: Chance| Chance::from_unit(1.0 - (1.0 - a.as_unit()) * (1.0 - b.as_unit()));
    match (one, other) {
        (Loss::Bernoulli(a), Loss::Bernoulli(b)) => Loss::Bernoulli(either(a, b)),
        (
            Loss::Burst {
                good,
                bad,
                good_for,
                bad_for,
            },
            Loss::Bernoulli(steady),
        ) => Loss::Burst {
            good: either(good, steady),
            bad: either(bad, steady),
            good_for,
            bad_for,
        },
        (Loss::Bernoulli(_), Loss::Burst { .. }) => both(other, one),
        (Loss::Burst { .. }, Loss::Burst { .. }) => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::Behaviour;

    /// The second fault lies within the first. Returns what happens at each of the four moments.
    fn nested(outer: [Deed; 2], inner: [Deed; 2]) -> [Option<Deed>; 4] {
        let ([begin, end], [inner_begin, inner_end]) = (outer, inner);
        let mut overlaps = Overlaps::default();
        [(0, begin), (1, inner_begin), (1, inner_end), (0, end)]
            .map(|(origin, deed)| overlaps.resolve(origin, deed))
    }

    #[test]
    fn a_node_stays_down_until_the_last_fault_ends_and_then_forgets_if_any_said_so() {
        let down = |forget| [Deed::Crash { node: 1 }, Deed::Start { node: 1, forget }];
        let [.., early, last] = nested(down(false), down(true));
        assert_eq!((early, last), (None, Some(down(true)[1].clone())));
    }

    #[test]
    fn losses_add_up_and_the_longer_one_goes_on() {
        let loss = |share| Deed::Weather(Some(Loss::Bernoulli(Chance::from_unit(share))));
        let weather = || [loss(0.5), Deed::Weather(None)];
        let expected = [loss(0.5), loss(0.75), loss(0.5), Deed::Weather(None)];
        assert_eq!(nested(weather(), weather()), expected.map(Some));
    }

    #[test]
    fn an_adversary_returns_to_its_earlier_behaviour() {
        let turn = |kind| [Some(kind), None].map(|into| Deed::Turn { node: 1, into });
        let [first, _, third, _] = nested(turn(Behaviour::Lie), turn(Behaviour::BlackHole));
        assert_eq!(third, first);
    }
}
