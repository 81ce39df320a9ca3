//! Handshakes: when a RESP is sent, repeated and accepted, and which of two sessions is used.

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::partner::{Partner, Terms};
use super::{MINUTE, PAD, PAD_WITH_ACK, SECOND, arrive_together, nacks};
use crate::craft::*;
use crate::profile::Profile::{Full, Leaf};
use crate::record::script::Script;
use crate::record::stories::Story;

pub(super) const STORIES: &[Story] = &[
    ("minute-between-two-resps", Leaf, minute),
    ("resp-is-repeated-until-data", Leaf, repeated),
    ("resp-over-the-quota", Leaf, over_quota),
    ("ack-before-the-resp", Leaf, ack_first),
    ("handshakes-with-several-peers", Leaf, several_peers),
    ("four-handshakes-of-a-full-node", Full, four_pending),
    ("crossed-with-a-lower-key", Leaf, |script| {
        crossed(script, Key::Lower)
    }),
    ("crossed-with-a-higher-key", Leaf, |script| {
        crossed(script, Key::Higher)
    }),
    ("session-in-use-is-not-evicted", Leaf, in_use_stays),
    ("sids-stay-distinct", Leaf, distinct_sids),
    ("sessions-of-one-initiator", Leaf, one_initiator),
    ("answers-take-the-in-link", Leaf, in_link),
];

/// A peer offers a session. Returns its SEAL.
fn offers(script: &mut Script, link: u32, peer: &Peer) -> Result<Sealed> {
    let sid = script.array();
    script.seal_arrives(link, peer, PAD_WITH_ACK, Some(sid))
}

/// The minute belongs to one peer. Neither a refused offer nor a repeated RESP starts it again.
fn minute(script: &mut Script) -> Result<()> {
    script.cites("session.md#answer", &["SES-40", "SES-41"]);
    let [_, peer, other] = script.peers(1)?;
    let first = offers(script, 1, &peer)?;
    let begun = script.now;
    offers(script, 1, &other)?;
    ensure!(script.sent(1, RESP).len() == 1);
    script.run(30 * SECOND)?;
    script.arrives(1, &attempt(&first.bytes, 1))?;
    ensure!(script.sent(1, RESP).len() == 1);
    for (after, answers) in [
        (MINUTE - 1, 0),
        (MINUTE, 1),
        (2 * MINUTE - 1, 0),
        (2 * MINUTE, 1),
    ] {
        script.run_until(begun + after)?;
        let seal = offers(script, 1, &peer)?;
        ensure!(
            script.sent(1, RESP).len() == answers && script.proves(1, &seal),
            "{after} ms"
        );
    }
    Ok(())
}

fn repeated(script: &mut Script) -> Result<()> {
    script.cites("session.md#answer", &["SES-14", "SES-41"]);
    let [_, _, peer, other] = script.peers(2)?;
    let seal = offers(script, 1, &peer)?;
    let partner = Partner::new(&peer, 1, script.answered(1, &seal)?);
    let resp = script.sent(1, RESP);
    for (number, link) in [(1, 2), (2, 1), (3, 2)] {
        script.run(5 * MINUTE)?;
        script.arrives(link, &attempt(&seal.bytes, number))?;
        ensure!(script.sent(link, RESP) == resp && script.proves(link, &seal));
    }
    partner.is_accepted(script, 0)?;
    ensure!(script.has("session"));
    script.arrives(1, &attempt(&seal.bytes, 4))?;
    ensure!(script.sent(1, RESP).is_empty() && script.proves(1, &seal));

    // The first DATA follows the SEAL in its datagram.
    let seal = offers(script, 1, &other)?;
    let partner = Partner::new(&other, 1, script.answered(1, &seal)?);
    let data = partner.data(script, 0, PAD)?;
    arrive_together(script, 1, &[&attempt(&seal.bytes, 1), &data.bytes])?;
    ensure!(script.has("session") && script.sent(1, RESP).is_empty());
    Ok(())
}

