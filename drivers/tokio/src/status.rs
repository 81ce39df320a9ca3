//! Reports on a running node.

use std::net::SocketAddr;
use std::time::Duration;

use tom_core::api::MessageState;
use tom_core::error::DropReason;
use tom_core::identity::PublicKey;
use tom_core::report::{NetworkStatus, UnsettledMessage};
use tom_core::stats::Stats;
use tom_core::storage::TableUsage;
use tom_core::wire::MessageId;
use tom_engine::Engine;
use tom_host::Identity;

/// A snapshot of a running node.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Report {
    /// The node's address.
    pub address: PublicKey,
    /// The name that the node claims in the open network.
    pub name: Option<String>,
    /// The local address to which the node's UDP socket is bound.
    pub listen: SocketAddr,
    /// The local address of the node's [socket for Noise links](crate::Builder::noise), if it has one.
    pub noise: Option<SocketAddr>,
    /// The time since the node started.
    pub uptime: Duration,
    /// The node's live links.
    pub links: Vec<LinkStatus>,
    /// What each of the `links` runs over, in the same order.
    pub transports: Vec<crate::LinkTransport>,
    /// The addresses at which the node [accepts links over TCP and WebSocket](crate::Builder::offer_tcp).
    pub tcp: Vec<SocketAddr>,
    /// The [proxy](crate::Builder::proxy) through which all links go. With one, `listen` is `0.0.0.0:0`, and so is the
    /// address of a neighbour that was dialled by name.
    pub proxy: Option<crate::Proxy>,
    /// Whether the proxy itself failed when it was last tried.
    pub proxy_fails: bool,
    /// Why the proxy has not made the last connection that it was asked for.
    pub proxy_error: Option<String>,
    /// The addresses at which the node tells others to dial it.
    pub candidates: Vec<SocketAddr>,
    /// The node's NAT, port mapping and IPv6 connectivity.
    pub reachability: crate::Reachability,
    /// The number of unconfirmed messages in the inbox.
    pub waiting: usize,
    /// The messages that wait in the store because the tables are full. `None` without a store.
    pub queues: Option<tom_engine::api::reply::Queues>,
    /// Whether messages survive the process.
    pub store: StoreHealth,
    /// Why the store fails at present, such as a full disk, and what to do.
    pub store_error: Option<String>,
    /// The damage that this run has found in the store, and what is lost. The text follows the words "the store".
    pub store_damage: Option<String>,
    /// Whether the node found at its start that its store was copied or restored from a backup. Make sure that no node
    /// runs on the other copy.
    pub copied: bool,
    /// The neighbour that reported a second node with this identity: [`Event::Twin`](crate::api::Event::Twin).
    pub twin: Option<PublicKey>,
    /// How many seconds this machine's clock is ahead of the neighbours' (negative: behind), or 0 if they agree.
    pub clock_ahead: i64,
    /// The node's place in the open network. Outside that network, all figures are zero.
    pub vitals: NetworkStatus,
    /// The work that the open network has recently given the node.
    pub role: crate::Role,
    /// How much work the node has done for others and they for it, and how its neighbours rate it.
    pub score: crate::Score,
    /// The health of the open network.
    pub vital_signs: crate::VitalSigns,
    /// The node's counts of messages, sessions, bytes and drops.
    pub stats: Stats,
    /// How full the engine's tables are.
    pub tables: Vec<TableUsage>,
    /// The node's radio, if it has one. The radio's links are not among the `links`.
    pub radio: Option<RadioStatus>,
}

/// The condition of a node's [store](crate::Builder::store).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StoreHealth {
    /// The node has no store.
    Off,
    /// Writes succeed.
    Works,
    /// Writes fail, for example because the disk is full. New messages wait, and stored ones can be read.
    Fails,
}

impl StoreHealth {
    /// The variant's stable name, as `tom --json status` prints it.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Off => "off",
            Self::Works => "works",
            Self::Fails => "fails",
        }
    }
}

