//! Finds the nodes that are nearest to an item, and reads or writes it there.

use std::net::SocketAddrV4;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use tokio::time::{Instant, timeout_at};
use tom_core::identity::Keys;

use super::client::Client;
use super::krpc::{Item, Name, Node, NodeId, Query, Reply};

/// So many nodes store an item.
const HOLDERS: usize = 6;
/// A lookup begins with so many known nodes, and asks no more than the second number.
const FIRST_CANDIDATES: usize = 16;
const MAX_QUERIES: usize = 96;
/// A third of the nodes may be dead. A lookup goes on without one that takes longer than this, and twice as long as any
/// that has answered.
const LEAST_PATIENCE: Duration = Duration::from_millis(400);

#[derive(Debug)]
pub(super) struct Holder {
    pub(super) addr: SocketAddrV4,
    token: Vec<u8>,
}

#[derive(Debug)]
pub(super) struct Found {
    /// The nearest comes first.
    pub(super) holders: Vec<Holder>,
    pub(super) item: Option<Item>,
}

#[derive(Debug, PartialEq, Eq)]
enum State {
    New,
    Asked(Instant),
    Answered { token: Vec<u8> },
    Failed,
}

struct Candidate {
    addr: SocketAddrV4,
    distance: NodeId,
    state: State,
}

struct Lookup<'a> {
    client: &'a Client,
    name: &'a Name,
    /// The nearest comes first.
    candidates: Vec<Candidate>,
    item: Option<Item>,
    patience: Duration,
}

/// Replaces an item by a newer one that is genuine.
pub(super) fn keep_newer(name: &Name, known: &mut Option<Item>, other: Option<Item>) {
    if let Some(other) = other
        && known
            .as_ref()
            .is_none_or(|known| known.sequence < other.sequence)
        && name.has_signed(&other)
    {
        *known = Some(other);
    }
}

impl Lookup<'_> {
    /// Only one node at each IP address counts, so no reply can aim many queries at one machine.
    fn add(&mut self, nodes: Vec<Node>) {
        let target = self.name.target();
        for Node { id, addr } in nodes {
            let is_same = |other: &Candidate| {
                other.addr == addr || other.addr.ip() == addr.ip() && !addr.ip().is_loopback()
            };
            if self.client.known.is_usable(addr.into()) && !self.candidates.iter().any(is_same) {
                let distance = std::array::from_fn(|at| id[at] ^ target[at]);
                self.candidates.push(Candidate {
                    addr,
                    distance,
                    state: State::New,
                });
            }
        }
        self.candidates.sort_by_key(|candidate| candidate.distance);
    }

    /// Those that hold the item, or may turn out to.
    fn nearest(&mut self) -> impl Iterator<Item = &mut Candidate> {
        let patience = self.patience;
        let counts = move |candidate: &&mut Candidate| match candidate.state {
            State::New | State::Answered { .. } => true,
            State::Asked(since) => since.elapsed() < patience,
            State::Failed => false,
        };
        self.candidates.iter_mut().filter(counts).take(HOLDERS)
    }

    fn take_reply(&mut self, addr: SocketAddrV4, reply: Option<Reply>) {
        let Some(candidate) = self.candidates.iter_mut().find(|it| it.addr == addr) else {
            return;
        };
        let before = std::mem::replace(&mut candidate.state, State::Failed);
        let (State::Asked(since), Some(mut reply)) = (before, reply) else {
            return;
        };
        if let Some(token) = reply.token {
            candidate.state = State::Answered { token };
        }
        self.patience = self.patience.max(2 * since.elapsed());
        keep_newer(self.name, &mut self.item, reply.item);
        reply.nodes.truncate(2 * FIRST_CANDIDATES);
        self.add(reply.nodes);
    }

    async fn run(&mut self) {
        let client = self.client;
        let mut replies = FuturesUnordered::new();
        let mut queries = 0;
        loop {
            let query = Query::get(self.name, self.item.as_ref());
            let mut answered = 0;
            let mut asked_since = Vec::new();
            for candidate in self.nearest() {
                if candidate.state == State::New && queries < MAX_QUERIES {
                    queries += 1;
                    let addr = candidate.addr;
                    let turn = client.take_turn(addr);
                    candidate.state = State::Asked(turn);
                    let reply = client.ask_at(turn, addr, query.clone());
                    replies.push(async move { (addr, reply.await) });
                }
                match candidate.state {
                    State::Asked(since) => asked_since.push(since),
                    State::Answered { .. } => answered += 1,
                    State::New | State::Failed => {}
                }
            }
            if answered == HOLDERS || replies.is_empty() {
                return;
            }
            let next = match asked_since.into_iter().min() {
                Some(since) => timeout_at(since + self.patience, replies.next())
                    .await
                    .ok()
                    .flatten(),
                None => replies.next().await,
            };
            if let Some((addr, reply)) = next {
                self.take_reply(addr, reply);
            }
        }
    }
}

impl Client {
    async fn look_up_from(&self, name: &Name, nodes: Vec<Node>) -> Option<Found> {
        let mut lookup = Lookup {
            client: self,
            name,
            candidates: Vec::new(),
            item: None,
            patience: LEAST_PATIENCE,
        };
        lookup.add(nodes);
        lookup.candidates.truncate(FIRST_CANDIDATES);
        lookup.run().await;
        let mut holders = Vec::new();
        for Candidate { addr, state, .. } in lookup.candidates {
            if let State::Answered { token } = state {
                holders.push(Holder { addr, token });
            }
        }
        holders.truncate(HOLDERS);
        if holders.is_empty() {
            return None;
        }
        self.known.remember();
        Some(Found {
            holders,
            item: lookup.item,
        })
    }

    /// Routers store nothing, and only name nodes.
    async fn enter_at(&self, addr: SocketAddrV4, name: &Name) -> Option<Vec<Node>> {
        let query = Query::find_node(&name.target());
        let mut reply = match self.ask(addr, query.clone()).await {
            Some(reply) => reply,
            None => self.ask(addr, query).await?,
        };
        reply.nodes.push(Node { id: reply.id, addr });
        Some(reply.nodes)
    }

    /// `None`: the DHT does not answer.
    pub(super) async fn look_up(&self, name: &Name) -> Option<Found> {
        if let Some(found) = self.look_up_from(name, self.known.nodes()).await {
            return Some(found);
        }
        let entries = self.known.entries().await.into_iter();
        let mut answers: FuturesUnordered<_> =
            entries.map(|addr| self.enter_at(addr, name)).collect();
        while let Some(nodes) = answers.next().await {
            if let Some(found) = self.look_up_from(name, nodes.unwrap_or_default()).await {
                return Some(found);
            }
        }
        self.known.note_silence();
        None
    }

    /// Returns whether any node has stored it. Spec RDV-14.
    pub(super) async fn put(&self, keys: &(dyn Keys + Sync), salt: &str, value: Vec<u8>) -> bool {
        let name = Name {
            key: *keys.public(),
            salt: salt.into(),
        };
        let Some(found) = self.look_up(&name).await else {
            return false;
        };
        let next = found.item.map_or(0, |item| item.sequence.saturating_add(1));
        let sequence = next.max(tom_host::clock::unix_ms().cast_signed());
        let item = name.sign(keys, sequence, value);
        let put = |holder: &Holder| self.ask(holder.addr, Query::put(&name, &item, &holder.token));
        let replies = join_all(found.holders.iter().map(put)).await;
        replies.iter().any(Option::is_some)
    }
}
