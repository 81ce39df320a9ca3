//! Publish and subscribe. Only subscribers do the work. Spec: topics.

mod mesh;
mod tree;

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::{format, vec::Vec};

use tom_core::entropy::Drbg;
use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};

use crate::Engine;
use crate::api::{Hex, Reply, Request, RequestError, RequestId, reply, request};
use crate::directory::Topic as Name;
use crate::ports::{Port, live_payload};
use crate::services::parse_topic;
use crate::sorted::{SortedMap, SortedSet};
use crate::wire::Hash;
use crate::wire::roster::{PHONE, ShortId};
use crate::wire::topic::{self, Frame};

const MAX_TOPICS: usize = 64;
const MAX_READERS: usize = 64;

#[derive(Debug)]
struct Peer {
    is_eager: bool,
    heard: Instant,
    is_probed: bool,
    /// The publications to send to it, and those to name.
    queue: VecDeque<ShortId>,
    news: Vec<ShortId>,
}

#[derive(Debug)]
struct Subscription {
    id: ShortId,
    key: Hash,
    /// The service that an owner's grants name, and that owner.
    name: Name,
    /// How many applications have subscribed.
    users: u32,
    takes_peers: bool,
    peers: SortedMap<PublicKey, Peer>,
    search: mesh::Search,
    tree: tree::Tree,
    readers: Vec<(RequestId, u64)>,
    wake_at: Instant,
}

impl Subscription {
    /// Whether a timer has run out. If not, the subscription is woken for it.
    fn is_due(&mut self, now: Instant, at: Instant) -> bool {
        if at > now {
            self.wake_at = self.wake_at.min(at);
        }
        at <= now
    }

    const fn listed_as(&self) -> Name {
        Name {
            service: self.id,
            owner: None,
        }
    }

    fn describe(&self) -> reply::Subscription {
        reply::Subscription {
            topic: Hex(self.id.into()),
            peers: self.peers.len() as u32,
            received: self.tree.received,
            copies: self.tree.copies,
        }
    }
}

#[derive(Debug)]
pub(crate) struct Topics {
    /// Boxed, since a subscription is taken out and put back for each frame.
    all: SortedMap<ShortId, Box<Subscription>>,
    /// Those whose queues wait for room.
    waiting: SortedSet<ShortId>,
    /// The bytes that all publications may take.
    budget: usize,
    rng: Drbg,
}

impl Topics {
    pub(crate) const fn new(rng: Drbg, budget: usize) -> Self {
        Self {
            all: SortedMap::new(),
            waiting: SortedSet::new(),
            budget,
            rng,
        }
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.all.values().map(|topic| topic.wake_at).min()
    }

    pub(crate) fn admits(&self, bytes: &[u8]) -> bool {
        bytes
            .get(1..)
            .and_then(<[u8]>::first_chunk)
            .is_some_and(|id| self.all.contains_key(id))
    }

    pub(crate) fn cancel(&mut self, request: RequestId) {
        self.all
            .values_mut()
            .for_each(|topic| topic.readers.retain(|(id, _)| *id != request));
    }
}

impl<K: Keys> Engine<K> {
    /// Lends a subscription out of its table.
    fn with_topic<T>(
        &mut self,
        id: &[u8],
        work: impl FnOnce(&mut Self, &mut Subscription) -> T,
    ) -> Option<T> {
        let mut topic = self
            .topics
            .all
            .remove(id.first_chunk::<8>().filter(|_| id.len() == 8)?)?;
        let result = work(self, &mut topic);
        (topic.wake_at, self.live.is_due) = (self.now, true);
        if topic.users > 0 {
            self.topics.all.insert(topic.id, topic);
        }
        Some(result)
    }

