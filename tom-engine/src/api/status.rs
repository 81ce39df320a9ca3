//! The reply to `status`.

use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::report;
use tom_core::stats::Stats;
use tom_core::time::Span;

use super::reply::replies;
use super::{Address, Role};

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
    /// Messages accepted from the application.
    sent,
    /// Those that were proven.
    delivered,
    /// Those that expired.
    expired,
    /// Those that were proven after they had expired.
    late,
    /// Messages handed to the application.
    received,
    /// Copies of messages that had come before.
    duplicates,
    /// Envelopes forwarded for others.
    forwarded,
    /// Proofs forwarded for others.
    acks_passed,
    /// Transmissions after the first.
    retries,
    /// Messages that were sealed again.
    resealed,
    /// Sessions established.
    sessions,
    /// 0-RTT messages decrypted.
    seals_opened,
    /// Bytes that came over links.
    bytes_in,
    /// Bytes sent over links.
    bytes_out,
    /// Internal errors.
    bugs,
}

replies! {
    /// A node at one moment.
    Status {
        /// Its identity.
        address: Address,
        /// Its handle.
        handle: String,
        /// The name that it claims in the open network.
        name: Option<String>,
        /// How long it has run.
        uptime_s: u64,
        /// Its live links, without a radio's.
        links: Vec<LinkStatus>,
        /// Where it tells others to dial it.
        candidates: Vec<String>,
        /// The neighbour that reported a second node with this identity.
        twin: Option<Address>,
        /// Earlier grants are shut, because a revocation may have been lost, and `confirm_grants` has not been used.
        doubts_grants: bool,
        /// How far its clock is ahead of the neighbours', or 0 if they agree.
        clock_ahead_s: i64,
        /// The work that the open network has lately given it.
        role: Role,
        /// What it has given and taken.
        score: Score,
        /// The health of the open network.
        vital_signs: VitalSigns,
        /// Its place in the open network. All zero outside it.
        network: Network,
        /// What it has counted.
        counters: Counters,
        /// Why it has dropped bytes.
        drops: Vec<DropCount>,
        /// How full its tables are.
        tables: Vec<Table>,
        /// What waits in its store because its tables are full. Null if nothing can.
        queues: Option<Queues>,
    }
    /// The messages that wait in the store.
    Queues {
        /// Those that are to be sent.
        outgoing: Queue,
        /// Those that the application has not taken.
        incoming: Queue,
    }
    /// The messages that wait in the store in one direction.
    Queue {
        /// How many.
        messages: u32,
        /// Their payloads together.
        bytes: u64,
        /// The limit of `messages`.
        max_messages: u32,
        /// The limit of `bytes`.
        max_bytes: u64,
        /// The larger of the two shares. Friends that have little may exceed the limits by a quarter.
        full_percent: u32,
        /// The recipient or sender that has most.
        heaviest: Option<Address>,
    }
    /// One link.
    LinkStatus {
        /// Who is at the other end.
        peer: Address,
        /// The peer's UDP address.
        remote: String,
        /// `quic`, `noise`, `tcp`, `ws`, `wss`, `webtransport` or `webrtc`.
        transport: &'static str,
        /// This node dialled.
        dialed: bool,
        /// How long it has been up.
        age_s: u64,
    }
    /// What a node has forwarded or held for others, and they for it.
    Score {
        /// Its work for others. It halves in 11 hours.
        given_bytes: u64,
        /// Their work for it.
        taken_bytes: u64,
        /// From -100, if it only takes, to 100, if it only gives.
        balance: i8,
        /// The share that its neighbours give it when they are short of room.
        standing_percent: Option<u8>,
        /// Most neighbours still charge it together with its address block.
        probation: bool,
    }
    /// The health of the open network, as this node or its neighbours measure it.
    VitalSigns {
        /// The messages that were proven promptly.
        prompt_percent: Option<u8>,
        /// The time until a proof.
        delay_ms: Option<u64>,
        /// The neighbours that were lost.
        lost_percent: Option<u8>,
        /// The balance of its neighbours.
        neighbours_balance: Option<i8>,
        /// The identities that it observes.
        observed: u32,
        /// Those of them that have signed two states as one version.
        evidence: u32,
    }
    /// A node's place in the open network.
    Network {
        /// Its neighbours there.
        neighbours: u32,
        /// The peer records that it knows.
        peers: u32,
        /// Strangers can dial it.
        serves: bool,
        /// It is a member of the ring.
        in_ring: bool,
        /// Its position there: 16 digits.
        position: Option<String>,
        /// The members through which it is reached.
        homes: u32,
        /// The subnets that it has joined.
        subnets: u32,
        /// The estimated number of nodes that can be dialled.
        size: u64,
        /// The error of that estimate. 100 means "or more".
        size_error_percent: u8,
        /// The lookups under way.
        look_ups: u32,
        /// The envelopes that it holds for others.
        kept: u32,
        /// Their bytes.
        kept_bytes: u64,
    }
    /// How often bytes were dropped for one reason.
    DropCount {
        /// The reason's number.
        number: u8,
        /// Its name.
        reason: &'static str,
        /// How often.
        count: u64,
    }
    /// How full one table is.
    Table {
        /// Its name.
        table: &'static str,
        /// Its entries now.
        len: u32,
        /// The most that it has had.
        high_water: u32,
        /// The most that it can have.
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
            probation: score.probation,
        }
    }
}

impl From<report::VitalSigns> for VitalSigns {
    fn from(signs: report::VitalSigns) -> Self {
        Self {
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
            subnets: network.subnets,
            size: network.size,
            size_error_percent: network.size_error,
            look_ups: network.look_ups,
            kept: network.kept,
            kept_bytes: network.kept_bytes,
        }
    }
}
