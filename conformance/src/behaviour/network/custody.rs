//! The port sends, gets and holds mail for nodes that are away. Spec: custody.

use anyhow::Result;
use tom_sim::draw::Chance;
use tom_sim::scenario::Behaviour;
use tom_sim::sim::Fault;

use super::mail::Mail;
use super::{BEHIND_NAT, EPOCH, Network, PORT, PUBLIC, with_custody};
use crate::behaviour::{Case, HOUR, MINUTE, OrNote, SECOND, check};
use crate::craft::{CHECK, Draw, ENVELOPE, STORE};

pub(super) const CASES: &[Case<Network>] = cases! { "network", "member";
    sender_leaves_mail_and_learns_of_its_delivery: "CUS-3 CUS-4 CUS-9 CUS-12 CUS-14",
    recipient_gets_its_mail_the_next_day: "DLV-17 RNG-7 RNG-21",
    mail_outlives_its_holders: "CUS-9",
    last_holder_hands_over_and_keeps_the_proof: "CUS-7 CUS-8 CUS-15",
    holder_forgets_mail_after_a_day: "CUS-11",
    member_loses_nothing_in_churn: "CUS-9 DLV-15",
};

/// A node leaves, and its links time out.
pub(super) fn leave(n: &mut Network, node: u32) -> Result<()> {
    n.inject(Fault::Crash(node))?;
    n.wait(MINUTE)
}

/// A stranger leaves mail for somebody whose nearest member is the port. Returns the two, who are both away.
pub(super) fn deposit_at_port(n: &mut Network) -> Result<(u32, u32, [Mail; 1])> {
    let identity = n.identity_at_port()?;
    let (sender, recipient) = (n.stranger()?, n.add_client(&identity)?);
    leave(n, recipient)?;
    let mail = n.send(sender, recipient)?;
    n.wait(30 * SECOND)?;
    n.inject(Fault::Crash(sender))?;
    Ok((sender, recipient, [mail]))
}

fn crash_holders(n: &mut Network) -> Result<()> {
    n.holders()?
        .into_iter()
        .try_for_each(|holder| n.inject(Fault::Crash(holder)))
}

fn sender_leaves_mail_and_learns_of_its_delivery(n: &mut Network) -> Result<()> {
    n.start(with_custody(), BEHIND_NAT)?;
    let recipient = n.stranger()?;
    leave(n, recipient)?;
    n.wiretap.loses = vec![CHECK];
    let mail = [
        n.send(PORT, recipient)?,
        n.send_bytes(PORT, recipient, 3_000)?,
    ];
    n.wait(7 * SECOND)?;
    n.wiretap.loses.clear();
    n.wiretap.sent.clear();
    n.wait(45 * SECOND)?;
    check(
        "CUS-4",
        n.wiretap
            .routed(CHECK, n.handle(recipient)?)
            .next()
            .is_some(),
        "a lost CHECK along the ring to be repeated",
    )?;
    n.wait(6 * MINUTE)?;
    let holders = n.holders()?;
    let at_homes = n
        .neighbours()
        .iter()
        .filter(|home| holders.contains(home))
        .count();
    check("CUS-4", at_homes >= 2, "its homes among the holders")?;
    n.inject(Fault::Crash(PORT))?;
    n.inject(Fault::Start(recipient))?;
    n.expect_arrival("CUS-3", &mail[..1], MINUTE)?;
    n.expect_arrival("CUS-14", &mail, MINUTE)?;
    n.wait(10 * SECOND)?;
    leave(n, recipient)?;
    n.inject(Fault::Start(PORT))?;
    let limit = 160 * SECOND;
    let is_prompt = n.within(limit, |n| mail.iter().all(|it| n.is_proven(it)))?;
    check("CUS-12", is_prompt, "the proofs soon after its return").or_note(&mut n.node)?;
    // A node that does not ask on its return learns of them in a regular round.
    n.expect_proof("CUS-9", &mail, EPOCH)
}

fn recipient_gets_its_mail_the_next_day(n: &mut Network) -> Result<()> {
    n.start(with_custody(), BEHIND_NAT)?;
    let (friend, stranger) = (n.stranger()?, n.stranger()?);
    for _ in 0..5 {
        n.deliver("RNG-21", friend, PORT)?;
    }
    leave(n, PORT)?;
    let mail = [n.send(friend, PORT)?, n.send(stranger, PORT)?];
    n.wait(30 * SECOND)?;
    n.inject(Fault::Crash(friend))?;
    n.inject(Fault::Crash(stranger))?;
    n.pause(20 * HOUR)?;
    n.wait(2 * MINUTE)?;
    n.inject(Fault::Start(PORT))?;
    n.expect_arrival("RNG-7", &mail, 2 * MINUTE)?;
    n.wait(MINUTE)?;
    check(
        "DLV-17",
        n.payloads(PORT).len() == 7,
        "each message once, whichever holders bring it",
    )?;
    n.inject(Fault::Crash(PORT))?;
    n.inject(Fault::Start(friend))?;
    n.inject(Fault::Start(stranger))?;
    n.expect_proof("DLV-17", &mail, 3 * MINUTE)
}

