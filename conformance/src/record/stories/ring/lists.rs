//! Members and their lists. Where a FIND goes shows what the node believes.

use super::*;

pub(in crate::record) const STORIES: &[Story] = &[
    ("ring-greeting", Full, greeting),
    ("ring-first-list", Full, first_list),
    ("ring-list-changes", Full, list_changes),
    ("ring-position-check", Full, position_check),
    ("ring-next-hop", Full, next_hop),
];

/// A member gives its record and its locator to a node that routes, and to no other.
fn greeting(script: &mut Script) -> Result<()> {
    script.cites("ring.md#members", &["RNG-1", "RNG-4", "RNG-17", "OVL-21"]);
    script.take_part(SERVING, &[LINKS, KEEP])?;
    let own = addresses("10.0.0.7 192.0.2.7 198.51.100.7 2001:db8::7");
    script.then(json!({ "is": "candidates", "candidates": own }))?;
    let [old, new] = script.peers(0)?;
    script.greets(1, &old)?;
    script.silent()?;
    script.wait(500)?;
    script.link(2, &new, false)?;
    script.ring_hello(2)?;
    let locator = locator("192.0.2.7 2001:db8::7")?;
    ensure!(script.frames(2, LINKS) == [cat![[1], [0; 8], locator, [0]]]);
    ensure!(inspect("beatRoutes", &of(&script.frames(2, KEEP).concat()))?["routes"] == true);
    Ok(())
}

/// The list names a neighbour and a node outside the open network, but not a mere friend.
fn first_list(script: &mut Script) -> Result<()> {
    script.cites("ring.md#lists", &["RNG-16", "RNG-17"]);
    script.take_part(ONE, &[LINKS])?;
    let mut listed = [script.neighbour(1)?, script.connect(2)?];
    let [friend, member] = script.peers(0)?;
    script.greets(3, &friend)?;
    script.wait(500)?;
    script.link(4, &member, false)?;
    script.ring_hello(4)?;
    script.datagram(4, &links(1, [0, 0], "", &[])?)?;
    script.attaches(4, MEMBER, "")?;
    listed.sort_by_key(|it| it.handle.clone());
    let slots = listed.map(|it| patched(&slot(0, &it), 1, &[1])).concat();
    ensure!(script.frames(4, LINKS) == [cat![[0; 5], [1], [0; 11], [2], slots]]);
    Ok(())
}

fn list_changes(script: &mut Script) -> Result<()> {
    script.cites("ring.md#lists", &["RNG-18", "RNG-19"]);
    script.take_part(ONE, FINDS)?;
    script.joins(1, CLIENT, "")?;
    script.joins(2, CLIENT, "")?;
    let [a, b, stranger] = script.peers(0)?;
    let emptied = patched(&slot(0, &a), 1, &[0]);
    for (what, versions, slot, listed) in [
        ("a slot", [1, 2], slot(0, &a), [true, false]),
        ("another", [2, 3], slot(111, &b), [true, true]),
        ("an empty slot", [3, 4], emptied, [false, true]),
        ("an old frame", [1, 2], slot(0, &a), [false, true]),
        ("a whole list", [0, 5], slot(7, &a), [true, false]),
        ("a gap", [8, 9], slot(8, &b), [true, true]),
        ("then any version", [0, 2], slot(0, &b), [false, true]),
    ] {
        script.datagram(2, &links(CLIENT, versions, "", &[slot])?)?;
        for (peer, listed) in [&a, &b].into_iter().zip(listed) {
            ensure!(
                script.way(1, &peer.handle)? == listed.then_some(2),
                "{what}"
            );
        }
    }
    script.link(3, &stranger, false)?;
    script.ring_hello(3)?;
    script.datagram(3, &links(CLIENT, [0, 1], "", &[slot(0, &a)])?)?;
    ensure!(script.drops == [WRONG_LINK] && script.way(1, &a.handle)?.is_none());
    Ok(())
}

/// Where a peer is seen, the address that it claims, whether it was dialled, and whether it counts.
const CLAIMS: [(&str, &str, bool, bool); 9] = [
    ("192.0.2.1", "192.0.2.200", false, true),
    ("192.0.2.1", "198.51.100.1", false, false),
    ("192.0.2.1", "198.51.100.1", true, false),
    ("192.0.2.1", "10.0.0.1", true, false),
    ("10.0.0.1", "198.51.100.1", false, true),
    ("2001:db8::1", "198.51.100.1", false, false),
    ("2001:db8::1", "198.51.100.1", true, true),
    ("", "198.51.100.1", false, false),
    ("", "198.51.100.1", true, true),
];

fn position_check(script: &mut Script) -> Result<()> {
    script.cites("ring.md#members", &["RNG-5"]);
    script.take_part(ONE, FINDS)?;
    script.then(json!({ "is": "candidates", "candidates": addresses("203.0.113.7") }))?;
    script.joins(1, CLIENT, "")?;
    for (link, (seen, claimed, dialled, counts)) in (2..).zip(CLAIMS) {
        let up = input::up(link, &script.peer()?.pk, MAX_FRAME, dialled);
        script.then(with(up, json!({ "observed": addresses(seen)[0] })))?;
        script.ring_hello(link)?;
        script.attaches(link, MEMBER, claimed)?;
        ensure!(script.way(1, &[7; 8])? == counts.then_some(link), "{link}");
        script.datagram(link, &links(CLIENT, [1, 1], "", &[])?)?;
    }
    // A node that does not forward is no member, whatever it says.
    let leaf = script.peer()?;
    script.link(16, &leaf, true)?;
    script.datagram(16, &hello(1, MAX_FRAME, None, 9))?;
    script.attaches(16, MEMBER, "")?;
    ensure!(script.way(1, &[7; 8])?.is_none());
    Ok(())
}

/// A member forwards only to a neighbour that is nearer, or that sees nearer.
fn next_hop(script: &mut Script) -> Result<()> {
    script.cites("ring.md#next-hop", &["RNG-19"]);
    script.take_part(SERVING, FINDS)?;
    script.joins(1, CLIENT, "")?;
    let (own, other) = (position(&script.me, "")?, position(&script.home(2)?, "")?);
    for (what, link, target, next) in [
        ("this node is nearest", 1, own + 9, None),
        ("just after the other", 1, other + 9, Some(2)),
        ("just before it", 1, other - 9, Some(2)),
        ("never back", 2, other + 9, None),
        ("next to this node", 1, own, Some(2)),
        ("next to the other", 1, other, None),
    ] {
        ensure!(script.way(link, &target.to_be_bytes())? == next, "{what}");
    }
    script.joins(3, MEMBER, "")?;
    let wanted = script.peer()?;
    let slots = [cat![[0, 5], (own + 10).to_be_bytes()]];
    script.datagram(3, &links(MEMBER, [1, 2], "", &slots)?)?;
    ensure!(script.way(1, &(own + 9).to_be_bytes())? == Some(3));
    ensure!(script.way(1, &(own + 4).to_be_bytes())?.is_none());
    // A list that names the node comes before one with a position right next to it.
    let beside = cat![[2, 1], flipped(&wanted.handle, 7, 1)];
    script.datagram(3, &links(MEMBER, [2, 3], "", &[beside])?)?;
    script.datagram(2, &links(MEMBER, [1, 2], "", &[slot(0, &wanted)])?)?;
    ensure!(script.way(1, &wanted.handle)? == Some(2));
    Ok(())
}
