//! Links: frames, HELLO, receipts.

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use super::Story;
use crate::craft::*;
use crate::profile::Profile::{Full, Leaf, Relay};
use crate::record::script::Script;

pub(super) const STORIES: &[Story] = &[
    ("bad-frame-between-good-ones", Leaf, bad_frame_between),
    ("narrow-neighbour", Full, narrow_neighbour),
    ("before-its-hello", Full, before_hello),
    ("hello-of-another-version", Leaf, another_version),
    ("profile-of-another-time", Relay, unknown_profile),
    ("max-frame-too-short", Leaf, short_max_frame),
    ("time-of-a-neighbour", Leaf, time_of_a_neighbour),
    ("time-of-its-own", Leaf, time_of_its_own),
    ("ping-and-its-answer", Leaf, pong),
    ("receipts-over-another-link", Leaf, another_link),
    ("answers-to-a-question", Leaf, answers_to_a_question),
    ("relay-carries-1200", Relay, carries_1200),
    ("trace-on-demand", Relay, trace),
    ("candidates-in-a-one-shot", Leaf, candidates_in_a_one_shot),
];

fn bad_frame_between(script: &mut Script) -> Result<()> {
    script.cites("link.md#frame", &["LNK-3", "LNK-5", "DRP-1", "DRP-4"]);
    script.connect(1)?;
    for (bad, drop) in [
        (frame(TAKEN, &[0]), 9),
        (frame(200, &[1, 2, 3]), 3),
        (frame(PING, &[7, 2]), 4),
        (framed(&[0x21; 40]), 5),
    ] {
        script.datagram(1, &cat![ping(7), bad, ping(7)])?;
        ensure!(script.drops == [drop]);
        ensure!(!script.frames(1, PING).is_empty());
        script.datagram(1, &cat![bad, ping(7)])?;
        ensure!(script.drops == [drop] && !script.frames(1, PING).is_empty());
        script.run(60_000)?;
    }
    script.datagram(1, &cat![ping(7), [9]])?;
    ensure!(script.drops == [TRUNCATED] && !script.frames(1, PING).is_empty());
    Ok(())
}

/// A later HELLO does not raise the frame limit of a link.
fn narrow_neighbour(script: &mut Script) -> Result<()> {
    script.cites("link.md#frame", &["LNK-6", "LNK-8", "ENV-8"]);
    let peer = script.peer()?;
    script.up_as(1, &peer, 3, 1_255)?;
    script.confirmed_session(1, &peer)?;
    script.send(&peer, &[0x5A; 3_000])?;
    ensure!(script.has("accepted") && script.sent(1, DATA).is_empty());
    script.hello(1, 3, 65_538)?;
    let later = script.run(40_000)?;
    ensure!(
        later.iter().all(|(_, out)| out.frames.is_empty()),
        "it went all the same"
    );
    script.send(&peer, b"short")?;
    ensure!(script.sent(1, DATA).len() == 1);
    Ok(())
}

/// Before its HELLO, a neighbour is assumed to forward and to accept 1,255 bytes.
fn before_hello(script: &mut Script) -> Result<()> {
    script.cites("link.md#hello", &["LNK-9"]);
    let [relay, peer] = script.peers(0)?;
    script.link(1, &relay, true)?;
    script.send(&peer, b"pass it on")?;
    ensure!(script.sent(1, SEAL).len() == 1);
    script.link(2, &peer, true)?;
    script.confirmed_session(2, &peer)?;
    script.send(&peer, &[0x5A; 3_000])?;
    ensure!(script.sent(1, DATA).is_empty() && script.sent(2, DATA).is_empty());
    Ok(())
}

fn another_version(script: &mut Script) -> Result<()> {
    script.cites("link.md#hello", &["LNK-10"]);
    let peer = script.peer()?;
    script.link(1, &peer, true)?;
    let behind = script.seal(&peer, &[0x81, 1], None)?;
    let hello = frame(HELLO, &[2, 3, 0x82, 0x80, 4, 0, 0]);
    script.datagram(1, &cat![hello, framed(&behind.bytes)])?;
    ensure!(script.drops == [BAD_VERSION] && script.has("close") && !script.has("deliver"));
    Ok(())
}

