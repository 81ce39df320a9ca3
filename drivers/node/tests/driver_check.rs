//! This node as a driver: two of them over QUIC on this machine, led through the phases of the kit.

use std::sync::mpsc;
use std::time::Duration;

use crate::common::{Dir, fixed_address, rebind};
use tokio::runtime::{Builder, Runtime};
use tom::{Client, Identity, Outgoing, Peer};
use tom_core::identity::PublicKey;
use tom_core::time::Span;
use tom_engine::driver_check::{End, Part, Plan, Subject, run};

/// One node on a thread of its own, so that it can stand still alone.
struct House {
    runtime: Runtime,
    client: Client,
    delivered: mpsc::Receiver<Vec<u8>>,
}

#[derive(Default)]
struct Two {
    houses: [Option<House>; 2],
    ports: [u16; 2],
    /// What the application of a node that was stopped had taken.
    taken: [Vec<Vec<u8>>; 2],
    /// Where their stores are, if they have any.
    dir: Option<Dir>,
    /// They find each other at the sockets of their Noise links, where nobody speaks QUIC.
    noise: bool,
}

impl Subject for Two {
    fn start(&mut self, end: End, part: Part) {
        let (at, other) = (end as usize, end.other() as usize);
        let runtime = Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        if self.ports[at] == 0 {
            self.ports[at] = fixed_address().port();
        }
        let listen = format!("127.0.0.1:{}", self.ports[at]).parse().unwrap();
        let builder = || {
            let mut builder = Client::builder()
                .identity(Identity::from_seed(part.identity))
                .open(false);
            builder = if self.noise {
                builder.listen("127.0.0.1:0".parse().unwrap()).noise(listen)
            } else {
                builder.listen(listen)
            };
            if let Some(dir) = &self.dir {
                builder = builder.store(dir.path().join(at.to_string()));
            }
            if self.houses[other].is_some() {
                let peer = format!("{}@127.0.0.1:{}", part.peer, self.ports[other]);
                builder = builder.peer(peer.parse::<Peer>().unwrap());
            }
            builder
        };
        let client = runtime.block_on(rebind(builder));
        let (tx, delivered) = mpsc::channel();
        let mut messages = client.messages();
        runtime.spawn(async move {
            while let Some(message) = messages.next_held().await {
                if tx.send(message.bytes.clone()).is_ok() {
                    let _taken = message.take();
                }
            }
        });
        self.houses[at] = Some(House {
            runtime,
            client,
            delivered,
        });
    }

    fn send(&mut self, end: End, to: PublicKey, payload: &[u8]) {
        let house = self.houses[end as usize].as_ref().unwrap();
        let (client, message) = (house.client.clone(), Outgoing::new(to, payload));
        house.runtime.spawn(async move {
            let _sending = client.submit(message).await;
        });
    }

    fn delivered(&mut self, end: End) -> Vec<Vec<u8>> {
        let mut all = std::mem::take(&mut self.taken[end as usize]);
        let house = self.houses[end as usize].as_ref();
        all.extend(house.iter().flat_map(|house| house.delivered.try_iter()));
        all
    }

    fn stop(&mut self, end: End) -> bool {
        if let Some(house) = self.houses[end as usize].take() {
            house.runtime.shutdown_timeout(Duration::from_secs(30));
            self.taken[end as usize].extend(house.delivered.try_iter());
        }
        true
    }

    fn suspend(&mut self, end: End, span: Span) -> bool {
        let house = self.houses[end as usize].as_ref().unwrap();
        let span = Duration::from_millis(span.as_millis());
        let still = house.runtime.spawn(async move { std::thread::sleep(span) });
        std::thread::sleep(span);
        drop(still);
        true
    }
}

#[test]
fn the_node_for_computers_keeps_the_rules() {
    keeps_the_rules(11, Two::default());
}

/// The rules on records too.
#[test]
fn a_node_with_a_store_keeps_the_rules() {
    let dir = Some(Dir::new("driver-check"));
    keeps_the_rules(
        12,
        Two {
            dir,
            ..Two::default()
        },
    );
}

#[test]
fn a_node_over_noise_keeps_the_rules() {
    let noise = true;
    keeps_the_rules(
        13,
        Two {
            noise,
            ..Two::default()
        },
    );
}

fn keeps_the_rules(seed: u64, mut two: Two) {
    // Of two with stores both are stopped at once, each time.
    let restarts = if two.dir.is_some() { 4 } else { 2 };
    let plan = Plan {
        tolerance: Span::from_secs(crate::common::timed::allowed_secs(4)),
        ..Plan::full(seed)
    };
    let report = run(&mut two, plan);
    report.assert_clean();
    let tried = report.provoked;
    assert!(tried.late > 0 && tried.dials > 0, "{tried:?}");
    assert_eq!((tried.suspends, tried.restarts), (1, restarts), "{tried:?}");
    eprintln!("{tried:?}");
}
