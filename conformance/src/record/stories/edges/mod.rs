//! Stories that cross each counter, window, wait and lifetime, and test both sides of the edge.
//! A port that is wrong there works for a few messages, and then loses some to a real peer.
//!
//! | file | subject |
//! |---|---|
//! | `partner.rs` | the other end of a session, for all stories |
//! | `sending.rs`, `receiving.rs` | counters, epochs and windows |
//! | `handshakes.rs`, `renewal.rs` | how sessions begin and are replaced |
//! | `retries.rs`, `hops.rs` | when each copy leaves, and over which link |
//! | `messages.rs`, `duplicates.rs` | lengths, classes, states and receipts |
//! | `lifetimes.rs` | expiry and clocks |
//! | `links.rs`, `introductions.rs` | HELLO, limits of a link, addresses and dials |
//! | `tables.rs` | more entries in turn than a table holds |
//! | `hardened.rs` | the add-on `hardening` |

mod duplicates;
mod handshakes;
mod hardened;
mod hops;
mod introductions;
mod lifetimes;
mod links;
mod messages;
mod partner;
mod receiving;
mod renewal;
mod retries;
mod sending;
mod tables;

use anyhow::{Result, bail};

use super::Story;
use crate::craft::*;
use crate::record::script::Script;

pub(super) const STORIES: &[&[Story]] = &[
    sending::STORIES,
    receiving::STORIES,
    handshakes::STORIES,
    renewal::STORIES,
    retries::STORIES,
    hops::STORIES,
    messages::STORIES,
    duplicates::STORIES,
    lifetimes::STORIES,
    links::STORIES,
    introductions::STORIES,
    tables::STORIES,
    hardened::STORIES,
];

// Milliseconds.
const SECOND: u64 = 1_000;
const MINUTE: u64 = 60 * SECOND;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;

/// `SKEW` and `LIFE`, in seconds.
const SKEW: u32 = 300;
const LIFE: u32 = 86_400;

// Contents. A PAD needs no confirmation.
const PAD: &[u8] = &[0x00];
const PAD_WITH_ACK: &[u8] = &[0x80];
const BYTES: &[u8] = &[0x81, 7];
// First bytes of contents that ask for an ACK.
const BYTES_TYPE: u8 = 0x81;
const READ_TYPE: u8 = 0x82;
const CANDIDATES_TYPE: u8 = 0x83;
const BYTES_WITH_ORIG: u8 = 0xC1;

// Profiles in HELLO.
const LEAF: u8 = 1;
const RELAY: u8 = 2;

/// No story has a link with a higher number when a copy leaves.
const LAST_LINK: u32 = 8;

/// The first millisecond of a second of wall time.
fn moment(unix: u32) -> u64 {
    START + u64::from(unix - UNIX) * SECOND
}

/// Advances time to `at`. Exactly one SEAL or DATA leaves until then: at that time, over `link`.
fn retried_at(script: &mut Script, at: u64, link: u32) -> Result<Vec<u8>> {
    let (mut departures, mut copy) = (Vec::new(), Vec::new());
    for (time, out) in script.run(at - script.now)? {
        for over in 1..=LAST_LINK {
            for envelope in [out.envelopes(over, SEAL), out.envelopes(over, DATA)].concat() {
                departures.push((time, over));
                copy = envelope;
            }
        }
    }
    if departures != [(at, link)] {
        bail!("copies left as {departures:?}, and not at {at} over link {link}");
    }
    Ok(copy)
}

/// Like [`retried_at`], `wait` milliseconds from now.
fn retried_after(script: &mut Script, wait: u64, link: u32) -> Result<Vec<u8>> {
    retried_at(script, script.now + wait, link)
}

/// Whether the last step answered with one NACK of this code over a link.
fn nacks(script: &Script, link: u32, code: u8) -> bool {
    let sent = script.sent(link, NACK);
    sent.len() == 1 && sent[0].get(NACK_CODE_AT) == Some(&code)
}

/// Envelopes arrive in one datagram.
fn arrive_together(script: &mut Script, link: u32, envelopes: &[&[u8]]) -> Result<()> {
    let frames = envelopes.iter().flat_map(|envelope| framed(envelope));
    script.datagram(link, &Vec::from_iter(frames))
}
