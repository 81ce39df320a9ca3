//! One tape, one course: what the conformance suite does to a node, done to this driver from outside.
//!
//! The clocks stand where the tape says. A neighbour with a socket and keys of its own makes the link and sends the
//! datagrams, an application sends and takes messages, and the driver is woken when it wants to be. The same inputs
//! go into an engine alone: what comes out has to be the same to the byte, and at the same moment.
#![allow(
    clippy::wildcard_enum_match_arm,
    reason = "a test looks at what it is about"
)]

use std::path::Path;

use async_channel::Receiver;
use tom_core::Node;
use tom_core::api::LinkId;
use tom_core::entropy::Seed;
use tom_core::identity::PublicKey;
use tom_core::storage::Heap;
use tom_core::tape::OwnedInput;
use tom_core::wire::{Candidate, CandidateList};
use tom_tape::transcript::{Alone, Came, Step, Story, stories};

use super::*;
use crate::Options;
use crate::client::SendRequest;
use crate::client::{Client, Message};
use crate::endpoint::{self, Endpoint, Event, Sending};

const HERE: [u8; 4] = [127, 0, 0, 1];

/// The other end of the driver's link.
struct Neighbour {
    who: PublicKey,
    links: Endpoint<Identity>,
    socket: Socket,
    link: Option<LinkId>,
    came: Came,
}

impl Neighbour {
    fn new(story: &Story) -> Self {
        let keys = Identity::from_seed(story.neighbour);
        let (config, seed) = (endpoint::Config::default(), Seed::new([1; 32]));
        let who = keys.address();
        let mut links = Endpoint::new(keys, config, &seed, story.started);
        links.clock(story.started, story.unix_ms(story.started));
        Self {
            who,
            links,
            socket: Socket::bind((HERE, 0).into()).unwrap(),
            link: None,
            came: Came::default(),
        }
    }

    fn exchange(&mut self) {
        let now = clock::now();
        self.links.tick(now);
        let mut intake = Intake::new();
        while self.socket.receive(&mut intake) {
            for (path, packet) in intake.packets() {
                if let Some(datagram) = self.links.receive(now, path, packet) {
                    self.came.datagram(now, datagram.bytes);
                }
            }
        }
        while let Some(event) = self.links.event() {
            if let Event::Up { link, .. } = event {
                self.link = Some(link);
            }
        }
        while let Some(batch) = self.links.outgoing() {
            assert!(self.socket.send(batch));
            self.links.sent();
        }
    }
}

struct Stage<'a> {
    story: &'a Story,
    driver: Driver,
    client: Client,
    settled: Vec<Receiver<Result<MessageState, Refusal>>>,
    neighbour: Neighbour,
}

impl<'a> Stage<'a> {
    /// The driver, and an engine like the one in it.
    fn new(story: &'a Story) -> (Self, Alone<Identity>) {
        clock::PAUSED.set(Some((story.started, story.unix_ms(story.started))));
        let settings = Options::default()
            .listen((HERE, 0).into())
            .advertise(Some(Vec::new()));
        let mut limits = settings.limits;
        let identity = Identity::from_seed(story.identity);
        let (client, mut driver) = Driver::bind(identity.clone(), settings).unwrap();
        let mut config = *driver.engine.core().settings();
        // As in the transcripts. With other session ids, every DATA on the tape would be refused.
        config.hardened = false;
        limits.scratch = limits.scratch.min(config.max_envelope);
        // Of the seed only the moments of retries are drawn: what leaves the node stands on the tape.
        let engine = || {
            let (heap, seed) = (Heap::with_capacities(limits), Seed::new([0; 32]));
            let mut node =
                Node::with_settings(heap, identity.clone(), config, seed, story.started).unwrap();
            node.clock(story.started, story.unix);
            node
        };
        let mut links = tom_engine::Config::default();
        // The transcripts are those of a core alone.
        links.numbers_messages = false;
        links.fragments = false;
        driver.engine = Engine::new(
            engine(),
            identity.clone(),
            links,
            &Seed::new([2; 32]),
            story.started,
        );
        driver.tell_time();
        let stage = Self {
            story,
            driver,
            client,
            settled: Vec::new(),
            neighbour: Neighbour::new(story),
        };
        let (node, came) = (engine(), Came::default());
        (stage, Alone { node, came })
    }

    /// As the driver's loop does when it was woken, until nothing more comes.
    fn go_on(&mut self) {
        self.neighbour.exchange();
        self.driver.now = clock::now();
        while self.driver.round() {
            self.neighbour.exchange();
        }
        self.neighbour.exchange();
    }

