//! The end of a dial, and who is told.

use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::api::{Input, LinkEvent};
use tom_core::identity::{Keys, PublicKey};

use super::{Attempt, CAPACITY, Purpose, RESOLVE_INTERVAL, Style};
use crate::api::{Event, Reply, RequestError};
use crate::base::Base;
use crate::join::Motive;
use crate::links::Network;
use crate::sorted::SortedSet;
use crate::{Link, Output, Peer, TransportKind};

/// Returns whether the key is new. A full set forgets one, which costs only a needless dial or report.
fn insert_bounded(set: &mut SortedSet<PublicKey>, key: PublicKey) -> bool {
    if set.len() >= CAPACITY && !set.contains(&key) {
        set.pop_first();
    }
    set.insert(key)
}

impl<K: Keys> Network<K> {
    pub(crate) fn dial_succeeded(&mut self, base: &mut Base<K>, link: &Link) {
        let peer = link.peer;
        self.links.cut_off.found(&peer);
        let fallback = self.dialer.fallbacks.remove(&peer);
        self.dialer.reported.remove(&peer);
        self.dialer.may_lack_udp = link.dialed && !link.transport.is_udp();
        if link.transport != TransportKind::Noise {
            insert_bounded(&mut self.dialer.speak_transport, peer);
            if let Some(noise) = &mut self.noise {
                noise.endpoint.abandon(&peer);
            }
        } else if self.dialer.transport.is_some()
            && link.dialed
            && (fallback.is_some_and(|second| second.style != Style::Meeting)
                || self.is_kept(&peer))
        {
            // The peer may have started between the transport's last try and that of Noise.
            base.outputs.push(Output::Dial {
                peer,
                addrs: [link.remote].into(),
                upgrade: true,
            });
        }
        self.end_attempts(base, &peer, true);
    }

    pub(crate) fn transport_dial_failed(
        &mut self,
        base: &mut Base<K>,
        peer: PublicKey,
        reason: String,
    ) {
        self.dialer.speak_transport.remove(&peer);
        let fallback = self.dialer.fallbacks.remove(&peer);
        if self.links.has(&peer) {
            return;
        }
        match (self.dialer.kept.get(&peer), &mut self.noise) {
            (Some(kept), _) => self.fall_back_to_noise(base, peer, Style::Kept, kept.addrs.clone()),
            (None, Some(noise)) if fallback.is_some() => noise.endpoint.abandon(&peer),
            (None, _) => {}
        }
        self.dial_failed(base, peer, Some(reason));
    }

    pub(crate) fn noise_dial_failed(&mut self, base: &mut Base<K>, peer: PublicKey) {
        // Beside a transport, that one's failure ends the dial.
        if self.dialer.transport.is_none() {
            let reason = "no answer over Noise; the node is down, the address is stale, UDP is blocked on the way, \
                          or the node accepts only QUIC";
            self.dial_failed(base, peer, Some(reason.into()));
        }
    }

    /// This may run while an output of the core is carried out, so it must not drain the core. `reason` is `None` if
    /// there was no address to try.
    pub(super) fn dial_failed(
        &mut self,
        base: &mut Base<K>,
        peer: PublicKey,
        reason: Option<String>,
    ) {
        base.feed(Input::Link(LinkEvent::DialFailed { peer }));
        if let Some(reason) = reason {
            let asked = |attempt: &Attempt| {
                attempt.peer.address == peer && matches!(attempt.purpose, Purpose::Request(_))
            };
            self.report_unreachable(base, peer, reason, self.dialer.attempts.iter().any(asked));
            self.end_attempts(base, &peer, false);
        }
    }

    pub(super) fn report_unresolved(&mut self, base: &mut Base<K>, peer: &Peer, asked: bool) {
        let reason = if self.dialer.resolver {
            format!("no host name in `{}` resolves", peer.place)
        } else {
            format!(
                "`{}` has no IP address, and this node resolves no host names",
                peer.place
            )
        };
        self.report_unreachable(base, peer.address, reason, asked);
    }

    /// Tells the application once of a peer that it wants.
    fn report_unreachable(
        &mut self,
        base: &mut Base<K>,
        peer: PublicKey,
        reason: String,
        asked: bool,
    ) {
        let wanted = asked || self.is_kept(&peer) || self.seeker.is_friend(&peer);
        if wanted && !self.links.has(&peer) && insert_bounded(&mut self.dialer.reported, peer) {
            let peer = peer.into();
            base.outputs.emit(Event::Unreachable { peer, reason });
        }
    }

    /// Each `HOST:PORT` of the running dials to a peer, and whether a request waits for one of them.
    pub(crate) fn places_being_dialled(&self, peer: &PublicKey) -> (Vec<String>, bool) {
        let attempts = self.dialer.attempts.iter();
        let mut attempts = attempts.filter(|attempt| attempt.peer.address == *peer);
        let places = attempts.clone().flat_map(|attempt| attempt.peer.places());
        (
            places.map(Into::into).collect(),
            attempts.any(|attempt| matches!(attempt.purpose, Purpose::Request(_))),
        )
    }

    fn end_attempts(&mut self, base: &mut Base<K>, peer: &PublicKey, linked: bool) {
        let waits = |attempt: &mut Attempt| !attempt.resolving && attempt.peer.address == *peer;
        for attempt in self
            .dialer
            .attempts
            .extract_if(.., waits)
            .collect::<Vec<_>>()
        {
            // A new link to a stranger may end once the node has other neighbours.
            let searched = matches!(
                attempt.purpose,
                Purpose::Search(Motive::Missing | Motive::Absent | Motive::Visit | Motive::Listed)
            );
            if linked && searched && !self.seeker.is_friend(peer) {
                self.rest.mark_spare(*peer, base.now);
            }
            self.attempt_ended(base, &attempt.peer, attempt.purpose, linked);
        }
    }

    pub(super) fn attempt_ended(
        &mut self,
        base: &mut Base<K>,
        peer: &Peer,
        purpose: Purpose,
        linked: bool,
    ) {
        match purpose {
            Purpose::Search(motive) => self.seeker.dial_ended(peer, motive, linked, base.now),
            Purpose::Request(id) => base.outputs.reply(id, Ok(Reply::done(linked))),
            Purpose::Keep(Some(id)) => base.outputs.reply(id, Err(RequestError::TooManyPeers)),
            Purpose::Keep(None) => {
                if let Some(kept) = self.dialer.kept.get_mut(&peer.address) {
                    kept.resolve_at = Some(base.now.plus(RESOLVE_INTERVAL));
                }
            }
        }
        base.wake();
    }
}
