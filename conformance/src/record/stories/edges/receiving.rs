//! The receiver's counters: epochs in order, out of order, far ahead and far behind.

use anyhow::{Result, ensure};

use super::partner::{EPOCH, Partner, Terms};
use super::{DAY, MINUTE, PAD_WITH_ACK};
use crate::craft::*;
use crate::profile::Profile::{Full, Leaf};
use crate::record::script::Script;
use crate::record::stories::Story;

pub(super) const STORIES: &[Story] = &[
    ("receives-across-epochs", Leaf, in_order),
    ("initiator-receives-out-of-order", Leaf, |script| {
        out_of_order(script, Terms::INITIATOR)
    }),
    ("responder-receives-out-of-order", Leaf, |script| {
        out_of_order(script, Terms::RESPONDER)
    }),
    ("parked-epoch-is-completed", Leaf, completed_late),
    ("oldest-parked-epoch-goes", Leaf, |script| parks(script, 2)),
    ("full-node-parks-sixteen-epochs", Full, |script| {
        parks(script, 16)
    }),
    ("sixteen-epochs-ahead", Leaf, ahead),
    ("keys-derived-for-a-forgery", Leaf, derived_ahead),
    ("counter-passes-16-bits", Leaf, wraps),
    ("gap-of-a-day", Leaf, gap),
    ("burst-of-proofs", Leaf, burst),
    ("wrong-commitment-spends-nothing", Leaf, wrong_commitment),
];

/// How far a DATA may be ahead, in epochs. Spec SES-23.
const AHEAD: u32 = 16;

/// Each complete epoch gives way to the next, and its DATA are still known as replays.
fn in_order(script: &mut Script) -> Result<()> {
    script.cites(
        "session.md#receiving-window",
        &["SES-23", "SES-25", "SES-45", "DLV-18"],
    );
    let mut partner = Partner::connect(script, Terms::RESPONDER)?;
    partner.fill(script, 1..63)?;
    let mut edges = Vec::new();
    for n in [63, 64] {
        edges.push(partner.is_accepted(script, n)?);
    }
    partner.is_replay(script, &edges[0])?;
    partner.fill(script, 65..96)?;
    edges.push(partner.is_accepted(script, 96)?);
    partner.is_replay(script, &edges[2])?;
    // The last counter of the epoch comes before the last gap is filled.
    partner.fill(script, 98..127)?;
    for n in [127, 97] {
        edges.push(partner.is_accepted(script, n)?);
    }
    for data in &edges {
        partner.is_replay(script, data)?;
    }
    // The second epoch is complete, so the 16 epochs ahead count from the third.
    partner.is_refused(script, (3 + AHEAD) * EPOCH, TOO_FAR_AHEAD)?;
    partner.is_accepted(script, (3 + AHEAD) * EPOCH - 1)?;
    partner.is_replay(script, &edges[0])?;
    // The peer's counters have not moved the sending key.
    partner.exchange(script)
}

/// Whole epochs are skipped, and their DATA come later: in the previous epoch, and in both parked ones.
pub(super) fn skips_epochs(script: &mut Script, partner: &Partner) -> Result<()> {
    let mut all = Vec::new();
    for n in [
        5, 3, 200, 130, 70, 1, 192, 191, 64, 63, 255, 256, 128, 254, 127,
    ] {
        all.push(partner.is_accepted(script, n)?);
    }
    for data in &all[8..] {
        if data.fields["n"] != 63 {
            partner.is_replay(script, data)?;
        }
    }
    Ok(())
}

fn out_of_order(script: &mut Script, terms: Terms) -> Result<()> {
    script.cites(
        "session.md#receiving-window",
        &["SES-22", "SES-23", "SES-25"],
    );
    let partner = Partner::connect(script, terms)?;
    skips_epochs(script, &partner)
}

/// An epoch is completed after it was parked. Its place is free again, and its DATA stay replays.
fn completed_late(script: &mut Script) -> Result<()> {
    script.cites("session.md#receiving-window", &["SES-23", "SES-25"]);
    let partner = Partner::connect(script, Terms::RESPONDER)?;
    partner.fill(script, (66..128).rev())?;
    let early = partner.is_accepted(script, 65)?;
    partner.is_accepted(script, 3 * EPOCH)?;
    let last = partner.is_accepted(script, 64)?;
    partner.is_accepted(script, 4 * EPOCH)?;
    for data in [&early, &last] {
        partner.is_replay(script, data)?;
    }
    for epoch in [0, 2, 3] {
        partner.is_accepted(script, epoch * EPOCH + 1)?;
    }
    Ok(())
}

/// Epochs with gaps are left behind one after the other. The newest of them keep their keys.
fn parks(script: &mut Script, parked: u32) -> Result<()> {
    script.cites("session.md#receiving-window", &["SES-25"]);
    let partner = Partner::connect(script, Terms::RESPONDER)?;
    let newest = parked + 4;
    partner.fill(script, (1..=newest).map(|epoch| epoch * EPOCH))?;
    partner.fill(
        script,
        (newest - 1 - parked..=newest).map(|epoch| epoch * EPOCH + 1),
    )
}

