//! Capacities and the relations between them.

use crate::config::{CARRIED_BY_ALL, Profile, Settings};
use crate::egress::JOBS_PER_INPUT;
use crate::error::{ConfigError, TableName};

/// How many entries each table has. Spec MEM-1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Capacities {
    /// Links to neighbours.
    pub links: u32,
    /// Contacts whose keys this node knows.
    pub contacts: u32,
    /// End-to-end sessions.
    pub sessions: u32,
    /// Handshakes waiting for their answer.
    pub pending: u32,
    /// Messages of this node that are not settled.
    pub outbox: u32,
    /// References and secrets kept for late proofs.
    pub proofs: u32,
    /// Messages waiting for the application.
    pub inbox: u32,
    /// Decrypted 0-RTT messages, until they expire.
    pub opened: u32,
    /// Messages delivered in a session, remembered so that a copy that was sealed again is recognised.
    pub delivered: u32,
    /// Envelopes being forwarded.
    pub forwards: u32,
    /// Return routes of forwarded envelopes.
    pub returns: u32,
    /// Destinations with a known route.
    pub routes: u32,
    /// Reachability probes in progress.
    pub asks: u32,
    /// Outputs waiting for `poll_output`.
    pub jobs: u32,
    /// Payload blocks of 256 bytes.
    pub blocks: u32,
    /// The longest envelope sealed here, in bytes.
    pub scratch: u32,
}

impl Capacities {
    setters! {
        links: u32,
        contacts: u32,
        sessions: u32,
        pending: u32,
        outbox: u32,
        proofs: u32,
        inbox: u32,
        opened: u32,
        delivered: u32,
        forwards: u32,
        returns: u32,
        routes: u32,
        asks: u32,
        jobs: u32,
        blocks: u32,
        scratch: u32,
    }

    /// Capacities for a computer that takes part fully. They need about 7 MB.
    #[must_use]
    pub const fn desktop() -> Self {
        Self {
            links: 256,
            contacts: 1_024,
            sessions: 1_024,
            pending: 256,
            outbox: 1_024,
            proofs: 2_048,
            inbox: 1_024,
            opened: 4_096,
            delivered: 4_096,
            forwards: 512,
            returns: 8_192,
            routes: 2_048,
            asks: 64,
            jobs: 8_192,
            blocks: 8_192,
            scratch: 65_533,
        }
    }

    /// Capacities for a machine that relays for thousands of nodes.
    #[must_use]
    pub const fn server() -> Self {
        Self {
            links: 4_096,
            contacts: 65_536,
            sessions: 65_536,
            pending: 4_096,
            outbox: 16_384,
            proofs: 65_536,
            inbox: 4_096,
            opened: 65_536,
            delivered: 65_536,
            forwards: 4_096,
            returns: 65_536,
            routes: 65_536,
            asks: 256,
            jobs: 65_536,
            blocks: 65_536,
            scratch: 65_533,
        }
    }

    /// Capacities for a home router: 512 messages of a kilobyte, sent or received.
    #[must_use]
    pub const fn router() -> Self {
        Self {
            links: 64,
            contacts: 256,
            sessions: 64,
            pending: 32,
            outbox: 512,
            proofs: 1_024,
            inbox: 512,
            opened: 1_024,
            delivered: 1_024,
            forwards: 128,
            returns: 2_048,
            routes: 512,
            asks: 16,
            jobs: 3_072,
            blocks: 3_840,
            scratch: 65_533,
        }
    }

    /// Capacities for a phone: few contacts at a time, and messages of full length.
    #[must_use]
    pub const fn phone() -> Self {
        Self {
            links: 16,
            contacts: 256,
            sessions: 128,
            pending: 32,
            outbox: 128,
            proofs: 512,
            inbox: 128,
            opened: 1_024,
            delivered: 1_024,
            forwards: 64,
            returns: 1_024,
            routes: 256,
            asks: 16,
            jobs: 1_024,
            blocks: 1_024,
            scratch: 65_533,
        }
    }

    /// Capacities for a full node in a simulator. It needs at most 16 KB while it is idle on `Heap::on_demand`.
    #[must_use]
    pub const fn sim_full() -> Self {
        Self {
            links: 32,
            contacts: 64,
            sessions: 32,
            pending: 16,
            outbox: 32,
            proofs: 128,
            inbox: 32,
            opened: 256,
            delivered: 256,
            forwards: 64,
            returns: 512,
            routes: 128,
            asks: 16,
            jobs: 512,
            blocks: 256,
            scratch: CARRIED_BY_ALL,
        }
    }

