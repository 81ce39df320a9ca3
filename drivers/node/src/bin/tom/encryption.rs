//! Hybrid encryption: why it keeps a message waiting, and `tom unpin`.

use tom::api::reply::{Encryption, Unsettled};
use tom::api::{Address, request};

use super::control::Connection;
use super::{Common, DONE, say, who};

const PREPARE_PATIENCE: std::time::Duration = std::time::Duration::from_secs(1);

/// `None`: the node is of an earlier release, and refuses the request.
pub(crate) async fn ask(node: &mut Connection, peer: Address) -> Option<Encryption> {
    node.call(request::Encryption::new(peer)).await.ok()
}

/// Lets the running node fetch a peer's key, if there is such a node. Otherwise the first message does that.
pub(crate) async fn prepare(common: &Common, peer: tom::Address) {
    let asked = async {
        let mut node = Connection::find(common).await.ok()??;
        node.call(request::Prepare::new(peer.into())).await.ok()
    };
    let _may_be_busy_or_older = tokio::time::timeout(PREPARE_PATIENCE, asked).await;
}

/// What hybrid encryption has to do with a message's delay, if anything.
pub(crate) fn obstacle(pair: &Encryption, message: &Unsettled) -> Option<&'static str> {
    if pair.pinned && pair.peer_is_classical {
        return Some(
            "its recipient had post-quantum encryption and now answers without; if you know why, \
             `tom unpin` lets it go",
        );
    }
    if !message.awaits_key {
        return None;
    }
    Some(if pair.peer_is_classical {
        "it requires post-quantum encryption, which its recipient lacks"
    } else if pair.pinned {
        "it waits for a post-quantum key that its recipient stores, which needs each of you online once"
    } else {
        "it waits for a post-quantum key, which needs its recipient online once"
    })
}

/// `tom unpin`.
pub(crate) async fn unpin(common: &Common, peer: &str) -> anyhow::Result<u8> {
    // A claimed name will not do, since anybody can claim one.
    let address = who::entitled(common, peer, "unpinning")?.address;
    let mut node = Connection::running(common).await?;
    let answer = node
        .call_for_json(request::Unpin::new(address.into()).into())
        .await?;
    if common.json {
        say::line(answer);
    } else {
        say::line(
            "unpinned: the next message asks for a new key, and is classical if it gets none",
        );
    }
    Ok(DONE)
}
