//! Messages between any two nodes, the port or real ones.

use anyhow::Result;
use serde_json::{Value, json};
use tom_core::api::{MessageState, Protection};
use tom_engine::Message;
use tom_engine::api::{self, request};
use tom_sim::sim::Event;

use super::{Network, PORT};
use crate::behaviour::{SECOND, check_always};
use crate::craft::{Draw, hex};

/// Less than the 5 s after which a sender turns to custody, or stops waiting for a pair key.
pub(super) const PROMPTLY: u64 = 4_500;

pub(super) struct Mail {
    from: u32,
    to: u32,
    pub(super) payload: Vec<u8>,
    id: Value,
}

impl Network {
    pub(super) fn send(&mut self, from: u32, to: u32) -> Result<Mail> {
        self.send_bytes(from, to, 16)
    }

    pub(super) fn send_bytes(&mut self, from: u32, to: u32, len: usize) -> Result<Mail> {
        let payload = self.node.rng.bytes(len);
        self.node
            .note(&format!("node {from} sends node {to} {}", hex(&payload)));
        let id = if from == PORT {
            self.node.send(&self.pk(to)?, &payload, Value::Null)?
        } else {
            json!(hex(&self.sim.send(from, to, &payload)?.0))
        };
        self.settle()?;
        Ok(Mail {
            from,
            to,
            payload,
            id,
        })
    }

    pub(super) fn pk(&self, node: u32) -> Result<String> {
        Ok(hex(self.sim.address(node)?.0.as_bytes()))
    }

    pub(super) fn events_at(&self, node: u32) -> impl Iterator<Item = &Event> {
        self.events
            .iter()
            .filter(move |(at, _)| *at == node)
            .map(|(_, event)| event)
    }

    fn inbox(&self, node: u32) -> impl Iterator<Item = &Message> {
        self.events_at(node).filter_map(|event| {
            if let Event::Message(it) = event {
                Some(it)
            } else {
                None
            }
        })
    }

    /// What a node's application has got, in order.
    pub(super) fn payloads(&self, node: u32) -> Vec<Vec<u8>> {
        if node == PORT {
            return self.node.payloads();
        }
        self.inbox(node).map(|it| it.payload.clone()).collect()
    }

    pub(super) fn has_arrived(&self, mail: &Mail) -> bool {
        self.payloads(mail.to).contains(&mail.payload)
    }

    pub(super) fn came_hybrid(&self, mail: &Mail) -> bool {
        if mail.to == PORT {
            return self.node.delivery(&mail.payload)["protection"] == "hybrid";
        }
        self.inbox(mail.to)
            .any(|it| it.payload == mail.payload && it.protection == Protection::Hybrid)
    }

    pub(super) fn is_proven(&self, mail: &Mail) -> bool {
        if mail.from == PORT {
            return self.node.has_proof(&mail.id);
        }
        self.events_at(mail.from).any(|event| {
            matches!(event, Event::Report(api::Event::Message { id, state, .. })
                if state.0 == MessageState::Delivered && mail.id == hex(&id.0))
        })
    }

    /// Each message has to arrive within the limit.
    pub(super) fn expect_arrival(
        &mut self,
        rule: &'static str,
        mail: &[Mail],
        limit: u64,
    ) -> Result<()> {
        self.expect(rule, mail, limit, ("arrive", Self::has_arrived))
    }

    /// Each message has to be proven within the limit, and truly so.
    pub(super) fn expect_proof(
        &mut self,
        rule: &'static str,
        mail: &[Mail],
        limit: u64,
    ) -> Result<()> {
        self.expect(rule, mail, limit, ("be proven", Self::is_proven))?;
        // A recipient may hold a stored message back for an earlier one.
        self.expect_arrival("DLV-15", mail, 10 * SECOND)
    }

    fn expect(
        &mut self,
        rule: &'static str,
        mail: &[Mail],
        limit: u64,
        (what, holds): (&str, fn(&Self, &Mail) -> bool),
    ) -> Result<()> {
        // A timer may take twice as long as the reference's, and a prompt message waits for none.
        let limit = if limit == PROMPTLY { limit } else { 2 * limit };
        let end = self.node.now + limit;
        for it in mail {
            let is_in_time = self.within(end.saturating_sub(self.node.now), |network| {
                holds(network, it)
            })?;
            let expected = format!(
                "a message from node {} to node {} to {what} within {limit} ms (the port is node 0)",
                it.from, it.to
            );
            check_always(rule, is_in_time, &expected)?;
        }
        Ok(())
    }

    pub(super) fn deliver(&mut self, rule: &'static str, from: u32, to: u32) -> Result<()> {
        let mail = self.send(from, to)?;
        self.expect_proof(rule, &[mail], PROMPTLY)
    }

    /// A client that has had nothing to do with the port.
    pub(super) fn stranger(&mut self) -> Result<u32> {
        let linked = self.linked();
        if let Some(at) = self.clients.iter().position(|it| !linked.contains(it)) {
            return Ok(self.clients.remove(at));
        }
        let identity = self.node.rng.peer()?;
        self.add_client(&identity)
    }

    /// One stranger reaches the port at once, and the port another.
    pub(super) fn meet_strangers(&mut self, rule: &'static str) -> Result<()> {
        let (sender, recipient) = (self.stranger()?, self.stranger()?);
        self.deliver(rule, sender, PORT)?;
        self.deliver(rule, PORT, recipient)
    }

    /// The real members that hold mail.
    pub(super) fn holders(&mut self) -> Result<Vec<u32>> {
        let mut holders = Vec::new();
        for member in self.running_members() {
            if self
                .sim
                .ask_at_once(member, request::Status::new())?
                .network
                .kept
                > 0
            {
                holders.push(member);
            }
        }
        self.node.note(&format!("the nodes {holders:?} hold mail"));
        Ok(holders)
    }
}
