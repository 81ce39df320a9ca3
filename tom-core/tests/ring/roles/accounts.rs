//! Charges, credits, probation, score and roles. Spec: accounts.

use super::*;

/// Who has earned anything, by the record of the next hourly step.
fn earners(stage: &mut Stage) -> Vec<Who> {
    stage.hours(1);
    let rows = stage.disk[&ACCOUNTS].1[7..].chunks(13);
    sorted(rows.filter(|it| it[9] > 0).map(|it| owner(&it[..8])))
}

/// ACC-1.
// Covers: ACC-1
#[test]
fn only_a_peer_that_announces_roles_gets_their_frames() {
    let mut stage = alone(computer());
    stage.peer(1).features = 0b1001;
    stage.join(1, &[]);
    stage.join(2, &[]);
    let hello = tom_core::wire::Frames::new(&stage.all(HELLO).next().unwrap().frame).next();
    assert!(matches!(hello, Some(Ok(tom_core::wire::Frame::Hello(it))) if it.features & 16 != 0));
    stage.tell(1, &frame(PRESENCE_ASK, &[0; 32]));
    stage.run(21 * MINUTE);
    for ftype in [VITALS, PRESENCE_ASK, PRESENCE] {
        assert_eq!(stage.told(ftype), [2]);
    }
}

/// ACC-3, ACC-7, ACC-17.
// Covers: ACC-3, ACC-17
#[test]
fn copies_and_deposits_are_charged_whether_or_not_they_find_room() {
    let mut stage = ring();
    assert_eq!(stage.vitals(CLIENT).standing, 100);
    stage.block(50);
    stage.give(CLIENT, 70, 64);
    assert_eq!(stage.vitals(CLIENT).standing, 80);
    stage.deposit(CLIENT, 70, 85);
    assert_eq!(stage.vitals(CLIENT).standing, 75);
    stage.give(CLIENT, 0, 16);
    assert_eq!(stage.vitals(CLIENT).standing, 75, "these were for the host");
}

/// ACC-3, ACC-7.
// Covers: ACC-3
#[test]
fn a_new_identity_inherits_the_debt_of_its_block() {
    let mut stage = ring_with(&[(90, 0, 0), (91, 0, 0)]);
    for (who, block) in [(90, 1), (91, 1), (92, 1), (93, 2)] {
        stage.seen_in(who, block);
    }
    stage.vitals(90);
    stage.give(90, 70, 64);
    assert_eq!(
        [90, 91, 92, 93].map(|it| stage.vitals(it).standing),
        [99, 100, 80, 100]
    );
}

/// ACC-4, ACC-14.
// Covers: ACC-4, ACC-14
#[test]
fn a_relay_earns_by_a_proof_and_not_by_transit() {
    let mut stage = ring_with(&[]);
    assert_eq!(stage.next_hop(-70), Some(-60));
    stage.prove();
    stage.talk(40);
    assert_eq!(stage.node.score().taken, 0);
    let (_, envelope) = stage.talk(70).remove(0);
    assert_eq!(
        stage.node.score().taken as usize,
        envelope.len().div_ceil(64)
    );
    assert_eq!(earners(&mut stage), [50]);
}

/// ACC-4.
// Covers: ACC-4
#[test]
fn a_relay_earns_only_by_new_messages_from_a_node_that_was_written_to() {
    let mut stage = ring_with(&[]);
    stage.talk(70);
    let before = stage.node.score().taken;
    for (sender, relays) in [(70, [40, 2]), (71, [-60, 1])] {
        let mut forger = Forger::new(sender as u16);
        (forger.keys, forger.x) = (keys(sender), key(sender).to_x());
        let (envelope, _) = forger.seal(&key(0), Shot::new(&[0x81; 641]));
        for relay in relays {
            stage.tell(relay, &wire::framed(&envelope));
        }
    }
    assert_eq!(stage.node.score().taken, before + 10);
    assert_eq!(earners(&mut stage), [40, 50]);
}

