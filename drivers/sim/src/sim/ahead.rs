//! Lets nodes work side by side. No packet is faster than the network's least delay, so within a window of that
//! length no node can affect another.
//!
//! Each node takes its entries of the window ahead of time. Their effects go back into the queue under the same keys,
//! so everything shared happens in the order of one thread, and the run is the same. A node stops early at an effect
//! that [holds it](Effect::holds_its_node), and the rest of its entries wait for their turn.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use rayon_core::{ThreadPool, ThreadPoolBuilder};
use slab::Slab;

use super::driver::{Driver, Input};
use super::effect::Effect;
use super::tap::lock;
use super::{Due, Error, Host, Sim, World};
use crate::engine::{Key, Queue};
use crate::suite::cpu_ns;
use crate::time::Time;

/// Waking a thread costs about as much as the work of so many nodes.
const NODES_PER_THREAD: usize = 4;
/// A node whose deadline does not move is left to the check for livelocks.
const MAX_STEPS: usize = 10_000;

pub(super) struct Threads {
    /// They work beside the thread that has the simulation.
    helpers: ThreadPool,
    window_end: Time,
    /// The effects that wait in the queue, each with its node.
    pub(super) steps: Slab<(u32, Vec<Effect>)>,
    spent: Spent,
}

/// Processor time, in nanoseconds.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Spent {
    /// On work that any number of threads could share.
    pub(crate) side_by_side: u64,
    /// The part of that on other threads than the caller's.
    pub(crate) by_helpers: u64,
}

/// One node's part of a window.
#[derive(Default)]
struct Turn {
    /// The earliest comes last.
    inputs: Vec<(Key, Input)>,
    /// The first entry that needs the whole simulation.
    limit: Option<Key>,
    steps: Vec<(Key, Vec<Effect>)>,
}

impl Turn {
    fn take(&mut self, host: &mut Host, world: &World, end: Time) {
        self.inputs.reverse();
        if host.stays_in_step || host.shares_state() {
            return;
        }
        let end = self.limit.unwrap_or(Key::new(end, 0, 0));
        while self.steps.len() < MAX_STEPS
            && let Some((key, input)) = self.inputs.pop_if(|(key, _)| *key < end)
        {
            let step = || Driver::run(host, world, key.time, |driver| driver.handle(key, input)).1;
            let mut effects = catch_unwind(AssertUnwindSafe(step))
                .unwrap_or_else(|panic| vec![Effect::Panic(panic.into())]);
            if effects.is_empty() {
                continue;
            }
            host.ran_until = key.time;
            effects.retain(|effect| !self.takes_over(effect, end));
            let is_held = effects.iter().any(Effect::holds_its_node);
            self.steps.push((key, effects));
            if is_held {
                return;
            }
        }
    }

    /// An entry that the node makes for itself may fall into the same window.
    fn takes_over(&mut self, effect: &Effect, end: Key) -> bool {
        let (key, input) = if let Effect::Schedule(key, Due::Wake(_)) = effect {
            (*key, Input::Wake)
        } else if let Effect::Schedule(key, Due::Disk(_)) = effect {
            (*key, Input::Disk)
        } else {
            return false;
        };
        if key >= end {
            return false;
        }
        self.inputs.push((key, input));
        self.inputs.sort_unstable_by_key(|(key, _)| Reverse(*key));
        true
    }
}

impl Sim {
    /// From now on, an application may answer an event only at the node that it came from, or at one that is
    /// [kept in step](Self::keep_in_step), and must not answer the news of a link at all.
    pub(crate) fn start_threads(&mut self, count: usize) -> Result<(), Error> {
        if count < 2 || self.network.path.least().0 == 0 {
            return Ok(());
        }
        let helpers = ThreadPoolBuilder::new()
            .num_threads(count - 1)
            .stack_size(8 << 20)
            .build();
        let helpers = helpers.map_err(|why| {
            Error::impossible(format!("{count} threads cannot be started: {why}"))
        })?;
        self.threads = Some(Threads {
            helpers,
            window_end: self.now,
            steps: Slab::new(),
            spent: Spent::default(),
        });
        Ok(())
    }

    /// Nodes may be a little ahead of a run that has ended in the middle of a window.
    pub(crate) fn end_threads(&mut self) -> Option<Spent> {
        Some(self.threads.take()?.spent)
    }

