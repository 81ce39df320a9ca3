//! Which ways of reading a message prove it while the disk hangs. Spec DRV-48.
#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

use std::net::SocketAddr;
use std::sync::mpsc;
use std::time::Duration;

use futures_util::FutureExt;
use tokio::sync::oneshot;

use crate::store::testing::Place;
use crate::{Builder, Client, Identity, Outgoing, Peer, Sending};

const PATIENCE: Duration = Duration::from_secs(60);

pub(super) fn on_loopback(seed: u8) -> Builder {
    Client::builder()
        .identity(Identity::from_seed([seed; 32]))
        .patience(PATIENCE)
        .listen(SocketAddr::from(([127, 0, 0, 1], 0)))
        .advertise(Vec::new())
        .open(false)
}

struct Pair {
    sender: Client,
    reader: Client,
}

impl Pair {
    /// The two have a session.
    async fn new(place: &Place) -> Self {
        let reader = on_loopback(1).store(place.path()).start().await.unwrap();
        let peer = Peer::at(reader.address(), &[reader.local_addr()]);
        let sender = on_loopback(2).peer(peer).start().await.unwrap();
        let pair = Self { sender, reader };
        loop {
            let mut sending = pair.send().await;
            let message = pair.hold().await.take_for_good().await.unwrap();
            assert!(sending.wait(PATIENCE).await.is_delivered());
            if message.in_session {
                return pair;
            }
        }
    }

    async fn send(&self) -> Sending {
        let message = Outgoing::new(self.reader.address(), "hi");
        self.sender.submit(message).await.unwrap()
    }

    async fn hold(&self) -> super::Held {
        self.reader.messages().next_held().await.unwrap()
    }

    /// The store's thread stands still until the result is dropped.
    async fn hang_disk(&self) -> mpsc::Sender<()> {
        let (resume, resumed) = mpsc::channel();
        let (hangs, has_hung) = oneshot::channel();
        let hang = move || {
            hangs.send(()).unwrap();
            resumed.recv().unwrap_err();
        };
        let begun = self
            .reader
            .in_pump(|pump| pump.store.as_ref().unwrap().then(hang));
        begun.await.unwrap();
        has_hung.await.unwrap();
        resume
    }

    /// Whether a message is proven without the disk, once `read` has confirmed it.
    async fn is_proven_without_disk(&self, read: impl Future<Output = ()>) -> bool {
        let resume = self.hang_disk().await;
        let mut sending = self.send().await;
        read.await;
        while self.reader.inner.inbox.waiting() > 0 {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        // Proofs leave in the order of the confirmations, so the first cannot come after this one.
        let mut later = self.send().await;
        self.hold().await.take_handled();
        assert!(later.wait(PATIENCE).await.is_delivered());
        let is_proven = sending.wait(Duration::ZERO).await.is_delivered();
        drop(resume);
        assert!(sending.wait(PATIENCE).await.is_delivered());
        is_proven
    }
}

// Covers: DRV-48
#[tokio::test]
async fn in_a_program_only_take_handled_proves_without_the_disk() {
    let place = Place::new("ways-of-the-library");
    let pair = Pair::new(&place).await;
    let handled = async { pair.hold().await.take_handled() };
    assert!(pair.is_proven_without_disk(handled).await);
    let next = async {
        let mut messages = pair.reader.messages();
        messages.next().await.unwrap();
        assert!(messages.next().now_or_never().is_none());
    };
    assert!(!pair.is_proven_without_disk(next).await);
    let take = async { _ = pair.hold().await.take() };
    assert!(!pair.is_proven_without_disk(take).await);
    let for_good = async { assert!(pair.hold().await.take_for_good().now_or_never().is_none()) };
    assert!(!pair.is_proven_without_disk(for_good).await);
}

// Covers: DRV-48
#[cfg(all(unix, feature = "local-api"))]
#[tokio::test]
async fn in_the_local_api_only_handled_proves_without_the_disk() {
    use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

    let place = Place::new("ways-of-the-api");
    let pair = Pair::new(&place).await;
    let dir = place.path().parent().unwrap();
    let _served = pair.reader.serve_local_api(dir).unwrap();
    let listen = r#"{"do":"listen","confirm":true}"#;
    for (taken, is_early) in [
        (r#"{"do":"taken","handled":true}"#, true),
        (r#"{"do":"taken","handled":false}"#, false),
        (r#"{"do":"taken"}"#, false),
    ] {
        let read = async {
            let socket = crate::local_api::socket(dir);
            let mut node = BufReader::new(tokio::net::UnixStream::connect(socket).await.unwrap());
            node.write_all(format!("{listen}\n").as_bytes())
                .await
                .unwrap();
            let mut lines = String::new();
            while !lines.contains("\"message\"") {
                assert!(node.read_line(&mut lines).await.unwrap() > 0);
            }
            node.write_all(format!("{taken}\n").as_bytes())
                .await
                .unwrap();
        };
        let is_proven = pair.is_proven_without_disk(read).await;
        assert_eq!(is_proven, is_early, "{taken}");
    }
}
