//! Links over TCP and WebSocket, where UDP is blocked.

mod firewall;
mod proxies;
mod socks;
mod websocket;

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};
use tom::TransportKind::{self, Quic, SecureWebSocket, Tcp, WebSocket};
use tom::{Builder, Client, Identity, Peer, TcpFallback};
use tom_smol::endpoint::{Config, Endpoint};

use crate::common::{Dir, LOCAL, Node, status, wait_for};
use firewall::Firewall;

const HERE: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0);
const LIMIT: Duration = Duration::from_secs(120);

/// It advertises nothing, so there is no way around the firewall.
fn builder() -> Builder {
    Client::builder()
        .identity(Identity::generate().unwrap())
        .listen(HERE)
        .advertise(Vec::new())
        .patience(LIMIT)
        .open(false)
}

async fn server() -> (Client, SocketAddr) {
    let server = builder().listen_tcp(HERE).start().await.unwrap();
    let tcp = server.report().await.unwrap().tcp[0];
    (server, tcp)
}

/// A client, a server, and the firewall between them. The client has not dialled yet.
async fn apart(admits: TransportKind) -> (Client, Client, Peer, Arc<Firewall>) {
    let (server, tcp) = server().await;
    let firewall = Firewall::start(server.local_addr(), tcp, admits).await;
    let peer = format!("{}@{}", server.address(), firewall.addr);
    let client = builder().tcp_fallback(TcpFallback::Any).start().await;
    (client.unwrap(), server, peer.parse().unwrap(), firewall)
}

async fn kinds(node: &Client) -> Vec<TransportKind> {
    let transports = node.report().await.unwrap().transports;
    transports.iter().map(|it| it.kind).collect()
}

/// Sends these messages at once. Each must arrive intact and be proven.
async fn deliver(from: &Client, to: &Client, count: u8, len: usize) {
    let mut messages = to.messages();
    let sends = join_all((0..count).map(|n| from.send(to.address(), vec![n; len])));
    let read = async {
        let mut all = Vec::new();
        for _ in 0..count {
            all.push(messages.next().await.unwrap().bytes);
        }
        all.sort();
        assert!(all.into_iter().eq((0..count).map(|n| vec![n; len])));
    };
    let (sent, read) = tokio::join!(sends, timeout(LIMIT, read));
    read.unwrap();
    assert!(sent.into_iter().all(|it| it.unwrap().is_delivered()));
}

#[tokio::test]
async fn the_framing_that_gets_through_is_found_and_carries_long_messages() {
    for admits in [Tcp, WebSocket, SecureWebSocket] {
        let (client, server, peer, _firewall) = apart(admits).await;
        client.keep(&peer).await.unwrap();
        deliver(&client, &server, 1, 1).await;
        // More than a link's queue holds, in both directions.
        tokio::join!(
            deliver(&client, &server, 6, 60_000),
            deliver(&server, &client, 6, 60_000)
        );
        assert_eq!([kinds(&client).await, kinds(&server).await], [[admits]; 2]);
    }
}

async fn returns_to_udp(kept: bool) {
    let (client, server, peer, firewall) = apart(Tcp).await;
    assert!(client.dial(&peer).await.unwrap());
    if kept {
        client.keep(&peer).await.unwrap();
    } else {
        // The first QUIC dial ends, so that only a retry can succeed.
        sleep(tom::TransportConfig::default().dial_timeout).await;
    }
    assert_eq!(kinds(&client).await, [Tcp]);
    firewall.udp_open.store(true, Ordering::Relaxed);
    let talk = async {
        while [kinds(&client).await, kinds(&server).await] != [[Quic]; 2] {
            tokio::join!(
                deliver(&client, &server, 2, 9),
                deliver(&server, &client, 2, 9)
            );
        }
    };
    timeout(LIMIT, talk).await.unwrap();
    deliver(&client, &server, 1, 1).await;
    assert_eq!(client.report().await.unwrap().twin, None);
}

#[tokio::test]
async fn the_stream_is_left_once_udp_works_and_no_message_is_lost() {
    tokio::join!(returns_to_udp(true), returns_to_udp(false));
}

