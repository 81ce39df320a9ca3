//! The recipient of a transfer: it has pieces written, and pulls until it has all. Spec: files, "Pulling".

use alloc::format;

use tom_core::time::{Instant, Span};

use super::cause::{Cause, Fault};
use super::job::Job;
use super::notices::WRONG_PIECE;
use super::pull::{Pull, PullRequest};
use super::round::Round;
use super::stage::{Stage, hidden_folder};
use super::{SERVICE, Side, Transfer};
use crate::api::{Code, TransferState as State};
use crate::context::Context;
use crate::streams::{Reason, Streams};
use crate::wire::name;

/// An attempt to reach the sender is given up after this long. Another follows.
const CONNECT_PATIENCE: Span = Span::from_secs(10);
/// A refused pull waits this long for the sender's CANCEL, which has the cause. Spec FIL-7.
const CANCEL_PATIENCE: Span = Span::from_secs(10);
/// A sender that comes back in silence is found within about this time, however long it was away.
const LONGEST_PAUSE: Span = Span::from_secs(300);

/// The pause before the next attempt: none after the first two failures, and then 1, 2, 4, 6, 9, 12 seconds and so on.
fn pause_after(earlier_failures: u64) -> Span {
    Span::from_secs(earlier_failures * earlier_failures / 4).min(LONGEST_PAUSE)
}

/// Whether this time has come. If it is still to come, a round is asked for.
fn has_come(round: &mut Round<'_>, time: Option<Instant>) -> bool {
    let Some(time) = time else {
        return false;
    };
    let has_come = time <= round.cx.now();
    if !has_come {
        round.wake_at(time);
    }
    has_come
}

/// How a pull, or the attempt to begin one, has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PullEnd {
    /// The sender does not serve the transfer.
    Refused,
    /// It was answered or has broken off. Another can bring what is missing.
    Repeatable,
    /// It has waited for room at one of the ends, which is no reason for a pause.
    NoRoom,
}

impl PullEnd {
    fn with(reason: Option<Reason>) -> Self {
        if reason == Some(Reason::NotAllowed) {
            Self::Refused
        } else if matches!(reason, Some(Reason::Busy | Reason::Crowded)) {
            Self::NoRoom
        } else {
            Self::Repeatable
        }
    }
}

impl Transfer {
    /// An error ends the transfer.
    pub(super) fn run_recipient(&mut self, round: &mut Round<'_>) -> Result<(), Cause> {
        if self.state != State::Moving {
            // The user has not accepted it. Spec FIL-3.
            return Ok(());
        }
        if let Err(error) = self.take_sink_answers(round.cx) {
            return Err(self.give_up_sink(error));
        }
        if self.has_ended() {
            return Ok(());
        }
        self.start_sync(round);
        self.receive_pieces(round)?;
        if self.start_sink_job(round) {
            // The job has made room.
            self.receive_pieces(round)?;
        }
        if self.wants_pieces(round.buffered_pieces) {
            // All that has come is taken, so a stream that has ended holds nothing more.
            self.keep_pulling(round)?;
        }
        Ok(())
    }

    /// Spec FIL-4, FIL-7.
    fn take_sink_answers(&mut self, cx: &mut dyn Context) -> Result<(), Fault> {
        if let Some(answer) = self.sync_job.take_answer() {
            answer?;
            self.note_synced(cx);
        }
        if let Some(answer) = self.job.take_answer()
            && let Side::Receiving(sink) = &mut self.side
        {
            sink.take_answer(answer, &self.contents)?;
            if matches!(sink.stage, Stage::Done) {
                self.more = sink.pull.more;
                self.queue_done();
                self.enter(State::Done);
            }
        }
        Ok(())
    }

    fn note_synced(&mut self, cx: &mut dyn Context) {
        if let Side::Receiving(sink) = &mut self.side {
            sink.end_sync(cx.now());
            self.store(cx);
        }
    }

    /// Tells the sender, whose offer stands so that the user can resume. Returns what to tell the user. Spec FIL-10.
    fn give_up_sink(&mut self, error: Fault) -> Cause {
        let why = match error {
            Fault::Other(why) => why,
            Fault::Changed => {
                if let Side::Receiving(sink) = &mut self.side {
                    // Nothing in the hidden folder can be trusted.
                    sink.durable = 0;
                }
                let folder = hidden_folder(&self.path, &self.contents);
                let why = format!(
                    "{folder} is not as it was written, or this file system takes two of its names for one; remove it, and get the file again"
                );
                Cause::new(Code::Disk, why)
            }
        };
        self.queue_stopped(&why.text);
        why
    }

    fn receive_pieces(&mut self, round: &mut Round<'_>) -> Result<(), Cause> {
        let Some(stream) = self.stream_in(round.streams) else {
            return Ok(());
        };
        if let Side::Receiving(sink) = &mut self.side
            && let Err(_mismatch) = sink.receive(&self.contents, stream, round.buffered_pieces)
        {
            self.queue_cancel(WRONG_PIECE);
            let why =
                "a piece does not match the offer, and was not written; ask for the file again";
            return Err(Cause::new(Code::SourceChanged, why));
        }
        Ok(())
    }

