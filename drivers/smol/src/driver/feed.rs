//! Turns events into inputs for the engine.

use std::net::SocketAddr;

use tom_core::api::{self, Check, DeliveryId, Input, LinkEvent, LinkId, SocketId, Verdict};
use tom_core::error::Refusal;
use tom_core::wire::punch::is_check;
use tom_host::candidate_list;

use super::Driver;
use crate::client::{Order, Post, Status};
use crate::endpoint::{Datagram, Event};
use crate::socket::Intake;

impl Driver {
    /// Reads the listener and one extra socket once; false when there was nothing.
    pub(super) fn read(&mut self) -> bool {
        let mut intake = std::mem::take(&mut self.intake);
        let some = self.socket.get_ref().receive(&mut intake);
        if some {
            self.feed(SocketId::LISTENER, &mut intake);
        }
        let extra = self
            .extras
            .read(|extra| extra.get_ref().receive(&mut intake).then_some(()));
        if let Some((socket, ())) = extra {
            self.feed(SocketId(socket), &mut intake);
        }
        self.intake = intake;
        some || extra.is_some()
    }

    fn feed(&mut self, socket: SocketId, intake: &mut Intake) {
        self.links.hurry(intake.is_full());
        for (mut path, bytes) in intake.packets() {
            let Some(remote) = self.nat64.translator.inbound(path.remote) else {
                continue;
            };
            path.remote = remote;
            if is_check(bytes) {
                let check = Check {
                    socket,
                    remote,
                    bytes,
                };
                self.engine.handle_input(self.now, Input::Check(check));
                self.drain();
            } else if self.extras.routes.admit(socket.0, remote) {
                let datagram = self.links.receive(self.now, path, bytes);
                // Its link may have come up with it.
                self.link_events();
                if let Some(Datagram { link, bytes }) = datagram {
                    self.follow(link, remote);
                    self.engine
                        .handle_input(self.now, Input::Datagram { link, bytes });
                }
            }
        }
    }

    /// Tells the engine if a neighbour has moved. Spec NAT-4.
    fn follow(&mut self, link: LinkId, remote: SocketAddr) {
        if let Some((_, known)) = self.peers.get_mut(&link)
            && std::mem::replace(known, remote) != remote
        {
            let observed = &candidate_list(&[remote]);
            self.insist(|| Input::Moved { link, observed });
        }
    }

    /// Feeds an input that must not be lost, draining outputs first if necessary. Spec DRV-22.
    pub(super) fn insist<'a>(&mut self, input: impl Fn() -> Input<'a>) -> Verdict {
        let verdict = self.engine.handle_input(self.now, input());
        if verdict != Verdict::Refused(Refusal::Backpressure) {
            return verdict;
        }
        self.drain();
        self.engine.handle_input(self.now, input())
    }

    pub(super) fn link_events(&mut self) {
        while let Some(event) = self.links.event() {
            match event {
                Event::Up {
                    link,
                    peer,
                    remote,
                    dialed,
                } => {
                    let size = |len| u32::try_from(len).unwrap_or(u32::MAX);
                    let up = LinkEvent::Up {
                        link,
                        peer,
                        mtu: size(self.links.config().mtu()),
                        max_frame: size(self.links.config().max_frame()),
                        dialed,
                        observed: &candidate_list(&[remote]),
                    };
                    match self.insist(|| Input::Link(up)) {
                        Verdict::Accepted(_) => {
                            self.peers.insert(link, (peer, remote));
                        }
                        Verdict::Refused(_) | Verdict::Dropped(_) => {
                            self.links.close(self.now, link);
                        }
                    }
                }
                Event::Down { link } => self.down(link),
                Event::Writable { link } => {
                    self.insist(|| Input::Link(LinkEvent::Writable { link }));
                }
                Event::DialFailed { peer } => {
                    self.insist(|| Input::Link(LinkEvent::DialFailed { peer }));
                }
            }
        }
    }

    fn down(&mut self, link: LinkId) {
        // One the engine refused or closed it has forgotten.
        if self.peers.remove(&link).is_some() {
            self.insist(|| Input::Link(LinkEvent::Down { link }));
        }
    }

    /// Confirms a message, so that its sender gets the proof.
    pub(super) fn taken(&mut self, id: DeliveryId) {
        self.insist(|| Input::Taken(id));
    }

    pub(super) fn order(&mut self, order: Order) {
        match order {
            Order::Send(post) => {
                if let Some(post) = self.send(post) {
                    self.held.push_back(post);
                }
            }
            Order::Status(reply) => {
                let links = self.peers.iter();
                let links =
                    links.filter_map(|(link, (peer, _))| Some((*peer, self.links.remote(*link)?)));
                let status = Status {
                    links: links.collect(),
                    peers: self.links.peers(),
                    stats: self.engine.stats().clone(),
                };
                let _nobody_waits = reply.try_send(status);
            }
        }
    }

    /// Sends held messages in order, and stops at the first that finds no room.
    pub(super) fn send_held(&mut self) {
        while let Some(post) = self.held.pop_front() {
            if let Some(post) = self.send(post) {
                return self.held.push_front(post);
            }
        }
    }

    /// Gives the message back when there is no room for it now.
    fn send(&mut self, post: Post) -> Option<Post> {
        let send = api::Outgoing::new(post.to, &post.bytes);
        match self.insist(|| Input::Command(api::Command::Send(send))) {
            Verdict::Accepted(Some(id)) => {
                self.watched.insert(id, post.settled);
            }
            // Room comes when something settles; whoever sends waits as long as they like.
            Verdict::Refused(Refusal::Full(_) | Refusal::Backpressure) => return Some(post),
            Verdict::Refused(refusal) => {
                let _nobody_waits = post.settled.try_send(Err(refusal));
            }
            // Neither happens to a command; whoever waits sees the end of its channel.
            Verdict::Accepted(None) | Verdict::Dropped(_) => {}
        }
        None
    }
}
