//! Two clients and a relay: messages, receipts and back-pressure, on real sockets.
#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

use std::net::SocketAddr;
use std::time::Duration;

use futures_util::FutureExt;
use tom_tokio::api::Event;
use tom_tokio::{Client, Identity, MessageState, Outgoing, Peer};

const PATIENCE: Duration = Duration::from_secs(60);

// Programs may take these across `catch_unwind`.
const _: () = {
    const fn is_unwind_safe<T: std::panic::UnwindSafe + std::panic::RefUnwindSafe>() {}
    is_unwind_safe::<(
        Client,
        tom_tokio::Messages,
        tom_tokio::Stream,
        tom_quinn::Events,
    )>();
};

async fn client(seed: u8, peers: &[&Peer]) -> Client {
    let mut builder = Client::builder()
        .patience(PATIENCE)
        .identity(Identity::from_seed([seed; 32]))
        .listen(SocketAddr::from(([127, 0, 0, 1], 0)))
        .advertise(Vec::new())
        .open(false);
    for peer in peers {
        builder = builder.peer((*peer).clone());
    }
    builder.start().await.unwrap()
}

fn at(client: &Client) -> Peer {
    format!("{}@{}", client.address(), client.local_addr())
        .parse()
        .unwrap()
}

async fn linked(client: &Client, count: usize) {
    for _ in 0..6_000 {
        if client.report().await.unwrap().links.len() >= count {
            return;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    panic!("no link");
}

#[tokio::test]
async fn a_lone_message_is_accepted_without_a_change_of_task() {
    let b = client(2, &[]).await;
    let a = client(1, &[&at(&b)]).await;
    let mut at_b = b.messages();
    let absent = Identity::from_seed([3; 32]).address();
    let _waiting = a.submit(Outgoing::new(absent, "later")).await.unwrap();
    for _ in 0..2 {
        let (sent, _) = tokio::join!(a.send(b.address(), "in turn"), at_b.next());
        assert!(sent.unwrap().is_delivered());
    }
    // This runtime has one thread, so the pump's task cannot run meanwhile.
    let submit = || a.submit(Outgoing::new(b.address(), "now")).now_or_never();
    assert!(matches!(submit(), Some(Ok(_))));
    assert!(submit().is_none(), "a burst shares the pump's next round");
}

#[tokio::test]
async fn two_clients_exchange_over_a_relay() {
    let relay = client(1, &[]).await;
    let (a, b) = (
        client(2, &[&at(&relay)]).await,
        client(3, &[&at(&relay)]).await,
    );
    linked(&relay, 2).await;
    let (mut at_a, mut at_b) = (a.messages(), b.messages());
    let mut events = a.api_events();
    let mut sending = a.submit(Outgoing::new(b.address(), "there")).await.unwrap();
    let message = at_b.next().await.unwrap();
    assert_eq!(
        (message.from, &*message.bytes),
        (a.address(), &b"there"[..])
    );
    assert_eq!(message.neighbour, relay.address());
    assert_eq!(
        sending.wait(PATIENCE).await.state(),
        MessageState::Delivered
    );
    message.read().await.unwrap();
    let read = (sending.id(), MessageState::Read);
    while !matches!(events.next().await.unwrap(), Event::Message { id, state, .. } if (id, state.0) == read)
    {
    }
    let (back, message) = tokio::join!(b.send(a.address(), "and back"), at_a.next());
    assert!(back.unwrap().is_delivered());
    assert_eq!(message.unwrap().text(), "and back");
    let path = a.message_path(sending.id()).await.unwrap().unwrap();
    assert_eq!(
        path.attempts().last().unwrap().neighbour,
        relay.address().handle()
    );
}

/// DRV-12: taken is what the application says is taken.
#[tokio::test]
async fn what_no_application_takes_is_not_acknowledged() {
    let b = client(5, &[]).await;
    let a = client(4, &[&at(&b)]).await;
    linked(&a, 1).await;
    let mut sending = a
        .submit(Outgoing::new(b.address(), "hold me"))
        .await
        .unwrap();
    let mut messages = b.messages();
    let held = messages.next_held().await.unwrap();
    assert!(
        !sending
            .wait(Duration::from_millis(700))
            .await
            .is_delivered()
    );
    // Put back, it is the next one again; only taking it acknowledges it.
    drop(held);
    assert!(
        !sending
            .wait(Duration::from_millis(300))
            .await
            .is_delivered()
    );
    let message = messages.next_held().await.unwrap().take();
    assert_eq!(message.text(), "hold me");
    assert!(sending.wait(PATIENCE).await.is_delivered());
}

#[tokio::test]
async fn a_slow_application_loses_nothing_and_holds_senders_back() {
    let b = client(7, &[]).await;
    let a = client(6, &[&at(&b)]).await;
    linked(&a, 1).await;
    const COUNT: u32 = 3_000;
    let address = b.address();
    let sender = tokio::spawn(async move {
        let mut open = Vec::new();
        for n in 0..COUNT {
            open.push(
                a.submit(Outgoing::new(address, n.to_le_bytes()))
                    .await
                    .unwrap(),
            );
        }
        for mut sending in open {
            assert!(sending.wait(Duration::from_secs(60)).await.is_delivered());
        }
        a.report().await.unwrap()
    });
    tokio::time::sleep(Duration::from_millis(500)).await;
    assert!(
        !sender.is_finished(),
        "the outbox holds at most 1,024: the sender must wait"
    );
    let mut messages = b.messages();
    let mut seen = vec![0; COUNT as usize];
    for _ in 0..COUNT {
        let message = messages.next().await.unwrap();
        seen[u32::from_le_bytes(message.bytes.try_into().unwrap()) as usize] += 1;
    }
    assert!(seen.iter().all(|count| *count == 1), "each once");
    assert_eq!(sender.await.unwrap().stats.delivered, u64::from(COUNT));
}

#[tokio::test]
async fn long_messages_travel_and_longer_ones_are_refused() {
    let b = client(9, &[]).await;
    let a = client(8, &[&at(&b)]).await;
    linked(&a, 1).await;
    let mut messages = b.messages();
    for len in [0, 1, 1_200, 5_000, 61_440] {
        let bytes = vec![7; len];
        let (sent, message) = tokio::join!(a.send(b.address(), &bytes), messages.next());
        assert!(sent.unwrap().is_delivered(), "{len}");
        assert_eq!(message.unwrap().bytes, bytes);
    }
    let refused = a.send(b.address(), vec![7; 65_536]).await.unwrap_err();
    assert!(matches!(refused, tom_tokio::Error::Refused(_)), "{refused}");
    assert!(refused.to_string().contains("too long"), "{refused}");
}
