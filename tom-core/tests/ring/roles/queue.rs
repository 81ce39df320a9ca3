//! Who gives way. The host has room for 128 copies: 96 from one link, and 32 for a blocked one.
//! Spec: accounts, "When room is short".

use tom_core::wire::{Body, NackCode, Reference};

use super::*;

/// So much given keeps a weight at its maximum.
const PLENTY: u32 = 1 << 20;
const EQUALS: [(Who, u32, u32); 3] = [(90, 0, PLENTY), (91, 0, PLENTY), (92, 0, PLENTY)];

/// The link to 50, which leads to 70 and 71, is blocked.
fn jammed(clients: &[(Who, u32, u32)]) -> Stage {
    jam(ring_with(clients))
}

fn jam(mut stage: Stage) -> Stage {
    stage.list(50, &[0, 1, 70, 71]);
    stage.block(50);
    stage
}

fn mark(envelope: &[u8]) -> Who {
    envelope[envelope.len() - 1].cast_signed()
}

/// Opens the link, and returns whose copies leave, in order.
fn drain(stage: &mut Stage) -> Vec<Who> {
    stage.input(Input::Link(LinkEvent::Writable { link: link(50) }));
    stage.copies().iter().map(|(_, it)| mark(it)).collect()
}

fn count(all: &[Who], who: Who) -> usize {
    all.iter().filter(|it| **it == who).count()
}

/// The copies that were answered with NACK FULL.
fn refused(stage: &Stage) -> Vec<(Who, Reference)> {
    let all = stage.all(ENVELOPE).filter_map(|it| {
        match Envelope::parse(&wire::envelopes(&it.frame)[0]).ok()?.body {
            Body::Nack {
                reference,
                code: NackCode::Full,
                ..
            } => Some((it.to, reference)),
            _ => None,
        }
    });
    all.collect()
}

/// ACC-10.
// Covers: ACC-10
#[test]
fn the_deepest_debt_costs_nothing_while_there_is_room() {
    let mut stage = jammed(&[(90, 1 << 31, 0)]);
    stage.give(90, 50, 32);
    assert_eq!(drain(&mut stage).len(), 32);
    stage.give(90, 50, 150);
    assert_eq!((stage.copies().len(), refused(&stage).len()), (182, 0));
}

/// ACC-11.
#[test]
fn equal_payers_share_the_room_and_the_new_copy_loses_a_tie() {
    let mut stage = jammed(&EQUALS);
    for who in [90, 91, 92] {
        stage.give(who, 50, 40);
    }
    let left = drain(&mut stage);
    assert_eq!([90, 91, 92].map(|it| count(&left, it)), [11, 11, 10]);
    assert_eq!(stage.used(TableName::Blocks), 0);
}

/// ACC-7, ACC-11.
#[test]
fn a_newcomer_gets_a_sixteenth_of_the_room_of_a_known_neighbour() {
    let mut stage = jammed(&EQUALS);
    stage.give(CLIENT, 50, 32);
    stage.give(90, 50, 32);
    assert_eq!(count(&drain(&mut stage), CLIENT), 1);
}

/// ACC-7, ACC-11.
#[test]
fn many_identities_in_a_block_get_what_one_gets() {
    let left_to_another = |identities: Who| {
        let mut stage = jammed(&[]);
        for who in 90..90 + identities {
            stage.seen_in(who, 1);
            stage.connect(who, false);
            stage.give(who, 50, 32 / identities as usize);
        }
        stage.give(CLIENT, 50, 32);
        count(&drain(&mut stage), CLIENT)
    };
    assert_eq!([1, 16].map(left_to_another), [16, 16]);
}

/// ACC-7.
#[test]
fn the_copies_of_a_link_that_is_gone_give_way_first() {
    let mut stage = jammed(&EQUALS);
    stage.give(90, 50, 4);
    stage.cut(90);
    stage.give(CLIENT, 50, 31);
    let left = drain(&mut stage);
    assert_eq!([90, CLIENT].map(|it| count(&left, it)), [1, 31]);
}

/// ACC-11.
#[test]
fn a_payer_loses_its_newest_copy_for_its_busiest_destination() {
    for from in [90, 91] {
        let mut stage = jammed(&EQUALS);
        let newest = stage.give(90, 70, 31);
        stage.give(90, 71, 1);
        stage.give(from, 71, 1);
        assert_eq!(refused(&stage), [(90, wire::reference(&newest))]);
    }
}

/// ACC-11.
#[test]
fn a_debtor_gives_way_in_a_full_table_but_not_to_a_link_that_used_up_its_share() {
    for (from, loser) in [(90, 90), (91, 92)] {
        let mut stage = ring_with(&[EQUALS[0], EQUALS[1], (92, 1 << 31, 0)]);
        for to in [-2, -1, 1, 2, 40, 50, -60, CLIENT] {
            stage.block(to);
            stage.give(90, to, 12);
            stage.give(92, to, if from == 90 { 1 } else { 4 });
        }
        stage.give(from, 50, 1);
        assert!(matches!(refused(&stage)[..], [(who, _)] if who == loser));
    }
}

