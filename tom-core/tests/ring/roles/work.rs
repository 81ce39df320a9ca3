//! Work raises an allowance. Spec ACC-28.

use super::*;

/// A member of the stage's ring.
const MEMBER: Who = 50;

/// The stored work of an account that is past probation.
fn work(stage: &Stage, who: Who) -> u8 {
    let mut rows = stage.disk[&ACCOUNTS].1[7..].chunks(13);
    let row = rows.find(|row| row[..8] == handle(who).0);
    row.expect("the account is stored")[10] - 24
}

/// A host without links, which has restored an account for each of these peers.
fn restored(peers: &[Who], debt_digits: u8, work: u8, away: u64) -> Stage {
    let mut stage = alone(with(|it| it.custody(64)).durable(true));
    let mut record = [&[1][..], &((EPOCH / 3_600) as u32).to_le_bytes(), &[0, 0]].concat();
    for who in peers {
        record.extend(handle(*who).0);
        record.extend([debt_digits, 0, 24 + work, 0, 0]);
    }
    stage.disk.insert(ACCOUNTS, (1, record));
    stage.restart(away);
    stage
}

// Covers: ACC-28
#[test]
fn routine_relay_probes_earn_most_of_the_allowance_and_a_restart_keeps_it() {
    let mut stage = ring_with(&[]);
    (0..48 * 12).for_each(|_| stage.skip(5 * MINUTE));
    let earned = work(&stage, MEMBER);
    assert!((180..=225).contains(&earned), "{earned}");
    assert_eq!(work(&stage, CLIENT), 0);
    stage.restart(0);
    stage.hours(1);
    assert_eq!(work(&stage, MEMBER), earned - earned.div_ceil(16));
}

#[test]
fn an_allowance_grows_to_16_times_and_no_further() {
    // The debt is 16 allowances. The last record is damaged.
    for (work, standing) in [(0, 6), (15, 12), (225, 50), (231, 50)] {
        let mut stage = restored(&[CLIENT], 21, work, 0).in_ring();
        assert_eq!(stage.vitals(CLIENT).standing, standing);
    }
}

#[test]
fn work_fades_while_the_host_is_switched_off() {
    for (away, left) in [(HOUR, 196), (3 * DAY, 0)] {
        let mut stage = restored(&[CLIENT], 0, 225, away);
        stage.hours(1);
        assert_eq!(work(&stage, CLIENT), left);
    }
}

#[test]
fn a_lost_relay_probe_earns_nothing() {
    for (conduct, earned) in [(Conduct::Honest, 15), (Conduct::Swallows, 0)] {
        let mut stage = restored(&[70], 0, 0, 0).in_ring();
        stage.peer(70).conduct = conduct;
        stage.join(70, &[0, 1]);
        stage.run(HOUR);
        assert_eq!(work(&stage, 70), earned);
    }
}

// Covers: ACC-28
#[test]
fn a_repeated_proof_earns_no_second_hour() {
    let mut stage = restored(&[70], 0, 0, 0).in_ring();
    stage.run(50 * MINUTE);
    stage.join(70, &[0, 1]);
    stage.run(11 * MINUTE);
    let probe = stage.probes.iter().rfind(|it| it.to == 70).unwrap();
    let probe = wire::envelopes(&probe.frame).remove(0);
    let proof = stage.answers_to(&probe);
    assert_eq!(stage.tell(70, &proof), USED);
    stage.cut(70);
    stage.hours(1);
    assert_eq!(work(&stage, 70), 14);
}

#[test]
fn holding_the_hosts_mail_is_work() {
    for (holds, earned) in [(true, 15), (false, 0)] {
        let mut stage = restored(&[1], 0, 0, 0);
        stage.join(1, &[]);
        stage.send(70);
        let asked = stage.run_until(MINUTE, |it| !it.told(CHECK).is_empty());
        assert!(asked.is_some());
        if holds {
            accept(&mut stage);
        }
        stage.hours(1);
        assert_eq!(work(&stage, 1), earned);
    }
}

// Covers: ACC-28
#[test]
fn in_a_small_ring_the_hosts_own_messages_stand_in_for_relay_probes() {
    for (recipient, earned) in [(70, 15), (1, 0)] {
        let mut stage = restored(&[1], 0, 0, 0);
        stage.join(1, &[70]);
        stage.join_as_client(CLIENT);
        stage.give(CLIENT, 70, 3);
        stage.talk(recipient);
        stage.talk(recipient);
        stage.hours(1);
        assert_eq!(work(&stage, 1), earned);
    }
}
