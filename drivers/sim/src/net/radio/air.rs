//! The shared radio channel: range and collisions.

use std::collections::{BTreeMap, BTreeSet};

use crate::draw::{Chance, Purpose, draw, happens};
use crate::net::nth;
use crate::scenario::model::Radio;
use crate::time::{Span, Time};

use super::{Budget, LONGEST, PREAMBLE, airtime, symbol};

/// The maximum number of packets remembered per cell. While a cell has this many, nobody else in it transmits.
pub const CELL: usize = 1_024;

/// The parameters shared by all cells.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ground {
    /// The side of a cell's square, in metres, at most 10^6; nodes are spread uniformly over it.
    pub side_m: u32,
    /// How far a packet is heard, in metres.
    pub range_m: u32,
    /// The chance that listening before sending does not notice a packet in range.
    pub miss: Chance,
}

impl Default for Ground {
    /// A town: everybody hears almost everybody. The chance of a miss is a guess.
    fn default() -> Self {
        Self {
            side_m: 2_000,
            range_m: 2_000,
            miss: Chance(1 << 27),
        }
    }
}

impl Ground {
    /// A square that grows with the number of radios: 5 km for 30, of which each hears about 10.
    pub(crate) fn for_radios(radios: usize) -> Self {
        Self {
            side_m: (radios as u64 * 25_000_000 / 30).isqrt() as u32,
            ..Self::default()
        }
    }
}

/// A packet on the air.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AirSlot {
    /// The cell.
    pub cell: u32,
    /// The sender.
    pub node: u32,
    /// The start time.
    pub from: Time,
    /// The end time, at which reception is decided.
    pub until: Time,
    /// The time from which the packet must not be disturbed: the last five symbols of the preamble are enough to
    /// lock onto it (Bor et al., MSWiM 2016, section 4).
    pub locks: Time,
    /// The packet's spreading factor. Packets with another one are not heard and do not interfere.
    pub sf: u8,
    /// The packet's bandwidth in Hz.
    pub bandwidth: u32,
}

/// A packet cannot be transmitted now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Deferred {
    /// When to try again, or [`Time::NEVER`] if the packet is too long ever to be sent.
    pub until: Time,
    /// Whether the node has used up its duty cycle, or this packet alone would exceed it.
    pub spent: bool,
}

/// All cells of a run.
#[derive(Clone, Debug)]
pub struct Air {
    ground: Ground,
    seed: u64,
    cells: BTreeMap<u32, Vec<AirSlot>>,
    budgets: BTreeMap<u32, Budget>,
    /// Who hears whom, in both directions, where that does not follow from positions.
    pairs: Option<BTreeSet<(u32, u32)>>,
    /// Where each node stands, in metres. Those beyond its end stand at random.
    pub(crate) sites: Vec<[i64; 2]>,
    /// In symbols.
    pub(crate) preamble: u32,
}

impl Air {
    /// Creates the radio channel for the run with this seed.
    #[must_use]
    pub const fn new(ground: Ground, seed: u64) -> Self {
        Self {
            ground,
            seed,
            cells: BTreeMap::new(),
            budgets: BTreeMap::new(),
            pairs: None,
            sites: Vec::new(),
            preamble: PREAMBLE,
        }
    }

    /// An air in which only these pairs hear and disturb each other, each at a random distance within range.
    pub(crate) fn of_pairs(pairs: &[(u32, u32)], seed: u64) -> Self {
        let both = pairs.iter().flat_map(|&(a, b)| [(a, b), (b, a)]);
        Self {
            pairs: Some(both.collect()),
            ..Self::new(Ground::default(), seed)
        }
    }

    /// Adds or removes such a pair.
    pub(crate) fn pair(&mut self, a: u32, b: u32, near: bool) {
        match &mut self.pairs {
            Some(pairs) if near => pairs.extend([(a, b), (b, a)]),
            Some(pairs) => pairs.retain(|it| *it != (a, b) && *it != (b, a)),
            None => {}
        }
    }

