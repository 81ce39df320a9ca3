//! Dials: host names, kept peers, and the choice between the driver's transport and Noise.
//!
//! Nothing says which link a peer speaks. So the driver's transport gets a head start, and Noise follows if it stays
//! silent. A Noise link that came up first is replaced if the transport answers after all. A node that roams tries Noise
//! first with those whom it meets. Spec: link-noise, "Beside QUIC".

mod outcome;

use alloc::{format, vec::Vec};
use core::net::SocketAddr;

use tom_core::api::{Command, Input, SocketId};
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};

use super::Link;
use crate::api::{Reply, RequestError, RequestId};
use crate::base::Base;
use crate::join::Motive;
use crate::links::Network;
use crate::noise::DialError;
use crate::sorted::{SortedMap, SortedSet};
use crate::{Config, Output, Peer, TransportConfig};

/// How often the host names of kept peers are resolved again.
const RESOLVE_INTERVAL: Span = Span::from_secs(60);
const FIRST_RESOLVE_WAIT: Span = Span::from_secs(1);
/// The capacity of each table here. Beyond it a dial fails at once, or uses only the driver's transport.
const CAPACITY: usize = 512;

/// Who waits for a dial.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Search(Motive),
    Request(RequestId),
    /// The peer is to be kept, and the request is answered once its host names are resolved.
    Keep(Option<RequestId>),
}

#[derive(Debug)]
struct Attempt {
    peer: Peer,
    purpose: Purpose,
    resolving: bool,
}

#[derive(Debug)]
struct Kept {
    peer: Peer,
    addrs: Vec<SocketAddr>,
    resolve_at: Option<Instant>,
    since: Instant,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Style {
    Once,
    Kept,
    Punched,
    /// Once, and it is the transport that follows. Most meetings carry fewer bytes than its handshake.
    Meeting,
}

/// The second of two dials, which is that of Noise except at a meeting.
#[derive(Debug)]
struct Fallback {
    style: Style,
    addrs: Vec<SocketAddr>,
    /// `None` once it has started.
    due: Option<Instant>,
}

#[derive(Debug)]
pub(crate) struct Dialer {
    transport: Option<TransportConfig>,
    resolver: bool,
    attempts: Vec<Attempt>,
    kept: SortedMap<PublicKey, Kept>,
    fallbacks: SortedMap<PublicKey, Fallback>,
    /// Peers that have answered the transport, and have not failed to since.
    speak_transport: SortedSet<PublicKey>,
    /// Peers that were reported as unreachable, and have had no link since.
    reported: SortedSet<PublicKey>,
    /// The latest link needed another way.
    may_lack_udp: bool,
}

impl Dialer {
    pub(super) const fn keeps_any(&self) -> bool {
        !self.kept.is_empty()
    }

    pub(crate) const fn new(config: &Config) -> Self {
        Self {
            transport: config.transport,
            resolver: config.resolver,
            attempts: Vec::new(),
            kept: SortedMap::new(),
            fallbacks: SortedMap::new(),
            speak_transport: SortedSet::new(),
            reported: SortedSet::new(),
            may_lack_udp: false,
        }
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        let fallbacks = self.fallbacks.values().filter_map(|fallback| fallback.due);
        fallbacks
            .chain(self.kept.values().filter_map(|kept| kept.resolve_at))
            .min()
    }
}

/// A dial opens a NAT for its peer, whose own dial then shows nothing. Spec OVL-12.
pub(crate) fn announce_dial<K: Keys>(base: &mut Base<K>, peer: &PublicKey) {
    if base.node.settings().open.is_some() {
        base.feed(Input::Command(Command::Dialling(peer.handle())));
    }
}

impl<K: Keys> Network<K> {
    /// Whether the node was told to stay linked with this peer.
    pub(crate) fn is_kept(&self, peer: &PublicKey) -> bool {
        self.dialer.kept.contains_key(peer)
    }

    pub(crate) fn kept_peer(&self, peer: &PublicKey) -> Option<Peer> {
        self.dialer.kept.get(peer).map(|kept| kept.peer.clone())
    }

    /// Answers [`Output::Resolve`], with no address if no name resolves.
    pub(crate) fn resolved(&mut self, base: &mut Base<K>, peer: &Peer, addrs: &[SocketAddr]) {
        let waits = |attempt: &mut Attempt| attempt.resolving && attempt.peer == *peer;
        for attempt in self
            .dialer
            .attempts
            .extract_if(.., waits)
            .collect::<Vec<_>>()
        {
            self.dial_resolved(base, attempt.peer, attempt.purpose, addrs.to_vec());
        }
        base.wake();
    }

    pub(crate) fn dial(&mut self, base: &mut Base<K>, peer: Peer, purpose: Purpose) {
        let is_search = matches!(purpose, Purpose::Search(_));
        if self.dialer.attempts.len() >= CAPACITY
            || is_search && self.seeker.hides_from(&peer.address)
        {
            self.attempt_ended(base, &peer, purpose, false);
        } else if self.dialer.resolver && peer.is_named() {
            base.outputs.push(Output::Resolve(peer.clone()));
            self.dialer.attempts.push(Attempt {
                peer,
                purpose,
                resolving: true,
            });
        } else {
            let addrs = peer.literal_addresses();
            self.dial_resolved(base, peer, purpose, addrs);
        }
    }

