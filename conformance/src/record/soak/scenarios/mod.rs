//! The scenarios. Each adds its nodes, and says when each message is due.

mod direct;
mod outages;
mod relayed;

use anyhow::Result;
use serde_json::{Value, json};

use super::ledger::Due;
use super::trial::{PORT, SECOND, Trial};
use crate::profile::Profile::{self, Full, Leaf, Relay};
use crate::profile::{Asked, Extension, ProfileV2, Selection};

/// Over a link without loss, a handshake is done by then.
const PROMPT: Due = Due::Within(SECOND);

type Script = fn(&mut Trial) -> Result<()>;

/// One soak test.
pub(super) struct Scenario {
    pub(super) name: &'static str,
    pub(super) comment: &'static str,
    /// The profile of the port's node.
    pub(super) profile: Profile,
    /// The profile of version 0.2 in which it runs, if any.
    pub(super) v2: Option<ProfileV2>,
    is_hardened: bool,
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
            v2: None,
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
        self.v2.is_none() && (self.is_durable || self.has_small_tables)
    }

    pub(super) fn needs(&self) -> Asked {
        let hardening = self.is_hardened.then_some(Extension::Hardening);
        let selection = Selection {
            wanted: self.profile.into(),
            extensions: hardening.into_iter().collect(),
        };
        self.v2
            .map_or(Asked::V1(selection), |it| Asked::V2(it, None))
    }

    /// Its hardened form, if it belongs to this profile. No test of version 0.2 depends on a capacity.
    fn within(mut self, profile: ProfileV2) -> Option<Self> {
        let belongs = match profile {
            ProfileV2::Sensor => self.profile == Leaf && !self.is_durable,
            ProfileV2::Client => false,
            ProfileV2::Member => self.name != "wide-window",
        };
        self.v2 = Some(profile);
        (belongs && !self.is_hardened && !self.has_small_tables).then(|| self.hardened())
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

pub(super) fn of(asked: &Asked) -> Vec<Scenario> {
    let all = all().into_iter();
    match asked.v2() {
        Some(profile) => all.filter_map(|it| it.within(profile)).collect(),
        None => all.filter(|it| asked.includes(&it.needs())).collect(),
    }
}

fn all() -> Vec<Scenario> {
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
