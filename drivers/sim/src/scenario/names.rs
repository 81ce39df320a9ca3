//! The metrics, situations and invariants that assertions can name.

use crate::check::Account;

/// An enum of names with the words they are written as.
macro_rules! named {
    ($(#[$doc:meta])* $name:ident { $($(#[$vdoc:meta])* $variant:ident = $word:literal,)+ }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[repr(u8)]
        pub enum $name { $($(#[$vdoc])* $variant,)+ }

        impl $name {
            /// All variants, in order.
            pub const ALL: &'static [Self] = &[$(Self::$variant,)+];

            /// The name as it is written.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self { $(Self::$variant => $word,)+ }
            }

            /// Looks up a name.
            #[must_use]
            pub fn from_name(name: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|it| it.name() == name)
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(self.name())
            }
        }
    };
}

named! {
    /// What is measured.
    Metric {
        /// The share of messages delivered, among those whose recipient was up during their lifetime. Refused ones count.
        DeliveryRate = "delivery_rate",
        /// The share of messages proven to their sender, among those whose recipient was up during their lifetime.
        ProvenRate = "proven_rate",
        /// The share of messages delivered but never proven.
        UnprovenRate = "unproven_rate",
        /// The share of messages reported as expired.
        ExpiredRate = "expired_rate",
        /// Median time from sending to delivery.
        LatencyP50 = "latency_p50",
        /// The 99th percentile of the time from sending to delivery.
        LatencyP99 = "latency_p99",
        /// The 99.9th percentile of the time from sending to delivery.
        LatencyP999 = "latency_p999",
        /// The longest time from sending to delivery.
        LatencyMax = "latency_max",
        /// Median time from sending to proof.
        ProofLatencyP50 = "proof_latency_p50",
        /// The 99th percentile of the time from sending to proof.
        ProofLatencyP99 = "proof_latency_p99",
        /// Bytes on links, including maintenance, per byte of payload delivered after the warm-up.
        Overhead = "overhead",
        /// Like `overhead`, but counts only datagrams that carry frames, with their headers.
        FrameOverhead = "frame_overhead",
        /// Messages an application got twice.
        Duplicates = "duplicates",
        /// Retries per message sent.
        RetriesPerMessage = "retries_per_message",
        /// Messages sealed again for a new session.
        Resealed = "resealed",
        /// The share of deliveries that used relays.
        RelayedShare = "relayed_share",
        /// The share of deliveries that used a direct link.
        DirectShare = "direct_share",
        /// The time from the end of faults until every unexpired message is proven.
        ConvergeTime = "converge_time",
        /// Events handled per node and simulated second.
        EventsPerNodeSecond = "events_per_node_second",
        /// The median ratio of delivery time to the direct path's delay.
        StretchP50 = "stretch_p50",
        /// 99th percentile of the delivery time beyond what the distance takes: the straight path's round
        /// trip, where that is over 150 ms.
        DetourP99 = "detour_p99",
        /// Links dialled.
        Dials = "dials",
        /// Failed dials.
        DialFailures = "dial_failures",
        /// 1 if a message was falsely reported as delivered, otherwise 0.
        FalseDelivered = "false_delivered",
        /// 1 if a proven message was reported as expired, otherwise 0.
        FalseExpired = "false_expired",
        /// 1 minus the ratio of copies left after expiry to the peak number of copies.
        PurgeCompleteness = "purge_completeness",
        /// The Gini coefficient of envelopes forwarded per node.
        GiniLoad = "gini_load",
        /// The median time to proof, in round trips of the direct path.
        RoundTripsP50 = "round_trips_p50",
        /// The share delivered whose first attempt reached the recipient, among messages whose recipient was up.
        FirstTryRate = "first_try_rate",
        /// In an open network: the success rate of lookups for running, unknown nodes.
        LookUpRate = "look_up_rate",
        /// In an open network: bytes per second and node that carry no envelope, links included, from
        /// the warm-up on.
        Maintenance = "maintenance",
        /// In an open network: links dialled per node and minute, from the warm-up on.
        DialsPerMinute = "dials_per_minute",
        /// In an open network: neighbours per node at the end.
        Neighbours = "neighbours",
        /// In an open network: the share of the nodes in its largest component at the end.
        Connected = "connected",
        /// Bytes of payload delivered per second, of messages accepted in the window.
        Goodput = "goodput",
        /// The delivery rate between honest nodes.
        HonestRate = "honest_rate",
        /// The delivery rate between honest nodes, for recipients that were up for at least a minute of the message's
        /// lifetime.
        MetRate = "met_rate",
        /// In an open network: the mean bytes in custody per running node, over the window.
        Kept = "kept",
        /// The trend of `kept`: the end of its regression line divided by the start.
        KeptGrowth = "kept_growth",
    }
}

/// What the values of a metric can be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Measure {
    /// 0 to 1.
    Ratio,
    /// Seconds, 0 or more.
    Seconds,
    /// A number, 0 or more.
    Number,
}

impl Metric {
    /// The range of this metric's values.
    #[must_use]
    pub const fn measure(self) -> Measure {
        match self {
            Self::DeliveryRate
            | Self::ProvenRate
            | Self::UnprovenRate
            | Self::ExpiredRate
            | Self::RelayedShare
            | Self::DirectShare
            | Self::PurgeCompleteness
            | Self::FirstTryRate
            | Self::LookUpRate
            | Self::Connected
            | Self::HonestRate
            | Self::MetRate
            | Self::GiniLoad => Measure::Ratio,
            Self::LatencyP50
            | Self::LatencyP99
            | Self::LatencyP999
            | Self::LatencyMax
            | Self::ProofLatencyP50
            | Self::ProofLatencyP99
            | Self::DetourP99
            | Self::ConvergeTime => Measure::Seconds,
            Self::Overhead
            | Self::FrameOverhead
            | Self::Duplicates
            | Self::Kept
            | Self::KeptGrowth
            | Self::RetriesPerMessage
            | Self::Resealed
            | Self::EventsPerNodeSecond
            | Self::StretchP50
            | Self::RoundTripsP50
            | Self::Maintenance
            | Self::DialsPerMinute
            | Self::Neighbours
            | Self::Dials
            | Self::DialFailures
            | Self::FalseDelivered
            | Self::FalseExpired
            | Self::Goodput => Measure::Number,
        }
    }
}

named! {
    /// A coverage point. A sweep that never reaches an expected situation tests less than it claims.
    Situation {
        /// A message was delivered over a relay.
        RelayUsed = "relay_used",
        /// A message switched to another route.
        Failover = "failover",
        /// A message was sent again.
        Retry = "retry",
        /// A message was sent a third time.
        SecondRetry = "second_retry",
        /// A message was sealed again for a new session.
        Resealed = "resealed",
        /// Two nodes made a new session.
        SessionRenewed = "session_renewed",
        /// Two nodes that spoke over relays made a link.
        DirectLink = "direct_link",
        /// A proof came after the message had ended.
        LateProof = "late_proof",
        /// A message ended its life unproven.
        Expired = "expired",
        /// A second copy was dropped.
        DuplicateDropped = "duplicate_dropped",
        /// A node refused to accept more.
        BackPressure = "back_pressure",
        /// A link had no room.
        LinkBlocked = "link_blocked",
        /// A table had no room.
        TableFull = "table_full",
        /// A node came back with its records.
        RestartWithState = "restart_with_state",
        /// A node came back without its records.
        RestartWithoutState = "restart_without_state",
        /// A partition ended and a message crossed it.
        PartitionHealed = "partition_healed",
        /// Two nodes began a session with each other at the same time.
        CrossedHandshakes = "crossed_handshakes",
        /// A relay reported that it has no route.
        NoRouteNack = "no_route_nack",
        /// A wall clock stepped.
        ClockStepped = "clock_stepped",
        /// A node was suspended.
        Suspended = "suspended",
        /// A damaged packet was dropped.
        DamagedDropped = "damaged_dropped",
        /// A claim was not believed, in a run in which a node has begun to lie or to forge.
        LieRefused = "lie_refused",
        /// A sender learned that a message was read.
        ReadReceipt = "read_receipt",
        /// A dial failed.
        DialFailed = "dial_failed",
        /// A link had a bad spell.
        Burst = "burst",
        /// A packet came to a node that was asleep.
        Asleep = "asleep",
        /// Two radio packets destroyed each other.
        RadioCollision = "radio_collision",
        /// A radio had used up its share of time.
        DutyLimit = "duty_limit",
        /// A packet overtook another.
        PacketReordered = "packet_reordered",
    }
}

named! {
    /// What holds at every moment of every run.
    Invariant {
        /// No application gets a message twice.
        NoDuplicateDelivery = "no_duplicate_delivery",
        /// A message is only reported as delivered if it was.
        NoFalseDelivered = "no_false_delivered",
        /// A proven message is never reported as expired.
        NoFalseExpired = "no_false_expired",
        /// No message is delivered after its expiry.
        Ttl = "ttl",
        /// Only the two ends see a payload, no NACK moves a payload out of its session, and none that has to be hybrid
        /// is classical.
        NoPlaintext = "no_plaintext",
        /// No table holds more than it may, and no radio exceeds its duty cycle.
        TablesInCapacity = "tables_in_capacity",
        /// No node is busy without time passing.
        NoLivelock = "no_livelock",
        /// Every node wakes for each of its deadlines.
        DeadlinesComplete = "deadlines_complete",
        /// No node reports a bug of its own.
        NoBug = "no_bug",
        /// Applications only receive messages that were sent to them.
        NothingForged = "nothing_forged",
        /// The sender learns the final state of every message.
        EveryMessageEnds = "every_message_ends",
        /// Relays forward or drop envelopes in time.
        RelaysForget = "relays_forget",
        /// Liveness. After the last fault everything is proven in time, and so is a short message between two contacts,
        /// whatever third parties send.
        Converges = "converges",
    }
}

/// The share delivered within five tries.
pub(crate) const FIVE_TRIES: &str = "five_tries_rate";
/// The share of running nodes that have no home at the end.
pub(crate) const NO_HOME: &str = "no_home_rate";
/// The share of running nodes that report at the end that they find no room.
pub(crate) const NO_ROOM: &str = "no_room_rate";
/// The mean number of relays that a delivered message crossed.
pub(crate) const RELAYS: &str = "relays_mean";
/// The standard deviation of that number.
pub(crate) const RELAYS_DEVIATION: &str = "relays_deviation";
/// Followed by a table's name, a dot and `mean`, `max` or `capacity`: the most entries that it held at a node.
pub(crate) const TABLE: &str = "table.";
/// Followed by a profile's class: bytes sent and received per node and second since the warm-up.
pub(crate) const CLASS_RATE: &str = "bytes_per_s.";
/// Followed by a purpose: bytes on links since the warm-up.
pub(crate) const SPENT: &str = "spent.";
/// The largest share of any hour that any radio has sent.
pub(crate) const DUTY_PEAK: &str = "duty_peak";
/// All packets on the air, per message proven.
pub(crate) const PACKETS: &str = "packets_per_proof";
/// The proofs that came within the window, per hour.
pub(crate) const PROVEN_PER_HOUR: &str = "proven_per_hour";
/// The share proven in ten minutes, among messages whose ends are at least three hops apart on the air.
pub(crate) const THREE_HOPS: &str = "three_hops_rate";

/// Of the sensors of a `[fleet]` since the warm-up: how long one sends and listens for a reading, and the estimated
/// life of a battery at their mean and their highest current.
pub(crate) const FLEET: [&str; 4] = [
    "sensor_airtime",
    "sensor_receiver_time",
    "battery_years",
    "battery_years_least",
];

/// How many messages the wiretap of `[hybrid]` has read: in a 0-RTT message, in a session, and in mail for a holder.
pub(crate) const READ: [&str; 3] = ["read.first", "read.session", "read.mail"];

/// The share of the messages offered in the window that their senders' nodes refused.
pub(crate) const REFUSED_RATE: &str = "refused_rate";
/// Followed by one of [`Account::COUNTS`]: messages of the whole run.
pub(crate) const MESSAGES: &str = "messages.";
/// Followed by a kind of event: how many of its repetitions could not happen.
pub(crate) const SKIPPED: &str = "skipped.";

/// Whether this metric belongs to the account of messages, which every run has.
pub(crate) fn is_of_account(name: &str) -> bool {
    let count = name.strip_prefix(MESSAGES);
    name == REFUSED_RATE || count.is_some_and(|count| Account::COUNTS.contains(&count))
}

/// What a metric is measured over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// The messages of a class in a window.
    ChosenMessages,
    AllMessages,
    /// Something other than messages, in a window.
    Window,
    Run,
}

