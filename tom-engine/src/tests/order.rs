//! One sender's messages arrive in the order of writing, or are marked as late. Spec: order.

use super::*;
use crate::api::Hex;
use crate::api::request::{Recall, Submit};
use crate::store_key::Kind;

fn start(net: &mut Net, number: u8, durable: bool) {
    let spool = Some(net.spool);
    net.start(
        number,
        Settings::default().durable(durable).deposits(true),
        Config {
            spool,
            ..Config::default()
        },
    );
    let now = net.now;
    net.host(number).engine.advertise(now, &[]);
    if number != 2 {
        net.keep(number, 2);
    }
}

/// Nodes 1 and 3 are linked with the relay 2, and have a session.
fn line(durable: bool) -> Net {
    line_in(Net::new(), durable)
}

fn line_in(mut net: Net, durable: bool) -> Net {
    [2, 1, 3]
        .into_iter()
        .for_each(|number| start(&mut net, number, durable));
    net.run(1);
    let id = net.send(1, 3, b"hi");
    net.run_until(1, |net| net.is_proven(1, id));
    net.run(1);
    net
}

/// Sends a message whose first copy is lost.
fn lose(net: &mut Net, number: usize) -> MessageId {
    let id = net.send(1, 3, &numbered(number, 8));
    net.loss_percent = 100;
    net.drain();
    net.loss_percent = 0;
    id
}

/// Returns the longest time for which the reader had nothing to read.
fn read_a_thousand_a_second(mut net: Net, loss_percent: u64, count: usize) -> Span {
    (net.loss_percent, net.host(3).unread) = (loss_percent, Some(VecDeque::new()));
    let (mut written, mut last_read, mut longest) = (0, net.now, Span::ZERO);
    while net.host(3).received.len() <= count && longest < Span::from_secs(20) {
        written = net.offer((1, 3), written..count, 100);
        net.run_while(Span::from_millis(1), |_| true);
        let now = net.now;
        longest = longest.max(now.since(last_read));
        if net.host(3).read_one(now) {
            last_read = now;
        }
    }
    assert_in_order(net.host(3), count);
    longest
}

// Covers: ORD-7, ORD-8
#[test]
fn a_slow_reader_gets_all_in_order_and_never_waits_a_second_whatever_is_lost() {
    let count = std::env::var("TOM_MESSAGES").map_or(3_000, |count| count.parse().unwrap());
    for (durable, loss_percent) in [(true, 0), (true, 5), (false, 0), (false, 5)] {
        let longest = read_a_thousand_a_second(line(durable), loss_percent, count);
        assert!(
            longest < Span::from_secs(1),
            "{longest:?} with a store: {durable}, {loss_percent} % loss"
        );
    }
}

#[test]
fn a_full_store_that_refuses_messages_leaves_them_in_order() {
    let mut net = Net::new();
    net.spool.messages = 400;
    let longest = read_a_thousand_a_second(line_in(net, true), 5, 6_000);
    assert!(longest < Span::from_secs(5), "{longest:?}");
}

// Covers: ORD-1, ORD-3
#[test]
fn a_message_waits_for_the_one_that_was_lost_before_it() {
    let mut net = line(true);
    lose(&mut net, 0);
    net.offer((1, 3), 1..3, 8);
    net.run_while(Span::from_millis(200), |_| true);
    assert_eq!(net.host(3).engine.core().stats().received, 3);
    assert_in_order(net.host(3), 0);
    net.run(1);
    assert_in_order(net.host(3), 3);
}

// Covers: ORD-4, ORD-5, ORD-6
#[test]
fn a_gap_holds_others_back_for_five_seconds() {
    let mut net = line(true);
    let lost = lose(&mut net, 9);
    net.offer((1, 3), 0..2, 8);
    net.call(1, Recall::new(lost.into())).unwrap();
    net.run(5);
    assert_in_order(net.host(3), 0);
    net.run_while(Span::from_millis(50), |_| true);
    assert_in_order(net.host(3), 2);
}

