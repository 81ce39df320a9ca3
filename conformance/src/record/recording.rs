//! A transcript while it is being recorded.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use super::player::Player;
use crate::cases::request;
use crate::transcript::{Seat, Step, Stuck, Transcript};

/// The name of a transcript and what it cites.
#[derive(Default)]
pub(super) struct Title {
    pub(super) name: String,
    /// The section of the book, and the rules.
    pub(super) cites: (&'static str, &'static [&'static str]),
}

impl Title {
    pub(super) fn new(name: &str) -> Self {
        Self {
            name: name.replace('-', " "),
            ..Self::default()
        }
    }
}

/// A node, its inputs so far, and what it did.
pub(super) struct Recording {
    pub(super) player: Player,
    pub(super) pk: String,
    pub(super) reset: Value,
    pub(super) steps: Vec<Step>,
    /// The node's next deadline.
    pub(super) wake: Option<u64>,
}

impl Recording {
    pub(super) fn start(mut player: Player, reset: Value) -> Result<Self> {
        let reply = player.ask(&request("reset", &reset))?;
        let pk = reply["pk"].as_str().with_context(|| reply.to_string())?;
        Ok(Self {
            player,
            pk: pk.to_owned(),
            reset,
            steps: Vec::new(),
            wake: None,
        })
    }

    /// Starts again with the reference, with one field of the `reset` changed. `path` is a JSON pointer.
    pub(super) fn set(&mut self, path: &str, value: Value) -> Result<()> {
        *self.reset.pointer_mut(path).context("no such setting")? = value;
        *self = Self::start(Player::reference(), self.reset.take())?;
        Ok(())
    }

    pub(super) fn transcript(&mut self, title: &Title, seat: &str) -> Result<Transcript> {
        let (section, rules) = title.cites;
        ensure!(!section.is_empty(), "{} cites nothing", title.name);
        let ask = request("inspect", &json!({ "what": "node" }));
        let tables = &self.player.ask(&ask)?["is"];
        let end = ["outbox", "inbox", "forwards"].map(|it| (it.to_owned(), tables[it].clone()));
        let taken = self.steps.iter().flat_map(|it| it.out.taken.clone());
        Ok(Transcript {
            name: title.name.clone(),
            seat: seat.to_owned(),
            spec_ref: section.to_owned(),
            rules: rules.iter().map(ToString::to_string).collect(),
            profile: serde_json::from_value(self.reset["profile"].clone())?,
            addon: None,
            watch: None,
            reset: serde_json::from_value(self.reset.clone())?,
            steps: self.steps.clone(),
            taken: taken.collect(),
            end: end.into_iter().collect(),
        })
    }
}

/// Turns a step that got stuck into an error.
pub(super) fn answered<T>(done: Result<T, Stuck<crate::process::Fault>>) -> Result<T> {
    done.map_err(|stuck| match stuck {
        Stuck::Fault(fault) => fault.into(),
        Stuck::Answer(reply) => anyhow::anyhow!("no ordinary answer: {reply}"),
    })
}
