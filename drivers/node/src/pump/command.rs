//! The application's requests, and how the pump carries them out.

use std::net::SocketAddr;

use tokio::sync::{oneshot, watch};
use tom_core::api::{self, DeliveryId, Input, MessageState, Outgoing, Verdict};
use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::report::{MessagePath, PeerInfo};
use tom_core::time::Span;
use tom_core::wire::{Class, Handle, MessageId};

use super::{Pump, anchors};
use crate::sending::Progress;
use crate::status::{LinkStatus, Report, Waiting};
use crate::store::Store;

/// A message to send.
#[derive(Debug)]
pub(crate) struct Post {
    pub(crate) to: PublicKey,
    pub(crate) bytes: Vec<u8>,
    pub(crate) lifetime: Option<Span>,
    pub(crate) class: Class,
    pub(crate) trace: bool,
    pub(crate) reply: oneshot::Sender<Result<Posted, Refusal>>,
}

/// A message the engine has accepted.
#[derive(Debug)]
pub(crate) struct Posted {
    pub(crate) id: MessageId,
    pub(crate) progress: watch::Receiver<Progress>,
}

/// How a dial request ended with a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Linked {
    /// There was one.
    Already,
    /// It has come up.
    Now,
}

/// The application's requests, other than sending.
#[derive(Debug)]
pub(crate) enum Command {
    Read {
        from: PublicKey,
        id: DeliveryId,
        reply: oneshot::Sender<Result<(), Refusal>>,
    },
    Path {
        id: MessageId,
        reply: oneshot::Sender<Option<MessagePath>>,
    },
    RadioWait {
        id: MessageId,
        reply: oneshot::Sender<Option<std::time::Duration>>,
    },
    Status {
        reply: oneshot::Sender<Report>,
    },
    Outbox {
        reply: oneshot::Sender<Vec<Waiting>>,
    },
    Peers {
        reply: oneshot::Sender<Vec<PeerInfo>>,
    },
    Recall {
        id: MessageId,
        reply: oneshot::Sender<Result<(), Refusal>>,
    },
    LookUp {
        handle: Handle,
        reply: oneshot::Sender<Result<(), Refusal>>,
    },
    ReadAnchor {
        of: PublicKey,
        reply: anchors::Reader,
    },
    SetAnchor {
        state: [u8; 32],
        reply: anchors::Setter,
    },
    Keep {
        peer: PublicKey,
        addrs: Vec<SocketAddr>,
        reply: Option<oneshot::Sender<bool>>,
    },
    /// Dial once, unless there is a link.
    Dial {
        peer: PublicKey,
        addrs: Vec<SocketAddr>,
        /// Notified when there is a link, dropped when the dial has failed.
        ended: oneshot::Sender<Linked>,
    },
    /// End the link that this node dialled, once it is no longer needed.
    Leave {
        peer: PublicKey,
    },
    Shutdown {
        reply: oneshot::Sender<()>,
    },
}

impl Pump {
    /// Sends in order: while one waits for room, those behind it do too.
    pub(super) fn send_in_turn(&mut self) {
        while let Some(post) = self.backlog.pop_front() {
            if post.reply.is_closed() {
                continue;
            }
            if let Some(post) = self.send(post) {
                self.backlog.push_front(post);
                return;
            }
        }
    }

    /// Gives the message back when there is no room for it now.
    fn send(&mut self, post: Post) -> Option<Post> {
        let send = Outgoing::new(post.to, &post.bytes)
            .lifetime(post.lifetime)
            .class(post.class)
            .trace(post.trace);
        let verdict = self.insist(|| Input::Command(api::Command::Send(send)));
        match verdict {
            Verdict::Accepted(Some(id)) => {
                self.written_to(post.to);
                let (progress, watching) = watch::channel(Progress {
                    state: MessageState::Pending,
                    holders: 0,
                });
                self.watched.insert(id, progress);
                // A message is accepted only once it would survive a crash. Spec DRV-30.
                self.tell.push(Box::new(move || {
                    let _ = post.reply.send(Ok(Posted {
                        id,
                        progress: watching,
                    }));
                }));
            }
            // Room appears when a message settles. The caller decides how long to wait.
            Verdict::Refused(Refusal::Full(_) | Refusal::Backpressure) => return Some(post),
            Verdict::Refused(refusal) => {
                let _ = post.reply.send(Err(refusal));
            }
            Verdict::Accepted(None) | Verdict::Dropped(_) => {
                tracing::error!(?verdict, "the engine gave a send no id; please report it");
            }
        }
        None
    }

