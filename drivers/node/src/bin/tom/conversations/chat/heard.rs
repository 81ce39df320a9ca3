//! A chat's incoming messages.

use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::anyhow;

use super::screen::Screen;
use super::{Host, Who, gone, say};
use crate::conversations::conversation::Entry;
use crate::conversations::received;
use crate::shared::output::text;
use crate::shared::people::who::with_verified;

/// Shows messages until the node stops. Each is then confirmed and marked as read. It sets `has_heard` at each.
pub(super) async fn listen(
    host: &Host,
    who: &Who,
    screen: &Screen,
    json: bool,
    has_heard: &AtomicBool,
) -> anyhow::Result<()> {
    let mut ears = host.talk().await?;
    let mut node = host.talk().await?;
    if ears
        .listen(Some(who.address.to_string()), screen.window())
        .await?
    {
        let what = "another chat with them is open here: each message goes to one of the two";
        screen.error(&anyhow!(what));
    }
    loop {
        let messages = ears.next_messages().await?;
        if messages.is_empty() {
            return Err(gone());
        }
        has_heard.store(true, Ordering::Relaxed);
        let with_text = messages.iter().filter(|message| !message.is_trace());
        let entries: Vec<Entry> = with_text.map(|message| received(message)).collect();
        let lines: Vec<String> = if json {
            let objects = messages.iter().map(|message| message.json.clone());
            let objects = objects.map(|object| with_verified(object, who.is_verified));
            objects.map(|object| object.to_string()).collect()
        } else {
            let name = screen.name(who);
            entries.iter().map(|entry| line(entry, &name)).collect()
        };
        if !lines.is_empty() {
            screen.show(lines.join("\n")).await?;
        }
        ears.confirm(messages.len()).await?;
        for entry in &entries {
            let receipt = entry.read_receipt(who.address)?;
            // Without room for a receipt the chat goes on.
            let _ = node.call(receipt).await;
        }
    }
}

fn line(entry: &Entry, name: &str) -> String {
    let time = text::clock(entry.written());
    let head = format!("{time} {name}{}: ", say::lateness(entry.late));
    text::message(&head, &entry.text, text::columns())
}
