//! Spec RDV-19, RDV-20. Whether an invite works is judged by a newcomer who uses it.

use tom_core::identity::SoftKeys;

use super::*;
use crate::api::reply::OpenInvite;
use crate::store_key::Kind;
use crate::wire::retirement::Statement;

const ANN: u8 = 1;
const BEN: u8 = 2;
const EVE: u8 = 3;
const NEWCOMER: u8 = 4;

impl Homes {
    fn with_invite() -> (Self, String) {
        let mut homes = Self::new();
        homes.start(ANN);
        let invite = homes.invite(ANN);
        (homes, invite)
    }

    fn come_by(&mut self, number: u8, invite: &str) {
        self.start(number);
        self.join(number, invite);
        self.run(30);
    }

    /// All have moved, and only Ann is back.
    fn move_on(&mut self) {
        self.sleep(60);
        self.start(ANN);
    }

    fn works(&mut self, invite: &str) -> bool {
        self.net.disks.remove(&NEWCOMER);
        self.come_by(NEWCOMER, invite);
        self.run(60);
        let is_linked = self.net.is_linked(NEWCOMER, ANN);
        self.net.stop(NEWCOMER);
        is_linked
    }

    #[track_caller]
    fn assert_is_dead(&mut self, invite: &str) {
        assert!(!self.works(invite));
        let address = key(NEWCOMER).into();
        let status = self.net.host(ANN).engine.status().rendezvous.unwrap();
        assert!(status.sought.iter().all(|it| it.address != address));
    }

    fn block(&mut self, number: u8) {
        let block = request::Block::new(key(number).into());
        self.net.call(ANN, block).unwrap();
    }

    fn cancel(&mut self, invite: &str) -> Result<(), Code> {
        let reply = self
            .net
            .call(ANN, request::CancelInvite::new(invite.into()));
        reply.map(drop).map_err(|error| error.code())
    }

    fn open_invites(&mut self) -> Vec<OpenInvite> {
        let Ok(Reply::Invites(open)) = self.net.call(ANN, request::Invites::new()) else {
            panic!("no list");
        };
        open
    }
}

// Covers: RDV-19
#[test]
fn a_cancelled_invite_finds_nobody_while_its_invitees_and_other_invites_do() {
    for restarts in [false, true] {
        let (mut homes, first) = Homes::with_invite();
        let second = homes.invite(ANN);
        homes.come_by(BEN, &first);
        let open = homes.open_invites();
        assert_eq!(open[0].used_by, [key(BEN).into()]);
        assert_eq!(open[1].used_by, []);
        let named = if restarts { &open[0].id } else { &first };
        homes.cancel(named).unwrap();
        if restarts {
            homes.move_on();
        }
        homes.assert_is_dead(&first);
        assert!(homes.works(&second));
        homes.move_on();
        homes.start(BEN);
        homes.assert_delivers(BEN, ANN);
    }
}

// Covers: RDV-20
#[test]
fn a_block_cancels_each_invite_that_the_peer_has_used_and_no_other() {
    let (mut homes, shared) = Homes::with_invite();
    let [second, unused] = [(); 2].map(|()| homes.invite(ANN));
    homes.come_by(BEN, &shared);
    homes.come_by(EVE, &shared);
    homes.come_by(EVE, &second);
    homes.sleep(DAY);
    homes.start_without_board(ANN);
    homes.block(EVE);
    let unblock = request::Unblock::new(key(EVE).into());
    homes.net.call(ANN, unblock).unwrap();
    homes.move_on();
    homes.assert_is_dead(&shared);
    homes.assert_is_dead(&second);
    assert!(homes.works(&unused));
    homes.start(BEN);
    homes.assert_delivers(BEN, ANN);
}

#[test]
fn a_retirement_cancels_the_invite_that_the_key_has_used() {
    let (mut homes, invite) = Homes::with_invite();
    homes.come_by(EVE, &invite);
    let statement = Statement::sign(&SoftKeys::from_seed([EVE; 32])).to_text();
    (homes.net.call(ANN, request::Retire::new(statement))).unwrap();
    homes.move_on();
    homes.assert_is_dead(&invite);
}

// Covers: RDV-20
#[test]
fn a_backup_revives_no_invite_and_keeps_its_invitees() {
    let (mut homes, invite) = Homes::with_invite();
    homes.come_by(BEN, &invite);
    let backup = homes.net.back_up(ANN);
    homes.cancel(&invite).unwrap();
    homes.sleep(60);
    homes.net.disks.insert(ANN, backup);
    homes.start(ANN);
    homes.assert_is_dead(&invite);
    homes.start(BEN);
    homes.assert_delivers(BEN, ANN);
}

