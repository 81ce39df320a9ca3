//! Relays: what one holds, asks, answers and remembers.

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::{Story, first_sent};
use crate::craft::*;
use crate::profile::Profile::{Leaf, Relay};
use crate::record::peers::proof_over;
use crate::record::script::Script;
use crate::transcript::Outputs;

pub(super) const STORIES: &[Story] = &[
    ("held-for-a-link-that-goes", Relay, held_link_goes),
    ("nack-past-its-time", Leaf, late_nack),
    ("dies-while-it-is-held", Relay, dies_while_held),
    ("held-for-two-seconds", Relay, held),
    ("relay-drops-the-dead", Relay, dead),
    ("no-way-twice", Relay, no_way_twice),
    ("no-way-over-a-second-link", Relay, second_link),
    ("proven-while-it-asks", Relay, proven_while_asking),
    ("relay-measures-one-copy", Relay, measures_one),
    ("one-out-link-per-copy", Relay, one_out_link),
    ("way-back-after-a-day", Relay, way_back),
    ("oldest-way-back-goes", Relay, oldest_goes),
    ("two-ways-back", Relay, two_ways_back),
    ("question-passed-on", Relay, question),
    ("vouching", Relay, vouching),
    ("proof-over-another-link", Relay, proof_elsewhere),
    ("nacks-at-a-relay", Relay, nacks),
];

/// A copy from link 1 waits for link 2, which leads to its recipient but is blocked.
fn waiting_copy(script: &mut Script) -> Result<(Peer, Vec<u8>)> {
    let [_, other] = script.peers(2)?;
    script.link_is(2, "blocked")?;
    let envelope = script.copy_arrives(1, &other, 90)?;
    Ok((other, envelope.bytes))
}

/// The out-link stays blocked for two seconds. The copy is dropped and may come again.
fn held(script: &mut Script) -> Result<()> {
    script.cites("routing.md#forwarding", &["RTE-6", "DLV-22"]);
    let (_, envelope) = waiting_copy(script)?;
    let begun = script.now;
    let all = script.run(2_500)?;
    let (at, nack) = first_sent(&all, 1, NACK).context("no NACK")?;
    let code = nack.get(23).copied();
    ensure!(
        at - begun == 2_000 && code == Some(3),
        "{} ms, {code:?}",
        at - begun
    );
    script.link_is(2, "writable")?;
    ensure!(script.quiet(), "nothing is stored for later");
    script.arrives(1, &envelope)?;
    ensure!(script.sent(2, DATA).len() == 1);
    Ok(())
}

/// The out-link goes down while a copy waits. A NACK leaves at once, and the copy may come again.
fn held_link_goes(script: &mut Script) -> Result<()> {
    script.cites("routing.md#forwarding", &["RTE-6"]);
    let (other, envelope) = waiting_copy(script)?;
    script.link_is(2, "down")?;
    let told = script.sent(1, NACK).concat();
    ensure!(
        told.get(23) == Some(&4) && script.drops == [NO_ROUTE],
        "{told:?}"
    );
    script.up(3, &other)?;
    script.arrives(1, &envelope)?;
    ensure!(script.sent(3, DATA).len() == 1);
    Ok(())
}

/// A copy expires while it waits for a blocked link.
fn dies_while_held(script: &mut Script) -> Result<()> {
    script.cites("envelope.md#life", &["ENV-24"]);
    let [one, other] = script.peers(0)?;
    let envelope = script.foreign(&other, 90)?;
    script.run(79_999_000)?;
    script.up(1, &one)?;
    script.up(2, &other)?;
    script.link_is(2, "blocked")?;
    script.now = START + 80_001_900;
    script.arrives(1, &envelope.bytes)?;
    ensure!(script.drops.is_empty());
    script.now += 1_000;
    script.link_is(2, "writable")?;
    ensure!(script.drops == [EXPIRED] && script.out.frames.is_empty());
    Ok(())
}

