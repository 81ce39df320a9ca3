//! Node 1 has a transport, which these tests play. Node 2 is reached over Noise.

use tom_core::api::LinkId;

use super::*;
use crate::api::request::Dial;
use crate::{Link, LinkEvent, TcpFallback, Transmit, TransportConfig, TransportKind};

fn dialling() -> Net {
    dialling_with(TransportConfig::default())
}

fn dialling_with(transport: TransportConfig) -> Net {
    let (mut net, transport) = (Net::new(), Some(transport));
    net.start(
        1,
        Settings::default(),
        Config {
            transport,
            ..Config::default()
        },
    );
    net.start(2, Settings::default(), Config::default());
    net.host(1)
        .engine
        .request(Instant::ZERO, Dial::new(peer(2).to_string()).into())
        .unwrap();
    net.drain();
    assert!(matches!(
        net.host(1).others.pop(),
        Some(Output::Dial { upgrade: false, .. })
    ));
    net
}

fn report(net: &mut Net, event: LinkEvent) {
    let now = net.now;
    net.host(1).engine.link_event(now, event);
}

fn quic_up() -> LinkEvent {
    LinkEvent::Up(
        LinkId(1),
        Link::new(key(2), addr(2), true, TransportKind::Quic, 1_200),
    )
}

#[test]
fn a_peer_that_answers_the_transport_gets_no_noise_packet() {
    let mut net = dialling();
    report(&mut net, quic_up());
    net.run(5);
    assert_eq!(net.bytes_sent, 0);
}

#[test]
fn noise_follows_after_the_head_start_and_gives_way_to_the_transport() {
    let mut net = dialling();
    net.run_until(2, |net| net.is_linked(2, 1));
    assert_eq!(net.now.as_millis(), 1_030);
    assert!(matches!(
        net.host(1).others.pop(),
        Some(Output::Dial { upgrade: true, .. })
    ));
    report(&mut net, quic_up());
    net.run_until(1, |net| !net.is_linked(2, 1));
    assert!(
        net.host(1)
            .engine
            .links()
            .map(|(_, link)| link.transport)
            .eq([TransportKind::Quic])
    );
}

#[test]
fn the_failure_of_the_transport_ends_both_dials_and_gives_the_reason() {
    let mut net = dialling();
    net.hosts.remove(&2);
    net.run(10);
    report(
        &mut net,
        LinkEvent::DialFailed(key(2), "nobody there".into()),
    );
    net.bytes_sent = 0;
    net.run(60);
    assert_eq!(
        (net.bytes_sent, net.host(1).unreachable()),
        (0, vec!["nobody there"])
    );
    assert!(matches!(&net.host(1).replies[&RequestId(1)], Ok(Reply::Done(done)) if !done.ok));
}

#[test]
fn dials_that_never_end_are_bounded() {
    let mut net = dialling();
    for _ in 0..600 {
        net.host(1)
            .engine
            .request(Instant::ZERO, Dial::new(peer(2).to_string()).into())
            .unwrap();
        net.drain();
    }
    assert_eq!(net.host(1).replies.len(), 601 - 512);
}

/// Node 2 is gone, and node 1 has just been told to try TCP.
fn dialling_a_stream() -> Net {
    let mut net = dialling_with(TransportConfig {
        tcp: TcpFallback::Any,
        ..TransportConfig::default()
    });
    net.hosts.remove(&2);
    let is_stream_dial = |output: &Output| matches!(output, Output::DialStream { .. });
    net.run_until(1, |net| net.hosts[&1].others.iter().any(is_stream_dial));
    net.host(1).others.clear();
    net
}

fn stream_up() -> LinkEvent {
    let link = Link::new(key(2), addr(2), true, TransportKind::Tcp, 1_207);
    LinkEvent::Up(LinkId(7), link)
}

#[test]
fn a_peer_is_unreachable_only_when_tcp_has_failed_too() {
    let mut net = dialling_a_stream();
    report(&mut net, LinkEvent::DialFailed(key(2), "no UDP".into()));
    net.run(1);
    assert!(net.host(1).unreachable().is_empty());
    report(
        &mut net,
        LinkEvent::StreamDialFailed(key(2), "no TCP".into()),
    );
    net.drain();
    assert_eq!(net.host(1).unreachable(), ["no TCP"]);
}

