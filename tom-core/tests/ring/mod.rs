//! The ring. Spec: ring.
//!
//! Most tests put one real node, the host, on a [`Stage`] with scripted peers. Those in `network` run real
//! nodes only.
#![allow(
    clippy::wildcard_enum_match_arm,
    reason = "a test looks at what it is about"
)]

mod capacity;
mod codec;
mod leaps;
mod links;
mod lists;
mod mail;
mod members;
mod messages;
mod network;
mod records;
mod requests;
mod roles;
mod script;
mod stage;
mod trust;
mod waiting;

use tom_core::api::{Command, Event, Input, LinkEvent, LinkId, Outgoing, Verdict};
use tom_core::config::{NetworkSettings, Profile, Settings};
use tom_core::error::{DropReason, TableName};
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::time::{Instant, Span};
use tom_core::wire::open::Attachment::{self, Ask, Bye, Need, No, Yes};
use tom_core::wire::open::{LinksHead, Listed, OpenFrame, RingFrame, position_of};
use tom_core::wire::{Candidate, Candidates, Envelope, Handle, Kind};

use crate::common::{EPOCH, small, wire};
use crate::tape::forger::{self, Forger, Shot};
use crate::tape::ring::{frame, frames, made, parse, reply, route};
use script::*;
use stage::*;

const HELLO: u8 = 1;
const ENVELOPE: u8 = 2;
const TAKEN: u8 = 3;
const REACH: u8 = 5;
const PING: u8 = 8;
const NEIGHBOUR: u8 = 11;
const PEERS: u8 = 12;
const MEET: u8 = 13;
const FIND: u8 = 14;
const FOUND: u8 = 15;
const KEEP: u8 = 16;
const CHECK: u8 = 21;
const STORE: u8 = 22;
const STORED: u8 = 23;
const LINKS: u8 = 24;
const ROUTE: u8 = 25;
const REPLY: u8 = 26;
const NEAR: u8 = 27;
const VITALS: u8 = 29;
const PRESENCE_ASK: u8 = 30;
const PRESENCE: u8 = 31;
const AUDIT: u8 = 32;
const AUDITED: u8 = 33;

const USED: Verdict = Verdict::Accepted(None);

fn computer() -> Settings {
    with(|it| it)
}

/// The settings of a node that never serves, and so never is a member.
fn client() -> Settings {
    with(|it| it.service(0))
}

fn with(change: impl FnOnce(NetworkSettings) -> NetworkSettings) -> Settings {
    Settings::default().open(Some(change(NetworkSettings::default())))
}

fn sorted<T: Ord>(all: impl IntoIterator<Item = T>) -> Vec<T> {
    let set: std::collections::BTreeSet<T> = all.into_iter().collect();
    set.into_iter().collect()
}

/// The intervals between moments.
fn gaps(times: impl IntoIterator<Item = u64>) -> Vec<u64> {
    sorted(times).windows(2).map(|it| it[1] - it[0]).collect()
}