#[tokio::test]
async fn a_kept_peer_is_redialled_when_its_connection_is_cut() {
    let (client, server, peer, firewall) = apart(Tcp).await;
    client.keep(&peer).await.unwrap();
    deliver(&client, &server, 1, 1).await;
    firewall.cut.notify_waiters();
    deliver(&server, &client, 1, 1).await;
}

// Covers: NLK-37
#[tokio::test]
async fn a_connection_without_a_handshake_is_closed() {
    let (server, at) = server().await;
    let starts: [&[u8]; 5] = [
        b"",
        b"GET /",
        b"GET / HTTP/1.1\r\n\r\n",
        b"\x16\x03\x01",
        b"\x02\x07\0",
    ];
    let closed = starts.map(async |bytes| {
        let mut tcp = TcpStream::connect(at).await.unwrap();
        tcp.write_all(bytes).await.unwrap();
        let _reset = tcp.read_to_end(&mut Vec::new()).await;
    });
    timeout(LIMIT, join_all(closed)).await.unwrap();
    assert_eq!(kinds(&server).await, []);
}

// Covers: NLK-33, NLK-38
#[tokio::test]
async fn a_websocket_client_written_from_the_rfc_gets_a_link_and_no_observed_address() {
    let (server, at) = server().await;
    let mut socket = websocket::WebSocket::open(at).await;
    let (now, seed) = (
        tom_core::time::Instant::ZERO,
        tom_core::entropy::Seed::new([1; 32]),
    );
    let mut noise = Endpoint::new(Identity::generate().unwrap(), Config::default(), &seed, now);
    noise.dial(now, &server.address(), &[at]).unwrap();
    let first = loop {
        while let Some(batch) = noise.outgoing() {
            for packet in batch.packets() {
                socket.send(packet).await;
            }
            noise.sent();
        }
        if let Some(datagram) = noise.receive(now, at.into(), &mut socket.receive().await) {
            break datagram.bytes.to_vec();
        }
    };
    let hello = 3 + usize::from(u16::from_le_bytes([first[1], first[2]]));
    // The server advertises nothing, so it is private.
    let unlisted = [39, 0, 0];
    assert_eq!(first[hello..], unlisted, "no CANDIDATES follow");
    assert_eq!(kinds(&server).await, [WebSocket]);
}

// Covers: NLK-38
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn the_command_names_the_transport_and_remembers_only_udp_addresses() {
    let (there, here) = (Dir::new("tcp-server"), Dir::new("tcp-client"));
    let hidden = [&LOCAL[..], &["--advertise", "none"]].concat();
    let server = Node::start(&there, &[&hidden[..], &["--tcp", "127.0.0.1:0"]].concat());
    let tcp = server.ready["tcp"][0].as_str().unwrap();
    let firewall = Firewall::start(
        server.listen.parse().unwrap(),
        tcp.parse().unwrap(),
        SecureWebSocket,
    )
    .await;
    let seed = format!("{}@{}", server.address(), firewall.addr);
    let client = Node::start(
        &here,
        &[&hidden[..], &["--seed", &seed, "--tcp-fallback", "any"]].concat(),
    );
    wait_for("the server has a link without a UDP port", || {
        let link = &status(&there)["links"][0];
        link["transport"] == "wss" && link["remote"] == "127.0.0.1:0"
    });
    let shown = format!("at {} (wss), dialled", firewall.addr);
    wait_for("the client shows it", || {
        here.run(&["status"]).1.contains(&shown)
    });
    let peers = |dir: &Dir| std::fs::read_to_string(dir.path().join("peers")).unwrap_or_default();
    wait_for("the seed is remembered", || peers(&here).contains(&seed));
    assert!(!peers(&there).contains(client.address()));

    let (code, _, error) =
        Dir::new("tcp-busy").run(&[&["node", "--tcp", tcp], &hidden[..]].concat());
    assert!(
        code != 0 && error.contains(&format!("{tcp} (tcp)")),
        "{error}"
    );
}
