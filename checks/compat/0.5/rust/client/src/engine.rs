//! Two engines in memory, on a simulated clock. One tells the other that it stops.

use std::net::SocketAddr;

use tom_core::api::SocketId;
use tom_core::entropy::Seed;
use tom_core::identity::SoftKeys;
use tom_core::time::{Instant, Span};
use tom_engine::api::{TypedRequest, request};
use tom_engine::{Engine, Output, Setup};

use crate::Outcome;

const STEP: Span = Span::from_millis(20);

struct Host<'k> {
    engine: Engine<&'k SoftKeys>,
    place: SocketAddr,
}

impl<'k> Host<'k> {
    fn start(number: u8, keys: &'k SoftKeys) -> Self {
        let seed = Seed::new([number; 32]);
        let mut setup = Setup::volatile();
        setup.allocates_on_demand = true;
        let mut engine = setup
            .start(keys, &seed, Instant::ZERO, 1_800_000_000_000)
            .expect("sound settings");
        let place = ([10, 0, 0, number], 4000).into();
        engine.advertise(Instant::ZERO, &[place]);
        Self { engine, place }
    }

    fn ask<R: TypedRequest>(&mut self, now: Instant, request: R) -> R::Reply {
        self.engine
            .request(now, request.into())
            .expect("room for a request");
        loop {
            if let Output::Reply { result, .. } = self.engine.poll().expect("a reply") {
                return R::reply_in(result.expect("success")).expect("the request's type of reply");
            }
        }
    }

    fn run(&mut self, now: Instant) {
        self.engine.tick(now);
        while self.engine.poll().is_some() {}
    }

    fn send_packets(&mut self, now: Instant, to: &mut Self) {
        let from = self.place.into();
        while let Some(batch) = self.engine.packets() {
            for packet in batch.packets() {
                to.engine
                    .packet(now, SocketId::LISTENER, from, &mut packet.to_vec())
                    .expect("room for a packet");
            }
            self.engine.packets_sent();
        }
    }

    fn is_linked(&mut self, now: Instant) -> bool {
        !self.ask(now, request::Status::new()).links.is_empty()
    }
}

pub fn announces_its_stop() -> Outcome {
    let [hers, his] = [1, 2].map(|number| SoftKeys::from_seed([number; 32]));
    let mut ann = Host::start(1, &hers);
    let mut ben = Host::start(2, &his);
    let mut now = Instant::ZERO;
    let made = ben.ask(now, request::Invite::new());
    ann.ask(now, request::Join::new(made.invite));
    for _ in 0..100 {
        now = now.plus(STEP);
        ann.run(now);
        ann.send_packets(now, &mut ben);
        ben.run(now);
        ben.send_packets(now, &mut ann);
    }
    assert!(ben.is_linked(now));

    ann.run(now);
    ann.engine.announce_stop(now);
    ann.send_packets(now, &mut ben);
    drop(ann);
    now = now.plus(STEP);
    ben.run(now);
    assert!(!ben.is_linked(now));
    Ok(())
}

#[expect(dead_code, reason = "it only has to compile")]
fn setups(settings: &mut tom_core::Settings) -> [Setup; 2] {
    settings.resumes_sessions = false;
    let native = || Setup::native().with_store(true);
    [native().phone(), native().server()]
}
