//! What a command does when its node has stopped, or when another node keeps it waiting.

use std::time::Duration;

use serde_json::json;

use crate::control::{Call, Connection, Request};
use crate::host::wait_for_node;
use crate::{Common, say};

/// After this long, a command says what it waits for.
pub(crate) const TELL_AFTER: Duration = Duration::from_secs(3);

pub(crate) fn tell(common: &Common, what: &str) {
    let text = say::printable(&format!("waiting for {what}"));
    say::note(common.json, json!({ "waiting": what }), &text);
}

/// Waits for `work`, and says what for if that takes long.
pub(crate) async fn for_this<T>(common: &Common, what: &str, work: impl Future<Output = T>) -> T {
    tokio::pin!(work);
    if let Ok(done) = tokio::time::timeout(TELL_AFTER, &mut work).await {
        return done;
    }
    tell(common, what);
    work.await
}

async fn answers(node: &mut Connection) -> bool {
    node.put(&Request::Version).await.is_ok() && matches!(node.answer_or_error().await, Ok(Some(_)))
}

/// A node that is being killed may still take a connection, so it has to answer too.
pub(crate) async fn is_running(common: &Common) -> bool {
    match Connection::find(common).await {
        Ok(Some(mut node)) => answers(&mut node).await,
        Ok(None) | Err(_) => false,
    }
}

/// Whether the node behind this connection has stopped, even if another has started since.
pub(crate) async fn has_stopped(common: &Common, node: &mut Connection) -> bool {
    !answers(node).await || !is_running(common).await
}

/// Names the cause if that is the node's end, which otherwise looks like a fault of the other side.
pub(crate) async fn explain(common: &Common, error: anyhow::Error) -> anyhow::Error {
    if is_running(common).await {
        error
    } else {
        anyhow::anyhow!(say::NODE_STOPPED)
    }
}

/// Waits for the node, and repeats a request whose effect lasts as long as the connection that is returned.
pub(crate) async fn ask_again<R: Call + Clone>(
    common: &Common,
    request: &R,
) -> anyhow::Result<Connection> {
    loop {
        let mut node = wait_for_node(common).await;
        let Err(error) = node.call(request.clone()).await else {
            return Ok(node);
        };
        if !has_stopped(common, &mut node).await {
            return Err(error);
        }
    }
}
