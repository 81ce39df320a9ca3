//! The cases. Each starts on a new link, and cites only rules whose break would fail it.

mod counters;
mod crowd;
mod engine;
mod forwarding;
mod fragments;
mod frames;
mod hybrid;
mod initiator;
mod messages;
mod responder;
mod tcp;
mod timers;

use anyhow::{Result, ensure};

use super::crypto::stranger;
use super::probe::Probe;
use crate::craft::Peer;

pub(crate) use crowd::NAMES as CLIENT_CASES;

type Play = fn(&mut Probe<'_>) -> Result<()>;

pub(super) struct Case {
    name: &'static str,
    /// Separated by spaces.
    pub(super) rules: &'static str,
    /// It waits for a long timer of the device.
    pub(super) is_slow: bool,
    pub(super) play: Play,
}

impl Case {
    /// It runs alone, when all others are over.
    pub(super) fn is_last(&self) -> bool {
        self.name == engine::NAME || crowd::NAMES.contains(&self.name)
    }

    pub(super) fn title(&self) -> String {
        format!("device:{}", self.name)
    }
}

const fn case(name: &'static str, rules: &'static str, play: Play) -> Case {
    Case {
        name,
        rules,
        is_slow: false,
        play,
    }
}

const fn slow(name: &'static str, rules: &'static str, play: Play) -> Case {
    Case {
        name,
        rules,
        is_slow: true,
        play,
    }
}

pub(super) fn all() -> impl Iterator<Item = &'static Case> {
    let families = [
        responder::CASES,
        counters::CASES,
        initiator::CASES,
        fragments::CASES,
        tcp::CASES,
        frames::CASES,
        messages::CASES,
        hybrid::CASES,
        forwarding::CASES,
        timers::CASES,
        engine::CASES,
        crowd::CASES,
    ];
    families.into_iter().flatten()
}

/// Why a case is skipped.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct NotOffered(&'static str);

fn needs(is_there: bool, otherwise: &'static str) -> Result<()> {
    ensure!(is_there, NotOffered(otherwise));
    Ok(())
}

fn second_identity(probe: &Probe<'_>) -> Result<Peer> {
    needs(probe.target.takes_strangers(), "it needs a second identity")?;
    stranger()
}
