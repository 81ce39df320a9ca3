//! A node among peers that route. Each story leaves it only one choice. Spec: ring.

pub(super) mod lists;
pub(super) mod messages;
pub(super) mod requests;

use std::net::IpAddr;

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::Story;
use super::overlay::{NEED, ONE, SERVING};
use crate::craft::*;
use crate::profile::Profile::Full;
use crate::record::script::Script;

/// The flags of LINKS from a neighbour that needs its link.
pub(super) const CLIENT: u8 = 2;
pub(super) const MEMBER: u8 = 3;

/// Watches routed FINDs and all replies.
const FINDS: &[u8] = &[ROUTE, FIND, REPLY];

/// The locator of a computer with these addresses.
pub(super) fn locator(ips: &str) -> Result<Vec<u8>> {
    let mut bytes = cat![[3], [0; 6], [ips.split_whitespace().count() as u8]];
    for ip in ips.split_whitespace() {
        bytes.extend(match ip.parse()? {
            IpAddr::V4(ip) => cat![[4, 6], ip.octets()],
            IpAddr::V6(ip) => cat![[6, 18], ip.octets()],
        });
        bytes.extend(4_711_u16.to_le_bytes());
    }
    Ok(bytes)
}

/// A LINKS frame. `versions` are `since` and `version`.
pub(super) fn links(
    flags: u8,
    versions: [u32; 2],
    ips: &str,
    slots: &[Vec<u8>],
) -> Result<Vec<u8>> {
    let head = cat![[flags], versions.map(u32::to_le_bytes).concat()];
    let body = cat![head, locator(ips)?, [slots.len() as u8], slots.concat()];
    Ok(frame(LINKS, &body))
}

/// A slot for a node that is not a member.
fn slot(number: u8, peer: &Peer) -> Vec<u8> {
    cat![[number, 5], [0; 4], peer.handle[..4]]
}

pub(super) fn position(peer: &Peer, ips: &str) -> Result<u64> {
    let ask = json!({ "handle": hex(&peer.handle), "candidates": addresses(ips) });
    let bytes = unhex(&inspect("position", &ask)?["position"])?;
    Ok(u64::from_be_bytes(bytes.as_slice().try_into()?))
}

fn find(handle: &[u8]) -> Vec<u8> {
    frame(FIND, &cat![[0; 4], handle])
}

/// A FOUND with one peer record.
pub(super) fn found(record: &[u8]) -> Vec<u8> {
    frame(FOUND, &cat![[0, 0, 0, 0, 1], record, [0]])
}

impl Script {
    /// The HELLO of a full node that routes.
    fn ring_hello(&mut self, link: u32) -> Result<()> {
        self.datagram(link, &hello(3, MAX_FRAME, None, 9))
    }

    /// A linked peer becomes a neighbour, with an empty list.
    pub(super) fn attaches(&mut self, link: u32, flags: u8, ips: &str) -> Result<()> {
        let list = links(flags, [0, 1], ips, &[])?;
        self.datagram(link, &cat![frame(NEIGHBOUR, &[NEED]), list])
    }

    /// A new peer that routes connects and becomes a neighbour.
    pub(super) fn joins(&mut self, link: u32, flags: u8, ips: &str) -> Result<Peer> {
        let peer = self.peer()?;
        self.link(link, &peer, false)?;
        self.ring_hello(link)?;
        self.attaches(link, flags, ips).map(|()| peer)
    }

    /// A member becomes a neighbour, and the node has time to make it a home.
    pub(super) fn home(&mut self, link: u32) -> Result<Peer> {
        let peer = self.joins(link, MEMBER, "")?;
        self.wait(500)?;
        self.datagram(link, &ping(1)).map(|()| peer)
    }

    /// The record of a peer that routes. With an address, it serves.
    fn ring_record(&self, of: &Peer, ips: &str) -> Result<Vec<u8>> {
        let serves = !ips.is_empty();
        let fields = json!({ "serves": serves, "addresses": addresses(ips), "routes": true });
        self.signed_beat(of, fields)
    }

    /// A request arrives. Returns its nonce.
    fn request(&mut self, link: u32, hop: u8, target: &[u8], inner: &[u8]) -> Result<Vec<u8>> {
        let nonce = self.bytes(4);
        self.datagram(link, &frame(ROUTE, &cat![nonce, [hop], target, inner]))?;
        Ok(nonce)
    }

    /// A request arrives over link 1. Returns the node's own answer.
    fn answer_to(&mut self, hop: u8, target: &[u8], inner: &[u8]) -> Result<Vec<u8>> {
        let head = cat![self.request(1, hop, target, inner)?, [hop], self.me.handle];
        let reply = self.frames(1, REPLY).concat();
        Ok(reply.strip_prefix(&*head).context("no REPLY")?.to_vec())
    }

    /// A FIND arrives. Returns its out-link, or `None` if the node answers it.
    fn way(&mut self, link: u32, target: &[u8]) -> Result<Option<u32>> {
        let nonce = self.request(link, 9, target, &find(target))?;
        let forwarded = [cat![nonce, [8], target, find(target)]];
        let next = (1..=16).find(|it| self.frames(*it, ROUTE) == forwarded);
        ensure!(next.is_some() == self.frames(link, REPLY).is_empty());
        Ok(next)
    }

    /// The nonce and the inner frame of the node's own request over link 1.
    pub(super) fn requested(&self, target: &[u8]) -> Result<(Vec<u8>, Vec<u8>)> {
        let body = self.frames(1, ROUTE).pop().context("no ROUTE")?;
        ensure!(body[4..13] == cat![[16], target]);
        Ok((body[..4].to_vec(), body[13..].to_vec()))
    }

    /// A distant member's answer arrives.
    pub(super) fn replies(&mut self, link: u32, nonce: &[u8], inner: &[u8]) -> Result<()> {
        self.datagram(link, &frame(REPLY, &cat![nonce, [5], [7; 8], inner]))
    }
}
