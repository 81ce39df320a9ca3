//! What a loop confirms at a node with a store.
// Covers: DRV-50
#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

use futures_util::FutureExt;
use tokio::sync::oneshot;

use crate::message::tests::on_loopback;
use crate::store::testing::Place;
use crate::{Client, Messages, Peer};

async fn start(place: &Place) -> Client {
    on_loopback(1).store(place.path()).start().await.unwrap()
}

/// The messages `a`, `b` and `c` wait, and their sender has its proofs.
async fn with_mail(place: &Place) -> Client {
    let node = start(place).await;
    let peer = Peer::at(node.address(), &[node.local_addr()]);
    let sender = on_loopback(2).peer(peer).start().await.unwrap();
    for text in ["a", "b", "c"] {
        let _proven = sender.deliver(node.address(), text).await.unwrap();
    }
    node
}

async fn next(messages: &mut Messages) -> String {
    messages.next().await.unwrap().text().into_owned()
}

async fn first_after_restart(node: Client, place: &Place) -> String {
    node.shutdown().await;
    next(&mut start(place).await.messages()).await
}

#[tokio::test]
async fn asking_for_the_next_and_shutting_down_confirm() {
    let place = Place::new("loop-confirms");
    let node = with_mail(&place).await;
    let mut messages = node.messages();
    assert_eq!(next(&mut messages).await, "a");
    assert_eq!(next(&mut messages).await, "b");
    assert_eq!(first_after_restart(node, &place).await, "c");
}

#[tokio::test]
async fn a_dropped_stream_confirms_nothing_even_if_the_node_is_then_shut_down() {
    let place = Place::new("loop-dropped");
    let node = with_mail(&place).await;
    for _ in 0..2 {
        assert_eq!(next(&mut node.messages()).await, "a");
    }
    assert_eq!(first_after_restart(node, &place).await, "a");
}

#[tokio::test]
async fn a_clone_confirms_no_message_of_its_original() {
    let place = Place::new("loop-cloned");
    let node = with_mail(&place).await;
    let mut first = node.messages();
    assert_eq!(next(&mut first).await, "a");
    let mut second = first.clone();
    assert_eq!(next(&mut second).await, "b");
    drop(first);
    assert_eq!(next(&mut second).await, "a");
}

#[tokio::test]
async fn a_shutdown_confirms_the_message_of_another_task_only_if_that_finishes_it() {
    for (finishes, left) in [(true, "b"), (false, "a")] {
        let place = Place::new(&format!("loop-of-another-task-{finishes}"));
        let node = with_mail(&place).await;
        let mut messages = node.messages();
        let (begin, has_begun) = oneshot::channel();
        let (resume, resumed) = oneshot::channel();
        let worker = tokio::spawn(async move {
            begin.send(next(&mut messages).await).unwrap();
            resumed.await.unwrap();
            if finishes {
                assert!(messages.next().await.is_none());
            }
        });
        assert_eq!(has_begun.await.unwrap(), "a");
        let mut restart = Box::pin(first_after_restart(node, &place));
        assert!(restart.as_mut().now_or_never().is_none());
        resume.send(()).unwrap();
        assert_eq!(restart.await, left);
        worker.await.unwrap();
    }
}
