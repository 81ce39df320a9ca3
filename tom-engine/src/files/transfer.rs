//! One transfer, as far as its sender and its recipient have it in common.

use alloc::string::String;
use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;
use tom_core::wire::Reference;

use super::cause::Cause;
use super::job::Job;
use super::offer::Repeat;
use super::round::Round;
use super::sink::Sink;
use super::source::Source;
use super::{Contents, TransferId, TransferNumber};
use crate::api::{Code, Event, Hex, TransferState as State, reply};
use crate::context::Context;
use crate::services::Owner;
use crate::store_key::Kind;
use crate::streams::{Reason, Stream, StreamId, Streams};

#[derive(Debug)]
pub(super) enum Side {
    Sending(Source),
    Receiving(Sink),
}

#[derive(Debug)]
pub(super) struct Transfer {
    pub(super) id: TransferId,
    pub(super) peer: PublicKey,
    pub(super) number: TransferNumber,
    pub(super) contents: Contents,
    pub(super) state: State,
    /// Why it has ended early, or why its recipient has stopped.
    pub(super) error: Option<Cause>,
    /// Its recipient has cancelled it while it was only offered.
    pub(super) is_declined: bool,
    /// By the sender's clock.
    pub(super) sent: UnixTime,
    /// A later transfer has a higher one.
    pub(super) place: u32,
    /// How many more its sender has announced.
    pub(super) more: u32,
    /// What is sent, or the folder that the user has chosen. Empty for an offer that was never accepted.
    pub(super) path: String,
    pub(super) side: Side,
    pub(super) is_from_contact: bool,
    /// When its record was last written.
    pub(super) moved: UnixTime,
    /// The bytes of a notice that is still to be sent.
    pub(super) notice: Vec<u8>,
    /// The message with its latest offer, which may still wait at holders.
    pub(super) offer_message: Option<Reference>,
    pub(super) job: Job,
    /// A recipient's sync runs beside its writes, so that those need not wait for the disk.
    pub(super) sync_job: Job,
    pub(super) stream: Option<StreamId>,
    /// The store and the application have not been told of its state yet.
    pub(super) is_changed: bool,
    /// Whether its offer waits until the recipient has answered earlier ones.
    pub(super) awaits_room: bool,
    pub(super) repeat: Option<Repeat>,
    /// Its first scan may leave out what cannot be sent.
    pub(super) skips_unsendable: bool,
    /// What that scan has left out, for people.
    pub(super) skipped: Vec<String>,
}

impl Transfer {
    /// Its number is its id, until an offer gives it another.
    pub(super) const fn new(
        id: TransferId,
        peer: PublicKey,
        contents: Contents,
        state: State,
        side: Side,
        time: UnixTime,
    ) -> Self {
        Self {
            id,
            peer,
            number: id,
            contents,
            state,
            error: None,
            is_declined: false,
            sent: time,
            place: 0,
            more: 0,
            path: String::new(),
            side,
            is_from_contact: false,
            moved: time,
            notice: Vec::new(),
            offer_message: None,
            job: Job::Idle,
            sync_job: Job::Idle,
            stream: None,
            is_changed: true,
            awaits_room: false,
            repeat: None,
            skips_unsendable: false,
            skipped: Vec::new(),
        }
    }

    pub(super) fn hex_id(&self) -> Hex {
        Hex(self.id.into())
    }

    pub(super) const fn source(&self) -> Option<&Source> {
        match &self.side {
            Side::Sending(source) => Some(source),
            Side::Receiving(_) => None,
        }
    }

