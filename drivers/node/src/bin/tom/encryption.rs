//! Hybrid encryption: why it keeps a message waiting, and `tom unpin`.

use tom::api::reply::{Encryption, Unsettled};
use tom::api::{Address, request};

use super::control::Connection;
use super::{Common, DONE, say, who};

/// `None`: the node is of an earlier release, and refuses the request.
pub(crate) async fn ask(node: &mut Connection, peer: Address) -> Option<Encryption> {
    node.call(request::Encryption::new(peer)).await.ok()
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
