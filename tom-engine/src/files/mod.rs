//! Files and folders that are offered, and pulled over a stream. Spec: files.
//!
//! This room holds every [`Transfer`] that the node sends, receives or still lists. It never touches a disk: it gives
//! the driver [jobs](crate::FileJob), one at a time for each transfer, and besides that a recipient's sync. Requests,
//! notices and answers to jobs only change a transfer's state; the next [round] does what follows from that.
//!
//! A round visits only a table of some hundreds. The thousands of offers that may wait are in the [backlog], and the
//! thousands of transfers that may have ended in the [archive].
//!
//! What must stay true:
//! - An offer names the bytes that were at the path when the user sent it. If they change, the transfer fails.
//! - Nothing is written before the user has accepted the offer, and no piece before it has matched the offer's root.
//! - DONE leaves only once all contents are durable under their name.

mod archive;
mod attributes;
mod backlog;
mod cause;
mod comeback;
mod comparison;
mod contents;
mod ends;
mod job;
mod listing;
mod names;
mod notices;
mod offer;
mod pull;
mod queue;
mod receive;
mod record;
mod requests;
mod round;
mod send;
mod series;
mod shared;
mod sink;
mod source;
mod stage;
#[cfg(test)]
mod tests;
mod transfer;
mod unwritten;
mod watchers;

use alloc::{format, vec::Vec};

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, UnixTime};

use crate::api::{Code, RequestError, RequestId, TransferState, reply};
use crate::output::{FileAnswer, FileError};
use crate::services::ConnectOutcome;
use crate::sorted::{SortedMap, sort_by_key};
use crate::streams::{StreamId, is_within_share};
use archive::Archive;
use backlog::Backlog;
use comeback::Comeback;
pub(crate) use contents::Contents;
use job::Job;
use queue::Queue;
pub(crate) use queue::Start;
use transfer::{Side, Transfer};
use watchers::Watchers;

/// The service from which contents are pulled.
pub(crate) const SERVICE: &str = "tom.files";
/// The most transfers that this node's user has under way: in all, and to or from one peer. Only those that are being
/// hashed, or have one of the few streams for files, take much memory.
const MAX_UNDER_WAY: usize = 512;
const MAX_WITH_PEER: usize = 32;
const MAX_HASHING: usize = 64;
/// Besides those, so many offers can wait for their turn. One recipient gets up to half.
const MAX_WAITING: usize = 8_192;
/// With 1 MiB, a job's own cost is small beside that of its bytes. None reads more, and no write waits for more.
const PIECES_PER_JOB: u64 = 16;

/// What this node and its application call a transfer.
type TransferId = [u8; 8];
/// What notices and pulls call a transfer. Its sender chooses it.
type TransferNumber = [u8; 8];

/// Why a transfer needs room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Purpose {
    /// The user sends a path, whose offer can wait for its turn.
    Offer,
    /// The node hashes or serves the file of a post.
    Share,
    Receive,
}

#[derive(Debug)]
pub(crate) struct Transfers {
    /// All but those in the backlog and the archive. A peer with offers in the backlog has unanswered ones in here.
    all: SortedMap<TransferId, Transfer>,
    backlog: Backlog,
    /// When the backlog was last searched for offers that have to end.
    swept: Option<UnixTime>,
    archive: Archive,
    queue: Queue,
    watchers: Watchers,
    /// The highest place of any transfer.
    last_place: u32,
    /// Streams that recipients have opened, and whose request is not whole yet.
    pulls: Vec<StreamId>,
    comeback: Comeback,
    last_ticket: u64,
    wake_at: Option<Instant>,
    /// Whether the driver does jobs.
    is_enabled: bool,
    /// This node's address, which is the peer of a posted file's transfer.
    own: PublicKey,
    rng: Drbg,
}

fn describe_in_order(mut transfers: Vec<&Transfer>) -> Vec<reply::Transfer> {
    sort_by_key(&mut transfers, |transfer| (transfer.place, transfer.moved));
    transfers.into_iter().map(Transfer::describe).collect()
}

impl Transfers {
    pub(crate) const fn new(own: PublicKey, rng: Drbg, is_enabled: bool) -> Self {
        Self {
            all: SortedMap::new(),
            backlog: Backlog::new(),
            swept: None,
            archive: Archive::new(),
            queue: Queue::new(),
            watchers: Watchers::new(),
            last_place: 0,
            pulls: Vec::new(),
            comeback: Comeback::new(),
            last_ticket: 0,
            wake_at: None,
            is_enabled,
            own,
            rng,
        }
    }

    pub(crate) const fn is_idle(&self) -> bool {
        self.all.is_empty() && self.pulls.is_empty() && self.wake_at.is_none()
    }

    pub(crate) const fn deadline(&self) -> Option<Instant> {
        self.wake_at
    }

    /// In the order in which they were sent or offered.
    pub(crate) fn list(&self) -> Vec<reply::Transfer> {
        let mut listed: Vec<&Transfer> = self.all.values().collect();
        listed.retain(|transfer| transfer.is_listed());
        for entry in self.backlog.entries() {
            listed.push(&entry.transfer);
        }
        describe_in_order(listed)
    }

