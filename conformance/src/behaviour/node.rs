//! The port's node. This is its clock, its entropy, its disk and its application; the setting runs its links.

use std::collections::{BTreeMap, VecDeque};

use anyhow::{Result, ensure};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};

use super::{SECOND, Violation, check, require};
use crate::cases::request;
use crate::craft::{Draw, Peer, hex, input, seeded, unhex, with};
use crate::process::Process;
use crate::profile::{Profile, ProfileV2};
use crate::run::sets_limits;

/// The simulator's wall time at its start.
const DAWN: u64 = tom_sim::net::clock::DAWN_MS / SECOND;
/// A node that needs more steps for one input, or for one case, never rests.
const MAX_STEPS_AT_ONCE: u32 = 10_000;
const MAX_STEPS: u32 = 1_000_000;
const TIMELINE_LINES: usize = 40;
/// The name of each list, the bytes of a value, and how many a step gets at least.
const ENTROPY: [(&str, usize, usize); 6] = [
    ("e", 32, 16),
    ("sid", 4, 8),
    ("id", 16, 8),
    ("nonce", 4, 8),
    ("find", 4, 32),
    ("prekey", 32, 2),
];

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
    entropy: BTreeMap<&'static str, Vec<String>>,
    unsettled: usize,
    requests: u64,
    steps: u32,
    timeline: VecDeque<String>,
}

impl Node {
    pub(super) fn new(process: Process, label: &str) -> Self {
        Self {
            process,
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
            entropy: BTreeMap::new(),
            unsettled: 0,
            requests: 0,
            steps: 0,
            timeline: VecDeque::new(),
        }
    }

    /// Its profile, in a run of version 0.2.
    pub(super) fn v2(&self) -> Option<ProfileV2> {
        self.process.v2()
    }

    /// What the reference's tuning gives, or in version 0.2 what its bounds allow.
    pub(super) fn tuned<T>(&self, reference: T, bound: T) -> T {
        if self.v2().is_some() {
            bound
        } else {
            reference
        }
    }

    pub(super) const fn unix(&self) -> u32 {
        (DAWN + self.now / SECOND) as u32
    }

    pub(super) fn start(&mut self, profile: Profile, config: Value) -> Result<()> {
        self.identity = self.rng.peer()?;
        self.reset = input::reset(profile, &self.identity.seed);
        self.reset["config"] = with(self.reset["config"].take(), config);
        self.ask_at_start("reset", self.reset.clone())?;
        self.feed(input::tick()).map(drop)
    }

    pub(super) fn snapshot(&mut self) -> Result<Value> {
        Ok(self.ask("snapshot", &Value::Null)?["blob"].take())
    }

    pub(super) fn restore(&mut self, blob: &Value) -> Result<()> {
        self.note("the node restarts");
        self.for_links.clear();
        self.ask_at_start("reset", self.reset.clone())?;
        // The reply does not say what was drawn.
        let fields = json!({ "blob": blob, "entropy": self.entropy() });
        self.entropy.clear();
        self.ask_at_start("restore", fields)?;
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
        if sets_limits(&fields["config"]) && !reply["unsupported"].is_null() {
            return Err(Unsupported(reply["unsupported"].clone()).into());
        }
        let ends = ["unsupported", "error", "starved"];
        ensure!(ends.iter().all(|end| reply[end].is_null()), "{reply}");
        Ok(reply)
    }

    fn entropy(&mut self) -> Value {
        for (name, len, least) in ENTROPY {
            let more = match name {
                // One step may seal every message again, or send many frames of a stream.
                "e" => 2 * self.unsettled,
                "id" if self.reset["config"]["ports"] == true => 64,
                _ => 0,
            };
            let count = least + more;
            let list = self.entropy.entry(name).or_default();
            list.resize_with(count, || self.rng.hex(len));
        }
        // Only a port of version 0.1 gets it, and copying it would be most of a step's work.
        match self.v2() {
            Some(_) => Value::Null,
            None => json!(self.entropy),
        }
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
        let mut fields = json!({ "now": self.now, "in": input });
        fields["entropy"] = self.entropy();
        let reply = self.ask("step", &fields)?;
        self.entropy.retain(|name, _| reply["drew"][name].is_null());
        self.wake = reply["wake"].as_u64();
        for output in reply["out"].as_array().into_iter().flatten() {
            feedback.extend(self.feedback(output));
            self.record(output.clone());
        }
        Ok(reply)
    }

    fn feedback(&self, output: &Value) -> Option<Value> {
        Some(match output["is"].as_str()? {
            "transmit" => {
                json!({ "is": "sent", "link": output["link"], "ticket": output["ticket"], "ok": true })
            }
            "persist" => with(
                output.clone(),
                json!({ "is": "persisted", "ok": self.disk_works }),
            ),
            "deliver" if self.confirms => input::confirm(&output["from"], &output["message"]),
            _ => return None,
        })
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
            self.unsettled = self.unsettled.saturating_sub(1);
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
        self.unsettled += usize::from(is_accepted);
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