#[test]
fn a_stream_ends_the_dial_and_udp_is_tried_again_later() {
    let mut net = dialling_a_stream();
    report(&mut net, stream_up());
    net.drain();
    assert!(matches!(&net.host(1).replies[&RequestId(1)], Ok(Reply::Done(done)) if done.ok));
    let is_upgrade = |output: &Output| matches!(output, Output::Dial { upgrade: true, .. });
    net.run_until(11, |net| net.hosts[&1].others.iter().any(is_upgrade));
}

#[test]
fn a_stream_that_comes_after_the_transport_is_closed() {
    let mut net = dialling_a_stream();
    report(&mut net, quic_up());
    report(&mut net, stream_up());
    net.drain();
    let host = net.host(1);
    assert!(host.engine.links().map(|(id, _)| id).eq([LinkId(1)]));
    let is_close = |output: &Output| matches!(output, Output::Close(LinkId(7)));
    assert!(host.others.iter().any(is_close));
}

#[test]
fn a_blocked_link_gets_back_a_bounded_number_of_datagrams_in_order() {
    let mut net = dialling();
    report(&mut net, quic_up());
    net.drain();
    let host = net.host(1);
    for number in 0..100 {
        host.engine.blocked(Transmit {
            link: LinkId(1),
            bytes: vec![0, number],
            early: false,
            ticket: None,
        });
    }
    host.others.clear();
    report(&mut net, LinkEvent::Writable(LinkId(1)));
    net.drain();
    let again = net.host(1).others.iter().filter_map(|output| {
        let Output::Transmit(Transmit { bytes, .. }) = output else {
            return None;
        };
        (bytes[0] == 0).then_some(bytes[1])
    });
    assert!(again.eq(0..64));
}

/// Node 1 roams, and has just found node 2.
fn meeting(is_there: bool) -> Net {
    let (mut net, mut config) = (Net::new(), Config::default());
    (config.transport, config.join.roaming) = (Some(TransportConfig::default()), true);
    let settings = Settings::default().open(Some(Default::default()));
    net.start(1, settings, config);
    if is_there {
        net.start(2, settings, Config::default());
    }
    net.host(1).engine.found_nearby(Instant::ZERO, peer(2));
    net.drain();
    net
}

fn has_dialled(net: &Net) -> bool {
    net.hosts[&1]
        .others
        .iter()
        .any(|output| matches!(output, Output::Dial { .. }))
}

#[test]
fn a_meeting_costs_no_handshake_of_the_transport() {
    let mut net = meeting(true);
    net.run(5);
    assert!(net.is_linked(2, 1) && !has_dialled(&net));
}

#[test]
fn at_a_meeting_the_transport_follows_if_noise_stays_silent() {
    let mut net = meeting(false);
    assert!(!has_dialled(&net));
    net.run_until(2, has_dialled);
}

#[test]
fn a_node_that_a_directory_names_is_no_meeting() {
    let mut net = meeting(true);
    net.run(1);
    net.host(1)
        .engine
        .found_in_directory(Instant::ZERO, &peer(3));
    net.run_while(Span::from_millis(100), |_| true);
    assert!(has_dialled(&net));
}

#[test]
fn a_friend_who_is_long_away_mostly_gets_noise_handshakes_and_is_found_by_one() {
    let mut net = Net::new();
    let transport = Some(TransportConfig::default());
    net.start(
        1,
        open(),
        Config {
            transport,
            ..Config::default()
        },
    );
    net.host(1).engine.join(peer(2)).unwrap();
    // The core then has the friend's peer record, and wants to dial it too.
    net.start(2, open(), Config::default());
    net.run(60);
    net.stop(2);
    let mut late_dials = 0;
    for step in 0..720 {
        net.run(10);
        if matches!(net.host(1).others.pop(), Some(Output::Dial { .. })) {
            late_dials += usize::from(step >= 360);
            report(&mut net, LinkEvent::DialFailed(key(2), "no answer".into()));
        }
    }
    assert!((5..=6).contains(&late_dials), "{late_dials}");
    net.start(2, open(), Config::default());
    net.run_until(31, |net| net.is_linked(2, 1));
    assert!(matches!(
        net.host(1).others.pop(),
        Some(Output::Dial { upgrade: true, .. })
    ));
}
