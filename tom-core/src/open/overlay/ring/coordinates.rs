//! Network coordinates, which estimate the round trip to a member before it is dialled. Spec RNG-14.
//!
//! This is Vivaldi with heights (Dabek et al., 2004): each measured round trip is a spring.

use super::next_hop::relay_cost;
use super::{Member, SERVER, head};
use crate::context::Context;
use crate::open::overlay::Tables;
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
    coordinates.map(|it| i64::from(it) * SCALE)
}

impl Tables<'_> {
    /// What a link to a member costs, in ms: its round trip, and more if it is not a server.
    pub(super) fn cost(&self, member: &Member) -> u64 {
        let estimate = || {
            let (_, length) = between(
                scaled(self.state.ring.coordinates),
                scaled(member.coordinates),
            );
            (length / SCALE).unsigned_abs()
        };
        member.rtt.map_or_else(estimate, Span::as_millis) + relay_cost(member.service == SERVER)
    }

    /// Notes that the neighbours are present, and moves this node to where their round trips put it.
    pub(super) fn fit_coordinates(&mut self, cx: &Context<'_>) {
        for (_, neighbour) in self.neighbours.iter() {
            let idx = neighbour
                .position
                .and_then(|it| self.members.find(&it.to_be_bytes()));
            if let Some(member) = idx.and_then(|idx| self.members.get_mut(idx)) {
                let rtt = cx.out.link(neighbour.at).and_then(|link| link.rtt);
                member.rtt = member.rtt.into_iter().chain(rtt).min();
                member.heard = cx.now;
            }
        }
        let recent = self
            .members
            .iter()
            .filter(|(_, it)| cx.now.since(it.heard) < REMEMBERED);
        let springs: heapless::Vec<_, 32> = recent
            .filter_map(|(_, it)| {
                Some((
                    scaled(it.coordinates),
                    it.rtt?.as_millis().min(10_000) as i64 * SCALE,
                ))
            })
            .take(32)
            .collect();
        let old = self.state.ring.coordinates;
        // Nodes start at the origin, and the handle gives each its own way out.
        let [x, y, ..] = head(cx.me).to_le_bytes().map(|it| i64::from(it) - 128);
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
                for (value, part) in own.iter_mut().zip(vector) {
                    *value += pull * part / length.max(1) / springs.len() as i64;
                }
            }
        }
        let [x, y, height] =
            own.map(|it| (it + SCALE / 2).div_euclid(SCALE).clamp(-10_000, 10_000) as i16);
        let new = [x, y, height.max(1)];
        let ring = &mut self.state.ring;
        ring.coordinates = new;
        if ring.position.is_some()
            && new
                .iter()
                .zip(ring.told)
                .any(|(new, old)| new.abs_diff(old) > NOTABLE)
        {
            ring.told = new;
            self.owe_lists();
        }
    }
}
