//! Spec: rendezvous. Only the board knows where these nodes are. The simulator and the NAT lab add real NATs.

mod cancel;

use super::*;
use crate::api::{Code, request};
use crate::{BoardAnswer, Slot};

const STEP: Span = Span::from_millis(250);
const DAY: u64 = 86_400;

struct Homes {
    net: Net,
    board: BTreeMap<Slot, Vec<u8>>,
    is_board_silent: bool,
    are_checks_lost: bool,
    moves: u8,
    reads: usize,
    writes: usize,
    checks: usize,
}

impl Homes {
    fn new() -> Self {
        Self {
            net: Net::new(),
            board: BTreeMap::new(),
            is_board_silent: false,
            are_checks_lost: false,
            moves: 0,
            reads: 0,
            writes: 0,
            checks: 0,
        }
    }

    /// Node 2 has joined by the invite of node 1, and has not found it yet.
    fn invited() -> Self {
        let mut homes = Self::new();
        homes.start(1);
        homes.start(2);
        let invite = homes.invite(1);
        homes.join(2, &invite);
        homes
    }

    fn linked() -> Self {
        let mut homes = Self::invited();
        homes.assert_delivers(2, 1);
        homes.run(120);
        homes
    }

    /// Each start is at a new address, and the node knows only its private one.
    fn start_without_board(&mut self, number: u8) {
        self.moves += 1;
        let at = ([198, 52, self.moves, 1], 4433).into();
        let settings = open().durable(true).traversal(Some(Default::default()));
        self.net.start_at(number, at, settings, remembering());
        let now = self.net.now;
        let private = ([192, 168, number, 2], 4433).into();
        self.net.host(number).engine.advertise(now, &[private]);
    }

    fn start(&mut self, number: u8) {
        self.start_without_board(number);
        self.net.host(number).engine.use_board(false);
    }

    /// All nodes are off for so long, and the board forgets.
    fn sleep(&mut self, secs: u64) {
        for number in Vec::from_iter(self.net.hosts.keys().copied()) {
            self.net.stop(number);
        }
        self.net.run(secs);
        self.board.clear();
        (self.reads, self.writes, self.checks) = (0, 0, 0);
    }

    fn invite(&mut self, number: u8) -> String {
        let Ok(Reply::Invite(made)) = self.net.call(number, request::Invite::new()) else {
            panic!("no invite");
        };
        made.invite
    }

    fn join(&mut self, number: u8, invite: &str) {
        self.net
            .call(number, request::Join::new(invite.into()))
            .unwrap();
    }

    fn run(&mut self, secs: u64) {
        for _ in 0..secs * 1_000 / STEP.as_millis() {
            self.net.run_while(STEP, |_| true);
            self.carry_out_all();
        }
    }

    fn carry_out_all(&mut self) {
        for number in Vec::from_iter(self.net.hosts.keys().copied()) {
            for output in std::mem::take(&mut self.net.host(number).others) {
                self.carry_out(number, output);
            }
        }
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others need nothing here"
    )]
    fn carry_out(&mut self, number: u8, output: Output) {
        match output {
            Output::ReadSlot { slot } => {
                self.reads += 1;
                let record = self.board.get(&slot).cloned();
                self.answer(
                    number,
                    slot,
                    &record.map_or(BoardAnswer::Empty, BoardAnswer::Record),
                );
            }
            Output::WriteSlot { slot, record } => {
                self.writes += 1;
                if !self.is_board_silent {
                    self.board.insert(slot, record);
                }
                self.answer(number, slot, &BoardAnswer::Stored);
            }
            Output::Check { remote, bytes, .. } => {
                self.checks += 1;
                let packet = (self.net.host(number).at, remote, bytes);
                if !self.are_checks_lost {
                    self.net.packets.send(self.net.now.plus(DELAY), packet);
                }
            }
            _ => {}
        }
    }

    fn answer(&mut self, number: u8, slot: Slot, answer: &BoardAnswer) {
        let now = self.net.now;
        let host = self.net.host(number);
        if self.is_board_silent {
            return host.engine.board_answered(now, slot, &BoardAnswer::Silent);
        }
        for observer in [200, 201] {
            host.engine
                .seen_by_board(addr(observer), host.at.to_string().parse().unwrap());
        }
        host.engine.board_answered(now, slot, answer);
    }

    #[track_caller]
    fn assert_delivers(&mut self, from: u8, to: u8) {
        let before = self.net.host(to).received.len();
        self.net.send(from, to, b"hi");
        self.run(30);
        assert!(self.net.host(to).received.len() > before);
    }

    fn wait_of(&mut self, number: u8) -> Code {
        let messenger = &mut self.net.host(number).engine.messenger;
        let outbox = messenger.outbox.list(
            &mut messenger.base,
            &messenger.spool,
            &messenger.network,
            &messenger.rendezvous,
        );
        outbox[0].code
    }

    fn sought_by(&mut self, number: u8) -> usize {
        self.net
            .host(number)
            .engine
            .status()
            .rendezvous
            .unwrap()
            .sought
            .len()
    }
}

