//! The applications of the nodes: what they send, confirm and see.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::Village;
use crate::craft::*;
use crate::transcript::Outputs;

/// A message as both ends know it: the sender's key, the recipient's key and the payload, in hex.
pub(crate) type Letter = [String; 3];

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

impl Village {
    pub(crate) fn pk(&self, at: usize) -> &str {
        &self.houses[at].node.pk
    }

    /// Sets whether an application confirms the messages that it gets.
    pub(crate) fn confirms(&mut self, at: usize, confirms: bool) {
        self.houses[at].confirms = confirms;
    }

    /// An application confirms all messages so far, and all later ones.
    pub(crate) fn confirm_all(&mut self, at: usize) -> Result<()> {
        self.confirms(at, true);
        for given in Vec::from_iter(self.seen(at, "deliver").cloned()) {
            self.input(at, input::confirm(&given["from"], &given["message"]))?;
        }
        Ok(())
    }

    /// Returns the id of the message, or `None` if the node refuses it.
    pub(crate) fn try_send(
        &mut self,
        from: usize,
        to: usize,
        payload: &[u8],
        lifetime: Option<u64>,
    ) -> Result<Option<String>> {
        let reply = self.input(from, input::send(self.pk(to), payload, lifetime))?;
        Ok(reply["message"].as_str().map(str::to_owned))
    }

    /// Returns the id of the message.
    pub(crate) fn send(&mut self, from: usize, to: usize, payload: &[u8]) -> Result<String> {
        let id = self.try_send(from, to, payload, None)?;
        id.context("the message was refused")
    }

    /// An application marks its latest message as read, if it has one.
    pub(crate) fn read(&mut self, at: usize) -> Result<()> {
        let Some(last) = self.seen(at, "deliver").last() else {
            return Ok(());
        };
        let read = json!({ "is": "read", "from": last["from"], "message": last["message"] });
        self.input(at, read).map(drop)
    }

    /// A node's outputs of one kind, in order.
    pub(crate) fn seen(&self, at: usize, is: &'static str) -> impl Iterator<Item = &Value> {
        self.houses[at].seen.iter().filter(move |it| it["is"] == is)
    }

    /// The states that a message went through at its sender.
    pub(crate) fn states(&self, at: usize, message: &str) -> Vec<&str> {
        let states = self.seen(at, "state").filter(|it| it["message"] == message);
        states.filter_map(|it| it["state"].as_str()).collect()
    }

    /// How often a node counted this drop.
    pub(crate) fn dropped(&self, at: usize, number: u8) -> usize {
        let drops = self.houses[at].node.steps.iter().flat_map(|it| &it.drops);
        drops.filter(|it| **it == number).count()
    }

    /// A node's inputs of one kind, each with its outputs.
    fn inputs(&self, at: usize, is: &str) -> impl Iterator<Item = (&Value, &Outputs)> {
        let steps = self.houses[at].node.steps.iter();
        let inputs = steps.filter_map(|it| Some((it.input.as_ref()?, &it.out)));
        inputs.filter(move |(input, _)| input["is"] == is)
    }

    /// The messages that an application confirmed.
    pub(crate) fn confirmed(&self, at: usize) -> Vec<Letter> {
        let id = |it: &Value| (text(&it["from"]), text(&it["message"]));
        let ids: BTreeSet<_> = self.inputs(at, "taken").map(|(it, _)| id(it)).collect();
        let given: BTreeMap<_, _> = self.seen(at, "deliver").map(|it| (id(it), it)).collect();
        let letter = |it: &Value| [text(&it["from"]), self.pk(at).into(), text(&it["payload"])];
        let letters = ids.iter().filter_map(|id| Some(letter(given.get(id)?)));
        letters.collect()
    }

    /// The messages that a sender reports as delivered.
    pub(crate) fn proven(&self, at: usize) -> Vec<Letter> {
        let letters = self.inputs(at, "send").filter_map(|(it, out)| {
            let states = self.states(at, &text(&out.event("accepted")?["message"]));
            let letter = [self.pk(at).into(), text(&it["to"]), text(&it["payload"])];
            states.contains(&"delivered").then_some(letter)
        });
        letters.collect()
    }
}
