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
            services: Services::new(key(number), Span::from_secs(60), 256, false),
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
// Covers: TOP-14, TOP-15, TOP-16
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
// Covers: TOP-14, TOP-15, TOP-16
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
// Covers: TOP-14, TOP-15, TOP-16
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
// Covers: TOP-9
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
// Covers: TOP-9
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

/// A reader that keeps its cursor, as the SDKs do.
#[derive(Default)]
struct Reading {
    after: u64,
    cursor: Option<Hex>,
}

impl Reading {
    /// As [`Subscriber::read`], without the repeats.
    fn read(&mut self, node: &mut Subscriber) -> Vec<(u8, bool, u64)> {
        let mut all = Vec::new();
        loop {
            let request = request::Publications::new(node.topic.clone());
            let request = request.after(self.after).cursor(self.cursor.clone());
            let page = (node.topics).publications(&mut node.bench, RequestId(1), &request);
            let page = page.unwrap().unwrap();
            let Some(last) = page.last() else {
                return all;
            };
            (self.after, self.cursor) = (last.place, last.cursor.clone());
            let news = page.iter().filter(|it| !it.repeat);
            all.extend(news.map(|it| (it.hex.0[0], it.late, it.missed)));
        }
    }

    /// What it gets from a new run of its node, which hears these frames.
    fn after_restart<'a>(
        &mut self,
        frames: impl IntoIterator<Item = &'a Vec<u8>>,
    ) -> Vec<(u8, bool, u64)> {
        let (mut node, _) = two_peers();
        node.topics.budget = 8 << 20;
        frames.into_iter().for_each(|frame| node.hear(frame));
        (0..3).for_each(|_| node.wait(5_000));
        self.after = 0;
        self.read(&mut node)
    }
}

/// A publication of any publisher, with the nonce and the expiry that a test needs.
fn frame_of(publisher: usize, nonce: [u8; 8], later_s: u32, value: u8) -> Vec<u8> {
    use tom_core::identity::{Keys, SoftKeys};
    let mut seed = [7; 32];
    seed[..8].copy_from_slice(&(publisher as u64).to_le_bytes());
    let keys = SoftKeys::from_seed(seed);
    let topic = Topic::from_request(&request::Subscribe::new("news".into())).unwrap();
    let mut publication = crate::wire::topic::Publication {
        signature: [0; 64],
        publisher: *keys.public(),
        nonce,
        expiry: Bench::new(1).time().as_secs() as u32 + 90 + later_s,
        grant: &[],
        body: &[value],
    };
    let signed = [crate::wire::topic::LABEL, &publication.hash(&topic.key)].concat();
    publication.signature = keys.sign(&signed).0;
    let mut frame = Vec::new();
    Frame::Publish(publication).write(&topic.id, &mut frame);
    frame
}

const fn numbered(count: u32) -> [u8; 8] {
    crate::wire::topic::Number { run: [1; 3], count }.to_nonce()
}

/// TOP-17.
// Covers: TOP-17
#[test]
fn after_a_restart_a_reader_skips_what_it_has_had_and_is_told_what_no_replay_has() {
    let (frames, mut reading) = (frames(12), Reading::default());
    let mut hear = |counts: &[usize]| reading.after_restart(counts.iter().map(|it| &frames[*it]));
    assert_eq!(hear(&[0, 1, 2]).len(), 3);
    assert_eq!(hear(&[0, 1, 2, 3]), [(3, false, 0)]);
    assert_eq!(hear(&[0, 1]), []);
    // A gap is a loss only as far as the reader lacks it.
    assert_eq!(hear(&[0, 2, 3, 4]), [(4, false, 0)]);
    assert_eq!(hear(&[0, 7]), [(7, false, 2)]);
    assert_eq!(hear(&[9, 11]), [(9, false, 1), (11, false, 1)]);
}