/// A neighbour with an unknown profile gets nothing to forward.
fn unknown_profile(script: &mut Script) -> Result<()> {
    script.cites("link.md#hello", &["LNK-11"]);
    let [_, other, to] = script.peers(1)?;
    script.up_as(2, &other, 9, 65_538)?;
    script.copy_arrives(1, &to, 90)?;
    ensure!(script.drops == [NO_ROUTE] && script.sent(2, DATA).is_empty());
    Ok(())
}

fn short_max_frame(script: &mut Script) -> Result<()> {
    script.cites("link.md#hello", &["LNK-11"]);
    let peer = script.peer()?;
    script.up_as(1, &peer, 3, 100)?;
    script.send(&peer, &[0x5A; 1_000])?;
    ensure!(script.sent(1, SEAL).len() == 1);
    Ok(())
}

fn hello_at(unix: u32) -> Vec<u8> {
    hello(3, MAX_FRAME, Some(unix), 0)
}

fn time_of_a_neighbour(script: &mut Script) -> Result<()> {
    script.cites("conventions.md#time", &["CON-11", "CON-12"]);
    script.set("/unix", Value::Null)?;
    let peer = script.connect(1)?;
    script.send(&peer, b"what time is it?")?;
    ensure!(script.has("refused"));
    script.datagram(1, &hello_at(UNIX + 77))?;
    script.send(&peer, b"thank you")?;
    ensure!(script.has("accepted"));
    let seal = script.sent_seal(1, &peer)?;
    ensure!(seal.expiry == UNIX + 77 + 86_400 - 300);
    Ok(())
}

/// A node keeps its own time when a peer that dialled it reports another.
fn time_of_its_own(script: &mut Script) -> Result<()> {
    script.cites("conventions.md#a-clock-that-is-wrong", &["CON-15"]);
    let peer = script.connect(1)?;
    script.datagram(1, &hello_at(UNIX + 90_000))?;
    script.seal_arrives(1, &peer, &[0x81, 3], None)?;
    ensure!(script.has("deliver"));
    Ok(())
}

fn pong(script: &mut Script) -> Result<()> {
    script.cites("link.md#ping", &["LNK-29"]);
    script.connect(1)?;
    script.datagram(1, &frame(PING, &[7, 1]))?;
    ensure!(script.quiet());
    script.datagram(1, &ping(7))?;
    ensure!(script.frames(1, PING) == [vec![7, 1]]);
    Ok(())
}

/// TAKEN, PASSED and NACK count only over the copy's out-link.
fn another_link(script: &mut Script) -> Result<()> {
    script.cites("link.md#taken-and-passed", &["LNK-21", "RTE-37"]);
    let [_, other, peer] = script.peers(1)?;
    script.up_as(2, &other, 1, 65_538)?;
    let seal = script.send_seal(1, &peer, b"over the relay")?;
    let taken = frame(TAKEN, &cat![[1], seal.reference]);
    for (bytes, drop) in [
        (taken.clone(), 69),
        (frame(PASSED, &seal.reference), 69),
        (framed(&seal.nack(4)), 67),
    ] {
        script.datagram(2, &bytes)?;
        ensure!(script.drops == [drop] && script.out.events.is_empty());
    }
    script.datagram(1, &taken)?;
    ensure!(script.says("relayed"));
    script.datagram(1, &frame(PASSED, &seal.reference))?;
    ensure!(script.says("passed"));
    // A proof may come over any link.
    script.arrives(2, &seal.ack())?;
    ensure!(script.says("delivered"));
    Ok(())
}