/// ACC-4.
// Covers: ACC-4
#[test]
fn a_holder_earns_by_proving_that_it_has_the_hosts_own_mail() {
    let mut stage = ring_with(&[]);
    stage.send(70);
    stage
        .run_until(MINUTE, |it| !it.told(CHECK).is_empty())
        .unwrap();
    let holders = stage.told(CHECK);
    accept(&mut stage);
    assert_eq!(earners(&mut stage), holders);
    assert_eq!(mail::holder().node.score().taken, 0);
}

/// ACC-5, ACC-14.
// Covers: ACC-14
#[test]
fn the_score_counts_what_was_carried_and_decays_by_the_hour() {
    let mut stage = ring();
    stage.give(CLIENT, 70, 100);
    stage.deposit(CLIENT, 70, 1);
    stage.block(50);
    stage.give(CLIENT, 70, 1);
    let score = stage.node.score();
    assert_eq!((score.given, score.taken, score.balance), (1_604, 0, 2));
    assert_eq!(stage.vitals(CLIENT).balance, 2);
    for (span, given) in [(59 * MINUTE, 1_604), (MINUTE, 1_503), (2 * HOUR, 1_320)] {
        stage.skip(span);
        assert_eq!(stage.node.score().given, given);
    }
}

/// ACC-5, ACC-9.
// Covers: ACC-9
#[test]
fn a_restart_keeps_a_debt_and_time_switched_off_pays_it() {
    // The hourly step leaves 122,880, which is stored as 65,536.
    for (away, standing) in [(0, 50), (11 * HOUR, 68), (30 * DAY, 100)] {
        let mut stage = ring_with(&[(90, 1 << 17, 0)]);
        stage.give(CLIENT, 70, 3);
        stage.hours(1);
        stage.restart(away);
        assert_eq!(stage.used(TableName::AddressBlocks), 0);
        assert_eq!(stage.node.score().given == 45, away == 0);
        let told = stage.vitals(90);
        assert_eq!((told.standing, told.probation), (standing, false));
    }
}

/// ACC-9.
// Covers: ACC-9
#[test]
fn accounts_that_could_not_be_written_are_written_an_hour_later() {
    let mut stage = alone(durable()).in_ring();
    for works in [false, true] {
        stage.disk_works = works;
        stage.hours(1);
        assert_eq!(stage.disk.contains_key(&ACCOUNTS), works);
        stage.clear();
        stage.give(CLIENT, 50, 1);
        assert_eq!(stage.copies().len(), 1);
    }
}

/// MRT-9.
// Covers: MRT-9
#[test]
fn a_crash_in_the_first_hour_hardly_changes_the_balance() {
    let mut stage = alone(durable()).in_ring();
    for _ in 0..30 {
        stage.give(CLIENT, 50, 100);
        stage.run(100);
        stage.clear();
    }
    assert_eq!(stage.node.score().balance, 42);
    stage.restart(0);
    assert!(stage.node.score().balance >= 38);
}

/// ACC-6.
#[test]
fn probation_takes_a_day_for_each_neighbour_in_a_block() {
    let mut stage = alone(computer());
    for (who, block) in [(90, 1), (91, 1), (92, 2)] {
        stage.seen_in(who, block);
        stage.join_as_client(who);
    }
    for (hours, left) in [(23, &[90, 91, 92][..]), (1, &[91]), (23, &[91]), (1, &[])] {
        stage.hours(hours);
        // They link anew in reverse, so the age of a link cannot be what decides.
        assert_eq!(
            sorted((90..93).rev().filter(|it| stage.vitals(*it).probation)),
            left
        );
    }
}

/// ACC-8.
// Covers: ACC-8
#[test]
fn an_account_outlives_its_link_by_two_days_or_by_sixty() {
    let mut stage = ring_with(&[(90, 0, 0)]);
    stage.give(CLIENT, 70, 1);
    let all = stage.used(TableName::Accounts);
    stage.cut(90);
    stage.cut(CLIENT);
    for (span, gone) in [(47 * HOUR, 0), (HOUR, 1), (58 * DAY - HOUR, 1), (HOUR, 2)] {
        stage.skip(span);
        assert_eq!(stage.used(TableName::Accounts), all - gone);
    }
    assert_eq!(stage.used(TableName::AddressBlocks), 0);
}

