//! Stories: a node gets a few inputs, and the case says what becomes of the last one.

mod budgets;
pub(super) mod choices;
mod decryption;
pub(super) mod drops;
pub(super) mod lengths;
pub(super) mod mixed;
mod relays;
mod replies;
pub(super) mod tables;

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::sheet::{Sheet, last_reply};
use crate::cases::Expected;
use crate::cases::Expected::{Invalid, Valid};
use crate::craft::*;
use crate::profile::Profile;
use crate::profile::Profile::Leaf;
use crate::transcript::Outputs;

/// The usual expiry: ten minutes after the start.
pub(super) const SOON: u32 = UNIX + 600;
/// Content that needs no confirmation: a PAD that asks for no ACK.
const PAD: &[u8] = &[0x00];

/// A node and its inputs so far.
#[derive(Default)]
pub(super) struct Story {
    pub(super) reset: Value,
    pub(super) steps: Vec<Value>,
    now: u64,
    pub(super) me: Peer,
    /// The neighbour on link 1. It sends everything, unless a story says otherwise.
    pub(super) peer: Peer,
}

impl Story {
    fn ask(&self) -> Value {
        json!({ "reset": self.reset, "steps": self.steps })
    }

    /// The reference's outputs in the last step.
    fn outputs(&self) -> Result<Outputs> {
        let mut out = Outputs::default();
        let reply = last_reply(&self.ask())?;
        for output in reply["out"].as_array().context("no outputs")? {
            out.add(output);
        }
        Ok(out)
    }

    /// The envelope of this kind that the node sent over link 1 in the last step.
    fn sent(&self, kind: u8) -> Result<Vec<u8>> {
        self.outputs()?.envelopes(1, kind).pop().context("not sent")
    }
}

/// The reply to an input that is used, although these drops are counted.
fn accepted(drops: &[u8]) -> Value {
    json!({ "verdict": "accepted", "drops": (!drops.is_empty()).then_some(drops) })
}

/// The reply to an input of which nothing is used.
fn dropped(drops: &[u8]) -> Value {
    json!({ "verdict": "dropped", "drops": drops })
}

impl Sheet {
    /// Starts a story: a neighbour has just sent HELLO on link 1.
    pub(super) fn begin(&mut self, profile: Profile) -> Result<()> {
        let me = self.peer()?;
        self.story = Story {
            reset: input::reset(profile, &me.seed),
            now: START,
            me,
            ..Story::default()
        };
        self.story.peer = self.join(1, MAX_FRAME)?;
        Ok(())
    }

    /// Starts a story of a node with these table capacities.
    fn begin_small(&mut self, profile: Profile, limits: Value) -> Result<()> {
        self.begin(profile)?;
        self.story.reset["config"]["limits"] = limits;
        Ok(())
    }

    /// A new neighbour that forwards connects and sends HELLO.
    fn join(&mut self, link: u32, max_frame: u32) -> Result<Peer> {
        let peer = self.peer()?;
        self.then(input::up(link, &peer.pk, max_frame, false));
        self.then(input::datagram(link, &hello(3, max_frame, None, 0)));
        Ok(peer)
    }

    /// Adds an input, 10 ms later, with enough entropy for any step.
    pub(super) fn then(&mut self, input: Value) {
        self.story.now += 10;
        let e = self.hex_list(2, 32);
        let (sid, nonce) = (self.hex_list(2, 4), self.hex_list(2, 4));
        let entropy = json!({ "e": e, "sid": sid, "id": [self.hex(16)], "nonce": nonce });
        let step = json!({ "now": self.story.now, "entropy": entropy, "in": input });
        self.story.steps.push(step);
    }

    fn tick_after(&mut self, ms: u64) {
        self.story.now += ms;
        self.then(input::tick());
    }

    /// A datagram arrives over link 1.
    pub(super) fn datagram(&mut self, bytes: &[u8]) {
        self.then(input::datagram(1, bytes));
    }

    /// An envelope arrives over link 1.
    pub(super) fn arrives(&mut self, envelope: &[u8]) {
        self.datagram(&framed(envelope));
    }

    /// Envelopes arrive in one datagram.
    fn together(&mut self, envelopes: &[Vec<u8>]) {
        self.datagram(&Vec::from_iter(envelopes.iter().flat_map(|it| framed(it))));
    }

