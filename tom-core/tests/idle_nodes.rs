//! What a node costs that does nothing: a simulator holds a hundred thousand of them. Spec: memory,
//! "Profiles".

use std::cell::Cell;
use std::rc::Rc;

use crate::common::node::{Inhabitant, Size};
use crate::common::{Village, Wire};
use tom_core::Node;
use tom_core::api::{Deadline, Input, Outgoing, Output, ShortBuffer, Verdict};
use tom_core::config::{CARRIED_BY_ALL, Settings};
use tom_core::entropy::Seed;
use tom_core::identity::{Keys, SoftKeys};
use tom_core::report::MessagePath;
use tom_core::stats::Stats;
use tom_core::storage::{Capacities, Heap, TableUsage};
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;

const IDENTITY: [u8; 32] = [42; 32];

/// Memory taken from the allocator.
#[derive(Clone, Copy, Debug, Default)]
struct Taken {
    /// Bytes taken and not given back.
    bytes: i64,
    /// How often some was asked for after the node was built.
    asked: u64,
}

/// A node, and what it has taken.
struct Weighed {
    node: Node<Heap>,
    taken: Rc<Cell<Taken>>,
}

impl Weighed {
    fn new(
        storage: fn(Capacities) -> Heap,
        limits: Capacities,
        config: Settings,
        taken: Rc<Cell<Taken>>,
    ) -> Self {
        let mut node = None;
        let building = allocation_counter::measure(|| {
            let keys = SoftKeys::from_seed(IDENTITY);
            let storage = storage(limits);
            node =
                Node::with_settings(storage, keys, config, Seed::new([7; 32]), Instant::ZERO).ok();
        });
        taken.set(Taken {
            bytes: building.bytes_current,
            asked: 0,
        });
        let node = node.expect("valid capacities");
        Self { node, taken }
    }

    fn weigh<'n, T>(&'n mut self, act: impl FnOnce(&'n mut Node<Heap>) -> T) -> T {
        let mut answer = None;
        let now = allocation_counter::measure(|| answer = Some(act(&mut self.node)));
        let Taken { bytes, asked } = self.taken.get();
        self.taken.set(Taken {
            bytes: bytes + now.bytes_current,
            asked: asked + now.count_total,
        });
        answer.expect("it ran")
    }
}

impl Inhabitant for Weighed {
    fn handle_input(&mut self, now: Instant, input: Input<'_>) -> Verdict {
        self.weigh(|node| node.handle_input(now, input))
    }

    fn poll_output<'b>(&mut self, buf: &'b mut [u8]) -> Result<Option<Output<'b>>, ShortBuffer> {
        self.weigh(|node| node.poll_output(buf))
    }

    fn next_deadline(&self) -> Option<Deadline> {
        self.node.next_deadline()
    }

    fn stats(&self) -> &Stats {
        self.node.stats()
    }

    fn table_usage(&self) -> Vec<TableUsage> {
        self.node.table_usage().collect()
    }

    fn message_path(&mut self, id: MessageId) -> Option<MessagePath> {
        self.node.message_path(id)
    }

    fn max_payload(&mut self) -> usize {
        self.node.max_payload()
    }

    fn place(&self) -> (usize, usize) {
        (
            std::ptr::from_ref(self.node.storage()).addr(),
            size_of::<Heap>(),
        )
    }
}

/// Four neighbours that greeted, somebody it has a session with, somebody it never reached, and then
/// nothing for minutes: what the node has taken.
fn idle(storage: fn(Capacities) -> Heap, limits: Capacities) -> Taken {
    let taken = Rc::new(Cell::new(Taken::default()));
    let config = Settings::default().max_envelope(CARRIED_BY_ALL);
    let mut village = Village::new(1);
    village.add_keyed(config, Size::Heap(limits), IDENTITY, true);
    let weighed = Weighed::new(storage, limits, config, Rc::clone(&taken));
    village.houses[0].node = Box::new(weighed);
    village.input(0, crate::common::clock(crate::common::EPOCH));
    for at in 1..5 {
        village.add(Settings::default());
        village.link(0, at, Wire::default());
    }
    village.run(Span::from_secs(1));
    let id = village.send(0, 1, b"we know each other");
    village.run(Span::from_secs(1));
    assert!(village.is_delivered(0, id));
    let absent = *SoftKeys::from_seed([99; 32]).public();
    let lifetime = Some(Span::from_secs(5));
    let send = Outgoing::new(absent, b"nobody is there").lifetime(lifetime);
    village.send_to(0, send);
    village.run(Span::from_secs(400));

    let tables = village.houses[0].node.table_usage();
    let used = |name: &str| {
        let found = tables
            .iter()
            .find(|table| format!("{:?}", table.table) == name);
        found.map_or(0, |table| table.len)
    };
    let known = (used("Links"), used("Contacts"), used("Sessions"));
    assert_eq!(known, (4, 2, 1));
    assert_eq!((used("Outbox"), used("Jobs"), used("Blocks")), (0, 0, 0));
    taken.get()
}

/// A node on memory taken as it is needed, in bytes, itself included.
fn idle_bytes(limits: Capacities) -> usize {
    let taken = idle(Heap::on_demand, limits);
    assert!(taken.asked > 0);
    let held = usize::try_from(taken.bytes).expect("more taken than given back");
    println!("{} B of its own, {held} B taken", size_of::<Node<Heap>>());
    size_of::<Node<Heap>>() + held
}

#[test]
fn an_idle_light_node_takes_at_most_8_kb() {
    let bytes = idle_bytes(Capacities::sim_light());
    assert!(bytes <= 8_192, "{bytes}");
}

#[test]
fn an_idle_full_node_takes_at_most_16_kb() {
    let bytes = idle_bytes(Capacities::sim_full());
    assert!(bytes <= 16_384, "{bytes}");
}

/// MEM-1: sized once, a node never asks for memory again.
// Covers: MEM-1
#[test]
fn sized_once_takes_nothing_afterwards() {
    for limits in [
        Capacities::sim_light(),
        Capacities::phone(),
        Capacities::desktop(),
    ] {
        assert_eq!(idle(Heap::with_capacities, limits).asked, 0);
    }
}
