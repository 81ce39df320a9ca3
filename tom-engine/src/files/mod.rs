//! Files and folders that are offered, and pulled over a stream. The driver only reads and writes. Spec: files.

mod job;
mod listing;
mod notices;
mod offer;
mod pull;
mod receive;
mod record;
mod send;
mod shared;

use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::entropy::Drbg;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span, UnixTime};

use crate::api::{Event, Hex, RequestError, TransferState as State, reply};
use crate::engine::Kind;
use crate::services::Owner;
use crate::sorted::{SortedMap, sort_by, sort_by_key};
use crate::streams::{Reason, StreamId};
use crate::wire::Hash;
use crate::wire::tree::Shape;
use crate::{Engine, Output};
pub use job::{FileAnswer, FileError, FileJob, FileKind, FileStep, Found};
use offer::Repeat;
use receive::Sink;
use send::Source;

pub(crate) const SERVICE: &str = "tom.files";
/// A transfer is forgotten so long after it last moved.
const KEPT_FOR: Span = Span::from_secs(24 * 3_600);
/// The most transfers that this node's user has under way, and the most that have ended and are still listed.
const MAX_ACTIVE: usize = 32;
const MAX_ENDED: usize = 256;
/// The pieces in one job.
const BATCH: u64 = 16;
/// A notice that found no room is tried again after this long.
const AGAIN: Span = Span::from_secs(5);

/// This node's number for a transfer.
type TransferId = [u8; 8];

/// What names the contents.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Contents {
    /// Zero until it is known.
    root: Hash,
    size: u64,
    manifest_len: u32,
    files: u32,
    name: String,
}

impl Contents {
    const fn shape(&self) -> Shape {
        Shape { size: self.size }
    }
}

#[derive(Debug)]
enum Side {
    Sending(Source),
    Receiving(Sink),
}

#[derive(Debug)]
struct Transfer {
    peer: PublicKey,
    /// The sender's number, which notices carry.
    number: [u8; 8],
    contents: Contents,
    state: State,
    error: Option<String>,
    /// The source, or the folder that the user has chosen.
    path: String,
    side: Side,
    is_from_contact: bool,
    moved: UnixTime,
    /// The bytes of a notice that is still to be sent.
    notice: Vec<u8>,
    /// The ticket of the job that runs, and then its answer.
    job: Option<u64>,
    answer: Option<Result<FileAnswer, FileError>>,
    stream: Option<StreamId>,
    is_changed: bool,
    has_failed_on_disk: bool,
    repeat: Option<Repeat>,
}

impl Transfer {
    const fn new(
        peer: PublicKey,
        number: [u8; 8],
        contents: Contents,
        state: State,
        side: Side,
        now: UnixTime,
    ) -> Self {
        Self {
            peer,
            number,
            contents,
            state,
            error: None,
            path: String::new(),
            side,
            is_from_contact: false,
            moved: now,
            notice: Vec::new(),
            job: None,
            answer: None,
            stream: None,
            is_changed: true,
            has_failed_on_disk: false,
            repeat: None,
        }
    }

    const fn source(&self) -> Option<&Source> {
        match &self.side {
            Side::Sending(source) => Some(source),
            Side::Receiving(_) => None,
        }
    }

    const fn is_outgoing(&self) -> bool {
        matches!(self.side, Side::Sending(_))
    }

    const fn has_ended(&self) -> bool {
        matches!(self.state, State::Done | State::Failed | State::Cancelled)
    }

    /// Whether it is an offer that the user has not answered.
    fn is_unasked(&self) -> bool {
        self.state == State::Offered && !self.is_outgoing()
    }

    fn enter(&mut self, state: State, error: Option<String>) {
        (self.state, self.error, self.is_changed) = (state, error, true);
    }

