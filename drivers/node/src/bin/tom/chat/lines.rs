//! A chat's outgoing lines.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde_json::{Value, json};
use tokio::time::Instant;
use tom::MessageState;

use super::SOON;

/// The maximum number of unread lines tracked. The oldest is evicted.
const UNREAD: usize = 1_000;

/// A line that was neither read nor given up.
pub(super) struct Line {
    pub(super) text: String,
    pub(super) at: Timestamp,
    since: Instant,
    pub(super) state: MessageState,
    /// Its state, as the node reports it.
    pub(super) delivery: Value,
    /// The last state shown to the user.
    pub(super) told: Option<MessageState>,
}

impl Line {
    pub(super) fn new(at: Timestamp, text: String) -> Self {
        Self {
            text,
            at,
            since: Instant::now(),
            state: MessageState::Pending,
            delivery: Value::Null,
            told: None,
        }
    }

    pub(super) fn is_proven(&self) -> bool {
        matches!(self.state, MessageState::Delivered | MessageState::Read)
    }

    pub(super) fn id(&self) -> &str {
        self.delivery["id"].as_str().unwrap_or_default()
    }
}

/// All tracked lines, by input line number.
#[derive(Default)]
pub(super) struct Lines {
    pub(super) open: BTreeMap<u64, Line>,
    unproven: BTreeSet<u64>,
    by_id: BTreeMap<String, u64>,
    pub(super) sent: u64,
    /// Refused, or expired without a proof.
    pub(super) lost: u64,
    read: u64,
}

impl Lines {
    pub(super) fn add(&mut self, number: u64, line: Line, id: &str) {
        if self.open.len() - self.unproven.len() >= UNREAD
            && let Some((&oldest, _)) = self.open.iter().find(|(_, line)| line.is_proven())
        {
            self.remove(oldest);
        }
        self.by_id.insert(id.into(), number);
        self.unproven.insert(number);
        self.open.insert(number, line);
    }

    fn remove(&mut self, number: u64) {
        self.unproven.remove(&number);
        if let Some(line) = self.open.remove(&number) {
            self.by_id.remove(line.id());
        }
    }

    pub(super) fn unproven(&self) -> impl Iterator<Item = &Line> {
        self.unproven
            .iter()
            .filter_map(|number| self.open.get(number))
    }

    pub(super) fn unproven_count(&self) -> usize {
        self.unproven.len()
    }

    /// Unproven lines that have been under way for a while.
    pub(super) fn slow(&self) -> Vec<u64> {
        let is_slow = |number: &u64| {
            self.open
                .get(number)
                .is_some_and(|line| line.since.elapsed() >= SOON)
        };
        self.unproven.iter().copied().filter(is_slow).collect()
    }

    /// An event was missed, so the states shown may be stale.
    pub(super) fn doubt(&mut self) {
        self.open.values_mut().for_each(|line| line.told = None);
    }

    /// A symbol for the progress of the latest lines.
    pub(super) fn mark(&self) -> &'static str {
        match (self.unproven().next(), self.open.is_empty(), self.read) {
            (Some(_), ..) => "…",
            (None, false, _) => "✓",
            (None, true, 0) => "",
            (None, true, _) => "✓✓",
        }
    }

    /// The line that an event refers to, and its new state.
    pub(super) fn fact(&self, fact: &Value) -> Option<(u64, Value)> {
        let id = fact.get("id")?.as_str()?;
        let (number, line) = self.open.get_key_value(self.by_id.get(id)?)?;
        let mut delivery = line.delivery.clone();
        for known in ["state", "holders"] {
            if let Some(value) = fact.get(known) {
                delivery[known] = value.clone();
            }
        }
        let took = line.since.elapsed().as_micros();
        delivery["us"] = json!(u64::try_from(took).unwrap_or(u64::MAX));
        let state = delivery["state"].as_str().and_then(MessageState::from_name);
        delivery["delivered"] = json!(matches!(
            state,
            Some(MessageState::Delivered | MessageState::Read)
        ));
        Some((*number, delivery))
    }

    /// Notes a line's proof, and forgets one whose state is final.
    pub(super) fn settle(&mut self, number: u64) {
        match self.open.get(&number).map(|line| line.state) {
            Some(MessageState::Read) => self.read += 1,
            Some(MessageState::Expired) => self.lost += 1,
            Some(MessageState::Delivered) => {
                self.unproven.remove(&number);
                return;
            }
            _ => return,
        }
        self.remove(number);
    }
}
