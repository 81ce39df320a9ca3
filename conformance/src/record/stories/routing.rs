//! Routing at the sender: choosing links and learning routes.

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::relay::{ask, distance};
use super::{Story, first_sent};
use crate::craft::*;
use crate::profile::Profile::Leaf;
use crate::record::script::Script;
use crate::transcript::Outputs;

pub(super) const STORIES: &[Story] = &[
    ("jammed-link", Leaf, jammed_link),
    ("two-tries-over-a-direct-link", Leaf, two_tries),
    ("walk-over-three", Leaf, walk),
    ("lost-link-is-made-good", Leaf, lost_link),
    ("one-question-for-two", Leaf, one_question),
    ("a-question-ends", Leaf, question_ends),
    ("ranks", Leaf, ranks),
    ("ranks-of-two-destinations", Leaf, ranks_of_two),
    ("slow-way", Leaf, slow_way),
    ("one-of-two-ways-goes", Leaf, one_way_goes),
    ("neighbours-stay-known", Leaf, neighbours_stay),
    ("link-number-again", Leaf, number_again),
    ("back-to-the-relay", Leaf, back_to_the_relay),
    ("leaf-forwards-nothing", Leaf, leaf),
    ("two-links-to-one-node", Leaf, twins),
    ("dialling", Leaf, dialling),
    ("dial-failed", Leaf, dial_failed),
];

/// The links over which SEALs left, in order.
fn links(all: &[(u64, Outputs)]) -> Vec<u32> {
    let over = |out: &Outputs| (1..9).find(|link| !out.envelopes(*link, SEAL).is_empty());
    all.iter().filter_map(|(_, out)| over(out)).collect()
}

fn two_tries(script: &mut Script) -> Result<()> {
    script.cites("routing.md#choice", &["RTE-1"]);
    let [_, peer] = script.peers(2)?;
    script.send(&peer, b"straight on")?;
    ensure!(script.sent(2, SEAL).len() == 1);
    let over = links(&script.run(3_000)?);
    ensure!(over == [2, 1, 2], "{over:?}");
    Ok(())
}

/// No route is known. Attempts rotate through three neighbours, without a new probe.
fn walk(script: &mut Script) -> Result<()> {
    script.cites("routing.md#choice", &["RTE-3", "RTE-15", "RTE-39"]);
    script.relays(1..=3)?;
    let peer = script.peer()?;
    script.send(&peer, b"where are you?")?;
    ensure!((1..=3).all(|link| script.frames(link, REACH_ASK).len() == 1));
    let all = script.run(12_000)?;
    let over = links(&all);
    ensure!(over.starts_with(&[1, 2, 3, 1]), "{over:?}");
    let asks = all
        .iter()
        .any(|(_, out)| out.frames.iter().any(|it| it.contains(":05 ")));
    ensure!(!asks, "asked again");
    Ok(())
}

/// When the out-link goes down, the retry leaves at once, but not twice in one second.
fn lost_link(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#retry-schedule", &["DLV-11", "DLV-13"]);
    let [relay, peer] = script.peers(0)?;
    script.up(1, &peer)?;
    script.up(2, &relay)?;
    let seal = script.send_seal(1, &peer, b"hold the line")?;
    script.taken(1, &seal)?;
    script.now += 100;
    script.link_is(1, "down")?;
    ensure!(script.sent(2, SEAL).len() == 1, "made good at once");
    let left = script.now;
    script.up(3, &peer)?;
    let all = script.run(1_200)?;
    let (at, _) = first_sent(&all, 3, SEAL).context("none over the new link")?;
    ensure!(
        script.sent(3, SEAL).is_empty() && at >= left + 300,
        "{at} after {left}"
    );
    Ok(())
}

fn one_question(script: &mut Script) -> Result<()> {
    script.cites("routing.md#asking", &["RTE-19"]);
    script.relays([1, 2])?;
    let peer = script.peer()?;
    script.send(&peer, b"first")?;
    let asked = script.asked(1)?;
    script.send(&peer, b"second")?;
    ensure!(script.frames(1, REACH_ASK).is_empty() && script.frames(2, REACH_ASK).is_empty());
    script.answers(1, &asked, 1)?;
    ensure!(
        script.sent(1, SEAL).len() == 2,
        "both wait for the same answer"
    );
    Ok(())
}

/// An unanswered probe releases the message that waited for it, and does not hurry others.
fn question_ends(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#retry-schedule", &["DLV-12", "DLV-9"]);
    script.relays([1, 2])?;
    let peer = script.peer()?;
    script.send(&peer, b"first")?;
    script.run(31_500)?;
    script.send(&peer, b"second")?;
    ensure!(script.frames(1, REACH_ASK).len() == 1, "it asks again");
    let all = script.run(1_500)?;
    let left = all
        .iter()
        .flat_map(|(_, out)| [1, 2].map(|link| out.envelopes(link, SEAL)))
        .flatten();
    let mut refs: Vec<Vec<u8>> = left
        .filter_map(|it| it.get(7..).map(<[u8]>::to_vec))
        .collect();
    refs.dedup();
    ensure!(refs.len() == 1, "the other was hurried");
    Ok(())
}

