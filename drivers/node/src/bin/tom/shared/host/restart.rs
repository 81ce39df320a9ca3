//! What a command does when its node has stopped.

use super::wait_for_node;
use crate::shared::Common;
use crate::shared::control::{Call, Connection};
use crate::shared::output::say;

/// A node that is being killed may still take a connection, so it has to answer too.
pub(crate) async fn is_running(common: &Common) -> bool {
    match Connection::find(common).await {
        Ok(Some(mut node)) => node.version().await.is_ok(),
        Ok(None) | Err(_) => false,
    }
}

/// Whether the node behind this connection has stopped, even if another has started since.
pub(crate) async fn has_stopped(common: &Common, node: &mut Connection) -> bool {
    node.version().await.is_err() || !is_running(common).await
}

/// Names the cause if that is the node's end, which otherwise looks like a fault of the other side.
pub(crate) async fn with_cause(common: &Common, error: anyhow::Error) -> anyhow::Error {
    if is_running(common).await {
        error
    } else {
        anyhow::anyhow!(say::node_stopped())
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
