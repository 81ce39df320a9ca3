//! Generates the messages of `[[traffic]]`.

use std::collections::BTreeSet;

use super::deed::{Deed, External};
use super::dist::span_of_seconds;
use super::error::ScenarioError;
use super::expand::Draft;
use super::graph::regular;
use super::model::{Pattern, Traffic};
use crate::draw::Stream;
use crate::time::Time;

/// A payload begins with a tag of this many bytes.
const LEAST: f64 = 16.0;
/// The longest payload that is drawn: what a node with the largest tables takes.
pub(super) const MAX_SIZE: f64 = 60_000.0;

/// One entry of traffic.
struct Writer<'a> {
    entry: &'a Traffic,
    number: u16,
    from: Time,
    until: Time,
    eagerness: &'a Eagerness,
}

/// How much more some nodes write than others. Messages are drawn at the highest rate, and then thinned out.
struct Eagerness {
    /// Each node's factor.
    factors: Vec<f64>,
    highest: f64,
}

impl Eagerness {
    fn of(draft: &Draft<'_>) -> Self {
        let factor = |class: &String| {
            let entry = draft.sessions.iter().find(|it| it.classes.contains(class));
            entry.map_or(1.0, |entry| entry.writes)
        };
        let factors = Vec::from_iter(draft.kinds.iter().map(|kind| factor(&kind.class)));
        let highest = factors.iter().copied().fold(1.0, f64::max);
        Self { factors, highest }
    }

    /// Draws nothing if all nodes are alike, so that such a scenario keeps its messages.
    fn writes(&self, node: u32, stream: &mut Stream) -> bool {
        let factor = self.factors[node as usize];
        factor >= self.highest || stream.unit() * self.highest < factor
    }
}

/// The pairs of `friends` traffic. They are the same in every entry, so added traffic goes to the same nodes.
pub(crate) fn friendships(seed: u64, nodes: u32, each: u32) -> Vec<(u32, u32)> {
    regular(
        nodes,
        each,
        &mut Stream::new(seed, &format!("friends {each}")),
    )
}

pub(super) fn draw(draft: &mut Draft<'_>) -> Result<(), ScenarioError> {
    let eagerness = Eagerness::of(draft);
    for (number, entry) in (0_u16..).zip(&draft.scenario.traffic) {
        let writer = Writer {
            entry,
            number,
            from: Time(entry.from.0),
            until: entry.until.map_or(draft.end, |s| Time(s.0)).min(draft.end),
            eagerness: &eagerness,
        };
        let mut stream = draft.stream("traffic", usize::from(number));
        writer.draw(draft, &mut stream)?;
    }
    Ok(())
}

/// Names messages by the order of time, from 1 on.
pub(super) fn number(externals: &mut [External]) {
    let mut last = 0;
    for external in externals {
        if let Deed::Send { number, .. } = &mut external.deed {
            last += 1;
            *number = last;
        }
    }
}

impl Writer<'_> {
    fn send(&self, draft: &mut Draft<'_>, at: Time, from: u32, to: u32, stream: &mut Stream) {
        // Always draw, so that changing the window shifts no later draw.
        let len = self.entry.size.sample(stream).clamp(LEAST, MAX_SIZE) as u32;
        if at < self.from || at >= self.until {
            return;
        }
        let deed = Deed::Send {
            number: 0,
            from,
            to,
            len,
            lifetime: self.entry.lifetime,
            priority: self.entry.priority,
            traffic: self.number,
        };
        draft.add(at, deed);
    }

    fn draw(&self, draft: &mut Draft<'_>, stream: &mut Stream) -> Result<(), ScenarioError> {
        let nodes = draft.scenario.topology.nodes;
        let spell = (self.from, self.until);
        let rate_of_all =
            |per_hour: &f64| per_hour * self.eagerness.highest * f64::from(nodes) / 3_600.0;
        match &self.entry.pattern {
            Pattern::Uniform { per_hour } => {
                for at in draft.poisson(rate_of_all(per_hour), spell, stream) {
                    let (a, b) = two(nodes, stream);
                    if self.eagerness.writes(a, stream) {
                        self.send(draft, at, a, b, stream);
                    }
                }
            }
            Pattern::Conversations { pairs, per_hour } => {
                for (a, b) in different_pairs(nodes, *pairs, stream) {
                    let moments = draft.poisson(per_hour / 3_600.0, spell, stream);
                    for (nth, at) in moments.into_iter().enumerate() {
                        let (a, b) = if nth % 2 == 0 { (a, b) } else { (b, a) };
                        self.send(draft, at, a, b, stream);
                    }
                }
            }
            Pattern::Friends { each, per_hour } => {
                let friends = friendships(draft.seed, nodes, *each);
                for at in draft.poisson(rate_of_all(per_hour), spell, stream) {
                    let end = stream.below(friends.len() as u64 * 2);
                    let Some(&(a, b)) = friends.get((end / 2) as usize) else {
                        break;
                    };
                    let (a, b) = if end.is_multiple_of(2) {
                        (a, b)
                    } else {
                        (b, a)
                    };
                    if self.eagerness.writes(a, stream) {
                        self.send(draft, at, a, b, stream);
                    }
                }
            }
            Pattern::Broadcast { source, per_hour } => {
                for at in draft.poisson(per_hour / 3_600.0, spell, stream) {
                    for to in (0..nodes).filter(|to| to != source) {
                        self.send(draft, at, *source, to, stream);
                    }
                }
            }
            Pattern::List(messages) => {
                for (at, a, b) in messages {
                    self.send(draft, Time(at.0), *a, *b, stream);
                }
            }
            Pattern::Trace { file, speedup } => {
                for write in draft.files.writes(file)?.iter() {
                    let (a, mut b) = (write.from % nodes, write.to % nodes);
                    if a == b {
                        b = (b + 1) % nodes;
                    }
                    let at = self.from.plus(span_of_seconds(write.at_s / speedup));
                    self.send(draft, at, a, b, stream);
                }
            }
        }
        Ok(())
    }
}

/// Two different nodes.
fn two(nodes: u32, stream: &mut Stream) -> (u32, u32) {
    let a = stream.below(u64::from(nodes)) as u32;
    let b = stream.below(u64::from(nodes.saturating_sub(1))) as u32;
    (a, if b >= a { b + 1 } else { b })
}

/// This many different pairs, the first to write first.
fn different_pairs(nodes: u32, pairs: u32, stream: &mut Stream) -> Vec<(u32, u32)> {
    let all = u64::from(nodes) * u64::from(nodes.saturating_sub(1)) / 2;
    let want = u64::from(pairs).min(all);
    let mut seen = BTreeSet::new();
    if want * 2 > all {
        // Most pairs are wanted, so draw from a list of all.
        let listed: Vec<_> = (0..nodes)
            .flat_map(|a| (a + 1..nodes).map(move |b| (a, b)))
            .collect();
        return super::graph::choose(&listed, want as usize, stream);
    }
    let mut drawn = Vec::new();
    while (drawn.len() as u64) < want {
        let (a, b) = two(nodes, stream);
        if seen.insert((a.min(b), a.max(b))) {
            drawn.push((a, b));
        }
    }
    drawn
}
