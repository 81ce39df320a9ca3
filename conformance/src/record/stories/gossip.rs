//! Forwarding and requesting broadcasts. Spec: gossip.

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::Story;
use super::overlay::ASK;
use crate::craft::*;
use crate::profile::Profile::Full;
use crate::record::script::Script;

/// Settings: the node wants three neighbours.
const THREE: &str = r#"{ "wanted": 3, "most": 8, "class": 0 }"#;
const TREE: &[u8] = &[GOSSIP, IHAVE, GRAFT, PRUNE];

pub(super) const STORIES: &[Story] = &[
    ("broadcast-goes-on", Full, goes_on),
    ("broadcast-of-its-own", Full, of_its_own),
    ("broadcast-that-does-not-come", Full, does_not_come),
    ("broadcast-asked-for", Full, asked_for),
    ("broadcast-by-a-shorter-way", Full, shorter_way),
    ("broadcasts-for-a-new-neighbour", Full, new_neighbour),
    ("broadcast-out-of-time", Full, out_of_time),
    ("broadcast-of-a-stranger", Full, of_a_stranger),
    ("broadcast-words-without-end", Full, without_end),
];

impl Script {
    /// A peer of the open network sends HELLO over a new link.
    pub(super) fn greets(&mut self, link: u32, peer: &Peer) -> Result<()> {
        self.link(link, peer, false)?;
        self.datagram(link, &open_hello())
    }

    /// A new peer connects and asks to be a neighbour.
    pub(super) fn neighbour(&mut self, link: u32) -> Result<Peer> {
        let peer = self.peer()?;
        self.greets(link, &peer)?;
        self.datagram(link, &frame(NEIGHBOUR, &[ASK]))?;
        Ok(peer)
    }

    fn neighbours(&mut self, links: impl IntoIterator<Item = u32>) -> Result<()> {
        for link in links {
            self.neighbour(link)?;
        }
        Ok(())
    }

    /// The expiry of a broadcast that starts now.
    fn end(&self) -> u32 {
        unix_at(self.now) + 90
    }

    /// The id of a broadcast.
    fn id(&mut self, expiry: u32, payload: &[u8]) -> Result<Vec<u8>> {
        let ask = json!({ "expiry": expiry, "payload": hex(payload) });
        unhex(&inspect("broadcast", &ask)?["id"])
    }

    fn announces(&mut self, payload: &[u8]) -> Result<()> {
        self.then(json!({ "is": "say", "payload": hex(payload) }))
    }

    /// An IHAVE arrives with these ids and rounds.
    fn names(&mut self, link: u32, had: &[(&[u8], u8)]) -> Result<()> {
        let entries = had.iter().map(|(id, round)| cat![*id, [*round]]);
        let body = cat![[had.len() as u8], entries.collect::<Vec<_>>().concat()];
        self.datagram(link, &frame(IHAVE, &body))
    }

    /// Checks that the last step had no watched output and no drop.
    pub(super) fn silent(&self) -> Result<()> {
        ensure!(self.quiet(), "{:?} {:?}", self.out, self.drops);
        Ok(())
    }

    /// The links over which frames of a type left in the last step.
    fn over(&self, ftype: u8) -> Vec<u32> {
        let links = 1..=9;
        links
            .filter(|link| !self.frames(*link, ftype).is_empty())
            .collect()
    }
}

/// The body of a GOSSIP.
fn said(round: u8, expiry: u32, payload: &[u8]) -> Vec<u8> {
    cat![[round], expiry.to_le_bytes(), payload]
}

fn gossip(round: u8, expiry: u32, payload: &[u8]) -> Vec<u8> {
    frame(GOSSIP, &said(round, expiry, payload))
}

/// Eager links get the payload. A duplicate makes a link lazy, and lazy links get batches of ids.
fn goes_on(script: &mut Script) -> Result<()> {
    script.cites("gossip.md#the-tree", &["GSP-5", "GSP-6"]);
    script.take_part(THREE, TREE)?;
    script.neighbours([1, 2, 3])?;
    let end = script.end();
    let first = gossip(4, end, b"first");
    script.datagram(1, &first)?;
    ensure!(script.has("heard"));
    ensure!(script.frames(2, GOSSIP) == [said(5, end, b"first")]);
    ensure!(script.over(GOSSIP) == [2, 3]);
    script.datagram(1, &first)?;
    ensure!(script.drops == [DUPLICATE] && script.over(PRUNE).is_empty());
    script.datagram(2, &first)?;
    ensure!(script.drops == [DUPLICATE] && script.over(PRUNE) == [2]);
    script.datagram(1, &gossip(255, end, b"second"))?;
    ensure!(script.over(GOSSIP) == [3] && script.over(IHAVE).is_empty());
    ensure!(script.frames(3, GOSSIP) == [said(255, end, b"second")]);
    script.wait(20)?;
    script.silent()?;
    script.datagram(3, &gossip(0, end, b"third"))?;
    ensure!(script.over(GOSSIP) == [1]);
    script.wait(28)?;
    script.silent()?;
    script.wait(1)?;
    let (second, third) = (script.id(end, b"second")?, script.id(end, b"third")?);
    ensure!(script.frames(2, IHAVE) == [cat![[2], second, [255], third, [1]]]);
    // The other end makes the link lazy.
    script.datagram(3, &frame(PRUNE, &[]))?;
    script.datagram(1, &gossip(0, end, b"fourth"))?;
    ensure!(script.over(GOSSIP).is_empty());
    script.wait(50)?;
    ensure!(script.over(IHAVE) == [2, 3]);
    Ok(())
}

