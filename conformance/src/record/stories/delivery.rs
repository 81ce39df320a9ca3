//! Delivery: retries, proofs, what is remembered.

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::{Story, first_sent};
use crate::craft::*;
use crate::profile::Profile::{Full, Leaf};
use crate::record::peers::proof_over;
use crate::record::script::Script;
use crate::transcript::Outputs;

pub(super) const STORIES: &[Story] = &[
    ("slow-link", Leaf, slow_link),
    ("a-day-of-silence", Leaf, silence),
    ("proof-over-both-links", Leaf, both_links),
    ("two-envelopes-of-one-message", Leaf, two_envelopes),
    ("proofs-over-their-own-links", Leaf, own_links),
    ("long-message-waits-for-hello", Full, waits_for_hello),
    ("no-pad-without-a-sid", Full, no_pad_without_sid),
    ("one-shot-again-in-session", Leaf, again_in_session),
    ("content-of-no-use", Leaf, no_use),
    ("knocking", Full, knocking),
    ("room-for-the-pad", Full, room_for_the_pad),
    ("newest-ids-stay", Leaf, newest_ids),
    ("wrong-proof-first", Leaf, wrong_proof),
    ("proof-of-the-first-envelope", Leaf, first_envelope),
    ("direct-link-comes-up", Leaf, direct_up),
    ("read-of-a-held-message", Full, read_of_held),
    ("read-by-somebody-else", Leaf, read_by_another),
    ("longest-payload", Leaf, longest),
];

/// A TAKEN takes 200 ms, so the first retry waits longer than 300 ms.
fn slow_link(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#retry-schedule", &["DLV-8"]);
    let peer = script.connect(1)?;
    let seal = script.send_seal(1, &peer, b"slowly")?;
    script.run(199)?;
    script.taken(1, &seal)?;
    script.arrives(1, &seal.ack())?;
    ensure!(script.says("delivered"));
    script.send(&peer, b"and this?")?;
    let begun = script.now;
    let all = script.run(1_000)?;
    let (at, _) = first_sent(&all, 1, SEAL).context("no retry")?;
    ensure!(at - begun == 600, "after {} ms", at - begun);
    Ok(())
}

/// Nobody answers for 22 hours: the waits double up to an hour, and after 16 attempts it is sealed again, twice.
fn silence(script: &mut Script) -> Result<()> {
    script.cites(
        "delivery.md#retry-schedule",
        &["DLV-7", "DLV-9", "DLV-10", "SES-33", "CNT-5"],
    );
    let peer = script.connect(1)?;
    let first = script.send_seal(1, &peer, b"is anybody there?")?;
    let mut last = script.now;
    let all = script.run(79_200_000)?;
    let (mut wait, mut sends, mut seals) = (300, 1_u8, vec![first.bytes.clone()]);
    for (at, out) in &all {
        let Some(seal) = out.envelopes(1, SEAL).pop() else {
            continue;
        };
        if sends % 16 != 0 {
            ensure!(at - last == wait, "{} ms instead of {wait}", at - last);
            let before = seals.last().context("none before")?;
            ensure!(seal == attempt(before, sends % 16), "another envelope");
        } else {
            seals.push(seal);
        }
        last = *at;
        wait = (wait * 2).min(3_600_000);
        sends += 1;
    }
    ensure!(seals.len() == 3, "sealed {} times", seals.len());
    for seal in seals.iter().skip(1) {
        let content = unhex(&peer.decrypt(seal.clone())?.fields["content"])?;
        ensure!(content.first() == Some(&0xC1) && content.get(1..9) == Some(&first.reference[..]));
    }
    Ok(())
}

/// A message comes over a relay although there is a link to its sender.
fn both_links(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#receiving", &["DLV-21"]);
    let [relay, sender] = script.peers(0)?;
    script.up(1, &sender)?;
    script.up(2, &relay)?;
    let seal = script.seal_arrives(2, &sender, &[0x81, 7], None)?;
    ensure!(script.has("deliver") && script.out.proofs.is_empty());
    script.confirm(&sender, &seal.reference)?;
    let proofs = [1, 2].map(|link| proof_over(link, &seal));
    ensure!(script.out.proofs.iter().eq(&proofs));
    script.arrives(2, &attempt(&seal.bytes, 1))?;
    let [_, over_relay] = proofs;
    ensure!(script.out.proofs.iter().eq(&[over_relay]) && script.drops == [ALREADY_OPENED]);
    Ok(())
}