/// A message of this node that is under way.
#[derive(Clone, Debug)]
pub struct Waiting {
    /// The message's id, which the recipient sees too.
    pub id: MessageId,
    /// The recipient.
    pub to: PublicKey,
    /// The furthest state that the message has reached.
    pub state: MessageState,
    /// The time since the node accepted the message, counted across restarts.
    pub age: Duration,
    /// The time until the message expires.
    pub left: Duration,
    /// The message's length on the wire, in bytes.
    pub len: u32,
    /// How many other nodes have shown that they hold the message for its recipient.
    pub holders: u8,
}

impl Waiting {
    pub(crate) fn all(engine: &mut Engine<Identity>) -> Vec<Self> {
        let now = engine.time();
        let show = |message: UnsettledMessage| Self {
            id: message.id,
            to: message.to,
            state: message.state,
            age: Duration::from_millis(message.age.as_millis()),
            left: Duration::from_secs(message.end.as_secs().saturating_sub(now.as_secs())),
            len: message.len,
            holders: message.holders,
        };
        engine.outbox().into_iter().map(show).collect()
    }
}

/// A snapshot of a live link to a neighbour.
#[derive(Clone, Debug)]
pub struct LinkStatus {
    /// The neighbour's address.
    pub peer: PublicKey,
    /// The neighbour's UDP address. The port is 0 if it is unknown, because the neighbour dialled over TCP.
    pub remote: SocketAddr,
    /// Whether this node dialled the neighbour.
    pub dialed: bool,
    /// The time since the link came up.
    pub age: Duration,
    /// The link's round-trip time.
    pub rtt: Duration,
}

impl Report {
    /// Lists each reason for which the node has dropped input, with its count.
    pub fn drops(&self) -> impl Iterator<Item = (DropReason, u64)> + '_ {
        drops(&self.stats)
    }
}

pub(crate) fn drops(stats: &Stats) -> impl Iterator<Item = (DropReason, u64)> + '_ {
    let all = DropReason::ALL
        .iter()
        .map(|reason| (*reason, stats.drops(*reason)));
    all.filter(|(_, count)| *count > 0)
}

/// A snapshot of a node's radio.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct RadioStatus {
    /// The modem's serial port.
    pub port: std::path::PathBuf,
    /// Whether the modem transmits.
    pub modem: ModemHealth,
    /// The frequency in Hz.
    pub frequency: u32,
    /// The bandwidth in Hz.
    pub bandwidth: u32,
    /// The spreading factor.
    pub spreading: u8,
    /// The denominator of the coding rate.
    pub coding: u8,
    /// The power in dBm.
    pub power: u8,
    /// How long this node has transmitted in the last hour.
    pub airtime: Duration,
    /// How long the node may transmit in any hour, or `None` if there is no limit.
    pub budget: Option<Duration>,
    /// How long the duty cycle would hold back a new message of 40 bytes.
    pub wait: Duration,
    /// The nodes on the air that have joined this gateway.
    pub guests: Vec<PublicKey>,
    /// The number of packets that the radio has sent.
    pub sent: u32,
    /// The number of packets that the radio has heard, whoever they were for.
    pub heard: u32,
    /// The power in dBm and the signal-to-noise ratio in dB of the last packet.
    pub signal: Option<(i16, i8)>,
}

/// The condition of a radio's modem.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ModemHealth {
    /// The modem transmits and receives.
    Works,
    /// The modem only receives, because by its own count the hour's airtime is used up. That count includes earlier
    /// runs of the node, so the waits that the node names are too short.
    Spent,
    /// The modem does not answer. The node keeps looking for it.
    Lost,
}

impl ModemHealth {
    /// The variant's stable name, as `tom --json status` prints it.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Works => "works",
            Self::Spent => "spent",
            Self::Lost => "lost",
        }
    }
}