fn mail_outlives_its_holders(n: &mut Network) -> Result<()> {
    n.start(with_custody(), PUBLIC)?;
    let (_, recipient, mail) = deposit_at_port(n)?;
    check(
        "CUS-9",
        n.leaf_set()?.is_subset(&n.wiretap.recipients(CHECK)),
        "the nearest member to ask its leaf set",
    )?;
    crash_holders(n)?;
    n.wait(3 * MINUTE)?;
    check(
        "CUS-9",
        n.holders()?.len() >= 3,
        "new holders after its leaf set has changed",
    )?;
    n.wait(MINUTE)?;
    n.wiretap.sent.clear();
    let has_checked = n.within(2 * EPOCH, |n| n.wiretap.all(CHECK).next().is_some())?;
    check("CUS-9", has_checked, "a round every ten minutes")?;
    leave(n, PORT)?;
    n.inject(Fault::Start(recipient))?;
    n.expect_arrival("CUS-9", &mail, 3 * MINUTE)
}

fn last_holder_hands_over_and_keeps_the_proof(n: &mut Network) -> Result<()> {
    n.start(with_custody(), PUBLIC)?;
    n.wiretap.loses = vec![STORE];
    let (sender, recipient, mail) = deposit_at_port(n)?;
    crash_holders(n)?;
    leave(n, PORT)?;
    n.inject(Fault::Start(PORT))?;
    n.wait(3 * MINUTE)?;
    // Only the list of a neighbour can tell the port that she is back.
    n.inject(Fault::Cut(PORT, recipient))?;
    n.wiretap.loses = vec![STORE, ENVELOPE];
    n.wiretap.sent.clear();
    n.inject(Fault::Start(recipient))?;
    let dst = n.handle(recipient)?.to_be_bytes();
    let has_tried = n.within(90 * SECOND, |n| {
        n.wiretap
            .all(ENVELOPE)
            .any(|it| it.body.get(9..17) == Some(&dst))
    })?;
    check(
        "CUS-7",
        has_tried,
        "a hand-over once a list names the recipient, also after a restart",
    )?;
    n.wait(SECOND)?;
    n.wiretap.loses = vec![STORE];
    n.expect_arrival("CUS-15", &mail, 30 * SECOND)?;
    n.wait(10 * SECOND)?;
    leave(n, recipient)?;
    n.inject(Fault::Start(sender))?;
    n.expect_proof("CUS-8", &mail, 3 * MINUTE)
}

fn holder_forgets_mail_after_a_day(n: &mut Network) -> Result<()> {
    n.start(with_custody(), PUBLIC)?;
    deposit_at_port(n)?;
    n.inject(Fault::Crash(PORT))?;
    n.pause(23 * HOUR + 47 * MINUTE)?;
    n.inject(Fault::Start(PORT))?;
    n.wait(7 * MINUTE)?;
    n.wiretap.sent.clear();
    for member in n.leaf_set()?.into_iter().take(1) {
        leave(n, member)?;
    }
    n.wait(MINUTE)?;
    check(
        "CUS-11",
        n.wiretap.all(CHECK).next().is_none(),
        "no round for mail that has expired",
    )
}

/// One of the hunt's faults, and what ends it.
fn trouble(n: &mut Network) -> (Fault, Fault) {
    let near = Vec::from_iter(
        n.neighbours()
            .into_iter()
            .filter(|it| n.members.contains(it)),
    );
    let victim = near.get(n.node.rng.below(near.len() as u32) as usize);
    let victim = *victim.unwrap_or(&n.members[0]);
    let turn = |into| (Fault::Turn(victim, Some(into)), Fault::Turn(victim, None));
    match n.node.rng.below(8) {
        0 => (Fault::Crash(PORT), Fault::Start(PORT)),
        1 => (Fault::Partition(vec![PORT, victim]), Fault::Heal),
        2 => (Fault::Cut(PORT, victim), Fault::Repair(PORT, victim)),
        3 => (Fault::Loss(Some(Chance::from_unit(0.1))), Fault::Loss(None)),
        4 => turn(Behaviour::Lie),
        5 => turn(Behaviour::Forge),
        6 => turn(Behaviour::Corrupt(Chance::from_unit(0.5))),
        _ => (Fault::Crash(victim), Fault::Start(victim)),
    }
}

/// The port and three others write to each other through ten random faults.
pub(super) fn live_through_churn(n: &mut Network) -> Result<()> {
    let friends = [n.stranger()?, n.stranger()?, n.stranger()?];
    let gone = n.stranger()?;
    n.inject(Fault::Crash(gone))?;
    let undeliverable = n.send(PORT, gone)?;
    let mut mail = Vec::new();
    for friend in friends.into_iter().cycle().take(10) {
        let (fault, end) = trouble(n);
        mail.push(n.send(PORT, friend)?);
        n.inject(fault)?;
        mail.push(n.send(friend, PORT)?);
        let lasts = 10 + n.node.rng.below(60);
        n.wait(u64::from(lasts) * SECOND)?;
        n.inject(end)?;
        n.wait(15 * SECOND)?;
    }
    n.expect_proof("CUS-9", &mail, 2 * EPOCH)?;
    check(
        "DLV-15",
        !n.is_proven(&undeliverable),
        "no proof from a node that is gone",
    )
}

fn member_loses_nothing_in_churn(n: &mut Network) -> Result<()> {
    n.start(with_custody(), PUBLIC)?;
    live_through_churn(n)
}
