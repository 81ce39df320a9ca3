//! The overlay: where `peers`, `neighbours`, `ring` and `audits` meet. Spec: overlay.
//!
//! These four are switched on together, and share one schedule and one random stream. This folder has no tables of
//! its own. It runs their tasks, and answers the frames that involve more than the ring and what lies below it.

mod concern;
mod encode;
mod exchange;
mod links;
mod publish;
mod requests;

pub(crate) use concern::Host;
#[cfg(not(target_family = "wasm"))]
pub(crate) use exchange::learn;
pub(crate) use links::on_hello;

use crate::config::{NetworkSettings, Settings};
use crate::entropy::Drbg;
use crate::open::maker::Maker;
use crate::open::tasks::{PeriodicTask, Schedule};
use crate::open::{audits, neighbours, peers, ring};
use crate::report::TableUsage;
use crate::time::{Instant, Span};

/// The open network as one node sees it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct NetworkStatus {
    /// The number of neighbours, which are peers whose link both ends have agreed to keep.
    pub neighbours: u32,
    /// The number of nodes whose peer records this node knows.
    pub peers: u32,
    /// Whether strangers can dial this node.
    pub serves: bool,
    /// An estimate of how many nodes can be dialled, or 0 until there is an estimate.
    pub size: u64,
    /// The standard error of `size`, in percent.
    pub size_error: u8,
    /// The number of lookups under way.
    pub look_ups: u32,
    /// The number of envelopes that this node holds for offline nodes. Spec: custody.
    pub kept: u32,
    /// The total size in bytes of the envelopes that this node holds for offline nodes.
    pub kept_bytes: u64,
    /// This node's position on the ring, if it is a member. Spec: ring.
    pub position: Option<u64>,
    /// The number of this node's homes, which are the neighbours through which strangers reach it.
    pub homes: u32,
    /// The number of subnets that this node has joined. Each is the home of other nodes, and carries this node's
    /// conversations with them.
    pub subnets: u32,
    /// Whether this node has no home because the members near it are full. It waits at one of them, which still
    /// carries its messages, but no broadcasts. Spec RNG-35.
    pub no_room: bool,
    /// Whether a stranger has dialled it in this run, at its present addresses. Spec OVL-43.
    #[doc(hidden)]
    pub was_reached_here: bool,
}

#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(crate) struct Store {
    peers: peers::Store,
    neighbours: neighbours::Store,
    ring: ring::Store,
    upkeep: ring::Upkeep,
    audits: audits::Store,
    tasks: Schedule,
    rng: Drbg,
    rules: NetworkSettings,
}

pub(crate) struct Overlay<'a> {
    pub(crate) ring: ring::Ring<'a>,
    pub(crate) upkeep: &'a mut ring::Upkeep,
    audits: &'a mut audits::Store,
}

impl Store {
    /// Empty tables, unless the settings switch the open network off.
    pub(crate) fn join(settings: &Settings, mut make: Maker, now: Instant) -> Option<Self> {
        let (rules, mut tasks) = (settings.open?, Schedule::default());
        // Until there is a link, only tidying is scheduled.
        tasks.schedule(PeriodicTask::Tidy, now.plus(Span::from_secs(10)));
        Some(Self {
            peers: peers::Store::new(rules.peers, &mut make, now),
            neighbours: neighbours::Store::new(&mut make),
            ring: ring::Store::new(&mut make),
            upkeep: ring::Upkeep::new(make.rng.next_u64()),
            audits: audits::Store::default(),
            tasks,
            rng: make.rng,
            rules,
        })
    }

    pub(crate) fn usage(&self) -> [TableUsage; 1] {
        [self.peers.usage()]
    }

    #[inline]
    pub(crate) fn view(&mut self) -> Overlay<'_> {
        let (peers, neighbours) = (self.peers.view(&self.rules), self.neighbours.view());
        let (tasks, rng) = (&mut self.tasks, &mut self.rng);
        Overlay {
            ring: self.ring.view(peers, neighbours, tasks, rng, &self.rules),
            upkeep: &mut self.upkeep,
            audits: &mut self.audits,
        }
    }

    pub(crate) fn give_back(&mut self) {
        self.peers.give_back();
        self.neighbours.give_back();
        self.ring.give_back();
    }
}

impl Overlay<'_> {
    /// All but what custody adds. Spec OVL-20.
    pub(crate) fn status(&self, now: Instant) -> NetworkStatus {
        let ring = &self.ring;
        NetworkStatus {
            neighbours: ring.neighbours.len(),
            peers: ring.peers.len(),
            serves: ring.peers.serves(now),
            was_reached_here: ring.peers.state.was_reached_here,
            size: ring.state.place.size,
            size_error: if ring.is_small() { 100 } else { 58 },
            look_ups: self.upkeep.finds.unanswered(),
            position: ring.position(),
            homes: ring.sight().homes().len() as u32,
            subnets: self.upkeep.subnets.joined(ring),
            no_room: self.upkeep.waiting.finds_no_room(ring),
            ..NetworkStatus::default()
        }
    }
}
