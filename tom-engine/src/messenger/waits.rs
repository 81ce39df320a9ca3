//! What a message in the outbox waits for, as a code and in words.

use tom_core::api::Wait;
use tom_core::report::UnsettledMessage;

use crate::api::Code;
use crate::api::reply::Encryption;
use crate::rendezvous::Progress;

/// How far this node's links lead towards a recipient.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Way {
    NoLink,
    /// It has no link either, but has joined somebody.
    NoAnswer,
    /// No link goes to the recipient, and the open network has not told of it.
    Unknown,
    Known,
}

const NO_LINK: &str = "this node has no link to any other; join by an invite";
const NO_ANSWER: &str =
    "this node has no link to any other, since nobody whom it has joined answers";
const NO_WAY: &str = "no way to its recipient is known; they may be away, or you need their invite";
const NO_SECOND_CLOCK: &str = "its life may have ended while this node was off; it waits until a neighbour on \
    another machine confirms the clock";

/// What no link would mend comes first. A key is named only if the message could leave with it.
pub(super) fn explain(
    message: &UnsettledMessage,
    pair: &Encryption,
    way: Way,
    search: Option<Progress>,
) -> (Code, &'static str) {
    if message.is_too_long {
        let why = "it is too long for its recipient; recall it, and send it in parts";
        return (Code::TooLarge, why);
    }
    if pair.pinned && pair.peer_is_classical {
        let why = "its recipient had post-quantum encryption and now answers without";
        return (Code::AwaitsUnpin, why);
    }
    if message.awaits_clock {
        return (Code::AwaitsRoute, NO_SECOND_CLOCK);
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
    let needs_link = needs_peer || wait == Wait::Window;
    if needs_link && way == Way::NoLink {
        return (Code::AwaitsRoute, NO_LINK);
    }
    if needs_link && way == Way::NoAnswer {
        return (Code::AwaitsRoute, NO_ANSWER);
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
        // Without the key, not even a holder may have one that requires it.
        Wait::PairKey if way == Way::Known || message.requires_key => (
            Code::AwaitsKey,
            "it waits for a post-quantum key, which needs its recipient online once",
        ),
        Wait::Route if way == Way::Known => (Code::AwaitsRoute, "no neighbour can take it"),
        Wait::PairKey | Wait::Route => (Code::AwaitsRoute, NO_WAY),
        Wait::Outbox => (Code::AwaitsRoom, "it waits in the store for room"),
        Wait::Storage => (Code::AwaitsDisk, "it is not on disk yet"),
        Wait::Window | Wait::Link => (Code::AwaitsTurn, "it waits for its turn"),
        Wait::Session | Wait::Proof | _ => (Code::AwaitsPeer, "its recipient has not answered"),
    }
}
