//! Replays a transcript with a port, and finds the first step that the book does not allow.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::bundling::{BUNDLING_MS, Owed};
use super::choices::{self, drops_by_choice};
use super::conduct::{Conduct, reports_twin};
use super::play::{
    IDLE_TICKS, Seat, Stepped, Stuck, ask, disk, nothing, since, step, too_many_ticks,
};
use super::{Outputs, Step, Transcript, difference};
use crate::craft::input::tick;
use crate::judge::{Diff, Status, drops_diff};
use crate::profile::Profile;

/// Replays a transcript. Returns the status and the first difference.
///
/// The status is [`Status::NonStrict`] if the port differs after it took another option of the book
/// than the reference. The later steps are then not compared.
///
/// # Errors
/// The port does not answer.
pub fn play<S: Seat>(
    seat: &mut S,
    transcript: &Transcript,
) -> Result<(Status, Option<Diff>), S::Fault> {
    play_to_fault(seat, transcript).map_err(|stopped| stopped.fault)
}

/// A port did not answer during a transcript.
pub(crate) struct Stopped<F> {
    /// The step, as a [`Diff`] names it.
    pub(crate) place: String,
    pub(crate) fault: F,
}

/// Like [`play`], but says where the port did not answer.
pub(crate) fn play_to_fault<S: Seat>(
    seat: &mut S,
    transcript: &Transcript,
) -> Result<(Status, Option<Diff>), Stopped<S::Fault>> {
    let mut replay = Replay {
        seat,
        transcript,
        number: 0,
        place: "reset".to_owned(),
        wake: None,
        backup: Value::Null,
        taken: BTreeSet::new(),
        conduct: Conduct::default(),
        owed: Owed::default(),
    };
    let ended = replay.all();
    let Replay {
        seat,
        number,
        place,
        ..
    } = replay;
    let stopped = |fault| Stopped {
        place: place.clone(),
        fault,
    };
    let (mut status, mut diff) = match ended {
        Ok(()) => return Ok((Status::Pass, None)),
        Err(End::Stuck(Stuck::Fault(fault))) => return Err(stopped(fault)),
        Err(End::Stuck(Stuck::Answer(reply))) => no_answer(&reply),
        Err(End::Differs(diff)) => (Status::Fail, diff),
        Err(End::Allowed(diff)) => (Status::NonStrict, diff),
    };
    if status == Status::Fail
        && let Some(choice) = choices::explaining(seat, transcript, number).map_err(stopped)?
    {
        status = Status::NonStrict;
        diff.at = format!("{}, since the port {choice}", diff.at);
    }
    diff.at = format!("{place}: {}", diff.at);
    Ok((status, Some(diff)))
}

/// The number of the step at or before which a transcript differs.
pub(super) fn step_of(diff: &Diff) -> Option<usize> {
    if diff.at.starts_with("reset") {
        return Some(0);
    }
    let place = diff
        .at
        .trim_start_matches("before ")
        .strip_prefix("step ")?;
    place.split(',').next()?.parse().ok()
}

/// What differs, without the step.
pub(super) fn without_place(diff: &Diff) -> &str {
    diff.at.split_once(": ").map_or(&diff.at, |(_, what)| what)
}

fn no_answer(reply: &Value) -> (Status, Diff) {
    let (status, field) = match (&reply["unsupported"], &reply["starved"]) {
        (Value::Null, Value::Null) => (Status::Fail, "`error`"),
        (Value::Null, _) => (Status::Fail, "`starved`, it draws more than the step needs"),
        _ => (Status::Unsupported, "`unsupported`"),
    };
    (status, Diff::new(field, "an ordinary answer", reply))
}

/// Why a replay ends early.
enum End<F> {
    Stuck(Stuck<F>),
    Differs(Diff),
    /// The book allows this difference, but the later steps no longer apply.
    Allowed(Diff),
}

impl<F> From<Stuck<F>> for End<F> {
    fn from(stuck: Stuck<F>) -> Self {
        Self::Stuck(stuck)
    }
}

fn unless<F>(diff: Option<Diff>) -> Result<(), End<F>> {
    diff.map_or(Ok(()), |diff| Err(End::Differs(diff)))
}

struct Replay<'a, S> {
    seat: &'a mut S,
    transcript: &'a Transcript,
    /// The step that is being played, and its description for a failure.
    number: usize,
    place: String,
    /// When the port wants its next tick.
    wake: Option<u64>,
    backup: Value,
    taken: BTreeSet<String>,
    conduct: Conduct,
    owed: Owed,
}

