use tom_core::time::Span;

use super::*;
use crate::context::bench::Bench;
use crate::testing::{key, rng};

/// A node that has subscribed to `news`.
struct Subscriber {
    bench: Bench,
    topics: Topics,
    ports: Ports,
    directory: Directory,
    services: Services,
    topic: Hex,
}

impl Subscriber {
    fn new(number: u8) -> Self {
        let bench = Bench::new(number);
        let mut topics = Topics::new(rng(), 1 << 20);
        let mut directory = Directory::new(rng());
        let request = request::Subscribe::new("news".into());
        let subscription = topics.subscribe(&bench, &mut directory, &request).unwrap();
        Self {
            bench,
            topics,
            ports: Ports::default(),
            directory,
            services: Services::new(key(number), Span::from_secs(60), false),
            topic: subscription.topic,
        }
    }

    fn parts(&mut self) -> (&mut Topics, &mut Bench, Below<'_>) {
        let below = Below {
            ports: &self.ports,
            directory: &mut self.directory,
            services: &self.services,
        };
        (&mut self.topics, &mut self.bench, below)
    }

    /// Runs, and gives all that it has sent to the other one.
    fn talk_to(&mut self, other: &mut Self) {
        let (topics, bench, mut below) = self.parts();
        topics.run(bench, &mut below);
        let from = *bench.keys().public();
        for message in bench.take_sent() {
            let (topics, bench, mut below) = other.parts();
            topics.on_frame(bench, &mut below, from, &message.bytes);
        }
    }

    fn peers(&self) -> u32 {
        self.topics.list()[0].peers
    }
}

/// Two subscribers, of which the first has joined the second.
fn two_peers() -> (Subscriber, Subscriber) {
    let mut first = Subscriber::new(1);
    let mut second = Subscriber::new(2);
    for subscription in first.topics.subscriptions.values_mut() {
        subscription.search.add_candidates(vec![key(2)]);
    }
    first.talk_to(&mut second);
    second.talk_to(&mut first);
    assert_eq!([first.peers(), second.peers()], [1, 1]);
    (first, second)
}

#[test]
fn a_publication_reaches_a_peer() {
    let (mut publisher, mut reader) = two_peers();
    let body = Hex(b"hello".into());
    let request = request::Publish::new(publisher.topic.clone(), body.clone());
    let (topics, bench, below) = publisher.parts();
    topics.publish(bench, &below, &request).unwrap();
    publisher.talk_to(&mut reader);

    let request = request::Publications::new(reader.topic.clone());
    let page = reader
        .topics
        .publications(&mut reader.bench, RequestId(1), &request);
    let page = page.unwrap().unwrap();
    assert_eq!(page.len(), 1);
    assert_eq!(page[0].hex, body);
}

#[test]
fn a_subscriber_that_leaves_tells_its_peer_and_becomes_idle() {
    let (mut leaver, mut stayer) = two_peers();
    let request = request::Unsubscribe::new(leaver.topic.clone());
    let (topics, bench, below) = leaver.parts();
    topics
        .unsubscribe(bench, below.directory, &request)
        .unwrap();
    leaver.talk_to(&mut stayer);

    assert!(leaver.topics.is_idle());
    assert_eq!(stayer.peers(), 0);
}

#[test]
fn a_graft_that_repeats_an_id_brings_one_copy() {
    let (mut publisher, _reader) = two_peers();
    let request = request::Publish::new(publisher.topic.clone(), Hex(b"hello".into()));
    let (topics, bench, mut below) = publisher.parts();
    topics.publish(bench, &below, &request).unwrap();
    topics.run(bench, &mut below);
    bench.take_sent();

    let subscription = topics.subscriptions.values_mut().next().unwrap();
    let id = subscription.cache.own_and_recent(bench.now)[0];
    subscription.on_graft(key(2), &[id; 5]);
    subscription.wake(bench);
    topics.run(bench, &mut below);
    assert_eq!(bench.take_sent().len(), 1);
}

#[test]
fn a_publication_from_a_clock_that_is_behind_within_the_skew_comes_once() {
    for (behind_s, expected) in [(0, 1), (120, 1), (290, 1), (400, 0)] {
        let (mut publisher, mut reader) = two_peers();
        let request = request::Publish::new(publisher.topic.clone(), Hex(b"hello".into()));
        let (topics, bench, mut below) = publisher.parts();
        topics.publish(bench, &below, &request).unwrap();
        topics.run(bench, &mut below);
        let frame = bench.take_sent().remove(0).bytes;

        // Its peer repeats it until long after it is forgotten.
        let (topics, bench, mut below) = reader.parts();
        bench.now = bench.now.plus(Span::from_secs(behind_s));
        for _ in 0..50 {
            topics.on_frame(bench, &mut below, key(1), &frame);
            topics.run(bench, &mut below);
            bench.now = bench.now.plus(Span::from_secs(10));
        }
        let counts = &topics.list()[0];
        assert_eq!((counts.received, counts.copies), (expected, 50));

        // The clock is set back. Only a reader that has missed it takes it now.
        bench.now = Instant::ZERO;
        topics.on_frame(bench, &mut below, key(1), &frame);
        assert_eq!(topics.list()[0].received, 1);
    }
}

#[test]
fn a_dropped_peer_does_not_delay_the_graft_to_another() {
    let (mut reader, _) = two_peers();
    reader.bench.take_sent();
    let subscription = reader.topics.subscriptions.values_mut().next().unwrap();
    for named_by in [key(9), key(2)] {
        subscription.on_have(reader.bench.now(), named_by, &[[7; 8]]);
    }
    reader.bench.now = reader.bench.now.plus(Span::from_millis(300));
    subscription.keep_tree(&mut reader.bench);
    assert_eq!(reader.bench.take_sent().len(), 1);
}
