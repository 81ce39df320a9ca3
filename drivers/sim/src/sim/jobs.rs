//! What a driver does later.

use tom_core::api::{DeliveryId, LinkId};
use tom_core::identity::PublicKey;
use tom_engine::FileJob;
use tom_engine::api::request;

use super::board::Question;
use super::{Due, Sim};
use crate::time::Span;

/// It waits while its node sleeps, and is dropped if that stops.
pub(super) enum Job {
    File(FileJob),
    Board(Question),
    Confirm(DeliveryId),
    MarkRead(PublicKey, DeliveryId),
    SendTampered(LinkId, Vec<u8>),
    Spam,
    Sleep,
    Resume,
    Attach,
    /// One of the node's carriers has room again.
    Write(usize),
}

impl Sim {
    pub(super) fn later(&mut self, wait: Span, node: u32, job: Job) {
        let number = self.jobs.insert((self.host(node).starts, job));
        self.schedule(self.now.plus(wait), node, Due::Job { node, number });
    }

    pub(super) fn do_job(&mut self, node: u32, number: usize) {
        let (start, job) = self.jobs.remove(number);
        let host = self.host(node);
        if host.starts != start || !host.is_up() {
            return;
        }
        if host.asleep_until > self.now {
            return self.later(host.asleep_until.since(self.now), node, job);
        }
        match job {
            Job::File(job) => self.do_file_job(node, job),
            Job::Board(question) => self.answer_from_board(node, question),
            Job::Confirm(id) => self.drive(node, |driver| driver.confirm(id)),
            Job::MarkRead(from, id) => {
                let read = request::Read::new(from.into(), id.into());
                let _may_be_busy = self.feed(node, |engine, now| engine.request(now, read.into()));
            }
            Job::SendTampered(link, bytes) => {
                let _runs = self.feed(node, |engine, now| engine.send_tampered(now, link, &bytes));
            }
            Job::Spam => self.spam(node),
            Job::Sleep => self.follow_duty_cycle(node),
            Job::Resume => self.resume(node),
            Job::Attach => {
                self.attach_carriers(node);
                let _runs = self.feed(node, |_, _| ());
            }
            Job::Write(index) => self.resume_writing(node, index),
        }
    }
}
