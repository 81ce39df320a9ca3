//! Property tests of the receiving chain.

use std::collections::BTreeSet;

use super::*;

/// A simple reference model of a chain.
#[derive(Default)]
struct Model {
    received: BTreeSet<u32>,
    newest: u32,
}

impl Model {
    fn complete(&self, key_epoch: u32) -> bool {
        self.received
            .range(key_epoch * 64..=key_epoch * 64 + 63)
            .count()
            == 64
    }

    fn commit(&mut self, n: u32) {
        self.received.insert(n);
        self.newest = self.newest.max(n / 64);
        if self.complete(self.newest) {
            self.newest += 1;
        }
    }

    /// With room for every gap in reach, only age forgets.
    fn seen(&self, n: u32) -> Seen {
        if n / 64 > self.newest + MAX_AHEAD {
            Seen::TooFarAhead
        } else if self.received.contains(&n) {
            Seen::Received
        } else {
            Seen::New
        }
    }
}

proptest! {
    #[test]
    fn any_order_delivers_each_once(
        order in Just((0..130_usize).collect::<Vec<_>>()).prop_shuffle(),
        again in proptest::collection::vec(0..130_usize, 130),
    ) {
        let messages = sent(130);
        let mut rx = RxChain::<1>::new(Key::new(ROOT));
        let mut done = BTreeSet::new();
        for (first, second) in order.into_iter().zip(again) {
            prop_assert_eq!(receive(&mut rx, messages[first]), Ok(first as u32));
            done.insert(first);
            if done.contains(&second) {
                let repeated = receive(&mut rx, messages[second]);
                prop_assert_eq!(repeated, Err(Unusable::Replay(second as u32)));
                prop_assert!(!rx.commit::<Tom1>(second as u32, NOW));
            }
        }
        prop_assert!((0..130).all(|n| rx.seen(n) == Seen::Received));
        prop_assert_eq!(rx.old().count(), 0);
        prop_assert_eq!(rx.key_epoch, 2);
    }

    #[test]
    fn chain_agrees_with_the_model(
        steps in proptest::collection::vec((0_u32..14, 0_u32..64, 0_u32..70), 0..24),
    ) {
        // At most 14 epochs in all, so that 16 places lose nothing.
        let mut rx = RxChain::<16>::new(Key::new(ROOT));
        let mut model = Model::default();
        for (key_epoch, start, count) in steps {
            for n in (key_epoch * 64 + start..).take(count as usize) {
                let expected = model.seen(n);
                prop_assert_eq!(rx.seen(n), expected, "{}", n);
                prop_assert_eq!(rx.commit::<Tom1>(n, NOW), expected == Seen::New);
                if expected == Seen::New {
                    model.commit(n);
                }
            }
            prop_assert_eq!(rx.key_epoch, model.newest);
            let gaps = (0..model.newest).filter(|key_epoch| !model.complete(*key_epoch)).count();
            prop_assert_eq!(rx.old().count(), gaps);
            prop_assert!(rx.old().all(|w| w.key.as_bytes() == key_of(w.key_epoch).as_bytes()));
        }
        for n in 0..64 * 40 {
            prop_assert_eq!(rx.seen(n), model.seen(n), "{}", n);
        }
    }

    #[test]
    fn records_bring_the_chain_back(
        jumps in proptest::collection::vec(0_u32..500, 0..40),
        wait in 0_u64..100_000_000,
    ) {
        let mut rx = RxChain::<2>::new(Key::new(ROOT));
        let mut n = 0;
        for jump in jumps {
            n += jump;
            rx.commit::<Tom1>(n, NOW);
        }
        let now = NOW.plus(Span::from_millis(wait));
        rx.expire(now);
        let record = exported(&rx, now);
        // Another clock after the restart.
        let boot = Instant::from_millis(7);
        let mut again = RxChain::<2>::import(&record, boot).unwrap();
        prop_assert_eq!(exported(&again, boot), record);
        prop_assert_eq!(again.highest(), rx.highest());
        for n16 in (0..=u16::MAX).step_by(61) {
            let (a, b) = (rx.locate::<Tom1>(n16), again.locate::<Tom1>(n16));
            match (a, b) {
                (Ok(a), Ok(b)) => {
                    prop_assert_eq!(a.n, b.n);
                    prop_assert_eq!(a.key.as_bytes(), b.key.as_bytes());
                }
                (a, b) => prop_assert_eq!(a.err(), b.err()),
            }
        }
        let life = |deadline: Option<Instant>, now: Instant| deadline.map(|at| at.since(now));
        prop_assert_eq!(life(again.deadline(boot), boot), life(rx.deadline(now), now));
    }

    #[test]
    fn any_bytes_are_a_whole_record_or_none(
        jumps in proptest::collection::vec(0_u32..300, 1..8),
        at: proptest::sample::Index,
        byte: u8,
    ) {
        let mut rx = RxChain::<16>::new(Key::new(ROOT));
        let mut n = 0;
        for jump in jumps {
            n += jump;
            rx.commit::<Tom1>(n, NOW);
        }
        let mut record = exported(&rx, NOW);
        let at = at.index(record.len());
        record[at] = byte;
        if let Some(mut chain) = RxChain::<16>::import(&record, NOW) {
            let _located = chain.locate::<Tom1>(n as u16);
            let _new = chain.commit::<Tom1>(n, NOW);
            chain.expire(NOW.plus(GAP_LIFE));
            prop_assert_eq!(chain.old().count(), 0);
        }
    }

    /// SES-22: 16 bits stand for the nearest counter.
    #[test]
    fn widening_takes_the_nearest(highest in 0_u32..300_000, n16: u16) {
        let mut rx = RxChain::<0>::new(Key::new(ROOT));
        rx.highest = Some(highest);
        let nearest = (0..8)
            .map(|high: u32| (high << 16) | u32::from(n16))
            .min_by_key(|n| n.abs_diff(highest))
            .unwrap();
        prop_assert_eq!(rx.widen(n16), nearest);
    }
}
