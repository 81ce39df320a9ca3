//! The first hop of a node's own messages: probes, their pause and their budget, and ranks.

use anyhow::{Result, ensure};

use super::{LEAF, MINUTE, SECOND, retried_after, retried_at};
use crate::craft::*;
use crate::profile::Profile::Leaf;
use crate::record::script::Script;
use crate::record::stories::Story;

pub(super) const STORIES: &[Story] = &[
    ("pause-of-thirty-seconds", Leaf, pause),
    ("direct-link-ends-the-pause", Leaf, direct_link),
    ("lost-link-ends-the-pause", Leaf, lost_link),
    ("eight-probes-a-minute", Leaf, budget),
    ("nearer-neighbour-first", Leaf, nearer),
    ("proof-outranks-an-answer", Leaf, proof_first),
    ("answer-does-not-double", Leaf, answer_keeps_wait),
    ("probe-skips-a-blocked-link", Leaf, skips_blocked),
    ("direct-link-ends-the-wait", Leaf, ends_wait),
    ("nack-lowers-the-rank", Leaf, nack_lowers_rank),
];

/// The distance of a neighbour that knows no route.
const UNKNOWN: u8 = 255;
/// How long a probe waits for answers.
const PROBE_WAIT: u64 = 400;

/// Both relays answer the probe of the last step with "unknown".
fn nobody_knows(script: &mut Script) -> Result<()> {
    let asked = script.asked(1)?;
    script.answers(1, &asked, UNKNOWN)?;
    ensure!(script.quiet());
    script.answers(2, &asked, UNKNOWN)
}

/// A probe finds nothing. Its message walks, and expires within seconds. Returns when the probe ended.
fn fruitless(script: &mut Script, peer: &Peer) -> Result<u64> {
    script.then(input::send(&peer.pk, &[], Some(SECOND)))?;
    nobody_knows(script)?;
    ensure!(
        script.sent(1, SEAL).len() == 1,
        "the last answer ends the probe"
    );
    let ended = script.now;
    script.run(4 * SECOND)?;
    Ok(ended)
}

fn two_relays(script: &mut Script) -> Result<Peer> {
    super::sending::shorten_skew(script)?;
    script.relays([1, 2])?;
    script.peer()
}

fn pause(script: &mut Script) -> Result<()> {
    script.cites("routing.md#asking", &["RTE-53", "LNK-25"]);
    let peer = two_relays(script)?;
    let ended = fruitless(script, &peer)?;
    // Another destination has no pause.
    let other = script.peer()?;
    fruitless(script, &other)?;
    script.run_until(ended + 30 * SECOND - 1)?;
    script.send_seal(1, &peer, b"walks")?;
    script.send(&peer, b"probes")?;
    script.asked(2)?;
    script.link_is(1, "down")?;
    script.link_is(2, "down")
}

/// The direct link gets two attempts. The third probes, although the last probe found nothing.
fn direct_link(script: &mut Script) -> Result<()> {
    script.cites("routing.md#asking", &["RTE-53", "RTE-43", "RTE-42"]);
    let peer = two_relays(script)?;
    fruitless(script, &peer)?;
    script.up_as(3, &peer, LEAF, 1_255)?;
    let seal = script.send_seal(3, &peer, b"straight on")?;
    retried_after(script, 300, 3)?;
    let later = script.run(600)?;
    ensure!(
        later
            .iter()
            .any(|(_, out)| !out.bodies(1, REACH_ASK).is_empty()),
        "no probe"
    );
    script.arrives(3, &seal.ack())
}

fn lost_link(script: &mut Script) -> Result<()> {
    script.cites("routing.md#asking", &["RTE-53"]);
    let peer = two_relays(script)?;
    let leaf = script.peer()?;
    script.up_as(3, &leaf, LEAF, 1_255)?;
    fruitless(script, &peer)?;
    script.link_is(3, "down")?;
    fruitless(script, &peer).map(drop)
}

/// The ninth destination gets no probe. One more is allowed every 7.5 s.
fn budget(script: &mut Script) -> Result<()> {
    script.cites("routing.md#asking", &["RTE-52", "LNK-24"]);
    script.relays([1, 2])?;
    let mut rounds = vec![(0, true); 8];
    rounds.extend([
        (0, false),
        (7 * SECOND, false),
        (SECOND, true),
        (0, false),
        (MINUTE, true),
    ]);
    for (wait, probes) in rounds {
        script.run(wait)?;
        let peer = script.peer()?;
        script.send(&peer, &[])?;
        ensure!(script.asked(1).is_ok() == probes, "after {wait} ms");
        if probes {
            nobody_knows(script)?;
        }
        let seal = script.sent_seal(1, &peer)?;
        script.arrives(1, &seal.ack())?;
    }
    Ok(())
}

