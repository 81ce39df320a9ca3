//! Services, streams and ports of the library, between two clients on loopback.

use std::io::ErrorKind;
use std::net::SocketAddr;
use std::task::Poll;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;
use tom::api::{Hex, Outcome, request};
use tom::{Builder, Client, Identity, Outgoing, Port, Service, Stream};

#[path = "../examples/service.rs"]
mod example;

const NAME: &str = "org.example.test";
const PATIENCE: Duration = Duration::from_secs(60);
/// Long enough for what must not happen to happen on loopback.
const MOMENT: Duration = Duration::from_millis(300);

async fn soon<T>(future: impl Future<Output = T>) -> T {
    timeout(PATIENCE, future).await.unwrap()
}

fn node(seed: u8) -> Builder {
    Client::builder()
        .identity(Identity::from_seed([seed; 32]))
        .listen(SocketAddr::from(([127, 0, 0, 1], 0)))
        .advertise(Vec::new())
        .open(false)
}

/// Bob serves Alice.
struct Pair {
    alice: Client,
    bob: Client,
}

impl Pair {
    async fn start() -> Self {
        let bob = node(1).start().await.unwrap();
        let at_bob = format!("{}@{}", bob.address(), bob.local_addr());
        let alice = node(2).peer(at_bob.parse().unwrap()).start().await.unwrap();
        Self { alice, bob }
    }

    async fn serve(&self) -> Result<Service, tom::Error> {
        let serve = request::Serve::new(NAME.into()).allow(vec![self.alice.address().into()]);
        self.bob.serve(serve).await
    }

    /// Alice's end, and Bob's.
    async fn connect(&self) -> (Stream, Stream) {
        let mut service = self.serve().await.unwrap();
        let connect = request::Connect::new(NAME.into())
            .to(vec![self.bob.address().into()])
            .deadline_ms(Some(60_000));
        let stream = self.alice.connect(connect).await.unwrap();
        (stream, soon(service.accept()).await.unwrap().stream)
    }

    fn call(&self, bytes: &[u8]) -> request::Call {
        request::Call::new(NAME.into(), Hex(bytes.into()))
            .to(vec![self.bob.address().into()])
            .deadline_ms(Some(60_000))
    }
}

/// Writes and reads at once, and returns what was read.
async fn exchange(stream: &mut Stream, bytes: &[u8]) -> Vec<u8> {
    let (mut reader, mut writer) = tokio::io::split(stream);
    let mut read = Vec::new();
    let write = async {
        writer.write_all(bytes).await?;
        writer.shutdown().await
    };
    tokio::try_join!(write, reader.read_to_end(&mut read)).unwrap();
    read
}

#[test]
fn the_example_gets_its_reply() {
    example::main().unwrap();
}

#[tokio::test]
async fn a_stream_carries_megabytes_both_ways_at_once() {
    let pair = Pair::start().await;
    let (mut alices, mut bobs) = pair.connect().await;
    assert_eq!(alices.peer(), pair.bob.address());
    assert_eq!(bobs.peer(), pair.alice.address());
    let there: Vec<u8> = (0..1_000_000).flat_map(u32::to_le_bytes).collect();
    let back: Vec<u8> = (0..800_000).flat_map(u32::to_be_bytes).collect();
    let both = async { tokio::join!(exchange(&mut alices, &there), exchange(&mut bobs, &back)) };
    assert!(soon(both).await == (back, there), "the bytes differ");
}

#[tokio::test]
async fn finish_returns_only_after_the_reader_has_read_all() {
    let pair = Pair::start().await;
    let (mut alices, mut bobs) = pair.connect().await;
    alices.write_all(b"all of it").await.unwrap();
    assert!(timeout(MOMENT, alices.finish()).await.is_err());
    let mut read = Vec::new();
    soon(bobs.read_to_end(&mut read)).await.unwrap();
    assert_eq!(read, b"all of it");
    soon(alices.finish()).await.unwrap();
}

#[tokio::test]
async fn finish_fails_if_the_reader_leaves_first() {
    let pair = Pair::start().await;
    let (mut alices, bobs) = pair.connect().await;
    alices.write_all(b"never read").await.unwrap();
    alices.shutdown().await.unwrap();
    assert!(timeout(MOMENT, alices.finish()).await.is_err());
    drop(bobs);
    let error = soon(alices.finish()).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::ConnectionReset);
}

#[tokio::test]
async fn a_dropped_stream_gives_an_error_and_no_end_of_file() {
    let pair = Pair::start().await;
    let (mut alices, mut bobs) = pair.connect().await;
    alices.write_all(b"half").await.unwrap();
    soon(bobs.read_exact(&mut [0; 4])).await.unwrap();
    drop(alices);
    for _ in 0..2 {
        let error = soon(bobs.read(&mut [0; 4])).await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::ConnectionReset);
    }
}

#[tokio::test]
async fn a_cancelled_accept_loses_nothing() {
    let pair = Pair::start().await;
    let mut service = pair.serve().await.unwrap();
    let provider = async {
        // Each `accept` is polled once and dropped, so the call arrives while none waits.
        let incoming = loop {
            let mut accept = std::pin::pin!(service.accept());
            let once = std::future::poll_fn(|cx| Poll::Ready(accept.as_mut().poll(cx)));
            if let Poll::Ready(incoming) = once.await {
                break incoming.unwrap();
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        };
        assert_eq!(incoming.from, pair.alice.address());
        assert_eq!(incoming.request.as_deref(), Some(&b"ping"[..]));
        incoming.reply("pong").await.unwrap();
    };
    let call = pair.alice.call_service(pair.call(b"ping"));
    let (called, ()) = soon(async { tokio::join!(call, provider) }).await;
    let called = called.unwrap();
    assert_eq!(called.outcome, Outcome::Replied);
    assert_eq!(called.hex.0, b"pong");
}

#[tokio::test]
async fn a_dropped_service_frees_its_name() {
    let pair = Pair::start().await;
    let mut service = pair.serve().await.unwrap();
    assert!(pair.serve().await.is_err());
    assert!(timeout(MOMENT, service.accept()).await.is_err());
    drop(service);
    drop(pair.serve().await.unwrap());
    let called = pair.alice.call_service(pair.call(b"")).await.unwrap();
    assert_eq!(called.outcome, Outcome::Refused);
}

#[tokio::test]
async fn a_message_comes_only_to_the_readers_of_its_port() {
    let Pair { alice, bob } = Pair::start().await;
    let open = request::OpenPort::new(NAME.into()).allow(vec![alice.address().into()]);
    bob.call(open).await.unwrap();
    let port = Port::named(NAME).unwrap();
    let named = Outgoing::new(bob.address(), "named").port(port);
    for message in [named, Outgoing::new(bob.address(), "default")] {
        alice.submit(message).await.unwrap();
    }
    assert_eq!(soon(bob.messages().next()).await.unwrap().text(), "default");
    let message = soon(bob.messages_on(port).next()).await.unwrap();
    assert_eq!((&*message.text(), message.port), ("named", port));
}
