//! A command's requests to its node, which may stall or restart while a transfer lasts.

use std::time::Duration;

use serde_json::json;
use tom::api::reply::Transfer;
use tom::api::request;

use super::LOOK_AGAIN;
use crate::control::{Answer, Call, Connection};
use crate::host::Host;
use crate::{Common, WrongInput, say};

/// A node that takes longer is worth a word.
const USUAL_ANSWER: Duration = Duration::from_secs(2);
/// A node that is stopping may take a few more connections, and drop them.
const MAX_RECONNECTS: u32 = 50;
const NO_ANSWER: &str =
    "waiting for the node, which does not answer: it may be suspended, or its disk full";

pub(super) struct Session<'a> {
    pub(super) common: &'a Common,
    pub(super) host: &'a Host,
    node: Connection,
}

impl<'a> Session<'a> {
    pub(super) async fn open(common: &'a Common, host: &'a Host) -> anyhow::Result<Self> {
        let node = host.talk().await?;
        Ok(Self { common, host, node })
    }

    pub(super) async fn ask<R: Call>(&mut self, request: R) -> anyhow::Result<Answer<R::Reply>> {
        self.ask_or_say(request, NO_ANSWER).await
    }

    /// Makes a request. If its answer is late, it prints `why_late` and the node's problems.
    pub(super) async fn ask_or_say<R: Call>(
        &mut self,
        request: R,
        why_late: &str,
    ) -> anyhow::Result<Answer<R::Reply>> {
        let json = self.common.json;
        let host = self.host;
        let explain = async {
            tokio::time::sleep(USUAL_ANSWER).await;
            say::note(json, json!({ "waiting": "node" }), why_late);
            host.warn(json).await;
            std::future::pending().await
        };
        tokio::select! {
            answer = self.node.call_with_json(request) => answer,
            never = explain => never,
        }
    }

    /// All transfers. If the node has stopped, it waits until that is back.
    pub(super) async fn transfers(&mut self) -> anyhow::Result<Vec<Answer<Transfer>>> {
        let mut reconnects = 0;
        loop {
            match self.ask(request::Transfers::new()).await {
                Ok(all) => return Ok(all.into_items()),
                Err(error) if error.is::<WrongInput>() || reconnects == MAX_RECONNECTS => {
                    return Err(error);
                }
                Err(_hung_up) => reconnects += 1,
            }
            tokio::time::sleep(LOOK_AGAIN).await;
            self.node = self.host.wait_for_node().await;
        }
    }
}
