//! The port and one neighbour.

use anyhow::Result;
use tom_core::config::Profile::Leaf;

use super::super::ledger::Due::{self, AfterRecovery, InSession, Within};
use super::super::trial::{MINUTE, PORT, SECOND, Trial};
use super::{PROMPT, add_neighbour, establish};
use crate::craft::{ENVELOPE, LONGEST_PAYLOAD, RESP, split_frames, unframed};

/// Lengths at which a block, a cipher's block or a length field ends.
const EDGES: [usize; 14] = [
    0,
    1,
    15,
    16,
    17,
    63,
    64,
    127,
    128,
    255,
    256,
    1_024,
    LONGEST_PAYLOAD - 1,
    LONGEST_PAYLOAD,
];

pub(super) fn steady(trial: &mut Trial) -> Result<()> {
    let peer = add_neighbour(trial)?;
    trial.send_bytes(PORT, peer, LONGEST_PAYLOAD, PROMPT)?;
    trial.wait(SECOND)?;
    for len in EDGES.into_iter().chain((2..LONGEST_PAYLOAD).step_by(41)) {
        trial.send_bytes(PORT, peer, len, InSession)?;
        trial.send_bytes(peer, PORT, len, InSession)?;
        trial.wait(50)?;
    }
    // More than the largest window, and more than the 16 epochs that a receiver derives ahead.
    for _ in 0..4 {
        trial.exchange([PORT, peer], 275, 12, InSession)?;
        trial.wait(SECOND)?;
    }
    Ok(())
}

pub(super) fn handshakes(trial: &mut Trial) -> Result<()> {
    let peer = add_neighbour(trial)?;
    let openings: [&[[usize; 2]]; 3] = [
        &[[PORT, peer]],
        &[[peer, PORT]],
        &[[PORT, peer], [peer, PORT]],
    ];
    for opening in openings {
        for lost in 0..6 {
            start_afresh(trial, peer)?;
            lose_one(trial, lost);
            for [from, to] in opening {
                trial.send(*from, *to, Within(3 * SECOND))?;
            }
            trial.wait(3 * SECOND)?;
            trial.exchange([peer, PORT], 1, SECOND, AfterRecovery)?;
            trial.recover()?;
            // A RESP that was lost is made up for after a minute (SES-39, SES-40).
            trial.wait(2 * MINUTE)?;
            establish(trial, PORT, peer)?;
        }
    }
    Ok(())
}

pub(super) fn loss(trial: &mut Trial) -> Result<()> {
    let peer = add_neighbour(trial)?;
    establish(trial, peer, PORT)?;
    // One retry makes up for a lost DATA, TAKEN or ACK.
    for [from, to] in [[PORT, peer], [peer, PORT]] {
        for lost in 0..3 {
            lose_one(trial, lost);
            trial.send(from, to, Within(2 * SECOND))?;
            trial.wait(2 * SECOND)?;
        }
    }
    trial.storm(5);
    trial.exchange([PORT, peer], 150, 40, AfterRecovery)?;
    trial.village.twice();
    trial.storm(25);
    trial.exchange([PORT, peer], 70, 200, AfterRecovery)?;
    trial.recover()?;
    trial.wait(2 * MINUTE)?;
    establish(trial, PORT, peer)
}

pub(super) fn bursts(trial: &mut Trial) -> Result<()> {
    let peer = trial.add("peer", Leaf)?;
    trial.village.join(PORT, peer)?;
    establish(trial, PORT, peer)?;
    for [from, to] in [[PORT, peer], [peer, PORT]] {
        // All but the end of a burst is lost, so the recipient has to skip epochs.
        trial.village.lose(|_, _, _| true);
        send_many(trial, [from, to], 120)?;
        trial.village.lose_nothing();
        send_many(trial, [from, to], 20)?;
        trial.recover()?;
        // A long message is lost until the recipient has had to park its epoch.
        trial
            .village
            .lose(|_, _, datagram| datagram.len() > LONGEST_PAYLOAD);
        trial.send_bytes(from, to, LONGEST_PAYLOAD, AfterRecovery)?;
        for _ in 0..10 {
            send_many(trial, [from, to], 14)?;
            trial.wait(100)?;
        }
        trial.recover()?;
    }
    Ok(())
}