/// ACC-8.
// Covers: ACC-8
#[test]
fn a_full_table_evicts_the_block_that_was_charged_longest_ago() {
    let mut stage = alone(computer());
    stage.join(50, &[]);
    stage.join_as_client(90);
    let others = (3..=1_025).map(|block| (block, 1));
    for (block, copies) in [(1, 63), (2, 64), (1, 1)].into_iter().chain(others) {
        stage.seen_in(90, block);
        let observed = &stage.peer(90).seen.clone();
        stage.input(Input::Moved {
            link: link(90),
            observed,
        });
        stage.give(90, 50, copies);
    }
    assert_eq!(stage.used(TableName::AddressBlocks), 1_024);
    for (block, standing) in [(1, 80), (2, 100)] {
        stage.seen_in(90, block);
        assert_eq!(stage.vitals(90).standing, standing);
    }
}

/// ACC-13, CUS-4.
// Covers: ACC-13
#[test]
fn a_sender_also_asks_its_deepest_debtor_unless_that_is_exempt() {
    for (service, other_debt, asked) in [(3, 8_192, &[90][..]), (2, 8_192, &[91]), (0, 4_096, &[])]
    {
        let mut stage = ring_with(&[(90, 1 << 20, 0), (91, other_debt, 0)]);
        stage.peer(90).service = service;
        stage.keep(90, 90);
        stage.keep(91, 91);
        // This one is on probation.
        stage.keep(CLIENT, CLIENT);
        stage.give(CLIENT, 50, if asked.is_empty() { 300 } else { 0 });
        stage.run(AN_EPOCH);
        stage.send(70);
        stage.run(10_000);
        assert_eq!(stage.told(CHECK)[2..], *asked, "after the two homes");
    }
}

fn meet(stage: &mut Stage, who: Who) {
    let record = stage.record(who, &[]);
    assert_eq!(
        stage.tell(
            who,
            &made(|out| OpenFrame::meet(out, Handle::NONE, &record))
        ),
        USED
    );
}

/// ACC-15.
#[test]
fn the_role_names_the_highest_work_of_the_past_epoch() {
    use Role::{Client, Guardian, Observer, Relay};
    let mut stage = ring();
    assert_eq!(stage.roles().pop(), Some(Observer));
    stage.events.clear();
    stage.give(CLIENT, 70, 2);
    meet(&mut stage, CLIENT);
    stage.run(5 * MINUTE);
    stage.deposit(CLIENT, 70, 1);
    for (span, role) in [
        (5 * MINUTE - 1, Guardian),
        (1, Relay),
        (5 * MINUTE, Observer),
    ] {
        stage.run(span);
        assert_eq!(stage.node.role(), role);
    }
    assert_eq!(stage.roles(), [Relay, Guardian, Relay, Observer]);

    let mut stage = alone(client());
    stage.run(MINUTE);
    assert_eq!(stage.roles(), []);
    stage.join(1, &[]);
    stage.join(2, &[]);
    assert_eq!(stage.roles(), [Client]);
}

/// ACC-15.
#[test]
fn only_a_newcomer_makes_a_guardian() {
    let mut stage = ring();
    stage.run(MINUTE);
    meet(&mut stage, CLIENT);
    stage.visit(90, false);
    stage.say(90, Ask);
    meet(&mut stage, 90);
    assert_eq!(stage.node.role(), Role::Observer);
}

/// ACC-16.
// Covers: ACC-16
#[test]
fn a_node_of_any_class_becomes_a_relay_by_relaying() {
    for service in 0..=4 {
        let mut stage = alone(with(|it| it.service(service)));
        stage.join(1, &[]);
        stage.join(2, &[]);
        assert!(stage.node.role() < Role::Relay);
        stage.give(1, 2, 1);
        assert_eq!(stage.node.role(), Role::Relay);
    }
}
