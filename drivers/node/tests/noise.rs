//! A node on both links, between one that speaks QUIC and one that does not.

use std::net::SocketAddr;
use std::time::Duration;

use tom::{Builder, Client, Identity, Peer};

pub(crate) const HERE: ([u8; 4], u16) = ([127, 0, 0, 1], 0);

pub(crate) fn builder() -> Builder {
    Client::builder()
        .identity(Identity::generate().unwrap())
        .listen(HERE.into())
        .patience(Duration::from_secs(30))
        .open(false)
}

pub(crate) fn at(client: &Client, addr: SocketAddr) -> Peer {
    format!("{}@{addr}", client.address()).parse().unwrap()
}

/// A node without QUIC.
pub(crate) fn foreign(peers: Vec<(tom::Address, Vec<SocketAddr>)>) -> tom_smol::Client {
    let settings = tom_smol::Options::default()
        .listen(HERE.into())
        .peers(peers);
    let identity = tom_smol::Identity::generate().unwrap();
    let (client, driver) = tom_smol::Driver::bind(identity, settings).unwrap();
    tokio::spawn(driver.run());
    client
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_on_both_links_relays_from_one_to_the_other() {
    let relay = builder().noise(HERE.into()).start().await.unwrap();
    let noise = relay.report().await.unwrap().noise.unwrap();
    let foreign = foreign(vec![(relay.address(), vec![noise])]);
    let a = builder()
        .peer(at(&relay, relay.local_addr()))
        .start()
        .await
        .unwrap();
    while relay.report().await.unwrap().links.len() < 2 {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    let (there, arrived) = tokio::join!(a.send(foreign.address(), b"to noise"), foreign.next());
    assert!(there.unwrap().is_delivered());
    assert_eq!(arrived.unwrap().bytes, b"to noise");
    let mut messages = a.messages();
    let (back, arrived) = tokio::join!(
        foreign.send_message(a.address(), "to quic"),
        messages.next()
    );
    assert_eq!(back.unwrap(), tom_core::api::MessageState::Delivered);
    assert_eq!(arrived.unwrap().bytes, b"to quic");
    let status = relay.report().await.unwrap();
    assert!(status.stats.forwarded >= 2 && status.links.len() == 2);
}

#[tokio::test]
async fn contacts_are_told_where_it_listens_for_both() {
    let node = builder().noise(HERE.into()).start().await.unwrap();
    let status = node.report().await.unwrap();
    assert_eq!(
        status.candidates,
        [node.local_addr(), status.noise.unwrap()]
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_peer_without_quic_is_dialled_too() {
    let foreign = foreign(Vec::new());
    let peer = format!("{}@{}", foreign.address(), foreign.local_addr());
    let a = builder()
        .noise(HERE.into())
        .peer(peer.parse().unwrap())
        .start()
        .await
        .unwrap();
    let (sent, arrived) = tokio::join!(a.send(foreign.address(), b"short"), foreign.next());
    assert!(sent.unwrap().is_delivered());
    assert_eq!(arrived.unwrap().bytes, b"short");
    let links = a.report().await.unwrap().links;
    assert_eq!(links.len(), 1);
    assert_eq!(links[0].remote, foreign.local_addr());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_command_says_where_those_without_quic_find_it() {
    let dir = crate::common::Dir::new("noise");
    let args = [
        "--link",
        "quic,noise",
        "--listen",
        "127.0.0.1:0",
        "--closed",
    ];
    let node = crate::common::Node::start(&dir, &args);
    let peer: Peer = node.ready["noise"].as_str().unwrap().parse().unwrap();
    let place = peer.place.parse().unwrap();
    let foreign = foreign(vec![(peer.address, vec![place])]);
    while foreign.status().await.unwrap().links.is_empty() {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_without_quic_speaks_noise_at_its_own_port() {
    let dir = crate::common::Dir::new("noise");
    let args = ["--link", "noise", "--listen", "127.0.0.1:0", "--closed"];
    let node = crate::common::Node::start(&dir, &args);
    assert_eq!(node.ready["noise"], node.ready["peer"]);
    let peer: Peer = node.ready["peer"].as_str().unwrap().parse().unwrap();
    let (address, identity) = (peer.address, tom::Identity::generate().unwrap());
    let sender = tom::Client::builder()
        .identity(identity)
        .quic(false)
        .peer(peer);
    let sender = sender
        .listen(([127, 0, 0, 1], 0).into())
        .patience(Duration::from_secs(60));
    let sender = sender.start().await.unwrap();
    assert!(sender.send(address, b"hi").await.unwrap().is_delivered());
}

#[test]
fn a_node_without_quic_refuses_to_offer_tcp() {
    let args = ["node", "--link", "noise", "--tcp", "127.0.0.1:0"];
    let (code, _, error) = crate::common::Dir::new("noise").run(&args);
    assert_eq!(code, 2, "{error}");
    assert!(error.contains("--link quic"), "{error}");
}
