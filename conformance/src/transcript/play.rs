//! Feeds the steps of a transcript to a port.
//!
//! The runner acts as the driver. It reports transmissions as sent and records as durable at once,
//! and ticks while a timer is due. The resulting outputs belong to the same step.

use std::collections::BTreeSet;
use std::convert::Infallible;

use serde::Deserialize;
use serde_json::{Map, Value, json};
use tom_port::Port;

use super::{Disk, Outputs, Step, announced};
use crate::cases::request;
use crate::craft::input::tick;

/// Rounds of feedback that one step may cause. See profiles-0.1.md, "Transcripts".
const ROUNDS: usize = 32;
/// Ticks that a node may ask for between two steps.
pub(super) const IDLE_TICKS: usize = 10_000;

/// Something that answers requests: a subprocess, or the reference in this process.
pub trait Seat {
    /// Why it does not answer.
    type Fault;

    /// Sends a request and returns the reply.
    ///
    /// # Errors
    /// It does not answer.
    fn ask(&mut self, request: &Map<String, Value>) -> Result<Value, Self::Fault>;
}

/// The reference in this process.
impl Seat for Port {
    type Fault = Infallible;

    fn ask(&mut self, request: &Map<String, Value>) -> Result<Value, Infallible> {
        let mut request = request.clone();
        request.insert("id".to_owned(), 1.into());
        Ok(self.answer(&Value::Object(request).to_string()))
    }
}

/// The result of a step.
pub(crate) struct Stepped {
    pub(crate) out: Outputs,
    pub(crate) drops: Vec<u8>,
    /// The last reply to the input itself: its verdict and message.
    pub(crate) reply: Value,
    /// What is due next, after all feedback.
    pub(crate) wake: Option<u64>,
    /// The outputs as they came.
    pub(crate) raw: Vec<Value>,
    /// What was left of the entropy.
    pub(crate) rest: Value,
}

impl Stepped {
    /// The step of a transcript that expects these outputs.
    pub(crate) fn recorded(&self, now: u64, entropy: Value, input: Value) -> Step {
        Step {
            now,
            entropy,
            input: Some(input),
            unix: None,
            out: self.out.clone(),
            drops: self.drops.clone(),
        }
    }
}

/// Why a step did not finish.
pub(crate) enum Stuck<F> {
    /// The port does not answer.
    Fault(F),
    /// It answers that it cannot.
    Answer(Value),
}

/// Sends a request. `unsupported`, `error` and `starved` become errors.
pub(crate) fn ask<S: Seat>(
    seat: &mut S,
    what: &str,
    fields: &Value,
) -> Result<Value, Stuck<S::Fault>> {
    let reply = seat.ask(&request(what, fields)).map_err(Stuck::Fault)?;
    let ends = ["unsupported", "error", "starved"];
    if ends.iter().any(|end| !reply[*end].is_null()) {
        return Err(Stuck::Answer(reply));
    }
    Ok(reply)
}

/// One input with all its feedback, and what its fields for the runner ask. See profiles-0.1.md,
/// "Fields for the runner".
pub(crate) fn step<S: Seat>(
    seat: &mut S,
    now: u64,
    entropy: &Value,
    input: &Value,
) -> Result<Stepped, Stuck<S::Fault>> {
    let mut plain = input.clone();
    if let Some(fields) = plain.as_object_mut() {
        fields.retain(|name, _| !["repeat", "fails", "announces"].contains(&name.as_str()));
    }
    if let Ok(repeat) = Repeat::deserialize(&input["repeat"]) {
        return repeated(seat, now, &plain, &repeat);
    }
    let first_transmits = if input["fails"] == true {
        Transmits::Fail
    } else {
        Transmits::Succeed
    };
    let mut done = feed(seat, now, entropy, &plain, first_transmits)?;
    if let Ok(count) = usize::deserialize(&input["first"]) {
        done.out.keep_first(count, &done.raw);
    }
    if input["announces"] == true {
        announced::check(seat, now, &input["link"], &mut done)?;
    }
    Ok(done)
}