fn two_envelopes(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#held-and-doubled", &["DLV-26", "DLV-19"]);
    let sender = script.connect(1)?;
    let first = script.seal_arrives(1, &sender, &[0x81, 7, 7], None)?;
    ensure!(script.has("deliver"));
    let content = cat![[0xC1], first.reference, [7, 7]];
    let second = script.seal_arrives(1, &sender, &content, None)?;
    ensure!(script.drops == [ALREADY_DELIVERED] && script.out.proofs.is_empty());
    script.confirm(&sender, &first.reference)?;
    for seal in [&first, &second] {
        ensure!(script.proves(1, seal));
    }
    Ok(())
}

/// Two envelopes of one message come through two relays. Each proof returns through its own.
fn own_links(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#receiving", &["DLV-21", "DLV-26"]);
    script.relays([1, 2])?;
    let sender = script.peer()?;
    let first = script.seal_arrives(1, &sender, &[0x81, 7, 7], None)?;
    let content = cat![[0xC1], first.reference, [7, 7]];
    let second = script.seal_arrives(2, &sender, &content, None)?;
    ensure!(script.drops == [ALREADY_DELIVERED] && script.out.proofs.is_empty());
    script.confirm(&sender, &first.reference)?;
    let proofs = [proof_over(1, &first), proof_over(2, &second)];
    ensure!(script.out.proofs == proofs.into());
    Ok(())
}

/// A long frame waits until the neighbour's HELLO allows its length.
fn waits_for_hello(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#path-report", &["DLV-28", "LNK-6"]);
    let peer = script.connect(1)?;
    script.confirmed_session(1, &peer)?;
    script.input(input::link(1, "down"))?;
    script.send(&peer, &[0x5A; 3_000])?;
    script.link(2, &peer, false)?;
    script.run(20)?;
    ensure!(script.sent(2, DATA).is_empty(), "before its HELLO");
    script.hello(2, 3, 65_538)?;
    ensure!(script.sent(2, DATA).len() == 1, "not at its HELLO");
    Ok(())
}

/// No PAD is sent while the limit of pending handshakes is reached: it could not offer a session.
fn no_pad_without_sid(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#held-and-doubled", &["DLV-24", "SES-11"]);
    let peer = script.connect(1)?;
    for _ in 0..4 {
        let seal = script.send_seal(1, &peer, b"short")?;
        script.arrives(1, &seal.ack())?;
    }
    // It would fit without a sid: the sid counts all the same.
    script.send(&peer, &[0x5A; 1_076])?;
    ensure!(script.has("accepted") && script.sent(1, SEAL).is_empty());
    ensure!(script.run(59_000)?.is_empty(), "a PAD asked for nothing");
    let all = script.run(2_000)?;
    let seals = all.iter().flat_map(|(_, out)| out.envelopes(1, SEAL));
    let pad = seals.last().context("no PAD")?;
    ensure!(!peer.decrypt(pad)?.fields["sid"].is_null());
    Ok(())
}

/// A confirmed 0-RTT message comes again in the session. It is proven again but delivered once.
fn again_in_session(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#receiving", &["DLV-17", "CNT-6", "DLV-19"]);
    let sender = script.connect(1)?;
    let first = script.seal_arrives(1, &sender, &[0x81, 7, 7], Some([7; 4]))?;
    ensure!(script.has("deliver"));
    let session = script.answered(1, &first)?;
    script.confirm(&sender, &first.reference)?;
    script.run(500)?;
    for (n, orig, drops) in [(0, &first.reference[..], &[54][..]), (1, &[9; 8], &[])] {
        script.data_arrives(1, &session, n, &cat![[0xC1], orig, [7, 7]])?;
        ensure!(script.drops == drops && script.has("deliver") == drops.is_empty());
        let mut proofs = script.out.proofs.len();
        for (_, out) in script.run(50)? {
            proofs += out.proofs.len();
        }
        ensure!(proofs == drops.len(), "{proofs} proofs");
    }
    Ok(())
}

