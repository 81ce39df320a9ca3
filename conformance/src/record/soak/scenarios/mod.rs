//! The scenarios. Each adds its nodes, and says when each message is due.

mod direct;
mod outages;
mod relayed;

use anyhow::Result;
use serde_json::{Value, json};

use super::ledger::Due;
use super::trial::{PORT, SECOND, Trial};
use crate::profile::Profile::{self, Full, Leaf, Relay};

/// Over a link without loss, a handshake is done by then.
const PROMPT: Due = Due::Within(SECOND);

type Script = fn(&mut Trial) -> Result<()>;

/// One soak test.
pub(super) struct Scenario {
    pub(super) name: &'static str,
    pub(super) comment: &'static str,
    /// The profile of the port's node.
    pub(super) profile: Profile,
    pub(super) is_hardened: bool,
    is_durable: bool,
    has_small_tables: bool,
    pub(super) script: Script,
}

impl Scenario {
    const fn new(
        name: &'static str,
        profile: Profile,
        script: Script,
        comment: &'static str,
    ) -> Self {
        Self {
            name,
            comment,
            profile,
            is_hardened: false,
            is_durable: false,
            has_small_tables: false,
            script,
        }
    }

    const fn hardened(mut self) -> Self {
        self.is_hardened = true;
        self
    }

    const fn durable(mut self) -> Self {
        self.is_durable = true;
        self
    }

    const fn small_tables(mut self) -> Self {
        self.has_small_tables = true;
        self
    }

    /// Its name in the results.
    pub(super) fn case(&self) -> String {
        let variant = if self.is_hardened { "hardened-" } else { "" };
        format!("soak-{variant}{}", self.name)
    }

    /// Whether it asks for a node that no profile requires.
    pub(super) const fn is_optional(&self) -> bool {
        self.is_durable || self.has_small_tables
    }

    /// The port's settings.
    pub(super) fn config(&self) -> Value {
        let mut config = json!({ "durable": self.is_durable });
        if self.is_hardened {
            config["hardened"] = true.into();
        }
        if self.has_small_tables {
            config["limits"] =
                json!({ "outbox": 8, "proofs": 16, "inbox": 24, "opened": 64, "delivered": 128 });
        }
        config
    }
}

pub(super) fn all() -> Vec<Scenario> {
    let new = Scenario::new;
    vec![
        new(
            "steady",
            Leaf,
            direct::steady,
            "messages of all sizes, without loss",
        ),
        new(
            "handshakes",
            Leaf,
            direct::handshakes,
            "each datagram of a handshake is lost in turn",
        ),
        new(
            "loss",
            Leaf,
            direct::loss,
            "loss, duplicates and reordering",
        ),
        new(
            "bursts",
            Leaf,
            direct::bursts,
            "bursts beyond the window, and messages that are left behind",
        ),
        new(
            "slow-application",
            Leaf,
            direct::slow_application,
            "applications that confirm late",
        ),
        new(
            "small-tables",
            Leaf,
            direct::flood,
            "a fast sender and a port with small tables",
        )
        .small_tables(),
        new("restarts", Leaf, outages::restarts, "either end restarts"),
        new(
            "durable",
            Leaf,
            outages::restarts,
            "a durable port restarts",
        )
        .durable(),
        new(
            "links",
            Leaf,
            outages::links,
            "links that block, fail and go down",
        ),
        new(
            "days",
            Leaf,
            outages::days,
            "two months of few messages, outages and expiry",
        ),
        new(
            "failover",
            Leaf,
            relayed::failover,
            "two relays that fail in turn",
        ),
        new(
            "many-peers",
            Leaf,
            relayed::many_peers,
            "a dozen peers behind a relay",
        ),
        new(
            "loss",
            Leaf,
            direct::loss,
            "loss, duplicates and reordering",
        )
        .hardened(),
        new(
            "bursts",
            Leaf,
            direct::bursts,
            "bursts beyond the window, and messages that are left behind",
        )
        .hardened(),
        new("restarts", Leaf, outages::restarts, "either end restarts").hardened(),
        new(
            "first-burst",
            Leaf,
            direct::first_burst,
            "a burst to a port with small tables, after a lost RESP",
        )
        .hardened()
        .small_tables(),
        new(
            "forwarding",
            Relay,
            relayed::forwarding,
            "the port is the relay of two nodes",
        ),
        new(
            "long-messages",
            Full,
            direct::long_messages,
            "messages of up to 65 kB",
        ),
        new(
            "wide-window",
            Full,
            direct::wide_window,
            "a burst that only a full node's window takes",
        ),
    ]
}

/// A core as an engine sets it up, but classical and closed. The networks of `behaviour` have whole nodes.
fn full_core() -> Value {
    json!({ "hardened": true, "windows": true })
}

/// Adds a full node that has dialled the port.
fn add_neighbour(trial: &mut Trial) -> Result<usize> {
    let peer = trial.add("peer", Full, full_core())?;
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
