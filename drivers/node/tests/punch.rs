//! Nodes that meet through a relay get a direct link, whichever links they speak. `checks/natlab` adds the NATs.

use std::time::Duration;

use tokio::time::{sleep, timeout};
use tom::{Address, Client};

use crate::noise::{HERE, at, builder, foreign};

async fn linked(node: &Client, peer: Address) {
    let wait = async {
        while !node
            .report()
            .await
            .unwrap()
            .links
            .iter()
            .any(|link| link.peer == peer)
        {
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(Duration::from_secs(60), wait).await.unwrap();
}

#[tokio::test]
async fn a_node_with_noise_and_one_without_quic_link_directly_whoever_writes() {
    for writes in [true, false] {
        let relay = builder().noise(HERE.into()).start().await.unwrap();
        let noise = relay.report().await.unwrap().noise.unwrap();
        let small = foreign(vec![(relay.address(), vec![noise])]);
        let node = builder()
            .noise(HERE.into())
            .peer(at(&relay, relay.local_addr()));
        let node = node.start().await.unwrap();
        linked(&relay, small.address()).await;
        linked(&relay, node.address()).await;
        let mut messages = node.messages();
        let talk = async {
            loop {
                if writes {
                    let _ = tokio::join!(node.send(small.address(), b"hi"), small.next());
                } else {
                    let _ = tokio::join!(small.send_message(node.address(), "hi"), messages.next());
                }
                sleep(Duration::from_millis(100)).await;
            }
        };
        tokio::select! {
            () = linked(&node, small.address()) => {}
            () = talk => {}
        }
    }
}
