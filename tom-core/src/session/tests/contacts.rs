use super::*;
use crate::error::{Full, TableName};

/// A full table of sixteen contacts. The first `chosen` are not strangers.
fn full(chosen: u8) -> End {
    let mut end = End::new(1);
    let mut tables = end.tables();
    for name in 0..16 {
        let found = (tables.contacts).obtain(&key(100 + name), None, name < chosen, &mut None);
        assert!(found.is_ok());
    }
    assert!(tables.contacts.0.is_full());
    end
}

fn obtain(
    end: &mut End,
    name: u8,
    chosen: bool,
) -> (Result<ContactRef, Refusal>, Option<PublicKey>) {
    let mut evicted = None;
    let found = (end.tables().contacts).obtain(&key(name), None, chosen, &mut evicted);
    (found, evicted.map(|contact| contact.key))
}

const FULL: Refusal = Refusal::Full(Full {
    table: TableName::Contacts,
    capacity: 16,
});

#[test]
fn a_contact_is_made_once_and_stays_chosen() {
    let mut end = End::new(1);
    let mut contacts = end.tables().contacts;
    let x = XPublic([7; 32]);
    let at = contacts.obtain(&key(2), Some(x), false, &mut None).unwrap();
    let contact = contacts.get(at).unwrap();
    assert_eq!((contact.key, contact.handle), (key(2), key(2).handle()));
    assert_eq!((contact.x(), contact.chosen), (x, false));
    for (chosen, now) in [(false, false), (true, true), (false, true)] {
        let again = contacts.obtain(&key(2), None, chosen, &mut None);
        assert_eq!(again, Ok(at));
        assert_eq!(contacts.get(at).unwrap().chosen, now);
    }
    assert_eq!(contacts.0.len(), 1);
    assert_eq!(contacts.find(&key(2)), Some(at));
    assert_eq!(contacts.find(&key(3)), None);
    let other = contacts.obtain(&key(3), None, true, &mut None).unwrap();
    let contact = contacts.get(other).unwrap();
    assert!(contact.chosen && contact.x() == key(3).to_x());
}

#[test]
fn another_contact_in_the_same_slot_is_not_mistaken_for_the_one_before() {
    let mut end = End::new(1);
    let mut contacts = end.tables().contacts;
    let before = contacts.obtain(&key(2), None, true, &mut None).unwrap();
    contacts.0.remove(before.idx);
    let now = contacts.obtain(&key(3), None, true, &mut None).unwrap();
    assert_eq!(before.idx, now.idx);
    assert!(contacts.get(before).is_none() && contacts.get_mut(before).is_none());
    assert!(contacts.get(now).is_some() && contacts.get_mut(now).is_some());
}

#[test]
fn the_stranger_unheard_of_for_longest_makes_room() {
    let mut end = full(2);
    let (found, evicted) = obtain(&mut end, 1, false);
    assert!(found.is_ok());
    assert_eq!(evicted, Some(key(102)));
    // A chosen contact is not evicted while there is a stranger.
    let (found, evicted) = obtain(&mut end, 2, true);
    assert!(found.is_ok());
    assert_eq!(evicted, Some(key(103)));
}

#[test]
fn nobody_leaves_while_there_is_room_or_for_somebody_known() {
    let mut end = End::new(1);
    for name in 100..116 {
        assert_eq!(obtain(&mut end, name, false).1, None);
    }
    assert_eq!(obtain(&mut end, 100, true).1, None);
}

#[test]
fn a_stranger_with_a_message_under_way_stays() {
    let mut end = full(0);
    let mut tables = end.tables();
    let held = tables.contacts.find(&key(100)).unwrap();
    tables.contact(held).held = 1;
    assert_eq!(obtain(&mut end, 1, false).1, Some(key(101)));
    assert!(end.tables().contacts.get(held).is_some());
}

#[test]
fn strangers_do_not_push_out_the_chosen_but_a_wish_does() {
    let mut end = full(16);
    assert_eq!(obtain(&mut end, 1, false), (Err(FULL), None));
    assert_eq!(end.tables().contacts.0.len(), 16);
    let (found, evicted) = obtain(&mut end, 1, true);
    assert!(found.is_ok() && evicted.is_some());
}

#[test]
fn a_search_that_found_nobody_goes_on_from_there() {
    // The ten oldest are chosen: the search gives up after eight, and does not begin anew.
    let mut end = full(10);
    assert_eq!(obtain(&mut end, 1, false), (Err(FULL), None));
    let (found, evicted) = obtain(&mut end, 1, false);
    assert!(found.is_ok());
    assert_eq!(evicted, Some(key(110)));
}

#[test]
fn nobody_leaves_when_all_have_messages_under_way() {
    let mut end = full(8);
    let mut tables = end.tables();
    for name in 100..116 {
        let at = tables.contacts.find(&key(name)).unwrap();
        tables.contact(at).held = 1;
    }
    assert_eq!(obtain(&mut end, 1, true), (Err(FULL), None));
    assert_eq!(obtain(&mut end, 1, false), (Err(FULL), None));
    assert_eq!(end.tables().contacts.0.len(), 16);
}

/// SES-29.
#[test]
fn a_contact_has_room_for_three_sessions() {
    let mut end = End::new(1);
    let mut tables = end.tables();
    let at = tables.chosen(&key(2));
    for sessions in 0..3 {
        tables.contact(at).sessions = sessions;
        assert!(tables.contacts.may_add_session(at));
    }
    tables.contact(at).sessions = 3;
    assert!(!tables.contacts.may_add_session(at));
    tables.contact(at).sessions = 0;
    tables.contacts.0.remove(at.idx);
    assert!(!tables.contacts.may_add_session(at));
}
