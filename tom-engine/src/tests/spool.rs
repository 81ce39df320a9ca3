//! What the core has no room for waits in the store. Spec: flow, "Waiting in the store".

use tom_core::error::Refusal;
use tom_core::identity::PublicKey;

use super::*;
use crate::SpoolLimits;
use crate::api::Hex;
use crate::api::request::{Path, Recall, Submit};

const LIMIT: usize = 320;
/// What one party may have in the core's outbox or inbox.
pub(super) const IN_CORE: usize = 96;

pub(super) fn start(net: &mut Net, number: u8) {
    let spool = Some(SpoolLimits {
        messages: LIMIT as u32,
        bytes: 1_000_000,
    });
    net.capacities = Capacities::desktop().outbox(128).inbox(128).proofs(256);
    net.start(
        number,
        Settings::default().durable(true),
        Config {
            spool,
            ..Config::default()
        },
    );
    if number != 1 {
        net.keep(number, 1);
    }
}

pub(super) fn nodes(numbers: &[u8]) -> Net {
    let mut net = Net::new();
    numbers.iter().for_each(|number| start(&mut net, *number));
    net.run(1);
    net
}

fn spooled(net: &mut Net, number: u8) -> usize {
    net.host(number)
        .disk
        .keys()
        .filter(|key| key.is_spooled())
        .count()
}

// Covers: FLW-23
#[test]
fn a_backlog_for_somebody_who_is_off_waits_in_the_store_and_outlasts_a_restart() {
    let mut net = nodes(&[1]);
    let count = net.offer((1, 2), 0..1_000, 100);
    assert_eq!((count, spooled(&mut net, 1)), (IN_CORE + LIMIT, LIMIT));
    start(&mut net, 1);
    assert_eq!(net.host(1).engine.outbox().len(), count);
    start(&mut net, 2);
    net.run(10);
    assert_in_order(net.host(2), count);
    let is_proof = |event: &Event| matches!(event, Event::Message { state, .. } if state.0 == MessageState::Delivered);
    assert_eq!(
        (net.host(1).count_events(is_proof), spooled(&mut net, 1)),
        (count, 0)
    );
}

#[test]
fn the_end_of_each_message_from_before_a_restart_can_be_asked_for() {
    let mut net = nodes(&[1]);
    net.offer((1, 2), 0..1_000, 100);
    let waiting = net.host(1).engine.outbox();
    start(&mut net, 1);
    let (recalled, delivered) = waiting.split_last().unwrap();
    net.call(1, Recall::new(recalled.id.into())).unwrap();
    start(&mut net, 2);
    net.run(60);
    let mut state_of = |id: tom_core::wire::MessageId| {
        let path = net.host(1).engine.messenger.path(id.reference());
        path.map(|it| it.state.0)
    };
    assert_eq!(state_of(recalled.id), Some(MessageState::Expired));
    for message in delivered {
        assert_eq!(state_of(message.id), Some(MessageState::Delivered));
    }
}

// Covers: FLW-24, FLW-26
#[test]
fn a_full_store_names_whose_it_is_and_leaves_room_for_others() {
    let mut net = nodes(&[1]);
    let count = net.offer((1, 2), 0..1_000, 10_000);
    net.run(2);
    let refused = net
        .call(1, Submit::new(key(2).into(), Hex(vec![0; 10_000])))
        .unwrap_err();
    assert_eq!(refused.code(), crate::api::Code::OutboxFull);
    assert!(
        refused.to_string().contains(&format!(
            "100 messages with 1000000 bytes wait in the store for {}",
            key(2)
        )),
        "{refused}"
    );
    let outgoing = net.host(1).engine.queues().unwrap().outgoing;
    assert_eq!(
        (outgoing.full_percent, outgoing.heaviest),
        (100, Some(key(2).into()))
    );
    assert!((100..=IN_CORE + 100).contains(&count));
    assert!(net.offer((1, 3), 0..1_000, 100) >= LIMIT / 32);
}

