//! A, relay or B as a process of its own, for `checks/beside/nodes.py`, which says what is asked of it.
#![expect(clippy::unwrap_used, reason = "a bench may fail loudly")]

use std::cell::Cell;
use std::net::SocketAddr;
use std::rc::Rc;

use async_executor::LocalExecutor;
use async_io::block_on;
use tom_core::Settings;
use tom_core::api::MessageState;
use tom_core::identity::PublicKey;
use tom_smol::{Client, Driver, Identity, Options};

/// Bytes of a message.
const LEN: usize = 200;

/// A node whose contacts cannot dial it: what is to cross the relay does.
fn node(relay: Option<&str>) -> (Client, Driver) {
    let peer = relay.map(|relay| {
        let (who, at) = relay.split_once('@').unwrap();
        (who.parse().unwrap(), vec![at.parse().unwrap()])
    });
    let settings = Options::default()
        .listen(SocketAddr::from(([127, 0, 0, 1], 0)))
        .peers(peer.into_iter().collect())
        .advertise(Some(Vec::new()))
        .engine(Settings::default().tell_seen(false));
    Driver::bind(Identity::generate().unwrap(), settings).unwrap()
}

/// The lines of the standard input, read by a thread: the node goes on meanwhile.
fn asked() -> async_channel::Receiver<String> {
    let (tx, rx) = async_channel::unbounded();
    std::thread::spawn(move || {
        for line in std::io::stdin().lines() {
            tx.try_send(line.unwrap()).unwrap();
        }
    });
    rx
}

async fn relay(client: Client) {
    println!("{}@{}", client.address(), client.local_addr());
    let _end = asked().recv().await;
}

async fn sink(client: Client, local: &LocalExecutor<'_>) {
    println!("{}", client.address());
    let came = Rc::new(Cell::new(0));
    let count = came.clone();
    let take = local.spawn(async move {
        let mut seen = std::collections::BTreeSet::new();
        while let Some(message) = client.next().await {
            assert_eq!(message.bytes.len(), LEN);
            let number = u32::from_le_bytes(*message.bytes.first_chunk().unwrap());
            assert!(seen.insert(number), "message {number} came twice");
            count.set(seen.len());
        }
    });
    take.detach();
    let asked = asked();
    while asked.recv().await.is_ok() {
        println!("{}", came.get());
    }
}

async fn source(client: Client, to: PublicKey, local: &LocalExecutor<'_>) {
    println!("ready");
    let next = Rc::new(Cell::new(0u32));
    let asked = asked();
    while let Ok(line) = asked.recv().await {
        let (window, count) = line.split_once(' ').unwrap();
        let end = next.get() + count.parse::<u32>().unwrap();
        let senders: Vec<_> = (0..window.parse().unwrap())
            .map(|_| {
                let (client, next) = (client.clone(), next.clone());
                local.spawn(async move {
                    let mut bytes = vec![0; LEN];
                    while next.get() < end {
                        let number = next.replace(next.get() + 1);
                        bytes[..4].copy_from_slice(&number.to_le_bytes());
                        let state = client.send_message(to, bytes.clone()).await.unwrap();
                        assert_eq!(state, MessageState::Delivered, "message {number}");
                    }
                })
            })
            .collect();
        for sender in senders {
            sender.await;
        }
        let links = client.status().await.unwrap().links;
        assert_eq!(links.len(), 1, "there is a way past the relay");
        println!("{count}");
    }
}

fn main() {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let args: Vec<&str> = args.iter().map(String::as_str).collect();
    let (client, driver) = node(args.get(1).copied());
    let local = LocalExecutor::new();
    local.spawn(driver.run()).detach();
    block_on(local.run(async {
        match args[..] {
            ["relay"] => relay(client).await,
            ["sink", _] => sink(client, &local).await,
            ["source", _, to] => source(client, to.parse().unwrap(), &local).await,
            _ => panic!("relay, sink RELAY or source RELAY SINK"),
        }
    }));
}
