//! The settings of each profile's node. Spec: conformance, "reset".

use tom_core::config::{NetworkSettings, Profile, Settings};
use tom_core::storage::Capacities;

use crate::Not;
use crate::ask::{Ask, unclear};

/// The longest envelope of a node that is no full one.
const SMALL_ENVELOPE: u32 = 1_200;

/// A volatile core outside the open network.
pub(crate) fn core(profile: Profile) -> Settings {
    let settings = Settings::default().profile(profile);
    if profile == Profile::Full {
        return settings;
    }
    settings.max_envelope(SMALL_ENVELOPE)
}

/// A leaf that links to its two homes.
pub(crate) fn client() -> Settings {
    let open = NetworkSettings::default().wanted(2).most(16).service(0);
    core(Profile::Leaf).open(Some(open.custody(0).prekeys(false)))
}

/// A member's settings for the open network, if it takes part.
pub(crate) fn open(asked: Ask<'_>) -> Result<Option<NetworkSettings>, Not> {
    if asked.maybe("open").is_none() {
        return Ok(None);
    }
    let (asked, usual) = (asked.object("open")?, NetworkSettings::default());
    Ok(Some(
        usual
            .wanted(asked.number("wanted")?)
            .most(asked.number("most")?)
            .service(asked.maybe_number("class")?.unwrap_or(usual.service))
            .custody(asked.number("custody")?)
            .prekeys(asked.truth("prekeys")?),
    ))
}

pub(crate) fn limits(ask: Ask<'_>, mut limits: Capacities) -> Result<Capacities, Not> {
    let Some(asked) = ask.maybe("limits") else {
        return Ok(limits);
    };
    let asked = asked
        .as_object()
        .ok_or_else(|| unclear("limits", "is no object"))?;
    for (name, value) in asked {
        let value = value.as_u64().and_then(|value| u32::try_from(value).ok());
        let value = value.ok_or_else(|| unclear(name, "is no number that fits"))?;
        let field = match name.as_str() {
            "links" => &mut limits.links,
            "contacts" => &mut limits.contacts,
            "sessions" => &mut limits.sessions,
            "pending" => &mut limits.pending,
            "outbox" => &mut limits.outbox,
            "proofs" => &mut limits.proofs,
            "inbox" => &mut limits.inbox,
            "opened" => &mut limits.opened,
            "delivered" => &mut limits.delivered,
            "forwards" => &mut limits.forwards,
            "returns" => &mut limits.returns,
            "routes" => &mut limits.routes,
            "asks" => &mut limits.asks,
            "jobs" => &mut limits.jobs,
            "blocks" => &mut limits.blocks,
            _ => return Err(Not::Unsupported("no table of that name can be set")),
        };
        *field = value;
    }
    Ok(limits)
}
