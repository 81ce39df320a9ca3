//! A chat's incoming messages.

use anyhow::anyhow;
use jiff::Timestamp;
use serde_json::Value;
use tom::api::request;

use super::screen::Screen;
use super::{Host, Who, gone, say, text};

/// Shows messages until the node stops. Each is then confirmed and marked as read.
pub(super) async fn listen(
    host: &Host,
    who: &Who,
    screen: &Screen,
    json: bool,
) -> anyhow::Result<()> {
    let (mut ears, mut node) = (host.talk().await?, host.talk().await?);
    if ears
        .listen(Some(who.address.to_string()), screen.window())
        .await?
    {
        let what = "another chat with them is open here: each message goes to one of the two";
        screen.error(json, &anyhow!(what));
    }
    loop {
        let messages = ears.next_messages().await?;
        if messages.is_empty() {
            return Err(gone());
        }
        // A trace is a message without text.
        let with_text = || messages.iter().filter(|message| message["hex"] != "");
        let lines: Vec<_> = match json {
            true => messages.iter().map(Value::to_string).collect(),
            false => with_text()
                .map(|message| line(message, &screen.name(who)))
                .collect(),
        };
        if !lines.is_empty() {
            screen.show(lines.join("\n")).await?;
        }
        ears.confirm(messages.len()).await?;
        for message in with_text() {
            let id = say::parse(message["id"].as_str().unwrap_or_default())?;
            // Without room for a receipt the chat goes on.
            let _ = node.call(request::Read::new(who.address.into(), id)).await;
        }
    }
}

fn line(message: &Value, name: &str) -> String {
    let field = |name: &str| message[name].as_str().unwrap_or_default();
    let written = field("time").parse();
    let time = text::clock(written.unwrap_or_else(|_| Timestamp::now()));
    let bytes = say::unhex(field("hex")).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    text::message(
        &format!("{time} {name}{}: ", say::lateness(message)),
        &text,
        text::columns(),
    )
}
