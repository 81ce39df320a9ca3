//! Where hole punching meets sessions, routes and messages. Spec: traversal.

use crate::api::{Check, LinkId};
use crate::bounded::Idx;
use crate::context::{CANDIDATES_LEN, Step};
use crate::crypto::Suite;
use crate::delivery::{FRAMING, Message, Receipt};
use crate::dispatch::World;
use crate::dispatch::door::Traversal;
use crate::dispatch::session_request::REQUEST_EVERY;
use crate::egress::LinkRef;
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey};
use crate::neighbour::observed;
use crate::open::traversal::Host;
use crate::session::ContactRef;
use crate::time::Span;
use crate::wire::punch::Signal;
use crate::wire::{CandidateList, Candidates};

/// How often a message that may not be relayed tries for a direct link.
const LINK_WAIT: Span = Span::from_secs(10);

impl<'a, K: Keys, C: Suite> Host<'a> for World<'a, K, C> {
    fn on_signal(&mut self, receipt: &Receipt, list: &[u8]) -> bool {
        let at = receipt.contact;
        let (Some(mut traversal), Some(contact), Some(signal), Ok(candidates)) = (
            self.open.traversal(),
            self.session.contacts.get(at),
            Signal::find(list),
            Candidates::parse(list),
        ) else {
            return false;
        };
        let (now, peer) = (self.cx.now, contact.key);
        if signal.answer {
            traversal.on_answer(now, &peer, signal, candidates.to_list());
            return true;
        }
        let link = self.cx.out.link(receipt.arrival.link);
        if link.is_some_and(|link| link.peer == peer) {
            return true;
        }
        let lower = self.me.public.as_bytes() < peer.as_bytes();
        let used = traversal.on_offer(now, peer, lower, signal, candidates.to_list());
        // The answer must not wait for a route, or the agreed moment would pass.
        self.routing
            .answered(at.handle, receipt.arrival.link, 2, now);
        self.send_signal(at);
        used
    }

    fn session_missing(&mut self, peer: &PublicKey) {
        if let Some(at) = self.session.contacts.find(peer)
            && self.handshakes().has_lost_resp(at)
        {
            self.post_request(at, *peer, REQUEST_EVERY);
        }
    }

    /// The driver may have other ways than UDP to reach these addresses. Spec NAT-22.
    fn punch_failed(&mut self, peer: &PublicKey, candidates: &CandidateList) {
        let Some(at) = self.session.contacts.find(peer) else {
            return;
        };
        let mut list = [0; CANDIDATES_LEN];
        if !self.linked(at)
            && !candidates.as_slice().is_empty()
            && let Ok(len) = candidates.emit(&mut list)
            && let Some(list) = list.get(..len)
        {
            self.session.note_candidates(&mut self.cx, at, list);
            self.session.dial(&mut self.cx, at);
        }
        self.send_signal(at);
    }
}

impl<K: Keys, C: Suite> Traversal for World<'_, K, C> {
    fn offer_punch(&mut self, at: ContactRef) -> bool {
        if !self.cx.config.punches() || self.linked(at) {
            return false;
        }
        let both = self.open.traversal().zip(self.session.contacts.get(at));
        let offered =
            both.is_some_and(|(mut traversal, contact)| traversal.offer(self.cx.now, contact.key));
        self.send_signal(at);
        offered
    }

    fn send_signal(&mut self, at: ContactRef) {
        let mut list = [0; CANDIDATES_LEN];
        if let Some(mut traversal) = self.open.traversal()
            && let Some(peer) = self.session.contacts.get(at).map(|contact| contact.key)
            && self
                .session
                .sending(self.cx.now, self.cx.config, at)
                .is_some()
            && let Some(signal) =
                traversal.take_signal(&self.cx, &peer, self.routing.relayed_rtt(at.handle))
            && let Ok(len) = signal.emit(self.cx.own.addresses().as_slice(), &mut list)
            && let Some(list) = list.get(..len)
        {
            // If the outbox has no room, the punch fails as if the signal were lost.
            self.post_candidates(peer, list);
            // Its checks open the NAT, also for a dial that comes after the punch has ended. Spec OVL-12.
            if let Some(mut ring) = self.open.ring() {
                ring.peers.note_contact(at.handle, self.cx.now);
            }
        }
    }

    fn on_check(&mut self, check: Check<'_>) -> Step {
        let traversal = self.open.traversal().ok_or(DropReason::ReachUnknown);
        let used = traversal.and_then(|mut traversal| traversal.on_check(&mut self.cx, check));
        used.inspect_err(|reason| self.cx.stats.count(*reason))?;
        Ok(None)
    }

    fn on_moved(&mut self, link: LinkId, address: &[u8]) -> Step {
        observed::on_moved(&mut self.cx, link, address)
    }

    fn launch_direct(&mut self, idx: Idx, at: ContactRef) {
        let message = self.delivery.outbox.get(idx);
        let frame = message.map_or(0, |message| message.envelope.len() as usize + FRAMING);
        let fits = |link: &LinkRef| self.cx.out.link_is(*link, |link| link.carries(frame));
        if let Some(link) = self
            .routing
            .well_linked_to(&self.cx, at.handle)
            .filter(fits)
        {
            self.delivery.enqueue(&mut self.cx, idx, link);
            return;
        }
        self.request_session(idx);
        self.offer_punch(at);
        self.delivery.wake_at(&self.cx, idx, LINK_WAIT);
    }

    #[inline]
    fn fails_over(&self, message: &Message) -> bool {
        let dst = message.contact.handle;
        message.attempt == 1
            && message.taken_by().is_none()
            && self
                .routing
                .well_linked_to(&self.cx, dst)
                .is_some_and(|at| message.link() == Some(at))
            && self.routing.has_route(&self.cx.out, dst)
    }
}
