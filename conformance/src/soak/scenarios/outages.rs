//! Restarts, links that fail, and long times.

use anyhow::Result;
use tom_core::config::Profile::{Full, Leaf};

use super::super::ledger::Due::{AfterRecovery, InSession, Within};
use super::super::trial::{DAY, HOUR, MINUTE, PORT, SECOND, Trial};
use super::{PROMPT, add_neighbour, establish};

pub(super) fn restarts(trial: &mut Trial) -> Result<()> {
    let volatile = trial.add("peer", Full)?;
    let durable = trial.add_durable("durable peer")?;
    for peer in [volatile, durable] {
        trial.village.join(PORT, peer)?;
        establish(trial, peer, PORT)?;
        for node in [peer, PORT] {
            // Whoever sends first finds out that the session is gone.
            for [from, to] in [[PORT, peer], [peer, PORT]] {
                trial.wait(2 * MINUTE)?;
                restart(trial, node, peer)?;
                trial.send(from, to, Within(5 * SECOND))?;
                trial.wait(2 * MINUTE)?;
                establish(trial, to, from)?;
            }
            trial.storm(10);
            trial.exchange([PORT, peer], 15, 30, AfterRecovery)?;
            restart(trial, node, peer)?;
            trial.exchange([PORT, peer], 10, 500, AfterRecovery)?;
            trial.recover()?;
        }
        trial.village.part(PORT, peer)?;
    }
    Ok(())
}

/// Restarts a node, after which the port dials its peer again.
fn restart(trial: &mut Trial, node: usize, peer: usize) -> Result<()> {
    trial.village.restart(node)?;
    trial.wait(100)?;
    trial.village.join(PORT, peer)
}

pub(super) fn links(trial: &mut Trial) -> Result<()> {
    let peer = add_neighbour(trial)?;
    establish(trial, PORT, peer)?;
    // Each time the link has another number.
    for outage in [SECOND, 20 * SECOND, 10 * MINUTE].repeat(7) {
        let due = Within(outage + 3 * SECOND);
        trial.exchange([PORT, peer], 2, 10, due)?;
        trial.village.part(PORT, peer)?;
        trial.exchange([PORT, peer], 1, 10, due)?;
        trial.wait(outage)?;
        trial.village.join(PORT, peer)?;
        trial.recover()?;
    }
    trial.village.flow(PORT, peer, "blocked")?;
    trial.exchange([PORT, peer], 3, 100, Within(5 * SECOND))?;
    trial.wait(SECOND)?;
    trial.village.flow(PORT, peer, "writable")?;
    trial.recover()?;
    // One direction is silent: one end's messages are lost, and the other's proofs.
    for silent in [PORT, peer] {
        trial.village.lose(move |from, _, _| from == silent);
        trial.exchange([PORT, peer], 10, SECOND, AfterRecovery)?;
        trial.wait(MINUTE)?;
        trial.recover()?;
    }
    Ok(())
}

pub(super) fn days(trial: &mut Trial) -> Result<()> {
    let peer = add_neighbour(trial)?;
    let nobody = trial.add("nobody", Leaf)?;
    for lifetime in [Some(SECOND), Some(10 * MINUTE), None] {
        trial.send_in_vain(PORT, nobody, lifetime)?;
    }
    // Sessions are renewed and wiped.
    trial.exchange([PORT, peer], 24, 5 * HOUR, PROMPT)?;
    // So long that messages are sealed again, and their waits reach the limit.
    for silent in [PORT, peer] {
        trial.village.lose(move |from, _, _| from == silent);
        trial.exchange([PORT, peer], 2, SECOND, AfterRecovery)?;
        trial.wait(14 * HOUR)?;
        trial.recover()?;
    }
    // A count of milliseconds outgrows 31 and 32 bits while retries are under way.
    for overflow in [1_u64 << 31, 1 << 32] {
        trial.wait((overflow - 10 * SECOND).saturating_sub(trial.village.now))?;
        establish(trial, peer, PORT)?;
        trial.village.lose(|_, _, _| true);
        trial.exchange([PORT, peer], 2, 5 * SECOND, AfterRecovery)?;
        trial.recover()?;
        trial.exchange([PORT, peer], 2, SECOND, InSession)?;
    }
    trial.wait(10 * DAY)?;
    establish(trial, PORT, peer)
}
