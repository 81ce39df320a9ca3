use super::*;

// Covers: FLW-19
#[test]
fn one_giver_cannot_use_up_the_room_for_a_recipient() {
    for (len, most) in [(200, 1_152), (60_000, 146)] {
        let make = crate::open::maker::Maker::new(&Seed::new([7; 32]), "custody", true);
        let (mut store, envelope) = (Store::new(3_072, 24, make), std::vec![0; len]);
        let mut custody = store.view();
        let taken = [1, 2].map(|giver| {
            let envelopes = (0..2_000).map(|number| NewItem {
                ample: true,
                ..new(giver * 2_000 + number, giver, 9, &envelope)
            });
            envelopes.take_while(|new| put(&mut custody, *new)).count()
        });
        assert!(
            taken.iter().all(|taken| (most..=most + 1).contains(taken)),
            "{taken:?}"
        );
    }
}
