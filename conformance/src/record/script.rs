//! Drives one node of the reference step by step, and records its outputs.

use anyhow::{Context, Result};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};

use super::player::Player;
use super::recording::{Recording, Title, answered};
use crate::craft::*;
use crate::profile::Profile;
use crate::transcript::{Outputs, Transcript, step};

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

    /// One input, a millisecond later.
    pub(super) fn then(&mut self, input: Value) -> Result<()> {
        self.now += 1;
        let entropy = json!({
            "e": self.hex_list(2, 32), "sid": self.hex_list(2, 4), "id": self.hex_list(1, 16),
            "nonce": self.hex_list(3, 4),
        });
        let done = step(&mut self.node.player, self.now, &entropy, &input);
        let done = answered(done).with_context(|| input.to_string())?;
        let recorded = done.recorded(self.now, entropy, input);
        self.node.steps.push(recorded);
        self.out = done.out;
        self.drops = done.drops;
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

    /// Whether the last step put out an event of this kind.
    pub(super) fn has(&self, is: &str) -> bool {
        self.out.events.iter().any(|it| it["is"] == is)
    }

    pub(crate) fn transcript(mut self) -> Result<Transcript> {
        self.node.transcript(&self.title, "node")
    }
}
