//! A small simulated network. A run depends only on its name and on the nodes' replies.
//!
//! | file | subject |
//! |---|---|
//! | `mod.rs` | nodes, time, what becomes of outputs |
//! | `links.rs` | links, delay and loss |
//! | `app.rs` | applications, and what they saw |
//! | `restart.rs` | nodes that restart |
//! | `supply.rs` | entropy for long runs |

mod app;
mod links;
#[path = "../../../../tom-core/tests/network.rs"]
mod network;
mod restart;
mod supply;

use anyhow::{Context, Result, bail, ensure};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};

use super::player::Player;
use super::recording::{Recording, Title, answered};
use crate::craft::*;
use crate::profile::Profile;
use crate::transcript::{Step, Transcript, drawn, step};
use links::{Link, Weather};
use network::Network;
use supply::Supply;

pub(super) use app::Letter;

/// How long a packet is under way.
pub(super) const DELAY: u64 = 20;
/// How long an application takes to confirm a message.
const CONFIRMS: u64 = 5;
/// A run with more inputs is an error of the port.
const MAX_INPUTS: u32 = 20_000;

struct House {
    node: Recording,
    links: Vec<Link>,
    next_link: u32,
    confirms: bool,
    restarted: bool,
    /// What its application saw.
    seen: Vec<Value>,
}

/// Nodes with links between them.
pub(super) struct Village {
    title: Title,
    houses: Vec<House>,
    pub(super) now: u64,
    network: Network<u64, (usize, Value)>,
    rng: ChaCha8Rng,
    weather: Weather,
    copies: u64,
    /// Whether a step's entropy is cut to what was drawn.
    cuts: bool,
    /// Set in long runs.
    supply: Option<Supply>,
}

impl Village {
    pub(super) fn new(name: &str) -> Self {
        let mut network = Network::new();
        // A port that never rests must cause an error, and not the network's panic.
        network.max_steps_per_moment = u32::MAX;
        Self {
            title: Title::new(name),
            houses: Vec::new(),
            now: START,
            network,
            rng: seeded(name, 0x5E),
            weather: links::calm(),
            copies: 1,
            cuts: true,
            supply: None,
        }
    }

    /// Keeps unused entropy in the steps, so that another implementation can replay them.
    pub(super) const fn keep_entropy(&mut self) {
        self.cuts = false;
    }

    /// Gives each step the entropy for all messages under way.
    pub(super) fn supply_entropy(&mut self) {
        self.supply = Some(Supply::default());
    }

    fn entropy_for(&mut self, at: usize, input: &Value) -> Value {
        let Some(supply) = &self.supply else {
            return self.entropy();
        };
        let is_due = self.houses[at].node.wake.is_some_and(|due| due <= self.now);
        supply.entropy(&mut self.rng, at, input, is_due)
    }

    fn entropy(&mut self) -> Value {
        // In random networks many messages may be sealed again in one step.
        let most = if self.cuts { 4 } else { 32 };
        let mut list = |count, len| self.rng.hex_list(count, len);
        let (e, sid, id, nonce) = (list(most, 32), list(most, 4), list(2, 16), list(most, 4));
        json!({ "e": e, "sid": sid, "id": id, "nonce": nonce })
    }

    /// Sets the section of the book and the rules that its transcripts cite.
    pub(super) const fn cites(&mut self, section: &'static str, rules: &'static [&str]) {
        self.title.cites = (section, rules);
    }

    /// Adds a volatile node. Nodes are numbered from 0.
    pub(super) fn seat(&mut self, profile: Profile, player: Player) -> Result<()> {
        self.seat_with(profile, player, json!({}))
    }

    /// Adds a node with these fields in the `config` of its `reset`.
    pub(super) fn seat_with(
        &mut self,
        profile: Profile,
        player: Player,
        config: Value,
    ) -> Result<()> {
        let time = json!({ "now": self.now, "unix": unix_at(self.now) });
        let mut reset = with(input::reset(profile, &self.rng.hex(32)), time);
        reset["config"] = with(reset["config"].take(), config);
        self.houses.push(House {
            node: Recording::start(player, reset)?,
            links: Vec::new(),
            next_link: 1,
            confirms: true,
            restarted: false,
            seen: Vec::new(),
        });
        Ok(())
    }

    /// Ends the network and returns its players.
    pub(super) fn leave(self) -> impl Iterator<Item = Player> {
        self.houses.into_iter().map(|house| house.node.player)
    }

    /// One input of one node, now.
    pub(super) fn input(&mut self, at: usize, input: Value) -> Result<Value> {
        let (now, mut entropy) = (self.now, self.entropy_for(at, &input));
        let node = &mut self.houses[at].node;
        let done = answered(step(&mut node.player, now, &entropy, &input));
        let done = done.with_context(|| format!("node {at}, at {now} ms, {input}"))?;
        if self.cuts {
            entropy = drawn(&entropy, &done.rest);
        }
        if let Some(supply) = &mut self.supply {
            supply.note(at, &done.out, &entropy);
        }
        node.wake = done.wake;
        node.steps.push(done.recorded(now, entropy, input));
        for output in done.raw {
            self.carry(at, output)?;
        }
        Ok(done.reply)
    }

    /// Acts on an output, as the node's driver and application would.
    fn carry(&mut self, at: usize, output: Value) -> Result<()> {
        match output["is"].as_str() {
            Some("transmit") => return self.transmit(at, &output),
            Some("close") => self.closed(at, &output)?,
            Some("deliver") if self.houses[at].confirms => {
                let confirm = input::confirm(&output["from"], &output["message"]);
                self.later(CONFIRMS, at, confirm);
            }
            _ => {}
        }
        self.houses[at].seen.push(output);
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
                .filter_map(|(at, house)| Some((house.node.wake?, at)))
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
                let again = self.houses[at].node.wake;
                ensure!(
                    again.is_none_or(|again| again > due),
                    "a tick at {due} changes nothing"
                );
            }
        }
        bail!("no end")
    }

    /// What a node has done so far.
    pub(super) fn steps(&self, at: usize) -> &[Step] {
        &self.houses[at].node.steps
    }

    pub(super) fn transcript(&mut self, at: usize, seat: &str) -> Result<Transcript> {
        self.houses[at].node.transcript(&self.title, seat)
    }
}
