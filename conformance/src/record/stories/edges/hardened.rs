//! A hardened node at the same edges: bound sessions, and messages that wait for a session.

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::partner::{Partner, Terms};
use super::{MINUTE, PAD_WITH_ACK, SECOND, nacks};
use crate::craft::*;
use crate::profile::Profile::Leaf;
use crate::record::script::Script;
use crate::record::stories::Story;

pub(super) const STORIES: &[Story] = &[
    ("bound-initiator-across-epochs", Leaf, |script| {
        across_epochs(script, Terms::INITIATOR)
    }),
    ("bound-responder-across-epochs", Leaf, |script| {
        across_epochs(script, Terms::RESPONDER)
    }),
    ("bound-by-the-last-binding-id", Leaf, last_binding_id),
    ("bound-counter-spent-twice", Leaf, spent_twice),
    ("held-by-a-full-window", Leaf, full_window),
    ("session-is-requested-each-minute", Leaf, each_minute),
    ("no-key-for-a-replaced-session", Leaf, replaced),
    ("hardened-renewal-after-a-day", Leaf, after_a_day),
    ("one-request-for-several", Leaf, several),
];

/// Hardens the node, and connects a hardened peer. `SKEW` is one second.
fn bound(script: &mut Script, terms: Terms, binding_id: usize) -> Result<Partner> {
    let usual = input::reset(Leaf, "")["config"].take();
    script.set(
        "/config",
        with(usual, json!({ "hardened": true, "skew": 1 })),
    )?;
    let binding_id = Some(binding_id);
    Partner::connect(
        script,
        Terms {
            binding_id,
            ..terms
        },
    )
}

fn across_epochs(script: &mut Script, terms: Terms) -> Result<()> {
    script.cites("hardening.md#bound-sessions", &["HRD-2", "HRD-3", "SES-45"]);
    let mut partner = bound(script, terms, 0)?;
    for n in [0, 63, 64, 128, 256] {
        partner.skip_to(script, n)?;
        partner.exchange(script)?;
    }
    super::receiving::skips_epochs(script, &partner)
}

fn last_binding_id(script: &mut Script) -> Result<()> {
    script.cites("hardening.md#bound-sessions", &["HRD-2"]);
    let mut first = bound(script, Terms::INITIATOR, 7)?;
    first.exchange(script)?;
    let peer = script.connect(2)?;
    let terms = Terms {
        binding_id: Some(7),
        ..Terms::RESPONDER
    };
    Partner::meet(script, 2, &peer, terms)?.exchange(script)
}

/// Another content under a spent counter gets no proof. A changed envelope gets NO_KEY.
fn spent_twice(script: &mut Script) -> Result<()> {
    script.cites("hardening.md#bound-sessions", &["HRD-3", "HRD-4", "DLV-38"]);
    let partner = bound(script, Terms::RESPONDER, 0)?;
    let first = partner.is_accepted(script, 1)?;
    let other = partner.data(script, 1, &[0x80, 1])?;
    let next = partner.data(script, 2, PAD_WITH_ACK)?;
    for (envelope, drop) in [
        (other.bytes, REPLAY),
        (bad_tag(&first.bytes), UNKNOWN_SESSION),
        (bad_tag(&next.bytes), BAD_TAG),
    ] {
        script.arrives(1, &envelope)?;
        ensure!(script.drops == [drop] && nacks(script, 1, NO_KEY) && script.out.proofs.is_empty());
    }
    partner.is_accepted(script, 2)?;
    partner.is_replay(script, &first)
}

/// The request for a session that left in the last step.
fn request(script: &Script, partner: &Partner) -> Result<Sealed> {
    let seal = script.sent_seal(partner.link, &partner.peer)?;
    ensure!(
        seal.fields["content"] == hex(PAD_WITH_ACK),
        "{}",
        seal.fields
    );
    Ok(seal)
}

/// With an unsettled message, a full window holds the next one. Without one, that leaves as a SEAL.
fn full_window(script: &mut Script) -> Result<()> {
    script.cites(
        "hardening.md#no-downgrade",
        &["HRD-9", "SES-21", "DLV-35", "DLV-24"],
    );
    let mut partner = bound(script, Terms::INITIATOR, 0)?;
    partner.skip_to(script, 127)?;
    let last = partner.send(script, b"last")?;
    script.send(&partner.peer, b"held")?;
    let pad = request(script, &partner)?;
    script.arrives(1, &pad.ack())?;
    partner.prove(script, &last)?;
    let held = partner.sent(script)?;
    partner.prove(script, &held)?;

    partner.skip_to(script, 257)?;
    let seal = script.send_seal(1, &partner.peer, b"nothing is unsettled")?;
    partner.prove(script, &seal)
}

