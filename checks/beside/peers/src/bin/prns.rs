//! A, relay or B on Prns as a process of its own, for `nodes.py`, which says what is asked of it.
//!
//! Messages go over a link, its session, whose packets B proves with a signature.

use std::collections::BTreeSet;
use std::io::BufRead;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use personal_rns::engine::{SendToLink, SendToLinkPayload, Settlement};
use personal_rns::prelude::*;
use personal_rns::routing::delivery::Delivery;
use tokio::sync::mpsc;

/// Bytes of a message.
const LEN: usize = 200;

fn destination() -> PreConfiguredDestination<'static> {
    PreConfiguredDestination::Single {
        resource_strategy: ResourceStrategy::AcceptNone,
        maximum_request_bytes: Default::default(),
        app_name: "beside",
        aspects: &["tom"],
        identity: try_generate_identity_secret().unwrap(),
        announce_app_data: b"",
        proof: ProofStrategy::ProveAll,
        link_requests: LinkRequestPolicy::AcceptAll,
        ratchet: RatchetPolicy::NoRatchets,
        request_endpoints: ServeMyRequestEndpoints::No,
    }
}

/// The lines of the standard input, read by a thread: the node goes on meanwhile.
fn asked() -> mpsc::UnboundedReceiver<String> {
    let (tx, rx) = mpsc::unbounded_channel();
    std::thread::spawn(move || {
        for line in std::io::stdin().lock().lines() {
            tx.send(line.unwrap()).unwrap();
        }
    });
    rx
}

async fn relay() {
    let server = TcpServer::bind("127.0.0.1:0").await.unwrap();
    println!("{}", server.local_addr().unwrap());
    let node = PrnsNode::new(PrnsNodeRecipe {
        transport_identity: Some(try_generate_identity_secret().unwrap()),
        pre_configured_destinations: [destination()],
        app_state: (),
        storage: GrowableHeap,
        request_endpoints: request_endpoints![],
        on_event: |_event, _state| {},
        interfaces: ManuallyAttached,
        persistence: NoPersistence,
    });
    let _server = node.handle().supervise(server);
    let mut asked = asked();
    tokio::select! {
        _ = node.run() => panic!("the node ended"),
        _ = asked.recv() => {}
    }
}

async fn sink(relay: String) {
    let here = destination();
    let address = here.destination_hash().unwrap();
    let hex: String = address
        .as_bytes()
        .iter()
        .map(|b| format!("{b:02x}"))
        .collect();
    println!("{hex}");
    let came = Arc::new(Mutex::new(BTreeSet::new()));
    let count = came.clone();
    let interface = TcpClientInterface::new(relay);
    let node = PrnsNode::new(PrnsNodeRecipe {
        transport_identity: None,
        pre_configured_destinations: [here],
        app_state: (),
        storage: GrowableHeap,
        request_endpoints: request_endpoints![],
        on_event: move |event, _state| {
            if let PrnsEvent::Message(Message::Delivered(Delivery::Link(it))) = event {
                assert_eq!(it.plaintext.len(), LEN);
                let number = *it.plaintext.first_chunk::<4>().unwrap();
                came.lock().unwrap().insert(number);
            }
        },
        interfaces: move |node: &PrnsNodeHandle| {
            node.attach(interface);
        },
        persistence: NoPersistence,
    });
    let handle = node.handle();
    let answer = async {
        let mut asked = asked();
        let mut pace = tokio::time::interval(Duration::from_millis(500));
        let mut known = false;
        loop {
            tokio::select! {
                // Announced until somebody knows the way.
                _ = pace.tick(), if !known => {
                    handle.issue(PrnsCommand::AnnounceNow(AnnounceNow {
                        destination: address,
                        target: AnnounceTarget::AllInterfaces,
                        app_data: AnnounceAppData::Registered,
                    }));
                }
                line = asked.recv() => {
                    if line.is_none() {
                        return;
                    }
                    known = true;
                    println!("{}", count.lock().unwrap().len());
                }
            }
        }
    };
    tokio::select! {
        _ = node.run() => panic!("the node ended"),
        () = answer => {}
    }
}

enum Said {
    Heard(DestinationHash),
    Settled(Settlement),
}

async fn source(relay: String, to: String) {
    let (tx, mut events) = mpsc::unbounded_channel();
    let interface = TcpClientInterface::new(relay);
    let node = PrnsNode::new(PrnsNodeRecipe {
        transport_identity: None,
        pre_configured_destinations: [destination()],
        app_state: (),
        storage: GrowableHeap,
        request_endpoints: request_endpoints![],
        on_event: move |event, _state| {
            let said = match event {
                PrnsEvent::Diagnostic(Diagnostic::AnnounceHeard { destination, .. }) => {
                    Said::Heard(destination)
                }
                PrnsEvent::Diagnostic(Diagnostic::CommandSettled { settlement, .. }) => {
                    Said::Settled(settlement)
                }
                _ => return,
            };
            let _ended = tx.send(said);
        },
        interfaces: move |node: &PrnsNodeHandle| {
            node.attach(interface);
        },
        persistence: NoPersistence,
    });
    let handle = node.handle();
    let work = async {
        let there = loop {
            if let Said::Heard(there) = events.recv().await.unwrap() {
                let hex: String = there
                    .as_bytes()
                    .iter()
                    .map(|b| format!("{b:02x}"))
                    .collect();
                if hex == to {
                    break there;
                }
            }
        };
        let link_id = handle.establish_link(there).await.unwrap();
        println!("ready");
        let mut asked = asked();
        let mut number = 0u32;
        while let Some(line) = asked.recv().await {
            let (window, count) = line.split_once(' ').unwrap();
            let (window, count): (u32, u32) = (window.parse().unwrap(), count.parse().unwrap());
            let (mut sent, mut proven) = (0, 0);
            while proven < count {
                while sent < count && sent - proven < window {
                    let mut bytes = [0; LEN];
                    bytes[..4].copy_from_slice(&number.to_le_bytes());
                    let payload = SendToLinkPayload::from_slice(&bytes).unwrap();
                    let send = PrnsCommand::SendToLink(SendToLink { link_id, payload });
                    handle.issue(send).unwrap();
                    (number, sent) = (number + 1, sent + 1);
                }
                if let Said::Settled(Settlement::SendToLink(result)) = events.recv().await.unwrap()
                {
                    result.unwrap();
                    proven += 1;
                }
            }
            println!("{count}");
        }
    };
    tokio::select! {
        _ = node.run() => panic!("the node ended"),
        () = work => {}
    }
}

// With more threads a message costs it more.
#[tokio::main(flavor = "current_thread")]
async fn main() {
    let mut args = std::env::args().skip(1);
    let mut next = || args.next().expect("relay, sink RELAY or source RELAY SINK");
    match &*next() {
        "relay" => relay().await,
        "sink" => sink(next()).await,
        "source" => source(next(), next()).await,
        _ => panic!("relay, sink RELAY or source RELAY SINK"),
    }
}
