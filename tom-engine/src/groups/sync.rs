//! Members fetch from each other the entries that their rosters lack. Spec GRP-9.

use alloc::{vec, vec::Vec};

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::frames::{tell_live, tell_stored};
use super::group::Group;
use super::here::Here;
use super::record;
use crate::api::GroupState;
use crate::context::{Alarm, Context};
use crate::wire::group::Frame;
use crate::wire::prefix;
use crate::wire::roster::{Change, EntryBytes, Roster, ShortId};

/// This many entries fit a message that every relay carries.
pub(super) const FEW_ENTRIES: usize = 7;
/// This many are about as long as the longest post.
const MANY_ENTRIES: u8 = 120;
/// The `next` of an ENTRIES after which there is nothing to ask for.
pub(super) const NO_MORE: u16 = 0;
/// The most entries that are sent unasked, in four stored messages. Spec GRP-5.
const MAX_UNASKED: usize = 4 * FEW_ENTRIES;
/// A SYNC waits this long for its answer, and is sent this many times.
pub(super) const SYNC_PATIENCE: Span = Span::from_secs(3);
const SYNC_TRIES: u8 = 3;
/// After this long, a pull gives way to a peer that waits.
const SYNC_TURN: Span = Span::from_secs(30);
/// Landmarks lie 1, 2, 4 and so on entries back. This many reach as far as a roster does.
const LANDMARKS: u32 = 14;

/// Asking one peer for entries, until it has no more.
#[derive(Clone, Copy, Debug)]
struct Pull {
    peer: PublicKey,
    /// The place in that peer's roster from which to go on.
    from: u16,
    /// How often it has been asked for that place.
    tries: u8,
    ask_at: Instant,
    began: Instant,
    /// Whose turn is next. Otherwise one peer could keep this node from every other's entries.
    waiting: Option<PublicKey>,
}

impl Pull {
    const fn new(now: Instant, peer: PublicKey) -> Self {
        Self {
            peer,
            from: 0,
            tries: 0,
            ask_at: now,
            began: now,
            waiting: None,
        }
    }

    /// The pull from the peer that waits, if any does.
    fn successor(self, now: Instant) -> Option<Self> {
        self.waiting.map(|peer| Self::new(now, peer))
    }

    /// What goes on after an answer that names the place `next`.
    fn after_answer(self, now: Instant, next: u16) -> Option<Self> {
        let has_more = next > self.from;
        let gives_way = self.waiting.is_some() && now.since(self.began) >= SYNC_TURN;
        if !has_more || gives_way {
            return self.successor(now);
        }
        Some(Self {
            from: next,
            tries: 0,
            ask_at: now,
            ..self
        })
    }

    fn ask(&mut self, cx: &mut dyn Context, group: &ShortId, roster: &Roster) {
        self.tries += 1;
        self.ask_at = cx.now().plus(SYNC_PATIENCE);
        // The last try asks for little, since the way may not carry long messages.
        let most = if self.tries < SYNC_TRIES {
            MANY_ENTRIES
        } else {
            FEW_ENTRIES as u8
        };
        let sync = Frame::Sync {
            from: self.from,
            most,
            ids: &landmarks(roster),
        };
        tell_live(cx, group, self.peer, &sync);
    }
}

/// One pull from a member, and one from anybody else, who therefore holds up no member.
#[derive(Debug, Default)]
pub(super) struct Pulls {
    from_member: Option<Pull>,
    from_stranger: Option<Pull>,
}

impl Pulls {
    const fn slots(&mut self) -> [&mut Option<Pull>; 2] {
        [&mut self.from_member, &mut self.from_stranger]
    }

    pub(super) fn note_answer(&mut self, now: Instant, from: &PublicKey, next: u16) {
        for slot in self.slots() {
            if let Some(pull) = *slot
                && pull.peer == *from
            {
                *slot = pull.after_answer(now, next);
                return;
            }
        }
    }

    /// Sends each SYNC that is due, and gives up on a peer that has answered none.
    pub(super) fn run(
        &mut self,
        cx: &mut dyn Context,
        group: &ShortId,
        roster: &Roster,
        alarm: &mut Alarm,
    ) {
        let now = cx.now();
        for slot in self.slots() {
            let Some(pull) = slot else {
                continue;
            };
            if !alarm.check(now, pull.ask_at) {
                continue;
            }
            if pull.tries < SYNC_TRIES {
                pull.ask(cx, group, roster);
            } else {
                *slot = pull.successor(now);
            }
            alarm.ring_by(now.plus(SYNC_PATIENCE));
        }
    }
}

/// The heads, and entries ever further back, in case the other node knows none of the heads.
fn landmarks(roster: &Roster) -> Vec<ShortId> {
    let mut ids = roster.view();
    for power in 0..LANDMARKS {
        if let Some(entry) = roster.entries.iter().nth_back(1 << power) {
            ids.push(prefix(&entry.hash));
        }
    }
    ids
}

