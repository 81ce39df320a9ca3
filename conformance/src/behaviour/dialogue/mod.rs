//! The node and scripted peers, each on a link of its own. A peer does what a case tells it, also what no sound node
//! would. Spec: conformance, "Dialogues".

mod accounts;
mod answers;
mod caller;
mod clocks;
mod custody;
mod flow;
mod forwarding;
mod gossip;
mod grants;
mod holding;
mod homes;
mod hybrid;
mod introduction;
mod layout;
mod lies;
mod links;
mod malformed;
mod member;
mod neighbours;
mod open;
mod order;
mod peer;
mod peer_record;
mod ports;
mod provider;
mod receipts;
mod receiving;
mod relays;
mod renewal;
mod retries;
mod routes;
mod search;
mod sending;
mod sessions;
mod stream_frames;
mod tables;
mod timeline;

use std::collections::VecDeque;

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{Case, Node, SECOND, Setting, check};
use crate::craft::*;
use peer::{Heard, ScriptedPeer};
use relays::Relays;

/// The two peers that most dialogues have.
const ANN: usize = 0;
const BEN: usize = 1;
/// A peer's own answers take so long.
const ROUND_TRIP: u64 = 10;
/// Long enough for an ACK that waits, and for a handshake.
const MOMENT: u64 = 100;
const DAY_S: u32 = 86_400;
const SKEW_S: u32 = 300;

// Types of content, and the flags beside them.
const PAD: u8 = 0;
const BYTES: u8 = 1;
const PORT: u8 = 6;
const MARK: u8 = 0x20;
const ORIG: u8 = 0x40;
const ASKS: u8 = 0x80;

fn pad(body: &[u8]) -> Vec<u8> {
    cat![[ASKS | PAD], body]
}

fn bytes(payload: &[u8]) -> Vec<u8> {
    cat![[ASKS | BYTES], payload]
}

pub(super) struct Dialogue {
    node: Node,
    peers: Vec<ScriptedPeer>,
    /// What the peers answer by themselves: when it arrives, and the input.
    answers: VecDeque<(u64, Value)>,
    /// Each `dial` of the node. All of them fail.
    dials: Vec<Value>,
    last_link: u32,
    /// Whether new links count as dialled by the node.
    is_dialling: bool,
    /// Set if Ann and Ben are behind relays.
    relays: Option<Relays>,
}

impl Setting for Dialogue {
    const CASES: &[&[Case<Self>]] = &[
        receiving::CASES,
        receiving::LEAF_CASES,
        receiving::SAME_ID_CASES,
        sending::CASES,
        sending::SESSION_CASES,
        sending::RECALL_CASES,
        neighbours::CASES,
        neighbours::LEAF_CASES,
        neighbours::OPEN_CASES,
        links::CASES,
        links::CLIENT_CASES,
        member::CASES,
        forwarding::CASES,
        gossip::CASES,
        open::CASES,
        custody::CASES,
        holding::CASES,
        accounts::CASES,
        hybrid::CASES,
        flow::CASES,
        order::CASES,
        ports::CASES,
        provider::CASES,
        caller::CASES,
        grants::CASES,
        malformed::CASES,
        malformed::RING_CASES,
        lies::CASES,
        lies::CLIENT_CASES,
        lies::MEMBER_CASES,
        answers::CASES,
        answers::OPEN_CASES,
        sessions::CASES,
        sessions::CLIENT_CASES,
        renewal::CASES,
        renewal::MEMBER_CASES,
        receipts::CASES,
        receipts::SENDER_CASES,
        clocks::CASES,
        clocks::SENDER_CASES,
        clocks::MEMBER_CASES,
        introduction::CASES,
        retries::CASES,
        retries::CLIENT_CASES,
        routes::CASES,
        routes::CLIENT_CASES,
        search::CASES,
        homes::CASES,
        peer_record::CASES,
        tables::CASES,
        tables::CLIENT_CASES,
        tables::FLOOD_CASES,
        tables::CLIENT_FLOOD_CASES,
    ];
    const SPEC_REF: &str = "conformance.md#dialogues";

    fn around(node: Node) -> Self {
        Self {
            node,
            peers: Vec::new(),
            answers: VecDeque::new(),
            dials: Vec::new(),
            last_link: 0,
            is_dialling: false,
            relays: None,
        }
    }

    fn into_node(self) -> Node {
        self.node
    }
}

impl Dialogue {
    /// Starts a durable node outside the open network, with links to Ann and Ben.
    fn start(&mut self, config: Value) -> Result<()> {
        let usual = json!({ "durable": true });
        self.node.start(with(usual, config))?;
        self.add_peer("11.0.0.1", 0)?;
        self.add_peer("11.0.1.1", 0)?;
        Ok(())
    }

