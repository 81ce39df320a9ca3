//! Decides whether each packet arrives, when, and in what condition.

pub mod stream;

use crate::draw::{Chance, Purpose, draw};
use crate::net::cuts::Cuts;
use crate::net::disorder::{Damage, damage, held, twice};
use crate::net::jitter::{self, jittered};
use crate::net::latency::{Distances, NoTable, Table};
use crate::net::loss::Losses;
use crate::net::queue::{Queue, Rate};
use crate::net::{Counts, Why};
use crate::scenario::deed::Deed;
use crate::scenario::model::{Bandwidth, Jitter, Loss, Topology};
use crate::time::{Span, Time};

/// What becomes of one packet.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Flight {
    /// The copies that arrive, in order of time, at the far end's access link.
    pub arrivals: [Option<Arrival>; 2],
    /// Why a packet did not arrive.
    pub lost: Option<Why>,
}

/// A packet at the far end's access link; [`Path::land`] says when it has crossed that link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Arrival {
    /// The arrival time.
    pub at: Time,
    /// What happened to the packet's bytes.
    pub damage: Damage,
}

/// All paths of a run.
#[derive(Clone, Debug)]
pub struct Path {
    seed: u64,
    distances: Distances,
    jitter: Jitter,
    reorder: Chance,
    reorder_by: Span,
    duplicate: Chance,
    corrupt: Chance,
    usual_mtu: u32,
    mtu: u32,
    nodes: u32,
    usual: Losses,
    weather: Option<Losses>,
    cuts: Cuts,
    lines: Lines,
    counts: Counts,
    /// Packets held back so that others overtake them.
    held: u64,
    /// Packets that met a bad spell in earlier loss models.
    met: u64,
}

/// The access links of all nodes; none are kept when all are unlimited.
#[derive(Clone, Debug, Default)]
struct Lines {
    kinds: Vec<Bandwidth>,
    /// By node: which kind, up, down.
    lines: Vec<(u16, Queue, Queue)>,
}

impl Lines {
    fn new(nodes: u32, of: &mut dyn FnMut(u32) -> Bandwidth) -> Self {
        let mut lines = Self::default();
        for node in 0..nodes {
            let own = of(node);
            let known = lines.kinds.iter().position(|kind| *kind == own);
            let kind = known.unwrap_or_else(|| {
                lines.kinds.push(own);
                lines.kinds.len() - 1
            });
            lines
                .lines
                .push((kind as u16, Queue::default(), Queue::default()));
        }
        if lines
            .kinds
            .iter()
            .all(|kind| kind.up == 0 && kind.down == 0)
        {
            return Self::default();
        }
        lines
    }

    fn up(&mut self, node: u32) -> Option<(Rate, &mut Queue)> {
        let (kind, up, _) = self.lines.get_mut(node as usize)?;
        let kind = self.kinds[*kind as usize];
        Some((
            Rate {
                bits_per_second: kind.up,
                queue: kind.queue,
            },
            up,
        ))
    }

    fn down(&mut self, node: u32) -> Option<(Rate, &mut Queue)> {
        let (kind, _, down) = self.lines.get_mut(node as usize)?;
        let kind = self.kinds[*kind as usize];
        Some((
            Rate {
                bits_per_second: kind.down,
                queue: kind.queue,
            },
            down,
        ))
    }
}

impl Path {
    /// Creates the paths of a topology for the run with this seed. `bandwidth` gives a node's access link if it differs
    /// from the topology's. There can be at most 65,536 different ones.
    pub fn new(
        topology: &Topology,
        seed: u64,
        table: &Table,
        bandwidth: &mut dyn FnMut(u32) -> Option<Bandwidth>,
    ) -> Result<Self, NoTable> {
        let nodes = topology.nodes;
        let mut own = |node| bandwidth(node).unwrap_or(topology.bandwidth);
        Ok(Self {
            seed,
            distances: Distances::new(&topology.latency, topology.asymmetry, seed, table)?,
            jitter: topology.jitter,
            reorder: topology.reorder,
            reorder_by: topology.reorder_by,
            duplicate: topology.duplicate,
            corrupt: topology.corrupt,
            usual_mtu: topology.mtu,
            mtu: topology.mtu,
            nodes,
            usual: Losses::new(topology.loss, nodes, seed),
            weather: None,
            cuts: Cuts::default(),
            lines: Lines::new(nodes, &mut own),
            counts: Counts::default(),
            held: 0,
            met: 0,
        })
    }