    fn tell_subscriber(&mut self, topic: &ShortId, to: PublicKey, frame: &Frame<'_>) {
        let mut payload = live_payload(Port::TOPICS, 0, 0);
        frame.write(topic, &mut payload);
        self.send_loose(to, &payload);
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others are handled before"
    )]
    pub(crate) fn handle_for_topics(
        &mut self,
        id: RequestId,
        request: Request,
    ) -> Result<Option<Reply>, RequestError> {
        let result = match request {
            Request::Subscribe(request) => {
                return self
                    .subscribe(&request)
                    .map(|topic| Some(Reply::Subscription(topic)));
            }
            Request::Subscriptions(_) => {
                return Ok(Some(Reply::Subscriptions(
                    self.topics
                        .all
                        .values()
                        .map(|topic| topic.describe())
                        .collect(),
                )));
            }
            Request::Unsubscribe(request) => self.with_topic(&request.topic.0, |engine, topic| {
                engine.unsubscribe(topic);
                Ok(Some(Reply::OK))
            }),
            Request::Publish(request) => self.with_topic(&request.topic.0, |engine, topic| {
                engine.publish(topic, &request)?;
                Ok(Some(Reply::Subscription(topic.describe())))
            }),
            Request::Publications(request) => self.with_topic(&request.topic.0, |_, topic| {
                match topic.tree.page(request.after) {
                    page if !page.is_empty() || !request.wait => {
                        Ok(Some(Reply::Publications(page)))
                    }
                    _ if topic.readers.len() >= MAX_READERS => Err(Refusal::Backpressure.into()),
                    _ => {
                        topic.readers.push((id, request.after));
                        Ok(None)
                    }
                }
            }),
            _ => return Err(RequestError::input("this request is not known")),
        };
        result.unwrap_or_else(|| {
            Err(RequestError::input(
                "this node has not subscribed to that topic",
            ))
        })
    }

    fn subscribe(
        &mut self,
        request: &request::Subscribe,
    ) -> Result<reply::Subscription, RequestError> {
        let (name, text) = (
            parse_topic(&request.name)?,
            request.name.split('@').next().unwrap_or_default(),
        );
        let key = topic::key(
            text,
            name.owner.as_ref(),
            request.secret.as_deref().unwrap_or_default().as_bytes(),
        );
        let id = topic::id(&key);
        if let Some(topic) = self.topics.all.get_mut(&id) {
            topic.users = topic.users.saturating_add(1);
            return Ok(topic.describe());
        } else if self.topics.all.len() >= MAX_TOPICS {
            return Err(RequestError::input(format!(
                "this node has {MAX_TOPICS} topics; unsubscribe from one"
            )));
        }
        let (search, tree) = (mesh::Search::new(self.now), tree::Tree::default());
        let topic = Subscription {
            id,
            key,
            name,
            users: 1,
            takes_peers: self.class() > PHONE,
            peers: SortedMap::new(),
            search,
            tree,
            readers: Vec::new(),
            wake_at: self.now,
        };
        if topic.takes_peers {
            self.offer_in_directory(topic.listed_as(), &[], None)?;
        }
        let topic = self.topics.all.entry(id).or_insert(Box::new(topic));
        Ok(topic.describe())
    }

    fn unsubscribe(&mut self, topic: &mut Subscription) {
        topic.users -= 1;
        if topic.users > 0 {
            return;
        }
        self.withdraw_from_directory(topic.listed_as());
        topic.peers.keys().for_each(|peer| self.refer(topic, *peer));
        for (request, _) in core::mem::take(&mut topic.readers) {
            self.reply(
                request,
                Err(RequestError::input("the subscription has ended")),
            );
        }
    }

    /// Spec TOP-2.
    pub(crate) fn on_topic_frame(&mut self, from: PublicKey, bytes: &[u8]) -> Option<()> {
        let (id, frame) = Frame::parse(bytes)?;
        self.with_topic(&id, |engine, topic| {
            if let Frame::Join(proof) | Frame::Welcome(proof) | Frame::Refer(proof, _) = frame {
                (proof == topic::proof(&topic.key, &from, &engine.address())).then_some(())?;
                engine.on_mesh_frame(topic, from, frame);
                return Some(());
            }
            let peer = topic.peers.get_mut(&from)?;
            (peer.heard, peer.is_probed) = (engine.now, false);
            engine.on_tree_frame(topic, from, frame)
        })?
    }

    pub(crate) fn continue_topics(&mut self) {
        let (now, waiting) = (self.now, core::mem::take(&mut self.topics.waiting));
        let due = self
            .topics
            .all
            .values()
            .filter(|topic| topic.wake_at <= now || waiting.contains(&topic.id));
        for id in due.map(|topic| topic.id).collect::<Vec<_>>() {
            let Some(mut topic) = self.topics.all.remove(&id) else {
                continue;
            };
            topic.wake_at = now.plus(Span::from_secs(3_600));
            self.keep_mesh(&mut topic);
            self.keep_tree(&mut topic);
            for (request, after) in core::mem::take(&mut topic.readers) {
                match topic.tree.page(after) {
                    page if page.is_empty() => topic.readers.push((request, after)),
                    page => self.reply(request, Ok(Reply::Publications(page))),
                }
            }
            self.topics.all.insert(id, topic);
        }
    }
}
