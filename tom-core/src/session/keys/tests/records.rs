//! A record restores exactly the same chain, or is rejected.

use super::*;

/// The offsets of a record's fields. The windows follow, newest first.
const RECEIVED_AT: usize = 1;
const HIGHEST_AT: usize = 2;
const DONE_AT: usize = 6;
const EPOCH_AT: usize = DONE_AT + 64;
const BITS_AT: usize = EPOCH_AT + 4;
const COUNT_AT: usize = BITS_AT + 8 + 32;
const OLD_AT: usize = COUNT_AT + 1;
const OLD_LEN: usize = 4 + 8 + 4 + 32;
/// The offset of the remaining lifetime within a window.
const LEFT: usize = 12;

fn chain<const P: usize>(counters: &[u32]) -> RxChain<P> {
    let mut rx = RxChain::new(Key::new(ROOT));
    for n in counters {
        assert!(rx.commit::<Tom1>(*n, NOW));
    }
    rx
}

/// Whether a record of `rx` with these bytes instead is refused.
fn refused<const P: usize>(rx: &RxChain<P>, at: usize, bytes: &[u8]) -> bool {
    let mut record = exported(rx, NOW);
    assert_ne!(&record[at..at + bytes.len()], bytes, "no change");
    record[at..at + bytes.len()].copy_from_slice(bytes);
    RxChain::<P>::import(&record, NOW).is_none()
}

fn le(n: u32) -> [u8; 4] {
    n.to_le_bytes()
}

#[test]
fn a_record_has_the_layout_that_is_documented() {
    let later = NOW.plus(Span::from_millis(1_234));
    let record = exported(&chain::<2>(&[3, 70, 300]), later);
    let word = u64::to_le_bytes;
    let window = |key_epoch: u32, bits: u64, left: u32| {
        let key = key_of(key_epoch);
        [&le(key_epoch)[..], &word(bits), &le(left), key.as_bytes()].concat()
    };
    let left = 24 * 3_600_000 - 1_234;
    let expected = [
        &[1, 1][..],
        &le(300),
        &[0; 64],
        &le(4),
        &word(1 << (300 - 256)),
        key_of(4).as_bytes(),
        &[3],
        &window(3, 0, left),
        &window(2, 0, left),
        &window(1, 1 << 6, left),
    ]
    .concat();
    // With two places the oldest of three parked ones is gone.
    assert_eq!(record, expected);
}

#[test]
fn a_chain_that_received_nothing_comes_back_so() {
    let record = exported(&RxChain::<2>::new(Key::new(ROOT)), NOW);
    assert_eq!(record.len(), OLD_AT);
    let mut again = RxChain::<2>::import(&record, NOW).unwrap();
    assert_eq!(again.highest(), None);
    let located = again.locate::<Tom1>(0).unwrap();
    assert_eq!(located.key.as_bytes(), &ROOT);
}

#[test]
fn counter_zero_is_told_from_none() {
    let record = exported(&chain::<2>(&[0]), NOW);
    let again = RxChain::<2>::import(&record, NOW).unwrap();
    assert_eq!(again.highest(), Some(0));
    assert_eq!(again.seen(0), Seen::Received);
    // A highest counter with nothing received is invalid.
    let nothing = RxChain::<2>::new(Key::new(ROOT));
    assert!(refused(&nothing, HIGHEST_AT, &le(5)));
    assert!(refused(&nothing, RECEIVED_AT, &[2]));
}

/// The newest epoch is that of the highest counter, or the next one when that is complete.
#[test]
fn the_newest_epoch_belongs_to_the_highest_counter() {
    let rx = chain::<2>(&[64]);
    assert!(refused(&rx, EPOCH_AT, &le(0)));
    assert!(refused(&rx, EPOCH_AT, &le(3)));
    assert!(
        refused(&rx, EPOCH_AT, &le(2)),
        "epoch 2 with bits of its own"
    );
    assert!(
        refused(&rx, HIGHEST_AT, &le(63)),
        "bits above the highest's epoch"
    );
    assert!(refused(&rx, HIGHEST_AT, &le(128)));

    let complete: Vec<u32> = (0..64).collect();
    let rx = chain::<2>(&complete);
    assert_eq!((rx.key_epoch, rx.bits), (1, 0));
    let again = RxChain::<2>::import(&exported(&rx, NOW), NOW).unwrap();
    assert_eq!((again.key_epoch, again.highest()), (1, Some(63)));
    assert!(refused(&rx, BITS_AT, &[1]));
    assert!(refused(&rx, EPOCH_AT, &le(2)));
    // Nothing received: epoch 1 cannot have come of a complete epoch 0.
    let nothing = RxChain::<2>::new(Key::new(ROOT));
    assert!(refused(&nothing, EPOCH_AT, &le(1)));
}