pub(crate) fn scope(metric: &str, has_engines: bool) -> Scope {
    use Metric::*;
    match Metric::from_name(metric) {
        Some(Duplicates) if has_engines => Scope::ChosenMessages,
        Some(
            DeliveryRate | ProvenRate | UnprovenRate | ExpiredRate | LatencyP50 | LatencyP99
            | LatencyP999 | LatencyMax | ProofLatencyP50 | ProofLatencyP99 | RelayedShare
            | DirectShare | StretchP50 | DetourP99 | RoundTripsP50 | FirstTryRate | Goodput
            | HonestRate | MetRate,
        ) => Scope::ChosenMessages,
        Some(
            Overhead | FrameOverhead | Duplicates | RetriesPerMessage | Resealed | ConvergeTime
            | FalseDelivered | FalseExpired | PurgeCompleteness,
        ) => Scope::AllMessages,
        Some(Kept | KeptGrowth) => Scope::Window,
        Some(
            EventsPerNodeSecond | Dials | DialFailures | GiniLoad | LookUpRate | Maintenance
            | DialsPerMinute | Neighbours | Connected,
        ) => Scope::Run,
        None => match metric {
            FIVE_TRIES | RELAYS | RELAYS_DEVIATION | PROVEN_PER_HOUR | THREE_HOPS
            | REFUSED_RATE => Scope::ChosenMessages,
            _ if metric == PACKETS || is_of_account(metric) => Scope::AllMessages,
            _ if sampled(metric).is_some() => Scope::Window,
            _ => Scope::Run,
        },
    }
}

