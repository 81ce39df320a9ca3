//! `tom stop`: ends the running node, and waits until it has released its files.

use std::time::Duration;

use anyhow::ensure;
use serde_json::json;
use tokio::time::{Instant, sleep};
use tom::api::{Code, request};
use tom::local_api::Failure;

use crate::shared::control::{Connection, Request};
use crate::shared::output::warnings;
use crate::shared::{Common, DONE};

/// A large store takes a while to close.
const PATIENCE: Duration = Duration::from_secs(60);
const LOOK_AGAIN: Duration = Duration::from_millis(20);

pub(crate) async fn run(common: &Common) -> anyhow::Result<u8> {
    let dir = common.dir()?;
    let node = Connection::find(common).await?;
    let stopped = node.is_some();
    if let Some(mut node) = node {
        node.allow_any_version();
        warnings::warn_of_unkept(node.call(request::Deposit::new()).await.ok());
        node.tell(&Request::Shutdown).await.map_err(explain)?;
        let end = Instant::now() + PATIENCE;
        while common.api_file.is_none() && tom::local_api::is_in_use(&dir) {
            ensure!(
                Instant::now() < end,
                "the node has not ended yet; is its disk slow?"
            );
            sleep(LOOK_AGAIN).await;
        }
    }
    let text = if stopped {
        "the node has ended".to_owned()
    } else {
        format!("no node runs with the files in {}", dir.display())
    };
    common.report(json!({ "stopped": stopped }), text);
    Ok(DONE)
}

/// Only a node that does not know the request blames it.
fn explain(error: anyhow::Error) -> anyhow::Error {
    if !tom::local_api::is_input(&error) {
        return error;
    }
    let text =
        "the running node is too old to be asked to end; end its process, with Ctrl-C or `kill`";
    Failure::new(Code::Unsupported, text).into()
}
