//! Files and folders that are offered, and pulled over a stream. Spec: files.
//!
//! This room holds every [`Transfer`] that the node sends, receives or still lists. It never touches a disk: it gives
//! the driver [jobs](crate::FileJob), one at a time for each transfer. Requests, notices and answers to jobs only change
//! a transfer's state; the next [round] does what follows from that.
//!
//! What must stay true:
//! - An offer names the bytes that were at the path when the user sent it. If they change, the transfer fails.
//! - Nothing is written before the user has accepted the offer, and no piece before it has matched the offer's root.
//! - DONE leaves only once all contents are durable under their name.

mod comeback;
mod contents;
mod listing;
mod notices;
mod offer;
mod pull;
mod receive;
mod record;
mod requests;
mod round;
mod send;
mod shared;
mod sink;
mod source;
#[cfg(test)]
mod tests;
mod transfer;

use alloc::{format, vec::Vec};

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::Instant;

use crate::api::{RequestError, reply};
use crate::output::{FileAnswer, FileError};
use crate::services::ConnectOutcome;
use crate::sorted::{SortedMap, sort_by_key};
use crate::streams::StreamId;
use comeback::Comeback;
pub(crate) use contents::Contents;
use transfer::{Side, Transfer};

/// The service from which contents are pulled.
pub(crate) const SERVICE: &str = "tom.files";
/// The most transfers that this node's user has under way. Each may hold a stream and a job.
const MAX_ACTIVE: usize = 32;
/// A job reads or writes at most 1 MiB, which bounds the memory that it takes.
const PIECES_PER_JOB: u64 = 16;

/// What this node and its application call a transfer.
type TransferId = [u8; 8];
/// What notices and pulls call a transfer. Its sender chooses it.
type TransferNumber = [u8; 8];

#[derive(Debug)]
pub(crate) struct Transfers {
    all: SortedMap<TransferId, Transfer>,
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

impl Transfers {
    pub(crate) const fn new(own: PublicKey, rng: Drbg, is_enabled: bool) -> Self {
        Self {
            all: SortedMap::new(),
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

    /// The one that has rested longest comes first.
    pub(crate) fn list(&self) -> Vec<reply::Transfer> {
        let mut listed: Vec<&Transfer> = self.all.values().collect();
        listed.retain(|transfer| transfer.is_listed());
        sort_by_key(&mut listed, |transfer| transfer.moved);
        listed.into_iter().map(Transfer::describe).collect()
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
        let mut transfers = self.all.values_mut();
        let Some(transfer) = transfers.find(|transfer| transfer.ticket == Some(ticket)) else {
            // It was stopped while the job ran.
            return false;
        };
        transfer.has_failed_on_disk = answer.is_err();
        transfer.ticket = None;
        transfer.answer = Some(answer);
        true
    }

    /// The transfer that a peer means in a notice or a pull.
    fn by_number(&mut self, peer: &PublicKey, number: TransferNumber) -> Option<&mut Transfer> {
        let mut transfers = self.all.values_mut();
        transfers.find(|transfer| transfer.peer == *peer && transfer.number == number)
    }

    /// Whether one more transfer may get under way.
    fn check_room(&self) -> Result<(), RequestError> {
        if !self.is_enabled {
            return Err(RequestError::input(
                "this node's driver reads and writes no files",
            ));
        }
        let is_active = |transfer: &&Transfer| {
            !transfer.has_ended() && !transfer.is_unanswered() && !transfer.is_posted(&self.own)
        };
        if self.all.values().filter(is_active).count() >= MAX_ACTIVE {
            return Err(RequestError::Input(format!(
                "{MAX_ACTIVE} transfers are under way; cancel one, or send their files as one folder"
            )));
        }
        Ok(())
    }
}
