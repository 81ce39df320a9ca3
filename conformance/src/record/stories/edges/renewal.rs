//! The end of a session: by its age, or by NO_KEY.

use anyhow::{Result, ensure};

use super::partner::{Partner, Terms};
use super::{
    BYTES_WITH_ORIG, DAY, HOUR, MINUTE, PAD, SECOND, arrive_together, nacks, retried_after,
};
use crate::craft::*;
use crate::profile::Profile::Leaf;
use crate::record::script::Script;
use crate::record::stories::Story;

pub(super) const STORIES: &[Story] = &[
    ("initiator-renews-after-a-day", Leaf, |script| {
        ages(script, Terms::INITIATOR)
    }),
    ("responder-renews-after-a-day", Leaf, |script| {
        ages(script, Terms::RESPONDER)
    }),
    ("no-key-starts-a-renewal", Leaf, no_key),
    ("ten-seconds-between-renewals", Leaf, ten_seconds),
    ("peer-ends-a-renewal", Leaf, peer_renews),
    ("eight-no-keys-at-once", Leaf, no_key_budget),
    ("counter-that-is-spent-twice", Leaf, spent_twice),
    ("old-session-ends-alone", Leaf, ends_alone),
];

/// A session sends for 24 hours and receives for 48, however much it is used.
fn ages(script: &mut Script, terms: Terms) -> Result<()> {
    script.cites("session.md#renewal", &["SES-27", "SES-28"]);
    let peer = script.connect(1)?;
    script.run(HOUR)?;
    let mut old = Partner::meet(script, 1, &peer, terms)?;
    let begun = script.now - 1;
    script.run_until(begun + DAY - SECOND)?;
    old.exchange(script)?;
    old.is_accepted(script, 1)?;

    script.run_until(begun + DAY)?;
    let offer = script.send_seal(1, &peer, b"a day later")?;
    let meanwhile = script.send_seal(1, &peer, b"still no session")?;
    old.prove(script, &meanwhile)?;
    old.is_accepted(script, 2)?;
    let mut new = Partner::answer(script, 1, &peer, &offer)?;
    new.prove(script, &offer)?;
    new.exchange(script)?;

    script.run_until(begun + 2 * DAY - MINUTE)?;
    old.is_accepted(script, 3)?;
    new.exchange(script)?;
    script.run(10 * MINUTE)?;
    old.is_refused(script, 4, UNKNOWN_SESSION)?;
    new.is_accepted(script, 0)?;
    Partner::meet(script, 1, &peer, Terms::INITIATOR)?.exchange(script)
}

/// NO_KEY arrives for an envelope. Returns the SEAL in which its message leaves again.
fn sealed_again(script: &mut Script, peer: &Peer, envelope: &Sealed) -> Result<Sealed> {
    script.arrives(1, &envelope.nack(NO_KEY))?;
    let seal = script.sent_seal(1, peer)?;
    ensure!(seal.expiry == envelope.expiry, "another lifetime");
    Ok(seal)
}

/// Every message of the lost session is sealed again, and the wait of each doubles.
fn no_key(script: &mut Script) -> Result<()> {
    script.cites(
        "session.md#no_key",
        &["SES-32", "SES-33", "SES-44", "DLV-10", "CNT-5"],
    );
    let mut old = Partner::connect(script, Terms::INITIATOR)?;
    let peer = old.peer.clone();
    script.run(5 * SECOND)?;
    let first = old.send(script, b"first")?;
    retried_after(script, 300, 1)?;
    retried_after(script, 600, 1)?;
    let offer = sealed_again(script, &peer, &first)?;
    let content = unhex(&offer.fields["content"])?;
    ensure!(content == cat![[BYTES_WITH_ORIG], first.reference, b"first"]);
    ensure!(retried_after(script, 2_400, 1)? == attempt(&offer.bytes, 1));
    let meanwhile = script.send_seal(1, &peer, b"not in the lost session")?;
    old.prove(script, &meanwhile)?;
    old.is_accepted(script, 1)?;
    let mut new = Partner::answer(script, 1, &peer, &offer)?;
    new.prove(script, &offer)?;

    script.run(2 * MINUTE)?;
    let second = new.send(script, b"second")?;
    let third = new.send(script, b"third")?;
    let fourth = new.send(script, b"fourth")?;
    let offer = sealed_again(script, &peer, &second)?;
    let without_sid = sealed_again(script, &peer, &third)?;
    new.prove(script, &without_sid)?;
    let mut newest = Partner::answer(script, 1, &peer, &offer)?;
    newest.prove(script, &offer)?;
    script.arrives(1, &fourth.nack(NO_KEY))?;
    let again = newest.sent(script)?;
    retried_after(script, 600, 1)?;
    newest.prove(script, &again)
}

