//! Session renewal.

use anyhow::{Result, ensure};

use super::{Course, ENDS, Seats, met};
use crate::craft::*;
use crate::record::village::Village;

/// One hour, in milliseconds.
const HOUR: u64 = 3_600_000;

pub(super) const COURSES: &[Course] = &[
    ("renewal-after-a-day", after_a_day),
    ("old-session-still-receives", old_receives),
    ("old-session-receives-an-hour-later", old_receives_later),
    ("both-renew-at-once", both_renew),
    ("four-days", four_days),
];

fn after_a_day(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#renewal", &["SES-27", "SES-28"]);
    met(village)?;
    village.deliver(0, 1, b"in session", 2_000)?;
    let sessions = village.saw(0, "session");
    village.run(24 * HOUR)?;
    village.deliver(0, 1, b"a day later", 2_000)?;
    ensure!(
        village.saw(0, "session") == sessions + 1,
        "the same session"
    );
    village.deliver(0, 1, b"in the new one", 2_000)?;
    Ok(ENDS)
}

/// While one end renews, the other still sends in the old session.
fn old_receives(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#renewal", &["SES-28", "SES-30"]);
    met(village)?;
    village.deliver(0, 1, b"in session", 2_000)?;
    village.run(24 * HOUR - 6_000)?;
    village.send(1, 0, b"in the old session")?;
    village.run(10)?;
    village.part(0, 1)?;
    village.run(20_000)?;
    village.send(0, 1, b"the new one begins")?;
    village.join(0, 1)?;
    village.run(10_000)?;
    ensure!(village.delivered(0) == 1 && village.delivered(1) == 3);
    Ok(ENDS)
}

/// A message sealed in the old session arrives an hour after the renewal.
fn old_receives_later(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#renewal", &["SES-28"]);
    met(village)?;
    village.deliver(0, 1, b"in session", 24 * HOUR - 6_000)?;
    village.lose(|from, _, bytes| from == 1 && bytes.len() > 300);
    village.send(1, 0, &[0x01; 400])?;
    village.run(20_000)?;
    let sessions = village.saw(0, "session");
    village.send(0, 1, b"the new one begins")?;
    village.run(2_000)?;
    ensure!(village.saw(0, "session") == sessions + 1, "no new session");
    village.run(HOUR)?;
    ensure!(village.delivered(0) == 0);
    village.lose_nothing();
    village.run(2 * HOUR)?;
    ensure!(village.delivered(0) == 1);
    ensure!(
        village.dropped(0, UNKNOWN_SESSION) == 0,
        "the old session was forgotten"
    );
    Ok(ENDS)
}

fn both_renew(village: &mut Village) -> Result<Seats> {
    village.cites(
        "session.md#crossed-handshakes",
        &["SES-27", "SES-29", "SES-30"],
    );
    met(village)?;
    village.send(1, 0, b"both ways")?;
    village.run(24 * HOUR)?;
    let there = village.send(0, 1, b"you first")?;
    village.send(1, 0, b"no, you")?;
    village.run(3_000)?;
    village.ends_in(0, &there, "delivered")?;
    let more = village.send(0, 1, b"which one?")?;
    village.send(1, 0, b"that of the lower key")?;
    village.run(3_000)?;
    village.ends_in(0, &more, "delivered")?;
    ensure!(village.delivered(0) == 3 && village.delivered(1) == 3);
    Ok(ENDS)
}

/// A message every nine hours: sessions come and go, and none is missed.
fn four_days(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#renewal", &["SES-27", "SES-28", "SES-29"]);
    met(village)?;
    for number in 0..11_u8 {
        village.run(9 * HOUR)?;
        village.deliver(0, 1, &[number; 8], 3_000)?;
    }
    ensure!(village.saw(0, "session") > 3);
    Ok(ENDS)
}
