//! Carries out requests.

use alloc::{format, vec::Vec};

use tom_core::api::{Command, Outgoing};
use tom_core::error::Refusal;
use tom_core::identity::Keys;
use tom_core::report::UnsettledMessage;
use tom_core::time::{Instant, Span};
use tom_core::wire::Handle;

use super::anchors::Anchors;
use super::durable::Waiting;
use super::{Reply, Request, RequestError, RequestId, reply, request};
use crate::links::Purpose;
use crate::{Engine, Invite, Peer, Port};

/// How long a `dial` with `retry` waits for a link.
const RETRY_PATIENCE: Span = Span::from_secs(5);
/// The most such requests that wait.
const MAX_RETRY_DIALS: usize = 256;

/// `None`: the reply comes later.
type Handled = Result<Option<Reply>, RequestError>;

/// The requests that wait for their reply, apart from those in the dialer.
#[derive(Debug, Default)]
pub(crate) struct Requests {
    last_id: u64,
    pub(super) anchors: Anchors,
    pub(super) waiting: Waiting,
    retry_dials: Vec<(RequestId, Peer, Instant)>,
}

impl Requests {
    pub(crate) fn deadline(&self) -> Option<Instant> {
        let dials = self.retry_dials.iter().map(|(_, _, until)| *until);
        dials.chain(self.anchors.deadline()).min()
    }
}

const fn done(ok: bool) -> Reply {
    Reply::Done(reply::Done { ok })
}

impl<K: Keys> Engine<K> {
    /// Starts a request. Exactly one [`Output::Reply`](crate::Output::Reply) with the id follows, unless it is [cancelled](Self::cancel).
    ///
    /// # Errors
    /// [`Refusal::Backpressure`]: poll and call again.
    pub fn request(&mut self, now: Instant, request: Request) -> Result<RequestId, Refusal> {
        self.accept(now, Ok(request))
    }

    /// Like [`request`](Self::request), for its JSON. Text that is no request gets an error as its reply.
    ///
    /// # Errors
    /// [`Refusal::Backpressure`]: poll and call again.
    pub fn request_json(&mut self, now: Instant, json: &[u8]) -> Result<RequestId, Refusal> {
        let request = serde_json::from_slice(json);
        self.accept(
            now,
            request.map_err(|error| RequestError::Input(format!("not a request: {error}"))),
        )
    }

    /// Says that nobody waits for a reply any more, which frees its place. What the request has started goes on, and
    /// a reply may still come.
    pub fn cancel(&mut self, id: RequestId) {
        self.requests.anchors.cancel(id);
        self.requests.waiting.cancel(id);
        if crate::ports::HAS_STREAMS {
            self.cancel_above(id);
        }
        self.requests
            .retry_dials
            .retain(|(waiting, _, _)| *waiting != id);
    }

    /// The messages under way, oldest first, and then those that wait in the store. Their ages include earlier runs.
    pub fn outbox(&mut self) -> Vec<UnsettledMessage> {
        let mut messages = self.node.unsettled();
        for message in &mut messages {
            let earlier = self
                .records
                .earlier_age
                .get(&message.id)
                .map_or(0, |age| age.as_millis());
            message.age = Span::from_millis(message.age.as_millis().saturating_add(earlier));
        }
        self.list_spooled(&mut messages);
        messages
    }

