//! The sender of a transfer: it has the contents scanned and read, and serves pulls. Spec: files, "Pulling".

use alloc::string::String;
use alloc::{format, vec, vec::Vec};

use tom_core::time::Span;

use super::cause::{Cause, Fault};
use super::job::Job;
use super::notices::SOURCE_CHANGED;
use super::pull::PullRequest;
use super::round::Round;
use super::source::Source;
use super::{Contents, Side, Transfer, Transfers};
use crate::api::{Code, TransferState as State};
use crate::context::Context;
use crate::output::{FileAnswer, FileStep};
use crate::streams::{Reason, StreamId, Streams};
use crate::wire::tree;

/// A pull renews a record that is older than this, so that the transfer is kept for as long as it is wanted.
const RENEW_ON_PULL_AFTER: Span = Span::from_secs(60);
/// So does a read, since one pull may take longer than a transfer is kept.
const RENEW_ON_READ_AFTER: Span = Span::from_secs(3_600);

/// The bytes that a transfer keeps of the list of what it has skipped.
const MAX_SKIPPED_BYTES: usize = 32 << 10;

/// The first lines of that list, and the number of the others.
fn shortened(skipped: Vec<String>) -> Vec<String> {
    let count = skipped.len();
    let mut kept = Vec::new();
    let mut bytes = 0;
    for line in skipped {
        bytes += line.len();
        if bytes > MAX_SKIPPED_BYTES {
            kept.push(format!("and {} more", count - kept.len()));
            break;
        }
        kept.push(line);
    }
    kept
}

/// Why a pull is not served. Its caller is told only that it is not allowed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum BadPull {
    StreamIsGone,
    Malformed,
    /// This node has no transfer of that number for that peer, or it has ended. Spec FIL-5.
    NotOffered,
    BeyondContents,
}

impl Transfers {
    /// Begins to serve the pulls whose request has come.
    pub(super) fn take_pulls(&mut self, cx: &dyn Context, streams: &mut Streams) {
        for id in core::mem::take(&mut self.pulls) {
            let Some(stream) = streams.get(id) else {
                continue;
            };
            let is_still_coming = stream.failure.is_none()
                && !stream.incoming.is_complete()
                && stream.incoming.available() <= PullRequest::LEN;
            if is_still_coming {
                self.pulls.push(id);
            } else if self.begin_pull(cx, streams, id).is_err() {
                streams.abort(id, Reason::NotAllowed);
            }
        }
    }

    /// Gives a stream to the transfer that its request names, in place of any earlier one.
    fn begin_pull(
        &mut self,
        cx: &dyn Context,
        streams: &mut Streams,
        id: StreamId,
    ) -> Result<(), BadPull> {
        let stream = streams.get(id).ok_or(BadPull::StreamIsGone)?;
        let request = PullRequest::read_from(stream).ok_or(BadPull::Malformed)?;
        let place = self
            .by_number(&stream.peer, request.number)
            .map(|transfer| transfer.place);
        let more = self.count_following(stream.peer, place.ok_or(BadPull::NotOffered)?);
        let transfer = self
            .by_number(&stream.peer, request.number)
            .ok_or(BadPull::NotOffered)?;
        if !matches!(transfer.state, State::Offered | State::Moving) {
            return Err(BadPull::NotOffered);
        }
        let Side::Sending(source) = &mut transfer.side else {
            return Err(BadPull::NotOffered);
        };
        if request.pieces.end > transfer.contents.shape().pieces() {
            return Err(BadPull::BeyondContents);
        }

        source.begin_serving(stream, request.pieces, more);
        let needs_renewal = cx.time() > transfer.moved.plus(RENEW_ON_PULL_AFTER);
        let had_stopped = transfer.error.is_some();
        if transfer.state == State::Offered || had_stopped || needs_renewal {
            transfer.enter(State::Moving);
        }
        if let Some(earlier) = transfer.stream.replace(id) {
            streams.abort(earlier, Reason::Aborted);
        }
        Ok(())
    }
}

impl Transfer {
    /// An error ends the transfer.
    pub(super) fn run_sender(&mut self, round: &mut Round<'_>) -> Result<(), Cause> {
        if let Some(answer) = self.job.take_answer() {
            let result = answer
                .map_err(Fault::from)
                .and_then(|answer| self.take_source_answer(round, answer));
            if let Err(error) = result {
                return Err(self.give_up_source(error));
            }
        }
        if let Some(stream) = self.stream_in(round.streams)
            && let Side::Sending(source) = &mut self.side
        {
            source.note_sending_progress(stream);
        }
        self.release_finished_stream(round.streams);
        if self.job.is_idle()
            && let Some(steps) = self.next_source_steps(round)
        {
            self.job = Job::start(round, steps);
        }
        Ok(())
    }