    fn dial_resolved(
        &mut self,
        base: &mut Base<K>,
        peer: Peer,
        purpose: Purpose,
        addrs: Vec<SocketAddr>,
    ) {
        let key = peer.address;
        if let Purpose::Keep(request) = purpose {
            // The application may have named other places meanwhile.
            let outdated = request.is_none()
                && self
                    .dialer
                    .kept
                    .get(&key)
                    .is_none_or(|kept| kept.peer != peer);
            let result = if outdated {
                Ok(())
            } else {
                self.keep_at(base, peer, addrs)
            };
            if let Some(id) = request {
                let result = result.map(|()| Reply::OK).map_err(RequestError::from);
                base.outputs.reply(id, result);
            }
        } else if self.links.has(&key) {
            self.attempt_ended(base, &peer, purpose, true);
        } else if addrs.is_empty() {
            let asked = matches!(purpose, Purpose::Request(_));
            self.report_unresolved(base, &peer, asked);
            self.attempt_ended(base, &peer, purpose, false);
        } else if purpose == Purpose::Search(Motive::Absent) && self.dial_cheaply(base, key, &addrs)
        {
            self.attempt_ended(base, &peer, purpose, false);
        } else {
            self.dialer.attempts.push(Attempt {
                peer,
                purpose,
                resolving: false,
            });
            self.dial_at(base, key, addrs);
        }
    }

    /// Dials over Noise alone, and reports no failure. The transport follows if the peer answers. Returns false if that
    /// would save nothing, or might not work.
    fn dial_cheaply(&mut self, base: &mut Base<K>, peer: PublicKey, addrs: &[SocketAddr]) -> bool {
        let dialer = &self.dialer;
        let is_apt =
            dialer.transport.is_some() && !dialer.may_lack_udp && dialer.fallbacks.len() < CAPACITY;
        if !is_apt || self.dial_noise(base, &peer, Style::Once, addrs).is_err() {
            return false;
        }
        announce_dial(base, &peer);
        let started = Fallback {
            style: Style::Once,
            addrs: Vec::new(),
            due: None,
        };
        self.dialer.fallbacks.entry(peer).or_insert(started);
        if !self.seeker.is_friend(&peer) {
            self.rest.mark_spare(peer, base.now);
        }
        true
    }

    pub(crate) fn keep_at(
        &mut self,
        base: &mut Base<K>,
        peer: Peer,
        mut addrs: Vec<SocketAddr>,
    ) -> Result<(), DialError> {
        let key = peer.address;
        let now = base.now;
        let since = self.dialer.kept.get(&key).map_or(now, |kept| kept.since);
        let known = self.dialer.kept.get(&key).map(|kept| &kept.addrs);
        // At boot, the resolver often comes up a moment after the node.
        let wait = if addrs.is_empty() && known.is_none_or(Vec::is_empty) {
            now.since(since).clamp(FIRST_RESOLVE_WAIT, RESOLVE_INTERVAL)
        } else {
            RESOLVE_INTERVAL
        };
        let resolve_at = (self.dialer.resolver && peer.is_named()).then(|| now.plus(wait));
        let limit = self
            .dialer
            .transport
            .map_or(CAPACITY, |transport| transport.max_kept);
        if known.is_none() && self.dialer.kept.len() >= limit {
            return Err(DialError::Full);
        }
        if addrs.is_empty() && resolve_at.is_some() {
            // A name that does not resolve now may do so later. Until then the last addresses stay.
            addrs = known.cloned().unwrap_or_default();
            self.report_unresolved(base, &peer, true);
        } else if known != Some(&addrs) && self.dialer.transport.is_some() {
            base.outputs.push(Output::Keep {
                peer: key,
                addrs: addrs.clone(),
            });
            self.fall_back_to_noise(base, key, Style::Kept, addrs.clone());
            self.fall_back_to_tcp(base, key, &addrs, true);
        } else if known != Some(&addrs) {
            self.dial_noise(base, &key, Style::Kept, &addrs)?;
        }
        self.dialer.kept.insert(
            key,
            Kept {
                peer,
                addrs,
                resolve_at,
                since,
            },
        );
        base.wake();
        Ok(())
    }

