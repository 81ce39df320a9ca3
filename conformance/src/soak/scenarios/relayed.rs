//! Messages that cross a relay.

use anyhow::Result;
use tom_core::config::Profile::{Full, Leaf, Relay};

use super::super::ledger::Due::{AfterRecovery, InSession, Within};
use super::super::trial::{MINUTE, PORT, SECOND, Trial};
use super::{PROMPT, establish};
use crate::craft::LONGEST_PAYLOAD;

pub(super) fn failover(trial: &mut Trial) -> Result<()> {
    let peer = trial.add("peer", Full)?;
    let relays = [trial.add("relay 1", Full)?, trial.add("relay 2", Relay)?];
    for relay in relays {
        connect(trial, relay, [PORT, peer])?;
    }
    establish(trial, PORT, peer)?;
    trial.exchange([PORT, peer], 70, 40, InSession)?;
    for relay in relays {
        trial.recover()?;
        // It takes every copy, and none gets through.
        trial
            .village
            .lose(move |from, to, _| from == relay && to == peer);
        trial.exchange([PORT, peer], 10, SECOND, Within(30 * SECOND))?;
        trial.recover()?;
        trial.exchange([PORT, peer], 3, 20, Within(30 * SECOND))?;
        trial.village.restart(relay)?;
        trial.exchange([PORT, peer], 5, SECOND, Within(30 * SECOND))?;
        connect(trial, relay, [PORT, peer])?;
    }
    // A message waits for a link to any relay.
    trial.recover()?;
    for relay in relays {
        trial.village.part(PORT, relay)?;
    }
    trial.send(PORT, peer, Within(MINUTE + 2 * SECOND))?;
    trial.wait(MINUTE)?;
    for relay in relays {
        trial.village.join(PORT, relay)?;
    }
    trial.recover()?;
    // A direct link comes and goes.
    trial.storm(5);
    trial.exchange([PORT, peer], 30, 100, AfterRecovery)?;
    trial.village.join(peer, PORT)?;
    trial.exchange([PORT, peer], 15, 100, AfterRecovery)?;
    trial.village.part(peer, PORT)?;
    trial.exchange([PORT, peer], 15, 100, AfterRecovery)
}

pub(super) fn many_peers(trial: &mut Trial) -> Result<()> {
    let relay = trial.add("relay", Full)?;
    trial.village.join(PORT, relay)?;
    let mut peers = Vec::new();
    for number in 0..12 {
        let peer = trial.add(&format!("peer {number}"), Leaf)?;
        trial.village.join(peer, relay)?;
        peers.push(peer);
    }
    for (index, peer) in peers.iter().enumerate() {
        if index.is_multiple_of(3) {
            establish(trial, *peer, PORT)?;
        } else {
            establish(trial, PORT, *peer)?;
        }
    }
    for peer in &peers {
        trial.exchange([PORT, *peer], 2, 10, InSession)?;
    }
    trial.recover()?;
    trial.storm(5);
    for peer in peers.repeat(3) {
        trial.exchange([PORT, peer], 1, 20, AfterRecovery)?;
    }
    Ok(())
}

pub(super) fn forwarding(trial: &mut Trial) -> Result<()> {
    let full = trial.add("full node", Full)?;
    let leaf = trial.add("leaf", Leaf)?;
    connect(trial, PORT, [full, leaf])?;
    establish(trial, full, leaf)?;
    trial.send_bytes(full, leaf, LONGEST_PAYLOAD, InSession)?;
    trial.send_bytes(leaf, full, LONGEST_PAYLOAD, InSession)?;
    // More than a small relay has return routes.
    trial.exchange([full, leaf], 140, 40, InSession)?;
    trial.send(PORT, leaf, PROMPT)?;
    trial.send(full, PORT, PROMPT)?;
    trial.recover()?;
    trial.storm(10);
    trial.village.twice();
    trial.exchange([full, leaf], 30, 100, AfterRecovery)?;
    trial.village.restart(PORT)?;
    connect(trial, PORT, [full, leaf])?;
    trial.exchange([full, leaf], 10, 100, AfterRecovery)?;
    trial.recover()?;
    // The relay has to pass a NACK and a new handshake.
    trial.wait(2 * MINUTE)?;
    trial.village.restart(leaf)?;
    trial.village.join(leaf, PORT)?;
    trial.send(full, leaf, Within(5 * SECOND))
}

/// Two nodes dial a relay.
fn connect(trial: &mut Trial, relay: usize, ends: [usize; 2]) -> Result<()> {
    for end in ends {
        trial.village.join(end, relay)?;
    }
    trial.wait(SECOND)
}
