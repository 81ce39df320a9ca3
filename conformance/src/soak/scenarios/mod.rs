//! The scenarios. Each adds its nodes, and says when each message is due.

mod direct;
mod outages;
mod relayed;

use anyhow::Result;
use serde_json::{Value, json};
use tom_core::config::Profile::Full;

use super::ledger::Due;
use super::trial::{PORT, SECOND, Trial};
use crate::profile::Profile;

/// Over a link without loss, a handshake is done by then.
const PROMPT: Due = Due::Within(SECOND);

type Script = fn(&mut Trial) -> Result<()>;

/// One soak test.
pub(super) struct Scenario {
    pub(super) name: &'static str,
    pub(super) comment: &'static str,
    /// Whether the port keeps its sessions and messages over a restart.
    is_durable: bool,
    /// Whether it sets capacities, which a port may decline.
    pub(super) has_small_tables: bool,
    pub(super) script: Script,
}

impl Scenario {
    const fn new(name: &'static str, script: Script, comment: &'static str) -> Self {
        Self {
            name,
            comment,
            is_durable: false,
            has_small_tables: false,
            script,
        }
    }

    const fn durable(mut self) -> Self {
        self.is_durable = true;
        self
    }

    const fn small_tables(mut self) -> Self {
        self.has_small_tables = true;
        self
    }

    /// The port's settings.
    pub(super) fn config(&self) -> Value {
        let mut config = json!({ "durable": self.is_durable });
        if self.has_small_tables {
            config["limits"] = json!({ "outbox": 8, "proofs": 16, "inbox": 24, "opened": 64 });
        }
        config
    }

    /// Its name in the results.
    pub(super) fn case(&self) -> String {
        format!("soak-{}", self.name)
    }
}

/// Those of a sensor and a member.
const OF_BOTH: &[Scenario] = &[
    Scenario::new(
        "steady",
        direct::steady,
        "messages of all sizes, without loss",
    ),
    Scenario::new(
        "handshakes",
        direct::handshakes,
        "each datagram of a handshake is lost in turn",
    ),
    Scenario::new("loss", direct::loss, "loss, duplicates and reordering"),
    Scenario::new(
        "bursts",
        direct::bursts,
        "bursts beyond the window, and messages that are left behind",
    ),
    Scenario::new(
        "slow-application",
        direct::slow_application,
        "applications that confirm late",
    ),
    Scenario::new("restarts", outages::restarts, "either end restarts"),
    Scenario::new(
        "links",
        outages::links,
        "links that block, fail and go down",
    ),
    Scenario::new(
        "days",
        outages::days,
        "two months of few messages, outages and expiry",
    ),
    Scenario::new(
        "failover",
        relayed::failover,
        "two relays that fail in turn",
    ),
    Scenario::new(
        "many-peers",
        relayed::many_peers,
        "a dozen peers behind a relay",
    ),
];

const OF_MEMBERS: &[Scenario] = &[
    Scenario::new("durable", outages::restarts, "a durable port restarts").durable(),
    Scenario::new(
        "forwarding",
        relayed::forwarding,
        "the port is the relay of two nodes",
    ),
    Scenario::new(
        "long-messages",
        direct::long_messages,
        "messages of up to 65 kB",
    ),
    Scenario::new(
        "wide-window",
        direct::wide_window,
        "a burst that only a full node's window takes",
    ),
    Scenario::new(
        "small-tables",
        direct::small_tables,
        "a fast sender and a port with small tables",
    )
    .small_tables(),
    Scenario::new(
        "first-burst",
        direct::first_burst,
        "a burst to a port with small tables, after a lost RESP",
    )
    .small_tables(),
    Scenario::new(
        "read-receipts",
        direct::read_receipts,
        "the port's application reads its messages",
    ),
];

pub(super) fn of(profile: Profile) -> Vec<&'static Scenario> {
    let mut scenarios = Vec::new();
    if matches!(profile, Profile::Sensor | Profile::Member) {
        scenarios.extend(OF_BOTH);
    }
    if profile == Profile::Member {
        scenarios.extend(OF_MEMBERS);
    }
    scenarios
}

/// Adds a full node that has dialled the port.
fn add_neighbour(trial: &mut Trial) -> Result<usize> {
    let peer = trial.add("peer", Full)?;
    trial.village.join(peer, PORT)?;
    trial.wait(SECOND)?;
    Ok(peer)
}

/// Makes a session that `from` starts, and in which both ends have sent.
fn establish(trial: &mut Trial, from: usize, to: usize) -> Result<()> {
    trial.send(from, to, PROMPT)?;
    trial.wait(SECOND)?;
    trial.exchange([from, to], 1, SECOND, Due::InSession)
}
