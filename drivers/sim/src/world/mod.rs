//! The simulated world: real nodes, their links and the event loop.
//!
//! A run depends only on its scenario, seed and schedule. An *event* is one input handled by a node.
//! The world's own work, such as link timers and checks, is not counted.
//!
//! This loop of bare cores is for radios and runs beyond 10,000 nodes. New models,
//! tables and threads go to the loop of whole engines, [`crate::sim`].

mod adverse;
pub(crate) mod bench;
mod build;
mod classes;
mod deeds;
mod disk;
mod drive;
mod ears;
mod events;
mod flight;
mod handshake;
mod item;
mod join;
mod links;
mod look;
mod member;
mod nat;
mod probe;
mod radio;
#[cfg(test)]
pub(crate) mod recorder;
mod redial;
mod rest;
#[cfg(test)]
pub(crate) mod sabotage;
pub(crate) mod script;
mod served;
mod silence;
pub(crate) mod size;
mod traversal;
mod wiretap;

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::check::{Checks, Violation};
use crate::engine::hash::RunHash;
use crate::engine::payload::Payloads;
use crate::engine::{EitherQueue, Key, Queue};
use crate::net::path::Path;
use crate::scenario::model::Profile;
use crate::scenario::{Scenario, Schedule};
use crate::suite::{Chosen, SimSuite};
use crate::time::Time;
use crate::trace::{Fact, Trace};

pub use build::Setup;
pub(crate) use deeds::class;
pub(crate) use ears::Said;
pub use events::Restores;
pub(crate) use item::{Item, What};
pub(crate) use member::EndState;
pub(crate) use member::Member;
pub(crate) use radio::PACKET;
pub(crate) use traversal::NO_LINK;
pub(crate) use traversal::Traversal;

/// How many events ahead a node is fetched.
const AHEAD: usize = 8;

/// The source of an event, as in its key. At equal times external events come first, then the nodes in order, then
/// the checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum By {
    /// The schedule.
    Outside,
    /// A node.
    Node(u32),
    /// The checks.
    Checks,
}

impl By {
    const fn source(self) -> u32 {
        match self {
            Self::Outside => 0,
            Self::Node(node) => node + 1,
            Self::Checks => u32::MAX,
        }
    }
}

/// The world of every run here. Each further pair of suite and queue would compile it again.
pub(crate) type ChosenWorld = World<Chosen, EitherQueue<Item>>;

/// A run under way.
#[derive(Clone)]
pub(crate) struct World<C: SimSuite, Q> {
    pub(crate) seed: u64,
    pub(crate) now: Time,
    pub(crate) queue: Q,
    pub(crate) payloads: Payloads,
    pub(crate) members: Vec<Member<C>>,
    /// The members' identities, to find them by.
    pub(crate) phone_book: Arc<member::PhoneBook>,
    pub(crate) air: Path,
    pub(crate) costs: links::Costs,
    /// Somebody is behind a NAT.
    natted: bool,
    /// How nodes traverse NATs, if they do.
    traversal: Option<Traversal>,
    sockets: traversal::Sockets,
    /// Who meets whom now, the smaller number first, where links are for those alone.
    meeting: Option<BTreeSet<(u32, u32)>>,
    /// The pairs that have exchanged a message, the smaller number first, where links rest.
    acquainted: BTreeSet<(u32, u32)>,
    /// The radios, if any node has one.
    waves: Option<Box<radio::Waves<C>>>,
    pub(crate) profiles: Arc<[Profile]>,
    pub(crate) scenario: Arc<Scenario>,
    pub(crate) schedule: Arc<Schedule>,
    pub(crate) checks: Checks,
    /// Every envelope is looked at.
    pub(crate) checked: bool,
    pub(crate) hash: RunHash,
    pub(crate) trace: Option<Trace>,
    /// Records one node, where that is asked for.
    #[cfg(test)]
    pub(crate) recorder: Option<recorder::Recorder>,
    /// Lookups under way, the oldest first.
    probes: Vec<probe::Probe>,
    /// All broadcasts.
    said: Vec<Said>,
    /// Inputs handled by nodes.
    pub(crate) events: u64,
    /// The safety phase is over.
    pub(crate) calm: bool,
    /// Holds any output of any node.
    buf: Vec<u8>,
    /// Inputs that an output asks for, fed once the outputs are drained.
    follow: Vec<drive::Follow>,
    outside: u32,
    changes: events::Changes,
    served: served::Served,
    pub(crate) script: script::Script,
    /// With the table `[hybrid]`.
    wiretap: Option<Box<wiretap::Wiretap>>,
    #[cfg(test)]
    sabotage: Option<sabotage::Sabotage>,
}

