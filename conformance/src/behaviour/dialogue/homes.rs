//! How a client gets and keeps its homes. Spec: client, "Keep two homes".

use anyhow::Result;

use super::Dialogue;
use super::relays::{RELAYS, ROUTES, Relays, Sent, links_of_member};
use crate::behaviour::{Case, MINUTE, SECOND, check, check_always, require};
use crate::craft::neighbour::{ASK, BYE, NEED, NO, YES};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "homes", "client";
    unanswered_need_is_repeated_and_then_paused: "OVL-33",
    refusal_is_respected_but_not_for_ever: "OVL-33 RNG-13 RNG-34",
    links_stands_for_yes: "RNG-18",
    bye_ends_one: "RNG-7",
    stranger_cannot_make_itself_one: "OVL-10 RNG-18",
    relay_outside_the_ring_is_none: "RNG-1",
    each_gets_links: "RNG-17 RNG-18",
    idle_link_is_closed_but_not_theirs: "OVL-15",
};

/// The offsets in a frame LINKS.
pub(super) const FLAGS_AT: usize = 3;
const VERSION_AT: usize = 8;
pub(super) const NEEDS_LINK: u8 = 0b010;
const RESEND: u8 = 0b100;
const HOME: usize = RELAYS[0];

/// How often a peer is told this.
fn told(sent: &[Sent], peer: usize, word: u8) -> usize {
    let fits = |it: &&Sent| it.to == peer && it.ftype == NEIGHBOUR && it.body == [word];
    sent.iter().filter(fits).count()
}

fn links_to(sent: &[Sent], peer: usize) -> Option<&Sent> {
    sent.iter().find(|it| it.to == peer && it.ftype == LINKS)
}

/// Starts among relays that leave its NEEDs to the case, and waits for the first.
fn start_unanswered(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let mut relays = Relays::default();
    relays.ignore_needs = true;
    d.relays = Some(relays);
    d.restart_behind_relays()?;
    d.wait(SECOND / 2)?;
    check(
        "RNG-7",
        told(&d.take_sent(), HOME, NEED) > 0,
        "NEED to a member",
    )
}

/// A ring relay that the node has not dialled, and that is no member.
fn add_stranger(d: &mut Dialogue) -> Result<usize> {
    d.is_dialling = false;
    let stranger = d.add_peer("11.0.2.1", ROUTES)?;
    d.wait(10 * SECOND)?;
    Ok(stranger)
}

fn unanswered_need_is_repeated_and_then_paused(d: &mut Dialogue) -> Result<()> {
    start_unanswered(d)?;
    let count = told(&d.sent_within(18 * SECOND)?, HOME, NEED);
    let expected = format!("three more NEEDs and then a pause, not {count} in 18 s");
    check_always("OVL-33", (1..=5).contains(&count), &expected)?;
    let is_asked_again = told(&d.sent_within(15 * MINUTE)?, HOME, NEED) > 0;
    check("RNG-7", is_asked_again, "another NEED after the pause")
}

fn refusal_is_respected_but_not_for_ever(d: &mut Dialogue) -> Result<()> {
    start_unanswered(d)?;
    d.datagram(HOME, &frame(NEIGHBOUR, &[NO]))?;
    let count = told(&d.sent_within(14 * SECOND)?, HOME, NEED);
    check_always("OVL-33", count == 0, "no NEED soon after NO")?;
    let is_asked_again = told(&d.sent_within(25 * MINUTE)?, HOME, NEED) > 0;
    let is_dialled = d
        .dials
        .iter()
        .any(|it| it["pk"] == d.peers[HOME].identity.pk);
    check(
        "RNG-7",
        is_asked_again || is_dialled,
        "another try after the pause",
    )
}

fn links_stands_for_yes(d: &mut Dialogue) -> Result<()> {
    start_unanswered(d)?;
    d.datagram(HOME, &links_of_member(&d.peers[HOME])?)?;
    d.wait(30 * SECOND)?;
    let sent = d.take_sent();
    let is_home = told(&sent, HOME, NEED) == 0 && links_to(&sent, HOME).is_some();
    check(
        "RNG-18",
        is_home,
        "LINKS, and no more NEEDs, to a member whose YES was lost",
    )
}

