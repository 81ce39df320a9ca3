//! Wall clocks that jump or are missing.

use anyhow::{Result, ensure};
use serde_json::Value;

use super::{Course, ENDS, SENDER, Seats, greeted, lose_first};
use crate::craft::*;
use crate::profile::Profile::Full;
use crate::record::village::Village;

pub(super) const COURSES: &[Course] = &[
    ("clock-steps", clock_steps),
    ("clock-goes-back", clock_goes_back),
    ("clock-is-set-right", clock_is_set_right),
    ("recipient-is-ahead", recipient_is_ahead),
    ("clock-is-outvoted", clock_is_outvoted),
    ("recipient-has-no-clock", recipient_has_no_clock),
];

fn clock_steps(village: &mut Village) -> Result<Seats> {
    village.cites("conventions.md#time", &["CON-10"]);
    greeted(village)?;
    lose_first(village, SEAL, 1);
    let message = village.send(0, 1, b"timers do not move")?;
    village.clock(0, 1_800_003_600)?;
    village.run(10_000)?;
    village.ends_in(0, &message, "delivered")?;
    Ok(SENDER)
}

/// The clock of an isolated node goes back an hour. Its message's lifetime does not change.
fn clock_goes_back(village: &mut Village) -> Result<Seats> {
    village.cites("conventions.md#a-clock-that-is-wrong", &["CON-16", "DLV-3"]);
    village.add(&[Full, Full])?;
    let message = village.send_for(0, 1, b"an hour ago", 60_000)?;
    village.run(1_000)?;
    village.clock(0, UNIX - 3_600)?;
    village.run(350_000)?;
    ensure!(village.states(0, &message).is_empty(), "ended early");
    village.run(20_000)?;
    village.ends_in(0, &message, "expired")?;
    Ok(SENDER)
}

/// The sender's clock starts two days behind, and is corrected before it has a link.
fn clock_is_set_right(village: &mut Village) -> Result<Seats> {
    village.cites(
        "conventions.md#a-clock-that-is-wrong",
        &["CON-16", "SES-33"],
    );
    village.add(&[Full, Full])?;
    village.clock(0, UNIX - 2 * 86_400)?;
    let message = village.send(0, 1, b"from the past")?;
    village.run(10_000)?;
    village.clock(0, UNIX + 10)?;
    village.run(1_000)?;
    village.join(1, 0)?;
    village.run(5_000)?;
    village.ends_in(0, &message, "delivered")?;
    Ok(ENDS)
}

/// The recipient's clock is two days ahead. A node that dialled only this peer adopts its time.
fn recipient_is_ahead(village: &mut Village) -> Result<Seats> {
    village.cites(
        "conventions.md#a-clock-that-is-wrong",
        &["CON-15", "CON-16"],
    );
    greeted(village)?;
    village.clock(1, UNIX + 2 * 86_400)?;
    village.run(100)?;
    village.deliver(0, 1, b"are you from the future?", 5_000)?;
    ensure!(village.delivered(1) == 1 && village.dropped(1, EXPIRED) == 0);
    Ok(ENDS)
}

/// A node is twelve minutes ahead. Two peers whose clocks agree dial it, and it adopts their time.
fn clock_is_outvoted(village: &mut Village) -> Result<Seats> {
    village.cites(
        "conventions.md#a-clock-that-is-wrong",
        &["CON-15", "CON-17"],
    );
    village.add(&[Full; 3])?;
    village.clock(0, UNIX + 720)?;
    village.join(1, 0)?;
    village.join(2, 0)?;
    village.run(1_000)?;
    village.deliver(0, 1, b"so late already?", 5_000)?;
    ensure!(village.dropped(1, EXPIRY_TOO_FAR) == 0);
    Ok(ENDS)
}

/// A node without wall time receives messages. It can send once it knows the time.
fn recipient_has_no_clock(village: &mut Village) -> Result<Seats> {
    village.cites("conventions.md#time", &["CON-11"]);
    for _ in 0..2 {
        village.add_with(Full, "/unix", Value::Null)?;
    }
    // They greet each other before either knows, so that nobody learns it from a HELLO (CON-12).
    village.join(0, 1)?;
    village.run(100)?;
    village.clock(0, UNIX)?;
    village.deliver(0, 1, b"what time is it?", 2_000)?;
    ensure!(
        village.try_send(1, 0, b"no idea", None)?.is_none(),
        "sent without a clock"
    );
    village.clock(1, UNIX + 2)?;
    ensure!(village.try_send(1, 0, b"two seconds past", None)?.is_some());
    village.run(2_000)?;
    ensure!(village.delivered(0) == 1);
    Ok(ENDS)
}
