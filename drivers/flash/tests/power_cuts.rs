//! Whenever the power goes, what was acknowledged is there, and what was forgotten is not.

#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

use crate::common::{
    Deed, Flash, Model, Records, all, blank, blank_ecc, key, open, put, region, wanted,
};
use proptest::prelude::*;
use tom_core::api::{RecordKey, RecordKind};
use tom_flash::simulated::{Fault, at_once};
use tom_flash::{Error, Store};

const CUT: Error<Fault> = Error::Flash(Fault::Cut);

/// Without error correction and with it.
const FLASHES: [fn(usize, u64) -> Flash; 2] = [blank, blank_ecc];

/// Does it with the power cut in the middle of this step, and starts again: it must have happened or not.
/// `None`: it needs fewer steps.
fn cut(flash: &mut Flash, deed: &Deed, step: u32, model: &Model, place: u32) -> Option<Model> {
    let mut store = open(flash).unwrap();
    store.flash().cut_after(Some(step));
    let asked = deed.ask(&mut store);
    store.flash().cut_after(None);
    drop(store);
    if asked != Err(CUT) {
        assert_eq!(asked, Ok(()));
        return None;
    }
    Some(found(flash, deed, model, place))
}

/// What a cut has left.
fn found(flash: &mut Flash, deed: &Deed, model: &Model, place: u32) -> Model {
    let found = all(&mut open(flash).unwrap());
    let done = deed.done(model, place);
    if found == wanted(&done) {
        return done;
    }
    assert_eq!(found, wanted(model), "neither before nor after {deed:?}");
    model.clone()
}

/// Sessions that change all the time, messages that come and go, and some that stay.
fn story() -> Vec<Deed> {
    let mut story = vec![Deed::Put(key(RecordKind::Inbox, 250), 1, 700)];
    for n in 0..14 {
        let [message, opened] = [RecordKind::Outbox, RecordKind::Opened].map(|kind| key(kind, n));
        story.push(Deed::Put(message, 1, 400 + 90 * usize::from(n)));
        story.push(Deed::Put(key(RecordKind::Session, n % 2), n.into(), 300));
        story.push(Deed::Put(opened, 1, 46));
        story.push(Deed::Put(message, 2, 450));
        if n % 4 != 0 {
            story.push(Deed::Forget(message));
        }
    }
    story
}

#[test]
fn a_long_story_survives_a_cut_at_every_single_step_and_another_after_it() {
    let (story, mut cuts) = (story(), 0);
    let (mut flash, mut model) = (blank(4, 7), Model::new());
    drop(open(&mut flash).unwrap());
    for ((place, deed), next) in (0..).zip(&story).zip(story.iter().skip(1)) {
        for step in 1.. {
            let mut flash = Flash::new(flash.memory().to_vec(), cuts);
            if cuts % 2 == 0 {
                flash.set_ecc();
            }
            let Some(model) = cut(&mut flash, deed, step, &model, place) else {
                break;
            };
            cuts += 1;
            // The next one is cut off at a step that wanders through all of them.
            let again = u32::try_from(cuts % 97).unwrap() + 1;
            let model = cut(&mut flash, next, again, &model, place + 1)
                .unwrap_or_else(|| next.done(&model, place + 1));
            let mut store = open(&mut flash).unwrap();
            deed.ask(&mut store).unwrap();
            drop(store);
            let found = all(&mut open(&mut flash).unwrap());
            assert_eq!(found, wanted(&deed.done(&model, place + 2)));
        }
        deed.ask(&mut open(&mut flash).unwrap()).unwrap();
        model = deed.done(&model, place);
        assert_eq!(all(&mut open(&mut flash).unwrap()), wanted(&model));
    }
    println!(
        "{} deeds, {cuts} cuts, {} steps",
        story.len(),
        flash.steps()
    );
    assert!(cuts > 4_000, "{cuts} cuts");
}

#[test]
fn two_torn_writes_do_not_swallow_the_next_one() {
    let [a, b] = [1, 2].map(|id| key(RecordKind::Inbox, id));
    for first in 1..=6 {
        for (second, blank) in (1..=6).flat_map(|it| [(it, FLASHES[0]), (it, FLASHES[1])]) {
            let mut flash = blank(2, u64::from(first * 100 + second));
            put(&mut open(&mut flash).unwrap(), a, 1, b"is there").unwrap();
            for step in [first, second] {
                let mut store = open(&mut flash).unwrap();
                store.flash().cut_after(Some(step));
                assert_eq!(put(&mut store, b, 1, b"is  torn"), Err(CUT));
                store.flash().cut_after(None);
            }
            put(&mut open(&mut flash).unwrap(), b, 2, b"is whole").unwrap();
            let found = all(&mut open(&mut flash).unwrap());
            assert_eq!(
                found,
                [(a, 1, b"is there".to_vec()), (b, 2, b"is whole".to_vec())]
            );
        }
    }
}

