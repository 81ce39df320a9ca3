//! The reply to `status`.

use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::report;
use tom_core::stats::Stats;
use tom_core::time::Span;

use super::reply::replies;
use super::{Address, Code, Role};

/// The bytes in a unit of an account.
const ACCOUNT_UNIT: u64 = 64;

/// Declares the counters, which have the names of the core's.
macro_rules! counters {
    ($(#[doc = $doc:literal] $name:ident,)*) => {
        replies! {
            /// What the node has counted since its start.
            Counters { $(#[doc = $doc] $name: u64,)* }
        }

        impl From<&Stats> for Counters {
            fn from(stats: &Stats) -> Self {
                Self { $($name: stats.$name.into(),)* }
            }
        }
    };
}

counters! {
    /// The messages that the node has accepted from the application.
    sent,
    /// The outgoing messages that were proven delivered.
    delivered,
    /// The outgoing messages that expired without a proof, with those of earlier runs that no program had seen.
    expired,
    /// The outgoing messages that were proven after they had expired.
    late,
    /// The incoming messages that were handed to the application.
    received,
    /// The copies of incoming messages that had arrived before.
    duplicates,
    /// The envelopes that the node has forwarded for others.
    forwarded,
    /// The proofs that the node has forwarded for others.
    acks_passed,
    /// The transmissions of messages beyond the first of each.
    retries,
    /// The outgoing messages that were sealed again.
    resealed,
    /// The sessions that were established.
    sessions,
    /// The 0-RTT messages that were decrypted.
    seals_opened,
    /// The bytes that were received over links.
    bytes_in,
    /// The bytes that were sent over links.
    bytes_out,
    /// The internal errors that the node has found.
    bugs,
}

replies! {
    /// A snapshot of a running node.
    Status {
        /// The node's address.
        address: Address,
        /// The node's handle, which is a short hash of its address.
        handle: String,
        /// The name that the node claims in the open network.
        name: Option<String>,
        /// The seconds since the node started.
        uptime_s: u64,
        /// The node's live links, except those over a radio.
        links: Vec<LinkStatus>,
        /// Each `HOST:PORT` at which the node tells others to dial it.
        candidates: Vec<String>,
        /// The neighbour that reported a second node with this identity.
        twin: Option<Address>,
        /// Whether earlier grants are refused until `confirm_grants`, because a revocation may have been lost.
        doubts_grants: bool,
        /// Whether the node knows whom to dial when it has no link: by an invite, a seed, a kept peer or an earlier run.
        has_joined: bool,
        /// How many seconds the node's clock is ahead of its neighbours' clocks, or 0 if they agree.
        clock_ahead_s: i64,
        /// The work that the open network has recently given the node.
        role: Role,
        /// How much work the node has done for others, and they for it.
        score: Score,
        /// The health of the open network.
        vital_signs: VitalSigns,
        /// The node's place in the open network. Outside that network, all figures are zero.
        network: Network,
        /// The node's counts of messages, sessions and bytes.
        counters: Counters,
        /// How often the node has dropped input, for each reason.
        drops: Vec<DropCount>,
        /// How full each of the node's tables is.
        tables: Vec<Table>,
        /// The messages that wait in the store because the tables are full. Null if the node stores no messages.
        queues: Option<Queues>,
        /// How many messages have ended without a proof or a recall, and without a program seeing that. `outcomes` lists them.
        unseen_expired: u32,
        /// How many outcomes were dropped before a program saw them, because the node keeps only so many.
        outcomes_dropped: u64,
        /// The strangers whose messages this node is taking slowly, at most 64.
        slowed: Vec<Slowed>,
        /// The recipients that say that they are taking this node's messages slowly, at most 64.
        slowed_by: Vec<Address>,
        /// The promises that this kind of node does not keep.
        declines: Vec<Declined>,
        /// How the node meets others through the DHT, if its user has turned that on.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[cfg_attr(any(tom_router, target_family = "wasm"), serde(skip))]
        rendezvous: Option<Rendezvous>,
        /// How each attached carrier is doing, if there is any.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[cfg_attr(target_family = "wasm", serde(skip))]
        carrier_stats: Option<Vec<CarrierStats>>,
        /// The neighbour that acts for this node, if it has only carriers.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[cfg_attr(target_family = "wasm", serde(skip))]
        gateway: Option<Gateway>,
    }
    /// What a carrier has carried since it was attached.
    CarrierStats {
        /// The number that `attach` has returned.
        id: u32,
        /// `bytes`, `packets` or `bus`.
        medium: String,
        /// Whether either end has called it metered.
        metered: bool,
        /// The only node with which it may link, if its description names one.
        named_peer: Option<Address>,
        /// The nodes with which it has a link.
        peers: Vec<Address>,
        /// The guests on a bus whose gateway this node is.
        guests: Vec<Address>,
        /// The bytes that have arrived, whatever they were.
        bytes_in: u64,
        /// The bytes that were sent.
        bytes_out: u64,
        /// The packets of other nodes that have arrived undamaged.
        packets_in: u64,
        /// The packets that were sent.
        packets_out: u64,
        /// The packets that could not be read.
        damaged: u64,
        /// The packets that were lost, and whose bytes were sent again.
        repeats: u64,
        /// The node's own packets that have come back.
        echoes: u64,
        /// The speed of its link as measured, but at most the declared one. Null without a link.
        bytes_per_s: Option<u32>,
        /// The round trip of its link, in milliseconds. Null without a link.
        round_trip_ms: Option<u64>,
        /// Why it seems to give no link: `silence`, `garbage`, `echo` or `wrong_peer`. Null during the first tries.
        hint: Option<String>,
        /// What to do about the hint, in words.
        advice: Option<String>,
    }
    /// The neighbour over a carrier that acts for a guest.
    Gateway {
        /// Its address.
        address: Address,
        /// At most so many carriers lie between this node and the open network. 0: it does not lead there.
        depth: u8,
        /// Whether it holds this node's mail, so that this node can leave.
        holds_mail: bool,
        /// Whether this node takes its time from it. `clock_ahead_s` then says how wrong its own clock is.
        gives_time: bool,
    }
    /// A promise that a node does not keep.
    Declined {
        /// The promise's name in the manual's table of kinds, such as `topics`.
        promise: String,
        /// What is given up, in words.
        reason: String,
    }
    /// The search for contacts in the DHT.
    Rendezvous {
        /// False if the last question to the DHT got no answer.
        dht_answers: bool,
        /// The `IP:PORT` at which the DHT's nodes have last seen this node.
        outside: Option<String>,
        /// Those whom the node looks for, at most 64.
        sought: Vec<Sought>,
    }
    /// Somebody to whom there is no link.
    Sought {
        /// Their address.
        address: Address,
        /// `awaits_route` at first. Then `awaits_dht`, `awaits_peer` if they seem to be away, or `awaits_relay`.
        code: Code,
    }
    /// A stranger who has written so much that its messages have to wait.
    Slowed {
        /// The stranger's address.
        address: Address,
        /// The number of its messages that count against it. The figure halves every 11 hours.
        debt: u32,
        /// The time that each further message takes, in milliseconds.
        interval_ms: u64,
    }
    /// The messages that wait in the store because the node's tables are full.
    Queues {
        /// The messages that wait to be sent.
        outgoing: Queue,
        /// The received messages that wait for the application to take them.
        incoming: Queue,
    }
    /// The messages that wait in the store in one direction.
    Queue {
        /// The number of waiting messages.
        messages: u32,
        /// The total size of their payloads, in bytes.
        bytes: u64,
        /// The most messages that may wait.
        max_messages: u32,
        /// The most bytes that may wait.
        max_bytes: u64,
        /// How full the queue is, by messages or by bytes, whichever is more. Friends with few messages in it may raise this to 125.
        full_percent: u32,
        /// The recipient or sender that takes up the most room in the queue.
        heaviest: Option<Address>,
    }
    /// A live link to a neighbour.
    LinkStatus {
        /// The neighbour's address.
        peer: Address,
        /// The neighbour's IP address and UDP port.
        remote: String,
        /// What the link runs over: `quic`, `noise`, `tcp`, `ws`, `wss`, `webtransport` or `webrtc`.
        transport: &'static str,
        /// Whether this node dialled the neighbour.
        dialed: bool,
        /// The seconds since the link came up.
        age_s: u64,
    }
    /// How much a node has forwarded or held for others, and they for it.
    Score {
        /// The bytes that the node has forwarded or held for others. The figure halves every 11 hours.
        given_bytes: u64,
        /// The bytes that others have forwarded or held for the node.
        taken_bytes: u64,
        /// The node's balance, from -100 if it only takes to 100 if it only gives.
        balance: i8,
        /// The share that the node's neighbours give it when they are short of room, in percent.
        standing_percent: Option<u8>,
        /// That share at the neighbour that has carried most for the node. Heavy use lowers this one first.
        relay_standing_percent: Option<u8>,
        /// Whether most neighbours still treat the node as a newcomer, and charge it together with its block of IP addresses.
        probation: bool,
    }
    /// The health of the open network, as this node or its neighbours measure it.
    VitalSigns {
        /// The number of test messages that the node has sent through relays: the latest 32 of the past three hours. A ring of fewer than six members has none.
        probes: u8,
        /// The percentage of those that were proven in time.
        delivered_percent: Option<u8>,
        /// The median time until one of those was proven, in milliseconds.
        probe_delay_ms: Option<u64>,
        /// The audits that the node has ordered since its start, and that the relay has passed.
        audits_passed: u32,
        /// Those that the relay has failed.
        audits_failed: u32,
        /// The percentage of messages that were proven promptly.
        prompt_percent: Option<u8>,
        /// The median time until a message is proven, in milliseconds.
        delay_ms: Option<u64>,
        /// The percentage of neighbours that are lost in an epoch.
        lost_percent: Option<u8>,
        /// The median balance of the node's neighbours, from -100 to 100.
        neighbours_balance: Option<i8>,
        /// The number of identities that this node observes.
        observed: u32,
        /// The number of observed identities that have signed two states of an anchor as one version.
        evidence: u32,
    }
    /// A node's place in the open network.
    Network {
        /// The number of the node's neighbours in the open network.
        neighbours: u32,
        /// The number of peer records that the node knows.
        peers: u32,
        /// Whether strangers can dial the node.
        serves: bool,
        /// Whether the node is a member of the ring.
        in_ring: bool,
        /// The node's position in the ring, as 16 hexadecimal digits.
        position: Option<String>,
        /// The number of ring members through which others reach the node.
        homes: u32,
        /// Whether the node has no home because the members near it are full.
        no_room: bool,
        /// The number of subnets that the node has joined.
        subnets: u32,
        /// The estimated number of nodes that can be dialled.
        size: u64,
        /// The error of the estimated size, in percent. 100 means that the size is only a lower bound.
        size_error_percent: u8,
        /// The number of lookups under way.
        look_ups: u32,
        /// The number of envelopes that the node holds for others.
        kept: u32,
        /// The total size of the envelopes that the node holds for others, in bytes.
        kept_bytes: u64,
    }
    /// How often the node has dropped input for one reason.
    DropCount {
        /// The reason's number.
        number: u8,
        /// The reason's name.
        reason: &'static str,
        /// How often input was dropped for this reason.
        count: u64,
    }
    /// How full one of the node's tables is.
    Table {
        /// The table's name.
        table: &'static str,
        /// The number of entries that the table has now.
        len: u32,
        /// The most entries that the table has had.
        high_water: u32,
        /// The most entries that the table can have.
        capacity: u32,
    }
}

impl From<report::Score> for Score {
    fn from(score: report::Score) -> Self {
        Self {
            given_bytes: u64::from(score.given) * ACCOUNT_UNIT,
            taken_bytes: u64::from(score.taken) * ACCOUNT_UNIT,
            balance: score.balance,
            standing_percent: score.standing,
            relay_standing_percent: score.relay_standing,
            probation: score.probation,
        }
    }
}

impl From<report::VitalSigns> for VitalSigns {
    fn from(signs: report::VitalSigns) -> Self {
        Self {
            probes: signs.health.probes,
            delivered_percent: signs.health.delivered,
            probe_delay_ms: signs.health.delay.map(Span::as_millis),
            audits_passed: signs.health.audits_passed,
            audits_failed: signs.health.audits_failed,
            prompt_percent: signs.prompt,
            delay_ms: signs.delay.map(Span::as_millis),
            lost_percent: signs.lost,
            neighbours_balance: signs.balance,
            observed: signs.observed,
            evidence: signs.evidence,
        }
    }
}

impl From<report::NetworkStatus> for Network {
    fn from(network: report::NetworkStatus) -> Self {
        Self {
            neighbours: network.neighbours,
            peers: network.peers,
            serves: network.serves,
            in_ring: network.position.is_some(),
            position: network.position.map(|position| format!("{position:016x}")),
            homes: network.homes,
            no_room: network.no_room,
            subnets: network.subnets,
            size: network.size,
            size_error_percent: network.size_error,
            look_ups: network.look_ups,
            kept: network.kept,
            kept_bytes: network.kept_bytes,
        }
    }
}
