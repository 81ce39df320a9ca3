//! Two rooms on benches, without an engine.

use tom_core::time::{Instant, Span};
use tom_core::wire::port::PortHeader;

use super::stream::Opener;
use super::{Failure, Kind, Limits, Open, Reason, Stream, StreamId, Streams};
use crate::api::Code;
use crate::context::Context;
use crate::context::bench::Bench;
use crate::testing::{key, rng};
use crate::wire::stream::Frame;

impl Streams {
    /// Takes all that a stream's credit allows, as if its peer had sent that. Returns how much it is.
    pub(crate) fn receive_window(&mut self, cx: &mut dyn Context, id: StreamId) -> usize {
        let stream = self.get(id).unwrap();
        let from = stream.peer;
        let len = (stream.incoming.limit - stream.incoming.read) as usize;
        let frame = Frame::Segment {
            stream: stream.wire_number,
            end: false,
            offset: stream.incoming.read,
            bytes: &vec![7; len],
        };
        let header = PortHeader::new(crate::Port::STREAMS.0, PortHeader::SESSION);
        self.on_frame(cx, from, header, frame);
        len
    }
}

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
            streams: Streams::new(Limits::PHONE, rng(), Instant::ZERO),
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
                (Some(caller), None) => {
                    other
                        .admitted
                        .extend(other.streams.admit(cx, &caller, Kind::Call, true))
                }
                (None, _) => {}
            }
        }
    }

    /// Adds a stream that a caller has opened, and whose admission has been told.
    fn add_stream(&mut self, caller: u8, number: u64) -> StreamId {
        let now = self.bench.now;
        let stream = Stream::new(now, key(caller), number, Opener::Known, Kind::Plain);
        let id = self.streams.insert(now, stream);
        self.round();
        id
    }

    /// The code with which a read fails.
    fn failure_code(&mut self, id: StreamId) -> Option<Code> {
        let answer = super::requests::answer_read(self.streams.get(id)?)?;
        answer.err().map(|error| error.code())
    }

    fn write(&mut self, id: StreamId, len: usize) {
        let stream = self.streams.get(id).unwrap();
        stream.outgoing.write(&vec![7; len], false);
    }

    /// Runs a round, and returns the numbers of the streams whose segments have left. All frames are then proven.
    fn round(&mut self) -> Vec<u64> {
        self.streams.take_settled(&mut self.bench);
        self.streams.flush(&mut self.bench);
        let mut numbers = Vec::new();
        for sent in self.bench.take_sent() {
            if let Some(Frame::Segment { stream, .. }) = Frame::parse(&sent.bytes) {
                numbers.push(stream);
            }
        }
        numbers
    }

    fn receive_window(&mut self, id: StreamId) -> usize {
        self.streams.receive_window(&mut self.bench, id)
    }

    /// Reads a stream as fast as its credit allows, for so many round trips. Returns its last window.
    fn download(&mut self, id: StreamId, round_trips: usize) -> usize {
        let mut window = 0;
        for _ in 0..round_trips {
            window = self.receive_window(id);
            let incoming = &mut self.streams.get(id).unwrap().incoming;
            incoming.read(usize::MAX, &mut Vec::new());
            self.round();
        }
        window
    }

    fn call(&mut self, provider: &mut Self, request: &[u8]) -> StreamId {
        self.streams.ask_provider(&mut self.bench, key(2));
        self.send_to(provider);
        provider.send_to(self);
        let open = Open {
            service: [0; 8],
            kind: Kind::Call,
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

// Covers: STR-18
#[test]
fn backlogged_streams_take_turns_within_the_window_and_a_sparse_one_goes_first() {
    let mut end = End::new(1);
    let ids = [0, 1, 2, 3].map(|number| end.add_stream(2, number));
    end.bench.live_window = 2;
    for id in &ids[..3] {
        end.write(*id, 100_000);
    }
    assert_eq!([end.round(), end.round()], [[0, 1], [2, 0]]);
    end.write(ids[3], 1);
    assert_eq!(end.round(), [3, 1]);

    end.bench.live_window = 0;
    end.write(ids[3], 1);
    assert_eq!(end.round(), [3]);
}

// Covers: STR-18
#[test]
fn sparse_streams_pass_neither_the_window_nor_a_backlogged_stream_without_bound() {
    let mut end = End::new(1);
    let ids: Vec<StreamId> = (0..100).map(|number| end.add_stream(2, number)).collect();
    end.bench.live_window = 0;
    end.write(ids[0], 100_000);
    for id in &ids[1..] {
        end.write(*id, 1_000);
    }
    assert_eq!([end.round().len(), end.round().len()], [13, 0]);
    end.bench.live_window = 1;
    assert_eq!(end.round()[0], 0);
}

#[test]
fn a_round_looks_only_at_the_streams_that_have_changed() {
    let mut end = End::new(1);
    let ids: Vec<StreamId> = (0..100).map(|number| end.add_stream(2, number)).collect();
    end.round();
    end.write(ids[7], 1);
    assert_eq!(end.streams.changed(), [ids[7]]);
    assert_eq!(end.round(), [7]);
    assert!(end.streams.changed().is_empty() && end.streams.turns.is_empty());
}

#[test]
fn a_reader_that_keeps_up_gets_the_widest_window_of_a_computer() {
    let mut end = End::new(1);
    end.streams.limits = Limits::COMPUTER;
    let id = end.add_stream(2, 0);
    assert_eq!(end.download(id, 7), 8 << 20);
}

// Covers: STR-20
#[test]
fn idle_streams_hold_no_credit_and_memory_stays_bounded_if_they_all_wake() {
    let mut end = End::new(1);
    let other = end.add_stream(3, 0);
    end.receive_window(other);
    let mut ids = Vec::new();
    for number in 0..10 {
        let id = end.add_stream(2, number);
        assert_eq!(end.download(id, 6), 2 << 20);
        ids.push(id);
        end.bench.now = end.bench.now.plus(Span::from_secs(3));
        end.round();
    }
    for id in &ids {
        end.receive_window(*id);
        assert!(end.streams.usage.unread <= Limits::PHONE.max_unread());
    }
    let failures = ids
        .iter()
        .filter_map(|id| end.streams.all.get(id)?.read_failure());
    assert_eq!(
        failures.collect::<Vec<_>>(),
        [Failure::seen(Reason::Unread); 2]
    );
    assert_eq!(end.streams.get(other).unwrap().failure, None);
    let codes = ids.iter().filter_map(|id| end.failure_code(*id));
    assert_eq!(codes.collect::<Vec<_>>(), [Code::Unread; 2]);
}

#[test]
fn a_peer_that_sends_beyond_its_credit_ends_the_stream_with_a_violation() {
    let mut end = End::new(1);
    let id = end.add_stream(2, 0);
    let frame = Frame::Segment {
        stream: 0,
        end: false,
        offset: end.streams.get(id).unwrap().incoming.limit,
        bytes: b"x",
    };
    let header = PortHeader::new(crate::Port::STREAMS.0, PortHeader::SESSION);
    end.streams.on_frame(&mut end.bench, key(2), header, frame);
    assert_eq!(end.failure_code(id), Some(Code::Violation));
}
