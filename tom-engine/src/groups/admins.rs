//! How the owner ends an admin's log. Spec GRP-8, GRP-21.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use tom_core::identity::Keys;
use tom_core::time::{Span, UnixTime};

use super::Group;
use super::sync::CAUGHT_UP_AFTER;
use crate::Engine;
use crate::api::RequestError;
use crate::wire::roster::{Change, Entry};

const SEAL_AFTER: Span = Span::from_secs(7 * 24 * 3_600);
/// In a fuller roster the owner repeats nothing, so that no admin can use up the room for the owner's own entries.
const MAX_ENTRIES_FOR_REPEATS: usize = 10_240;

impl Group {
    /// Only a member may sign, so no honest admin adds itself. One that was removed would come back that way.
    fn adds_its_signer(&self, entry: &Entry) -> bool {
        let signer = self.roster.logs[entry.log].signer;
        matches!(entry.change, Change::Add { key, .. } if key == signer)
    }

    /// The place of the last entry that the end of a log leaves as it is.
    fn last_to_keep(&self, log: usize, undo: bool) -> Option<usize> {
        let roster = &self.roster;
        let newest = roster.logs[log].newest;
        let is_abuse = |entry: &&Entry| {
            let is_removal = matches!(entry.change, Change::Remove { .. });
            self.adds_its_signer(entry) || undo && is_removal
        };
        let branch = roster.branch(newest).map(|place| &roster.entries[place]);
        let first_abuse = branch.filter(is_abuse).last();
        first_abuse.map_or(newest, |entry| entry.before)
    }

    /// What counts in a log now, and would cease to if the log ended at `last`.
    fn changes_to_repeat(&self, log: usize, last: Option<usize>, seals: bool) -> Vec<Change> {
        let kept: BTreeSet<_> = self.roster.branch(last).collect();
        let others = self
            .roster
            .entries
            .iter()
            .enumerate()
            .filter(|(place, entry)| entry.log == log && !kept.contains(place))
            .filter(|(_, entry)| !self.adds_its_signer(entry));
        let repeated = |change| match change {
            Change::Add { key, stay, .. } => {
                // This ADD may be void, so its class is not taken over.
                let member = self.current.get(&key)?;
                let class = member.class;
                (member.stay == stay).then_some(Change::Add { key, stay, class })
            }
            Change::Remove { key, .. } => (seals && !self.is_member(&key)).then_some(change),
            Change::Open(_) | Change::Close { .. } | Change::Seal(_) => None,
        };
        let mut changes = Vec::new();
        for change in others.filter_map(|(_, entry)| repeated(entry.change)) {
            if !changes.contains(&change) {
                changes.push(change);
            }
        }
        changes
    }

    fn closed_at(&self, log: usize) -> Option<UnixTime> {
        self.roster.entries.iter().find_map(|entry| {
            let Change::Close { time, .. } = entry.change else {
                return None;
            };
            let (ended, _) = entry.ends?;
            (ended == log).then(|| UnixTime::from_secs(time.into()))
        })
    }

    /// Whether the signer of a log is no member, or has added itself.
    fn has_lost_its_admin(&self, log: usize) -> bool {
        let mut entries = self.roster.entries.iter();
        !self.is_member(&self.roster.logs[log].signer)
            || entries.any(|entry| entry.log == log && self.adds_its_signer(entry))
    }
}

impl<K: Keys> Engine<K> {
    /// Closes an admin's log, or seals it. With `undo`, none of its removals counts.
    pub(super) fn end_log(
        &mut self,
        group: &mut Group,
        log: usize,
        seals: bool,
        undo: bool,
    ) -> Result<(), RequestError> {
        let last = group.last_to_keep(log, undo);
        if !undo {
            for change in group.changes_to_repeat(log, last, seals) {
                if group.roster.entries.len() < MAX_ENTRIES_FOR_REPEATS {
                    let _the_log_ends_even_without_room = self.sign(group, change);
                }
            }
        }
        let roster = &group.roster;
        let last = last.map_or(roster.logs[log].root, |place| roster.entries[place].hash);
        let end = if seals || planted!(closing_voids_removals) {
            Change::Seal(last)
        } else {
            let time = self.time().as_secs() as u32;
            Change::Close { last, time }
        };
        self.sign(group, end)
    }

    pub(super) fn end_stale_logs(&mut self, group: &mut Group) {
        for log in 1..group.roster.logs.len() {
            if group.roster.logs[log].is_sealed {
                continue;
            }
            let closed_at = group.closed_at(log);
            let ends = match closed_at {
                None => group.has_lost_its_admin(log),
                Some(at) => {
                    self.steady_time(SEAL_AFTER) >= at.plus(SEAL_AFTER) && self.may_seal(group)
                }
            };
            if ends {
                let _tried_again = self.end_log(group, log, closed_at.is_some(), false);
            }
        }
    }

    /// A SEAL voids every removal that the owner has not heard of, as after a week away or a restored backup.
    /// If it is too early, the owner looks again soon.
    fn may_seal(&self, group: &mut Group) -> bool {
        let is_alone = group.current.members.len() == 1;
        if is_alone || group.catching_up.is_caught_up(self.now) {
            return true;
        }
        group.duties.at = self.now.plus(CAUGHT_UP_AFTER);
        group.wake(group.duties.at);
        false
    }
}
