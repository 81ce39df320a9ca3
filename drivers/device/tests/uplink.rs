//! Spec SLP-20.

use crate::common::{EPOCH, HOUR, MINUTE};
use crate::lan::Lan;

fn sleeper() -> Lan {
    let mut lan = Lan::new(2, 1);
    lan.start_sleeper(1);
    lan.run(MINUTE);
    lan
}

// Covers: SLP-20
#[test]
fn a_sleeper_is_silent_between_readings_and_gets_its_mail_with_the_next() {
    let mut lan = sleeper();
    for round in 0..30 {
        assert!(lan.proves(1, 0, 5_000));
        assert_eq!(lan.hosts[0].log.proven.len(), round);
        assert!(!lan.hosts[1].listens);
        let sent = lan.hosts[1].sent;
        assert!(!lan.proves(0, 1, HOUR));
        assert_eq!(lan.hosts[1].sent, sent);
    }
}

#[test]
fn a_reading_waits_for_a_gateway_that_is_away() {
    let mut lan = sleeper();
    lan.stop(0);
    assert!(!lan.proves(1, 0, HOUR));
    assert!(lan.hosts[1].sent < 50);
    lan.start_member(0);
    lan.run(HOUR);
    assert_eq!(lan.hosts[1].log.proven.len(), 1);
}

#[test]
fn a_wrong_time_ends_with_the_next_link() {
    let mut lan = sleeper();
    lan.epoch = EPOCH + 400 * 86_400;
    lan.start_member(0);
    lan.proves(1, 0, HOUR);
    assert!(lan.proves(1, 0, 5_000));
}