pub(super) fn slow_application(trial: &mut Trial) -> Result<()> {
    let peer = add_neighbour(trial)?;
    // The first round has 0-RTT messages. In the last, each message is sealed again after attempt 15.
    for delay in [5 * SECOND, MINUTE, 10 * 60 * MINUTE] {
        trial.village.stop_confirming(PORT);
        trial.village.stop_confirming(peer);
        trial.exchange([peer, PORT], 3, 10, Within(delay + SECOND))?;
        trial.wait(delay)?;
        trial.village.confirm_all(PORT)?;
        trial.village.confirm_all(peer)?;
        trial.recover()?;
    }
    Ok(())
}

pub(super) fn small_tables(trial: &mut Trial) -> Result<()> {
    let peer = add_neighbour(trial)?;
    establish(trial, PORT, peer)?;
    trial.storm(5);
    send_many(trial, [peer, PORT], 300)?;
    trial.exchange([PORT, peer], 50, 100, AfterRecovery)?;
    trial.recover()?;
    trial.wait(2 * MINUTE)?;
    establish(trial, peer, PORT)
}

pub(super) fn first_burst(trial: &mut Trial) -> Result<()> {
    const DUE: Due = Within(20 * SECOND);
    let peer = add_neighbour(trial)?;
    for replies in [0, 4] {
        for loser in [PORT, peer] {
            start_afresh(trial, peer)?;
            let mut is_first = true;
            trial.village.lose(move |from, _, datagram| {
                let has_resp = split_frames(datagram)
                    .any(|(ftype, body)| ftype == ENVELOPE && unframed(body, RESP).is_some());
                from == loser && has_resp && std::mem::take(&mut is_first)
            });
            for _ in 0..replies {
                trial.send(PORT, peer, DUE)?;
            }
            trial.send(peer, PORT, DUE)?;
            trial.wait(100)?;
            // More than the port's quota for 0-RTT messages.
            for _ in 0..40 {
                trial.send(peer, PORT, DUE)?;
            }
            trial.wait(SECOND)?;
            trial.recover()?;
        }
    }
    Ok(())
}

pub(super) fn long_messages(trial: &mut Trial) -> Result<()> {
    const LONGEST: usize = 65_399;
    let peer = add_neighbour(trial)?;
    // It is held until there is a session.
    trial.send_bytes(PORT, peer, 20_000, PROMPT)?;
    trial.wait(SECOND)?;
    for len in [LONGEST_PAYLOAD + 1, 1_200, 32_768, LONGEST] {
        trial.send_bytes(PORT, peer, len, InSession)?;
        trial.send_bytes(peer, PORT, len, InSession)?;
        trial.wait(SECOND)?;
    }
    trial.storm(15);
    for len in (1_100..5_000).step_by(300) {
        trial.send_bytes(PORT, peer, len, AfterRecovery)?;
        trial.send_bytes(peer, PORT, len, AfterRecovery)?;
        trial.wait(SECOND)?;
    }
    Ok(())
}

pub(super) fn wide_window(trial: &mut Trial) -> Result<()> {
    let peer = add_neighbour(trial)?;
    establish(trial, PORT, peer)?;
    for _ in 0..200 {
        trial.send(PORT, peer, InSession)?;
    }
    Ok(())
}

pub(super) fn read_receipts(trial: &mut Trial) -> Result<()> {
    let peer = add_neighbour(trial)?;
    // The first message is a 0-RTT message, and the others come in a session.
    for _ in 0..4 {
        trial.send(peer, PORT, PROMPT)?;
        trial.wait(SECOND)?;
        trial.read(PORT)?;
    }
    Ok(())
}

/// Sends messages at one moment.
fn send_many(trial: &mut Trial, [from, to]: [usize; 2], count: usize) -> Result<()> {
    for _ in 0..count {
        trial.send(from, to, AfterRecovery)?;
    }
    Ok(())
}

/// Both ends restart, and so are strangers again.
fn start_afresh(trial: &mut Trial, peer: usize) -> Result<()> {
    trial.village.restart(PORT)?;
    trial.village.restart(peer)?;
    trial.village.join(PORT, peer)?;
    trial.wait(SECOND)
}

/// Loses the datagram that has this number, counted from now and from 0.
fn lose_one(trial: &mut Trial, number: u32) {
    let mut numbers = 0..;
    trial
        .village
        .lose(move |_, _, _| numbers.next() == Some(number));
}
