//! Carries out the engine's outputs.

use std::net::SocketAddr;
use std::time::Duration;

use tom_core::time::Instant;
use tom_engine::api::reply::{Accepted, Connected};
use tom_engine::api::request::StreamClose;
use tom_engine::api::{Event, Reply, RequestError, RequestId};
use tom_engine::{FileJob, LinkEvent, Output, Transmit};
use tom_quinn::{LinkId, SendOutcome};

use super::{Command, Pump};
use crate::event::Broadcast;
use crate::flavour::ROUTER;
use crate::sending::is_settled;
use crate::{Address, Message, Peer, TcpFallback, bootstrap};

const LONGEST_PACKET: usize = 1_500;

impl Pump {
    /// Drains all outputs. The results of sends are fed back at once.
    pub(super) fn drain(&mut self) {
        while let Some(output) = self.engine.poll() {
            if !self
                .air
                .as_mut()
                .is_some_and(|air| air.takes(self.now, &output))
            {
                self.carry_out(output);
            }
        }
        self.follow_links();
    }

    #[allow(clippy::wildcard_enum_match_arm, reason = "the rest is for the media")]
    fn carry_out(&mut self, output: Output) {
        match output {
            Output::Transmit(transmit) => self.transmit(transmit),
            Output::Message(message) => {
                self.inbox.put(Message::new(message, self.commands.clone()))
            }
            Output::Event(event) => self.notify(event),
            Output::Broadcast {
                payload, neighbour, ..
            } => {
                let _nobody_listens = self.broadcasts.send(Broadcast {
                    bytes: payload,
                    neighbour,
                });
            }
            Output::Reply { id, result, .. } => {
                self.answer(id, result);
            }
            Output::Accepted { id, result, .. } => {
                if let Some(sender) = self.senders.remove(&id) {
                    self.answer_sender(sender, result);
                }
            }
            Output::File(job) if !ROUTER => self.run_file_job(job),
            Output::Store {
                key,
                version,
                expires,
                bytes,
                may_linger,
                ..
            } => self.write_record(key, version, expires, &bytes, may_linger),
            Output::Forget(key) if self.outcomes.defers_removal(key) => {}
            Output::Forget(key) => self.store.iter().for_each(|store| store.remove(key)),
            Output::Load(key) => self.store.iter().for_each(|store| store.load(key)),
            Output::Contacts(text) => self.bootstrap.save_contacts(Some(text)),
            Output::Resolve(peer) => self.resolve(peer),
            Output::SearchLan => {
                self.bootstrap
                    .search_lan(self.engine.address(), self.media.local_addr(), false)
            }
            #[cfg(feature = "dht")]
            Output::ReadSlot { slot, .. } => self.bootstrap.use_slot(slot, None),
            #[cfg(feature = "dht")]
            Output::WriteSlot { slot, record, .. } => self.bootstrap.use_slot(slot, Some(record)),
            other => self.drive_media(other),
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "`carry_out` has the rest")]
    fn drive_media(&mut self, output: Output) {
        match output {
            Output::Check {
                socket,
                remote,
                bytes,
                ..
            } => self.media.check(socket, remote, &bytes, &self.engine),
            Output::Connect {
                peer,
                socket,
                remote,
                ..
            } => {
                tracing::debug!(%peer, socket = socket.0, %remote, "a check got through");
                self.media.connect(&peer, socket, remote);
            }
            Output::Close(link) => {
                self.send_receipts(link);
                self.media.close(LinkId(link.0));
            }
            Output::Dial { peer, addrs, .. } if self.media.socks().is_some() => {
                self.skip_udp_dial(peer, &addrs);
            }
            Output::Dial {
                peer,
                addrs,
                upgrade,
                ..
            } => {
                tracing::debug!(%peer, ?addrs, upgrade, "dialling");
                if let Err(why) = self.media.dial(&peer, addrs) {
                    self.engine
                        .link_event(self.now, LinkEvent::DialFailed(peer, why.to_string()));
                }
            }
            Output::DialStream { peer, addrs, .. } => self.media.dial_stream(peer, addrs),
            Output::Keep { peer, addrs, .. } => self.media.keep(&peer, addrs),
            Output::KeepAlive { link, interval, .. } => {
                let interval = interval.map(|span| Duration::from_millis(span.as_millis()));
                self.media.relax(LinkId(link.0), interval);
            }
            _ => {}
        }
    }

    /// Behind a proxy, UDP fails at once. The engine then tries a stream, and passes this reason on only if it cannot.
    fn skip_udp_dial(&mut self, peer: Address, addrs: &[SocketAddr]) {
        let has_target = addrs.iter().any(|addr| TcpFallback::Any.covers(*addr));
        // For a kept peer the failure would be final, although its next stream is due soon.
        if !has_target || !self.engine.is_kept(&peer) {
            let why = "none of its addresses can be dialled through the proxy now";
            self.engine
                .link_event(self.now, LinkEvent::DialFailed(peer, why.into()));
        }
    }

    fn answer(&mut self, id: RequestId, result: Result<Reply, RequestError>) {
        let unread = match self.callers.remove(&id) {
            Some(caller) => caller.send(result).err(),
            None => Some(result),
        };
        // Nobody else would close it.
        if let Some(Ok(
            Reply::Accepted(Accepted { stream, .. }) | Reply::Connected(Connected { stream, .. }),
        )) = unread
        {
            let _drained_just_now = self
                .engine
                .request(self.now, StreamClose::new(stream).into());
        }
    }