    /// Gives the engine a command, or returns why it was refused.
    pub(super) fn order(&mut self, command: api::Command<'_>) -> Result<(), Refusal> {
        match self.insist(|| Input::Command(command)) {
            Verdict::Refused(refusal) => Err(refusal),
            Verdict::Accepted(_) | Verdict::Dropped(_) => Ok(()),
        }
    }

    pub(super) fn command(&mut self, command: Command, end: &mut Option<oneshot::Sender<()>>) {
        match command {
            Command::Read { from, id, reply } => {
                let _ = reply.send(self.order(api::Command::Read { from, id }));
            }
            Command::Path { id, reply } => {
                let _ = reply.send(self.node.message_path(id));
            }
            Command::RadioWait { id, reply } => {
                let _ = reply.send(self.radio_wait(id));
            }
            Command::Status { reply } => {
                let _ = reply.send(self.status());
            }
            Command::Outbox { reply } => {
                let _ = reply.send(Waiting::all(
                    self.node.unsettled(),
                    &self.before,
                    self.time(),
                ));
            }
            Command::Peers { reply } => {
                let _ = reply.send(self.node.known_peers());
            }
            Command::Recall { id, reply } => {
                let _ = reply.send(self.order(api::Command::Recall(id)));
            }
            Command::LookUp { handle, reply } => {
                let _ = reply.send(self.order(api::Command::LookUp(handle)));
            }
            Command::ReadAnchor { of, reply } => self.read_anchor(of, reply),
            Command::SetAnchor { state, reply } => self.set_anchor(state, reply),
            Command::Keep { peer, addrs, reply } => {
                let kept = if self.pinned.get(&peer) == Some(&addrs) {
                    true
                } else {
                    let kept = self.media.keep(self.now, &peer, addrs.clone());
                    if kept {
                        self.pinned.insert(peer, addrs);
                    }
                    kept
                };
                if let Some(reply) = reply {
                    let _ = reply.send(kept);
                }
            }
            Command::Dial { peer, addrs, ended } => {
                if self.links.has(&peer) {
                    let _ = ended.send(Linked::Already);
                } else if self.media.dial(self.now, &peer, addrs) {
                    self.dialling.insert(peer, ended);
                }
            }
            Command::Leave { peer } => self.rest.leave(peer, self.now),
            Command::Shutdown { reply } => *end = Some(reply),
        }
    }

    fn status(&mut self) -> Report {
        let name = self.node.settings().open.and_then(|open| open.name);
        let vitals = self.node.network_status();
        let links = self.links.iter().map(|(link, live)| LinkStatus {
            peer: live.peer,
            remote: live.remote,
            dialed: live.dialed,
            age: std::time::Duration::from_millis(self.now.since(live.since).as_millis()),
            rtt: self.media.rtt(*link),
        });
        let transports = self.links.iter().map(|(id, _)| self.media.transport(*id));
        Report {
            address: *self.node.public(),
            name: name.map(|name| name.as_str().to_owned()),
            listen: self.media.local_addr(),
            noise: self.media.noise_addr(),
            uptime: std::time::Duration::from_millis(self.now.since(self.started).as_millis()),
            links: links.collect(),
            transports: transports.collect(),
            tcp: self.media.tcp_addrs().to_vec(),
            candidates: self.links.candidates().to_vec(),
            reachability: self.addresses.report(self.node.nat()),
            waiting: self.inbox.waiting(),
            store: self.store_state(),
            copied: self.store.as_ref().is_some_and(Store::was_copied),
            twin: self.twin,
            clock_ahead: self.node.clock_ahead(),
            vitals,
            role: self.node.role(),
            score: self.node.score(),
            vital_signs: self.node.vital_signs(),
            stats: self.node.stats().clone(),
            tables: self.node.table_usage().collect(),
            radio: self.air.as_ref().map(|air| air.status(self.now)),
        }
    }
}