    fn accept(
        &mut self,
        now: Instant,
        request: Result<Request, RequestError>,
    ) -> Result<RequestId, Refusal> {
        self.start(now);
        self.check_room()?;
        let id = RequestId(self.requests.last_id + 1);
        if let Ok(request) = &request {
            self.note_request(id, request)?;
        }
        self.requests.last_id = id.0;
        if let Some(result) = request
            .and_then(|request| self.handle(id, request))
            .transpose()
        {
            self.reply(id, result);
        }
        Ok(id)
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "`handle_above` has the others"
    )]
    fn handle(&mut self, id: RequestId, request: Request) -> Handled {
        Ok(Some(match request {
            Request::Submit(request) => self.submit(&request)?,
            Request::Read(request::Read { from, id }) => {
                let id = id.sent_by(from.0.handle());
                self.carry_out_command(Command::Read { from: from.0, id })?
            }
            Request::Outbox(_) => self.list_outbox(),
            Request::Recall(request) if self.recall_spooled(request.id.0).is_some() => done(true),
            Request::Recall(request) => {
                self.carry_out_command(Command::Recall(request.id.message_id()))?
            }
            Request::Path(request) => Reply::Path(
                self.node
                    .message_path(request.id.message_id())
                    .map(Into::into),
            ),
            Request::Broadcast(request) => {
                self.carry_out_command(Command::Gossip(&request.hex.0))?
            }
            Request::Status(_) => Reply::Status(self.status().into()),
            Request::Peers(_) => Reply::Peers(
                self.node
                    .known_peers()
                    .into_iter()
                    .map(Into::into)
                    .collect(),
            ),
            Request::LookUp(request) => {
                let handle = request.handle.0.try_into();
                let handle =
                    handle.map_err(|_| RequestError::input("not a handle of 16 digits"))?;
                self.carry_out_command(Command::LookUp(Handle(handle)))?
            }
            Request::Invite(request) => Reply::Invite(self.make_invite(request)?),
            Request::Join(request) => {
                let Invite { peer, name } = request.invite.parse().map_err(RequestError::input)?;
                let address = peer.address.into();
                self.join(peer)?;
                Reply::Joining(reply::Joining { address, name })
            }
            Request::Keep(request) => {
                self.dial(
                    Peer::parse(&request.peer).map_err(RequestError::input)?,
                    Purpose::Keep(Some(id)),
                );
                return Ok(None);
            }
            Request::Dial(request) => return self.dial_on_request(id, &request).map(|()| None),
            Request::Anchor(request) => return self.read_anchor(id, &request).map(|()| None),
            Request::SetAnchor(request) => return self.set_anchor(id, request).map(|()| None),
            other => return self.handle_above(id, other),
        }))
    }

    fn carry_out_command(&mut self, command: Command<'_>) -> Result<Reply, Refusal> {
        self.command(command).map(|()| done(true))
    }

    fn submit(&mut self, request: &request::Submit) -> Result<Reply, RequestError> {
        let lifetime = request.life_s.map(Span::from_secs);
        let message = Outgoing::new(request.to.0, &request.hex.0)
            .lifetime(lifetime)
            .trace(request.trace);
        let port = request
            .port
            .as_deref()
            .map(Port::named)
            .transpose()?
            .unwrap_or_default();
        let sent = if request.automatic {
            self.send_automatically(self.now, port, request.quiet, message)
        } else {
            self.send_on(self.now, port, request.quiet, message)
        };
        let stalled = || self.stalled_queue(self.now, &request.to.0);
        let id = sent
            .map_err(|refusal| {
                matches!(refusal, Refusal::Full(_))
                    .then(stalled)
                    .flatten()
                    .unwrap_or(refusal.into())
            })?
            .into();
        // So that the message's first event comes before the reply.
        self.drain_core();
        Ok(Reply::Submitted(reply::Submitted { id }))
    }

    fn list_outbox(&mut self) -> Reply {
        let now = self.time().as_secs();
        let unsettled = self.outbox().into_iter().map(|message| reply::Unsettled {
            id: message.id.into(),
            to: message.to.into(),
            state: message.state.into(),
            age_s: message.age.as_secs(),
            left_s: message.end.as_secs().saturating_sub(now),
            bytes: message.len,
            holders: message.holders,
            carriers: message.carriers,
        });
        Reply::Outbox(unsettled.collect())
    }

    /// Dials a peer until it answers, and again whenever it is lost, as the request `join` does.
    ///
    /// # Errors
    /// The node has as many friends as it can.
    pub fn join(&mut self, peer: Peer) -> Result<(), RequestError> {
        self.wake();
        if !self.seeker.invited_by(&peer, self.now) {
            return Err(RequestError::TooManyPeers);
        }
        self.make_contact(peer.address);
        Ok(())
    }

    fn dial_on_request(
        &mut self,
        id: RequestId,
        request: &request::Dial,
    ) -> Result<(), RequestError> {
        let peer = Peer::parse(&request.peer).map_err(RequestError::input)?;
        if !request.retry {
            self.dial(peer, Purpose::Request(id));
        } else if self.requests.retry_dials.len() < MAX_RETRY_DIALS {
            let waiting = (id, peer.clone(), self.now.plus(RETRY_PATIENCE));
            self.join(peer)?;
            self.requests.retry_dials.push(waiting);
        } else {
            return Err(Refusal::Backpressure.into());
        }
        Ok(())
    }

    pub(crate) fn continue_requests(&mut self) {
        for (id, peer, until) in core::mem::take(&mut self.requests.retry_dials) {
            let linked = peer.address == self.address()
                || self.links.has(&peer.address)
                || peer.relays().any(|relay| self.links.has(&relay.address));
            if linked || until <= self.now {
                self.reply_linked(id, linked);
            } else {
                self.requests.retry_dials.push((id, peer, until));
            }
        }
        self.continue_anchors();
    }

    pub(crate) fn reply_done(&mut self, id: RequestId, result: Result<(), RequestError>) {
        self.reply(id, result.map(|()| done(true)));
    }

    pub(crate) fn reply_linked(&mut self, id: RequestId, linked: bool) {
        self.reply(id, Ok(done(linked)));
    }
}
