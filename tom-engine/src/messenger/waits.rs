//! What a message in the outbox waits for, as a code and in words.

use tom_core::api::Wait;
use tom_core::report::UnsettledMessage;

use crate::api::Code;
use crate::api::reply::Encryption;
use crate::rendezvous::Progress;

/// A missing key comes first, since only there may the user have to act.
pub(super) fn explain(
    message: &UnsettledMessage,
    pair: &Encryption,
    search: Option<Progress>,
) -> (Code, &'static str) {
    if pair.pinned && pair.peer_is_classical {
        let why = "its recipient had post-quantum encryption and now answers without";
        return (Code::AwaitsUnpin, why);
    }
    let wait = if message.awaits_key {
        Wait::PairKey
    } else {
        message.wait
    };
    let needs_peer = match wait {
        Wait::PairKey => !pair.peer_is_classical,
        Wait::Route | Wait::Session | Wait::Proof => true,
        Wait::Outbox | Wait::Storage | Wait::Window | Wait::Link | _ => false,
    };
    if let Some(progress) = search.filter(|_| needs_peer) {
        return progress.explain();
    }
    match wait {
        Wait::PairKey if pair.peer_is_classical => (
            Code::AwaitsHybrid,
            "it requires post-quantum encryption, which its recipient lacks",
        ),
        Wait::PairKey if pair.pinned => (
            Code::AwaitsKey,
            "it waits for a post-quantum key that its recipient stores, which needs each of you online once",
        ),
        Wait::PairKey => (
            Code::AwaitsKey,
            "it waits for a post-quantum key, which needs its recipient online once",
        ),
        Wait::Outbox => (Code::AwaitsRoom, "it waits in the store for room"),
        Wait::Storage => (Code::AwaitsDisk, "it is not on disk yet"),
        Wait::Window | Wait::Link => (Code::AwaitsTurn, "it waits for its turn"),
        Wait::Route => (Code::AwaitsRoute, "no neighbour can take it"),
        Wait::Session | Wait::Proof | _ => (Code::AwaitsPeer, "its recipient has not answered"),
    }
}
