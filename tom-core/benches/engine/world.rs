//! Nodes with many contacts, and a link between two of them.

use tom_core::Node;
use tom_core::api::{
    Command, DeliveryId, Event, Input, LinkEvent, LinkId, MessageState, Outgoing, Output, Record,
    RecordKey, RecordKind, Verdict,
};
use tom_core::config::Settings;
use tom_core::entropy::{Drbg, Seed};
use tom_core::identity::{PublicKey, SoftKeys};
use tom_core::storage::{Capacities, Heap};
use tom_core::time::{Instant, Span, UnixTime};

use crate::measure::scaled;

/// An arbitrary day: 2027-01-15.
pub(crate) const EPOCH: u64 = 1_800_000_000;
/// How many peers a crowded node knows.
pub(crate) const KNOWN: u64 = 10_000;
/// The link between the two nodes of a bench.
pub(crate) const LINK: LinkId = LinkId(1_000_000);
pub(crate) const MTU: u32 = 1_200;

/// SplitMix64's finalizer: spreads small numbers without a pattern.
pub(crate) fn mix(n: u64) -> u64 {
    let n = n.wrapping_add(0x9E37_79B9_7F4A_7C15);
    let n = (n ^ (n >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let n = (n ^ (n >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    n ^ (n >> 31)
}

pub(crate) fn drbg(n: u64) -> Drbg {
    let mut seed = [0; 32];
    seed[..8].copy_from_slice(&n.to_le_bytes());
    Drbg::new(&Seed::new(seed), "bench")
}

/// A public key, without the cost of deriving it from a secret key.
pub(crate) fn stranger(n: u64) -> PublicKey {
    let mut rng = drbg(n);
    loop {
        if let Ok(key) = PublicKey::from_bytes(rng.array()) {
            return key;
        }
    }
}

pub(crate) fn node(n: u64, config: Settings, limits: Capacities, now: Instant) -> Node<Heap> {
    let mut rng = drbg(n);
    let keys = SoftKeys::from_seed(rng.array());
    let seed = Seed::new(rng.array());
    let mut node = Node::with_settings(Heap::with_capacities(limits), keys, config, seed, now)
        .expect("valid limits");
    let unix = UnixTime::from_secs(EPOCH + now.as_millis() / 1_000);
    node.handle_input(
        now,
        Input::Clock {
            unix,
            error: Span::ZERO,
        },
    );
    node
}

pub(crate) fn up(link: LinkId, peer: PublicKey, dialed: bool) -> Input<'static> {
    Input::Link(LinkEvent::Up {
        link,
        peer,
        mtu: MTU,
        max_frame: 65_538,
        dialed,
        observed: &[],
    })
}

/// Two nodes and the link between them.
pub(crate) struct Two {
    pub(crate) a: Node<Heap>,
    pub(crate) b: Node<Heap>,
    pub(crate) now: Instant,
    pub(crate) payload: Vec<u8>,
    /// Message counters.
    pub(crate) delivered: u64,
    pub(crate) proven: u64,
    pub(crate) altered: u64,
    /// The latest session record, of nodes on durable storage.
    record: Option<Vec<u8>>,
    buf: Box<[u8]>,
    flight: Box<[u8]>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Who {
    A,
    B,
}

impl Two {
    pub(crate) fn new(a: Node<Heap>, b: Node<Heap>, now: Instant, payload: usize) -> Self {
        let most = a.max_output().max(b.max_output());
        Self {
            a,
            b,
            now,
            payload: (0..payload).map(|n| mix(n as u64) as u8).collect(),
            delivered: 0,
            proven: 0,
            altered: 0,
            record: None,
            buf: vec![0; most].into(),
            flight: vec![0; most].into(),
        }
    }

    /// Connects them and exchanges HELLOs.
    pub(crate) fn connect(&mut self) {
        let (a, b) = (*self.a.public(), *self.b.public());
        self.a.handle_input(self.now, up(LINK, b, true));
        self.b.handle_input(self.now, up(LINK, a, false));
        self.settle();
    }

    /// Queues one message from A to B. Returns whether it was accepted.
    pub(crate) fn send(&mut self) -> bool {
        let to = *self.b.public();
        let send = Outgoing::new(to, &self.payload);
        let verdict = self
            .a
            .handle_input(self.now, Input::Command(Command::Send(send)));
        matches!(verdict, Verdict::Accepted(Some(_)))
    }

    /// Carries datagrams until both sides are idle. Deliveries are confirmed at once.
    pub(crate) fn settle(&mut self) {
        while self.drain(Who::A) | self.drain(Who::B) {}
    }

    /// Passes one side's outputs to the other. Returns whether there were any.
    pub(crate) fn drain(&mut self, who: Who) -> bool {
        let (from, to) = match who {
            Who::A => (&mut self.a, &mut self.b),
            Who::B => (&mut self.b, &mut self.a),
        };
        let mut any = false;
        while let Some(output) = from.poll_output(&mut self.buf).expect("a long buffer") {
            any = true;
            match output {
                Output::Transmit(transmit) => {
                    if transmit.link != LINK {
                        continue;
                    }
                    let len = transmit.bytes.len();
                    let bytes = &mut self.flight[..len];
                    bytes.copy_from_slice(transmit.bytes);
                    to.handle_input(self.now, Input::Datagram { link: LINK, bytes });
                }
                Output::Deliver(delivery) => {
                    self.altered += u64::from(delivery.payload != self.payload);
                    self.delivered += 1;
                    let id: DeliveryId = delivery.id;
                    from.handle_input(self.now, Input::Taken(id));
                }
                Output::Notify(Event::Message {
                    state: MessageState::Delivered,
                    ..
                }) => self.proven += 1,
                Output::Persist(record) => {
                    let (key, version) = (record.key, record.version);
                    if key.kind == RecordKind::Session {
                        self.record = Some(record.bytes.to_vec());
                    }
                    from.handle_input(
                        self.now,
                        Input::Persisted {
                            key,
                            version,
                            ok: true,
                        },
                    );
                }
                Output::Notify(_)
                | Output::Heard { .. }
                | Output::Dial { .. }
                | Output::Close(_)
                | Output::Check(_)
                | Output::Connect { .. }
                | Output::Forget(_) => {}
                _ => {}
            }
        }
        any
    }

    /// Advances time and feeds the ticks that are due, as a driver does.
    pub(crate) fn pass(&mut self, span: Span) {
        self.now = self.now.plus(span);
        let now = self.now;
        let due = |node: &Node<Heap>| {
            node.next_deadline()
                .is_some_and(|deadline| deadline.at <= now)
        };
        for _ in 0..64 {
            let (a, b) = (due(&self.a), due(&self.b));
            if a {
                self.a.handle_input(now, Input::Tick);
            }
            if b {
                self.b.handle_input(now, Input::Tick);
            }
            if !(a || b) {
                break;
            }
            self.settle();
        }
    }
}

/// A session record from a durable node. Copies with other ids and peers give a node thousands of
/// sessions without handshakes.
pub(crate) fn session_record() -> Vec<u8> {
    let config = Settings::default().durable(true);
    let now = Instant::ZERO;
    let mut two = Two::new(
        node(1, config, small(), now),
        node(2, config, small(), now),
        now,
        1,
    );
    two.connect();
    assert!(two.send(), "a first message");
    two.settle();
    assert!(two.send(), "a message in session");
    two.settle();
    two.record.expect("a session record")
}

/// Makes a node know [`KNOWN`] people, with a session each.
pub(crate) fn crowd(node: &mut Node<Heap>, now: Instant) {
    let mut record = session_record();
    let mut buf = vec![0; node.max_output()];
    for n in 0..scaled(KNOWN) {
        let sid = (n as u32 + 1).to_be_bytes();
        record[1..5].copy_from_slice(&sid);
        record[5..37].copy_from_slice(stranger(n).as_bytes());
        let mut id = [0; 16];
        id[..4].copy_from_slice(&sid);
        let key = RecordKey {
            kind: RecordKind::Session,
            id,
        };
        let restored = Input::Restored(Record {
            key,
            version: 1,
            bytes: &record,
        });
        assert_eq!(
            node.handle_input(now, restored),
            Verdict::Accepted(None),
            "session {n}"
        );
        while node.poll_output(&mut buf).expect("a long buffer").is_some() {}
    }
}

/// Adds `entries` to the table of decrypted 0-RTT messages.
pub(crate) fn fill_opened(node: &mut Node<Heap>, now: Instant, entries: u32) {
    let mut buf = vec![0; node.max_output()];
    for n in 0..entries {
        let mut rng = drbg(u64::from(n) + 77);
        let mut record = [0; 1 + 24 + 1 + 16 + 4];
        record[0] = 1;
        rng.fill(&mut record[1..25]);
        record[42..46].copy_from_slice(&(EPOCH as u32 + 80_000).to_le_bytes());
        let mut id = [0; 16];
        id[..8].copy_from_slice(&record[1..9]);
        let key = RecordKey {
            kind: RecordKind::Opened,
            id,
        };
        let restored = Input::Restored(Record {
            key,
            version: 1,
            bytes: &record,
        });
        assert_eq!(
            node.handle_input(now, restored),
            Verdict::Accepted(None),
            "one-shot {n}"
        );
        while node.poll_output(&mut buf).expect("a long buffer").is_some() {}
    }
}

/// Capacities for a node with many contacts, whose waiting messages leave the others a full share.
pub(crate) fn crowded() -> Capacities {
    Capacities::desktop()
        .contacts(16_384)
        .sessions(16_384)
        .outbox(1_536)
        .proofs(3_072)
}

/// Capacities for a new node.
pub(crate) fn small() -> Capacities {
    Capacities::minimum()
        .links(4)
        .contacts(16)
        .sessions(16)
        .pending(8)
        .outbox(16)
        .proofs(32)
        .inbox(16)
        .opened(64)
        .delivered(64)
        .forwards(4)
        .returns(16)
        .routes(32)
        .asks(4)
        .jobs(256)
        .blocks(320)
        .scratch(65_533)
}

pub(crate) fn print_limits(name: &str, limits: &Capacities) {
    println!("  tables of {name}: {limits:?}");
}
