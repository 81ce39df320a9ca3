//! Strangers are slowed. Spec: pacing.

use super::*;
use crate::api::request::{Block, Deposit, OpenPort, SetName, SlowStrangers};
use crate::{Port, Setup};

const ANN: u8 = 1;
const FLOODER: u8 = 2;
const FRIEND: u8 = 3;
const FLOOD: usize = 1_500;

fn start(net: &mut Net, number: u8) {
    let setup = Setup::native();
    net.capacities = setup.capacities;
    net.start(number, setup.settings, setup.config);
    if number != ANN {
        net.keep(number, ANN);
    }
}

fn three_nodes() -> Net {
    let mut net = Net::new();
    for number in [ANN, FLOODER, FRIEND] {
        start(&mut net, number);
    }
    net.send(ANN, FRIEND, b"hello");
    net.run(2);
    net
}

fn flood(net: &mut Net, from: u8) {
    assert_eq!(net.offer((from, ANN), 0..FLOOD, 20), FLOOD);
    net.run(4);
}

/// Ann reads nothing, and the flooder is in its first pause.
fn flooded() -> Net {
    let mut net = three_nodes();
    net.host(ANN).unread = Some(VecDeque::new());
    flood(&mut net, FLOODER);
    assert!((340..380).contains(&proven(&mut net, FLOODER)));
    net
}

fn proven(net: &mut Net, number: u8) -> usize {
    net.host(number).engine.status().counters.delivered as usize
}

// Covers: PAC-5, PAC-7, PAC-8
#[test]
fn an_unread_flood_goes_on_slowly_beside_a_friend_and_both_ends_see_it() {
    let mut net = flooded();
    flood(&mut net, FRIEND);
    assert_eq!(proven(&mut net, FRIEND), FLOOD);
    net.run(120);
    let count = proven(&mut net, FLOODER);
    assert!((420..460).contains(&count), "{count}");
    assert_eq!(net.host(FRIEND).engine.status().network.kept, 0);
    let slowed = net.host(ANN).engine.status().slowed;
    assert_eq!((slowed.len(), slowed[0].address), (1, key(FLOODER).into()));
    assert_eq!(
        net.host(FLOODER).engine.status().slowed_by,
        [key(ANN).into()]
    );
    assert_eq!(net.host(FRIEND).engine.status().slowed_by, []);
}

// Covers: PAC-2
#[test]
fn a_program_that_takes_its_messages_slows_nobody_unless_it_asks() {
    let mut net = three_nodes();
    flood(&mut net, FLOODER);
    assert_in_order(net.host(ANN), FLOOD);
    net.call(ANN, SlowStrangers::new(true).taken(true)).unwrap();
    flood(&mut net, FLOODER);
    assert!((340..380).contains(&(proven(&mut net, FLOODER) - FLOOD)));
}

// Covers: PAC-9
#[test]
fn a_program_that_starts_late_gets_all_at_once_and_in_order() {
    let mut net = flooded();
    net.run(60);
    let now = net.now;
    net.host(ANN).read_all(now);
    net.run(5);
    assert_in_order(net.host(ANN), FLOOD);
}

// Covers: PAC-6
#[test]
fn an_answer_a_name_or_the_switch_ends_the_pause() {
    let remedies: [fn(&mut Net); 3] = [
        |net| _ = net.send(ANN, FLOODER, b"who are you?"),
        |net| {
            let name = SetName::new("Flo".into(), key(FLOODER).into());
            net.call(ANN, name).unwrap();
        },
        |net| _ = net.call(ANN, SlowStrangers::new(false)).unwrap(),
    ];
    for remedy in remedies {
        let mut net = flooded();
        remedy(&mut net);
        net.run(4);
        assert_eq!(proven(&mut net, FLOODER), FLOOD);
        assert_eq!(net.host(ANN).engine.status().slowed.len(), 0);
        net.run(30);
        let now = net.now;
        net.host(FLOODER).engine.advance(now);
        assert_eq!(net.host(FLOODER).engine.status().slowed_by, []);
    }
}

// Covers: PAC-1
#[test]
fn unread_messages_still_count_after_a_restart() {
    let mut net = flooded();
    start(&mut net, ANN);
    net.run(120);
    let count = proven(&mut net, FLOODER);
    assert!((380..460).contains(&count), "{count}");
}

#[test]
fn messages_on_a_named_port_are_not_slowed_and_buy_nothing() {
    let mut net = three_nodes();
    net.call(ANN, OpenPort::new("bot".into()).public(true))
        .unwrap();
    net.host(ANN).unread = Some(VecDeque::new());
    net.offer((FLOODER, ANN), 0..355, 20);
    net.run(2);
    let unread = net.host(ANN).unread.take().unwrap().len();
    let (now, port) = (net.now, Port::named("bot").unwrap());
    let message = Outgoing::new(key(ANN), b"a question");
    net.host(FLOODER)
        .engine
        .send_on(now, port, false, message)
        .unwrap();
    net.run(2);
    assert_eq!(net.host(ANN).received, [b"a question"]);
    assert_eq!(
        net.host(ANN).engine.status().slowed[0].debt as usize,
        unread
    );
}

