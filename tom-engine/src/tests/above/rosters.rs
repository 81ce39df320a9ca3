//! Spec: groups, "Roster", "Joining and leaving".

use tom_core::identity::SoftKeys;

use super::groups::{Party, number_of};
use super::*;
use crate::api::{GroupState as State, MemberRole as Role};
use crate::store_key::Kind;
use crate::wire::group::Frame;
use crate::wire::roster::{Change, Charter, Roster};

impl Party {
    pub(super) fn members(&mut self, at: u8) -> Vec<u8> {
        let members = reply_of!(
            Members,
            self.net.call(at, request::Members::new(self.id.clone()))
        );
        let mut numbers: Vec<_> = members
            .iter()
            .filter(|member| member.role != Role::Invited)
            .map(|member| number_of(member.address))
            .collect();
        numbers.sort_unstable();
        numbers
    }

    fn change(&mut self, at: u8, request: impl Into<Request>) {
        self.net.ok(at, request);
        self.net.run(2);
    }

    pub(super) fn remove(&mut self, admin: u8, member: u8) {
        self.change(
            admin,
            request::RemoveMember::new(self.id.clone(), address(member)),
        );
    }

    pub(super) fn set_admin(&mut self, member: u8, is: bool) {
        self.change(
            10,
            request::SetAdmin::new(self.id.clone(), address(member), is),
        );
    }
}

// Covers: GRP-7, GRP-16
#[test]
fn a_newcomer_reads_nothing_earlier_and_a_removed_member_nothing_later() {
    for end in [13, 20] {
        let mut party = Party::new(10..end, &[30]);
        party.post(11, "before");
        party.add(10, 30);
        party.post(11, "between");
        party.net.run(1);
        party.remove(10, 12);
        party.post(11, "after");
        party.net.run(4_000);
        assert_eq!(
            [30, 12].map(|member| party.read(member)),
            [["between", "after"], ["before", "between"]]
        );
        assert_eq!(party.describe(12).state, State::Left);
        party.net.refuses(
            12,
            request::Post::new(party.id.clone(), Hex(vec![])),
            "no member",
        );
    }
}

// Covers: GRP-5
#[test]
fn several_invitations_wait_and_a_late_acceptance_undoes_no_removal() {
    let mut party = Party::new(10..12, &[12, 13]);
    party.set_admin(11, true);
    [(10, 12), (11, 12), (10, 13)]
        .into_iter()
        .for_each(|(admin, member)| party.invite(admin, member));
    party.net.stop(11);
    party.net.start_end(12);
    party.accept(12);
    party.accept(12);
    party.change(13, request::DeclineInvitation::new(party.id.clone()));
    assert_eq!(
        (
            party.members(10),
            party
                .net
                .host(10)
                .count_events(|event| matches!(event, Event::Declined { .. }))
        ),
        (vec![10, 11, 12], 1)
    );
    party.remove(10, 12);
    party.net.start_end(11);
    party.net.run(900);
    party.forge(13, 10, &Frame::Accept { stay: 1, class: 2 });
    assert_eq!([10, 11].map(|at| party.members(at)), [[10, 11]; 2]);
    party.add(11, 12);
    assert_eq!(party.members(12), [10, 11, 12]);
}

// Covers: GRP-6
#[test]
fn a_member_or_an_admin_leaves_but_only_by_force_while_a_post_is_unproven() {
    let mut party = Party::new(10..14, &[]);
    party.set_admin(11, true);
    party.net.stop(13);
    party.post(12, "bye");
    party
        .net
        .refuses(12, request::LeaveGroup::new(party.id.clone()), "not proven");
    party.change(12, request::LeaveGroup::new(party.id.clone()).force(true));
    party.change(11, request::LeaveGroup::new(party.id.clone()));
    party.net.start_end(13);
    party.net.run(900);
    assert_eq!(
        (party.members(10), party.members(13)),
        (vec![10, 13], vec![10, 13])
    );
    (0..50).for_each(|_| party.net.run(3_600));
    let is_of_group = |key: &StoreKey| key.is_above() && Kind::of(*key) != Some(Kind::Contact);
    assert!(!party.net.host(12).disk.keys().any(is_of_group));
}

// Covers: GRP-8
#[test]
fn only_admins_change_the_roster_and_the_owner_can_undo_their_removals() {
    let mut party = Party::new(10..15, &[]);
    party.net.refuses(
        11,
        request::RemoveMember::new(party.id.clone(), address(12)),
        "admins",
    );
    party.set_admin(11, true);
    party.net.refuses(
        11,
        request::RemoveMember::new(party.id.clone(), address(10)),
        "owner",
    );
    party.remove(11, 12);
    party.remove(11, 13);
    party.set_admin(11, false);
    assert_eq!(party.members(14), [10, 11, 14]);
    party.net.refuses(
        11,
        request::RemoveMember::new(party.id.clone(), address(14)),
        "admins",
    );
    party.change(
        10,
        request::SetAdmin::new(party.id.clone(), address(11), false).undo(true),
    );
    assert_eq!(
        [12, 14].map(|at| party.members(at)),
        [[10, 11, 12, 13, 14]; 2]
    );
}

