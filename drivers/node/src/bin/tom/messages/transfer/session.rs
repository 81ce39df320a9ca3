//! A command's requests to its node, which may restart while a transfer lasts.

use tom::api::reply::Transfer;
use tom::api::{Code, Event, Hex, request};
use tom::local_api::Failure;

use super::LOOK_AGAIN;
use crate::shared::Common;
use crate::shared::control::changes::Changes;
use crate::shared::control::{Answer, Call, Connection};
use crate::shared::host::Host;

/// A node that is stopping may take a few more connections, and drop them.
const MAX_RECONNECTS: u32 = 50;

pub(super) struct Session<'a> {
    pub(super) common: &'a Common,
    pub(super) host: &'a Host,
    node: Connection,
    changes: Changes,
}

impl<'a> Session<'a> {
    pub(super) async fn open(common: &'a Common, host: &'a Host) -> anyhow::Result<Self> {
        let node = host.talk().await?;
        let changes = Changes::of(&node).await;
        Ok(Self {
            common,
            host,
            node,
            changes,
        })
    }

    /// Waits until a transfer has a new state.
    pub(super) async fn wait(&mut self, patience: std::time::Duration) {
        let matters = |event: &Event| matches!(event, Event::Transfer { .. });
        self.changes.wait(patience, matters).await;
    }

    pub(super) async fn ask<R: Call>(&mut self, request: R) -> anyhow::Result<Answer<R::Reply>> {
        self.node.call_with_json(request).await
    }

    /// All transfers. If the node has stopped, it waits until that is back.
    pub(super) async fn transfers(&mut self) -> anyhow::Result<Vec<Answer<Transfer>>> {
        let all = self.ask_patiently(request::Transfers::new()).await?;
        Ok(all.into_items())
    }

    /// These transfers, unless the node has forgotten them. Each is asked for, since the list has only the last to end.
    pub(super) async fn these(&mut self, ids: Vec<Hex>) -> anyhow::Result<Vec<Answer<Transfer>>> {
        let mut found = Vec::new();
        for id in ids {
            match self.ask_patiently(request::TransferStatus::new(id)).await {
                Ok(transfer) => found.push(transfer),
                Err(error) if Failure::of(&error).code == Code::NotFound => {}
                Err(error) => return Err(error),
            }
        }
        Ok(found)
    }

    async fn ask_patiently<R: Call + Clone>(
        &mut self,
        request: R,
    ) -> anyhow::Result<Answer<R::Reply>> {
        let mut reconnects = 0;
        loop {
            match self.ask(request.clone()).await {
                Ok(answer) => return Ok(answer),
                Err(error) if tom::local_api::is_input(&error) || reconnects == MAX_RECONNECTS => {
                    return Err(error);
                }
                Err(_hung_up) => reconnects += 1,
            }
            tokio::time::sleep(LOOK_AGAIN).await;
            self.node = self.host.wait_for_node().await;
            self.changes = Changes::of(&self.node).await;
        }
    }
}
