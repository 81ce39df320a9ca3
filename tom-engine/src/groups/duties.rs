//! What a group does unasked: it announces the entries that this node has signed, and tidies up every hour.

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::frames::tell_stored;
use super::group::{Fate, Group};
use super::inviting::INVITED_FOR;
use super::sync::{FEW_ENTRIES, NO_MORE};
use super::{DAY, HOUR, record};
use crate::api::GroupState;
use crate::context::Context;
use crate::wire::group::{ENTRIES, Frame};
use crate::wire::roster::{ENTRY_LEN, EntryBytes};

/// A node that has left asks to be removed for this long.
const LEAVING_FOR: Span = DAY.times(30);
/// Any other group of which this node is no member is kept for this long, and until its posts are read.
const KEPT_FOR: Span = DAY.times(2);
/// The pause between announcements grows by this with each member, so that a crowd that joins costs few.
const PAUSE_PER_MEMBER: Span = Span::from_millis(20);
/// An admin that has removed itself tells this many members, first in rank. The others hear of it by catching up.
const TOLD_OF_FAREWELL: usize = 8;

#[derive(Debug, Default)]
pub(super) struct Duties {
    /// The entries that this node has signed since its last announcement.
    pub(super) unannounced: Vec<EntryBytes>,
    /// Whom those add or remove. Each gets its entries along with the announcement.
    pub(super) concerned: Vec<PublicKey>,
    /// The next announcement comes no earlier.
    announce_at: Instant,
    pub(super) hourly_at: Instant,
}

impl Group {
    /// These are also done after each change of the roster.
    pub(super) fn do_hourly_duties(&mut self, cx: &mut dyn Context) -> Fate {
        let own = cx.address();
        self.duties.hourly_at = cx.now().plus(HOUR);

        let time = cx.steady_time(INVITED_FOR);
        for (key, _) in self.invited.take_if(|_, invited| invited.until <= time) {
            record::unstore_invited(cx, &self.id, &key);
        }
        self.remove_retired(cx);
        if self.owner() == own && self.state == GroupState::Member {
            self.end_stale_logs(cx);
        }

        let mut kept_for = KEPT_FOR;
        if self.part.has_left()
            && let Some(still_listed) = self.current.get(&own)
        {
            self.repeat_leave(cx, still_listed.stay);
            kept_for = LEAVING_FOR;
        }
        let is_overdue = cx.steady_time(kept_for) >= self.part.since.plus(kept_for);
        if self.state != GroupState::Member && is_overdue && !self.awaits_reader() {
            Fate::Forget
        } else {
            Fate::Keep
        }
    }

    /// Spec GRP-7.
    pub(super) fn announce_if_due(&mut self, cx: &mut dyn Context) {
        let now = cx.now();
        if self.duties.unannounced.is_empty() || !self.alarm.check(now, self.duties.announce_at) {
            return;
        }
        let members = self.current.members.len() as u64;
        self.duties.announce_at = now.plus(PAUSE_PER_MEMBER.times(members));

        for key in core::mem::take(&mut self.duties.concerned) {
            self.send_entries(cx, key);
        }
        let mut entries = core::mem::take(&mut self.duties.unannounced);
        if self.state == GroupState::Member {
            // The post's view shows that there are more, and whoever lacks them asks.
            entries.truncate(self.current.max_body() / ENTRY_LEN);
            let _members_ask_hourly = self.write_post(cx, ENTRIES, entries.as_flattened());
        } else {
            say_farewell(cx, self, &entries);
        }
    }
}

/// Hands over the last entries of a node that has removed itself, and so can post no more.
fn say_farewell(cx: &mut dyn Context, group: &Group, entries: &[EntryBytes]) {
    let own = cx.address();
    for member in group.current.keys_by_rank().take(TOLD_OF_FAREWELL) {
        if member == own {
            continue;
        }
        for entries in entries.chunks(FEW_ENTRIES) {
            let frame = Frame::Entries {
                next: NO_MORE,
                entries,
            };
            let _one_member_is_enough = tell_stored(cx, &group.id, member, &frame);
        }
    }
}
