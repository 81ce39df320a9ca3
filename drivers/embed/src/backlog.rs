//! Inputs that must not be lost wait here until the node has room for them. Spec DRV-22.

use std::net::SocketAddr;

use tom_core::api::{DeliveryId, Input, LinkEvent, LinkId, RecordKey};
use tom_host::candidate_list;
use tom_smol::endpoint::Event;

use crate::{Engine, Error};

/// With this many waiting inputs, the caller must poll first. It is twice the node's longest output queue, so
/// a caller that answers each output once stays below it.
const CAPACITY: usize = 16_384;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Feedback {
    Link(Event),
    Moved(LinkId, SocketAddr),
    Taken(DeliveryId),
    Stored {
        key: RecordKey,
        version: u32,
        ok: bool,
    },
}

impl Engine {
    /// Feeds the caller's answer now or later.
    pub(crate) fn report(&mut self, feedback: Feedback) -> Result<(), Error> {
        if self.backlog.len() >= CAPACITY {
            return Err(Error::Busy);
        }
        self.backlog.push_back(feedback);
        self.catch_up();
        Ok(())
    }

    /// Feeds waiting inputs and link events in order. Returns false if some must wait for a poll.
    pub(crate) fn catch_up(&mut self) -> bool {
        // All records come before any other input. Spec DRV-16.
        if self.restoring.is_some() {
            return true;
        }
        loop {
            let next = self.backlog.pop_front();
            let Some(next) = next.or_else(|| self.links.event().map(Feedback::Link)) else {
                return true;
            };
            if self.feed(next) == Err(Error::Busy) {
                self.backlog.push_front(next);
                return false;
            }
        }
    }

    fn feed(&mut self, feedback: Feedback) -> Result<(), Error> {
        match feedback {
            Feedback::Link(event) => self.link_event(event),
            Feedback::Moved(link, remote) => {
                self.remotes.entry(link).and_modify(|known| *known = remote);
                let observed = &candidate_list(&[remote]);
                self.input(Input::Moved { link, observed })
            }
            Feedback::Taken(id) => self.input(Input::Taken(id)),
            Feedback::Stored { key, version, ok } => {
                self.input(Input::Persisted { key, version, ok })
            }
        }
    }

    fn link_event(&mut self, event: Event) -> Result<(), Error> {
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
                match self.input(Input::Link(up)) {
                    Ok(()) => _ = self.remotes.insert(link, remote),
                    Err(Error::Busy) => return Err(Error::Busy),
                    Err(_) => self.links.close(self.now, link),
                }
            }
            Event::Down { link } if self.remotes.contains_key(&link) => {
                self.input(Input::Link(LinkEvent::Down { link }))?;
                self.remotes.remove(&link);
            }
            Event::DialFailed { peer } => {
                self.input(Input::Link(LinkEvent::DialFailed { peer }))?
            }
            // No link ever blocks: the node is polled only while no packet waits.
            Event::Down { .. } | Event::Writable { .. } => {}
        }
        Ok(())
    }
}
