//! Node 1 has a transport, which these tests play. Node 2 is reached over Noise.

use tom_core::api::LinkId;

use super::*;
use crate::api::request::Dial;
use crate::{Link, LinkEvent, TransportConfig, TransportKind};

fn dialling() -> Net {
    let (mut net, transport) = (Net::new(), Some(TransportConfig::default()));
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
