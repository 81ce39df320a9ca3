//! What an application can know of a node without asking it.

use tom_core::error::TableName;
use tom_engine::Peer;

use super::{Error, Sim};
use crate::check::Told;
use crate::time::{Span, Time};

const ONE_PACKET: u32 = 1_200;

/// What the [faults](super::Fault) so far have made of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NodeState {
    /// It has started and not stopped. It may be asleep.
    pub is_up: bool,
    /// How often it has started.
    pub starts: u32,
    /// When it last started.
    pub started_at: Time,
    /// When it wakes, or last woke.
    pub asleep_until: Time,
    /// Its disk takes no writes.
    pub is_disk_full: bool,
}

impl Sim {
    /// A node's state, also while it is down.
    ///
    /// # Errors
    /// There is no such node.
    pub fn state(&self, node: u32) -> Result<NodeState, Error> {
        self.ensure_exists(node)?;
        let host = self.host(node);
        Ok(NodeState {
            is_up: host.is_up(),
            starts: host.starts,
            started_at: host.started_at,
            asleep_until: host.asleep_until,
            is_disk_full: host.disk.is_in_trouble(),
        })
    }

    /// Whether a node is up and awake.
    #[must_use]
    pub fn runs(&self, node: u32) -> bool {
        let host = self.hosts.get(node as usize);
        host.is_some_and(|host| host.runs(self.now))
    }

    /// The bytes of all packets, with their headers.
    pub(crate) fn bytes_sent(&self) -> u64 {
        self.hosts.iter().map(|host| host.bytes_sent).sum()
    }

    /// How long a message's recipient has been online within the message's life so far.
    pub(crate) fn recipient_online(&self, told: &Told) -> Span {
        let uptime = &self.host(told.to).uptime;
        uptime.between(told.accepted, told.ends.min(self.now))
    }

    /// Whether it was online when the message was sent.
    pub(crate) fn was_recipient_online(&self, told: &Told) -> bool {
        let uptime = &self.host(told.to).uptime;
        uptime.between(told.accepted, told.accepted.plus(Span(1))) > Span::ZERO
    }

    /// How long it was online until it had the message.
    pub(crate) fn online_wait(&self, told: &Told) -> Option<Span> {
        Some(
            self.host(told.to)
                .uptime
                .between(told.accepted, told.delivered?),
        )
    }

    pub(crate) fn is_in_ring(&mut self, node: u32) -> bool {
        let is_awake = self.runs(node);
        let engine = self.host_mut(node).engine.as_mut().filter(|_| is_awake);
        engine.is_some_and(|engine| engine.core().network_status().position.is_some())
    }

    pub(crate) fn is_pinned(&mut self, node: u32, peer: u32) -> bool {
        let peer = self.host(peer).address();
        let engine = self.host_mut(node).engine.as_mut();
        let pair = engine.and_then(|engine| engine.core().pair_status(&peer));
        pair.is_some_and(|pair| pair.is_pinned)
    }

    /// Whether a running node has anything in its outbox or its custody.
    pub(crate) fn has_waiting_mail(&mut self) -> bool {
        let engines = self.hosts.iter_mut().flat_map(|host| &mut host.engine);
        let mut tables = engines.flat_map(|engine| engine.core().table_usage());
        tables.any(|it| matches!(it.table, TableName::Outbox | TableName::Custody) && it.len > 0)
    }

    /// Whether a long message or more than a few short ones are under way, or wait for a node.
    pub(crate) fn has_backlog(&mut self) -> bool {
        let truth = &self.ledger.truth;
        let open = (0..self.node_count()).flat_map(|node| truth.open_of(node));
        let mut open = open.filter_map(|(number, _)| truth.get(number));
        if open.any(|told| told.len > ONE_PACKET) {
            return true;
        }
        let engines = self.hosts.iter_mut().flat_map(|host| &mut host.engine);
        let unsettled = Vec::from_iter(engines.flat_map(|engine| engine.core().unsettled()));
        // The copies of a post are no messages of the ledger.
        let has_long_post = unsettled.iter().any(|message| message.len > ONE_PACKET);
        has_long_post || unsettled.len() > 2 * self.hosts.len()
    }

    /// A node's address with that of its socket, which is private behind a NAT.
    ///
    /// # Errors
    /// There is no such node.
    pub fn peer(&self, node: u32) -> Result<Peer, Error> {
        self.ensure_exists(node)?;
        let host = self.host(node);
        Ok(Peer::at(host.address(), &[host.sockets.local()]))
    }
}
