//! The application's commands, and how the pump carries them out.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use tokio::sync::{mpsc, oneshot};
use tom_core::api::Outgoing;
use tom_core::time::Span;
use tom_core::wire::MessageId;
use tom_engine::Acceptance;
use tom_engine::api::{Reply, Request, RequestError, RequestId};
use tom_quinn::LinkId;

use super::Pump;
use crate::media::Socks;
use crate::message::{Confirmed, Taken};
use crate::progress::{self, Watcher};
use crate::status::{LinkStatus, Report};
use crate::store::Store;
use crate::{Error, LinkTransport};

/// A message to send. It has a channel of its own, since it may wait for room.
#[derive(Debug)]
pub(crate) struct SendRequest {
    pub(crate) message: crate::Outgoing,
    pub(crate) reply: Sender,
}

/// Somebody who waits for a message to be accepted.
pub(crate) type Sender = oneshot::Sender<Result<(MessageId, Watcher), RequestError>>;
pub(super) type Caller = oneshot::Sender<Result<Reply, RequestError>>;

/// Counts the requests in this process whose callers have stopped waiting. Thousands of others may still wait, so a
/// pump looks through its own only when this has changed.
static ABANDONED: AtomicUsize = AtomicUsize::new(0);

struct Unanswered;

impl Drop for Unanswered {
    fn drop(&mut self) {
        ABANDONED.fetch_add(1, Ordering::Release);
    }
}

pub(crate) enum Command {
    Call(Request, Caller),
    Run(Box<dyn FnOnce(&mut Pump) + Send>),
    Shutdown(oneshot::Sender<()>),
}

impl Command {
    pub(crate) async fn ask<T>(
        to: &mpsc::Sender<Self>,
        make: impl FnOnce(oneshot::Sender<T>) -> Self,
    ) -> Result<T, Error> {
        let (reply, answer) = oneshot::channel();
        to.send(make(reply)).await.map_err(|_| Error::Stopped)?;
        answer.await.map_err(|_| Error::Stopped)
    }

    pub(crate) async fn call(to: &mpsc::Sender<Self>, request: Request) -> Result<Reply, Error> {
        // It is dropped after the answer's receiver, which the pump then finds closed.
        let unanswered = Unanswered;
        let answer = Self::ask(to, |caller| Self::Call(request, caller)).await;
        std::mem::forget(unanswered);
        Ok(answer??)
    }

    /// Runs a function in the pump's task.
    pub(crate) async fn run<T: Send + 'static>(
        to: &mpsc::Sender<Self>,
        function: impl FnOnce(&mut Pump) -> T + Send + 'static,
    ) -> Result<T, Error> {
        Self::ask(to, |reply| {
            Self::Run(Box::new(|pump| _ = reply.send(function(pump))))
        })
        .await
    }
}

impl Pump {
    /// Whether the application sends one message at a time, and the next can be accepted at once.
    pub(super) fn expects_lone_message(&self) -> bool {
        self.last_message_was_alone && self.has_last_message_ended() && !self.is_behind()
    }

    /// Older messages do not count: one to an absent peer can wait for a day.
    fn has_last_message_ended(&self) -> bool {
        self.last_message
            .is_none_or(|id| !self.watched.contains_key(&id))
    }

    pub(super) fn send(&mut self, SendRequest { message, reply }: SendRequest) {
        if reply.is_closed() {
            return;
        }
        if let Some(peer) = message.peer
            && peer.address != self.engine.address()
            && let Err(error) = self.engine.join_as(*peer, message.manner)
        {
            return self.answer_sender(reply, Err(error));
        }
        self.last_message_was_alone = self.has_last_message_ended();
        let span =
            |life: Duration| Span::from_millis(u64::try_from(life.as_millis()).unwrap_or(u64::MAX));
        let outgoing = Outgoing::new(message.to, &message.bytes)
            .lifetime(message.lifetime.map(span))
            .class(message.class)
            .trace(message.trace)
            .policy(message.policy);
        match self
            .engine
            .send_or_wait_as(self.now, message.port, message.manner, outgoing)
        {
            Ok(Acceptance::Now(id)) => self.answer_sender(reply, Ok(id)),
            Ok(Acceptance::Later(id)) => _ = self.senders.insert(id, reply),
            Err(error) => self.answer_sender(reply, Err(error)),
        }
    }

    pub(super) fn answer_sender(
        &mut self,
        sender: Sender,
        result: Result<MessageId, RequestError>,
    ) {
        let id = match result {
            Ok(id) => id,
            Err(error) => {
                let _may_have_gone = sender.send(Err(error));
                return;
            }
        };
        let (progress, watching) = progress::channel();
        self.watched.insert(id, progress);
        self.last_message = Some(id);
        // A message is accepted only once it would survive a crash. Spec DRV-30.
        self.on_durable.push(Box::new(move |durable| {
            _ = sender.send(durable.map(|()| (id, watching)));
        }));
    }

