//! The node that a long-running command uses: the running one, or its own.

#[cfg(feature = "cli")]
pub(crate) mod listener;
#[cfg(feature = "cli")]
pub(crate) mod restart;

use anyhow::Context;
#[cfg(feature = "cli")]
use serde_json::json;
use tom::Client;
use tom::local_api::status::Status;
use tom::local_api::{self, Control};

#[cfg(feature = "cli")]
use crate::shared::control::{Answer, Call};
use crate::shared::control::{Connection, patience};
use crate::shared::output::{say, warnings};
use crate::shared::people::invited;
use crate::shared::people::who::Who;
use crate::shared::unlock::{self, KeySocket};
use crate::shared::{Common, Join, config, meet};

/// How often a command looks whether its node is back.
#[cfg(feature = "cli")]
const LOOK_AGAIN: std::time::Duration = std::time::Duration::from_millis(250);

#[cfg(feature = "cli")]
pub(crate) const WAITING_FOR_NODE: &str =
    "the node has stopped; waiting for `tom node` to run again";

/// A node with a control socket.
#[derive(Debug)]
pub(crate) struct Host {
    common: Common,
    key_socket: Option<KeySocket>,
    own: Option<(Control, Client)>,
    /// Undelivered messages stay on disk when this command ends.
    keeps: bool,
}

impl Host {
    /// Finds the running node, or starts one that ends with this command. Either one is told where
    /// `who` is said to be.
    pub(crate) async fn open(common: &Common, join: &Join, who: &Who) -> anyhow::Result<Self> {
        Self::with(common, join, Some(who)).await
    }

    /// Like the above, for a command without a recipient.
    pub(crate) async fn alone(common: &Common, join: &Join) -> anyhow::Result<Self> {
        invited::store_names(&common.dir()?, &join.invites);
        Self::with(common, join, None).await
    }

    /// For a command that only changes what a node has stored.
    pub(crate) async fn for_settings(common: &Common) -> anyhow::Result<Self> {
        let runs = Connection::find(common).await?.is_some();
        let join = if runs {
            Join::default()
        } else {
            // This command's flags count for that node once they are in the file.
            config::record_own_node(common)?;
            Join::offline(&common.dir()?)?
        };
        Self::with(common, &join, None).await
    }

    async fn with(common: &Common, join: &Join, who: Option<&Who>) -> anyhow::Result<Self> {
        let dir = common.dir()?;
        if let Some(mut node) = Connection::find(common).await? {
            join.nothing_beside(&dir)?;
            config::privacy::ensure_in_force(common)?;
            let invite = who.and_then(|who| who.invite.as_ref());
            meet::beside_node(common, join, invite, &mut node).await?;
            if let Some(who) = who {
                who.introduce(&mut node).await?;
            }
            return Ok(Self {
                common: common.clone(),
                key_socket: None,
                own: None,
                keeps: true,
            });
        }
        unlock::open_for_node(common)?;
        let mut join = join.clone();
        join.invites.extend(who.and_then(|who| who.invite.clone()));
        meet::before_start(common, &mut join)?;
        let listener = local_api::claim(&dir)?;
        let key_socket = KeySocket::serve(&dir)?;
        let client = crate::shared::start(join.builder(&dir)?).await?;
        config::record_own_node(common)?;
        let control = local_api::serve(listener, &dir, client.clone(), None);
        let watch = tom::spawn(invited::watch(client.clone(), join.invites));
        if who.is_some() {
            // Later, the note would land in the line being typed.
            watch.await?;
        }
        let own = Some((control, client));
        Ok(Self {
            common: common.clone(),
            key_socket,
            own,
            keeps: !join.no_store,
        })
    }

    /// The node, if it is this command's own.
    pub(crate) fn own(&self) -> Option<&Client> {
        self.own.as_ref().map(|(_, client)| client)
    }

    /// Opens a control connection.
    pub(crate) async fn talk(&self) -> anyhow::Result<Connection> {
        let node = Connection::find(&self.common).await?;
        node.with_context(say::node_stopped)
    }

    /// Connects to the node, and waits for it if it has stopped. Starting one here would keep a service from coming back.
    #[cfg(feature = "cli")]
    pub(crate) async fn wait_for_node(&self) -> Connection {
        wait_for_node(&self.common).await
    }

    /// Makes one request on a connection of its own, so that it can be given up.
    #[cfg(feature = "cli")]
    pub(crate) async fn ask<R: Call>(&self, request: R) -> anyhow::Result<Answer<R::Reply>> {
        in_time(async { self.talk().await?.call_with_json(request).await }).await
    }

    /// The node's status, asked in the same way.
    pub(crate) async fn status(&self) -> anyhow::Result<Status> {
        in_time(async { self.talk().await?.status().await }).await
    }

    /// Prints the node's problems, if it still runs and has any.
    pub(crate) async fn warn(&self) {
        if let Ok(status) = self.status().await {
            warnings::warn(&status);
        }
    }

    /// What becomes of messages that are not proven delivered when this command ends.
    pub(crate) fn afterwards(&self) -> &'static str {
        match (&self.own, self.keeps) {
            (None, _) => say::NODE_TRIES,
            (Some(_), true) => say::NEXT_NODE_TRIES,
            (Some(_), false) => say::NOBODY_TRIES,
        }
    }

    /// Ends the node if it is this command's own.
    pub(crate) async fn end(self) {
        drop(self.key_socket);
        if let Some((control, client)) = self.own {
            drop(control);
            client.shutdown().await;
        }
    }
}

/// The same as [`Host::wait_for_node`], for a command that never runs a node of its own.
#[cfg(feature = "cli")]
pub(crate) async fn wait_for_node(common: &Common) -> Connection {
    if let Ok(Some(node)) = Connection::find(common).await {
        return node;
    }
    say::note(json!({ "node": "stopped" }), WAITING_FOR_NODE);
    loop {
        tokio::time::sleep(LOOK_AGAIN).await;
        if let Ok(Some(node)) = Connection::find(common).await {
            say::note(json!({ "node": "back" }), "the node is back");
            return node;
        }
    }
}

async fn in_time<T>(answer: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
    let answer = tokio::time::timeout(patience::ACCEPTED, answer).await;
    answer.context("the node has not answered in 10 s, and may still do it; see `tom status`")?
}
