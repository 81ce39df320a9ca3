mod path;

use super::{Bbr, Delivery, INITIAL_WINDOW, MAX_WINDOW};
use crate::time::Instant;
use path::{Cubic, Outcome, PACKET, Path, Rule, scramble, steady};

const LEAST_WINDOW: u32 = 4 * PACKET;
const BBR: Rule = Rule::Bbr(Bbr::new(LEAST_WINDOW));
const CUBIC: Rule = Rule::Cubic(Cubic::NEW);

/// Checks the share of CUBIC's rate that it gets alone. Returns both outcomes.
fn keeps_up_with_cubic(path: &Path<'_>) -> (Outcome, Outcome) {
    let own = path.run(&[BBR], 5, 35);
    let cubic = path.run(&[CUBIC], 5, 35);
    assert!(
        100 * own.shares[0] >= 88 * cubic.shares[0],
        "{own:?} {cubic:?}"
    );
    (own, cubic)
}

// Covers: BBR-1, BBR-2, BBR-3, BBR-5
#[test]
fn it_fills_a_short_and_a_long_path_and_keeps_a_short_queue() {
    for (mbit, delay) in [(1, 20), (10, 30), (100, 150), (20, 600)] {
        let path = Path {
            capacity: &steady(mbit),
            delay: &|_| delay,
            queue: 1_500,
            loss: 0,
        };
        let own = path.run(&[BBR], 5, 35);
        let least_window_ms = 48 / mbit;
        let longest = delay * 5 / 4 + 30 + least_window_ms;
        assert!(own.shares[0] >= 95, "{mbit} Mbit/s: {own:?}");
        assert!(own.round_trip <= longest, "{mbit} Mbit/s: {own:?}");
    }
}

#[test]
fn the_queue_stays_short_after_a_probe() {
    for delay in [30, 100, 220, 250] {
        let path = Path {
            capacity: &steady(10),
            delay: &|_| delay,
            queue: 1_500,
            loss: 0,
        };
        let own = path.run(&[BBR], 5, 120);
        assert!(own.longest_round_trip <= own.round_trip + 40, "{own:?}");
    }
}

#[test]
fn it_follows_a_fading_path_with_a_third_of_the_delay_of_cubic() {
    let fading = |now: u64| steady(1 + scramble(now / 700) % 9)(now);
    let (own, cubic) = keeps_up_with_cubic(&Path {
        capacity: &fading,
        delay: &|_| 60,
        queue: 300,
        loss: 0,
    });
    assert!(3 * own.round_trip < cubic.round_trip, "{own:?} {cubic:?}");
}

// Covers: BBR-1, BBR-2, BBR-3, BBR-5
#[test]
fn it_forgets_a_fallen_rate_within_seconds_however_long_the_queue_has_become() {
    let falls = |now: u64| steady(if now < 5_000 { 12 } else { 1 })(now);
    let path = Path {
        capacity: &falls,
        delay: &|_| 60,
        queue: 300,
        loss: 0,
    };
    let own = path.run(&[BBR], 10, 13);
    assert!(own.round_trip < 300, "{own:?}");
}

// Covers: BBR-1, BBR-2, BBR-3, BBR-5
#[test]
fn it_follows_a_round_trip_that_rises_jitters_or_comes_in_bursts() {
    let rises = |now: u64| if now < 3_000 { 10 } else { 200 };
    let jitters = |now: u64| 20 + scramble(now / 20) % 80;
    let bursts = |now: u64| 120 - now % 100;
    let delays: [&dyn Fn(u64) -> u64; 3] = [&rises, &jitters, &bursts];
    for delay in delays {
        keeps_up_with_cubic(&Path {
            capacity: &steady(20),
            delay,
            queue: 200,
            loss: 0,
        });
    }
}