/// Content of an unknown type is never acknowledged, however often it arrives.
fn no_use(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#receiving", &["DLV-18", "CNT-3"]);
    let sender = script.connect(1)?;
    let session = script.session(1, &sender)?;
    let data = script.data(&session, 0, &[0x84, 1])?;
    for (number, drop) in [(0, 55), (1, 44), (2, 44)] {
        script.now += 50;
        script.arrives(1, &attempt(&data, number))?;
        ensure!(script.drops == [drop] && script.out.proofs.is_empty());
    }
    let seal = script.seal(&sender, &[0x85, 1], None)?;
    for (number, drop) in [(0, 55), (1, 53)] {
        script.arrives(1, &attempt(&seal.bytes, number))?;
        ensure!(script.drops == [drop] && script.out.proofs.is_empty());
    }
    Ok(())
}

/// A message is too long for a SEAL. The PAD that offers a session is retried like any message.
fn knocking(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#held-and-doubled", &["DLV-24"]);
    let peer = script.connect(1)?;
    let seal = script.send_seal(1, &peer, &[0x5A; 3_000])?;
    let begun = script.now;
    let all = script.run(59_000)?;
    let same = |it: &Vec<u8>| it.get(7..) == seal.bytes.get(7..);
    let has_copy = |it: &&(u64, Outputs)| it.1.envelopes(1, SEAL).iter().any(same);
    let sent: Vec<u64> = all.iter().filter(has_copy).map(|it| it.0 - begun).collect();
    ensure!(
        sent == [300, 900, 2_100, 4_500, 9_300, 18_900, 38_100],
        "{sent:?}"
    );
    Ok(())
}

fn room_for_the_pad(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#held-and-doubled", &["DLV-25"]);
    script.set("/config/limits", json!({ "outbox": 8 }))?;
    let peer = script.peer()?;
    for number in 0..7 {
        script.send(&peer, &[number; 20])?;
        ensure!(script.has("accepted"));
    }
    script.send(&peer, &[0x5A; 3_000])?;
    ensure!(script.has("refused"), "the PAD has no place");
    script.send(&peer, b"short")?;
    ensure!(script.has("accepted"), "a refusal changes nothing");
    Ok(())
}

/// The newest 64 of 66 ids are remembered. These messages are not delivered again.
fn newest_ids(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#receiving", &["DLV-20", "SES-23"]);
    script.set("/config/limits", json!({ "delivered": 64 }))?;
    let sender = script.connect(1)?;
    let session = script.session(1, &sender)?;
    let (mut references, mut sixth) = (Vec::new(), Vec::new());
    for n in 0..66 {
        let data = script.data_arrives(1, &session, n, &[0x81, 3])?;
        ensure!(script.has("deliver"));
        let reference = reference_of(&data)?;
        script.confirm(&sender, &reference)?;
        references.push(reference);
        if n == 5 {
            sixth = data;
        }
    }
    // Its whole epoch has arrived, so the replay is recognised without the key.
    script.arrives(1, &attempt(&sixth, 1))?;
    ensure!(script.drops == [REPLAY]);
    for (n, reference) in (66..).zip(references.iter().rev().take(3)) {
        script.data_arrives(1, &session, n, &cat![[0xC1], reference, [3]])?;
        ensure!(script.drops == [ALREADY_DELIVERED]);
    }
    Ok(())
}

fn wrong_proof(script: &mut Script) -> Result<()> {
    script.cites("drops.md#drop-reasons", &["DRP-3", "ENV-21"]);
    let peer = script.connect(1)?;
    let seal = script.send_seal(1, &peer, b"prove it")?;
    let wrong = script.bytes(16);
    script.arrives(1, &ack(seal.expiry, &seal.reference, &wrong))?;
    ensure!(script.drops == [BAD_PROOF]);
    let all = script.run(500)?;
    ensure!(first_sent(&all, 1, SEAL).is_some(), "it goes on");
    script.arrives(1, &seal.ack())?;
    ensure!(script.says("delivered"));
    Ok(())
}

