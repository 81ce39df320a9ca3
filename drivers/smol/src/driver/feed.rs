//! Turns events into inputs for the engine.

use tom_core::api::{self, DeliveryId, Input, LinkEvent, LinkId, Verdict};
use tom_core::error::Refusal;
use tom_core::wire::{Candidate, CandidateList};

use super::Driver;
use crate::client::{Order, Post, Status};
use crate::endpoint::Event;

impl Driver {
    /// Reads the socket once; false when there was nothing.
    pub(super) fn read(&mut self) -> bool {
        let mut intake = std::mem::take(&mut self.intake);
        let some = self.socket.get_ref().receive(&mut intake);
        if some {
            self.links.hurry(intake.is_full());
            for (path, packet) in intake.packets() {
                let datagram = self.links.receive(self.now, path, packet);
                // Its link may have come up with it.
                self.link_events();
                if let Some(datagram) = datagram {
                    let input = Input::Datagram {
                        link: datagram.link,
                        bytes: datagram.bytes,
                    };
                    self.engine.handle_input(self.now, input);
                }
            }
        }
        self.intake = intake;
        some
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
                    let mut observed = [0; 24];
                    let mut list = CandidateList::new();
                    let _room = list.push(Candidate::from(remote));
                    let len = list.emit(&mut observed).unwrap_or(0);
                    let size = |len| u32::try_from(len).unwrap_or(u32::MAX);
                    let up = LinkEvent::Up {
                        link,
                        peer,
                        mtu: size(self.links.config().mtu()),
                        max_frame: size(self.links.config().max_frame()),
                        dialed,
                        observed: observed.get(..len).unwrap_or_default(),
                    };
                    match self.insist(|| Input::Link(up)) {
                        Verdict::Accepted(_) => {
                            self.peers.insert(link, peer);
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
                    links.filter_map(|(link, peer)| Some((*peer, self.links.remote(*link)?)));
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
