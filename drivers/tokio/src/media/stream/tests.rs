use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use bytes::{Bytes, BytesMut};
use futures_util::{SinkExt, StreamExt};
use tokio::net::TcpStream;
use tokio_util::codec::Decoder;
use tom_core::entropy::Seed;

use super::connection::{Ends, Order, QUEUE_BYTES};
use super::listen::{MAX_CONNECTIONS, MAX_PER_SOURCE};
use super::wire::{Cobs, MAX_PACKET};
use super::*;
use crate::media::TransportKind::{SecureWebSocket, Tcp, WebSocket};

const HERE: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0);

impl Streams {
    /// For tests of other parts: it neither listens nor dials.
    pub(crate) fn unused() -> Self {
        let identity = Identity::from_seed([1; 32]);
        Self::new(&identity, TcpFallback::Off, &Translator::default()).unwrap()
    }
}

#[test]
fn a_full_queue_blocks_and_asks_once_to_be_woken() {
    let (mut queue, mut orders) = Queue::new();
    for _ in 0..QUEUE_BYTES / 1_024 {
        assert_eq!(queue.send(&[0; 1_024]), SendOutcome::Queued);
    }
    assert_eq!(
        [queue.send(&[0]), queue.send(&[0])],
        [SendOutcome::Blocked; 2]
    );
    assert_eq!(queue.send(&vec![0; MAX_PACKET]), SendOutcome::TooLong);
    let all = std::iter::from_fn(|| orders.try_recv().ok());
    assert_eq!(
        all.filter(|order| matches!(order, Order::ReportWritable))
            .count(),
        1
    );
}

// Covers: NLK-37
#[test]
fn connections_are_bounded_in_all_and_per_source() {
    let quota = Quota::default();
    let one_network = (0..1_000).map(|host| Ipv6Addr::new(0xfd00, 0, 0, 0, host, 0, 0, 1));
    let mut held: Vec<_> = one_network
        .filter_map(|ip| quota.admit(ip.into()))
        .collect();
    assert_eq!(held.len(), MAX_PER_SOURCE);
    held.extend((0..1_000).filter_map(|ip| quota.admit(Ipv4Addr::from_bits(ip).into())));
    assert_eq!(held.len(), MAX_CONNECTIONS);
    held.pop();
    assert!(quota.admit(HERE.ip()).is_some());
}

#[test]
fn tcp_goes_only_to_harmless_ports_of_other_public_machines() {
    let tried = |scope, list: &str| {
        let list: Vec<_> = list.split(' ').map(|addr| addr.parse().unwrap()).collect();
        let targets = dial::targets(scope, &list, &[[11, 0, 0, 9].into()]);
        targets
            .iter()
            .map(|target| target.tcp.to_string())
            .collect::<Vec<_>>()
    };
    let public = |list| tried(TcpFallback::Public, list);
    assert_eq!(public("11.0.0.1:4433"), ["11.0.0.1:4433", "11.0.0.1:443"]);
    assert_eq!(public("11.0.0.1:25 11.0.0.1:443"), ["11.0.0.1:443"]);
    let many = public("11.0.0.1:80 11.0.0.2:80 11.0.0.3:80 11.0.0.4:80");
    assert_eq!(many.len(), dial::MAX_TARGETS);
    let never = "127.0.0.1:80 10.0.0.1:80 [::ffff:10.0.0.1]:80 169.254.0.1:80 100.64.0.1:80 [fd00::1]:80 \
                 192.0.2.7:80 [2001:db8::1]:80 224.0.0.1:80 11.0.0.1:0 11.0.0.9:80";
    assert_eq!(public(never), [""; 0]);
    assert_eq!(tried(TcpFallback::Off, "11.0.0.1:80"), [""; 0]);
    assert_eq!(
        tried(TcpFallback::Any, "127.0.0.1:4433"),
        ["127.0.0.1:4433"]
    );
}

#[test]
fn empty_and_broken_frames_are_skipped() {
    let mut bytes = BytesMut::from(&[0, 1, 0, 4, 7, 0, 2, 8, 0, 2][..]);
    let mut codec = Cobs::new();
    assert_eq!(codec.decode(&mut bytes).unwrap().unwrap(), [8][..]);
    assert_eq!(codec.decode(&mut bytes).unwrap(), None);
}

// Covers: NLK-34, NLK-35
#[tokio::test]
async fn one_listener_reads_each_framing_up_to_the_longest_packet() {
    let (listener, tls) = (listen::bind(HERE).unwrap(), tls::acceptor().unwrap());
    let to = listener.local_addr().unwrap();
    let packet = |len| Bytes::from(vec![0xA1; len]);
    for kind in [Tcp, WebSocket, SecureWebSocket] {
        let client = async {
            let tcp = TcpStream::connect(to).await.unwrap();
            let mut wire = wire::open(tcp, to, None, kind).await.unwrap();
            wire.send(packet(MAX_PACKET)).await.unwrap();
            let _refused = wire.send(packet(MAX_PACKET + 1)).await;
            wire
        };
        let server = async {
            let tcp = listener.accept().await.unwrap().0;
            let (mut wire, seen) = wire::accept(tcp, &tls).await.unwrap();
            assert_eq!(seen, kind);
            assert_eq!(wire.next().await.unwrap().unwrap(), packet(MAX_PACKET));
            assert!(wire.next().await.unwrap().is_err());
        };
        tokio::join!(client, server);
    }
}

#[tokio::test]
async fn a_stream_that_is_closed_before_its_first_datagram_is_no_link_at_the_other_end() {
    let (listener, tls) = (listen::bind(HERE).unwrap(), tls::acceptor().unwrap());
    let to = listener.local_addr().unwrap();
    let (identity, now) = (Identity::from_seed([2; 32]), tom_host::clock::now());
    let (peer, streams) = (identity.address(), Streams::unused());
    let local = Local::new(identity, &Seed::new([2; 32]), now);
    for greets in [true, false] {
        let client = async {
            let tcp = TcpStream::connect(to).await.unwrap();
            let ends = Ends::prepare(&tcp, to).unwrap();
            let wire = (wire::open(tcp, to, None, Tcp).await.unwrap(), Tcp);
            let own = streams.shared.local.clone();
            let mut connection = Connection::handshake(own, Some(peer), wire, ends)
                .await
                .unwrap();
            let (mut queue, orders) = Queue::new();
            if greets {
                assert_eq!(queue.send(b"hello"), SendOutcome::Queued);
            }
            drop(queue);
            let notes = streams.shared.notes.clone();
            connection.run(LinkId(0), orders, notes).await;
        };
        let server = async {
            let (tcp, remote) = listener.accept().await.unwrap();
            let ends = Ends::prepare(&tcp, remote).unwrap();
            let wire = wire::accept(tcp, &tls).await.unwrap();
            let linked = Connection::handshake(local.clone(), None, wire, ends).await;
            assert_eq!(linked.is_ok(), greets);
        };
        tokio::join!(client, server);
    }
}
