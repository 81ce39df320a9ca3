//! The DHT as the board of a rendezvous. A slot is read often, so most reads ask only one of its holders.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::Instant;
use tom_core::identity::{Keys, SoftKeys};
use tom_engine::{BoardAnswer, Slot};

use super::client::{Client, lock};
use super::krpc::{Name, Query};
use super::lookup::{Found, keep_newer};

/// More than the engine reads on one day.
const MAX_WATCHED: usize = 96;
/// Only the nearest holders are read, since the writer has probably found these too.
const READ_HOLDERS: usize = 3;
/// A lookup may have missed the nearest nodes, and those change. So it is repeated, each time four times as late.
const FIRST_TRUST: Duration = Duration::from_secs(15);
const LONGEST_TRUST: Duration = Duration::from_secs(3_600);

struct Watched {
    slot: Slot,
    found: Found,
    since: Instant,
    trust: Duration,
}

pub(super) struct Board {
    pub(super) client: Arc<Client>,
    /// The one that was read last comes first.
    watched: Mutex<VecDeque<Watched>>,
}

impl Board {
    pub(super) fn new(client: Arc<Client>) -> Self {
        Self {
            client,
            watched: Mutex::default(),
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

    pub(super) async fn read(&self, slot: Slot) -> BoardAnswer {
        let Some(watched) = self.refresh(slot).await else {
            return BoardAnswer::Silent;
        };
        let item = watched.found.item.clone();
        let mut all = lock(&self.watched);
        all.push_front(watched);
        all.truncate(MAX_WATCHED);
        item.map_or(BoardAnswer::Empty, |item| BoardAnswer::Record(item.value))
    }

    fn take_watched(&self, slot: Slot) -> Option<Watched> {
        let mut all = lock(&self.watched);
        let at = all.iter().position(|watched| watched.slot == slot)?;
        all.remove(at)
    }

    async fn refresh(&self, slot: Slot) -> Option<Watched> {
        let key = *SoftKeys::from_seed(slot.signing_seed()).public();
        let name = Name {
            key,
            salt: String::new(),
        };
        let mut trust = FIRST_TRUST;
        if let Some(mut watched) = self.take_watched(slot) {
            if watched.since.elapsed() < watched.trust
                && self.ask_holder(&name, &mut watched.found).await
            {
                return Some(watched);
            }
            trust = LONGEST_TRUST.min(4 * watched.trust);
        }
        let mut found = self.client.look_up(&name).await?;
        found.holders.truncate(READ_HOLDERS);
        Some(Watched {
            slot,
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
            if let Some(reply) = self.client.ask(found.holders[0].addr, query).await {
                keep_newer(name, &mut found.item, reply.item);
                return true;
            }
        }
        false
    }
}
