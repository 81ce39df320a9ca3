//! Messages through the command's nodes: a relay that comes back, and commands beside a running node.

use std::net::SocketAddr;
use std::time::Duration;

use crate::common::{Dir, Node, fixed_address, run};
use tom::{Client, Identity, Outgoing, Peer};

const PATIENCE: Duration = Duration::from_secs(60);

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
async fn a_relay_that_restarts_is_found_again() {
    let dir = Dir::new("restart");
    let listen = fixed_address().to_string();
    let relay = Node::start(&dir, &["--listen", &listen, "--advertise", "none"]);
    let peer: Peer = relay.peer.parse().unwrap();
    let (a, b) = (client(10, &[&peer]).await, client(11, &[&peer]).await);
    linked(&a, 1).await;
    linked(&b, 1).await;
    let mut messages = b.messages();
    let (first, _) = tokio::join!(a.send(b.address(), "before"), messages.next());
    assert!(first.unwrap().is_delivered());
    drop(relay);
    let mut sending = a
        .submit(Outgoing::new(b.address(), "meanwhile"))
        .await
        .unwrap();
    tokio::time::sleep(Duration::from_millis(500)).await;
    let _relay = Node::start(&dir, &["--listen", &listen, "--advertise", "none"]);
    let limit = Duration::from_secs(40);
    let (delivery, message) = tokio::join!(sending.wait(limit), messages.next());
    assert!(delivery.is_delivered(), "{delivery:?}");
    assert_eq!(message.unwrap().text(), "meanwhile");
}

#[tokio::test]
async fn the_commands_speak_to_the_running_node() {
    let (relay_dir, a_dir, b_dir) = (Dir::new("cmd-r"), Dir::new("cmd-a"), Dir::new("cmd-b"));
    let relay = Node::start(&relay_dir, &["--listen", "127.0.0.1:0"]);
    let b = Node::start(&b_dir, &["--listen", "127.0.0.1:0", "--peer", &relay.peer]);
    let b_address = b.peer.split('@').next().unwrap().to_owned();
    let listening = std::thread::spawn({
        let dir = b_dir.text().to_owned();
        move || run(&["--data", &dir, "--json", "listen", "--count", "1"])
    });
    // A has no node running: `send` is one for as long as it takes.
    let send = [
        "--data",
        a_dir.text(),
        "send",
        "--wait",
        "60",
        &b_address,
        "hello",
        "--peer",
        &relay.peer,
    ];
    let (code, out, err) = run(&send);
    assert_eq!(code, 0, "{out}{err}");
    assert!(out.starts_with("delivered in"), "{out}");
    let (code, out, _) = listening.join().unwrap();
    assert_eq!(code, 0);
    let message: serde_json::Value = serde_json::from_str(&out).unwrap();
    assert_eq!(message["text"], "hello");
    // With a node running, its peers are not given again.
    let (code, _, err) = b_dir.run(&["send", &b_address, "x", "--peer", &relay.peer]);
    assert_eq!(code, 2);
    assert!(err.contains("leave out --peer"), "{err}");
}
