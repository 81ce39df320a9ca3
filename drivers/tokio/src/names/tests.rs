use super::*;
use crate::Identity;
use crate::store::testing::Place;

fn somebody(n: u8) -> Address {
    Identity::from_seed([n; 32]).address()
}

/// Names in a file that is removed with the place.
fn book_with(about: &str, names: &[&str]) -> (Names, Place) {
    let place = Place::new(&format!("names-{about}"));
    let mut book = Names::open(place.path()).unwrap();
    for (n, name) in (1..).zip(names) {
        book.set(name, somebody(n)).unwrap();
    }
    (book, place)
}

#[test]
fn names_are_kept_changed_and_forgotten() {
    let (mut book, _place) = book_with("kept", &["bob", "Zoë"]);
    // The same letter, written in two parts.
    assert_eq!(book.get("Zoe\u{308}"), Some(somebody(2)));
    assert_eq!(book.of(&somebody(1)), Some("bob"));
    assert_eq!(book.set("bob", somebody(3)).unwrap(), Some(somebody(1)));
    assert_eq!(book.remove("Zoë").unwrap(), Some(somebody(2)));
    let again = Names::open(&book.file.path).unwrap();
    assert_eq!(again.iter().collect::<Vec<_>>(), [("bob", &somebody(3))]);
}

#[test]
fn what_could_be_something_else_is_no_name() {
    let (mut book, _place) = book_with("refused", &[]);
    let long = "a".repeat(33);
    for name in [
        "",
        " ",
        "a b",
        "a@b",
        "a:1",
        "a/b",
        "#a",
        "-a",
        "tom1x",
        "TOM1",
        "a\u{202e}b",
        "a,b",
        &long,
    ] {
        let refused = book.set(name, somebody(1));
        assert!(matches!(refused, Err(NameError::Name(_))), "{name:?}");
    }
    for name in ["anna-2", "Анна", "安娜", "अन्ना", "a.b_c"] {
        assert!(book.set(name, somebody(1)).is_ok(), "{name:?}");
    }
}

#[test]
fn a_damaged_file_is_told_and_not_overwritten() {
    let (book, _place) = book_with("damaged", &["bob"]);
    let text = format!("# people\nbob {}\nanna tom1x\n", somebody(1));
    std::fs::write(&book.file.path, &text).unwrap();
    let error = Names::open(&book.file.path).unwrap_err();
    assert!(error.to_string().contains("line 3"), "{error}");
    assert_eq!(std::fs::read_to_string(&book.file.path).unwrap(), text);
}

#[test]
fn near_misses_are_found() {
    let (book, _place) = book_with("near", &["Barbara", "bob", "rob"]);
    assert_eq!(book.near("barbra"), ["Barbara"]);
    assert_eq!(book.near("bop"), ["bob"]);
    assert!(book.near("nonsense").is_empty());
}

#[test]
fn a_name_that_looks_like_somebody_you_know_is_flagged() {
    let (book, _place) = book_with("looks", &["paul", "Anna", "bob"]);
    let stranger = somebody(9);
    // In order: a capital I, Cyrillic letters, full width, a gap, other case, a digit.
    for (name, whom) in [
        ("pauI", "paul"),
        ("раul", "paul"),
        ("ｂｏｂ", "bob"),
        ("b o b", "bob"),
        ("ANNA", "Anna"),
        ("b0b", "bob"),
    ] {
        let found = book.mistaken_for(name, &stranger);
        assert_eq!(found, Some(whom), "{name}");
    }
    assert_eq!(book.mistaken_for("carla", &stranger), None);
    assert_eq!(book.mistaken_for("paul", &somebody(1)), None, "it is them");
}

// Covers: PRT-16
#[test]
fn a_claimed_name_bears_the_mark_of_its_key() {
    let shown = claimed("nick", &somebody(1));
    let mark = shown.strip_prefix("nick·").unwrap();
    assert_eq!(mark.len(), 4);
    assert_ne!(shown, claimed("nick", &somebody(2)));
    // Neither a second mark nor a change of direction gets through.
    let sly = claimed("bob·aaaa\u{202e}\u{1b}[31m", &somebody(1));
    assert_eq!(sly, format!("bobaaaa31m·{mark}"));
    assert_eq!(claimed("\n", &somebody(1)), format!("somebody·{mark}"));
}

#[test]
fn a_claimed_name_is_known_again_however_its_dot_is_typed() {
    let who = somebody(1);
    let shown = claimed("Nick B.", &who);
    let (name, mark) = shown.rsplit_once('·').unwrap();
    for dot in ["·", ".", "-", "_", " ", ":", " • "] {
        let typed = format!("{name}{dot}{mark}");
        assert!(is_claimed(&typed, "Nick B.", &who), "{typed}");
        assert!(!is_claimed(&typed, "Nick", &who), "{typed}");
        assert!(!is_claimed(&typed, "Nick B.", &somebody(2)), "{typed}");
    }
    assert!(is_claimed(&shown.to_uppercase(), "Nick B.", &who));
    assert!(!is_claimed("Nick B.", "Nick B.", &who), "without its mark");
}

#[test]
fn the_name_in_an_answered_invite_is_kept_but_is_no_petname() {
    let (mut book, _place) = book_with("answered", &["Ben"]);
    book.set_answered("Ann", somebody(2)).unwrap();
    book.set_answered("Ann", somebody(3)).unwrap();
    let mut names = Names::open(&book.file.path).unwrap();
    assert_eq!((names.get("Ann"), names.of(&somebody(2))), (None, None));
    assert_eq!(names.answered().count(), 2);
    names.set("Ann", somebody(2)).unwrap();
    assert_eq!(names.answered().count(), 0);
}

