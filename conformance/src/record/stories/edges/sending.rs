//! The sender's counters: a new key in each epoch, and the peer's window.

use anyhow::{Result, ensure};
use serde_json::json;

use super::partner::{Partner, Terms};
use crate::craft::*;
use crate::profile::Profile::{Full, Leaf};
use crate::record::script::Script;
use crate::record::stories::Story;

pub(super) const STORIES: &[Story] = &[
    ("initiator-sends-across-epochs", Leaf, |script| {
        across_epochs(script, Terms::INITIATOR)
    }),
    ("responder-sends-across-epochs", Leaf, |script| {
        across_epochs(script, Terms::RESPONDER)
    }),
    ("full-node-sends-across-epochs", Full, |script| {
        across_epochs(script, Terms::INITIATOR)
    }),
    ("initiator-fills-a-window", Leaf, |script| {
        fills_windows(script, Terms::INITIATOR)
    }),
    ("responder-fills-a-window", Leaf, |script| {
        fills_windows(script, Terms::RESPONDER)
    }),
    ("full-node-fills-a-window", Full, |script| {
        fills_windows(script, Terms::INITIATOR)
    }),
    ("initiator-fills-a-wide-window", Leaf, fills_wide_window),
    ("responder-uses-a-wide-window", Leaf, uses_wide_window),
    ("window-of-unsettled-messages", Leaf, unsettled),
    ("sessions-count-apart", Leaf, count_apart),
];

/// Lets [`Partner::skip_to`] work.
pub(super) fn shorten_skew(script: &mut Script) -> Result<()> {
    script.set("/config/skew", 1.into())
}

fn across_epochs(script: &mut Script, terms: Terms) -> Result<()> {
    script.cites("session.md#transport", &["SES-45", "SES-18", "SES-19"]);
    shorten_skew(script)?;
    let mut partner = Partner::connect(script, terms)?;
    for n in [0, 1, 32, 63, 64, 65, 127, 128, 192, 255, 256, 320] {
        partner.skip_to(script, n)?;
        partner.exchange(script)?;
    }
    // Its own counters have not moved the receiving keys.
    partner.is_accepted(script, 1).map(drop)
}

/// The next message does not fit the window. It leaves as a SEAL, which is proven.
fn overflows(script: &mut Script, partner: &Partner) -> Result<()> {
    let seal = script.send_seal(partner.link, &partner.peer, b"one too many")?;
    partner.prove(script, &seal)
}

/// The window ends 128 counters after the highest proven one, whichever proof came last.
fn fills_windows(script: &mut Script, terms: Terms) -> Result<()> {
    script.cites("session.md#sending-window", &["SES-21", "SES-5"]);
    shorten_skew(script)?;
    let mut partner = Partner::connect(script, terms)?;
    for end in [128, 256] {
        partner.skip_to(script, end - 2)?;
        let lower = partner.send(script, b"next to last")?;
        let higher = partner.send(script, b"last")?;
        overflows(script, &partner)?;
        // The proof of a SEAL makes no room.
        overflows(script, &partner)?;
        partner.prove(script, &higher)?;
        partner.prove(script, &lower)?;
    }
    partner.exchange(script)
}

fn fills_wide_window(script: &mut Script) -> Result<()> {
    script.cites("session.md#sending-window", &["SES-21", "SES-45"]);
    shorten_skew(script)?;
    let wide = Terms {
        window: 1_024,
        ..Terms::INITIATOR
    };
    let mut partner = Partner::connect(script, wide)?;
    partner.skip_to(script, 1_023)?;
    let last = partner.send(script, b"last")?;
    overflows(script, &partner)?;
    partner.prove(script, &last)?;
    partner.exchange(script)?;
    partner.skip_to(script, 1_088)?;
    partner.exchange(script)
}

fn uses_wide_window(script: &mut Script) -> Result<()> {
    script.cites("session.md#sending-window", &["SES-21"]);
    shorten_skew(script)?;
    let wide = Terms {
        window: 1_024,
        ..Terms::RESPONDER
    };
    let mut partner = Partner::connect(script, wide)?;
    partner.skip_to(script, 128)?;
    partner.exchange(script)
}

/// The highest counter is proven, but 128 messages are unsettled. Each further proof makes room for one.
fn unsettled(script: &mut Script) -> Result<()> {
    script.cites("session.md#sending-window", &["SES-21"]);
    script.set("/config/limits", json!({ "outbox": 256 }))?;
    let mut partner = Partner::connect(script, Terms::INITIATOR)?;
    let first = partner.send(script, b"first")?;
    script.repeat(input::send(&partner.peer.pk, &[], None), 126, 0)?;
    partner.next += 126;
    partner.exchange(script)?;
    partner.send(script, b"fills it")?;
    overflows(script, &partner)?;
    partner.prove(script, &first)?;
    partner.send(script, b"fills it again")?;
    overflows(script, &partner)?;
    // Without a link, the transcript ends without 128 retries.
    script.link_is(1, "down")?;
    ensure!(script.quiet());
    Ok(())
}

/// Three peers behind one relay. Each session has its own counters, keys and window.
fn count_apart(script: &mut Script) -> Result<()> {
    script.cites("session.md#transport", &["SES-18", "SES-21", "SES-45"]);
    shorten_skew(script)?;
    script.relays([1])?;
    let mut partners = Vec::new();
    for terms in [Terms::INITIATOR, Terms::RESPONDER, Terms::INITIATOR] {
        let peer = script.peer()?;
        partners.push(Partner::meet(script, 1, &peer, terms)?);
    }
    partners[0].skip_to(script, 100)?;
    partners[0].is_accepted(script, 700)?;
    for n in 1..=2 {
        for partner in &mut partners {
            partner.exchange(script)?;
        }
        for partner in &partners[1..] {
            partner.is_accepted(script, n)?;
        }
    }
    // The proof of counter 101 in the first session has not moved the window of the second.
    partners[1].skip_to(script, 130)?;
    overflows(script, &partners[1])
}
