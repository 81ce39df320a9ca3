//! Grants, and how they end. Spec: services, "Grants".

use anyhow::Result;
use serde_json::{Value, json};

use super::ports::{self, id_of, on_port};
use super::provider::serve;
use super::stream_frames::*;
use super::{ANN, BEN, Dialogue, PORT};
use crate::behaviour::{Case, MINUTE, SECOND, check, require};
use crate::craft::{Peer, cat, flipped, hex, inspect, unhex, with};

pub(super) const CASES: &[Case<Dialogue>] = cases! { "grants", "member";
    only_a_valid_grant_opens: "SRV-1 SRV-6 SRV-7 SRV-16",
    expiry_ends_a_stream: "SRV-7 SRV-8",
    revocation_covers_what_was_passed_on: "SRV-7 SRV-8",
    only_the_signer_revokes: "SRV-7 SRV-8 SRV-9",
    many_revocations_forget_none: "SRV-6 SRV-10",
    block_covers_what_was_passed_on: "SRV-7 SRV-17",
    absent_provider_is_told_later: "SRV-6 SRV-24",
};

const REVOCATIONS: &str = "tom.revocations";

/// The streams that Ann has not used yet.
struct Streams(u64);

impl Streams {
    /// Ann opens a stream with a grant. Returns the reason if it is refused.
    fn present(&mut self, d: &mut Dialogue, grant: &[u8]) -> Result<Option<u8>> {
        d.frames(ANN, CREDIT)?;
        d.say(ANN, &cat![open(self.0, STREAM, 0)?, grant])?;
        self.0 = self.0.wrapping_add(1);
        let reason = d.reason(ANN)?;
        if reason.is_none() {
            d.frame("STR-8", ANN, CREDIT)?;
        }
        Ok(reason)
    }
}

/// Serves to nobody without a grant.
fn start(d: &mut Dialogue) -> Result<Streams> {
    ports::start(d, Value::Null)?;
    serve(d, Value::Null).map(Streams)
}

/// The node's application makes a grant.
fn issue(d: &mut Dialogue, holder: usize, service: &str) -> Result<Vec<u8>> {
    let holder = d.address(holder)?;
    let made = d.ask(json!({ "do": "grant", "service": service, "holder": holder, "life_s": 3_600, "depth": 2, "rights": 1 }))?;
    require("SRV-6", unhex(&made["grant"]).ok(), "a grant")
}

/// Adds a link for Ann that lasts a minute. `changes` replace its usual fields.
fn pass_to_ann(d: &Dialogue, signer: &Peer, grant: &[u8], changes: Value) -> Result<Vec<u8>> {
    let usual = json!({
        "seed": signer.seed, "grant": hex(grant), "holder": d.peers[ANN].identity.pk,
        "service": hex(&id_of("service", SERVICE)?), "rights": 1, "expiry": d.node.unix() + 60, "depth": 0,
    });
    unhex(&inspect("signGrant", &with(usual, changes))?["bytes"])
}

/// The node gives Ben a grant, and he passes it to Ann, who opens a stream. Returns his and hers.
fn open_through_ben(d: &mut Dialogue, streams: &mut Streams) -> Result<(Vec<u8>, Vec<u8>)> {
    let bens = issue(d, BEN, SERVICE)?;
    let anns = pass_to_ann(d, &d.peers[BEN].identity, &bens, Value::Null)?;
    check(
        "SRV-7",
        streams.present(d, &anns)?.is_none(),
        "a grant that was passed on to open a stream",
    )?;
    Ok((bens, anns))
}

fn only_a_valid_grant_opens(d: &mut Dialogue) -> Result<()> {
    let mut streams = start(d)?;
    let valid = issue(d, ANN, SERVICE)?;
    check(
        "SRV-1",
        streams.present(d, &valid)?.is_none(),
        "a valid grant to open a stream",
    )?;
    let (node, ben) = (d.node.identity.clone(), d.peers[BEN].identity.clone());
    let in_31_days = d.node.unix() + 31 * 86_400;
    for (rule, grant, what) in [
        ("SRV-7", issue(d, BEN, SERVICE)?, "of another holder"),
        ("SRV-7", issue(d, ANN, "other")?, "for another service"),
        (
            "SRV-7",
            pass_to_ann(d, &ben, b"", Value::Null)?,
            "of another issuer",
        ),
        (
            "SRV-7",
            pass_to_ann(d, &node, b"", json!({ "expiry": in_31_days }))?,
            "that lasts too long",
        ),
        (
            "SRV-16",
            pass_to_ann(d, &node, b"", json!({ "depth": 255 }))?,
            "for a topic",
        ),
        (
            "SRV-6",
            flipped(&valid, valid.len() - 40, 1),
            "with a bad signature",
        ),
    ] {
        check(
            rule,
            streams.present(d, &grant)? == Some(NOT_ALLOWED),
            &format!("NOT_ALLOWED for a grant {what}"),
        )?;
    }
    Ok(())
}

