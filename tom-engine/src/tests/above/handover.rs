//! Spec: groups, "Handing over".

use super::groups::{Party, number_of};
use super::*;
use crate::api::MemberRole as Role;
use crate::wire::roster::{Change, FOUNDERS_LOG};

impl Party {
    fn promotion(&self, member: u8) -> request::SetAdmin {
        request::SetAdmin::new(self.id.clone(), address(member), true)
    }

    fn hand_over(&mut self, owner: u8, heir: u8, is_forced: bool) {
        let request = self.promotion(heir).owner(true).force(is_forced);
        self.net.ok(owner, request);
        self.net.run(2);
    }

    fn leave(&mut self, member: u8) {
        let request = request::LeaveGroup::new(self.id.clone());
        self.net.ok(member, request);
        self.net.run(2);
    }

    fn owner_at(&mut self, member: u8) -> u8 {
        number_of(self.describe(member).owner)
    }

    fn role_at(&mut self, viewer: u8, member: u8) -> Role {
        let request = request::Members::new(self.id.clone());
        let members = reply_of!(Members, self.net.call(viewer, request));
        let found = members.iter().find(|one| one.address == address(member));
        found.unwrap().role
    }

    /// Release 0.3 takes OPEN, CLOSE and SEAL only in the founder's log.
    fn suits_release_0_3(&mut self, member: u8) -> bool {
        self.roster(member).entries.iter().all(|entry| {
            let is_for_any_log = matches!(entry.change, Change::Add { .. } | Change::Remove { .. });
            is_for_any_log || entry.log == FOUNDERS_LOG
        })
    }
}

#[test]
fn a_group_passes_from_owner_to_owner_and_back_to_its_founder() {
    let mut party = Party::new(10..14, &[]);
    party.hand_over(10, 11, false);
    party.net.start_end(11);
    party.net.run(2);
    assert_eq!(party.role_at(13, 11), Role::Owner);
    assert_eq!(party.role_at(13, 10), Role::Admin);
    party.net.refuses(10, party.promotion(12), "only the owner");

    party.hand_over(11, 12, true);
    party.remove(12, 11);
    assert_eq!(party.owner_at(13), 12);
    assert_eq!(party.members(13), [10, 12, 13]);

    party.hand_over(12, 10, false);
    assert_eq!(party.owner_at(13), 10);
    party.leave(10);
    assert_eq!(party.owner_at(13), 12);
    assert_eq!(party.members(13), [12, 13]);
}

#[test]
fn an_heir_signs_nothing_that_release_0_3_refuses_unless_it_is_forced_to() {
    let mut party = Party::new(10..14, &[20]);
    party.set_admin(13, true);
    party.hand_over(10, 11, false);
    party.leave(10);
    party.leave(13);
    party.add(11, 20);
    party.remove(11, 12);
    party.net.refuses(11, party.promotion(20), "release 0.3");
    party.net.run(4_000);
    assert_eq!(party.members(20), [11, 20]);
    assert!(party.suits_release_0_3(20));

    party.net.ok(11, party.promotion(20).force(true));
    party.net.run(4_000);
    assert_eq!(party.role_at(20, 20), Role::Admin);
    // From now on the heir also ends the logs of those who have left.
    let roster = party.roster(20);
    let former = roster.logs.iter().find(|log| log.signer == key(13));
    assert!(former.unwrap().is_closed);
}

#[test]
fn an_owner_that_leaves_is_followed_by_the_earliest_admin_or_else_the_earliest_member() {
    for (admin, heir) in [(None, 11), (Some(12), 12)] {
        let mut party = Party::new(10..14, &[20]);
        if let Some(admin) = admin {
            party.set_admin(admin, true);
        }
        party.net.stop(heir);
        party.leave(10);
        party.net.start_end(heir);
        party.net.run(900);
        assert_eq!(party.owner_at(heir), heir);
        party.add(heir, 20);
        assert_eq!(party.members(13), [11, 12, 13, 20]);
    }
}

#[test]
fn the_last_one_who_can_invite_leaves_only_by_force() {
    let mut party = Party::new(10..13, &[]);
    party.leave(10);
    let leave = request::LeaveGroup::new(party.id.clone());
    party.net.refuses(11, leave.clone(), "nobody who stays");
    party.net.ok(11, leave.force(true));
    party.net.run(2);
    assert_eq!(party.members(12), [12]);
}

#[test]
fn an_owner_that_is_restored_from_before_its_handover_learns_of_it() {
    let mut party = Party::new(10..13, &[20]);
    let backup = party.net.host(10).disk.clone();
    party.hand_over(10, 11, false);
    party.net.host(10).disk = backup;
    party.net.start_end(10);
    party.net.run(120);
    party.add(10, 20);
    assert_eq!([10, 12, 20].map(|at| party.owner_at(at)), [11; 3]);
}

/// GRP-30.
#[test]
fn an_invitation_whose_maker_has_left_ends_when_it_is_accepted() {
    let mut party = Party::new(10..12, &[12]);
    party.invite(10, 12);
    party.hand_over(10, 11, false);
    party.leave(10);
    party.accept(12);
    assert_eq!(party.describe(12).state, crate::api::GroupState::Left);
    party.add(11, 12);
    assert_eq!(party.describe(12).state, crate::api::GroupState::Member);
}
