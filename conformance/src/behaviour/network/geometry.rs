//! Where the nodes stand on the ring. Spec: ring, "Members" and "Links".

use std::collections::BTreeSet;

use anyhow::Result;
use serde_json::json;

use super::links::candidate;
use super::{Network, PORT};
use crate::craft::{Draw, Peer, hex, inspect, unhex};

fn point(bytes: &[u8]) -> Result<u64> {
    Ok(u64::from_be_bytes(bytes.try_into()?))
}

fn distance(a: u64, b: u64) -> u64 {
    a.wrapping_sub(b).min(b.wrapping_sub(a))
}

impl Network {
    pub(super) fn handle(&self, node: u32) -> Result<u64> {
        point(&self.sim.address(node)?.0.handle().0)
    }

    pub(super) fn position(&self, node: u32) -> Result<u64> {
        let handle = hex(&self.handle(node)?.to_be_bytes());
        let ask = json!({ "handle": handle, "candidates": [candidate(self.sim.socket(node))] });
        point(&unhex(&inspect("position", &ask)?["position"])?)
    }

    /// The two nearest real members on each side of a point.
    pub(super) fn members_around(&self, point: u64) -> Result<BTreeSet<u32>> {
        let mut clockwise = BTreeSet::new();
        for member in self.running_members() {
            clockwise.insert((self.position(member)?.wrapping_sub(point), member));
        }
        let both_ends = clockwise
            .iter()
            .take(2)
            .chain(clockwise.iter().rev().take(2));
        Ok(both_ends.map(|(_, member)| *member).collect())
    }

    pub(super) fn leaf_set(&self) -> Result<BTreeSet<u32>> {
        self.members_around(self.position(PORT)?)
    }

    /// The members among which the port has to choose its homes.
    pub(super) fn possible_homes(&self) -> Result<BTreeSet<u32>> {
        self.members_around(self.handle(PORT)?)
    }

    /// An identity whose nearest member is the port.
    pub(super) fn identity_at_port(&mut self) -> Result<Peer> {
        let own = self.position(PORT)?;
        let others: Vec<_> = self
            .leaf_set()?
            .into_iter()
            .map(|it| self.position(it))
            .collect::<Result<_>>()?;
        loop {
            let identity = self.node.rng.peer()?;
            let handle = point(&identity.handle)?;
            if others
                .iter()
                .all(|other| distance(handle, own) < distance(handle, *other))
            {
                return Ok(identity);
            }
        }
    }
}
