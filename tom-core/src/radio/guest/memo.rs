//! What a sleeper keeps while it loses its RAM. Spec SLP-15.

use crate::crypto::{Suite, Tom1};
use crate::identity::{Keys, PublicKey};
use crate::radio::Mesh;
use crate::radio::packet::{Short, join};
use crate::radio::queue::NEVER;
use crate::time::{Instant, Span, UnixTime};

/// The length of a [memo](Mesh::memo).
pub const MEMO_LEN: usize = 72;
const BODY: usize = MEMO_LEN - 4;

const PERIOD_MS: u64 = 20 * 60_000;
const UNIT_MS: u64 = 32;

/// Airtime by periods of 20 minutes. A single sum would never grow old in a device that wakes every few minutes.
#[derive(Clone, Copy, Default)]
pub(in crate::radio) struct Spent {
    /// The current period first.
    units: [u16; 4],
    period_ends: u64,
}

impl Spent {
    fn advance(&mut self, now_ms: u64) {
        let Some(overdue) = now_ms.checked_sub(self.period_ends) else {
            return;
        };
        let periods = overdue / PERIOD_MS + 1;
        for _ in 0..periods.min(4) {
            let [a, b, c, _] = self.units;
            self.units = [0, a, b, c];
        }
        self.period_ends = self
            .period_ends
            .saturating_add(periods.saturating_mul(PERIOD_MS));
    }

    pub(in crate::radio) fn book(&mut self, end: Instant, air: Span) {
        self.advance(end.as_millis());
        self.units[0] = self.units[0].saturating_add(air.as_millis().div_ceil(UNIT_MS) as u16);
    }
}

/// Takes the next field of a memo.
fn field<const LEN: usize>(rest: &mut &[u8]) -> Option<[u8; LEN]> {
    rest.split_off(..LEN)?.try_into().ok()
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite> Mesh<N, BYTES, GUESTS, C> {
    /// What a sleeper should keep, for example in retained RAM, before it loses the rest: its gateway, the time and
    /// its airtime. It holds no secret.
    #[must_use]
    pub fn memo(&self, now: Instant) -> [u8; MEMO_LEN] {
        let stay = &self.stay;
        let mut spent = stay.spent;
        spent.advance(now.as_millis());
        let wall_ms = self.wall.map_or(0, |(unix, at)| {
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
                &left(stay.rejoin_at),
                &left(stay.rested_at),
                &[stay.unproven, stay.unanswered_rejoins],
                &self.way_home().unwrap_or(Short::ALL).0,
                stay.home
                    .as_ref()
                    .map_or(&[0; 32], |home| home.address.as_bytes()),
            ],
        );
        let checksum = self.checksum(&memo);
        memo[BODY..].copy_from_slice(&checksum);
        memo
    }

    fn checksum(&self, memo: &[u8; MEMO_LEN]) -> [u8; 4] {
        let [a, b, c, d, ..] = Tom1::sha256(&[b"tom-memo", self.own.as_bytes(), &memo[..BODY]]);
        [a, b, c, d]
    }

    /// Gives a new mesh the memo of `slept` ago. `keys` are the node's. Returns false, and changes nothing, if the
    /// bytes are no memo of this node, as after a change of batteries.
    pub fn resume(&mut self, keys: &impl Keys, memo: &[u8; MEMO_LEN], slept: Span) -> bool {
        let is_whole = memo.ends_with(&self.checksum(memo));
        if is_whole {
            let _may_lack_a_gateway = self.read_memo(keys, memo, slept.as_millis());
        }
        is_whole
    }

    fn read_memo(&mut self, keys: &impl Keys, mut rest: &[u8], slept_ms: u64) -> Option<()> {
        let rest = &mut rest;
        let millis = |rest: &mut &[u8]| field(rest).map(u32::from_le_bytes).map(u64::from);
        let mut spent = Spent::default();
        for units in &mut spent.units {
            *units = u16::from_le_bytes(field(rest)?);
        }
        spent.period_ends = millis(rest)?;
        self.resume_airtime(spent, slept_ms);
        let wall_ms = u64::from_le_bytes(field(rest)?);
        if wall_ms > 0 {
            // Random rounding, so that the lost fractions of many short sleeps do not add up.
            let wall_ms = wall_ms
                .saturating_add(slept_ms)
                .saturating_add(self.rng.below(1_000));
            self.wall = Some((UnixTime::from_secs(wall_ms / 1_000), self.now));
            self.stay.tell_time = true;
        }
        let rejoin_at = self.after(millis(rest)?.saturating_sub(slept_ms));
        self.stay.rested_at = self.after(millis(rest)?.saturating_sub(slept_ms));
        [self.stay.unproven, self.stay.unanswered_rejoins] = field(rest)?;
        let via = Short(field(rest)?);
        let gateway = PublicKey::from_bytes(field(rest)?)
            .ok()
            .filter(|_| wall_ms > 0)?;
        match &self.stay.home {
            Some(home) if home.address != gateway => return None,
            Some(_) => {}
            None => self.move_to(keys, &gateway, false),
        }
        self.stay.rejoin_at = rejoin_at;
        self.joining.call_at = NEVER;
        if via != Short::ALL {
            self.learn(gateway.handle(), via);
        }
        Some(())
    }

    /// The times of `spent` count from the memo.
    fn resume_airtime(&mut self, mut spent: Spent, slept_ms: u64) {
        spent.advance(slept_ms);
        let left = spent.period_ends - slept_ms;
        spent.period_ends = self.after(left).as_millis();
        for (age, units) in (0..).zip(spent.units) {
            let ago = Span::from_millis(u64::saturating_sub(age * PERIOD_MS, left));
            self.carry_over(ago, Span::from_millis(u64::from(units) * UNIT_MS));
        }
        self.stay.spent = spent;
    }
}
