//! The messages of one of a bot's listeners. One that is not handled stays in the node, and holds up no other sender.

use std::collections::BTreeSet;

use serde_json::json;
use tokio::time::{Instant, sleep_until};
use tom::local_api::answers::Message;

use super::BotArgs;
use super::answer::answer;
use super::tally::{Answered, Failed};
use crate::shared::Common;
use crate::shared::control::taken;
use crate::shared::host::Host;
use crate::shared::host::listener::{Listener, WINDOW};
use crate::shared::output::say;
use crate::shared::people::who::Directory;

const AFTER_FAILURES: &str =
    "start the bot again to retry them, or end it and read them with `tom listen`";

pub(super) struct Serving<'a> {
    common: &'a Common,
    args: &'a BotArgs,
    host: &'a Host,
    listener: &'a mut Listener,
    answered: Answered,
    failed: Failed,
    /// The senders who are paused until `resume_at`, since they have had their answers of this minute.
    hasty: BTreeSet<String>,
    resume_at: Instant,
}

impl<'a> Serving<'a> {
    pub(super) fn new(
        common: &'a Common,
        args: &'a BotArgs,
        host: &'a Host,
        listener: &'a mut Listener,
    ) -> Self {
        Self {
            common,
            args,
            host,
            listener,
            answered: Answered::new(Instant::now()),
            failed: Failed::default(),
            hasty: BTreeSet::new(),
            resume_at: Instant::now(),
        }
    }

    pub(super) async fn run(mut self) -> anyhow::Result<()> {
        loop {
            let messages = tokio::select! {
                messages = self.listener.next() => messages?,
                () = sleep_until(self.resume_at), if !self.hasty.is_empty() => {
                    for sender in std::mem::take(&mut self.hasty) {
                        self.listener.resume(self.host, &sender).await?;
                    }
                    continue;
                }
            };
            for message in &messages {
                let are_handed_back = self.take(message).await?;
                if are_handed_back {
                    break;
                }
            }
        }
    }

    /// Returns whether all unconfirmed messages have gone back to the node.
    async fn take(&mut self, message: &Message) -> anyhow::Result<bool> {
        let from = &message.from;
        if self.failed.has(from, &message.id) || self.listener.paused().any(|it| it == from) {
            return Ok(false);
        }
        if !message.is_trace() {
            if !self.answered.admit(Instant::now(), from) {
                return self.pause_for_this_minute(from).await;
            }
            let outcome = answer(self.args, self.host, message).await?;
            if self.common.json {
                say::line(json!({ "from": from, "id": message.id, "outcome": outcome.text }));
            } else {
                say::line(format_args!("{}: {}", self.name(from)?, outcome.text));
            }
            if !outcome.is_handled {
                return self.leave(message).await;
            }
        }
        let taken = taken(from.clone(), message.id.clone());
        self.listener.confirm(&[taken]).await?;
        Ok(false)
    }

    async fn pause_for_this_minute(&mut self, sender: &str) -> anyhow::Result<bool> {
        if self.hasty.is_empty() {
            self.resume_at = self.answered.minute_ends();
        }
        self.hasty.insert(sender.into());
        self.pause(sender, "they have had this minute's answers")
            .await
    }

    async fn leave(&mut self, message: &Message) -> anyhow::Result<bool> {
        let from = &message.from;
        if self.failed.add(from, &message.id, message.hex.0.len()) {
            let why = format!("too many have failed; {AFTER_FAILURES}");
            return self.pause(from, &why).await;
        }
        if self.failed.count() >= WINDOW {
            let text = format!("all messages wait, since {WINDOW} have failed; {AFTER_FAILURES}");
            say::note(json!({ "waiting": true }), &text);
        }
        Ok(false)
    }

    async fn pause(&mut self, sender: &str, why: &str) -> anyhow::Result<bool> {
        let text = format!("the messages of {} wait: {why}", self.name(sender)?);
        say::note(json!({ "waiting": true, "from": sender }), &text);
        self.listener.pause(self.host, sender).await
    }

    fn name(&self, address: &str) -> anyhow::Result<String> {
        Ok(Directory::open(&self.common.dir()?, Vec::new())?.full_name(address))
    }
}
