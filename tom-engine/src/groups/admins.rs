//! How the owner opens an admin's log, and ends it. Spec GRP-8, GRP-21.

use alloc::{format, vec, vec::Vec};

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span, UnixTime};

use super::DAY;
use super::group::Group;
use super::here::CAUGHT_UP_AFTER;
use crate::api::{Code, RequestError, request};
use crate::context::Context;
use crate::wire::roster::{Change, Entry, Roster};

/// Until then, removals in a closed log can still reach the owner.
const SEAL_AFTER: Span = DAY.times(7);
/// In a fuller roster the owner repeats nothing, so that no admin can use up the room for the owner's own entries.
const MAX_ENTRIES_FOR_REPEATS: usize = 10_240;
/// The owner's is one of them. Spec: groups, "Limits".
const MAX_OPEN_LOGS: usize = 16;
/// The founder's log comes before those of the admins.
const FIRST_ADMIN_LOG: usize = 1;

/// The ways to end a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ending {
    /// Its further additions do not count.
    Close,
    /// Nor do its further removals.
    Seal,
    /// It is sealed before its first removal, so that none of them counts.
    Undo,
}

/// The places of the logs that an admin has not had sealed.
fn unsealed_logs_of(roster: &Roster, admin: &PublicKey) -> Vec<usize> {
    let mut places = Vec::new();
    for (place, log) in roster.logs.iter().enumerate().skip(FIRST_ADMIN_LOG) {
        if log.signer == *admin && !log.is_sealed {
            places.push(place);
        }
    }
    places
}

/// The places of the logs in which an admin may sign.
pub(super) fn open_logs_of(roster: &Roster, admin: &PublicKey) -> Vec<usize> {
    let mut places = unsealed_logs_of(roster, admin);
    places.retain(|place| !roster.logs[*place].is_closed);
    places
}

/// Only a member may sign, so no honest admin adds itself. One that was removed would come back that way.
fn adds_its_signer(roster: &Roster, entry: &Entry) -> bool {
    let signer = roster.logs[entry.log].signer;
    matches!(entry.change, Change::Add { key, .. } if key == signer)
}

/// The place of the last entry that the end of a log leaves as it is. `None` stands for the log's root.
fn last_to_keep(roster: &Roster, log: usize, ending: Ending) -> Option<usize> {
    let newest = roster.logs[log].newest;
    let mut last = newest;
    // This walks backwards, so the earliest abuse has the last word.
    for place in roster.branch(newest) {
        let entry = &roster.entries[place];
        let is_undone = ending == Ending::Undo && matches!(entry.change, Change::Remove { .. });
        if is_undone || adds_its_signer(roster, entry) {
            last = entry.before;
        }
    }
    last
}

/// What counts in a log now, and would cease to if the log ended at `last`.
fn changes_to_repeat(
    group: &Group,
    log: usize,
    last: Option<usize>,
    ending: Ending,
) -> Vec<Change> {
    let roster = &group.roster;
    let mut is_kept = vec![false; roster.entries.len()];
    for place in roster.branch(last) {
        is_kept[place] = true;
    }
    let mut changes = Vec::new();
    for (place, entry) in roster.entries.iter().enumerate() {
        if entry.log != log || is_kept[place] || adds_its_signer(roster, entry) {
            continue;
        }
        if let Some(change) = repetition_of(group, entry.change, ending)
            && !changes.contains(&change)
        {
            changes.push(change);
        }
    }
    changes
}

/// What the owner has to sign so that a change outlasts the end of its log, if anything.
fn repetition_of(group: &Group, change: Change, ending: Ending) -> Option<Change> {
    match change {
        Change::Add { key, stay, .. } => {
            let member = group
                .current
                .get(&key)
                .filter(|member| member.stay == stay)?;
            // This ADD may be void, so its class is not taken over.
            let class = member.class;
            Some(Change::Add { key, stay, class })
        }
        // A CLOSE leaves removals as they are.
        Change::Remove { key, .. } if ending == Ending::Seal && !group.is_member(&key) => {
            Some(change)
        }
        Change::Remove { .. } | Change::Open(_) | Change::Close { .. } | Change::Seal(_) => None,
    }
}

/// The time in the first CLOSE of a log, if it has one.
fn closed_at(roster: &Roster, log: usize) -> Option<UnixTime> {
    for entry in &roster.entries {
        if let Change::Close { time, .. } = entry.change
            && let Some((ended, _)) = entry.ends
            && ended == log
        {
            return Some(UnixTime::from_secs(time.into()));
        }
    }
    None
}

