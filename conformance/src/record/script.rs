//! Drives one node of the reference step by step, and records its outputs.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};

use super::player::Player;
use super::recording::{Recording, Title, answered};
use crate::craft::*;
use crate::profile::{Addon, Profile};
use crate::transcript::{Outputs, Step, Transcript, drawn, nothing, since, step};

/// A node among scripted peers.
pub(crate) struct Script {
    title: Title,
    node: Recording,
    rng: ChaCha8Rng,
    pub(super) me: Peer,
    pub(super) now: u64,
    /// The outputs and drops of the last step.
    pub(super) out: Outputs,
    pub(super) drops: Vec<u8>,
    /// For a node of the open network: the frame types that are compared.
    pub(super) watch: Option<BTreeSet<u8>>,
    /// Whether the transcript is kept small: without unused entropy, and without idle ticks.
    pub(super) lean: bool,
}

impl Draw for Script {
    fn rng(&mut self) -> &mut ChaCha8Rng {
        &mut self.rng
    }
}

impl Script {
    pub(super) fn new(name: &str, profile: Profile) -> Result<Self> {
        let mut rng = seeded(name, 0xA5);
        let me = rng.peer()?;
        Ok(Self {
            title: Title::new(name),
            node: Recording::start(Player::reference(), input::reset(profile, &me.seed))?,
            rng,
            me,
            now: START,
            out: Outputs::default(),
            drops: Vec::new(),
            watch: None,
            lean: false,
        })
    }

    /// Sets the section of the book and the rules that the story shows.
    pub(super) const fn cites(&mut self, section: &'static str, rules: &'static [&str]) {
        self.title.cites = (section, rules);
    }

    /// Changes a field of the `reset`. Call it before the first input.
    pub(super) fn set(&mut self, path: &str, value: Value) -> Result<()> {
        self.node.set(path, value)
    }

    /// A setting for the open network.
    fn open(&self, name: &str) -> &Value {
        &self.node.reset["config"]["open"][name]
    }

    fn entropy(&mut self) -> Value {
        let mut entropy = json!({
            "e": self.hex_list(2, 32), "sid": self.hex_list(2, 4), "id": self.hex_list(1, 16),
            "nonce": self.hex_list(3, 4),
        });
        if self.watch.is_some() {
            // Custody and the ring make more requests.
            let family = self.title.name.split(' ').next();
            let busy = !self.open("custody").is_null() || matches!(family, Some("ring" | "roles"));
            entropy["find"] = self.hex_list(if busy { 12 } else { 4 }, 4).into();
        }
        if self.open("prekeys") == true {
            entropy["prekey"] = self.hex_list(1, 32).into();
        }
        entropy
    }

    /// Makes the node part of the open network. Only frames of the types in `watch` are compared.
    pub(super) fn take_part(&mut self, settings: &str, watch: &[u8]) -> Result<()> {
        self.watch = Some(watch.iter().copied().collect());
        self.node.reset["config"]["open"] = serde_json::from_str(settings)?;
        // Only durable nodes have prekeys.
        self.set("/config/durable", (self.open("prekeys") == true).into())
    }

    /// Turns NAT traversal on. `changes` replace the usual settings.
    pub(super) fn traverse(&mut self, changes: Value) -> Result<()> {
        let usual = json!({ "search": true, "lowPorts": false, "relayed": true });
        let settings = json!({ "traversal": with(usual, changes) });
        self.set("/config", with(self.node.reset["config"].clone(), settings))
    }

    /// One input, a millisecond later.
    pub(super) fn then(&mut self, input: Value) -> Result<()> {
        self.now += 1;
        self.input(input)
    }

    /// Advances time in a single step. For nodes of the open network, whose timers are random.
    pub(super) fn wait(&mut self, ms: u64) -> Result<()> {
        self.now += ms;
        self.input(input::tick())
    }

    /// One input, now.
    pub(super) fn input(&mut self, input: Value) -> Result<()> {
        let entropy = self.entropy();
        self.input_with(input, entropy)
    }

    pub(super) fn input_with(&mut self, input: Value, mut entropy: Value) -> Result<()> {
        let done = match &self.watch {
            None => step(&mut self.node.player, self.now, &entropy, &input),
            Some(watch) => {
                let asked = (self.now, &entropy, &input);
                since(&mut self.node.player, self.node.wake, asked, watch)
            }
        };
        let done = answered(done).with_context(|| input.to_string())?;
        if self.lean {
            entropy = drawn(&entropy, &done.rest);
        }
        let recorded = done.recorded(self.now, entropy, input);
        self.node.steps.push(recorded);
        (self.out, self.drops, self.node.wake) = (done.out, done.drops, done.wake);
        Ok(())
    }

    /// Advances time with a tick at each deadline. Returns the outputs and their times.
    pub(super) fn run(&mut self, ms: u64) -> Result<Vec<(u64, Outputs)>> {
        let end = self.now + ms;
        let mut all = Vec::new();
        while let Some(wake) = self.node.wake.filter(|wake| *wake <= end) {
            let before = self.now;
            self.now = before.max(wake);
            self.input(input::tick())?;
            let last = self.node.steps.pop().filter(|_| !self.quiet());
            // Ticks without outputs are not recorded.
            let Some(last) = last else { continue };
            if !self.lean && before + 1 < last.now {
                // Checks that nothing happens a millisecond earlier.
                let quiet = Step {
                    now: last.now - 1,
                    entropy: self.entropy(),
                    out: Outputs::default(),
                    drops: Vec::new(),
                    ..last.clone()
                };
                self.node.steps.push(quiet);
            }
            all.push((self.now, self.out.clone()));
            self.node.steps.push(last);
        }
        self.now = end;
        self.input(input::tick())?;
        if self.lean && self.quiet() {
            self.node.steps.pop();
        }
        Ok(all)
    }

