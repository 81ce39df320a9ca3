//! The DHT as the board of a rendezvous. A slot is read often, so most reads ask only one of its holders.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::Instant;
use tom_core::identity::{Keys, SoftKeys};
use tom_engine::{BoardAnswer, Slot};

use super::client::{Client, lock};
use super::krpc::{Item, Name, Query};
use super::lookup::{Found, keep_newer};

/// More than the engine reads on one day.
const MAX_WATCHED: usize = 128;
/// Only the nearest holders are read, since the writer has probably found these too.
const READ_HOLDERS: usize = 3;
/// A lookup may have missed the nearest nodes, and those change. So it is repeated, each time four times as late.
const FIRST_TRUST: Duration = Duration::from_secs(15);
const LONGEST_TRUST: Duration = Duration::from_secs(3_600);

struct Watched {
    found: Found,
    since: Instant,
    trust: Duration,
}

/// A lookup goes on after it has reported an item, and the slot's next read waits for its end.
type Watch = Arc<tokio::sync::Mutex<Option<Watched>>>;

pub(super) struct Board {
    pub(super) client: Arc<Client>,
    /// The one that was read last comes first.
    watches: Mutex<VecDeque<(Slot, Watch)>>,
}

fn record_of(item: &Item) -> BoardAnswer {
    BoardAnswer::Record(item.value.clone())
}

impl Board {
    pub(super) fn new(client: Arc<Client>) -> Self {
        Self {
            client,
            watches: Mutex::default(),
        }
    }

    pub(super) async fn write(&self, slot: Slot, record: Vec<u8>) -> BoardAnswer {
        let keys = SoftKeys::from_seed(slot.signing_seed());
        if self.client.put(&keys, "", record).await {
            BoardAnswer::Stored
        } else {
            BoardAnswer::Silent
        }
    }

    /// Answers at the first new item, or else at the end.
    pub(super) async fn read(&self, slot: Slot, asker: oneshot::Sender<BoardAnswer>) {
        let mut asker = Some(asker);
        let mut answer = |answer| asker.take().map(|asker| asker.send(answer));
        let watch = self.watch_of(slot);
        let mut watched = watch.lock().await;
        let on_item = |item: &Item| _ = answer(record_of(item));
        *watched = self.refresh(slot, watched.take(), on_item).await;
        answer(watched.as_ref().map_or(BoardAnswer::Silent, |watched| {
            (watched.found.item.as_ref()).map_or(BoardAnswer::Empty, record_of)
        }));
    }

    fn watch_of(&self, slot: Slot) -> Watch {
        let mut all = lock(&self.watches);
        let at = all.iter().position(|(other, _)| *other == slot);
        let (_, watch) = at
            .and_then(|at| all.remove(at))
            .unwrap_or_else(|| (slot, Watch::default()));
        all.push_front((slot, watch.clone()));
        all.truncate(MAX_WATCHED);
        watch
    }

    async fn refresh(
        &self,
        slot: Slot,
        earlier: Option<Watched>,
        on_item: impl FnMut(&Item),
    ) -> Option<Watched> {
        let key = *SoftKeys::from_seed(slot.signing_seed()).public();
        let name = Name {
            key,
            salt: String::new(),
        };
        let (mut trust, mut known) = (FIRST_TRUST, None);
        if let Some(mut watched) = earlier {
            if watched.since.elapsed() < watched.trust
                && self.ask_holder(&name, &mut watched.found).await
            {
                return Some(watched);
            }
            (trust, known) = (LONGEST_TRUST.min(4 * watched.trust), watched.found.item);
        }
        let mut found = self.client.look_for_newer(&name, known, on_item).await?;
        found.holders.truncate(READ_HOLDERS);
        Some(Watched {
            found,
            since: Instant::now(),
            trust,
        })
    }

    /// Asks the holders in turn until one answers. Returns false if none does.
    async fn ask_holder(&self, name: &Name, found: &mut Found) -> bool {
        for _ in 0..found.holders.len() {
            found.holders.rotate_left(1);
            let query = Query::get(name, found.item.as_ref());
            if let Some(reply) = self.client.ask(found.holders[0], query).await {
                keep_newer(name, &mut found.item, reply.item);
                return true;
            }
        }
        false
    }
}
