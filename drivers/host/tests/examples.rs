//! The examples, on loopback and in real folders.
#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

#[path = "../examples/whole_node/driver.rs"]
mod driver;
#[path = "../examples/whole_node/folder.rs"]
mod folder;
#[path = "../examples/own_transport/main.rs"]
mod own_transport;
#[path = "../../quinn/tests/common/timed.rs"]
mod timed;

use std::fs;
use std::net::{SocketAddr, UdpSocket};
use std::path::Path;
use std::sync::mpsc::{Receiver, SyncSender, channel};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use driver::{Driver, Input, News};
use tempfile::TempDir;
use tom_core::api::MessageState;
use tom_core::identity::PublicKey;
use tom_core::time::Span;
use tom_engine::Peer;
use tom_engine::api::{Address, Event, Hex, Reply, Request, TransferState, request};
use tom_engine::driver_check::{self, End, Part, Plan, Subject};
use tom_host::Identity;

const PATIENCE: Duration = Duration::from_secs(60);

struct Running {
    address: Address,
    at: SocketAddr,
    inputs: SyncSender<Input>,
    news: Receiver<News>,
    thread: JoinHandle<()>,
}

impl Running {
    /// Each start has a new port.
    fn start(secret: [u8; 32], records: &Path) -> Self {
        let identity = Identity::from_seed(secret);
        let address = identity.address().into();
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        let at = socket.local_addr().unwrap();
        let driver = Driver::start(identity, records, socket).unwrap();
        let inputs = driver.inputs();
        let (tell, news) = channel();
        let thread = thread::spawn(move || driver.run(|news| tell.send(news).unwrap()));
        Self {
            address,
            at,
            inputs,
            news,
            thread,
        }
    }

    /// Returns the news that nobody has read. The driver writes nothing more, as after a crash.
    fn stop(self) -> Vec<News> {
        self.inputs.send(Input::Stop).unwrap();
        self.thread.join().unwrap();
        self.news.try_iter().collect()
    }

    fn request(&self, request: impl Into<Request>) {
        self.inputs.send(Input::Request(request.into())).unwrap();
    }

    /// Skips all news until `pick` returns something.
    #[track_caller]
    fn wait_for<T>(&self, mut pick: impl FnMut(News) -> Option<T>) -> T {
        loop {
            if let Some(found) = pick(self.news.recv_timeout(PATIENCE).unwrap()) {
                return found;
            }
        }
    }

    #[track_caller]
    fn wait_for_event(&self, is_it: impl Fn(&Event) -> bool) -> Event {
        self.wait_for(|news| match news {
            News::Event(event) => is_it(&event).then_some(event),
            News::Reply(_) | News::Message(_) => None,
        })
    }

    #[track_caller]
    fn call(&self, request: impl Into<Request>) -> Reply {
        self.request(request);
        self.wait_for(|news| match news {
            News::Reply(result) => Some(result.unwrap()),
            News::Event(_) | News::Message(_) => None,
        })
    }

    fn join(&self, other: &Self) {
        let Reply::Invite(made) = other.call(request::Invite::new()) else {
            panic!("no invite");
        };
        self.call(request::Join::new(made.invite));
    }
}

fn payload(news: News) -> Option<Vec<u8>> {
    match news {
        News::Message(message) => Some(message.payload),
        News::Event(_) | News::Reply(_) => None,
    }
}

fn is_proof(event: &Event) -> bool {
    matches!(event, Event::Message { state, .. } if state.0 == MessageState::Delivered)
}

#[test]
fn a_whole_node_sends_its_stored_message_after_a_restart_and_then_a_file() {
    let dir = TempDir::new().unwrap();
    let start = |name: &str| Running::start([name.as_bytes()[0]; 32], &dir.path().join(name));
    let home = start("home");
    let ann = start("ann");
    let ben = start("ben");
    for node in [&ann, &ben] {
        node.join(&home);
        node.wait_for_event(|event| matches!(event, Event::NeighbourUp { .. }));
    }

    // Ben is away, so the open network holds the message.
    let to_ben = ben.address;
    ben.stop();
    ann.call(request::Submit::new(to_ben, Hex(vec![7; 30_000])));
    ann.wait_for_event(|event| matches!(event, Event::Kept { .. }));
    ann.stop();

    // Both have new ports, and nobody tells them where home is.
    let ben = start("ben");
    assert_eq!(ben.wait_for(payload), [7; 30_000]);
    let ann = start("ann");
    ann.wait_for_event(is_proof);

    let photo = dir.path().join("photo");
    let contents: Vec<u8> = (0..200_000_u32).flat_map(u32::to_le_bytes).collect();
    fs::write(&photo, &contents).unwrap();
    ann.call(request::SendFile::new(to_ben, photo.display().to_string()));
    let Event::Transfer { id, .. } =
        ben.wait_for_event(|event| matches!(event, Event::Transfer { .. }))
    else {
        panic!("no offer");
    };
    let downloads = TempDir::new().unwrap();
    ben.call(request::GetFile::new(
        id,
        downloads.path().display().to_string(),
    ));
    ann.wait_for_event(|event| {
        assert!(!is_proof(event), "only a submitted message has events");
        matches!(event, Event::Transfer { state, .. } if *state == TransferState::Done)
    });
    assert!(fs::read(downloads.path().join("photo")).unwrap() == contents);
    for node in [ann, ben, home] {
        node.stop();
    }
}

struct Two {
    dir: TempDir,
    nodes: [Option<Running>; 2],
    /// What the application of a node had when that was stopped.
    delivered: [Vec<Vec<u8>>; 2],
}

impl Subject for Two {
    fn start(&mut self, end: End, part: Part) {
        let node = Running::start(part.identity, &self.dir.path().join(format!("{end:?}")));
        if let Some(other) = &self.nodes[end.other() as usize] {
            let peer = Peer::at(part.peer, &[other.at]);
            node.request(request::Keep::new(peer.to_string()));
        }
        self.nodes[end as usize] = Some(node);
    }

    fn send(&mut self, end: End, to: PublicKey, payload: &[u8]) {
        let node = self.nodes[end as usize].as_ref().unwrap();
        node.request(request::Submit::new(to.into(), Hex(payload.into())));
    }

    fn delivered(&mut self, end: End) -> Vec<Vec<u8>> {
        let mut all = std::mem::take(&mut self.delivered[end as usize]);
        if let Some(node) = &self.nodes[end as usize] {
            all.extend(node.news.try_iter().filter_map(payload));
        }
        all
    }

    fn stop(&mut self, end: End) -> bool {
        if let Some(node) = self.nodes[end as usize].take() {
            self.delivered[end as usize].extend(node.stop().into_iter().filter_map(payload));
        }
        true
    }
}

#[test]
fn the_whole_node_does_its_duties() {
    let mut two = Two {
        dir: TempDir::new().unwrap(),
        nodes: Default::default(),
        delivered: Default::default(),
    };
    let plan = Plan {
        tolerance: Span::from_secs(timed::allowed_secs(4)),
        ..Plan::full(41)
    };
    let report = driver_check::run(&mut two, plan);
    report.assert_clean();
    assert_eq!(report.provoked.restarts, 4);
}

#[test]
fn a_message_is_proven_over_a_noisy_line_and_udp() {
    own_transport::main().unwrap();
}