/// For each entry, whether somebody who is no member may have it: it is about that key, it ends the log of such an
/// entry, or one of these depends on it.
fn visible_to_outsider(roster: &Roster, outsider: &PublicKey) -> Vec<bool> {
    let mut ids: Vec<ShortId> = Vec::new();
    let mut logs = Vec::new();
    for entry in &roster.entries {
        if let Change::Add { key, .. } | Change::Remove { key, .. } = entry.change
            && key == *outsider
        {
            ids.push(prefix(&entry.hash));
            logs.push(entry.log);
        }
    }
    for entry in &roster.entries {
        if let Some((ended, _)) = entry.ends
            && logs.contains(&ended)
        {
            ids.push(prefix(&entry.hash));
        }
    }
    roster.closure(&ids)
}

pub(super) fn entries_at(roster: &Roster, places: &[usize]) -> Vec<EntryBytes> {
    places
        .iter()
        .map(|place| roster.entries[*place].bytes)
        .collect()
}

impl Group {
    /// The places of the entries that a peer may have, and lacks if it has only these and what they depend on.
    pub(super) fn places_lacked_by(&self, peer: &PublicKey, has: &[ShortId]) -> Vec<usize> {
        let count = self.roster.entries.len();
        let is_visible = if self.is_member(peer) {
            vec![true; count]
        } else {
            visible_to_outsider(&self.roster, peer)
        };
        let is_known = self.roster.closure(has);
        (0..count)
            .filter(|place| is_visible[*place] && !is_known[*place])
            .collect()
    }

    /// Only a member brings entries for a closed log, or a removed admin could go on removing others. A node that is
    /// joining cannot tell yet who is a member.
    pub(super) fn take_entries(
        &mut self,
        cx: &mut dyn Context,
        from: &PublicKey,
        entries: &[EntryBytes],
    ) {
        let may_bring_any = self.state == GroupState::Joining || self.is_member(from);
        for entry in entries {
            if !may_bring_any && self.roster.is_for_closed_log(entry) {
                continue;
            }
            let is_new = self.roster.insert(entry) == Some(true);
            if is_new {
                record::store_newest_entry(cx, self);
                self.is_stale = true;
            }
        }
        self.refresh(cx);
    }

    /// Asks a peer that has shown an unknown head for its entries, at once or when its turn comes.
    pub(super) fn pull_from(&mut self, now: Instant, peer: PublicKey) {
        let is_inviter = self.state == GroupState::Joining && peer == self.part.inviter;
        let slot = if self.is_member(&peer) || is_inviter {
            &mut self.pulls.from_member
        } else {
            &mut self.pulls.from_stranger
        };
        let pull = slot.get_or_insert(Pull::new(now, peer));
        if pull.peer != peer && pull.waiting.is_none() {
            pull.waiting = Some(peer);
        }
    }

    /// Answers with up to `most` entries that the peer lacks, from the place `first` on.
    pub(super) fn on_sync(
        &self,
        cx: &mut dyn Context,
        peer: PublicKey,
        first: u16,
        most: u8,
        has: &[ShortId],
    ) {
        let mut places = self.places_lacked_by(&peer, has);
        places.retain(|place| *place >= usize::from(first));
        if places.is_empty() && !self.is_member(&peer) {
            // A stranger gets no answer at all.
            return;
        }
        let most = usize::from(most.clamp(1, MANY_ENTRIES));
        let next = places.get(most).map_or(NO_MORE, |place| *place as u16);
        places.truncate(most);
        let entries = &entries_at(&self.roster, &places);
        tell_live(cx, &self.id, peer, &Frame::Entries { next, entries });
    }

    /// Sends a newcomer or a former member the roster's entries that it may see. They go as stored messages, since it
    /// need not be online. Spec GRP-5, GRP-7.
    ///
    /// A full outbox may refuse them. The recipient then gets them in answer to its next HERE. Spec GRP-11.
    pub(super) fn send_entries(&self, cx: &mut dyn Context, to: PublicKey) {
        let lacked = self.places_lacked_by(&to, &[]);
        if lacked.len() > MAX_UNASKED && self.is_member(&to) {
            // That is too many to send unasked. The HERE names a view that it does not know, so it asks for them.
            let here = Here::of(self, &to);
            let _may_be_refused = tell_stored(cx, &self.id, to, &here.frame());
            return;
        }
        // Only a former member can be owed more than that here, and it has the older ones from its time in the group.
        let newest = &lacked[lacked.len().saturating_sub(MAX_UNASKED)..];
        for places in newest.chunks(FEW_ENTRIES) {
            let frame = Frame::Entries {
                next: NO_MORE,
                entries: &entries_at(&self.roster, places),
            };
            let _may_be_refused = tell_stored(cx, &self.id, to, &frame);
        }
    }
}
