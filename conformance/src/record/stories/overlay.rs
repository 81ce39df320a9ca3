//! The open network, as far as a node's behaviour is not random. Spec: overlay.

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::Story;
pub(super) use crate::craft::neighbour::{ASK, BYE, NEED, NO, YES};
use crate::craft::*;
use crate::profile::Profile::Full;
use crate::record::script::Script;

/// Settings: the node wants one neighbour, or two.
pub(super) const ONE: &str = r#"{ "wanted": 1, "most": 3, "class": 0 }"#;
const TWO: &str = r#"{ "wanted": 2, "most": 8, "class": 0 }"#;
/// Settings: the node wants one neighbour and serves strangers.
pub(super) const SERVING: &str = r#"{ "wanted": 1, "most": 3, "class": 3 }"#;

pub(super) const STORIES: &[Story] = &[
    ("greeting-again", Full, greeting_again),
    ("neighbours-come-and-go", Full, come_and_go),
    ("neighbour-that-says-no", Full, says_no),
    ("own-beat-grows-old", Full, grows_old),
    ("beats-exchanged", Full, exchanged),
    ("nearest-to-a-handle", Full, nearest),
    ("beats-end", Full, beats_end),
    ("one-block-of-addresses", Full, one_block),
    ("somebody-to-be-met", Full, to_be_met),
    ("nobody-dials-any-more", Full, nobody_dials),
    ("asks-to-be-dialled", Full, asks_to_be_dialled),
];

impl Script {
    fn word(&mut self, link: u32, what: u8) -> Result<()> {
        self.datagram(link, &frame(NEIGHBOUR, &[what]))
    }

    /// The NEIGHBOUR codes that left over a link.
    fn words(&self, link: u32) -> Vec<u8> {
        self.frames(link, NEIGHBOUR).concat()
    }

    fn find(&mut self, link: u32, handle: &[u8]) -> Result<()> {
        self.datagram(link, &frame(FIND, &cat![[7, 0, 0, 0], handle]))
    }

    /// The FOUND that left over a link, without its nonce.
    fn found(&self, link: u32) -> Result<Vec<u8>> {
        let body = self.frames(link, FOUND).pop().context("no answer")?;
        Ok(body.get(4..).context("a short answer")?.to_vec())
    }

    fn keep(&mut self, link: u32, beat: &[u8]) -> Result<()> {
        self.datagram(link, &frame(KEEP, beat))
    }
}

/// HELLO is repeated until the peer's arrives. A repeated HELLO is answered.
fn greeting_again(script: &mut Script) -> Result<()> {
    script.cites("overlay.md#the-open-network", &["OVL-1"]);
    script.take_part(ONE, &[HELLO])?;
    let peer = script.peer()?;
    script.link(1, &peer, false)?;
    for _ in 0..3 {
        ensure!(!script.quiet());
        script.wait(1_999)?;
        ensure!(script.quiet());
        script.wait(1)?;
    }
    let hello = open_hello();
    script.datagram(1, &hello)?;
    script.wait(10_000)?;
    ensure!(script.quiet());
    script.datagram(1, &hello)?;
    ensure!(!script.quiet());
    script.datagram(1, &hello)?;
    ensure!(script.quiet());
    script.wait(2_000)?;
    script.datagram(1, &hello)?;
    ensure!(!script.quiet());
    Ok(())
}

/// ASK is granted up to the limit, and NEED up to three quarters of the links. Then ASK gives way.
fn come_and_go(script: &mut Script) -> Result<()> {
    script.cites("ring.md#links", &["OVL-10", "OVL-31", "OVL-32", "RNG-7"]);
    script.take_part(ONE, &[NEIGHBOUR])?;
    script.set("/config/limits", json!({ "links": 8 }))?;
    for link in 1..=7 {
        let peer = script.peer()?;
        script.greets(link, &peer)?;
        let asked = if link == 1 { vec![NEED] } else { vec![] };
        ensure!(script.words(link) == asked);
        if link == 1 {
            script.word(link, YES)?;
            ensure!(script.quiet());
        }
    }
    for (link, what, answer) in [(2, ASK, YES), (3, NEED, YES), (4, ASK, NO), (2, ASK, YES)] {
        script.word(link, what)?;
        ensure!(script.words(link) == [answer], "{link}");
    }
    for link in 4..=7 {
        script.word(link, NEED)?;
        ensure!(script.words(link) == [YES] && (script.words(2) == [BYE]) == (link == 7));
    }
    script.word(2, NEED)?;
    ensure!(script.words(2) == [NO]);
    // An answer to nothing.
    script.word(2, YES)?;
    ensure!(script.words(2) == [BYE]);
    script.word(3, BYE)?;
    ensure!(script.quiet());
    script.word(2, NEED)?;
    ensure!(script.words(2) == [YES]);
    Ok(())
}