// Covers: PRT-17
#[test]
fn the_port_that_discards_proves_a_message_and_hands_it_to_nobody() {
    let mut net = three_nodes();
    let send = |net: &mut Net| {
        let (now, port) = (net.now, Port::named("tom.discard").unwrap());
        let message = Outgoing::new(key(ANN), b"a load");
        let engine = &mut net.host(FLOODER).engine;
        engine.send_on(now, port, false, message).unwrap();
        net.run(2);
        proven(net, FLOODER)
    };
    assert_eq!(send(&mut net), 1);
    net.host(ANN).disk_hangs = true;
    assert_eq!(send(&mut net), 2);
    let now = net.now;
    net.host(ANN).resume_disk(now);
    net.call(ANN, Block::new(key(FLOODER).into())).unwrap();
    assert_eq!(send(&mut net), 2);
    assert!(net.host(ANN).received.is_empty());
}

// Covers: PAC-6
#[test]
fn a_sender_that_was_blocked_in_its_pause_gets_no_notice() {
    let mut net = flooded();
    net.call(ANN, Block::new(key(FLOODER).into())).unwrap();
    let outbox = tom_core::api::RecordKind::Outbox.code();
    net.stop(FLOODER);
    net.run(15);
    assert!(net.host(ANN).disk.keys().all(|key| key.0[0] != outbox));
}

// Covers: FLW-36
#[test]
fn a_holder_goes_on_with_a_flood_and_repeats_each_envelope_seldom() {
    let mut net = three_nodes();
    net.keep(FLOODER, FRIEND);
    net.run(30);
    net.host(ANN).unread = Some(VecDeque::new());
    net.offer((FLOODER, ANN), 0..600, 20);
    net.run(4);
    net.call(FLOODER, Deposit::new()).unwrap();
    net.stop(FLOODER);
    let held = net.host(FRIEND).engine.status().network.kept;
    assert!(held > 200, "{held}");
    net.run(600);
    let counters = net.host(ANN).engine.status().counters;
    assert!(counters.received > 400, "{counters:?}");
    assert!(counters.seals_opened < 8 * u64::from(held), "{counters:?}");
}

/// PAC-10.
// Covers: PAC-10
#[test]
fn a_stranger_that_writes_once_a_minute_is_never_slowed() {
    const MINUTES: usize = 1_200;
    let mut net = three_nodes();
    net.host(ANN).unread = Some(VecDeque::new());
    for number in 0..MINUTES {
        net.offer((FLOODER, ANN), number..number + 1, 20);
        net.run(60);
    }
    assert_eq!(proven(&mut net, FLOODER), MINUTES);
    assert_eq!(reported_pauses(&mut net), 0);
}

fn reported_pauses(net: &mut Net) -> usize {
    net.host(ANN)
        .count_events(|event| matches!(event, Event::Slowed { .. }))
}

/// PAC-7.
#[test]
fn the_pauses_of_an_hour_are_reported_once() {
    let mut net = flooded();
    net.run(600);
    assert_eq!(reported_pauses(&mut net), 1);
}

#[test]
fn slowing_stays_off_after_a_restart_and_after_a_window_has_come_and_gone() {
    let mut net = three_nodes();
    net.call(ANN, SlowStrangers::new(false)).unwrap();
    start(&mut net, ANN);
    net.run(60);
    for is_open in [true, false] {
        let window = SlowStrangers::new(true).taken(is_open).only_taken(true);
        net.call(ANN, window).unwrap();
    }
    net.host(ANN).unread = Some(VecDeque::new());
    flood(&mut net, FLOODER);
    net.run(10);
    assert_eq!(proven(&mut net, FLOODER), FLOOD);
}

// Covers: FLW-39
#[test]
fn a_stranger_leaves_most_of_a_small_disk_to_contacts_and_loses_nothing() {
    let mut net = three_nodes();
    net.host(ANN).engine.set_disk_room(1_200_000);
    net.host(ANN).unread = Some(VecDeque::new());
    for from in [FLOODER, FRIEND] {
        assert_eq!(net.offer((from, ANN), 0..50, 16_000), 50);
        net.run(10);
    }
    let count = proven(&mut net, FLOODER);
    assert!((12..25).contains(&count), "{count}");
    assert_eq!(proven(&mut net, FRIEND), 50);
    let now = net.now;
    net.host(ANN).read_all(now);
    net.run_until(120, |net| net.hosts[&ANN].received.len() == 100);
}
