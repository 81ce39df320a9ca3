//! A machine, and its engine while that runs.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};

use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::time::{Instant, UnixTime};
use tom_core::wire::Reference;
use tom_engine::api::RequestId;
use tom_engine::{Engine, Setup};

use super::adversary::Filter;
use super::carriers::Plug;
use super::disk::{Clocks, Disk, RestoreOrder};
use super::kinds::Uplink;
use super::reader::Reader;
use super::requests::Pending;
use super::sockets::Sockets;
use super::tap::{Heard, Shared};
use super::uptime::Uptime;
use crate::draw::Chance;
use crate::engine::Key;
use crate::net::clock::Clock;
use crate::net::sleep::Duty;
use crate::scenario::model::{Dist, Nat};
use crate::time::{Span, Time};

/// Sets the source of a node's own entries apart from that of its packets. Of entries at one moment, they come after
/// all packets, so none comes before the entry that has caused it.
const OWN_ENTRIES: u32 = 1 << 31;

/// What kind of node a host is.
pub(crate) struct Machine {
    /// The name of its profile.
    pub(crate) class: String,
    /// What its current run is built from.
    pub(crate) setup: Setup,
    /// What its runs are built from, unless they have other settings.
    pub(crate) usual: Setup,
    /// A binding's `Engine` drives it, and not `tom node`.
    pub(crate) is_program: bool,
    pub(crate) restore_order: RestoreOrder,
    /// The seed nodes, once its user has named them.
    pub(crate) seeds: Vec<(PublicKey, SocketAddr)>,
    pub(crate) nat: Nat,
    /// Without it, only carriers reach it.
    pub(crate) has_udp: bool,
    pub(crate) uplink: Option<Uplink>,
    /// Its user has chosen the rendezvous.
    pub(crate) uses_board: bool,
    pub(crate) clock: Clock,
    /// When it sleeps: its cycle, and its phase in that.
    pub(crate) duty: Option<(Duty, Span)>,
    /// How long its application takes to confirm a message.
    pub(crate) takes_after_ms: Dist,
    /// The chance that it marks one as read.
    pub(crate) reads: Chance,
}

impl Machine {
    pub(crate) fn new(setup: Setup, nat: Nat) -> Self {
        Self {
            class: "node".to_owned(),
            usual: setup.clone(),
            setup,
            is_program: false,
            restore_order: RestoreOrder::ByKey,
            seeds: Vec::new(),
            nat,
            has_udp: true,
            uplink: None,
            uses_board: false,
            clock: Clock::new(0, Some(0)),
            duty: None,
            takes_after_ms: Dist::Constant(0.0),
            reads: Chance::NEVER,
        }
    }

    /// Others can dial it, so it may relay for them, hold their mail and keep their entries.
    pub(crate) const fn is_relay(&self) -> bool {
        matches!(self.nat, Nat::None | Nat::FullCone)
    }

    /// Whether its current run has the store of `tom node`.
    pub(crate) fn has_real_store(&self) -> bool {
        let is_tom_node = !self.is_program && self.restore_order == RestoreOrder::AsWritten;
        let has_store = self.setup.settings.durable || self.setup.config.stores_decisions;
        is_tom_node && has_store && self.clock.wall_ms(Time::ZERO).is_some()
    }

    /// Whether it stays linked with the seed nodes, as with `--peer` or a binding's `peer`. Others only join there.
    pub(crate) const fn keeps_seeds(&self) -> bool {
        self.is_program || self.setup.settings.open.is_none()
    }
}

pub(crate) struct Host {
    pub(super) node: u32,
    pub(crate) keys: SoftKeys,
    pub(crate) machine: Machine,
    pub(super) engine: Option<Box<Engine<SoftKeys>>>,
    pub(super) sockets: Sockets,
    pub(super) plugs: Vec<Plug>,
    pub(crate) unplugged_until: Time,
    pub(crate) disk: Disk,
    /// `None` until it first turns into an adversary.
    pub(super) filter: Option<Filter>,
    /// By the engine's own ids.
    pub(crate) requests: BTreeMap<RequestId, Pending>,
    /// The last invite that it has made.
    pub(super) invite: String,
    pub(crate) starts: u32,
    pub(crate) started_at: Time,
    pub(crate) asleep_until: Time,
    /// Its application confirms no message earlier.
    pub(crate) reads_from: Time,
    pub(super) reader: Reader,
    pub(super) wake_at: Time,
    /// When it is next told the wall time.
    pub(super) clock_at: Time,
    /// Counts the entries that it has put into the queue.
    sequence: u32,
    /// It never works ahead of other nodes.
    pub(super) stays_in_step: bool,
    /// The time of the last entry that it has taken ahead of them.
    pub(super) ran_until: Time,
    pub(super) heard: Shared<Vec<Heard>>,
    /// Who has sent it, and when.
    pub(super) last_packet: Option<(u32, Time)>,
    /// Its messages that may wait for a pair key, each with its number.
    pub(super) awaiting_key: BTreeMap<Reference, u32>,
    pub(crate) uptime: Uptime,
    pub(crate) packets_sent: u64,
    /// With IP and UDP headers, as are those received.
    pub(crate) bytes_sent: u64,
    pub(crate) bytes_received: u64,
}

impl Host {
    pub(super) fn new(node: u32, keys: SoftKeys, ip: Ipv4Addr, machine: Machine) -> Self {
        Self {
            node,
            keys,
            sockets: Sockets::new(ip, machine.nat),
            machine,
            engine: None,
            plugs: Vec::new(),
            unplugged_until: Time::ZERO,
            disk: Disk::default(),
            filter: None,
            requests: BTreeMap::new(),
            invite: String::new(),
            starts: 0,
            started_at: Time::ZERO,
            asleep_until: Time::ZERO,
            reads_from: Time::ZERO,
            reader: Reader::default(),
            wake_at: Time::NEVER,
            clock_at: Time::ZERO,
            sequence: 0,
            stays_in_step: false,
            ran_until: Time::ZERO,
            heard: Shared::default(),
            last_packet: None,
            awaiting_key: BTreeMap::new(),
            uptime: Uptime::default(),
            packets_sent: 0,
            bytes_sent: 0,
            bytes_received: 0,
        }
    }

    pub(crate) fn address(&self) -> PublicKey {
        *self.keys.public()
    }

    pub(crate) const fn is_up(&self) -> bool {
        self.engine.is_some()
    }

    pub(super) fn runs(&self, now: Time) -> bool {
        self.is_up() && self.asleep_until <= now
    }

    /// Whether its work depends on others at the same moment, through a carrier or as an adversary.
    pub(super) const fn shares_state(&self) -> bool {
        !self.plugs.is_empty() || self.filter.is_some()
    }

    pub(super) const fn next_key(&mut self, at: Time) -> Key {
        self.sequence = self.sequence.wrapping_add(1);
        Key::new(at, OWN_ENTRIES | self.node, self.sequence)
    }

    pub(crate) fn running(&self) -> Option<&Engine<SoftKeys>> {
        self.engine.as_deref()
    }

    /// `later_ms` is how much later than usual the run is dated.
    pub(super) fn clocks(&self, now: Time, later_ms: u64) -> Clocks {
        let unix_ms = self.machine.clock.wall_ms(now).unwrap_or(0);
        Clocks {
            time: now,
            instant: self.instant(now),
            unix: UnixTime::from_secs(unix_ms.saturating_add(later_ms) / 1_000),
        }
    }

    pub(super) const fn instant(&self, now: Time) -> Instant {
        Instant::from_millis(self.machine.clock.local_ms(now))
    }
}
