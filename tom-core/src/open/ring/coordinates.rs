//! Network coordinates, which estimate the round trip to a member before it is dialled. Spec RNG-14.
//!
//! This is Vivaldi with heights (Dabek et al., 2004): each measured round trip is a spring.

use super::Ring;
use super::members::Member;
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

impl Ring<'_> {
    /// What a link to a member costs, in ms: its round trip, and more if it is not a server.
    pub(super) fn cost(&self, member: &Member) -> u64 {
        let estimate = || {
            let (_, length) = between(scaled(self.state.coordinates), scaled(member.coordinates));
            (length / SCALE).unsigned_abs()
        };
        member.rtt.map_or_else(estimate, Span::as_millis) + relay_cost(member.service == SERVER)
    }

    /// Notes that the neighbours are present, and moves this node to where their round trips put it.
    pub(super) fn fit_coordinates(&mut self, cx: &Context<'_>) {
        for neighbour in self.neighbours.values() {
            let key = neighbour.position.map(u64::to_be_bytes);
            if let Some(member) = key.and_then(|key| self.members.by_key_mut(&key)) {
                let rtt = cx.out.link(neighbour.at).and_then(|link| link.rtt);
                member.rtt = member.rtt.into_iter().chain(rtt).min();
                member.heard = cx.now;
            }
        }
        let recent = self
            .members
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
        let old = self.state.coordinates;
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
        let new = [x, y, height.max(1)];
        let state = &mut *self.state;
        state.coordinates = new;
        if state.position.is_some()
            && new
                .iter()
                .zip(state.told)
                .any(|(new, old)| new.abs_diff(old) > NOTABLE)
        {
            state.told = new;
            self.neighbours.owe_lists();
        }
    }
}
