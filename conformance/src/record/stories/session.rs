//! Sessions: handshakes, windows, what is kept and for how long.

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::Story;
use crate::craft::*;
use crate::profile::Profile::{Full, Leaf};
use crate::record::script::Script;

pub(super) const STORIES: &[Story] = &[
    ("one-shot-after-its-expiry", Leaf, after_its_expiry),
    ("forged-one-shot-first", Leaf, forged_first),
    ("one-handshake-of-a-leaf", Leaf, one_handshake),
    ("ended-handshake-gives-way", Leaf, ended_handshake),
    ("answer-after-the-end", Leaf, answer_after_the_end),
    ("no-key-for-a-one-shot", Full, no_key_for_a_one_shot),
    ("no-key-for-a-seal-of-a-leaf", Leaf, no_key_for_a_one_shot),
    ("a-sid-that-is-in-use", Full, sid_in_use),
    ("one-answer-a-minute", Leaf, one_answer),
    ("sending-window", Full, sending_window),
    ("gap-of-two-hours", Leaf, gap),
    ("after-a-day", Leaf, after_a_day),
    ("three-sessions-per-peer", Leaf, three_sessions),
    ("newer-session-is-sent-in", Leaf, newer_session),
    ("data-of-another-answer", Leaf, another_answer),
    ("recipient-opens-little", Full, opens_little),
    ("changed-data-first", Leaf, changed_first),
    ("data-before-the-resp", Leaf, before_the_resp),
    ("unknown-kid-is-told", Leaf, unknown_kid),
    ("empty-message", Leaf, empty_message),
    ("id-of-another-sender", Leaf, id_of_another),
];

/// A 0-RTT message is remembered until its expiry plus the clock skew.
fn after_its_expiry(script: &mut Script) -> Result<()> {
    script.cites("session.md#opening", &["SES-7", "ENV-24"]);
    let sender = script.connect(1)?;
    let seal = script.seal_arrives(1, &sender, &[0x01, 4], None)?;
    ensure!(script.has("deliver"));
    script.confirm(&sender, &seal.reference)?;
    script.run(80_200_000)?;
    script.arrives(1, &attempt(&seal.bytes, 1))?;
    ensure!(script.drops == [ALREADY_OPENED]);
    script.run(400_000)?;
    script.arrives(1, &attempt(&seal.bytes, 2))?;
    ensure!(script.drops == [EXPIRED]);
    Ok(())
}

/// A SEAL or RESP that does not decrypt leaves no state behind.
fn forged_first(script: &mut Script) -> Result<()> {
    script.cites("session.md#opening", &["SES-10", "SES-15", "SES-16"]);
    let peer = script.connect(1)?;
    let seal = script.seal(&peer, &[0x81, 4], None)?;
    // The forgery is not remembered, so a second attempt fails in the same way.
    for number in 0..2 {
        script.arrives(1, &attempt(&bad_tag(&seal.bytes), number))?;
        ensure!(script.drops == [BAD_SEAL]);
    }
    script.arrives(1, &seal.bytes)?;
    ensure!(script.has("deliver"));
    let mine = script.send_seal(1, &peer, b"an offer")?;
    let (resp, _) = peer.respond(script, &mine, 1_200)?;
    script.arrives(1, &bad_tag(&resp))?;
    ensure!(script.drops == [BAD_RESP]);
    let other_expiry = flipped(&resp, 3, 1);
    script.arrives(1, &other_expiry)?;
    ensure!(script.drops == [RESP_MISMATCH]);
    script.arrives(1, &resp)?;
    ensure!(script.has("session"));
    Ok(())
}

fn one_handshake(script: &mut Script) -> Result<()> {
    script.cites("session.md#answer", &["SES-11"]);
    let peer = script.connect(1)?;
    for offers in [true, false] {
        let seal = script.send_seal(1, &peer, b"hello")?;
        ensure!(seal.fields["sid"].is_null() != offers);
    }
    Ok(())
}

