//! What becomes of links when an address changes, here or there.

use std::net::UdpSocket;
use std::time::Duration;

use crate::common::proxy::{Proxy, replay};
use crate::common::timed::assert_within;
use crate::common::{Mortal, Side, fixed_address, identity, loopback, pair, queued};
use tokio::time::{Instant, sleep};
use tom_quinn::{Config, DownReason, Event};

/// So patient that only what the tests are about ends a link.
fn patient() -> Config {
    Config {
        keep_alive: Duration::from_secs(60),
        idle_timeout: Duration::from_secs(600),
        ..Config::default()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn after_a_change_live_links_go_on_and_dead_ones_end() {
    let (mut a, to_b, mut b, to_a) = pair(patient()).await;
    let dead = Mortal::new(3, loopback(0), patient());
    a.dial(&dead.side);
    let lost = a.up().await.link;
    dead.kill();
    a.transport.network_changed();
    assert_eq!(a.down().await, (lost, DownReason::TimedOut));
    let down = |event: &Event| matches!(event, Event::Down { .. });
    a.never(Duration::from_secs(1), down).await;
    queued(a.transport.send(to_b, b"still here"));
    queued(b.transport.send(to_a, b"me too"));
    // No frames at all are how a link is asked whether it lives.
    let said = |event| {
        let Event::Received { bytes, .. } = event else {
            return None;
        };
        (!bytes.is_empty()).then(|| bytes.to_vec())
    };
    assert_eq!(b.until(said).await, b"still here");
    assert_eq!(a.until(said).await, b"me too");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_peer_that_comes_from_elsewhere_ends_the_link_it_was_cut_off_from() {
    let mut a = Side::new(1, patient());
    let before = Mortal::new(2, loopback(0), patient());
    a.dial(&before.side);
    let old = a.up().await.link;
    before.kill();
    let after = Side::new(2, patient());
    after.dial(&a);
    let new = a.up().await;
    assert_eq!((new.peer, new.dialed), (identity(2), false));
    assert_eq!(a.down().await, (old, DownReason::TimedOut));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_kept_peer_is_dialled_at_once_when_the_network_is_another() {
    // Longer than the test waits, so only the change can cause the second dial.
    let wait = Duration::from_secs(3_600);
    let config = Config {
        dial_timeout: Duration::from_secs(3),
        redial_first: wait,
        redial_max: wait,
        ..patient()
    };
    let mut a = Side::new(1, config);
    let silent = UdpSocket::bind(fixed_address()).unwrap();
    let addr = silent.local_addr().unwrap();
    assert!(a.transport.keep(identity(2), vec![addr]));
    let failed = |event| matches!(event, Event::DialFailed { .. }).then_some(());
    a.until(failed).await;
    drop(silent);
    let _b = Side::at(2, addr, patient());
    let begin = Instant::now();
    a.transport.network_changed();
    assert_eq!(a.up().await.peer, identity(2));
    assert_within(
        "a dial in a new network",
        begin.elapsed(),
        Duration::from_secs(20),
    );
}

// One thread, so that the order of the tasks is known.
#[tokio::test]
async fn a_stateless_reset_at_the_moment_of_a_change_ends_only_its_link() {
    let (mut a, mut b) = (Side::new(1, patient()), Side::new(2, patient()));
    let proxy = Proxy::to(b.addr()).await;
    a.transport.dial(b.identity, vec![proxy.addr]).unwrap();
    let link = a.up().await.link;
    queued(a.transport.send(link, &[0; 100]));
    b.received().await;
    // All is acknowledged then, so no timer of the connection comes between.
    sleep(Duration::from_secs(1)).await;

    let restarted = Side::new(2, patient());
    let packets = proxy.path().recorded.clone();
    let last = packets.into_iter().rfind(|packet| packet.len() > 100);
    let asker = replay(&[last.unwrap()], restarted.addr()).await;
    let mut reset = [0; 2_048];
    let len = asker.recv(&mut reset).await.unwrap();
    let addr = proxy.addr;
    drop(proxy);

    a.transport.network_changed();
    sleep(Duration::from_millis(1)).await;
    let peer = UdpSocket::bind(addr).unwrap();
    peer.send_to(&reset[..len], a.addr()).unwrap();
    // The runtime then finds the reset and the end of the wait for the rebind at once.
    std::thread::sleep(Duration::from_millis(100));
    assert_eq!(a.down().await.0, link);
    a.dial(&restarted);
    assert_eq!(a.up().await.peer, identity(2));
}
