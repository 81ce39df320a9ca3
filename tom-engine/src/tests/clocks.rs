//! A start with a wrong clock deletes nothing, and mail still ends. Spec CON-26 to CON-28, DRV-45.

use tom_core::api::{RecordKey, RecordKind};

use super::restarts::{row, start};
use super::*;
use crate::api::request::Deposit;

const HOUR: u64 = 3_600;
const DAY: u64 = 24 * HOUR;
const HOLDER: u8 = 1;
const BEN: u8 = 2;
const ANN: u8 = 3;
const NOTE: &[u8] = b"dinner at six";

/// Stops a node whose driver removes all that it may, as it would by a clock that is days ahead.
fn stop_and_purge(net: &mut Net, number: u8) {
    let host = net.host(number);
    host.disk.retain(|key, _| !host.expiring.contains(key));
    net.stop(number);
}

fn start_ahead(net: &mut Net, number: u8, secs: u64) {
    net.clock_error_s = secs.cast_signed();
    start(net, number);
    net.clock_error_s = 0;
}

/// Runs a node with a fast clock for a while, in which it reaches nobody.
fn run_alone_ahead(net: &mut Net, number: u8, secs: u64) {
    net.loss_percent = 100;
    start_ahead(net, number, secs);
    net.run(900);
    net.loss_percent = 0;
}

fn count(host: &Host, kind: RecordKind) -> usize {
    let keys = host.disk.keys();
    keys.filter(|key| key.0[0] == kind.code()).count()
}

/// Ben is away, Ann has left, and the holder has her message.
fn with_held_mail() -> Net {
    let mut net = row(3);
    stop_and_purge(&mut net, BEN);
    net.send(ANN, BEN, NOTE);
    net.call(ANN, Deposit::new()).unwrap();
    net.stop(ANN);
    // The envelope, and the list of its replicas.
    assert_eq!(count(net.host(HOLDER), RecordKind::Custody), 2);
    net
}

#[track_caller]
fn assert_ben_reads_it(net: &mut Net) {
    net.run_until(120, |net| net.hosts[&BEN].received == [NOTE]);
}

// Covers: CON-26, CON-27, CON-28, DRV-45, DRV-47
#[test]
fn a_recipient_with_a_fast_clock_keeps_its_prekeys() {
    let mut net = with_held_mail();
    run_alone_ahead(&mut net, BEN, 3 * DAY);
    stop_and_purge(&mut net, BEN);
    start_ahead(&mut net, BEN, 3 * DAY);
    assert_ben_reads_it(&mut net);
}

#[test]
fn a_holder_with_a_fast_clock_keeps_its_mail() {
    let mut net = with_held_mail();
    stop_and_purge(&mut net, HOLDER);
    run_alone_ahead(&mut net, HOLDER, 3 * DAY);
    stop_and_purge(&mut net, HOLDER);
    start(&mut net, HOLDER);
    start(&mut net, BEN);
    assert_ben_reads_it(&mut net);
}

#[test]
fn a_program_that_stores_only_the_cores_records_keeps_its_mail_under_a_fast_clock() {
    let start_ann = |net: &mut Net, ahead_s: u64| {
        let config = Config {
            stores_confirmations: false,
            ..Config::default()
        };
        if let Some(disk) = net.disks.get_mut(&ANN) {
            disk.retain(|key, _| RecordKey::from_bytes(key.0).is_some());
        }
        net.clock_error_s = ahead_s.cast_signed();
        net.start(ANN, Settings::default().durable(true), config);
        net.clock_error_s = 0;
    };
    let mut net = Net::new();
    start_ann(&mut net, 0);
    net.send(ANN, BEN, NOTE);
    for ahead_s in [3 * DAY, 0] {
        net.run(900);
        stop_and_purge(&mut net, ANN);
        start_ann(&mut net, ahead_s);
    }
    net.start(BEN, Settings::default(), Config::default());
    net.keep(ANN, BEN);
    assert_ben_reads_it(&mut net);
}