// Covers: GRP-8
#[test]
fn both_branches_of_a_restored_admins_log_count_also_after_it_is_sealed() {
    let mut party = Party::new(10..14, &[20, 21]);
    party.set_admin(11, true);
    let backup = party.net.host(11).disk.clone();
    party.add(11, 20);
    party.remove(11, 12);
    party.net.host(11).disk = backup;
    party.net.start_end(11);
    party.remove(11, 13);
    party.net.run(120);
    party.add(11, 21);
    party.set_admin(11, false);
    party.net.run(120);
    assert_eq!(
        [10, 11, 20, 21].map(|at| party.members(at)),
        [[10, 11, 20, 21]; 4]
    );
    [11, 12, 13, 21]
        .into_iter()
        .for_each(|number| party.net.stop(number));
    let entries = |party: &mut Party| {
        party
            .net
            .host(20)
            .disk
            .keys()
            .filter(|key| key.0[0] == crate::store_key::Kind::Entry as u8)
            .count()
    };
    let before = entries(&mut party);
    (0..7 * 24 + 2).for_each(|_| party.net.run(3_600));
    assert!(entries(&mut party) > before);
    assert_eq!(party.members(20), [10, 11, 20, 21]);
}

#[test]
fn invitations_and_groups_have_limits_and_a_pest_pushes_out_only_its_own() {
    let mut net = star([1, 3].into_iter().chain(10..19));
    let mut invite = |from| {
        let id = reply_of!(Group, net.call(from, request::CreateGroup::new("g".into()))).group;
        net.ok(from, request::InviteMember::new(id, address(3)));
        net.run(1);
    };
    invite(1);
    (10..19).for_each(|pest| (0..6).for_each(|_| invite(pest)));
    net.start_end(3);
    let all = reply_of!(Groups, net.call(3, request::Groups::new()));
    let of = |from| {
        all.iter()
            .filter(|group| group.inviter == Some(address(from)))
            .count()
    };
    assert!(all.len() == 32 && of(1) == 1 && (10..19).all(|pest| (3..=4).contains(&of(pest))));
    (1..64).for_each(|_| net.ok(1, request::CreateGroup::new("g".into())));
    net.refuses(1, request::CreateGroup::new("g".into()), "leave one");
}

#[test]
fn a_group_takes_as_many_as_its_devices_can_serve() {
    let mut party = Party::new(10..11, &[11]);
    party.invite(10, 11);
    party.forge(11, 10, &Frame::Accept { stay: 1, class: 0 });
    (20..34).for_each(|member| party.invite(10, member));
    party.net.fails(
        10,
        request::InviteMember::new(party.id.clone(), address(34)),
        Code::GroupFull,
        "room for 16",
    );
    party.net.refuses(
        10,
        request::Post::new(party.id.clone(), Hex(vec![0; 801])),
        "800 bytes",
    );
}

#[test]
fn an_admin_that_fills_the_roster_leaves_its_owner_room_to_seal_the_log() {
    let [owner, admin] = [1, 2].map(|seed| SoftKeys::from_seed([seed; 32]));
    let mut roster = Roster::new(Charter {
        owner: key(1),
        nonce: [0; 8],
        class: 2,
        name: "g".into(),
    });
    roster
        .insert(&Change::Open(key(2)).sign(&owner, &roster.hash.clone()))
        .unwrap();
    let (root, add) = (roster.logs[1].root, |stay| Change::Add {
        key: key(3),
        stay,
        class: 2,
    });
    assert_eq!(
        (1..).position(|stay| roster.insert(&add(stay).sign(&admin, &root)).is_none()),
        Some(32)
    );
    while roster
        .insert(&add(1).sign(&admin, &roster.entries.last().unwrap().hash))
        .is_some()
    {}
    assert_eq!(roster.entries.len(), 8_192);
    roster
        .insert(&Change::Seal(root).sign(&owner, &roster.entries[0].hash))
        .unwrap();
    assert_eq!(roster.members(&roster.view()).unwrap().len(), 1);
}

// Covers: GRP-25
#[test]
fn an_inviter_is_told_that_its_invitation_was_dropped_and_a_contact_gets_more_room() {
    for (is_contact, room) in [(false, 4), (true, 32)] {
        let mut net = star([1, 3]);
        if is_contact {
            let own = reply_of!(Group, net.call(3, request::CreateGroup::new("g".into()))).group;
            net.ok(3, request::InviteMember::new(own, address(1)));
        }
        let mut groups = Vec::new();
        for _ in 0..=room {
            let id = reply_of!(Group, net.call(1, request::CreateGroup::new("g".into()))).group;
            net.ok(1, request::InviteMember::new(id.clone(), address(3)));
            net.run(1);
            groups.push(id);
        }
        let is_drop = |event: &Event| matches!(event, Event::Declined { dropped: true, .. });
        assert_eq!(net.host(1).count_events(is_drop), 1);

        net.start_end(1);
        let is_dropped = |net: &mut Net, group: &Hex| {
            let members = reply_of!(Members, net.call(1, request::Members::new(group.clone())));
            members.iter().any(|member| member.dropped)
        };
        assert!(is_dropped(&mut net, &groups[0]));
        assert!(!is_dropped(&mut net, &groups[1]));
        net.ok(1, request::InviteMember::new(groups[0].clone(), address(3)));
        assert!(!is_dropped(&mut net, &groups[0]));
    }
}