/// A message to somebody leaves over `out`, and its proof comes over `back`.
fn proven(script: &mut Script, to: &Peer, out: u32, back: u32) -> Result<()> {
    script.send(to, b"a word")?;
    if let Ok(asked) = script.asked(out) {
        script.answers(out, &asked, 1)?;
    }
    let sent = script.sent_seal(out, to);
    let seal = sent.with_context(|| format!("not over link {out}"))?;
    script.arrives(back, &seal.ack())?;
    ensure!(script.says("delivered"));
    Ok(())
}

fn ranks(script: &mut Script) -> Result<()> {
    script.cites("routing.md#learning", &["RTE-22", "RTE-23"]);
    script.relays([1, 2])?;
    let peer = script.peer()?;
    proven(script, &peer, 1, 1)?;
    proven(script, &peer, 1, 1)?;
    proven(script, &peer, 1, 2)?;
    // Two proofs came over the first link, one over the second.
    script.send(&peer, b"to be lost")?;
    ensure!(script.sent(1, SEAL).len() == 1, "more proofs, higher rank");
    let all = script.run(500)?;
    ensure!(links(&all) == [2], "{:?}", links(&all));
    let (_, seal) = first_sent(&all, 2, SEAL).context("none")?;
    script.prove(2, &peer, &seal)?;
    script.send(&peer, b"the other way")?;
    ensure!(
        script.sent(2, SEAL).len() == 1 && script.sent(1, SEAL).is_empty(),
        "one failed"
    );
    Ok(())
}

fn ranks_of_two(script: &mut Script) -> Result<()> {
    script.cites("routing.md#learning", &["RTE-24"]);
    script.relays([1, 2])?;
    let [one, other] = script.peers(0)?;
    for peer in [&one, &other] {
        proven(script, peer, 1, 1)?;
        proven(script, peer, 1, 1)?;
        proven(script, peer, 1, 2)?;
    }
    script.send(&one, b"to be lost")?;
    let all = script.run(500)?;
    ensure!(links(&all) == [2], "{:?}", links(&all));
    script.send(&other, b"nothing happened to you")?;
    ensure!(script.sent(1, SEAL).len() == 1);
    Ok(())
}

/// A link number is reused for another peer. The old routes do not apply to it.
fn number_again(script: &mut Script) -> Result<()> {
    script.cites("routing.md#learning", &["RTE-25"]);
    script.relays([1, 2])?;
    let [peer, stranger] = script.peers(0)?;
    proven(script, &peer, 1, 1)?;
    script.run(1_000)?;
    script.link_is(1, "down")?;
    script.up(1, &stranger)?;
    script.send(&peer, b"and now?")?;
    ensure!(script.sent(1, SEAL).is_empty() && script.frames(1, REACH_ASK).len() == 1);
    Ok(())
}

/// A copy for a blocked link moves to a writable one. If there is none, it keeps waiting.
fn jammed_link(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#held-and-doubled", &["DLV-29"]);
    let peer = script.connect(1)?;
    script.relays([2])?;
    script.link_is(1, "blocked")?;
    script.send(&peer, b"straight on")?;
    let begun = script.now;
    let all = script.run(1_000)?;
    let (at, seal) = first_sent(&all, 2, SEAL).context("it waits for the link")?;
    ensure!(at - begun == 300, "{} ms", at - begun);
    ensure!(seal.get(2) == Some(&8), "another attempt");
    script.prove(2, &peer, &seal)?;
    script.link_is(2, "blocked")?;
    script.send(&peer, b"nothing takes it")?;
    ensure!(script.run(2_000)?.is_empty());
    script.link_is(1, "writable")?;
    ensure!(script.sent(1, SEAL).len() == 1, "not what waited for it");
    Ok(())
}

/// A proof took half a second, so the node waits three times as long for the next.
fn slow_way(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#retry-schedule", &["DLV-8"]);
    script.relays([1, 2])?;
    let peer = script.peer()?;
    script.send(&peer, b"slowly")?;
    let asked = script.asked(1)?;
    script.answers(1, &asked, 1)?;
    let left = script.now;
    let seal = script.sent_seal(1, &peer)?;
    script.taken(1, &seal)?;
    script.run(500)?;
    script.arrives(1, &seal.ack())?;
    ensure!(script.says("delivered"));
    let round_trip = script.now - left;
    let seal = script.send_seal(1, &peer, b"and this?")?;
    script.taken(1, &seal)?;
    let begun = script.now;
    let all = script.run(2_000)?;
    let retries = [1, 2].map(|link| first_sent(&all, link, SEAL));
    let (at, _) = retries.into_iter().flatten().min().context("no retry")?;
    // It probes first, because its only route has just failed.
    ensure!(
        at - begun == 3 * round_trip + 400,
        "after {} ms",
        at - begun
    );
    Ok(())
}