/// TOP-17.
// Covers: TOP-17
#[test]
fn after_a_restart_another_run_is_late_unless_it_is_newer() {
    let other_run = |count| crate::wire::topic::Number { run: [2; 3], count }.to_nonce();
    let frames = [0, 1, 2].map(|it| frame_of(0, other_run(it), it, it as u8));
    let (last, mut reading) = (frame_of(0, numbered(0), 1, 1), Reading::default());
    assert_eq!(reading.after_restart([&last]).len(), 1);
    let again = reading.after_restart(&frames);
    assert_eq!(again, [(0, true, 0), (1, true, 0), (2, false, 0)]);
}

/// TOP-6.
#[test]
fn a_publication_without_a_number_is_not_taken() {
    let frames = [frame_of(0, [0; 8], 0, 1), frame_of(0, numbered(0), 0, 2)];
    assert_eq!(Reading::default().after_restart(&frames), [(2, false, 0)]);
}

/// TOP-17.
// Covers: TOP-17
#[test]
fn a_full_cursor_marks_the_repeats_of_the_publishers_that_it_has_dropped() {
    let first_of = |publisher| frame_of(publisher, numbered(0), (publisher > 1).into(), 0);
    let frames: Vec<_> = (0..cursor::MAX_PUBLISHERS + 2).map(first_of).collect();
    let mut reading = Reading::default();
    let first = reading.after_restart(&frames);
    assert_eq!(first, vec![(0, false, 0); frames.len()]);
    assert_eq!(reading.after_restart(&frames), [(0, true, 0); 2]);
}

#[test]
fn a_cursor_forgets_what_has_long_expired_and_a_damaged_one_is_refused() {
    let ((mut node, _), [mut old, mut new]) = (two_peers(), <[Reading; 2]>::default());
    node.hear(&frames(1)[0]);
    old.read(&mut node);
    node.wait(400_000);
    node.publish(&[1]);
    old.read(&mut node);
    new.read(&mut node);
    assert_eq!(old.cursor, new.cursor);

    let Hex(whole) = old.cursor.unwrap();
    let twice = [&whole[..], &whole[16..]].concat();
    for damaged in [&whole[..3], &whole[..whole.len() - 1], &twice] {
        let request = request::Publications::new(node.topic.clone());
        let request = request.cursor(Some(Hex(damaged.into())));
        let page = (node.topics).publications(&mut node.bench, RequestId(1), &request);
        assert_eq!(page.unwrap_err().code(), Code::Invalid);
    }
}

/// TOP-16.
#[test]
fn a_loss_in_a_long_pause_is_counted_for_as_many_publishers_as_are_remembered() {
    let ((mut node, _), mut reading) = (two_peers(), Reading::default());
    let publishers = 0..cache::MAX_QUIET + 10;
    for publisher in publishers.clone() {
        node.hear(&frame_of(publisher, numbered(0), 0, 0));
    }
    assert_eq!(reading.read(&mut node).len(), publishers.len());
    for _ in 0..2 {
        // It keeps its peer.
        node.hear(&frame_of(0, numbered(0), 0, 0));
        node.wait(50_000);
    }
    for publisher in publishers.clone() {
        node.hear(&frame_of(publisher, numbered(2), 100, 2));
    }
    node.wait(6_000);
    let read = reading.read(&mut node);
    let missed: u64 = read.iter().map(|(.., missed)| missed).sum();
    assert_eq!(
        (read.len(), missed),
        (publishers.len(), cache::MAX_QUIET as u64)
    );
}

#[test]
fn a_topic_answers_as_many_readers_as_may_wait_and_refuses_one_more() {
    let mut node = Subscriber::new(1);
    let request = request::Publications::new(node.topic.clone()).wait(true);
    let wait = |node: &mut Subscriber, id| {
        (node.topics).publications(&mut node.bench, RequestId(id), &request)
    };
    let most = subscription::MAX_READERS as u64;
    assert!((0..most).all(|id| wait(&mut node, id).unwrap().is_none()));
    assert_eq!(wait(&mut node, most).unwrap_err().code(), Code::Busy);
    node.topics.cancel(RequestId(0));
    assert!(wait(&mut node, most).unwrap().is_none());
    node.publish(&[0]);
    node.wait(0);
    assert_eq!(node.bench.take_replies().len(), subscription::MAX_READERS);
}
