//! What a sleeper keeps while it loses its RAM. Spec SLP-15.

use super::Stay;
use crate::crypto::{Suite, Tom1};
use crate::identity::{Keys, PublicKey};
use crate::radio::air::Air;
use crate::radio::divide::div;
use crate::radio::packet::{Short, join};
use crate::radio::queue::NEVER;
use crate::radio::router::Router;
use crate::radio::spent::{PERIOD_MS, Spent, UNIT_MS};
use crate::time::{Instant, Span, UnixTime};

/// The length of a [memo](crate::radio::Mesh::memo).
pub const MEMO_LEN: usize = 72;
const BODY: usize = MEMO_LEN - 4;

/// Takes the next field of a memo.
fn field<const LEN: usize>(rest: &mut &[u8]) -> Option<[u8; LEN]> {
    rest.split_off(..LEN)?.try_into().ok()
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize> Stay<N, BYTES, GUESTS> {
    pub(in crate::radio) fn memo(
        &self,
        router: &Router<N, BYTES, GUESTS>,
        now: Instant,
    ) -> [u8; MEMO_LEN] {
        let mut spent = router.hop.air.spent;
        spent.advance(now.as_millis());
        let wall_ms = router.wall.map_or(0, |(unix, at)| {
            unix.as_secs()
                .saturating_mul(1_000)
                .saturating_add(now.since(at).as_millis())
        });
        let left = |until: Instant| (until.since(now).as_millis() as u32).to_le_bytes();
        let mut memo = [0; MEMO_LEN];
        join(
            &mut memo,
            &[
                spent.units.map(u16::to_le_bytes).as_flattened(),
                &left(Instant::from_millis(spent.period_ends)),
                &wall_ms.to_le_bytes(),
                &left(self.rejoin_at),
                &left(self.rested_at),
                &[self.unproven, self.unanswered_rejoins],
                &self.way_home(router).unwrap_or(Short::ALL).0,
                self.home
                    .as_ref()
                    .map_or(&[0; 32], |home| home.address.as_bytes()),
            ],
        );
        let checksum = checksum(&router.own, &memo);
        memo[BODY..].copy_from_slice(&checksum);
        memo
    }

    pub(in crate::radio) fn resume(
        &mut self,
        router: &mut Router<N, BYTES, GUESTS>,
        keys: &impl Keys,
        memo: &[u8; MEMO_LEN],
        slept: Span,
    ) -> bool {
        let is_whole = memo.ends_with(&checksum(&router.own, memo));
        if is_whole {
            let _may_lack_a_gateway = self.read_memo(router, keys, memo, slept.as_millis());
        }
        is_whole
    }

    fn read_memo(
        &mut self,
        router: &mut Router<N, BYTES, GUESTS>,
        keys: &impl Keys,
        mut rest: &[u8],
        slept_ms: u64,
    ) -> Option<()> {
        let rest = &mut rest;
        let millis = |rest: &mut &[u8]| field(rest).map(u32::from_le_bytes).map(u64::from);
        let mut spent = Spent::default();
        for units in &mut spent.units {
            *units = u16::from_le_bytes(field(rest)?);
        }
        spent.period_ends = millis(rest)?;
        resume_airtime(&mut router.hop.air, spent, slept_ms);
        let wall_ms = u64::from_le_bytes(field(rest)?);
        if wall_ms > 0 {
            // Random rounding, so that the lost fractions of many short sleeps do not add up.
            let wall_ms = wall_ms
                .saturating_add(slept_ms)
                .saturating_add(router.hop.air.rng.below(1_000));
            router.wall = Some((UnixTime::from_secs(div(wall_ms, 1_000)), router.now()));
            self.tell_time = true;
        }
        let rejoin_at = router.after(millis(rest)?.saturating_sub(slept_ms));
        self.rested_at = router.after(millis(rest)?.saturating_sub(slept_ms));
        [self.unproven, self.unanswered_rejoins] = field(rest)?;
        let via = Short(field(rest)?);
        let gateway = PublicKey::from_bytes(field(rest)?)
            .ok()
            .filter(|_| wall_ms > 0)?;
        match &self.home {
            Some(home) if home.address != gateway => return None,
            Some(_) => {}
            None => self.move_to(router, keys, &gateway, false),
        }
        self.rejoin_at = rejoin_at;
        self.call_at = NEVER;
        if via != Short::ALL {
            router.ways.learn(gateway.handle(), via);
        }
        Some(())
    }
}

fn checksum(own: &PublicKey, memo: &[u8; MEMO_LEN]) -> [u8; 4] {
    let [a, b, c, d, ..] = Tom1::sha256(&[b"tom-memo", own.as_bytes(), &memo[..BODY]]);
    [a, b, c, d]
}

/// The times of `spent` count from the memo.
fn resume_airtime(air: &mut Air, mut spent: Spent, slept_ms: u64) {
    spent.advance(slept_ms);
    let left = spent.period_ends - slept_ms;
    spent.period_ends = air.after(left).as_millis();
    for (age, units) in (0..).zip(spent.units) {
        let ago = Span::from_millis(u64::saturating_sub(age * PERIOD_MS, left));
        air.budget
            .carry_over(ago, Span::from_millis(u64::from(units) * UNIT_MS));
    }
    air.spent = spent;
}
