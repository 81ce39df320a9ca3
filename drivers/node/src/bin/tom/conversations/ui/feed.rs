//! The connections over which the node tells the window what happens. They are opened again when the node is back.

use std::time::Duration;

use anyhow::Context;
use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use tom::api::Event;
use tom::local_api::answers::Message;

use super::inbox::Inbox;
use super::model::Model;
use crate::conversations::conversation::Update;
use crate::shared::control::{Answer, Connection, Request};
use crate::shared::host::WAITING_FOR_NODE;
use crate::shared::output::say;

/// A node that is ending still takes connections for a moment.
const PAUSE: Duration = Duration::from_millis(400);

pub(super) enum Feed<'a> {
    Open(Box<Connections>),
    /// It waits for the node.
    Lost(LocalBoxFuture<'a, Connection>),
}

pub(super) struct Connections {
    events: Connection,
    inbox: Inbox,
}

pub(super) enum Arrival {
    Event(Event),
    Messages(Vec<Answer<Message>>),
    Node(Connection),
}

impl<'a> Feed<'a> {
    /// Also brings the model up to date.
    pub(super) async fn open(
        model: &mut Model<'_>,
        mut events: Connection,
    ) -> anyhow::Result<Self> {
        if model.node_problem.take().is_some() {
            // It may repeat that problem.
            model.notice = None;
        }
        // First, since it alone gives up on a node that does not answer.
        model.refresh().await?;
        events.tell(&Request::Events).await?;
        model.catch_up().await?;
        let inbox = Inbox::open(model).await?;
        Ok(Self::Open(Box::new(Connections { events, inbox })))
    }

    pub(super) const fn is_open(&self) -> bool {
        matches!(self, Self::Open(_))
    }

    pub(super) fn is_full(&self, model: &Model<'_>) -> bool {
        matches!(self, Self::Open(open) if open.inbox.is_full(model))
    }

    /// Safe to cancel.
    pub(super) async fn next(&mut self) -> anyhow::Result<Arrival> {
        let open = match self {
            Self::Open(open) => &mut **open,
            Self::Lost(back) => return Ok(Arrival::Node(back.await)),
        };
        tokio::select! {
            event = open.events.next_event() => Ok(Arrival::Event(event?.context(say::node_stopped())?)),
            messages = open.inbox.next() => messages.map(Arrival::Messages),
        }
    }

    /// After an error, call [`Self::lose`].
    pub(super) async fn take(
        &mut self,
        model: &mut Model<'_>,
        arrival: Arrival,
    ) -> anyhow::Result<()> {
        match arrival {
            Arrival::Event(event) => {
                if let Some(update) = Update::of(event) {
                    model.update(update).await?;
                }
            }
            Arrival::Messages(messages) => {
                if let Self::Open(open) = self {
                    open.inbox.receive(model, &messages);
                }
            }
            Arrival::Node(node) => *self = Self::open(model, node).await?,
        }
        Ok(())
    }

    /// Call it once the history is saved.
    pub(super) async fn settle(&mut self, model: &Model<'_>) -> anyhow::Result<()> {
        match self {
            Self::Open(open) => open.inbox.settle(model).await,
            Self::Lost(_) => Ok(()),
        }
    }

    /// Closes the connections. Unconfirmed messages come again, and the history ignores a repeat.
    pub(super) async fn lose(&mut self, model: &mut Model<'a>, error: &anyhow::Error) {
        let host = model.host;
        let back = async move {
            tokio::time::sleep(PAUSE).await;
            host.wait_for_node().await
        };
        *self = Self::Lost(back.boxed_local());
        model.node_problem = Some(tom::local_api::Failure::of(error).to_string());
        Self::check_for_stop(model).await;
    }

    /// A node's connections end before its socket does, so the first error may not tell that it has stopped.
    pub(super) async fn check_for_stop(model: &mut Model<'_>) {
        if model.host.talk().await.is_err() {
            model.node_problem = Some(WAITING_FOR_NODE.into());
        }
    }

    pub(super) async fn close(self, are_all_seen: bool) {
        if let Self::Open(open) = self {
            open.inbox.close(are_all_seen).await;
        }
    }
}
