//! Calls, files, posts and publications are done in time.

use tom_engine::api::{TransferState, request};

use super::{Promise, SETTLING, Subject};
use crate::play::calls::Calls;
use crate::play::files::Files;
use crate::play::group::{self, Group};
use crate::play::publishers::Publishers;
use crate::play::scene::Scene;
use crate::play::topic::Topic;
use crate::sim::file_number;

/// The files and posts, which outlast a fault.
#[derive(Default)]
pub(in crate::play) struct Lasting {
    watched: Vec<Promise>,
}

impl Lasting {
    pub(in crate::play) fn watch(&mut self, promise: Promise) {
        if matches!(promise.subject, Subject::File(_) | Subject::Post(_)) {
            self.watched.push(promise);
        }
    }

    pub(in crate::play) fn audit(&mut self, scene: &mut Scene<'_>, deadlines: &Deadlines<'_>) {
        self.watched
            .retain(|promise| deadlines.audit_lasting(scene, promise));
    }
}

/// Judges a promise by what the applications have seen.
pub(in crate::play) struct Deadlines<'a> {
    pub(in crate::play) calls: &'a Calls,
    pub(in crate::play) files: &'a Files,
    pub(in crate::play) group: &'a Group,
    pub(in crate::play) topic: &'a Topic,
    pub(in crate::play) publishers: &'a Publishers,
}

impl Deadlines<'_> {
    pub(in crate::play) fn check(&self, scene: &mut Scene<'_>, promise: &Promise) {
        let Promise {
            from, to, begun, ..
        } = *promise;
        // The way of these is the ring, which keeps the directory, or the other subscribers.
        let takes_any_relay = matches!(
            promise.subject,
            Subject::Lookup(_) | Subject::Publication(_)
        );
        let has_lost_way = takes_any_relay && scene.faults.ring_changed.plus(SETTLING) > begun;
        if scene.was_settled(from, to, begun)
            && !has_lost_way
            && !promise.is_unwanted(scene)
            && !promise.is_declined(scene)
            && let Some((is_kept, otherwise)) = self.verdict_on(scene, promise)
        {
            self.judge(
                scene,
                promise,
                is_kept,
                &format!("{otherwise} in a settled network"),
            );
        }
    }

    /// Whether it is kept, and what to say if not. `None` if it has lapsed.
    fn verdict_on(&self, scene: &Scene<'_>, promise: &Promise) -> Option<(bool, &'static str)> {
        let Promise {
            from, to, begun, ..
        } = *promise;
        // These go over other members, of which an end may have blocked some. Spec: recovery.
        let is_passed_on = !scene.doors.is_in_a_block(from) && !scene.doors.is_in_a_block(to);
        let are_members = is_passed_on && self.group.has_stayed(from) && self.group.has_stayed(to);
        let is_alive = |since| scene.now().since(since) < group::LIFE;
        match promise.subject {
            Subject::Message(number) => {
                let told = scene.sim.ledger.truth.get(number)?;
                let is_wanted = told.ends > scene.now() && !scene.doors.recalled.contains(&number);
                let is_due = is_wanted
                    && !scene.has_port_changed(number, begun)
                    && scene.refuses_until(number) <= begun;
                is_due.then_some((told.proven.is_some(), "a message is not proven"))
            }
            Subject::Call(number) => {
                let is_replied = self.calls.was_replied(number);
                (!self.calls.may_be_refused(number)).then_some((is_replied, "a call has no reply"))
            }
            Subject::Lookup(number) => Some((
                self.calls.was_replied(number),
                "a listed service is not reached",
            )),
            Subject::File(file) if self.files.was_refused(file) => None,
            Subject::Fetch(file, _) if self.files.refused.contains(&(to, file)) => None,
            Subject::File(number) => Some((self.files.is_done(number), "a file is not done")),
            Subject::Fetch(file, posted) => {
                let has_it = scene.sim.has_file(to, &file.to_string());
                let is_misdated = scene.faults.runs.is_misdated(from, posted);
                let is_offered = is_alive(posted) && !is_misdated;
                (are_members && is_offered).then_some((has_it, "a posted file is not fetched"))
            }
            Subject::Post(number) => {
                let is_proven = self.group.is_proven(number, to);
                (are_members && is_alive(begun)).then_some((is_proven, "a post is not proven"))
            }
            Subject::Publication(number) => {
                let is_read = self.topic.has_read(number, to);
                let is_due = is_passed_on && !self.publishers.may_shut_out(scene, to, from);
                is_due.then_some((is_read, "a publication is missed"))
            }
        }
    }

    /// The requests whose effect a kept promise shows.
    fn requests_behind(&self, scene: &Scene<'_>, promise: &Promise) -> Vec<&'static str> {
        match promise.subject {
            Subject::Message(number) => scene.requests_behind_message(number),
            Subject::Call(number) => self.calls.requests_behind(number),
            Subject::Lookup(_) => vec!["serve"],
            Subject::File(_) => vec!["send_file", "get_file"],
            Subject::Fetch(..) => vec!["post_file", "fetch_file"],
            Subject::Post(_) => vec!["post"],
            Subject::Publication(_) => vec!["subscribe", "publish"],
        }
    }

    /// Returns whether to go on watching a file or a post.
    fn audit_lasting(&self, scene: &mut Scene<'_>, promise: &Promise) -> bool {
        let Promise {
            from, to, begun, ..
        } = *promise;
        // An offer that its recipient has lost looks like one that its user has not answered.
        let is_upset =
            |end| scene.has_lost_records(end, begun) || scene.faults.runs.has_redated(end, begun);
        let is_judged = promise.is_judged(scene);
        if is_judged
            || is_upset(from)
            || is_upset(to)
            || promise.is_unwanted(scene)
            || promise.is_declined(scene)
        {
            return false;
        }
        if !scene.have_met(from, to, begun) {
            return true;
        }
        if let Subject::File(file) = promise.subject {
            let is_over = self.files.is_done(file) || self.files.was_refused(file);
            let is_kept = is_over || !waits_in_silence(scene, from, file);
            self.judge(scene, promise, is_kept, "a transfer waits without a reason");
        } else if let Some((is_kept, otherwise)) = self.verdict_on(scene, promise) {
            self.judge(
                scene,
                promise,
                is_kept,
                &format!("{otherwise} after a meeting"),
            );
        }
        false
    }

    fn judge(&self, scene: &mut Scene<'_>, promise: &Promise, is_kept: bool, otherwise: &str) {
        promise.judge(
            scene,
            &self.requests_behind(scene, promise),
            is_kept,
            otherwise,
        );
    }
}

fn waits_in_silence(scene: &mut Scene<'_>, sender: u32, file: usize) -> bool {
    let transfers = scene.query(sender, request::Transfers::new());
    transfers.into_iter().flatten().any(|transfer| {
        file_number(&transfer.name) == Some(file)
            && transfer.error.is_none()
            && !matches!(
                transfer.state,
                TransferState::Done | TransferState::Cancelled
            )
    })
}
