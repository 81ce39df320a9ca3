//! Tells the application of a table that has filled. Spec FLW-35.

use tom_core::error::TableName;
use tom_core::identity::Keys;
use tom_core::time::{Instant, Span};

use super::Base;
use crate::api::Event;

/// It needs no deadline, since a table fills only at a busy node.
const LOOK_EVERY: Span = Span::from_secs(10);
/// Those that cost somebody a message, a session or a promise when they are full. The others are caches.
const WATCHED: [TableName; 8] = [
    TableName::Links,
    TableName::Contacts,
    TableName::Outbox,
    TableName::Inbox,
    TableName::Opened,
    TableName::Custody,
    TableName::Pairs,
    TableName::Pins,
];

#[derive(Debug, Default)]
pub(super) struct Fullness {
    next_look: Instant,
    is_reported: [bool; WATCHED.len()],
}

impl<K: Keys> Base<K> {
    pub(crate) fn report_full_tables(&mut self) {
        if self.now < self.fullness.next_look {
            return;
        }
        self.fullness.next_look = self.now.plus(LOOK_EVERY);
        for usage in self.node.table_usage() {
            let Some(at) = WATCHED.iter().position(|table| *table == usage.table) else {
                continue;
            };
            let is_reported = &mut self.fullness.is_reported[at];
            // The last of a table is a reserve, so refusals begin before it is gone.
            let is_full = usage.len >= usage.capacity - usage.capacity / 5;
            if usage.len <= usage.capacity / 2 {
                *is_reported = false;
            } else if is_full && !*is_reported {
                *is_reported = true;
                self.outputs.emit(Event::TableFull {
                    table: usage.table.name().into(),
                    capacity: usage.capacity,
                });
            }
        }
    }
}
