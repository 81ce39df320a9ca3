//! What a node does before it stops, and what it takes up again.

use tom_core::Settings;
use tom_core::api::MessageState;
use tom_core::storage::Capacities;
use tom_core::time::Span;

use super::{Net, numbered};
use crate::api::{Event, Reply, request};
use crate::testing::{addr, key};
use crate::{Config, Setup};

pub(super) fn start(net: &mut Net, number: u8) {
    let setup = Setup::durable();
    net.start(number, setup.settings, setup.config);
    let now = net.now;
    net.host(number).engine.advertise(now, &[addr(number)]);
}

fn join(net: &mut Net, number: u8, other: u8) {
    let Ok(Reply::Invite(made)) = net.call(other, request::Invite::new()) else {
        panic!("no invite");
    };
    net.call(number, request::Join::new(made.invite)).unwrap();
    net.run(5);
}

/// Each has joined the one before it.
pub(super) fn row(count: u8) -> Net {
    let mut net = Net::new();
    for number in 1..=count {
        start(&mut net, number);
    }
    for number in 2..=count {
        join(&mut net, number, number - 1);
    }
    net.run(120);
    net
}

fn is_member(net: &mut Net, number: u8) -> bool {
    let status = net.host(number).engine.core().network_status();
    status.position.is_some()
}

fn deposit(net: &mut Net, number: u8) -> bool {
    let asked = net.now;
    let reply = net.call(number, request::Deposit::new());
    assert!(net.now.since(asked).as_millis() <= 2_000);
    matches!(reply, Ok(Reply::Done(done)) if done.ok)
}

/// OVL-43.
// Covers: OVL-43
#[test]
fn a_restart_keeps_a_member_in_the_ring_and_another_node_out_of_it() {
    let mut net = row(2);
    for number in [1, 2, 1] {
        start(&mut net, number);
        net.run(3_600);
        assert_eq!([1, 2].map(|it| is_member(&mut net, it)), [true, false]);
    }
}

/// CUS-19, HYB-24.
// Covers: CUS-19
#[test]
fn mail_that_is_deposited_just_before_a_stop_arrives() {
    let mut net = row(3);
    net.stop(2);
    net.send(3, 2, b"see you at eight");
    assert!(deposit(&mut net, 3));
    net.stop(3);
    start(&mut net, 2);
    net.run_until(60, |net| net.hosts[&2].received == [b"see you at eight"]);
}

/// CUS-19.
// Covers: CUS-19
#[test]
fn a_deposit_says_that_no_holder_has_answered() {
    let mut net = row(2);
    assert!(deposit(&mut net, 2));
    net.stop(1);
    net.send(2, 1, b"hello");
    assert!(!deposit(&mut net, 2));
}

// Covers: CUS-19
#[test]
fn a_deposit_is_ok_only_once_the_holders_have_confirmed_a_recall() {
    let mut net = row(3);
    net.stop(2);
    let id = net.send(3, 2, b"oops");
    assert!(deposit(&mut net, 3));
    net.loss_percent = 100;
    net.call(3, request::Recall::new(id.into())).unwrap();
    assert!(!deposit(&mut net, 3));
    start(&mut net, 3);
    assert!(!deposit(&mut net, 3));
    net.loss_percent = 0;
    net.run(60);
    assert!(deposit(&mut net, 3));
}

/// HYB-24.
// Covers: HYB-24
#[test]
fn a_blocked_peer_is_not_asked_for_a_key() {
    let mut net = row(3);
    net.call(1, request::Block::new(key(3).into())).unwrap();
    net.call(1, request::Prepare::new(key(3).into())).unwrap();
    net.run(10);
    assert!(net.host(3).engine.core().pair_status(&key(1)).is_none());
}

/// HYB-24.
#[test]
fn a_block_ends_the_wish_for_a_key() {
    let mut net = row(3);
    net.stop(3);
    net.call(1, request::Prepare::new(key(3).into())).unwrap();
    net.run(600);
    net.call(1, request::Block::new(key(3).into())).unwrap();
    start(&mut net, 3);
    net.keep(3, 1);
    net.run(60);
    assert!(net.is_linked(3, 1));
    assert!(net.host(3).engine.core().pair_status(&key(1)).is_none());
}

/// FLW-35.
#[test]
fn a_table_that_fills_is_reported_once() {
    let mut net = Net::new();
    net.capacities = Capacities::desktop().contacts(16).sessions(16);
    net.start(1, Settings::default(), Config::default());
    for absent in 2..18 {
        net.send(1, absent, b"hello");
    }
    net.run(600);
    let is_full =
        |event: &Event| matches!(event, Event::TableFull { table, .. } if table == "Contacts");
    assert_eq!(net.host(1).count_events(is_full), 1);
}

/// Node 1 writes these to node 2, which is joining it, and whose disk takes nothing in its last `lost_ms`.
fn restart_during_first_contact(lengths: &[usize], stop_ms: u64, lost_ms: u64) -> Net {
    let mut net = Net::new();
    start(&mut net, 1);
    let Ok(Reply::Invite(made)) = net.call(1, request::Invite::new()) else {
        panic!("no invite");
    };
    let start_and_join = |net: &mut Net| {
        start(net, 2);
        let (now, join) = (net.now, request::Join::new(made.invite.clone()));
        net.host(2).engine.request(now, join.into()).unwrap();
    };
    start_and_join(&mut net);
    for (number, len) in lengths.iter().enumerate() {
        net.send(1, 2, &numbered(number, *len));
    }
    let stored_ms = stop_ms.saturating_sub(lost_ms);
    net.run_while(Span::from_millis(stored_ms), |_| true);
    net.host(2).disk_hangs = true;
    net.run_while(Span::from_millis(stop_ms - stored_ms), |_| true);
    net.stop(2);
    net.run(1);
    start_and_join(&mut net);
    net
}

// Covers: DLV-41
#[test]
fn mail_arrives_soon_wherever_a_restart_interrupts_the_first_contact() {
    let delivered = MessageState::Delivered.into();
    let is_proof =
        |event: &Event| matches!(event, Event::Message { state, .. } if *state == delivered);
    // A long message has to wait for a session.
    for pattern in [&[20][..], &[2_000], &[20, 20, 2_000], &[2_000, 20, 20]] {
        let lengths = pattern.repeat(24 / pattern.len());
        for stop_ms in (40..120).step_by(10) {
            for lost_ms in [0, 200] {
                let mut net = restart_during_first_contact(&lengths, stop_ms, lost_ms);
                net.run_until(15, |net| {
                    net.hosts[&1].count_events(is_proof) == lengths.len()
                });
            }
        }
    }
}
