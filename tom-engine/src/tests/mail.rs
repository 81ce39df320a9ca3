//! A burst for somebody who is off is in custody within seconds. Spec: flow, "Mail".

use super::*;
use crate::SpoolLimits;

const SENDER: u8 = 2;
const AWAY: u8 = 3;

fn start(net: &mut Net, number: u8) {
    let network = NetworkSettings::default().ample_custody();
    let config = Config {
        spool: Some(SpoolLimits::default()),
        ..Config::default()
    };
    net.start(number, open().open(Some(network)).durable(true), config);
    if number != 1 {
        net.host(number).engine.join(peer(1)).unwrap();
    }
}

/// Computers in an open network, one of which has just left.
fn without_one(nodes: u8) -> Net {
    let mut net = Net::new();
    net.capacities = Capacities::desktop()
        .outbox(1_536)
        .proofs(3_072)
        .inbox(1_536)
        .opened(8_192)
        .jobs(10_240)
        .blocks(65_536);
    (1..=nodes).for_each(|number| start(&mut net, number));
    net.run(30);
    let id = net.send(SENDER, AWAY, b"hi");
    net.run_until(5, |net| net.is_proven(SENDER, id));
    net.stop(AWAY);
    net.run(60);
    net
}

fn not_kept(net: &mut Net) -> usize {
    net.host(SENDER)
        .count_events(|event| matches!(event, Event::NotKept { .. }))
}

fn outlives_its_sender(nodes: u8, count: usize, len: usize, loss_percent: u64) {
    let mut net = without_one(nodes);
    net.loss_percent = loss_percent;
    assert_eq!(net.offer((SENDER, AWAY), 0..count, len), count);
    net.run(10);
    assert_eq!(not_kept(&mut net), 0);
    net.stop(SENDER);
    net.run(60);
    start(&mut net, AWAY);
    net.run_while(Span::from_secs(30), |net| {
        net.hosts[&AWAY].received.len() < count
    });
    assert_in_order(net.host(AWAY), count);
}

#[test]
fn a_thousand_messages_outlive_their_sender_among_six_nodes() {
    outlives_its_sender(6, 1_000, 100, 0);
}

// Covers: FLW-20, FLW-21, FLW-22
#[test]
fn a_thousand_messages_outlive_their_sender_among_twenty_nodes_that_lose_packets() {
    outlives_its_sender(20, 1_000, 100, 1);
}

// Covers: FLW-20, FLW-21, FLW-22
#[test]
fn eight_megabytes_outlive_their_sender() {
    outlives_its_sender(6, 134, 60_000, 0);
}

/// CUS-27. A computer learns from a relay that the recipient is away, and a phone does not wait for that.
// Covers: CUS-27
#[test]
fn mail_outlives_a_sender_that_sleeps_before_the_usual_wait_is_over() {
    for (service, awake_s) in [(2, 2), (3, 4)] {
        let mut net = without_one(20);
        let network = NetworkSettings::default().service(service);
        net.stop(SENDER);
        net.start(
            SENDER,
            open().open(Some(network)).durable(true),
            Config::default(),
        );
        net.host(SENDER).engine.join(peer(1)).unwrap();
        net.run(60);
        net.send(SENDER, AWAY, b"good night");
        net.run(awake_s);
        net.stop(SENDER);
        net.run(60);
        start(&mut net, AWAY);
        net.run(30);
        assert_eq!(net.host(AWAY).received, [b"good night"], "{service}");
    }
}

// Covers: FLW-27
#[test]
fn the_sender_is_told_what_nobody_holds() {
    let mut net = without_one(6);
    net.offer((SENDER, AWAY), 0..1_200, 100);
    net.drain();
    assert_eq!(not_kept(&mut net), 1_200 - 1_152);
    let mut net = without_one(3);
    net.stop(1);
    net.offer((SENDER, AWAY), 0..3, 100);
    net.run(7);
    assert_eq!(not_kept(&mut net), 0);
    net.run(60);
    assert_eq!(not_kept(&mut net), 3);
}
