//! Requests that are answered with a stream: a message's progress, incoming messages, events, broadcasts.

use std::time::Duration;

use serde_json::json;
use tokio::sync::watch;
use tom_engine::api::{Address, Hex};

use super::Request;
use super::connection::Connection;
use super::json::{delivery_with_wait as delivery, message};
use super::server::address;
use crate::{Client, Outgoing};

/// Sends a message. Reports its state at once, and again when it settles or the wait is over.
pub(super) async fn send(
    client: &Client,
    message: Outgoing,
    wait: Duration,
    connection: &mut Connection,
) -> anyhow::Result<()> {
    let mut sending = connection
        .unless_abandoned(client.submit(message))
        .await??;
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
    let mut sending = connection
        .unless_abandoned(client.submit(message))
        .await??;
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
        let mut answer = message(&held);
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
    let mut events = client.api_events();
    connection.put(&json!({ "listening": true })).await?;
    loop {
        let event = tokio::select! {
            event = events.next() => event,
            () = connection.abandoned() => None,
        };
        let Some(event) = event else { return Ok(()) };
        connection.put(&event).await?;
    }
}

pub(super) async fn broadcasts(client: &Client, connection: &mut Connection) -> anyhow::Result<()> {
    let mut broadcasts = client.broadcasts();
    connection.put(&json!({ "listening": true })).await?;
    loop {
        let broadcast = tokio::select! {
            broadcast = broadcasts.next() => broadcast,
            () = connection.abandoned() => None,
        };
        let Some(broadcast) = broadcast else {
            return Ok(());
        };
        let heard =
            json!({ "hex": Hex(broadcast.bytes), "neighbour": Address(broadcast.neighbour) });
        connection.put(&json!({ "broadcast": heard })).await?;
    }
}
