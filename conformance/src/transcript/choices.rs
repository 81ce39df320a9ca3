//! Options of the book that change all that follows. See profiles-0.1.md, "Choices".
//!
//! A transcript shows only what the reference chose. If a port differs after such a choice came up,
//! a short trial shows whether it chooses otherwise. So a port that chooses like the reference is
//! compared to the end.

mod released;

use std::collections::BTreeSet;

use rand_chacha::ChaCha8Rng;
use serde_json::{Map, Value, json};

use super::play::{Seat, Stuck, ask, step};
use super::{Outputs, Step, Transcript};
use crate::craft::*;
use released::{BLOCK, DAY, MINUTE, counter};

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
    KeepsThePause,
    RedialsOnlyAtProofs,
    ReadsTheWholeDatagram,
    ClosesGapsEarly,
    WipesSessionsEarly,
    FreesTheQuotaLate,
    RenewsOnceAMinute,
    ReservesAtTheFirstData,
    IgnoresTwins,
    TellsNoTime,
}

impl Choice {
    const ALL: [Self; 14] = [
        Self::NoTimeFromNeighbours,
        Self::NoEarlyRetry,
        Self::WaitsForConfirmation,
        Self::RemembersTwoNeighbours,
        Self::KeepsThePause,
        Self::RedialsOnlyAtProofs,
        Self::ReadsTheWholeDatagram,
        Self::ClosesGapsEarly,
        Self::WipesSessionsEarly,
        Self::FreesTheQuotaLate,
        Self::RenewsOnceAMinute,
        Self::ReservesAtTheFirstData,
        Self::IgnoresTwins,
        Self::TellsNoTime,
    ];

