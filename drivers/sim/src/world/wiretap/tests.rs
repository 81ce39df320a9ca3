//! The wiretap reads nothing that is hybrid, and its checks can fail.

use tom_core::api::{Command, Input};

use crate::check::Invariant;
use crate::load::Loaded;
use crate::run::{Outcome, QueueKind, Verdict};
use crate::scenario::names::READ;
use crate::time::{Span, Time};
use crate::world::Stop;

const WIRETAP: &str = include_str!("../../../scenarios/wiretap.toml");
const HUNT: &str = include_str!("../../../scenarios/hunt-pins.toml");

fn load(text: &str, set: &str) -> Loaded {
    let variants = Loaded::variants(text, "a.toml", None, None, &[set.to_owned()]);
    variants.unwrap().remove(0)
}

fn run(text: &str, set: &str) -> Outcome {
    load(text, set).run(1, QueueKind::Wheel).unwrap()
}

#[test]
fn it_reads_no_first_message_no_session_and_no_mail() {
    for set in ["scenario.suite=real", "hybrid.policy=require"] {
        let outcome = run(WIRETAP, set);
        assert_eq!(outcome.verdict, Verdict::Passed, "{:?}", outcome.wrong);
    }
}

#[test]
fn without_pair_keys_it_reads_them_all() {
    let outcome = run(WIRETAP, "hybrid.policy=off");
    assert_eq!(outcome.verdict, Verdict::Failed);
    let [first, session, mail] = READ.map(|name| outcome.metrics[name]);
    assert!(first >= 3.0 && session >= 6.0, "{first}, {session}");
    assert_eq!(mail, 3.0);
}

#[test]
fn no_fault_makes_content_for_a_pinned_peer_classical() {
    let outcome = run(HUNT, "hybrid.policy=prefer");
    assert_eq!(outcome.verdict, Verdict::Passed, "{:?}", outcome.wrong);
}

#[test]
fn a_node_that_drops_its_pin_is_found() {
    let run = load(WIRETAP, "hybrid.policy=prefer").prepare(1).unwrap();
    let world = run
        .setup
        .build_chosen_with(QueueKind::Wheel, Some(&run.plan));
    let mut world = world.unwrap();
    let minutes = |count: u64| Time::ZERO.plus(Span::from_secs(60 * count));
    assert_eq!(world.run(minutes(7)), Stop::Reached);
    let absent = world.members[15].public;
    world.feed(10, Input::Command(Command::Unpin(absent)));
    let Stop::Violated(violation) = world.run(minutes(10)) else {
        panic!("the mail was not read");
    };
    assert_eq!(
        (violation.invariant, violation.node),
        (Invariant::NoPlaintext, 10)
    );
    assert!(violation.what.ends_with("was pinned"), "{}", violation.what);
}