/// The unit of a metric whose measure is [`Measure::Number`].
pub(crate) fn unit(metric: &str) -> &'static str {
    let stem = metric.split('.').next().unwrap_or(metric);
    match stem {
        "overhead" | "frame_overhead" => "B per B delivered",
        "duplicates" | "resealed" | "messages" | "read" => "messages",
        "retries_per_message" => "retries per message",
        "events_per_node_second" => "events/s per node",
        "stretch_p50" => "times the direct delay",
        "round_trips_p50" => "round trips",
        "dials" | "dial_failures" => "dials",
        "maintenance" | "bytes_per_s" => "B/s per node",
        "dials_per_minute" => "dials/min per node",
        "neighbours" => "per node",
        "goodput" | "node_traffic" => "B/s",
        "kept" | "stored" => "B per node",
        "stored_growth" => "times the second day",
        "stored_drift" => "times the third day",
        "kept_growth" => "times the start",
        "relays_mean" | "relays_deviation" => "relays",
        "table" => "entries",
        "spent" | "file_repeated" => "B",
        "packets_per_proof" => "packets",
        "proven_per_hour" => "proofs/h",
        "file_speed" => "bit/s",
        "publication_copies" => "copies",
        "skipped" => "events",
        _ => "",
    }
}

/// Whether assertions can name this metric beside those of [`Metric`].
pub(crate) fn is_open_metric(name: &str) -> bool {
    let on_air = [DUTY_PEAK, PACKETS, PROVEN_PER_HOUR, THREE_HOPS];
    [FIVE_TRIES, NO_HOME, NO_ROOM, RELAYS, RELAYS_DEVIATION].contains(&name)
        || on_air.contains(&name)
        || FLEET.contains(&name)
        || READ.contains(&name)
        || name.starts_with(CLASS_RATE)
        || name.starts_with(TABLE)
        || is_of_account(name)
        || sampled(name).is_some()
}

