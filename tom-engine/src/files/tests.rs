//! The room on a bench, without an engine.

use tom_core::time::{Instant, Span};

use super::archive::MAX_ARCHIVED;
use super::ends::{LIFE, OUTCOME_KEPT_FOR};
use super::notices::MAX_OFFERS_OF_SENDER;
use super::queue::MAX_QUEUED;
use super::round::MAX_ENDED;
use super::source::Source;
use super::watchers::MAX_WATCHERS;
use super::{Contents, MAX_WAITING, MAX_WITH_PEER, Side, Start, Transfer, Transfers};
use crate::api::{
    Code, Hex, Reply, RequestError, RequestId, TransferState as State, reply, request,
};
use crate::context::Context;
use crate::context::bench::Bench;
use crate::output::{FileAnswer, FileKind, FileStep, Found, Output};
use crate::services::Services;
use crate::streams::{Limits, Streams};
use crate::testing::{key, rng};

/// What every path holds.
const FILE: &[u8] = b"hello";

struct End {
    bench: Bench,
    streams: Streams,
    services: Services,
    transfers: Transfers,
}

impl End {
    fn new(number: u8) -> Self {
        let remembers_grants = false;
        let does_jobs = true;
        Self {
            bench: Bench::new(number),
            streams: Streams::new(Limits::PHONE, rng(), Instant::ZERO),
            services: Services::new(key(number), Span::ZERO, 256, remembers_grants),
            transfers: Transfers::new(key(number), rng(), does_jobs),
        }
    }

    fn send_file_to(&mut self, number: u8) {
        let request = request::SendFile::new(key(number).into(), "/home/note".into());
        self.transfers
            .send(&mut self.bench, RequestId(1), &request)
            .unwrap();
    }

    fn start(&mut self, start: Start) -> Result<Option<reply::Transfer>, RequestError> {
        self.transfers
            .start_or_wait(&mut self.bench, RequestId(1), start)
    }

    fn status(&mut self, id: &Hex, wait: bool) -> Result<Option<reply::Transfer>, RequestError> {
        let request = request::TransferStatus::new(id.clone()).wait(wait);
        self.transfers.status(RequestId(2), &request)
    }

    /// Restores a transfer to node 2 that has moved at this second. An offer has not left yet.
    fn restore(&mut self, second: u64, state: State) -> Hex {
        let side = Side::Sending(Source::default());
        let time = self.bench.time().plus(Span::from_secs(second));
        let id = second.to_le_bytes();
        let mut transfer = Transfer::new(id, key(2), Contents::default(), state, side, time);
        transfer.path = format!("/home/{second}");
        transfer.place = second as u32;
        if state == State::Offered {
            transfer.queue_offer();
        }
        let record = transfer.to_record();
        self.transfers.restore(&mut self.bench, &record).unwrap();
        transfer.hex_id()
    }

    fn run(&mut self) -> Vec<Output> {
        self.transfers
            .run(&mut self.bench, &mut self.streams, &mut self.services);
        self.bench.take_outputs()
    }

    /// Runs a round, and answers its scans and reads.
    fn run_and_do_jobs(&mut self) {
        for output in self.run() {
            let Output::File(job) = output else {
                continue;
            };
            let mut answer = FileAnswer::default();
            if let [FileStep::Scan(_)] = job.steps[..] {
                let size = FILE.len() as u64;
                answer.found = vec![Found::new(String::new(), FileKind::File, size, 1)];
            } else {
                answer.bytes = FILE.to_vec();
            }
            assert!(self.transfers.job_done(job.ticket, Ok(answer)));
        }
    }
}

#[test]
fn an_offer_that_comes_twice_is_listed_once_writes_nothing_and_expires_after_a_day() {
    let mut sender = End::new(1);
    sender.send_file_to(2);
    for _ in ["scan", "read", "offer"] {
        sender.run_and_do_jobs();
    }
    let sent = sender.bench.take_sent();
    let [offer] = &sent[..] else {
        panic!("{sent:?}");
    };

    let mut recipient = End::new(2);
    for _ in 0..2 {
        recipient.transfers.on_notice(
            &mut recipient.bench,
            key(1),
            Default::default(),
            &offer.bytes,
        );
    }
    let outputs = recipient.run();
    assert!(
        !outputs
            .iter()
            .any(|output| matches!(output, Output::File(_)))
    );
    let listed = recipient.transfers.list();
    assert_eq!(listed.len(), 1);
    assert_eq!(listed[0].name, "note");
    assert_eq!(listed[0].size, FILE.len() as u64);

    recipient.bench.now = Instant::ZERO.plus(LIFE);
    recipient.run();
    assert_eq!(recipient.transfers.list()[0].code, Some(Code::Expired));
    recipient.bench.now = recipient.bench.now.plus(OUTCOME_KEPT_FOR);
    recipient.run();
    assert!(recipient.transfers.is_idle());
}

