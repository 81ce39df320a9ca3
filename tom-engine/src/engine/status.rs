//! Gathers the reply to `status`.

use alloc::string::{String, ToString};

use tom_core::error::DropReason;
use tom_core::identity::Keys;

use super::Engine;
use super::declines::Declines;
use crate::HAS_STREAMS;
use crate::api::Address;
use crate::api::reply::{DropCount, Gateway, LinkStatus, Status, Table};

impl<K: Keys> Engine<K> {
    /// The node's status, as the request `status` returns it.
    pub fn status(&mut self) -> Status {
        let base = &self.messenger.base;
        let links = self.links().map(|(_, link)| LinkStatus {
            peer: link.peer.into(),
            remote: if link.has_address() {
                link.remote.to_string()
            } else {
                String::new()
            },
            transport: link.transport.name(),
            dialed: link.dialed,
            age_s: base.now.since(link.since).as_secs(),
        });
        let drops = DropReason::ALL.iter().map(|reason| DropCount {
            number: reason.code(),
            reason: reason.name(),
            count: base.node.stats().drops(*reason),
        });
        let tables = base.node.table_usage().map(|usage| Table {
            table: usage.table.name(),
            len: usage.len,
            high_water: usage.high_water,
            capacity: usage.capacity,
        });
        let links = links.collect();
        let tables = tables.collect();
        let drops = drops.filter(|drops| drops.count > 0).collect();
        let candidates = self.candidates().iter().map(ToString::to_string).collect();
        let twin = self.twin().map(Address);
        let has_joined = self.messenger.network.knows_whom_to_dial();
        let doubts_grants = HAS_STREAMS && self.doubts_grants();
        let rendezvous = self.messenger.rendezvous.status(base.now);
        let carriers = &self.messenger.network.carriers;
        let carrier_stats = (!carriers.is_unused()).then(|| carriers.stats(base.now));
        let queues = self.queues();
        let declines = Declines::of(&mut self.messenger).list();
        let base = &mut self.messenger.base;
        let gateway = base.gateway().filter(|it| it.is_carried).map(|it| Gateway {
            address: it.peer.into(),
            depth: it.depth,
            holds_mail: it.holds_mail,
            gives_time: it.depth > 0,
        });
        let (unseen_expired, outcomes_dropped) = base.count_outcomes();
        Status {
            address: base.address().into(),
            handle: base.address().handle().to_string(),
            name: base.name(),
            uptime_s: base.now.since(base.started).as_secs(),
            links,
            candidates,
            twin,
            doubts_grants,
            has_joined,
            clock_ahead_s: base.node.clock_ahead(),
            role: base.node.role().into(),
            score: base.node.score().into(),
            vital_signs: base.node.vital_signs().into(),
            network: base.node.network_status().into(),
            counters: base.node.stats().into(),
            drops,
            tables,
            queues,
            unseen_expired,
            outcomes_dropped,
            declines,
            rendezvous,
            carrier_stats,
            gateway,
            slowed: self.messenger.pacing.slowed(base.now),
            slowed_by: self.messenger.pacing.slowed_by(base.now),
        }
    }
}