// Covers: CON-26, CON-27, CON-28, DRV-45, DRV-47
#[test]
fn a_sender_with_a_fast_clock_keeps_its_messages_and_their_expiry() {
    for ahead in [14 * HOUR, 3 * DAY] {
        let mut net = row(3);
        net.stop(BEN);
        net.loss_percent = 100;
        let id = net.send(ANN, BEN, NOTE);
        net.run(1);
        let end = |net: &mut Net| {
            net.host(ANN)
                .engine
                .core()
                .unsettled_message(id)
                .unwrap()
                .end
        };
        let written_for = end(&mut net);
        stop_and_purge(&mut net, ANN);
        run_alone_ahead(&mut net, ANN, ahead);
        stop_and_purge(&mut net, ANN);
        start_ahead(&mut net, ANN, ahead);
        net.run(120);
        assert_eq!(end(&mut net), written_for);
        start(&mut net, BEN);
        assert_ben_reads_it(&mut net);
    }
}

/// Ann runs for a minute with a wrong clock, reaches nobody, and writes to Ben.
fn write_alone(net: &mut Net, error_s: i64) {
    net.loss_percent = 100;
    net.clock_error_s = error_s;
    start(net, ANN);
    net.clock_error_s = 0;
    net.send(ANN, BEN, NOTE);
    net.run(60);
    net.stop(ANN);
}

// Covers: CON-26, CON-27, CON-28, DRV-45, DRV-47
#[test]
fn a_message_that_a_wrong_clock_has_dated_arrives_in_a_later_run() {
    for error_s in [-3 * 86_400, -25 * 3_600, 3_600, 3 * 86_400] {
        for runs_alone_again in [false, true] {
            let mut net = row(3);
            net.stop(ANN);
            write_alone(&mut net, error_s);
            if runs_alone_again {
                start(&mut net, ANN);
                net.run(60);
            }
            net.loss_percent = 0;
            start(&mut net, ANN);
            assert_ben_reads_it(&mut net);
        }
    }
}

#[test]
fn a_message_of_a_first_run_with_a_fast_clock_arrives() {
    let mut net = row(2);
    write_alone(&mut net, 3 * 86_400);
    net.loss_percent = 0;
    start(&mut net, ANN);
    net.keep(ANN, BEN);
    assert_ben_reads_it(&mut net);
}

#[test]
fn a_message_that_a_slow_clock_has_dated_still_ends_within_a_day() {
    let mut net = row(3);
    net.stop(ANN);
    write_alone(&mut net, -3 * 86_400);
    net.stop(HOLDER);
    net.stop(BEN);
    net.run(DAY + HOUR);
    net.loss_percent = 0;
    for number in [HOLDER, BEN, ANN] {
        start(&mut net, number);
    }
    net.run(120);
    assert_eq!(count(net.host(ANN), RecordKind::Outbox), 0);
    assert!(net.host(BEN).received.is_empty());
}

#[test]
fn one_neighbour_with_a_fast_clock_does_not_make_a_holder_delete_mail() {
    let mut net = with_held_mail();
    // Until its links have ended.
    net.run(120);
    start_ahead(&mut net, 4, 3 * DAY);
    net.keep(HOLDER, 4);
    net.run(300);
    assert!(net.host(HOLDER).engine.status().clock_ahead_s < 0);
    net.stop(4);
    start(&mut net, HOLDER);
    start(&mut net, BEN);
    assert_ben_reads_it(&mut net);
}

#[test]
fn messages_that_wait_in_the_store_outlast_a_fast_clock() {
    let start = |net: &mut Net, number| {
        let config = Config {
            spool: Some(net.spool),
            ..Config::default()
        };
        net.start(number, Settings::default().durable(true), config);
    };
    let mut net = Net::new();
    net.capacities = Capacities::desktop().outbox(16);
    start(&mut net, ANN);
    assert_eq!(net.offer((ANN, BEN), 0..40, 8), 40);
    net.run(1);
    stop_and_purge(&mut net, ANN);
    start(&mut net, BEN);
    net.clock_error_s = (3 * DAY).cast_signed();
    start(&mut net, ANN);
    net.run(60);
    net.keep(ANN, BEN);
    net.run(120);
    assert_in_order(net.host(BEN), 40);
}

