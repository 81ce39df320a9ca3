//! Spec: groups, "Handing over".

use super::groups::{Party, number_of};
use super::*;
use crate::api::MemberRole as Role;

impl Party {
    fn promotion(&self, member: u8) -> request::SetAdmin {
        request::SetAdmin::new(self.id.clone(), address(member), true)
    }

    fn hand_over(&mut self, owner: u8, heir: u8) {
        let request = self.promotion(heir).owner(true);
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
}

// Covers: GRP-22
#[test]
fn a_group_passes_from_owner_to_owner_and_back_to_its_founder() {
    let mut party = Party::new(10..14, &[]);
    party.hand_over(10, 11);
    party.net.start_end(11);
    party.net.run(2);
    assert_eq!(party.role_at(13, 11), Role::Owner);
    assert_eq!(party.role_at(13, 10), Role::Admin);
    party.net.refuses(10, party.promotion(12), "only the owner");

    party.hand_over(11, 12);
    party.remove(12, 11);
    assert_eq!(party.owner_at(13), 12);
    assert_eq!(party.members(13), [10, 12, 13]);

    party.hand_over(12, 10);
    assert_eq!(party.owner_at(13), 10);
    party.leave(10);
    assert_eq!(party.owner_at(13), 12);
    assert_eq!(party.members(13), [12, 13]);
}

#[test]
fn an_heir_names_admins_and_ends_logs_without_force() {
    let mut party = Party::new(10..14, &[20]);
    party.set_admin(13, true);
    party.hand_over(10, 11);
    party.leave(10);
    party.leave(13);
    party.add(11, 20);
    party.remove(11, 12);
    party.net.run(4_000);
    assert_eq!(party.members(20), [11, 20]);
    let roster = party.roster(20);
    let former = roster.logs.iter().find(|log| log.signer == key(13));
    assert!(former.unwrap().is_closed);

    party.net.ok(11, party.promotion(20));
    party.net.run(4_000);
    assert_eq!(party.role_at(20, 20), Role::Admin);
}

// Covers: GRP-24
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
fn an_heir_that_leaves_hands_over_too() {
    let mut party = Party::new(10..13, &[]);
    party.leave(10);
    party.leave(11);
    assert_eq!(party.members(12), [12]);
    assert_eq!(party.owner_at(12), 12);
}

#[test]
fn the_last_one_who_can_invite_leaves_only_by_force() {
    let mut party = Party::new(10..14, &[]);
    party.set_admin(11, true);
    party.set_admin(12, true);
    // The heir leaves before it hears of the handover, so the group has no owner.
    let leave = request::LeaveGroup::new(party.id.clone());
    party.net.begin(10, leave.clone());
    party.net.begin(11, leave.clone());
    party.net.run(120);
    assert_eq!(party.members(12), [12, 13]);

    let code = crate::api::Code::NeedsForce;
    party.net.fails(12, leave.clone(), code, "nobody who stays");
    party.net.ok(12, leave.force(true));
    party.net.run(2);
    assert_eq!(party.members(13), [13]);
}

#[test]
fn an_owner_that_is_restored_from_before_its_handover_learns_of_it() {
    let mut party = Party::new(10..13, &[20]);
    let backup = party.net.host(10).disk.clone();
    party.hand_over(10, 11);
    party.net.host(10).disk = backup;
    party.net.start_end(10);
    party.net.run(120);
    party.add(10, 20);
    assert_eq!([10, 12, 20].map(|at| party.owner_at(at)), [11; 3]);
}

/// GRP-30.
// Covers: GRP-30
#[test]
fn an_invitation_whose_maker_has_left_ends_when_it_is_accepted() {
    let mut party = Party::new(10..12, &[12]);
    party.invite(10, 12);
    party.hand_over(10, 11);
    party.leave(10);
    party.accept(12);
    assert_eq!(party.describe(12).state, crate::api::GroupState::Left);
    party.add(11, 12);
    assert_eq!(party.describe(12).state, crate::api::GroupState::Member);
}