fn expiry_ends_a_stream(d: &mut Dialogue) -> Result<()> {
    let mut streams = start(d)?;
    let (_, grant) = open_through_ben(d, &mut streams)?;
    d.wait(MINUTE + 2 * SECOND)?;
    check(
        "SRV-8",
        d.reason(ANN)? == Some(EXPIRED),
        "a RESET when the last link expires",
    )?;
    check(
        "SRV-7",
        streams.present(d, &grant)? == Some(EXPIRED),
        "EXPIRED",
    )
}

fn revocation_covers_what_was_passed_on(d: &mut Dialogue) -> Result<()> {
    let mut streams = start(d)?;
    let (bens, anns) = open_through_ben(d, &mut streams)?;
    d.ask(json!({ "do": "revoke", "grant": hex(&bens) }))?;
    check(
        "SRV-8",
        d.reason(ANN)? == Some(REVOKED),
        "a RESET when an earlier link is revoked",
    )?;
    check(
        "SRV-7",
        is_revoked_after_a_restart(d, &anns)?,
        "REVOKED, also after a restart",
    )
}

fn is_revoked_after_a_restart(d: &mut Dialogue, grant: &[u8]) -> Result<bool> {
    d.restart_after(SECOND)?;
    d.shake_hands(ANN)?;
    let mut streams = Streams(serve(d, Value::Null)?);
    Ok(streams.present(d, grant)? == Some(REVOKED))
}

fn only_the_signer_revokes(d: &mut Dialogue) -> Result<()> {
    let mut streams = start(d)?;
    let (_, grant) = open_through_ben(d, &mut streams)?;
    let notice = on_port(REVOCATIONS, 0, &grant)?;
    d.tell(ANN, &notice)?;
    check(
        "SRV-9",
        d.reason(ANN)?.is_none(),
        "a notice from anybody else to change nothing",
    )?;
    let notice = d.tell(BEN, &notice)?;
    check("SRV-8", d.reason(ANN)? == Some(REVOKED), "a RESET")?;
    check(
        "SRV-9",
        d.is_proven(&notice) && is_revoked_after_a_restart(d, &grant)?,
        "a proven revocation that lasts",
    )
}

fn many_revocations_forget_none(d: &mut Dialogue) -> Result<()> {
    let mut streams = start(d)?;
    let bens = issue(d, BEN, SERVICE)?;
    let mut revoked = Vec::new();
    for _ in 0..20 {
        let grant = pass_to_ann(d, &d.peers[BEN].identity, &bens, Value::Null)?;
        d.tell(BEN, &on_port(REVOCATIONS, 0, &grant)?)?;
        revoked.push(grant);
        d.wait(SECOND)?;
    }
    for grant in revoked {
        check(
            "SRV-10",
            streams.present(d, &grant)? == Some(REVOKED),
            "each of 20 links to stay revoked",
        )?;
    }
    Ok(())
}

fn block_covers_what_was_passed_on(d: &mut Dialogue) -> Result<()> {
    let mut streams = start(d)?;
    let (_, grant) = open_through_ben(d, &mut streams)?;
    d.ask_about(BEN, "block")?;
    check(
        "SRV-17",
        d.reason(ANN)?.is_some(),
        "a RESET when a signer is blocked",
    )?;
    check(
        "SRV-17",
        streams.present(d, &grant)? == Some(NOT_ALLOWED),
        "NOT_ALLOWED",
    )
}

fn absent_provider_is_told_later(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    let grant = issue(d, ANN, SERVICE)?;
    d.link_is(BEN, "down")?;
    d.ask(json!({ "do": "revoke", "grant": hex(&grant), "providers": [d.address(BEN)?] }))?;
    d.restart_after(10 * MINUTE)?;
    d.wait(MINUTE)?;
    let notice = cat![id_of("port", REVOCATIONS)?, grant];
    let is_told = !d
        .take(BEN, |it| it.what == PORT && it.body.ends_with(&notice))
        .is_empty();
    check("SRV-24", is_told, "the notice, also after a restart")
}
