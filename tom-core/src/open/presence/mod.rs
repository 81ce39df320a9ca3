//! Presence and the anchor: what the members next to a handle remember of its owner. Spec: presence.
//!
//! A node has three parts here. As an *owner* it signs claims, as an *observer* it keeps entries, and as a *reader*
//! it asks the observers of an identity. No other concern may use this one: the anchor decides nothing. Spec PRS-1.

mod concern;
mod entry;
mod observer;
mod owner;
mod reader;
mod visit;

pub(crate) use concern::{Borrowed, Host};
pub use reader::AnchorReport;

use super::maker::Maker;
use crate::config::Settings;
use crate::context::Context;
use crate::egress::LinkRef;
use crate::error::TableName;
use crate::open::ring;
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
    visit: visit::Visit,
    observer: observer::Observer,
    /// When anything is next due.
    wake: Instant,
}

store! {
    struct Attendance {
        entries: Table<Entry>,
        readings: Table<Reading>,
    }
    state: State;
}

impl Store {
    /// Empty tables, unless the settings switch this concern off.
    pub(crate) fn join(settings: &Settings, mut make: Maker, now: Instant) -> Option<Self> {
        let rules = settings.open?;
        let jitter = Span::from_millis(make.rng.below(rules.epoch.as_millis()));
        let wake = now.plus(rules.epoch).plus(jitter);
        Some(Self {
            entries: make.table(rules.peers / 2),
            readings: make.scaled_table(READINGS),
            state: State {
                owner: owner::Owner::new(wake),
                visit: visit::Visit::default(),
                observer: observer::Observer::default(),
                wake,
            },
        })
    }

    pub(crate) fn usage(&self) -> [TableUsage; 2] {
        [
            self.entries.usage(TableName::Presence),
            self.readings.usage(TableName::Readings),
        ]
    }
}

impl State {
    fn wake_for_visit(&mut self) {
        if let Some(due) = self.visit.due {
            self.wake_by(due);
        }
    }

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
    ring: &mut ring::Ring<'_>,
    to: LinkRef,
    frame: RoleFrame<'_>,
) -> bool {
    cx.out.link_is(to, |link| link.has_roles())
        && ring
            .neighbours
            .queue_frame(&mut cx.out, cx.now, to, &[&frame.to_bytes()])
}
