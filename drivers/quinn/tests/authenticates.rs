//! Both sides of a link have proved an identity, or there is no link.
#![expect(
    clippy::wildcard_enum_match_arm,
    clippy::unwrap_used,
    reason = "tests fail by panicking"
)]

use std::time::Duration;

use crate::common::raw::{self, Key};
use crate::common::timed::allowed_secs;
use crate::common::{Side, identity, pair};
use tom_quinn::{ALPN, Config, DialError, Event, KeyRefusal};

/// LNK-1: each side has proven its key before the link is up.
// Covers: LNK-1, OVL-5, QLK-1
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn both_sides_learn_who_the_other_is() {
    let mut a = Side::new(1, Config::default());
    let mut b = Side::new(2, Config::default());
    a.dial(&b);
    let (at_a, at_b) = (a.up().await, b.up().await);
    assert_eq!((at_a.peer, at_a.dialed), (identity(2), true));
    assert_eq!((at_b.peer, at_b.dialed), (identity(1), false));
    assert_eq!((at_a.remote, at_b.remote), (b.addr(), a.addr()));
    assert!(at_a.mtu >= 1100 && at_b.mtu >= 1100, "{at_a:?} {at_b:?}");
}

/// DRV-13: a dial ends at the key it named.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_identity_at_the_address_is_refused() {
    let mut a = Side::new(1, Config::default());
    let mut b = Side::new(2, Config::default());
    a.transport.dial(identity(3), vec![b.addr()]).unwrap();
    let Event::DialFailed { peer, why } = a.next().await else {
        panic!("no link may come up");
    };
    assert_eq!(peer, identity(3));
    let found = identity(2);
    let expected = KeyRefusal::WrongIdentity { found };
    assert_eq!(
        why,
        DialError::Untrusted {
            addr: b.addr(),
            why: expected
        }
    );
    refused_one(&mut b).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn own_and_unusable_identities_are_not_dialled() {
    let mut a = Side::new(1, Config::default());
    let mut neutral = [0; 32];
    neutral[0] = 1;
    let cases = [
        (identity(1), DialError::OwnIdentity),
        (neutral, DialError::BadIdentity(KeyRefusal::SmallOrder)),
        ([2; 32], DialError::BadIdentity(KeyRefusal::NotAPoint)),
    ];
    for (peer, expected) in cases {
        a.transport
            .dial(peer, vec![crate::common::loopback(9)])
            .unwrap();
        let Event::DialFailed { peer: failed, why } = a.next().await else {
            panic!("no link may come up");
        };
        assert_eq!((failed, why), (peer, expected));
    }
}

/// That the client `key` is not accepted, whatever it believes itself.
async fn refused_as_client(key: Option<Key>, raw_keys: bool, alpn: &[u8]) {
    let mut server = Side::new(2, Config::default());
    let client = raw::client(key, raw_keys, alpn);
    // A TLS 1.3 client is done before the server has judged its key.
    if let Ok(connection) = client.connect(server.addr(), "tom").unwrap().await {
        let limit = Duration::from_secs(allowed_secs(5));
        let closed = tokio::time::timeout(limit, connection.closed()).await;
        let error = closed.expect("the server must close the connection");
        assert!(
            matches!(error, quinn::ConnectionError::ConnectionClosed(_)),
            "{error:?}"
        );
    }
    refused_one(&mut server).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_honest_foreign_client_is_accepted() {
    let mut server = Side::new(2, Config::default());
    let client = raw::client(Some(Key::honest(1)), true, ALPN);
    let connection = client.connect(server.addr(), "tom").unwrap().await.unwrap();
    assert_eq!(server.up().await.peer, identity(1));
    drop(connection);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_with_a_small_order_key_is_refused() {
    refused_as_client(Some(Key::small_order()), true, ALPN).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_that_shows_a_key_it_does_not_have_is_refused() {
    refused_as_client(Some(Key::impostor(1)), true, ALPN).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_that_shows_no_key_is_refused() {
    refused_as_client(None, true, ALPN).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_with_certificates_only_is_refused() {
    refused_as_client(None, false, ALPN).await;
}

// Covers: QLK-1
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_of_another_protocol_is_refused() {
    refused_as_client(Some(Key::honest(1)), true, b"h3").await;
}

/// Why a dial to a server with `key` fails when `seed`'s identity is expected.
async fn refused_as_server(key: Key, seed: u8, alpn: &[u8]) -> DialError {
    let server = raw::server(key, alpn);
    let mut a = Side::new(1, Config::default());
    let addr = server.local_addr().unwrap();
    a.transport.dial(identity(seed), vec![addr]).unwrap();
    match a.next().await {
        Event::DialFailed { why, .. } => why,
        event => panic!("unexpected {event:?}"),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_server_with_a_small_order_key_is_refused() {
    let why = refused_as_server(Key::small_order(), 2, ALPN).await;
    let refusal = KeyRefusal::SmallOrder;
    assert!(matches!(why, DialError::Untrusted { why, .. } if why == refusal));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_server_that_shows_a_key_it_does_not_have_is_refused() {
    let why = refused_as_server(Key::impostor(2), 2, ALPN).await;
    assert!(matches!(&why, DialError::Refused { .. }), "{why:?}");
    assert!(why.to_string().contains("BadSignature"), "{why}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_server_of_another_protocol_is_refused() {
    let why = refused_as_server(Key::honest(2), 2, b"h3").await;
    assert!(matches!(&why, DialError::Refused { .. }), "{why:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "measures speed, so it needs a quiet machine"]
async fn connecting_takes_less_than_a_tenth_of_a_second() {
    // The best of five: the machine may be busy with something else.
    let mut best = Duration::MAX;
    for _ in 0..5 {
        let begin = tokio::time::Instant::now();
        let _sides = pair(Config::default()).await;
        best = best.min(begin.elapsed());
    }
    println!("both sides up after {best:?}");
    assert!(best < Duration::from_millis(100), "{best:?}");
}

/// That one handshake has failed, and no event tells of it.
async fn refused_one(side: &mut Side) {
    for _ in 0..100 {
        side.never(Duration::from_millis(300), |_| true).await;
        if side.transport.stats().handshakes_failed > 0 {
            break;
        }
    }
    assert_eq!(side.transport.stats().handshakes_failed, 1);
}
