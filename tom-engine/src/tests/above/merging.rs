//! Seeded histories of a roster: members agree, and who is removed stays out. Spec GRP-1 to GRP-3, GRP-5 to GRP-9.

use std::collections::BTreeSet;

use tom_core::entropy::Seed;
use tom_core::identity::{Keys, SoftKeys};

use super::former_admins::hash_of;
use super::groups::Party;
use super::*;
use crate::wire::Hash;
use crate::wire::roster::{Change, Charter, EntryBytes, Roster, SERVER};

fn seeded(seed: u8) -> Drbg {
    Drbg::new(&Seed::new([seed; 32]), "merging")
}

fn pick<T: Copy>(rng: &mut Drbg, all: &[T]) -> T {
    all[rng.below(all.len() as u64) as usize]
}

fn empty_roster() -> Roster {
    Roster::new(Charter {
        owner: key(1),
        nonce: [0; 8],
        class: 2,
        name: "g".into(),
    })
}

/// Entries of every kind, each after any earlier one of its log. Node 1 is the owner.
fn any_history(rng: &mut Drbg) -> Roster {
    let keys = [1, 2, 3, 4, 5].map(|number| SoftKeys::from_seed([number; 32]));
    let mut roster = empty_roster();
    let anywhere_in = |rng: &mut Drbg, roster: &Roster, log: usize| {
        let entries = roster.entries.iter().filter(|entry| entry.log == log);
        let mut hashes: Vec<Hash> = entries.map(|entry| entry.hash).collect();
        hashes.push(roster.logs[log].root);
        pick(rng, &hashes)
    };
    // Fewer than the heads that a roster has room for.
    while roster.entries.len() < 30 {
        let log = rng.below(roster.logs.len() as u64) as usize;
        let key = key(1 + rng.below(5) as u8);
        let stay = 1 + rng.below(3) as u32;
        let class = rng.below(u64::from(SERVER) + 1) as u8;
        let last = anywhere_in(rng, &roster, log);
        let (signed_in, change) = match rng.below(10) {
            0 => (0, Change::Open(key)),
            1 if log > 0 => (0, Change::Close { last, time: 0 }),
            2 if log > 0 => (0, Change::Seal(last)),
            1..7 => (log, Change::Add { key, stay, class }),
            _ => (log, Change::Remove { key, stay }),
        };
        let signer = roster.logs[signed_in].signer;
        let signer = keys.iter().find(|keys| *keys.public() == signer).unwrap();
        let entry = change.sign(signer, &anywhere_in(rng, &roster, signed_in));
        roster.insert(&entry).unwrap();
    }
    roster
}

#[test]
fn the_order_of_arrival_changes_no_roster_and_nothing_undoes_the_owners_removal() {
    for seed in 0..24 {
        let mut rng = seeded(seed);
        let whole = any_history(&mut rng);
        let mut missing: Vec<EntryBytes> = whole.entries.iter().map(|entry| entry.bytes).collect();
        let mut roster = empty_roster();
        while !missing.is_empty() {
            let entry = pick(&mut rng, &missing);
            if roster.insert(&entry).is_none() {
                continue;
            }
            missing.retain(|other| hash_of(other) != hash_of(&entry));
            let members = roster.members(&roster.view()).unwrap();
            assert_eq!(whole.members(&roster.view()).unwrap(), members, "{seed}");
            for entry in roster.entries.iter().filter(|entry| entry.log == 0) {
                if let Change::Remove { key, stay } = entry.change {
                    let mut stays = members.iter().filter(|member| member.key == key);
                    assert!(stays.all(|member| member.stay > stay), "{seed}");
                }
            }
        }
        assert_eq!(roster.view(), whole.view(), "{seed}");
    }
}

const OWNER: u8 = 10;
/// A plain member that always runs.
const WITNESS: u8 = 14;
const ACTORS: [u8; 4] = [OWNER, 11, 12, 13];

/// Honest nodes that change the roster, sleep, and are put back to a backup.
struct Stirred {
    party: Party,
    rng: Drbg,
    asleep: BTreeMap<u8, Host>,
    backups: BTreeMap<u8, Disk>,
    /// Those whose removal the witness has seen, and whom nobody has invited since.
    removed: BTreeSet<u8>,
}

impl Stirred {
    fn new(seed: u8) -> Self {
        let mut party = Party::new(OWNER..WITNESS + 1, &[]);
        party.set_admin(11, true);
        party.set_admin(12, true);
        let backups = ACTORS.map(|number| (number, party.net.host(number).disk.clone()));
        Self {
            party,
            rng: seeded(seed),
            asleep: BTreeMap::new(),
            backups: backups.into(),
            removed: BTreeSet::new(),
        }
    }

    /// A node may well refuse, since it is no admin or knows better.
    fn attempt(&mut self, at: u8, request: impl Into<Request>) -> bool {
        let is_done = !self.asleep.contains_key(&at) && self.party.net.call(at, request).is_ok();
        self.party.net.run(5);
        is_done
    }

    fn step(&mut self) {
        let id = self.party.id.clone();
        let actor = pick(&mut self.rng, &ACTORS);
        let other = pick(&mut self.rng, &ACTORS[1..]);
        if let Some(host) = self.asleep.remove(&actor) {
            self.party.net.hosts.insert(actor, host);
        }
        match self.rng.below(10) {
            0..3 => {
                let was_member = self.party.members(WITNESS).contains(&other);
                let is_signed = self.attempt(actor, request::RemoveMember::new(id, address(other)));
                if is_signed && was_member && !self.party.members(WITNESS).contains(&other) {
                    self.removed.insert(other);
                }
            }
            3 | 4 => {
                let invite = request::InviteMember::new(id.clone(), address(other));
                if self.attempt(actor, invite) {
                    self.removed.remove(&other);
                    self.attempt(other, request::AcceptInvitation::new(id));
                }
            }
            5 | 6 => {
                let is_admin = self.rng.below(2) == 0;
                self.attempt(OWNER, request::SetAdmin::new(id, address(other), is_admin));
            }
            7 | 8 => {
                let host = self.party.net.hosts.remove(&actor).unwrap();
                self.asleep.insert(actor, host);
            }
            _ => {
                self.party.net.host(actor).disk = self.backups[&actor].clone();
                self.party.net.start_end(actor);
            }
        }
    }

    #[track_caller]
    fn assert_removed_are_out(&mut self, seed: u8) {
        let members = self.party.members(WITNESS);
        let back = members.iter().find(|member| self.removed.contains(member));
        assert_eq!(back, None, "{seed}");
    }

    #[track_caller]
    fn assert_all_agree(&mut self, seed: u8) {
        let members = self.party.members(WITNESS);
        for member in &members {
            assert_eq!(self.party.members(*member), members, "{seed}: {member}");
        }
    }
}

#[test]
fn members_agree_and_nobody_removed_returns_whoever_sleeps_or_is_restored() {
    let mut removals = 0;
    for seed in 0..6 {
        let mut stirred = Stirred::new(seed);
        for _ in 0..30 {
            stirred.step();
            stirred.assert_removed_are_out(seed);
        }
        let asleep = core::mem::take(&mut stirred.asleep);
        stirred.party.net.hosts.extend(asleep);
        // The second time, the owner seals what it has closed.
        for days in [0, 8] {
            stirred.party.sleep_days(days);
            stirred.party.net.run(4_000);
            stirred.assert_removed_are_out(seed);
            stirred.assert_all_agree(seed);
        }
        removals += stirred.removed.len();
    }
    assert!(removals > 0);
}
