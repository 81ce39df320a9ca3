//! Copies and further envelopes of one message: it is delivered once, and proven whenever it is safe.

use anyhow::{Result, ensure};

use super::partner::{Partner, Terms};
use super::{BYTES, BYTES_WITH_ORIG, HOUR, MINUTE};
use crate::craft::*;
use crate::profile::Profile::Leaf;
use crate::record::script::Script;
use crate::record::stories::Story;

pub(super) const STORIES: &[Story] = &[
    ("copies-of-a-data", Leaf, |script| copies(script, DATA)),
    ("copies-of-a-seal", Leaf, |script| copies(script, SEAL)),
    ("confirmed-in-any-order", Leaf, any_order),
    ("one-message-in-two-sessions", Leaf, two_sessions),
    ("in-link-goes-before-the-proof", Leaf, in_link_goes),
];

/// Each copy comes over a link of its own, so that its TAKEN and its proof can be told apart.
fn copies(script: &mut Script, kind: u8) -> Result<()> {
    script.cites(
        "delivery.md#receiving",
        &["DLV-21", "DLV-39", "DLV-40", "DLV-15", "LNK-17"],
    );
    let [_, _, _, peer] = script.peers(3)?;
    let partner = Partner::meet(script, 1, &peer, Terms::RESPONDER)?;
    let (envelope, drop) = match kind {
        DATA => (partner.data(script, 1, BYTES)?, REPLAY),
        _ => (script.seal(&peer, BYTES, None)?, ALREADY_OPENED),
    };
    script.arrives(1, &envelope.bytes)?;
    script.run(MINUTE)?;
    script.arrives(2, &attempt(&envelope.bytes, 1))?;
    ensure!(script.drops == [drop] && script.out.proofs.is_empty() && script.out.taken.len() == 1);
    script.run(MINUTE)?;
    script.confirm(&peer, &envelope.reference)?;
    ensure!(script.proves(2, &envelope) && script.out.proofs.len() == 1);
    for (number, link) in [(2, 3), (2, 3), (15, 1)] {
        script.run(10 * MINUTE)?;
        script.arrives(link, &attempt(&envelope.bytes, number))?;
        ensure!(script.drops == [drop] && script.proves(link, &envelope) && !script.has("deliver"));
    }
    Ok(())
}

/// Two senders use the same id. Each confirmation releases one proof, and only once.
fn any_order(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#receiving", &["DLV-15", "DLV-17", "CNT-6"]);
    let [_, one, other] = script.peers(1)?;
    let one = Partner::meet(script, 1, &one, Terms::RESPONDER)?;
    let other = Partner::meet(script, 1, &other, Terms::INITIATOR)?;
    let shared = script.bytes(8);
    // This one differs from the shared id in its last byte only.
    let similar = flipped(&shared, 7, 1);
    let mut waiting = Vec::new();
    for (partner, n, id) in [
        (&one, 1, &shared),
        (&other, 1, &shared),
        (&one, 2, &similar),
    ] {
        let data = partner.writes(script, n, &cat![[BYTES_WITH_ORIG], id, [7]])?;
        ensure!(script.has("deliver"));
        waiting.push((partner, id, data));
    }
    script.run(30 * MINUTE)?;
    for place in [1, 2, 0] {
        let (partner, id, data) = &waiting[place];
        script.confirm(&partner.peer, id)?;
        ensure!(script.proves(1, data) && script.out.proofs.len() == 1);
        script.confirm(&partner.peer, id)?;
        ensure!(script.has("refused"));
    }
    Ok(())
}

/// A DATA is sealed again as a SEAL, and then in the next session. The first envelope comes last.
fn two_sessions(script: &mut Script) -> Result<()> {
    script.cites(
        "delivery.md#receiving",
        &["DLV-17", "DLV-19", "DLV-20", "DLV-30", "LNK-17"],
    );
    let old = Partner::connect(script, Terms::RESPONDER)?;
    let first = old.data(script, 1, BYTES)?;
    let content = cat![[BYTES_WITH_ORIG], first.reference, BYTES[1..]];
    script.seal_arrives(1, &old.peer, &content, None)?;
    ensure!(script.has("deliver"));
    script.confirm(&old.peer, &first.reference)?;
    script.run(HOUR / 2)?;
    let new = Partner::meet(script, 1, &old.peer, Terms::RESPONDER)?;
    let third = new.writes(script, 1, &content)?;
    ensure!(script.drops == [ALREADY_DELIVERED] && script.proves(1, &third));
    new.is_replay(script, &third)?;
    script.arrives(1, &first.bytes)?;
    ensure!(script.drops == [ALREADY_DELIVERED] && script.proves(1, &first));
    old.is_replay(script, &first)?;

    script.run(20 * HOUR)?;
    let fourth = script.seal_arrives(1, &old.peer, &content, None)?;
    ensure!(script.drops == [ALREADY_DELIVERED] && script.proves(1, &fourth));
    script.arrives(1, &attempt(&fourth.bytes, 1))?;
    ensure!(script.drops == [ALREADY_OPENED] && script.proves(1, &fourth));
    Ok(())
}

/// A proof takes no other relay. The session and the delivered ids outlast the link.
fn in_link_goes(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#receiving", &["DLV-21", "RTE-14", "DLV-39"]);
    let [_, _, peer] = script.peers(2)?;
    let mut partner = Partner::meet(script, 1, &peer, Terms::RESPONDER)?;
    let data = partner.writes(script, 1, BYTES)?;
    script.run(100)?;
    script.link_is(1, "down")?;
    script.confirm(&peer, &data.reference)?;
    ensure!(script.out.proofs.is_empty());
    partner.link = 2;
    partner.is_replay(script, &data)?;

    let data = partner.writes(script, 2, BYTES)?;
    script.run(100)?;
    script.link_is(2, "down")?;
    script.up(3, &peer)?;
    script.confirm(&peer, &data.reference)?;
    ensure!(script.proves(3, &data), "the direct link is left");
    partner.link = 3;
    partner.exchange(script)
}
