//! A node's events.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use tokio::sync::broadcast::{self, error::RecvError};
use tokio::sync::mpsc;
use tom_core::api::MessageState;
use tom_core::identity::PublicKey;
use tom_core::wire::MessageId;
use tom_engine::api;

use crate::pump::{Command, Pump};

/// The events since this stream was created, after the unseen ends of the messages from before the node's start. Each
/// stream gets all of them.
#[derive(Debug)]
pub struct ApiEvents {
    live: broadcast::Receiver<api::Event>,
    has_asked_for_inherited: bool,
    /// The ends that it returns next.
    ends: VecDeque<(MessageId, api::Event)>,
    /// The inherited ends. One that the node has reached since the stream was created is among the live events too.
    inherited: BTreeMap<MessageId, MessageState>,
    commands: mpsc::WeakSender<Command>,
    /// Set if it belongs to the node's own program, which sees the outcomes that it gets.
    owner: Option<Arc<()>>,
}

impl ApiEvents {
    pub(crate) const fn new(
        live: broadcast::Receiver<api::Event>,
        commands: mpsc::WeakSender<Command>,
        owner: Option<Arc<()>>,
    ) -> Self {
        Self {
            live,
            has_asked_for_inherited: false,
            ends: VecDeque::new(),
            inherited: BTreeMap::new(),
            commands,
            owner,
        }
    }

    /// Waits for the next event. Returns `None` once the node has been shut down. Safe to cancel.
    pub async fn next(&mut self) -> Option<api::Event> {
        if !self.has_asked_for_inherited {
            self.ask_for_inherited().await;
            self.has_asked_for_inherited = true;
        }
        loop {
            if let Some(&(id, _)) = self.ends.front() {
                self.note_seen(id).await;
                return self.ends.pop_front().map(|(_, event)| event);
            }
            let event = match self.live.recv().await {
                Ok(event) => event,
                Err(RecvError::Lagged(count)) => api::Event::Missed { count },
                Err(RecvError::Closed) => return None,
            };
            let api::Event::Message { id, state, .. } = event else {
                return Some(event);
            };
            if self
                .inherited
                .get(&id)
                .is_some_and(|end| !is_news(*end, state.0))
            {
                continue;
            }
            if state.0 != MessageState::Expired {
                return Some(event);
            }
            self.ends.push_back((id, event));
        }
    }

    async fn ask_for_inherited(&mut self) -> Option<()> {
        let ask = |pump: &mut Pump| pump.engine.outcomes().inherited_events();
        for event in Command::run(&self.commands.upgrade()?, ask).await.ok()? {
            if let api::Event::Message { id, state, .. } = event {
                self.inherited.insert(id, state.0);
                self.ends.push_back((id, event));
            }
        }
        Some(())
    }

    async fn note_seen(&self, id: MessageId) {
        if let Some(commands) = self.owner.as_ref().and_then(|_| self.commands.upgrade()) {
            let note = move |pump: &mut Pump| pump.engine.outcomes().note_seen(id);
            let _may_have_stopped = commands.send(Command::Run(Box::new(note))).await;
        }
    }
}

/// Whether a message can reach `state` after this `end`.
fn is_news(end: MessageState, state: MessageState) -> bool {
    use MessageState::{Delivered, Expired, Read};
    matches!(
        (end, state),
        (Expired, Delivered | Read) | (Delivered, Read)
    )
}

/// A broadcast of the open network. Its origin is not authenticated, and it may be repeated.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Broadcast {
    /// The broadcast's payload, of at most 1,000 bytes.
    pub bytes: Vec<u8>,
    /// The neighbour that forwarded the broadcast.
    pub neighbour: PublicKey,
}

/// The broadcasts since this stream was created. A stream that falls 512 broadcasts behind skips the oldest.
#[derive(Debug)]
pub struct Broadcasts(pub(crate) broadcast::Receiver<Broadcast>);

impl Broadcasts {
    /// Waits for the next broadcast. Returns `None` once the node has been shut down. Safe to cancel.
    pub async fn next(&mut self) -> Option<Broadcast> {
        loop {
            match self.0.recv().await {
                Err(RecvError::Lagged(_)) => {}
                result => return result.ok(),
            }
        }
    }
}