    /// Dials once. The core is told the result, and so is every attempt for this peer.
    pub(crate) fn dial_at(&mut self, base: &mut Base<K>, peer: PublicKey, addrs: Vec<SocketAddr>) {
        announce_dial(base, &peer);
        if let Some(transport) = self.dialer.transport.filter(|_| !addrs.is_empty()) {
            if self.seeker.is_meeting(&peer)
                && self.dialer.fallbacks.len() < CAPACITY
                && self.dial_noise(base, &peer, Style::Meeting, &addrs).is_ok()
            {
                let style = Style::Meeting;
                let due = Some(base.now.plus(transport.head_start));
                self.dialer
                    .fallbacks
                    .entry(peer)
                    .or_insert(Fallback { style, addrs, due });
                return base.wake();
            }
            self.fall_back_to_noise(base, peer, Style::Once, addrs.clone());
            self.dial_transport(base, peer, addrs);
        } else if let Err(error) = self.dial_noise(base, &peer, Style::Once, &addrs) {
            self.dial_failed(base, peer, (!addrs.is_empty()).then(|| format!("{error}")));
        }
    }

    fn dial_transport(&mut self, base: &mut Base<K>, peer: PublicKey, addrs: Vec<SocketAddr>) {
        self.fall_back_to_tcp(base, peer, &addrs, false);
        base.outputs.push(Output::Dial {
            peer,
            addrs,
            upgrade: false,
        });
    }

    /// Dials over a punched path. A failure is not reported.
    pub(crate) fn connect(
        &mut self,
        base: &mut Base<K>,
        peer: PublicKey,
        socket: SocketId,
        remote: SocketAddr,
    ) {
        announce_dial(base, &peer);
        if self.dialer.transport.is_some() {
            self.fall_back_to_noise(base, peer, Style::Punched, [remote].into());
        } else if self
            .dial_noise(base, &peer, Style::Punched, &[remote])
            .is_err()
        {
            return;
        }
        base.outputs.push(Output::Connect {
            peer,
            socket,
            remote,
        });
    }

    fn fall_back_to_noise(
        &mut self,
        base: &mut Base<K>,
        peer: PublicKey,
        style: Style,
        mut addrs: Vec<SocketAddr>,
    ) {
        let Dialer {
            transport: Some(transport),
            fallbacks,
            speak_transport,
            ..
        } = &mut self.dialer
        else {
            return;
        };
        if self.noise.is_none()
            || speak_transport.contains(&peer)
            || self.links.has(&peer) && style != Style::Kept
        {
            return;
        }
        // Its Noise dial runs already, and the transport's has to follow.
        if fallbacks
            .get(&peer)
            .is_some_and(|earlier| earlier.style == Style::Meeting && earlier.due.is_some())
            && style == Style::Punched
        {
            return;
        }
        let mut due = base.now.plus(transport.head_start);
        // A second dial neither delays the first nor takes its addresses away.
        if let Some(earlier) = fallbacks.remove(&peer) {
            due = earlier.due.unwrap_or(due);
            if style == Style::Once {
                addrs.extend(earlier.addrs);
                addrs.truncate(tom_core::wire::MAX_CANDIDATES);
            }
        }
        if fallbacks.len() < CAPACITY {
            fallbacks.insert(
                peer,
                Fallback {
                    style,
                    addrs,
                    due: Some(due),
                },
            );
            base.wake();
        }
    }

    fn dial_noise(
        &mut self,
        base: &mut Base<K>,
        peer: &PublicKey,
        style: Style,
        addrs: &[SocketAddr],
    ) -> Result<(), DialError> {
        let endpoint = &mut self.noise.as_mut().ok_or(DialError::Nowhere)?.endpoint;
        match (style, addrs) {
            (Style::Punched, [remote]) => endpoint.connect(base.now, peer, *remote),
            (Style::Kept, _) => {
                endpoint.keep(base.now, peer, addrs)?;
                // Only a dial with a time limit reports a failure.
                let _may_be_linked = endpoint.dial(base.now, peer, addrs);
                Ok(())
            }
            (Style::Once | Style::Punched | Style::Meeting, _) => {
                endpoint.dial(base.now, peer, addrs)
            }
        }
    }

    pub(super) fn continue_dials(&mut self, base: &mut Base<K>) {
        let now = base.now;
        let mut due = Vec::new();
        self.dialer.fallbacks.retain(|peer, fallback| {
            let starts = fallback.due.take_if(|at| *at <= now).is_some();
            due.extend(starts.then(|| (*peer, fallback.style, fallback.addrs.clone())));
            // Nothing else would end a punch, since its failure is not reported.
            !starts || fallback.style != Style::Punched
        });
        for (peer, style, addrs) in due {
            match style {
                _ if self.links.has(&peer) => {}
                Style::Meeting => self.dial_transport(base, peer, addrs),
                Style::Once | Style::Kept | Style::Punched => {
                    _ = self.dial_noise(base, &peer, style, &addrs)
                }
            }
        }
        let stale = self.dialer.kept.values_mut().filter_map(|kept| {
            kept.resolve_at
                .take_if(|at| *at <= now)
                .map(|_| kept.peer.clone())
        });
        for peer in stale.collect::<Vec<_>>() {
            self.dial(base, peer, Purpose::Keep(None));
        }
    }

    /// Whether a link that is lost will be dialled again where it was.
    pub(super) fn redials_kept(&self, link: &Link) -> bool {
        let kept = self.dialer.kept.get(&link.peer);
        kept.is_some_and(|kept| kept.addrs.contains(&link.remote))
    }
}
