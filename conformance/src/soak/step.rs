//! The implementation that plays a node, and what it does with one input.

use anyhow::{Result, bail};
use serde_json::{Value, json};
use tom_core::config::Profile as CoreProfile;
use tom_port::Port;

use super::wire::{Frame, frames_of};
use crate::cases::request;
use crate::craft::{input, with};
use crate::process::Process;
use crate::profile::Profile;

/// Rounds of feedback that one input may cause.
const ROUNDS: usize = 32;

/// The port has no such node.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct Unsupported(Value);

/// An input with all its feedback, or a restart.
#[derive(Default)]
pub(super) struct Step {
    pub(super) now: u64,
    /// `None` is a restart.
    pub(super) input: Option<Value>,
    /// The id of the message that a `send` has started.
    pub(super) accepted: Option<String>,
    pub(super) sent: Vec<Frame>,
    /// The outputs other than `transmit`.
    pub(super) events: Vec<Value>,
    /// The numbers of the drop reasons that a bare core has counted.
    pub(super) drops: Vec<u8>,
}

enum Seat {
    /// In this process.
    Reference(Box<Port>),
    Port(Box<Process>),
}

pub(super) struct Player {
    seat: Seat,
    /// Decides which requests it gets.
    pub(super) profile: Profile,
    /// The node's next deadline.
    pub(super) wake: Option<u64>,
}

impl Player {
    const fn new(seat: Seat, profile: Profile) -> Self {
        Self {
            seat,
            profile,
            wake: None,
        }
    }

    pub(super) fn port(process: Process, profile: Profile) -> Self {
        Self::new(Seat::Port(Box::new(process)), profile)
    }

    pub(super) fn reference(profile: Profile) -> Self {
        Self::new(Seat::Reference(Box::default()), profile)
    }

    /// A bare core of the reference. Like a member, it may have a disk.
    pub(super) fn core(profile: CoreProfile) -> Self {
        let port = Box::new(Port::bare_core(profile));
        Self::new(Seat::Reference(port), Profile::Member)
    }

    pub(super) fn ask(&mut self, what: &str, fields: &Value) -> Result<Value> {
        let request = request(what, fields);
        let mut reply = match &mut self.seat {
            Seat::Reference(port) => port.reply(&request.into()),
            Seat::Port(process) => process.ask(&request)?,
        };
        if what == "reset" && !reply["unsupported"].is_null() {
            bail!(Unsupported(reply["unsupported"].take()));
        }
        if !reply["unsupported"].is_null() || !reply["error"].is_null() {
            bail!("no ordinary answer: {reply}");
        }
        Ok(reply)
    }

    /// Restarts the node. `time` has the fields `now` and `unix`.
    pub(super) fn restart(&mut self, reset: &Value, time: Value) -> Result<()> {
        let reset = with(reset.clone(), time.clone());
        if self.profile != Profile::Member {
            return self.ask("reset", &reset).map(drop);
        }
        let blob = self.ask("snapshot", &Value::Null)?["blob"].take();
        self.ask("reset", &reset)?;
        self.ask("restore", &with(time, json!({ "blob": blob })))
            .map(drop)
    }

    /// Feeds an input, and then its feedback until the node is idle. Also returns all outputs, in their order.
    pub(super) fn step(&mut self, now: u64, given: Value) -> Result<(Step, Vec<Value>)> {
        let mut step = Step {
            now,
            input: Some(given.clone()),
            ..Step::default()
        };
        let mut outputs = Vec::new();
        let mut inputs = vec![given];
        for _ in 0..=ROUNDS {
            let earlier = outputs.len();
            for next in inputs {
                outputs.extend(self.feed(&next, &mut step)?);
            }
            let feedback = outputs[earlier..].iter();
            inputs = feedback.filter_map(|it| input::done(it, true)).collect();
            if inputs.is_empty() {
                if self.wake.is_none_or(|wake| wake > now) {
                    return Ok((step, outputs));
                }
                inputs.push(input::tick());
            }
        }
        bail!("still something to do after {ROUNDS} rounds")
    }

    fn feed(&mut self, input: &Value, step: &mut Step) -> Result<Vec<Value>> {
        if !input::is_for(self.profile, input) {
            return Ok(Vec::new());
        }
        let mut reply = self.ask("step", &json!({ "now": step.now, "in": input }))?;
        self.wake = reply["wake"].as_u64();
        if input["is"] == "send" && reply["verdict"] == "accepted" {
            step.accepted = reply["message"].as_str().map(str::to_owned);
        }
        if matches!(self.seat, Seat::Reference(_)) {
            let drops: Option<Vec<u8>> = serde_json::from_value(reply["drops"].take())?;
            step.drops.extend(drops.unwrap_or_default());
        }
        let outputs: Vec<Value> = serde_json::from_value(reply["out"].take())?;
        for output in &outputs {
            match output["is"].as_str() {
                Some("transmit") => step.sent.extend(frames_of(output)),
                Some("persist" | "forget") => {}
                Some(_) | None => step.events.push(output.clone()),
            }
        }
        Ok(outputs)
    }
}