// Covers: ORD-4, ORD-5, ORD-6
#[test]
fn what_comes_after_the_wait_is_marked_as_late() {
    let mut net = line(true);
    let first = lose(&mut net, 0);
    net.offer((1, 3), 1..2, 8);
    net.run_while(Span::from_millis(25), |_| true);
    net.stop(1);
    net.run(6);
    start(&mut net, 1, true);
    net.run_until(10, |net| net.is_proven(1, first));
    let late = Event::Late {
        id: first.into(),
        from: key(1).into(),
    };
    assert_eq!(net.host(3).numbers(), [1, 0]);
    assert_eq!(net.host(3).count_events(|event| *event == late), 1);
}

#[test]
fn the_order_outlasts_restarts_of_both_ends() {
    let mut net = line(true);
    net.stop(3);
    for round in 0..3 {
        net.offer((1, 3), round * 10..round * 10 + 10, 8);
        net.run(1);
        start(&mut net, 1, true);
    }
    start(&mut net, 3, true);
    (net.loss_percent, net.host(3).unread) = (10, Some(VecDeque::new()));
    net.run_until(120, |net| {
        net.hosts[&3].engine.messenger.base.node.stats().received == 30
    });
    start(&mut net, 3, true);
    let now = net.now;
    net.host(3).read_all(now);
    net.run(11);
    assert_in_order(net.host(3), 30);
}

// Covers: ORD-2
#[test]
fn a_message_after_a_restart_gets_no_id_that_a_forgotten_one_has_had() {
    let mut net = line(true);
    lose(&mut net, 0);
    let proven = net.send(1, 3, &numbered(1, 8));
    net.run_until(1, |net| net.is_proven(1, proven));
    let backup = net.host(1).disk.clone();
    for number in [2, 3] {
        net.host(1).disk = backup.clone();
        start(&mut net, 1, true);
        let id = net.send(1, 3, &numbered(number, 8));
        net.run(60);
        assert!(net.is_proven(1, id) && net.host(3).numbers().contains(&number));
    }
}

// Covers: ORD-4, ORD-5, ORD-6
#[test]
fn a_message_that_follows_none_ends_the_wait() {
    let mut net = line(true);
    let lost = lose(&mut net, 9);
    net.offer((1, 3), 0..1, 8);
    net.call(1, Recall::new(lost.into())).unwrap();
    net.run(1);
    net.offer((1, 3), 1..2, 8);
    net.run(1);
    assert_in_order(net.host(3), 2);
}

fn outbox_key(MessageId(id): MessageId) -> StoreKey {
    let kind = tom_core::api::RecordKind::Outbox;
    tom_core::api::RecordKey { kind, id }.into()
}

/// Starts the recipient, and returns how long it takes from the first message that its application gets to the last.
fn time_to_read(net: &mut Net, count: usize, start: impl Fn(&mut Net)) -> Span {
    start(net);
    net.run_until(120, |net| !net.hosts[&3].received.is_empty());
    let first = net.now;
    net.run_until(120, |net| net.hosts[&3].received.len() == count);
    assert_in_order(net.host(3), count);
    net.now.since(first)
}

/// ORD-9, ORD-11.
// Covers: ORD-9, ORD-10, ORD-11
#[test]
fn held_mail_from_many_runs_comes_in_order_and_without_a_wait() {
    let mut net = restarts::row(3);
    net.stop(3);
    for number in 0..8 {
        restarts::start(&mut net, 2);
        net.run(5);
        net.offer((2, 3), number..number + 1, 8);
        net.run(15);
    }
    net.stop(2);
    let time = time_to_read(&mut net, 8, |net| restarts::start(net, 3));
    assert!(time < Span::from_secs(1), "{time:?}");
}