/// The first request is proven, but its RESP is lost. A minute later the node asks again.
fn each_minute(script: &mut Script) -> Result<()> {
    script.cites(
        "hardening.md#no-downgrade",
        &["HRD-8", "HRD-9", "HRD-10", "DLV-35"],
    );
    let mut old = bound(script, Terms::INITIATOR, 0)?;
    let data = old.send(script, b"refused")?;
    script.arrives(1, &data.nack(NO_KEY))?;
    let requested = script.now;
    let pad = request(script, &old)?;
    script.arrives(1, &pad.ack())?;
    script.then(input::send(
        &old.peer.pk,
        b"expires while it is held",
        Some(5 * SECOND),
    ))?;
    script.send(&old.peer, b"is held")?;
    old.prove(script, &data)?;

    let later = script.run(requested + MINUTE - script.now)?;
    let (at, pad) =
        crate::record::stories::first_sent(&later, 1, SEAL).context("no second request")?;
    ensure!(at == requested + MINUTE, "at {at}");
    let pad = old.peer.decrypt(pad)?;
    let mut new = Partner::answer(script, 1, &old.peer, &pad)?;
    let again = new.sent(script)?;
    script.arrives(1, &pad.ack())?;
    new.prove(script, &again)?;
    new.exchange(script)?;

    // The next NO_KEY does not wait for the minute.
    script.run(10 * SECOND)?;
    let data = new.send(script, b"refused again")?;
    script.arrives(1, &data.nack(NO_KEY))?;
    let pad = request(script, &new)?;
    let mut newest = Partner::answer(script, 1, &new.peer, &pad)?;
    let again = newest.sent(script)?;
    script.arrives(1, &pad.ack())?;
    // But it is limited to one in ten seconds.
    script.arrives(1, &again.nack(NO_KEY))?;
    ensure!(script.drops == [NACK_LIMITED]);
    newest.prove(script, &again)
}

/// The peer has started a new session. NO_KEY for the old one only moves the message there.
fn replaced(script: &mut Script) -> Result<()> {
    script.cites("hardening.md#no-downgrade", &["HRD-8", "HRD-11"]);
    let mut old = bound(script, Terms::RESPONDER, 0)?;
    let data = old.send(script, b"in the old one")?;
    let terms = Terms {
        binding_id: Some(0),
        ..Terms::RESPONDER
    };
    let mut new = Partner::meet(script, 1, &old.peer, terms)?;
    script.arrives(1, &data.nack(NO_KEY))?;
    ensure!(script.sent(1, SEAL).is_empty());
    let again = new.sent(script)?;
    super::retried_after(script, 600, 1)?;
    new.prove(script, &again)?;
    new.exchange(script)
}

/// Age is no NO_KEY: the message itself carries the next handshake.
fn after_a_day(script: &mut Script) -> Result<()> {
    script.cites("hardening.md#no-downgrade", &["HRD-9", "HRD-1", "SES-27"]);
    let old = bound(script, Terms::INITIATOR, 0)?;
    script.run(super::DAY)?;
    let terms = Terms {
        binding_id: Some(0),
        ..Terms::INITIATOR
    };
    Partner::meet(script, 1, &old.peer, terms)?.exchange(script)?;
    old.is_accepted(script, 1).map(drop)
}

/// One request serves two refused messages. The one that is still unproven moves into the new session.
fn several(script: &mut Script) -> Result<()> {
    script.cites("hardening.md#no-downgrade", &["HRD-8", "HRD-9", "HRD-10"]);
    let mut old = bound(script, Terms::INITIATOR, 0)?;
    let first = old.send(script, b"first")?;
    let second = old.send(script, b"second")?;
    script.arrives(1, &first.nack(NO_KEY))?;
    let pad = request(script, &old)?;
    script.arrives(1, &second.nack(NO_KEY))?;
    ensure!(script.quiet());
    old.prove(script, &first)?;
    script.arrives(1, &pad.ack())?;
    let (resp, session) = old.peer.respond(script, &pad, 1_200)?;
    script.arrives(1, &resp)?;
    let mut new = Partner::new(&old.peer, 1, session);
    let again = new.sent(script)?;
    ensure!(unhex(&again.fields["content"])?.ends_with(b"second"));
    new.prove(script, &second)?;
    ensure!(script.run(2 * MINUTE)?.is_empty(), "another request");
    Ok(())
}
