//! Spec: ports, "The address book".

use super::*;
use crate::people::AddressBook;

fn name(name: &str, number: u8) -> request::SetName {
    request::SetName::new(name.into(), address(number))
}

fn person(net: &mut Net, number: u8) -> reply::Person {
    let id = net.begin(1, request::People::new().also(vec![address(number)]));
    let Ok(Reply::People(all)) = net.finish(1, id) else {
        panic!("no list");
    };
    all.into_iter()
        .find(|one| one.address == address(number))
        .unwrap()
}

// Covers: PRT-15
#[test]
fn a_name_moves_and_a_verification_stays_also_across_a_restart() {
    let mut net = star([1]);
    let first = reply_of!(Person, net.call(1, name("M", 3)));
    let second = reply_of!(Person, net.call(1, name("Aunt Mary", 3)));
    assert!(first.names == ["M"] && second.names == ["Aunt Mary", "M"]);
    assert_eq!(person(&mut net, 3).names, second.names);
    net.ok(1, request::SetVerified::new(address(3), true));
    net.ok(1, name("Aunt Mary", 4));
    net.ok(1, request::RemoveName::new("M".into()));
    net.start_end(1);
    let [before, now] = [3, 4].map(|number| person(&mut net, number));
    assert!(before.verified && before.names.is_empty());
    assert!(!now.verified && now.names == ["Aunt Mary"]);
    assert_eq!(now.mark, now.long_mark[..4]);
    let contacts = &net.host(1).engine.messenger.contacts;
    assert!(contacts.has(&key(4)) && !contacts.has(&key(3)));
}

#[test]
fn a_wrong_name_and_a_full_book_are_refused_and_lose_nothing() {
    let mut net = star([1]);
    let mut book = AddressBook::default();
    let friend = key(3);
    book.names
        .extend((0..AddressBook::CAPACITY).map(|n| (n.to_string(), friend)));
    net.host(1).engine.set_address_book(book.clone());
    for (text, code) in [
        ("", Code::Invalid),
        ("a\nb", Code::Invalid),
        ("new", Code::Limit),
    ] {
        let id = net.begin(1, name(text, 4));
        assert_eq!(net.finish(1, id).unwrap_err().code(), code);
    }
    assert!(*net.host(1).engine.address_book() == book);
    net.ok(1, name("7", 4));
}
