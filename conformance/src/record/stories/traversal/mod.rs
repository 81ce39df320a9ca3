//! One node behind a NAT, and a scripted peer behind the relay on link 1. Spec: traversal.

pub(super) mod checks;
pub(super) mod relays;
pub(super) mod signals;

use std::net::SocketAddr;

use anyhow::{Context, Result};
use serde_json::{Value, json};

use crate::craft::punch::*;
use crate::craft::*;
use crate::record::script::Script;
use crate::transcript::Outputs;

/// The node's own address, and the peer's.
const OWN: SocketAddr = v4([192, 168, 1, 2], 4_433);
const PEER_INSIDE: SocketAddr = v4([10, 0, 0, 9], 4_433);
const PEER_OUTSIDE: SocketAddr = v4([203, 0, 113, 9], 65_500);

/// A port of the node's router.
const fn router(port: u16) -> SocketAddr {
    v4([198, 51, 100, 7], port)
}

/// What neighbours observe behind each kind of NAT.
const SEEN_STABLE: &[SocketAddr] = &[router(5_000), router(5_000)];
const SEEN_VARYING: &[SocketAddr] = &[router(5_000), router(6_000)];
const SEEN_ONCE: &[SocketAddr] = &[router(5_000)];

/// The node and its peer, who have a session.
struct Pair<'a> {
    script: &'a mut Script,
    peer: Peer,
    session: Session,
    /// The counter of the peer's last DATA.
    n: u32,
    /// What the peer puts into its next offer or answer.
    addresses: Vec<SocketAddr>,
    outside: SocketAddr,
    wait: u16,
    token: Vec<u8>,
}

impl Script {
    fn own_addresses(&mut self, all: &[SocketAddr]) -> Result<()> {
        let all = Vec::from_iter(all.iter().copied().map(address));
        self.then(json!({ "is": "candidates", "candidates": all }))
    }

    /// A neighbour reports where it sees the node.
    fn observed(&mut self, link: u32, at: SocketAddr) -> Result<()> {
        self.datagram(link, &frame(CANDIDATES, &list(&[at], &[])))
    }

    /// Adds a neighbour for each observation. Only the first one forwards.
    fn behind_nat(&mut self, settings: Value, seen: &[SocketAddr]) -> Result<Pair<'_>> {
        self.traverse(settings)?;
        self.own_addresses(&[OWN])?;
        for (link, at) in (1..).zip(seen) {
            let neighbour = self.peer()?;
            self.up_as(link, &neighbour, if link == 1 { 3 } else { 1 }, MAX_FRAME)?;
            self.observed(link, *at)?;
        }
        let peer = self.peer()?;
        self.pair(peer)
    }

    fn pair(&mut self, peer: Peer) -> Result<Pair<'_>> {
        Ok(Pair {
            session: self.confirmed_session(1, &peer)?,
            script: self,
            peer,
            n: 0,
            addresses: vec![PEER_INSIDE],
            outside: PEER_OUTSIDE,
            wait: 30,
            token: Vec::new(),
        })
    }
}

impl Pair<'_> {
    /// The peer's offer or answer arrives.
    fn signal(&mut self, link: u32, flags: u8) -> Result<()> {
        let wait = if flags & ANSWER == 0 { self.wait } else { 0 };
        let value = punch(&self.token, flags, wait, self.outside);
        let content = cat![[3], list(&self.addresses, &[&value])];
        self.n += 1;
        self.script
            .data_arrives(link, &self.session, self.n, &content)
            .map(drop)
    }

    /// The peer makes a new offer. Returns the node's answer, or `null`.
    fn offer(&mut self, flags: u8) -> Result<Value> {
        self.token = self.script.bytes(8);
        self.signal(1, flags)?;
        self.receive(1, &self.script.out.clone())
    }

    /// The node sends a message, whose proof takes `rtt` ms. Returns the node's offer, or `null`.
    fn message(&mut self, rtt: u64) -> Result<Value> {
        self.script.send(&self.peer, b"hello")?;
        let data = self.script.sent_data(1, &self.session, &self.peer)?;
        self.script.taken(1, &data)?;
        self.script.run(rtt - 2)?;
        self.script.arrives(1, &data.ack())?;
        self.receive(1, &self.script.out.clone())
    }

    /// The peer proves the offer or answer among these outputs, 1 ms later. Returns it, or `null`.
    fn receive(&mut self, link: u32, out: &Outputs) -> Result<Value> {
        let Some(data) = out.envelopes(link, DATA).pop() else {
            return Ok(Value::Null);
        };
        let data = self.session.decrypt(&self.peer, data, None)?;
        let content = unhex(&data.fields["content"])?;
        let signal = inspect("punch", &of(&content[1..]))?["punch"].take();
        self.token = unhex(&signal["token"])?;
        self.script.arrives(link, &data.ack())?;
        Ok(signal)
    }

    fn check_arrives(&mut self, socket: u16, from: SocketAddr, from_dialler: bool) -> Result<()> {
        let (remote, bytes) = (address(from), hex(&check(&self.token, from_dialler)));
        self.script
            .then(json!({ "is": "check", "socket": socket, "remote": remote, "bytes": bytes }))
    }

    /// Lets time pass. Returns the checks, each with the time since the call.
    fn checks(&mut self, ms: u64) -> Result<Vec<(u64, Path)>> {
        let (start, mut all) = (self.script.now, Vec::new());
        for (at, out) in self.script.run(ms)? {
            all.extend(paths(&out)?.into_iter().map(|path| (at - start, path)));
        }
        Ok(all)
    }

    /// Lets time pass. Returns the outputs of its last millisecond.
    fn after(&mut self, ms: u64) -> Result<Outputs> {
        let last = self.script.run(ms)?.pop();
        let last = last.filter(|(at, _)| *at == self.script.now);
        Ok(last.context("nothing happens at that moment")?.1)
    }
}

/// A local socket and a remote address.
type Path = (u16, SocketAddr);

/// The paths of the checks among some outputs.
fn paths(out: &Outputs) -> Result<Vec<Path>> {
    let mut all = Vec::new();
    for event in out.events.iter().filter(|it| it["is"] == "checks") {
        let ip = serde_json::from_value(event["ip"].clone())?;
        for path in event["paths"].as_array().context("no paths")? {
            let (socket, port) = path
                .as_str()
                .and_then(|it| it.split_once(':'))
                .context("no path")?;
            all.push((socket.parse()?, SocketAddr::new(ip, port.parse()?)));
        }
    }
    Ok(all)
}
