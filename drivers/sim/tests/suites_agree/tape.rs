//! Plays a tape on the village of the core's tests, and writes down all that must not depend on the suite.

use std::cell::RefCell;
use std::rc::Rc;

use tom_core::api::{Command, Event, Input, MessageState, Outgoing, Output, Verdict};
use tom_core::config::Settings;
use tom_core::entropy::Seed;
use tom_core::node::Node;
use tom_core::storage::Heap;
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;
use tom_sim::draw::mix;
use tom_sim::suite::SimSuite;

use super::bytes::{damage, digest, kinds};
use super::common::node::{Inhabitant, Size};
use super::common::{Reaction, Village, Wire, small};

/// What is done to a village, besides letting time pass.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Step {
    /// One message of this many bytes.
    Send(usize, usize, usize),
    /// Everything that was delivered to a node and not yet read is read.
    Read(usize),
    /// This many milliseconds pass.
    Pass(u64),
    /// A node loses all but its identity; its links come up again.
    Restart(usize),
    /// A link goes.
    Cut(usize, usize),
    /// From here on datagrams are lost, doubled and damaged.
    Foul,
}

/// A tape and what the network does to it.
#[derive(Clone, Debug)]
pub(crate) struct Tape {
    pub(crate) seed: u64,
    pub(crate) nodes: usize,
    pub(crate) links: Vec<(usize, usize)>,
    pub(crate) loss_percent: u64,
    pub(crate) dup_percent: u64,
    /// One datagram in this many has a bit changed; 0: none.
    pub(crate) damage: u64,
    pub(crate) steps: Vec<Step>,
}

/// What was seen of a run.
#[derive(Debug, Default)]
pub(crate) struct Seen {
    /// Lines to be equal under all suites.
    pub(crate) course: Vec<String>,
    /// The bytes of every datagram.
    pub(crate) bytes: Vec<Vec<u8>>,
    /// What happened at least once, so that a tape shows what it is for.
    pub(crate) delivered: usize,
    pub(crate) read: usize,
    pub(crate) in_session: usize,
    /// Ids differ between suites, so the course names a message by its place here.
    accepted: Vec<MessageId>,
}

impl Seen {
    fn note(&mut self, now: Instant, house: usize, reaction: Reaction<'_>) {
        let line = match reaction {
            Reaction::Verdict(Verdict::Accepted(id)) => return self.accepted.extend(id),
            Reaction::Verdict(verdict) => format!("{verdict:?}"),
            Reaction::Output(output) => self.describe(output),
        };
        let now = now.as_millis();
        self.course.push(format!("{now} {house} {line}"));
    }

    fn describe(&mut self, output: &Output<'_>) -> String {
        match output {
            Output::Transmit(transmit) => {
                let bytes = transmit.bytes;
                self.bytes.push(bytes.to_vec());
                format!("{:?} {}{}", transmit.link, bytes.len(), kinds(bytes))
            }
            Output::Deliver(message) => {
                self.in_session += usize::from(message.in_session);
                let payload = digest(message.payload);
                format!("got {payload} of {} {}", message.from, message.in_session)
            }
            Output::Notify(Event::Message { id, state }) => {
                let which = self.accepted.iter().position(|accepted| accepted == id);
                self.delivered += usize::from(*state == MessageState::Delivered);
                self.read += usize::from(*state == MessageState::Read);
                format!("{which:?} {state:?}")
            }
            other => format!("{other:?}"),
        }
    }
}

fn build<C: SimSuite + 'static>(
    size: Size,
    identity: [u8; 32],
    settings: Settings,
    seed: Seed,
    now: Instant,
) -> Box<dyn Inhabitant> {
    let Size::Heap(capacities) = size else {
        panic!("the nodes of a tape are on the heap");
    };
    let storage = Heap::with_capacities(capacities);
    let node = Node::<_, _, C>::build(storage, C::keys(identity), settings, seed, now);
    Box::new(node.expect("valid settings"))
}

struct Player<'t> {
    tape: &'t Tape,
    village: Village,
    /// That of all links.
    wire: Wire,
}

impl Player<'_> {
    fn step(&mut self, number: usize, step: Step) {
        let village = &mut self.village;
        match step {
            Step::Send(from, to, len) => {
                let payload: Vec<u8> = (0..len)
                    .map(|at| mix(number as u64 ^ at as u64) as u8)
                    .collect();
                village.try_send(from, Outgoing::new(village.key(to), &payload));
            }
            Step::Read(at) => {
                for message in std::mem::take(&mut village.houses[at].received) {
                    let read = Command::Read {
                        from: message.from,
                        id: message.id,
                    };
                    village.input(at, Input::Command(read));
                }
            }
            Step::Pass(ms) => village.run(Span::from_millis(ms)),
            Step::Restart(at) => {
                village.houses[at].received.clear();
                village.restart(at, false);
                for &(a, b) in &self.tape.links {
                    if a == at || b == at {
                        village.link(at, if a == at { b } else { a }, self.wire);
                    }
                }
            }
            Step::Cut(a, b) => village.part(a, b),
            Step::Foul => self.foul(),
        }
    }

    fn foul(&mut self) {
        self.wire.loss_percent = self.tape.loss_percent;
        self.wire.dup_percent = self.tape.dup_percent;
        for &(a, b) in &self.tape.links {
            for link in self.village.links(a, b) {
                self.village.rewire(a, link, self.wire);
            }
        }
        let every = self.tape.damage;
        let mut draw = self.tape.seed;
        self.village.meddler = Some(Box::new(move |_, _, datagram| {
            draw = mix(draw);
            if every > 0 && draw.is_multiple_of(every) {
                damage(datagram, draw);
            }
        }));
    }
}

pub(crate) fn run<C: SimSuite + 'static>(tape: &Tape) -> Seen {
    C::begin();
    let seen = Rc::new(RefCell::new(Seen::default()));
    let notes = Rc::clone(&seen);
    let mut village = Village::with_builder(tape.seed, build::<C>);
    village.witness = Some(Box::new(move |now, house, reaction| {
        notes.borrow_mut().note(now, house, reaction);
    }));
    // Room for all that a tape sends before anything is read.
    let messages = small().outbox(512).proofs(1_024).inbox(512);
    for _ in 0..tape.nodes {
        village.add_with(Settings::default(), messages.jobs(4_096).blocks(2_048));
    }
    let wire = Wire {
        jitter_ms: 29,
        dup_delay: Span::from_millis(400),
        ..Wire::default()
    };
    for &(a, b) in &tape.links {
        village.link(a, b, wire);
    }
    let mut player = Player {
        tape,
        village,
        wire,
    };
    for (number, step) in tape.steps.iter().enumerate() {
        player.step(number, *step);
    }
    player.village.assert_sound();
    let mut seen = seen.take();
    for house in &player.village.houses {
        seen.course.push(format!("{:?}", house.node.stats()));
        seen.course.push(format!("{:?}", house.node.table_usage()));
    }
    seen
}
