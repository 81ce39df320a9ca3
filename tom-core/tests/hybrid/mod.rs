//! Hybrid encryption. Spec: hybrid.

mod exchange;
mod hub;
mod letters;
mod pin;
mod recorder;

use tom_core::api::{Outgoing, PairStatus, Policy, Protection};
use tom_core::config::{NetworkSettings, Settings};
use tom_core::time::Span;
use tom_core::wire::MessageId;

use crate::common::{Village, Wire};

const HUB: usize = 0;
const ANN: usize = 1;
const BEN: usize = 2;
const PREFER: Option<Policy> = Some(Policy::Prefer);
const SECOND: Span = Span::from_secs(1);
const MINUTE: Span = Span::from_secs(60);
const HOUR: Span = Span::from_secs(3_600);

fn settings(hybrid: Option<Policy>) -> Settings {
    Settings::default()
        .open(Some(NetworkSettings::default()))
        .durable(true)
        .hybrid(hybrid)
}

/// Ann and Ben among three classical nodes, which relay and hold for them.
fn town(seed: u64, ann: Option<Policy>, ben: Option<Policy>) -> Village {
    let mut village = Village::new(seed);
    village.dial = Some(Span::from_millis(30));
    village.keep_sent = true;
    for (at, hybrid) in [None, ann, ben, None, None].into_iter().enumerate() {
        village.add(settings(hybrid));
        if at != HUB {
            village.link(at, HUB, Wire::default());
        }
        village.run(Span::from_millis(100));
    }
    village.run(Span::from_secs(120));
    village
}

/// A town in which Ann and Ben have pinned each other.
fn friends(seed: u64) -> Village {
    let mut village = town(seed, PREFER, PREFER);
    deliver(&mut village, ANN, BEN, b"secret hello");
    village.run(SECOND);
    assert!(status(&mut village, ANN, BEN).is_pinned);
    assert!(status(&mut village, BEN, ANN).is_pinned);
    village
}

fn status(village: &mut Village, at: usize, about: usize) -> PairStatus {
    let peer = village.key(about);
    village.houses[at].node.pair_status(&peer).expect("a pair")
}

fn come_back(village: &mut Village, at: usize, keeps_records: bool) {
    village.restart(at, keeps_records);
    village.link(at, HUB, Wire::default());
}

fn send_with(village: &mut Village, policy: Policy, text: &[u8]) -> MessageId {
    let message = Outgoing::new(village.key(BEN), text).policy(Some(policy));
    village.send_to(ANN, message)
}

/// Returns how long the proof took, and the protection on which both ends agree.
fn deliver(village: &mut Village, from: usize, to: usize, text: &[u8]) -> (Span, Protection) {
    let id = village.send(from, to, text);
    let took = village.run_until_delivered(from, id, MINUTE);
    let took = took.unwrap_or_else(|| panic!("{:?}", village.states(from, id)));
    let report = village.houses[from]
        .node
        .message_path(id)
        .expect("a report");
    let protection = arrived_as(village, to, text);
    assert_eq!(report.protection, Some(protection));
    (took, protection)
}

fn arrived_as(village: &Village, at: usize, text: &[u8]) -> Protection {
    assert_eq!(village.times(at, text), 1);
    let mut received = village.houses[at].received.iter();
    let message = received.find(|message| message.payload == text);
    message.expect("it arrived once").protection
}