fn bye_ends_one(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.take_sent();
    d.datagram(HOME, &frame(NEIGHBOUR, &[BYE]))?;
    d.wait(5 * MINUTE)?;
    let is_asked_again = told(&d.take_sent(), HOME, NEED) > 0;
    check(
        "RNG-7",
        is_asked_again,
        "NEED to a member that has said BYE, if there is no other",
    )
}

fn stranger_cannot_make_itself_one(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    let stranger = add_stranger(d)?;
    let links = links_of_member(&d.peers[stranger])?;
    for (rule, what, datagram) in [
        ("OVL-10", "YES", frame(NEIGHBOUR, &[YES])),
        ("RNG-18", "LINKS", patched(&links, FLAGS_AT, &[0])),
    ] {
        let count = told(&d.answers_to(stranger, &datagram)?, stranger, BYE);
        check(
            rule,
            count == 1,
            &format!("BYE for a {what} that it has not asked for"),
        )?;
    }
    let locator_only = patched(&patched(&links, FLAGS_AT, &[0]), VERSION_AT, &[0]);
    for (what, datagram) in [
        ("with the version 0", locator_only),
        ("with a reserved flag", patched(&links, FLAGS_AT, &[8])),
    ] {
        let count = told(&d.answers_to(stranger, &datagram)?, stranger, BYE);
        check("RNG-18", count == 0, &format!("no BYE for a LINKS {what}"))?;
    }
    for word in [ASK, NEED] {
        let request = frame(NEIGHBOUR, &[word]);
        let count = told(&d.answers_to(HOME, &request)?, HOME, YES);
        check("OVL-10", count == 1, "YES to a home that asks")?;
        let sent = d.answers_to(stranger, &request)?;
        let count = told(&sent, stranger, YES) + told(&sent, stranger, NO);
        check("OVL-10", count == 1, "an answer to a stranger that asks")?;
    }
    Ok(())
}

fn relay_outside_the_ring_is_none(d: &mut Dialogue) -> Result<()> {
    /// The feature of the open network alone.
    const OPEN: u32 = 0b1;
    d.start_behind_relays()?;
    for relay in RELAYS {
        d.peers[relay].features = OPEN;
    }
    d.relays = Some(Relays::without_ring());
    d.restart_behind_relays()?;
    let sent = d.sent_within(2 * MINUTE)?;
    let is_routed = sent.iter().any(|it| [LINKS, ROUTE].contains(&it.ftype));
    check(
        "RNG-1",
        !is_routed,
        "no LINKS or ROUTE to a relay whose HELLO lacks bit 3",
    )
}

fn each_gets_links(d: &mut Dialogue) -> Result<()> {
    /// Spec RNG-17.
    const PACE: u64 = 26 * SECOND;
    d.start_behind_relays()?;
    let mut sent = d.take_sent();
    for expected in ["LINKS to a new home", "LINKS to it in each network epoch"] {
        for home in RELAYS {
            let links = require("RNG-17", links_to(&sent, home), expected)?;
            let flags = links.body.first().map(|it| it & !RESEND);
            check(
                "RNG-17",
                flags == Some(NEEDS_LINK),
                "LINKS that sets `keep`, and not `member`",
            )?;
        }
        sent = d.sent_within(11 * MINUTE)?;
    }
    // Two in a row cannot both be due anyway.
    for _ in 0..2 {
        let links = links_of_member(&d.peers[HOME])?;
        d.datagram(HOME, &flipped(&links, FLAGS_AT, RESEND))?;
        d.wait(PACE)?;
        let is_sent = links_to(&d.take_sent(), HOME).is_some();
        check("RNG-18", is_sent, "LINKS for a home that sets `resend`")?;
    }
    Ok(())
}

fn idle_link_is_closed_but_not_theirs(d: &mut Dialogue) -> Result<()> {
    d.start_behind_relays()?;
    d.wait(20 * MINUTE)?;
    let sent = d.take_sent();
    let are_kept = RELAYS
        .iter()
        .all(|it| !d.peers[*it].was_closed && told(&sent, *it, BYE) == 0);
    check("OVL-15", are_kept, "the links to its homes to stay up")
}
