//! Options of the book that change all that follows. Spec: conformance, "Choices".
//!
//! A transcript shows only what the reference chose. If a port differs after such a choice came up,
//! a short trial shows whether it chooses otherwise. So a port that chooses like the reference is
//! compared to the end.

use std::collections::BTreeSet;

use rand_chacha::ChaCha8Rng;
use serde_json::{Map, Value, json};

use super::play::{Seat, Stuck, ask, step};
use super::{Outputs, Step, Transcript};
use crate::craft::*;

/// How many neighbours a node without an allocator remembers for each destination. Spec RTE-59.
const FEWEST_ROUTES: usize = 2;
/// How long before its next copy a message waits at least, if that is brought forward. Spec DLV-13.
const EARLY_MS: u64 = 1_000;

/// What a port may do, unlike the reference.
#[derive(Clone, Copy)]
enum Choice {
    NoTimeFromNeighbours,
    NoEarlyRetry,
    WaitsForConfirmation,
    RemembersTwoNeighbours,
}

impl Choice {
    const ALL: [Self; 4] = [
        Self::NoTimeFromNeighbours,
        Self::NoEarlyRetry,
        Self::WaitsForConfirmation,
        Self::RemembersTwoNeighbours,
    ];

    const fn description(self) -> &'static str {
        match self {
            Self::NoTimeFromNeighbours => "takes no time from neighbours (CON-12)",
            Self::NoEarlyRetry => "makes no early retry after a NACK (RTE-36)",
            Self::WaitsForConfirmation => "sends only in confirmed sessions (SES-35)",
            Self::RemembersTwoNeighbours => "remembers two neighbours for a destination (RTE-59)",
        }
    }

    /// Whether these steps can depend on the choice.
    fn came_up(self, reset: &Map<String, Value>, steps: &[Step]) -> bool {
        let inputs = steps.iter().filter_map(Step::node_input);
        let links = inputs.filter(|input| input["is"] == "up").count();
        match self {
            Self::NoTimeFromNeighbours => reset.get("unix").is_none_or(Value::is_null),
            Self::NoEarlyRetry => {
                let mut nacks = steps.iter().flat_map(|step| arrived(step, NACK));
                links > 1 && nacks.any(|nack| nack.get(NACK_CODE_AT) != Some(&NO_KEY))
            }
            Self::WaitsForConfirmation => sends_unconfirmed(steps),
            Self::RemembersTwoNeighbours => links > FEWEST_ROUTES,
        }
    }

    fn is_taken<S: Seat>(self, trial: &mut Trial<'_, S>) -> Tried<S, bool> {
        match self {
            Self::NoTimeFromNeighbours => trial.takes_no_time(),
            Self::NoEarlyRetry => trial.makes_no_early_retry(),
            Self::WaitsForConfirmation => trial.waits_for_confirmation(),
            Self::RemembersTwoNeighbours => trial.remembers_two_neighbours(),
        }
    }
}

/// A choice of the port that can explain a difference at step `number`. This resets the port.
pub(super) fn explaining<S: Seat>(
    seat: &mut S,
    transcript: &Transcript,
    number: usize,
) -> Result<Option<&'static str>, S::Fault> {
    let steps = transcript.steps.get(..=number).unwrap_or_default();
    for choice in Choice::ALL {
        if !choice.came_up(&transcript.reset, steps) {
            continue;
        }
        let mut trial = Trial {
            seat: &mut *seat,
            rng: seeded("trial", 0),
            profile: transcript.profile,
            now: START,
            wake: None,
        };
        match choice.is_taken(&mut trial) {
            Ok(true) => return Ok(Some(choice.description())),
            Ok(false) | Err(Stuck::Answer(_)) => {}
            Err(Stuck::Fault(fault)) => return Err(fault),
        }
    }
    Ok(None)
}

/// Whether sorted drops differ only in that the port keeps a third envelope of a message. Spec DLV-26.
pub(super) fn drops_by_choice(expected: &[u8], got: &[u8]) -> bool {
    expected == [RATE_LIMITED] && got == [ALREADY_DELIVERED]
}

/// The envelopes of one kind in a step's input.
fn arrived(step: &Step, kind: u8) -> Vec<Vec<u8>> {
    let bytes = step
        .node_input()
        .and_then(|input| unhex(&input["bytes"]).ok());
    let bytes = bytes.unwrap_or_default();
    let bodies = split_frames(&bytes).filter(|(ftype, _)| *ftype == ENVELOPE);
    bodies
        .filter_map(|(_, body)| unframed(body, kind))
        .collect()
}

/// The envelopes of one kind that a step put out over any link.
fn left(out: &Outputs, kind: u8) -> Vec<Vec<u8>> {
    let links = out
        .frames
        .iter()
        .filter_map(|frame| frame.split(':').next()?.parse().ok());
    let links: BTreeSet<u32> = links.collect();
    links
        .into_iter()
        .flat_map(|link| out.envelopes(link, kind))
        .collect()
}

