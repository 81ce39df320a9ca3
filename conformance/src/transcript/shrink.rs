//! Shortens transcripts: removes idle ticks, and inputs that a divergence does not depend on.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};
use tom_port::Port;

use super::replay::without_place;
use super::{Outputs, Seat, Step, Transcript, ask, disk, nothing, play, step, until};
use crate::judge::Status;

/// Records the reference with these inputs. Returns `None` if it rejects a request.
#[must_use]
pub fn recorded(course: &Transcript, steps: &[Step]) -> Option<Transcript> {
    let mut own = Port::default();
    ask(&mut own, "reset", &Value::Object(course.reset.clone())).ok()?;
    let mut again = Transcript {
        steps: Vec::new(),
        taken: BTreeSet::new(),
        end: Map::new(),
        ..course.clone()
    };
    let (mut wake, mut copy) = (None, Value::Null);
    for expected in steps {
        for (now, got) in until(&mut own, wake, expected.now).ok()? {
            again.taken.extend(got.out.taken.iter().cloned());
            let tick = json!({ "is": "tick" });
            again.steps.push(got.recorded(now, nothing(), tick));
        }
        let mut done = Step {
            out: Outputs::default(),
            drops: Vec::new(),
            ..expected.clone()
        };
        match expected.node_input() {
            None => {
                if disk(&mut own, &course.reset, expected, &mut copy).ok()? {
                    wake = Some(expected.now);
                }
            }
            Some(input) => {
                let got = step(&mut own, expected.now, &expected.entropy, input).ok()?;
                wake = got.wake;
                again.taken.extend(got.out.taken.iter().cloned());
                (done.out, done.drops) = (got.out, got.drops);
            }
        }
        again.steps.push(done);
    }
    Some(again)
}

/// Removes ticks without outputs, if the reference still passes without them.
#[must_use]
pub fn without_idle_ticks(course: Transcript) -> Transcript {
    let idle = |step: &Step| {
        let ticks = step.input.as_ref().is_some_and(|it| it["is"] == "tick");
        ticks && step.out == Outputs::default() && step.drops.is_empty()
    };
    let mut less = course.clone();
    less.steps.retain(|step| !idle(step));
    match play(&mut Port::default(), &less) {
        Ok((Status::Pass, _)) => less,
        Ok(_) => course,
        Err(never) => match never {},
    }
}

/// How a port fails a transcript, without the step at which it does.
fn failure<S: Seat>(
    seat: &mut S,
    course: &Transcript,
) -> Result<Option<(Status, String)>, S::Fault> {
    let (status, diff) = play(seat, course)?;
    Ok(diff.map(|diff| (status, without_place(&diff).to_owned())))
}

/// Searches for the shortest transcript that this port still fails in the same way.
///
/// # Errors
/// The port does not answer.
pub fn shrink<S: Seat>(seat: &mut S, course: &Transcript) -> Result<Transcript, S::Fault> {
    let mut best = course.clone();
    let Some(original) = failure(seat, course)? else {
        return Ok(best);
    };
    let mut size = best.steps.len() / 2;
    while size > 0 {
        let mut at = 0;
        while at < best.steps.len() {
            let end = (at + size).min(best.steps.len());
            let mut steps = best.steps.clone();
            steps.drain(at..end);
            // A removed tick comes back if a timer is due.
            let less = recorded(&best, &steps).filter(|it| it.steps.len() < best.steps.len());
            match less {
                Some(less) if failure(seat, &less)?.as_ref() == Some(&original) => best = less,
                Some(_) | None => at += size,
            }
        }
        size /= 2;
    }
    Ok(best)
}
