//! Spec: congestion.

use super::streams::write;
use super::*;
use crate::LinkEvent;

const WRITE: usize = 60_000;

/// The ends of a stream from node 1 to node 3. Enough has passed to open its window and its credit.
fn warm_stream(net: &mut Net) -> (u64, u64) {
    net.serve(&[1], false);
    let (near, far) = net.stream(1, connect());
    let mut unread = 0;
    for _ in 0..8 {
        net.begin(1, write(near, &[0; WRITE], false));
        unread += WRITE;
        while unread > 0 {
            unread -= net.read(3, far).unwrap().hex.0.len();
        }
    }
    net.run_while(Span::from_millis(50), |_| true);
    net.bytes_sent = 0;
    (near, far)
}

fn report_window(net: &mut Net, bytes: u32) {
    let now = net.now;
    let engine = &mut net.host(1).engine;
    let (link, _) = engine.links().next().unwrap();
    engine.link_event(now, LinkEvent::Window(link, bytes));
    net.drain();
}

// Covers: BBR-9, BBR-10
#[test]
fn a_stream_spreads_its_window_over_a_round_trip() {
    let mut net = star([1, 3]);
    let (stream, _) = warm_stream(&mut net);
    net.begin(1, write(stream, &[0; WRITE], false));
    net.drain();
    let at_once = net.bytes_sent;
    // Nothing has arrived by then, so only the pace has held the rest back.
    net.run_while(Span::from_millis(9), |_| true);
    assert!(at_once < WRITE * 2 / 3, "{at_once}");
    assert!(net.bytes_sent > at_once * 3 / 2, "{}", net.bytes_sent);
}

// Covers: BBR-9, BBR-10
#[test]
fn a_stream_follows_the_window_that_its_link_reports() {
    let mut net = Net::new();
    for number in [1, 3] {
        net.start(number, Settings::default(), Config::default());
    }
    net.keep(1, 3);
    net.run(1);
    let (stream, _) = warm_stream(&mut net);
    report_window(&mut net, 10_000);
    net.begin(1, write(stream, &[0; WRITE], false));
    net.drain();
    assert!(
        (10_000..18_000).contains(&net.bytes_sent),
        "{}",
        net.bytes_sent
    );

    report_window(&mut net, 200_000);
    assert!(net.bytes_sent > WRITE, "{}", net.bytes_sent);
}

// Covers: BBR-8
#[test]
fn only_the_oldest_segment_is_repeated_during_a_silence_and_all_arrive_after_it() {
    let mut net = star([1, 3]);
    let (near, far) = warm_stream(&mut net);
    net.loss_percent = 100;
    net.begin(1, write(near, &[0; WRITE], true));
    net.run(2);
    assert!(net.bytes_sent < WRITE * 5 / 4, "{}", net.bytes_sent);

    net.loss_percent = 0;
    let resumed = net.now;
    while !net.read(3, far).unwrap().ended {}
    assert!(net.now.since(resumed) < Span::from_secs(4));
}
