//! The outside address, offers and answers, and the end of a punch.

use anyhow::ensure;

use super::*;
use crate::profile::Profile::Leaf;
use crate::record::stories::Story;

pub(in crate::record) const STORIES: &[Story] = &[
    ("nat-outside-address", Leaf, outside),
    ("nat-neighbour-moves", Leaf, moves),
    ("nat-stale-observations", Leaf, stale),
    ("nat-offer-and-answer", Leaf, offer),
    ("nat-offers-ignored", Leaf, ignored),
    ("nat-offers-cross", Leaf, cross),
    ("nat-second-try", Leaf, second_try),
    ("nat-back-off", Leaf, back_off),
    ("nat-link-ends-the-punch", Leaf, link_comes_up),
];

/// Each answer shows what the node concludes from the observations so far.
fn outside(script: &mut Script) -> Result<()> {
    script.cites(
        "traversal.md#the-outside-address",
        &["NAT-1", "NAT-2", "NAT-3"],
    );
    let mut pair = script.behind_nat(json!({}), &[OWN; 3])?;
    ensure!(pair.offer(0)?["outside"].is_null());
    let (carrier, other) = (v4([100, 64, 0, 1], 4_433), v4([192, 0, 2, 1], 9));
    for (link, seen, outside, mapping) in [
        (1, Some(carrier), carrier, "stable"),
        (2, Some(router(5_000)), router(5_000), "unknown"),
        (3, Some(carrier), router(5_000), "unknown"),
        (3, Some(router(6_000)), router(6_000), "varying"),
        (1, Some(other), router(6_000), "varying"),
        (1, Some(router(5_000)), router(5_000), "stable"),
        (3, Some(router(7_000)), router(5_000), "stable"),
        (2, None, router(7_000), "varying"),
    ] {
        pair.script.run(1_100)?;
        match seen {
            Some(at) => pair.script.observed(link, at)?,
            None => pair.script.link_is(link, "down")?,
        }
        let answer = pair.offer(0)?;
        ensure!(
            answer["outside"] == address(outside) && answer["mapping"] == mapping,
            "{answer}"
        );
    }
    pair.script.run(1_100)?;
    pair.script.own_addresses(&[router(7_000)])?;
    ensure!(pair.offer(0)?["mapping"] == "stable");
    Ok(())
}

fn moves(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#the-outside-address", &["NAT-4"]);
    script.traverse(json!({}))?;
    let up = input::up(1, &script.peer()?.pk, MAX_FRAME, false);
    script.then(with(up, json!({ "observed": address(router(1)) })))?;
    script.hello(1, 3, MAX_FRAME)?;
    script.then(json!({ "is": "moved", "link": 1, "observed": address(router(2)) }))?;
    ensure!(script.frames(1, CANDIDATES) == [list(&[router(2)], &[])]);
    script.datagram(1, &ping(0))?;
    ensure!(script.frames(1, CANDIDATES) == [list(&[router(2)], &[])]);
    Ok(())
}

/// Neither an address of an earlier network nor that of an extra socket is offered.
fn stale(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#the-outside-address", &["NAT-31", "NAT-32"]);
    let mut pair = script.behind_nat(json!({}), &[OWN, router(5_000), router(5_000)])?;
    pair.offer(0)?;
    pair.check_arrives(7, PEER_OUTSIDE, true)?;
    pair.script.up_as(9, &pair.peer, 1, MAX_FRAME)?;
    let moved = v4([192, 0, 2, 1], 1);
    script.link_is(2, "down")?;
    script.link_is(3, "down")?;
    script.observed(1, moved)?;
    script.observed(9, v4([192, 0, 2, 1], 2))?;
    let peer = script.peer()?;
    let mut pair = script.pair(peer)?;
    pair.token = vec![7; 8];
    pair.signal(1, 0)?;
    let answer = pair.script.sent_data(1, &pair.session, &pair.peer)?;
    let expected = list(&[OWN], &[&punch(&pair.token, ANSWER | SEARCH, 0, moved)]);
    ensure!(unhex(&answer.fields["content"])?[1..] == expected);
    script.arrives(1, &answer.ack())
}