/// The first positive answer releases the copy. Later ones still count, and the nearest comes first.
fn nearer(script: &mut Script) -> Result<()> {
    script.cites(
        "routing.md#ranks-in-numbers",
        &["RTE-40", "RTE-58", "RTE-44", "LNK-25"],
    );
    script.relays(1..=4)?;
    let peer = script.peer()?;
    script.send(&peer, b"who is nearest?")?;
    let asked = script.asked(1)?;
    script.answers(4, &asked, 3)?;
    let seal = script.sent_seal(4, &peer)?;
    let left = script.now;
    for (link, distance) in [(2, 1), (1, 2), (3, 2)] {
        script.answers(link, &asked, distance)?;
    }
    retried_at(script, left + 300, 2)?;
    // Of two equal ones, the later answer counts.
    retried_after(script, 600, 3)?;
    retried_after(script, 1_200, 1)?;
    script.arrives(1, &seal.ack())
}

/// A proven route is used for hours without a probe, until a copy fails on it.
fn proof_first(script: &mut Script) -> Result<()> {
    script.cites(
        "routing.md#learning",
        &["RTE-21", "RTE-22", "RTE-56", "RTE-58"],
    );
    let [_, _, peer] = script.peers(2)?;
    script.send(&peer, b"first")?;
    let asked = script.asked(1)?;
    script.answers(2, &asked, 3)?;
    let seal = script.sent_seal(2, &peer)?;
    script.answers(1, &asked, 1)?;
    script.arrives(2, &seal.ack())?;
    script.run(60 * MINUTE)?;
    let lost = script.send_seal(2, &peer, b"is taken and lost")?;
    script.taken(2, &lost)?;
    retried_after(script, 700, 1)?;
    // The route that failed now comes after the one that has only answered.
    let next = script.send_seal(1, &peer, b"the other way")?;
    script.arrives(1, &lost.ack())?;
    script.arrives(1, &next.ack())
}

/// A retry that waits on a probe keeps its wait if an answer is positive, and doubles it otherwise.
fn answer_keeps_wait(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#every-retry", &["DLV-32", "DLV-33", "RTE-44"]);
    let [_, _, peer] = script.peers(2)?;
    script.send(&peer, b"where now?")?;
    let asked = script.asked(1)?;
    script.answers(1, &asked, 1)?;
    let seal = script.sent_seal(1, &peer)?;
    let left = script.now;
    script.answers(2, &asked, UNKNOWN)?;

    script.now = left + 300;
    script.input(input::tick())?;
    let asked = script.asked(2)?;
    script.answers(1, &asked, UNKNOWN)?;
    script.answers(2, &asked, 1)?;
    ensure!(script.sent(2, SEAL).len() == 1);
    retried_after(script, 300 + PROBE_WAIT, 1)?;
    retried_after(script, 600 + PROBE_WAIT, 2)?;
    script.arrives(2, &seal.ack())
}

/// The probe waits only for the neighbours that it asked, and only their answer with its nonce counts.
fn skips_blocked(script: &mut Script) -> Result<()> {
    script.cites("routing.md#asking", &["RTE-15", "LNK-25"]);
    let [_, _, _, peer] = script.peers(3)?;
    script.link_is(3, "blocked")?;
    script.send(&peer, b"who knows?")?;
    let other_nonce = flipped(&script.asked(1)?, peer.handle.len(), 1);
    let asked = script.asked(2)?;
    script.answers(1, &other_nonce, 1)?;
    ensure!(script.drops == [REACH_UNKNOWN]);
    script.answers(1, &asked, UNKNOWN)?;
    script.answers(2, &asked, UNKNOWN)?;
    let seal = script.sent_seal(1, &peer)?;
    script.link_is(3, "writable")?;
    ensure!(script.quiet());
    script.arrives(1, &seal.ack())
}

fn ends_wait(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#every-retry", &["DLV-43", "DLV-12", "RTE-32"]);
    let [_, _, peer] = script.peers(2)?;
    script.send(&peer, b"waits for an answer")?;
    script.run(100)?;
    script.link(3, &peer, false)?;
    let seal = script.sent_seal(3, &peer)?;
    retried_after(script, 300, 3)?;
    script.arrives(3, &seal.ack())
}

/// After a NACK, the next message takes the other relay at once.
fn nack_lowers_rank(script: &mut Script) -> Result<()> {
    script.cites("routing.md#nacks", &["RTE-36", "RTE-40", "RTE-56"]);
    script.relays([1, 2])?;
    for code in [NACK_NO_ROUTE, NACK_FULL, NACK_TOO_BIG] {
        let peer = script.peer()?;
        script.send(&peer, b"first")?;
        let asked = script.asked(1)?;
        script.answers(1, &asked, 1)?;
        let first = script.sent_seal(1, &peer)?;
        script.answers(2, &asked, 2)?;
        script.arrives(1, &first.ack())?;
        let refused = script.send_seal(1, &peer, b"refused")?;
        script.arrives(1, &refused.nack(code))?;
        let next = script.send_seal(2, &peer, b"the other way")?;
        script.arrives(2, &refused.ack())?;
        script.arrives(2, &next.ack())?;
    }
    Ok(())
}