    fn describe(&self, id: TransferId) -> reply::Transfer {
        let Contents {
            size,
            files,
            manifest_len,
            ref name,
            ..
        } = self.contents;
        let head = u64::from(manifest_len);
        let (pieces, path) = match &self.side {
            Side::Sending(source) => (source.progress, Some(self.path.clone())),
            Side::Receiving(sink) => (
                sink.written,
                (!self.path.is_empty()).then(|| format!("{}/{name}", self.path)),
            ),
        };
        let done = if self.state == State::Done {
            size
        } else {
            self.contents.shape().bytes_of(0..pieces).end
        };
        reply::Transfer {
            id: Hex(id.into()),
            peer: self.peer.into(),
            outgoing: self.is_outgoing(),
            name: name.clone(),
            size: size - head,
            files,
            done: done.saturating_sub(head),
            state: self.state,
            error: self.error.clone(),
            path,
        }
    }
}

#[derive(Debug)]
pub(crate) struct Transfers {
    all: SortedMap<TransferId, Transfer>,
    /// Streams whose request has not come yet.
    pulls: Vec<StreamId>,
    last_ticket: u64,
    wake_at: Option<Instant>,
    /// Whether the driver does jobs.
    is_enabled: bool,
    /// The peer of a posted file's transfer.
    own: PublicKey,
    rng: Drbg,
}

impl Transfers {
    pub(crate) const fn new(own: PublicKey, rng: Drbg, is_enabled: bool) -> Self {
        Self {
            all: SortedMap::new(),
            pulls: Vec::new(),
            last_ticket: 0,
            wake_at: None,
            is_enabled,
            own,
            rng,
        }
    }

    pub(crate) const fn deadline(&self) -> Option<Instant> {
        self.wake_at
    }

    fn wake(&mut self, at: Instant) {
        self.wake_at = Some(self.wake_at.map_or(at, |known| known.min(at)));
    }

    pub(crate) fn list(&self) -> Vec<reply::Transfer> {
        let mut all: Vec<_> = self.all.iter().collect();
        all.retain(|(_, transfer)| transfer.repeat.is_none());
        sort_by_key(&mut all, |(_, transfer)| transfer.moved);
        all.into_iter()
            .map(|(id, transfer)| transfer.describe(*id))
            .collect()
    }

    fn find(&mut self, Hex(id): &Hex) -> Result<(TransferId, &mut Transfer), RequestError> {
        let found = id[..]
            .try_into()
            .ok()
            .and_then(|id| Some((id, self.all.get_mut(&id)?)));
        found.ok_or_else(|| {
            RequestError::input("there is no such transfer; offers are kept for a day")
        })
    }

    fn check_room(&self) -> Result<(), RequestError> {
        let active = self
            .all
            .values()
            .filter(|transfer| !transfer.has_ended() && !transfer.is_unasked())
            .filter(|transfer| !self.is_posted(transfer));
        if !self.is_enabled {
            Err(RequestError::input(
                "this node's driver reads and writes no files",
            ))
        } else if active.count() >= MAX_ACTIVE {
            Err(RequestError::input(format!(
                "{MAX_ACTIVE} transfers are under way; cancel one, or send their files as one folder"
            )))
        } else {
            Ok(())
        }
    }

    /// An attempt to reach the sender has ended.
    pub(crate) fn connected(&mut self, id: TransferId, result: Result<StreamId, Option<Reason>>) {
        if let Some(Transfer {
            side: Side::Receiving(sink),
            ..
        }) = self.all.get_mut(&id)
        {
            sink.connected = Some(result);
        }
    }
}

impl<K: Keys> Engine<K> {
    /// Answers an [`Output::File`].
    pub fn file_job_done(
        &mut self,
        now: Instant,
        ticket: u64,
        answer: Result<FileAnswer, FileError>,
    ) {
        self.advance(now);
        if let Some(transfer) = self
            .transfers
            .all
            .values_mut()
            .find(|transfer| transfer.job == Some(ticket))
        {
            transfer.has_failed_on_disk = answer.is_err();
            (transfer.job, transfer.answer, self.live.is_due) = (None, Some(answer), true);
        }
    }

    fn start_job(&mut self, transfer: &mut Transfer, steps: Vec<FileStep>) {
        self.transfers.last_ticket += 1;
        transfer.job = Some(self.transfers.last_ticket);
        self.outputs.push_back(Output::File(FileJob {
            ticket: self.transfers.last_ticket,
            steps,
        }));
    }