/// ACC-12, RTE-38.
#[test]
fn waiting_copies_leave_in_proportion_to_the_weights() {
    let mut stage = jammed(&[(90, 1 << 17, 0), EQUALS[1]]);
    stage.give(90, 50, 16);
    stage.give(91, 50, 16);
    let order = drain(&mut stage);
    assert_eq!(order[..16], [91, 91, 91, 90].repeat(4));
    assert_eq!(order.len(), 32);
}

/// ACC-12.
#[test]
fn turns_are_measured_in_bytes() {
    let mut stage = jammed(&EQUALS);
    stage.give(90, 50, 8);
    for _ in 0..24 {
        let short = stage.parcel(91, 50, 256);
        stage.tell(91, &wire::framed(&short));
    }
    assert_eq!(count(&drain(&mut stage)[..20], 90), 4);
}

/// ACC-12.
#[test]
fn a_payers_quiet_destination_goes_first_and_each_keeps_its_order() {
    let mut stage = jammed(&EQUALS);
    let given = [70, 70, 70, 71, 71].map(|to| wire::reference(&stage.give(90, to, 1)));
    drain(&mut stage);
    let left: Vec<_> = stage
        .copies()
        .iter()
        .map(|it| wire::reference(&it.1))
        .collect();
    assert_eq!(left, [3, 4, 0, 1, 2].map(|n| given[n]));
}

/// ACC-11, ACC-12.
#[test]
fn a_payer_may_have_more_destinations_than_are_told_apart() {
    let mut stage = jammed(&EQUALS);
    stage.list(50, &sorted(51..85));
    for to in 51..85 {
        stage.give(90, to, 1);
    }
    assert_eq!((drain(&mut stage).len(), refused(&stage).len()), (32, 2));
}

/// CUS-10, CUS-17.
#[test]
fn a_block_may_fill_custody_and_gives_way_also_after_a_restart() {
    // The block's weight has fallen to 240, and is 256 again after a restart.
    for (restart, share) in [(false, 33), (true, 31)] {
        let mut stage = alone(with(|it| it.custody(64)).durable(true));
        for who in 90..97 {
            stage.seen_in(who, 1);
            stage.connect(who, false);
            stage.deposit(who, 70, 10);
        }
        assert_eq!(stage.node.network_status().kept, 64);
        if restart {
            stage.restart(0);
        }
        stage.connect(CLIENT, false);
        stage.deposit(CLIENT, 71, 40);
        let held: Vec<_> = stage
            .records(RecordKind::Custody)
            .into_iter()
            .map(mark)
            .collect();
        assert_eq!((held.len(), count(&held, CLIENT)), (64, share));
        // The oldest stay. A record does not say when its envelope came.
        assert!(restart || count(&held, 90) == 10);
    }
}

/// CUS-17.
#[test]
fn in_custody_the_deepest_debtor_weighs_as_much_as_a_new_block() {
    let mut stage = ring_with(&[(90, 1 << 31, 0)]);
    stage.deposit(90, 70, 64);
    stage.deposit(CLIENT, 71, 40);
    let held: Vec<_> = stage
        .records(RecordKind::Custody)
        .into_iter()
        .map(mark)
        .collect();
    assert_eq!(count(&held, 90), 33);
}

/// ACC-11.
#[test]
fn a_resp_waits_only_in_a_table_that_is_at_most_half_full() {
    for more in [0, 1] {
        let mut stage = jammed(&EQUALS);
        let shot = Shot {
            offer: Some(forger::SidChoice::Binding),
            ..Shot::new(b"\x81hello")
        };
        stage.forward(CLIENT, &Forger::new(1).seal(&key(1), shot).0, 0);
        for (to, copies) in [(50, 32), (40, 32), (CLIENT, more)] {
            stage.block(to);
            stage.give(90, to, copies);
        }
        let answers = stage.answers_to(&stage.copies()[0].1);
        stage.tell(
            1,
            &wire::framed(&forger::envelopes(&answers, Kind::Resp)[0]),
        );
        assert_eq!(stage.used(TableName::Forwards), 65);
    }
}

/// ACC-24.
// Covers: ACC-24
#[test]
fn all_blocks_together_get_a_quarter_of_what_one_known_neighbour_gets() {
    let mut stage = jammed(&EQUALS);
    for who in 100..116 {
        stage.connect(who, false);
        stage.give(who, 50, 2);
    }
    stage.give(90, 50, 32);
    let order = drain(&mut stage);
    assert_eq!((count(&order, 90), count(&order[..10], 90)), (26, 8));
}

