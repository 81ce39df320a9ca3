//! Who comes and goes, and what an admin signs for that. Spec: groups, "Joining and leaving".

use alloc::vec::Vec;

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};

use super::carry::Peer;
use super::invitations::INVITED_FOR;
use super::{DAY, Group, HOUR, State};
use crate::Engine;
use crate::api::{Event, Hex, RequestError};
use crate::wire::group::{ENTRIES, Frame};
use crate::wire::roster::{COMPUTER, Change, ENTRY_LEN, EntryBytes, Log, Member, ON_RADIO, SERVER};

const MAX_ENTRIES: usize = 4_096;
/// A node that has left asks to be removed for so long.
const LEAVING_FOR: Span = Span::from_secs(30 * 24 * 3_600);
/// Announcements are so far apart for each member, so that a crowd that joins costs few.
const ANNOUNCE_PAUSE: Span = Span::from_millis(20);

#[derive(Debug, Default)]
pub(super) struct Duties {
    unannounced: Vec<EntryBytes>,
    announce_at: Instant,
    /// Who is told of the entries along with the next announcement.
    concerned: Vec<PublicKey>,
    /// When the hourly ones are next done.
    pub(super) at: Instant,
}

impl Group {
    /// The log in which a node may sign.
    pub(super) fn own_log(&self, own: &PublicKey) -> Option<&Log> {
        let mut open = self
            .roster
            .logs
            .iter()
            .filter(|log| log.signer == *own && !log.is_closed);
        open.next().filter(|_| self.state == State::Member)
    }

    /// Whether a node has signed an ADD of this former member, which the end of its log has undone. Spec GRP-7.
    fn has_added_in_vain(&self, own: &PublicKey, member: &Member) -> bool {
        let roster = &self.roster;
        !self.is_member(&member.key)
            && roster.removed_stay(&member.key) < member.stay
            && roster.entries.iter().any(|entry| {
                matches!(entry.change, Change::Add { key, .. } if key == member.key)
                    && roster.logs[entry.log].signer == *own
            })
    }

    pub(super) fn check_room(
        &self,
        newcomers: usize,
        class: Option<u8>,
    ) -> Result<(), RequestError> {
        let classes = || {
            self.current
                .members
                .iter()
                .map(|member| member.class)
                .chain(class)
        };
        let most = match classes().max() {
            _ if classes().any(|class| class == ON_RADIO) => 16,
            Some(SERVER) => 1_000,
            Some(COMPUTER) => 512,
            _ => 64,
        };
        let has_room = self.current.members.len() + newcomers <= most;
        has_room
            .then_some(())
            .ok_or(RequestError::GroupFull { most: most as u32 })
    }
}

impl<K: Keys> Engine<K> {
    /// Works out what new entries have changed. Spec GRP-6.
    pub(super) fn refresh(&mut self, group: &mut Group) -> Option<()> {
        core::mem::take(&mut group.is_changed).then_some(())?;
        let (now, own, is_first) = (self.now, self.address(), group.current.members.is_empty());
        let current = group.at_view(&group.roster.view())?;
        let former = core::mem::replace(&mut group.current, current.clone());
        let is_news = former.members != current.members;
        for member in &former.members {
            if group.has_added_in_vain(&own, member) {
                self.send_entries(group, member.key);
            }
        }
        group
            .peers
            .retain(|key, _| current.number_of(key).is_some());
        for member in &current.members {
            group.peers.entry(member.key).or_insert_with(|| {
                if is_first {
                    Peer::returned(now)
                } else {
                    Peer::default()
                }
            });
        }
        let part = group.part;
        let state = match current.get(&own) {
            _ if part.consent == 0 => State::Left,
            Some(member) if member.stay >= part.consent => State::Member,
            _ if part.has_joined || group.roster.removed_stay(&own) >= part.consent => State::Left,
            _ => State::Joining,
        };
        let has_moved = core::mem::replace(&mut group.state, state) != state;
        if has_moved && !is_first {
            (group.part.has_joined, group.part.since) =
                (part.has_joined || state == State::Member, self.time());
            group.catching_up.begin(now);
            self.store_group(group);
        }
        group.duties.at = now;
        ((is_news || has_moved) && !is_first).then(|| {
            self.emit(Event::Group {
                group: Hex(group.id.into()),
                state,
            })
        })
    }