/// An answer's expiry is checked before its reference, with the clock skew as tolerance.
fn late_nack(script: &mut Script) -> Result<()> {
    script.cites("envelope.md#life", &["ENV-24"]);
    script.connect(1)?;
    for (expiry, drop) in [(UNIX - 299, 66), (UNIX - 301, 20)] {
        script.arrives(1, &nack(expiry, &[7; 8], 4))?;
        ensure!(script.drops == [drop]);
    }
    Ok(())
}

/// A relay gives a DATA no grace; a recipient does.
fn dead(script: &mut Script) -> Result<()> {
    script.cites("envelope.md#life", &["ENV-24"]);
    let [one, other] = script.peers(2)?;
    let alive = script.foreign(&other, 90)?;
    let dead = script.foreign(&other, 95)?;
    let seal = script.seal(&one, &[0x01, 3], None)?;
    script.run(79_990_000)?;
    script.arrives(1, &alive.bytes)?;
    ensure!(script.sent(2, DATA).len() == 1);
    script.run(20_000)?;
    script.arrives(1, &dead.bytes)?;
    ensure!(script.drops == [EXPIRED] && script.sent(2, DATA).is_empty());
    script.arrives(1, &seal.bytes)?;
    ensure!(script.has("deliver"));
    Ok(())
}

fn no_way_twice(script: &mut Script) -> Result<()> {
    script.cites("routing.md#forwarding", &["RTE-6"]);
    let [_, to] = script.peers(1)?;
    let envelope = script.foreign(&to, 90)?;
    for _ in 0..2 {
        script.arrives(1, &envelope.bytes)?;
        ensure!(script.drops == [NO_ROUTE] && script.sent(1, NACK).len() == 1);
    }
    Ok(())
}

/// A second link to the neighbour that sent the copy is not a route.
fn second_link(script: &mut Script) -> Result<()> {
    script.cites("routing.md#choice", &["RTE-2"]);
    let [one, to] = script.peers(1)?;
    script.up(2, &one)?;
    script.copy_arrives(1, &to, 90)?;
    let mut told = script.sent(1, NACK).len();
    for (_, out) in script.run(3_000)? {
        ensure!(out.envelopes(2, DATA).is_empty(), "it went back");
        told += out.envelopes(1, NACK).len();
    }
    ensure!(told == 1, "no NACK");
    Ok(())
}

/// The proof arrives while the relay is probing. It is passed back, and no copy or NACK leaves.
fn proven_while_asking(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#relay", &["DLV-23", "RTE-10"]);
    script.relays(1..=3)?;
    let to = script.peer()?;
    let envelope = script.copy_arrives(1, &to, 90)?;
    ensure!(script.frames(2, REACH_ASK).len() == 1, "it asks");
    script.arrives(3, &envelope.ack())?;
    let proof = proof_over(1, &envelope);
    let mut passed = script.out.proofs.contains(&proof);
    for (_, out) in script.run(3_000)? {
        passed |= out.proofs.contains(&proof);
        let told = [DATA, NACK].map(|kind| (1..=3).map(move |link| (link, kind)));
        for (link, kind) in told.into_iter().flatten() {
            ensure!(out.envelopes(link, kind).is_empty(), "link {link}, {kind}");
        }
    }
    ensure!(passed, "the proof did not pass");
    Ok(())
}

/// The proof of an envelope that was forwarded twice gives no round-trip time.
fn measures_one(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#retry-schedule", &["DLV-8"]);
    let [_, _, to] = script.peers(2)?;
    let envelope = script.foreign(&to, 90)?;
    for number in 0..2 {
        script.arrives(1, &attempt(&envelope.bytes, number))?;
        ensure!(script.sent(2, DATA).len() == 1);
        script.run(20_000)?;
    }
    script.arrives(2, &envelope.ack())?;
    let seal = script.send_seal(2, &to, b"of its own")?;
    script.taken(2, &seal)?;
    let begun = script.now;
    let all = script.run(60_000)?;
    let asks = |it: &&(u64, Outputs)| it.1.frames.iter().any(|it| it.contains(":05 "));
    let (at, _) = all.iter().find(asks).context("never tried again")?;
    ensure!(at - begun == 700, "after {} ms", at - begun);
    Ok(())
}

