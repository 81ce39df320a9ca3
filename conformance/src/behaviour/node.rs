//! The port's node. This is its clock, its disk and its application; the setting runs its links.

use std::collections::VecDeque;

use anyhow::{Result, ensure};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};

use super::{SECOND, Violation, check, require};
use crate::cases::request;
use crate::craft::{Draw, Peer, hex, input, seeded, unhex, with};
use crate::process::Process;
use crate::profile::Profile;

/// The simulator's wall time at its start.
const DAWN: u64 = tom_sim::net::clock::DAWN_MS / SECOND;
/// A node that needs more steps for one input, or for one case, never rests.
const MAX_STEPS_AT_ONCE: u32 = 10_000;
const MAX_STEPS: u32 = 1_000_000;
const TIMELINE_LINES: usize = 40;

/// The port cannot set a capacity, which no profile requires.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct Unsupported(Value);

/// A check that the node has missed only by its tuning.
pub(super) struct Miss {
    pub(super) violation: Violation,
    /// The events before it.
    pub(super) timeline: String,
}

pub(super) struct Node {
    pub(super) process: Process,
    pub(super) profile: Profile,
    pub(super) rng: ChaCha8Rng,
    pub(super) identity: Peer,
    pub(super) now: u64,
    pub(super) wake: Option<u64>,
    /// Whether the application takes each message at once.
    pub(super) confirms: bool,
    pub(super) disk_works: bool,
    /// The outputs `transmit`, `dial` and `close`.
    pub(super) for_links: VecDeque<Value>,
    /// All other outputs.
    outputs: Vec<Value>,
    pub(super) misses: Vec<Miss>,
    reset: Value,
    requests: u64,
    steps: u32,
    timeline: VecDeque<String>,
}

impl Node {
    pub(super) fn new(process: Process, profile: Profile, label: &str) -> Self {
        Self {
            process,
            profile,
            rng: seeded(label, 0),
            identity: Peer::default(),
            now: 0,
            wake: None,
            confirms: true,
            disk_works: true,
            for_links: VecDeque::new(),
            outputs: Vec::new(),
            misses: Vec::new(),
            reset: Value::Null,
            requests: 0,
            steps: 0,
            timeline: VecDeque::new(),
        }
    }

    pub(super) const fn unix(&self) -> u32 {
        (DAWN + self.now / SECOND) as u32
    }

    /// Only a member gets `config`.
    pub(super) fn start(&mut self, config: Value) -> Result<()> {
        self.identity = self.rng.peer()?;
        self.reset = input::reset(self.profile, &self.identity.seed, &config);
        self.ask_at_start("reset", self.reset.clone())?;
        self.feed(input::tick()).map(drop)
    }

    /// What the node has on its disk. Only a member has one.
    pub(super) fn snapshot(&mut self) -> Result<Value> {
        if self.profile != Profile::Member {
            return Ok(Value::Null);
        }
        Ok(self.ask("snapshot", &Value::Null)?["blob"].take())
    }

    pub(super) fn restore(&mut self, blob: &Value) -> Result<()> {
        self.note("the node restarts");
        self.for_links.clear();
        self.ask_at_start("reset", self.reset.clone())?;
        if self.profile == Profile::Member {
            self.ask_at_start("restore", json!({ "blob": blob }))?;
        }
        self.feed(input::tick()).map(drop)
    }

    fn ask_at_start(&mut self, what: &str, fields: Value) -> Result<Value> {
        self.ask(
            what,
            &with(fields, json!({ "now": self.now, "unix": self.unix() })),
        )
    }

    fn ask(&mut self, what: &str, fields: &Value) -> Result<Value> {
        let reply = self.process.ask(&request(what, fields))?;
        let limits = fields["config"]["limits"].as_object();
        if limits.is_some_and(|it| !it.is_empty()) && !reply["unsupported"].is_null() {
            return Err(Unsupported(reply["unsupported"].clone()).into());
        }
        let ends = ["unsupported", "error"];
        ensure!(ends.iter().all(|end| reply[end].is_null()), "{reply}");
        Ok(reply)
    }

    /// Feeds an input and all its feedback. Returns the reply to the input itself.
    pub(super) fn feed(&mut self, input: Value) -> Result<Value> {
        let limit = MAX_STEPS.min(self.steps + MAX_STEPS_AT_ONCE);
        let mut feedback = VecDeque::new();
        let reply = self.step(&input, &mut feedback)?;
        loop {
            ensure!(self.steps < limit, "a node that never rests");
            let is_due = self.wake.is_some_and(|wake| wake <= self.now);
            let Some(next) = feedback.pop_front().or_else(|| is_due.then(input::tick)) else {
                return Ok(reply);
            };
            self.step(&next, &mut feedback)?;
        }
    }

