//! The settings and the entropy that the runner gives a node. Spec: conformance, "reset" and "step".

use tom_core::config::{NetworkSettings, Profile, Settings};
use tom_core::entropy::{Draw, Named};
use tom_core::storage::Capacities;
use tom_core::time::Span;

use crate::Not;
use crate::ask::{Ask, unclear};

pub(crate) fn settings(ask: Ask<'_>) -> Result<Settings, Not> {
    let profile = match ask.text("profile")? {
        "leaf" => Profile::Leaf,
        "relay" => Profile::Relay,
        "full" => Profile::Full,
        _ => return Err(unclear("profile", "is none")),
    };
    let asked = ask.object("config")?;
    let full = Settings::default();
    let config = full
        .profile(profile)
        .skew(Span::from_secs(asked.number("skew")?))
        .durable(asked.truth("durable")?)
        .copied(asked.is_set("copied")?)
        .max_envelope(match asked.maybe_number("maxEnvelope")? {
            Some(most) => most,
            None if profile == Profile::Full => full.max_envelope,
            None => 1_200,
        })
        .open(open(asked)?)
        .traversal(asked.optional("traversal", crate::traversal::settings)?);
    Ok(config)
}

/// The settings for the open network, if the node takes part.
fn open(asked: Ask<'_>) -> Result<Option<NetworkSettings>, Not> {
    if asked.maybe("open").is_none() {
        return Ok(None);
    }
    let (asked, usual) = (asked.object("open")?, NetworkSettings::default());
    Ok(Some(
        usual
            .wanted(asked.number("wanted")?)
            .most(asked.number("most")?)
            .service(asked.maybe_number("class")?.unwrap_or(usual.service))
            .custody(asked.maybe_number("custody")?.unwrap_or(0))
            .prekeys(asked.maybe("prekeys").is_some() && asked.truth("prekeys")?),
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

pub(super) fn named(ask: Ask<'_>) -> Result<Named, Not> {
    let mut named = Named::default();
    named.e = ask.arrays("e")?.into();
    named.sid = ask.arrays("sid")?.into();
    named.id = ask.arrays("id")?.into();
    named.nonce = ask.arrays("nonce")?.into();
    if let Some(find) = ask.optional("find", Ask::arrays)? {
        named.find = find.into();
    }
    if let Some(prekey) = ask.optional("prekey", Ask::arrays)? {
        named.prekey = prekey.into();
    }
    Ok(named)
}

pub(super) const fn draw_name(draw: Draw) -> &'static str {
    match draw {
        Draw::Ephemeral => "e",
        Draw::Sid => "sid",
        Draw::Id => "id",
        Draw::Nonce => "nonce",
        Draw::Find => "find",
        Draw::Prekey => "prekey",
    }
}