/// The copy is queued for a blocked link. A better answer to the probe does not make a second copy.
fn one_out_link(script: &mut Script) -> Result<()> {
    script.cites("routing.md#forwarding", &["RTE-7"]);
    let [one, to] = script.peers(0)?;
    script.up_as(1, &one, 1, 65_538)?;
    script.relays([2, 3])?;
    script.copy_arrives(1, &to, 90)?;
    let asked = script.asked(2)?;
    script.link_is(2, "blocked")?;
    script.answers(2, &asked, 1)?;
    script.answers(3, &asked, 0)?;
    ensure!(script.sent(3, DATA).is_empty(), "a second out-link");
    script.link_is(2, "writable")?;
    ensure!(script.sent(2, DATA).len() == 1);
    Ok(())
}

fn way_back(script: &mut Script) -> Result<()> {
    script.cites("routing.md#return-routes", &["RTE-9"]);
    let [_, other] = script.peers(2)?;
    let envelope = script.copy_arrives(1, &other, 90)?;
    script.run(20 * 3_600_000)?;
    script.arrives(2, &envelope.ack())?;
    ensure!(script.proves(1, &envelope));
    Ok(())
}

/// Two copies from two neighbours: each proof goes to both, as often as copies were forwarded.
fn two_ways_back(script: &mut Script) -> Result<()> {
    script.cites("routing.md#return-routes", &["RTE-10", "RTE-11"]);
    let [_, other, _] = script.peers(3)?;
    let envelope = script.copy_arrives(1, &other, 90)?;
    script.arrives(3, &attempt(&envelope.bytes, 1))?;
    ensure!(script.sent(2, DATA).len() == 1);
    let wrong = script.bytes(16);
    script.arrives(2, &ack(envelope.expiry, &envelope.reference, &wrong))?;
    ensure!(script.drops == [BAD_PROOF] && script.out.proofs.is_empty());
    let proof = envelope.ack();
    for _ in 0..2 {
        script.arrives(2, &proof)?;
        for link in [1, 3] {
            ensure!(script.proves(link, &envelope));
        }
    }
    script.arrives(2, &proof)?;
    ensure!(script.drops == [ACK_REPEAT] && script.out.proofs.is_empty());
    Ok(())
}

/// A reachability probe.
pub(super) fn ask(of: &Peer, nonce: u8, ttl: u8) -> Vec<u8> {
    frame(REACH_ASK, &cat![of.handle, [nonce, ttl]])
}

/// The distance in the only answer over a link.
pub(super) fn distance(script: &Script, link: u32) -> Option<u8> {
    script.frames(link, REACH_ANSWER).concat().last().copied()
}

fn question(script: &mut Script) -> Result<()> {
    script.cites("routing.md#asking", &["RTE-16", "RTE-17"]);
    let [_, other, to] = script.peers(2)?;
    script.datagram(1, &ask(&other, 5, 1))?;
    ensure!(distance(script, 1) == Some(1));
    script.datagram(1, &ask(&to, 6, 1))?;
    ensure!(distance(script, 1) == Some(255), "it knows nobody");
    script.datagram(1, &ask(&to, 7, 2))?;
    ensure!(script.frames(1, REACH_ASK).is_empty() && script.frames(1, REACH_ANSWER).is_empty());
    let on = script.frames(2, REACH_ASK).concat();
    ensure!(on.last() == Some(&1), "one link less");
    let begun = script.now;
    let all = script.run(400)?;
    let answered = all
        .iter()
        .find(|(_, out)| out.frames.iter().any(|it| it.starts_with("1:06 ")));
    let (at, _) = answered.context("no answer")?;
    ensure!(at - begun == 300, "after {} ms", at - begun);
    script.datagram(1, &ask(&to, 8, 2))?;
    let asked = script.asked(2)?;
    script.answers(2, &asked, 1)?;
    ensure!(
        distance(script, 1) == Some(2),
        "one more than the neighbour said"
    );
    Ok(())
}

