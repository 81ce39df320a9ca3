use super::*;
use crate::bounded::Idx;
use crate::routing::testing::{DST, Net, link, now};
use crate::wire::Class;

const REF: Reference = Reference([5; 8]);

/// The return route of an envelope that came over this link.
fn back(reference: u8, from: u32) -> Return {
    Return {
        reference: Reference([reference; 8]),
        commit: None,
        dst: DST,
        expiry: 1_000,
        first: link(from),
        from: link(from),
        to: None,
        at: now(0),
        attempts: 0,
        proofs: 0,
        nacks: 0,
        answers: 0,
        #[cfg(feature = "open")]
        slows: 0,
        passed: false,
    }
}

fn forward(serial: u32, to: Option<u32>) -> Forward {
    Forward {
        #[cfg(feature = "open")]
        waited: 0,
        #[cfg(feature = "open")]
        blocks_waited: 0,
        serial,
        reference: REF,
        dst: DST,
        from: link(0),
        attempt: 0,
        expiry: 1_000,
        flags: Flags::new(Class::Normal),
        bytes: Chain::EMPTY,
        envelope_len: 0,
        at: now(0),
        to: to.map(link),
        direct: false,
        tell: false,
    }
}

/// RTE-4: each of the sixteen attempts is forwarded once.
#[test]
fn each_attempt_is_noted_for_itself() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    for attempt in 0..16 {
        let copy = tables.note_copy(back(5, 1), attempt);
        assert_eq!(copy, Copy::Fresh(None), "{attempt}");
        for before in 0..16 {
            if before <= attempt {
                assert_eq!(tables.note_copy(back(5, 1), before), Copy::Seen);
            }
        }
    }
    let copy = tables.note_copy(back(6, 1), 3);
    assert_eq!(copy, Copy::Fresh(None), "of another envelope");
    assert_eq!(tables.returns.len(), 2);
}

/// RTE-6: only the attempt that could not be forwarded is forgotten.
#[test]
fn each_attempt_is_forgotten_for_itself() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    for forgotten in 0..16 {
        for attempt in 0..16 {
            tables.note_copy(back(5, 1), attempt);
        }
        tables.unnote_copy(REF, forgotten);
        for attempt in (0..16).filter(|&attempt| attempt != forgotten) {
            let copy = tables.note_copy(back(5, 1), attempt);
            assert_eq!(copy, Copy::Seen, "{attempt} when {forgotten} went");
        }
        assert_eq!(tables.note_copy(back(5, 1), forgotten), Copy::Fresh(None));
        assert_eq!(tables.note_copy(back(5, 1), forgotten), Copy::Seen);
    }
    // One that was not noted stays so.
    tables.note_copy(back(6, 1), 0);
    tables.unnote_copy(Reference([6; 8]), 3);
    assert_eq!(tables.note_copy(back(6, 1), 3), Copy::Fresh(None));
    tables.unnote_copy(Reference([99; 8]), 0);
}

/// The return route follows the newest attempt. A duplicate changes nothing.
#[test]
fn a_way_back_follows_the_newest_attempt() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    tables.note_copy(back(5, 1), 0);
    let from = |tables: &mut Router<'_>| {
        let entry = tables.returning_mut(REF).expect("known");
        (entry.first, entry.from)
    };
    assert_eq!(from(&mut tables), (link(1), link(1)));
    tables.note_copy(back(5, 2), 0);
    assert_eq!(from(&mut tables), (link(1), link(1)));
    tables.returning_mut(REF).expect("known").to = Some(link(9));
    let copy = tables.note_copy(back(5, 2), 1);
    assert_eq!(copy, Copy::Fresh(Some(link(9))), "where the last one left");
    assert_eq!(from(&mut tables), (link(1), link(2)));
    assert!(tables.returning_mut(Reference([6; 8])).is_none());
}

/// MEM-8: the oldest return route makes room.
#[test]
fn the_oldest_way_back_makes_room() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    let room = tables.returns.capacity() as u8;
    for n in 0..=room {
        assert_eq!(tables.returns.len(), u32::from(n.min(room)));
        tables.note_copy(back(n, 1), 0);
    }
    assert!(tables.returning_mut(Reference([0; 8])).is_none());
    for n in 1..=room {
        assert!(tables.returning_mut(Reference([n; 8])).is_some(), "{n}");
    }
}

#[test]
fn ways_back_go_when_they_are_older_than_told() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    for n in 0..4 {
        let at = now(u64::from(n) * 10);
        tables.note_copy(Return { at, ..back(n, 1) }, 0);
    }
    let age = Span::from_millis(100);
    for (ms, left) in [(100, 4), (101, 3), (110, 3), (121, 1), (130, 1), (131, 0)] {
        tables.purge_returns(now(ms), age, 8);
        assert_eq!(tables.returns.len(), left, "at {ms}");
    }
    tables.purge_returns(now(500), age, 8);
}

/// Housekeeping takes a bounded time.
#[test]
fn no_more_ways_back_are_looked_at_than_told() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    for n in 0..6 {
        tables.note_copy(back(n, 1), 0);
    }
    for (work, left) in [(0, 6), (1, 5), (3, 2), (3, 0)] {
        tables.purge_returns(now(500), Span::ZERO, work);
        assert_eq!(tables.returns.len(), left);
    }
}

#[test]
fn copies_waiting_for_a_link_are_counted_up_to_a_bound() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    let both = |tables: &Router<'_>, most| {
        let count = |id| tables.forwards_to(LinkId(id), most);
        (count(1), count(2))
    };
    assert_eq!(both(&tables, 9), (0, 0));
    let mut last = Idx::NONE;
    for (serial, to) in [(1, Some(1)), (2, None)] {
        last = tables.forwards.insert(forward(serial, to)).expect("room");
    }
    assert_eq!(both(&tables, 9), (1, 0));
    tables.forwards.get_mut(last).expect("one").to = Some(link(1));
    assert_eq!(both(&tables, 9), (2, 0));
    assert_eq!((both(&tables, 1), both(&tables, 0)), ((1, 0), (0, 0)));
}
