//! Records a node's inputs and hashes its outputs. A core outside the simulator must give the same
//! outputs.
#![expect(deprecated, reason = "released with `Config` and `Owned`")]

use std::hash::Hasher;

use siphasher::sip::SipHasher13;
use tom_core::api;
use tom_core::config::{NetworkSettings, Settings, TraversalSettings};
use tom_core::output::Output;
use tom_core::storage::Storage;
use tom_core::tape::{Owned, OwnedInput};
use tom_core::time::Instant;
use tom_core::{Config, Node};

use crate::suite::SimSuite;

/// What was done to a core.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Done {
    /// The core was given an input.
    Input(Instant, Owned),
    /// The core was polled for an output.
    Poll,
}

/// The tape of a node from one start to its stop.
#[derive(Clone, Debug)]
pub struct Recorder {
    /// The node.
    pub node: u32,
    /// The settings, seed and time with which the core was built.
    pub born: Option<(Config, [u8; 32], Instant)>,
    /// What was done to the core, in order.
    pub done: Vec<Done>,
    traversal: Option<TraversalSettings>,
    open: Option<NetworkSettings>,
    /// The inputs that [`Done`] cannot hold, each with the index in `done` that it precedes.
    newer: Vec<(usize, Instant, OwnedInput)>,
    outputs: Outputs,
}

/// A hash over outputs.
#[derive(Clone, Debug, Default)]
struct Outputs {
    hasher: SipHasher13,
    count: u64,
}

impl Outputs {
    fn put(&mut self, output: Option<&api::Output<'_>>) {
        if let Some(output) = output {
            self.count += 1;
            // The hash covers the `Debug` text of the released type, if that has the output.
            let text = match Output::try_from(output.clone()) {
                Ok(released) => format!("{released:?}"),
                Err(_) => format!("{output:?}"),
            };
            self.hasher.write(text.as_bytes());
        }
        self.hasher.write_u8(0xff);
    }

    fn total(&self) -> (u64, u64) {
        (self.count, self.hasher.finish())
    }
}

impl Recorder {
    /// Records this node.
    #[must_use]
    pub fn new(node: u32) -> Self {
        Self {
            node,
            born: None,
            done: Vec::new(),
            traversal: None,
            open: None,
            newer: Vec::new(),
            outputs: Outputs::default(),
        }
    }

    pub(super) fn restart(&mut self, settings: Settings, seed: [u8; 32], now: Instant) {
        *self = Self::new(self.node);
        self.born = Some((settings.into(), seed, now));
        (self.traversal, self.open) = (settings.traversal, settings.open);
    }

    pub(super) fn input(&mut self, node: u32, now: Instant, input: &api::Input<'_>) {
        if node == self.node
            && let Some(input) = OwnedInput::of(input)
        {
            match Owned::try_from(input.clone()) {
                Ok(owned) => self.done.push(Done::Input(now, owned)),
                Err(_) => self.newer.push((self.done.len(), now, input)),
            }
        }
    }

    pub(super) fn polled(&mut self, node: u32, output: Option<&api::Output<'_>>) {
        if node == self.node {
            self.done.push(Done::Poll);
            self.outputs.put(output);
        }
    }

    /// How many outputs there were, and their hash.
    #[must_use]
    pub fn outputs(&self) -> (u64, u64) {
        self.outputs.total()
    }

    /// Replays the tape on a plain core and returns the count and hash of its outputs.
    ///
    /// # Errors
    /// Nothing was recorded, or no core can be built from the recording.
    pub fn play<S: Storage, C: SimSuite>(
        &self,
        storage: S,
        keys: C::Keys,
    ) -> Result<(u64, u64), &'static str> {
        let (config, seed, at) = self.born.ok_or("nothing was recorded")?;
        let seed = tom_core::entropy::Seed::new(seed);
        let settings = Settings::from(config)
            .traversal(self.traversal)
            .open(self.open);
        let mut core: Node<S, C::Keys, C> = Node::build(storage, keys, settings, seed, at)
            .map_err(|_| "no core can be built of these capacities")?;
        let mut buf = vec![0; core.max_output()];
        let mut outputs = Outputs::default();
        let mut newer = self.newer.iter().peekable();
        for (index, done) in self.done.iter().enumerate() {
            while let Some((_, now, input)) = newer.next_if(|(before, ..)| *before == index) {
                input.feed(&mut core, *now);
            }
            match done {
                Done::Input(now, owned) => {
                    owned.feed(&mut core, *now);
                }
                Done::Poll => {
                    let output = core
                        .poll_output(&mut buf)
                        .map_err(|_| "the buffer is too short")?;
                    outputs.put(output.as_ref());
                }
            }
        }
        Ok(outputs.total())
    }
}