    /// A peer without `features` does not forward, so that no copy takes a way round.
    fn add_peer(&mut self, ip: &str, features: u32) -> Result<usize> {
        let peer = self.peers.len();
        let identity = self.node.rng.peer()?;
        self.peers
            .push(ScriptedPeer::new(peer, identity, ip, features));
        self.link(peer)?;
        Ok(peer)
    }

    fn link(&mut self, peer: usize) -> Result<()> {
        self.link_without_hello(peer)?;
        self.greet(peer)
    }

    fn link_without_hello(&mut self, peer: usize) -> Result<()> {
        self.last_link += 1;
        let it = &mut self.peers[peer];
        it.link = self.last_link;
        let mut up = input::up(it.link, &it.identity.pk, MAX_FRAME, self.is_dialling);
        up["observed"] = addresses(&it.ip)[0].take();
        self.node.feed(up).map(drop)
    }

    fn greet(&mut self, peer: usize) -> Result<()> {
        let it = &self.peers[peer];
        let profile = if it.forwards { 3 } else { 1 };
        let greeting = hello(profile, MAX_FRAME, None, it.features);
        self.datagram(peer, &greeting)
    }

    /// Tells the node that a peer's link is `down`, `blocked` or `writable`.
    fn link_is(&mut self, peer: usize, is: &str) -> Result<()> {
        self.node.note(&format!("the link of peer {peer} is {is}"));
        self.node.feed(input::link(self.peers[peer].link, is))?;
        self.wait(0)
    }

    fn restart_after(&mut self, pause: u64) -> Result<()> {
        let disk = self.node.snapshot()?;
        self.answers.clear();
        self.node.now += pause;
        self.node.restore(&disk)?;
        for peer in 0..self.peers.len() {
            self.link(peer)?;
        }
        self.wait(MOMENT)
    }

    fn wait(&mut self, ms: u64) -> Result<()> {
        let end = self.node.now + ms;
        loop {
            self.pass_on()?;
            let arrival = self.answers.front().map(|(at, _)| *at);
            let next = arrival.into_iter().chain(self.node.wake).min();
            let Some(next) = next.filter(|next| *next <= end) else {
                self.node.now = end;
                return Ok(());
            };
            self.node.now = next;
            let answer = self.answers.pop_front_if(|(at, _)| *at == next);
            self.node
                .feed(answer.map_or_else(input::tick, |(_, input)| input))?;
        }
    }

    fn wait_until(&mut self, unix: u32) -> Result<()> {
        let seconds = unix.saturating_sub(self.node.unix());
        self.wait(u64::from(seconds) * SECOND)
    }

    /// Time passes without a step, which spares the node hours of upkeep. Its relays, if any, then link again.
    fn sleep(&mut self, ms: u64) -> Result<()> {
        self.node.note(&format!("{} s pass", ms / SECOND));
        self.answers.clear();
        self.node.now += ms;
        self.node.feed(input::tick())?;
        if self.relays.is_some() {
            self.relink_relays()?;
        }
        Ok(())
    }

    /// Waits as long as the reference needs, and then goes on, up to the bound, until something has happened.
    fn wait_for(
        &mut self,
        reference: u64,
        bound: u64,
        has_happened: impl Fn(&Self) -> bool,
    ) -> Result<()> {
        let end = self.node.now + bound;
        self.wait(reference)?;
        while self.node.now < end && !has_happened(self) {
            self.wait(MOMENT)?;
        }
        Ok(())
    }

    /// Gives the peers what the node has sent, and puts their answers on their way.
    fn pass_on(&mut self) -> Result<()> {
        let arrival = self.node.now + ROUND_TRIP;
        while let Some(output) = self.node.for_links.pop_front() {
            if output["is"] == "dial" {
                self.dials.push(output.clone());
                self.answers
                    .push_back((arrival, json!({ "is": "dialFailed", "pk": output["pk"] })));
            }
            // The peers behind a relay come before it, and share its link.
            let Some(peer) = self.peers.iter().rposition(|it| output["link"] == it.link) else {
                continue;
            };
            if output["is"] == "close" {
                self.node
                    .note(&format!("the node closes its link to peer {peer}"));
                self.peers[peer].was_closed = true;
                continue;
            }
            let datagram = unhex(&output["bytes"])?;
            if let Some(names) = timeline::names_of_frames(&datagram) {
                self.node
                    .note(&format!("the node sends peer {peer} {names}"));
            }
            if self.relays.is_some() {
                self.relay(peer, &datagram)?;
            } else {
                self.peers[peer].receive(&mut self.node, &datagram)?;
            }
        }
        for peer in &mut self.peers {
            for answer in peer.answers.drain(..) {
                self.answers
                    .push_back((arrival, input::datagram(peer.link, &answer)));
            }
        }
        Ok(())
    }

    fn datagram(&mut self, peer: usize, frames: &[u8]) -> Result<()> {
        if let Some(names) = timeline::names_of_frames(frames) {
            self.node.note(&format!("peer {peer} sends {names}"));
        }
        self.node
            .feed(input::datagram(self.peers[peer].link, frames))?;
        self.wait(0)
    }