    /// Uses another seed for the draws of later packets. The paths' delays do not change.
    pub fn reseed(&mut self, seed: u64) {
        self.seed = seed;
        self.usual.reseed(seed);
        if let Some(weather) = &mut self.weather {
            weather.reseed(seed);
        }
    }

    /// Sends a packet. Its length includes all headers. All its draws depend on `sequence`, the
    /// source's counter.
    ///
    /// Cuts and loss apply at the time of sending. A packet already in flight when a cut begins still arrives.
    pub fn fly(&mut self, src: u32, dst: u32, sequence: u64, now: Time, bytes: u32) -> Flight {
        match self.leave(src, dst, sequence, now, bytes) {
            Ok(sent) => self.cross(src, dst, sequence, sent, bytes),
            Err(why) => {
                self.counts.add(why);
                Flight {
                    arrivals: [None, None],
                    lost: Some(why),
                }
            }
        }
    }

    /// A node's position for a map. `None` if the latency model has only distances.
    #[must_use]
    pub fn point(&self, node: u32) -> Option<(i64, i64)> {
        self.distances.point(node)
    }

    fn leave(
        &mut self,
        src: u32,
        dst: u32,
        sequence: u64,
        now: Time,
        bytes: u32,
    ) -> Result<Time, Why> {
        if bytes > self.mtu {
            return Err(Why::Mtu);
        }
        let sent = match self.lines.up(src) {
            Some((rate, queue)) => queue.depart(rate, now, bytes).map_err(|_| Why::Queue)?,
            None => now,
        };
        if !self.cuts.passes(src, dst) {
            return Err(Why::Cut);
        }
        let losses = self.weather.as_mut().unwrap_or(&mut self.usual);
        if losses.lost(src, dst, sequence, now) {
            return Err(Why::Loss);
        }
        Ok(sent)
    }

    /// Why a radio packet that nothing disturbed is lost all the same, if it is. Its checksum finds damage.
    pub(crate) fn fades(&mut self, src: u32, dst: u32, began: Time, bytes: u32) -> Option<Why> {
        let losses = self.weather.as_mut().unwrap_or(&mut self.usual);
        let drawn = draw(self.seed, src, dst, began.0, Purpose::Corrupt);
        if bytes > self.mtu {
            Some(Why::Mtu)
        } else if !self.cuts.passes(src, dst) {
            Some(Why::Cut)
        } else if losses.lost(src, dst, began.0, began) {
            Some(Why::Loss)
        } else {
            (damage(self.corrupt, bytes, drawn) != Damage::None).then_some(Why::Damaged)
        }
    }

    fn cross(&mut self, src: u32, dst: u32, sequence: u64, sent: Time, bytes: u32) -> Flight {
        let seed = self.seed;
        let drawn = |purpose| draw(seed, src, dst, sequence, purpose);
        let base = self.distances.one_way(src, dst);
        let delay = match self.jitter {
            Jitter::None => base,
            Jitter::Uniform(_) | Jitter::Lognormal { .. } => {
                jittered(self.jitter, base, drawn(Purpose::Jitter))
            }
        };
        let mut at = sent.plus(delay);
        if self.reorder != Chance::NEVER
            && let Some(by) = held(self.reorder, self.reorder_by, drawn(Purpose::Reorder))
        {
            at = at.plus(by);
            self.held += 1;
        }
        let mut what = Damage::None;
        if self.corrupt != Chance::NEVER {
            what = damage(self.corrupt, bytes, drawn(Purpose::Corrupt));
        }
        let first = Arrival { at, damage: what };
        let mut second = None;
        if self.duplicate != Chance::NEVER {
            let after = twice(self.duplicate, drawn(Purpose::Duplicate));
            second = after.map(|after| Arrival {
                at: at.plus(after),
                damage: what,
            });
        }
        Flight {
            arrivals: [Some(first), second],
            lost: None,
        }
    }