/// A peer that declines is not asked again for half a minute.
fn says_no(script: &mut Script) -> Result<()> {
    script.cites("ring.md#links", &["OVL-33", "RNG-7"]);
    script.take_part(TWO, &[NEIGHBOUR])?;
    let [one, other] = script.peers(0)?;
    script.greets(1, &one)?;
    ensure!(script.words(1) == [NEED]);
    script.word(1, NO)?;
    script.greets(2, &other)?;
    ensure!(script.words(2) == [NEED]);
    script.word(2, YES)?;
    script.wait(29_000)?;
    ensure!(script.quiet());
    script.wait(50_000)?;
    ensure!(script.words(1) == [NEED]);
    Ok(())
}

/// The peer record is signed again every half epoch, and soon after its contents change.
fn grows_old(script: &mut Script) -> Result<()> {
    script.cites("ring.md#the-ring", &["OVL-4", "RNG-1"]);
    script.take_part(ONE, &[FOUND])?;
    script.neighbour(1)?;
    let me = script.me.handle.clone();
    script.find(1, &me)?;
    let first = script.found(1)?;
    script.wait(250_000)?;
    script.neighbour(2)?;
    script.wait(48_000)?;
    script.find(1, &me)?;
    ensure!(script.found(1)? == first);
    script.wait(3_000)?;
    script.find(1, &me)?;
    let second = script.found(1)?;
    ensure!(second != first);
    script.now += 1;
    let place = json!([{ "ip": "192.0.2.7", "port": 4_711 }]);
    script.input(json!({ "is": "candidates", "candidates": place }))?;
    script.wait(900)?;
    script.find(1, &me)?;
    ensure!(script.found(1)? == second);
    script.wait(200)?;
    script.find(1, &me)?;
    let third = script.found(1)?;
    ensure!(third.len() == second.len() + 8);
    Ok(())
}

/// PEERS has the node's own record first, then others, but not the requester's.
fn exchanged(script: &mut Script) -> Result<()> {
    script.cites("ring.md#the-ring", &["OVL-6", "RNG-1"]);
    script.take_part(ONE, &[PEERS])?;
    let peer = script.neighbour(1)?;
    let other = script.peer()?;
    let (its, others) = (script.beat(&peer, None)?, script.beat(&other, None)?);
    script.datagram(1, &frame(PEERS, &cat![[1, 2], its, others]))?;
    let body = script.frames(1, PEERS).concat();
    ensure!(body.starts_with(&[0, 2]) && body.ends_with(&others));
    script.datagram(1, &frame(PEERS, &[0, 0]))?;
    ensure!(script.quiet());
    Ok(())
}

/// FOUND has the handle's peer record and the twelve nearest serving nodes, nearest first.
fn nearest(script: &mut Script) -> Result<()> {
    script.cites("overlay.md#peer-records", &["OVL-16", "BRG-2"]);
    script.take_part(ONE, &[FOUND])?;
    script.neighbour(1)?;
    let mut all = Vec::new();
    for n in 1..=15 {
        let peer = script.peer()?;
        let place = format!("198.51.{n}.1");
        let beat = script.beat(&peer, (n > 1).then_some(place.as_str()))?;
        script.keep(1, &beat)?;
        all.push((peer, beat));
    }
    let (silent, _) = all.first().context("nobody")?;
    let (target, beat) = all.get(4).context("nobody")?;
    let (target, beat, silent) = (target.handle.clone(), beat.clone(), silent.clone());
    script.find(1, &target)?;
    let told = script.found(1)?;
    ensure!(told.starts_with(&cat![[1], beat, [12]]));
    let away = |peer: &Peer| -> Vec<u8> {
        let bits = peer.handle.iter().zip(&target);
        bits.map(|(a, b)| a ^ b).collect()
    };
    let mut others: Vec<&Peer> = all
        .iter()
        .map(|(peer, _)| peer)
        .filter(|peer| peer.handle != target && peer.handle != silent.handle)
        .collect();
    others.sort_by_key(|peer| away(peer));
    let nearest = unhex(&others.first().context("nobody")?.pk.clone().into())?;
    ensure!(told.get(2 + beat.len()..34 + beat.len()) == Some(nearest.as_slice()));
    // After a failed dial, a node is not recommended for a minute.
    let gone = others.first().context("nobody")?.pk.clone();
    script.then(json!({ "is": "dialFailed", "pk": gone }))?;
    script.find(1, &target)?;
    let told = script.found(1)?;
    ensure!(told.get(2 + beat.len()..34 + beat.len()) != Some(nearest.as_slice()));
    Ok(())
}