#[test]
fn the_last_epoch_comes_back_and_there_is_none_behind_it() {
    let last = u32::MAX / 64;
    let mut rx = RxChain::<2>::at(last, Key::new(ROOT));
    for n in last * 64..=u32::MAX {
        let record = exported(&rx, NOW);
        assert_eq!(rx.highest().is_some(), n > last * 64);
        if rx.highest().is_some() {
            assert!(RxChain::<2>::import(&record, NOW).is_some(), "{n}");
        }
        assert!(rx.commit::<Tom1>(n, NOW));
    }
    let again = RxChain::<2>::import(&exported(&rx, NOW), NOW).unwrap();
    assert_eq!(again.seen(u32::MAX), Seen::Received);
    let mut empty = RxChain::<2>::at(last, Key::new(ROOT));
    assert!(empty.commit::<Tom1>(u32::MAX, NOW));
    empty.bits = 0;
    assert!(refused(&empty, EPOCH_AT, &le(last + 1)));
}

#[test]
fn older_epochs_are_in_reach_in_order_and_have_gaps() {
    // Newest 4, previous 3, parked 2 and 1.
    let rx = chain::<2>(&[0, 64, 128, 192, 256]);
    let old = |index: usize| OLD_AT + index * OLD_LEN;
    assert_eq!(exported(&rx, NOW).len(), old(3));
    assert!(refused(&rx, old(0), &le(4)), "the newest itself");
    assert!(refused(&rx, old(0), &le(5)), "a newer one");
    assert!(refused(&rx, old(0), &le(2)), "twice");
    assert!(refused(&rx, old(1), &le(3)), "twice");
    assert!(refused(&rx, old(2), &le(2)), "twice");
    assert!(!refused(&rx, old(2), &le(0)));
    for index in 0..3 {
        assert!(refused(&rx, old(index) + 4, &[0xFF; 8]), "without gaps");
        assert!(!refused(&rx, old(index) + 4, &[0xFE; 8]));
    }
    // An epoch cannot both be complete and have gaps.
    for (key_epoch, contradicts) in [(0, false), (1, true), (2, true), (3, true), (4, false)] {
        assert_eq!(
            refused(&rx, DONE_AT, &[1 << key_epoch]),
            contradicts,
            "{key_epoch}"
        );
    }
}

#[test]
fn an_older_epoch_is_less_than_512_behind() {
    let newest = 600;
    let mut rx = RxChain::<2>::at(newest, Key::new(ROOT));
    for n in [newest * 64, newest * 64 + 64] {
        assert!(rx.commit::<Tom1>(n, NOW));
    }
    let farthest = newest + 1 - 511;
    assert!(!refused(&rx, OLD_AT, &le(farthest)));
    assert!(refused(&rx, OLD_AT, &le(farthest - 1)));
    let mut record = exported(&rx, NOW);
    record[OLD_AT..OLD_AT + 4].copy_from_slice(&le(farthest));
    let again = RxChain::<2>::import(&record, NOW).unwrap();
    assert_eq!(again.seen(farthest * 64), Seen::Received);
    assert_eq!(again.seen(farthest * 64 + 1), Seen::New);
    assert_eq!(again.seen((newest - 1) * 64), Seen::TooOld);
}

/// The epoch right before the newest has a place of its own, so one more than `P` comes back.
#[test]
fn as_many_older_epochs_come_back_as_there_are_places() {
    let three = exported(&chain::<2>(&[0, 64, 128, 192]), NOW);
    let back = RxChain::<2>::import(&three, NOW).unwrap();
    let epochs: Vec<u32> = back.old().map(|window| window.key_epoch).collect();
    assert_eq!(epochs, [2, 1, 0]);
    assert!(RxChain::<3>::import(&three, NOW).is_some());
    assert!(RxChain::<1>::import(&three, NOW).is_none());

    // Epoch 3 is complete: the older ones are all parked.
    let mut rx = chain::<2>(&[64, 128]);
    for n in 192..256 {
        assert!(rx.commit::<Tom1>(n, NOW));
    }
    let two = exported(&rx, NOW);
    let back = RxChain::<2>::import(&two, NOW).unwrap();
    assert!(back.previous.is_none());
    assert_eq!(back.parked.iter().flatten().count(), 2);
    assert!(RxChain::<1>::import(&two, NOW).is_none());
}