    pub(crate) fn keep_in_step(&mut self, node: u32) {
        self.host_mut(node).stays_in_step = true;
    }

    /// Otherwise the run would depend on its threads.
    pub(super) fn assert_in_step(&self, node: u32) {
        let is_ahead = self.threads.is_some() && self.host(node).ran_until > self.now;
        assert!(!is_ahead, "node {node} has run ahead of its application");
    }

    /// Like the queue's method of this name.
    pub(super) fn pop_before(&mut self, end: Time) -> Option<(Key, Due)> {
        while let Some(Threads { window_end, .. }) = self.threads
            && window_end < end
        {
            if let Some(entry) = self.queue.pop_before(window_end) {
                return Some(entry);
            }
            let (first, due) = self.queue.pop_before(end)?;
            self.queue.push(first, due);
            self.run_ahead(first.time.plus(self.network.path.least()).min(end));
        }
        self.queue.pop_before(end)
    }

    fn run_ahead(&mut self, end: Time) {
        let Some(mut threads) = self.threads.take() else {
            return;
        };
        threads.window_end = end;
        let mut turns = self.gather(end, &mut threads);
        threads.work(pair(&mut turns, &mut self.hosts), &self.world, end);
        for (node, turn) in turns {
            for (key, effects) in turn.steps {
                let step = threads.steps.insert((node, effects));
                self.queue.push(key, Due::Step(step));
            }
            for (key, input) in turn.inputs {
                let due = match input {
                    Input::Wake => Due::Wake(node),
                    Input::Disk => Due::Disk(node),
                    Input::Packet(packet) => Due::Receive(self.network.under_way.insert(packet)),
                };
                self.queue.push(key, due);
            }
        }
        self.threads = Some(threads);
    }

    /// Takes the nodes' inputs of a window out of the queue.
    fn gather(&mut self, end: Time, threads: &mut Threads) -> BTreeMap<u32, Turn> {
        let mut turns = BTreeMap::<u32, Turn>::new();
        let mut shared = Vec::new();
        while let Some((key, due)) = self.queue.pop_before(end) {
            if let Some((node, input)) = self.input_of(due) {
                turns.entry(node).or_default().inputs.push((key, input));
            } else if let Due::Arrive(packet) = due {
                if let Some((sender, effect)) = self.arrive(key, packet) {
                    shared.push((key, Due::Step(threads.steps.insert((sender, vec![effect])))));
                }
            } else {
                if let Due::Job { node, .. } = due {
                    turns.entry(node).or_default().limit.get_or_insert(key);
                }
                shared.push((key, due));
            }
        }
        for (key, due) in shared {
            self.queue.push(key, due);
        }
        // Their envelopes are named by looking into the engine after each of its steps.
        if self.world.names_envelopes {
            for (_, turn) in turns
                .iter_mut()
                .filter(|(node, _)| self.ledger.has_open(**node))
            {
                turn.limit = Some(Key::default());
            }
        }
        turns
    }
}

fn pair<'a>(
    turns: &'a mut BTreeMap<u32, Turn>,
    hosts: &'a mut [Host],
) -> Vec<(&'a mut Turn, &'a mut Host)> {
    let mut hosts = hosts.iter_mut();
    let mut passed = 0;
    let with_host = |(node, turn): (&u32, &'a mut Turn)| {
        let skipped = node - std::mem::replace(&mut passed, node + 1);
        Some((turn, hosts.nth(skipped as usize)?))
    };
    turns.iter_mut().filter_map(with_host).collect()
}

impl Threads {
    fn work(&mut self, turns: Vec<(&mut Turn, &mut Host)>, world: &World, end: Time) {
        let helpers = (turns.len() / NODES_PER_THREAD).min(self.helpers.current_num_threads());
        let turns = Mutex::new(turns.into_iter());
        let next = || lock(&turns).next();
        let take_turns = || {
            let began = cpu_ns();
            while let Some((turn, host)) = next() {
                turn.take(host, world, end);
            }
            cpu_ns() - began
        };
        let by_helpers = AtomicU64::new(0);
        let own = self.helpers.in_place_scope(|scope| {
            for _ in 0..helpers {
                scope.spawn(|_| _ = by_helpers.fetch_add(take_turns(), Ordering::Relaxed));
            }
            take_turns()
        });
        let by_helpers = by_helpers.into_inner();
        self.spent.by_helpers += by_helpers;
        self.spent.side_by_side += by_helpers + own;
    }
}