/// The newest peer record counts until it expires.
fn beats_end(script: &mut Script) -> Result<()> {
    script.cites("overlay.md#peer-records", &["OVL-6", "OVL-7"]);
    script.take_part(ONE, &[FOUND])?;
    script.neighbour(1)?;
    let peer = script.peer()?;
    let old = script.beat(&peer, None)?;
    script.wait(2_000)?;
    let new = script.beat(&peer, None)?;
    script.keep(1, &new)?;
    script.keep(1, &old)?;
    script.find(1, &peer.handle)?;
    ensure!(script.found(1)? == cat![[1], new, [0]]);
    script.wait(1_499_000)?;
    script.find(1, &peer.handle)?;
    ensure!(script.found(1)? == cat![[1], new, [0]]);
    script.wait(12_000)?;
    script.find(1, &peer.handle)?;
    ensure!(script.found(1)? == [0, 0]);
    Ok(())
}

/// In the far half of the handle space, only the two newest nodes of an address block are kept.
fn one_block(script: &mut Script) -> Result<()> {
    script.cites("overlay.md#peer-records", &["OVL-9"]);
    script.take_part(ONE, &[FOUND])?;
    script.neighbour(1)?;
    let me = script.me.handle.clone();
    let mut far = Vec::new();
    while far.len() < 3 {
        let peer = script.peer()?;
        let bits = me.first().zip(peer.handle.first());
        if bits.is_some_and(|(own, its)| (own ^ its) & 0x80 != 0) {
            far.push(peer);
        }
    }
    for (n, peer) in far.iter().enumerate() {
        let place = format!("9.9.9.{n}");
        let beat = script.beat(peer, Some(&place))?;
        script.keep(1, &beat)?;
    }
    for (n, peer) in far.iter().enumerate() {
        script.find(1, &peer.handle)?;
        ensure!(script.found(1)?.first() == Some(&u8::from(n > 0)), "{n}");
    }
    Ok(())
}

/// A MEET is forwarded once, and the node that it names dials. That link is closed again.
fn to_be_met(script: &mut Script) -> Result<()> {
    script.cites("overlay.md#neighbours", &["OVL-12", "OVL-15"]);
    script.take_part(TWO, &[MEET])?;
    let one = script.neighbour(1)?;
    let other = script.neighbour(2)?;
    let beat = script.beat(&one, Some("192.0.2.1"))?;
    let meet = |by: &[u8], beat: &[u8]| frame(MEET, &cat![by, beat]);
    script.datagram(1, &meet(&[0; 8], &beat))?;
    ensure!(script.frames(2, MEET) == [cat![other.handle, beat]]);
    let third = script.peer()?;
    let beat = script.beat(&third, Some("192.0.2.3"))?;
    // For somebody else, or by somebody else.
    for by in [&[0; 8][..], &other.handle] {
        script.datagram(1, &meet(by, &beat))?;
        ensure!(script.drops == [WRONG_LINK] && script.frames(2, MEET).is_empty());
    }
    let me = script.me.handle.clone();
    script.datagram(1, &meet(&me, &beat))?;
    ensure!(script.has("dial"));
    script.link(3, &third, true)?;
    script.datagram(3, &open_hello())?;
    script.wait(14_900)?;
    ensure!(!script.has("close"));
    script.wait(15_000)?;
    ensure!(script.has("close"));
    Ok(())
}

/// A node serves for two epochs after a stranger's link.
fn nobody_dials(script: &mut Script) -> Result<()> {
    script.cites("ring.md#members", &["OVL-4", "OVL-12"]);
    script.take_part(SERVING, &[FOUND])?;
    // Keeps the steps away from whole seconds.
    script.now += 400;
    let [stranger, dialled] = script.peers(0)?;
    script.link(2, &stranger, false)?;
    script.link_is(2, "down")?;
    script.link(1, &dialled, true)?;
    script.datagram(1, &open_hello())?;
    script.word(1, YES)?;
    for (wait, serves) in [(1_199_000, true), (60_000, false)] {
        script.wait(wait)?;
        script.find(1, &script.me.handle.clone())?;
        ensure!((script.found(1)?[37] & 8 != 0) == serves);
    }
    Ok(())
}

/// A node that no stranger has dialled sends MEET a second after its first link.
fn asks_to_be_dialled(script: &mut Script) -> Result<()> {
    script.cites("ring.md#members", &["OVL-34"]);
    script.take_part(SERVING, &[MEET])?;
    script.then(json!({ "is": "candidates", "candidates": addresses("192.0.2.7") }))?;
    let peer = script.peer()?;
    script.link(1, &peer, true)?;
    script.datagram(1, &open_hello())?;
    script.word(1, YES)?;
    script.wait(900)?;
    script.silent()?;
    script.wait(200)?;
    ensure!(script.frames(1, MEET).concat().starts_with(&[0; 8]));
    Ok(())
}
