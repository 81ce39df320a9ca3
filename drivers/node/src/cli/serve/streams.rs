//! Requests that are answered with a stream: a message's progress, incoming messages, events.

use std::time::Duration;

use serde_json::{Value, json};
use tokio::sync::watch;
use tom::{Client, Event, Outgoing};

use super::{Connection, Request, address, say};
use crate::cli::radio::delivery;

/// Sends a message. Reports its state at once, and again when it settles or the wait is over.
pub(super) async fn send(
    client: &Client,
    message: Outgoing,
    wait: Duration,
    connection: &mut Connection,
) -> anyhow::Result<()> {
    let mut sending = client.submit(message).await?;
    connection
        .put(&delivery(client, &sending.now()).await)
        .await?;
    tokio::select! {
        _ = sending.wait(wait) => {}
        () = connection.abandoned() => {}
    }
    Ok(connection
        .put(&delivery(client, &sending.now()).await)
        .await?)
}

/// Sends a message and reports each state it reaches, until it settles or the other side hangs up.
pub(super) async fn follow(
    client: &Client,
    message: Outgoing,
    connection: &mut Connection,
) -> anyhow::Result<()> {
    let mut sending = client.submit(message).await?;
    connection
        .put(&delivery(client, &sending.now()).await)
        .await?;
    loop {
        tokio::select! {
            further = sending.further() => match further {
                Some(state) => connection.put(&delivery(client, &state).await).await?,
                None => return Ok(()),
            },
            line = connection.next_line() => {
                line?;
                return Ok(());
            }
        }
    }
}

/// Streams messages until the client sends another request or disconnects, or the node stops. An unconfirmed message
/// goes to the next listener.
pub(super) async fn listen(
    client: &Client,
    from: Option<String>,
    confirm: bool,
    mut ends: watch::Receiver<bool>,
    connection: &mut Connection,
) -> anyhow::Result<()> {
    let mut messages = match from {
        Some(from) => client.messages_from(address(&from)?),
        None => client.messages(),
    };
    let others = messages.others();
    connection
        .put(&json!({ "listening": true, "confirm": confirm, "others": others }))
        .await?;
    let mut last = None;
    loop {
        let held = tokio::select! {
            biased;
            // A message confirmed during shutdown would be delivered again.
            _ = ends.wait_for(|ends| *ends) => None,
            line = connection.next_line() => {
                line?;
                break;
            }
            held = messages.next_held() => held,
        };
        let Some(held) = held else {
            if let Some(last) = last {
                let _it_comes_again_if_not = last.await;
            }
            return Ok(connection.shutdown().await?);
        };
        if held.is_old_probe() {
            let _unseen = held.take();
            continue;
        }
        let mut answer = say::message(&held);
        if !confirm {
            // A client of release 0.1 expects 16 digits here.
            answer["message"]["id"] = held.id.reference.to_string().into();
        }
        connection.put(&answer).await?;
        if !confirm {
            let _taken = held.take();
            continue;
        }
        let line = connection.next_line().await?.unwrap_or_default();
        let Ok(Request::Taken) = serde_json::from_str(&line) else {
            break;
        };
        // The next one does not wait for the disk.
        last = Some(tokio::spawn(held.take_for_good()));
    }
    if confirm {
        // Confirmations become durable in order.
        if let Some(last) = last {
            last.await??;
        }
        connection.put(&json!({ "listening": false })).await?;
    }
    Ok(())
}

pub(super) async fn events(client: &Client, connection: &mut Connection) -> anyhow::Result<()> {
    let mut events = client.events();
    connection.put(&json!({ "listening": true })).await?;
    loop {
        let event = tokio::select! {
            event = events.next() => event,
            () = connection.abandoned() => None,
        };
        let Some(event) = event else { return Ok(()) };
        connection.put(&event_json(&event)).await?;
    }
}

fn event_json(event: &Event) -> Value {
    match event {
        Event::Message { id, state } => {
            json!({ "event": "message", "id": say::id(id.reference()), "state": tom::MessageState::from(*state).name() })
        }
        Event::Kept { id, holders } => {
            json!({ "event": "kept", "id": say::id(id.reference()), "holders": holders })
        }
        Event::NoPrekey { peer } => json!({ "event": "no_prekey", "peer": peer.to_string() }),
        Event::Session { peer } => json!({ "event": "session", "peer": peer.to_string() }),
        Event::NeighbourUp { peer } => json!({ "event": "neighbour_up", "peer": peer.to_string() }),
        Event::NeighbourDown { peer } => {
            json!({ "event": "neighbour_down", "peer": peer.to_string() })
        }
        Event::Incompatible { peer, version } => {
            json!({ "event": "incompatible", "peer": peer.to_string(), "version": version })
        }
        Event::Twin { by } => json!({ "event": "twin", "by": by.to_string() }),
        Event::Role { role } => json!({ "event": "role", "role": role.name() }),
        Event::AnchorSet { version } => json!({ "event": "anchor_set", "version": version }),
        Event::StoreFails => json!({ "event": "store_fails" }),
        Event::StoreWorks => json!({ "event": "store_works" }),
        Event::Missed(count) => json!({ "event": "missed", "count": count }),
        Event::Bug(_) | _ => json!({ "event": "bug" }),
    }
}