#[test]
fn a_fast_clock_does_not_forget_what_was_confirmed() {
    let mut net = row(3);
    let before_the_proof = {
        net.send(ANN, BEN, NOTE);
        net.drain();
        net.host(ANN).disk.clone()
    };
    assert_ben_reads_it(&mut net);
    net.stop(ANN);
    stop_and_purge(&mut net, BEN);
    run_alone_ahead(&mut net, BEN, 3 * DAY);
    stop_and_purge(&mut net, BEN);
    start(&mut net, BEN);
    net.disks.insert(ANN, before_the_proof);
    start(&mut net, ANN);
    net.run_until(120, |net| count(&net.hosts[&ANN], RecordKind::Outbox) == 0);
    assert!(net.host(BEN).received.is_empty());
}

#[test]
fn mail_that_has_expired_goes_when_a_neighbour_confirms_the_time() {
    let mut net = with_held_mail();
    net.stop(HOLDER);
    net.run(2 * DAY);
    start(&mut net, HOLDER);
    net.run(60);
    assert_eq!(count(net.host(HOLDER), RecordKind::Custody), 2);
    for number in [ANN, BEN] {
        start(&mut net, number);
    }
    net.run(120);
    assert_eq!(count(net.host(HOLDER), RecordKind::Custody), 0);
    assert_eq!(count(net.host(ANN), RecordKind::Outbox), 0);
    assert!(net.host(BEN).received.is_empty());
}

// Covers: CON-26, CON-27, CON-28, DRV-45, DRV-47
#[test]
fn a_node_that_meets_nobody_deletes_mail_within_a_day() {
    for keeps_running in [true, false] {
        let mut net = with_held_mail();
        net.stop(HOLDER);
        net.run(2 * DAY);
        start(&mut net, HOLDER);
        net.run(5);
        if !keeps_running {
            net.stop(HOLDER);
        }
        net.run(DAY);
        if !keeps_running {
            start(&mut net, HOLDER);
        }
        net.run(5);
        assert_eq!(count(net.host(HOLDER), RecordKind::Custody), 0);
    }
}

#[test]
fn the_engine_removes_the_records_that_no_run_reads() {
    let mut net = with_held_mail();
    net.may_refuse = true;
    net.start(HOLDER, Settings::default().durable(true), Config::default());
    net.run(DAY - HOUR);
    assert_eq!(count(net.host(HOLDER), RecordKind::Custody), 2);
    net.run(3 * HOUR);
    assert_eq!(count(net.host(HOLDER), RecordKind::Custody), 0);
}

// Covers: CON-31
#[test]
fn a_second_node_on_the_same_machine_neither_confirms_its_clock_nor_outvotes_another() {
    const SECOND: u8 = 4;
    for at in [([127, 0, 0, 1], 9), ([198, 51, BEN, 1], 9)].map(SocketAddr::from) {
        let mut net = with_held_mail();
        // Until its links have ended.
        net.run(120);
        let out_of_reach = net.hosts.remove(&HOLDER).unwrap();
        start_ahead(&mut net, BEN, 3 * DAY);
        net.clock_error_s = (3 * DAY).cast_signed();
        net.start_at(SECOND, at, Settings::default(), Config::default());
        net.clock_error_s = 0;
        net.keep(SECOND, BEN);
        net.run(60);
        assert!(net.is_linked(BEN, SECOND));
        let engine = &net.host(BEN).engine;
        assert!(engine.confirmed_time().plus(Span::from_secs(2 * DAY)) < engine.time());

        net.hosts.insert(HOLDER, out_of_reach);
        net.keep(BEN, HOLDER);
        assert_ben_reads_it(&mut net);
    }
}