    fn take_source_answer(
        &mut self,
        round: &mut Round<'_>,
        answer: FileAnswer,
    ) -> Result<(), Fault> {
        let was_scanned = self.source().is_some_and(Source::is_scanned);
        let has_listing = self.source().is_some_and(|source| source.listing.is_some());
        if has_listing {
            self.take_read(round.streams, answer.bytes)?;
        } else {
            self.take_scan(answer)?;
        }
        if !was_scanned && self.is_listed() {
            // With the fingerprint, a restart can tell whether the path still holds what was sent. Spec FIL-8.
            self.store(round.cx);
        }
        if round.cx.time() > self.moved.plus(RENEW_ON_READ_AFTER) {
            self.is_changed = true;
        }
        Ok(())
    }

    fn take_scan(&mut self, scan: FileAnswer) -> Result<(), Fault> {
        let Side::Sending(source) = &mut self.side else {
            return Ok(());
        };
        let mut listing = source.check_scan(&self.contents.name, scan)?;
        let unsendable = core::mem::take(&mut listing.unsendable);
        // A later scan has found the same files as the first, so what it leaves out was never offered.
        if !source.is_scanned() {
            if !self.skips_unsendable
                && let Some(first) = unsendable.first()
            {
                let why = format!("{first}; move it away, or send an archive");
                return Err(Fault::new(Code::Unsendable, why));
            }
            self.skipped = shortened(unsendable);
        }
        if self.state == State::Hashing {
            let scanned = Contents {
                size: listing.manifest.size(),
                manifest_len: listing.manifest_bytes.len() as u32,
                files: listing.manifest.files(),
                ..self.contents.clone()
            };
            self.contents.settle(scanned)?;
            // Hashing begins with the first group, also after a restart.
            *source = Source::with_tree(listing.fingerprint(), Vec::new());
        }
        source.listing = Some(listing);
        Ok(())
    }

    fn take_read(&mut self, streams: &mut Streams, bytes: Vec<u8>) -> Result<(), Fault> {
        let stream = self.stream_in(streams);
        let Side::Sending(source) = &mut self.side else {
            return Ok(());
        };
        let shape = self.contents.shape();
        source.take_read(shape, bytes, stream)?;
        if self.state != State::Hashing {
            return Ok(());
        }
        source.note_hashing_progress(shape);
        if source.is_hashed(shape) {
            let hashed = Contents {
                root: tree::root(&source.roots),
                ..self.contents.clone()
            };
            self.contents.settle(hashed)?;
        }
        Ok(())
    }

    /// Tells the recipient, if it has had the offer. Returns what to tell the user.
    fn give_up_source(&mut self, error: Fault) -> Cause {
        if self.state != State::Hashing {
            self.queue_cancel(SOURCE_CHANGED);
        }
        match error {
            Fault::Changed => {
                let path = &self.path;
                let why = format!(
                    "{path} is gone or has changed; send it again once nothing writes to it"
                );
                Cause::new(Code::SourceChanged, why)
            }
            Fault::Other(why) => why,
        }
    }

    /// Lets go of a stream that has failed, or has sent all.
    fn release_finished_stream(&mut self, streams: &mut Streams) {
        let Some(id) = self.stream else {
            return;
        };
        let is_finished = streams.get(id).is_none_or(|stream| {
            let has_sent_all = stream.outgoing.has_ended && stream.outgoing.unsent() == 0;
            stream.failure.is_some() || has_sent_all
        });
        if is_finished {
            self.stream = None;
            streams.release(id);
        }
    }

    /// The next scan or read, if one is needed now.
    fn next_source_steps(&mut self, round: &mut Round<'_>) -> Option<Vec<FileStep>> {
        let stream = self.stream_in(round.streams);
        let Side::Sending(source) = &mut self.side else {
            return None;
        };
        if source.listing.is_some() {
            let shape = self.contents.shape();
            source.next_reads(&self.path, shape, stream, round.buffered_pieces)
        } else if self.state == State::Hashing || stream.is_some() {
            Some(vec![FileStep::Scan(self.path.clone())])
        } else {
            // An offer that was restored is not scanned again until it is pulled.
            None
        }
    }
}
