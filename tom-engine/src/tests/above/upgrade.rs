//! The records of earlier releases are converted, and keep their meaning.

use super::files::offered;
use super::groups::Party;
use super::*;
use crate::api::TransferState as State;
use crate::store_key::Kind;

impl Net {
    /// The only record of a kind on the disk of a node that is off.
    fn stored(&mut self, number: u8, kind: Kind) -> &mut Vec<u8> {
        let mut all = self.disks.get_mut(&number).unwrap().iter_mut();
        let (_, (_, _, record)) = all.find(|(key, _)| Kind::of(**key) == Some(kind)).unwrap();
        record
    }

    /// Starts a node that is off with fewer bytes in a record, and checks that it writes them again.
    fn start_without_end(&mut self, number: u8, kind: Kind, missing: usize) {
        let record = self.stored(number, kind);
        let len = record.len();
        record.truncate(len - missing);
        self.start_end(number);
        self.run(1);
        self.stop(number);
        assert_eq!(self.stored(number, kind).len(), len);
        self.start_end(number);
    }
}

/// The cause, the time of sending, the place, and how many more follow.
const SINCE_0_5: usize = 1 + 8 + 4 + 4;
const NAMING: usize = 1 + 4;

#[test]
fn an_offer_in_an_old_record_can_be_accepted() {
    for missing in [NAMING + SINCE_0_5, SINCE_0_5, 4] {
        let mut net = offered();
        net.run(5);
        net.stop(3);
        net.start_without_end(3, Kind::Transfer, missing);
        net.get(State::Offered);
        net.assert_delivered();
    }
}

#[test]
fn a_failure_in_an_old_record_gets_its_code_from_its_words() {
    let error = b"a link cannot be sent; leave it out, or send an archive";
    let (layout, failed, is_outgoing) = (1, 4, 1);
    let mut record = [&[layout, failed, 0][..], &[7; 8], key(3).as_bytes()].concat();
    let mut net = star([1]);
    let moved = net.host(1).engine.time().as_secs();
    record.extend([7; 8].iter().chain(&moved.to_le_bytes()));
    let no_contents = [0; 32 + 8 + 4 + 4];
    record.extend(no_contents);
    for text in [&b"box"[..], b"/out/box", error, b""] {
        crate::wire::put_counted(&mut record, text);
    }
    let fingerprint = [0; 32];
    record.push(is_outgoing);
    record.extend(fingerprint);
    net.stop(1);
    let disk = net.disks.get_mut(&1).unwrap();
    disk.insert(Kind::Transfer.key(&[7; 8]), (0, 1, record));
    for _ in 0..2 {
        net.start_end(1);
        assert_eq!(net.transfers(1)[0].code, Some(Code::Unsendable));
        net.run(1);
        net.stop(1);
    }
}

#[test]
fn somebody_who_is_invited_in_an_old_record_can_accept() {
    let mut party = Party::new(3..4, &[4]);
    party.invite(3, 4);
    party.net.stop(3);
    party.net.start_without_end(3, Kind::Invited, 1);
    party.accept(4);
    party.net.run(120);
    party.post(3, "welcome");
    party.net.run(30);
    assert_eq!(party.read(4), ["welcome"]);
}

#[test]
fn an_empty_record_of_a_confirmed_message_lasts_for_a_whole_lifetime() {
    let mut net = star([1]);
    let mut confirmed = StoreKey([7; 17]);
    confirmed.0[0] = crate::messenger::CONFIRMED;
    net.stop(1);
    let disk = net.disks.get_mut(&1).unwrap();
    disk.insert(confirmed, (0, 1, Vec::new()));
    net.start_end(1);
    for (hours, is_stored) in [(25, true), (2, false)] {
        net.run(hours * 3_600);
        assert_eq!(net.host(1).disk.contains_key(&confirmed), is_stored);
    }
}

/// HYB-22.
#[test]
fn a_pin_that_was_stored_among_the_contacts_moves_out() {
    let eve = key(2);
    let [old, new] = [Kind::Contact, Kind::Pin].map(|kind| kind.key(eve.as_bytes()));
    let record = [&eve.as_bytes()[..], &[2]].concat();
    let mut net = Net::new();
    net.disks.insert(1, [(old, (0, 1, record))].into());
    for _ in 0..2 {
        crate::tests::restarts::start(&mut net, 1);
        let ann = net.host(1);
        assert!(ann.engine.core().pair_status(&eve).unwrap().is_pinned);
        assert!(ann.disk.contains_key(&new) && !ann.disk.contains_key(&old));
        assert!(!ann.engine.messenger.contacts.has(&eve));
        // As in a backup.
        ann.disk.retain(|key, _| key.is_decision());
    }
}