// Covers: FLW-23
#[test]
fn a_message_in_the_store_expires_or_is_recalled_like_any_other() {
    let mut net = nodes(&[1]);
    net.offer((1, 2), 0..IN_CORE + 1, 100);
    let (now, brief) = (
        net.now,
        Outgoing::new(key(2), b"brief").lifetime(Some(Span::from_secs(3))),
    );
    let ids = [
        net.host(1).engine.send(now, brief).unwrap(),
        net.send(1, 2, b"oops"),
    ];
    let too_long = net
        .host(1)
        .engine
        .send(now, Outgoing::new(key(2), &vec![0; 70_000]));
    assert!(matches!(too_long, Err(Refusal::Misuse(_))));
    net.call(1, Recall::new(ids[1].into())).unwrap();
    net.run(4);
    let state = MessageState::Expired.into();
    assert!(
        ids.iter()
            .all(|&id| net.host(1).events.contains(&Event::Message { id, state }))
    );
    assert_eq!(spooled(&mut net, 1), 1);
}

#[test]
fn the_path_of_a_message_in_the_store_says_that_it_is_pending() {
    let mut net = nodes(&[1]);
    net.offer((1, 2), 0..IN_CORE, 100);
    let id = net.send(1, 2, b"last");
    net.run(3);
    assert_eq!(spooled(&mut net, 1), 1);
    let Ok(Reply::Path(Some(path))) = net.call(1, Path::new(id.into())) else {
        panic!("no path");
    };
    assert_eq!((path.id, path.state.0), (id.into(), MessageState::Pending));
    assert!((2_000..=4_000).contains(&path.age_ms), "{}", path.age_ms);
}

#[test]
fn a_recall_by_the_second_half_of_an_id_is_refused_with_the_remedy() {
    let mut net = nodes(&[1]);
    let id = net.send(1, 2, b"oops");
    let second_half = id.to_string()[16..].parse().unwrap();
    let error = net.call(1, Recall::new(second_half)).unwrap_err();
    assert!(error.to_string().contains("all 32 digits"), "{error}");
}

/// A recipient that is nobody's key.
fn absent(number: usize) -> PublicKey {
    let bytes = |attempt: usize| crate::wire::hash(&[&numbered(number, 8), &numbered(attempt, 8)]);
    let mut keys = (0..).filter_map(|attempt| PublicKey::from_bytes(bytes(attempt)).ok());
    keys.next().unwrap()
}

// Covers: FLW-24
#[test]
fn the_store_takes_as_many_recipients_as_messages_and_each_gets_its_turn() {
    const RECIPIENTS: usize = 1_200;
    let start = |net: &mut Net| {
        let config = Config {
            spool: Some(SpoolLimits::default()),
            ..Config::default()
        };
        net.start(1, Settings::default().durable(true), config);
    };
    let mut net = Net::new();
    net.capacities = Capacities::desktop().outbox(16).proofs(32);
    start(&mut net);
    for number in 0..RECIPIENTS {
        let (now, host) = (net.now, net.host(1));
        let message = Outgoing::new(absent(number), b"notice");
        host.engine.send(now, message).unwrap();
        host.drain(now);
    }
    let last = net.send(1, 2, b"last");
    net.drain();
    start(&mut net);
    let waiting = net.host(1).engine.outbox();
    assert_eq!(waiting.len(), RECIPIENTS + 1);
    // Neither the start nor a free place in the core makes it read every queue.
    let read = net.host(1).loads;
    net.call(1, Recall::new(waiting[0].id.into())).unwrap();
    assert!(read <= 32 && net.host(1).loads <= 128, "{read}");

    for message in waiting[1..].iter().rev().filter(|it| it.id != last) {
        let (now, host) = (net.now, net.host(1));
        let recall = Recall::new(message.id.into()).into();
        host.engine.request(now, recall).unwrap();
        host.drain(now);
    }
    net.start(2, Settings::default(), Config::default());
    net.keep(2, 1);
    net.run_until(60, |net| net.is_proven(1, last));
    assert_eq!(spooled(&mut net, 1), 0);
}