    const fn description(self) -> &'static str {
        match self {
            Self::NoTimeFromNeighbours => "takes no time from neighbours (CON-12)",
            Self::NoEarlyRetry => "makes no early retry after a NACK (RTE-36)",
            Self::WaitsForConfirmation => "sends only in confirmed sessions (SES-35)",
            Self::RemembersTwoNeighbours => "remembers two neighbours for a destination (RTE-59)",
            Self::KeepsThePause => "ends a pause in probing only when a link goes down (RTE-53)",
            Self::RedialsOnlyAtProofs => "repeats a failed dial only at a proof (RTE-28)",
            Self::ReadsTheWholeDatagram => "takes a late RESP behind its ACK (SES-39)",
            Self::ClosesGapsEarly => "keeps an epoch with gaps for less than a day (SES-25)",
            Self::WipesSessionsEarly => "wipes an old session before 48 h (SES-28)",
            Self::FreesTheQuotaLate => "frees a quota only after the next input (SES-7)",
            Self::RenewsOnceAMinute => "renews at most once a minute (SES-44)",
            Self::ReservesAtTheFirstData => "reserves counters at its first DATA (SES-20)",
            Self::IgnoresTwins => "ignores twins (LNK-33, LNK-34)",
            Self::TellsNoTime => "is a leaf whose HELLO has no time (CON-15)",
        }
    }

    /// Whether these steps can depend on the choice.
    fn came_up(self, reset: &Map<String, Value>, steps: &[Step]) -> bool {
        let inputs = steps.iter().filter_map(Step::node_input);
        let links = inputs.filter(|input| input["is"] == "up").count();
        let age = steps
            .last()
            .map_or(0, |step| step.now.saturating_sub(START));
        let gets = |kind| {
            steps
                .last()
                .is_some_and(|step| !arrived(step, kind).is_empty())
        };
        let has_event = |name| {
            steps
                .last()
                .is_some_and(|step| step.out.event(name).is_some())
        };
        match self {
            Self::NoTimeFromNeighbours => reset.get("unix").is_none_or(Value::is_null),
            Self::NoEarlyRetry => {
                let mut nacks = steps.iter().flat_map(|step| arrived(step, NACK));
                links > 1 && nacks.any(|nack| nack.get(NACK_CODE_AT) != Some(&NO_KEY))
            }
            Self::WaitsForConfirmation => sends_unconfirmed(steps),
            Self::RemembersTwoNeighbours => links > FEWEST_ROUTES,
            Self::KeepsThePause => {
                let probes = steps.iter().filter(|step| has_probe(&step.out));
                probes.count() > 1 && steps.last().is_some_and(|step| has_probe(&step.out))
            }
            Self::RedialsOnlyAtProofs => {
                let mut inputs = steps.iter().filter_map(Step::node_input);
                let dials_a_list = |step: &Step| {
                    step.out.event("dial").is_some() && !arrived(step, DATA).is_empty()
                };
                inputs.any(|input| input["is"] == "dialFailed")
                    && steps.last().is_some_and(dials_a_list)
            }
            Self::ReadsTheWholeDatagram => steps.last().is_some_and(|step| {
                step.drops.contains(&RESP_UNKNOWN) && !arrived(step, ACK).is_empty()
            }),
            Self::ClosesGapsEarly => gets(DATA) && age >= MINUTE,
            Self::WipesSessionsEarly => {
                let sessions = steps.iter().filter_map(|step| step.out.event("session"));
                age > DAY || gets(DATA) && age >= MINUTE && sessions.count() > 1
            }
            Self::FreesTheQuotaLate => {
                gets(SEAL)
                    && age >= MINUTE
                    && steps.iter().any(|step| step.drops.contains(&OPENED_FULL))
            }
            Self::RenewsOnceAMinute => {
                let recent = steps.iter().filter(|step| step.now + MINUTE > START + age);
                gets(NACK) && recent.flat_map(|step| arrived(step, NACK)).count() > 1
            }
            Self::ReservesAtTheFirstData => {
                steps.iter().find_map(|step| counter(&step.out)) == Some(BLOCK)
            }
            Self::IgnoresTwins => {
                has_event("twin")
                    || links > 1
                        && steps
                            .last()
                            .is_some_and(|step| !step.out.bodies(1, PING).is_empty())
            }
            Self::TellsNoTime => {
                has_event("hello") && reset.get("profile").is_some_and(|it| it == "leaf")
            }
        }
    }

    fn is_taken<S: Seat>(self, trial: &mut Trial<'_, S>) -> Tried<S, bool> {
        match self {
            Self::NoTimeFromNeighbours => trial.takes_no_time(),
            Self::NoEarlyRetry => trial.makes_no_early_retry(),
            Self::WaitsForConfirmation => trial.waits_for_confirmation(),
            Self::RemembersTwoNeighbours => trial.remembers_two_neighbours(),
            Self::KeepsThePause => trial.keeps_the_pause(),
            Self::RedialsOnlyAtProofs => trial.redials_only_at_proofs(),
            Self::ReadsTheWholeDatagram => trial.reads_the_whole_datagram(),
            Self::ClosesGapsEarly => trial.closes_gaps_early(),
            Self::WipesSessionsEarly => trial.wipes_sessions_early(),
            Self::FreesTheQuotaLate => trial.frees_the_quota_late(),
            Self::RenewsOnceAMinute => trial.renews_once_a_minute(),
            Self::ReservesAtTheFirstData => trial.reserves_at_the_first_data(),
            Self::IgnoresTwins => trial.ignores_twins(),
            Self::TellsNoTime => trial.tells_no_time(),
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
    let links = used_links(out).into_iter();
    links.flat_map(|link| out.envelopes(link, kind)).collect()
}

fn has_probe(out: &Outputs) -> bool {
    let mut links = used_links(out).into_iter();
    links.any(|link| !out.bodies(link, REACH_ASK).is_empty())
}

fn used_links(out: &Outputs) -> BTreeSet<u32> {
    let frames = out.frames.iter();
    frames
        .filter_map(|frame| frame.split(':').next()?.parse().ok())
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

    fn entropy(&mut self) -> Value {
        let mut values = |len| self.rng.hex_list(2, len);
        json!({ "e": values(32), "sid": values(4), "id": values(16), "nonce": values(4) })
    }

    fn input(&mut self, input: &Value) -> Tried<S, Outputs> {
        let entropy = self.entropy();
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

    /// A probe finds nothing, and then the destination links to the node but proves nothing.
    fn keeps_the_pause(&mut self) -> Tried<S, bool> {
        self.reset(Some(UNIX))?;
        self.connect(1)?;
        self.connect(2)?;
        let peer = crafted(self.rng.peer())?;
        if !has_probe(&self.send(&peer)?) {
            return Ok(false);
        }
        self.tick_after(2_000)?;
        self.input(&input::up(3, &peer.pk, MAX_FRAME, false))?;
        self.datagram(3, &hello(1, MAX_FRAME, Some(UNIX), 0))?;
        self.send(&peer)?;
        for _ in 0..20 {
            if has_probe(&self.tick_after(500)?) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The node writes to a new peer behind its only neighbour.
    fn first_message(&mut self) -> Tried<S, (Peer, Sealed)> {
        self.connect(1)?;
        let peer = crafted(self.rng.peer())?;
        let copy = left(&self.send(&peer)?, SEAL).pop().unwrap_or_default();
        let seal = crafted(peer.decrypt(copy))?;
        Ok((peer, seal))
    }

    fn redials_only_at_proofs(&mut self) -> Tried<S, bool> {
        const LIST: [u8; 10] = [0x03, 1, 4, 6, 192, 0, 2, 2, 0x39, 0x30];
        let node = self.reset(Some(UNIX))?;
        let (peer, seal) = self.first_message()?;
        let (resp, session) = crafted(peer.respond(&mut self.rng, &seal, 1_200))?;
        self.datagram(1, &cat![framed(&resp), framed(&seal.ack())])?;
        let mut dials = Vec::new();
        for counter in 0..2 {
            let list = crafted(session.data(&node, counter, &LIST, UNIX + 600))?;
            dials.push(self.datagram(1, &framed(&list))?.event("dial").is_some());
            self.input(&json!({ "is": "dialFailed", "pk": peer.pk }))?;
            self.tick_after(61_000)?;
        }
        Ok(dials == [true, false])
    }

    fn reads_the_whole_datagram(&mut self) -> Tried<S, bool> {
        self.reset(Some(UNIX))?;
        let (peer, seal) = self.first_message()?;
        let (resp, _) = crafted(peer.respond(&mut self.rng, &seal, 1_200))?;
        self.tick_after(61_000)?;
        let out = self.datagram(1, &cat![framed(&seal.ack()), framed(&resp)])?;
        Ok(out.event("session").is_some())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Otherwise a choice would excuse the faults of every port.
    #[test]
    fn the_reference_ends_each_trial_and_takes_no_choice() {
        for choice in Choice::ALL {
            let mut trial = Trial {
                seat: &mut crate::record::Player::reference(),
                rng: seeded("trial", 0),
                profile: crate::profile::Profile::Full,
                now: START,
                wake: None,
            };
            let taken = choice.is_taken(&mut trial);
            assert!(matches!(taken, Ok(false)), "{}", choice.description());
        }
    }
}
