//! Two small devices on a cable, with their records on flash: `devices write|read|read-unbound FOLDER`.
//! It exits with 0 only if all holds. The clock is simulated, so the flashes never get old.

use std::ops::Range;
use std::path::Path;
use std::{env, fs};

use tom_core::api::{Event, Input, LinkId, MessageState, Outgoing, Output};
use tom_core::entropy::Seed;
use tom_core::identity::SoftKeys;
use tom_core::storage::Leaf;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::{Node, Settings};
use tom_flash::Store;
use tom_flash::simulated::{Nor, at_once};

const REGION: Range<u32> = 0..3 * 4_096;
const LINK: LinkId = LinkId(1);
/// When the flashes were written.
const WRITTEN: u64 = 1_800_000_000;

struct Device {
    node: Node<Leaf>,
    store: Store<Nor<Vec<u8>, 8, 4_096>, 96>,
    /// Whether its application confirms what arrives.
    confirms: bool,
    received: Vec<String>,
    is_last_in_session: bool,
    proofs: usize,
}

impl Device {
    fn start(me: u8, age_s: u8, flash: Vec<u8>) -> Self {
        let keys = SoftKeys::from_seed([me; 32]);
        let seed = Seed::new([me + age_s; 32]);
        let unix = UnixTime::from_secs(WRITTEN + u64::from(age_s));
        let settings = Settings::leaf().durable(true);
        let mut node =
            Node::with_settings(Leaf::new(), keys, settings, seed, Instant::ZERO).unwrap();
        node.clock(Instant::ZERO, unix);
        let mut store = at_once(Store::open(Nor::new(flash, 1), REGION)).unwrap();
        store.clock(unix);
        let mut device = Self {
            node,
            store,
            confirms: true,
            received: Vec::new(),
            is_last_in_session: false,
            proofs: 0,
        };
        device.restore();
        device
    }

    fn restore(&mut self) {
        let mut kept = self.store.kept();
        let mut buf = vec![0; self.node.max_output()];
        while let Some(record) = at_once(self.store.load_next(&mut kept, &mut buf)).unwrap() {
            let input = Input::Restored(record.expect("no record is lost"));
            self.node.handle_input(Instant::ZERO, input);
            self.work(Instant::ZERO);
        }
    }

    /// Does what the node asks for, and returns what is to go over the cable.
    fn work(&mut self, now: Instant) -> Vec<Vec<u8>> {
        let mut buf = vec![0; self.node.max_output()];
        let mut cable = Vec::new();
        if self.node.next_deadline().is_some_and(|due| due.at <= now) {
            self.node.tick(now);
        }
        while let Some(output) = self.node.poll_output(&mut buf).unwrap() {
            match output {
                Output::Transmit(transmit) => cable.push(transmit.bytes.to_vec()),
                Output::Deliver(message) => {
                    let text = String::from_utf8_lossy(message.payload);
                    self.received.push(text.into_owned());
                    self.is_last_in_session = message.in_session;
                    if self.confirms {
                        self.node.confirm(now, message.id).unwrap();
                    }
                }
                Output::Notify(Event::Message { state, .. }) => {
                    self.proofs += usize::from(state == MessageState::Delivered);
                }
                Output::Persist(record) => {
                    at_once(self.store.save(&record)).unwrap();
                    let input = Input::Persisted {
                        key: record.key,
                        version: record.version,
                        ok: true,
                    };
                    self.node.handle_input(now, input);
                }
                Output::Forget(key) => at_once(self.store.remove(key)).unwrap(),
                _ => {}
            }
        }
        cable
    }

    fn send(&mut self, now: Instant, to: &Self, text: &str) {
        let message = Outgoing::new(*to.node.public(), text.as_bytes());
        self.node.send_message(now, message).unwrap();
    }
}

/// Lets both work for five seconds of their time.
fn run(a: &mut Device, b: &mut Device, now: &mut Instant) {
    for _ in 0..500 {
        *now = now.plus(Span::from_millis(10));
        for mut bytes in a.work(*now) {
            b.node.datagram(*now, LINK, &mut bytes);
        }
        for mut bytes in b.work(*now) {
            a.node.datagram(*now, LINK, &mut bytes);
        }
    }
}

fn connect(a: &mut Device, b: &mut Device, now: Instant) {
    a.node.link_up(now, LINK, *b.node.public(), true).unwrap();
    b.node.link_up(now, LINK, *a.node.public(), false).unwrap();
}

/// Leaves a session, a message that A has not confirmed, and one of A's that B does not have.
fn write(folder: &Path) {
    let blank = || vec![0xFF; REGION.end as usize];
    let mut a = Device::start(1, 0, blank());
    let mut b = Device::start(2, 0, blank());
    let mut now = Instant::ZERO;
    connect(&mut a, &mut b, now);
    for text in ["one", "two", "three"] {
        a.send(now, &b, text);
        b.send(now, &a, text);
        run(&mut a, &mut b, &mut now);
    }
    a.confirms = false;
    b.send(now, &a, "not taken yet");
    run(&mut a, &mut b, &mut now);
    a.send(now, &b, "not delivered yet");
    let _cable_is_cut = a.work(now);
    fs::write(folder.join("a.bin"), a.store.flash().memory()).unwrap();
    fs::write(folder.join("b.bin"), b.store.flash().memory()).unwrap();
}

/// Nothing is sent in a stored session that is not bound, so the next message opens another. Spec HRD-2.
fn read(folder: &Path, is_bound: bool) {
    let mut a = Device::start(1, 60, fs::read(folder.join("a.bin")).unwrap());
    let mut b = Device::start(2, 60, fs::read(folder.join("b.bin")).unwrap());
    assert_eq!(a.received, ["not taken yet"]);
    let mut now = Instant::ZERO;
    connect(&mut a, &mut b, now);
    b.send(now, &a, "and on");
    run(&mut a, &mut b, &mut now);
    assert_eq!(a.received, ["not taken yet", "and on"]);
    assert_eq!(b.received, ["not delivered yet"]);
    assert_eq!((a.proofs, b.proofs), (1, 1));
    assert_eq!(a.is_last_in_session, is_bound, "their session goes on");
    assert_eq!(a.node.stats().seals_opened == 0, is_bound);
}

fn main() {
    let arguments: Vec<String> = env::args().skip(1).collect();
    match &arguments[..] {
        [action, folder] if action == "write" => write(Path::new(folder)),
        [action, folder] if action == "read" => read(Path::new(folder), true),
        [action, folder] if action == "read-unbound" => read(Path::new(folder), false),
        _ => panic!("usage: devices write|read|read-unbound FOLDER"),
    }
}
