//! A node among peers that keep accounts and presence entries. See profiles-0.1.md, "Roles".

pub(super) mod accounts;
pub(super) mod audits;
pub(super) mod effects;
pub(super) mod merit;
pub(super) mod presence;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use super::Story;
use super::overlay::{ASK, NEED, NO, ONE, SERVING, YES};
use super::ring::{CLIENT, MEMBER, links, locator, position};
use crate::craft::*;
use crate::profile::Profile::Full;
use crate::record::script::Script;

const EPOCH: u64 = 600_000;
const HOUR: u64 = 3_600_000;

/// Clients do not forward, so the node sends them no requests and its hours pass quickly.
fn roles_hello(flags: u8) -> Vec<u8> {
    hello(
        if flags == CLIENT { 1 } else { 3 },
        MAX_FRAME,
        None,
        0b1_1001,
    )
}

impl Script {
    /// A peer connects from this address, if any.
    fn calls(&mut self, link: u32, peer: &Peer, flags: u8, ip: &str) -> Result<()> {
        let up = input::up(link, &peer.pk, MAX_FRAME, false);
        self.then(with(up, json!({ "observed": addresses(ip)[0] })))?;
        self.datagram(link, &roles_hello(flags))
    }

    /// A new peer connects and becomes a neighbour.
    fn enters(&mut self, link: u32, flags: u8, ip: &str) -> Result<Peer> {
        let peer = self.peer()?;
        self.calls(link, &peer, flags, ip)?;
        self.attaches(link, flags, "").map(|()| peer)
    }

    /// An input, and a pause with these further fields.
    fn pause_after(&mut self, input: Value, ms: u64, fields: Value) -> Result<()> {
        let pause = with(json!({ "ms": ms }), fields);
        self.then(with(input, json!({ "pause": pause })))?;
        self.now += ms;
        Ok(())
    }

    /// A pause in which only frames of these types are compared.
    fn pause(&mut self, ms: u64, watch: &[u8]) -> Result<()> {
        self.pause_after(input::tick(), ms, json!({ "watch": watch }))
    }

    /// Fails unless the last step put out an event of this kind with these fields.
    fn reports(&self, is: &str, fields: Value) -> Result<()> {
        let event = self.out.event(is).with_context(|| format!("no {is}"))?;
        ensure!(
            with(event.clone(), fields.clone()) == *event,
            "not {fields}"
        );
        Ok(())
    }

    fn scores(&mut self, fields: Value) -> Result<()> {
        self.then(json!({ "is": "score" }))?;
        self.reports("score", fields)
    }
}
