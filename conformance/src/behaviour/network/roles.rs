//! What vital signs and conversations make the port do. Spec: accounts.

use std::collections::BTreeSet;

use anyhow::Result;
use tom_sim::sim::Fault;

use super::custody::deposit_at_port;
use super::{BEHIND_NAT, EPOCH, Network, PORT, PUBLIC, with_custody};
use crate::behaviour::{Case, MINUTE, OrNote, SECOND, check};
use crate::craft::neighbour::ASK;
use crate::craft::{CHECK, ENVELOPE, SEAL, VITALS, unframed};

pub(super) const CASES: &[Case<Network>] = cases! { "network", "member";
    member_heeds_bad_signs: "ACC-18 ACC-19",
    client_stays_in_a_subnet: "ACC-20 RNG-21",
};

/// Half of all messages are slow, and half of all links are lost.
const BAD_SIGNS: [u8; 5] = [100, 0, 8, 255, 8];
const LOST_AT: usize = 4;
/// The `path` of an envelope that has just left its sender.
const FIRST_HOP: u8 = 8;

fn member_heeds_bad_signs(n: &mut Network) -> Result<()> {
    n.wiretap.vitals = Some(BAD_SIGNS);
    n.start(with_custody(), PUBLIC)?;
    n.wait(10 * MINUTE)?;
    let members = &n.neighbours() & &BTreeSet::from_iter(n.running_members());
    deposit_at_port(n)?;
    let asked = n.wiretap.recipients(CHECK).len();
    // With 16 samples of its own, a node no longer goes by its neighbours.
    let has_asked_more = asked >= members.len().min(6) || members.len() >= 16;
    check(
        "ACC-19",
        has_asked_more,
        "more holders than the leaf set while many links are lost",
    )
    .or_note(&mut n.node)?;
    for member in n.leaf_set()?.into_iter().take(3) {
        n.inject(Fault::Crash(member))?;
    }
    n.wiretap.sent.clear();
    n.wait(EPOCH)?;
    let is_own_seal =
        |body| unframed(body, SEAL).is_some_and(|seal| seal.get(2) == Some(&FIRST_HOP));
    let probed = BTreeSet::from_iter(
        n.wiretap
            .all(ENVELOPE)
            .filter(|it| is_own_seal(&it.body))
            .map(|it| it.to),
    );
    let lasting = &members & &n.neighbours();
    check(
        "ACC-19",
        2 * (&lasting & &probed).len() > lasting.len(),
        "relay probes in each epoch while messages are slow",
    )
    .or_note(&mut n.node)?;
    let tells_of_losses = n
        .wiretap
        .all(VITALS)
        .any(|it| matches!(it.body.get(LOST_AT), Some(1..=8)));
    check(
        "ACC-18",
        tells_of_losses,
        "its own lost links in its VITALS",
    )
}

fn client_stays_in_a_subnet(n: &mut Network) -> Result<()> {
    n.start(with_custody(), BEHIND_NAT)?;
    for _ in 0..5 {
        let friend = n.stranger()?;
        for _ in 0..14 {
            n.deliver("RNG-21", PORT, friend)?;
            n.wait(SECOND)?;
        }
    }
    n.wait(EPOCH)?;
    let subnets = (&n.wiretap.told(ASK) & &n.neighbours()).len();
    check(
        "ACC-20",
        (1..=2).contains(&subnets),
        "one or two subnets, also after a quiet while",
    )
    .or_note(&mut n.node)
}
