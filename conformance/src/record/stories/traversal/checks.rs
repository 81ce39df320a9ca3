//! Connectivity checks and the port search.

use anyhow::ensure;

use super::*;
use crate::profile::Profile::Leaf;
use crate::record::stories::Story;

pub(in crate::record) const STORIES: &[Story] = &[
    ("nat-rounds", Leaf, rounds),
    ("nat-head-start", Leaf, head_start),
    ("nat-dialler-connects", Leaf, connects),
    ("nat-other-end-replies", Leaf, replies),
    ("nat-no-search", Leaf, no_search),
    ("nat-scan", Leaf, scan),
    ("nat-spread", Leaf, spread),
    ("nat-predict-and-low-ports", Leaf, predict),
    ("nat-equal-mappings", Leaf, equal),
    ("nat-search-budget", Leaf, budget),
];

fn rounds(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#checks", &["NAT-10", "NAT-11", "NAT-16"]);
    let mut pair = script.behind_nat(json!({}), SEEN_STABLE)?;
    pair.offer(0)?;
    let out = pair.after(29 + 300)?;
    ensure!(out.bodies(1, PING).len() == 1 && out.bodies(2, PING).is_empty());
    pair.script.run(800)?;
    (pair.wait, pair.addresses) = (9_000, vec![PEER_OUTSIDE]);
    pair.offer(0)?;
    let expected = [0, 5, 10, 25, 50].map(|round| (249 + 20 * round, (0, PEER_OUTSIDE)));
    ensure!(pair.checks(3_000)? == expected);
    Ok(())
}

/// Round 0 leaves out the node's own router, and IPv4 if both ends have IPv6.
fn head_start(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#checks", &["NAT-12"]);
    let mut pair = script.behind_nat(json!({}), SEEN_STABLE)?;
    let (here, there) = ("[2001:db8::1]:4433".parse()?, "[2001:db8::9]:4433".parse()?);
    (pair.outside, pair.addresses) = (router(9), vec![PEER_INSIDE, there]);
    for (own, first) in [(OWN, 2), (here, 1), (router(5_000), 3)] {
        pair.script.own_addresses(&[own])?;
        pair.offer(0)?;
        ensure!(pair.checks(50)?.len() == first && pair.checks(100)?.len() == 3);
        pair.script.run(1_000)?;
    }
    Ok(())
}

fn connects(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#checks", &["NAT-13", "NAT-14", "NAT-22"]);
    let mut pair = script.behind_nat(json!({}), SEEN_STABLE)?;
    pair.message(40)?;
    pair.signal(1, ANSWER)?;
    // First the wrong role, then the wrong token.
    for from_dialler in [true, false] {
        pair.check_arrives(0, PEER_OUTSIDE, from_dialler)?;
        ensure!(pair.script.drops == [REACH_UNKNOWN]);
        pair.token[7] ^= 1;
    }
    pair.check_arrives(7, v4([203, 0, 113, 9], 1_234), false)?;
    ensure!(
        pair.script
            .out
            .event("connect")
            .is_some_and(|it| it["path"] == "7:1234")
    );
    pair.check_arrives(0, PEER_INSIDE, false)?;
    ensure!(pair.script.quiet() && pair.checks(4_000)?.is_empty());
    let failed = pair.after(999)?;
    ensure!(pair.receive(1, &failed)?["second"] == true);
    Ok(())
}

fn replies(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#checks", &["NAT-15"]);
    let mut pair = script.behind_nat(json!({}), SEEN_STABLE)?;
    pair.offer(0)?;
    for (socket, from) in [(0, PEER_INSIDE), (3, PEER_OUTSIDE)] {
        pair.script.run(39)?;
        pair.check_arrives(socket, from, true)?;
        ensure!(paths(&pair.script.out)? == [(socket, from)]);
    }
    ensure!(pair.checks(200)? == [60, 160].map(|at| (at, (3, PEER_OUTSIDE))));
    Ok(())
}