/// The same payload twice in one second is one broadcast.
fn of_its_own(script: &mut Script) -> Result<()> {
    script.cites("gossip.md#once", &["GSP-3"]);
    script.take_part(THREE, TREE)?;
    script.neighbours([1, 2])?;
    let end = script.end();
    script.announces(b"hear, hear")?;
    ensure!(script.frames(1, GOSSIP) == [said(0, end, b"hear, hear")]);
    ensure!(script.over(GOSSIP) == [1, 2] && !script.has("heard"));
    script.announces(b"hear, hear")?;
    script.silent()?;
    script.datagram(2, &gossip(1, end, b"hear, hear"))?;
    ensure!(script.drops == [DUPLICATE] && script.over(PRUNE) == [2]);
    script.wait(1_000)?;
    script.announces(b"hear, hear")?;
    ensure!(script.frames(1, GOSSIP) == [said(0, end + 1, b"hear, hear")]);
    script.announces(&[7; 1_001])?;
    ensure!(script.has("refused"));
    Ok(())
}

/// The neighbours that announced an id are asked for it in turn, three times each.
fn does_not_come(script: &mut Script) -> Result<()> {
    script.cites("gossip.md#the-tree", &["GSP-7"]);
    script.take_part(THREE, TREE)?;
    script.neighbours([1, 2, 3])?;
    let end = script.end();
    let id = script.id(end, b"lost")?;
    script.names(1, &[(&id, 3)])?;
    script.silent()?;
    script.names(2, &[(&id, 4)])?;
    script.wait(498)?;
    script.silent()?;
    for turn in [1, 2, 1, 2, 1, 2] {
        script.wait(1)?;
        ensure!(script.over(GRAFT) == [turn]);
        ensure!(script.frames(turn, GRAFT).concat() == id);
        script.wait(499)?;
        script.silent()?;
    }
    script.wait(5_000)?;
    script.silent()?;
    // Once the broadcast has arrived, its id is ignored.
    script.datagram(3, &gossip(0, end, b"lost"))?;
    ensure!(script.has("heard"));
    script.names(1, &[(&id, 3)])?;
    script.wait(1_000)?;
    script.silent()
}

/// A GRAFT fetches the broadcast that it names and makes the link eager.
fn asked_for(script: &mut Script) -> Result<()> {
    script.cites("gossip.md#the-tree", &["GSP-5", "GSP-7"]);
    script.take_part(THREE, TREE)?;
    script.neighbours([1, 2])?;
    let end = script.end();
    script.datagram(2, &frame(PRUNE, &[]))?;
    script.datagram(1, &gossip(0, end, b"one"))?;
    script.wait(50)?;
    ensure!(script.over(IHAVE) == [2]);
    let id = script.id(end, b"one")?;
    script.datagram(2, &frame(GRAFT, &id))?;
    ensure!(script.frames(2, GOSSIP) == [said(1, end, b"one")]);
    script.datagram(1, &gossip(0, end, b"two"))?;
    ensure!(script.over(GOSSIP) == [2]);
    script.datagram(2, &frame(PRUNE, &[]))?;
    script.datagram(2, &frame(GRAFT, &[0; 8]))?;
    script.silent()?;
    script.datagram(1, &gossip(0, end, b"three"))?;
    ensure!(script.over(GOSSIP) == [2]);
    // One that is not here.
    script.datagram(2, &frame(GRAFT, &[9; 8]))?;
    script.silent()
}

