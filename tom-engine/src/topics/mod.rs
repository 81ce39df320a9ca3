//! Publish and subscribe. Only subscribers do the work. Spec: topics.
//!
//! This room holds a [`Subscription`] for each topic. A subscription finds a few other subscribers ([`search`]), keeps
//! them as its peers ([`mesh`]), passes publications along a tree among them ([`tree`]), keeps them for a while
//! ([`cache`]), and puts them in [`order`] for its readers ([`feed`]), each of which has a [`cursor`].
//!
//! What must stay true: only a node that has proven that it knows a topic's key becomes a peer; a publication is
//! checked before it is kept or passed on; and the publications of all topics together stay within one budget.

mod cache;
mod cursor;
mod feed;
mod forgotten;
mod lost;
mod mesh;
mod order;
mod refused;
mod search;
mod subscription;
#[cfg(test)]
mod tests;
mod topic;
mod tree;

use alloc::boxed::Box;
use alloc::{format, vec::Vec};

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::Instant;

use crate::api::{Code, Hex, RequestError, RequestId, reply, request};
use crate::context::Context;
use crate::directory::{Directory, Finding};
use crate::guard::Guard;
use crate::ports::Ports;
use crate::services::Services;
use crate::sorted::{SortedMap, sort_by_cached_key};
use crate::wire::roster::ShortId;
use crate::wire::topic::Frame;
use cache::Room;
use cursor::Cursor;
use subscription::Subscription;
use topic::Topic;

const MAX_TOPICS: usize = 64;
/// All topics together have one publisher for so many bytes of the budget.
const BYTES_PER_PUBLISHER: usize = 1_024;

/// The rooms that topics use.
pub(crate) struct Below<'a> {
    pub(crate) ports: &'a Ports,
    pub(crate) directory: &'a mut Directory,
    pub(crate) services: &'a Services,
}

impl Below<'_> {
    fn guard<'a>(&'a self, cx: &'a dyn Context) -> Guard<'a> {
        Guard::new(cx, self.ports, self.services)
    }
}

/// They are boxed, since the table moves its entries when one comes or goes.
type Subscriptions = SortedMap<ShortId, Box<Subscription>>;

#[derive(Debug)]
pub(crate) struct Topics {
    subscriptions: Subscriptions,
    /// The bytes that all publications may take.
    budget: usize,
    rng: Drbg,
}

impl Topics {
    pub(crate) const fn new(rng: Drbg, budget: usize) -> Self {
        Self {
            subscriptions: SortedMap::new(),
            budget,
            rng,
        }
    }

    pub(crate) const fn is_idle(&self) -> bool {
        self.subscriptions.is_empty()
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        let subscriptions = self.subscriptions.values();
        subscriptions
            .map(|subscription| subscription.alarm.at)
            .min()
    }

    fn room(&self) -> Room {
        let subscriptions = self.subscriptions.values();
        let publishers = subscriptions.map(|it| it.cache.active_publishers()).sum();
        Room {
            budget: self.budget,
            free_publishers: (self.budget / BYTES_PER_PUBLISHER).saturating_sub(publishers),
        }
    }

    /// The largest topic makes room. Spec TOP-9.
    fn evict_beyond_budget(&mut self) -> Option<()> {
        loop {
            let caches = self.subscriptions.values().map(|it| &it.cache);
            if caches.map(|cache| cache.used()).sum::<usize>() <= self.budget {
                return Some(());
            }
            let caches = self.subscriptions.values_mut().map(|it| &mut it.cache);
            caches.max_by_key(|cache| cache.used())?.evict()?;
        }
    }

    /// Begins a subscription, or counts one more user of it.
    pub(crate) fn subscribe(
        &mut self,
        cx: &dyn Context,
        directory: &mut Directory,
        request: &request::Subscribe,
    ) -> Result<reply::Subscription, RequestError> {
        let topic = Topic::from_request(request)?;
        if let Some(subscription) = self.subscriptions.get_mut(&topic.id) {
            subscription.users = subscription.users.saturating_add(1);
            subscription.cache.note_new_reader();
            return Ok(subscription.describe());
        }
        if self.subscriptions.len() >= MAX_TOPICS {
            return Err(RequestError::coded(
                Code::Limit,
                format!("this node has {MAX_TOPICS} topics; unsubscribe from one"),
            ));
        }
        let subscription = Box::new(Subscription::new(cx.now(), topic, cx.device_class()));
        if subscription.takes_peers() {
            directory.list(cx, subscription.topic.listed_as(), &[], None)?;
        }
        let description = subscription.describe();
        self.subscriptions
            .insert(subscription.topic.id, subscription);
        Ok(description)
    }

    /// The subscription ends with its last user.
    pub(crate) fn unsubscribe(
        &mut self,
        cx: &mut dyn Context,
        directory: &mut Directory,
        request: &request::Unsubscribe,
    ) -> Result<(), RequestError> {
        let subscription = wake_requested(&mut self.subscriptions, cx, &request.topic)?;
        subscription.users -= 1;
        if subscription.users > 0 {
            return Ok(());
        }
        directory.withdraw(cx, subscription.topic.listed_as());
        subscription.leave_mesh(cx, &mut self.rng);
        subscription.dismiss_readers(cx);
        let id = subscription.topic.id;
        self.subscriptions.remove(&id);
        Ok(())
    }

    pub(crate) fn list(&self) -> Vec<reply::Subscription> {
        let subscriptions = self.subscriptions.values();
        subscriptions
            .map(|subscription| subscription.describe())
            .collect()
    }

