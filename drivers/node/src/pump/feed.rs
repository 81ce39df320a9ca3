//! Turns transport events into the engine's inputs.

use std::net::SocketAddr;

use tom_core::api::{self, Input, LinkEvent, LinkId, Verdict};
use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::report::PeerInfo;
use tom_host::candidate_list;
use tom_quinn::{Event, SendOutcome};

use super::links::Live;
use super::{Linked, Pump};
use crate::message::Confirmed;

impl Pump {
    pub(super) fn input(&mut self, input: Input<'_>) -> Verdict {
        let Some(tape) = &mut self.tape else {
            return self.node.handle_input(self.now, input);
        };
        let entry = tape.before(self.now, &input);
        let verdict = self.node.handle_input(self.now, input);
        tape.after(entry, verdict);
        verdict
    }

    fn link_input(&mut self, event: LinkEvent<'_>) -> Verdict {
        self.insist(|| Input::Link(event))
    }

    /// Feeds what must not get lost: when outputs are in the way they are drained first. Spec DRV-22.
    pub(super) fn insist<'a>(&mut self, input: impl Fn() -> Input<'a>) -> Verdict {
        let verdict = self.input(input());
        if verdict != Verdict::Refused(Refusal::Backpressure) {
            return verdict;
        }
        self.drain();
        self.input(input())
    }

    /// The application confirmed a message: its sender waits for the proof.
    pub(super) fn confirm(&mut self, confirmed: Confirmed) {
        // First, so that it is durable before the message's own record is gone.
        if let Some(store) = &mut self.store {
            store.taken(confirmed.id);
        }
        self.insist(|| Input::Taken(confirmed.id));
        if let Some(gone) = confirmed.gone {
            self.tell.push(Box::new(move || {
                let _ = gone.send(());
            }));
        }
    }

    pub(super) fn transport_event(&mut self, event: Event) {
        if self.early_event(&event) {
            return;
        }
        match event {
            Event::Received { link, bytes } => self.received(link, bytes),
            Event::Up {
                link,
                peer,
                mtu,
                dialed,
                remote,
            } => {
                let Ok(peer) = PublicKey::from_bytes(peer) else {
                    return self.media.close(self.now, link);
                };
                self.strays.found(&peer);
                if let Some(dialled) = self.dialling.remove(&peer) {
                    let _ = dialled.send(Linked::Now);
                }
                let live = Live {
                    peer,
                    remote,
                    dialed,
                    since: self.now,
                    stuck: None,
                };
                self.link_up(link, live, mtu);
            }
            Event::Down { link, reason } => {
                if let Some(live) = self.links.remove(link) {
                    tracing::debug!(peer = %live.peer, %link, %reason, "link down");
                    if reason.is_cut() {
                        self.cut_off(&live);
                    }
                }
                self.link_input(LinkEvent::Down {
                    link: LinkId(link.0),
                });
                self.advertise();
                self.call_strays();
            }
            Event::Mtu { link, mtu } => {
                self.link_input(LinkEvent::Changed {
                    link: LinkId(link.0),
                    mtu,
                });
            }
            Event::Writable { link } => self.writable(link),
            Event::DialFailed { peer, why } => {
                let Ok(peer) = PublicKey::from_bytes(peer) else {
                    return;
                };
                tracing::info!(%peer, "{why}");
                if self.media.is_dialled_still(&peer) {
                    return;
                }
                self.dialling.remove(&peer);
                self.link_input(LinkEvent::DialFailed { peer });
            }
        }
    }

    /// Redials a neighbour that may not find this node where it is now.
    fn cut_off(&mut self, live: &Live) {
        // The transport redials a kept peer, but only at the addresses it was given.
        let kept = self.pinned.get(&live.peer);
        let kept = kept.is_some_and(|at| at.contains(&live.remote));
        if kept || live.remote.port() == 0 || self.links.has(&live.peer) {
            return;
        }
        // In the open network, other nodes can replace a casual neighbour.
        if self.node.settings().open.is_some() && !self.is_neighbour(&live.peer) {
            return;
        }
        // A router that restarts changes nothing on this machine. The only sign is that links end.
        let ip = live.remote.ip();
        let routed = !ip.is_loopback() && !self.network.addresses().contains(&ip);
        let alone = self.links.iter().next().is_none();
        if self.strays.is_unsettled(self.now) || (routed && alone) {
            self.strays.lost(live.peer, live.remote, self.now);
        } else if routed && live.dialed {
            self.redial(live.peer, live.remote);
        }
    }

    /// Dials a former neighbour once. The engine did not ask for this link, so it would never close it.
    fn redial(&mut self, peer: PublicKey, at: SocketAddr) {
        if self.media.dial(self.now, &peer, vec![at]) {
            self.rest.leave(peer, self.now);
        }
    }

    pub(super) fn is_neighbour(&mut self, peer: &PublicKey) -> bool {
        let is = |view: &PeerInfo| view.near && view.key == *peer;
        self.node.known_peers().iter().any(is)
    }

    pub(super) fn call_strays(&mut self) {
        for (peer, at) in self.strays.due(self.now) {
            tracing::debug!(%peer, %at, "calling a neighbour that was cut off");
            self.redial(peer, at);
        }
    }

    fn link_up(&mut self, link: tom_quinn::LinkId, live: Live, mtu: u32) {
        tracing::debug!(peer = %live.peer, %link, remote = %live.remote, dialed = live.dialed, mtu,
            "link up");
        self.prefer_ip(&live.peer);
        if !self.promote(link, mtu) && !self.offer_link(link, &live, mtu) {
            return self.media.close(self.now, link);
        }
        self.links.insert(link, live);
        self.advertise();
    }

    /// Tells the engine of a link. Returns whether it had room.
    pub(super) fn offer_link(&mut self, link: tom_quinn::LinkId, live: &Live, mtu: u32) -> bool {
        // A stream shows no UDP address. Spec NLK-38.
        let observed = if crate::media::is_stream(link) {
            Vec::new()
        } else {
            candidate_list(&[live.remote])
        };
        let up = LinkEvent::Up {
            link: LinkId(link.0),
            peer: live.peer,
            mtu,
            max_frame: self.media.max_frame(link),
            dialed: live.dialed,
            observed: &observed,
        };
        let verdict = self.link_input(up);
        if !matches!(verdict, Verdict::Accepted(_)) {
            tracing::warn!(peer = %live.peer, ?verdict, "the engine has no room for this link");
            return false;
        }
        true
    }

    fn received(&mut self, link: tom_quinn::LinkId, bytes: bytes::Bytes) {
        // An empty datagram is a probe. Others are dropped while the disk is behind, and are sent again.
        if bytes.is_empty() || self.is_behind() {
            return;
        }
        if self.adversary.is_some() {
            return self.received_by_adversary(link, &bytes);
        }
        self.input(Input::Datagram {
            link: LinkId(link.0),
            bytes: &mut bytes::BytesMut::from(bytes),
        });
    }

    fn received_by_adversary(&mut self, link: tom_quinn::LinkId, bytes: &[u8]) {
        let Some(adversary) = self.adversary.clone() else {
            return;
        };
        let mut bytes = bytes.to_vec();
        let answer = adversary.incoming(self.node.public().handle(), &mut bytes);
        if !answer.is_empty() {
            let _lost_at_worst = self.media.send(self.now, link, &answer);
        }
        if !bytes.is_empty() {
            self.input(Input::Datagram {
                link: LinkId(link.0),
                bytes: &mut bytes,
            });
        }
    }

    /// The datagram that found no room goes first; then the engine may go on.
    fn writable(&mut self, link: tom_quinn::LinkId) {
        let stuck = self.links.get_mut(link).and_then(|live| live.stuck.take());
        if let Some(bytes) = stuck {
            match self.media.send(self.now, link, &bytes) {
                SendOutcome::Blocked => {
                    if let Some(live) = self.links.get_mut(link) {
                        live.stuck = Some(bytes);
                    }
                    return;
                }
                // A link that is gone says so itself.
                SendOutcome::Queued | SendOutcome::Gone | SendOutcome::TooLong => {}
            }
        }
        self.link_input(LinkEvent::Writable {
            link: LinkId(link.0),
        });
    }

    /// Tells the engine where this node can be dialled, if that has changed.
    pub(crate) fn advertise(&mut self) {
        self.follow_neighbours();
        let Some(list) = self.new_candidates() else {
            return;
        };
        let list = &candidate_list(&list);
        let verdict = self.input(Input::Command(api::Command::Candidates(list)));
        if !matches!(verdict, Verdict::Accepted(_)) {
            tracing::warn!(?verdict, "the engine did not take this node's addresses");
        }
    }
}
