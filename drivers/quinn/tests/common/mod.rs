//! What the tests share: keys from a seed, transports on loopback, bounded waits.
#![allow(dead_code, reason = "every test file uses its own part")]
#![allow(
    unreachable_pub,
    reason = "shared between test files, part of no library"
)]
#![allow(
    clippy::wildcard_enum_match_arm,
    reason = "a test picks the events it is about"
)]
#![allow(clippy::unwrap_used, reason = "helpers of tests fail by panicking")]

pub mod proxy;
pub mod raw;
pub mod timed;

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use ed25519_dalek::{Signer, SigningKey};
use tokio::runtime::Runtime;
use tom_quinn::{Config, Event, Events, LinkId, LinkKeys, Options, PeerId, SendOutcome, Transport};

/// Says why a test cannot run here. In the gate, which sets `TOM_GATE=1`, that fails it.
#[track_caller]
pub fn skip(why: &str) {
    use std::io::Write;

    let is_gate = std::env::var_os("TOM_GATE").is_some_and(|value| value == "1");
    assert!(!is_gate, "the gate skips no test, and this one {why}");
    let thread = std::thread::current();
    let test = thread.name().unwrap_or("a test");
    // The harness would swallow what `eprintln!` says in a test that passes.
    let _ = writeln!(std::io::stderr(), "\nSKIPPED: {test} {why}");
}

/// How long to wait for an event.
pub fn patience() -> Duration {
    Duration::from_secs(timed::allowed_secs(10))
}

/// Keys that follow from one byte.
pub struct TestKeys(SigningKey);

impl TestKeys {
    pub fn new(seed: u8) -> Self {
        Self(SigningKey::from_bytes(&[seed; 32]))
    }
}

impl LinkKeys for TestKeys {
    fn public(&self) -> [u8; 32] {
        self.0.verifying_key().to_bytes()
    }

    fn sign(&self, message: &[u8]) -> [u8; 64] {
        self.0.sign(message).to_bytes()
    }
}

pub fn identity(seed: u8) -> PeerId {
    TestKeys::new(seed).public()
}

pub fn loopback(port: u16) -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], port))
}

pub struct Side {
    pub transport: Transport,
    pub events: Events,
    pub identity: PeerId,
}

impl Side {
    pub fn new(seed: u8, config: Config) -> Self {
        Self::at(seed, loopback(0), config)
    }

    pub fn at(seed: u8, addr: SocketAddr, config: Config) -> Self {
        Self::with(seed, addr, config, Options::default())
    }

    pub fn with(seed: u8, addr: SocketAddr, config: Config, options: Options) -> Self {
        let keys = Arc::new(TestKeys::new(seed));
        let (transport, events) = Transport::bind_with(addr, keys, config, options).unwrap();
        Self {
            transport,
            events,
            identity: identity(seed),
        }
    }

    pub fn addr(&self) -> SocketAddr {
        self.transport.local_addr()
    }

    pub fn dial(&self, other: &Self) {
        self.transport
            .dial(other.identity, vec![other.addr()])
            .unwrap();
    }

    /// The next event.
    pub async fn next(&mut self) -> Event {
        let mut one = Vec::new();
        let wait = self.events.recv_many(&mut one, 1);
        let count = tokio::time::timeout(patience(), wait)
            .await
            .expect("an event in time");
        assert_eq!(count, 1, "the transport must not end");
        one.remove(0)
    }

    /// The next event that `pick` knows; others are skipped.
    pub async fn until<T>(&mut self, mut pick: impl FnMut(Event) -> Option<T>) -> T {
        loop {
            if let Some(found) = pick(self.next().await) {
                return found;
            }
        }
    }

    pub async fn up(&mut self) -> Up {
        self.until(Up::of).await
    }

    pub async fn received(&mut self) -> Vec<u8> {
        self.until(|event| match event {
            Event::Received { bytes, .. } => Some(bytes.to_vec()),
            _ => None,
        })
        .await
    }

