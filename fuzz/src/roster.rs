//! The roster: it depends only on the set of its entries, and later ones leave a view as it was.
//!
//! No engine finds a signature, so the bytes serve as the fields of entries that are signed here.

use tom_core::identity::{Keys, SoftKeys};
use tom_engine::wire::roster::{COMPUTER, Change, Charter, Roster};

use crate::Reader;

/// Too few to reach the limit on heads, beyond which the order of arrival matters.
const MOST_ENTRIES: usize = 30;

/// An admin adds two members and removes one. The owner closes and seals its log between those.
pub(crate) const CLOSED: &[u8] = &[
    0, 0, 1, 8, 2, 1, 1, 0, 0, 3, 2, 4, 0, 4, 3, 12, 1, 5, 2, 0, 3, 2, 4, 0, 4, 7, 5, 0,
];

fn person(number: u8) -> SoftKeys {
    SoftKeys::from_seed([number % 5; 32])
}

pub(crate) fn charter() -> Charter {
    Charter {
        owner: *person(0).public(),
        nonce: [0; 8],
        class: COMPUTER,
        name: "club".into(),
    }
}

pub fn run(bytes: &[u8]) -> u64 {
    let roster = signed(bytes);
    check(&roster);
    roster.entries.len() as u64
}

/// Four bytes give an entry: its kind, its parent, its subject, and its class and stay.
pub(crate) fn signed(bytes: &[u8]) -> Roster {
    let mut roster = Roster::new(charter());
    // Each root and entry as it appears, with the person who signs after it.
    let mut places = vec![(roster.hash, 0)];
    for fields in bytes.chunks(4).take(MOST_ENTRIES) {
        let mut reader = Reader(fields);
        let [kind, parent, subject, terms] = [(); 4].map(|()| reader.u8());
        let place = |number: u8| places[usize::from(number) % places.len()];
        let ((parent, signer), (last, _)) = (place(parent), place(subject));
        let (key, stay, class) = (
            *person(subject).public(),
            u32::from(terms % 4) + 1,
            terms / 4 % 4,
        );
        let change = match kind % 5 {
            0 => Change::Add { key, stay, class },
            1 => Change::Remove { key, stay },
            2 => Change::Open(key),
            3 => Change::Close { last, time: stay },
            _ => Change::Seal(last),
        };
        let view = roster.view();
        let before = roster.members(&view);
        let taken = roster.insert(&change.sign(&person(signer), &parent));
        assert!(taken.is_some() || kind % 5 >= 2, "{change:?}");
        assert_eq!(roster.members(&view), before);
        if taken == Some(true) {
            places.push((roster.entries.last().unwrap().hash, signer));
            if let Change::Open(_) = change {
                places.push((roster.logs.last().unwrap().root, subject));
            }
        }
    }
    roster
}

/// Compares it with a roster that always gets the latest entry that it can take.
pub(crate) fn check(roster: &Roster) {
    let (mut other, mut waiting) = (Roster::new(charter()), roster.entries.clone());
    while !waiting.is_empty() {
        let taken = waiting
            .iter()
            .rposition(|entry| other.insert(&entry.bytes).is_some());
        waiting.remove(taken.expect("an entry whose dependencies are known"));
    }
    let view = roster.view();
    assert_eq!(other.view(), view);
    assert!(roster.closure(&view).iter().all(|&included| included));
    let members = roster.members(&view).expect("its own view");
    assert!(members.is_sorted_by(|one, next| one.key.as_bytes() < next.key.as_bytes()));
    assert_eq!(other.members(&view).as_ref(), Some(&members));
    let rank = roster.ranking(&members);
    assert!(rank.is_sorted_by(|&one, &next| members[one].class >= members[next].class));
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    let branches = [0, 4, 2, 0, 1, 6, 1, 0, 1, 0, 0, 0, 4, 0, 3, 0];
    crate::named([
        (
            "stays",
            &[0, 0, 1, 0, 1, 1, 1, 0, 0, 2, 1, 5, 0, 0, 1, 13][..],
        ),
        ("closed", CLOSED),
        ("forks", &[CLOSED, &branches].concat()),
        (
            "owners-kinds-by-an-admin",
            &[2, 0, 1, 0, 2, 2, 2, 0, 3, 2, 2, 0],
        ),
    ])
}