    /// Advances time so that the next input, a millisecond later, comes at `at`.
    pub(super) fn run_until(&mut self, at: u64) -> Result<Vec<(u64, Outputs)>> {
        self.run(at.checked_sub(self.now + 1).context("that is past")?)
    }

    /// Feeds an input many times, and lets `ms` pass after each. The outputs are not compared.
    pub(super) fn repeat(&mut self, input: Value, times: u32, ms: u64) -> Result<()> {
        let repeat = json!({ "repeat": { "times": times, "ms": ms } });
        self.now += 1;
        self.input_with(with(input, repeat), nothing())?;
        self.now += u64::from(times) * ms;
        Ok(())
    }

    pub(super) fn datagram(&mut self, link: u32, bytes: &[u8]) -> Result<()> {
        self.then(input::datagram(link, bytes))
    }

    /// An envelope over a link.
    pub(super) fn arrives(&mut self, link: u32, envelope: &[u8]) -> Result<()> {
        self.datagram(link, &framed(envelope))
    }

    /// A link comes up. The peer sends no HELLO yet.
    pub(super) fn link(&mut self, link: u32, peer: &Peer, dialed: bool) -> Result<()> {
        self.then(input::up(link, &peer.pk, MAX_FRAME, dialed))
    }

    /// A link is `down`, `blocked` or `writable`.
    pub(super) fn link_is(&mut self, link: u32, is: &str) -> Result<()> {
        self.then(input::link(link, is))
    }

    /// A link comes up, and the peer sends a HELLO with this profile and frame limit.
    pub(super) fn up_as(
        &mut self,
        link: u32,
        peer: &Peer,
        profile: u8,
        longest: u32,
    ) -> Result<()> {
        self.link(link, peer, false)?;
        self.hello(link, profile, longest)
    }

    /// A link to a full node.
    pub(super) fn up(&mut self, link: u32, peer: &Peer) -> Result<()> {
        self.up_as(link, peer, 3, 65_538)
    }

    /// Connects a new full node over each of these links.
    pub(super) fn relays(&mut self, links: impl IntoIterator<Item = u32>) -> Result<()> {
        for link in links {
            self.connect(link)?;
        }
        Ok(())
    }

    pub(super) fn hello(&mut self, link: u32, profile: u8, longest: u32) -> Result<()> {
        self.datagram(link, &hello(profile, longest, None, 0))
    }

    pub(super) fn send(&mut self, to: &Peer, payload: &[u8]) -> Result<()> {
        self.then(input::send(&to.pk, payload, None))
    }

    pub(super) fn confirm(&mut self, from: &Peer, message: &[u8]) -> Result<()> {
        self.then(input::confirm(&from.pk, hex(message)))
    }

    /// The envelopes of a kind that the last step put out over a link.
    pub(super) fn sent(&self, link: u32, kind: u8) -> Vec<Vec<u8>> {
        self.out.envelopes(link, kind)
    }

    /// The bodies of frames of a type that the last step put out over a link.
    pub(super) fn frames(&self, link: u32, ftype: u8) -> Vec<Vec<u8>> {
        self.out.bodies(link, ftype)
    }

    /// The handle and nonce of the probe that left over a link in the last step.
    pub(super) fn asked(&self, link: u32) -> Result<Vec<u8>> {
        let mut body = self.frames(link, REACH_ASK).concat();
        body.pop().context("no question")?;
        Ok(body)
    }

    /// A neighbour answers that probe with a distance.
    pub(super) fn answers(&mut self, link: u32, asked: &[u8], far: u8) -> Result<()> {
        self.datagram(link, &frame(REACH_ANSWER, &cat![asked, [far]]))
    }

    /// Whether the last step put out an event of this kind.
    pub(super) fn has(&self, is: &str) -> bool {
        self.out.events.iter().any(|it| it["is"] == is)
    }

    /// Whether it put out this state of a message.
    pub(super) fn says(&self, state: &str) -> bool {
        self.out.events.iter().any(|it| it["state"] == state)
    }

    /// Nothing was put out and nothing dropped.
    pub(super) fn quiet(&self) -> bool {
        self.out == Outputs::default() && self.drops.is_empty()
    }

    pub(crate) fn transcript(mut self) -> Result<Transcript> {
        let mut transcript = self.node.transcript(&self.title, "node")?;
        let holds = !self.open("custody").is_null();
        let addon = if holds { Addon::Custody } else { Addon::Open };
        transcript.addon = self.watch.is_some().then_some(addon);
        if self.title.name.starts_with("radio ") {
            transcript.addon = Some(Addon::Radio);
        }
        if self.watch.is_none() && !self.node.reset["config"]["traversal"].is_null() {
            // Unused entropy for each round of checks would double the file.
            let idle =
                |step: &&mut Step| step.input == Some(input::tick()) && step.out.frames.is_empty();
            transcript
                .steps
                .iter_mut()
                .filter(idle)
                .for_each(|step| step.entropy = nothing());
        }
        transcript.watch = self.watch;
        Ok(transcript)
    }
}
