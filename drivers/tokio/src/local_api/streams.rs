//! Requests that are answered with a stream: a message's progress, incoming messages, events, broadcasts.

use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

use futures_util::FutureExt;
use serde_json::json;
use tokio::sync::watch;
use tom_engine::api::{Address, Hex, Id};

use super::connection::Connection;
use super::json::{MessageAnswers, delivery};
use super::server::address;
use super::{Request, WrongInput};
use crate::{Client, Held, Messages, Outgoing, Port};

/// The most messages that a listener may have unconfirmed.
const MAX_WINDOW: usize = 1_024;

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
    connection.put(&delivery(client, &sending).await).await?;
    tokio::select! {
        _ = sending.wait(wait) => {}
        () = connection.abandoned() => {}
    }
    Ok(connection.put(&delivery(client, &sending).await).await?)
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
    connection.put(&delivery(client, &sending).await).await?;
    loop {
        tokio::select! {
            further = sending.further() => match further {
                Some(_) => connection.put(&delivery(client, &sending).await).await?,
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
    filter: (Port, Option<crate::Address>),
    window: usize,
    mut ends: watch::Receiver<bool>,
    connection: &mut Connection,
) -> anyhow::Result<()> {
    let mut messages = Messages::new(client.inner.inbox.clone(), filter);
    let window = window.clamp(1, MAX_WINDOW);
    let listening = super::answers::Listening {
        listening: Some(true),
        confirm: true,
        others: messages.others() as u64,
        window: Some(window as u64),
    };
    connection.put(&listening).await?;
    let (mut unconfirmed, mut answers) = (VecDeque::<Held>::new(), MessageAnswers::default());
    let mut has_hung_up = false;
    loop {
        // A client may be unable to read on until its `taken` has been read.
        if connection.has_batch() && connection.flush_until_input().await.is_err() {
            // Its last confirmations still count.
            connection.discard_answers();
            has_hung_up = true;
        }
        let can_write = !has_hung_up && !connection.has_batch();
        // A message confirmed during shutdown would be delivered again.
        let has_room = can_write && unconfirmed.len() < window && !*ends.borrow();
        let mut next = tokio::select! {
            biased;
            _ = ends.wait_for(|ends| *ends), if unconfirmed.is_empty() => None,
            line = connection.next_line() => {
                let line = serde_json::from_str(&line?.unwrap_or_default());
                let (Ok(Request::Taken { count, from, id, handled }), 1..) = (line, unconfirmed.len()) else { break };
                let places = taken_places(&unconfirmed, count, from, id)?;
                for held in unconfirmed.drain(places) {
                    if handled {
                        held.take_handled();
                    } else {
                        let _taken = held.take();
                    }
                }
                continue;
            }
            held = messages.next_held(), if has_room => held,
        };
        if next.is_none() {
            return Ok(connection.shutdown().await?);
        }
        while let Some(held) = next.take() {
            if held.is_old_probe() {
                let _unseen = held.take();
            } else {
                connection.queue(&answers.of(&held))?;
                unconfirmed.push_back(held);
            }
            if !connection.has_batch() && unconfirmed.len() < window {
                next = messages.next_held().now_or_never().flatten();
            }
        }
    }
    drop(unconfirmed);
    let durable = client.in_pump(crate::pump::Pump::once_durable).await?;
    let stored = durable.await.map_err(|_| crate::Error::Stopped)?;
    stored.map_err(crate::Error::from)?;
    Ok(connection.put(&json!({ "listening": false })).await?)
}

/// The places of the messages that a `taken` with these fields confirms.
fn taken_places(
    unconfirmed: &VecDeque<Held>,
    count: Option<usize>,
    from: Option<String>,
    id: Option<String>,
) -> Result<Range<usize>, WrongInput> {
    if from.is_none() && id.is_none() {
        let count = count.unwrap_or(1);
        let held = unconfirmed.len();
        if count > held {
            return Err(WrongInput(format!(
                "`taken` confirms {count} messages of {held}"
            )));
        }
        return Ok(0..count);
    }
    let (Some(from), Some(id), None) = (from, id, count) else {
        let what = "`taken` has either `count`, or both `from` and `id`";
        return Err(WrongInput(what.into()));
    };
    let from = address(&from)?;
    let id: Id = id.parse().map_err(WrongInput)?;
    let id = id.of_sender(from);
    let id = id.map_err(|why| WrongInput(why.to_string()))?;
    let is_meant = |held: &Held| held.from == from && held.id == id;
    match unconfirmed.iter().position(is_meant) {
        Some(place) => Ok(place..place + 1),
        None => Err(WrongInput(
            "`taken` names no unconfirmed message of this connection".into(),
        )),
    }
}

pub(super) async fn events(client: &Client, connection: &mut Connection) -> anyhow::Result<()> {
    let mut events = client.relayed_events();
    connection.put(&json!({ "listening": true })).await?;
    loop {
        let event = tokio::select! {
            event = events.next() => event,
            () = skip_input_until_abandoned(connection) => None,
        };
        let Some(event) = event else { return Ok(()) };
        connection.queue(&event)?;
        while !connection.has_batch()
            && let Some(Some(event)) = events.next().now_or_never()
        {
            connection.queue(&event)?;
        }
        flush_and_skip_input(connection).await?;
    }
}

pub(super) async fn broadcasts(client: &Client, connection: &mut Connection) -> anyhow::Result<()> {
    let mut broadcasts = client.broadcasts();
    connection.put(&json!({ "listening": true })).await?;
    loop {
        let broadcast = tokio::select! {
            broadcast = broadcasts.next() => broadcast,
            () = skip_input_until_abandoned(connection) => None,
        };
        let Some(broadcast) = broadcast else {
            return Ok(());
        };
        let heard =
            json!({ "hex": Hex(broadcast.bytes), "neighbour": Address(broadcast.neighbour) });
        connection.queue(&json!({ "broadcast": heard }))?;
        flush_and_skip_input(connection).await?;
    }
}

/// No line ends a stream of events or broadcasts, but a client whose lines stayed unread would hang. Safe to cancel.
async fn skip_input_until_abandoned(connection: &mut Connection) {
    while let Ok(Some(_)) = connection.next_line().await {}
    connection.abandoned().await;
}

async fn flush_and_skip_input(connection: &mut Connection) -> std::io::Result<()> {
    while connection.flush_until_input().await? {
        if !matches!(connection.next_line().await, Ok(Some(_))) {
            return connection.flush().await;
        }
    }
    Ok(())
}