    /// The others in range of a node, among this many.
    pub(crate) fn near(&self, cell: u32, node: u32, nodes: u32) -> Vec<u32> {
        let near = |other: &u32| *other != node && self.hears(cell, node, *other);
        match &self.pairs {
            Some(all) => all.range((node, 0)..(node + 1, 0)).map(|it| it.1).collect(),
            None => (0..nodes).filter(near).collect(),
        }
    }

    /// The signal-to-noise ratio in dB, in free space. At the edge of the range it is the least that LoRa can read.
    pub(crate) fn snr(&self, radio: &Radio, cell: u32, a: u32, b: u32) -> i8 {
        let edge = f64::from(self.ground.range_m).powi(2);
        let margin = 10.0 * libm::log10(edge / self.square(cell, a, b).max(1) as f64);
        (10.0 - 2.5 * f64::from(radio.sf) + margin) as i8
    }

    /// Whether a node that listens notices a packet. It cannot in the packet's first three symbols.
    pub(crate) fn is_busy(&self, radio: &Radio, cell: u32, node: u32, now: Time) -> bool {
        let mut noticed = self.noticed(radio, cell, node, now.0, now);
        noticed.any(|slot| slot.locks <= now)
    }

    /// Starts a transmission, if the channel seems free and the duty cycle allows it.
    ///
    /// Calls must be in time order. `sequence` is the node's own counter, which its draws depend on.
    pub fn transmit(
        &mut self,
        radio: &Radio,
        cell: u32,
        node: u32,
        sequence: u64,
        now: Time,
        bytes: u32,
    ) -> Result<AirSlot, Deferred> {
        if bytes > LONGEST {
            return Err(Deferred {
                until: Time::NEVER,
                spent: false,
            });
        }
        let noticed = self.noticed(radio, cell, node, sequence, now);
        if let Some(busy) = noticed.map(|slot| slot.until).max() {
            return Err(Deferred {
                until: busy.plus(self.backoff(radio, node, sequence)),
                spent: false,
            });
        }
        let air = airtime(radio, bytes);
        let budget = self.budgets.entry(node).or_default();
        budget
            .take(radio.duty, now, air)
            .map_err(|until| Deferred { until, spent: true })?;
        Ok(self.begin(radio, cell, node, now, bytes))
    }

    /// Starts a transmission, whatever the channel and the duty cycle.
    pub(crate) fn begin(
        &mut self,
        radio: &Radio,
        cell: u32,
        node: u32,
        now: Time,
        bytes: u32,
    ) -> AirSlot {
        let symbols = |count: u32| symbol(radio).0 * u64::from(count);
        let locks = Span(symbols(self.preamble - 5));
        let air = Span(airtime(radio, bytes).0 + symbols(self.preamble) - symbols(PREAMBLE));
        let slot = AirSlot {
            cell,
            node,
            from: now,
            until: now.plus(air),
            locks: now.plus(locks),
            sf: radio.sf,
            bandwidth: radio.bandwidth,
        };
        let slots = self.cells.entry(cell).or_default();
        forget(slots, now);
        slots.push(slot);
        slot
    }

    /// Whether `receiver` got the packet. Call this at the end of the packet, in time order.
    ///
    /// Reception fails if the receiver is out of range or was transmitting. It also fails if another packet overlapped
    /// from `locks` on and is not at least 6 dB weaker, which means twice as far away in free space. That packet's
    /// sender may itself be out of range.
    #[must_use]
    pub fn received(&self, slot: &AirSlot, receiver: u32) -> bool {
        if receiver == slot.node || !self.hears(slot.cell, receiver, slot.node) {
            return false;
        }
        let near = self.square(slot.cell, receiver, slot.node);
        let others = self.cells.get(&slot.cell).map_or(&[][..], |slots| slots);
        others
            .iter()
            .filter(|other| other.node != slot.node)
            .all(|other| {
                let overlaps = other.from < slot.until && other.until > slot.from;
                if other.node == receiver {
                    return !overlaps;
                }
                let disturbs = overlaps
                    && other.until > slot.locks
                    && (other.sf, other.bandwidth) == (slot.sf, slot.bandwidth);
                !disturbs || self.square(slot.cell, receiver, other.node) >= 4 * near
            })
    }

