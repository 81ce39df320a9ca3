//! Hardened nodes, with each other and with nodes that are not.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::{Course, ENDS, RECIPIENT, SENDER, Seats, lose_first};
use crate::craft::*;
use crate::profile::Profile::{self, Full, Leaf};
use crate::record::village::Village;

pub(super) const COURSES: &[Course] = &[
    ("bound-session", bound),
    ("hardened-initiator-alone", initiator_alone),
    ("hardened-responder-alone", responder_alone),
    ("lost-session-is-replaced", lost_session),
    ("copy-that-knows-it", known_copy),
];

fn add_hardened(village: &mut Village, profile: Profile, changes: Value) -> Result<()> {
    let usual = input::reset(profile, "")["config"].take();
    let hardened = with(usual, json!({ "hardened": true }));
    village.add_with(profile, "/config", with(hardened, changes))
}

/// Links the two nodes. Then each sends in their session, and a lost proof is repeated.
fn talk(village: &mut Village) -> Result<()> {
    village.join(0, 1)?;
    village.deliver(0, 1, b"hello", 2_000)?;
    village.deliver(0, 1, b"there", 2_000)?;
    village.deliver(1, 0, b"and back", 2_000)?;
    lose_first(village, ACK, 1);
    village.deliver(0, 1, b"proven twice", 3_000)?;
    ensure!(village.dropped(1, REPLAY) == 1);
    Ok(())
}

fn bound(village: &mut Village) -> Result<Seats> {
    let rules = &["HRD-1", "HRD-2", "HRD-3", "HRD-5"];
    village.cites("hardening.md#bound-sessions", rules);
    add_hardened(village, Leaf, json!({}))?;
    add_hardened(village, Leaf, json!({}))?;
    talk(village).map(|()| ENDS)
}

fn initiator_alone(village: &mut Village) -> Result<Seats> {
    village.cites("hardening.md#bound-sessions", &["HRD-1", "HRD-2"]);
    add_hardened(village, Leaf, json!({}))?;
    village.add(&[Leaf])?;
    talk(village).map(|()| SENDER)
}

fn responder_alone(village: &mut Village) -> Result<Seats> {
    village.cites("hardening.md#bound-sessions", &["HRD-1", "HRD-2"]);
    village.add(&[Leaf])?;
    add_hardened(village, Leaf, json!({}))?;
    talk(village).map(|()| RECIPIENT)
}

fn lost_session(village: &mut Village) -> Result<Seats> {
    village.cites("hardening.md#no-downgrade", &["HRD-8", "HRD-10"]);
    add_hardened(village, Leaf, json!({}))?;
    add_hardened(village, Leaf, json!({}))?;
    village.join(0, 1)?;
    village.deliver(0, 1, b"hello", 2_000)?;
    village.restart(1)?;
    village.join(0, 1)?;
    village.run(1_000)?;
    village.deliver(0, 1, b"only in a session", 2_000)?;
    ensure!(came_in_session(village));
    Ok(ENDS)
}

fn known_copy(village: &mut Village) -> Result<Seats> {
    village.cites("hardening.md#copies", &["HRD-6"]);
    add_hardened(village, Full, json!({ "durable": true, "copied": true }))?;
    add_hardened(village, Full, json!({}))?;
    village.join(0, 1)?;
    village.deliver(0, 1, b"hello", 2_000)?;
    village.deliver(0, 1, b"in session", 2_000)?;
    village.restart(0)?;
    village.join(0, 1)?;
    village.run(1_000)?;
    village.deliver(1, 0, b"it still receives", 2_000)?;
    village.deliver(0, 1, b"but does not send", 2_000)?;
    ensure!(!came_in_session(village));
    Ok(SENDER)
}

/// Whether the last message to node 1 did.
fn came_in_session(village: &Village) -> bool {
    let last = village.seen(1, "deliver").last();
    last.is_some_and(|delivery| delivery["session"] == true)
}