    /// The request for a SEAL from the neighbour.
    pub(super) fn seal_request(&mut self, content: &[u8], expiry: u32) -> Value {
        let ephemeral = self.hex(32);
        let Story { me, peer, .. } = &self.story;
        peer.seal(me, &ephemeral, expiry, content)
    }

    /// Makes a SEAL from the neighbour, but does not send it.
    fn seal(&mut self, content: &[u8]) -> Result<Vec<u8>> {
        Ok(Sealed::make("seal", self.seal_request(content, SOON))?.bytes)
    }

    /// Makes a SEAL with a PAD from any sender, but does not send it.
    fn pad_from(&mut self, from: &Peer, expiry: u32) -> Result<Vec<u8>> {
        let ephemeral = self.hex(32);
        Ok(Sealed::make("seal", from.seal(&self.story.me, &ephemeral, expiry, PAD))?.bytes)
    }

    /// A 0-RTT message from a new identity arrives.
    fn stranger_writes(&mut self) -> Result<()> {
        let from = self.peer()?;
        self.pad_from(&from, SOON).map(|seal| self.arrives(&seal))
    }

    /// A 0-RTT message from the neighbour arrives.
    pub(super) fn message(&mut self, content: &[u8], expiry: u32) -> Result<Sealed> {
        self.offer(content, expiry, None)
    }

    /// Like `message`, but it may offer a session.
    fn offer(&mut self, content: &[u8], expiry: u32, sid: Option<&str>) -> Result<Sealed> {
        let mut ask = self.seal_request(content, expiry);
        ask["fields"]["sid"] = sid.into();
        Sealed::make("seal", ask).inspect(|seal| self.arrives(&seal.bytes))
    }

    /// The neighbour starts a session with the node.
    fn session(&mut self) -> Result<Session> {
        let sid = self.hex(4);
        let seal = self.offer(&[0x01, 1], UNIX + 86_000, Some(&sid))?;
        Session::initiated(&seal, &self.story.sent(RESP)?)
    }

    /// Starts a story of a leaf that has a session with its neighbour.
    fn begin_in_session(&mut self) -> Result<Session> {
        self.begin(Leaf)?;
        self.session()
    }

    /// The DATA with the counter `n` arrives.
    fn data(&mut self, session: &Session, n: u32, content: &[u8]) -> Result<Vec<u8>> {
        let data = session.data(&self.story.me, n, content, SOON)?;
        self.arrives(&data);
        Ok(data)
    }

    /// The node sends `len` bytes to its neighbour. Returns the envelope, which must be of this kind.
    fn send(&mut self, len: usize, kind: u8) -> Result<Vec<u8>> {
        let payload = self.bytes(len);
        self.then(input::send(&self.story.peer.pk, &payload, None));
        self.story.sent(kind)
    }

    /// The node sends a message to a new identity.
    fn send_to_stranger(&mut self, payload: &[u8], lifetime: Option<u64>) -> Result<()> {
        let to = self.peer()?;
        self.then(input::send(&to.pk, payload, lifetime));
        Ok(())
    }

    /// Starts a story of a node that has sent a SEAL to its neighbour.
    fn begin_sending(&mut self, profile: Profile) -> Result<Sealed> {
        self.begin(profile)?;
        let seal = self.send(9, SEAL)?;
        self.story.peer.decrypt(seal)
    }

    /// The neighbour's RESP to a SEAL arrives.
    fn respond(&mut self, seal: &Sealed) -> Result<()> {
        let (resp, _) = self.story.peer.clone().respond(self, seal, 1_200)?;
        self.arrives(&resp);
        Ok(())
    }

    /// Ends the story: adds a case with the replies that the last input may get.
    pub(super) fn end(
        &mut self,
        comment: &str,
        flag: &str,
        result: Expected,
        replies: &[Value],
    ) -> Result<()> {
        self.add(comment, &[flag], result, self.story.ask(), replies)
    }

    /// Ends the story: the last input is dropped.
    pub(super) fn ends_dropped(&mut self, comment: &str, flag: &str, drop: u8) -> Result<()> {
        self.end(comment, flag, Invalid, &[dropped(&[drop])])
    }

    /// Ends the story: the last input is used, and these drops are counted.
    pub(super) fn ends_used(&mut self, comment: &str, flag: &str, drops: &[u8]) -> Result<()> {
        self.end(comment, flag, Valid, &[accepted(drops)])
    }
}