// Covers: RDV-3, RDV-7
#[test]
fn months_after_one_invite_they_meet_again_although_only_the_joiner_has_written() {
    let mut homes = Homes::linked();
    homes.sleep(100 * DAY);
    homes.start(1);
    homes.run(3_600);
    homes.start(2);
    homes.assert_delivers(2, 1);
}

// Covers: RDV-4, RDV-5
#[test]
fn an_invite_outlasts_restarts_of_both_ends_for_a_week_and_no_longer() {
    for (days, works) in [(6, true), (8, false)] {
        let mut homes = Homes::new();
        homes.start(1);
        let invite = homes.invite(1);
        homes.sleep(days * DAY);
        homes.start(2);
        homes.join(2, &invite);
        homes.start(2);
        homes.start(1);
        homes.run(60);
        assert_eq!(homes.net.is_linked(1, 2), works);
    }
}

#[test]
fn many_people_use_an_old_invite_at_once() {
    for (last, secs) in [(6, 45), (13, 120)] {
        let mut homes = Homes::new();
        homes.start(1);
        let invite = homes.invite(1);
        homes.run(330);
        for number in 2..=last {
            homes.start(number);
            homes.join(number, &invite);
        }
        homes.run(secs);
        assert!((2..=last).all(|number| homes.net.is_linked(1, number)));
    }
}

// Covers: RDV-18
#[test]
fn many_keys_with_one_invite_displace_no_earlier_invitee() {
    let mut homes = Homes::new();
    homes.start(1);
    homes.start(2);
    let invite = homes.invite(1);
    homes.join(2, &invite);
    homes.run(150);
    homes.net.stop(2);
    for number in 10..50 {
        homes.start(number);
        homes.join(number, &invite);
        homes.run(30);
        assert!(homes.net.is_linked(1, number));
        homes.net.stop(number);
    }
    homes.sleep(8 * DAY);
    homes.start(1);
    homes.start(2);
    homes.run(60);
    assert!(homes.net.is_linked(1, 2));
}

#[test]
fn a_laptop_is_found_as_soon_after_its_twelfth_move_as_after_its_first() {
    for has_new_address_inside in [false, true] {
        let mut homes = Homes::linked();
        for place in 1..=12 {
            let (now, laptop) = (homes.net.now, homes.net.host(2));
            laptop.at = ([198, 53, place, 1], 4433).into();
            if has_new_address_inside {
                let private = ([10, place, 0, 2], 4433).into();
                laptop.engine.advertise(now, &[private]);
            }
            homes.start(1);
            homes.run(30);
            homes.assert_delivers(1, 2);
        }
    }
}

#[test]
fn the_members_of_a_small_group_meet_without_the_friend_who_has_invited_them() {
    let mut homes = Homes::linked();
    let invite = homes.invite(1);
    homes.start(3);
    homes.join(3, &invite);
    homes.assert_delivers(3, 1);
    let created = homes.net.call(1, request::CreateGroup::new("club".into()));
    let Ok(Reply::Group(group)) = created else {
        panic!("no group");
    };
    for number in [2, 3] {
        let invite = request::InviteMember::new(group.group.clone(), key(number).into());
        homes.net.call(1, invite).unwrap();
        homes.run(5);
        let accept = request::AcceptInvitation::new(group.group.clone());
        homes.net.call(number, accept).unwrap();
        homes.run(5);
    }
    homes.sleep(DAY);
    homes.start(2);
    homes.start(3);
    homes.run(30);
    assert!(homes.net.is_linked(2, 3));
}

// Covers: RDV-1
#[test]
fn without_the_users_choice_the_board_is_left_alone() {
    let mut homes = Homes::new();
    homes.start(1);
    let invite = homes.invite(1);
    homes.sleep(1);
    homes.start_without_board(1);
    homes.start_without_board(2);
    homes.join(2, &invite);
    homes.net.send(2, 1, b"hi");
    homes.run(600);
    assert_eq!(homes.reads + homes.writes, 0);
    assert_eq!(homes.wait_of(2), Code::AwaitsDht);
    assert!(!homes.invite(1).contains("via="));
}

