use std::collections::BTreeSet;
use std::string::String;
use std::vec::Vec;
use std::{format, fs};

use super::{Evidence, MessageState, Phase, PhaseEvent};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../spec/src/delivery.md");

/// The arrows of a diagram, read from the table below it.
fn arrows_in_book(machine: &str) -> BTreeSet<String> {
    let page = fs::read_to_string(PAGE).unwrap();
    let mark = format!("generated: states {machine} ");
    let table = page
        .split(&mark)
        .nth(1)
        .unwrap()
        .replace("In flight", "InFlight");
    let mut arrows = BTreeSet::new();
    for row in table.lines().filter(|line| line.starts_with('|')).skip(2) {
        let cells: Vec<_> = row.split(" | ").collect();
        arrows.extend(
            cells[1]
                .split(", ")
                .map(|from| format!("{from} to {}", cells[3])),
        );
    }
    arrows
}

#[test]
fn a_message_has_the_transitions_of_the_book_and_only_a_proof_delivers_it() {
    use Evidence::{CopyLeft, Expiry, Passed, Proof, ReadReceipt, Taken};
    let mut arrows = BTreeSet::new();
    for from in MessageState::ALL {
        for evidence in [CopyLeft, Taken, Passed, Proof, ReadReceipt, Expiry] {
            if let Some(to) = from.after(evidence) {
                assert_eq!(to == MessageState::Delivered, evidence == Proof);
                arrows.insert(format!("{from:?} to {to:?}"));
            }
        }
    }
    assert_eq!(arrows, arrows_in_book("message"));
}

#[test]
fn the_phases_have_the_transitions_of_the_book() {
    use Phase::{Held, InFlight, Probing, Queued, Ready, Storing};
    use PhaseEvent::{
        CopyLeft, LinkChosen, ProbeStarted, RecordChanged, Stored, TimerFired, Withdrawn,
    };
    let events = [
        Stored,
        RecordChanged,
        ProbeStarted,
        LinkChosen,
        CopyLeft,
        TimerFired,
        Withdrawn,
    ];
    let mut arrows = BTreeSet::new();
    for from in [Storing, Held, Ready, Probing, Queued, InFlight] {
        for is_sealed in [false, true] {
            let targets = events.map(|event| from.after(event, is_sealed));
            let others = targets.into_iter().filter(|to| *to != from);
            arrows.extend(others.map(|to| format!("{from:?} to {to:?}")));
        }
    }
    assert_eq!(arrows, arrows_in_book("phases"));
}