/// How often an input is fed, and the milliseconds that pass after each time.
#[derive(Deserialize)]
struct Repeat {
    times: u16,
    ms: u64,
}

/// Feeds an input many times without entropy, and keeps none of the outputs.
fn repeated<S: Seat>(
    seat: &mut S,
    mut now: u64,
    input: &Value,
    repeat: &Repeat,
) -> Result<Stepped, Stuck<S::Fault>> {
    let entropy = nothing();
    for _ in 0..repeat.times {
        feed(seat, now, &entropy, input, Transmits::Succeed)?;
        now = now.saturating_add(repeat.ms);
    }
    Ok(Stepped {
        out: Outputs::default(),
        drops: Vec::new(),
        raw: Vec::new(),
        ..feed(seat, now, &entropy, &tick(), Transmits::Succeed)?
    })
}

/// What the driver reports for a `transmit`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Transmits {
    Succeed,
    Fail,
}

/// Feeds an input, and then the feedback until the node is idle. `transmits` applies to the outputs
/// of the input itself.
fn feed<S: Seat>(
    seat: &mut S,
    now: u64,
    entropy: &Value,
    input: &Value,
    mut transmits: Transmits,
) -> Result<Stepped, Stuck<S::Fault>> {
    let first = json!({ "now": now, "entropy": entropy, "in": input });
    let reply = ask(seat, "step", &first)?;
    let mut all = Stepped {
        out: Outputs::default(),
        drops: Vec::new(),
        wake: None,
        raw: Vec::new(),
        rest: entropy.clone(),
        reply: reply.clone(),
    };
    all.out.verdict(&reply);
    let mut replies = vec![reply];
    draw(&mut all.rest, &all.reply);
    for _ in 0..ROUNDS {
        let mut feedback = Vec::new();
        for reply in replies.drain(..) {
            all.wake = reply["wake"].as_u64();
            let drops = reply["drops"].as_array().into_iter().flatten();
            let drops = drops.filter_map(|it| u8::try_from(it.as_u64()?).ok());
            all.drops.extend(drops);
            for output in reply["out"].as_array().into_iter().flatten() {
                all.out.add(output);
                all.raw.push(output.clone());
                feedback.extend(answer(output, transmits));
            }
        }
        transmits = Transmits::Succeed;
        if feedback.is_empty() {
            // What is due now runs now.
            if all.wake.is_none_or(|wake| wake > now) {
                return Ok(all);
            }
            feedback.push(json!({ "is": "tick" }));
        }
        for input in feedback {
            let next = json!({ "now": now, "entropy": all.rest, "in": input });
            let reply = ask(seat, "step", &next)?;
            draw(&mut all.rest, &reply);
            replies.push(reply);
        }
    }
    let what = format!("still something to do after {ROUNDS} rounds of {input}");
    Err(Stuck::Answer(json!({ "error": what })))
}

/// Takes what was drawn from the front of the lists.
fn draw(entropy: &mut Value, reply: &Value) {
    for (name, list) in entropy.as_object_mut().into_iter().flatten() {
        let drew = reply["drew"][name.as_str()].as_u64().unwrap_or(0);
        if let Some(list) = list.as_array_mut() {
            let drew = usize::try_from(drew).unwrap_or(usize::MAX);
            list.drain(..drew.min(list.len()));
        }
    }
}

/// The part of a step's entropy that was used.
pub(crate) fn drawn(entropy: &Value, rest: &Value) -> Value {
    let mut drawn = entropy.clone();
    for (name, list) in drawn.as_object_mut().into_iter().flatten() {
        let left = rest[name.as_str()].as_array().map_or(0, Vec::len);
        if let Some(list) = list.as_array_mut() {
            list.truncate(list.len().saturating_sub(left));
        }
    }
    drawn
}

