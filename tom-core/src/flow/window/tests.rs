use super::*;

fn short(ms: u64) -> Option<Sample> {
    Some(Sample {
        round_trip: Span::from_millis(ms),
        long_blocks: 0,
    })
}

/// Proves a whole window of one-block messages, on a path with this base delay and rate in blocks per second.
fn round(window: &mut Window, base_ms: u64, rate: u64) {
    let blocks = u64::from(window.blocks());
    for _ in 0..blocks {
        window.on_proof(1, short(base_ms.max(blocks * 1_000 / rate)), true);
    }
}

// Covers: FLW-7, FLW-9
#[test]
fn it_settles_where_the_queue_is_short_and_the_path_full() {
    for (base_ms, rate) in [(2, 100), (40, 500), (200, 5_000)] {
        let mut window = Window::default();
        window.on_proof(1, short(base_ms), false);
        (0..30).for_each(|_| round(&mut window, base_ms, rate));
        let round_trip = u64::from(window.blocks()) * 1_000 / rate;
        let allowed = base_ms..=base_ms * 3 / 2 + 110;
        assert!(allowed.contains(&round_trip), "{base_ms} ms: {round_trip}");
    }
}

#[test]
fn it_does_not_grow_while_nothing_waits_for_it() {
    let mut window = Window::default();
    (0..1_000).for_each(|_| window.on_proof(1, short(1), false));
    assert_eq!(window.blocks(), 64);
}

#[test]
fn it_recovers_when_the_path_becomes_longer() {
    let mut window = Window::default();
    round(&mut window, 2, 1_000_000);
    (0..400).for_each(|_| round(&mut window, 400, 1_000_000));
    assert!(window.blocks() > 64, "{window:?}");
}

// Covers: FLW-10, FLW-13
#[test]
fn losing_everything_closes_it_and_losing_one_in_twenty_does_not() {
    let (mut closed, mut open) = (Window::default(), Window::default());
    for n in 0..2_000 {
        closed.on_loss(1, closed.blocks());
        match n % 20 {
            0 => open.on_loss(1, open.blocks()),
            _ => open.on_proof(1, short(10), true),
        }
    }
    assert_eq!(closed.blocks(), 1);
    assert!(open.blocks() > 1_000);
}

#[test]
fn no_round_trip_overflows_it() {
    let mut window = Window::default();
    for (ms, long_blocks) in [(u64::MAX, 1), (u64::MAX, 1), (0, 0), (u64::MAX, 0)] {
        let round_trip = Span::from_millis(ms);
        let sample = Sample {
            round_trip,
            long_blocks,
        };
        window.on_proof(257, Some(sample), true);
        assert!((1..=4_096).contains(&window.blocks()));
    }
}
