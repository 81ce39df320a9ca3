//! The answer to `status`: the engine's reply together with what the driver adds, as far as the command reads them.
//!
//! A field is an `Option` where the command has to tell that a node of an earlier release lacks it.

use tom::api::reply::{Counters, Queues, Score, Slowed};

use super::readable;

readable! {
    Status {
        address: String,
        handle: String,
        #[cfg_attr(not(feature = "cli"), allow(dead_code, reason = "`tom ui` shows it"))]
        name: Option<String>,
        listen: String,
        /// Where the node accepts links over TCP.
        tcp: Vec<String>,
        proxy: Option<String>,
        proxy_fails: bool,
        proxy_error: Option<String>,
        uptime_s: u64,
        links: Vec<Link>,
        /// The messages that no application has taken.
        waiting: u64,
        store: String,
        copied: bool,
        twin: Option<String>,
        doubts_grants: bool,
        clock_ahead_s: i64,
        role: Option<String>,
        score: Score,
        vital_signs: VitalSigns,
        slowed: Vec<Slowed>,
        slowed_by: Vec<String>,
        network: Network,
        counters: Counters,
        drops: Vec<DropCount>,
        queues: Option<Queues>,
        reachability: Option<Reachability>,
        radio: Option<Radio>,
    }
    Link {
        peer: String,
        remote: String,
        tcp_remote: Option<String>,
        transport: Option<String>,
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
        homes: Option<u64>,
        no_room: bool,
        subnets: u64,
        size: u64,
        size_error_percent: u64,
        kept: u64,
        kept_bytes: u64,
    }
    VitalSigns {
        probes: Option<u64>,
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
        outside: String,
        observers: u64,
    }
    /// A port that the router forwards.
    Mapping {
        state: String,
        protocol: String,
        outside: String,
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
        power_dbm: i64,
        airtime_ms: u64,
        budget_ms: Option<u64>,
        wait_ms: u64,
        guests: Vec<String>,
        sent: u64,
        heard: u64,
        rssi_dbm: Option<i64>,
        snr_db: i64,
    }
}

impl Status {
    pub(crate) fn store_fails(&self) -> bool {
        self.store == "fails"
    }

    /// Whether the node has a direct link to this address.
    pub(crate) fn has_link(&self, address: &str) -> bool {
        self.links.iter().any(|link| link.peer == address)
    }
}