    /// A message whose sender has stopped waiting for room must not leave later.
    pub(super) fn cancel_abandoned_sends(&mut self) {
        for (id, _) in self.senders.extract_if(.., |_, sender| sender.is_closed()) {
            self.engine.cancel(id);
        }
    }

    /// The application has confirmed messages: their senders wait for the proofs.
    pub(super) fn confirm_all(&mut self, confirmed: &mut Vec<Confirmed>) {
        if confirmed.is_empty() {
            return;
        }
        self.drain();
        let ids: Vec<_> = confirmed.iter().map(|message| message.id).collect();
        for Confirmed { id, how } in confirmed.drain(..) {
            let _may_have_expired = match how {
                Taken::Handled => self.engine.confirm_handled(self.now, id),
                Taken::InMemory | Taken::ForGood(_) => self.engine.confirm(self.now, id),
            };
            if let Taken::ForGood(gone) = how {
                self.on_confirmed
                    .push(Box::new(move |durable| _ = gone.send(durable)));
            }
        }
        self.drain_confirmations();
        self.note_taken(&ids);
    }

    pub(super) fn command(&mut self, command: Command) {
        // A message among the outputs would count neither for the engine nor for the inbox.
        self.drain();
        match command {
            Command::Call(request, caller) => {
                self.cancel_abandoned_requests();
                match self.request(request) {
                    Ok(id) => {
                        if caller.is_closed() {
                            // The search above could not find it yet.
                            drop(Unanswered);
                        }
                        self.callers.insert(id, caller);
                    }
                    Err(error) => _ = caller.send(Err(error)),
                }
            }
            Command::Run(function) => function(self),
            Command::Shutdown(reply) => self.shutdown = Some(reply),
        }
    }

    fn request(&mut self, request: Request) -> Result<RequestId, RequestError> {
        #[cfg(feature = "names")]
        if let Some(file) = self.names.as_mut().filter(|_| !crate::flavour::ROUTER) {
            return file.request(&mut self.engine, self.now, request);
        }
        Ok(self.engine.request(self.now, request)?)
    }

    pub(super) fn cancel_abandoned_requests(&mut self) {
        let abandoned = ABANDONED.load(Ordering::Acquire);
        if std::mem::replace(&mut self.abandoned, abandoned) == abandoned {
            return;
        }
        for (id, _) in self.callers.extract_if(.., |_, caller| caller.is_closed()) {
            self.engine.cancel(id);
        }
    }

    pub(crate) fn report(&mut self) -> Report {
        let since = |start| Duration::from_millis(self.now.since(start).as_millis());
        let links = self.engine.links().map(|(id, link)| {
            let (id, peer, remote, dialed) = (LinkId(id.0), link.peer, link.remote, link.dialed);
            let status = LinkStatus {
                peer,
                remote,
                dialed,
                age: since(link.since),
                rtt: self.media.rtt(id),
            };
            let transport = LinkTransport {
                kind: link.transport,
                ..self.media.transport(id)
            };
            (status, transport)
        });
        let (links, transports) = links.unzip();
        let candidates = self.engine.candidates().to_vec();
        let twin = self.engine.twin();
        let store = self.store_state();
        let uptime = since(self.engine.started());
        let (queues, unread) = (self.engine.queues(), self.engine.unread_in_store());
        let core = self.engine.core();
        let name = core.settings().open.and_then(|open| open.name);
        Report {
            address: *core.public(),
            name: name.map(|name| name.as_str().to_owned()),
            listen: self.media.local_addr(),
            noise: self.media.noise_addr(),
            uptime,
            links,
            transports,
            tcp: self.media.tcp_addrs().to_vec(),
            proxy: self.media.socks().map(|socks| socks.proxy),
            proxy_fails: self.media.socks().is_some_and(Socks::fails),
            proxy_error: self.media.socks().and_then(Socks::last_error),
            candidates,
            reachability: self.addresses.report(core.nat()),
            waiting: self.inbox.waiting() + unread,
            queues,
            store,
            store_error: self.store.as_ref().and_then(Store::error),
            store_damage: self.store.as_ref().and_then(Store::damage),
            copied: self.store.as_ref().is_some_and(Store::may_have_a_twin),
            twin,
            clock_ahead: core.clock_ahead(),
            vitals: core.network_status(),
            role: core.role(),
            score: core.score(),
            vital_signs: core.vital_signs(),
            stats: core.stats().clone(),
            tables: core.table_usage().collect(),
            radio: self.air.as_ref().map(|air| air.status(self.now)),
        }
    }
}