/// The share of its path's capacity that a file gets.
pub(crate) const FILE_SHARE: &str = "file_share";
/// What the applications of whole engines measure. A metric is one of these, a dot, and a statistic.
const SERIES: [(&str, Measure); 28] = [
    ("classical", Measure::Ratio),
    ("online_wait", Measure::Seconds),
    ("known_wait", Measure::Seconds),
    ("stranger_wait", Measure::Seconds),
    ("phone_wait", Measure::Seconds),
    ("computer_wait", Measure::Seconds),
    ("phone_bytes", Measure::Number),
    ("computer_bytes", Measure::Number),
    ("node_traffic", Measure::Number),
    ("stored", Measure::Number),
    ("stored_growth", Measure::Number),
    ("stored_drift", Measure::Number),
    ("file_time", Measure::Seconds),
    ("file_speed", Measure::Number),
    (FILE_SHARE, Measure::Ratio),
    ("file_repeated", Measure::Number),
    ("fetch_time", Measure::Seconds),
    ("call_time", Measure::Seconds),
    ("call_ran", Measure::Ratio),
    ("call_replied", Measure::Ratio),
    ("call_refused", Measure::Ratio),
    ("find_time", Measure::Seconds),
    ("post_reached", Measure::Ratio),
    ("post_time", Measure::Seconds),
    ("post_proof_time", Measure::Seconds),
    ("publication_time", Measure::Seconds),
    ("publication_time_to_all", Measure::Seconds),
    ("publication_copies", Measure::Number),
];
const STATISTICS: [&str; 6] = ["min", "mean", "p50", "p99", "p999", "max"];

/// All such metrics.
pub(crate) fn sampled_metrics() -> impl Iterator<Item = String> {
    SERIES
        .iter()
        .flat_map(|(series, _)| STATISTICS.map(|statistic| format!("{series}.{statistic}")))
}

/// The series, the statistic and the unit of such a metric.
pub(crate) fn sampled(metric: &str) -> Option<(&str, &str, Measure)> {
    let (series, statistic) = metric
        .split_once('.')
        .filter(|(_, statistic)| STATISTICS.contains(statistic))?;
    SERIES
        .iter()
        .find(|(name, _)| *name == series)
        .map(|(_, measure)| (series, statistic, *measure))
}

/// The unit of any metric.
pub(crate) fn measure(metric: &str) -> Measure {
    match metric {
        FIVE_TRIES | NO_HOME | NO_ROOM | DUTY_PEAK | THREE_HOPS | REFUSED_RATE | "taken_rate" => {
            Measure::Ratio
        }
        "sensor_airtime" | "sensor_receiver_time" => Measure::Seconds,
        _ => Metric::from_name(metric)
            .map(Metric::measure)
            .or(sampled(metric).map(|(.., measure)| measure))
            .unwrap_or(Measure::Number),
    }
}