fn ten_seconds(script: &mut Script) -> Result<()> {
    script.cites("session.md#no_key", &["SES-44", "SES-32"]);
    let [_, peer, other] = script.peers(1)?;
    let mut old = Partner::meet(script, 1, &peer, Terms::INITIATOR)?;
    let mut bystander = Partner::meet(script, 1, &other, Terms::INITIATOR)?;
    let data = old.send(script, b"first")?;
    let offer = sealed_again(script, &peer, &data)?;
    let begun = script.now;
    let mut new = Partner::answer(script, 1, &peer, &offer)?;
    new.prove(script, &offer)?;
    // Another peer has its own limit.
    let data = bystander.send(script, b"elsewhere")?;
    let seal = sealed_again(script, &other, &data)?;
    bystander.prove(script, &seal)?;

    script.run_until(begun + 10 * SECOND - 2)?;
    let data = new.send(script, b"second")?;
    script.arrives(1, &data.nack(NO_KEY))?;
    ensure!(script.drops == [NACK_LIMITED]);
    let offer = sealed_again(script, &peer, &data)?;
    new.prove(script, &offer)?;
    // A NACK for a message that is proven starts nothing.
    let mut newest = Partner::answer(script, 1, &peer, &offer)?;
    script.run(MINUTE)?;
    script.arrives(1, &offer.nack(NO_KEY))?;
    ensure!(script.drops == [BAD_NACK]);
    newest.exchange(script)
}

/// A peer that has restarted starts the next session itself. The lost one does not count as crossed.
fn peer_renews(script: &mut Script) -> Result<()> {
    script.cites("session.md#crossed-handshakes", &["SES-46", "SES-32"]);
    script.relays([1])?;
    let mut orders = Vec::new();
    while orders.len() < 2 {
        let peer = script.peer()?;
        let is_lower = peer.pk < script.me.pk;
        if orders.contains(&is_lower) {
            continue;
        }
        orders.push(is_lower);
        let mut old = Partner::meet(script, 1, &peer, Terms::INITIATOR)?;
        let data = old.send(script, b"lost")?;
        let seal = sealed_again(script, &peer, &data)?;
        old.prove(script, &seal)?;
        Partner::meet(script, 1, &peer, Terms::RESPONDER)?.exchange(script)?;
    }
    Ok(())
}

/// Each link gets eight NO_KEY at once, and one more each second.
fn no_key_budget(script: &mut Script) -> Result<()> {
    script.cites("session.md#no_key", &["SES-31", "MEM-11"]);
    script.relays([1, 2])?;
    let node = script.me.clone();
    script.run_until(10 * SECOND)?;
    for (wait, link, count, answers) in [
        (0, 1, 9, 8),
        (0, 2, 1, 1),
        (900, 1, 1, 0),
        (100, 1, 2, 1),
        (3 * SECOND, 1, 4, 3),
        (MINUTE, 1, 9, 8),
    ] {
        script.run(wait)?;
        let mut datagram = Vec::new();
        for _ in 0..count {
            datagram.extend(framed(&script.foreign(&node, 46)?.bytes));
        }
        script.datagram(link, &datagram)?;
        ensure!(script.sent(link, NACK).len() == answers, "after {wait} ms");
    }
    Ok(())
}

/// A peer that was put back from a copy gets NO_KEY, and no proof of what it did not send.
fn spent_twice(script: &mut Script) -> Result<()> {
    script.cites(
        "delivery.md#counters-spent-twice",
        &["DLV-38", "DLV-18", "SES-42"],
    );
    let partner = Partner::connect(script, Terms::RESPONDER)?;
    let first = partner.is_accepted(script, 1)?;
    partner.writes(script, 1, &[0x80, 1])?;
    ensure!(script.drops == [REPLAY] && nacks(script, 1, NO_KEY) && script.out.proofs.is_empty());

    // The same sid, with the keys of another session.
    let other = script.peer()?;
    let mut stranger = Partner::meet(script, 1, &other, Terms::RESPONDER)?;
    stranger.session.sid = partner.session.sid.clone();
    for n in [1, 2] {
        stranger.is_refused(script, n, UNKNOWN_SESSION)?;
    }
    let next = partner.data(script, 2, PAD)?;
    arrive_together(script, 1, &[&next.bytes, &attempt(&first.bytes, 1)])?;
    ensure!(script.drops == [REPLAY] && script.proves(1, &first));
    Ok(())
}

/// The session in use outlasts the one before it.
fn ends_alone(script: &mut Script) -> Result<()> {
    script.cites("session.md#renewal", &["SES-28", "SES-27"]);
    let old = Partner::connect(script, Terms::INITIATOR)?;
    script.run(30 * HOUR)?;
    let mut new = Partner::meet(script, 1, &old.peer, Terms::RESPONDER)?;
    script.run(19 * HOUR)?;
    old.is_refused(script, 1, UNKNOWN_SESSION)?;
    new.is_accepted(script, 1)?;
    new.exchange(script)
}