impl Pair<'_> {
    /// The peer offers. Returns the socket and port of each check of the search in the next `ms`.
    fn search(&mut self, flags: u8, ms: u64) -> Result<Vec<(u16, u16)>> {
        self.addresses.clear();
        self.offer(flags)?;
        let all = self.checks(ms)?.into_iter().map(|(_, path)| path);
        let search = all.filter(|path| *path != (0, self.outside));
        Ok(search.map(|(socket, to)| (socket, to.port())).collect())
    }
}

fn no_search(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#port-search", &["NAT-17"]);
    let mut pair = script.behind_nat(json!({}), SEEN_STABLE)?;
    for (flags, outside) in [
        (VARYING, PEER_OUTSIDE),
        (SEARCH | STABLE, PEER_OUTSIDE),
        (SEARCH | VARYING, NOWHERE),
        (SEARCH | VARYING, PEER_INSIDE),
        (SEARCH | VARYING, v4([100, 127, 0, 1], 9)),
        (SEARCH | VARYING, v4([224, 0, 0, 1], 9)),
        (SEARCH | VARYING, router(9)),
    ] {
        pair.outside = outside;
        ensure!(pair.search(flags, 1_100)?.is_empty());
    }
    Ok(())
}

fn scan(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#port-search", &["NAT-18", "NAT-19"]);
    let mut pair = script.behind_nat(json!({}), SEEN_STABLE)?;
    let search = pair.search(SEARCH | VARYING, 3_100)?;
    let t = u32::from(u16::from_le_bytes([pair.token[0], pair.token[1]]));
    let mut ports = (0..1_024).map(|i| (1_024 + (t + 39_869 * i) % 64_512) as u16);
    ensure!(search.len() == 1_024 && ports.all(|port| search.contains(&(0, port))));
    Ok(())
}

fn spread(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#port-search", &["NAT-18", "NAT-19"]);
    let mut pair = script.behind_nat(json!({}), SEEN_VARYING)?;
    let mut search = pair.search(SEARCH | STABLE, 1_100)?;
    search.sort_unstable();
    ensure!(
        search
            .into_iter()
            .eq((1..=256).map(|socket| (socket, PEER_OUTSIDE.port())))
    );
    Ok(())
}

/// The predicted ports wrap around. The second try makes the node the dialler.
fn predict(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#port-search", &["NAT-18"]);
    let mut pair = script.behind_nat(json!({ "lowPorts": true }), SEEN_VARYING)?;
    let search = pair.search(SEARCH | VARYING, 1_100)?;
    ensure!(search.len() == 128 && search.contains(&(0, 1_024)) && !search.contains(&(0, 65_501)));
    let search = pair.search(SEARCH | VARYING | LOW | SECOND, 1_100)?;
    ensure!(search.len() == 128 + 848);
    ensure!(
        [(0, 65_501), (257, 600), (258, 1_023)]
            .iter()
            .all(|it| search.contains(it))
    );
    Ok(())
}

/// Between equal mappings the dialler scans and the other end spreads.
fn equal(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#port-search", &["NAT-18"]);
    let mut pair = script.behind_nat(json!({}), SEEN_ONCE)?;
    ensure!(pair.search(SEARCH | LOW, 1_100)?.len() == 128 + 256);
    pair.script.observed(1, router(OWN.port()))?;
    ensure!(pair.search(SEARCH | STABLE | SECOND, 1_100)?.len() == 1_024);
    Ok(())
}

/// Four scans empty the bucket. The fifth gets only what five seconds have added.
fn budget(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#port-search", &["NAT-20"]);
    let mut pair = script.behind_nat(json!({}), SEEN_STABLE)?;
    for _ in 0..4 {
        ensure!(pair.search(SEARCH | VARYING, 1_100)?.len() == 1_024);
    }
    ensure!(pair.search(SEARCH | VARYING, 1_100)?.len() == 85);
    Ok(())
}