/// SES-25: a day at most, whatever a record says.
#[test]
fn a_gaps_life_goes_on_where_it_stood_and_never_beyond_a_day() {
    let rx = chain::<2>(&[0, 64]);
    let left = |record: &[u8]| {
        let rx = RxChain::<2>::import(record, NOW).unwrap();
        rx.deadline(NOW).unwrap().since(NOW)
    };
    let mut record = exported(&rx, NOW.plus(Span::from_secs(3_600)));
    assert_eq!(left(&record), Span::from_secs(23 * 3_600));
    record[OLD_AT + LEFT..OLD_AT + LEFT + 4].copy_from_slice(&le(u32::MAX));
    assert_eq!(left(&record), GAP_LIFE);
    record[OLD_AT + LEFT..OLD_AT + LEFT + 4].copy_from_slice(&le(5));
    assert_eq!(left(&record), Span::from_millis(5));
    // Long after: no time left, and no wrap into a long one.
    let record = exported(&rx, NOW.plus(Span::from_secs(100 * 3_600)));
    assert_eq!(left(&record), Span::ZERO);
}

#[test]
fn the_longest_record_is_as_long_as_announced() {
    fn fill<const P: usize>() -> (usize, usize) {
        let mut rx = RxChain::<P>::new(Key::new(ROOT));
        for key_epoch in 0..P as u32 + 3 {
            assert!(rx.commit::<Tom1>(key_epoch * 64, NOW));
        }
        let mut out = vec![0; RxChain::<P>::EXPORT_MAX];
        (rx.export(NOW, &mut out).unwrap(), RxChain::<P>::EXPORT_MAX)
    }
    for (len, most) in [fill::<0>(), fill::<2>(), fill::<16>()] {
        assert_eq!(len, most);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    /// Gaps, complete epochs and jumps in any mixture; then every counter in reach is asked for.
    #[test]
    fn a_chain_in_any_state_goes_on_as_before(
        runs in proptest::collection::vec((0_u32..200, 1_u32..150), 1..12),
        wait in 0_u64..90_000_000,
        next in proptest::collection::vec(0_u32..1_500, 1..20),
    ) {
        let mut rx = RxChain::<2>::new(Key::new(ROOT));
        let mut n = 0;
        for (gap, run) in runs {
            n += gap;
            for _ in 0..run {
                rx.commit::<Tom1>(n, NOW);
                n += 1;
            }
        }
        let now = NOW.plus(Span::from_millis(wait));
        rx.expire(now);
        let record = exported(&rx, now);
        let boot = Instant::from_millis(3);
        let mut again = RxChain::<2>::import(&record, boot).unwrap();
        for n in 0..n + 17 * 64 + 64 {
            prop_assert_eq!(rx.seen(n), again.seen(n), "{}", n);
        }
        let mut at = n.saturating_sub(500);
        for step in next {
            at += step;
            let both = (rx.commit::<Tom1>(at, now), again.commit::<Tom1>(at, boot));
            prop_assert_eq!(both.0, both.1, "{}", at);
        }
        prop_assert_eq!(exported(&rx, now), exported(&again, boot));
    }

    /// No altered record gives a chain that breaks the invariants.
    #[test]
    fn a_changed_record_is_refused_or_keeps_the_invariants(
        jumps in proptest::collection::vec(0_u32..300, 1..8),
        at: proptest::sample::Index,
        change in 1..=255_u8,
        after in 0_u32..1_100,
    ) {
        let mut rx = RxChain::<2>::new(Key::new(ROOT));
        let mut n = 0;
        for jump in jumps {
            n += jump;
            rx.commit::<Tom1>(n, NOW);
        }
        let mut record = exported(&rx, NOW);
        // The head more often than the keys.
        let at = at.index(record.len() * 2) % record.len();
        record[at] ^= change;
        if let Some(mut chain) = RxChain::<2>::import(&record, NOW) {
            let n = chain.highest().unwrap_or(0);
            prop_assert!(chain.key_epoch == n / 64 || (chain.key_epoch == n / 64 + 1 && chain.bits == 0));
            let mut above = chain.key_epoch;
            for window in chain.old() {
                prop_assert!(window.key_epoch < above && chain.key_epoch - window.key_epoch < MAX_BEHIND);
                let word = chain.done[window.key_epoch as usize % 512 / 64];
                prop_assert!(window.bits != u64::MAX && word >> (window.key_epoch % 64) & 1 == 0);
                prop_assert!(window.drop_at.left(NOW, GAP_LIFE.times(20)) <= GAP_LIFE);
                above = window.key_epoch;
            }
            let _new = chain.commit::<Tom1>(n.saturating_add(after), NOW);
            chain.expire(NOW.plus(GAP_LIFE));
            prop_assert_eq!(chain.old().count(), 0);
        }
    }
}