/// The message that offered a session is proven. The next offer may come a minute later.
fn ended_handshake(script: &mut Script) -> Result<()> {
    script.cites("session.md#answer", &["SES-11"]);
    let peer = script.connect(1)?;
    script.run(25_000)?;
    let begun = script.now;
    for (at, offers) in [(0, true), (59_900, false), (60_000, true)] {
        script.run(at - (script.now - begun))?;
        let seal = script.send_seal(1, &peer, b"hello")?;
        ensure!(seal.fields["sid"].is_null() != offers);
        script.arrives(1, &seal.ack())?;
    }
    Ok(())
}

/// A RESP counts until the expiry plus `SKEW`, or for a minute if the message is proven.
fn answer_after_the_end(script: &mut Script) -> Result<()> {
    script.cites("session.md#answer", &["SES-11", "SES-15"]);
    script.run(25_000)?;
    for (link, proven) in [(1, false), (2, true)] {
        let peer = script.connect(link)?;
        script.input(input::send(&peer.pk, &[0], Some(20_000)))?;
        let seal = script.sent_seal(link, &peer)?;
        let (resp, _) = peer.respond(script, &seal, 1_200)?;
        let end = u64::from(seal.expiry) + 300 - u64::from(UNIX);
        if proven {
            script.arrives(link, &seal.ack())?;
            script.run(60_000)?;
        } else {
            script.run(START + end * 1_000 - script.now)?;
        }
        script.arrives(link, &resp)?;
        ensure!(script.has("session") != proven);
    }
    Ok(())
}

/// After NO_KEY a 0-RTT message is sealed again. An immediate second NO_KEY is dropped.
fn no_key_for_a_one_shot(script: &mut Script) -> Result<()> {
    script.cites("session.md#no_key", &["SES-32", "SES-33"]);
    let peer = script.connect(1)?;
    let first = script.send_seal(1, &peer, b"which key?")?;
    script.arrives(1, &first.nack(1))?;
    let again = script.sent_seal(1, &peer)?;
    ensure!(again.reference != first.reference, "the same envelope");
    let content = unhex(&again.fields["content"])?;
    ensure!(
        content.get(1..9) == Some(&first.reference[..]),
        "without its name"
    );
    script.arrives(1, &again.nack(1))?;
    ensure!(script.drops == [NACK_LIMITED] && script.sent(1, SEAL).is_empty());
    Ok(())
}

fn sid_in_use(script: &mut Script) -> Result<()> {
    script.cites("session.md#answer", &["SES-12"]);
    let [one, other, met] = script.peers(3)?;
    let live = script.session(3, &met)?.sid;
    let seal = script.send_seal(1, &one, b"first")?;
    let offered = seal.fields["sid"].clone();
    script.now += 1;
    let entropy = json!({
        "e": ["11".repeat(32)], "sid": [offered, live, "a1b2c3d4"], "id": [], "nonce": [],
    });
    script.input_with(input::send(&other.pk, &[0], None), entropy)?;
    let seal = script.sent_seal(2, &other)?;
    ensure!(seal.fields["sid"] == "a1b2c3d4");
    Ok(())
}

fn one_answer(script: &mut Script) -> Result<()> {
    script.cites("session.md#answer", &["SES-13", "SES-14"]);
    let peer = script.connect(1)?;
    let first = script.seal_arrives(1, &peer, &[0x01, 1], Some([1; 4]))?;
    let resp = script.sent(1, RESP).pop().context("no RESP")?;
    script.seal_arrives(1, &peer, &[0x01, 2], Some([2; 4]))?;
    ensure!(script.has("deliver") && script.sent(1, RESP).is_empty());
    script.arrives(1, &attempt(&first.bytes, 1))?;
    ensure!(script.sent(1, RESP) == [resp], "the same bytes again");
    script.run(61_000)?;
    script.seal_arrives(1, &peer, &[0x01, 3], Some([3; 4]))?;
    ensure!(!script.sent(1, RESP).is_empty());
    Ok(())
}

