//! What an admin cannot do to a roster, and what the end of its log must not undo. Spec GRP-5, GRP-8, GRP-9, GRP-21.

use tom_core::identity::SoftKeys;

use super::groups::Party;
use super::*;
use crate::wire::group::Frame;
use crate::wire::roster::{COMPUTER, Change, EntryBytes, Roster, SERVER};
use crate::wire::{Hash, hash};

const OWNER: u8 = 10;
const ADMIN: u8 = 11;

impl Party {
    pub(super) fn roster(&self, at: u8) -> &Roster {
        let groups = &self.net.hosts[&at].engine.rooms.groups;
        groups.roster(self.id.0.first_chunk().unwrap())
    }

    /// Hands a node a frame at once, whatever the sender's own node would say.
    fn hand(&mut self, from: u8, to: u8, frame: &Frame<'_>) {
        let mut bytes = Vec::new();
        frame.write(self.id.0.first_chunk().unwrap(), &mut bytes);
        let engine = &mut self.net.host(to).engine;
        let (groups, mut below) = engine.rooms.groups_room();
        groups.on_frame(&mut engine.messenger, &mut below, key(from), &bytes, true);
    }

    /// The admin begins a branch of its log with these changes, and tells one node.
    fn branch(&mut self, to: u8, changes: impl IntoIterator<Item = Change>) {
        let keys = SoftKeys::from_seed([ADMIN; 32]);
        let mut parent = self.roster(to).logs[1].root;
        let sign = |change: Change| {
            let entry = change.sign(&keys, &parent);
            parent = hash_of(&entry);
            entry
        };
        let entries: Vec<_> = changes.into_iter().map(sign).collect();
        for entries in entries.chunks(128) {
            self.hand(ADMIN, to, &Frame::Entries { next: 0, entries });
        }
        self.net.run(2);
    }

    /// Time passes for every node at once, as in sleep.
    pub(super) fn sleep_days(&mut self, days: u64) {
        self.net.now = self.net.now.plus(Span::from_secs(days * 24 * 3_600));
    }
}

pub(super) fn hash_of(entry: &EntryBytes) -> Hash {
    hash(&[b"ToM1-entry", &entry[..70]])
}

fn add(member: u8, stay: u32) -> Change {
    let (key, class) = (key(member), COMPUTER);
    Change::Add { key, stay, class }
}

fn remove(member: u8, stay: u32) -> Change {
    let key = key(member);
    Change::Remove { key, stay }
}

fn with_admin(others: &[u8]) -> Party {
    let mut party = Party::new(OWNER..14, others);
    party.set_admin(ADMIN, true);
    party
}

#[test]
fn an_owner_that_was_away_seals_no_log_before_it_has_heard_of_its_removals() {
    let mut party = with_admin(&[]);
    let owner = party.net.hosts.remove(&OWNER).unwrap();
    party.remove(ADMIN, 12);
    party.net.stop(ADMIN);
    party.net.stop(12);
    let witness = party.net.hosts.remove(&13).unwrap();
    party.net.hosts.insert(OWNER, owner);
    party.set_admin(ADMIN, false);
    party.sleep_days(8);
    party.net.run(120);
    assert_eq!(party.members(OWNER), [10, 11, 12, 13]);

    party.net.hosts.insert(13, witness);
    party.net.run(4_000);
    assert!(party.roster(13).logs[1].is_sealed);
    assert_eq!([OWNER, 13].map(|at| party.members(at)), [[10, 11, 13]; 2]);
}

// Covers: GRP-21
#[test]
fn an_admin_that_is_out_does_not_return_by_adding_itself() {
    let mut party = with_admin(&[]);
    party.net.stop(ADMIN);
    party.branch(OWNER, [remove(ADMIN, 1), add(ADMIN, 2)]);
    party.net.run(60);
    assert_eq!([OWNER, 13].map(|at| party.members(at)), [[10, 12, 13]; 2]);

    party.sleep_days(8);
    party.net.run(4_000);
    assert!(party.roster(13).logs[1].is_sealed);
    assert_eq!(party.members(13), [10, 12, 13]);
}

#[test]
fn a_removed_admin_can_neither_remove_anybody_nor_fill_the_roster() {
    let mut party = with_admin(&[]);
    party.remove(OWNER, ADMIN);
    let before = party.roster(12).entries.len();
    party.branch(12, [remove(13, 1), add(20, 1)]);
    assert_eq!(party.roster(12).entries.len(), before);
    assert_eq!(party.members(12), [10, 12, 13]);
}

#[test]
fn an_admin_that_has_filled_the_roster_on_two_branches_can_be_removed() {
    let mut party = with_admin(&[]);
    (ADMIN..14).for_each(|member| party.net.stop(member));
    party.branch(OWNER, [add(20, 1)]);
    party.branch(OWNER, (0..4_096).map(|_| add(12, 1)));
    party.remove(OWNER, ADMIN);
    assert_eq!(party.members(OWNER), [10, 12, 13]);
}

#[test]
fn the_owner_repeats_no_class_that_a_former_admin_has_made_up() {
    let mut party = with_admin(&[]);
    party.set_admin(ADMIN, false);
    let raised = Change::Add {
        key: key(ADMIN + 1),
        stay: 1,
        class: SERVER,
    };
    party.branch(OWNER, [raised; 10]);
    party.branch(OWNER, [add(20, 1)]);
    let before = party.roster(OWNER).entries.len();
    party.sleep_days(8);
    party.net.run(4_000);

    let roster = party.roster(OWNER);
    let members = roster.members(&roster.view()).unwrap();
    assert!(roster.logs[1].is_sealed);
    assert!(members.iter().all(|member| member.class < SERVER));
    // One ADD, and the SEAL.
    assert_eq!(roster.entries.len(), before + 2);
}

#[test]
fn a_removal_that_was_undone_keeps_nobody_from_being_invited() {
    let mut party = with_admin(&[20]);
    party.branch(OWNER, [remove(20, u32::MAX)]);
    let undo = request::SetAdmin::new(party.id.clone(), address(ADMIN), false).undo(true);
    party.net.ok(OWNER, undo);
    party.add(OWNER, 20);
    assert_eq!(party.members(20), [10, 11, 12, 13, 20]);
}

#[test]
fn a_removed_member_cannot_keep_another_from_hearing_of_that() {
    let mut party = Party::new(OWNER..14, &[]);
    party.net.stop(11);
    let away = party.net.hosts.remove(&12).unwrap();
    // More entries than the answer to a HERE brings, and no post of them is left.
    (0..8).for_each(|round| party.set_admin(13, round % 2 == 0));
    party.remove(OWNER, 11);
    party.sleep_days(2);
    party.net.run(60);
    party.net.hosts.insert(12, away);

    let (sums, view) = ([0; 128], &[[9; 8]][..]);
    for next in 1..300 {
        party.hand(11, 12, &Frame::Here { sums, view });
        party.hand(11, 12, &Frame::Entries { next, entries: &[] });
        party.net.run(1);
    }
    assert_eq!(party.members(12), [10, 12, 13]);
}