/// The tree changes for a path that is seven hops shorter, but not for six.
fn shorter_way(script: &mut Script) -> Result<()> {
    script.cites("gossip.md#the-tree", &["GSP-8"]);
    script.take_part(THREE, TREE)?;
    script.neighbours([1, 2])?;
    let end = script.end();
    let (near, far) = (script.id(end, b"near")?, script.id(end, b"far")?);
    script.names(2, &[(&near, 2), (&far, 2)])?;
    script.datagram(1, &gossip(8, end, b"near"))?;
    ensure!(script.has("heard") && script.over(GRAFT).is_empty() && script.over(PRUNE).is_empty());
    script.datagram(1, &gossip(9, end, b"far"))?;
    ensure!(script.frames(2, GRAFT) == [vec![0; 8]] && script.over(PRUNE) == [1]);
    script.datagram(2, &gossip(2, end, b"next"))?;
    ensure!(script.over(GOSSIP).is_empty());
    script.wait(50)?;
    ensure!(script.over(IHAVE) == [1]);
    Ok(())
}

/// A new neighbour gets the ids of recent broadcasts, but not of expired ones.
fn new_neighbour(script: &mut Script) -> Result<()> {
    script.cites("gossip.md#the-tree", &["GSP-5"]);
    script.take_part(THREE, TREE)?;
    script.neighbours([1])?;
    let old = script.end() - 60;
    script.datagram(1, &gossip(0, old, b"old"))?;
    script.wait(31_500)?;
    let end = script.end();
    script.datagram(1, &gossip(0, end, b"new"))?;
    let id = script.id(end, b"new")?;
    script.neighbours([2])?;
    ensure!(script.frames(2, IHAVE) == [cat![[1], id, [1]]]);
    script.datagram(1, &gossip(0, end, b"newer"))?;
    ensure!(script.over(GOSSIP) == [2]);
    Ok(())
}

/// Too old, too far ahead, and once more when its id could be forgotten.
fn out_of_time(script: &mut Script) -> Result<()> {
    script.cites("gossip.md#once", &["GSP-3", "GSP-4"]);
    script.take_part(THREE, TREE)?;
    script.neighbours([1])?;
    let unix = UNIX;
    for (expiry, drop) in [
        (unix - 301, Some(20)),
        (unix - 300, None),
        (unix + 390, None),
        (unix + 391, Some(21)),
    ] {
        script.datagram(1, &gossip(0, expiry, b"when?"))?;
        let drops: Vec<u8> = drop.into_iter().collect();
        ensure!(script.drops == drops, "{expiry}: {:?}", script.drops);
        ensure!(script.has("heard") == drops.is_empty());
    }
    script.wait(688_000)?;
    script.datagram(1, &gossip(0, unix + 390, b"when?"))?;
    ensure!(script.drops == [DUPLICATE]);
    script.wait(3_000)?;
    script.datagram(1, &gossip(0, unix + 390, b"when?"))?;
    ensure!(script.drops == [EXPIRED]);
    Ok(())
}

/// A broadcast from a non-neighbour gets BYE. From an invited peer it counts as acceptance.
fn of_a_stranger(script: &mut Script) -> Result<()> {
    script.cites("gossip.md#broadcast", &["GSP-1"]);
    script.take_part(THREE, &[NEIGHBOUR, GOSSIP, PRUNE])?;
    let [leaf, asked] = script.peers(0)?;
    script.link(1, &leaf, false)?;
    script.datagram(1, &frame(HELLO, &[1, 1, 0x82, 0x80, 4, 0, 1]))?;
    let end = script.end();
    script.datagram(1, &gossip(0, end, b"psst"))?;
    ensure!(script.drops == [WRONG_LINK] && script.frames(1, NEIGHBOUR) == [[5]]);
    script.greets(2, &asked)?;
    let need = script.frames(2, NEIGHBOUR);
    need.first().context("it asks nobody")?;
    script.datagram(2, &gossip(0, end, b"here I am"))?;
    ensure!(script.has("heard") && script.drops.is_empty());
    script.announces(b"welcome")?;
    ensure!(script.over(GOSSIP) == [2]);
    script.datagram(2, &frame(NEIGHBOUR, &[5]))?;
    script.datagram(2, &frame(PRUNE, &[]))?;
    ensure!(script.drops == [WRONG_LINK] && script.frames(2, NEIGHBOUR) == [[5]]);
    Ok(())
}

/// At most 256 control frames are accepted at once.
fn without_end(script: &mut Script) -> Result<()> {
    script.cites("gossip.md#bounds", &["GSP-10"]);
    script.take_part(THREE, TREE)?;
    script.neighbours([1, 2])?;
    script.datagram(1, &frame(PRUNE, &[]).repeat(259))?;
    ensure!(script.drops == [RATE_LIMITED; 3]);
    script.datagram(2, &frame(PRUNE, &[]))?;
    script.silent()
}
