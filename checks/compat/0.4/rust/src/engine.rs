//! Two engines from `Setup`, in memory and on a simulated clock.

use std::net::SocketAddr;

use tom_core::api::{Policy, Protection, SocketId};
use tom_core::entropy::Seed;
use tom_core::identity::{PublicKey, SoftKeys};
use tom_core::time::{Instant, Span};
use tom_engine::api::{Hex, TypedRequest, request};
use tom_engine::{Engine, Link, Output, Setup, TransportConfig};

use crate::Outcome;

struct Host {
    engine: Engine<SoftKeys>,
    place: SocketAddr,
}

impl Host {
    fn start(number: u8, setup: Setup, seed: &Seed) -> Self {
        let keys = SoftKeys::from_seed([number; 32]);
        let mut engine = setup
            .start(keys, seed, Instant::ZERO, 1_800_000_000_000)
            .expect("sound settings");
        let place = ([10, 0, 0, number], 4000).into();
        engine.advertise(Instant::ZERO, &[place]);
        Self { engine, place }
    }

    fn ask<R: TypedRequest>(&mut self, request: R) -> R::Reply {
        self.engine
            .request(Instant::ZERO, request.into())
            .expect("room for a request");
        loop {
            if let Output::Reply { result, .. } = self.engine.poll().expect("a reply") {
                return R::reply_in(result.expect("success")).expect("the request's type of reply");
            }
        }
    }

    fn send_packets(&mut self, now: Instant, to: &mut Self) {
        while let Some(batch) = self.engine.packets() {
            for packet in batch.packets() {
                to.engine
                    .packet(
                        now,
                        SocketId::LISTENER,
                        self.place.into(),
                        &mut packet.to_vec(),
                    )
                    .expect("room for a packet");
            }
            self.engine.packets_sent();
        }
    }
}

pub fn run() -> Outcome {
    assert!(Setup::durable().settings.durable);
    let mut strict = Setup::volatile();
    strict.settings.hybrid = Some(Policy::Require);
    let seed = Seed::new([2; 32]).with_source(|bytes| bytes.fill(7));
    let mut ann = Host::start(1, Setup::volatile(), &tom_host::seed()?);
    let mut ben = Host::start(2, strict, &seed);
    let made = ben.ask(request::Invite::new());
    let joining = ann.ask(request::Join::new(made.invite));
    ann.ask(request::Submit::new(joining.address, Hex(b"hi".into())));

    let mut now = Instant::ZERO;
    while now.since(Instant::ZERO) < Span::from_secs(120) {
        while ann.engine.poll().is_some() {}
        ann.send_packets(now, &mut ben);
        while let Some(output) = ben.engine.poll() {
            if let Output::Message(message) = output {
                assert_eq!(message.protection, Protection::Hybrid);
                return Ok(());
            }
        }
        ben.send_packets(now, &mut ann);
        now = now.plus(Span::from_millis(20));
        ann.engine.tick(now);
        ben.engine.tick(now);
    }
    Err("no message arrives".into())
}

#[expect(dead_code, reason = "it only has to compile")]
fn for_drivers(
    host: &mut Host,
    setup: &mut Setup,
    transport: &mut TransportConfig,
    peer: PublicKey,
) -> Link {
    host.engine.set_store_fails(true);
    setup.settings.copied = true;
    transport.proxied = true;
    Link::without_address(peer, true, 1200)
}
