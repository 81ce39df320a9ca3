//! Nodes over real sockets.
#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

use std::collections::BTreeSet;
use std::net::{SocketAddr, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::common::{HERE, at, linked, settings, start, within};
use tom_core::api::{MessageState, Policy, Protection};
use tom_core::error::{Misuse, Refusal};
use tom_smol::{Client, Error};

/// Messages each way while an address changes.
const COUNT: u32 = 400;

#[test]
fn a_message_over_a_relay_is_delivered_and_proven() {
    let relay = start(settings(&[]));
    let [a, b] = [0, 1].map(|_| start(settings(&[at(&relay)])));
    within(20, async {
        linked(&relay, 2).await;
        let proven = async { a.send_message(b.address(), "over there").await.unwrap() };
        let (state, message) = futures_lite::future::zip(proven, b.next()).await;
        let message = message.unwrap();
        assert_eq!(state, MessageState::Delivered);
        assert_eq!(
            (&*message.bytes, message.from),
            (&b"over there"[..], a.address())
        );
        assert!(relay.status().await.unwrap().stats.forwarded > 0);
        assert_eq!(a.status().await.unwrap().links.len(), 1, "no direct link");
    });
}

#[test]
fn a_message_says_its_protection() {
    for (policy, expected) in [
        (Policy::Prefer, Protection::Hybrid),
        (Policy::Any, Protection::Classical),
    ] {
        let a = start(settings(&[]));
        let mut options = settings(&[at(&a)]);
        options.engine = options.engine.hybrid(Some(policy));
        let b = start(options);
        within(20, async {
            linked(&b, 1).await;
            let sent = b.send_message(a.address(), "hello");
            let (_, received) = futures_lite::future::zip(sent, a.next_with_protection()).await;
            assert_eq!(received.unwrap().1, expected);
        });
    }
}

#[test]
fn what_no_packet_holds_is_refused_with_the_longest_there_is() {
    let a = start(settings(&[]));
    let b = start(settings(&[at(&a)]));
    within(20, async {
        linked(&a, 1).await;
        let refused = a.send_message(b.address(), vec![1; 1_067]).await;
        let Err(Error::Refused(Refusal::Misuse(Misuse::TooLong { max: 1_066 }))) = refused else {
            panic!("{refused:?}");
        };
        let sent = a.send_message(b.address(), vec![1; 1_066]);
        let (state, message) = futures_lite::future::zip(sent, b.next()).await;
        assert_eq!(state.unwrap(), MessageState::Delivered);
        assert_eq!(message.unwrap().bytes.len(), 1_066);
    });
}

#[test]
fn contacts_that_met_over_a_relay_find_a_direct_link() {
    let relay = start(settings(&[]));
    let [a, b] = [0, 1].map(|_| {
        let mut settings = settings(&[at(&relay)]);
        settings.advertise = None;
        start(settings)
    });
    within(20, async {
        let talk = async {
            while a.status().await.unwrap().links.len() < 2 {
                assert_eq!(
                    a.send_message(b.address(), "hello").await.unwrap(),
                    MessageState::Delivered
                );
            }
        };
        let listen = async { while b.next().await.is_some() {} };
        futures_lite::FutureExt::or(talk, listen).await;
    });
}

/// An address translator that forgets: the peer behind it shows up at another port.
struct Translator {
    inside: SocketAddr,
    moved: Arc<AtomicBool>,
}

impl Translator {
    fn start(to: SocketAddr) -> Self {
        let bind = || UdpSocket::bind(SocketAddr::from((HERE, 0))).unwrap();
        let (inside, outside) = (bind(), [bind(), bind()]);
        let address = inside.local_addr().unwrap();
        let moved = Arc::new(AtomicBool::new(false));
        let client = Arc::new(std::sync::OnceLock::new());
        for (at, socket) in outside.iter().enumerate() {
            let (socket, back) = (socket.try_clone().unwrap(), inside.try_clone().unwrap());
            let (client, moved) = (client.clone(), moved.clone());
            std::thread::spawn(move || {
                let mut bytes = [0; 2_048];
                while let Ok((len, _)) = socket.recv_from(&mut bytes) {
                    // Nothing gets in at the port that was given up.
                    if moved.load(Ordering::Relaxed) == (at == 1)
                        && let Some(client) = client.get()
                    {
                        let _lost = back.send_to(&bytes[..len], *client);
                    }
                }
            });
        }
        let now = moved.clone();
        std::thread::spawn(move || {
            let mut bytes = [0; 2_048];
            while let Ok((len, from)) = inside.recv_from(&mut bytes) {
                client.get_or_init(|| from);
                let port = &outside[usize::from(now.load(Ordering::Relaxed))];
                let _lost = port.send_to(&bytes[..len], to);
            }
        });
        Self {
            inside: address,
            moved,
        }
    }
}

/// Eight at a time, each proven; `halfway` is told when half of them are.
fn send_all(from: &Client, to: &Client, halfway: &(dyn Fn() + Sync)) {
    std::thread::scope(|scope| {
        for first in 0..8 {
            scope.spawn(move || {
                for number in (first..COUNT).step_by(8) {
                    let sent = from.send_message(to.address(), number.to_le_bytes());
                    assert_eq!(within(30, sent).unwrap(), MessageState::Delivered);
                    if number == COUNT / 2 {
                        halfway();
                    }
                }
            });
        }
    });
}

/// Takes messages until each number has come, and once.
fn take_all(client: &Client) {
    let mut missing: BTreeSet<u32> = (0..COUNT).collect();
    while !missing.is_empty() {
        let message = within(30, client.next()).unwrap();
        let number = u32::from_le_bytes(message.bytes.try_into().unwrap());
        assert!(missing.remove(&number), "{number} came twice");
    }
}

#[test]
fn an_address_that_changes_under_traffic_loses_nothing() {
    let relay = start(settings(&[]));
    let translator = Translator::start(relay.local_addr());
    let a = start(settings(&[(relay.address(), translator.inside)]));
    let b = start(settings(&[at(&relay)]));
    within(20, linked(&relay, 2));
    let place = || {
        let links = within(20, relay.status()).unwrap().links;
        let found = links.iter().find(|(peer, _)| *peer == a.address());
        (links.len(), found.unwrap().1)
    };
    let before = place();
    let moves = || translator.moved.store(true, Ordering::Relaxed);
    std::thread::scope(|scope| {
        scope.spawn(|| send_all(&a, &b, &moves));
        scope.spawn(|| send_all(&b, &a, &|| {}));
        scope.spawn(|| take_all(&a));
        scope.spawn(|| take_all(&b));
    });
    let after = place();
    assert_eq!((before.0, after.0), (2, 2));
    assert_ne!(before.1, after.1, "it did not move");
}