/// A build without the board refuses such an invite.
#[test]
fn an_invite_of_a_home_is_of_no_use_from_another_network_without_the_board() {
    let invite: crate::Invite = Homes::invited().invite(1).parse().unwrap();
    let is_near = |own: [u8; 4]| invite.peer.may_be_near(&[(own, 9).into()]);
    assert!(invite.peer.needs_board());
    assert!(is_near([192, 168, 1, 7]) && !is_near([192, 168, 2, 7]));
}

// Covers: RDV-6
#[test]
fn somebody_who_is_blocked_finds_no_card_even_with_the_invite() {
    let mut homes = Homes::linked();
    let invite = homes.invite(1);
    homes
        .net
        .call(1, request::Block::new(key(2).into()))
        .unwrap();
    homes.sleep(60);
    homes.start(1);
    homes.start(2);
    homes.join(2, &invite);
    homes.run(600);
    assert_eq!(homes.checks, 0);
    assert!(!homes.net.is_linked(2, 1));
}

// Covers: RDV-4, RDV-5
#[test]
fn a_node_that_takes_only_contacts_ignores_a_strangers_knock() {
    let mut homes = Homes::invited();
    homes
        .net
        .host(1)
        .engine
        .admit_only_contacts(Some(Vec::new()));
    homes.run(120);
    assert_eq!(homes.checks, 0);
}

#[test]
fn public_nodes_meet_by_the_address_alone() {
    let mut homes = Homes::new();
    for number in [1, 2] {
        homes.start(number);
        homes.net.host(number).engine.use_board(true);
    }
    homes.assert_delivers(2, 1);
}

// Covers: RDV-13
#[test]
fn a_message_says_whether_it_waits_for_the_dht_its_recipient_or_a_relay() {
    let mut homes = Homes::invited();
    homes.net.stop(1);
    homes.net.send(2, 1, b"hi");
    homes.is_board_silent = true;
    homes.run(10);
    assert_eq!(homes.wait_of(2), Code::AwaitsDht);
    homes.is_board_silent = false;
    homes.run(60);
    assert_eq!(homes.wait_of(2), Code::AwaitsPeer);
    homes.are_checks_lost = true;
    homes.start(1);
    for _ in 0..10 {
        homes.run(120);
        assert_eq!(homes.wait_of(2), Code::AwaitsRelay);
    }
    homes.are_checks_lost = false;
    homes.run(3_600);
    assert_eq!(homes.net.host(1).received, [b"hi"]);
}

// Covers: RDV-9, RDV-12
#[test]
fn an_old_card_brings_few_checks_and_false_records_cost_only_time() {
    let mut homes = Homes::linked();
    let old_cards = homes.board.clone();
    homes.sleep(1);
    homes.board = old_cards;
    homes.start(2);
    homes.run(3_600);
    assert_eq!(homes.checks, 2 * 45);
    homes.board.values_mut().for_each(|record| record[20] ^= 1);
    homes.start(1);
    homes.run(30);
    homes.assert_delivers(2, 1);
}

// Covers: RDV-9, RDV-12
#[test]
fn a_peer_that_keeps_moving_draws_no_more_checks_than_the_budgets_allow() {
    let mut homes = Homes::linked();
    homes.sleep(1);
    homes.are_checks_lost = true;
    homes.start(1);
    let mut checks = 0;
    for _ in 0..40 {
        homes.start(2);
        for _ in 0..15 {
            homes.net.run(1);
            let outputs = homes.net.host(1).others.iter();
            checks += outputs
                .filter(|output| matches!(output, Output::Check { .. }))
                .count();
            homes.carry_out_all();
        }
    }
    assert!((1_000..5_120 + 10 * 2_000).contains(&checks), "{checks}");
}

// Covers: RDV-3, RDV-7
#[test]
fn more_absent_friends_than_can_be_sought_share_one_pace_and_the_latest_is_found() {
    let mut homes = Homes::linked();
    homes.sleep(8 * DAY);
    homes.start(2);
    for number in 10..80 {
        homes.join(
            2,
            &format!("tom://{}?via={}@0.0.0.0:1", peer(number), key(9)),
        );
    }
    homes.run(6 * 3_600);
    assert_eq!(homes.sought_by(2), 64);
    homes.reads = 0;
    homes.run(3_600);
    assert!(homes.reads < 200, "{}", homes.reads);
    homes.start(1);
    homes.assert_delivers(2, 1);
}