/// Whether the signer of a log is no member, or has added itself.
fn has_lost_its_admin(group: &Group, log: usize) -> bool {
    let roster = &group.roster;
    let is_abuse = |entry: &Entry| entry.log == log && adds_its_signer(roster, entry);
    !group.is_member(&roster.logs[log].signer) || roster.entries.iter().any(is_abuse)
}

impl Group {
    pub(super) fn set_admin(
        &mut self,
        cx: &mut dyn Context,
        request: &request::SetAdmin,
    ) -> Result<(), RequestError> {
        let key = request.address.0;
        let own = cx.address();
        self.check_owner(&own)?;
        if key == own {
            return Err(RequestError::input("that address is the owner's own"));
        }
        if request.admin && request.owner {
            self.hand_over(cx, key)
        } else if request.admin {
            self.make_admin(cx, key)
        } else if key == self.founder() {
            Err(RequestError::input(
                "the group's founder is an admin whenever it is a member",
            ))
        } else if request.undo {
            let logs = unsealed_logs_of(&self.roster, &key);
            self.end_logs(cx, &logs, Ending::Undo)
        } else {
            let logs = open_logs_of(&self.roster, &key);
            self.end_logs(cx, &logs, Ending::Close)
        }
    }

    fn make_admin(&mut self, cx: &mut dyn Context, key: PublicKey) -> Result<(), RequestError> {
        if !self.is_member(&key) {
            return Err(RequestError::input("only a member can be an admin"));
        }
        if self.log_of(&key).is_some() {
            // It is one already.
            return Ok(());
        }
        let open_logs = self.roster.logs.iter().filter(|log| !log.is_closed);
        if open_logs.count() >= MAX_OPEN_LOGS {
            let most = MAX_OPEN_LOGS - 1;
            return Err(RequestError::coded(
                Code::Limit,
                format!("a group has at most {most} admins"),
            ));
        }
        self.sign(cx, Change::Open(key))
    }

    /// Ends each of these logs. Unless that is to undo abuse, the owner first repeats what would cease to count.
    pub(super) fn end_logs(
        &mut self,
        cx: &mut dyn Context,
        logs: &[usize],
        ending: Ending,
    ) -> Result<(), RequestError> {
        for &log in logs {
            let last = last_to_keep(&self.roster, log, ending);
            if ending != Ending::Undo {
                for change in changes_to_repeat(self, log, last, ending) {
                    if self.roster.entries.len() < MAX_ENTRIES_FOR_REPEATS {
                        let _the_log_ends_even_without_room = self.sign(cx, change);
                    }
                }
            }
            let last = match last {
                Some(place) => self.roster.entries[place].hash,
                None => self.roster.logs[log].root,
            };
            let end = if ending == Ending::Close && !planted!(closing_voids_removals) {
                let time = cx.time().as_secs() as u32;
                Change::Close { last, time }
            } else {
                Change::Seal(last)
            };
            self.sign(cx, end)?;
        }
        Ok(())
    }

    /// The owner closes each log that has lost its admin, and seals each that was closed a week ago.
    pub(super) fn end_stale_logs(&mut self, cx: &mut dyn Context) {
        for log in FIRST_ADMIN_LOG..self.roster.logs.len() {
            if self.roster.logs[log].is_sealed {
                continue;
            }
            let is_retired = cx.contacts().is_retired(&self.roster.logs[log].signer);
            let is_recent = |closed: UnixTime| cx.steady_time(SEAL_AFTER) < closed.plus(SEAL_AFTER);
            let ending = match closed_at(&self.roster, log) {
                // An heir adds itself when it repeats what an admin's log has said.
                None if self.roster.logs[log].signer == cx.address() => continue,
                None if is_retired || has_lost_its_admin(self, log) => Ending::Close,
                None => continue,
                Some(closed) if is_recent(closed) && !is_retired => continue,
                Some(_) if self.may_seal(cx.now()) => Ending::Seal,
                Some(_) => {
                    // The owner looks again once it may have caught up.
                    self.duties.hourly_at = cx.now().plus(CAUGHT_UP_AFTER);
                    self.alarm.ring_by(self.duties.hourly_at);
                    continue;
                }
            };
            let _tried_again_hourly = self.end_logs(cx, &[log], ending);
        }
    }

    /// A SEAL voids every removal that the owner has not heard of, as after a week away or a restored backup.
    fn may_seal(&self, now: Instant) -> bool {
        let is_alone = self.current.members.len() == 1;
        is_alone || self.catching_up.is_caught_up(now)
    }
}
