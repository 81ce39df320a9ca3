//! The values that a conformance case supplies in place of random draws. Spec CNF-4.

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::vec::Vec;

use super::{Draw, Drbg};

/// The values that a conformance case supplies in place of random draws. Each list is used from the front.
#[derive(Clone, Debug, Default)]
pub struct Named {
    /// Secrets of ephemeral keys.
    pub e: VecDeque<[u8; 32]>,
    /// Session ids.
    pub sid: VecDeque<[u8; 4]>,
    /// Ids of messages that wait for a session.
    pub id: VecDeque<[u8; 16]>,
    /// Nonces of reachability probes.
    pub nonce: VecDeque<[u8; 4]>,
    /// Nonces of lookups.
    pub find: VecDeque<[u8; 4]>,
    /// Secrets of prekeys.
    pub prekey: VecDeque<[u8; 32]>,
    starved: Vec<Draw>,
    drawn: Vec<Draw>,
}

impl Named {
    /// Writes the next value to `out`. If there is none, records that and returns `false`.
    pub(super) fn take(&mut self, what: Draw, out: &mut [u8]) -> bool {
        let Some(value) = self.next(what) else {
            self.starved.push(what);
            return false;
        };
        self.drawn.push(what);
        out.iter_mut().zip(value).for_each(|(to, from)| *to = from);
        true
    }

    fn next(&mut self, what: Draw) -> Option<Vec<u8>> {
        match what {
            Draw::Ephemeral => self.e.pop_front().map(Vec::from),
            Draw::Sid => self.sid.pop_front().map(Vec::from),
            Draw::Id => self.id.pop_front().map(Vec::from),
            Draw::Nonce => self.nonce.pop_front().map(Vec::from),
            Draw::Find => self.find.pop_front().map(Vec::from),
            Draw::Prekey => self.prekey.pop_front().map(Vec::from),
        }
    }

    /// The first draw for which no value was supplied.
    #[must_use]
    pub fn starved(&self) -> Option<Draw> {
        self.starved.first().copied()
    }
}

impl Named {
    /// The draws that used a supplied value, in order.
    #[must_use]
    pub fn drawn(&self) -> &[Draw] {
        &self.drawn
    }
}

impl Drbg {
    /// The draws that used a supplied value, in order.
    pub(crate) fn drawn(&self) -> &[Draw] {
        self.named.as_deref().map_or(&[], Named::drawn)
    }

    /// Draws from these lists from now on.
    pub(crate) fn name(&mut self, named: Named) {
        self.named = Some(Box::new(named));
    }

    /// The first draw for which no value was supplied.
    pub(crate) fn starved(&self) -> Option<Draw> {
        self.named.as_deref().and_then(Named::starved)
    }
}
