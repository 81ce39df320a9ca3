//! A redial carries the waiting message in its first flight.

#[path = "../../quinn/tests/common/proxy.rs"]
mod proxy;

use std::time::Duration;

use proxy::{Proxy, eventually, replay};
use tokio::time::{sleep, timeout};
use tom::api::Event;
use tom::{Builder, Client, Identity, MessageState, Outgoing, Policy, Settings, TransportConfig};

const PATIENCE: Duration = Duration::from_secs(60);
const IDLE: Duration = Duration::from_secs(3);

fn node(seed: u8) -> Builder {
    // A first message would otherwise wait for the answer to its question.
    let settings = Settings::default().hybrid(Some(Policy::Any));
    Client::builder()
        .settings(settings)
        .identity(Identity::from_seed([seed; 32]))
        .listen(([127, 0, 0, 1], 0).into())
        .advertise(Vec::new())
        .open(false)
        .transport(TransportConfig {
            keep_alive: IDLE / 3,
            idle_timeout: IDLE,
            ..TransportConfig::default()
        })
}

async fn links(node: &Client) -> usize {
    node.report().await.unwrap().links.len()
}

/// The first node keeps a link to the second through the proxy, and has its tickets.
async fn linked() -> (Client, Client, Proxy) {
    let b = node(2).start().await.unwrap();
    let proxy = Proxy::to(b.local_addr()).await;
    let peer = format!("{}@{}", b.address(), proxy.addr).parse().unwrap();
    let a = node(1).peer(peer).start().await.unwrap();
    eventually("they are linked", async || links(&b).await == 1).await;
    sleep(IDLE / 6).await;
    (a, b, proxy)
}

// Covers: QLK-9
#[tokio::test]
async fn the_first_flight_delivers_a_message_once_however_often_it_is_replayed() {
    let (a, b, proxy) = linked().await;
    let mut inbox = b.messages();
    proxy.path().cut = true;
    proxy.path().recorded.clear();
    let mut sending = a.submit(Outgoing::new(b.address(), "once")).await.unwrap();
    eventually("the link ends", async || {
        links(&a).await + links(&b).await == 0
    })
    .await;
    sleep(IDLE / 2).await;
    // The dialler has heard nothing, so this is its first flight.
    let flight = proxy.path().recorded.clone();
    let mut events = b.api_events();
    let _first = replay(&flight, b.local_addr()).await;
    let message = timeout(PATIENCE, inbox.next()).await;
    let message = message.expect("the first flight holds the message");
    assert_eq!(message.unwrap().bytes, b"once");
    // Both while the listener remembers the connection, and afterwards.
    for _ in 0..3 {
        let _again = replay(&flight, b.local_addr()).await;
        assert_eq!(links(&a).await + links(&b).await, 0);
        assert!(timeout(IDLE * 2 / 3, inbox.next()).await.is_err());
    }
    while let Ok(event) = timeout(IDLE / 30, events.next()).await {
        let event = event.unwrap();
        assert!(!matches!(
            event,
            Event::NeighbourUp { .. } | Event::NeighbourDown { .. }
        ));
    }
    proxy.path().cut = false;
    assert_eq!(
        sending.wait(PATIENCE).await.state(),
        MessageState::Delivered
    );
    assert!(timeout(IDLE / 6, inbox.next()).await.is_err());
}

// Covers: QLK-10
#[tokio::test]
async fn a_restarted_peer_rejects_early_data_and_still_gets_hello_and_the_message() {
    let (a, b, proxy) = linked().await;
    let restarted = node(2).start().await.unwrap();
    let (mut inbox, mut events) = (restarted.messages(), restarted.api_events());
    proxy.path().listener = Some(restarted.local_addr());
    let _sending = a.submit(Outgoing::new(b.address(), "again")).await.unwrap();
    let both = async {
        while !matches!(events.next().await.unwrap(), Event::NeighbourUp { .. }) {}
        inbox.next().await.unwrap()
    };
    assert_eq!(timeout(PATIENCE, both).await.unwrap().bytes, b"again");
}
