//! The answer to `status`: the engine's reply, as far as the command reads it, and what the driver adds.
#![expect(missing_docs, reason = "the manual describes the fields")]

use tom_engine::api::reply::{
    CarrierStats, Counters, Declined, Gateway, Queues, Rendezvous, Score, Slowed,
};

use crate::answers;

answers! {
    Status {
        address: String,
        handle: String,
        name: Option<String>,
        uptime_s: u64,
        links: Vec<Link>,
        twin: Option<String>,
        doubts_grants: bool,
        has_joined: bool,
        clock_ahead_s: i64,
        role: String,
        score: Score,
        vital_signs: VitalSigns,
        slowed: Vec<Slowed>,
        slowed_by: Vec<String>,
        declines: Vec<Declined>,
        network: Network,
        counters: Counters,
        drops: Vec<DropCount>,
        queues: Option<Queues>,
        unseen_expired: u32,
        outcomes_dropped: u64,
        rendezvous: Option<Rendezvous>,
        carrier_stats: Option<Vec<CarrierStats>>,
        gateway: Option<Gateway>,
        ..DriverStatus
    }
    /// What the driver adds.
    DriverStatus {
        release: String,
        listen: String,
        /// Where the node accepts links over TCP.
        tcp: Vec<String>,
        proxy: Option<String>,
        proxy_fails: bool,
        proxy_error: Option<String>,
        /// The messages that no application has taken.
        waiting: u64,
        store: String,
        store_error: Option<String>,
        store_damage: Option<String>,
        copied: bool,
        reachability: Reachability,
        radio: Option<Radio>,
        carriers: Vec<CarrierState>,
    }
    /// A `--carrier` of `tom node`.
    CarrierState {
        name: String,
        /// Its `id` in `carrier_stats`, while it is open.
        id: Option<u32>,
        /// Why it is not open, or has no link with the peer that it names.
        error: Option<String>,
    }
    /// What the driver adds on a bus. It stands apart because a router's build has no room for it.
    BusStatus {
        bus: Option<Bus>,
    }
    Bus {
        sent: u64,
        heard: u64,
        guests: Vec<String>,
    }
    Link {
        peer: String,
        remote: String,
        tcp_remote: Option<String>,
        transport: String,
        dialed: bool,
        age_s: u64,
        rtt_us: u64,
    }
    /// The node's place in the open network.
    Network {
        neighbours: u64,
        peers: u64,
        serves: bool,
        position: Option<String>,
        homes: u64,
        no_room: bool,
        subnets: u64,
        size: u64,
        size_error_percent: u64,
        kept: u64,
        kept_bytes: u64,
    }
    VitalSigns {
        probes: u64,
        delivered_percent: Option<u64>,
        probe_delay_ms: Option<u64>,
        lost_percent: Option<u64>,
        audits_passed: u64,
        audits_failed: u64,
    }
    DropCount {
        number: u8,
        count: u64,
    }
    Reachability {
        nat: Nat,
        mapping: Mapping,
        ipv4: Option<Source>,
        ipv6: Option<Source>,
        nat64: Option<String>,
    }
    Nat {
        kind: String,
        outside: Option<String>,
        observers: u64,
    }
    /// A port that the router forwards.
    Mapping {
        state: String,
        protocol: Option<String>,
        outside: Option<String>,
    }
    /// The address that the node's packets come from.
    Source {
        address: String,
        kind: String,
    }
    Radio {
        port: String,
        modem: String,
        frequency_hz: u64,
        bandwidth_hz: u64,
        sf: u64,
        coding_rate: u64,
        power_dbm: i64,
        airtime_ms: u64,
        budget_ms: Option<u64>,
        wait_ms: u64,
        guests: Vec<String>,
        sent: u64,
        heard: u64,
        rssi_dbm: Option<i64>,
        snr_db: Option<i64>,
    }
}

impl Status {
    pub fn store_fails(&self) -> bool {
        self.driver.store == "fails"
    }

    /// Whether the node has a direct link to this address.
    pub fn has_link(&self, address: &str) -> bool {
        self.links.iter().any(|link| link.peer == address)
    }
}