#[test]
fn answered_invites_have_a_limit_and_displace_no_petname() {
    let (mut book, _place) = book_with("many-answered", &["Ben"]);
    let oldest = ("Oldest".to_owned(), somebody(2));
    let mut full = vec![("Ann".to_owned(), somebody(3)); answered::MAX_ANSWERED - 1];
    full.push(oldest.clone());
    book.change(|names| names.answered = full).unwrap();
    book.set_answered("Cat", somebody(4)).unwrap();
    assert_eq!(book.answered.len(), answered::MAX_ANSWERED);
    assert!(!book.answered.contains(&oldest));
    assert_eq!(book.get("Ben"), Some(somebody(1)));
}

#[test]
fn a_verification_stays_with_the_address_when_its_name_goes_to_another() {
    let (mut book, _place) = book_with("verified", &["ann"]);
    book.set_verified(somebody(1), true).unwrap();
    book.set("ann", somebody(2)).unwrap();
    let names = Names::open(&book.file.path).unwrap();
    assert!(names.is_verified(&somebody(1)));
    assert!(!names.is_verified(&somebody(2)));
}

#[test]
fn no_name_can_imitate_the_mark_of_a_verified_address() {
    let (mut book, _place) = book_with("imitation", &[]);
    for name in ["ann (verified)", "ann（verified）", "ann❨verified❩", "ann✓"] {
        assert!(book.set(name, somebody(1)).is_err(), "{name}");
        let shown = claimed(name, &somebody(1));
        let is_plain = |c: char| c.is_ascii_alphanumeric() || " ·".contains(c);
        assert!(shown.chars().all(is_plain), "{shown}");
    }
}

#[test]
fn a_full_list_of_verified_addresses_refuses_another_and_forgets_none() {
    let (mut book, _place) = book_with("full", &[]);
    book.book.verified = vec![somebody(1); AddressBook::CAPACITY];
    let refusal = book.set_verified(somebody(2), true);
    assert!(matches!(refusal, Err(NameError::TooManyVerified)));
    assert_eq!(book.verified().count(), AddressBook::CAPACITY);
    book.set_verified(somebody(1), false).unwrap();
    book.set_verified(somebody(2), true).unwrap();
}

#[test]
fn writers_side_by_side_lose_no_name() {
    let (book, _place) = book_with("side-by-side", &[]);
    std::thread::scope(|scope| {
        for n in 1..=16 {
            let mut stale = book.clone();
            scope.spawn(move || {
                stale.set(&format!("n{n}"), somebody(n)).unwrap();
                stale.set_verified(somebody(n), true).unwrap();
            });
        }
    });
    let all = Names::open(&book.file.path).unwrap();
    assert_eq!((all.iter().count(), all.verified().count()), (16, 16));
}

#[test]
fn a_change_keeps_the_users_comments_and_order() {
    let (mut book, _place) = book_with("comments", &[]);
    let [one, two, three] = [1, 2, 3].map(somebody);
    let text = format!("# family\nMum  {one} # her laptop\n\nDad {two} # old\n");
    std::fs::write(&book.file.path, text).unwrap();
    book.set("Mum", three).unwrap();
    book.remove("Dad").unwrap();
    book.set("Ann", one).unwrap();
    assert_eq!(
        std::fs::read_to_string(&book.file.path).unwrap(),
        format!("# family\nMum  {three} # her laptop\n\nAnn {one}\n")
    );
}

#[test]
fn new_names_are_added_without_reading_or_replacing_the_whole_file() {
    let (mut book, place) = book_with("appended", &["first"]);
    let mut replaced = 0;
    for number in 0..200 {
        // An open file stays as it is when another takes its place.
        let before = std::fs::File::open(place.path()).unwrap();
        let len = before.metadata().unwrap().len();
        book.set(&format!("n{number}"), somebody(number)).unwrap();
        replaced += usize::from(before.metadata().unwrap().len() == len);
        assert!(book.file.is_current());
    }
    assert_eq!(replaced, 3, "once for each page");
    assert!(Names::open(place.path()).unwrap().book == book.book);
}

#[test]
fn an_edit_between_two_names_stays_even_without_its_last_line_break() {
    let (mut book, place) = book_with("edited", &["ann", "ben"]);
    let [one, two, three] = [1, 2, 3].map(somebody);
    for end in ["", "\n\0\0\0"] {
        std::fs::write(place.path(), format!("Ann {one}\nBen {two}{end}")).unwrap();
        book.set("Cat", three).unwrap();
        assert_eq!(
            std::fs::read_to_string(place.path()).unwrap(),
            format!("Ann {one}\nBen {two}\nCat {three}\n")
        );
        assert_eq!((book.get("Ann"), book.get("ann")), (Some(one), None));
    }
}

#[test]
#[cfg(unix)]
fn a_name_is_written_while_a_script_locks_the_folder() {
    let place = Place::new("turn-script");
    let script = std::fs::File::open(place.path().with_file_name(".")).unwrap();
    script.lock().unwrap();
    let ben = crate::Identity::from_seed([1; 32]).address();
    Names::open(place.path()).unwrap().set("ben", ben).unwrap();
    assert_eq!(Names::open(place.path()).unwrap().get("ben"), Some(ben));
}
