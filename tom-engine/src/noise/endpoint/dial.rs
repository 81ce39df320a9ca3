//! Dials, keeps and drops peers.

use core::net::SocketAddr;

use tom_core::api::LinkId;
use tom_core::identity::{Keys, PublicKey, XPublic};
use tom_core::link::NoiseLink;
use tom_core::time::{Instant, Span};

use super::peer::{MAX_ADDRESSES, Peer};
use super::peers::PeerIndex;
use super::{Endpoint, Event};

/// The wait before a kept peer is dialled again after its link was closed here.
const REDIAL_AFTER_CLOSE: Span = Span::from_secs(30);
/// The same after the peer has closed it, perhaps to restart.
const REDIAL_AFTER_STOP: Span = Span::from_secs(1);
/// A peer that closes two links within this time probably has no room, and gets the longer wait.
const REFUSAL_WINDOW: Span = Span::from_secs(120);
/// A dialling peer sends a keep-alive every 25 s. One that is silent for longer may be evicted.
const EVICTABLE_AFTER: Span = Span::from_secs(120);

/// Why a peer is not dialled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DialError {
    /// There is a link already.
    #[error("there is a link with this peer already")]
    Linked,
    /// The limit [`Config::peers`](super::Config::peers) is reached.
    #[error("there are as many peers as the settings allow")]
    Full,
    /// The peer is this node itself.
    #[error("this is the node's own address")]
    Own,
    /// No address was given.
    #[error("there is no address to dial")]
    Nowhere,
}

impl<K: Keys> Endpoint<K> {
    /// Dials a peer at all these addresses at once, for [`Config::dial`](super::Config::dial) at most. An [`Event::Up`] or
    /// an [`Event::DialFailed`] follows.
    ///
    /// # Errors
    /// A [`DialError`]. No event follows.
    pub fn dial(
        &mut self,
        now: Instant,
        peer: &PublicKey,
        addresses: &[SocketAddr],
    ) -> Result<(), DialError> {
        let at = self.entry_to_dial(now, peer, addresses)?;
        let until = now.plus(self.config.dial);
        let Some(known) = self.peers.get_mut(at).filter(|known| known.live.is_none()) else {
            return Err(DialError::Linked);
        };
        known.until = Some(until);
        known.silent = false;
        self.start_handshake(now, at, peer);
        Ok(())
    }

    /// Dials a peer over a punched path at once. Any other dial to that peer continues. A failure is not reported.
    ///
    /// # Errors
    /// A [`DialError`].
    pub fn connect(
        &mut self,
        now: Instant,
        peer: &PublicKey,
        remote: SocketAddr,
    ) -> Result<(), DialError> {
        let at = match self.entry_of(peer, &peer.to_x())? {
            Some(at) => at,
            None => self.entry_to_dial(now, peer, &[remote])?,
        };
        let Some(known) = self.peers.get_mut(at).filter(|known| known.live.is_none()) else {
            return Err(DialError::Linked);
        };
        known.who = Some(*peer);
        known.punched = Some(remote);
        known.silent |= known.until.is_none();
        known.until = Some(now.plus(self.config.dial));
        // A handshake that is under way would be repeated only after its back-off.
        if let Some(init) = known.init.filter(|_| self.outgoing.has_room()) {
            self.outgoing.push(remote.into(), &init);
        }
        self.start_handshake(now, at, peer);
        Ok(())
    }

    /// Keeps a peer linked by dialling it whenever there is no link. Call it again to change the addresses.
    ///
    /// # Errors
    /// A [`DialError`]. An existing link is not an error.
    pub fn keep(
        &mut self,
        now: Instant,
        peer: &PublicKey,
        addresses: &[SocketAddr],
    ) -> Result<(), DialError> {
        let at = self.entry_to_dial(now, peer, addresses)?;
        if let Some(known) = self.peers.get_mut(at) {
            known.kept = true;
            known.addresses = addresses.iter().copied().take(MAX_ADDRESSES).collect();
            // Where there is a link that waits until it is gone.
            self.start_handshake(now, at, peer);
        }
        Ok(())
    }

    /// Stops dialling and keeping a peer. A link to it stays.
    pub(crate) fn abandon(&mut self, peer: &PublicKey) {
        if let Ok(Some(at)) = self.entry_of(peer, &peer.to_x())
            && let Some(known) = self.peers.get_mut(at).filter(|known| known.is_wanted())
        {
            known.kept = false;
            if known.live.is_none() {
                self.forget(at);
            }
        }
    }

