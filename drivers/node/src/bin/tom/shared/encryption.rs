//! Hybrid encryption: fetching a key ahead of the first message.

use tom::api::request;

use crate::shared::Common;
use crate::shared::control::Connection;

const PREPARE_PATIENCE: std::time::Duration = std::time::Duration::from_secs(1);

/// Lets the running node fetch a peer's key, if there is such a node. Otherwise the first message does that.
pub(crate) async fn prepare(common: &Common, peer: tom::Address) {
    let asked = async {
        let mut node = Connection::find(common).await.ok()??;
        node.call(request::Prepare::new(peer.into())).await.ok()
    };
    let _may_be_busy = tokio::time::timeout(PREPARE_PATIENCE, asked).await;
}
