//! Hands a chat's lines to the node, many at a time, and reads what becomes of them.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::time::Duration;

use anyhow::Context;
use jiff::Timestamp;
use serde_json::Value;
use tokio::time::Instant;

use super::super::control::{Conversation, Request, checked};
use super::super::{WrongInput, say, send};
use super::gone;
use super::lines::Line;

/// The most lines that wait to be accepted.
const WINDOW: usize = 256;
/// While proofs come this often, no more lines are under way than the node has in memory. More would wait in its store,
/// be written twice, and arrive no sooner.
const FLOWING: Duration = Duration::from_millis(100);
const UNDER_WAY: usize = 1_024;
/// Longer than any message lives.
const UNTIL_SETTLED: u64 = 25 * 3_600_000;

/// What the node says about a line, which is known by its number.
pub(super) enum News {
    Accepted(u64, Line, Value),
    Refused(anyhow::Error),
    Settled(u64, Value),
}

pub(super) struct Post {
    node: Conversation,
    to: String,
    /// A node of release 0.1 or 0.2 knows no tags, and takes one line at a time.
    has_tags: bool,
    /// The answers of such a node.
    answers: VecDeque<Value>,
    number: u64,
    pub(super) unaccepted: BTreeMap<u64, Line>,
    /// Since when the node has had lines and accepted none.
    waits_since: Instant,
    last_settled: Instant,
}

impl Post {
    pub(super) async fn open(mut node: Conversation, to: String) -> Self {
        let version = node.ask(&Request::Version).await;
        Self {
            has_tags: version.is_ok_and(|version| version["api"].as_u64() >= Some(2)),
            node,
            to,
            answers: VecDeque::new(),
            number: 0,
            unaccepted: BTreeMap::new(),
            waits_since: Instant::now(),
            last_settled: Instant::now(),
        }
    }

    /// How many more lines it takes now.
    pub(super) fn room(&self, unproven: usize) -> usize {
        let window = match self.has_tags {
            true if self.last_settled.elapsed() < FLOWING => {
                WINDOW.min(UNDER_WAY.saturating_sub(unproven))
            }
            true => WINDOW,
            false => 1,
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
                self.unaccepted.insert(
                    self.number,
                    Line::new(at, String::from_utf8_lossy(&line).into_owned()),
                );
                let wait_ms = if self.has_tags { UNTIL_SETTLED } else { 0 };
                requests.push(Request::Send {
                    port: None,
                    to: self.to.clone(),
                    hex: say::hex(&line),
                    wait_ms,
                    tag: Some(self.number),
                });
            }
        }
        send::accepted(self.node.put_all(&requests)).await??;
        if !self.has_tags && !requests.is_empty() {
            let mut answer = send::accepted(self.node.answer_or_error())
                .await??
                .ok_or_else(gone)?;
            if answer["error"].is_null() {
                answer = self.node.answer().await?.ok_or_else(gone)?;
            }
            answer["tag"] = self.number.into();
            self.answers.push_back(answer);
        }
        Ok(())
    }

    /// Fails if the node has accepted nothing for too long.
    pub(super) fn check(&self) -> anyhow::Result<()> {
        let is_stuck = !self.unaccepted.is_empty() && self.waits_since.elapsed() >= send::ACCEPTED;
        anyhow::ensure!(!is_stuck, send::NOT_ACCEPTED);
        Ok(())
    }

    /// Safe to cancel.
    pub(super) async fn news(&mut self) -> anyhow::Result<News> {
        let mut answer = match self.answers.pop_front() {
            Some(answer) => answer,
            None => self.node.answer_or_error().await?.ok_or_else(gone)?,
        };
        let tag = answer
            .as_object_mut()
            .and_then(|fields| fields.remove("tag")?.as_u64());
        let number = tag.with_context(|| format!("the node has answered {answer}"))?;
        let Some(line) = self.unaccepted.remove(&number) else {
            self.last_settled = Instant::now();
            return Ok(News::Settled(number, checked(answer)?));
        };
        self.waits_since = Instant::now();
        match checked(answer) {
            // A line that cannot be sent does not end the chat.
            Err(error) if error.is::<WrongInput>() => Ok(News::Refused(
                error.context(format!("line {number} is not sent")),
            )),
            answer => Ok(News::Accepted(number, line, answer?)),
        }
    }
}
