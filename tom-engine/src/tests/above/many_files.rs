//! More transfers than a node has room for, or lists: requests wait for room, and each outcome can be asked for.

use super::*;
use crate::api::{Code, TransferState as State};

const PATIENCE_MS: u32 = 3_600_000;

fn end_of(id: &Hex) -> request::TransferStatus {
    request::TransferStatus::new(id.clone()).wait(true)
}

impl Net {
    /// Node 1 asks to send a file that has this number as its name and contents.
    fn begin_send(&mut self, to: u8, number: usize, wait_ms: u32) -> RequestId {
        let path = format!("/out/{number}");
        let bytes = number.to_string().into_bytes();
        self.files.all.entry(path.clone()).or_insert(Some(bytes));
        self.begin(
            1,
            request::SendFile::new(address(to), path).wait_ms(wait_ms),
        )
    }

    /// Asks for all at once, and returns their ids.
    fn send_many(&mut self, count: usize) -> Vec<Hex> {
        let begin = |number| self.begin_send(3, number, PATIENCE_MS);
        let requests: Vec<RequestId> = (0..count).map(begin).collect();
        let finish = |request| reply_of!(Transfer, self.finish(1, request)).id;
        requests.into_iter().map(finish).collect()
    }

    /// Node 3 accepts so many offers, as they come.
    fn accept_many(&mut self, count: usize) -> Vec<Hex> {
        let mut ids = Vec::new();
        while ids.len() < count {
            for offer in reply_of!(Transfers, self.call(3, request::Offers::new().wait(true))) {
                let get = request::GetFile::new(offer.id.clone(), "/in".into());
                self.ok(3, get.wait_ms(PATIENCE_MS));
                ids.push(offer.id);
            }
        }
        ids
    }

    #[track_caller]
    fn assert_all_done(&mut self, number: u8, ids: &[Hex]) {
        for id in ids {
            let ended = reply_of!(Transfer, self.call(number, end_of(id)));
            assert_eq!((&ended.id, ended.state), (id, State::Done));
        }
    }
}

/// FIL-13.
#[test]
fn no_offer_is_refused_and_repeated_for_a_recipient_that_is_slow_at_first() {
    let mut net = star([1, 3]);
    net.send_many(100);
    net.run(120);
    let began = net.now;
    net.accept_many(100);
    let taken = net.now.since(began);
    assert!(taken < Span::from_secs(5), "{taken:?}");
}

#[test]
fn more_outcomes_than_are_listed_are_kept_across_a_restart() {
    const COUNT: usize = 300;
    let mut net = star([1, 3]);
    let sent = net.send_many(COUNT);
    let names: Vec<String> = net.transfers(1).into_iter().map(|it| it.name).collect();
    assert!(names.into_iter().eq((0..COUNT).map(|it| it.to_string())));
    let last = net.begin(1, end_of(&sent[COUNT - 1]));
    net.run(1);
    assert!(!net.has_reply(1, last));

    let received = net.accept_many(COUNT);
    assert_eq!(reply_of!(Transfer, net.finish(1, last)).state, State::Done);
    net.assert_all_done(1, &sent);
    assert!(net.files.below("/in") == net.files.below("/out"));
    for (number, ids) in [(1, &sent), (3, &received)] {
        net.start_end(number);
        assert_eq!(net.transfers(number).len(), 256);
        net.assert_all_done(number, ids);
    }
}

#[test]
fn an_offer_that_waits_for_its_turn_can_be_repeated_and_cancelled_also_after_a_restart() {
    let mut net = star([1, 3]);
    let mut sent = net.send_many(40);
    net.start_end(1);
    let again = net.begin_send(3, 38, 0);
    assert_eq!(reply_of!(Transfer, net.finish(1, again)).id, sent[38]);

    let unwanted = sent.remove(39);
    let end = net.begin(1, end_of(&unwanted));
    net.ok(1, request::CancelTransfer::new(unwanted));
    let ended = reply_of!(Transfer, net.finish(1, end));
    assert_eq!(ended.state, State::Cancelled);

    net.accept_many(39);
    net.assert_all_done(1, &sent);
    assert!(!net.files.all.contains_key("/in/39"));
}

#[test]
fn a_path_that_waits_for_room_holds_up_no_other_peer_and_ends_at_its_time_or_when_cancelled() {
    let mut net = star([1]);
    net.files.reads_hang = true;
    let requests: Vec<RequestId> = (0..32).map(|it| net.begin_send(10, it, 0)).collect();
    let first = reply_of!(Transfer, net.finish(1, requests[0])).id;
    let cancelled = net.begin_send(10, 32, PATIENCE_MS);
    let patient = net.begin_send(10, 33, PATIENCE_MS);
    let hasty = net.begin_send(10, 34, 3_000);
    net.host(1).engine.cancel(cancelled);
    let other = net.begin_send(11, 35, PATIENCE_MS);
    net.run(2);
    assert!(net.has_reply(1, other) && !net.has_reply(1, hasty));
    net.run(2);
    assert!(net.has_reply(1, hasty) && !net.has_reply(1, patient));
    assert_eq!(net.finish(1, hasty).unwrap_err().code(), Code::Busy);

    // The other peer's path counts against the share too.
    let second = reply_of!(Transfer, net.finish(1, requests[1])).id;
    net.ok(1, request::CancelTransfer::new(first));
    net.ok(1, request::CancelTransfer::new(second));
    assert_eq!(reply_of!(Transfer, net.finish(1, patient)).name, "33");
    assert!(net.transfers(1).iter().all(|it| it.name != "32"));
}

#[test]
fn whoever_waits_for_an_offer_of_a_blocked_peer_is_told() {
    let mut net = star([1, 3]);
    net.send_many(1);
    let offers = reply_of!(Transfers, net.call(3, request::Offers::new().wait(true)));
    let id = offers[0].id.clone();
    let end = net.begin(3, end_of(&id));
    let more = net.begin(3, request::Offers::new().known(vec![id]).wait(true));
    net.run(5);
    assert!(!net.has_reply(3, end) && !net.has_reply(3, more));
    net.ok(3, request::Block::new(address(1)));
    let ended = reply_of!(Transfer, net.finish(3, end));
    assert_eq!(ended.code, Some(Code::Blocked));
    assert!(reply_of!(Transfers, net.finish(3, more)).is_empty());
}
