//! A chat's outgoing lines, from the node's accepting them until they are read or given up.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::MessageState;
use crate::local_api::answers::Delivery;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::{DeliveryState, Entry, Progress, short_id};
use crate::local_api::json::add_fields;

/// A line's progress is shown if it is undelivered after this long.
const SOON: Duration = Duration::from_secs(1);
/// The most delivered lines that wait for a read receipt. The oldest is evicted.
const UNREAD: usize = 1_000;

/// An own message, and what the chat has said about it.
pub struct Line {
    pub entry: Entry,
    since: Instant,
    /// How long it took to reach its state.
    pub took: Duration,
    /// What `--json` prints: the node's last answer, with what events have changed since.
    pub report: Value,
    /// The last state shown to the user.
    pub told: Option<DeliveryState>,
}

impl Line {
    pub fn new(entry: Entry) -> Self {
        Self {
            entry,
            since: Instant::now(),
            took: Duration::ZERO,
            report: Value::Null,
            told: None,
        }
    }

    fn keep_answer(&mut self, delivery: &Delivery, json: Value) {
        self.took = Duration::from_micros(delivery.us);
        self.report = json;
    }
}

/// A line has a new state, or more holders. Show it, and then call [`Lines::settle`].
#[derive(Clone, Copy)]
pub struct Change {
    pub number: u64,
    pub was_proven: bool,
}

/// All tracked lines, by input line number.
#[derive(Default)]
pub struct Lines {
    open: BTreeMap<u64, Box<Line>>,
    unproven: BTreeSet<u64>,
    by_short_id: BTreeMap<String, u64>,
    pub sent: u64,
    /// Refused, or expired without a proof.
    pub lost: u64,
    read: u64,
}

impl Lines {
    /// Tracks a line that the node has accepted.
    pub fn add(
        &mut self,
        number: u64,
        mut line: Box<Line>,
        delivery: Delivery,
        json: Value,
    ) -> Change {
        if self.open.len() - self.unproven.len() >= UNREAD
            && let Some((&oldest, _)) = self.open.iter().find(|(_, line)| line.entry.is_delivered())
        {
            self.remove(oldest);
        }
        line.entry.id.clone_from(&delivery.id);
        line.entry.advance(Progress::of(&delivery));
        line.keep_answer(&delivery, json);
        self.sent += 1;
        self.by_short_id
            .insert(short_id(&line.entry.id).into(), number);
        self.unproven.insert(number);
        self.open.insert(number, line);
        Change {
            number,
            was_proven: false,
        }
    }

    /// Takes in a later answer of the node. Returns `None` if it is no news.
    pub fn take_answer(&mut self, number: u64, delivery: Delivery, json: Value) -> Option<Change> {
        let line = self.open.get_mut(&number)?;
        let was_proven = line.entry.is_delivered();
        if !line.entry.advance(Progress::of(&delivery)) {
            return None;
        }
        line.keep_answer(&delivery, json);
        Some(Change { number, was_proven })
    }

    /// Takes in an event. Returns `None` if it is no news, or is about another program's message.
    pub fn advance(&mut self, id: &str, progress: Progress) -> Option<Change> {
        let number = *self.by_short_id.get(short_id(id))?;
        let line = self.open.get_mut(&number)?;
        let was_proven = line.entry.is_delivered();
        if !line.entry.advance(progress) {
            return None;
        }
        line.took = line.since.elapsed();
        let changed = json!({
            "state": line.entry.state,
            "holders": line.entry.holders,
            "delivered": line.entry.is_delivered(),
            "us": u64::try_from(line.took.as_micros()).unwrap_or(u64::MAX),
        });
        add_fields(&mut line.report, changed);
        Some(Change { number, was_proven })
    }

    /// Notes a line's proof, and forgets one whose state is final.
    pub fn settle(&mut self, number: u64) {
        let Some(line) = self.open.get(&number) else {
            return;
        };
        let state = line.entry.state;
        if state == DeliveryState::Known(MessageState::Read) {
            self.read += 1;
            self.remove(number);
        } else if state.is_expired() {
            self.lost += 1;
            self.remove(number);
        } else if state.is_proven() {
            self.unproven.remove(&number);
        }
    }

    fn remove(&mut self, number: u64) {
        self.unproven.remove(&number);
        if let Some(line) = self.open.remove(&number) {
            self.by_short_id.remove(short_id(&line.entry.id));
        }
    }

    /// An event was missed, so the states shown may be stale.
    pub fn doubt(&mut self) {
        for line in self.open.values_mut() {
            line.told = None;
        }
    }

    /// A line, if it is unproven and the user has not been told its state.
    pub fn untold(&mut self, number: u64) -> Option<&mut Line> {
        let is_untold =
            |line: &&mut Line| line.told != Some(line.entry.state) && !line.entry.is_delivered();
        self.open
            .get_mut(&number)
            .map(Box::as_mut)
            .filter(is_untold)
    }

    pub fn get(&self, number: u64) -> Option<&Line> {
        self.open.get(&number).map(Box::as_ref)
    }

    pub fn unproven(&self) -> impl Iterator<Item = &Line> {
        self.unproven.iter().filter_map(|number| self.get(*number))
    }

    pub fn unproven_count(&self) -> usize {
        self.unproven.len()
    }

    /// Unproven lines that have been under way for a while.
    pub fn slow(&self) -> Vec<u64> {
        let is_slow = |number: &u64| {
            self.open
                .get(number)
                .is_some_and(|line| line.since.elapsed() >= SOON)
        };
        self.unproven.iter().copied().filter(is_slow).collect()
    }

    /// A symbol for the progress of the latest lines.
    pub fn mark(&self) -> &'static str {
        if !self.unproven.is_empty() {
            "…"
        } else if !self.open.is_empty() {
            "✓"
        } else if self.read > 0 {
            "✓✓"
        } else {
            ""
        }
    }
}