/// Whether the node may have sealed a message while a session that it answered was unconfirmed.
fn sends_unconfirmed(steps: &[Step]) -> bool {
    let mut answers = BTreeSet::new();
    let mut confirmed = 0;
    for step in steps {
        answers.extend(left(&step.out, RESP));
        if arrived(step, RESP).is_empty() {
            confirmed += step
                .out
                .events
                .iter()
                .filter(|event| event["is"] == "session")
                .count();
        }
        let reads = step.node_input().is_some_and(|input| input["is"] == "read");
        let sends = step.out.event("accepted").is_some() || !left(&step.out, DATA).is_empty();
        if answers.len() > confirmed && (reads || sends) {
            return true;
        }
    }
    false
}

type Tried<S, T> = Result<T, Stuck<<S as Seat>::Fault>>;

/// Ends a trial whose scripted peer cannot go on.
fn crafted<T, F>(result: anyhow::Result<T>) -> Result<T, Stuck<F>> {
    result.map_err(|error| Stuck::Answer(json!({ "error": error.to_string() })))
}

/// A fresh node of the port, and the peers around it.
struct Trial<'a, S> {
    seat: &'a mut S,
    rng: ChaCha8Rng,
    profile: crate::profile::Profile,
    now: u64,
    wake: Option<u64>,
}

impl<S: Seat> Trial<'_, S> {
    fn reset(&mut self, unix: Option<u32>) -> Tried<S, Peer> {
        let node = crafted(self.rng.peer())?;
        let reset = with(
            input::reset(self.profile, &node.seed),
            json!({ "unix": unix }),
        );
        ask(self.seat, "reset", &reset)?;
        Ok(node)
    }

    fn input(&mut self, input: &Value) -> Tried<S, Outputs> {
        let mut values = |len| self.rng.hex_list(2, len);
        let entropy =
            json!({ "e": values(32), "sid": values(4), "id": values(16), "nonce": values(4) });
        let done = step(self.seat, self.now, &entropy, input)?;
        self.wake = done.wake;
        Ok(done.out)
    }

    fn datagram(&mut self, link: u32, bytes: &[u8]) -> Tried<S, Outputs> {
        self.input(&input::datagram(link, bytes))
    }

    fn tick_after(&mut self, ms: u64) -> Tried<S, Outputs> {
        self.now += ms;
        self.input(&input::tick())
    }

    /// Connects a full node, whose HELLO has the time.
    fn connect(&mut self, link: u32) -> Tried<S, Peer> {
        let peer = crafted(self.rng.peer())?;
        self.input(&input::up(link, &peer.pk, MAX_FRAME, false))?;
        self.datagram(link, &hello(3, MAX_FRAME, Some(UNIX), 0))?;
        Ok(peer)
    }

    fn send(&mut self, to: &Peer) -> Tried<S, Outputs> {
        self.input(&input::send(&to.pk, b"trial", None))
    }

    fn takes_no_time(&mut self) -> Tried<S, bool> {
        self.reset(None)?;
        let peer = self.connect(1)?;
        Ok(self.send(&peer)?.event("refused").is_some())
    }

    fn waits_for_confirmation(&mut self) -> Tried<S, bool> {
        let node = self.reset(Some(UNIX))?;
        let peer = self.connect(1)?;
        let mut offer = peer.seal(&node, &self.rng.hex(32), UNIX + 600, &[0x00]);
        offer["fields"]["sid"] = self.rng.hex(4).into();
        let seal = crafted(Sealed::make("seal", offer))?;
        let answers = !left(&self.datagram(1, &framed(&seal.bytes))?, RESP).is_empty();
        Ok(answers && !left(&self.send(&peer)?, SEAL).is_empty())
    }

    /// The second copy is taken, so the third is due after 1,400 ms. A NACK may bring it forward.
    fn makes_no_early_retry(&mut self) -> Tried<S, bool> {
        self.reset(Some(UNIX))?;
        let peer = self.connect(1)?;
        self.connect(2)?;
        self.send(&peer)?;
        let Some(copy) = left(&self.tick_after(300)?, SEAL).pop() else {
            return Ok(false);
        };
        let seal = crafted(peer.decrypt(copy))?;
        self.datagram(1, &frame(TAKEN, &cat![[1], seal.reference]))?;
        self.datagram(1, &framed(&seal.nack(NACK_FULL)))?;
        let early = self.tick_after(EARLY_MS)?;
        let due = self.tick_after(400)?;
        Ok(early.frames.is_empty() && !due.frames.is_empty())
    }

    /// Four neighbours know the destination. A node that remembers them all tries each before it
    /// probes again.
    fn remembers_two_neighbours(&mut self) -> Tried<S, bool> {
        self.reset(Some(UNIX))?;
        for link in 1..=4 {
            self.connect(link)?;
        }
        let peer = crafted(self.rng.peer())?;
        let mut answer = self.send(&peer)?.bodies(1, REACH_ASK).concat();
        // A distance of 1 takes the place of the ttl.
        answer.pop();
        answer.push(1);
        for link in 1..=4 {
            self.datagram(link, &frame(REACH_ANSWER, &answer))?;
        }
        let mut probes = Vec::new();
        for _ in 1..4 {
            let wait = self.wake.unwrap_or_default().saturating_sub(self.now);
            probes.push(!self.tick_after(wait)?.bodies(1, REACH_ASK).is_empty());
        }
        Ok(!probes[0] && probes.contains(&true))
    }
}
