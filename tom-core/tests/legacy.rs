//! A node behaves the same through the interface of release 0.1 as through the current one.
#![expect(deprecated, reason = "tests the deprecated layer")]
#![allow(clippy::unwrap_used, reason = "tests")]

use std::collections::{BTreeSet, VecDeque};

use tom_core::api::{self, Command, Input, LinkId, MessageState, Outgoing, Output};
use tom_core::config::{NetworkSettings, Open};
use tom_core::entropy::Seed;
use tom_core::error::TableName;
use tom_core::identity::SoftKeys;
use tom_core::storage::{Capacities, Heap, Leaf, Limits, Storage};
use tom_core::tape::{Owned, OwnedInput};
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::Class;
use tom_core::{Config, Node, Settings, input, output};

const NOW: Instant = Instant::ZERO;

/// The same node twice, once for each interface.
struct Pair {
    old: Node<Heap>,
    new: Node<Heap>,
}

impl Pair {
    fn new(n: u8) -> Self {
        let (keys, seed) = (|| SoftKeys::from_seed([n; 32]), || Seed::new([n; 32]));
        let config = Config {
            durable: true,
            ..Config::default()
        };
        let settings = Settings::default().durable(true);
        let heap = Heap::with_capacities(Capacities::phone());
        Self {
            old: Node::new(Heap::new(Limits::phone()), keys(), config, seed(), NOW).unwrap(),
            new: Node::with_settings(heap, keys(), settings, seed(), NOW).unwrap(),
        }
    }

    /// Feeds both nodes and checks that their verdicts, outputs and deadlines agree.
    fn feed(&mut self, input: &OwnedInput, mut see: impl FnMut(Output<'_>)) {
        let mut copy = Vec::new();
        let old = input::Input::try_from(input.as_input(&mut copy)).unwrap();
        assert_eq!(OwnedInput::from(Owned::of(&old).unwrap()), *input);
        assert_eq!(self.old.handle(NOW, old), input.feed(&mut self.new, NOW));
        let [mut a, mut b] = [1, 2].map(|fill| vec![fill; self.new.max_output()]);
        loop {
            let old = self.old.poll(&mut a).unwrap().map(Output::from);
            let new = self.new.poll_output(&mut b).unwrap();
            assert_eq!(format!("{old:?}"), format!("{new:?}"));
            let Some(output) = new else { break };
            see(output);
        }
        assert_eq!(
            self.old.deadline().map(Into::into),
            self.new.next_deadline()
        );
    }
}

#[test]
fn a_traced_message_crosses_a_relay_alike_through_both_interfaces() {
    let mut nodes = [1, 2, 3].map(Pair::new);
    let keys = nodes.each_ref().map(|pair| *pair.new.public());
    // A link's number is the index of the node at its other end.
    for (at, to) in [(0, 1), (1, 0), (1, 2), (2, 1)] {
        let Pair { old, new } = &mut nodes[at];
        for node in [old, new] {
            node.clock(NOW, UnixTime::from_secs(1_800_000_000));
            node.link_up(NOW, LinkId(to as u32), keys[to], at < to)
                .unwrap();
        }
    }
    let send = Command::Send(Outgoing::new(keys[2], b"hello").trace(true));
    let mut send = OwnedInput::of(&Input::Command(send)).map(|send| (0, send));
    let mut queue: VecDeque<_> = (0..3).map(|at| (at, OwnedInput::Tick)).collect();
    let (mut seen, mut sent) = (BTreeSet::new(), None);
    while let Some((at, input)) = queue.pop_front().or_else(|| send.take()) {
        nodes[at].feed(&input, |output| {
            seen.insert(output.name());
            if let Output::Transmit(it) = output {
                let datagram = OwnedInput::Datagram(LinkId(at as u32), it.bytes.to_vec());
                queue.push_back((it.link.0 as usize, datagram));
            } else if let Output::Persist(it) = output {
                queue.push_back((at, OwnedInput::Persisted(it.key, it.version, true)));
            } else if let Output::Deliver(it) = output {
                assert!(!it.declared_path.is_empty());
                queue.push_back((at, OwnedInput::Taken(it.id)));
            } else if let Output::Notify(api::Event::Message { id, .. }) = output {
                sent = Some(id);
            }
        });
    }
    assert!(seen.is_superset(&["Transmit", "Persist", "Deliver", "Forget"].into()));
    let Pair { old, new } = &mut nodes[0];
    let id = sent.unwrap();
    let (report, path) = (old.path(id).unwrap(), new.message_path(id).unwrap());
    assert_eq!(report.state, output::State::Delivered);
    assert_eq!(report.attempts[0].neighbour, path.attempts()[0].neighbour);
    // A durable node also has custody, which is no part of its storage.
    let custody = new
        .table_usage()
        .filter(|it| it.table == TableName::Custody);
    let tables = new.storage().usage().into_iter();
    assert!(old.tables().eq(tables.chain(custody.map(Into::into))));
    assert_eq!(Settings::from(*old.config()), *new.settings());
}

#[test]
fn settings_and_messages_survive_conversion() {
    let network = NetworkSettings::default().wanted(2).custody(0);
    let settings = Settings::leaf().open(Some(network)).tell_seen(false);
    let open = Open {
        wanted: 2,
        custody: 0,
        ..Open::default()
    };
    assert_eq!(Config::from(settings).open, Some(open));
    assert_eq!(Settings::from(Config::from(settings)), settings);
    assert_eq!(Capacities::from(Leaf::LIMITS), Leaf::CAPACITIES);
    assert_eq!(Capacities::from(Limits::server()), Capacities::server());
    const { assert!(Limits::minimum().broken().is_none()) };

    let new = Outgoing::new(*Pair::new(1).new.public(), b"x")
        .lifetime(Some(Span::from_secs(9)))
        .class(Class::Bulk);
    let back = Outgoing::from(input::Send::from(new));
    assert_eq!(format!("{back:?}"), format!("{new:?}"));
}

#[test]
fn old_enums_keep_their_numbers() {
    for state in output::State::ALL {
        assert_eq!(MessageState::from(state).code(), state as u8);
        assert_eq!(output::State::from_name(state.name()), Some(state));
    }
    for kind in output::RecordKind::ALL {
        let key = output::RecordKey { kind, id: [7; 16] };
        assert_eq!(key.to_bytes()[0], kind as u8);
        assert_eq!(output::RecordKey::from_bytes(key.to_bytes()), Some(key));
    }
}