    /// The next datagram that is not a probe.
    pub async fn message(&mut self) -> Vec<u8> {
        loop {
            let bytes = self.received().await;
            if !bytes.is_empty() {
                return bytes;
            }
        }
    }

    pub async fn down(&mut self) -> (LinkId, tom_quinn::DownReason) {
        self.until(|event| match event {
            Event::Down { link, reason } => Some((link, reason)),
            _ => None,
        })
        .await
    }

    /// That no event of the kind `pick` knows comes for `time`.
    pub async fn never(&mut self, time: Duration, pick: impl Fn(&Event) -> bool) {
        let end = tokio::time::Instant::now() + time;
        let mut one = Vec::new();
        while let Ok(count) = tokio::time::timeout_at(end, self.events.recv_many(&mut one, 1)).await
        {
            assert_eq!(count, 1, "the transport must not end");
            let event = one.remove(0);
            assert!(!pick(&event), "unexpected {event:?}");
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Up {
    pub link: LinkId,
    pub peer: PeerId,
    pub mtu: u32,
    pub dialed: bool,
    pub remote: SocketAddr,
}

impl Up {
    pub fn of(event: Event) -> Option<Self> {
        match event {
            Event::Up {
                link,
                peer,
                mtu,
                dialed,
                remote,
            } => Some(Self {
                link,
                peer,
                mtu,
                dialed,
                remote,
            }),
            _ => None,
        }
    }
}

/// Two sides, and the link between them as each sees it.
pub async fn pair(config: Config) -> (Side, LinkId, Side, LinkId) {
    let mut a = Side::new(1, config.clone());
    let mut b = Side::new(2, config);
    a.dial(&b);
    let at_a = a.up().await;
    let at_b = b.up().await;
    assert_eq!(at_a.peer, b.identity);
    assert_eq!(at_b.peer, a.identity);
    (a, at_a.link, b, at_b.link)
}

/// A message of `len` bytes that says which one it is.
pub fn numbered(number: u32, len: usize) -> Vec<u8> {
    let mut bytes: Vec<u8> = (0..len)
        .map(|at| (at as u32).wrapping_mul(31).wrapping_add(number) as u8)
        .collect();
    bytes[..4].copy_from_slice(&number.to_le_bytes());
    bytes
}

pub fn number(bytes: &[u8]) -> u32 {
    u32::from_le_bytes(bytes[..4].try_into().unwrap())
}

pub fn queued(outcome: SendOutcome) {
    assert_eq!(outcome, SendOutcome::Queued);
}

/// Settings with which a silent peer is down after two seconds.
pub fn impatient() -> Config {
    Config {
        keep_alive: Duration::from_millis(200),
        idle_timeout: Duration::from_secs(2),
        ..Config::default()
    }
}

/// A peer in a runtime of its own, so that it can die without a word.
pub struct Mortal {
    runtime: Runtime,
    pub side: Side,
}

impl Mortal {
    pub fn new(seed: u8, addr: SocketAddr, config: Config) -> Self {
        let runtime = Runtime::new().unwrap();
        let side = {
            let _inside = runtime.enter();
            Side::at(seed, addr, config)
        };
        Self { runtime, side }
    }

    pub fn kill(self) {
        // Its tasks end first, so that nobody is left to say goodbye.
        let Self { runtime, side } = self;
        std::thread::spawn(move || {
            runtime.shutdown_timeout(patience());
            drop(side);
        })
        .join()
        .unwrap();
    }
}

/// A free address for a node that will restart. Its port is below the ephemeral ones, so that no other test is given
/// it meanwhile.
pub fn fixed_address() -> SocketAddr {
    static COUNT: AtomicU32 = AtomicU32::new(0);
    // Under nextest each test is a process, and those that run at once must not start at the same port.
    let first = std::process::id() % 2_000 * 10;
    (0..1_000)
        .map(|_| 10_000 + (first + COUNT.fetch_add(1, Ordering::Relaxed)) % 20_000)
        .map(|port| SocketAddr::from(([127, 0, 0, 1], port as u16)))
        .find(|address| std::net::UdpSocket::bind(address).is_ok())
        .unwrap()
}
