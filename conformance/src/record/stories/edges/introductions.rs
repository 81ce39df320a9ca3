//! Addresses that two nodes exchange over a relay, and the dials that follow.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::partner::{Partner, Terms};
use super::{CANDIDATES_TYPE, MINUTE, SECOND};
use crate::craft::*;
use crate::profile::Profile::Leaf;
use crate::record::script::Script;
use crate::record::stories::Story;

pub(super) const STORIES: &[Story] = &[
    ("own-list-once-a-minute", Leaf, own_list),
    ("list-is-answered-and-dialled", Leaf, peer_list),
    ("dials-back-off-to-ten-minutes", Leaf, back_off),
    ("addresses-that-two-have-seen", Leaf, observed),
    ("no-list-without-a-session", Leaf, no_session),
];

/// An entry of a candidate list, for the IPv4 address 192.0.2.`host`.
fn entry(host: u8) -> Vec<u8> {
    vec![4, 6, 192, 0, 2, host, 0x39, 0x30]
}

fn own_addresses(ips: &str) -> Value {
    json!({ "is": "candidates", "candidates": addresses(ips) })
}

/// A partner behind the relay on link 1.
fn behind_a_relay(script: &mut Script) -> Result<Partner> {
    let [_, peer] = script.peers(1)?;
    Partner::meet(script, 1, &peer, Terms::INITIATOR)
}

/// The node's list left in the last step, and is proven. Returns its content.
fn list_left(script: &mut Script, partner: &mut Partner) -> Result<Vec<u8>> {
    let list = partner.sent(script)?;
    ensure!(list.expiry == unix_at(script.now) + 60);
    script.arrives(partner.link, &list.ack())?;
    ensure!(script.quiet(), "a list has no state");
    unhex(&list.fields["content"])
}

fn own_list(script: &mut Script) -> Result<()> {
    script.cites("routing.md#introduction", &["RTE-26", "LNK-32", "CNT-9"]);
    let mut partner = behind_a_relay(script)?;
    let eight = "2001:db8::1 192.0.2.2 2001:db8::3 2001:db8::4 2001:db8::5 192.0.2.6 2001:db8::7 2001:db8::8";
    script.then(own_addresses(eight))?;
    partner.exchange(script)?;
    let offered = script.now;
    ensure!(list_left(script, &mut partner)?.starts_with(&[CANDIDATES_TYPE, 8]));

    script.then(own_addresses("192.0.2.9"))?;
    script.run_until(offered + MINUTE - 3)?;
    partner.exchange(script)?;
    ensure!(script.sent(1, DATA).is_empty(), "within the minute");
    partner.exchange(script)?;
    ensure!(list_left(script, &mut partner)?.starts_with(&[CANDIDATES_TYPE, 1]));

    // With a direct link there is nothing to introduce, even after a proof over the relay.
    script.run(2 * MINUTE)?;
    script.up(2, &partner.peer)?;
    partner.link = 2;
    let data = partner.send(script, b"direct")?;
    script.arrives(1, &data.ack())?;
    ensure!(script.out.frames.is_empty());
    Ok(())
}

/// A list has both kinds of address, and one that is unknown. The next counts a minute later.
fn peer_list(script: &mut Script) -> Result<()> {
    script.cites(
        "routing.md#introduction",
        &["RTE-26", "RTE-27", "RTE-31", "LNK-27"],
    );
    let mut partner = behind_a_relay(script)?;
    script.then(own_addresses("192.0.2.1"))?;
    let ipv6 = cat![[6, 18, 0x20, 0x01, 0x0d, 0xb8], [0; 11], [9, 0xBB, 0x01]];
    partner.writes(
        script,
        1,
        &cat![[CANDIDATES_TYPE, 3], ipv6, [9, 2, 1, 1], entry(2)],
    )?;
    let listed = script.now;
    ensure!(script.has("dial"));
    let own = partner.sent(script)?;
    script.arrives(1, &own.ack())?;
    ensure!(!script.has("dial"), "the dial is under way");
    script.then(json!({ "is": "dialFailed", "pk": partner.peer.pk }))?;

    script.run_until(listed + MINUTE - 1)?;
    partner.writes(script, 2, &cat![[CANDIDATES_TYPE, 1], entry(3)])?;
    ensure!(!script.has("dial"));
    partner.writes(script, 3, &cat![[CANDIDATES_TYPE, 1], entry(4)])?;
    ensure!(script.has("dial"));
    list_left(script, &mut partner)?;

    script.link(2, &partner.peer, true)?;
    script.run(2 * MINUTE)?;
    partner.writes(script, 4, &cat![[CANDIDATES_TYPE, 1], entry(5)])?;
    ensure!(
        !script.has("dial") && script.out.frames.is_empty(),
        "there is a link"
    );
    Ok(())
}