    /// Adds an entry to this node's log. The roster is stale until it is refreshed.
    pub(super) fn sign(&mut self, group: &mut Group, change: Change) -> Result<(), RequestError> {
        let log = group.own_log(&self.address()).ok_or_else(|| {
            RequestError::input("only the group's owner and its admins can do that")
        })?;
        // What takes rights away is never refused for room.
        if group.roster.entries.len() >= MAX_ENTRIES
            && matches!(change, Change::Add { .. } | Change::Open(_))
        {
            return Err(RequestError::RosterFull);
        }
        let bytes = change.sign(
            self.node.keys(),
            &log.newest
                .map_or(log.root, |place| group.roster.entries[place].hash),
        );
        group
            .roster
            .insert(&bytes)
            .ok_or(RequestError::RosterFull)?;
        self.store_entry(group);
        group.duties.unannounced.push(bytes);
        if let Change::Add { key, .. } | Change::Remove { key, .. } = change
            && key != self.address()
        {
            group.duties.concerned.push(key);
        }
        group.is_changed = true;
        Ok(())
    }

    /// Spec GRP-6.
    pub(super) fn on_leave(&mut self, group: &mut Group, key: PublicKey, stay: u32) -> Option<()> {
        match group.current.get(&key).map(|member| member.stay) {
            Some(current) if current <= stay && key != group.roster.charter.owner => {
                self.sign(group, Change::Remove { key, stay: current }).ok()
            }
            Some(_) => None,
            None => self.take_invited(group, &key, stay),
        }
    }

    /// Returns false once the group is to be forgotten.
    pub(super) fn do_duties(&mut self, group: &mut Group) -> bool {
        let (now, own) = (self.now, self.address());
        if group.is_due(now, Some(group.duties.at)) {
            group.duties.at = now.plus(HOUR);
            let time = self.steady_time(INVITED_FOR);
            for (key, _) in group.invited.take_if(|_, (_, until)| *until <= time) {
                self.unstore_invited(&group.id, &key);
            }
            if own == group.roster.charter.owner && group.state == State::Member {
                self.end_stale_logs(group);
            }
            let leaving = group
                .current
                .get(&own)
                .copied()
                .filter(|_| group.part.consent == 0);
            leaving
                .into_iter()
                .for_each(|Member { stay, .. }| self.say_leave(group, stay, true));
            let kept_for = if leaving.is_some() {
                LEAVING_FOR
            } else {
                DAY.times(2)
            };
            let time = self.steady_time(kept_for);
            if group.state != State::Member && time >= group.part.since.plus(kept_for) {
                return false;
            }
        }
        self.refresh(group);
        if !group.duties.unannounced.is_empty() && group.is_due(now, Some(group.duties.announce_at))
        {
            self.announce(group);
        }
        true
    }

    /// Spec GRP-6.
    pub(super) fn say_leave(&mut self, group: &Group, stay: u32, is_live: bool) {
        let (own, owner) = (self.address(), group.roster.charter.owner);
        let admins = group
            .current
            .members
            .iter()
            .filter(|member| member.is_admin || member.key == owner)
            .map(|member| member.key);
        for admin in admins
            .chain((!group.is_member(&own)).then_some(group.part.inviter))
            .filter(|admin| *admin != own)
        {
            if is_live {
                self.tell_live(&group.id, admin, &Frame::Leave(stay));
                group.here(&own, |here| self.tell_live(&group.id, admin, here));
            } else {
                let _said_again = self.tell(&group.id, admin, &Frame::Leave(stay));
            }
        }
    }

    /// Spec GRP-7.
    pub(super) fn announce(&mut self, group: &mut Group) {
        let (entries, own) = (
            core::mem::take(&mut group.duties.unannounced),
            self.address(),
        );
        group.duties.announce_at = self
            .now
            .plus(ANNOUNCE_PAUSE.times(group.current.members.len() as u64));
        core::mem::take(&mut group.duties.concerned)
            .into_iter()
            .for_each(|key| self.send_entries(group, key));
        if group.state == State::Member {
            // Whoever needs more asks for it.
            let body = &entries[..entries.len().min(group.max_body() / ENTRY_LEN)];
            let _members_ask_hourly = self.write_post(group, ENTRIES, body.as_flattened());
            return;
        }
        // It has removed itself, and can post no more.
        for member in group
            .current
            .ranking
            .iter()
            .take(8)
            .map(|number| group.current.members[*number].key)
            .filter(|key| *key != own)
        {
            entries
                .chunks(super::sync::FEW_ENTRIES)
                .for_each(|entries| {
                    _ = self.tell(&group.id, member, &Frame::Entries { next: 0, entries })
                });
        }
    }
}
