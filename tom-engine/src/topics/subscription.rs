//! The state of one topic at this node, when it runs, and the requests that wait for its publications.

use alloc::vec::Vec;

use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::Below;
use super::cache::Cache;
use super::cursor::Cursor;
use super::lost::Lost;
use super::mesh::Peer;
use super::refused::Refused;
use super::search::Search;
use super::topic::Topic;
use super::tree::Tree;
use crate::api::{Code, Hex, Reply, RequestError, RequestId, reply};
use crate::context::{Alarm, Context};
use crate::sorted::SortedMap;

/// The most requests that may wait for a publication in one topic.
pub(super) const MAX_READERS: usize = 1_024;
/// A subscription runs at least this often, since it takes a new peer every hour. Spec TOP-3.
const LONGEST_SLEEP: Span = Span::from_secs(3_600);

/// A request that waits for a publication.
#[derive(Debug)]
struct Reader {
    request: RequestId,
    cursor: Cursor,
}

#[derive(Debug)]
pub(super) struct Subscription {
    pub(super) topic: Topic,
    /// How many applications have subscribed.
    pub(super) users: u32,
    /// That of this node's device.
    pub(super) class: u8,
    pub(super) peers: SortedMap<PublicKey, Peer>,
    pub(super) lost: Lost,
    pub(super) refused: Refused,
    pub(super) search: Search,
    pub(super) tree: Tree,
    pub(super) cache: Cache,
    pub(super) alarm: Alarm,
    readers: Vec<Reader>,
}

impl Subscription {
    pub(super) fn new(now: Instant, topic: Topic, class: u8) -> Self {
        Self {
            topic,
            users: 1,
            class,
            peers: SortedMap::new(),
            lost: Lost::new(now),
            refused: Refused::default(),
            search: Search::new(now),
            tree: Tree::default(),
            cache: Cache::default(),
            alarm: Alarm { at: now },
            readers: Vec::new(),
        }
    }

    pub(super) fn describe(&self) -> reply::Subscription {
        reply::Subscription {
            topic: Hex(self.topic.id.into()),
            peers: self.peers.len() as u32,
            received: self.tree.received,
            copies: self.tree.copies,
            given_up: None,
        }
    }

    /// Asks for a round, and runs in it.
    pub(super) fn wake(&mut self, cx: &mut dyn Context) {
        self.alarm.at = cx.now();
        cx.wake();
    }

    /// One that waits for room runs in every round, since any proof may have made some.
    pub(super) fn is_due(&self, now: Instant) -> bool {
        self.alarm.at <= now || self.tree.waits_for_room
    }

    pub(super) fn run(&mut self, cx: &mut dyn Context, below: &mut Below<'_>) {
        self.alarm.at = cx.now().plus(LONGEST_SLEEP);
        self.keep_mesh(cx, below);
        self.cache.run(cx.now(), &mut self.alarm);
        self.keep_tree(cx);
        self.answer_readers(cx);
    }

    pub(super) fn add_reader(&mut self, request: RequestId, cursor: Cursor) -> Result<(), Refusal> {
        if self.readers.len() >= MAX_READERS {
            return Err(Refusal::Backpressure);
        }
        self.readers.push(Reader { request, cursor });
        Ok(())
    }

    pub(super) fn remove_reader(&mut self, request: RequestId) {
        self.readers.retain(|reader| reader.request != request);
    }

    fn answer_readers(&mut self, cx: &mut dyn Context) {
        for reader in core::mem::take(&mut self.readers) {
            let page = self.cache.page(cx, &reader.cursor);
            if page.is_empty() {
                self.readers.push(reader);
            } else {
                cx.reply(reader.request, Ok(Reply::Publications(page)));
            }
        }
    }

    /// Tells those who wait that nothing more will come.
    pub(super) fn dismiss_readers(&mut self, cx: &mut dyn Context) {
        for reader in core::mem::take(&mut self.readers) {
            let error = RequestError::coded(Code::NotFound, "the subscription has ended");
            cx.reply(reader.request, Err(error));
        }
    }
}