impl<S: Seat> Replay<'_, S> {
    fn all(&mut self) -> Result<(), End<S::Fault>> {
        let transcript = self.transcript;
        ask(self.seat, "reset", &Value::Object(transcript.reset.clone()))?;
        for (number, expected) in transcript.steps.iter().enumerate() {
            self.number = number;
            if transcript.watch.is_none() {
                self.idle_until(expected.now)?;
            }
            self.check_owed(expected.now)?;
            match expected.node_input() {
                Some(input) => self.input(expected, input)?,
                None => self.restart_or_back_up(expected)?,
            }
        }
        self.wait_for_bundles()?;
        self.in_the_end()
    }

    /// Feeds the ticks that the port asks for before a step. Nothing is expected of them.
    fn idle_until(&mut self, now: u64) -> Result<(), End<S::Fault>> {
        for _ in 0..IDLE_TICKS {
            let Some(due) = self.wake.filter(|due| *due < now) else {
                return Ok(());
            };
            self.check_owed(due)?;
            self.place = format!("before step {}, tick at {due} ms", self.number);
            let got = step(self.seat, due, &nothing(), &tick())?;
            self.compare(due, Outputs::default(), &[], got)?;
        }
        Err(too_many_ticks(now).into())
    }

    fn restart_or_back_up(&mut self, expected: &Step) -> Result<(), End<S::Fault>> {
        self.place = format!("step {}, snapshot at {} ms", self.number, expected.now);
        if disk(
            self.seat,
            &self.transcript.reset,
            expected,
            &mut self.backup,
        )? {
            self.wake = Some(expected.now);
            self.conduct.restart(expected.now);
            self.owed = Owed::default();
        }
        Ok(())
    }

    fn input(&mut self, expected: &Step, input: &Value) -> Result<(), End<S::Fault>> {
        let now = expected.now;
        self.place = format!("step {}, {} at {now} ms", self.number, input["is"]);
        let got = match &self.transcript.watch {
            None => step(self.seat, now, &expected.entropy, input)?,
            Some(watch) => since(self.seat, self.wake, (now, &expected.entropy, input), watch)?,
        };
        if expected.out.event("refused").is_none() {
            self.conduct.input(now, input);
        }
        // A driver feeds only the ticks that a node asks for.
        let needs_wake = *input == tick() && expected.out != Outputs::default();
        let wake = self.wake;
        self.compare(now, expected.out.clone(), &expected.drops, got)?;
        if needs_wake && self.transcript.watch.is_none() && wake.is_none_or(|wake| wake > now) {
            let field = "`wake` of the reply before";
            return Err(End::Differs(Diff::new(
                field,
                format!("at most {now}"),
                json!(wake),
            )));
        }
        Ok(())
    }

    fn compare(
        &mut self,
        now: u64,
        mut expected: Outputs,
        drops: &[u8],
        mut got: Stepped,
    ) -> Result<(), End<S::Fault>> {
        self.wake = got.wake;
        self.taken.extend(got.out.taken.iter().cloned());
        if self.transcript.watch.is_none() {
            unless(self.conduct.late_taken(now, &got.out))?;
            self.allow_repeated_hellos(&mut expected, &mut got);
        }
        unless(self.conduct.outputs(now, &got.raw))?;

        let unexpected = self.owed.settle(now, &expected.proofs, &got.out.proofs);
        self.owed.keep(|proof| self.conduct.is_up(proof));
        // Beside a wrong proof, the missing one shows which field is wrong.
        expected.proofs = if unexpected.is_empty() {
            BTreeSet::new()
        } else {
            &expected.proofs - &got.out.proofs
        };
        got.out.proofs = unexpected;

        let mut drops = drops.to_vec();
        drops.sort_unstable();
        got.drops.sort_unstable();
        let other_drops = drops_diff(&drops, &got.drops);
        if let Some(diff) = &other_drops
            && drops_by_choice(&drops, &got.drops)
        {
            return Err(End::Allowed(diff.clone()));
        }
        unless(difference(&expected, &got.out).or(other_drops))
    }

    /// Any node may repeat its HELLO (LNK-8), and a leaf never has to (CON-15).
    fn allow_repeated_hellos(&self, expected: &mut Outputs, got: &mut Stepped) {
        let is_repeated = |frame: &String| self.conduct.is_repeated_hello(frame);
        if self.transcript.profile == Profile::Leaf {
            expected.frames.retain(|frame| !is_repeated(frame));
        }
        if got.out.frames.iter().any(is_repeated) && !reports_twin(&got.raw) {
            got.out
                .frames
                .retain(|frame| !is_repeated(frame) || expected.frames.contains(frame));
        }
    }

    /// Fails at the step whose proof is still missing at `now`.
    fn check_owed(&mut self, now: u64) -> Result<(), End<S::Fault>> {
        let Some((due, proof)) = self.owed.overdue(now) else {
            return Ok(());
        };
        let expects = |step: &Step| step.now == due && step.out.proofs.contains(proof);
        let number = self.transcript.steps.iter().position(expects);
        self.place = format!("step {}, at {due} ms", number.unwrap_or(self.number));
        let missing = Outputs {
            proofs: BTreeSet::from([proof.to_owned()]),
            ..Outputs::default()
        };
        unless(difference(&missing, &Outputs::default()))
    }

    /// Gives the proofs and TAKENs of the last steps their time.
    fn wait_for_bundles(&mut self) -> Result<(), End<S::Fault>> {
        let last = self.transcript.steps.last().map_or(0, |step| step.now);
        for _ in 0..=BUNDLING_MS {
            let lacks =
                self.owed.overdue(u64::MAX).is_some() || self.taken != self.transcript.taken;
            let Some(due) = self.wake.filter(|due| lacks && *due <= last + BUNDLING_MS) else {
                break;
            };
            self.check_owed(due)?;
            let got = step(self.seat, due, &nothing(), &tick())?;
            self.wake = got.wake;
            self.owed.settle(due, &BTreeSet::new(), &got.out.proofs);
            self.taken.extend(got.out.taken);
        }
        self.check_owed(u64::MAX)
    }

    fn in_the_end(&mut self) -> Result<(), End<S::Fault>> {
        self.place = "in the end".to_owned();
        let missing = self.transcript.taken.difference(&self.taken);
        let missing = Vec::from_iter(missing.filter(|taken| !self.conduct.may_lack(taken)));
        let unexpected = Vec::from_iter(self.taken.difference(&self.transcript.taken));
        if !missing.is_empty() || !unexpected.is_empty() {
            let field = "TAKEN, as link:ref";
            return Err(End::Differs(Diff::new(
                field,
                json!(missing),
                json!(unexpected),
            )));
        }
        let tables = ask(self.seat, "inspect", &json!({ "what": "node" }))?;
        unless(self.transcript.end.iter().find_map(|(name, expected)| {
            let got = &tables["is"][name];
            (got != expected).then(|| Diff::new(name, expected, got))
        }))
    }
}