    /// Syncs what is written, if that is due.
    fn start_sync(&mut self, round: &mut Round<'_>) {
        let Side::Receiving(sink) = &mut self.side else {
            return;
        };
        if !self.sync_job.is_idle() || !has_come(round, sink.sync_due(&self.contents)) {
            return;
        }
        let steps = sink.begin_sync();
        if steps.is_empty() {
            self.note_synced(round.cx);
        } else {
            self.sync_job = Job::start(round, steps);
        }
    }

    /// Starts the next job, if there is anything to do. Returns whether it has.
    fn start_sink_job(&mut self, round: &mut Round<'_>) -> bool {
        let Side::Receiving(sink) = &mut self.side else {
            return false;
        };
        if !self.job.is_idle() {
            return false;
        }
        let steps = if let Some(steps) = sink.next_steps(&self.contents, &self.path) {
            steps
        } else if has_come(round, sink.write_due(&self.contents, round.buffered_pieces)) {
            sink.begin_write(round.cx.now(), &self.contents, &self.path)
        } else {
            return false;
        };
        self.job = Job::start(round, steps);
        true
    }

    /// Whether it has a folder for more pieces, lacks some, and has room for them.
    fn wants_pieces(&self, buffered_pieces: u64) -> bool {
        let Side::Receiving(sink) = &self.side else {
            return false;
        };
        sink.has_folder() && !sink.has_received_all() && !sink.is_full(buffered_pieces)
    }

    /// Sees to it that a pull is under way, or will be after a pause.
    fn keep_pulling(&mut self, round: &mut Round<'_>) -> Result<(), Cause> {
        let end_of_attempt = self.take_connection();
        let end_of_stream = self.watch_stream(round.streams);
        let Side::Receiving(sink) = &mut self.side else {
            return Ok(());
        };
        let now = round.cx.now();
        match end_of_stream.or(end_of_attempt) {
            Some(PullEnd::Refused) => {
                let patience = CANCEL_PATIENCE.plus(round.cx.short_slack(&self.peer));
                sink.fail_at = Some(now.plus(patience));
            }
            Some(PullEnd::Repeatable) => {
                sink.connect_at = now.plus(pause_after(sink.failures));
                sink.failures += 1;
            }
            Some(PullEnd::NoRoom) | None => {}
        }
        if has_come(round, sink.fail_at) {
            let why = "the sender does not offer it any more; ask for the file again";
            return Err(Cause::new(Code::SourceChanged, why));
        }
        if self.stream.is_some() || sink.is_connecting || sink.fail_at.is_some() {
            return Ok(());
        }
        let last_heard = round.streams.tokens.last_heard(&self.peer);
        let is_sender_back = sink.unanswered_since.is_some() && last_heard > sink.unanswered_since;
        if now < sink.connect_at && !is_sender_back {
            round.wake_at(sink.connect_at);
        } else {
            sink.is_connecting = true;
            sink.unanswered_since = Some(now);
            let service = name::service(SERVICE);
            round.services.connect_transfer(
                round.cx,
                self.id,
                service,
                self.peer,
                CONNECT_PATIENCE,
            );
        }
        Ok(())
    }

    /// Takes the stream that an attempt has brought. Returns the end of one that has failed.
    fn take_connection(&mut self) -> Option<PullEnd> {
        let Side::Receiving(sink) = &mut self.side else {
            return None;
        };
        let outcome = sink.connected.take()?;
        sink.is_connecting = false;
        if !matches!(outcome, Err(None)) {
            sink.unanswered_since = None;
        }
        match outcome {
            Ok(stream) => {
                self.stream = Some(stream);
                None
            }
            Err(reason) => Some(PullEnd::with(reason)),
        }
    }

    /// Writes the request to a new stream. Lets go of one that will bring no more, and returns its end.
    fn watch_stream(&mut self, streams: &mut Streams) -> Option<PullEnd> {
        let Side::Receiving(sink) = &mut self.side else {
            return None;
        };
        let id = self.stream?;
        let stream = streams.get(id)?;
        let is_new = !stream.outgoing.has_ended;
        if is_new {
            let request = PullRequest {
                number: self.number,
                pieces: sink.wanted(&self.contents),
            };
            request.write_to(stream);
            sink.pull = Pull::of(request.pieces, &self.contents);
        }
        let reason = stream.failure.map(|failure| failure.reason);
        let has_ended =
            reason.is_some() || stream.incoming.is_complete() || sink.pull.is_answered();
        if !has_ended {
            return None;
        }
        self.stream = None;
        streams.release(id);
        Some(PullEnd::with(reason))
    }
}
