//! A chat's outgoing lines.

use std::collections::BTreeMap;

use anyhow::Context;
use jiff::Timestamp;
use serde_json::{Value, json};
use tokio::sync::mpsc;
use tokio::time::Instant;
use tom::MessageState;

use super::super::control::Request;
use super::super::host::Host;
use super::super::{WrongInput, say, send};
use super::SOON;
use super::screen::Typed;

/// The maximum number of unread lines tracked. The oldest is evicted.
const UNREAD: usize = 1_000;

/// A line that the node accepted or refused.
pub(super) struct Posted {
    pub(super) number: u64,
    pub(super) line: Line,
    pub(super) answer: anyhow::Result<Value>,
}

/// Submits lines one at a time, to keep their order, until the input ends.
pub(super) async fn post(
    host: &Host,
    to: String,
    mut typed: Typed,
    tell: mpsc::Sender<Posted>,
) -> anyhow::Result<()> {
    let mut number = 0;
    while let Some(line) = typed.recv().await {
        let (at, line) = line.context("cannot read what is typed")?;
        number += 1;
        if line.trim_ascii().is_empty() {
            continue;
        }
        let follow = Request::Follow {
            to: to.clone(),
            hex: say::hex(&line),
            life_s: None,
            trace: false,
        };
        let mut node = host.talk().await?;
        let answer = match send::accepted(node.ask(&follow)).await? {
            // A line that cannot be sent does not end the chat.
            Err(error) if error.is::<WrongInput>() => {
                Err(error.context(format!("line {number} is not sent")))
            }
            other => Ok(other?),
        };
        let posted = Posted {
            number,
            line: Line::new(at, String::from_utf8_lossy(&line).into_owned()),
            answer,
        };
        if tell.send(posted).await.is_err() {
            break;
        }
    }
    Ok(())
}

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
    fn new(at: Timestamp, text: String) -> Self {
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
    pub(super) sent: u64,
    /// Refused, or expired without a proof.
    pub(super) lost: u64,
    read: u64,
}

impl Lines {
    pub(super) fn add(&mut self, number: u64, line: Line) {
        let proven = self.open.iter().find(|(_, line)| line.is_proven());
        if self.open.len() >= UNREAD
            && let Some(oldest) = proven.map(|(number, _)| *number)
        {
            self.open.remove(&oldest);
        }
        self.open.insert(number, line);
    }

    pub(super) fn unproven(&self) -> impl Iterator<Item = &Line> {
        self.open.values().filter(|line| !line.is_proven())
    }

    /// Lines that have been under way for a while.
    pub(super) fn slow(&self) -> Vec<u64> {
        let slow = self
            .open
            .iter()
            .filter(|(_, line)| line.since.elapsed() >= SOON);
        slow.map(|(number, _)| *number).collect()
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
        let (number, line) = self.open.iter().find(|(_, line)| line.id() == id)?;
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

    /// Forgets a line whose state is final.
    pub(super) fn settle(&mut self, number: u64) {
        match self.open.get(&number).map(|line| line.state) {
            Some(MessageState::Read) => self.read += 1,
            Some(MessageState::Expired) => self.lost += 1,
            _ => return,
        }
        self.open.remove(&number);
    }
}
