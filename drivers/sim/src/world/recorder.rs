//! Records a node's inputs and hashes its outputs. A core outside the simulator must give the same
//! outputs.
#![expect(deprecated, reason = "released with `Config` and `Owned`")]

use std::hash::Hasher;

use siphasher::sip::SipHasher13;
use tom_core::output::Output;
use tom_core::storage::Storage;
use tom_core::tape::{Owned, OwnedInput};
use tom_core::time::Instant;
use tom_core::{Config, Node};

use crate::suite::SimSuite;

/// What was done to a core.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Done {
    /// It was given an input.
    Input(Instant, Owned),
    /// It was asked for an output.
    Poll,
}

/// The tape of one life of a node.
#[derive(Clone, Debug)]
pub struct Recorder {
    /// The node.
    pub node: u32,
    /// How the core was built: its settings, its seed, when.
    pub born: Option<(Config, [u8; 32], Instant)>,
    /// What was done to it.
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
    fn put(&mut self, output: Option<&Output<'_>>) {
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
    pub fn new(node: u32) -> Self {
        Self {
            node,
            born: None,
            done: Vec::new(),
            outputs: Outputs::default(),
        }
    }

    pub(super) fn input(&mut self, node: u32, now: Instant, input: &tom_core::api::Input<'_>) {
        if node == self.node
            && let Some(Ok(owned)) = OwnedInput::of(input).map(Owned::try_from)
        {
            self.done.push(Done::Input(now, owned));
        }
    }

    pub(super) fn polled(&mut self, node: u32, output: Option<&tom_core::api::Output<'_>>) {
        if node == self.node {
            self.done.push(Done::Poll);
            // The hash covers the `Debug` text of the released type.
            let output = output.and_then(|output| Output::try_from(output.clone()).ok());
            self.outputs.put(output.as_ref());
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
    /// Nothing was recorded, or no core can be built of it.
    pub fn play<S: Storage, C: SimSuite>(
        &self,
        storage: S,
        keys: C::Keys,
    ) -> Result<(u64, u64), &'static str> {
        let (config, seed, at) = self.born.ok_or("nothing was recorded")?;
        let seed = tom_core::entropy::Seed::new(seed);
        let mut core: Node<S, C::Keys, C> = Node::with_suite(storage, keys, config, seed, at)
            .map_err(|_| "no core can be built of these capacities")?;
        let mut buf = vec![0; core.max_output()];
        let mut outputs = Outputs::default();
        for done in &self.done {
            match done {
                Done::Input(now, owned) => {
                    owned.feed(&mut core, *now);
                }
                Done::Poll => {
                    let output = core.poll(&mut buf).map_err(|_| "the buffer is too short")?;
                    outputs.put(output.as_ref());
                }
            }
        }
        Ok(outputs.total())
    }
}