    fn run_file_job(&self, job: FileJob) {
        let commands = self.commands.clone();
        tokio::task::spawn_blocking(move || {
            let answer = tom_host::take_file_steps(job.steps);
            let done =
                move |pump: &mut Self| pump.engine.file_job_done(pump.now, job.ticket, answer);
            if let Some(commands) = commands.upgrade() {
                let _ended = commands.blocking_send(Command::Run(Box::new(done)));
            }
        });
    }

    fn transmit(&mut self, transmit: Transmit) {
        let link = transmit.link;
        if transmit.early {
            return self.media.send_early(LinkId(link.0), &transmit.bytes);
        }
        if self.receipts.should_wait(self.now, link, &transmit.bytes) {
            return self.receipts.hold(self.now, link, transmit);
        }
        self.send_receipts(link);
        self.hand_to_link(transmit);
    }

    fn send_receipts(&mut self, link: tom_core::api::LinkId) {
        while let Some(transmit) = self.receipts.take_for(link) {
            self.hand_to_link(transmit);
        }
    }

    pub(super) fn send_due_receipts(&mut self, now: Instant) {
        while let Some(link) = self.receipts.due_link(now) {
            self.send_receipts(link);
            self.drain();
        }
    }

    fn hand_to_link(&mut self, transmit: Transmit) {
        match self.media.send(LinkId(transmit.link.0), &transmit.bytes) {
            SendOutcome::Queued => self.report_window(&transmit),
            SendOutcome::Blocked => self.engine.blocked(transmit),
            SendOutcome::Gone | SendOutcome::TooLong => self.engine.lost(&transmit),
        }
    }

    /// Only long datagrams come in bulk, and asking costs a lock.
    fn report_window(&mut self, transmit: &Transmit) {
        if transmit.bytes.len() > LONGEST_PACKET
            && let Some(window) = self.media.window(LinkId(transmit.link.0))
        {
            let event = LinkEvent::Window(transmit.link, window);
            self.engine.link_event(self.now, event);
        }
    }

    fn resolve(&self, peer: Peer) {
        let commands = self.commands.clone();
        let is_proxied = self.media.socks().is_some();
        crate::spawn(async move {
            let found = if is_proxied {
                bootstrap::leave_to_proxy(&peer)
            } else {
                bootstrap::resolve(&peer).await
            };
            // Held only now, so that a slow resolver does not keep the node alive.
            if let Some(commands) = commands.upgrade() {
                let resolved = move |pump: &mut Self| {
                    let addrs: Vec<_> = found.iter().map(|(addr, _)| *addr).collect();
                    pump.media.note_hosts(peer.address, found);
                    pump.engine.resolved(pump.now, &peer, &addrs);
                };
                let _ended = Command::run(&commands, resolved).await;
            }
        });
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others only concern the application"
    )]
    pub(super) fn notify(&mut self, event: Event) {
        match &event {
            Event::Message { id, state, .. } if is_settled(state.0) => {
                self.on_settled(*id, state.0)
            }
            Event::Message { id, state, .. } => {
                if let Some(watched) = self.watched.get(id) {
                    watched.report(|progress| progress.state = state.0);
                }
            }
            Event::Kept { id, holders, .. } => {
                if let Some(watched) = self.watched.get(id) {
                    watched.report(|progress| progress.holders = *holders);
                }
            }
            Event::Unreachable { peer, reason, .. } if self.engine.is_kept(&peer.0) => {
                tracing::warn!(%peer, "no link yet, and the node goes on trying; {reason}");
            }
            Event::TableFull {
                table, capacity, ..
            } => tracing::warn!(
                "the table {table} has used most of its {capacity} entries, so the node may refuse or evict some"
            ),
            Event::Slowed { peer, .. } => tracing::warn!(
                %peer,
                "a stranger is slowed, since many of its messages are unread: read them, give it a name, or run the node \
                 with --no-slow-strangers"
            ),
            Event::PublisherShut {
                publisher, issuer, ..
            } if !crate::flavour::ROUTER => tracing::warn!(
                "the publisher {publisher} is shut out, because a revocation may have been lost: if the topic's owner has \
                 revoked nobody, run `tom grants --confirm {issuer}`"
            ),
            Event::Retired { address, .. } if !crate::flavour::ROUTER => tracing::warn!(
                "the key {address} is retired, since it was lost or stolen; `tom retired` lists such keys"
            ),
            Event::StoreFails => self.store_fails = true,
            Event::StoreWorks => self.store_fails = false,
            Event::NoHome { .. } => tracing::warn!(
                "no home found, since the nodes that can be dialled are full: messages still arrive, but broadcasts do not"
            ),
            Event::Twin { by, .. } => tracing::warn!(
                neighbour = %by,
                "another node runs with this one's identity, and gets part of its messages: end one of them"
            ),
            Event::NoPrekey { peer, .. } => tracing::warn!(
                %peer,
                "a message is sealed to this peer's lasting key, since it has been away too long or has no short-lived one: \
                 whoever records it and later steals that key can read it"
            ),
            Event::Bug { bug, .. } => tracing::error!(
                ?bug,
                "a rule inside the engine did not hold; please report it"
            ),
            _ => {}
        }
        let _nobody_listens = self.events.send(event);
    }
}