/// ORD-1.
#[test]
fn nobody_waits_for_what_a_first_message_seems_to_follow() {
    let mut net = line(true);
    let mut sealed_again = 0;
    for number in 0..1_500 {
        let id = lose_if_near_the_mark(&mut net, number);
        if let Some(id) = id {
            // A restart seals it again.
            start(&mut net, 1, true);
            net.run_until(30, |net| net.is_proven(1, id));
            sealed_again += 1;
        }
        net.run_until(1, |net| net.hosts[&3].received.len() == number + 2);
    }
    assert!(sealed_again >= 4, "{sealed_again}");
}

/// Sends a message that follows none. If its id ends in 0xA6 or 0xA7, its first copy is lost, and the id is returned.
fn lose_if_near_the_mark(net: &mut Net, number: usize) -> Option<MessageId> {
    let id = net.send(1, 3, &numbered(number, 8));
    if id.0[7] | 1 != MessageId::FOLLOWS {
        net.run_until(5, |net| net.is_proven(1, id));
        return None;
    }
    net.loss_percent = 100;
    net.drain();
    net.loss_percent = 0;
    Some(id)
}

/// ORD-2.
#[test]
fn nobody_waits_for_a_last_message_that_was_recalled() {
    let mut net = line(true);
    net.stop(3);
    net.offer((1, 3), 0..1, 8);
    let recalled = net.send(1, 3, &numbered(9, 8));
    net.call(1, Recall::new(recalled.into())).unwrap();
    net.offer((1, 3), 1..2, 8);
    let time = time_to_read(&mut net, 2, |net| start(net, 3, true));
    assert!(time < Span::from_secs(1), "{time:?}");
}

// Covers: ORD-6, ORD-11, ORD-12
#[test]
fn a_recalled_message_that_its_holder_delivers_after_a_later_one_is_late() {
    for (has_restarted, life_s) in [(false, None), (true, None), (true, Some(60))] {
        let mut net = restarts::row(3);
        net.stop(3);
        let recalled = net.send(2, 3, &numbered(1, 8));
        net.run(20);
        net.stop(1);
        net.call(2, Recall::new(recalled.into())).unwrap();
        net.run(1);
        if has_restarted {
            restarts::start(&mut net, 2);
        }
        restarts::start(&mut net, 3);
        net.run(10);
        let next = Submit::new(key(3).into(), Hex(numbered(2, 8)));
        net.call(2, next.life_s(life_s)).unwrap();
        net.run(1);
        assert_eq!(net.host(3).received.len(), 1, "it waits for no gap");
        let has_record = net.host(2).disk.contains_key(&Kind::Recalls.only_key());
        assert!(!has_record, "the proof has ended the skipping");

        net.stop(2);
        restarts::start(&mut net, 1);
        net.run_until(600, |net| net.hosts[&3].received.len() == 2);
        let is_late = |event: &Event| matches!(event, Event::Late { id, .. } if id.reference() == recalled.reference());
        assert_eq!(net.host(3).count_events(is_late), 1);
    }
}

// Covers: ORD-12
#[test]
fn the_record_of_a_recall_ends_after_a_day() {
    let mut net = line(true);
    net.stop(3);
    let recalled = net.send(1, 3, b"never mind");
    net.call(1, Recall::new(recalled.into())).unwrap();
    net.stop(2);
    for (hours, has_record) in [(23, true), (2, false)] {
        net.run(hours * 3_600);
        // Drivers do this regularly, and this network only at a start. Spec DRV-26.
        let (now, unix_ms) = (net.now, 1_800_000_000_000 + net.now.as_millis());
        net.host(1).engine.clock(now, unix_ms);
        net.run(1);
        let key = Kind::Recalls.only_key();
        assert_eq!(net.host(1).disk.contains_key(&key), has_record);
    }
}