/// A relay vouches only for routes that brought a proof in the last ten minutes.
fn vouching(script: &mut Script) -> Result<()> {
    script.cites("routing.md#asking", &["RTE-16", "RTE-18", "RTE-20"]);
    let [one, to] = script.peers(0)?;
    script.up_as(1, &one, 1, 65_538)?;
    script.relays([2, 3])?;
    let envelope = script.copy_arrives(1, &to, 90)?;
    let asked = script.asked(2)?;
    script.answers(2, &asked, 1)?;
    ensure!(script.sent(2, DATA).len() == 1);
    script.datagram(1, &ask(&to, 5, 1))?;
    ensure!(distance(script, 1) == Some(255), "hearsay");
    script.arrives(2, &envelope.ack())?;
    // The distance that it would report now is up to the port.
    script.run(11 * 60_000)?;
    script.datagram(1, &ask(&to, 7, 1))?;
    ensure!(distance(script, 1) == Some(255), "proven too long ago");
    Ok(())
}

/// Connects two relays and a leaf. Returns a destination that is none of them.
fn between_three(script: &mut Script) -> Result<Peer> {
    let [_, _, third, to] = script.peers(2)?;
    script.up_as(3, &third, 1, 65_538)?;
    Ok(to)
}

/// A proof that does not return over the out-link teaches no route.
fn proof_elsewhere(script: &mut Script) -> Result<()> {
    script.cites("routing.md#learning", &["RTE-21"]);
    let to = between_three(script)?;
    let envelope = script.copy_arrives(1, &to, 90)?;
    ensure!(script.sent(2, DATA).len() == 1);
    script.arrives(3, &envelope.ack())?;
    ensure!(script.proves(1, &envelope));
    script.datagram(1, &ask(&to, 5, 1))?;
    ensure!(distance(script, 1) == Some(255));
    Ok(())
}

fn nacks(script: &mut Script) -> Result<()> {
    script.cites("routing.md#nacks", &["RTE-35", "RTE-12"]);
    let to = between_three(script)?;
    let envelope = script.copy_arrives(1, &to, 90)?;
    let no_route = envelope.nack(4);
    script.arrives(3, &no_route)?;
    ensure!(script.drops == [BAD_NACK] && script.sent(1, NACK).is_empty());
    script.arrives(2, &no_route)?;
    ensure!(script.sent(1, NACK) == [no_route]);
    let unknown = script.bytes(8);
    script.arrives(2, &nack(envelope.expiry, &unknown, 4))?;
    ensure!(script.drops == [NACK_UNKNOWN]);
    Ok(())
}

/// The oldest of seventeen return routes is evicted. Only its proof is lost.
fn oldest_goes(script: &mut Script) -> Result<()> {
    script.cites("routing.md#return-routes", &["RTE-9", "MEM-8"]);
    script.set("/config/limits", json!({ "returns": 16, "forwards": 16 }))?;
    let [_, other] = script.peers(2)?;
    let mut proofs = Vec::new();
    for _ in 0..17 {
        let envelope = script.copy_arrives(1, &other, 60)?;
        ensure!(script.sent(2, DATA).len() == 1);
        proofs.push((envelope.ack(), proof_over(1, &envelope)));
    }
    for (place, (proof, passed)) in proofs.iter().enumerate() {
        script.arrives(2, proof)?;
        ensure!(
            script.out.proofs.contains(passed) == (place > 0),
            "{place}: {:?}",
            script.drops
        );
        ensure!(place > 0 || script.drops == [ACK_UNKNOWN]);
    }
    Ok(())
}
