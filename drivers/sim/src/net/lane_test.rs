use super::*;
use crate::draw::mix;

const PACKET: u32 = 1_500;

fn at(millis: u64) -> Time {
    Time(Span::from_millis(millis).0)
}

fn unlimited() -> Stage {
    Stage {
        begins: Time::ZERO,
        capacity: None,
        queue_packets: 1_000,
        delay: Span::ZERO,
        delay_spread: Span::ZERO,
        burst_interval: Span::ZERO,
    }
}

fn traced(trace: &[u32]) -> Stage {
    Stage {
        capacity: Some(Capacity::Trace(trace.into())),
        ..unlimited()
    }
}

fn packets_per_milli(count: u64) -> Stage {
    let bits_per_second = count * u64::from(PACKET) * 8 * 1_000;
    Stage {
        capacity: Some(Capacity::Constant { bits_per_second }),
        ..unlimited()
    }
}

fn lane<const N: usize>(stages: [Stage; N]) -> Lane {
    Lane {
        stages: stages.into(),
        ..Lane::default()
    }
}

/// The millisecond at which each packet comes out, given the one at which it goes in.
fn exits<const N: usize>(lane: &mut Lane, bytes: u32, entries: [u64; N]) -> [Option<u64>; N] {
    entries.map(|entry| lane.cross(at(entry), bytes, 0).map(Time::as_millis))
}

#[test]
fn packets_leave_at_the_opportunities_of_a_trace_that_repeats() {
    let mut lane = lane([traced(&[2, 2, 10])]);
    let expected = [2, 2, 10, 12, 12, 20].map(Some);
    assert_eq!(exits(&mut lane, PACKET, [0; 6]), expected);
}

#[test]
fn small_packets_share_an_opportunity_and_an_unused_one_is_lost() {
    let mut lane = lane([traced(&[2, 5, 10])]);
    assert_eq!(exits(&mut lane, 600, [0; 3]), [2, 2, 5].map(Some));
    assert_eq!(exits(&mut lane, 600, [13; 3]), [15, 15, 20].map(Some));
}

#[test]
fn a_full_queue_drops_the_newest_packet() {
    let mut lane = lane([Stage {
        queue_packets: 2,
        ..packets_per_milli(1)
    }]);
    let expected = [Some(1), Some(2), None, Some(3), None];
    assert_eq!(exits(&mut lane, PACKET, [0, 0, 0, 1, 1]), expected);
}

#[test]
fn a_delay_that_changes_keeps_the_order() {
    let stage = |begins, delay| Stage {
        begins: at(begins),
        delay: Span::from_millis(delay),
        ..unlimited()
    };
    let mut lane = lane([stage(10, 100), stage(20, 5)]);
    let expected = [0, 110, 110, 205].map(Some);
    assert_eq!(exits(&mut lane, PACKET, [0, 10, 20, 200]), expected);
}

#[test]
fn jitter_spreads_delays_and_keeps_the_order() {
    let mut lane = lane([Stage {
        delay_spread: Span::from_millis(50),
        ..unlimited()
    }]);
    let mut previous = Time::ZERO;
    let mut delays = Vec::new();
    for number in 0..200 {
        let entry = at(10 * number);
        let exit = lane.cross(entry, PACKET, mix(number)).unwrap();
        assert!(exit >= previous);
        previous = exit;
        delays.push(exit.since(entry).as_millis());
    }
    delays.sort_unstable();
    assert!(delays[0] < 15 && (45..=50).contains(&delays[199]));
}

#[test]
fn packets_come_out_in_bursts() {
    let mut lane = lane([Stage {
        burst_interval: Span::from_millis(30),
        ..unlimited()
    }]);
    let expected = [30, 30, 30, 60].map(Some);
    assert_eq!(exits(&mut lane, PACKET, [1, 15, 30, 31]), expected);
}

#[test]
fn the_capacity_of_a_period_adds_up_its_stages() {
    let begin = |millis, stage| Stage {
        begins: at(millis),
        ..stage
    };
    let lane = lane([
        begin(10, packets_per_milli(1)),
        begin(20, packets_per_milli(3)),
        begin(30, unlimited()),
    ]);
    let packets = |from, until| Some(lane.capacity(at(from), at(until))? / u64::from(PACKET));
    assert_eq!(packets(15, 30), Some(35));
    assert_eq!(packets(22, 24), Some(6));
    assert_eq!(packets(5, 15), None);
    assert_eq!(packets(25, 35), None);
}