// Covers: FLW-25
#[test]
fn unread_mail_waits_in_the_store_and_then_slows_its_sender() {
    let mut net = nodes(&[1, 2, 3]);
    net.host(1).unread = Some(VecDeque::new());
    let mut count = 0;
    for _ in 0..20 {
        count = net.offer((2, 1), count..2_000, 100);
        net.run(1);
    }
    assert!(
        (2 * LIMIT..=2 * (IN_CORE + LIMIT)).contains(&count),
        "{count}"
    );
    assert!((LIMIT..=LIMIT + IN_CORE).contains(&spooled(&mut net, 1)));
    let other = net.send(3, 1, b"hi");
    net.run_until(1, |net| net.is_proven(3, other));
    start(&mut net, 1);
    let now = net.now;
    net.host(1).read_all(now);
    net.run(120);
    assert_in_order(net.host(1), count);
    assert_eq!(spooled(&mut net, 1), 0);
}

#[test]
fn a_message_that_goes_to_the_store_is_not_proven_before_it_is_durable() {
    let mut net = nodes(&[1, 2]);
    net.host(1).unread = Some(VecDeque::new());
    net.offer((2, 1), 0..IN_CORE, 100);
    net.run(2);
    assert!(spooled(&mut net, 1) > 0);
    net.host(1).disk_hangs = true;
    let id = net.send(2, 1, b"hi");
    net.run(10);
    assert!(!net.is_proven(2, id));
}

// Covers: ORD-10
#[test]
fn unread_messages_that_each_began_a_run_keep_their_order_across_a_restart() {
    let mut net = nodes(&[1, 2]);
    net.host(1).unread = Some(VecDeque::new());
    let mut count = 0;
    // Each restart compares those of the core with another one of the store.
    for batch in [IN_CORE + 1, 1, 1, 1] {
        for number in count..count + batch {
            let id = net.send(2, 1, &numbered(number, 8));
            net.run_until(60, |net| net.is_proven(2, id));
        }
        count += batch;
        start(&mut net, 1);
        net.run(1);
    }
    let now = net.now;
    while net.host(1).read_one(now) {
        net.drain();
    }
    assert_in_order(net.host(1), count);
}

#[test]
fn a_message_counts_as_unread_while_it_is_read_back() {
    let mut net = nodes(&[1, 2]);
    net.host(1).unread = Some(VecDeque::new());
    let count = net.offer((2, 1), 0..2 * IN_CORE, 100);
    net.run(2);
    let (now, host) = (net.now, net.host(1));
    host.disk_hangs = true;
    host.read_all(now);
    net.run(1);
    let host = net.host(1);
    assert!(host.received.len() < count);
    assert_eq!(host.received.len() + host.engine.unread_in_store(), count);
}

// Covers: FLW-30
#[test]
fn a_backlog_goes_in_a_session_although_its_recipient_returns_with_a_message_of_its_own() {
    // The lower key decides between crossed handshakes.
    for (sender, recipient) in [(1, 2), (2, 1)] {
        let mut net = Net::new();
        let start = |net: &mut Net, number| {
            net.start(number, Settings::default().durable(true), Config::default());
            net.keep(number, 3 - number);
        };
        start(&mut net, sender);
        start(&mut net, recipient);
        net.run(1);
        let id = net.send(recipient, sender, b"first");
        net.loss_percent = 100;
        net.drain();
        net.stop(recipient);
        net.loss_percent = 0;
        assert_eq!(net.offer((sender, recipient), 0..500, 100), 500);
        net.host(sender).unread = Some(VecDeque::new());
        net.run(1);
        start(&mut net, recipient);
        net.run_until(20, |net| net.hosts[&recipient].received.len() == 500);
        assert!(net.is_proven(recipient, id));
        let handshakes = net.host(recipient).engine.core().stats().seals_opened;
        assert!(handshakes < 64, "{handshakes}");
    }
}