/// ACC-23.
// Covers: ACC-23
#[test]
fn an_overloaded_relay_gives_a_flooding_block_no_receipts() {
    let mut stage = jammed(&EQUALS);
    let is_answered = |stage: &mut Stage, from, to| {
        stage.clear();
        stage.give(from, to, 1);
        stage.sent.iter().any(|it| it.to == from)
    };
    stage.give(CLIENT, 50, 32 + 250);
    assert!(is_answered(&mut stage, CLIENT, 50));
    stage.give(CLIENT, 50, 10);
    assert!(!is_answered(&mut stage, CLIENT, 50));
    assert_eq!(
        [90, 90, 1, 1].map(|from| is_answered(&mut stage, from, 50)),
        [true, true, true, false]
    );
    drain(&mut stage);
    stage.run(2_100);
    assert_eq!(
        [CLIENT; 2].map(|from| is_answered(&mut stage, from, 50)),
        [true; 2]
    );
}

/// ACC-25.
// Covers: ACC-25
#[test]
fn at_an_overloaded_relay_a_block_that_writes_little_goes_first() {
    for (flood, first) in [(30, 1), (300, 2)] {
        let mut stage = jammed(&[]);
        // Short copies would have their turns sooner.
        for _ in 0..flood {
            let short = stage.parcel(1, 50, 200);
            stage.tell(1, &wire::framed(&short));
        }
        stage.give(2, 50, 1);
        assert_eq!(drain(&mut stage)[0], first);
    }
}

/// ACC-26.
// Covers: ACC-26
#[test]
fn a_flood_gets_no_answer_to_its_pings_until_it_ends() {
    let mut stage = jammed(&EQUALS);
    let is_answered = |stage: &mut Stage, from| {
        stage.clear();
        stage.tell(from, &[PING, 2, 0, 1, 0]);
        stage.all(PING).any(|it| it.to == from)
    };
    assert!(is_answered(&mut stage, CLIENT));
    stage.give(CLIENT, 50, 32 + 260);
    assert_eq!(
        [CLIENT, 90].map(|from| is_answered(&mut stage, from)),
        [false, true]
    );
    drain(&mut stage);
    stage.run(2_100);
    assert!(is_answered(&mut stage, CLIENT));
}

/// ACC-26.
#[test]
fn a_link_that_only_asks_shares_the_fate_of_its_block() {
    let mut stage = jammed(&EQUALS);
    for (who, seen) in [
        (-101, "192.0.2.1"),
        (-102, "192.0.2.2"),
        (-103, "203.0.113.1"),
    ] {
        stage.peer(who).seen = packed(seen);
        stage.join_as_client(who);
    }
    stage.give(-101, 50, 32 + 260);
    let answered = [-102, -103].map(|from| {
        stage.clear();
        stage.tell(from, &[PING, 2, 0, 1, 0]);
        stage.all(PING).any(|it| it.to == from)
    });
    assert_eq!(answered, [false, true]);
}

/// ACC-27.
// Covers: ACC-27
#[test]
fn a_crowd_silences_all_newcomers_only_until_its_blocks_are_known() {
    let mut stage = jam(ring_with_links(&EQUALS, 64));
    let crowd = 94..127;
    for (who, block) in crowd.clone().zip(0..) {
        stage.seen_in(who, block);
        stage.connect(who, false);
    }
    let answered = |stage: &mut Stage| {
        [94, CLIENT, 90].map(|from| {
            stage.clear();
            stage.tell(from, &[PING, 2, 0, 1, 0]);
            stage.all(PING).any(|it| it.to == from)
        })
    };
    for who in crowd.clone().skip(1) {
        stage.give(who, 50, 1);
    }
    assert_eq!(answered(&mut stage), [true; 3]);
    stage.give(94, 50, 1);
    assert_eq!(answered(&mut stage), [false, false, true]);
    stage.run(1_500);
    crowd.for_each(|who| drop(stage.give(who, 50, 1)));
    stage.run(600);
    assert_eq!(answered(&mut stage), [false, true, true]);
}

/// FLW-29.
// Covers: FLW-29
#[test]
fn a_flood_of_copies_takes_no_way_back_from_another_link() {
    for (giver, flood) in [(CLIENT, &[90][..]), (90, &[CLIENT, -1, 1])] {
        let mut stage = ring_with(&EQUALS);
        let envelope = letter(50, 1);
        assert_eq!(stage.forward(giver, &envelope, 0), Some(50));
        for from in flood.iter().cycle().take(3_000) {
            stage.give(*from, 50, 1);
            stage.clear();
        }
        assert_eq!(stage.used(TableName::Returns), 1_024);
        let answers = stage.answers_to(&envelope);
        assert_eq!(stage.tell(50, &answers), USED);
        assert_eq!(stage.told(ENVELOPE).first(), Some(&giver));
    }
}
