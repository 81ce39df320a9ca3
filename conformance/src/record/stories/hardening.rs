//! A hardened node among peers that are not, and relays that forge.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use super::Story;
use crate::craft::*;
use crate::profile::Profile::Leaf;
use crate::record::script::Script;

pub(super) const STORIES: &[Story] = &[
    ("no-key-keeps-content-in-sessions", Leaf, keeps_content),
    ("no-key-for-the-identity-key", Leaf, identity_key),
    ("no-key-with-a-full-outbox", Leaf, full_outbox),
    ("bad-tag-gets-no-key", Leaf, bad_tag_is_told),
    ("every-request-is-answered", Leaf, every_request),
];

const NO_KEY: u8 = 1;

/// Hardens the node, and connects a peer over link 1.
fn harden(script: &mut Script, limits: Value) -> Result<Peer> {
    let usual = input::reset(Leaf, "")["config"].take();
    let changes = json!({ "hardened": true, "limits": limits });
    script.set("/config", with(usual, changes))?;
    script.connect(1)
}

/// The node sends a message in the session, and gets NO_KEY. Returns that DATA.
fn refused(script: &mut Script, session: &Session, peer: &Peer) -> Result<Sealed> {
    script.send(peer, b"only in a session")?;
    let data = script.sent_data(1, session, peer)?;
    script.arrives(1, &data.nack(NO_KEY))?;
    Ok(data)
}

fn keeps_content(script: &mut Script) -> Result<()> {
    script.cites("hardening.md#no-downgrade", &["HRD-8", "HRD-9", "HRD-10"]);
    let peer = harden(script, json!({}))?;
    let session = script.confirmed_session(1, &peer)?;
    let data = refused(script, &session, &peer)?;
    let request = script.sent_seal(1, &peer)?;
    ensure!(request.fields["content"] == "80", "{}", request.fields);
    script.taken(1, &request)?;
    script.send(&peer, b"held meanwhile")?;
    ensure!(script.sent(1, SEAL).is_empty() && script.sent(1, DATA).is_empty());

    // The NACK was forged: the retry of the same envelope is proven.
    let retried = super::first_sent(&script.run(400)?, 1, DATA).context("no retry")?;
    ensure!(retried.1 == attempt(&data.bytes, 1));
    script.arrives(1, &data.ack())?;
    ensure!(script.says("delivered"));

    let (resp, session) = peer.respond(script, &request, 1_200)?;
    script.arrives(1, &resp)?;
    script.sent_data(1, &session, &peer).map(drop)
}

fn identity_key(script: &mut Script) -> Result<()> {
    script.cites("hardening.md#no-downgrade", &["HRD-8"]);
    let peer = harden(script, json!({}))?;
    let seal = script.send_seal(1, &peer, b"a first message")?;
    script.arrives(1, &seal.nack(NO_KEY))?;
    ensure!(script.drops == [BAD_NACK] && script.sent(1, SEAL).is_empty());
    Ok(())
}

fn full_outbox(script: &mut Script) -> Result<()> {
    script.cites("hardening.md#no-downgrade", &["HRD-13"]);
    let peer = harden(script, json!({ "outbox": 8 }))?;
    let session = script.confirmed_session(1, &peer)?;
    for _ in 1..8 {
        script.send(&peer, b"takes an entry")?;
    }
    refused(script, &session, &peer)?;
    let request = script.sent_seal(1, &peer)?;
    ensure!(request.fields["content"] == "00", "{}", request.fields);
    let (resp, session) = peer.respond(script, &request, 1_200)?;
    script.arrives(1, &resp)?;
    script.sent_data(1, &session, &peer).map(drop)
}

fn bad_tag_is_told(script: &mut Script) -> Result<()> {
    script.cites("hardening.md#bound-sessions", &["HRD-4"]);
    let peer = harden(script, json!({}))?;
    let session = script.confirmed_session(1, &peer)?;
    let data = script.data(&session, 1, &[0x81, 4])?;
    script.arrives(1, &bad_tag(&data))?;
    ensure!(script.drops == [BAD_TAG] && script.sent(1, NACK).len() == 1);
    Ok(())
}

fn every_request(script: &mut Script) -> Result<()> {
    script.cites("hardening.md#no-downgrade", &["HRD-11"]);
    let peer = harden(script, json!({}))?;
    script.confirmed_session(1, &peer)?;
    for (content, answers) in [(&[0x81, 4][..], 0), (&[0x80], 1), (&[0x00], 1)] {
        let sid = script.array();
        script.seal_arrives(1, &peer, content, Some(sid))?;
        ensure!(script.sent(1, RESP).len() == answers, "{content:?}");
    }
    Ok(())
}
