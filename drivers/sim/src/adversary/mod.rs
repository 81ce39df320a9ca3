//! Misbehaving nodes. Each runs the normal core, with its inputs and outputs tampered with.
//!
//! An adversary is a legitimate neighbour: it proves its identity, keeps its links and has messages of
//! its own. It never reads keys. Its behaviour depends only on the seed and on the bytes it sees, and
//! its memory is bounded. Only a selective one is told more: which envelopes are probes.

mod corrupt;
mod delay;
mod forge;
mod frames;
mod hole;
mod lie;
mod replay;
mod seen;
mod spam;

use tom_core::identity::Handle;
use tom_core::wire::Reference;

use crate::draw::{Chance, Purpose, draw, happens};
use crate::scenario::Behaviour;
use crate::time::{Span, Time};

use seen::Seen;

/// An adversary's state.
#[derive(Clone, Debug)]
pub(crate) struct Adversary {
    /// What the adversary has done so far.
    pub did: Did,
    behaviour: Behaviour,
    draws: u64,
    seen: Seen,
    replay: replay::Memory,
    forged: forge::Memory,
    held: delay::Held,
    spam: spam::Pace,
}

/// Counts of an adversary's actions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Did {
    /// Envelopes accepted but not forwarded.
    pub swallowed: u64,
    /// Envelopes forwarded late.
    pub delayed: u64,
    /// Datagrams sent again.
    pub replayed: u64,
    /// Datagrams of rubbish.
    pub spammed: u64,
    /// Envelopes damaged.
    pub corrupted: u64,
    /// False frames and false trace entries.
    pub lies: u64,
}

/// An adversary's reaction to a datagram.
#[derive(Clone, Debug, Default)]
pub(crate) struct Doing {
    /// The bytes to pass to the adversary's own core, if any.
    pub inward: Vec<u8>,
    /// The datagrams to send, each with its time and link.
    pub outward: Vec<(Span, u32, Vec<u8>)>,
}

/// The context in which an adversary acts.
#[derive(Clone, Copy)]
pub(crate) struct Scene<'a> {
    /// The run's seed.
    pub(crate) seed: u64,
    /// Its number.
    pub(crate) node: u32,
    /// The moment.
    pub(crate) now: Time,
    /// Its own handle.
    pub(crate) me: Handle,
    /// Its links that are up.
    pub(crate) links: &'a [u32],
    /// The longest datagram its links carry in one packet.
    pub(crate) longest: usize,
    /// Whether the copy with this reference and attempt carries a message of an application, and so is no probe.
    pub(crate) is_message: &'a dyn Fn((Reference, u8)) -> bool,
}

/// An adversary's sequence of draws for one link.
struct Draws<'a> {
    seed: u64,
    node: u32,
    link: u32,
    next: &'a mut u64,
}

impl Draws<'_> {
    fn bits(&mut self) -> u64 {
        *self.next += 1;
        draw(
            self.seed,
            self.node,
            self.link,
            *self.next,
            Purpose::Adversary,
        )
    }

    /// A number below `bound`; 0 when that is 0.
    fn below(&mut self, bound: usize) -> usize {
        ((u128::from(self.bits()) * bound as u128) >> 64) as usize
    }

    fn happens(&mut self, chance: Chance) -> bool {
        happens(self.bits(), chance)
    }

    fn one_of<'s, T>(&mut self, all: &'s [T]) -> Option<&'s T> {
        all.get(self.below(all.len()))
    }

    fn fill(&mut self, out: &mut [u8]) {
        for chunk in out.chunks_mut(8) {
            let bits = self.bits().to_le_bytes();
            chunk.copy_from_slice(bits.get(..chunk.len()).unwrap_or_default());
        }
    }

    fn array<const N: usize>(&mut self) -> [u8; N] {
        let mut out = [0; N];
        self.fill(&mut out);
        out
    }
}

impl Adversary {
    /// Creates an adversary with this behaviour.
    #[must_use]
    pub(crate) fn new(behaviour: Behaviour, now: Time) -> Self {
        Self {
            behaviour,
            did: Did::default(),
            // A node that becomes an adversary twice gets different draws each time.
            draws: now.0,
            seen: Seen::default(),
            replay: replay::Memory::default(),
            forged: forge::Memory::default(),
            held: delay::Held::default(),
            spam: spam::Pace::default(),
        }
    }

    /// Handles an incoming datagram.
    pub(crate) fn incoming(&mut self, scene: Scene<'_>, link: u32, bytes: &[u8]) -> Doing {
        let mut doing = Doing::default();
        match self.behaviour {
            Behaviour::BlackHole | Behaviour::Selective => {
                self.swallow(scene, link, bytes, &mut doing)
            }
            Behaviour::Lie => self.lie_inward(scene, link, bytes, &mut doing),
            Behaviour::Forge => self.forge(scene, link, bytes, &mut doing),
            Behaviour::Replay(chance) => {
                doing.inward = bytes.to_vec();
                self.remember(scene, link, chance, bytes, &mut doing);
            }
            Behaviour::Spam(_) => {
                self.seen.look(link, bytes);
                doing.inward = bytes.to_vec();
            }
            Behaviour::Delay(_) | Behaviour::Corrupt(_) => doing.inward = bytes.to_vec(),
        }
        doing
    }

    /// Handles a datagram that its core sends.
    pub(crate) fn outgoing(&mut self, scene: Scene<'_>, link: u32, bytes: &[u8]) -> Doing {
        let mut doing = Doing::default();
        let now = Span::ZERO;
        match self.behaviour {
            Behaviour::BlackHole | Behaviour::Selective | Behaviour::Spam(_) | Behaviour::Forge => {
                doing.outward.push((now, link, bytes.to_vec()));
            }
            Behaviour::Delay(span) => self.hold(scene, link, span, bytes, &mut doing),
            Behaviour::Replay(chance) => {
                doing.outward.push((now, link, bytes.to_vec()));
                self.remember(scene, link, chance, bytes, &mut doing);
            }
            Behaviour::Corrupt(chance) => self.damage(scene, link, chance, bytes, &mut doing),
            Behaviour::Lie => self.lie_outward(scene, link, bytes, &mut doing),
        }
        doing
    }
}

/// The draws for one link, counted in `next`.
const fn draws<'a>(scene: Scene<'_>, link: u32, next: &'a mut u64) -> Draws<'a> {
    Draws {
        seed: scene.seed,
        node: scene.node,
        link,
        next,
    }
}

#[cfg(test)]
mod tests;