#[test]
fn a_transfer_that_was_not_scanned_before_a_restart_fails() {
    let mut sender = End::new(1);
    sender.send_file_to(2);
    // The contact's record.
    sender.bench.take_outputs();

    let mut restarted = End::new(1);
    for output in sender.run() {
        if let Output::Store { bytes, .. } = output {
            restarted
                .transfers
                .restore(&mut restarted.bench, &bytes)
                .unwrap();
        }
    }
    assert_eq!(restarted.transfers.list()[0].state, State::Failed);
}

#[test]
fn the_oldest_outcomes_go_when_there_are_too_many_and_the_rest_after_a_month() {
    let mut end = End::new(1);
    let count = (MAX_ENDED + MAX_ARCHIVED + 1) as u64;
    let ids: Vec<Hex> = (0..count).map(|it| end.restore(it, State::Done)).collect();
    assert_eq!(end.run().len(), 1, "one record is removed");
    assert_eq!(
        end.status(&ids[0], true).unwrap_err().code(),
        Code::NotFound
    );
    assert_eq!(
        end.status(&ids[1], true).unwrap().unwrap().state,
        State::Done
    );

    end.bench.now = Instant::ZERO
        .plus(OUTCOME_KEPT_FOR)
        .plus(Span::from_secs(count));
    assert_eq!(end.run().len(), ids.len() - 1);
    assert!(end.transfers.is_idle());
}

#[test]
fn rounds_pass_over_offers_that_wait_until_those_expire() {
    let mut end = End::new(1);
    let count = MAX_WAITING as u64 / 2;
    let ids: Vec<Hex> = (0..count)
        .map(|it| end.restore(it, State::Offered))
        .collect();
    end.run();
    assert_eq!(end.bench.take_sent().len(), MAX_OFFERS_OF_SENDER);
    assert_eq!(end.transfers.all.len(), MAX_OFFERS_OF_SENDER);
    assert_eq!(end.transfers.list().len(), ids.len());

    assert!(end.status(&ids[100], true).unwrap().is_none());
    end.run();
    end.bench.now = Instant::ZERO.plus(LIFE).plus(Span::from_secs(count));
    end.transfers
        .run(&mut end.bench, &mut end.streams, &mut end.services);
    let replies = end.bench.take_replies();
    assert!(matches!(&replies[..], [Ok(Reply::Transfer(it))] if it.code == Some(Code::Expired)));
    assert!(end.bench.take_sent().is_empty());
    assert_eq!(end.transfers.list().len(), MAX_ENDED);
    for id in [&ids[0], &ids[100], &ids[ids.len() - 1]] {
        let outcome = end.status(id, true).unwrap().unwrap();
        assert_eq!(outcome.code, Some(Code::Expired));
    }
}

#[test]
fn too_many_waiting_requests_are_refused() {
    let mut end = End::new(1);
    let offer = end.restore(0, State::Offered);
    for _ in 0..MAX_WATCHERS {
        assert!(end.status(&offer, true).unwrap().is_none());
    }
    assert_eq!(end.status(&offer, true).unwrap_err().code(), Code::Busy);

    let mut send = |number: usize| {
        let send = request::SendFile::new(key(2).into(), format!("/new/{number}"));
        end.start(Start::Send(send.wait_ms(1_000)))
    };
    let results = (0..).map_while(|number| send(number).ok());
    assert_eq!(results.filter(Option::is_none).count(), MAX_QUEUED);
}

#[test]
fn an_offer_is_accepted_once_its_sender_has_fewer_under_way() {
    let mut end = End::new(2);
    let mut accepted = Vec::new();
    for number in 0..=MAX_WITH_PEER as u8 {
        let contents = Contents {
            size: 20,
            manifest_len: 15,
            name: "note".into(),
            ..Contents::default()
        };
        let mut offer = Vec::new();
        contents.offer([number; 8]).write(&mut offer);
        end.transfers
            .on_notice(&mut end.bench, key(1), Default::default(), &offer);
        let id = end.transfers.list_offers().remove(0).id;
        let get = request::GetFile::new(id, "/in".into()).wait_ms(1_000);
        accepted.extend(end.start(Start::Get(get)).unwrap());
    }
    end.run();
    assert_eq!(accepted.len(), MAX_WITH_PEER);
    assert_eq!(end.transfers.list_offers().len(), 1);

    end.transfers.cancel(&accepted[0].id).unwrap();
    end.run();
    assert_eq!(end.transfers.list().pop().unwrap().state, State::Moving);
}