fn answers_to_a_question(script: &mut Script) -> Result<()> {
    script.cites("link.md#reach-and-reach", &["LNK-25"]);
    let [_, _, leaf, peer] = script.peers(2)?;
    script.up_as(3, &leaf, 1, 65_538)?;
    script.send(&peer, b"who knows?")?;
    let asked = script.frames(1, REACH_ASK);
    ensure!(
        asked.len() == 1
            && script.frames(2, REACH_ASK) == asked
            && script.frames(3, REACH_ASK).is_empty()
    );
    let question = asked.concat();
    let (last, front) = question.split_last().context("no question")?;
    ensure!(*last == 2, "the question crosses two links");
    let answer = |distance: u8| cat![front, [distance]];
    let other = flipped(&answer(1), 0, 1);
    script.datagram(1, &frame(REACH_ANSWER, &other))?;
    ensure!(script.drops == [REACH_UNKNOWN]);
    script.datagram(3, &frame(REACH_ANSWER, &answer(1)))?;
    ensure!(script.drops == [REACH_UNKNOWN] && script.out.frames.is_empty());
    script.datagram(1, &frame(REACH_ANSWER, &answer(255)))?;
    ensure!(script.drops.is_empty());
    script.datagram(1, &frame(REACH_ANSWER, &answer(1)))?;
    ensure!(script.drops == [REACH_UNKNOWN], "one answer each");
    script.datagram(2, &frame(REACH_ANSWER, &answer(1)))?;
    ensure!(script.sent(2, SEAL).len() == 1);
    Ok(())
}

fn carries_1200(script: &mut Script) -> Result<()> {
    script.cites("envelope.md#header", &["ENV-7"]);
    let [_, other] = script.peers(1)?;
    script.up_as(2, &other, 3, 1_255)?;
    script.copy_arrives(1, &other, 1_200)?;
    ensure!(script.sent(2, DATA).len() == 1);
    Ok(())
}

/// On request a relay adds itself to the trace, up to eight entries. It removes other trailers.
fn trace(script: &mut Script) -> Result<()> {
    script.cites("link.md#trailers", &["LNK-14", "LNK-15", "LNK-16"]);
    let [_, other] = script.peers(2)?;
    let me = script.me.handle.clone();
    let stamp = [2, 8, 1, 2, 3, 4, 5, 6, 7, 8, 77, 1, 9];
    for (wanted, before, after) in [(true, 0, 1), (true, 3, 4), (true, 8, 8), (false, 0, 0)] {
        let flag = if wanted { TRACE } else { 0 };
        let envelope = flipped(&script.foreign(&other, 90)?.bytes, 1, flag);
        let entries: Vec<u8> = script.bytes(6 * before);
        let mut body = cat![90_u16.to_le_bytes(), envelope];
        if before > 0 {
            body.extend([1, u8::try_from(entries.len())?]);
            body.extend(&entries);
        }
        body.extend(stamp);
        script.datagram(1, &frame(ENVELOPE, &body))?;
        let sent = script.frames(2, ENVELOPE).concat();
        let trailers = sent.get(92..).unwrap_or_default();
        ensure!(
            trailers.len() == after * 6 + if after > 0 { 2 } else { 0 },
            "{trailers:?}"
        );
        if after > 0 {
            ensure!(trailers.get(2..).is_some_and(|it| it.starts_with(&entries)));
        }
        if after > before {
            let mine = trailers.get(2 + entries.len()..).unwrap_or_default();
            ensure!(Some(mine) == me.get(..4).map(|it| cat![it, [0, 0]]).as_deref());
        }
    }
    // A long envelope takes the direct link only if its trace fits too.
    let narrow = script.peer()?;
    script.up_as(3, &narrow, 3, 1_300)?;
    for (flags, over) in [(0x22, 3), (0x26, 2)] {
        let envelope = patched(&script.foreign(&narrow, 1_280)?.bytes, 1, &[flags]);
        script.arrives(1, &envelope)?;
        ensure!(script.sent(over, DATA).len() == 1, "not over link {over}");
    }
    Ok(())
}

/// Candidates in a 0-RTT message are acknowledged but not dialled.
fn candidates_in_a_one_shot(script: &mut Script) -> Result<()> {
    script.cites("content.md#candidates", &["CNT-9"]);
    let [_, peer] = script.peers(1)?;
    let list = [0x83, 1, 4, 6, 192, 0, 2, 7, 0x39, 0x30];
    script.seal_arrives(1, &peer, &list, None)?;
    ensure!(!script.has("dial") && script.out.proofs.len() == 1);
    Ok(())
}
