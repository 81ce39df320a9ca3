//! What a member does for others. Spec: routing; ring, "Requests".

use anyhow::Result;
use serde_json::{Value, json};

use super::relays::{ROUTES, links_of_member};
use super::{ANN, BEN, Dialogue, MOMENT, bytes, open};
use crate::behaviour::{Case, SECOND, check, require};
use crate::craft::neighbour::{BYE, NEED, YES};
use crate::craft::*;

pub(super) const CASES: &[Case<Dialogue>] = cases! { "basics", "member";
    relay_spends_one_hop: "LNK-17 RTE-4 RTE-5",
    each_proof_returns_to_its_sender: "RTE-10 RTE-11",
    near_names_the_nearest_members: "RNG-3 RNG-24",
    need_exceeds_the_neighbour_limit: "OVL-31",
    list_keeps_its_unchanged_slots: "RNG-18 RNG-19",
    relay_passes_every_reply: "RNG-25",
};

const NONCE: [u8; 4] = [9; 4];

/// Starts a node between Ann, Ben and a recipient, whose number it returns.
fn start_with_recipient(d: &mut Dialogue) -> Result<usize> {
    d.start(Value::Null)?;
    let recipient = d.add_peer("11.0.2.1", 0)?;
    d.peers[recipient].proves = |_| false;
    Ok(recipient)
}

fn seal(d: &mut Dialogue, from: usize, to: usize, hop: u8) -> Result<Sealed> {
    let (ephemeral, expiry) = (d.node.rng.hex(32), d.node.unix() + 600);
    let (from, to) = (&d.peers[from].identity, &d.peers[to].identity);
    let ask = from.seal(to, &ephemeral, expiry, &bytes(b"through"));
    Sealed::make("seal", with(ask, json!({ "hop": hop })))
}

/// Ann gives the node an envelope. Returns what the recipient gets.
fn forwarded(d: &mut Dialogue, recipient: usize, envelope: &[u8]) -> Result<Vec<Vec<u8>>> {
    d.node.note(&format!(
        "peer 0 gives a copy with the path {:#04x}",
        envelope[2]
    ));
    d.give(ANN, envelope)?;
    let heard = d.messages(recipient).into_iter();
    Ok(heard.map(|it| it.sealed.bytes).collect())
}

fn relay_spends_one_hop(d: &mut Dialogue) -> Result<()> {
    let recipient = start_with_recipient(d)?;
    for hop in [8, 1] {
        let sealed = seal(d, ANN, recipient, hop)?;
        let onward = patched(&sealed.bytes, 2, &[hop - 1]);
        let is_passed = forwarded(d, recipient, &sealed.bytes)? == [onward.clone()];
        check("RTE-5", is_passed, "the same bytes with one hop less")?;
        let is_taken = d
            .bodies(ANN, TAKEN)
            .iter()
            .any(|it| it.ends_with(&sealed.reference));
        check("LNK-17", is_taken, "TAKEN for the copy")?;
        let is_dropped = forwarded(d, recipient, &sealed.bytes)?.is_empty();
        check("RTE-4", is_dropped, "one attempt to be forwarded once")?;
        let retry = forwarded(d, recipient, &attempt(&sealed.bytes, 1))?;
        check(
            "RTE-5",
            retry == [attempt(&onward, 1)],
            "a retry to keep its attempt number",
        )?;
    }
    let spent = seal(d, ANN, recipient, 0)?;
    let is_dropped = forwarded(d, recipient, &spent.bytes)?.is_empty();
    check("RTE-5", is_dropped, "no copy without hops to be forwarded")
}

fn each_proof_returns_to_its_sender(d: &mut Dialogue) -> Result<()> {
    let recipient = start_with_recipient(d)?;
    let (of_ann, of_ben) = (seal(d, ANN, recipient, 8)?, seal(d, BEN, recipient, 8)?);
    d.give(ANN, &of_ann.bytes)?;
    d.give(BEN, &of_ben.bytes)?;
    d.node
        .note("the recipient sends Ben's secret for Ann's envelope");
    d.give(
        recipient,
        &ack(of_ann.expiry, &of_ann.reference, &of_ben.secret),
    )?;
    check(
        "RTE-11",
        !d.is_proven(&of_ben),
        "no forged proof to be passed on",
    )?;
    d.node.note("the recipient sends both proofs in one ACK");
    let pairs = cat![
        [2],
        of_ben.reference,
        of_ben.secret,
        of_ann.reference,
        of_ann.secret
    ];
    d.give(recipient, &answer(ACK, of_ann.expiry, &pairs))?;
    for (peer, sealed) in [(ANN, of_ann), (BEN, of_ben)] {
        let has_its_own = d.peers[peer].proofs == [sealed.secret].into();
        check(
            "RTE-10",
            has_its_own,
            "each sender to get its own proof, and no other",
        )?;
    }
    Ok(())
}

fn position(d: &Dialogue, member: usize) -> Result<u64> {
    let it = &d.peers[member];
    let ask = json!({ "handle": hex(&it.identity.handle), "candidates": addresses(&it.ip) });
    let position = unhex(&inspect("position", &ask)?["position"])?;
    Ok(u64::from_be_bytes(position.as_slice().try_into()?))
}

