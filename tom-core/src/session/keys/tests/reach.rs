//! How far a chain goes: keys derived ahead, and the end of a session.

use super::*;

/// SES-13: 1,024 counters before the sender has to renew.
#[test]
fn a_chain_is_worn_while_its_sender_still_has_counters() {
    assert!(!RxChain::<16>::new(Key::new(ROOT)).is_worn());
    let mut rx = RxChain::<16>::at((1 << 20) / 64 - 17, Key::new(ROOT));
    assert!(rx.commit::<Tom1>((1 << 20) - 1_025, NOW));
    assert!(!rx.is_worn());
    assert!(rx.commit::<Tom1>((1 << 20) - 1_024, NOW));
    assert!(rx.is_worn());
}

/// SES-17: future keys are cached, and wiped when their epoch is reached.
#[test]
fn keys_derived_ahead_are_the_ones_of_their_epochs() {
    let mut rx = RxChain::<16>::new(Key::new(ROOT));
    for key_epoch in [16, 5, 9, 1] {
        let key = rx.locate::<Tom1>(key_epoch * 64).unwrap().key;
        assert_eq!(key.as_bytes(), key_of(key_epoch.into()).as_bytes());
    }
    let kept = |rx: &RxChain<16>| -> Vec<u32> {
        let mut epochs: Vec<u32> = rx.ahead.iter().flatten().map(|(at, _)| *at).collect();
        epochs.sort_unstable();
        epochs
    };
    assert_eq!(kept(&rx), [4, 8, 12, 16]);
    assert!(rx.commit::<Tom1>(8 * 64, NOW));
    assert_eq!(kept(&rx), [12, 16]);
    for (at, key) in rx.ahead.iter().flatten() {
        assert_eq!(key.as_bytes(), key_of(*at).as_bytes());
    }
}

/// SES-23: an epoch 512 behind is forgotten, whatever its bit in the ring says.
#[test]
fn the_ring_of_complete_epochs_tells_of_511_and_no_more() {
    let newest = 700;
    let mut rx = RxChain::<16>::at(newest, Key::new(ROOT));
    rx.done.fill(u64::MAX);
    assert_eq!(rx.seen((newest - 511) * 64), Seen::Received);
    assert_eq!(rx.seen((newest - 512) * 64), Seen::TooOld);
    assert_eq!(rx.seen((newest - 513) * 64), Seen::TooOld);
    // A new epoch ignores the old value of its bit.
    for n in newest * 64..newest * 64 + 64 {
        assert_eq!(rx.seen(n), Seen::New);
        assert!(rx.commit::<Tom1>(n, NOW));
    }
    assert_eq!(rx.key_epoch, newest + 1);
    assert_eq!(rx.seen(newest * 64 + 9), Seen::Received);
}
