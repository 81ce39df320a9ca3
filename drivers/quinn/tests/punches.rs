//! Checks, extra sockets and address translation, on loopback.

#![expect(clippy::unwrap_used, reason = "helpers of a test fail by panicking")]

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::Duration;

use tokio::time::{sleep, timeout};
use tom_quinn::{Bare, Config, LinkId, Translator};
use tom_udp::{ANY_PORT, LISTENER};

use crate::common::{Side, Up, numbered, queued};

const CHECK: &[u8] = b"\0ToM.........";
const LIMIT: Duration = Duration::from_secs(60);

fn sides() -> [Side; 2] {
    [1, 2].map(|seed| Side::new(seed, Config::default()))
}

/// Sends a check, and returns it as it has arrived.
async fn check(from: &Side, socket: u16, addr: SocketAddr, to: &Side) -> Bare {
    to.transport.divert(|bytes| bytes == CHECK);
    from.transport.check(socket, ANY_PORT, addr, CHECK);
    timeout(LIMIT, to.transport.bare_ready()).await.unwrap();
    to.transport.take_bare().unwrap()
}

async fn connect(from: &mut Side, socket: u16, addr: SocketAddr, to: &mut Side) -> (Up, Up) {
    from.transport.connect(to.identity, socket, addr);
    (from.up().await, to.up().await)
}

async fn carries(from: &Side, link: LinkId, to: &mut Side) {
    let message = numbered(1, 30_000);
    queued(from.transport.send(link, &message));
    // Liveness probes may come first.
    while to.received().await != message {}
}

#[tokio::test]
async fn checks_and_links_share_the_listening_port() {
    let [mut a, mut b] = sides();
    let seen = check(&a, LISTENER, b.addr(), &b).await;
    assert_eq!((seen.socket, seen.remote), (LISTENER, a.addr()));
    let (_, at_b) = connect(&mut a, LISTENER, b.addr(), &mut b).await;
    assert_eq!((at_b.remote, a.transport.extra_sockets()), (a.addr(), 0));
}

#[tokio::test]
async fn an_extra_socket_accepts_a_link_only_from_an_address_it_has_checked() {
    let [mut a, mut b] = sides();
    let hole = check(&a, 7, b.addr(), &b).await.remote;
    let stranger = Side::new(3, Config::default());
    assert_eq!(check(&stranger, LISTENER, hole, &a).await.socket, 7);
    stranger.transport.connect(a.identity, LISTENER, hole);
    a.never(Duration::from_millis(200), |_| true).await;
    let (at_b, at_a) = connect(&mut b, LISTENER, hole, &mut a).await;
    assert_eq!((at_b.remote, at_a.peer), (hole, b.identity));
    carries(&a, at_a.link, &mut b).await;
}

#[tokio::test]
async fn a_link_keeps_its_extra_socket_through_a_rebind_while_the_others_close() {
    let [mut a, mut b] = sides();
    let hole = check(&a, 1, b.addr(), &b).await.remote;
    let (at_a, at_b) = connect(&mut a, 1, b.addr(), &mut b).await;
    for socket in 2..=32 {
        assert_ne!(check(&a, socket, b.addr(), &b).await.remote, hole);
    }
    a.transport.network_changed();
    let closed = async {
        while a.transport.extra_sockets() > 1 {
            sleep(Duration::from_millis(50)).await;
        }
    };
    timeout(LIMIT, closed).await.unwrap();
    carries(&a, at_a.link, &mut b).await;
    carries(&b, at_b.link, &mut a).await;
    assert_eq!(b.transport.remote(at_b.link), Some(hole));
    assert_eq!(check(&b, LISTENER, a.addr(), &a).await.socket, LISTENER);
}

/// Lets `::1` stand for one IPv4 address.
#[derive(Debug)]
struct Gateway(Ipv4Addr);

impl Translator for Gateway {
    fn outbound(&self, remote: SocketAddr) -> Option<SocketAddr> {
        (remote.ip() == self.0).then_some((Ipv6Addr::LOCALHOST, remote.port()).into())
    }

    fn inbound(&self, source: SocketAddr) -> Option<SocketAddr> {
        source.is_ipv6().then_some((self.0, source.port()).into())
    }
}

#[tokio::test]
async fn behind_nat64_checks_and_links_show_ipv4_addresses() {
    if UdpSocket::bind((Ipv6Addr::LOCALHOST, 0)).is_err() {
        crate::common::skip("needs IPv6");
        return;
    }
    let ip = Ipv4Addr::new(127, 0, 0, 64);
    for (socket, synthesised) in [(LISTENER, false), (1, false), (LISTENER, true)] {
        let mut a = Side::at(1, (Ipv6Addr::UNSPECIFIED, 0).into(), Config::default());
        let mut b = Side::at(2, (Ipv6Addr::LOCALHOST, 0).into(), Config::default());
        a.transport.translate(Gateway(ip));
        let shown = SocketAddr::from((ip, b.addr().port()));
        let hole = check(&a, socket, shown, &b).await.remote;
        assert_eq!(check(&b, LISTENER, hole, &a).await.remote, shown);
        // DNS64 answers with synthesised addresses.
        let dialled = if synthesised { b.addr() } else { shown };
        let (at_a, at_b) = connect(&mut a, socket, dialled, &mut b).await;
        assert_eq!((at_a.remote, at_b.remote), (shown, hole));
        carries(&a, at_a.link, &mut b).await;
    }
}