/// The entries of the MEMBERS with which the node itself answers Ann.
fn members_near(d: &mut Dialogue, target: u64) -> Result<Vec<Value>> {
    let nonce = d.node.rng.bytes(4);
    d.node
        .note(&format!("peer 0 asks who is near {target:016x}"));
    let no_more_hops = [0];
    let route = cat![nonce, no_more_hops, target.to_be_bytes(), frame(NEAR, &[])];
    d.datagram(ANN, &frame(ROUTE, &route))?;
    d.wait(SECOND)?;
    let reply = d
        .bodies(ANN, REPLY)
        .into_iter()
        .find(|it| it.starts_with(&nonce));
    let reply = require("RNG-24", reply, "a REPLY with the request's nonce")?;
    let reply = inspect("openDatagram", &of(&frame(REPLY, &reply)))?;
    let inside = json!({ "bytes": reply["frames"][0]["frame"] });
    let members = reply_to("openDatagram", &inside)["is"]["frames"][0]["members"].take();
    require(
        "RNG-24",
        members.as_array().cloned(),
        "MEMBERS in the REPLY",
    )
}

fn near_names_the_nearest_members(d: &mut Dialogue) -> Result<()> {
    open::start(d)?;
    open::add_client(d, "11.0.0.1")?;
    let mut members = Vec::new();
    for block in 1..=10 {
        let member = d.add_peer(&format!("11.{block}.0.1"), ROUTES)?;
        d.datagram(
            member,
            &cat![
                frame(NEIGHBOUR, &[NEED]),
                links_of_member(&d.peers[member])?
            ],
        )?;
        members.push((position(d, member)?, member));
    }
    let own_handle = u64::from_be_bytes(d.peers[ANN].identity.handle.as_slice().try_into()?);
    for target in [own_handle, 0, u64::MAX / 3, u64::MAX / 3 * 2] {
        members.sort_by_key(|(at, _)| at.wrapping_sub(target).min(target.wrapping_sub(*at)));
        let mut named = members_near(d, target)?;
        check("RNG-24", named.len() == 8, "eight of its ten members")?;
        named.retain(|it| it["pk"] != d.node.identity.pk);
        for (entry, (_, member)) in named.iter().zip(&members) {
            let member = &d.peers[*member];
            check(
                "RNG-24",
                entry["pk"] == member.identity.pk,
                "the nearest members, the nearest first",
            )?;
            check(
                "RNG-3",
                entry["candidates"] == addresses(&member.ip),
                "each with its own address",
            )?;
        }
    }
    Ok(())
}

fn need_exceeds_the_neighbour_limit(d: &mut Dialogue) -> Result<()> {
    open::start(d)?;
    for block in 0..24 {
        open::add_client(d, &format!("11.{block}.0.1"))?;
    }
    d.wait(MOMENT)?;
    for peer in 0..24 {
        let words = d.bodies(peer, NEIGHBOUR).concat();
        let is_neighbour = words.contains(&YES) && !words.contains(&BYE);
        check("OVL-31", is_neighbour, "YES to each of 24 NEEDs")?;
    }
    Ok(())
}

/// A LINKS of a computer that is no member. It sets one slot to a node whose handle begins with `head`.
fn list_change(since: u32, slot: u8, head: [u8; 4]) -> Vec<u8> {
    let (keep, locator) = ([2], [3, 0, 0, 0, 0, 0, 0, 0]);
    let (delay, no_sector) = (1, [0; 4]);
    let versions = cat![since.to_le_bytes(), (since + 1).to_le_bytes()];
    let listed = cat![[slot, delay], no_sector, head];
    frame(LINKS, &cat![keep, versions, locator, [1], listed])
}

/// How many frames of this type, with the nonce of Ann's request, a peer gets.
fn count_with_nonce(d: &mut Dialogue, peer: usize, ftype: u8) -> Result<usize> {
    d.wait(MOMENT)?;
    let bodies = d.bodies(peer, ftype);
    Ok(bodies.iter().filter(|it| it.starts_with(&NONCE)).count())
}

fn list_keeps_its_unchanged_slots(d: &mut Dialogue) -> Result<()> {
    open::start(d)?;
    open::add_client(d, "11.0.0.1")?;
    let relay = open::add_client(d, "11.0.1.1")?;
    d.datagram(relay, &list_change(1, 0, [7; 4]))?;
    d.datagram(relay, &list_change(2, 1, [8; 4]))?;
    let handle = [7; 8];
    let find = frame(FIND, &cat![[1; 4], handle]);
    d.datagram(ANN, &frame(ROUTE, &cat![NONCE, [8], handle, find]))?;
    check(
        "RNG-18",
        count_with_nonce(d, relay, ROUTE)? == 1,
        "a FIND to follow a slot that the last LINKS has not changed",
    )
}

fn relay_passes_every_reply(d: &mut Dialogue) -> Result<()> {
    open::start(d)?;
    open::add_client(d, "11.0.0.1")?;
    let holder = d.add_peer("11.1.0.1", ROUTES)?;
    let links = links_of_member(&d.peers[holder])?;
    d.datagram(holder, &cat![frame(NEIGHBOUR, &[NEED]), links])?;
    let beside_holder = (position(d, holder)? ^ 1).to_be_bytes();
    let references = [[1; 8], [2; 8]];
    let request = frame(CHECK, &cat![[1; 4], [2], references.concat()]);
    d.datagram(
        ANN,
        &frame(ROUTE, &cat![NONCE, [8], beside_holder, request]),
    )?;
    let is_forwarded = count_with_nonce(d, holder, ROUTE)? == 1;
    check("RNG-24", is_forwarded, "the CHECK at the nearest member")?;
    let source = d.peers[holder].identity.handle.clone();
    for reference in references {
        let not_held = frame(STORED, &cat![[1; 4], reference, [0; 8]]);
        d.datagram(holder, &frame(REPLY, &cat![NONCE, [7], source, not_held]))?;
    }
    check(
        "RNG-25",
        count_with_nonce(d, ANN, REPLY)? == 2,
        "both REPLYs to be passed back",
    )
}
