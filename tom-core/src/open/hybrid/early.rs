//! SEALs that may have overtaken the ciphertext of their key. Spec HYB-25.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use super::EXCHANGES;
use crate::config::CARRIED_BY_ALL;
use crate::context::{Arrival, Trace};
use crate::identity::PublicKey;
use crate::time::{Instant, Span};

const KEPT_FOR: Span = Span::from_secs(2);
const PER_SENDER: usize = 4;

#[derive(Clone, Debug)]
pub(crate) struct EarlySeal {
    sender: PublicKey,
    until: Instant,
    pub(crate) arrival: Arrival,
    pub(crate) bytes: Vec<u8>,
    pub(crate) trace: Trace,
}

/// The oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct EarlySeals(VecDeque<EarlySeal>);

impl EarlySeals {
    /// Returns whether it is kept now.
    pub(crate) fn keep(
        &mut self,
        now: Instant,
        sender: PublicKey,
        arrival: Arrival,
        bytes: &[u8],
        trace: &Trace,
    ) -> bool {
        let of_sender = || self.0.iter().filter(|seal| seal.sender == sender);
        if of_sender().any(|seal| seal.arrival.reference == arrival.reference) {
            return true;
        }
        let has_room = of_sender().count() < PER_SENDER && self.0.len() < EXCHANGES as usize;
        if !has_room || bytes.len() > CARRIED_BY_ALL as usize {
            return false;
        }
        self.0.push_back(EarlySeal {
            sender,
            until: now.plus(KEPT_FOR),
            arrival,
            bytes: bytes.to_vec(),
            trace: trace.clone(),
        });
        true
    }

    pub(crate) fn take_from(&mut self, sender: &PublicKey) -> Option<EarlySeal> {
        let at = self.0.iter().position(|seal| seal.sender == *sender)?;
        self.0.remove(at)
    }

    pub(crate) fn take_overdue(&mut self, now: Instant) -> Option<EarlySeal> {
        self.deadline().filter(|until| *until <= now)?;
        self.0.pop_front()
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        self.0.front().map(|seal| seal.until)
    }
}