    /// The offers that the user has not answered, in the order in which they came.
    fn list_offers(&self) -> Vec<reply::Transfer> {
        let mut offers: Vec<&Transfer> = self.all.values().collect();
        offers.retain(|transfer| transfer.is_unanswered());
        describe_in_order(offers)
    }

    /// Nobody waits for this reply any more.
    pub(crate) fn cancel_request(&mut self, request: RequestId) {
        self.queue.cancel(request);
        self.watchers.cancel(request);
    }

    /// Whether a listed transfer has this peer.
    pub(crate) fn has_heard_of(&self, peer: &PublicKey) -> bool {
        let mut transfers = self.all.values();
        transfers.any(|transfer| transfer.is_listed() && transfer.peer == *peer)
    }

    /// Whether this peer may have something to pull.
    pub(crate) fn is_offered_to(&self, peer: &PublicKey) -> bool {
        let mut transfers = self.all.values();
        transfers.any(|transfer| transfer.is_being_sent_to(peer))
    }

    /// Takes a stream that the guard has let in.
    pub(crate) fn welcome(&mut self, stream: StreamId) {
        self.pulls.push(stream);
    }

    /// Takes the outcome of an attempt to reach a sender.
    pub(crate) fn take_connection(&mut self, connection: ConnectOutcome) {
        if let Some(transfer) = self.all.get_mut(&connection.transfer)
            && let Side::Receiving(sink) = &mut transfer.side
        {
            sink.connected = Some(connection.stream);
        }
    }

    /// Takes the driver's answer to a job. Returns whether a transfer has waited for it, and so needs a round.
    pub(crate) fn job_done(&mut self, ticket: u64, answer: Result<FileAnswer, FileError>) -> bool {
        for transfer in self.all.values_mut() {
            for job in [&mut transfer.job, &mut transfer.sync_job] {
                if job.has_ticket(ticket) {
                    *job = Job::Answered(answer);
                    return true;
                }
            }
        }
        // It was stopped while the job ran.
        false
    }

    /// Any transfer that is known. It is brought back from the backlog or the archive, until the next round.
    fn by_id(&mut self, id: &TransferId) -> Option<&mut Transfer> {
        if !self.all.contains_key(id) {
            let transfer = match self.backlog.position(id) {
                Some(at) => self.backlog.take(at),
                None => self.archive.take(id)?,
            };
            self.all.insert(*id, transfer);
        }
        self.all.get_mut(id)
    }

    /// The transfer that a peer means in a notice or a pull.
    fn by_number(&mut self, peer: &PublicKey, number: TransferNumber) -> Option<&mut Transfer> {
        let id = self.id_of(peer, number).or_else(|| {
            // After a restart, an offer that was to be repeated waits too.
            let mut waiting = self.backlog.to(peer, 0).iter();
            Some(waiting.find(|entry| entry.transfer.number == number)?.id)
        })?;
        self.by_id(&id)
    }

    /// The same, without the backlog.
    fn id_of(&self, peer: &PublicKey, number: TransferNumber) -> Option<TransferId> {
        let mut transfers = self.all.values();
        let found = transfers.find(|transfer| transfer.peer == *peer && transfer.number == number);
        Some(found?.id)
    }

    fn check_enabled(&self) -> Result<(), RequestError> {
        if !self.is_enabled {
            return Err(RequestError::coded(
                Code::Unsupported,
                "this node's driver reads and writes no files",
            ));
        }
        Ok(())
    }

    /// Whether one more transfer to or from a peer may get under way.
    fn check_room(&self, peer: &PublicKey, purpose: Purpose) -> Result<(), RequestError> {
        self.check_enabled()?;
        let is_outgoing = purpose != Purpose::Receive;
        let under_way = self.all.values().filter(|transfer| {
            !transfer.has_ended()
                && !transfer.is_unanswered()
                && !transfer.is_posted(&self.own)
                && !transfer.is_waiting()
        });
        let is_alike =
            |transfer: &&Transfer| transfer.peer == *peer && transfer.is_outgoing() == is_outgoing;
        let in_all = under_way.clone().count();
        let with_peer = under_way.clone().filter(is_alike).count();
        let has_too_many = with_peer >= MAX_WITH_PEER && purpose != Purpose::Offer;
        if has_too_many || !is_within_share(MAX_UNDER_WAY, in_all, with_peer) {
            return Err(RequestError::coded(
                Code::Limit,
                format!(
                    "{with_peer} transfers are under way with this peer, and {in_all} in all; cancel one, or send their files as one folder"
                ),
            ));
        }
        let hashing = under_way.filter(|transfer| transfer.state == TransferState::Hashing);
        let in_all = hashing.clone().count();
        if is_outgoing && !is_within_share(MAX_HASHING, in_all, hashing.filter(is_alike).count()) {
            return Err(RequestError::coded(
                Code::Busy,
                format!(
                    "{in_all} transfers are still being read for their offers; wait for those, or cancel one"
                ),
            ));
        }
        Ok(())
    }
}
