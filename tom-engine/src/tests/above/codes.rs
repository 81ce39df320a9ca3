//! What programs learn of failures and waits, without reading a text.

use super::files::{BIG, offered};
use super::*;
use crate::api::TransferState;

fn code_of(net: &mut Net, request: impl Into<Request>) -> Code {
    let id = net.begin(1, request);
    net.finish(1, id).unwrap_err().code()
}

#[test]
fn every_code_has_a_name_of_its_own() {
    for (code, _) in Code::MEANINGS {
        assert_eq!(Code::from_name(code.name()), Some(*code));
    }
}

#[test]
fn an_error_has_its_code_beside_its_text() {
    let error = RequestError::coded(Code::NotFound, "no port [limit]");
    assert_eq!(
        crate::api::to_json(&Err(error)),
        r#"{"error":"no port [limit]","input":true,"code":"not_found","retry":false}"#
    );
}

#[test]
fn a_missing_service_an_absent_peer_and_wrong_requests_are_told_apart() {
    let net = &mut star([1, 3]);
    assert_eq!(code_of(net, connect()), Code::NoService);
    assert_eq!(code_of(net, connect().to(vec![address(9)])), Code::NoAnswer);
    assert_eq!(
        code_of(net, request::Join::new("tom://".into())),
        Code::BadInvite
    );
    assert_eq!(code_of(net, request::StreamRead::new(77)), Code::NotFound);
    assert_eq!(code_of(net, call(&[0; 120_001])), Code::TooLarge);
}

#[test]
fn a_transfer_says_what_it_waits_for_and_keeps_its_cause_across_a_restart() {
    let mut net = offered();
    assert_eq!(net.transfers(1)[0].code, Some(Code::AwaitsAcceptance));
    net.files.all.insert("/in/box".into(), Some(vec![1]));
    net.get(TransferState::Offered);
    net.run(5);
    net.start_end(1);
    net.start_end(3);
    assert_eq!(net.transfers(1)[0].code, Some(Code::AwaitsResume));
    assert_eq!(net.transfers(3)[0].code, Some(Code::NameTaken));
}

/// Node 3 pulls a transfer that node 1 has cancelled. The CANCEL still waits for the disk of node 1.
fn pull_before_the_cancel_comes() -> Net {
    let mut net = offered();
    net.run(5);
    net.host(1).disk_hangs = true;
    let id = net.transfers(1).remove(0).id;
    net.begin(1, request::CancelTransfer::new(id));
    net.get(TransferState::Offered);
    net.run(3);
    net
}

/// FIL-7.
#[test]
fn a_refused_pull_ends_with_the_cause_of_a_cancel_that_it_has_overtaken() {
    let mut net = pull_before_the_cancel_comes();
    assert_eq!(net.transfers(3)[0].code, Some(Code::AwaitsPeer));
    let now = net.now;
    net.host(1).resume_disk(now);
    net.run(1);
    assert_eq!(net.transfers(3)[0].code, Some(Code::Cancelled));
}

/// FIL-7.
#[test]
fn a_refused_pull_fails_if_no_cancel_comes() {
    let mut net = pull_before_the_cancel_comes();
    net.run(8);
    assert_eq!(net.transfers(3)[0].code, Some(Code::SourceChanged));
}

/// FIL-13, FIL-14.
// Covers: FIL-13, FIL-14
#[test]
fn paths_are_offered_in_their_order_and_each_says_how_many_follow() {
    let mut net = star([1, 3]);
    let names = ["video", "c", "b", "a"];
    for (name, more) in names.into_iter().zip([4, 3, 2, 1]) {
        let path = format!("/out/{name}");
        let len = if name == "video" { BIG } else { 1 };
        net.files.all.insert(path.clone(), Some(noise(len)));
        net.begin(1, request::SendFile::new(address(3), path).more(more));
    }
    net.run(600);
    net.start_end(3);
    for offer in net.transfers(3) {
        net.ok(3, request::GetFile::new(offer.id, "/in".into()));
        net.run(30);
    }
    let got = net.transfers(3);
    assert!(got.iter().map(|one| &one.name).eq(names), "{got:?}");
    assert!(got.iter().map(|one| one.more).eq([4, 3, 2, 1]), "{got:?}");
    assert!(got[0].sent.abs_diff(net.transfers(1)[0].sent) <= 2);
}

#[test]
fn more_paths_than_the_recipient_has_room_for_follow_at_once_and_in_order() {
    let mut net = star([1, 3]);
    for number in 0..30 {
        let path = format!("/out/{number}");
        net.files.all.insert(path.clone(), Some(noise(1)));
        net.begin(
            1,
            request::SendFile::new(address(3), path).more(29 - number),
        );
    }
    net.run(600);
    for offer in net.transfers(3) {
        net.ok(3, request::GetFile::new(offer.id, "/in".into()));
    }
    net.run(3);
    let names = Vec::from_iter(net.transfers(3).into_iter().map(|one| one.name));
    assert_eq!(names, Vec::from_iter((0..30).map(|n| n.to_string())));
}

#[test]
fn a_read_that_waits_learns_that_its_stream_was_closed() {
    let mut net = star([1, 3]);
    net.serve(&[1], false);
    let connecting = net.begin(1, connect());
    let stream = net.accept().stream;
    net.finish(1, connecting).unwrap();
    let read = net.begin(3, request::StreamRead::new(stream));
    net.ok(3, request::StreamClose::new(stream));
    assert_eq!(net.finish(3, read).unwrap_err().code(), Code::StreamClosed);
}
