//! How probes, NACKs and new links decide a sender's next hop. Spec: routing.

use anyhow::Result;
use serde_json::Value;

use super::relays::RELAYS;
use super::retries::{copies, send_unanswered};
use super::{ANN, BEN, Dialogue, ROUND_TRIP};
use crate::behaviour::{Case, MINUTE, SECOND, check, check_tuning, require};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "routes", "sensor member";
    probe_outlasts_a_negative_answer: "LNK-25 RTE-1",
    new_neighbour_inherits_none: "RTE-25",
    direct_link_brings_a_retry: "RTE-32",
};

pub(super) const CLIENT_CASES: &[Case<Dialogue>] = cases! { "routes", "sensor client member";
    waits_grow_in_spite_of_nacks: "DLV-9 RTE-57",
};

/// For each of two recipients, the relay that reaches it and the one that does not.
const WAYS: [(usize, [usize; 2]); 2] = [(ANN, RELAYS), (BEN, [RELAYS[1], RELAYS[0]])];

/// Starts a node whose probes only the case answers.
fn start(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.relays.iter_mut().for_each(|it| it.ignore_probes = true);
    Ok(())
}

fn lose_copies(d: &mut Dialogue, lose: bool) {
    d.relays.iter_mut().for_each(|it| it.lose_copies = lose);
}

/// Sends a message to a peer to which the node has no route. Returns the relay that gets its first copy.
/// The relay that does not reach the peer answers the probe first.
fn send_by_probe(d: &mut Dialogue, peer: usize, [reaches, other]: [usize; 2]) -> Result<usize> {
    const UNKNOWN: u8 = 255;
    d.peers[peer].responds = false;
    d.take_sent();
    d.submit(peer, b"text", Value::Null)?;
    d.wait(ROUND_TRIP)?;
    let mut sent = d.take_sent();
    for (relay, distance) in [(other, UNKNOWN), (reaches, 1)] {
        let probes = sent.iter().filter(|it| it.ftype == REACH_ASK);
        for probe in probes.filter(|it| it.to == relay) {
            if let [question @ .., _ttl] = &probe.body[..] {
                d.datagram(relay, &frame(REACH_ANSWER, &cat![question, [distance]]))?;
            }
        }
        d.wait(ROUND_TRIP)?;
    }
    d.wait(10 * SECOND)?;
    sent.extend(d.take_sent());
    let first = copies(d, peer, &sent).first().map(|it| it.to);
    require("RTE-1", first, "a copy of the message")
}

/// The same for a peer that is new to the node. Step 5 lets a node walk without a probe, which ends the case.
fn expect_route(d: &mut Dialogue, peer: usize, relays: [usize; 2]) -> Result<()> {
    let first = send_by_probe(d, peer, relays)?;
    let probes = d.bodies(relays[0], REACH_ASK);
    let handle = &d.peers[peer].identity.handle;
    let is_probed = probes.iter().any(|it| it.starts_with(handle));
    check_tuning("RTE-15", is_probed, "a probe of each relay")?;
    check(
        "LNK-25",
        first == relays[0],
        "the first copy to the relay whose positive REACH! came after a negative one",
    )
}

fn probe_outlasts_a_negative_answer(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    for (peer, relays) in WAYS {
        expect_route(d, peer, relays)?;
    }
    Ok(())
}

fn new_neighbour_inherits_none(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    for (peer, [leaves, stays]) in WAYS {
        expect_route(d, peer, [leaves, stays])?;
        d.link_is(leaves, "down")?;
        d.node
            .note(&format!("another node takes the place of peer {leaves}"));
        d.peers[leaves].identity = d.node.rng.peer()?;
        d.link(leaves)?;
        d.wait(MINUTE)?;
        check(
            "RTE-25",
            send_by_probe(d, peer, [stays, leaves])? == stays,
            "the first copy to the relay that reaches the recipient, not to the new neighbour",
        )?;
    }
    Ok(())
}

fn direct_link_brings_a_retry(d: &mut Dialogue) -> Result<()> {
    start(d)?;
    lose_copies(d, true);
    send_unanswered(d, Value::Null)?;
    // The waits grow to minutes, so that no regular retry is likely to pass for the early one.
    d.wait(12 * MINUTE)?;
    lose_copies(d, false);
    d.take_sent();
    d.link_directly(ANN, "11.0.2.1")?;
    d.wait(30 * SECOND)?;
    let sent = d.take_sent();
    check(
        "RTE-32",
        copies(d, ANN, &sent).iter().any(|it| it.to == ANN),
        "an early retry over the new link to the recipient",
    )
}

fn waits_grow_in_spite_of_nacks(d: &mut Dialogue) -> Result<()> {
    /// The shortest wait doubles 11 times in two minutes. Each time allows a regular retry and an early one.
    const MOST_COPIES: usize = 2 * (1 + 11);
    start(d)?;
    lose_copies(d, true);
    send_unanswered(d, Value::Null)?;
    let mut count = 0;
    for _ in 0..2 * MINUTE / ROUND_TRIP {
        d.wait(ROUND_TRIP)?;
        for sent in d.take_sent() {
            if let Some(seal) = sent.envelope(SEAL) {
                count += 1;
                let refusal = nack(expiry(&seal)?, &reference_of(&seal)?, NACK_NO_ROUTE);
                d.datagram(sent.to, &framed(&refusal))?;
            }
        }
    }
    check("DLV-8", count > 1, "a retry after NACK NO_ROUTE")?;
    check(
        "RTE-57",
        count <= MOST_COPIES,
        &format!("growing waits once both relays have refused, not {count} copies in two minutes"),
    )
}