    /// Queues a packet on the receiver's access link. Returns when it is through, or `Why::Queue`.
    /// Calls must be in time order.
    pub fn land(&mut self, dst: u32, now: Time, bytes: u32) -> Result<Time, Why> {
        let Some((rate, queue)) = self.lines.down(dst) else {
            return Ok(now);
        };
        queue.depart(rate, now, bytes).map_err(|_| {
            self.counts.add(Why::Queue);
            Why::Queue
        })
    }

    /// Whether [`Self::land`] may delay or drop this node's packets.
    pub(crate) fn limits_downlink(&mut self, node: u32) -> bool {
        let line = self.lines.down(node);
        line.is_some_and(|(rate, _)| rate.bits_per_second > 0)
    }

    /// The earliest time at which a node's uplink has room for this many bytes.
    pub fn room_at(&mut self, src: u32, now: Time, bytes: u32) -> Time {
        self.lines
            .up(src)
            .map_or(now, |(rate, queue)| queue.room_at(rate, now, bytes))
    }

    /// Applies an external event, if it affects paths.
    pub fn befall(&mut self, deed: &Deed) {
        match deed {
            Deed::Cut { cut, side, one_way } => self.cuts.cut(*cut, side, *one_way),
            Deed::Mend { cut } => self.cuts.mend(*cut),
            Deed::Break { a, b, one_way } => self.cuts.sever(*a, *b, *one_way),
            Deed::Repair { a, b } => self.cuts.repair(*a, *b),
            Deed::Weather(loss) => self.weather(*loss),
            Deed::Mtu(mtu) => self.mtu = *mtu,
            Deed::Calm => {
                self.cuts.clear();
                self.weather(None);
                self.mtu = self.usual_mtu;
            }
            Deed::Send { .. }
            | Deed::Crash { .. }
            | Deed::Start { .. }
            | Deed::Meet { .. }
            | Deed::Part { .. }
            | Deed::ClockStep { .. }
            | Deed::Suspend { .. }
            | Deed::Disk { .. }
            | Deed::Turn { .. } => {}
        }
    }

    fn weather(&mut self, loss: Option<Loss>) {
        self.met += self.weather.as_ref().map_or(0, Losses::met);
        self.weather = loss.map(|loss| Losses::new(loss, self.nodes, self.seed));
    }

    /// Whether packets pass from one node to another now, loss aside.
    #[must_use]
    pub fn passes(&self, from: u32, to: u32) -> bool {
        self.cuts.passes(from, to)
    }

    /// The path's delay from one node to another, before jitter.
    #[must_use]
    pub fn one_way(&self, from: u32, to: u32) -> Span {
        self.distances.one_way(from, to)
    }

    /// The minimum delay of any packet. Within this time, nodes cannot affect each other.
    #[must_use]
    pub const fn least(&self) -> Span {
        jitter::least(self.jitter, self.distances.least())
    }

    /// The largest packet, in bytes.
    #[must_use]
    pub const fn mtu(&self) -> u32 {
        self.mtu
    }

    /// The number of packets that were held back for others to overtake, and the number that were sent during a bad
    /// spell.
    #[must_use]
    pub fn disorder(&self) -> (u64, u64) {
        let now = self.weather.as_ref().map_or(0, Losses::met);
        (self.held, self.met + self.usual.met() + now)
    }

    /// Counts a packet that was lost outside the paths, for example because its receiver was asleep or a NAT blocked
    /// it.
    pub const fn count(&mut self, why: Why) {
        self.counts.add(why);
    }

    /// How many packets were lost, by reason.
    #[must_use]
    pub const fn counts(&self) -> Counts {
        self.counts
    }
}

#[cfg(test)]
#[path = "path_test.rs"]
mod tests;
