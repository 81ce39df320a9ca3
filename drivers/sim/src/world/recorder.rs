//! Records a node's inputs and hashes its outputs. A core outside the simulator must give the same
//! outputs.

use std::hash::Hasher;

use siphasher::sip::SipHasher13;
use tom_core::storage::Storage;
use tom_core::tape::OwnedInput;
use tom_core::time::Instant;
use tom_core::{Node, Settings, api};

use crate::suite::SimSuite;

/// What was done to a core.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Done {
    /// The core was given an input.
    Input(Instant, OwnedInput),
    /// The core was polled for an output.
    Poll,
}

/// The tape of a node from one start to its stop.
#[derive(Clone, Debug)]
pub(crate) struct Recorder {
    /// The node.
    pub node: u32,
    /// The settings, seed and time with which the core was built.
    pub born: Option<(Settings, [u8; 32], Instant)>,
    /// What was done to the core, in order.
    pub done: Vec<Done>,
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
            self.hasher.write(format!("{output:?}").as_bytes());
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
    pub(crate) fn new(node: u32) -> Self {
        Self {
            node,
            born: None,
            done: Vec::new(),
            outputs: Outputs::default(),
        }
    }

    pub(super) fn restart(&mut self, settings: Settings, seed: [u8; 32], now: Instant) {
        *self = Self::new(self.node);
        self.born = Some((settings, seed, now));
    }

    pub(super) fn input(&mut self, node: u32, now: Instant, input: &api::Input<'_>) {
        if node == self.node
            && let Some(input) = OwnedInput::of(input)
        {
            self.done.push(Done::Input(now, input));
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
    pub(crate) fn outputs(&self) -> (u64, u64) {
        self.outputs.total()
    }

    /// Replays the tape on a plain core and returns the count and hash of its outputs.
    ///
    /// # Errors
    /// Nothing was recorded, or no core can be built from the recording.
    pub(crate) fn play<S: Storage, C: SimSuite>(
        &self,
        storage: S,
        keys: C::Keys,
    ) -> Result<(u64, u64), &'static str> {
        let (settings, seed, at) = self.born.ok_or("nothing was recorded")?;
        let seed = tom_core::entropy::Seed::new(seed);
        let mut core: Node<S, C::Keys, C> = Node::build(storage, keys, settings, seed, at)
            .map_err(|_| "no core can be built of these capacities")?;
        let mut buf = vec![0; core.max_output()];
        let mut outputs = Outputs::default();
        for done in &self.done {
            match done {
                Done::Input(now, input) => {
                    input.feed(&mut core, *now);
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