/// A sender over its quota still gets a session, and the same RESP for each copy.
fn over_quota(script: &mut Script) -> Result<()> {
    script.cites(
        "session.md#answer",
        &["SES-41", "SES-8", "SES-37", "RTE-41"],
    );
    script.set("/config/limits", json!({ "opened": 64 }))?;
    let [_, peer, other] = script.peers(1)?;
    for _ in 0..16 {
        script.run(SECOND)?;
        script.seal_arrives(1, &peer, PAD, None)?;
        ensure!(script.drops.is_empty());
    }
    let seal = offers(script, 1, &peer)?;
    let partner = Partner::new(&peer, 1, script.answered(1, &seal)?);
    let resp = script.sent(1, RESP);
    for (number, wait) in [(1, SECOND), (2, 2 * MINUTE)] {
        ensure!(script.drops == [OPENED_FULL] && nacks(script, 1, NACK_FULL));
        script.run(wait)?;
        script.arrives(1, &attempt(&seal.bytes, number))?;
        ensure!(
            script.sent(1, RESP) == resp,
            "another RESP for attempt {number}"
        );
    }
    partner.is_accepted(script, 0)?;
    let seal = script.seal_arrives(1, &other, PAD_WITH_ACK, None)?;
    ensure!(script.proves(1, &seal), "the quota is one sender's");
    Ok(())
}

/// An ACK ends its handshake only once that is a minute old. Until the ACK, it lasts.
fn ack_first(script: &mut Script) -> Result<()> {
    script.cites("session.md#answer", &["SES-39", "SES-11"]);
    script.relays([1])?;
    for (age, ack_is_first, is_used) in [
        (MINUTE - 1, true, true),
        (MINUTE, true, false),
        (2 * MINUTE, false, true),
    ] {
        let peer = script.peer()?;
        let seal = script.send_seal(1, &peer, b"hello")?;
        let (resp, session) = peer.respond(script, &seal, 1_200)?;
        script.run_until(script.now + age)?;
        if ack_is_first {
            arrive_together(script, 1, &[&seal.ack(), &resp])?;
        } else {
            arrive_together(script, 1, &[&resp, &seal.ack()])?;
        }
        ensure!(
            script.says("delivered") && script.has("session") == is_used,
            "at {age} ms"
        );
        if is_used {
            Partner::new(&peer, 1, session).exchange(script)?;
        } else {
            ensure!(script.drops == [RESP_UNKNOWN]);
            let seal = script.send_seal(1, &peer, b"another offer")?;
            Partner::answer(script, 1, &peer, &seal)?.prove(script, &seal)?;
        }
    }
    Ok(())
}

/// Two handshakes are pending at once, and are answered in the other order. A second RESP changes nothing.
fn several_peers(script: &mut Script) -> Result<()> {
    script.cites("session.md#answer", &["SES-11", "SES-15", "SES-38"]);
    let [_, one, other] = script.peers(1)?;
    let first = script.send_seal(1, &one, b"to one")?;
    let second = script.send_seal(1, &other, b"to the other")?;
    let unoffered = script.send_seal(1, &one, b"without a sid")?;
    for (peer, seal) in [(&other, &second), (&one, &first)] {
        let (resp, session) = peer.respond(script, seal, 1_200)?;
        arrive_together(script, 1, &[&seal.ack(), &resp])?;
        let mut partner = Partner::new(peer, 1, session);
        partner.exchange(script)?;
        script.arrives(1, &resp)?;
        ensure!(script.drops == [RESP_UNKNOWN]);
        partner.exchange(script)?;
    }
    // A SEAL in flight stays a SEAL.
    ensure!(super::retried_after(script, 300 - 12, 1)? == attempt(&unoffered.bytes, 1));
    script.arrives(1, &unoffered.ack())
}

fn four_pending(script: &mut Script) -> Result<()> {
    script.cites("session.md#answer", &["SES-38", "SES-11"]);
    let peer = script.connect(1)?;
    let mut seals = Vec::new();
    for offers in [true, true, true, true, false] {
        let seal = script.send_seal(1, &peer, b"hello")?;
        ensure!(seal.fields["sid"].is_null() != offers);
        script.arrives(1, &seal.ack())?;
        seals.push(seal);
    }
    Partner::answer(script, 1, &peer, &seals[2])?.exchange(script)
}

/// How a peer's key compares with the node's.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Key {
    Lower,
    Higher,
}

fn peer_with(script: &mut Script, key: Key) -> Result<Peer> {
    for _ in 0..1_000 {
        let peer = script.peer()?;
        if (peer.pk < script.me.pk) == (key == Key::Lower) {
            return Ok(peer);
        }
    }
    None.context("the node's key is too near the end")
}

