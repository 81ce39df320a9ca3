//! ROUTE and REPLY.

use super::*;

pub(in crate::record) const STORIES: &[Story] = &[
    ("ring-request-ends", Full, request_ends),
    ("ring-replies", Full, replies),
    ("ring-request-budget", Full, budget),
    ("ring-members-near", Full, members_near),
    ("ring-record-found", Full, record_found),
    ("ring-silent-link", Full, silent_link),
    ("own-beat-is-kept", Full, own_record),
];

/// Requests come over link 1, and the only member is on link 2.
fn between(script: &mut Script) -> Result<()> {
    script.take_part(ONE, FINDS)?;
    script.joins(1, CLIENT, "")?;
    script.home(2)?;
    script.datagram(1, &ping(1))
}

/// A request ends when its hops are used up, or when it comes again.
fn request_ends(script: &mut Script) -> Result<()> {
    script.cites("ring.md#requests", &["RNG-2", "RNG-24"]);
    between(script)?;
    let target = script.bytes(8);
    ensure!(script.answer_to(0, &target, &find(&target))? == frame(FOUND, &[0; 6]));
    let route = frame(ROUTE, &cat![[9; 4], [1], target, find(&target)]);
    for (link, ftype) in [(2, ROUTE), (1, REPLY)] {
        script.datagram(1, &route)?;
        ensure!(script.out.frames.len() == 1 && script.frames(link, ftype).len() == 1);
    }
    script.request(1, 1, &target, &frame(200, &[]))?;
    script.silent()?;
    script.request(1, 0, &target, &frame(200, &[]))?;
    ensure!(script.drops == [UNKNOWN_FRAME]);
    for bare in [frame(NEAR, &[]), frame(MEMBERS, &[0])] {
        script.datagram(1, &bare)?;
        ensure!(script.drops == [WRONG_LINK]);
    }
    Ok(())
}

/// Up to 16 replies go back, from the out-link only and for five seconds.
fn replies(script: &mut Script) -> Result<()> {
    script.cites("ring.md#requests", &["RNG-25"]);
    between(script)?;
    let passes = |script: &mut Script, link, nonce: &[u8]| {
        let stored = frame(STORED, &script.bytes(20));
        script.replies(link, nonce, &stored)?;
        let passed = script.frames(1, REPLY) == [cat![nonce, [5], [7; 8], stored]];
        ensure!(passed != (script.drops == [REACH_UNKNOWN]));
        Ok(passed)
    };
    let check = frame(CHECK, &cat![[9; 4], [16], script.bytes(8 * 16)]);
    let nonce = script.request(1, 9, &[7; 8], &check)?;
    ensure!(!passes(script, 1, &nonce)? && !passes(script, 2, &[0; 4])?);
    for number in 1..=17 {
        ensure!(passes(script, 2, &nonce)? == (number <= 16), "{number}");
    }
    let nonce = script.request(1, 9, &[7; 8], &check)?;
    for (wait, in_time) in [(4_990, true), (20, false)] {
        script.now += wait;
        ensure!(passes(script, 2, &nonce)? == in_time);
    }
    Ok(())
}

/// A burst of 128 requests is handled.
fn budget(script: &mut Script) -> Result<()> {
    script.cites("ring.md#requests", &["RNG-26"]);
    between(script)?;
    let route = frame(ROUTE, &cat![[9; 4], [0], [7; 8], frame(200, &[])]);
    for _ in 0..4 {
        script.datagram(1, &route.repeat(32))?;
        ensure!(!script.drops.contains(&RATE_LIMITED));
    }
    script.datagram(1, &route)?;
    ensure!(script.drops == [RATE_LIMITED]);
    Ok(())
}

/// MEMBERS has the eight nearest, and only one of two that share a block.
fn members_near(script: &mut Script) -> Result<()> {
    script.cites("ring.md#requests", &["RNG-3", "RNG-24"]);
    script.take_part(ONE, &[REPLY])?;
    let mut members = Vec::new();
    for link in 1..=10 {
        let ip = format!("198.51.{}.{link}", link.max(2));
        let peer = script.joins(link, MEMBER, &ip)?;
        let entry = cat![unhex(&json!(peer.pk))?, locator(&ip)?];
        members.push((position(&peer, &ip)?, entry));
    }
    let target = members[1].0 + 1;
    members.remove(0);
    members.sort_by_key(|(at, _)| at.wrapping_sub(target).min(target.wrapping_sub(*at)));
    let nearest: Vec<u8> = members.into_iter().take(8).flat_map(|it| it.1).collect();
    let answer = script.answer_to(0, &target.to_be_bytes(), &frame(NEAR, &[]))?;
    ensure!(answer == frame(MEMBERS, &cat![[8], nearest]));
    Ok(())
}

/// A FIND goes on to its owner until the node has the record.
fn record_found(script: &mut Script) -> Result<()> {
    script.cites("ring.md#requests", &["RNG-24", "OVL-19"]);
    between(script)?;
    let (client, far) = (script.joins(3, CLIENT, "")?, script.peer()?);
    ensure!(script.way(1, &client.handle)? == Some(3));
    let record = script.ring_record(&client, "")?;
    script.datagram(3, &frame(KEEP, &record))?;
    ensure!(script.answer_to(9, &client.handle, &find(&client.handle))? == found(&record));
    let record = script.ring_record(&far, "")?;
    script.request(2, 9, &far.handle, &frame(KEEP, &record))?;
    script.silent()?;
    ensure!(script.answer_to(0, &far.handle, &find(&far.handle))? == found(&record));
    Ok(())
}

/// A neighbour that does not answer is passed over, and then its link is closed.
fn silent_link(script: &mut Script) -> Result<()> {
    script.cites("ring.md#relays-that-drop", &["RNG-20", "RNG-31"]);
    between(script)?;
    script.home(3)?;
    let to = script.peer()?;
    script.datagram(2, &links(MEMBER, [1, 2], "", &[slot(0, &to)])?)?;
    ensure!(script.way(1, &to.handle)? == Some(2));
    script.now += 1_600;
    script.datagram(3, &ping(2))?;
    ensure!(script.way(1, &to.handle)? == Some(3));
    script.datagram(3, &ping(3))?;
    script.wait(5_400)?;
    script.silent()?;
    script.wait(2_200)?;
    ensure!(script.out.events == [json!({ "is": "close", "link": 2 })]);
    Ok(())
}

/// Five seconds after its first record, the node sends it to its own handle.
fn own_record(script: &mut Script) -> Result<()> {
    script.cites("ring.md#requests", &["OVL-21", "OVL-39"]);
    script.take_part(ONE, &[ROUTE, KEEP])?;
    script.home(1)?;
    script.wait(4_400)?;
    script.silent()?;
    script.wait(1_200)?;
    ensure!(script.requested(&script.me.handle)?.1[0] == KEEP);
    Ok(())
}
