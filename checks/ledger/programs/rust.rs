//! The loops of `tom::Messages`: `ledger_reader LOOP FOLDER LISTEN INVITE PORT`.
//!
//! Its handler acts as `handler.py` does, and an error ends the program.

use std::path::Path;
use std::time::Duration;

use serde_json::json;
use tom::api::request::OpenPort;
use tom::{Client, Message, Port};

type Fallible = Result<(), Box<dyn std::error::Error>>;

const SLOW: Duration = Duration::from_millis(100);

async fn handle(message: &Message) -> Fallible {
    let text = message.text();
    let mut words = text.split(' ');
    let mark = format!("raised-{}", words.next().unwrap_or_default());
    let deed = words.next();
    if matches!(deed, Some("slow" | "raise")) {
        tokio::time::sleep(SLOW).await;
    }
    if deed == Some("raise") && !Path::new(&mark).exists() {
        std::fs::write(mark, "")?;
        return Err("the database is down".into());
    }
    let handled = json!({
        "from": message.from.to_string(),
        "id": message.id.to_string(),
        "text": text,
        "late": message.late,
    });
    println!("{handled}");
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Fallible {
    let words: Vec<String> = std::env::args().collect();
    let [_, kind, folder, listen, invite, port] = &words[..] else {
        return Err("usage: ledger_reader LOOP FOLDER LISTEN INVITE PORT".into());
    };
    let node = Client::builder()
        .data(folder)
        .store(Path::new(folder).join("store"))
        .lan(false)
        .listen(listen.parse()?)
        .start()
        .await?;
    node.join(invite.parse()?).await?;
    let mut messages = if port.is_empty() {
        node.messages()
    } else {
        node.request(OpenPort::new(port.clone()).public(true))
            .await?;
        node.messages_on(Port::named(port)?)
    };
    println!("{}", json!({ "address": node.address().to_string() }));
    match kind.as_str() {
        "next" => {
            while let Some(message) = messages.next().await {
                handle(&message).await?;
            }
        }
        "held" => {
            while let Some(held) = messages.next_held().await {
                handle(&held).await?;
                held.take_handled();
            }
        }
        _ => std::future::pending().await,
    }
    Ok(())
}
