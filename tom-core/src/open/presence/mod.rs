//! Presence and the anchor: what the members next to a handle remember of its owner. Spec: presence.
//!
//! A node has three parts here. As an *owner* it signs claims, as an *observer* it keeps entries, and as a *reader*
//! it asks the observers of an identity. No other concern may use this one: the anchor decides nothing. Spec PRS-1.

mod concern;
mod entry;
mod observer;
mod owner;
mod reader;

pub(crate) use concern::{Borrowed, Host};
pub use reader::AnchorReport;

use super::maker::Maker;
use super::overlay;
use crate::bounded::{HeapTable, Table};
use crate::config::Settings;
use crate::context::Context;
use crate::egress::LinkRef;
use crate::error::TableName;
use crate::report::TableUsage;
use crate::time::{Instant, Span};
use crate::wire::open::RoleFrame;
use entry::Entry;
use reader::Reading;

/// The most readings, under way or ended.
const READINGS: u32 = 8;
const HOUR: Span = Span::from_secs(3_600);
const DAY_SECS: u64 = 86_400;

/// The concern's small state.
#[derive(Clone, Debug)]
struct State {
    owner: owner::Owner,
    observer: observer::Observer,
    /// When anything is next due.
    wake: Instant,
}

/// The memory of this concern.
#[derive(Clone, Debug)]
pub(crate) struct Store {
    entries: HeapTable<Entry>,
    readings: HeapTable<Reading>,
    state: State,
}

/// The concern's tables, lent by the storage for one input.
pub(crate) struct Tables<'a> {
    entries: Table<'a, Entry>,
    readings: Table<'a, Reading>,
    state: &'a mut State,
}

impl Store {
    /// Empty tables, unless the settings switch this concern off.
    pub(crate) fn join(settings: &Settings, mut make: Maker, now: Instant) -> Option<Self> {
        let rules = settings.open?;
        let jitter = Span::from_millis(make.rng.below(rules.epoch.as_millis()));
        let wake = now.plus(rules.epoch).plus(jitter);
        Some(Self {
            entries: make.table(rules.peers / 2),
            readings: make.table(READINGS),
            state: State {
                owner: owner::Owner::new(wake),
                observer: observer::Observer::default(),
                wake,
            },
        })
    }

    pub(crate) fn usage(&self) -> [TableUsage; 2] {
        [
            TableUsage::of(
                TableName::Presence,
                self.entries.meta(),
                self.entries.capacity(),
            ),
            TableUsage::of(
                TableName::Readings,
                self.readings.meta(),
                self.readings.capacity(),
            ),
        ]
    }

    #[inline]
    pub(crate) fn view(&mut self) -> Tables<'_> {
        Tables {
            entries: self.entries.view(),
            readings: self.readings.view(),
            state: &mut self.state,
        }
    }

    pub(crate) fn give_back(&mut self) {
        self.entries.give_back();
        self.readings.give_back();
    }
}

impl State {
    fn wake_by(&mut self, at: Instant) {
        self.wake = self.wake.min(at);
    }
}

fn day_of(unix: u64) -> u16 {
    (unix / DAY_SECS).try_into().unwrap_or(u16::MAX)
}

/// Sends a frame, unless the other end would not know it. Spec ACC-1.
fn send(
    cx: &mut Context<'_>,
    overlay: &mut overlay::Tables<'_>,
    to: LinkRef,
    frame: RoleFrame<'_>,
) -> bool {
    cx.out.link(to).is_some_and(|link| link.open.has_roles)
        && overlay.post(&mut cx.out, cx.now, to, &[&frame.to_bytes()])
}