/// The driver's feedback for an output.
fn answer(output: &Value, transmits: Transmits) -> Option<Value> {
    match output["is"].as_str() {
        Some("transmit") => Some(json!({
            "is": "sent", "link": output["link"], "ticket": output["ticket"],
            "ok": transmits == Transmits::Succeed,
        })),
        Some("persist") => Some(json!({
            "is": "persisted", "kind": output["kind"], "key": output["key"],
            "version": output["version"], "ok": true,
        })),
        Some(_) | None => None,
    }
}

/// Runs a step without input: a backup or a restart. Returns `true` for a restart.
pub(crate) fn disk<S: Seat>(
    seat: &mut S,
    reset: &Map<String, Value>,
    step: &Step,
    copy: &mut Value,
) -> Result<bool, Stuck<S::Fault>> {
    let mut blob = ask(seat, "snapshot", &json!({}))?["blob"].clone();
    match step.disk() {
        Some(Disk::Copied) => {
            *copy = blob;
            return Ok(false);
        }
        Some(Disk::Restored) => blob.clone_from(copy),
        None => {}
    }
    let mut again = reset.clone();
    again.insert("now".to_owned(), step.now.into());
    again.insert("unix".to_owned(), step.unix.into());
    ask(seat, "reset", &Value::Object(again))?;
    let restore = json!({
        "blob": blob, "now": step.now, "unix": step.unix, "entropy": step.entropy,
    });
    ask(seat, "restore", &restore)?;
    Ok(true)
}

/// No entropy at all.
pub(crate) fn nothing() -> Value {
    json!({ "e": [], "sid": [], "id": [], "nonce": [] })
}

/// Ticks at each deadline before `now`. Returns the ticks that had outputs or drops.
pub(crate) fn until<S: Seat>(
    seat: &mut S,
    mut wake: Option<u64>,
    now: u64,
) -> Result<Vec<(u64, Stepped)>, Stuck<S::Fault>> {
    let nothing = nothing();
    let mut some = Vec::new();
    for _ in 0..IDLE_TICKS {
        let Some(due) = wake.filter(|due| *due < now) else {
            return Ok(some);
        };
        let done = step(seat, due, &nothing, &json!({ "is": "tick" }))?;
        wake = done.wake;
        if done.out != Outputs::default() || !done.drops.is_empty() {
            some.push((due, done));
        }
    }
    Err(too_many_ticks(now))
}

/// Like `step`, but includes the outputs of all ticks since the step before. This is for nodes with
/// random timers. See profiles-0.1.md, "Transcripts".
pub(crate) fn since<S: Seat>(
    seat: &mut S,
    mut wake: Option<u64>,
    (now, entropy, input): (u64, &Value, &Value),
    watch: &BTreeSet<u8>,
) -> Result<Stepped, Stuck<S::Fault>> {
    let (mut rest, mut before, mut drops) = (entropy.clone(), Outputs::default(), Vec::new());
    for _ in 0..IDLE_TICKS {
        let Some(due) = wake.filter(|due| *due < now) else {
            let mut done = step(seat, now, &rest, input)?;
            if let Some(pause) = input.get("pause") {
                super::pause::run(seat, now, pause, &mut done)?;
            }
            let own = BTreeSet::deserialize(&input["pause"]["watch"]);
            done.out.join(before);
            done.out.watch(own.as_ref().unwrap_or(watch));
            done.drops.extend(drops);
            done.drops.sort_unstable();
            return Ok(done);
        };
        let done = step(seat, due, &rest, &json!({ "is": "tick" }))?;
        (rest, wake) = (done.rest, done.wake);
        before.join(done.out);
        drops.extend(done.drops);
    }
    Err(too_many_ticks(now))
}

pub(super) fn too_many_ticks<F>(now: u64) -> Stuck<F> {
    let what = format!("asks for more than {IDLE_TICKS} ticks before {now} ms");
    Stuck::Answer(json!({ "error": what }))
}
