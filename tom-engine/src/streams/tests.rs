//! Two rooms on benches, without an engine.

use tom_core::time::Instant;

use super::{Failure, Open, Reason, StreamId, Streams};
use crate::context::Context;
use crate::context::bench::Bench;
use crate::testing::{key, rng};
use crate::wire::stream::Frame;

struct End {
    bench: Bench,
    streams: Streams,
    /// What it does with a caller.
    refusal: Option<Reason>,
    admitted: Vec<StreamId>,
}

impl End {
    fn new(number: u8) -> Self {
        Self {
            bench: Bench::new(number),
            streams: Streams::new(rng(), Instant::ZERO),
            refusal: None,
            admitted: Vec::new(),
        }
    }

    /// Gives the other end all that this one has to send, each frame twice.
    fn send_to(&mut self, other: &mut Self) {
        self.streams.take_settled(&mut self.bench);
        self.streams.flush(&mut self.bench);
        let from = *self.bench.keys().public();
        for sent in self.bench.take_sent().iter().flat_map(|sent| [sent, sent]) {
            let frame = Frame::parse(&sent.bytes).unwrap();
            let cx = &mut other.bench;
            match (
                other.streams.on_frame(cx, from, sent.header, frame),
                other.refusal,
            ) {
                (Some(caller), Some(reason)) => caller.refuse(cx, reason),
                (Some(caller), None) => other
                    .admitted
                    .extend(other.streams.admit(cx, &caller, true)),
                (None, _) => {}
            }
        }
    }

    fn call(&mut self, provider: &mut Self, request: &[u8]) -> StreamId {
        self.streams.ask_provider(&mut self.bench, key(2));
        self.send_to(provider);
        provider.send_to(self);
        let open = Open {
            service: [0; 8],
            is_call: true,
            patience: 0,
            grant: &[],
            waits_for_acceptance: false,
        };
        let id = self.streams.open(&self.bench, key(2), open).unwrap();
        self.streams.get(id).unwrap().outgoing.write(request, true);
        self.send_to(provider);
        provider.send_to(self);
        id
    }
}

#[test]
fn frames_that_come_twice_open_one_stream_and_give_each_byte_once() {
    let mut provider = End::new(2);
    End::new(1).call(&mut provider, &[7; 5_000]);

    let [id] = provider.admitted[..] else {
        panic!("{:?}", provider.admitted);
    };
    let mut request = Vec::new();
    let incoming = &mut provider.streams.get(id).unwrap().incoming;
    assert!(incoming.read(usize::MAX, &mut request));
    assert_eq!(request, [7; 5_000]);
}

#[test]
fn a_caller_that_is_refused_learns_that_nothing_has_run() {
    let mut caller = End::new(1);
    let mut provider = End::new(2);
    provider.refusal = Some(Reason::NotAllowed);
    let id = caller.call(&mut provider, b"hello");

    let failure = caller.streams.get(id).unwrap().failure;
    assert_eq!(failure, Some(Failure::unseen(Reason::NotAllowed)));
    assert!(provider.streams.is_idle());
}