#[test]
fn a_first_start_that_is_cut_off_is_a_first_start_again() {
    for first in 1..=3 {
        for (second, blank) in (1..=3).flat_map(|it| [(it, FLASHES[0]), (it, FLASHES[1])]) {
            let mut flash = blank(2, u64::from(first * 10 + second));
            for step in [first, second] {
                flash.cut_after(Some(step));
                // Torn, the last word may be whole all the same.
                assert!(matches!(open(&mut flash), Err(CUT) | Ok(_)));
                flash.cut_after(None);
            }
            let mut store = open(&mut flash).unwrap();
            put(&mut store, key(RecordKind::Session, 1), 1, b"keys").unwrap();
            drop(store);
            assert_eq!(all(&mut open(&mut flash).unwrap()).len(), 1);
        }
    }
}

#[test]
fn beginning_anew_empties_the_store_or_leaves_all_of_it() {
    let (mut whole, mut model) = (blank(4, 3), Model::new());
    for (place, deed) in (0..).zip(&story()[..30]) {
        deed.ask(&mut open(&mut whole).unwrap()).unwrap();
        model = deed.done(&model, place);
    }
    let (mut left, mut gone) = (0, 0);
    for step in 1.. {
        let mut flash = Flash::new(whole.memory().to_vec(), step.into());
        if step % 2 == 0 {
            flash.set_ecc();
        }
        let region = region(&mut flash);
        flash.cut_after(Some(step));
        let cut = at_once(Store::<_, 48>::anew(&mut flash, region)).is_err();
        flash.cut_after(None);
        let found = all(&mut open(&mut flash).unwrap());
        if found.is_empty() {
            gone += 1;
        } else {
            assert_eq!(found, wanted(&model));
            left += 1;
        }
        if !cut {
            break;
        }
    }
    assert!(left > 2 && gone > 2, "{left} {gone}");
}

fn any_deed() -> impl Strategy<Value = Deed> {
    let key =
        (0..RecordKind::ALL.len(), 0..12_u8).prop_map(|(kind, id)| key(RecordKind::ALL[kind], id));
    let len = prop_oneof![4 => 0..200_usize, 4 => 200..1_500_usize, 1 => 1_500..=Records::LONGEST];
    let put = |(key, version, len): (RecordKey, u32, usize)| Deed::Put(key, version, len);
    prop_oneof![
        2 => (key.clone(), any::<u32>(), len).prop_map(put),
        1 => key.prop_map(Deed::Forget),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 128, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn nothing_acknowledged_is_lost_and_nothing_forgotten_comes_back(
        pages in 2..6_usize,
        chance in any::<u64>(),
        ecc in 0..2_usize,
        story in proptest::collection::vec((any_deed(), proptest::option::of(1..800_u32)), 1..80),
    ) {
        let (mut flash, mut model) = (FLASHES[ecc](pages, chance), Model::new());
        let mut store = open(&mut flash).unwrap();
        for (place, (deed, cut)) in (0..).zip(&story) {
            // A cut long after a deed comes in the middle of a later one.
            if cut.is_some() {
                store.flash().cut_after(*cut);
            }
            match deed.ask(&mut store) {
                Ok(()) => model = deed.done(&model, place),
                Err(Error::Full) => full(pages, deed, &model)?,
                Err(CUT) => {
                    store.flash().cut_after(None);
                    drop(store);
                    model = found(&mut flash, deed, &model, place);
                    store = open(&mut flash).unwrap();
                }
                Err(error) => prop_assert!(false, "{error} at {deed:?}"),
            }
        }
        store.flash().cut_after(None);
        prop_assert_eq!(all(&mut store), wanted(&model));
        drop(store);
        prop_assert_eq!(all(&mut open(&mut flash).unwrap()), wanted(&model));
    }
}

/// A store is full when there is no place, or when no page but the spare one has the room.
fn full(pages: usize, deed: &Deed, model: &Model) -> Result<(), TestCaseError> {
    let Deed::Put(_, _, len) = deed else {
        return Err(TestCaseError::fail("no room to forget"));
    };
    let room = |len: usize| 40 + len.next_multiple_of(8);
    let taken: usize = model.values().map(|(_, _, bytes)| room(bytes.len())).sum();
    let free = (pages - 1) * (4_096 - 24) - taken;
    prop_assert!(model.len() == 48 || free < (pages - 1) * (room(*len) + 40));
    Ok(())
}
