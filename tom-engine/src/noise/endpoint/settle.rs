//! Produces packets, events and timers after a peer's state has changed.

use tom_core::api::LinkId;
use tom_core::identity::Keys;
use tom_core::link::packet::POLL_MAX;
use tom_core::link::{LinkOutput, Packet};

use super::peer::LiveLink;
use super::peers::PeerIndex;
use super::{Endpoint, Event};

impl<K: Keys> Endpoint<K> {
    pub(super) fn forget(&mut self, at: PeerIndex) {
        if let Some(peer) = self.peers.remove(at)
            && let Some(alarm) = peer.alarm
        {
            self.alarms.remove(&(alarm, at));
        }
    }

    /// Drains a peer's link. `lost` means that one end lost the previous session, so the node must restart
    /// the link too.
    pub(super) fn settle(&mut self, at: PeerIndex, lost: bool) {
        let mut buf = [0; POLL_MAX];
        while let Some(peer) = self.peers.get_mut(at)
            && let Some(output) = peer.noise.poll(&mut buf)
        {
            match output {
                LinkOutput::Send(packet) => self.emit(at, packet),
                // Who is there is looked at below.
                LinkOutput::Up(_) | LinkOutput::Down => {}
            }
        }
        let Some(peer) = self.peers.get_mut(at) else {
            return;
        };
        let there = peer.noise.peer().copied();
        if let Some(live) = peer.live.take_if(|live| lost || there != Some(live.peer)) {
            self.peers.unlink(live.link);
            self.events.push_back(Event::Down { link: live.link });
        }
        let Some(peer) = self.peers.get_mut(at) else {
            return;
        };
        if let (Some(who), None, Some(path)) = (there, peer.live, peer.path) {
            // The engine keeps the two highest bits, to tell its kinds of link apart.
            self.last_link = (self.last_link + 1) % (1 << 30);
            let link = LinkId(self.last_link);
            peer.live = Some(LiveLink {
                link,
                peer: who,
                blocked: false,
                sends_keep_alives: false,
            });
            peer.until = None;
            let dialed = peer.dialed;
            self.peers.link(at, link);
            self.events.push_back(Event::Up {
                link,
                peer: who,
                remote: path.remote,
                dialed,
            });
        }
        let gone = self
            .peers
            .get(at)
            .is_some_and(|peer| !peer.is_wanted() && peer.live.is_none() && !peer.is_answered());
        if gone {
            self.forget(at);
        } else {
            self.arm(at);
        }
    }

    /// Sends one of the link's control packets.
    fn emit(&mut self, at: PeerIndex, packet: &[u8]) {
        let Ok(clear) = Packet::parse(packet) else {
            return;
        };
        let name = match clear {
            Packet::Init { from, .. } | Packet::Init2 { from, .. } | Packet::Resp { from, .. } => {
                Some(from)
            }
            Packet::Data { .. } | Packet::Cookie { .. } | _ => None,
        };
        // Once in a million handshakes a name is taken. Then this one comes to nothing, and the next has
        // another.
        if name.is_some_and(|name| !self.peers.name(at, name)) || !self.outgoing.has_room() {
            return;
        }
        let Some(peer) = self.peers.get_mut(at) else {
            return;
        };
        match clear {
            Packet::Init { .. } | Packet::Init2 { .. } => {
                if let Ok(init) = packet.try_into() {
                    peer.init = Some(init);
                    peer.was_crossed = false;
                }
                for path in peer.places() {
                    self.outgoing.push(path, packet);
                }
            }
            // NLK-23: to where the question came from and nowhere else.
            Packet::Resp { from, .. } => {
                peer.answered = Some(from);
                if let Some(path) = peer.asked_from {
                    self.outgoing.push(path, packet);
                }
            }
            Packet::Data { .. } | Packet::Cookie { .. } | _ => {
                peer.sent();
                if let Some(path) = peer.path {
                    self.outgoing.push(path, packet);
                }
            }
        }
    }

    /// Schedules a peer's timer. An earlier timer stays, because a spurious wake-up is cheaper than a move.
    pub(super) fn arm(&mut self, at: PeerIndex) {
        let Some(peer) = self.peers.get_mut(at) else {
            return;
        };
        let Some(due) = peer.deadline() else { return };
        if peer.alarm.is_some_and(|alarm| alarm <= due) {
            return;
        }
        if let Some(alarm) = peer.alarm.replace(due) {
            self.alarms.remove(&(alarm, at));
        }
        self.alarms.insert((due, at));
    }
}