    fn step(&mut self, input: &Value, feedback: &mut VecDeque<Value>) -> Result<Value> {
        self.steps += 1;
        if !input::is_for(self.profile, input) {
            return Ok(json!({ "verdict": "accepted" }));
        }
        let reply = self.ask("step", &json!({ "now": self.now, "in": input }))?;
        self.wake = reply["wake"].as_u64();
        for output in reply["out"].as_array().into_iter().flatten() {
            feedback.extend(self.feedback(output));
            self.record(output.clone());
        }
        Ok(reply)
    }

    fn feedback(&self, output: &Value) -> Option<Value> {
        if output["is"] == "deliver" && self.confirms {
            return Some(input::confirm(&output["from"], &output["message"]));
        }
        input::done(output, self.disk_works)
    }

    fn record(&mut self, output: Value) {
        match output["is"].as_str() {
            Some("transmit" | "dial" | "close") => return self.for_links.push_back(output),
            Some("deliver") => self.note(&format!("the node delivers {}", output["payload"])),
            Some("reply") => self.note(&format!("reply {}: {}", output["number"], output["reply"])),
            _ => {}
        }
        if output["state"] == "delivered" || output["state"] == "expired" {
            self.note(&format!(
                "the node reports message {} as {}",
                output["message"], output["state"]
            ));
        }
        self.outputs.push(output);
    }

    /// Returns the message's id, or `None` if it is refused. `options` are further fields of the input.
    pub(super) fn try_send(
        &mut self,
        to: &str,
        payload: &[u8],
        options: Value,
    ) -> Result<Option<Value>> {
        let reply = self.feed(with(input::send(to, payload, None), options))?;
        let is_accepted = reply["verdict"] == "accepted";
        Ok(is_accepted.then(|| reply["message"].clone()))
    }

    pub(super) fn send(&mut self, to: &str, payload: &[u8], options: Value) -> Result<Value> {
        require(
            "DLV-25",
            self.try_send(to, payload, options)?,
            "room for a message",
        )
    }

    /// Starts a request of the application, and returns its number.
    pub(super) fn request(&mut self, request: Value) -> Result<u64> {
        self.requests += 1;
        self.note(&format!("request {}: {request}", self.requests));
        let reply =
            self.feed(json!({ "is": "request", "number": self.requests, "request": request }))?;
        check(
            "CNF-2",
            reply["verdict"] == "accepted",
            "the request to be accepted",
        )?;
        Ok(self.requests)
    }

    pub(super) fn outputs(&self, is: &'static str) -> impl DoubleEndedIterator<Item = &Value> {
        self.outputs.iter().filter(move |output| output["is"] == is)
    }

    /// `null` while there is none.
    pub(super) fn reply(&self, number: u64) -> Value {
        let found = self.outputs("reply").rfind(|it| it["number"] == number);
        found.map_or(Value::Null, |it| it["reply"].clone())
    }

    /// The output that has delivered this payload, or `null`.
    pub(super) fn delivery(&self, payload: &[u8]) -> Value {
        let payload = hex(payload);
        let found = self.outputs("deliver").rfind(|it| it["payload"] == payload);
        found.cloned().unwrap_or_default()
    }

    pub(super) fn has_delivered(&self, payload: &[u8]) -> bool {
        !self.delivery(payload).is_null()
    }

    pub(super) fn payloads(&self) -> Vec<Vec<u8>> {
        self.outputs("deliver")
            .flat_map(|it| unhex(&it["payload"]))
            .collect()
    }

    pub(super) fn has_proof(&self, id: &Value) -> bool {
        self.has_reported(id, "delivered")
    }

    pub(super) fn has_reported(&self, id: &Value, state: &str) -> bool {
        self.outputs("state")
            .any(|it| it["message"] == *id && it["state"] == state)
    }

    /// Adds a line to the timeline that a failure shows.
    pub(super) fn note(&mut self, what: &str) {
        if self.timeline.len() == TIMELINE_LINES {
            self.timeline.pop_front();
        }
        let (seconds, millis) = (self.now / SECOND, self.now % SECOND);
        self.timeline
            .push_back(format!("\n{seconds:>9}.{millis:03} s  {what:.150}"));
    }

    pub(super) fn note_miss(&mut self, violation: Violation) {
        let timeline = self.timeline();
        self.note(&format!("other tuning than {violation}"));
        self.misses.push(Miss {
            violation,
            timeline,
        });
    }

    pub(super) fn timeline(&self) -> String {
        self.timeline.iter().map(String::as_str).collect()
    }
}
