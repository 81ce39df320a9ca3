//! Hands a chat's lines to the node, many at a time, and reads what becomes of them.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use anyhow::Context;
use jiff::Timestamp;
use serde_json::Value;
use tokio::time::Instant;
use tom::local_api::answers::Delivery;
use tom::local_api::lines::take_tag;

use super::gone;
use crate::conversations::conversation::{Entry, Line};
use crate::shared::control::{Answer, Connection, Request, checked, patience};
use crate::shared::output::say;

/// The most lines that wait to be accepted.
const WINDOW: usize = 256;
/// While proofs come this often, no more lines are under way than the node has in memory. More would wait in its store,
/// be written twice, and arrive no sooner.
const FLOWING: Duration = Duration::from_millis(100);
const UNDER_WAY: usize = 1_024;
/// Longer than any message lives.
const UNTIL_SETTLED_MS: u64 = 25 * 3_600_000;

/// What the node says about a line, which is known by its number.
pub(super) enum News {
    Accepted {
        number: u64,
        line: Box<Line>,
        delivery: Answer<Delivery>,
    },
    Refused(anyhow::Error),
    Settled {
        number: u64,
        delivery: Answer<Delivery>,
    },
}

pub(super) struct Post {
    node: Connection,
    to: String,
    number: u64,
    pub(super) unaccepted: BTreeMap<u64, Box<Line>>,
    /// Since when the node has had lines and accepted none.
    waits_since: Instant,
    last_settled: Instant,
}

impl Post {
    pub(super) fn new(node: Connection, to: String) -> Self {
        Self {
            node,
            to,
            number: 0,
            unaccepted: BTreeMap::new(),
            waits_since: Instant::now(),
            last_settled: Instant::now(),
        }
    }

    /// How many more lines it takes now.
    pub(super) fn room(&self, unproven: usize) -> usize {
        let window = if self.last_settled.elapsed() < FLOWING {
            WINDOW.min(UNDER_WAY.saturating_sub(unproven))
        } else {
            WINDOW
        };
        window.saturating_sub(self.unaccepted.len())
    }

    pub(super) async fn send(
        &mut self,
        typed: impl Iterator<Item = io::Result<(Timestamp, Vec<u8>)>>,
    ) -> anyhow::Result<()> {
        if self.unaccepted.is_empty() {
            self.waits_since = Instant::now();
        }
        let mut requests = Vec::new();
        for line in typed {
            let (at, line) = line.context("cannot read what is typed")?;
            self.number += 1;
            if !line.trim_ascii().is_empty() {
                // It gets its id when the node accepts it.
                let mut entry =
                    Entry::sent(&self.to, "", String::from_utf8_lossy(&line).into_owned());
                entry.time = at.as_second();
                self.unaccepted
                    .insert(self.number, Box::new(Line::new(entry)));
                requests.push(Request::Send {
                    port: None,
                    life_s: None,
                    require_hybrid: false,
                    trace: false,
                    quiet: false,
                    automatic: false,
                    to: self.to.clone(),
                    hex: say::hex(&line),
                    wait_ms: UNTIL_SETTLED_MS,
                    tag: Some(self.number),
                });
            }
        }
        patience::accepted(self.node.put_all(&requests)).await?
    }

    /// The next answer, with the number of its line. Safe to cancel.
    async fn next_answer(&mut self) -> anyhow::Result<(u64, Value)> {
        let mut answer = self.node.answer_or_error().await?.ok_or_else(gone)?;
        // The tag is the chat's own, so `--json` does not pass it on.
        let number = take_tag(&mut answer);
        let number = number.with_context(|| format!("the node has answered {answer}"))?;
        Ok((number, answer))
    }

    /// Fails if the node has accepted nothing for too long.
    pub(super) fn check(&self) -> anyhow::Result<()> {
        let is_stuck =
            !self.unaccepted.is_empty() && self.waits_since.elapsed() >= patience::ACCEPTED;
        anyhow::ensure!(!is_stuck, patience::not_accepted());
        Ok(())
    }

    /// Safe to cancel.
    pub(super) async fn news(&mut self) -> anyhow::Result<News> {
        let (number, answer) = self.next_answer().await?;
        let delivery = checked(answer).and_then(Answer::read);
        let Some(line) = self.unaccepted.remove(&number) else {
            self.last_settled = Instant::now();
            return Ok(News::Settled {
                number,
                delivery: delivery?,
            });
        };
        self.waits_since = Instant::now();
        match delivery {
            Ok(delivery) => Ok(News::Accepted {
                number,
                line,
                delivery,
            }),
            // A line that cannot be sent does not end the chat.
            Err(error) if tom::local_api::is_input(&error) => Ok(News::Refused(
                error.context(format!("line {number} is not sent")),
            )),
            Err(error) => Err(error),
        }
    }
}
