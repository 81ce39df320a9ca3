use super::*;

const LONG: usize = 60_000;

/// Nodes 1 and 3 are linked with the relay 2, and never directly.
fn line(fragments: [bool; 3]) -> Net {
    let mut net = Net::new();
    for (number, fragments) in (1..).zip(fragments) {
        net.start(
            number,
            Settings::default(),
            Config {
                fragments,
                ..Config::default()
            },
        );
        net.host(number).engine.advertise(Instant::ZERO, &[]);
    }
    net.keep(1, 2);
    net.keep(3, 2);
    net.run(1);
    net
}

fn payload(number: usize) -> Vec<u8> {
    (0..LONG).map(|at| (at / 7 + number) as u8).collect()
}

// Covers: NLK-45
#[test]
fn the_longest_message_crosses_a_relay() {
    let mut net = line([true; 3]);
    let longest = vec![7; net.host(1).engine.core().max_payload()];
    let id = net.send(1, 3, &longest);
    net.run_until(1, |net| net.is_proven(1, id));
    assert_eq!(
        (longest.len(), &net.host(3).received[0]),
        (65_399, &longest)
    );
}

// Covers: NLK-46
#[test]
fn only_the_lost_fragments_are_sent_again() {
    let mut net = line([true; 3]);
    (net.loss_percent, net.bytes_sent) = (10, 0);
    for number in 0..20 {
        let id = net.send(1, 2, &payload(number));
        net.run_until(120, |net| net.is_proven(1, id));
    }
    assert_eq!(
        net.host(2).received,
        (0..20).map(payload).collect::<Vec<_>>()
    );
    // Whole datagrams would get through once in 200 tries.
    assert!(net.bytes_sent < 20 * LONG * 3 / 2, "{}", net.bytes_sent);
}

// Covers: NLK-47
#[test]
fn a_burst_waits_for_the_receiver_and_arrives_whole() {
    let mut net = line([true; 3]);
    let ids: Vec<_> = (0..12)
        .map(|number| net.send(1, 2, &payload(number)))
        .collect();
    net.drain();
    assert!(net.packets.len() <= 2 * 55, "{}", net.packets.len());
    net.run_until(70, |net| ids.iter().all(|id| net.is_proven(1, *id)));
    assert_eq!(net.host(2).received.len(), 12);
}

// Covers: NLK-43
#[test]
fn a_neighbour_without_the_feature_is_sent_no_fragment() {
    let mut net = line([true, true, false]);
    let [long, short] = [&payload(0)[..], b"hi"].map(|payload| net.send(1, 3, payload));
    net.run(20);
    assert!(net.is_proven(1, short) && !net.is_proven(1, long));
    let drops = net.host(3).engine.status().drops;
    // The short one is repeated while it waits for the long one.
    assert!(
        drops
            .iter()
            .all(|drops| ["Replay", "AlreadyOpened"].contains(&drops.reason)),
        "{drops:?}"
    );
}

// Covers: NLK-48
#[test]
fn a_link_that_is_closed_ends_at_once_on_both_sides() {
    let mut net = line([true; 3]);
    let relay = &mut net.host(2).engine;
    let (link, _) = relay.links().find(|(_, link)| link.peer == key(1)).unwrap();
    relay
        .messenger
        .network
        .close(&mut relay.messenger.base, link);
    net.run_until(1, |net| !net.is_linked(1, 2) && !net.is_linked(2, 1));
    net.run_until(40, |net| net.is_linked(1, 2));
}

fn restart_relay(net: &mut Net) {
    let now = net.now;
    net.host(2).engine.announce_stop(now);
    net.drain();
    net.stop(2);
    net.run_until(1, |net| !net.is_linked(1, 2) && !net.is_linked(3, 2));
    let config = Config {
        fragments: true,
        ..Config::default()
    };
    net.start(2, Settings::default(), config);
}

#[test]
fn the_peers_of_a_node_that_restarts_notice_at_once_and_are_soon_back() {
    let mut net = line([true; 3]);
    restart_relay(&mut net);
    net.run_until(2, |net| net.is_linked(1, 2) && net.is_linked(3, 2));
    net.run(120);
    restart_relay(&mut net);
    net.run_until(2, |net| net.is_linked(1, 2) && net.is_linked(3, 2));
}

#[test]
fn a_peer_that_keeps_closing_is_dialled_only_twice_a_minute() {
    let mut net = line([true; 3]);
    restart_relay(&mut net);
    net.run(3);
    for _ in 0..10 {
        restart_relay(&mut net);
        net.run(28);
        assert!(!net.is_linked(1, 2));
        net.run(4);
        assert!(net.is_linked(1, 2));
    }
}

#[test]
fn only_a_traced_message_tells_its_recipient_of_the_relay() {
    let mut net = line([true; 3]);
    net.send(1, 3, b"plain");
    let (now, traced) = (net.now, Outgoing::new(key(3), b"traced").trace(true));
    let id = net.host(1).engine.send(now, traced).unwrap();
    net.run_until(5, |net| net.hosts[&3].received.len() == 2);
    let events = net.host(3).events.iter();
    let traces: Vec<_> = events
        .filter(|event| matches!(event, Event::Traced { .. }))
        .collect();
    let [
        Event::Traced {
            id: seen,
            from,
            relays,
        },
    ] = traces[..]
    else {
        panic!("{traces:?}");
    };
    assert_eq!((*seen, from.0, relays.len()), (id.into(), key(1), 1));
    assert_eq!(relays[0].relay.0, key(2).handle().0[..4]);
}

// Covers: NLK-49
#[test]
fn a_link_whose_path_has_a_short_queue_sends_shorter_bursts() {
    let mut net = line([true; 3]);
    (net.queue, net.bytes_sent) = (12, 0);
    for number in 0..20 {
        let id = net.send(1, 2, &payload(number));
        net.run_until(20, |net| net.is_proven(1, id));
    }
    // Sending all that is missing in each round would take 2.8 times the bytes.
    assert!(net.bytes_sent < 20 * LONG * 3 / 2, "{}", net.bytes_sent);
}

/// In a closed network, where the core sends its HELLO only once. Spec NLK-50.
// Covers: NLK-50
#[test]
fn a_link_that_has_lost_a_hello_still_carries_long_messages() {
    let mut net = Net::new();
    for _ in 0..20 {
        net.loss_percent = 30;
        for number in [1, 2] {
            net.start(number, Settings::default(), Config::default());
        }
        net.keep(1, 2);
        net.run_until(120, |net| net.is_linked(1, 2) && net.is_linked(2, 1));
        net.loss_percent = 0;
        let there = net.send(1, 2, &[1; 5_000]);
        let back = net.send(2, 1, &[2; 5_000]);
        net.run_until(60, |net| net.is_proven(1, there) && net.is_proven(2, back));
    }
}