/// An offer has seven addresses at most. Only the answer with its token starts the checks.
fn offer(script: &mut Script) -> Result<()> {
    script.cites(
        "traversal.md#offer-and-answer",
        &["NAT-6", "NAT-8", "NAT-10"],
    );
    let mut pair = script.behind_nat(json!({}), SEEN_STABLE)?;
    let own = Vec::from_iter((1..=8).map(|host| v4([192, 168, 1, host], 4_433)));
    pair.script.own_addresses(&own)?;
    let offer = pair.message(81)?;
    ensure!(offer["wait"] == 40 && offer["answer"] == false, "{offer}");
    ensure!(pair.message(81)?.is_null());
    pair.token[0] ^= 1;
    pair.signal(1, ANSWER)?;
    ensure!(!pair.script.has("checks") && !pair.script.has("dial"));
    pair.token[0] ^= 1;
    pair.signal(1, ANSWER)?;
    ensure!(pair.script.has("checks"));
    pair.signal(1, ANSWER)?;
    ensure!(!pair.script.has("checks"));
    Ok(())
}

/// Offers are ignored within a second of the last one, and over a link to the peer.
fn ignored(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#offer-and-answer", &["NAT-7"]);
    let mut pair = script.behind_nat(json!({}), SEEN_ONCE)?;
    ensure!(pair.offer(0)?["answer"] == true);
    pair.script.run(997)?;
    ensure!(pair.offer(0)?.is_null());
    ensure!(pair.offer(SECOND)?["second"] == true);
    pair.script.up_as(9, &pair.peer, 1, MAX_FRAME)?;
    pair.script.run(1_100)?;
    pair.signal(9, 0)?;
    ensure!(pair.script.sent(9, DATA).is_empty() && pair.checks(200)?.is_empty());
    Ok(())
}

/// If both ends offer at once, the offer of the lower key counts.
fn cross(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#offer-and-answer", &["NAT-7"]);
    script.behind_nat(json!({}), SEEN_ONCE)?;
    for lower in [true, false] {
        let mut peer = script.peer()?;
        while (script.me.pk < peer.pk) != lower {
            peer = script.peer()?;
        }
        let mut pair = script.pair(peer)?;
        ensure!(pair.message(40)?["answer"] == false);
        ensure!(pair.offer(0)?.is_null() == lower);
    }
    Ok(())
}

/// After 75 rounds the node dials the list and offers again. There is no third try.
fn second_try(script: &mut Script) -> Result<()> {
    script.cites(
        "traversal.md#the-end-of-a-punch",
        &["NAT-22", "NAT-23", "NAT-24"],
    );
    let mut pair = script.behind_nat(json!({}), SEEN_STABLE)?;
    let first = pair.message(40)?;
    pair.signal(1, ANSWER)?;
    let failed = pair.after(1_500)?;
    let second = pair.receive(1, &failed)?;
    ensure!(failed.event("dial").is_some());
    ensure!(second["second"] == true && second["token"] != first["token"]);
    pair.signal(1, ANSWER | SECOND)?;
    pair.check_arrives(0, PEER_OUTSIDE, true)?;
    ensure!(pair.script.has("checks") && !pair.script.has("connect"));
    ensure!(pair.checks(6_000)?.len() == 49);
    ensure!(pair.message(40)?.is_null());
    Ok(())
}

/// The peer never answers. New addresses end the back-off.
fn back_off(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#the-end-of-a-punch", &["NAT-8", "NAT-24"]);
    let mut pair = script.behind_nat(json!({}), SEEN_ONCE)?;
    ensure!(!pair.message(10)?.is_null());
    for back_off in [10_000, 20_000] {
        pair.script.run(5_000 + back_off - 20)?;
        ensure!(pair.message(10)?.is_null());
        ensure!(!pair.message(10)?.is_null());
    }
    pair.script.run(6_000)?;
    pair.script.observed(1, router(1))?;
    ensure!(pair.message(10)?.is_null());
    pair.script.observed(1, v4([192, 0, 2, 1], 1))?;
    ensure!(!pair.message(10)?.is_null());
    pair.script.run(6_000)?;
    pair.script.own_addresses(&[])?;
    ensure!(!pair.message(10)?.is_null());
    Ok(())
}

fn link_comes_up(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#the-end-of-a-punch", &["NAT-21"]);
    let mut pair = script.behind_nat(json!({}), SEEN_ONCE)?;
    pair.message(40)?;
    pair.signal(1, ANSWER)?;
    pair.script.up_as(9, &pair.peer, 1, MAX_FRAME)?;
    ensure!(pair.checks(600)?.is_empty());
    pair.check_arrives(0, PEER_OUTSIDE, false)?;
    ensure!(pair.script.drops == [REACH_UNKNOWN]);
    pair.script.link_is(9, "down")?;
    ensure!(!pair.message(40)?.is_null());
    Ok(())
}