/// Each failure doubles the back-off. Once a dial has led to a link, the next list is dialled at once.
fn back_off(script: &mut Script) -> Result<()> {
    script.cites("routing.md#introduction", &["RTE-28", "RTE-27"]);
    let mut partner = behind_a_relay(script)?;
    partner.writes(script, 1, &cat![[CANDIDATES_TYPE, 1], entry(2)])?;
    for seconds in [10, 20, 40, 80, 160, 320, 600, 600] {
        ensure!(script.has("dial"), "before the back-off of {seconds} s");
        script.run(5 * SECOND)?;
        script.then(json!({ "is": "dialFailed", "pk": partner.peer.pk }))?;
        script.run_until(script.now + seconds * SECOND - 3)?;
        partner.exchange(script)?;
        ensure!(!script.has("dial"), "within {seconds} s");
        partner.exchange(script)?;
    }
    script.link(2, &partner.peer, true)?;
    script.run(MINUTE)?;
    script.link_is(2, "down")?;
    partner.writes(script, 2, &cat![[CANDIDATES_TYPE, 1], entry(3)])?;
    ensure!(script.has("dial"), "after the link");
    script.then(json!({ "is": "dialFailed", "pk": partner.peer.pk }))?;
    script.run(10 * SECOND)?;
    partner.exchange(script)?;
    ensure!(script.has("dial"), "the back-off starts again");
    Ok(())
}

/// The node tells each neighbour where it sees it, and lists what two of them agree on after its own address.
fn observed(script: &mut Script) -> Result<()> {
    script.cites("link.md#addresses-seen", &["LNK-31", "LNK-32", "LNK-28"]);
    let mut partner = behind_a_relay(script)?;
    for (link, ip) in [(2, "198.51.100.7"), (3, "2001:db8::7")] {
        let up = input::up(link, &script.peer()?.pk, MAX_FRAME, false);
        script.then(with(
            up,
            json!({ "observed": { "ip": ip, "port": 50_000 } }),
        ))?;
        ensure!(script.frames(link, CANDIDATES).len() == 1);
        script.hello(link, super::LEAF, 1_255)?;
    }
    // Only the first entry of a list counts, so nobody agrees on 7.
    for (link, first) in [(2, 6), (1, 5), (3, 5)] {
        script.datagram(link, &frame(CANDIDATES, &cat![[2], entry(first), entry(7)]))?;
    }
    // Nor does anybody agree on 6: the ports differ.
    let other_port = flipped(&entry(6), 7, 1);
    script.datagram(1, &frame(CANDIDATES, &cat![[1], other_port]))?;
    script.then(own_addresses("192.0.2.1"))?;
    partner.exchange(script)?;
    let list = list_left(script, &mut partner)?;
    ensure!(
        list.starts_with(&[CANDIDATES_TYPE, 2]) && list.ends_with(&entry(5)),
        "{list:?}"
    );

    // Eight addresses of its own leave no room for one that was seen.
    script.run(MINUTE)?;
    let eight = Vec::from_iter((11..19).map(|host| format!("192.0.2.{host}")));
    script.then(own_addresses(&eight.join(" ")))?;
    partner.exchange(script)?;
    ensure!(list_left(script, &mut partner)?.starts_with(&[CANDIDATES_TYPE, 8]));
    Ok(())
}

/// A proof over a relay brings no list until there is a session. An own address that others see is listed once.
fn no_session(script: &mut Script) -> Result<()> {
    script.cites("content.md#candidates", &["CNT-9", "RTE-26", "LNK-32"]);
    let [_, leaf, peer] = script.peers(1)?;
    script.up_as(2, &leaf, super::LEAF, 1_255)?;
    script.then(
        json!({ "is": "candidates", "candidates": [{ "ip": "192.0.2.5", "port": 12_345 }] }),
    )?;
    for link in [1, 2] {
        script.datagram(link, &frame(CANDIDATES, &cat![[1], entry(5)]))?;
    }
    let seal = script.send_seal(1, &peer, b"hello")?;
    script.arrives(1, &seal.ack())?;
    ensure!(script.says("delivered") && script.out.frames.is_empty());
    let mut partner = Partner::answer(script, 1, &peer, &seal)?;
    partner.exchange(script)?;
    ensure!(list_left(script, &mut partner)? == cat![[CANDIDATES_TYPE, 1], entry(5)]);
    Ok(())
}
