//! `tom-engine`: two whole nodes without I/O. Ann joins by Ben's invite, and writes to him.

use std::net::SocketAddr;

use tom_core::api::{MessageState, SocketId};
use tom_core::entropy::Seed;
use tom_core::identity::SoftKeys;
use tom_core::storage::{Capacities, Heap};
use tom_core::time::{Instant, Span};
use tom_core::{Node, Settings};
use tom_engine::api::{Event, Hex, Reply, request};
use tom_engine::{Config, Engine, Output};

pub fn run() {
    let mut now = Instant::ZERO;
    let places: [SocketAddr; 2] = ["10.0.0.1:4433", "10.0.0.2:4433"].map(|it| it.parse().unwrap());
    let keys = [1, 2].map(|n| SoftKeys::from_seed([n; 32]));
    let mut engines = [0, 1].map(|who: u8| {
        let keys = &keys[usize::from(who)];
        let heap = Heap::with_capacities(Capacities::phone());
        let node = Node::with_settings(heap, keys, Settings::default(), Seed::new([10 + who; 32]), now).unwrap();
        let mut engine = Engine::new(node, keys, Config::default(), &Seed::new([20 + who; 32]), now);
        engine.clock(now, 1_800_000_000_000);
        engine
    });
    let [ann, ben] = engines.each_ref().map(|it| it.address());
    engines[1].advertise(now, &places[1..]);
    engines[1].request(now, request::Invite::new().into()).unwrap();

    let (mut heard, mut proven) = (false, false);
    while !(heard && proven) {
        assert!(now.since(Instant::ZERO) < Span::from_secs(120), "no proof");
        for (who, other) in [(0, 1), (1, 0)] {
            while let Some(output) = engines[who].poll() {
                match output {
                    Output::Reply { result, .. } => match result.unwrap() {
                        Reply::Invite(made) => {
                            engines[0].request(now, request::Join::new(made.invite).into()).unwrap();
                        }
                        Reply::Joining(joining) => {
                            let submit = request::Submit::new(joining.address, Hex(b"hi".into()));
                            engines[0].request(now, submit.into()).unwrap();
                        }
                        _ => {}
                    },
                    Output::Message(message) => {
                        assert_eq!((engines[who].address(), message.from), (ben, ann));
                        assert!(message.payload == b"hi" && !message.late);
                        engines[who].confirm(now, message.id).unwrap();
                        heard = true;
                    }
                    Output::Event(Event::Message { state, .. }) => proven |= state == MessageState::Delivered.into(),
                    _ => {}
                }
            }
            while let Some(batch) = engines[who].packets() {
                assert_eq!(batch.path.remote, places[other]);
                let packets: Vec<_> = batch.packets().map(<[u8]>::to_vec).collect();
                engines[who].packets_sent();
                for mut packet in packets {
                    engines[other].packet(now, SocketId::LISTENER, places[who].into(), &mut packet).unwrap();
                }
            }
        }
        now = now.plus(Span::from_millis(20));
        for engine in &mut engines {
            if engine.deadline().is_some_and(|due| due <= now) {
                engine.tick(now);
            }
        }
    }
}