    pub(crate) fn continue_transfers(&mut self) {
        self.take_pulls();
        let time = self.steady_time(KEPT_FOR);
        let mut all = core::mem::take(&mut self.transfers.all);
        self.transfers.wake_at = None;
        // Offers that the user never took go first, so that others cannot push out the user's own transfers.
        let rank = |transfer: &Transfer| (!transfer.path.is_empty(), transfer.moved);
        let mut ended: Vec<_> = all
            .values()
            .filter(|transfer| transfer.has_ended())
            .map(rank)
            .collect();
        sort_by(&mut ended, Ord::cmp);
        let mut surplus = ended.len().saturating_sub(MAX_ENDED);
        let last_surplus = surplus.checked_sub(1).map(|at| ended[at]);
        all.retain(|id, transfer| {
            let is_surplus =
                surplus > 0 && transfer.has_ended() && Some(rank(transfer)) <= last_surplus;
            surplus -= usize::from(is_surplus);
            let stays =
                !is_surplus && (transfer.is_changed || time < transfer.moved.plus(KEPT_FOR));
            if stays {
                self.continue_transfer(*id, transfer);
            } else {
                self.stop_transfer(*id, transfer);
                self.unstore(Kind::Transfer.key(id));
            }
            stays
        });
        self.make_offers(&mut all);
        for (id, transfer) in all.iter_mut() {
            self.report_transfer(*id, transfer);
        }
        if !all.is_empty() {
            self.transfers.wake(self.now.plus(Span::from_secs(600)));
        }
        self.transfers.all = all;
    }

    fn continue_transfer(&mut self, id: TransferId, transfer: &mut Transfer) {
        if !transfer.has_ended() {
            let result = if transfer.is_outgoing() {
                self.continue_sending(id, transfer)
            } else {
                self.continue_receiving(id, transfer)
            };
            result.unwrap_or_else(|why| transfer.enter(State::Failed, Some(why)));
        }
    }

    /// Tells the other end, the store and the application what has changed.
    fn report_transfer(&mut self, id: TransferId, transfer: &mut Transfer) {
        if transfer.repeat.is_some() {
            return;
        }
        if transfer.has_ended() && transfer.is_changed {
            self.stop_transfer(id, transfer);
        }
        if self.transfers.is_posted(transfer)
            && let Side::Sending(source) = &mut transfer.side
        {
            // Each fetch is a transfer of its own, so this one needs neither listing nor leaves.
            *source = Source::with_tree(source.fingerprint, core::mem::take(&mut source.roots));
        }
        // That of a post is offered to nobody.
        if transfer.peer == self.address() {
            transfer.notice.clear();
        }
        if !transfer.notice.is_empty()
            && self
                .send_notice(transfer.peer, crate::Port::FILES, &transfer.notice)
                .is_ok()
        {
            transfer.notice = Vec::new();
            self.store_transfer(id, transfer);
        } else if !transfer.notice.is_empty() {
            self.transfers.wake(self.now.plus(AGAIN));
        }
        if core::mem::take(&mut transfer.is_changed) {
            self.store_transfer(id, transfer);
            let (peer, outgoing, state) =
                (transfer.peer.into(), transfer.is_outgoing(), transfer.state);
            self.outputs.push_back(Output::Event(Event::Transfer {
                id: Hex(id.into()),
                peer,
                outgoing,
                state,
            }));
        }
    }

    /// Frees all that it holds, except what lets it resume.
    fn stop_transfer(&mut self, id: TransferId, transfer: &mut Transfer) {
        transfer
            .stream
            .take()
            .into_iter()
            .for_each(|stream| self.streams.abort(stream, Reason::Aborted, false));
        self.cancel_attempt(Owner::Transfer(id));
        (transfer.job, transfer.answer) = (None, None);
        match &mut transfer.side {
            Side::Sending(source) => *source = Source::stopped_at(source.progress),
            Side::Receiving(sink) => {
                sink.connected
                    .into_iter()
                    .flatten()
                    .for_each(|stream| self.streams.release(stream));
                *sink = Sink::resuming_at(sink.durable);
            }
        }
    }

    fn store_transfer(&mut self, id: TransferId, transfer: &mut Transfer) {
        transfer.moved = self.time();
        self.store(Kind::Transfer.key(&id), record::write(id, transfer));
    }
}