    /// Whether another packet destroyed this one for `receiver`, which was listening in range.
    #[must_use]
    pub fn collided(&self, slot: &AirSlot, receiver: u32) -> bool {
        let slots = self.cells.get(&slot.cell).map_or(&[][..], |slots| slots);
        let talked = slots.iter().any(|other| {
            other.node == receiver && other.from < slot.until && other.until > slot.from
        });
        let listened = receiver != slot.node && !talked;
        listened && self.hears(slot.cell, receiver, slot.node) && !self.received(slot, receiver)
    }

    /// Whether two nodes of a cell are in range of each other.
    #[must_use]
    pub fn hears(&self, cell: u32, a: u32, b: u32) -> bool {
        self.square(cell, a, b) <= u64::from(self.ground.range_m).pow(2)
    }

    /// The airtime that a node has used in the last hour.
    pub fn sent(&mut self, node: u32, now: Time) -> Span {
        self.budgets
            .get_mut(&node)
            .map_or(Span::ZERO, |budget| budget.sent(now))
    }

    /// The packets on the air that a node notices: what it sends itself, always;
    /// what others in range send, unless it misses it.
    fn noticed(
        &self,
        radio: &Radio,
        cell: u32,
        node: u32,
        sequence: u64,
        now: Time,
    ) -> impl Iterator<Item = &AirSlot> {
        let slots = self.cells.get(&cell).map_or(&[][..], |slots| slots);
        let full = slots.iter().filter(|slot| slot.until > now).count() >= CELL;
        let missed = move |slot: &AirSlot| {
            let drawn = draw(self.seed, node, slot.node, sequence, Purpose::Collide);
            happens(drawn, self.ground.miss)
        };
        let noticed = move |slot: &&AirSlot| {
            let same = (slot.sf, slot.bandwidth) == (radio.sf, radio.bandwidth);
            slot.until > now
                && (full
                    || slot.node == node
                    || same && self.hears(cell, node, slot.node) && !missed(slot))
        };
        slots.iter().filter(noticed)
    }

    /// One to sixteen times the shortest packet's time, drawn evenly.
    fn backoff(&self, radio: &Radio, node: u32, sequence: u64) -> Span {
        let drawn = draw(self.seed, node, node, sequence, Purpose::Backoff);
        let unit = u128::from(airtime(radio, 0).0);
        Span((unit + ((u128::from(drawn) * unit * 15) >> 64)) as u64)
    }

    /// The square of two nodes' distance in metres.
    fn square(&self, cell: u32, a: u32, b: u32) -> u64 {
        if let Some(pairs) = &self.pairs {
            let drawn = draw(self.seed, a.min(b), a.max(b), nth::MAST, Purpose::Place);
            let near = drawn % u64::from(self.ground.range_m).pow(2);
            return if pairs.contains(&(a, b)) {
                near
            } else {
                u64::MAX
            };
        }
        let at = |node: u32| {
            if let Some(site) = self.sites.get(node as usize) {
                return *site;
            }
            let drawn = draw(self.seed, node, cell, nth::MAST, Purpose::Place);
            let side = u64::from(self.ground.side_m.min(1_000_000));
            [drawn >> 32, drawn << 32 >> 32].map(|half| ((half * side) >> 32) as i64)
        };
        let (one, other) = (at(a), at(b));
        let [dx, dy] = [0, 1].map(|axis| one[axis].abs_diff(other[axis]));
        dx.saturating_pow(2).saturating_add(dy.saturating_pow(2))
    }
}

/// Forgets packets that overlap no unfinished packet.
fn forget(slots: &mut Vec<AirSlot>, now: Time) {
    let oldest = slots
        .iter()
        .filter(|slot| slot.until >= now)
        .map(|slot| slot.from)
        .min();
    let needed = oldest.unwrap_or(now);
    slots.retain(|slot| slot.until > needed || slot.until >= now);
}

#[cfg(test)]
#[path = "air_test.rs"]
mod tests;
