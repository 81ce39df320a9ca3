//! The way to the node for a stream's requests. Many streams share one connection, so that they take no open files.

use anyhow::Context;
use tom::local_api::lines::SharedLines;

use crate::shared::Common;
use crate::shared::control::{Call, Connection, checked, read};

const HUNG_UP: &str = "the running node hung up without an answer";

#[derive(Debug)]
pub(super) enum Channel {
    Shared(SharedLines),
    /// A connection that handles one request at a time.
    Own(Box<Connection>),
}

impl Channel {
    pub(super) async fn call<R: Call>(&mut self, request: R) -> anyhow::Result<R::Reply> {
        let requests = match self {
            Self::Shared(requests) => requests,
            Self::Own(node) => return node.call(request).await,
        };
        let answer = requests.ask(request.into()).await;
        let answer = checked(answer.context(HUNG_UP)?)?;
        read(&answer["reply"])
    }
}

/// Where a command gets its channels.
#[derive(Debug)]
pub(super) struct Channels<'a> {
    common: &'a Common,
    /// It is opened again after the node has restarted.
    shared: Option<tokio::sync::Mutex<SharedLines>>,
}

impl<'a> Channels<'a> {
    /// Each is a connection of its own.
    pub(super) const fn separate(common: &'a Common) -> Self {
        Self {
            common,
            shared: None,
        }
    }

    /// They share one connection.
    pub(super) async fn shared(common: &'a Common) -> anyhow::Result<Self> {
        let node = Connection::running(common).await?;
        let shared = Some(tokio::sync::Mutex::new(node.share().await?));
        Ok(Self { common, shared })
    }

    pub(super) async fn open(&self) -> anyhow::Result<Channel> {
        let Some(shared) = &self.shared else {
            let node = Connection::running(self.common).await?;
            return Ok(Channel::Own(Box::new(node)));
        };
        let mut requests = shared.lock().await;
        if requests.is_closed() {
            *requests = Connection::running(self.common).await?.share().await?;
        }
        Ok(Channel::Shared(requests.clone()))
    }
}
