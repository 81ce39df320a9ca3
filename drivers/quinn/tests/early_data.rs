//! Resumption and 0-RTT.
#![expect(clippy::unwrap_used, reason = "helpers of a test fail by panicking")]

use std::time::Duration;

use crate::common::proxy::{Proxy, eventually, replay};
use crate::common::{Side, identity, loopback, queued};
use tom_quinn::{Config, DialError, Event, LinkId, Options};

fn side(seed: u8, early_data: bool) -> Side {
    let mut options = Options::default();
    options.early_data = early_data;
    Side::with(seed, loopback(0), Config::default(), options)
}

/// Two sides that have had a link through the proxy.
async fn acquainted(early_data: [bool; 2]) -> (Side, Side, Proxy) {
    let (mut a, mut b) = (side(1, early_data[0]), side(2, early_data[1]));
    let proxy = Proxy::to(b.addr()).await;
    a.transport.dial(b.identity, vec![proxy.addr]).unwrap();
    let (link, back) = (a.up().await.link, b.up().await.link);
    // The tickets travel ahead of this.
    queued(b.transport.send(back, b"hello"));
    a.received().await;
    a.transport.close(link);
    a.down().await;
    b.down().await;
    proxy.path().recorded.clear();
    (a, b, proxy)
}

/// Redials, and sends a datagram in the first flight.
async fn send_early(a: &mut Side, proxy: &Proxy) -> LinkId {
    a.transport.dial(identity(2), vec![proxy.addr]).unwrap();
    let Event::Writable { link } = a.next().await else {
        panic!("no early link");
    };
    a.transport.send_early(link, b"early");
    link
}

/// How many flights, in either direction, a redial takes to deliver a datagram.
async fn flights(early_data: [bool; 2]) -> u32 {
    let (mut a, mut b, proxy) = acquainted(early_data).await;
    proxy.path().hold = true;
    a.transport.dial(b.identity, vec![proxy.addr]).unwrap();
    // Only packets of a handshake have long headers.
    let answered = async || proxy.path().held.iter().any(|it| it[0] & 0x80 != 0);
    eventually("the second flight is ready", answered).await;
    let flights = if let Some(Event::Writable { link }) = a.events.try_recv() {
        a.transport.send_early(link, b"first");
        1
    } else {
        proxy.path().hold = false;
        let link = a.up().await.link;
        queued(a.transport.send(link, b"first"));
        3
    };
    assert_eq!(b.received().await, b"first");
    flights
}

#[tokio::test]
async fn a_redial_delivers_in_one_flight_instead_of_three_if_both_ends_allow_it() {
    assert_eq!(flights([true, true]).await, 1);
    assert_eq!(flights([true, false]).await, 3);
    assert_eq!(flights([false, true]).await, 3);
}

#[tokio::test]
async fn an_early_link_comes_up_only_when_the_handshake_ends() {
    let (mut a, mut b, proxy) = acquainted([true, true]).await;
    proxy.path().hold = true;
    let link = send_early(&mut a, &proxy).await;
    let Event::Received { link: back, .. } = b.next().await else {
        panic!("no early data");
    };
    assert_eq!(b.transport.early(back).unwrap().peer, a.identity);
    assert_eq!(a.transport.stats().links + b.transport.stats().links, 0);
    proxy.path().hold = false;
    let (at_a, at_b) = (a.up().await, b.up().await);
    assert_eq!((at_a.link, at_a.peer), (link, b.identity));
    assert_eq!((at_b.link, at_b.peer), (back, a.identity));
    assert_eq!(b.transport.early(back), None);
}

// Covers: QLK-7
#[tokio::test]
async fn a_replayed_first_flight_delivers_nothing_and_displaces_no_link() {
    let (mut a, mut b, proxy) = acquainted([true, true]).await;
    proxy.path().hold = true;
    let link = send_early(&mut a, &proxy).await;
    assert_eq!(b.received().await, b"early");
    let flight = proxy.path().recorded.clone();
    let _during_the_handshake = replay(&flight, b.addr()).await;
    proxy.path().hold = false;
    a.up().await;
    assert!(matches!(b.next().await, Event::Up { .. }));
    a.transport.close(link);
    b.down().await;
    a.dial(&b);
    let (standing, _) = (a.up().await.link, b.up().await);
    // Once the listener has forgotten the connection, it takes the flight for a new one.
    let mut sockets = Vec::new();
    eventually("a replayed handshake fails", async || {
        sockets.push(replay(&flight, b.addr()).await);
        tokio::time::sleep(Duration::from_secs(1)).await;
        b.transport.stats().handshakes_failed > 0
    })
    .await;
    while let Some(event) = b.events.try_recv() {
        assert!(matches!(event, Event::Mtu { .. }), "{event:?}");
    }
    queued(a.transport.send(standing, b"still here"));
    assert_eq!(b.received().await, b"still here");
}

// Covers: QLK-9
#[tokio::test]
async fn a_first_flight_that_nothing_follows_never_makes_a_link() {
    let (mut a, mut b, proxy) = acquainted([true, true]).await;
    proxy.path().hold = true;
    send_early(&mut a, &proxy).await;
    assert_eq!(b.received().await, b"early");
    drop(a);
    let failed = async || b.transport.stats().handshakes_failed > 0;
    eventually("the handshake fails", failed).await;
    assert_eq!(b.events.try_recv(), None);
}

// Covers: QLK-6
#[tokio::test]
async fn a_ticket_does_not_vouch_for_another_identity() {
    let (mut a, _b, proxy) = acquainted([true, true]).await;
    a.transport.dial(identity(3), vec![proxy.addr]).unwrap();
    let Event::DialFailed { why, .. } = a.next().await else {
        panic!("the dial went on");
    };
    assert!(matches!(why, DialError::Untrusted { .. }), "{why}");
}

#[tokio::test]
async fn no_more_than_sixteen_datagrams_arrive_before_the_handshake_ends() {
    let (mut a, mut b, proxy) = acquainted([true, true]).await;
    proxy.path().hold = true;
    let link = send_early(&mut a, &proxy).await;
    (0..16).for_each(|_| a.transport.send_early(link, b"more"));
    for _ in 0..16 {
        b.received().await;
    }
    proxy.path().hold = false;
    assert!(matches!(b.next().await, Event::Up { .. }));
    let link = a.up().await.link;
    queued(a.transport.send(link, b"later"));
    while b.received().await != b"later" {}
}
