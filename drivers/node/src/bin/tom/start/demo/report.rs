//! What the demo prints: a line per step for people, one object at the end for programs.

use std::time::Duration;

use clap::ValueEnum;
use serde_json::{Map, Value, json};

use super::Step;
use crate::shared::output::say;

/// People see the first digits of the first few ids of a step.
const ID_DIGITS: usize = 8;
const MAX_IDS: usize = 6;

/// The result of a successful step.
#[derive(Debug)]
pub(crate) struct Shown {
    /// The time that matters in this step.
    pub(crate) took: Duration,
    /// The messages it is about.
    pub(crate) ids: Vec<String>,
    /// The text output.
    pub(crate) lines: Vec<String>,
    /// The JSON output.
    pub(crate) facts: Map<String, Value>,
}

impl Shown {
    /// Adds a line for people.
    pub(crate) fn line(mut self, text: impl Into<String>) -> Self {
        self.lines.push(text.into());
        self
    }

    /// Adds a fact for programs.
    pub(crate) fn fact(mut self, name: &str, value: impl Into<Value>) -> Self {
        self.facts.insert(name.into(), value.into());
        self
    }
}

#[derive(Debug)]
pub(crate) struct Report {
    json: bool,
    steps: Map<String, Value>,
    held: usize,
}

impl Report {
    pub(crate) fn new(json: bool) -> Self {
        Self {
            json,
            steps: Map::new(),
            held: 0,
        }
    }

    pub(crate) fn begin(&self, broken: Option<Step>) {
        if self.json {
            return;
        }
        say::line("tom demo: each node is a real process, and nothing leaves this machine.");
        say::line("          A writes to B. A relay is a node that passes their messages on.");
        say::line("          The time beside a step is how long its main event took.");
        if let Some(step) = broken {
            say::line(format_args!(
                "          Step `{}` is sabotaged and must fail.",
                step.name()
            ));
        }
        say::line("");
    }

    pub(crate) fn show(&mut self, step: Step, shown: Shown) {
        self.held += 1;
        if !self.json {
            let mut lines = shown.lines.iter();
            let first = lines.next().map_or("", String::as_str);
            say::line(format_args!(
                "  ok    {:<15} {:>9}  {first}",
                step.name(),
                ms_text(shown.took)
            ));
            for line in lines {
                say::line(format_args!("{:36}{line}", ""));
            }
            let ids: Vec<&str> = shown
                .ids
                .iter()
                .filter_map(|id| id.get(..ID_DIGITS))
                .collect();
            let more = ids.len().saturating_sub(MAX_IDS);
            let ids = ids.into_iter().take(MAX_IDS).collect::<Vec<_>>().join(" ");
            let more = if more > 0 {
                format!(" and {more} more")
            } else {
                String::new()
            };
            say::line(format_args!("{:36}message ids: {ids}{more}", ""));
        }
        let mut value = shown.facts;
        value.insert("ok".into(), json!(true));
        value.insert("ms".into(), ms(shown.took));
        value.insert("message_ids".into(), json!(shown.ids));
        self.steps.insert(step.name(), Value::Object(value));
    }

    pub(crate) fn all_ok(&self) -> bool {
        self.held == Step::value_variants().len()
    }

    pub(crate) fn end(&mut self, took: Duration, error: Option<anyhow::Error>) {
        let is_interrupted = error.as_ref().is_some_and(anyhow::Error::is::<Interrupted>);
        let why = error.map(|error| format!("{error:#}"));
        // The steps are played in their order, so an error is that of the first one not shown.
        let open = &Step::value_variants()[self.held..];
        let failed = open.first();
        for step in open {
            let value = if failed == Some(step) {
                json!({ "ok": false, "ms": null, "message_ids": [], "error": why })
            } else {
                json!({ "ok": false, "ms": null, "message_ids": [], "skipped": true })
            };
            self.steps.insert(step.name(), value);
        }
        if self.json {
            return say::line(json!({ "ok": self.all_ok(), "ms": ms(took), "steps": self.steps }));
        }
        if is_interrupted {
            return say::line(format_args!("\nInterrupted after {} steps.", self.held));
        }
        let why = why.unwrap_or_default();
        if let Some(step) = failed {
            say::line(format_args!("  FAIL  {:<15} {:>9}  {why}", step.name(), ""));
        }
        say::line("");
        let tenths = took.as_millis() / 100;
        let took = format!("{}.{} s", tenths / 10, tenths % 10);
        if self.all_ok() {
            say::line(format_args!("All {} steps passed, in {took}.", self.held));
            if !cfg!(feature = "cli") {
                say::line(
                    "This build of `tom` lacks many commands. README says how to install all.",
                );
            }
        } else {
            say::line(format_args!(
                "{} of {} steps passed, in {took}; the demo stops at the first that fails.",
                self.held,
                Step::value_variants().len()
            ));
        }
    }
}

/// The user has pressed Ctrl-C.
#[derive(Debug, thiserror::Error)]
#[error("interrupted")]
pub(crate) struct Interrupted;

/// Milliseconds with three decimals, as a number.
fn ms(took: Duration) -> Value {
    let micros = took.as_micros();
    let text = format!("{}.{:03}", micros / 1_000, micros % 1_000);
    serde_json::from_str(&text).unwrap_or(Value::Null)
}

/// Milliseconds for people.
pub(crate) fn ms_text(took: Duration) -> String {
    let micros = took.as_micros();
    format!("{}.{} ms", micros / 1_000, micros % 1_000 / 100)
}
