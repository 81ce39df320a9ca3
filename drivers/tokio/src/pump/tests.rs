//! Runs the conformance suite's transcripts against the pump, from outside.
//!
//! The tape sets the pump's clocks and wakes it. A neighbour with its own socket and keys connects over QUIC and
//! sends the datagrams. An application sends and confirms messages. A bare engine gets the same inputs, and both must
//! produce the same bytes at the same time.
#![allow(
    clippy::wildcard_enum_match_arm,
    reason = "a test looks at what it is about"
)]

use std::net::SocketAddr;
use std::path::Path;

use tom_core::api::MessageState;
use tom_core::entropy::{Named, Seed};
use tom_core::identity::PublicKey;
use tom_core::storage::{Capacities, Heap};
use tom_core::tape::OwnedInput;
use tom_core::wire::{Candidate, CandidateList};
use tom_core::{Node, Settings};
use tom_engine::api::request::Dial;
use tom_host::Identity;
use tom_quinn::{Events, LinkId, SendOutcome, Transport};
use tom_tape::transcript::{Alone, Came, Step, Story, stories};

use super::*;
use crate::media::QuicKeys;
use crate::message::{Held, Messages, Taken};

/// Real time for what crosses a socket.
const PATIENCE: Duration = Duration::from_secs(20);

/// A transport on loopback.
fn bind(keys: &Identity) -> (Transport, Events) {
    let here = SocketAddr::from(([127, 0, 0, 1], 0));
    Transport::bind(
        here,
        Arc::new(QuicKeys(keys.clone())),
        tom_quinn::Config::default(),
    )
    .unwrap()
}

fn engine(story: &Story) -> Node<Heap, Identity> {
    let heap = Heap::with_capacities(Capacities::desktop());
    let mut config = Settings::default();
    // As in the transcripts. With other session ids, every DATA on the tape would be refused.
    config.hardened = false;
    let keys = Identity::from_seed(story.identity);
    // The seed affects only retry times. The bytes that leave the node are on the tape.
    let mut node =
        Node::with_settings(heap, keys, config, Seed::new([0; 32]), story.started).unwrap();
    node.clock(story.started, story.unix);
    let mut all = Named::default();
    for Step { draws, .. } in &story.steps {
        all.e.extend(&draws.e);
        all.sid.extend(&draws.sid);
        all.id.extend(&draws.id);
        all.nonce.extend(&draws.nonce);
    }
    node.name_draws(all);
    node
}

struct Stage {
    whom: PublicKey,
    here: SocketAddr,
    sends: mpsc::Sender<SendRequest>,
    commands: mpsc::Sender<Command>,
    inbox: Arc<Inbox>,
    messages: Messages,
    held: Vec<Held>,
    sent: Vec<crate::progress::Watcher>,
    who: Identity,
    transport: Transport,
    events: Events,
    link: Option<LinkId>,
    came: Came,
}

impl Stage {
    fn new(story: &Story) -> Self {
        let (quic, events) = bind(&Identity::from_seed(story.identity));
        let (sends, take_sends) = mpsc::channel(8);
        let (commands, take_commands) = mpsc::channel(8);
        let inbox = Arc::new(Inbox::default());
        let mut config = tom_engine::Config::default();
        (config.noise, config.transport) = (None, Some(tom_engine::TransportConfig::default()));
        // The transcripts are those of a core alone.
        config.numbers_messages = false;
        let (keys, seed) = (Identity::from_seed(story.identity), Seed::new([0; 32]));
        let node = Engine::new(engine(story), keys, config, &seed, story.started);
        let here = quic.local_addr();
        let mut pump = Pump::new(
            node,
            Media::new(quic, None, crate::media::Streams::unused()),
            inbox.clone(),
            commands.downgrade(),
            Advertise::These(Vec::new()),
            story.started,
        );
        // The clock stands still during a step, so a receipt that waits would leave in a later one.
        pump.receipts = Receipts::new(tom_core::time::Span::ZERO);
        pump.spawn(Intake {
            events: crate::media::QuicEvents::new(Some(events)),
            sends: take_sends,
            commands: take_commands,
        });
        let who = Identity::from_seed(story.neighbour);
        let (transport, events) = bind(&who);
        Self {
            whom: Identity::from_seed(story.identity).address(),
            here,
            sends,
            commands,
            messages: Messages::new(inbox.clone(), Default::default()),
            inbox,
            held: Vec::new(),
            sent: Vec::new(),
            who,
            transport,
            events,
            link: None,
            came: Came::default(),
        }
    }

    /// Has the pump look at its clock; returns when it has done what is due.
    async fn call(&self) {
        for _ in 0..2 {
            Command::run(&self.commands, |_| ()).await.unwrap();
        }
    }

