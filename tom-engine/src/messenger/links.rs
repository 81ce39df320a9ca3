//! Links that come and go. The core must hear of each, so these steps drain it, and the others are the
//! [network's](crate::links::Network).

use alloc::string::String;
use alloc::vec::Vec;
use core::net::SocketAddr;

use tom_core::api::{self as core_api, Input, LinkId, Verdict};
use tom_core::identity::{Keys, PublicKey};

use super::Messenger;
use crate::address::candidate_list;
use crate::links::announce_dial;
use crate::{Link, LinkEvent};

impl<K: Keys> Messenger<K> {
    pub(crate) fn link_event(&mut self, event: LinkEvent) {
        let Self { base, network, .. } = self;
        match event {
            LinkEvent::Up(id, link) => self.link_up(id, link),
            // A tamperer sees only whole datagrams.
            LinkEvent::Early(..) if network.tamperer.is_some() => {}
            LinkEvent::Early(id, link) => self.admit_early(id, link),
            LinkEvent::Closed(id) => self.link_down(id, false),
            LinkEvent::Cut(id) => self.link_down(id, true),
            LinkEvent::Mtu(link, mtu) => {
                self.link_input(core_api::LinkEvent::Changed { link, mtu });
            }
            LinkEvent::Writable(link) => {
                if network.send_refused(base, link) {
                    self.link_input(core_api::LinkEvent::Writable { link });
                }
            }
            LinkEvent::Window(id, bytes) => {
                self.news.is_due |= network.note_window(base.now, id, bytes);
            }
            LinkEvent::Moved(id, remote) => self.link_moved(id, remote),
            LinkEvent::DialFailed(peer, _) if network.tcp.absorbs_failure(&peer) => {}
            LinkEvent::DialFailed(peer, reason) => self.transport_dial_failed(peer, reason),
            LinkEvent::StreamDialFailed(peer, reason) => {
                base.wake();
                if network.tcp.failed(base.now, &peer) {
                    self.transport_dial_failed(peer, reason);
                }
            }
        }
    }

    /// Returns false if there were none.
    pub(crate) fn take_noise_events(&mut self) -> bool {
        let mut has_any = false;
        while let Some(event) = self.network.next_noise_event(self.base.now) {
            has_any = true;
            if let LinkEvent::DialFailed(peer, _) = event {
                self.news.returns.note_unreachable(peer);
                self.network.noise_dial_failed(&mut self.base, peer);
            } else {
                self.link_event(event);
            }
        }
        has_any
    }

    fn link_input(&mut self, event: core_api::LinkEvent<'_>) -> Verdict {
        self.feed_or_drain(|| Input::Link(event))
    }

    fn link_up(&mut self, id: LinkId, mut link: Link) {
        if !self.network.schedule_for_link(&mut self.base, id, &link) {
            return self.network.close(&mut self.base, id);
        }
        let peer = link.peer;
        link.since = self.base.now;
        // A proven link never competes with an early one, for its peer or for room.
        let is_full = self.network.is_full_with_early_links(&self.base);
        self.withdraw_early(&|early, link| early != id && (is_full || link.peer == peer));
        // Nor with a radio's, since `RTE-29` might keep the wrong one.
        if let Some(link) = self.network.guest_link(&peer) {
            self.network.close(&mut self.base, link);
            self.link_input(core_api::LinkEvent::Down { link });
        }
        self.network.dial_succeeded(&mut self.base, &link);
        if self.network.promote(&mut self.base, id) {
            // The core knows it already. Spec QLK-10.
            let mtu = link.mtu;
            self.link_input(core_api::LinkEvent::Changed { link: id, mtu });
            self.link_input(core_api::LinkEvent::Writable { link: id });
        } else if !self.offer_link(id, &link) {
            self.network.tcp.down(self.base.now, id);
            return self.network.close(&mut self.base, id);
        }
        self.network.add_link(&mut self.base, id, link);
    }

