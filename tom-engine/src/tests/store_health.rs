//! What the application hears of a store that fails or does not answer. Spec DRV-39.

use tom_core::Settings;
use tom_core::api::Outgoing;
use tom_core::storage::Capacities;
use tom_core::time::{Instant, Span};

use crate::api::{Code, Event, Hex, request};
use crate::testing::{TestEngine, engine_with, key};
use crate::{Config, Output, StoreKey};

/// What a driver says about a record with this version and length: the version and the result, or nothing.
type Answer = fn(u32, usize) -> Option<(u32, bool)>;

const WORKS: Answer = |version, _| Some((version, true));

struct Node {
    engine: TestEngine,
    now: Instant,
    unanswered: Vec<(StoreKey, u32, usize)>,
    /// Each event of the store, with its second.
    told: Vec<(u64, Event)>,
    successes: usize,
    /// Each request that has failed, with its second.
    failures: Vec<(u64, Code)>,
}

impl Node {
    fn new() -> Self {
        let settings = Settings::default().durable(true);
        let now = Instant::ZERO;
        Self {
            engine: engine_with(1, settings, Capacities::phone(), Config::default(), now),
            now,
            unanswered: Vec::new(),
            told: Vec::new(),
            successes: 0,
            failures: Vec::new(),
        }
    }

    fn submit(&mut self) {
        let submit = request::Submit::new(key(2).into(), Hex(vec![1; 500]));
        self.engine.request(self.now, submit.into()).unwrap();
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "they do not concern the store"
    )]
    fn drain(&mut self) {
        while let Some(output) = self.engine.poll() {
            match output {
                Output::Store {
                    key,
                    version,
                    bytes,
                    ..
                } => self.unanswered.push((key, version, bytes.len())),
                Output::Event(event @ (Event::StoreFails | Event::StoreWorks)) => {
                    self.told.push((self.now.as_millis() / 1_000, event));
                }
                Output::Reply { result, .. } => match result {
                    Ok(_) => self.successes += 1,
                    Err(error) => self
                        .failures
                        .push((self.now.as_millis() / 1_000, error.code())),
                },
                _ => {}
            }
        }
    }

    /// Ticks only at deadlines.
    fn run(&mut self, secs: u64, answer: Answer) {
        let end = self.now.plus(Span::from_secs(secs));
        while self.now < end {
            self.drain();
            for (key, version, len) in std::mem::take(&mut self.unanswered) {
                match answer(version, len) {
                    Some((version, ok)) => self.engine.stored(self.now, key, version, ok).unwrap(),
                    None => self.unanswered.push((key, version, len)),
                }
            }
            self.drain();
            let deadline = self.engine.deadline().unwrap_or(end);
            self.now = deadline.clamp(self.now, end);
            self.engine.tick(self.now);
        }
    }

    fn events(&self) -> Vec<Event> {
        self.told.iter().map(|(_, event)| event.clone()).collect()
    }
}

#[test]
fn a_store_that_works_is_no_news() {
    let mut node = Node::new();
    node.submit();
    node.run(120, WORKS);
    assert_eq!((node.told, node.successes), (vec![], 1));
}

// Covers: DRV-39
#[test]
fn a_failing_store_is_told_once_and_so_is_its_recovery() {
    let all_fail: Answer = |version, _| Some((version, false));
    let long_ones_fail: Answer = |version, len| Some((version, len < 500));
    for fails in [all_fail, long_ones_fail] {
        let mut node = Node::new();
        node.submit();
        node.run(120, fails);
        assert_eq!(node.told, [(0, Event::StoreFails)]);
        assert_eq!(node.successes, 0);
        node.run(120, WORKS);
        assert_eq!(node.events(), [Event::StoreFails, Event::StoreWorks]);
    }
}

// Covers: DRV-39
#[test]
fn a_store_that_does_not_answer_is_told_after_half_a_minute() {
    let mut node = Node::new();
    node.submit();
    node.run(120, |_, _| None);
    assert_eq!(node.told, [(30, Event::StoreFails)]);
    assert_eq!(node.successes, 0);
    node.run(1, WORKS);
    assert_eq!(node.events(), [Event::StoreFails, Event::StoreWorks]);
}

/// DRV-34.
// Covers: DRV-34
#[test]
fn a_request_waits_half_a_minute_for_the_disk_and_then_fails() {
    let silent: Answer = |_, _| None;
    let mut node = Node::new();
    let block = request::Block::new(key(3).into());
    node.engine.request(node.now, block.into()).unwrap();
    node.run(10, silent);
    node.submit();
    node.run(25, silent);
    node.submit();
    node.run(20, silent);
    node.run(120, WORKS);
    assert_eq!(node.failures, [30, 40].map(|at| (at, Code::NotStored)));
    assert_eq!(node.successes, 1);
}

#[test]
fn a_message_whose_record_fails_again_and_again_gets_its_error() {
    let mut node = Node::new();
    node.submit();
    node.run(120, |version, len| Some((version, len < 500)));
    assert_eq!(node.failures, [(30, Code::NotStored)]);
}

#[test]
fn an_answer_with_a_wrong_version_is_none() {
    let too_low: Answer = |_, _| Some((0, true));
    let too_high: Answer = |version, _| Some((version + 1, true));
    for wrong in [too_low, too_high] {
        let mut node = Node::new();
        node.submit();
        node.run(120, wrong);
        assert_eq!(node.told, [(30, Event::StoreFails)]);
        assert_eq!(node.successes, 0);
    }
}

#[test]
fn a_message_that_expires_unstored_does_not_show_that_the_store_works() {
    let mut node = Node::new();
    let message = Outgoing::new(key(2), b"hi").lifetime(Some(Span::from_secs(60)));
    node.engine.send(node.now, message).unwrap();
    node.run(3 * 3_600, |_, _| None);
    assert_eq!(node.events(), [Event::StoreFails]);
}

#[test]
fn a_driver_that_repeats_its_writes_is_believed_at_once() {
    let mut node = Node::new();
    node.submit();
    node.engine.set_store_fails(true);
    node.run(120, |_, _| None);
    node.engine.set_store_fails(false);
    node.run(1, WORKS);
    assert_eq!(
        node.told,
        [(0, Event::StoreFails), (120, Event::StoreWorks)]
    );
}
