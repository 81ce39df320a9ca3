//! The library `tom`: `deliver`, the vocabulary of requests and events, broadcasts and services.

use std::time::Duration;

use tom::api::{Event, Hex, Outcome, Reply, request};
use tom::{Builder, Client, Error, Identity, MessageState};

fn builder() -> Builder {
    Client::builder()
        .identity(Identity::generate().unwrap())
        .listen("127.0.0.1:0".parse().unwrap())
        .lan_when_alone(false)
        .open(true)
        .max_waiting(100, 1_000_000)
        .patience(Duration::from_secs(40))
}

pub fn run() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.unwrap().block_on(talk()).unwrap();
}

async fn talk() -> Result<(), Error> {
    let ann = builder().start().await?;
    let ben = builder().name("Ben").start().await?;
    let invite = request::Invite::new().at(vec![ben.local_addr().to_string()]);
    let Reply::Invite(made) = ben.call(invite).await? else {
        panic!("no invite");
    };

    let mut messages = ben.messages();
    // Without a store, Ben proves a message only once he has taken it.
    let mut take = async || messages.next_held().await.unwrap().take_for_good().await;
    let (delivery, taken) = tokio::join!(ann.deliver(&made.invite, "hello"), take());
    assert!(delivery?.is_delivered());
    taken?;

    let mut events = ann.api_events();
    let submit = request::Submit::new(ben.address().into(), Hex(b"hi".into())).life_s(Some(600));
    assert!(matches!(ann.call(submit).await?, Reply::Submitted(_)));
    take().await?;
    loop {
        match events.next().await.unwrap() {
            Event::Message { state, .. } if state == MessageState::Delivered.into() => break,
            _ => {}
        }
    }

    let mut broadcasts = ben.broadcasts();
    ann.call(request::Broadcast::new(Hex(b"to all".into()))).await?;
    assert_eq!(broadcasts.next().await.unwrap().neighbour, ann.address());

    let shout = request::Serve::new("shout".into()).allow(vec![ann.address().into()]);
    let mut service = ben.serve(shout).await?;
    let answer = async {
        let call = service.accept().await?;
        let loud = call.request.as_deref().unwrap().to_ascii_uppercase();
        call.reply(loud).await
    };
    let call = request::Call::new("shout".into(), Hex(b"hello".into()));
    let call = call.to(vec![ben.address().into()]).deadline_ms(Some(40_000));
    let (called, answered) = tokio::join!(ann.call_service(call), answer);
    answered?;
    let called = called?;
    match called.outcome {
        Outcome::Replied => assert_eq!(called.hex.0, b"HELLO"),
        Outcome::Refused | Outcome::Unknown => panic!("no reply"),
    }

    let hasty = builder().patience(Duration::from_millis(100)).start().await?;
    let absent = "tom1qzqnjacw4p73wh6k5d2xds6v0mxvhrv2jx6wudazthmq7ku0exeegt4u2s4";
    assert!(matches!(hasty.deliver(absent, "lost").await, Err(Error::Unproven { .. })));
    for node in [hasty, ben, ann] {
        node.shutdown().await;
    }
    Ok(())
}