/// Why a run stopped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Stop {
    /// The run reached the requested moment.
    Reached,
    /// An invariant did not hold.
    Violated(Box<Violation>),
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// The moment of the last event.
    #[must_use]
    pub(crate) const fn now(&self) -> Time {
        self.now
    }

    /// Inputs handled by nodes so far.
    #[must_use]
    pub(crate) const fn events(&self) -> u64 {
        self.events
    }

    /// The fingerprint of everything that has happened.
    #[must_use]
    pub(crate) const fn hash(&self) -> &RunHash {
        &self.hash
    }

    /// The nodes.
    #[must_use]
    pub(crate) fn members(&self) -> &[Member<C>] {
        &self.members
    }

    /// What the checks know.
    #[must_use]
    pub(crate) const fn checks(&self) -> &Checks {
        &self.checks
    }

    /// The trace, where one is kept.
    #[must_use]
    pub(crate) const fn trace(&self) -> Option<&Trace> {
        self.trace.as_ref()
    }

    /// Consumes the world and returns its trace.
    #[must_use]
    pub(crate) fn into_trace(self) -> Option<Trace> {
        self.trace
    }

    /// A node's position for a map. `None` if the latency model has only distances.
    #[must_use]
    pub(crate) fn point(&self, node: u32) -> Option<(i64, i64)> {
        let site = self.waves.as_ref().and_then(|waves| waves.site(node));
        site.or_else(|| self.air.point(node))
    }

    /// Uses another seed for the later draws of links, applications and starting nodes. Positions, clocks, identities
    /// and the schedule do not change.
    pub(crate) fn reseed(&mut self, seed: u64) {
        self.seed = seed;
        self.air.reseed(seed);
    }

    /// The next `count` pending events at most, in order.
    #[must_use]
    pub(crate) fn upcoming(&self, count: usize) -> Vec<(Key, Item)> {
        let mut queue = self.queue.clone();
        std::iter::from_fn(|| queue.pop()).take(count).collect()
    }

    /// Plays one event that is due before `end`; `false` when there is none.
    pub(crate) fn step_before(&mut self, end: Time) -> bool {
        let Some((key, item)) = self.queue.pop_before(end) else {
            return false;
        };
        self.happen(key, item);
        true
    }

    /// What is due next.
    pub(crate) fn peek(&mut self) -> Option<(Key, Item)> {
        let (key, item) = self.queue.pop()?;
        self.queue.push(key, item);
        Some((key, item))
    }

    /// Lets time pass in which nothing is due.
    pub(crate) fn rest_until(&mut self, until: Time) {
        self.now = self.now.max(until);
    }

    /// Plays all events up to and including `until`, or up to the first violation.
    pub(crate) fn run(&mut self, until: Time) -> Stop {
        match self.run_changes(until) {
            Stop::Reached => self.run_events(until),
            violated @ Stop::Violated(_) => violated,
        }
    }

    fn run_events(&mut self, until: Time) -> Stop {
        // `pop_before` leaves out the moment itself.
        let end = Time(until.0.saturating_add(1));
        while let Some((key, item)) = self.queue.pop_before(end) {
            self.prefetch();
            self.happen(key, item);
            if let Some(violation) = self.checks.broken() {
                return Stop::Violated(Box::new(violation.clone()));
            }
        }
        self.now = self.now.max(until);
        Stop::Reached
    }

    /// Plays one event; `false` when there is none.
    pub(crate) fn step(&mut self) -> bool {
        let Some((key, item)) = self.queue.pop() else {
            return false;
        };
        self.happen(key, item);
        true
    }

    /// Touches the node of an event that comes soon, so that it is in the cache by then.
    fn prefetch(&self) {
        let soon = self.queue.glance(AHEAD).map(|item| item.target);
        if let Some(member) = soon.and_then(|node| self.members.get(node as usize)) {
            let deadline = member.core.as_ref().map(|core| core.next_deadline());
            std::hint::black_box(deadline);
        }
    }

    /// One event.
    fn happen(&mut self, key: Key, item: Item) {
        self.now = key.time;
        let node = item.target;
        // Only events between nodes need their source.
        let from = key.source.wrapping_sub(1);
        let bytes = bytes_of(&self.payloads, &item.what);
        self.hash.event(node, key, item.what.number(), bytes);
        match item.what {
            What::Wake => self.wake(node),
            What::Datagram(flight) => self.arrive(from, node, flight),
            What::Deed(index) => self.deed(index),
            What::Hello { link } => self.hello(from, node, link),
            What::Welcome { link, theirs } => self.welcome(from, node, link, theirs),
            What::Finish { link, theirs } => self.finish(from, node, link, theirs),
            What::Again { link, tries } => self.shake_again(node, link, tries),
            What::Closed { link } => self.closed(node, link),
            What::Listen { link } => self.listen(node, link),
            What::Redial { peer } => self.redial(node, peer),
            What::Join => self.join(node),
            What::Visit => self.visit(node),
            What::Writable { link } => self.writable(node, link),
            What::Take { slot } => self.take(node, slot),
            What::Stored { slot } => self.stored(node, slot),
            What::Resume => self.resume(node),
            What::Later { link, payload } => self.later(node, link, payload),
            What::Sleep => self.sleep(node),
            What::Radio => self.radio(node),
            What::Spam => self.spam(node),
            What::Check => self.check(),
        }
    }

    /// Adds a trace entry, if tracing is on.
    fn note(&mut self, node: u32, fact: Fact) {
        if let Some(trace) = &mut self.trace {
            trace.put(self.now, node, fact);
        }
    }

    /// The profile of a node.
    fn profile(&self, node: u32) -> Option<&Profile> {
        let place = self.members.get(node as usize)?.profile;
        self.profiles.get(usize::from(place))
    }

    /// Schedules an event.
    fn due(&mut self, by: By, time: Time, target: u32, what: What) {
        let counted = match by {
            By::Node(node) => self.members.get_mut(node as usize).map(|m| &mut m.sequence),
            By::Outside | By::Checks => None,
        };
        let sequence = counted.unwrap_or(&mut self.outside);
        *sequence = sequence.wrapping_add(1);
        let key = Key {
            time,
            source: by.source(),
            sequence: *sequence,
        };
        self.queue.push(key, Item { target, what });
    }
}

/// The bytes that are part of an event.
fn bytes_of<'a>(payloads: &'a Payloads, what: &What) -> &'a [u8] {
    match what {
        What::Datagram(flight) => payloads.get(flight.payload),
        What::Later { payload, .. } => payloads.get(*payload),
        What::Wake
        | What::Deed(_)
        | What::Hello { .. }
        | What::Welcome { .. }
        | What::Finish { .. }
        | What::Again { .. }
        | What::Closed { .. }
        | What::Listen { .. }
        | What::Redial { .. }
        | What::Join
        | What::Visit
        | What::Writable { .. }
        | What::Take { .. }
        | What::Stored { .. }
        | What::Resume
        | What::Sleep
        | What::Radio
        | What::Spam
        | What::Check => &[],
    }
}

#[cfg(test)]
mod tests;
