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
    let id = subscription.cache.replay(bench.now, &key(1))[0];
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

impl Subscriber {
    /// Returns the frame that carries it.
    fn publish(&mut self, body: &[u8]) -> Vec<u8> {
        let request = request::Publish::new(self.topic.clone(), Hex(body.into()));
        let (topics, bench, below) = self.parts();
        topics.publish(bench, &below, &request).unwrap();
        let subscription = topics.subscriptions.values_mut().next().unwrap();
        let own = bench.keys().public();
        let id = subscription.cache.replay(bench.now, own).pop_back();
        let mut frame = Vec::new();
        Frame::Publish(subscription.cache.get(&id.unwrap()).unwrap())
            .write(&subscription.topic.id, &mut frame);
        frame
    }

    /// It comes from the peer that [`two_peers`] gives the first.
    fn hear(&mut self, frame: &[u8]) {
        let (topics, bench, mut below) = self.parts();
        topics.on_frame(bench, &mut below, key(2), frame);
    }

    fn wait(&mut self, millis: u64) {
        self.bench.now = self.bench.now.plus(Span::from_millis(millis));
        let (topics, bench, mut below) = self.parts();
        topics.run(bench, &mut below);
    }

    fn read_after(&mut self, mut after: u64) -> Vec<reply::Publication> {
        let mut all = Vec::new();
        loop {
            let request = request::Publications::new(self.topic.clone()).after(after);
            let page = (self.topics).publications(&mut self.bench, RequestId(1), &request);
            let page = page.unwrap().unwrap();
            let Some(last) = page.last() else {
                return all;
            };
            after = last.place;
            all.extend(page);
        }
    }

    /// The first byte of each, whether it is late, and how many are missed before it.
    fn read(&mut self) -> Vec<(u8, bool, u64)> {
        let all = self.read_after(0).into_iter();
        all.map(|it| (it.hex.0[0], it.late, it.missed)).collect()
    }
}

/// Frames with the values from 0 on, by a publisher that is no peer.
fn frames(count: u8) -> Vec<Vec<u8>> {
    let mut publisher = Subscriber::new(3);
    (0..count).map(|it| publisher.publish(&[it])).collect()
}

/// TOP-14, TOP-15.
#[test]
fn publications_that_come_shuffled_are_read_in_order() {
    let (mut reader, _) = two_peers();
    let frames = frames(5);
    for at in [3, 0, 4, 2, 1] {
        reader.hear(&frames[at]);
    }
    let in_order: Vec<_> = (0..5).map(|value| (value, false, 0)).collect();
    assert_eq!(reader.read(), in_order);
}

/// TOP-15, TOP-16.
#[test]
fn a_gap_is_given_up_and_counted_and_what_fills_it_later_is_marked() {
    let (mut reader, _) = two_peers();
    let frames = frames(4);
    reader.hear(&frames[0]);
    reader.hear(&frames[3]);
    reader.wait(4_900);
    assert_eq!(reader.read(), [(0, false, 0)]);
    reader.wait(100);
    reader.hear(&frames[1]);
    assert_eq!(reader.read(), [(0, false, 0), (3, false, 2), (1, true, 0)]);
    let ages: Vec<u64> = reader.read_after(0).iter().map(|it| it.age_ms).collect();
    assert_eq!(ages, [5_000; 3]);
}

/// TOP-15.
#[test]
fn a_replay_that_lacks_the_start_comes_first_and_is_no_loss() {
    let (mut reader, _) = two_peers();
    let frames = frames(10);
    reader.hear(&frames[9]);
    reader.wait(500);
    reader.hear(&frames[7]);
    reader.hear(&frames[8]);
    reader.wait(1_000);
    assert_eq!(reader.read(), [(7, false, 0), (8, false, 0), (9, false, 0)]);
}

/// TOP-15.
#[test]
fn nothing_of_a_publishers_earlier_run_follows_its_new_one_without_a_mark() {
    let (mut reader, _) = two_peers();
    let earlier = frames(4);
    let mut restarted = Subscriber::new(3);
    restarted.topics.rng = Drbg::new(&rng().seed(), "restarted");
    reader.hear(&earlier[0]);
    reader.hear(&earlier[2]);
    reader.hear(&restarted.publish(&[10]));
    reader.hear(&earlier[3]);
    reader.hear(&restarted.publish(&[11]));
    let expected = [
        (0, false, 0),
        (2, false, 1),
        (10, false, 0),
        (3, true, 0),
        (11, false, 0),
    ];
    assert_eq!(reader.read(), expected);
}

/// TOP-9, TOP-16.
#[test]
fn a_flood_evicts_only_its_own_which_are_counted_and_never_come_again() {
    let (mut reader, _) = two_peers();
    reader.hear(&Subscriber::new(4).publish(b"quiet"));
    let mut busy = Subscriber::new(3);
    let flood: Vec<_> = (0..200).map(|it| busy.publish(&[it; 16_000])).collect();
    for frame in flood.iter().chain(&flood) {
        reader.hear(frame);
    }
    let read = reader.read();
    assert_eq!(read[0], (b'q', false, 0));
    assert_eq!(read.last(), Some(&(199, false, 0)));
    let missed = read[1].2;
    assert!(
        missed > 100 && missed + read.len() as u64 == 201,
        "{read:?}"
    );
    assert_eq!(reader.topics.list()[0].received, 201);
}

/// TOP-16.
#[test]
fn what_has_expired_unread_is_a_loss_only_to_those_who_had_subscribed() {
    let mut node = Subscriber::new(1);
    node.publish(&[0]);
    node.wait(91_000);
    node.publish(&[1]);
    assert_eq!(node.read(), [(1, false, 1)]);
    let request = request::Subscribe::new("news".into());
    (node
        .topics
        .subscribe(&node.bench, &mut node.directory, &request))
    .unwrap();
    assert_eq!(node.read(), [(1, false, 0)]);
}

/// TOP-9, TOP-16.
#[test]
fn a_peer_has_a_share_of_the_publishers_and_a_refusal_is_counted_once() {
    let (mut reader, _) = two_peers();
    reader.topics.budget = 30 * BYTES_PER_PUBLISHER;
    for number in 10..40 {
        let frame = Subscriber::new(number).publish(&[number]);
        reader.hear(&frame);
        reader.hear(&frame);
    }
    reader.publish(b"own");
    let read = reader.read();
    assert_eq!((read.len(), read.last()), (21, Some(&(b'o', false, 10))));
}