// Covers: BBR-4
#[test]
fn it_keeps_more_in_flight_on_a_path_whose_acks_pause() {
    let (own, cubic) = keeps_up_with_cubic(&Path {
        capacity: &steady(4),
        delay: &|now| 60 + 1_000_u64.saturating_sub(now % 4_000),
        queue: 300,
        loss: 0,
    });
    assert!(
        own.round_trip < cubic.round_trip * 2 / 3,
        "{own:?} {cubic:?}"
    );
}

// Covers: BBR-6
#[test]
fn loss_without_a_queue_costs_little() {
    let path = Path {
        capacity: &steady(20),
        delay: &|_| 40,
        queue: 100,
        loss: 30,
    };
    let own = path.run(&[BBR], 5, 35);
    assert!(own.shares[0] >= 85, "{own:?}");
}

// Covers: BBR-6
#[test]
fn beside_cubic_each_gets_a_quarter_whoever_is_first_and_however_deep_the_queue() {
    for queue in [20, 100, 1_000] {
        let path = Path {
            capacity: &steady(20),
            delay: &|_| 40,
            queue,
            loss: 0,
        };
        for rules in [[BBR, CUBIC], [CUBIC, BBR]] {
            let both = path.run(&rules, 10, 60);
            let is_fair = both.shares.iter().all(|share| *share >= 25);
            assert!(is_fair, "a queue of {queue}: {both:?}");
        }
    }
}

fn delivery(sent: u64, is_limited: bool) -> Delivery {
    Delivery {
        bytes: PACKET,
        sent: Some(Instant::from_millis(sent)),
        in_flight: 0,
        is_limited,
    }
}

// Covers: BBR-1, BBR-2, BBR-3, BBR-5
#[test]
fn a_sender_with_little_to_send_neither_gains_nor_loses_window() {
    let mut bbr = Bbr::new(LEAST_WINDOW);
    for sent in (0..60_000).step_by(500) {
        bbr.on_delivery(Instant::from_millis(sent + 50), delivery(sent, false));
        assert_eq!(bbr.window(), INITIAL_WINDOW);
    }
}

// Covers: BBR-7
#[test]
fn silence_closes_the_window_and_deliveries_open_it_again() {
    let mut bbr = Bbr::new(LEAST_WINDOW);
    bbr.on_silence();
    assert_eq!(bbr.window(), LEAST_WINDOW);
    for _ in 0..4 {
        bbr.on_delivery(Instant::from_millis(50), delivery(0, true));
    }
    assert_eq!(bbr.window(), 2 * LEAST_WINDOW);
}

#[test]
fn the_pace_is_five_quarters_of_a_window_for_each_round_trip() {
    let mut bbr = Bbr::new(LEAST_WINDOW);
    assert_eq!(bbr.pause_micros(INITIAL_WINDOW), 0);
    for sent in [0, 100] {
        bbr.on_delivery(Instant::from_millis(sent + 100), delivery(sent, false));
    }
    assert_eq!(bbr.pause_micros(INITIAL_WINDOW), 80_000);
}

#[test]
fn no_input_overflows_it() {
    let mut bbr = Bbr::new(LEAST_WINDOW);
    let mut now = Instant::ZERO;
    for step in 0..200_000 {
        // Small and huge numbers are equally likely.
        let draw = |field: u64| scramble(8 * step + field) >> (scramble(8 * step + field + 4) % 33);
        let sent = now;
        now = Instant::from_millis(now.as_millis() + draw(0) % 1_000_000);
        let bytes = draw(1) as u32;
        match scramble(step) % 50 {
            0 => bbr.on_loss(now, sent, bytes),
            1 => bbr.on_overflow(now, sent),
            _ => {
                let delivery = Delivery {
                    bytes,
                    sent: Some(sent),
                    in_flight: draw(2) as u32,
                    is_limited: draw(3) > 0,
                };
                bbr.on_delivery(now, delivery);
            }
        }
        assert!((LEAST_WINDOW..=MAX_WINDOW).contains(&bbr.window()));
        assert!(bbr.pause_micros(65_536) < 1_000_000_000);
    }
}