    pub(crate) fn publish(
        &mut self,
        cx: &mut dyn Context,
        below: &Below<'_>,
        request: &request::Publish,
    ) -> Result<reply::Subscription, RequestError> {
        let room = self.room();
        let subscription = wake_requested(&mut self.subscriptions, cx, &request.topic)?;
        subscription.publish(cx, below, &mut self.rng, request, room)?;
        let description = subscription.describe();
        self.evict_beyond_budget();
        Ok(description)
    }

    /// Returns `None` if the request waits for a publication. Its reply then comes later.
    pub(crate) fn publications(
        &mut self,
        cx: &mut dyn Context,
        id: RequestId,
        request: &request::Publications,
    ) -> Result<Option<Vec<reply::Publication>>, RequestError> {
        let subscription = wake_requested(&mut self.subscriptions, cx, &request.topic)?;
        let cursor = Cursor::of(request)?;
        let page = subscription.cache.page(cx, &cursor);
        if page.is_empty() && request.wait {
            subscription.add_reader(id, cursor)?;
            return Ok(None);
        }
        Ok(Some(page))
    }

    pub(crate) fn cancel(&mut self, request: RequestId) {
        for subscription in self.subscriptions.values_mut() {
            subscription.remove_reader(request);
        }
    }

    /// Those whose grants let somebody publish here.
    pub(crate) fn owners(&self) -> impl Iterator<Item = PublicKey> {
        let subscriptions = self.subscriptions.values();
        subscriptions.filter_map(|subscription| subscription.topic.name.owner)
    }

    /// Spec TOP-10.
    pub(crate) fn on_return(&mut self, now: Instant) {
        for subscription in self.subscriptions.values_mut() {
            subscription.search.look_again();
            subscription.alarm.at = now;
        }
    }

    /// Whether a frame is for a topic that this node has subscribed to.
    pub(crate) fn admits(&self, frame: &[u8]) -> bool {
        let [_frame_type, fields @ ..] = frame else {
            return false;
        };
        let id = fields.first_chunk();
        id.is_some_and(|id| self.subscriptions.contains_key(id))
    }

    /// Spec TOP-2.
    pub(crate) fn on_frame(
        &mut self,
        cx: &mut dyn Context,
        below: &mut Below<'_>,
        from: PublicKey,
        bytes: &[u8],
    ) {
        let Some((id, frame)) = Frame::parse(bytes) else {
            // Malformed, or of a later release. Spec TOP-1.
            return;
        };
        let room = self.room();
        let Some(subscription) = self.subscriptions.get_mut(&id) else {
            // The subscription has ended since the frame was admitted.
            return;
        };
        subscription.wake(cx);
        let is_from_subscriber = match &frame {
            Frame::Join(proof) | Frame::Welcome(proof) | Frame::Refer(proof, _) => {
                *proof == subscription.topic.proof(&from, &cx.address())
            }
            Frame::Publish(_) | Frame::Have(_) | Frame::Graft(_) | Frame::Prune => {
                subscription.hear_peer(cx.now(), &from)
            }
        };
        if !is_from_subscriber {
            return;
        }
        match frame {
            Frame::Join(_) => subscription.on_join(cx, &mut self.rng, from),
            Frame::Welcome(_) => subscription.on_welcome(cx, &mut self.rng, from),
            Frame::Refer(_, others) => subscription.on_refer(cx.now(), from, others),
            Frame::Publish(publication) => {
                subscription.on_publish(cx, below, from, &publication, room);
                self.evict_beyond_budget();
            }
            Frame::Have(ids) => subscription.on_have(cx.now(), from, ids),
            Frame::Graft(ids) => subscription.on_graft(from, ids),
            Frame::Prune => subscription.on_prune(from),
        }
    }

    /// Takes what the directory has found, if one of the subscriptions has asked for it.
    pub(crate) fn take_subscribers(&mut self, now: Instant, finding: Finding) {
        for subscription in self.subscriptions.values_mut() {
            if subscription.search.awaits_lookup(finding.lookup) {
                let mut subscribers = finding.providers;
                shuffle(&mut subscribers, &mut self.rng);
                subscription.search.end_lookup(now, subscribers);
                subscription.alarm.at = now;
                return;
            }
        }
    }

    pub(crate) fn run(&mut self, cx: &mut dyn Context, below: &mut Below<'_>) {
        let now = cx.now();
        for subscription in self.subscriptions.values_mut() {
            if subscription.is_due(now) {
                subscription.run(cx, below);
            }
        }
    }
}

/// Finds the subscription that a request names, and lets it run in the next round.
fn wake_requested<'a>(
    subscriptions: &'a mut Subscriptions,
    cx: &mut dyn Context,
    Hex(id): &Hex,
) -> Result<&'a mut Subscription, RequestError> {
    let id = ShortId::try_from(id.as_slice()).ok();
    let Some(subscription) = id.and_then(|id| subscriptions.get_mut(&id)) else {
        return Err(RequestError::coded(
            Code::NotFound,
            "this node has not subscribed to that topic",
        ));
    };
    subscription.wake(cx);
    Ok(subscription)
}

/// Puts subscribers into a random order, so that not everybody asks the same ones.
fn shuffle(subscribers: &mut [PublicKey], rng: &mut Drbg) {
    sort_by_cached_key(subscribers, |_| rng.next_u64());
}
