//! A small simulated network. A run depends only on its name and on the nodes' replies.

mod links;
#[path = "../../../../tom-core/tests/network.rs"]
mod network;

use anyhow::{Context, Result, bail, ensure};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};

use super::step::{Player, Step};
use crate::craft::*;
use links::{Link, Weather};
use network::Network;

/// How long a packet is under way.
pub(super) const DELAY: u64 = 20;
/// How long an application takes to confirm a message.
const CONFIRMS: u64 = 5;
/// A run with more inputs is an error of the port.
const MAX_INPUTS: u32 = 20_000;

/// A node, with its driver and its application.
struct House {
    player: Player,
    pk: String,
    reset: Value,
    steps: Vec<Step>,
    links: Vec<Link>,
    next_link: u32,
    confirms: bool,
    /// The `taken` for each message that its application has got while it confirmed none.
    unconfirmed: Vec<Value>,
}

/// Nodes with links between them.
pub(super) struct Village {
    houses: Vec<House>,
    pub(super) now: u64,
    network: Network<u64, (usize, Value)>,
    rng: ChaCha8Rng,
    weather: Weather,
    copies: u64,
}

impl Village {
    pub(super) fn new(name: &str) -> Self {
        let mut network = Network::new();
        // A port that never rests must cause an error, and not the network's panic.
        network.max_steps_per_moment = u32::MAX;
        Self {
            houses: Vec::new(),
            now: START,
            network,
            rng: seeded(name, 0x5E),
            weather: links::calm(),
            copies: 1,
        }
    }

    fn time(&self) -> Value {
        json!({ "now": self.now, "unix": unix_at(self.now) })
    }

    /// Adds a node. Nodes are numbered from 0.
    pub(super) fn seat(&mut self, mut player: Player, config: &Value) -> Result<()> {
        let reset = input::reset(player.profile, &self.rng.hex(32), config);
        let reply = player.ask("reset", &with(reset.clone(), self.time()))?;
        let pk = reply["pk"].as_str().with_context(|| reply.to_string())?;
        self.houses.push(House {
            player,
            pk: pk.to_owned(),
            reset,
            steps: Vec::new(),
            links: Vec::new(),
            next_link: 1,
            confirms: true,
            unconfirmed: Vec::new(),
        });
        Ok(())
    }

    pub(super) fn pk(&self, at: usize) -> &str {
        &self.houses[at].pk
    }

    /// What a node has done so far.
    pub(super) fn steps(&self, at: usize) -> &[Step] {
        &self.houses[at].steps
    }

    /// From here on an application confirms no message.
    pub(super) fn stop_confirming(&mut self, at: usize) {
        self.houses[at].confirms = false;
    }

    /// An application confirms all messages so far, and all later ones.
    pub(super) fn confirm_all(&mut self, at: usize) -> Result<()> {
        self.houses[at].confirms = true;
        for confirmation in std::mem::take(&mut self.houses[at].unconfirmed) {
            self.input(at, confirmation)?;
        }
        Ok(())
    }

    /// A node restarts; its links are gone at the other ends too.
    pub(super) fn restart(&mut self, at: usize) -> Result<()> {
        let (now, time) = (self.now, self.time());
        self.network.retain(|(_, (node, _))| *node != at);
        let house = &mut self.houses[at];
        house.player.restart(&house.reset, time)?;
        house.player.wake = Some(now);
        house.steps.push(Step {
            now,
            ..Step::default()
        });
        for Link { peer, there, .. } in std::mem::take(&mut house.links) {
            self.houses[peer].links.retain(|it| it.id != there);
            self.input(peer, input::link(there, "down"))?;
        }
        Ok(())
    }

    /// One input of one node, now.
    pub(super) fn input(&mut self, at: usize, input: Value) -> Result<()> {
        let (now, house) = (self.now, &mut self.houses[at]);
        let done = house.player.step(now, input);
        let (step, outputs) = done.with_context(|| format!("node {at}, at {now} ms"))?;
        house.steps.push(step);
        outputs.iter().try_for_each(|it| self.carry(at, it))
    }

    /// Acts on an output, as the node's driver and application would.
    fn carry(&mut self, at: usize, output: &Value) -> Result<()> {
        match output["is"].as_str() {
            Some("transmit") => self.transmit(at, output)?,
            Some("close") => self.closed(at, output)?,
            Some("deliver") => {
                let confirmation = input::confirm(&output["from"], &output["message"]);
                if self.houses[at].confirms {
                    self.later(CONFIRMS, at, confirmation);
                } else {
                    self.houses[at].unconfirmed.push(confirmation);
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn later(&mut self, after: u64, at: usize, input: Value) {
        self.network.send(self.now + after, (at, input));
    }

    /// Time passes.
    pub(super) fn run(&mut self, ms: u64) -> Result<()> {
        let end = self.now + ms;
        for _ in 0..MAX_INPUTS {
            let wakes = self.houses.iter().enumerate();
            let wake = wakes
                .filter_map(|(at, house)| Some((house.player.wake?, at)))
                .min();
            let deadline = wake.map(|(due, _)| due);
            if !self.network.advance(deadline, &mut self.now, end) {
                return Ok(());
            }
            // A deadline that has passed comes before what arrives after it.
            if let Some((at, input)) = self.network.receive(deadline.unwrap_or(self.now)) {
                self.happen(at, input)?;
            } else if let Some((due, at)) = wake {
                self.input(at, input::tick())?;
                let again = self.houses[at].player.wake;
                ensure!(
                    again.is_none_or(|again| again > due),
                    "a tick at {due} changes nothing"
                );
            }
        }
        bail!("no end")
    }
}
