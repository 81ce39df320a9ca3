//! What is called delivered is what was there when the user sent it. Spec FIL-8, FIL-9, GRP-19.

use super::files::{BIG, offered};
use super::groups::Party;
use super::*;
use crate::api::TransferState as State;
use crate::wire::notice::Notice;

type Edit = fn(&mut Files);

/// None of them changes a file's time.
const EDITS: [(&str, Edit); 5] = [
    ("added", |files| {
        files.all.insert("/out/box/new".into(), Some(vec![2]));
    }),
    ("removed", |files| {
        files.all.remove("/out/box/a b");
    }),
    ("renamed", |files| {
        let bytes = files.all.remove("/out/box/a b").unwrap();
        files.all.insert("/out/box/a c".into(), bytes);
    }),
    ("grown", |files| first_file(files).push(0)),
    ("same size", |files| first_file(files)[0] ^= 1),
];

fn first_file(files: &mut Files) -> &mut Vec<u8> {
    files.all.get_mut("/out/box/a b").unwrap().as_mut().unwrap()
}

fn send_box() -> request::SendFile {
    request::SendFile::new(address(3), "/out/box".into())
}

fn small_offer() -> Net {
    let mut net = star([1, 3]);
    net.files.all.insert("/out/box".into(), None);
    net.files.all.insert("/out/box/a b".into(), Some(noise(99)));
    net.ok(1, send_box());
    net.run(1);
    net
}

impl Net {
    fn state_of(&self, number: u8, id: &Hex) -> State {
        self.hosts[&number]
            .engine
            .rooms
            .transfers
            .get(id)
            .unwrap()
            .state
    }

    /// Node 3 has one offer, and gets the folder as it is now.
    #[track_caller]
    fn assert_arrives_as_it_is(&mut self, sent: &Hex) {
        self.run(5);
        let mut offers = self.transfers(3);
        offers.retain(|transfer| transfer.state == State::Offered);
        assert_eq!(offers.len(), 1);
        assert_eq!(self.state_of(1, sent), State::Offered);
        self.ok(3, request::GetFile::new(offers.remove(0).id, "/in".into()));
        self.run_until(600, |net| net.state_of(1, sent) == State::Done);
        assert!(self.files.below("/in/box") == self.files.below("/out/box"));
    }
}

// Covers: FIL-8
#[test]
fn a_path_that_has_changed_between_two_sends_arrives_as_it_was_at_the_second() {
    for (name, edit) in EDITS {
        let mut net = small_offer();
        let first = net.transfers(1).remove(0).id;
        edit(&mut net.files);
        let second = reply_of!(Transfer, net.call(1, send_box())).id;
        assert_eq!(net.state_of(1, &first), State::Failed, "{name}");
        net.assert_arrives_as_it_is(&second);
    }
}

#[test]
fn a_change_to_what_has_already_moved_is_sent_too() {
    let mut net = offered();
    net.get(State::Offered);
    net.run_until(60, |net| net.files.written > BIG / 4);
    first_file(&mut net.files)[0] ^= 1;
    let second = reply_of!(Transfer, net.call(1, send_box())).id;
    net.assert_arrives_as_it_is(&second);
}

#[test]
fn a_path_that_is_sent_again_unchanged_stays_one_transfer() {
    let mut net = small_offer();
    let first = net.transfers(1).remove(0).id;
    let repeats = [(); 3].map(|()| net.begin(1, send_box()));
    assert_eq!(net.transfers(1).len(), 1);
    for repeat in repeats {
        assert_eq!(reply_of!(Transfer, net.finish(1, repeat)).id, first);
    }
    assert_eq!(net.transfers(1).len(), 1);
    net.assert_arrives_as_it_is(&first);
}

#[test]
fn a_path_that_is_gone_at_the_second_send_fails() {
    let mut net = small_offer();
    net.files.all.clear();
    let second = reply_of!(Transfer, net.call(1, send_box()));
    assert_eq!(second.state, State::Failed);
}

// Covers: FIL-8
#[test]
fn a_restart_during_hashing_offers_only_what_the_first_scan_has_found() {
    for (is_scanned, is_edited, state) in [
        (true, false, State::Offered),
        (true, true, State::Failed),
        (false, false, State::Failed),
    ] {
        let mut net = star([1, 3]);
        net.files.all.insert("/out/box".into(), None);
        net.files.reads_hang = true;
        net.files.all.insert("/out/box/old".into(), Some(vec![1]));
        let request = net.begin(1, send_box());
        let sent = reply_of!(Transfer, net.host(1).replies.remove(&request).unwrap()).id;
        if is_scanned {
            net.run(1);
        }
        if is_edited {
            net.files.all.insert("/out/box/new".into(), Some(vec![2]));
        }
        net.files.reads_hang = false;
        net.start_end(1);
        net.run(30);
        assert_eq!(net.state_of(1, &sent), state);
        assert_eq!(net.transfers(3).len(), usize::from(state == State::Offered));
    }
}

// Covers: FIL-9
#[test]
fn the_done_of_one_file_proves_no_other_that_a_snapshot_sends_under_the_same_id() {
    // Two runs of one machine, with the same generator and the same clock.
    let [(mut lost, lost_id), (mut restored, id)] = [1, 2].map(|byte| {
        let mut net = star([1, 3]);
        net.files.all.insert("/out/box".into(), Some(vec![byte]));
        let id = reply_of!(Transfer, net.call(1, send_box())).id;
        net.run(1);
        (net, id)
    });
    assert_eq!(lost_id, id);
    let mut done = Vec::new();
    let transfer = lost.host(1).engine.rooms.transfers.number_of(&id);
    Notice::Done { transfer }.write(&mut done);
    for (net, state) in [(&mut lost, State::Done), (&mut restored, State::Offered)] {
        let engine = &mut net.host(1).engine;
        engine
            .rooms
            .transfers
            .on_notice(&mut engine.messenger, key(3), Default::default(), &done);
        assert_eq!(net.state_of(1, &id), state);
    }
}

#[test]
fn a_receipt_proves_no_other_post_that_a_restored_author_gives_the_same_number() {
    let mut party = Party::new(10..12, &[]);
    let id = party.id.clone();
    let post = |text: &str| request::Post::new(id.clone(), Hex(text.into()));
    let backup = party.net.host(10).disk.clone();
    let lost = reply_of!(Post, party.net.call(10, post("lost")));
    // The member has the post, and its receipt is still to come.
    party.net.run_until(5, |net| {
        net.hosts[&11].count_events(|event| matches!(event, Event::Post { .. })) == 1
    });
    party.net.host(10).disk = backup;
    party.net.start_end(10);
    party.net.host(11).disk_hangs = true;
    let later = reply_of!(Post, party.net.call(10, post("later")));
    assert_eq!(later.number, lost.number);
    party.net.run(120);
    assert_eq!(party.unproven(10, &later.id), [address(11)]);

    party.net.start_end(11);
    party.net.run(900);
    assert_eq!(party.unproven(10, &later.id), []);
    assert_eq!(party.read(11), ["lost", "later"]);
}
