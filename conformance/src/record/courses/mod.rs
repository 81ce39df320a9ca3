//! Courses: scenarios in a small network. Each asserts its outcome, so a regression in the
//! reference cannot become the new recording.
//!
//! | file | subject |
//! |---|---|
//! | `ends.rs` | two nodes and what becomes of a message between them |
//! | `sessions.rs`, `renewal.rs` | handshakes and sessions; their renewal |
//! | `relays.rs`, `asking.rs` | relays; finding routes |
//! | `meeting.rs` | introductions |
//! | `full.rs` | tables at their capacity |
//! | `restarts.rs`, `clocks.rs` | restarts, wall clocks |
//! | `hardening.rs` | hardened nodes |

mod asking;
mod clocks;
mod ends;
mod full;
mod hardening;
mod meeting;
mod relays;
mod renewal;
mod restarts;
mod sessions;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::village::Village;
use crate::craft::*;
use crate::profile::Profile::{Full, Leaf, Relay};
use crate::transcript::{Transcript, without_idle_ticks};

/// The nodes whose transcripts are kept, with their roles.
type Seats = &'static [(usize, &'static str)];

const ENDS: Seats = &[(0, "sender"), (1, "recipient")];
const SENDER: Seats = &[(0, "sender")];
const RECIPIENT: Seats = &[(1, "recipient")];
const ALL: Seats = &[(0, "sender"), (1, "relay"), (2, "recipient")];

/// The name, which also seeds the course, and what happens.
type Course = (&'static str, fn(&mut Village) -> Result<Seats>);

pub(super) fn all() -> Result<Vec<(String, Transcript)>> {
    let files = [
        ends::COURSES,
        sessions::COURSES,
        renewal::COURSES,
        relays::COURSES,
        asking::COURSES,
        meeting::COURSES,
        full::COURSES,
        restarts::COURSES,
        clocks::COURSES,
        hardening::COURSES,
    ];
    let (mut all, mut wrong) = (Vec::new(), Vec::new());
    for course in files.into_iter().flatten() {
        match record(course) {
            Ok(recorded) => all.extend(recorded),
            Err(error) => wrong.push(format!("{}: {error:#}", course.0)),
        }
    }
    ensure!(wrong.is_empty(), "{}", wrong.join("\n"));
    Ok(all)
}

/// The transcripts of one course, each with its file name.
fn record((name, run): &Course) -> Result<Vec<(String, Transcript)>> {
    let mut village = Village::new(name);
    let named = run(&mut village)?.iter().map(|(at, seat)| {
        let transcript = without_idle_ticks(village.transcript(*at, seat)?);
        Ok((format!("{name}.{}", seat.replace(' ', "-")), transcript))
    });
    named.collect()
}

/// Two full nodes with a link.
fn pair(village: &mut Village) -> Result<()> {
    village.add(&[Full, Full])?;
    village.join(0, 1)
}

/// A pair that has exchanged HELLOs.
fn greeted(village: &mut Village) -> Result<()> {
    pair(village)?;
    village.run(100)
}

/// Node 0 sends `count` messages of `len` bytes, `ms` milliseconds apart.
fn series(village: &mut Village, to: usize, count: u8, len: usize, ms: u64) -> Result<Vec<String>> {
    let mut sent = Vec::new();
    for number in 0..count {
        sent.push(village.send(0, to, &vec![number; len])?);
        village.run(ms)?;
    }
    Ok(sent)
}

fn all_delivered(village: &Village, sent: &[String]) -> Result<()> {
    sent.iter()
        .try_for_each(|message| village.ends_in(0, message, "delivered"))
}

/// A pair that has delivered a first message and started a session.
fn met(village: &mut Village) -> Result<()> {
    pair(village)?;
    village.deliver(0, 1, b"hello", 2_000).map(drop)
}

/// The position of the first frame of a datagram that has an envelope of this kind.
fn position(bytes: &[u8], kind: u8) -> Option<usize> {
    split_frames(bytes).position(|(ftype, it)| ftype == ENVELOPE && unframed(it, kind).is_some())
}

fn has_kind(bytes: &[u8], kind: u8) -> bool {
    position(bytes, kind).is_some()
}

/// Loses the first `count` datagrams with an envelope of a kind.
fn lose_first(village: &mut Village, kind: u8, count: u32) {
    let mut left = count;
    village.lose(move |_, _, bytes| {
        let hit = left > 0 && position(bytes, kind) == Some(0);
        left -= u32::from(hit);
        hit
    });
}

/// A leaf, a relay, another leaf.
fn chain(village: &mut Village) -> Result<()> {
    chain_over(village, json!({}))
}

/// A chain whose relay has these table capacities.
fn chain_over(village: &mut Village, limits: Value) -> Result<()> {
    village.add(&[Leaf])?;
    village.add_with(Relay, "/config/limits", limits)?;
    village.add(&[Leaf])?;
    village.join(0, 1)?;
    village.join(2, 1)?;
    village.run(200)
}

/// Two relays, both with a link to the recipient.
fn two_ways(village: &mut Village) -> Result<()> {
    village.add(&[Leaf, Relay, Leaf, Relay])?;
    for relay in [1, 3] {
        village.join(0, relay)?;
        village.join(2, relay)?;
    }
    village.run(500)
}
