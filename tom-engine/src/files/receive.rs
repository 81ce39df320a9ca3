//! The recipient of a transfer: it has pieces written, and pulls until it has all. Spec: files, "Pulling".

use alloc::format;
use alloc::string::String;

use tom_core::time::Span;

use super::notices::WRONG_PIECE;
use super::pull::{Pull, PullRequest};
use super::round::Round;
use super::sink::{Task, hidden_folder};
use super::{SERVICE, Side, Transfer};
use crate::api::TransferState as State;
use crate::context::Context;
use crate::output::{FileAnswer, FileError};
use crate::streams::{Reason, Streams};
use crate::wire::name;

/// An attempt to reach the sender is given up after this long. Another follows.
const CONNECT_PATIENCE: Span = Span::from_secs(10);
/// A sender that comes back in silence is found within about this time, however long it was away.
const LONGEST_PAUSE: Span = Span::from_secs(300);
/// A sync that is overdue is asked for so far ahead, because a timer that has run out already would spin.
const SHORTEST_WAIT: Span = Span::from_millis(1);

/// The pause before the next attempt: none after the first two failures, and then 1, 2, 4, 6, 9, 12 seconds and so on.
fn pause_after(earlier_failures: u64) -> Span {
    Span::from_secs(earlier_failures * earlier_failures / 4).min(LONGEST_PAUSE)
}

/// How a pull, or the attempt to begin one, has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PullEnd {
    /// The sender does not serve the transfer.
    Refused,
    /// It was answered or has broken off. Another can bring what is missing.
    Repeatable,
}

impl PullEnd {
    fn with(reason: Option<Reason>) -> Self {
        if reason == Some(Reason::NotAllowed) {
            Self::Refused
        } else {
            Self::Repeatable
        }
    }
}

impl Transfer {
    /// An error ends the transfer, and is for people.
    pub(super) fn run_recipient(&mut self, round: &mut Round<'_>) -> Result<(), String> {
        if self.state != State::Moving {
            // The user has not accepted it. Spec FIL-3.
            return Ok(());
        }
        if let Some(answer) = self.answer.take() {
            let result = answer.and_then(|answer| self.take_sink_answer(round.cx, &answer));
            if let Err(error) = result {
                return Err(self.give_up_sink(error));
            }
        }
        if self.has_ended() || self.ticket.is_some() {
            return Ok(());
        }
        self.start_sink_job(round)?;
        if self.ticket.is_none() {
            // All that has come is written, so a stream that has ended holds nothing more.
            self.keep_pulling(round)?;
        }
        Ok(())
    }

    /// Spec FIL-4, FIL-7.
    fn take_sink_answer(
        &mut self,
        cx: &mut dyn Context,
        answer: &FileAnswer,
    ) -> Result<(), FileError> {
        let Side::Receiving(sink) = &mut self.side else {
            return Ok(());
        };
        match sink.task {
            Some(Task::Write { end, syncs }) => {
                sink.written = end;
                if syncs {
                    sink.durable = end;
                    self.store(cx);
                }
            }
            Some(Task::Check) if !sink.is_whole(&answer.found) => return Err(FileError::Changed),
            Some(Task::Rename) => {
                self.queue_done();
                self.enter(State::Done);
            }
            Some(Task::Prepare | Task::Check) | None => {}
        }
        Ok(())
    }

    /// Returns what to tell the user. The sender is not told, so that the user can resume.
    fn give_up_sink(&mut self, error: FileError) -> String {
        match error {
            FileError::Other(why) => why,
            FileError::Changed => {
                if let Side::Receiving(sink) = &mut self.side {
                    // Nothing in the hidden folder can be trusted.
                    sink.durable = 0;
                }
                let folder = hidden_folder(&self.path, &self.contents);
                format!(
                    "{folder} is not as it was written, or this file system takes two of its names for one; remove it, and get the file again"
                )
            }
        }
    }

    /// Starts the next job, if there is anything to do.
    fn start_sink_job(&mut self, round: &mut Round<'_>) -> Result<(), String> {
        let now = round.cx.now();
        let stream = self.stream_in(round.streams);
        let Side::Receiving(sink) = &mut self.side else {
            return Ok(());
        };
        let Ok(job) = sink.next_job(now, &self.contents, &self.path, stream) else {
            self.queue_cancel(WRONG_PIECE);
            return Err(
                "a piece does not match the offer, and was not written; ask for the file again"
                    .into(),
            );
        };
        if sink.written > sink.durable {
            // What is written has to be synced even if no more comes.
            round.wake_at(sink.sync_at.max(now.plus(SHORTEST_WAIT)));
        }
        if let Some(steps) = job {
            self.ticket = Some(round.start_job(steps));
        }
        Ok(())
    }

    /// Sees to it that a pull is under way, or will be after a pause.
    fn keep_pulling(&mut self, round: &mut Round<'_>) -> Result<(), String> {
        let end_of_attempt = self.take_connection();
        let end_of_stream = self.watch_stream(round.streams);
        let Side::Receiving(sink) = &mut self.side else {
            return Ok(());
        };
        let now = round.cx.now();
        match end_of_stream.or(end_of_attempt) {
            Some(PullEnd::Refused) => {
                return Err("the sender does not offer it any more; ask for the file again".into());
            }
            Some(PullEnd::Repeatable) => {
                sink.connect_at = now.plus(pause_after(sink.failures));
                sink.failures += 1;
            }
            None => {}
        }
        if self.stream.is_some() || sink.is_connecting {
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
            sink.pull = Pull::of(request.pieces);
        }
        let reason = stream.failure.map(|failure| failure.reason);
        let has_ended =
            reason.is_some() || stream.incoming.is_complete() || sink.pull.pieces.is_empty();
        if !has_ended {
            return None;
        }
        self.stream = None;
        streams.release(id);
        Some(PullEnd::with(reason))
    }
}
