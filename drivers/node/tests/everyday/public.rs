//! `--public`, against a DHT on loopback.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use mainline::{
    Dht, MutableItem, RequestFilter, RequestSpecific, ServerSettings, SigningKey, Testnet,
};

use super::*;

pub(super) fn dht() -> Testnet {
    Testnet::builder(8)
        .bind_address(Ipv4Addr::LOCALHOST)
        .build()
        .unwrap()
}

fn start(dir: &Dir, dht: &Testnet) -> Node {
    Node::start(
        dir,
        &[
            &LOCAL[..],
            &["--no-lan", "--public", "--dht-router", &dht.bootstrap[0]],
        ]
        .concat(),
    )
}

#[test]
fn ten_nodes_without_an_invite_form_one_network() {
    let (dht, begin) = (dht(), Instant::now());
    let dirs: Vec<_> = (0..10).map(|_| Dir::new("public")).collect();
    let nodes: Vec<_> = dirs.iter().map(|dir| start(dir, &dht)).collect();
    for dir in &dirs[1..] {
        ok(dir, &["send", nodes[0].address(), "hi", "--wait", "90"]);
    }
    println!("one network after {:?}", begin.elapsed());
}

#[derive(Clone, Debug, Default)]
struct Counter(Arc<AtomicUsize>);

impl RequestFilter for Counter {
    fn allow_request(&self, _request: &RequestSpecific, _from: SocketAddrV4) -> bool {
        self.0.fetch_add(1, Ordering::Relaxed);
        true
    }
}

/// Spec RDV-17.
// Covers: RDV-17
#[test]
fn no_two_lookups_share_an_id() {
    let router = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
    router
        .set_read_timeout(Some(Duration::from_secs(120)))
        .unwrap();
    let (dir, place) = (Dir::new("public"), router.local_addr().unwrap().to_string());
    let flags = ["--no-lan", "--public", "--dht-router", &place];
    let _node = Node::start(&dir, &[&LOCAL[..], &flags].concat());
    let ids = std::collections::BTreeSet::from_iter((0..3).map(|_| {
        let mut query = [0; 32];
        router.recv(&mut query).unwrap();
        query.strip_prefix(b"d1:ad2:id20:").unwrap().to_vec()
    }));
    assert_eq!(ids.len(), 3);
}

/// libtorrent bans an address after 50 packets in 10 s.
#[test]
fn a_node_that_finds_nobody_asks_too_seldom_to_be_banned() {
    let requests = Counter::default();
    let settings = ServerSettings {
        filter: Box::new(requests.clone()),
        ..ServerSettings::default()
    };
    let mut server = Dht::builder();
    server
        .no_bootstrap()
        .server_mode()
        .server_settings(settings);
    let server = server
        .bind_address(Ipv4Addr::LOCALHOST)
        .port(0)
        .build()
        .unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .build()
        .unwrap();
    let server = server.as_async();
    let router = runtime.block_on(server.info()).local_addr().to_string();

    let dir = Dir::new("public");
    let flags = ["--no-lan", "--public", "--dht-router", &router];
    let _node = Node::start(&dir, &[&LOCAL[..], &flags].concat());
    std::thread::sleep(Duration::from_secs(10));
    wait_for("it asks again", || requests.0.load(Ordering::Relaxed) >= 2);
    let count = requests.0.load(Ordering::Relaxed);
    assert!((2..50).contains(&count), "{count}");
}

#[test]
fn friends_who_have_both_moved_find_each_other_and_sign_where_they_are() {
    let (dht, [a, b]) = (dht(), ["a", "b"].map(Dir::new));
    let first = Node::start(&a, &LOCAL);
    let second = Node::start(&b, &[&LOCAL[..], &["--seed", &first.peer]].concat());
    ok(&b, &["send", "--wait", "60", first.address(), "hi"]);
    ok(&a, &["send", "--wait", "60", second.address(), "hi"]);
    ok(&a, &["stop"]);
    ok(&b, &["stop"]);
    let _moved = [(&a, "127.0.0.2"), (&b, "127.0.0.3")].map(|(dir, ip)| {
        let listen = format!("{ip}:0");
        Node::start(
            dir,
            &[
                "--listen",
                &listen,
                "--no-lan",
                "--public",
                "--dht-router",
                &dht.bootstrap[0],
            ],
        )
    });
    ok(&b, &["send", first.address(), "again", "--wait", "90"]);
    let own = first.address().parse::<tom::Address>().unwrap();
    let reader = dht.nodes[1].clone().as_async();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .build()
        .unwrap();
    let record = runtime.block_on(reader.get_mutable_most_recent(own.as_bytes(), Some(b"tom")));
    assert!(record.unwrap().value().starts_with(b"127.0.0.2:"));
}

#[test]
fn a_friend_who_is_in_no_slot_is_found_by_a_record_written_as_the_spec_says() {
    let (dht, [a, b]) = (dht(), ["a", "b"].map(Dir::new));
    let first = Node::start(&a, &LOCAL);
    let _second = Node::start(&b, &[&LOCAL[..], &["--seed", &first.peer]].concat());
    ok(&b, &["send", "--wait", "60", first.address(), "hi"]);
    ok(&a, &["stop"]);
    ok(&b, &["stop"]);
    let moved = Node::start(&a, &["--listen", "127.0.0.2:0", "--no-lan"]);
    let identity = std::fs::read_to_string(a.path().join("identity")).unwrap();
    let tom::api::Hex(seed) = identity.split_whitespace().nth(1).unwrap().parse().unwrap();
    let key = SigningKey::from_bytes(&seed.try_into().unwrap());
    let place = moved.peer.split_once('@').unwrap().1;
    let record = MutableItem::new(key, place.as_bytes(), 1, Some(b"tom"));
    let runtime = tokio::runtime::Builder::new_current_thread()
        .build()
        .unwrap();
    let writer = dht.nodes[1].clone().as_async();
    runtime.block_on(writer.put_mutable(record, None)).unwrap();
    let flags = [
        "--listen",
        "127.0.0.3:0",
        "--no-lan",
        "--public",
        "--dht-router",
        &dht.bootstrap[0],
    ];
    let _seeker = Node::start(&b, &flags);
    ok(&b, &["send", first.address(), "again", "--wait", "90"]);
}
