use proptest::prelude::*;

use super::ledger::{Amounts, MAX_WORK, PROBATION};
use super::record::KEY;
use super::{FULL_WEIGHT, NODES, Store};
use crate::api::Record;
use crate::config::{NetworkSettings, Settings};
use crate::entropy::Seed;
use crate::open::maker::Maker;
use crate::testing::now;
use crate::wire::Handle;

fn store() -> Store {
    let settings = Settings::default().open(Some(NetworkSettings::default()));
    let maker = Maker::new(&Seed::new([7; 32]), "accounts", false);
    Store::join(&settings, maker, now(0)).unwrap()
}

fn handle(number: u32) -> Handle {
    Handle(u64::from(number).to_be_bytes())
}

/// A full table. Every fourth account is past probation.
fn full() -> Store {
    let mut store = store();
    let mut accounts = store.view();
    for number in 0..NODES {
        accounts.open_account(handle(number));
        let account = accounts.node_mut(handle(number)).unwrap();
        account.hours = PROBATION - (number % 4) as u8;
        account.amounts = Amounts {
            took: u32::MAX,
            gave: 1_023,
        };
    }
    store
}

/// Amounts of every magnitude.
fn amount() -> impl Strategy<Value = u32> {
    prop_oneof![
        Just(u32::MAX),
        (any::<u32>(), 0..32).prop_map(|(it, by)| it >> by)
    ]
}

proptest! {
    /// ACC-5.
    #[test]
    fn any_debt_is_gone_within_two_weeks(took in amount(), gave in amount(), slept in 0..=13 * 24_u64) {
        let mut amounts = Amounts { took, gave };
        amounts.decay(slept);
        for _ in slept..13 * 24 {
            let before = u64::from(amounts.took);
            amounts.decay(1);
            prop_assert_eq!(u64::from(amounts.took), before * 15 / 16);
        }
        prop_assert_eq!((amounts, amounts.weight(0)), (Amounts::default(), FULL_WEIGHT));
    }

    /// ACC-7, ACC-14.
    // Covers: ACC-14
    #[test]
    fn taking_never_adds_weight_and_no_weight_is_zero(took in amount(), gave in amount(), more in amount(), work in 0..=MAX_WORK) {
        let [before, after] = [took, took.saturating_add(more)].map(|took| Amounts { took, gave });
        prop_assert!([1, after.weight(0), after.weight(work), before.weight(work), FULL_WEIGHT].is_sorted());
        prop_assert!([-100, after.balance(), before.balance(), 100].is_sorted());
    }
}

/// ACC-8.
// Covers: ACC-8
#[test]
fn a_full_table_evicts_the_unlinked_account_that_is_least_far_through_probation() {
    let mut store = full();
    let mut accounts = store.view();
    for number in [8, 9, 10] {
        accounts.node_mut(handle(number)).unwrap().linked = false;
    }
    for gone in [10, 9, 8] {
        accounts.open_account(handle(NODES + gone));
        assert!(accounts.node(handle(gone)).is_none());
        assert_eq!(accounts.nodes.len(), NODES);
    }
}

/// ACC-9.
// Covers: ACC-9
#[test]
fn the_64_furthest_accounts_are_stored_with_rounded_amounts() {
    let (mut buffer, mut store) = ([0; 1_200], store());
    let len = full().view().write(&mut buffer).unwrap();
    let mut accounts = store.view();
    accounts
        .restore(
            Record {
                key: KEY,
                version: 1,
                bytes: &buffer[..len],
            },
            0,
        )
        .unwrap();
    assert_eq!(accounts.nodes.len(), 64);
    for (_, it) in accounts.nodes.iter() {
        assert_eq!(
            (it.hours, it.amounts.took, it.amounts.gave),
            (PROBATION, 1 << 31, 512)
        );
    }
}

/// ACC-4.
// Covers: ACC-4
#[test]
fn an_amount_saturates() {
    let mut store = full();
    let mut accounts = store.view();
    accounts.node_mut(handle(0)).unwrap().amounts.gave = u32::MAX - 1;
    accounts.add_credit(handle(0), 1_200);
    assert_eq!(accounts.node(handle(0)).unwrap().amounts.gave, u32::MAX);
}