/// ORD-11.
// Covers: ORD-9, ORD-10, ORD-11
#[test]
fn a_skip_does_not_hide_a_missing_message() {
    let mut net = line(true);
    let first = lose(&mut net, 0);
    let second = lose(&mut net, 1);
    net.stop(2);
    start(&mut net, 1, true);
    net.offer((1, 3), 2..3, 8);
    net.drain();
    let core = net.host(1).engine.core();
    let stored = outbox_key(core.whole_id(second.reference()).unwrap());
    let record = net.host(1).disk.remove(&stored).unwrap();
    start(&mut net, 1, true);
    start(&mut net, 2, true);
    net.run_until(60, |net| net.is_proven(1, first));
    net.run(1);
    assert_in_order(net.host(3), 1);
    net.host(1).disk.insert(stored, record);
    start(&mut net, 1, true);
    net.run(2);
    assert_in_order(net.host(3), 3);
}

/// ORD-9.
#[test]
fn a_message_follows_those_that_its_run_had_no_room_for() {
    let mut net = line(true);
    net.stop(3);
    net.offer((1, 3), 0..3, 8);
    net.run(1);
    // The newest is made longer than any envelope that this run takes.
    let newest = net.host(1).engine.core().newest_unsettled(&key(3)).unwrap();
    let stored = outbox_key(newest);
    let whole = net.host(1).disk[&stored].clone();
    net.host(1)
        .disk
        .get_mut(&stored)
        .unwrap()
        .2
        .resize(70_000, 0);
    net.may_refuse = true;
    start(&mut net, 1, true);
    assert_eq!(net.host(1).refused, 1);
    net.offer((1, 3), 3..4, 8);
    net.run(1);
    net.host(1).disk.insert(stored, whole);
    start(&mut net, 1, true);
    let time = time_to_read(&mut net, 4, |net| start(net, 3, true));
    assert!(time < Span::from_secs(1), "{time:?}");
    let ids = net
        .host(3)
        .disk
        .keys()
        .filter(|key| key.0[0] == 0 && key.0[16] == 0xA7);
    let lowest: BTreeSet<u8> = ids.map(|key| key.0[9]).collect();
    assert_eq!(lowest.len(), 3, "each has taken the next number");
}

/// ORD-10.
// Covers: ORD-9, ORD-10, ORD-11
#[test]
fn unread_messages_of_many_runs_keep_their_order_across_a_restart() {
    let mut net = line(true);
    net.host(3).unread = Some(VecDeque::new());
    for round in 0..2 {
        for number in round * 6..round * 6 + 6 {
            let id = net.send(1, 3, &numbered(number, 8));
            net.run_until(60, |net| net.is_proven(1, id));
        }
        start(&mut net, 3, true);
        net.host(3).unread.get_or_insert_default();
        net.run(1);
    }
    let now = net.now;
    net.host(3).read_all(now);
    assert_in_order(net.host(3), 12);
}

/// ORD-10.
#[test]
fn a_recipient_that_restarts_knows_which_message_is_next() {
    let mut net = line(true);
    // Far more runs than it remembers.
    for _ in 0..60 {
        let id = net.send(1, 3, b"hi");
        net.run_until(5, |net| net.is_proven(1, id));
    }
    net.host(3).unread = Some(VecDeque::new());
    net.offer((1, 3), 0..2, 8);
    net.run(1);
    let now = net.now;
    assert!(net.host(3).read_one(now));
    net.run(1);
    start(&mut net, 3, true);
    net.run(1);
    let now = net.now;
    net.host(3).read_all(now);
    assert_eq!(net.host(3).numbers(), [1]);
}

/// Restarts node 3, and lets its application read what it is given within a second.
fn restart_and_read(net: &mut Net) -> Vec<(usize, bool)> {
    start(net, 3, true);
    net.host(3).unread.get_or_insert_default();
    net.run(1);
    let unread = net.host(3).unread.iter().flatten();
    let number = |payload: &[u8]| Some(usize::from_be_bytes(*payload.first_chunk()?));
    unread
        .filter_map(|message| Some((number(&message.payload)?, message.late)))
        .collect()
}