    /// Lets time pass, and wakes the driver at each moment it wants to be woken at.
    fn sleep(&mut self, until: Instant) {
        for _ in 0..1_000 {
            self.driver.alarm = None;
            self.driver.arm();
            let alarm = self.driver.alarm.unwrap();
            let now = alarm.min(until);
            clock::PAUSED.set(Some((now, self.story.unix_ms(now))));
            if alarm > until {
                return;
            }
            self.go_on();
        }
        panic!("it does not sleep");
    }

    /// Has the link come up; gives what the driver has to tell its engine of it.
    fn link(&mut self, dialed: bool) -> OwnedInput {
        let (now, who) = (clock::now(), self.neighbour.who);
        let there = self.neighbour.socket.local();
        if dialed {
            self.driver.engine.keep(now, who, &[there]).unwrap();
        } else {
            let (whom, here) = (self.client.address, self.client.local);
            self.neighbour.links.dial(now, &whom, &[here]).unwrap();
        }
        while self.neighbour.link.is_none() || self.driver.engine.links().count() == 0 {
            self.go_on();
        }
        let mut observed = vec![0; 24];
        let mut list = CandidateList::new();
        assert!(list.push(Candidate::from(there)));
        let len = list.emit(&mut observed).unwrap();
        observed.truncate(len);
        let config = endpoint::Config::default();
        OwnedInput::Up {
            link: LinkId(1),
            peer: who,
            mtu: config.mtu().try_into().unwrap(),
            max_frame: config.max_frame().try_into().unwrap(),
            dialed,
            observed,
        }
    }

    /// Does from outside what the step says; gives the input that has to become of it.
    fn act(&mut self, step: &Step) -> OwnedInput {
        match &step.input {
            OwnedInput::Up { dialed, .. } => return self.link(*dialed),
            OwnedInput::Datagram(_, bytes) => {
                let link = self.neighbour.link.unwrap();
                let sent = self.neighbour.links.send(step.now, link, bytes);
                assert_eq!(sent, Sending::Taken);
            }
            OwnedInput::Send { to, payload, .. } => {
                let (settled, state) = async_channel::bounded(1);
                let (to, bytes) = (*to, payload.clone());
                let command = Command::Send(SendRequest { to, bytes, settled });
                self.client.commands.try_send(command).unwrap();
                self.settled.push(state);
            }
            OwnedInput::Taken(id) => self.client.taken.try_send(*id).unwrap(),
            _ => {}
        }
        self.go_on();
        step.input.clone()
    }

    fn came(&mut self) -> Came {
        let messages = std::iter::from_fn(|| self.client.messages.try_recv().ok());
        let settled = self
            .settled
            .iter()
            .filter_map(|state| state.try_recv().ok());
        Came {
            messages: messages
                .map(|(Message { id, bytes, .. }, _)| (id, bytes))
                .collect(),
            proven: settled
                .filter(|state| *state == Ok(MessageState::Delivered))
                .count(),
            ..std::mem::take(&mut self.neighbour.came)
        }
    }
}

fn play(story: &Story) {
    let (mut stage, mut alone) = Stage::new(story);
    for step in &story.steps {
        stage.sleep(step.now);
        alone.wake(step.now);
        stage.driver.engine.core().name_draws(step.draws.clone());
        alone.node.name_draws(step.draws.clone());
        // Both are woken when they want to be.
        if step.input != OwnedInput::Tick {
            alone.play(step.now, &stage.act(step));
        }
        let (driver, alone) = (stage.came(), std::mem::take(&mut alone.came));
        assert_eq!(driver, alone, "{}, {:?}", story.name, step);
    }
    clock::PAUSED.set(None);
}

/// Long frames do not fit this driver's packets, and its links say a word of their own after 25 s.
fn fits(story: &Story) -> bool {
    story.steps.iter().all(|step| {
        let len = match &step.input {
            OwnedInput::Datagram(_, bytes) => bytes.len(),
            OwnedInput::Send { payload, .. } => payload.len(),
            _ => 0,
        };
        len <= 1_000 && step.now.since(story.started) < Span::from_secs(25)
    })
}

#[test]
fn a_tape_takes_the_same_course_through_this_driver_and_through_an_engine_alone() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../conformance/transcripts");
    let stories = stories(&dir).unwrap();
    let played = stories.iter().filter(|story| fits(story)).map(play).count();
    assert!(played >= 25, "{played}");
}