/// The newest of 128 messages in flight is proven. Exactly one more fits in the window.
fn sending_window(script: &mut Script) -> Result<()> {
    script.cites("session.md#sending-window", &["SES-21"]);
    let peer = script.connect(1)?;
    let session = script.confirmed_session(1, &peer)?;
    let mut last = Vec::new();
    for number in 0..128 {
        script.send(&peer, &[number])?;
        last = script.sent(1, DATA).pop().context("no DATA")?;
    }
    // The peer decrypts it as if it had seen all earlier counters.
    script.arrives(1, &session.decrypt(&peer, last, Some(126))?.ack())?;
    ensure!(script.says("delivered"));
    script.send(&peer, b"one more")?;
    ensure!(script.sent(1, DATA).len() == 1);
    script.send(&peer, b"one too many")?;
    ensure!(script.sent(1, DATA).is_empty() && script.sent(1, SEAL).len() == 1);
    Ok(())
}

fn gap(script: &mut Script) -> Result<()> {
    script.cites("session.md#receiving-window", &["SES-25"]);
    let peer = script.connect(1)?;
    let session = script.session(1, &peer)?;
    for n in [0, 70] {
        script.data_arrives(1, &session, n, &[0x01, 3])?;
        ensure!(script.has("deliver"));
    }
    let late = script.data(&session, 1, &[0x01, 4])?;
    script.run(7_200_000)?;
    script.arrives(1, &late)?;
    ensure!(script.has("deliver"));
    Ok(())
}

/// After 25 hours a session still receives, but no longer sends.
fn after_a_day(script: &mut Script) -> Result<()> {
    script.cites("session.md#renewal", &["SES-27", "SES-28"]);
    let peer = script.connect(1)?;
    let session = script.confirmed_session(1, &peer)?;
    script.run(25 * 3_600_000)?;
    script.data_arrives(1, &session, 1, &[0x01, 4])?;
    ensure!(script.has("deliver"));
    script.send(&peer, b"a new one, please")?;
    ensure!(script.sent(1, SEAL).len() == 1 && script.sent(1, DATA).is_empty());
    Ok(())
}

fn three_sessions(script: &mut Script) -> Result<()> {
    script.cites("session.md#renewal", &["SES-29", "SES-28"]);
    let peer = script.connect(1)?;
    let mut sessions = Vec::new();
    for round in 0..4 {
        let session = script.confirmed_session(1, &peer)?;
        sessions.push(session);
        if round == 2 {
            let first = sessions.first().context("none")?;
            script.data_arrives(1, first, 1, &[0x01, 4])?;
            ensure!(script.has("deliver"), "three are kept: {:?}", script.drops);
        }
        script.run(61_000)?;
    }
    for (session, known) in sessions.iter().zip([false, true, true, true]) {
        script.data_arrives(1, session, 2, &[0x01, 5])?;
        ensure!(script.has("deliver") == known);
        ensure!(known || script.drops == [UNKNOWN_SESSION]);
    }
    Ok(())
}

/// The node sends in the newer of two sessions, unless their handshakes crossed.
fn newer_session(script: &mut Script) -> Result<()> {
    script.cites("session.md#crossed-handshakes", &["SES-28", "SES-30"]);
    let peer = script.connect(1)?;
    for _ in 0..2 {
        let session = script.confirmed_session(1, &peer)?;
        script.send(&peer, b"in which?")?;
        let data = script.sent_data(1, &session, &peer)?;
        script.arrives(1, &data.ack())?;
        ensure!(script.says("delivered"));
        script.run(200_000)?;
    }
    Ok(())
}

/// A bad tag in an unconfirmed session gets NO_KEY: the sender may have read another RESP.
fn another_answer(script: &mut Script) -> Result<()> {
    script.cites("session.md#no_key", &["SES-31"]);
    let peer = script.connect(1)?;
    let session = script.session(1, &peer)?;
    let data = bad_tag(&script.data(&session, 0, &[0x81, 3])?);
    script.arrives(1, &data)?;
    ensure!(script.drops == [UNKNOWN_SESSION] && script.sent(1, NACK).len() == 1);
    Ok(())
}

