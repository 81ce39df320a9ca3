//! The lines typed here, on their way.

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

/// With so many lines that nobody has read, the oldest is forgotten for each new one.
const UNREAD: usize = 1_000;

/// A line that the node has, or refuses.
pub(super) struct Posted {
    pub(super) number: u64,
    pub(super) line: Line,
    pub(super) answer: anyhow::Result<Value>,
}

/// Gives the node one line after the other, so that they leave in order, until the input ends.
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
            // A line that cannot be sent ends nothing.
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
    /// What the node says of it.
    pub(super) delivery: Value,
    /// The last state that people were told of.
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

/// All of them, by their number in the input.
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

    /// Those on their way for a while.
    pub(super) fn slow(&self) -> Vec<u64> {
        let slow = self
            .open
            .iter()
            .filter(|(_, line)| line.since.elapsed() >= SOON);
        slow.map(|(number, _)| *number).collect()
    }

    /// An event was missed: what people were told may not hold.
    pub(super) fn doubt(&mut self) {
        self.open.values_mut().for_each(|line| line.told = None);
    }

    /// A mark for how far the last ones have come.
    pub(super) fn mark(&self) -> &'static str {
        match (self.unproven().next(), self.open.is_empty(), self.read) {
            (Some(_), ..) => "…",
            (None, false, _) => "✓",
            (None, true, 0) => "",
            (None, true, _) => "✓✓",
        }
    }

    /// Which line an event of the node is about, and what the node would say of it now.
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

    /// Forgets a line that comes no further.
    pub(super) fn settle(&mut self, number: u64) {
        match self.open.get(&number).map(|line| line.state) {
            Some(MessageState::Read) => self.read += 1,
            Some(MessageState::Expired) => self.lost += 1,
            _ => return,
        }
        self.open.remove(&number);
    }
}