    pub(super) fn stream_in<'a>(&self, streams: &'a mut Streams) -> Option<&'a mut Stream> {
        streams.get(self.stream?)
    }

    pub(super) const fn is_outgoing(&self) -> bool {
        matches!(self.side, Side::Sending(_))
    }

    pub(super) const fn has_ended(&self) -> bool {
        matches!(self.state, State::Done | State::Failed | State::Cancelled)
    }

    pub(super) fn is_being_sent_to(&self, peer: &PublicKey) -> bool {
        self.peer == *peer && self.is_outgoing() && !self.has_ended()
    }

    /// Whether it is an offer that this node's user has not answered.
    pub(super) fn is_unanswered(&self) -> bool {
        self.state == State::Offered && !self.is_outgoing()
    }

    /// Whether it is an offer that has not had its turn.
    pub(super) fn is_waiting(&self) -> bool {
        self.awaits_room && self.state == State::Offered
    }

    /// Whether it only remembers where the file of an own post is.
    pub(super) fn is_posted(&self, own: &PublicKey) -> bool {
        self.peer == *own && self.state == State::Offered
    }

    /// A [`Repeat`] is hidden, since it may turn out to be an earlier transfer.
    pub(super) const fn is_listed(&self) -> bool {
        self.repeat.is_none()
    }

    pub(super) fn enter(&mut self, state: State) {
        self.state = state;
        self.error = None;
        self.is_declined = false;
        self.is_changed = true;
    }

    pub(super) fn fail(&mut self, why: Cause) {
        self.enter(State::Failed);
        self.error = Some(why);
    }

    /// Where its file or folder is, or will be once it is whole.
    pub(super) fn local_path(&self) -> Option<String> {
        match &self.side {
            Side::Sending(_) => Some(self.path.clone()),
            Side::Receiving(_) if self.path.is_empty() => None,
            Side::Receiving(sink) => Some(sink.naming.path(&self.path, &self.contents)),
        }
    }

    /// How many bytes of the contents have been hashed, sent or written.
    pub(super) fn bytes_done(&self) -> u64 {
        if self.state == State::Done {
            return self.contents.size;
        }
        let pieces = match &self.side {
            Side::Sending(source) => source.progress,
            Side::Receiving(sink) => sink.written,
        };
        self.contents.shape().bytes_of(0..pieces).end
    }

    pub(super) fn code(&self) -> Option<Code> {
        match self.state {
            State::Done => None,
            State::Cancelled => match self.error.as_ref().map(|cause| cause.code) {
                code @ Some(Code::Retired | Code::Expired | Code::Blocked) => code,
                Some(_) | None => Some(Code::Cancelled),
            },
            State::Failed => self.error.as_ref().map(|cause| cause.code),
            State::Offered | State::Moving if self.error.is_some() => Some(Code::AwaitsResume),
            State::Hashing => Some(Code::AwaitsDisk),
            State::Offered => Some(Code::AwaitsAcceptance),
            State::Moving if self.stream.is_some() => None,
            State::Moving if self.job.is_idle() && self.sync_job.is_idle() => {
                Some(Code::AwaitsPeer)
            }
            State::Moving => Some(Code::AwaitsDisk),
        }
    }

    pub(super) fn describe(&self) -> reply::Transfer {
        // The user counts only the bytes of the files.
        let manifest_len = u64::from(self.contents.manifest_len);
        reply::Transfer {
            id: self.hex_id(),
            peer: self.peer.into(),
            outgoing: self.is_outgoing(),
            name: self.contents.name.clone(),
            size: self.contents.size - manifest_len,
            files: self.contents.files,
            done: self.bytes_done().saturating_sub(manifest_len),
            state: self.state,
            error: self.error.as_ref().map(|cause| cause.text.clone()),
            code: self.code(),
            declined: self.is_declined,
            sent: self.sent.as_secs(),
            more: self.more,
            path: self.local_path(),
            skipped: self.skipped.clone(),
        }
    }

    /// Takes the answer to its last job, and starts the next.
    pub(super) fn run(&mut self, round: &mut Round<'_>) {
        if self.has_ended() {
            return;
        }
        let result = if self.is_outgoing() {
            self.run_sender(round)
        } else {
            self.run_recipient(round)
        };
        if let Err(why) = result {
            self.fail(why);
        }
    }

    /// Tells the other end, the store and the application what has changed.
    pub(super) fn report(&mut self, round: &mut Round<'_>) {
        if !self.is_listed() {
            return;
        }
        if self.has_ended() && self.is_changed {
            self.stop(round);
        }
        let own = round.cx.address();
        if (self.is_posted(&own) || self.is_waiting())
            && let Side::Sending(source) = &mut self.side
        {
            // Each fetch of a post's file is a transfer of its own, and an offer that has waited is scanned again.
            source.keep_only_tree();
        }
        if self.peer == own || round.cx.contacts().is_retired(&self.peer) {
            // The file of a post is offered to nobody, and a retired key is told nothing.
            self.notice.clear();
        }
        self.send_notice(round);
        if self.is_changed {
            self.is_changed = false;
            self.store(round.cx);
            round.cx.emit(Event::Transfer {
                id: self.hex_id(),
                peer: self.peer.into(),
                outgoing: self.is_outgoing(),
                state: self.state,
            });
            round.note_change(self);
        }
    }

    /// Frees all that it holds, except what lets it resume.
    pub(super) fn stop(&mut self, round: &mut Round<'_>) {
        if let Some(stream) = self.stream.take() {
            round.streams.abort(stream, Reason::Aborted);
        }
        let owner = Owner::Transfer(self.id);
        round
            .services
            .cancel_attempt(round.cx, round.streams, owner);
        self.job = Job::Idle;
        self.sync_job = Job::Idle;
        match &mut self.side {
            Side::Sending(source) => *source = Source::stopped_at(source.progress),
            Side::Receiving(sink) => {
                if let Some(Ok(unused)) = sink.connected {
                    round.streams.release(unused);
                }
                *sink = Sink::resuming_at(sink.durable, sink.naming);
            }
        }
    }

    /// Writes its record. The time for which it is kept begins anew.
    pub(super) fn store(&mut self, cx: &mut dyn Context) {
        self.moved = cx.time();
        cx.store(Kind::Transfer.key(&self.id), self.to_record());
    }

    pub(super) fn unstore(&self, cx: &mut dyn Context) {
        cx.unstore(Kind::Transfer.key(&self.id));
    }
}