/// RDV-6. Eve stays where Ann has met her.
// Covers: RDV-6
#[test]
fn a_node_that_has_moved_does_not_dial_a_friend_whom_it_has_blocked() {
    let (mut homes, invite) = Homes::with_invite();
    homes.come_by(EVE, &invite);
    homes.assert_delivers(ANN, EVE);
    homes.run(120);
    assert!(homes.net.is_linked(EVE, ANN));
    homes.block(EVE);
    homes.run(120);
    assert!(!homes.net.is_linked(EVE, ANN));
    homes.net.stop(ANN);
    homes.run(120);
    homes.is_board_silent = true;
    homes.start(ANN);
    homes.run(600);
    assert!(!homes.net.is_linked(EVE, ANN));

    let unblock = request::Unblock::new(key(EVE).into());
    homes.net.call(ANN, unblock).unwrap();
    homes.run(600);
    assert!(homes.net.is_linked(EVE, ANN));
}

// Covers: RDV-20
#[test]
fn a_knock_counts_without_a_link_and_after_the_block() {
    for is_blocked_first in [false, true] {
        let (mut homes, invite) = Homes::with_invite();
        homes.are_checks_lost = true;
        if is_blocked_first {
            homes.block(EVE);
        }
        homes.come_by(EVE, &invite);
        homes.move_on();
        if !is_blocked_first {
            homes.block(EVE);
        }
        homes.are_checks_lost = false;
        homes.assert_is_dead(&invite);
    }
}

// Covers: RDV-20
#[test]
fn a_block_cancels_an_invite_with_more_users_than_are_stored() {
    for is_blocked_first in [false, true] {
        let (mut homes, invite) = Homes::with_invite();
        if is_blocked_first {
            homes.block(EVE);
        }
        for number in 10..44 {
            homes.come_by(number, &invite);
            homes.net.stop(number);
        }
        assert_eq!(homes.open_invites()[0].used_by.len(), 32);
        homes.come_by(EVE, &invite);
        homes.move_on();
        if !is_blocked_first {
            homes.block(EVE);
        }
        homes.assert_is_dead(&invite);
    }
}

// Covers: RDV-19
#[test]
fn beyond_a_full_table_invites_share_a_secret_and_say_so() {
    let (mut homes, first) = Homes::with_invite();
    let mut last = String::new();
    for count in 2..=40 {
        let Ok(Reply::Invite(made)) = homes.net.call(ANN, request::Invite::new()) else {
            panic!("no invite");
        };
        let says_so = made.warnings.iter().any(|it| it.contains("shares"));
        assert_eq!((says_so, made.invite == last), (count > 16, count > 16));
        last = made.invite;
    }
    homes.move_on();
    assert_eq!(homes.open_invites().len(), 16);
    homes.come_by(BEN, &first);
    homes.run(30);
    assert!(homes.net.is_linked(BEN, ANN));

    homes.run(3_600);
    homes.reads = 0;
    homes.run(3_600);
    assert!(homes.reads < 650, "{}", homes.reads);
    homes.come_by(EVE, &last);
    assert!(homes.net.is_linked(EVE, ANN));
    homes.block(EVE);
    homes.move_on();
    homes.assert_is_dead(&last);
    let fresh = homes.invite(ANN);
    assert!(fresh != last && homes.works(&fresh));
}

// Covers: RDV-20
#[test]
fn an_invite_of_release_0_6_works_until_one_of_its_invitees_is_blocked() {
    for is_blocked in [false, true] {
        let (mut homes, invite) = Homes::with_invite();
        homes.sleep(60);
        // That release stores a ticket in the same way, and an invitee as this.
        let disk = homes.net.disks.get_mut(&ANN).unwrap();
        let (_, _, record) = disk.get_mut(&Kind::Tickets.only_key()).unwrap();
        record.push(3);
        record.extend(key(EVE).as_bytes());
        homes.start(ANN);
        homes.run(1);
        homes.move_on();
        homes.block(if is_blocked { EVE } else { BEN });
        assert_eq!(homes.works(&invite), !is_blocked);
    }
}

#[test]
fn only_an_open_invite_can_be_cancelled_and_a_refused_one_is_not_listed() {
    let (mut homes, invite) = Homes::with_invite();
    let nameless = request::Invite::new().name(Some(String::new()));
    homes.net.call(ANN, nameless).unwrap_err();
    homes.start(BEN);
    let foreign = homes.invite(BEN);
    let plain = format!("tom://{}", peer(ANN));
    assert_eq!(homes.cancel(&foreign), Err(Code::NotFound));
    assert_eq!(homes.cancel(""), Err(Code::NotFound));
    assert_eq!(homes.cancel(&plain), Err(Code::Invalid));
    assert_eq!(homes.cancel(&invite[..30]), Err(Code::BadInvite));
    assert_eq!(homes.open_invites().len(), 1);
    homes.sleep(8 * DAY);
    homes.start(ANN);
    assert!(homes.open_invites().is_empty());
    assert_eq!(homes.cancel(&invite), Err(Code::NotFound));
}