    /// Takes what has come out by now.
    async fn look(&mut self) {
        while let Some(event) = self.events.try_recv() {
            match event {
                tom_quinn::Event::Up { link, .. } => self.link = Some(link),
                tom_quinn::Event::Received { bytes, .. } => {
                    self.came.datagram(clock::now(), &bytes);
                }
                _ => {}
            }
        }
        while self.inbox.waiting() > self.held.len() {
            let held = self.messages.next_held().await.unwrap();
            self.came.messages.push((held.id, held.bytes.clone()));
            self.held.push(held);
        }
        let all = self.sent.len();
        self.sent
            .retain(|progress| progress.get().state != MessageState::Delivered);
        self.came.proven += all - self.sent.len();
    }

    /// Waits until as much has come as from the engine alone, and compares.
    async fn compare(&mut self, alone: &mut Came, what: &str) {
        let want = std::mem::take(alone);
        let enough = async {
            loop {
                self.look().await;
                if self.came == want {
                    return;
                }
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        };
        let _late = tokio::time::timeout(PATIENCE, enough).await;
        assert_eq!(std::mem::take(&mut self.came), want, "{what}");
    }

    /// Brings the link up and returns the input that the pump must feed its engine.
    async fn link(&mut self, dialed: bool) -> OwnedInput {
        let there = self.transport.local_addr();
        let peer = self.who.address();
        if dialed {
            let dial = Dial::new(crate::Peer::at(peer, &[there]).to_string());
            Command::call(&self.commands, dial.into()).await.unwrap();
        } else {
            let whom = *self.whom.as_bytes();
            self.transport.dial(whom, vec![self.here]).unwrap();
        }
        let mut observed = vec![0; 24];
        let mut list = CandidateList::new();
        assert!(list.push(Candidate::from(there)));
        let len = list.emit(&mut observed).unwrap();
        observed.truncate(len);
        OwnedInput::Up {
            link: tom_core::api::LinkId(1),
            peer,
            mtu: 1_200,
            max_frame: 65_538,
            dialed,
            observed,
        }
    }

    /// Performs the step from outside and returns the input that it must cause.
    async fn act(&mut self, step: &Step) -> OwnedInput {
        match &step.input {
            OwnedInput::Up { dialed, .. } => return self.link(*dialed).await,
            OwnedInput::Datagram(_, bytes) => {
                let sent = self.transport.send(self.link.unwrap(), bytes);
                assert_eq!(sent, SendOutcome::Queued);
            }
            OwnedInput::Send {
                to,
                payload,
                lifetime,
                class,
                trace,
            } => {
                let (reply, accepted) = oneshot::channel();
                let mut message = crate::Outgoing::new(*to, payload.clone()).class(*class);
                message.lifetime = lifetime.map(|span| Duration::from_millis(span.as_millis()));
                message.trace = *trace;
                self.sends
                    .send(SendRequest { message, reply })
                    .await
                    .unwrap();
                self.sent.push(accepted.await.unwrap().unwrap().1);
            }
            OwnedInput::Taken(id) => match self.held.iter().position(|held| held.id == *id) {
                Some(at) => drop(self.held.remove(at).take()),
                None => self.inbox.confirm(*id, Taken::InMemory),
            },
            _ => {}
        }
        step.input.clone()
    }
}

async fn play(story: &Story) {
    let set = |now| clock::PAUSED.set(Some((now, story.unix_ms(now))));
    set(story.started);
    let (node, came) = (engine(story), Came::default());
    let mut alone = Alone { node, came };
    let mut stage = Stage::new(story);
    for step in &story.steps {
        while let Some(due) = alone.node.next_deadline().filter(|due| due.at <= step.now) {
            set(due.at);
            stage.call().await;
            alone.wake(due.at);
            stage.compare(&mut alone.came, &story.name).await;
        }
        set(step.now);
        if step.input != OwnedInput::Tick {
            alone.play(step.now, &stage.act(step).await);
            let what = format!("{}, {step:?}", story.name);
            stage.compare(&mut alone.came, &what).await;
        }
    }
    clock::PAUSED.set(None);
}

/// Streams may overtake datagrams.
fn fits(story: &Story) -> bool {
    story.steps.iter().all(|step| match &step.input {
        OwnedInput::Datagram(_, bytes) => bytes.len() <= 1_000,
        OwnedInput::Send { payload, .. } => payload.len() <= 1_000,
        _ => true,
    })
}

#[tokio::test]
async fn a_tape_takes_the_same_course_through_this_pump_and_through_an_engine_alone() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../conformance/transcripts");
    let mut played = 0;
    for story in stories(&dir).unwrap().iter().filter(|story| fits(story)) {
        play(story).await;
        played += 1;
    }
    assert!(played >= 25, "{played}");
}
