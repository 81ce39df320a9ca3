//! Invites. Spec: invites.

use serde_json::json;
use tom_engine::Invite;

use crate::ask::Ask;
use crate::{Answer, Not};

pub(super) fn read(ask: Ask<'_>) -> Answer {
    let invite: Invite = ask.text("text")?.parse().map_err(|_| Not::Refused)?;
    let direct = invite.peer.direct();
    Ok(json!({
        "address": direct.address.to_string(),
        "places": Vec::from_iter(direct.place.split(',')),
        "relays": Vec::from_iter(invite.peer.relays().map(|relay| relay.to_string())),
    }))
}
