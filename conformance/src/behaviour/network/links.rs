//! The Noise links of the port's node, run as an engine runs its own.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use tom_core::api::LinkId;
use tom_core::entropy::Seed;
use tom_core::identity::{PublicKey, SoftKeys};
use tom_core::time::Instant;
use tom_engine::noise::fragments::{Fragments, Received};
use tom_engine::noise::{Config, Endpoint, Event, Sending};
use tom_sim::sim::Sim;

use crate::behaviour::{Node, SECOND};
use crate::craft::{Draw, Peer, hex, input, unhex};

pub(super) fn keys_of(identity: &Peer) -> Result<SoftKeys> {
    let seed = unhex(&json!(identity.seed))?;
    Ok(SoftKeys::from_seed(seed.as_slice().try_into()?))
}

pub(super) fn candidate(socket: SocketAddr) -> Value {
    json!({ "ip": socket.ip(), "port": socket.port() })
}

fn socket(candidate: &Value) -> Option<SocketAddr> {
    let ip = candidate["ip"].as_str()?.parse().ok()?;
    Some(SocketAddr::new(
        ip,
        candidate["port"].as_u64()?.try_into().ok()?,
    ))
}

pub(super) fn link_of(step: &Value) -> Result<LinkId> {
    Ok(LinkId(
        step["link"].as_u64().context("no link")?.try_into()?,
    ))
}

pub(super) struct Links {
    endpoint: Endpoint<SoftKeys>,
    fragments: Fragments,
    pub(super) peers: BTreeMap<LinkId, PublicKey>,
    inputs: VecDeque<Value>,
    pub(super) now: Instant,
}

impl Links {
    pub(super) fn new(node: &mut Node) -> Result<Self> {
        let now = Instant::from_millis(node.now);
        let seed = Seed::new(node.rng.array());
        let mut endpoint = Endpoint::new(keys_of(&node.identity)?, Config::default(), &seed, now);
        endpoint.clock(now, u64::from(node.unix()) * SECOND + node.now % SECOND);
        Ok(Self {
            endpoint,
            fragments: Fragments::default(),
            peers: BTreeMap::new(),
            inputs: VecDeque::new(),
            now,
        })
    }

    pub(super) fn deadline(&self) -> Option<u64> {
        let deadlines = [self.endpoint.deadline(), self.fragments.deadline()];
        deadlines
            .into_iter()
            .flatten()
            .min()
            .map(Instant::as_millis)
    }

    pub(super) fn tick(&mut self) {
        self.endpoint.tick(self.now);
        self.fragments.tick(self.now, &mut self.endpoint);
    }

    pub(super) fn moved(&mut self) {
        self.endpoint.moved(self.now);
    }

    pub(super) fn dial(&mut self, peer: PublicKey, addresses: &[SocketAddr]) {
        if self.endpoint.dial(self.now, &peer, addresses).is_err() {
            self.on_event(Event::DialFailed { peer });
        }
    }

    /// Carries out a `dial`, `close` or `transmit` of the node.
    pub(super) fn carry_out(&mut self, output: &Value) -> Result<()> {
        if output["is"] == "dial" {
            let peer = PublicKey::from_bytes(unhex(&output["pk"])?.as_slice().try_into()?);
            let peer = peer.ok().context("a dial of a weak key")?;
            let candidates = output["candidates"].as_array().into_iter().flatten();
            self.dial(peer, &Vec::from_iter(candidates.filter_map(socket)));
        } else if output["is"] == "close" {
            self.close(link_of(output)?);
        } else {
            let (link, datagram) = (link_of(output)?, unhex(&output["bytes"])?);
            if self
                .fragments
                .send(self.now, link, &datagram, &mut self.endpoint)
                == Sending::Last
            {
                self.inputs.push_back(input::link(link.0, "blocked"));
            }
        }
        Ok(())
    }

    pub(super) fn close(&mut self, link: LinkId) {
        self.fragments
            .say_closed(self.now, link, &mut self.endpoint);
        self.endpoint.close(self.now, link);
        self.forget(link);
    }

    fn forget(&mut self, link: LinkId) {
        self.fragments.link_down(link);
        self.peers.remove(&link);
    }

    pub(super) fn receive(&mut self, from: SocketAddr, packet: &mut [u8]) {
        let Some(datagram) = self.endpoint.receive(self.now, from.into(), packet) else {
            return;
        };
        // This packet may have brought its link up.
        self.collect_events();
        let link = datagram.link;
        match self
            .fragments
            .receive(self.now, link, datagram.bytes, &mut self.endpoint)
        {
            Received::AsItCame => self
                .inputs
                .push_back(input::datagram(link.0, datagram.bytes)),
            Received::Datagram(whole) => self.inputs.push_back(input::datagram(link.0, &whole)),
            Received::Closed => {
                self.endpoint.close(self.now, link);
                self.on_event(Event::Down { link });
            }
            Received::Nothing => {}
        }
    }

    pub(super) fn next_input(&mut self) -> Option<Value> {
        self.collect_events();
        self.inputs.pop_front()
    }

    pub(super) fn flush(&mut self, sim: &mut Sim) {
        while let Some(batch) = self.endpoint.outgoing() {
            for packet in batch.packets() {
                sim.send_foreign(batch.path.remote, packet);
            }
            self.endpoint.sent();
        }
    }

    fn collect_events(&mut self) {
        while let Some(link) = self.fragments.take_unblocked() {
            self.on_event(Event::Writable { link });
        }
        while let Some(event) = self.endpoint.event() {
            self.on_event(event);
        }
    }

    fn on_event(&mut self, event: Event) {
        let input = match event {
            Event::Up {
                link,
                peer,
                remote,
                dialed,
            } => {
                let (_, max_frame) = self.fragments.link_up(link, self.endpoint.config());
                self.peers.insert(link, peer);
                let mut up = input::up(link.0, &hex(peer.as_bytes()), max_frame as u32, dialed);
                up["observed"] = candidate(remote);
                up
            }
            Event::Down { link } => {
                self.forget(link);
                input::link(link.0, "down")
            }
            Event::Writable { link } => input::link(link.0, "writable"),
            Event::DialFailed { peer } => json!({ "is": "dialFailed", "pk": hex(peer.as_bytes()) }),
        };
        self.inputs.push_back(input);
    }
}