fn unknown_kid(script: &mut Script) -> Result<()> {
    script.cites("envelope.md#seal", &["ENV-10"]);
    let peer = script.connect(1)?;
    let seal = patched(&script.seal(&peer, &[0x81, 3], None)?.bytes, KID_AT, &[5]);
    script.arrives(1, &seal)?;
    let told = script.sent(1, NACK).pop().context("no NACK")?;
    ensure!(script.drops == [UNKNOWN_KID] && told.get(23) == Some(&1));
    ensure!(expiry(&told)? == expiry(&seal)?);
    Ok(())
}

fn empty_message(script: &mut Script) -> Result<()> {
    script.cites("content.md#bytes", &["CNT-7"]);
    let peer = script.connect(1)?;
    script.seal_arrives(1, &peer, &[0x81], None)?;
    ensure!(script.out.events.iter().any(|it| it["payload"] == ""));
    Ok(())
}

/// Ids are per sender: an `orig` that equals another sender's id is not a duplicate.
fn id_of_another(script: &mut Script) -> Result<()> {
    script.cites("content.md#orig", &["CNT-6"]);
    let [one, other] = script.peers(2)?;
    let seal = script.seal_arrives(1, &one, &[0x81, 3], None)?;
    script.confirm(&one, &seal.reference)?;
    script.seal_arrives(2, &other, &cat![[0xC1], seal.reference, [4]], None)?;
    ensure!(script.has("deliver"));
    Ok(())
}

/// A long message keeps waiting if the recipient accepts only 1,200 bytes.
fn opens_little(script: &mut Script) -> Result<()> {
    script.cites("envelope.md#header", &["ENV-8", "DLV-24"]);
    let peer = script.connect(1)?;
    let seal = script.send_seal(1, &peer, &[0x5A; 3_000])?;
    let (resp, _) = peer.respond(script, &seal, 1_200)?;
    script.arrives(1, &resp)?;
    ensure!(script.has("session") && script.sent(1, DATA).is_empty());
    script.arrives(1, &seal.ack())?;
    let all = script.run(130_000)?;
    ensure!(all.is_empty(), "it went, or asked again");
    script.send(&peer, &[0x5A; 1_100])?;
    ensure!(script.has("refused"));
    script.send(&peer, &[0x5A; 1_000])?;
    ensure!(script.sent(1, DATA).len() == 1);
    Ok(())
}

/// A DATA with a bad tag does not move the window, whatever its counter.
fn changed_first(script: &mut Script) -> Result<()> {
    script.cites("session.md#receiving-window", &["SES-24", "SES-26"]);
    let peer = script.connect(1)?;
    let session = script.confirmed_session(1, &peer)?;
    for n in [1, 1_000, 3] {
        let data = script.data(&session, n, &[0x01, 3, 4])?;
        let changed = bad_tag(&data);
        script.arrives(1, &changed)?;
        ensure!(script.drops == [BAD_TAG]);
        if n != 1_000 {
            script.arrives(1, &data)?;
            ensure!(script.has("deliver"));
        }
    }
    Ok(())
}

/// The responder sends in its session at once, and the RESP was lost.
fn before_the_resp(script: &mut Script) -> Result<()> {
    script.cites("session.md#before-it-is-confirmed", &["SES-35", "SES-31"]);
    let peer = script.connect(1)?;
    let seal = script.send_seal(1, &peer, b"answer me")?;
    let (resp, session) = peer.respond(script, &seal, 1_200)?;
    script.data_arrives(1, &session, 0, &[0x81, 9])?;
    ensure!(script.drops == [UNKNOWN_SESSION]);
    let told = script.sent(1, NACK).concat();
    ensure!(told.get(23) == Some(&1), "no NACK NO_KEY");
    script.arrives(1, &resp)?;
    script.data_arrives(1, &session, 1, &[0x81, 9])?;
    ensure!(script.has("deliver"));
    Ok(())
}
