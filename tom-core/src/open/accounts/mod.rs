//! Accounts: who took and who gave, and who gives way when room is short. Spec: accounts.
//!
//! The node's own score, its role and the network's vital signs come from the same events, so they are here too.

mod concern;
mod ledger;
mod overload;
mod queue;
mod record;
mod review;
mod role;
#[cfg(test)]
mod tests;
mod vitals;

pub(crate) use concern::{Borrowed, Host};
pub(crate) use ledger::{BLOCK_WEIGHT, FULL_WEIGHT, Payer};
pub(crate) use queue::load;
pub use vitals::{Score, VitalSigns};

use super::maker::Maker;
use crate::config::Settings;
use crate::entropy::Drbg;
use crate::error::TableName;
use crate::report::TableUsage;
use crate::time::{Instant, Span};
use ledger::{Account, Amounts};

/// The most accounts of nodes and of address blocks. Spec ACC-8.
const NODES: u32 = 256;
const BLOCKS: u32 = 1_024;
const HOUR: Span = Span::from_secs(3_600);

/// The concern's small state.
#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
struct State {
    rng: Drbg,
    epoch: Span,
    /// When the next hourly step is due.
    step: Instant,
    /// What this node took from all others, and gave to them.
    own: Amounts,
    /// The payer of copies whose in-link is gone.
    nobody: Account,
    overload: overload::Overload,
    review: review::Review,
    roles: role::Roles,
    signs: vitals::Signs,
    /// The version of the stored record, and the Unix hour of its amounts.
    stored: (u32, u32),
}

#[derive(Clone, Debug, Default)]
pub(crate) struct LinkState {
    /// `None` unless the link was active when the neighbours last changed.
    seniority: Option<Seniority>,
    /// Whether its copies and requests get no answers, because they are part of a flood.
    pub(crate) muted: bool,
    /// Who paid for its latest envelope.
    payer: Payer,
}

#[derive(Clone, Copy, Debug)]
struct Seniority {
    is_past_probation: bool,
}

impl LinkState {
    pub(crate) fn is_past_probation(&self) -> bool {
        self.seniority.is_some_and(|it| it.is_past_probation)
    }

    /// Whether the node was past its probation when it gave its latest envelope.
    pub(crate) const fn pays_itself(&self) -> bool {
        matches!(self.payer, Payer::Node(_))
    }
}

store! {
    struct Accounts {
        nodes: Table<Account>,
        blocks: Table<Account>,
    }
    state: State;
}

impl Store {
    /// Empty tables, unless the settings switch this concern off.
    pub(crate) fn join(settings: &Settings, mut make: Maker, now: Instant) -> Option<Self> {
        let epoch = settings.open?.epoch;
        Some(Self {
            nodes: make.scaled_table(NODES),
            blocks: make.scaled_table(BLOCKS),
            state: State {
                rng: make.rng,
                epoch,
                step: now.plus(HOUR),
                own: Amounts::default(),
                nobody: Account::default(),
                overload: overload::Overload::NONE,
                review: review::Review::default(),
                roles: role::Roles::default(),
                signs: vitals::Signs::default(),
                stored: (0, 0),
            },
        })
    }

    pub(crate) fn usage(&self) -> [TableUsage; 2] {
        [
            self.nodes.usage(TableName::Accounts),
            self.blocks.usage(TableName::AddressBlocks),
        ]
    }
}
