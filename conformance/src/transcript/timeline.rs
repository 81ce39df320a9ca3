//! The steps of a transcript or of a vector's story as text: one line for each input, frame and output.

use std::fmt::Write as _;
use std::ops::Range;

use serde_json::Value;

use super::decoded::Decoded;
use super::replay::step_of;
use super::{Disk, Step, Transcript};
use crate::cases::Case;
use crate::craft::unhex;
use crate::judge::{Diff, drop_names};

/// How many steps a failure shows.
pub(crate) const SHOWN_STEPS: usize = 6;
/// How many lines a failure shows of each step.
const SHOWN_LINES: usize = 8;

/// Every step, with all that it expects.
pub(crate) fn whole(course: &Transcript) -> String {
    steps(course, 0..course.steps.len(), usize::MAX)
}

/// The last steps up to the one that differs. `name` is how `explain` finds the transcript.
pub(crate) fn before(course: &Transcript, diff: Option<&Diff>, name: &str) -> String {
    let end = diff
        .and_then(step_of)
        .map_or(course.steps.len(), |number| number + 1);
    let shown = steps(course, end.saturating_sub(SHOWN_STEPS)..end, SHOWN_LINES);
    format!("  timeline with the expected outputs; `explain {name}` shows all of it\n{shown}")
}

/// The last inputs of a vector's story. Other vectors have none.
pub(crate) fn of_story(case: &Case, most: usize) -> String {
    let Some(Value::Array(steps)) = case.ask.get("steps") else {
        return String::new();
    };
    let mut text = "  timeline of the inputs; only the last reply is compared\n".to_owned();
    let hidden = steps.len().saturating_sub(most);
    for (number, step) in steps.iter().enumerate().skip(hidden) {
        let now = step["now"].as_u64().unwrap_or_default();
        text.push_str(&numbered(
            number,
            now,
            &input_lines(&step["in"]),
            SHOWN_LINES,
        ));
    }
    text
}

fn steps(course: &Transcript, range: Range<usize>, most_lines: usize) -> String {
    let mut text = String::new();
    for (number, step) in course
        .steps
        .iter()
        .enumerate()
        .take(range.end)
        .skip(range.start)
    {
        text.push_str(&numbered(number, step.now, &step_lines(step), most_lines));
    }
    text
}

/// The lines of a step. Its number and time stand before the first.
fn numbered(number: usize, now: u64, lines: &[String], most: usize) -> String {
    let mut text = String::new();
    let mut margin = format!("{number:>6} {now:>9} ms");
    for line in lines.iter().take(most) {
        let _ = writeln!(text, "{margin}  {line}");
        margin = " ".repeat(margin.len());
    }
    if lines.len() > most {
        let _ = writeln!(text, "{margin}       and {} more", lines.len() - most);
    }
    text
}

fn step_lines(step: &Step) -> Vec<String> {
    let mut lines = match (step.node_input(), step.disk()) {
        (Some(input), _) => input_lines(input),
        (None, None) => vec!["restart".to_owned()],
        (None, Some(Disk::Copied)) => vec!["backup".to_owned()],
        (None, Some(Disk::Restored)) => vec!["restart from the backup".to_owned()],
    };
    let frames = step.out.frames.iter().map(|frame| Decoded::sent(frame));
    let proofs = step.out.proofs.iter().map(|proof| Decoded::proof(proof));
    let events = step.out.events.iter().map(Decoded::event);
    lines.extend(
        frames
            .chain(proofs)
            .chain(events)
            .map(|output| format!("out  {output}")),
    );
    if !step.drops.is_empty() {
        lines.push(format!("drop {}", drop_names(&step.drops)));
    }
    lines
}

fn input_lines(input: &Value) -> Vec<String> {
    let frames = Decoded::datagram(&unhex(&input["bytes"]).unwrap_or_default());
    if input["is"] != "datagram" || frames.is_empty() {
        return vec![format!("in   {}", Decoded::event(input))];
    }
    let line = |frame| format!("in   over link {}: {frame}", input["link"]);
    frames.iter().map(line).collect()
}
