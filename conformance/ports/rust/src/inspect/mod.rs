//! Requests that need no node. Spec: conformance, "inspect".
//!
//! | file | subject |
//! |---|---|
//! | `keys.rs` | identities, addresses, commitments |
//! | `oneshot.rs` | SEAL and RESP |
//! | `session.rs` | DATA |
//! | `hardening.rs` | binding ids and hedged keys |
//! | `hybrid.rs`, `letters.rs` | the exchange that gives a pair key |
//! | `stream.rs` | packets on byte streams |
//! | `open.rs` | the open network |
//! | `gossip.rs` | its broadcasts |
//! | `ring.rs` | its ring |
//! | `roles.rs` | accounts, presence and audits |
//! | `encounters.rs` | the frames of encounters |
//! | `ports.rs` | names, streams, grants, the directory and files |
//! | `groups.rs` | rosters, posts and topics |
//! | `invite.rs` | invites |

mod custody;
mod encounters;
mod gossip;
mod groups;
mod hardening;
mod hybrid;
mod invite;
mod keys;
mod letters;
mod oneshot;
mod open;
mod ports;
mod ring;
mod roles;
mod session;
mod stream;

use serde_json::Value;

use crate::Not;
use crate::ask::Ask;
use crate::{fields, radio, traversal};

/// What is asked for.
pub(crate) fn inspect(ask: &Ask<'_>) -> Result<Value, Not> {
    let read = |read: fn(&[u8]) -> Result<Value, tom_core::error::DropReason>| {
        Ok(read(&ask.bytes("bytes")?)?)
    };
    match ask.text("what")? {
        "envelope" => read(fields::envelope),
        "content" => read(fields::content),
        "portContent" => read(fields::port_content),
        "sealPayload" => read(fields::seal_payload),
        "respPayload" => read(fields::resp_payload),
        "datagram" => Ok(fields::datagram(&ask.bytes("bytes")?)),
        "openDatagram" => Ok(open::datagram(&ask.bytes("bytes")?)),
        "beat" => open::beat(*ask),
        "signBeat" => open::sign(*ask),
        "beatRoutes" => read(ring::routes),
        "position" => ring::position(*ask),
        "signClaim" => roles::sign_claim(*ask),
        "claim" => roles::check_claim(*ask),
        "signOrder" => roles::sign_order(*ask),
        "order" => read(roles::check_order),
        "broadcast" => gossip::id(*ask),
        "custodyPlace" => custody::place(*ask),
        "custodyProof" => custody::proof(*ask),
        "punch" => traversal::punch(*ask),
        "check" => traversal::check(*ask),
        "isCheck" => traversal::is_check(*ask),
        "airtime" => radio::airtime(*ask),
        "channel" => radio::channel(*ask),
        "mesh" => radio::play(*ask),
        "encode" => stream::write(*ask),
        "stream" => stream::read(*ask),
        "identity" => keys::identity(*ask),
        "address" => keys::address(*ask),
        "key" => keys::key(*ask),
        "commit" => keys::commitment(*ask),
        "seal" => oneshot::seal(*ask),
        "open" => oneshot::open(*ask),
        "answer" => oneshot::answer(*ask),
        "answered" => oneshot::answered(*ask),
        "bindingIds" => hardening::binding_ids(*ask),
        "hedge" => hardening::hedge(*ask),
        "letterOffer" => letters::offer(*ask),
        "letterReply" => letters::reply(*ask),
        "letterKey" => letters::key(*ask),
        "kemPad" => hybrid::pad(*ask),
        "kemKey" => hybrid::key(*ask),
        "encapsulate" => hybrid::encapsulate(*ask),
        "decapsulate" => hybrid::decapsulate(*ask),
        "data" => session::data(*ask),
        "openData" => session::open_data(*ask),
        "invite" => invite::read(*ask),
        _ => ports::inspect(*ask),
    }
}