/// Proofs came over both relays: when the link to one goes down, the other is known without asking.
fn one_way_goes(script: &mut Script) -> Result<()> {
    script.cites("routing.md#learning", &["RTE-25", "RTE-1"]);
    script.relays([1, 2])?;
    script.connect(3)?;
    let peer = script.peer()?;
    proven(script, &peer, 1, 1)?;
    proven(script, &peer, 1, 3)?;
    script.run(2_000)?;
    script.link_is(1, "down")?;
    script.send(&peer, b"and now?")?;
    ensure!(script.sent(3, SEAL).len() == 1 && script.frames(2, REACH_ASK).is_empty());
    Ok(())
}

/// Learned routes never evict the route to a neighbour.
fn neighbours_stay(script: &mut Script) -> Result<()> {
    script.cites("memory.md#tables", &["MEM-8", "RTE-1"]);
    script.relays([1, 2])?;
    let peer = script.connect(3)?;
    for _ in 0..40 {
        let other = script.peer()?;
        proven(script, &other, 1, 1)?;
    }
    script.send(&peer, b"still there?")?;
    ensure!(script.sent(3, SEAL).len() == 1 && script.frames(1, REACH_ASK).is_empty());
    Ok(())
}

fn back_to_the_relay(script: &mut Script) -> Result<()> {
    script.cites("routing.md#direct-and-back", &["RTE-33"]);
    script.relays([1, 2])?;
    let peer = script.peer()?;
    proven(script, &peer, 1, 1)?;
    script.up(3, &peer)?;
    script.send(&peer, b"straight")?;
    ensure!(script.sent(3, SEAL).len() == 1);
    script.link_is(3, "down")?;
    ensure!(script.sent(1, SEAL).len() == 1, "its loss costs one retry");
    Ok(())
}

fn leaf(script: &mut Script) -> Result<()> {
    script.cites("routing.md#nacks", &["RTE-34", "RTE-16"]);
    let [_, other, to] = script.peers(2)?;
    script.copy_arrives(1, &to, 90)?;
    ensure!(
        script.drops == [NO_ROUTE] && script.out.frames.is_empty() && script.out.taken.is_empty()
    );
    script.datagram(1, &ask(&other, 5, 2))?;
    ensure!(
        distance(script, 1) == Some(255),
        "a leaf vouches for nobody"
    );
    Ok(())
}

/// The link dialled by the lower key stays. If one end dialled both, the newer one stays.
fn twins(script: &mut Script) -> Result<()> {
    script.cites("routing.md#introduction", &["RTE-29", "CON-4"]);
    let (mut lower, mut higher) = (None, None);
    while lower.is_none() || higher.is_none() {
        let peer = script.peer()?;
        if peer.pk < script.me.pk {
            lower = Some(peer);
        } else {
            higher = Some(peer);
        }
    }
    let (lower, higher) = (lower.context("none")?, higher.context("none")?);
    // The node dialled the second: it stays when the node's key is the lower one.
    for (first, peer, closes) in [(1, &lower, true), (3, &higher, false)] {
        script.link(first, peer, false)?;
        script.link(first + 1, peer, true)?;
        let closed = script.out.event("close");
        ensure!(closed.is_some() == closes, "{closed:?}");
        ensure!(closed.is_none_or(|it| it["link"] == first + 1));
    }
    let other = script.peer()?;
    script.link(5, &other, true)?;
    script.link(6, &other, true)?;
    ensure!(script.out.event("close").is_some_and(|it| it["link"] == 5));
    Ok(())
}

/// Candidates that arrive in a session are dialled. A second list within a minute is ignored.
fn dialling(script: &mut Script) -> Result<()> {
    script.cites("routing.md#introduction", &["RTE-27", "RTE-31"]);
    let [_, peer] = script.peers(1)?;
    let session = script.session(1, &peer)?;
    for (n, dials) in [(0, true), (1, false)] {
        script.data_arrives(1, &session, n, LIST)?;
        ensure!(script.has("dial") == dials);
        script.now += 20_000;
    }
    Ok(())
}

/// CANDIDATES with one address.
const LIST: &[u8] = &[0x03, 1, 4, 6, 192, 0, 2, 7, 0x39, 0x30];

/// A failed dial is retried after 10 s if messages flow. Another list does not trigger it.
fn dial_failed(script: &mut Script) -> Result<()> {
    script.cites("routing.md#introduction", &["RTE-28", "RTE-31"]);
    let [_, peer] = script.peers(1)?;
    let session = script.session(1, &peer)?;
    script.data_arrives(1, &session, 0, LIST)?;
    ensure!(script.has("dial"));
    script.now += 1_000;
    script.input(json!({ "is": "dialFailed", "pk": peer.pk }))?;
    for (wait, dials) in [(5_000, false), (6_000, true)] {
        script.run(wait)?;
        script.data_arrives(1, &session, 1 + u32::from(dials), LIST)?;
        ensure!(!script.has("dial"), "one list a minute");
        script.send(&peer, b"flow on")?;
        let data = script.sent_data(1, &session, &peer)?;
        script.arrives(1, &data.ack())?;
        ensure!(script.has("dial") == dials, "after {wait} ms more");
    }
    Ok(())
}
