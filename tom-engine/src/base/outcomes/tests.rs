use tom_core::Settings;
use tom_core::storage::Capacities;
use tom_core::time::Instant;

use super::table::CAPACITY;
use super::*;
use crate::Config;
use crate::testing::{TestEngine, engine_with, key};

fn engine() -> TestEngine {
    let (settings, config) = (Settings::default().durable(true), Config::default());
    engine_with(1, settings, Capacities::phone(), config, Instant::ZERO)
}

fn name(number: usize) -> Reference {
    Reference((number as u64).to_le_bytes())
}

// Covers: DRV-52
#[test]
fn a_full_table_drops_what_was_seen_and_then_proofs_and_counts_the_unseen() {
    let (mut first, to) = (engine(), key(2));
    let base = &mut first.messenger.base;
    for number in 0..CAPACITY {
        let ending = match number {
            5 => Ending::Delivered,
            _ => Ending::Expired,
        };
        base.add_outcome(name(number), to, ending);
    }
    base.see_outcome(name(7));
    for (new, (gone, dropped)) in [(7, 0), (5, 1), (0, 2)].into_iter().enumerate() {
        assert!(base.outcomes.table.get(name(gone)).is_some());
        base.add_outcome(name(CAPACITY + new), to, Ending::Expired);
        assert!(base.outcomes.table.get(name(gone)).is_none());
        assert_eq!(base.count_outcomes().1, dropped);
    }
    assert_eq!(base.count_outcomes().0 as usize, CAPACITY);

    let (mut records, mut newest) = (0, None);
    while let Some(output) = base.outputs.pop(Instant::ZERO) {
        if let Output::Store { key, bytes, .. } = output {
            records += 1;
            newest = Some((key, bytes));
        } else {
            records -= 1;
        }
    }
    assert_eq!(records, CAPACITY);
    let (key, bytes) = newest.unwrap();
    let base = &mut engine().messenger.base;
    base.restore_outcome(key, &bytes).unwrap();
    assert_eq!(base.count_outcomes(), (1, 2));
}
