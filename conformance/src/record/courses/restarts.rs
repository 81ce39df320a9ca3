//! Nodes that restart with what their disks hold, or with a copy of it.

use anyhow::{Result, ensure};

use super::{Course, ENDS, RECIPIENT, Seats, has_kind};
use crate::craft::*;
use crate::profile::Profile::Full;
use crate::record::village::Village;

pub(super) const COURSES: &[Course] = &[
    ("sender-restarts", sender_restarts),
    ("recipient-restarts-before-taking", recipient_restarts),
    ("proof-lost-before-a-restart", proof_lost),
    ("session-survives-restarts", session_survives),
    ("restored-from-a-backup", restored),
    ("restored-far-behind", far_behind),
];

fn sender_restarts(village: &mut Village) -> Result<Seats> {
    village.cites("driver.md#records", &["DRV-16", "DRV-19"]);
    village.add_with(Full, "/config/durable", true.into())?;
    village.add(&[Full])?;
    village.join(0, 1)?;
    village.run(200)?;
    village.lose(|_, _, _| true);
    let message = village.send(0, 1, b"not lost")?;
    village.run(1_000)?;
    village.restart(0)?;
    village.run(1_000)?;
    village.lose_nothing();
    village.join(0, 1)?;
    village.run(5_000)?;
    village.ends_in(0, &message, "delivered")?;
    Ok(ENDS)
}

fn recipient_restarts(village: &mut Village) -> Result<Seats> {
    village.cites("driver.md#records", &["DRV-16"]);
    village.add(&[Full])?;
    village.add_with(Full, "/config/durable", true.into())?;
    village.join(0, 1)?;
    village.run(200)?;
    village.confirms(1, false);
    let message = village.send(0, 1, b"kept for you")?;
    village.run(1_000)?;
    village.confirms(1, true);
    village.restart(1)?;
    village.run(1_000)?;
    village.join(0, 1)?;
    village.run(20_000)?;
    village.ends_in(0, &message, "delivered")?;
    Ok(RECIPIENT)
}

/// After a restart the recipient still proves a confirmed message, even if it was sealed again.
fn proof_lost(village: &mut Village) -> Result<Seats> {
    village.cites("delivery.md#receiving", &["DLV-18", "DLV-20"]);
    two_that_met(village)?;
    for restarts in [&[1][..], &[0, 1]] {
        village.lose(|from, _, bytes| from == 1 && has_kind(bytes, ACK));
        let message = village.send(0, 1, b"taken once")?;
        village.run(500)?;
        for node in restarts {
            village.restart(*node)?;
        }
        village.lose_nothing();
        village.run(1_000)?;
        village.join(0, 1)?;
        village.run(5_000)?;
        village.ends_in(0, &message, "delivered")?;
    }
    ensure!(village.delivered(1) == 3, "something came twice");
    // The port decides whether a restarted sender uses its session at once (SES-20).
    Ok(RECIPIENT)
}

/// Two durable nodes with a session.
fn two_that_met(village: &mut Village) -> Result<()> {
    village.add_with(Full, "/config/durable", true.into())?;
    village.add_with(Full, "/config/durable", true.into())?;
    village.join(0, 1)?;
    village.deliver(0, 1, b"before", 2_000).map(drop)
}

fn session_survives(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#transport", &["SES-20"]);
    two_that_met(village)?;
    village.deliver(0, 1, b"in session", 2_000)?;
    for node in [1, 0] {
        village.restart(node)?;
        village.run(1_000)?;
        village.join(0, 1)?;
        village.run(1_000)?;
        village.deliver(0, 1, b"after", 5_000)?;
    }
    Ok(ENDS)
}

/// Each end in turn restarts from a backup. Counters are reused, but no message is falsely reported
/// as delivered.
fn restored(village: &mut Village) -> Result<Seats> {
    village.cites(
        "session.md#records-put-back",
        &["DLV-18", "DLV-30", "SES-32"],
    );
    two_that_met(village)?;
    for node in [0, 1] {
        village.back_up(node)?;
        let mut came = village.delivered(1);
        // Once before the backup is restored, and once after.
        for restart in [Village::restart, Village::put_back] {
            restart(village, node)?;
            village.run(1_000)?;
            village.join(0, 1)?;
            village.run(1_000)?;
            for (from, to) in [(0, 1), (1, 0)] {
                village.deliver(from, to, b"in either life", 5_000)?;
            }
            came += 1;
            ensure!(village.delivered(1) == came, "delivered and not there");
        }
    }
    Ok(ENDS)
}

/// Since the backup, the counters have advanced beyond the window.
fn far_behind(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#records-put-back", &["SES-36"]);
    two_that_met(village)?;
    for node in [1, 0] {
        village.back_up(node)?;
        // Each restart skips a block of counters.
        for _ in 0..20 {
            village.restart(0)?;
            village.join(0, 1)?;
            village.run(100)?;
            village.deliver(0, 1, b"goes on", 1_000)?;
        }
        village.put_back(node)?;
        village.join(0, 1)?;
        village.run(1_000)?;
        village.deliver(0, 1, b"and is heard", 5_000)?;
    }
    Ok(ENDS)
}
