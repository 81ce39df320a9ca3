//! Network coordinates, which estimate the round trip to a member before it is dialled. Spec RNG-14.
//!
//! This is Vivaldi with heights (Dabek et al., 2004): each measured round trip is a spring.

use super::members::{Member, Members};
use super::next_hop::relay_cost;
use crate::context::Context;
use crate::open::neighbours::head;
use crate::open::peers::SERVER;
use crate::time::Span;

/// The steps of one fit.
const STEPS: usize = 3;
/// Lengths are computed in this fraction of a millisecond.
const SCALE: i64 = 16;
/// A smaller change, in ms, is not worth telling the neighbours.
const NOTABLE: u16 = 24;
/// The most that one spring pulls, in ms. This limits a liar's effect.
const PULL: i64 = 200;
/// A former neighbour's coordinates are used for this long.
const REMEMBERED: Span = Span::from_secs(120);

/// The vector from `b` to `a`, and its length.
fn between([ax, ay, ah]: [i64; 3], [bx, by, bh]: [i64; 3]) -> ([i64; 3], i64) {
    let (x, y, height) = (ax - bx, ay - by, ah.max(0) + bh.max(0));
    ([x, y, height], (x * x + y * y).isqrt() + height)
}

fn scaled(coordinates: [i16; 3]) -> [i64; 3] {
    coordinates.map(|axis| i64::from(axis) * SCALE)
}

/// A point in a plane and a height above it, in ms.
#[derive(Clone, Debug, Default)]
pub(super) struct Coordinates {
    own: [i16; 3],
    /// Those that all neighbours were last told.
    told: [i16; 3],
}

impl Coordinates {
    pub(super) const fn own(&self) -> [i16; 3] {
        self.own
    }

    /// What a link to a member costs, in ms: its round trip, and more if it is not a server.
    pub(super) fn cost(&self, member: &Member) -> u64 {
        let estimate = || {
            let (_, length) = between(scaled(self.own), scaled(member.coordinates));
            (length / SCALE).unsigned_abs()
        };
        member.rtt.map_or_else(estimate, Span::as_millis) + relay_cost(member.service == SERVER)
    }

    /// Moves this node to where the measured round trips put it.
    pub(super) fn fit(&mut self, cx: &Context<'_>, members: &Members<'_>) {
        let recent = members
            .values()
            .filter(|member| cx.now.since(member.heard) < REMEMBERED);
        let springs: heapless::Vec<_, 32> = recent
            .filter_map(|member| {
                Some((
                    scaled(member.coordinates),
                    member.rtt?.as_millis().min(10_000) as i64 * SCALE,
                ))
            })
            .take(32)
            .collect();
        let old = self.own;
        // Nodes start at the origin, and the handle gives each its own way out.
        let [x, y, ..] = head(cx.me).to_le_bytes().map(|byte| i64::from(byte) - 128);
        let mut own = if old == [0; 3] {
            [x, y, SCALE]
        } else {
            scaled(old)
        };
        for _ in 0..STEPS {
            let from = own;
            for (other, rtt) in &springs {
                let (vector, length) = between(from, *other);
                let pull = (rtt - length).clamp(-PULL * SCALE, PULL * SCALE);
                let divisor = length.max(1) * springs.len() as i64;
                for (value, part) in own.iter_mut().zip(vector) {
                    let force = pull * part;
                    // Many processors divide small positive numbers several times faster.
                    *value += force.signum() * (force.abs() / divisor);
                }
            }
        }
        let [x, y, height] =
            own.map(|axis| (axis + SCALE / 2).div_euclid(SCALE).clamp(-10_000, 10_000) as i16);
        self.own = [x, y, height.max(1)];
    }

    /// Whether the neighbours should be told of the change since the last time that this was true.
    pub(super) fn take_news(&mut self) -> bool {
        let mut axes = self.own.iter().zip(self.told);
        let is_notable = axes.any(|(new, old)| new.abs_diff(old) > NOTABLE);
        if is_notable {
            self.told = self.own;
        }
        is_notable
    }
}
