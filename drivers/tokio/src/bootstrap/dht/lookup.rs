//! Runs a [`Search`] for the nodes that are nearest to an item, and reads or writes it there.

use std::net::SocketAddrV4;

use futures_util::future::{BoxFuture, join_all};
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use tokio::time::{Instant, timeout_at};
use tom_core::identity::Keys;

use super::client::Client;
use super::krpc::{Answer, Item, Name, Node, NodeId, Query, Reply};
use super::search::{HOLDERS, Permit, Search};

/// A lookup begins with so many known nodes.
const FIRST_CANDIDATES: usize = 32;
/// libtorrent names 8, and its router 16.
const MAX_NAMED: usize = 32;

#[derive(Debug)]
pub(super) struct Found {
    /// The best comes first.
    pub(super) holders: Vec<SocketAddrV4>,
    pub(super) item: Option<Item>,
}

enum Event {
    Answer(SocketAddrV4, NodeId, Option<Answer>),
    Entries(Vec<SocketAddrV4>),
    Named(Vec<Node>),
}

struct Lookup<'a> {
    client: &'a Client,
    name: &'a Name,
    began: Instant,
    search: Search,
    item: Option<Item>,
    awaited: FuturesUnordered<BoxFuture<'a, Event>>,
}

/// Replaces an item by a newer one that is genuine. Returns whether it has.
pub(super) fn keep_newer(name: &Name, known: &mut Option<Item>, other: Option<Item>) -> bool {
    let is_newer = |other: &Item| known.as_ref().is_none_or(|it| it.sequence < other.sequence);
    let newer = other.filter(|other| is_newer(other) && name.has_signed(other));
    newer.map(|newer| *known = Some(newer)).is_some()
}

impl<'a> Lookup<'a> {
    fn new(client: &'a Client, name: &'a Name, item: Option<Item>) -> Self {
        let mut lookup = Self {
            client,
            name,
            began: Instant::now(),
            search: Search::new(name.target()),
            item,
            awaited: FuturesUnordered::new(),
        };
        let mut known = client.known.nodes();
        known.sort_by_key(|node| lookup.search.distance(&node.id));
        known.truncate(FIRST_CANDIDATES);
        lookup.add(&known);
        lookup
    }

    /// Returns whether any of them is credible.
    fn add(&mut self, nodes: &[Node]) -> bool {
        let mut is_helpful = false;
        for node in nodes.iter().take(MAX_NAMED) {
            if self.client.known.is_usable(node.addr.into()) && !self.search.is_forged(&node.id) {
                self.search.add(node);
                is_helpful = true;
            }
        }
        is_helpful
    }

    fn ask_nearest(&mut self) -> Option<()> {
        let client = self.client;
        loop {
            // An id that lasted would let the DHT follow this node. Spec RDV-17.
            let own_id = tom_host::random().ok()?;
            let (addr, turn) = (self.search).next(Instant::now(), |it| client.take_turn(it))?;
            let query = Query::get(self.name, self.item.as_ref());
            let answer = client.ask_at(turn, addr, own_id, query);
            let event = answer.map(move |answer| Event::Answer(addr, own_id, answer));
            self.awaited.push(event.boxed());
        }
    }

    /// Returns whether it has brought a newer item.
    fn take_reply(&mut self, addr: SocketAddrV4, own_id: NodeId, reply: Reply) -> bool {
        let from = Node { id: reply.id, addr };
        let permit = reply.token.map(|token| Permit { own_id, token });
        let stores = permit.is_some();
        self.search.note_reply(Instant::now(), &from, permit);
        if self.add(&reply.nodes) && stores && !self.search.is_forged(&from.id) {
            self.client.known.note(from);
        }
        keep_newer(self.name, &mut self.item, reply.item)
    }

