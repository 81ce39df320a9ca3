//! Guests: nodes outside the open network, which strangers reach through their gateways. Spec: guests.
//!
//! A gateway announces each guest to the member nearest to its handle. That member, the *keeper*, stores a *pointer*
//! to the gateway, and follows it when an envelope for the guest has nowhere else to go.

mod announce;
mod behind;
mod concern;
mod follow;
mod next_hop;
mod pointers;
#[cfg(test)]
mod tests;

pub(crate) use announce::LinkState;
pub(crate) use concern::{Borrowed, Host, on_frame};

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::api::LinkId;
use crate::config::Settings;
use crate::open::maker::Maker;
use crate::open::named::Named;
use crate::policy::FixedBucket;
use crate::report::TableUsage;
use crate::time::Instant;
use pointers::{Entrances, Pointer};

/// The most pointers that a keeper stores.
const POINTERS: u32 = 1_024;

#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    /// When guests and pointers are next looked at. `None` while there are none.
    due: Option<Instant>,
    /// One for each guest, and for each node behind one, by the link and the handle.
    schedules: BTreeMap<(LinkId, [u8; 8]), announce::Schedule>,
    named: Named,
    /// At most one for each link to a gateway of this node.
    told: Vec<behind::Told>,
    /// The budget of announcements.
    announcements: FixedBucket<16>,
    /// The ways to this node that its guests' keepers were told.
    announced: Entrances,
    /// Counts up, so that pointers take turns.
    turns: u64,
    /// Sorts address blocks into groups that nobody else can predict.
    salt: u64,
}

impl State {
    fn plan(&mut self, at: Instant) {
        self.due = Some(self.due.map_or(at, |due| due.min(at)));
    }

    const fn next_turn(&mut self) -> u64 {
        self.turns = self.turns.saturating_add(1);
        self.turns
    }
}

store! {
    struct Guests { pointers: Table<Pointer> }
    state: State;
}

impl Store {
    pub(crate) fn join(settings: &Settings, mut make: Maker, _: Instant) -> Option<Self> {
        // A closed node only names its guests to others, who announce them.
        (settings.guests && (settings.open.is_some() || settings.forwards())).then_some(())?;
        Some(Self {
            pointers: make.lazily().scaled_table(POINTERS),
            state: State {
                salt: make.rng.next_u64(),
                ..State::default()
            },
        })
    }

    pub(crate) const fn named(&mut self) -> &mut Named {
        &mut self.state.named
    }

    pub(crate) fn usage(&self) -> [TableUsage; 0] {
        []
    }
}
