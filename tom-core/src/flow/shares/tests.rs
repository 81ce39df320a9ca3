use super::Space;

/// One party after the other takes all that it may. Returns what each got.
fn fill(space: &mut Space, stranger: bool) -> alloc::vec::Vec<u32> {
    let mut take_all = || {
        let mut used = 0;
        while space.admits(used, 1, stranger) {
            (used, space.free) = (used + 1, space.free - 1);
        }
        (used > 0).then_some(used)
    };
    core::iter::from_fn(&mut take_all).collect()
}

#[test]
fn one_party_gets_three_quarters_and_it_takes_many_to_use_up_the_rest() {
    let mut space = Space {
        free: 1_024,
        size: 1_024,
    };
    let taken = fill(&mut space, false);
    assert_eq!((taken.first(), space.free), (Some(&768), 0));
    assert!(taken.len() > 80, "{taken:?}");
}

// Covers: FLW-1, FLW-2
#[test]
fn no_number_of_strangers_takes_the_last_eighth() {
    let mut space = Space {
        free: 1_024,
        size: 1_024,
    };
    fill(&mut space, true);
    assert_eq!(space.free, 128);
    assert!(space.admits(0, 1, false));
}
