//! Whatever a user has begun, also during a fault, ends or says why it waits.

use tom_engine::api::{TransferState, request};

use super::{Promise, Subject};
use crate::check::Invariant;
use crate::play::calls::Revocation;
use crate::play::{Player, Task};
use crate::sim::file_number;
use crate::time::{Span, Time};

const INTERVAL: Span = Span::from_secs(5);
/// These wait for another application, which may never act.
const OPEN_ENDED: [&str; 4] = ["accept", "stream_read", "stream_wait", "publications"];

impl Player {
    pub(in crate::play) fn resume_audits(&mut self) {
        if self.is_hunt() && !std::mem::replace(&mut self.recovery.is_auditing, true) {
            self.later(INTERVAL, 0, Task::Audit);
        }
    }

    pub(in crate::play) fn audit(&mut self) {
        self.note_turns();
        let mut mail = std::mem::take(&mut self.recovery.mail);
        mail.retain_mut(|mail| self.audit_mail(mail));
        self.recovery.mail = mail;
        let mut recalls = std::mem::take(&mut self.recovery.recalls);
        recalls.retain_mut(|recall| self.audit_recall(recall));
        self.recovery.recalls = recalls;
        let mut lasting = std::mem::take(&mut self.recovery.lasting);
        lasting.retain(|promise| self.audit_lasting(promise));
        self.recovery.lasting = lasting;
        self.audit_revocations();
        self.audit_publishers();
        self.audit_effects();
        self.audit_ring();
        self.audit_rest();
        self.audit_cards();
        self.audit_meetings();
        self.recovery.is_auditing = false;
        for node in 0..self.sim.node_count() {
            if self.state(node).is_up {
                self.audit_requests(node);
                self.resume_audits();
            }
        }
    }

    /// Returns whether to go on watching a file or a post.
    fn audit_lasting(&mut self, promise: &Promise) -> bool {
        let Promise {
            from, to, begun, ..
        } = *promise;
        // An offer that its recipient has lost looks like one that its user has not answered.
        let is_upset = |end| self.has_lost_records(end, begun) || self.had_wrong_clock(end, begun);
        let is_judged = self.recovery.judged.contains(&promise.key());
        if is_judged || is_upset(from) || is_upset(to) || self.is_unwanted(promise) {
            return false;
        }
        if !self.have_met(from, to, begun) {
            return true;
        }
        if let Subject::File(file) = promise.subject {
            let is_over = self.files.is_done(file) || self.files.was_refused(file);
            let is_kept = is_over || !self.waits_in_silence(from, file);
            self.judge(promise, is_kept, "a transfer waits without a reason");
        } else if let Some((is_kept, otherwise)) = self.verdict_on(promise) {
            self.judge(promise, is_kept, &format!("{otherwise} after a meeting"));
        }
        false
    }

    fn waits_in_silence(&mut self, sender: u32, file: usize) -> bool {
        let transfers = self.query(sender, request::Transfers::new());
        transfers.into_iter().flatten().any(|transfer| {
            file_number(&transfer.name) == Some(file)
                && transfer.error.is_none()
                && !matches!(
                    transfer.state,
                    TransferState::Done | TransferState::Cancelled
                )
        })
    }

    /// From then on, a call with the grant violates an invariant.
    fn audit_revocations(&mut self) {
        for revocation in std::mem::take(&mut self.calls.revocations_under_way) {
            let Revocation { from, to, at, .. } = revocation;
            let may_be_lost = self.has_lost_decisions(from, at) || self.has_lost_decisions(to, at);
            if may_be_lost || self.doors.was_either_blocked_since(from, to, Time::ZERO) {
                continue;
            }
            if !self.have_met(from, to, at) {
                self.calls.revocations_under_way.push(revocation);
                continue;
            }
            self.count_verdict("revocation");
            self.count_effect("revoke");
            if self.is_still_revoking(&revocation) {
                let what = format!("a revocation has not arrived: from node {from} to node {to}");
                self.check_between(from, &[to], Err((Invariant::Converges, what)));
            } else {
                self.calls.end_grant(revocation.grant, self.sim.now());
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