    /// Capacities for one of very many nodes in a simulator. It needs at most 8 KB while it is idle on
    /// `Heap::on_demand`.
    #[must_use]
    pub const fn sim_light() -> Self {
        Self {
            links: 8,
            contacts: 16,
            sessions: 8,
            pending: 4,
            outbox: 8,
            proofs: 16,
            inbox: 8,
            opened: 64,
            delivered: 64,
            forwards: 8,
            returns: 64,
            routes: 32,
            asks: 4,
            jobs: 128,
            blocks: 48,
            scratch: CARRIED_BY_ALL,
        }
    }

    /// The smallest tables allowed, apart from a [`Sensor`](super::Sensor)'s. They are safe, but delivery suffers. Spec MEM-2.
    #[must_use]
    pub const fn minimum() -> Self {
        Self {
            links: 2,
            contacts: 16,
            sessions: 4,
            pending: 2,
            outbox: 8,
            proofs: 16,
            inbox: 4,
            opened: 64,
            delivered: 64,
            forwards: 2,
            returns: 16,
            routes: 16,
            asks: 2,
            jobs: 96,
            blocks: 48,
            scratch: CARRIED_BY_ALL,
        }
    }

    /// The buffer length that suffices for every output, in bytes.
    #[must_use]
    pub const fn max_output(&self) -> usize {
        let frame = self.scratch as usize + crate::egress::FRAME_EXTRA;
        if !cfg!(feature = "records") {
            return frame;
        }
        let record = self.scratch as usize + crate::delivery::record::RECORD_OVERHEAD;
        let session = crate::session::record::SESSION_RECORD;
        let longest = if frame > record { frame } else { record };
        if longest > session { longest } else { session }
    }

    /// Jobs needed so that every entry's own output finds room whatever else waits.
    const fn jobs_needed(&self) -> u32 {
        let entries = 2 * self.outbox + 2 * self.inbox + self.forwards + 3 * self.links;
        entries + 4 * JOBS_PER_INPUT
    }

    /// The first table that is too small, by itself or in relation to the others.
    #[must_use]
    pub const fn broken(&self) -> Option<TableName> {
        let sensor = super::Sensor::CAPACITIES;
        let is_sensor = self.links == sensor.links && self.outbox == sensor.outbox;
        let least = if is_sensor { sensor } else { Self::minimum() };
        if self.links < least.links {
            return Some(TableName::Links);
        }
        if self.contacts < least.contacts {
            return Some(TableName::Contacts);
        }
        if self.sessions < least.sessions {
            return Some(TableName::Sessions);
        }
        if self.pending < least.pending {
            return Some(TableName::Pending);
        }
        if self.outbox < least.outbox {
            return Some(TableName::Outbox);
        }
        if self.proofs < 2 * self.outbox {
            return Some(TableName::Proofs);
        }
        if self.inbox < least.inbox {
            return Some(TableName::Inbox);
        }
        if self.opened < least.opened {
            return Some(TableName::Opened);
        }
        if self.delivered < least.delivered {
            return Some(TableName::Delivered);
        }
        if self.forwards < 1 {
            return Some(TableName::Forwards);
        }
        if self.returns < self.forwards {
            return Some(TableName::Returns);
        }
        if self.routes < 4 * self.links {
            return Some(TableName::Routes);
        }
        if self.asks < 1 {
            return Some(TableName::Asks);
        }
        if self.jobs < self.jobs_needed() {
            return Some(TableName::Jobs);
        }
        if self.blocks < self.scratch.div_ceil(256) + self.outbox {
            return Some(TableName::Blocks);
        }
        None
    }

    pub(crate) fn check(&self, config: &Settings) -> Result<(), ConfigError> {
        if let Some(table) = self.broken() {
            return Err(ConfigError::Capacity(table));
        }
        if self.scratch < config.max_envelope {
            return Err(ConfigError::StorageTooSmall);
        }
        if self.scratch > crate::config::MAX_ENVELOPE {
            return Err(ConfigError::MaxFrame);
        }
        let relays = match config.profile {
            Profile::Leaf => false,
            Profile::Relay | Profile::Full => true,
        };
        if relays && self.forwards < Self::minimum().forwards {
            return Err(ConfigError::Capacity(TableName::Forwards));
        }
        Ok(())
    }
}
