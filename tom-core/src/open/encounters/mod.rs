//! Encounters: nodes that meet without an internet carry each other's messages. Spec: encounters.
//!
//! This concern knows whom the node meets, and decides which copies change hands. The copies are in custody, which
//! also hands them to their recipient, replaces them by their proofs and lets them expire.

mod acquaintances;
mod concern;
mod frames;
mod offer;

pub(crate) use concern::{Borrowed, Host};

use alloc::boxed::Box;

use super::maker::Maker;
use crate::bounded::{HeapTable, Table};
use crate::config::Settings;
use crate::error::TableName;
use crate::report::TableUsage;
use crate::time::Instant;
use crate::wire::{Handle, Reference};
use acquaintances::{Acquaintance, Pace};

/// The bit of HELLO's features that says: this link may be an encounter. Spec ENC-1.
pub(crate) const ROAMS: u32 = 64;
/// How many of its latest WANTs a node remembers.
const WANTED: usize = 32;

/// Whether a link is an encounter. Spec ENC-1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Encounter {
    /// This end does not propose it.
    #[default]
    No,
    /// This end proposes it, and the peer's HELLO has not arrived.
    Proposed,
    Agreed,
    Declined,
}

impl Encounter {
    /// Whether the link is one, or can still become one.
    pub(crate) const fn is_possible(self) -> bool {
        matches!(self, Self::Proposed | Self::Agreed)
    }
}

/// The concern's small state.
#[derive(Clone, Debug, Default)]
struct State {
    /// The serial number of the newest envelope in custody.
    serial: u32,
    /// The latest WANTs, oldest first.
    wanted: heapless::Deque<(Reference, Instant), WANTED>,
    /// When encounters that last are counted again.
    round: Option<Instant>,
    pace: Option<Pace>,
}

/// The memory of this concern. It is boxed because most nodes do not roam.
#[derive(Clone, Debug)]
pub(crate) struct Store(Box<(HeapTable<Acquaintance>, State)>);

/// The concern's tables, lent by the storage for one input.
pub(crate) struct Encounters<'a> {
    /// In the order in which they were last met.
    known: Table<'a, Acquaintance>,
    state: &'a mut State,
}

impl Store {
    /// Empty tables, unless the settings switch this concern off.
    pub(crate) fn join(settings: &Settings, mut make: Maker, _: Instant) -> Option<Self> {
        let rules = settings
            .open
            .filter(|rules| rules.roaming && rules.custody > 0)?;
        Some(Self(Box::new((make.table(rules.peers), State::default()))))
    }

    pub(crate) fn usage(&self) -> [TableUsage; 1] {
        let (known, _) = &*self.0;
        [known.usage(TableName::Acquaintances)]
    }

    pub(crate) fn view(&mut self) -> Encounters<'_> {
        let (known, state) = &mut *self.0;
        let known = known.view();
        Encounters { known, state }
    }

    pub(crate) fn give_back(&mut self) {
        self.0.0.give_back();
    }
}

/// The first four bytes of a handle.
const fn head(handle: Handle) -> [u8; 4] {
    let [a, b, c, d, ..] = handle.0;
    [a, b, c, d]
}
