//! This node as a driver: two of them on this machine, led through the phases of the kit.
#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

use std::net::SocketAddr;
use std::sync::mpsc;
use std::thread::JoinHandle;
use std::time::Duration;

use async_io::block_on;
use futures_lite::FutureExt;
use tom_core::identity::PublicKey;
use tom_core::time::Span;
use tom_engine::driver_check::{End, Part, Plan, Subject, run};
use tom_smol::{Client, Driver, Identity, Options};

/// One node on a thread of its own, so that it can stand still alone.
struct House {
    client: Client,
    delivered: mpsc::Receiver<Vec<u8>>,
    /// Stand-stills; its end is the node's.
    still: async_channel::Sender<Duration>,
    thread: JoinHandle<()>,
}

#[derive(Default)]
struct Two {
    houses: [Option<House>; 2],
    ports: [u16; 2],
}

impl Subject for Two {
    fn start(&mut self, end: End, part: Part) {
        let (at, other) = (end as usize, end.other() as usize);
        let here = |port| SocketAddr::from(([127, 0, 0, 1], port));
        let peers = self.houses[other].iter();
        let settings = Options::default().listen(here(self.ports[at])).peers(
            peers
                .map(|_| (part.peer, vec![here(self.ports[other])]))
                .collect(),
        );
        let (client, driver) = Driver::bind(Identity::from_seed(part.identity), settings).unwrap();
        self.ports[at] = client.local_addr().port();
        let (still, stills) = async_channel::unbounded::<Duration>();
        let thread = std::thread::spawn(move || {
            let stand = async {
                while let Ok(span) = stills.recv().await {
                    std::thread::sleep(span);
                }
            };
            block_on(driver.run().or(stand));
        });
        let (tx, delivered) = mpsc::channel();
        let reader = client.clone();
        std::thread::spawn(move || {
            block_on(async {
                while let Some(message) = reader.next().await {
                    let _gone = tx.send(message.bytes);
                }
            });
        });
        self.houses[at] = Some(House {
            client,
            delivered,
            still,
            thread,
        });
    }

    fn send(&mut self, end: End, to: PublicKey, payload: &[u8]) {
        let house = self.houses[end as usize].as_ref().unwrap();
        let (client, payload) = (house.client.clone(), payload.to_vec());
        std::thread::spawn(move || block_on(client.send_message(to, payload)));
    }

    fn delivered(&mut self, end: End) -> Vec<Vec<u8>> {
        let house = self.houses[end as usize].as_ref();
        house.map_or(Vec::new(), |house| house.delivered.try_iter().collect())
    }

    fn stop(&mut self, end: End) -> bool {
        if let Some(house) = self.houses[end as usize].take() {
            drop(house.still);
            house.thread.join().unwrap();
        }
        true
    }

    fn suspend(&mut self, end: End, span: Span) -> bool {
        let house = self.houses[end as usize].as_ref().unwrap();
        let span = Duration::from_millis(span.as_millis());
        house.still.try_send(span).unwrap();
        std::thread::sleep(span);
        true
    }
}

#[test]
fn a_node_on_smol_keeps_the_rules() {
    let plan = Plan {
        // Whoever starts anew is heard again within one.
        patience: Span::from_secs(crate::timed::allowed_secs(10)),
        tolerance: Span::from_secs(crate::timed::allowed_secs(2)),
        ..Plan::full(21)
    };
    let report = run(&mut Two::default(), plan);
    report.assert_clean();
    let tried = report.provoked;
    assert!(tried.late > 0 && tried.dials > 0, "{tried:?}");
    assert_eq!((tried.suspends, tried.restarts), (1, 2), "{tried:?}");
    eprintln!("{tried:?}");
}