    /// Tells the core of a link. Returns whether it had room.
    fn offer_link(&mut self, id: LinkId, link: &Link) -> bool {
        self.resume_place();
        self.rendezvous.note_link(&link.peer);
        // The dials of a kept peer go on without the engine, and the core does not see the checks of a rendezvous.
        let search = || self.rendezvous.progress_with(self.base.now, &link.peer);
        if self.network.is_kept(&link.peer) || search().is_some() {
            announce_dial(&mut self.base, &link.peer);
        }
        if !link.has_address() {
            self.network.discount_dial(&mut self.base, &link.peer);
        }
        // A stream shows no UDP address. Spec NLK-38.
        let observed = if link.transport.is_udp() {
            candidate_list(&[link.remote])
        } else {
            Vec::new()
        };
        let up = core_api::LinkEvent::Up {
            link: id,
            peer: link.peer,
            mtu: link.mtu,
            max_frame: link.max_frame,
            dialed: link.dialed,
            observed: &observed,
        };
        let has_room = matches!(self.link_input(up), Verdict::Accepted(_));
        if !has_room {
            // Its handshake has kept the NAT open.
            announce_dial(&mut self.base, &link.peer);
        }
        if has_room && self.network.may_be_on_this_machine(link) {
            let _is_a_known_link = self.command(core_api::Command::MayShareClock(id));
        }
        // Either end may be behind Tor. Spec RNG-31.
        let may_pause = link.transport == crate::TransportKind::Tcp || self.network.is_proxied;
        if has_room && may_pause && self.base.node.settings().open.is_some() {
            let _is_a_known_link = self.command(core_api::Command::ExpectPauses(id));
        }
        has_room
    }

    /// Tells the core of the last run. By its first link, the node knows its addresses. Spec OVL-43.
    fn resume_place(&mut self) {
        let Some(memory) = self.network.seeker.take_last_run() else {
            return;
        };
        let has_served = memory.has_served_at(self.network.candidates());
        let met: Vec<_> = memory
            .peers()
            .iter()
            .map(|it| it.address.handle())
            .collect();
        let _is_open = self.command(core_api::Command::Resume(has_served, &met));
    }

    /// `is_cut`: the network or a restart has ended it, rather than either side's decision.
    fn link_down(&mut self, id: LinkId, is_cut: bool) {
        if is_cut && let Some(link) = self.network.link(id) {
            self.news.returns.note_unreachable(link.peer);
        }
        if !self.network.remove_link(&mut self.base, id, is_cut) {
            return self.withdraw_early(&|early, _| early == id);
        }
        self.link_input(core_api::LinkEvent::Down { link: id });
    }

    /// Spec NAT-4.
    pub(crate) fn link_moved(&mut self, id: LinkId, remote: SocketAddr) {
        if self.network.move_link(&mut self.base, id, remote) {
            let observed = &candidate_list(&[remote]);
            self.feed_or_drain(|| Input::Moved { link: id, observed });
        }
    }

    fn transport_dial_failed(&mut self, peer: PublicKey, reason: String) {
        self.news.returns.note_unreachable(peer);
        self.withdraw_early(&|_, link| link.dialed && link.peer == peer);
        self.network
            .transport_dial_failed(&mut self.base, peer, reason);
    }

    /// Gives the core a link whose handshake still runs. Spec QLK-9.
    fn admit_early(&mut self, id: LinkId, link: Link) {
        if !self.network.wants_early(&mut self.base, &link) {
            return;
        }
        // The loss of the previous link must still be reported.
        self.drain_core();
        if self.offer_link(id, &link) {
            self.network.add_early(&mut self.base, id, link);
        }
    }

    /// Withdraws the early links that were not proven in time. They may still come up later.
    pub(super) fn expire_early_links(&mut self) {
        let now = self.base.now;
        self.withdraw_early(&|_, link| link.early_expiry() <= now);
    }

    fn withdraw_early(&mut self, which: &dyn Fn(LinkId, &Link) -> bool) {
        while let Some(link) = self.network.links.find_early(which) {
            self.link_input(core_api::LinkEvent::Down { link });
            // While it is still listed, so that the application is not told.
            self.drain_core();
            self.network.links.remove_early(link);
        }
    }
}
