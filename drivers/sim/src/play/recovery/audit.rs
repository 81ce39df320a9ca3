//! Whatever a user has begun, also during a fault, ends or says why it waits.

use tom_engine::Port;
use tom_engine::api::{Id, TransferState, request};

use super::{Promise, TURN, TURNS};
use crate::check::Invariant;
use crate::play::calls::Revocation;
use crate::play::{Player, Task};
use crate::sim::file_number;
use crate::time::{Span, Time};

const INTERVAL: Span = Span::from_secs(5);
/// Two nodes that are online together have had all their turns after this long.
const ALL_TURNS: Span = Span(TURN.0 * TURNS as u64);
/// These wait for another application, which may never act.
const OPEN_ENDED: [&str; 4] = ["accept", "stream_read", "stream_wait", "publications"];

/// A message that has not arrived.
pub(super) struct Mail {
    number: u32,
    port: Port,
    promise: Promise,
    turns: u32,
    last_turn_ended: Time,
}

impl Mail {
    pub(super) const fn new(number: u32, port: Port, promise: Promise) -> Self {
        Self {
            number,
            port,
            promise,
            turns: 0,
            last_turn_ended: promise.begun,
        }
    }
}

impl Player<'_> {
    pub(in crate::play) fn resume_audits(&mut self) {
        if self.is_hunt() && !std::mem::replace(&mut self.recovery.is_auditing, true) {
            self.later(INTERVAL, 0, Task::Audit);
        }
    }

    pub(in crate::play) fn audit(&mut self) {
        let mut mail = std::mem::take(&mut self.recovery.mail);
        mail.retain_mut(|mail| self.audit_mail(mail));
        self.recovery.mail = mail;
        let mut transfers = std::mem::take(&mut self.recovery.transfers);
        transfers.retain(|(file, promise)| self.audit_transfer(*file, promise));
        self.recovery.transfers = transfers;
        self.audit_revocations();
        self.recovery.is_auditing = false;
        for node in 0..self.sim.node_count() {
            if self.state(node).is_up {
                self.audit_requests(node);
                self.resume_audits();
            }
        }
    }

    fn has_lost_records(&self, node: u32, since: Time) -> bool {
        self.sim.host(node).disk.lost_at >= Some(since)
    }

    fn have_met(&self, one: u32, other: u32, since: Time) -> bool {
        self.calm_since(one, other).max(since).plus(ALL_TURNS) <= self.now()
    }

    /// Returns whether to go on watching it.
    fn audit_mail(&mut self, mail: &mut Mail) -> bool {
        let promise = mail.promise;
        let truth = &self.sim.ledger.truth;
        let Some(told) = truth.get(mail.number) else {
            return false;
        };
        if told.delivered.is_some() {
            self.sim.tap.count("promise", "mail", 1);
            return false;
        }
        let has_lapsed = !truth.is_open(mail.number) || told.ends <= self.now();
        if has_lapsed || self.is_unwanted(&promise) || self.had_wrong_clock(&promise, promise.begun)
        {
            return false;
        }
        // Its recipient has lost the disk on which the port was open.
        if !self.doors.admits(promise.to, promise.from, mail.port) {
            return false;
        }
        let id = Id::from(told.id);
        let whose_turn = [promise.from, promise.to][mail.turns as usize % 2];
        let online = self.up_since(whose_turn).max(self.faultless_since());
        if online.max(mail.last_turn_ended).plus(TURN) > self.now() {
            return true;
        }
        mail.turns += 1;
        mail.last_turn_ended = self.now();
        if whose_turn == promise.from && !self.is_in_outbox(promise.from, id) {
            if !self.has_lost_records(promise.from, promise.begun) {
                self.break_promise(&promise, "a message has vanished from its outbox");
            }
            return false;
        }
        if mail.turns == TURNS {
            self.break_promise(&promise, "a message has not arrived after all its turns");
        }
        mail.turns < TURNS
    }

    fn is_in_outbox(&mut self, node: u32, id: Id) -> bool {
        let outbox = self.query(node, request::Outbox::new());
        outbox.is_ok_and(|outbox| outbox.iter().any(|message| message.id == id))
    }

    /// Returns whether to go on watching it.
    fn audit_transfer(&mut self, file: usize, promise: &Promise) -> bool {
        let Promise {
            from, to, begun, ..
        } = *promise;
        // An offer that its recipient has lost looks like one that its user has not answered.
        let is_forgotten = self.has_lost_records(to, begun) || self.has_lost_records(from, begun);
        let is_void = self.is_unwanted(promise) || self.had_wrong_clock(promise, begun);
        if self.files.is_done(file) || self.files.was_refused(file) || is_forgotten || is_void {
            return false;
        }
        if !self.have_met(from, to, begun) {
            return true;
        }
        let transfers = self.query(from, request::Transfers::new());
        let waits_in_silence = transfers.into_iter().flatten().any(|transfer| {
            file_number(&transfer.name) == Some(file)
                && transfer.error.is_none()
                && !matches!(
                    transfer.state,
                    TransferState::Done | TransferState::Cancelled
                )
        });
        if waits_in_silence {
            self.break_promise(promise, "a transfer waits without a reason");
        }
        false
    }

    /// From then on, a call with the grant violates an invariant.
    fn audit_revocations(&mut self) {
        for revocation in std::mem::take(&mut self.calls.revocations_under_way) {
            let Revocation { from, to, at, .. } = revocation;
            let may_be_lost = self.has_lost_records(from, at) || self.has_lost_records(to, at);
            if may_be_lost || self.doors.was_either_blocked(from, to) {
                continue;
            }
            if !self.have_met(from, to, at) {
                self.calls.revocations_under_way.push(revocation);
            } else if self.is_still_revoking(&revocation) {
                let what = format!("a revocation has not arrived: from node {from} to node {to}");
                self.check_between(from, &[to], Err((Invariant::Converges, what)));
            } else {
                self.calls.end_grant(revocation.grant, self.sim.now());
                self.sim.tap.count("promise", "revocation", 1);
            }
        }
    }

    /// Spec SRV-24.
    fn is_still_revoking(&mut self, revocation: &Revocation) -> bool {
        let provider = self.address(revocation.to);
        let listed = self.query(revocation.from, request::Grants::new().revoking(true));
        listed.unwrap_or_default().iter().any(|it| {
            self.calls.is_grant(revocation.grant, &it.grant) && it.revoking_at.contains(&provider)
        })
    }

    fn audit_requests(&mut self, node: u32) {
        let mut pending = self.sim.host(node).requests.values();
        let overdue = pending.find(|request| {
            !OPEN_ENDED.contains(&request.name) && self.have_met(node, node, request.since)
        });
        if let Some(request) = overdue {
            let what = format!("the request {} has no reply", request.name);
            self.check(node, Err((Invariant::Converges, what)));
        }
    }
}