    /// Finds a peer's table entry. A key shares that with its negation, which anybody can name. So this fails if the
    /// entry is in use for the other of the two.
    fn entry_of(&self, peer: &PublicKey, x: &XPublic) -> Result<Option<PeerIndex>, DialError> {
        let at = self.peers.with_key(x);
        let known = at.and_then(|at| self.peers.get(at));
        let in_use = known.filter(|known| known.kept || known.live.is_some());
        match in_use.and_then(|known| known.who) {
            Some(who) if who != *peer => Err(DialError::Full),
            _ => Ok(at),
        }
    }

    /// Finds or adds the table entry of a peer to dial.
    pub(super) fn entry_to_dial(
        &mut self,
        now: Instant,
        peer: &PublicKey,
        addresses: &[SocketAddr],
    ) -> Result<PeerIndex, DialError> {
        if peer == self.keys.public() {
            return Err(DialError::Own);
        }
        if addresses.is_empty() {
            return Err(DialError::Nowhere);
        }
        let x = peer.to_x();
        let at = match self.entry_of(peer, &x)? {
            Some(at) => at,
            None => {
                self.make_room(now);
                let noise = self.noise(now, Some((*peer, x)));
                let fresh = Peer::new(x, noise, now);
                self.peers.insert(fresh).ok_or(DialError::Full)?
            }
        };
        if let Some(known) = self.peers.get_mut(at) {
            known.who = Some(*peer);
            if !known.kept {
                known.addresses.clear();
            }
            for addr in addresses {
                if known.addresses.len() < MAX_ADDRESSES && !known.addresses.contains(addr) {
                    known.addresses.push(*addr);
                }
            }
        }
        Ok(at)
    }

    pub(super) fn start_handshake(&mut self, now: Instant, at: PeerIndex, who: &PublicKey) {
        if let Some(peer) = self.peers.get_mut(at) {
            peer.closed = None;
            peer.noise.dial(now, who);
            peer.noise.tick(now, &self.keys);
            self.settle(at, false);
        }
    }

    /// Ends a link. The other end is not told, and notices only the silence.
    pub fn close(&mut self, now: Instant, link: LinkId) {
        self.end_link(link, now.plus(REDIAL_AFTER_CLOSE));
    }

    /// Ends a link that the other end has closed. Spec NLK-48.
    pub(crate) fn closed_by_peer(&mut self, now: Instant, link: LinkId) {
        let Some(peer) = self
            .peers
            .linked(link)
            .and_then(|at| self.peers.get_mut(at))
        else {
            return;
        };
        let previous = peer.last_closed_by_peer.replace(now);
        let refuses = previous.is_some_and(|previous| now.since(previous) < REFUSAL_WINDOW);
        let pause = if refuses {
            REDIAL_AFTER_CLOSE
        } else {
            REDIAL_AFTER_STOP
        };
        self.end_link(link, now.plus(pause));
    }

    fn end_link(&mut self, link: LinkId, redial_at: Instant) {
        let Some(at) = self.peers.linked(link) else {
            return;
        };
        let Some(peer) = self.peers.get_mut(at) else {
            return;
        };
        if !peer.kept {
            return self.forget(at);
        }
        peer.noise.hang_up();
        peer.live = None;
        peer.closed = Some(redial_at);
        self.peers.unlink(link);
        self.arm(at);
    }

    pub(super) fn noise(&mut self, now: Instant, peer: Option<(PublicKey, XPublic)>) -> NoiseLink {
        let seed = self.drbg.seed();
        let own = (self.keys.public(), self.own_x);
        let mut noise = NoiseLink::of_converted(own, peer, &seed, now);
        if let Some((at, unix_ms)) = self.wall {
            noise.clock(at, unix_ms);
        }
        noise
    }

    /// If the table is full, evicts a stranger or an incoming peer that has long been silent.
    pub(super) fn make_room(&mut self, now: Instant) {
        if self.peers.is_full() && !self.drop_stranger() {
            let gone = |peer: &&Peer| !peer.is_wanted() && now.since(peer.heard) >= EVICTABLE_AFTER;
            let quiet = self.peers.iter().filter(|(_, peer)| gone(peer));
            if let Some((at, _)) = quiet.min_by_key(|(_, peer)| peer.heard) {
                self.lose(at);
            }
        }
    }

    pub(super) fn drop_stranger(&mut self) -> bool {
        let strangers = self.peers.iter().filter(|(_, peer)| peer.is_stranger());
        let oldest = strangers.min_by_key(|(_, peer)| peer.since);
        let found = oldest.map(|(at, _)| at);
        found.map(|at| self.forget(at)).is_some()
    }

    /// Lets go of a peer whose link may be up.
    fn lose(&mut self, at: PeerIndex) {
        if let Some(live) = self.peers.get(at).and_then(|peer| peer.live) {
            self.events.push_back(Event::Down { link: live.link });
        }
        self.forget(at);
    }
}