/// In session, then sealed again after NO_KEY: the proof of the first envelope still counts.
fn first_envelope(script: &mut Script) -> Result<()> {
    script.cites("session.md#sealing-again", &["SES-34", "SES-32"]);
    let peer = script.connect(1)?;
    let session = script.confirmed_session(1, &peer)?;
    script.send(&peer, b"which one?")?;
    let data = script.sent_data(1, &session, &peer)?;
    script.arrives(1, &data.nack(1))?;
    let seal = script.sent_seal(1, &peer)?;
    ensure!(seal.expiry == data.expiry, "another life");
    script.arrives(1, &data.ack())?;
    ensure!(script.says("delivered"));
    Ok(())
}

/// A direct link comes up. The retry uses it a second after the last copy left through the relay.
fn direct_up(script: &mut Script) -> Result<()> {
    script.cites(
        "routing.md#direct-and-back",
        &["RTE-32", "DLV-12", "DLV-13"],
    );
    let [_, peer] = script.peers(1)?;
    let seal = script.send_seal(1, &peer, b"there is a shorter way")?;
    script.taken(1, &seal)?;
    // Until the waits are longer than a second.
    let mut last = 0;
    while last < 5_000 {
        last = first_sent(&script.run(100)?, 1, SEAL).map_or(last, |(at, _)| at);
    }
    script.up(2, &peer)?;
    let all = script.run(1_500)?;
    let (at, _) = first_sent(&all, 2, SEAL).context("no retry over the new link")?;
    ensure!(at == last + 1_000, "{at} after {last}");
    Ok(())
}

fn read_by_another(script: &mut Script) -> Result<()> {
    script.cites("content.md#read", &["CNT-8"]);
    let [peer, other] = script.peers(2)?;
    let seal = script.send_seal(1, &peer, b"for you alone")?;
    script.arrives(1, &seal.ack())?;
    ensure!(script.says("delivered"));
    let read = cat![[0x02], seal.reference];
    script.seal_arrives(2, &other, &read, None)?;
    ensure!(!script.says("read"));
    script.seal_arrives(1, &peer, &read, None)?;
    ensure!(script.says("read"));
    Ok(())
}

/// A READ names a held message by the first half of its id, which no envelope ever had.
fn read_of_held(script: &mut Script) -> Result<()> {
    script.cites("content.md#read", &["CNT-8", "CNT-6", "DLV-24"]);
    let peer = script.connect(1)?;
    let seal = script.send_seal(1, &peer, &[0x5A; 3_000])?;
    let (resp, session) = peer.respond(script, &seal, 65_535)?;
    script.arrives(1, &resp)?;
    let data = script.sent_data(1, &session, &peer)?;
    let content = unhex(&data.fields["content"])?;
    let id = content.get(1..9).context("no orig")?.to_vec();
    script.data_arrives(1, &session, 0, &cat![[0x02], id])?;
    ensure!(!script.says("read"), "nothing proves that it arrived");
    script.arrives(1, &data.ack())?;
    ensure!(script.says("read"));
    Ok(())
}

/// A leaf's envelope has 1,200 bytes, 134 of them overhead. The longest life is a day minus the skew.
fn longest(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#held-and-doubled", &["DLV-27", "ENV-22"]);
    let peer = script.peer()?;
    for (len, lifetime, event) in [
        (1_066, 600_000, "accepted"),
        (1_067, 600_000, "refused"),
        (10, 999, "refused"),
        (10, 1_000, "accepted"),
        (10, (86_400 - 300) * 1_000, "accepted"),
        (10, (86_400 - 299) * 1_000, "refused"),
    ] {
        script.then(input::send(&peer.pk, &vec![0x5A; len], Some(lifetime)))?;
        ensure!(script.has(event), "{len} bytes for {lifetime} ms");
    }
    Ok(())
}