    /// `on_item` gets each newer item as soon as it is found.
    async fn run(&mut self, mut on_item: impl FnMut(&Item)) {
        let (client, name) = (self.client, self.name);
        let mut has_entered = false;
        loop {
            self.ask_nearest();
            let deadline = self.search.deadline(Instant::now());
            if deadline.is_none() {
                let holders = self.search.valid_holders();
                if holders >= HOLDERS {
                    return;
                }
                // The known nodes have failed, or only ones without a valid id have answered.
                if holders < HOLDERS / 2 && !std::mem::replace(&mut has_entered, true) {
                    let entries = client.known.entries().map(Event::Entries);
                    self.awaited.push(entries.boxed());
                }
            }
            let event = match deadline {
                Some(deadline) => match timeout_at(deadline, self.awaited.next()).await {
                    Ok(event) => event,
                    Err(_) => continue,
                },
                None => self.awaited.next().await,
            };
            match event {
                None => return,
                Some(Event::Answer(addr, own_id, Some(Answer::Reply(reply)))) => {
                    if self.take_reply(addr, own_id, reply) {
                        self.item.iter().for_each(&mut on_item);
                    }
                }
                Some(Event::Answer(addr, ..)) => self.search.note_failure(addr),
                Some(Event::Entries(entries)) => {
                    let enter = |addr| client.enter_at(addr, name).map(Event::Named).boxed();
                    self.awaited.extend(entries.into_iter().map(enter));
                }
                Some(Event::Named(nodes)) => _ = self.add(&nodes),
            }
        }
    }

    /// The nodes that take the item.
    fn finish(&self) -> Vec<(SocketAddrV4, Permit)> {
        let holders = self.search.holders(Instant::now());
        if holders.is_empty() {
            self.client.known.note_silence();
        } else {
            self.client.known.remember();
        }
        holders
    }

    /// The manual's "Troubleshooting" explains this line.
    fn log(&self, purpose: &str, outcome: std::fmt::Arguments<'_>) {
        let (asked, answered) = (self.search.asked, self.search.answered());
        let secs = self.began.elapsed().as_secs_f32();
        tracing::info!(
            "DHT {purpose}: asked {asked} nodes, {answered} answered, {outcome}, in {secs:.1} s"
        );
    }
}

impl Client {
    /// Routers store nothing, and only name nodes.
    async fn enter_at(&self, addr: SocketAddrV4, name: &Name) -> Vec<Node> {
        for _ in 0..2 {
            if let Some(mut reply) = self.ask(addr, Query::find_node(&name.target())).await {
                reply.nodes.insert(0, Node { id: reply.id, addr });
                return reply.nodes;
            }
        }
        Vec::new()
    }

    /// `None`: the DHT does not answer.
    pub(super) async fn look_up(&self, name: &Name) -> Option<Found> {
        self.look_for_newer(name, None, |_| {}).await
    }

    /// The same, and `on_item` gets each item that is newer than `known` as soon as it is found.
    pub(super) async fn look_for_newer(
        &self,
        name: &Name,
        known: Option<Item>,
        on_item: impl FnMut(&Item),
    ) -> Option<Found> {
        let mut lookup = Lookup::new(self, name, known.clone());
        lookup.run(on_item).await;
        let holders = Vec::from_iter(lookup.finish().into_iter().map(|(addr, _)| addr));
        let found = if lookup.item == known { "no" } else { "a" };
        lookup.log("read", format_args!("{found} new record"));
        let item = lookup.item.take();
        (!holders.is_empty()).then_some(Found { holders, item })
    }

    /// Returns whether any node has stored it, or a newer one. Spec RDV-14.
    pub(super) async fn put(&self, keys: &(dyn Keys + Sync), salt: &str, value: Vec<u8>) -> bool {
        let name = Name {
            key: *keys.public(),
            salt: salt.into(),
        };
        // A token from one network must not be shown from the next. Spec RDV-17.
        let mut lookup = loop {
            let (network, mut lookup) = (self.network(), Lookup::new(self, &name, None));
            lookup.run(|_| {}).await;
            if network == self.network() {
                break lookup;
            }
        };
        let next = (lookup.item.take()).map_or(0, |item| item.sequence.saturating_add(1));
        let sequence = next.max(tom_host::clock::unix_ms().cast_signed());
        let item = name.sign(keys, sequence, value);
        let put = |(addr, permit): (SocketAddrV4, Permit)| {
            let query = Query::put(&name, &item, &permit.token);
            self.ask_at(self.take_turn(addr), addr, permit.own_id, query)
        };
        let answers = join_all(lookup.finish().into_iter().map(put)).await;
        let answers = answers.iter().flatten();
        let stored = answers.filter(|it| it.confirms_put()).count();
        lookup.log("write", format_args!("{stored} stored it"));
        stored > 0
    }
}