/// The limit moves with the newest epoch, and a refused DATA does not move it.
fn ahead(script: &mut Script) -> Result<()> {
    script.cites("session.md#receiving-window", &["SES-23", "SES-36"]);
    let partner = Partner::connect(script, Terms::INITIATOR)?;
    for newest in [0, AHEAD, 2 * AHEAD] {
        let beyond = (newest + AHEAD + 1) * EPOCH;
        partner.is_refused(script, beyond, TOO_FAR_AHEAD)?;
        partner.is_accepted(script, beyond - 1)?;
    }
    partner.is_refused(script, 1, TOO_OLD)
}

/// A forged DATA makes the node derive keys ahead. They stay right as real DATA move the window.
fn derived_ahead(script: &mut Script) -> Result<()> {
    script.cites("session.md#receiving-window", &["SES-24", "SES-45"]);
    let partner = Partner::connect(script, Terms::RESPONDER)?;
    let forged = bad_tag(&partner.data(script, 10 * EPOCH, PAD_WITH_ACK)?.bytes);
    script.arrives(1, &forged)?;
    ensure!(script.drops == [BAD_TAG]);
    for n in [
        1,
        EPOCH,
        2,
        4 * EPOCH,
        3 * EPOCH,
        10 * EPOCH,
        11 * EPOCH,
        27 * EPOCH,
    ] {
        partner.is_accepted(script, n)?;
    }
    Ok(())
}

/// A complete epoch is known for 511 epochs. Then the counter outgrows the 16 bits that are sent, twice.
fn wraps(script: &mut Script) -> Result<()> {
    const LEAP: usize = (AHEAD * EPOCH) as usize;
    const WRAP: u32 = 1 << 16;
    script.cites(
        "session.md#receiving-window",
        &["SES-22", "SES-19", "SES-23"],
    );
    let partner = Partner::connect(script, Terms::RESPONDER)?;
    partner.fill(script, 1..63)?;
    let old = partner.is_accepted(script, 63)?;
    partner.fill(script, (AHEAD * EPOCH..=511 * EPOCH).step_by(LEAP))?;
    partner.is_accepted(script, 511 * EPOCH)?;
    partner.is_replay(script, &old)?;
    partner.is_accepted(script, 512 * EPOCH)?;
    script.arrives(1, &attempt(&old.bytes, 2))?;
    ensure!(script.drops == [TOO_OLD]);
    for wrap in [WRAP, 2 * WRAP] {
        let from = (wrap - WRAP).max(512 * EPOCH) + AHEAD * EPOCH;
        partner.fill(script, (from..wrap).step_by(LEAP))?;
        let before = partner.is_accepted(script, wrap - 2)?;
        // These share their 16 bits with counters that are spent.
        for n in [wrap, wrap - 1, wrap + 63] {
            partner.is_accepted(script, n)?;
        }
        partner.is_replay(script, &before)?;
    }
    Ok(())
}

/// The day of an epoch with gaps starts when it is left behind.
fn gap(script: &mut Script) -> Result<()> {
    script.cites("session.md#receiving-window", &["SES-25", "SES-36"]);
    let partner = Partner::connect(script, Terms::RESPONDER)?;
    script.run(30 * MINUTE)?;
    partner.is_accepted(script, 2 * EPOCH)?;
    script.run(DAY - MINUTE)?;
    partner.is_accepted(script, 1)?;
    partner.is_accepted(script, EPOCH)?;
    script.run(10 * MINUTE)?;
    partner.is_refused(script, 2, TOO_OLD)?;
    partner.is_refused(script, EPOCH + 1, TOO_OLD)?;
    partner.is_accepted(script, 2 * EPOCH + 1).map(drop)
}

/// The answers to two datagrams wait for the link, and need more than one themselves.
fn burst(script: &mut Script) -> Result<()> {
    script.cites("delivery.md#receiving", &["DLV-21", "ENV-15", "LNK-17"]);
    let partner = Partner::connect(script, Terms::RESPONDER)?;
    script.run(100)?;
    script.link_is(1, "blocked")?;
    for counters in [1..24, 24..47, 47..56] {
        let mut datagram = Vec::new();
        for n in counters {
            datagram.extend(framed(&partner.data(script, n, PAD_WITH_ACK)?.bytes));
        }
        script.datagram(1, &datagram)?;
    }
    script.link_is(1, "writable")?;
    ensure!(script.out.proofs.len() == 55);
    Ok(())
}

/// A DATA authenticates, but commits to another secret.
fn wrong_commitment(script: &mut Script) -> Result<()> {
    script.cites("envelope.md#commitment", &["ENV-20", "SES-26"]);
    let partner = Partner::connect(script, Terms::RESPONDER)?;
    for n in [1, AHEAD * EPOCH] {
        let mut ask = partner.data(script, n, PAD_WITH_ACK)?.fields;
        ask["ackRoot"] = script.hex(32).into();
        script.arrives(1, &Sealed::make("data", ask)?.bytes)?;
        ensure!(script.drops == [BAD_COMMIT] && script.out.proofs.is_empty());
    }
    partner.is_accepted(script, 1).map(drop)
}