    /// A peer sends an envelope, and the node gets time to answer.
    fn give(&mut self, peer: usize, envelope: &[u8]) -> Result<()> {
        let hops_spent = u8::from(self.is_behind_relays(peer));
        let envelope = patched(envelope, 2, &[envelope[2] - hops_spent]);
        self.datagram(peer, &framed(&envelope))?;
        self.wait(MOMENT)
    }

    /// A peer sends a content as a SEAL, which is hybrid if there is a pair key.
    fn seal(&mut self, peer: usize, content: &[u8], key: Option<&Value>) -> Result<Sealed> {
        let sealed = self.peers[peer].seal(&mut self.node, content, key, false)?;
        self.give(peer, &sealed.bytes)?;
        Ok(sealed)
    }

    /// A peer sends a content in its newest session.
    fn tell(&mut self, peer: usize, content: &[u8]) -> Result<Sealed> {
        let sealed = self.peers[peer].data(&mut self.node, content)?;
        self.give(peer, &sealed.bytes)?;
        Ok(sealed)
    }

    /// A peer starts a classical session, and confirms it.
    fn shake_hands(&mut self, peer: usize) -> Result<()> {
        let seal = self.peers[peer].seal(&mut self.node, &pad(b""), None, true)?;
        self.give(peer, &seal.bytes)?;
        self.peers[peer].complete_handshake(&seal)?;
        let first = self.tell(peer, &pad(b""))?;
        check(
            "SES-14",
            self.is_proven(&first),
            "a proof of a session's first DATA",
        )
    }

    /// A peer answers the node's envelope with a NACK.
    fn refuse(&mut self, peer: usize, heard: &Heard, code: u8) -> Result<()> {
        self.node.note(&format!("peer {peer} sends NACK {code}"));
        self.give(peer, &heard.sealed.nack(code))
    }

    fn prove(&mut self, peer: usize, all: &[Heard]) -> Result<()> {
        self.node
            .note(&format!("peer {peer} proves {} envelopes", all.len()));
        for heard in all {
            self.datagram(peer, &framed(&heard.sealed.ack()))?;
        }
        Ok(())
    }

    fn is_proven(&self, sealed: &Sealed) -> bool {
        self.peers
            .iter()
            .any(|it| it.proofs.contains(&sealed.secret))
    }

    /// The code of the node's last NACK for an envelope.
    fn nack_for(&self, sealed: &Sealed) -> Option<u8> {
        self.peers
            .iter()
            .find_map(|it| it.nacks.get(&sealed.reference).copied())
    }

    /// Removes and returns those envelopes that a peer has decrypted and that fit.
    fn take(&mut self, peer: usize, fits: impl Fn(&Heard) -> bool) -> Vec<Heard> {
        self.peers[peer]
            .heard
            .extract_if(.., |it| fits(it))
            .collect()
    }

    /// The same for the application's messages on port 0.
    fn messages(&mut self, peer: usize) -> Vec<Heard> {
        self.take(peer, |it| it.what == BYTES)
    }

    /// Removes the link frames of one type that a peer has got, and returns their bodies.
    fn bodies(&mut self, peer: usize, ftype: u8) -> Vec<Vec<u8>> {
        let frames = self.peers[peer].frames.extract_if(.., |it| it.0 == ftype);
        frames.map(|(_, body)| body).collect()
    }

    /// The node's application sends a message. No time passes.
    fn submit(&mut self, peer: usize, payload: &[u8], options: Value) -> Result<Value> {
        self.node.note(&format!(
            "the application sends {} bytes to peer {peer}",
            payload.len()
        ));
        let id = self
            .node
            .send(&self.peers[peer].identity.pk, payload, options)?;
        self.wait(0)?;
        Ok(id)
    }

    fn send(&mut self, peer: usize, payload: &[u8]) -> Result<Value> {
        let id = self.submit(peer, payload, Value::Null)?;
        self.wait(MOMENT)?;
        Ok(id)
    }

    /// Starts a request, and returns its number.
    fn request(&mut self, request: Value) -> Result<u64> {
        let number = self.node.request(request)?;
        self.wait(MOMENT)?;
        Ok(number)
    }

    /// The reply to a request, or `null` if that has to wait.
    fn ask(&mut self, request: Value) -> Result<Value> {
        let number = self.request(request)?;
        Ok(self.node.reply(number))
    }

    /// The reply to a request whose one field is a peer's address.
    fn ask_about(&mut self, peer: usize, what: &str) -> Result<Value> {
        self.ask(json!({ "do": what, "address": self.address(peer)? }))
    }

    fn address(&self, peer: usize) -> Result<Value> {
        let identity = inspect(
            "identity",
            &json!({ "seed": self.peers[peer].identity.seed }),
        )?;
        identity.get("address").cloned().context("no address")
    }
}