// Covers: ORD-3, ORD-5, ORD-10
#[test]
fn one_gap_and_a_restart_of_the_sender_shuffle_no_backlog() {
    let mut net = line(true);
    net.stop(3);
    let recalled = net.send(1, 3, &numbered(999, 8));
    net.offer((1, 3), 0..150, 8);
    net.run(1);
    start(&mut net, 1, true);
    net.offer((1, 3), 150..300, 8);
    net.call(1, Recall::new(recalled.into())).unwrap();
    start(&mut net, 3, true);
    net.host(3).unread = Some(VecDeque::new());
    net.run_until(120, |net| {
        net.hosts[&3].unread.iter().flatten().count() == 300
    });
    let in_order = Vec::from_iter((0..300).map(|number| (number, false)));
    assert_eq!(restart_and_read(&mut net), in_order);
}

// Covers: ORD-6, ORD-10
#[test]
fn a_late_message_keeps_its_mark_across_restarts_until_it_is_confirmed() {
    let mut net = line(true);
    let first = lose(&mut net, 0);
    net.offer((1, 3), 1..2, 8);
    net.run_while(Span::from_millis(25), |_| true);
    net.stop(1);
    net.run(6);
    assert_eq!(net.host(3).numbers(), [1]);
    net.host(3).unread = Some(VecDeque::new());
    start(&mut net, 1, true);
    net.run_until(10, |net| net.is_proven(1, first));
    for _ in 0..2 {
        assert_eq!(restart_and_read(&mut net), [(0, true)]);
    }
    let now = net.now;
    net.host(3).read_all(now);
    net.run(1);
    assert_eq!(restart_and_read(&mut net), []);
}

// Covers: ORD-10, ORD-11
#[test]
fn unread_messages_wait_for_no_skip_again_after_a_restart() {
    let mut net = line(true);
    net.stop(3);
    for number in 0..4 {
        net.offer((1, 3), number..number + 1, 8);
        net.run(1);
        start(&mut net, 1, true);
    }
    start(&mut net, 3, true);
    net.host(3).unread = Some(VecDeque::new());
    net.run_until(120, |net| {
        net.hosts[&3].unread.iter().flatten().count() == 4
    });
    assert_eq!(
        restart_and_read(&mut net),
        [0, 1, 2, 3].map(|it| (it, false))
    );
}

#[test]
fn the_mark_of_a_message_that_the_store_has_lost_is_removed() {
    let mut net = line(true);
    net.host(3).unread = Some(VecDeque::new());
    let lost = lose(&mut net, 0);
    net.offer((1, 3), 1..2, 8);
    net.call(1, Recall::new(lost.into())).unwrap();
    net.run(6);
    let inbox = tom_core::api::RecordKind::Inbox.code();
    let disk = &mut net.host(3).disk;
    let mut key = *disk.keys().find(|key| key.0[0] == inbox).unwrap();
    disk.remove(&key);
    key.0[0] = crate::messenger::CONFIRMED;
    assert!(disk.contains_key(&key));
    assert_eq!(restart_and_read(&mut net), []);
    assert!(!net.host(3).disk.contains_key(&key));
}

// Covers: ORD-10
#[test]
fn what_a_reader_has_left_among_confirmed_messages_comes_again_in_order() {
    let mut net = line(true);
    (net.loss_percent, net.host(3).unread) = (20, Some(VecDeque::new()));
    net.offer((1, 3), 0..40, 8);
    net.run_until(120, |net| {
        net.hosts[&3].unread.iter().flatten().count() == 40
    });
    let (now, host) = (net.now, net.host(3));
    let mut left = Vec::new();
    for (place, message) in host.unread.take().unwrap().into_iter().enumerate() {
        if place % 3 == 1 {
            left.push((place, message.late));
        } else {
            host.take(now, message);
        }
    }
    net.run(1);
    assert_eq!(restart_and_read(&mut net), left);
}