/// Within 120 s, the session that the lower key started is used. Later, the newer one is.
fn crossed(script: &mut Script, key: Key) -> Result<()> {
    script.cites(
        "session.md#crossed-handshakes",
        &["SES-30", "SES-46", "CON-4"],
    );
    script.relays([1])?;
    for (apart, own_is_newer) in [(119, false), (121, false), (119, true), (121, true)] {
        let peer = peer_with(script, key)?;
        let seal = script.send_seal(1, &peer, b"hello")?;
        let (own, theirs) = if own_is_newer {
            let theirs = Partner::meet(script, 1, &peer, Terms::RESPONDER)?;
            script.run(apart * SECOND)?;
            let own = Partner::answer(script, 1, &peer, &seal)?;
            own.prove(script, &seal)?;
            (own, theirs)
        } else {
            let own = Partner::answer(script, 1, &peer, &seal)?;
            own.prove(script, &seal)?;
            script.run(apart * SECOND)?;
            (own, Partner::meet(script, 1, &peer, Terms::RESPONDER)?)
        };
        own.is_accepted(script, 1)?;
        theirs.is_accepted(script, 1)?;
        let uses_own = if apart < 120 {
            key == Key::Higher
        } else {
            own_is_newer
        };
        let mut used = if uses_own { own } else { theirs };
        used.exchange(script)
            .with_context(|| format!("{apart} s apart"))?;
    }
    Ok(())
}

/// Six sessions follow each other. The newest sends, and the two before it still receive.
fn in_use_stays(script: &mut Script) -> Result<()> {
    script.cites("session.md#renewal", &["SES-29", "SES-28", "SES-46"]);
    let [_, peer, other] = script.peers(1)?;
    let mut bystander = Partner::meet(script, 1, &other, Terms::RESPONDER)?;
    let mut partners = Vec::new();
    for _ in 0..6 {
        partners.push(Partner::meet(script, 1, &peer, Terms::RESPONDER)?);
        script.run(MINUTE)?;
    }
    partners[2].is_refused(script, 1, UNKNOWN_SESSION)?;
    for partner in partners[3..].iter().rev() {
        partner.is_accepted(script, 1)?;
    }
    partners[5].exchange(script)?;
    bystander.exchange(script)
}

/// The entropy repeats the sids of a session and of a pending handshake. Neither is used again.
fn distinct_sids(script: &mut Script) -> Result<()> {
    script.cites("session.md#answer", &["SES-12"]);
    let [_, met, silent, caller, called] = script.peers(1)?;
    let live = Partner::meet(script, 1, &met, Terms::RESPONDER)?;
    let pending = script.send_seal(1, &silent, b"no answer")?;
    live.prove(script, &pending)?;
    let entropy = |fresh: &str| {
        let sids = json!([live.session.sid, pending.fields["sid"], fresh]);
        json!({ "e": [fresh.repeat(8)], "sid": sids, "id": [], "nonce": [] })
    };
    let seal = script.seal(&caller, PAD, Some([7; 4]))?;
    script.input_with(
        input::datagram(1, &framed(&seal.bytes)),
        entropy("a1a2a3a4"),
    )?;
    ensure!(script.answered(1, &seal)?.sid == "a1a2a3a4");
    script.input_with(input::send(&called.pk, &[], None), entropy("b1b2b3b4"))?;
    let seal = script.sent_seal(1, &called)?;
    ensure!(seal.fields["sid"] == "b1b2b3b4");
    live.prove(script, &seal)
}

/// Two handshakes that the same end started are not crossed, however close they are.
fn one_initiator(script: &mut Script) -> Result<()> {
    script.cites("session.md#crossed-handshakes", &["SES-30", "SES-46"]);
    script.relays([1])?;
    for key in [Key::Lower, Key::Higher] {
        let peer = peer_with(script, key)?;
        Partner::meet(script, 1, &peer, Terms::RESPONDER)?;
        script.run(MINUTE)?;
        Partner::meet(script, 1, &peer, Terms::RESPONDER)?.exchange(script)?;
    }
    Ok(())
}

/// RESP, TAKEN and NACK follow the envelope back over its relay, although there is a direct link.
/// A RESP counts over any link.
fn in_link(script: &mut Script) -> Result<()> {
    script.cites(
        "session.md#answer",
        &["SES-13", "SES-31", "SES-15", "DLV-21"],
    );
    let [peer, _, other] = script.peers(3)?;
    let partner = Partner::meet(script, 2, &peer, Terms::RESPONDER)?;
    let data = partner.is_accepted(script, 1)?;
    ensure!(script.proves(1, &data));
    partner.is_replay(script, &data)?;
    ensure!(!script.proves(1, &data));
    partner.is_refused(script, 2_000, TOO_FAR_AHEAD)?;

    let seal = script.send_seal(3, &other, b"hello")?;
    let mut partner = Partner::answer(script, 2, &other, &seal)?;
    partner.link = 3;
    partner.prove(script, &seal)?;
    partner.exchange(script)
}
