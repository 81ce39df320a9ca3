//! The room on a bench, without an engine.

use tom_core::time::{Instant, Span};

use super::Transfers;
use crate::api::{RequestId, TransferState as State, request};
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
            services: Services::new(key(number), Span::ZERO, remembers_grants),
            transfers: Transfers::new(key(number), rng(), does_jobs),
        }
    }

    fn send_file_to(&mut self, number: u8) {
        let request = request::SendFile::new(key(number).into(), "/home/note".into());
        self.transfers
            .send(&mut self.bench, RequestId(1), &request)
            .unwrap();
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
fn an_offer_that_comes_twice_is_listed_once_writes_nothing_and_is_forgotten_after_a_day() {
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

    recipient.bench.now = Instant::ZERO.plus(Span::from_secs(24 * 3_600));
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
            restarted.transfers.restore(&bytes).unwrap();
        }
    }
    assert_eq!(restarted.transfers.list()[0].state, State::Failed);
}
