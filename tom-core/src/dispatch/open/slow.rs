//! Spare links, and how a sender learns that the way to its recipient is slow. Spec: carriers, "Spare links"; carriers,
//! "Slow ways".

use crate::api::{SlowWay, SpareLink};
use crate::bounded::Idx;
use crate::context::Step;
use crate::crypto::Suite;
use crate::delivery::Settled;
use crate::dispatch::World;
use crate::egress::{HAS_SPARE_LINKS, Link, LinkJob, LinkRef, Speed};
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey};
use crate::open::ring::find_shortcut;
use crate::open::spare::{Figures, SlowHop};
#[cfg(feature = "hybrid")]
use crate::session::ContactRef;
use crate::time::Span;
use crate::wire::open::Slow;
use crate::wire::{Handle, Reference};

/// Neither a spare link nor a relay's word keeps a message from holders for longer than this. Spec CAR-22, CAR-25.
const LONGEST_WAIT: Span = Span::from_secs(1_800);
/// About what an exchange of keys sends in one direction, with repairs.
#[cfg(feature = "hybrid")]
const EXCHANGE_BYTES: u32 = 8_192;

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Updates the figures of a spare link, or keeps them for the link that comes up next.
    pub(crate) fn describe_spare(&mut self, spare: SpareLink) -> Step {
        self.cx.own.has_met_slow_link = true;
        let figures = Figures::of(spare);
        let at = self.cx.out.find(spare.link);
        match at.and_then(|at| self.cx.out.link_mut(at)) {
            Some(link) => figures.apply_to(link),
            None => self.cx.own.next_spare = Some(figures),
        }
        Ok(None)
    }

    pub(crate) fn mark_if_spare(&mut self, link: &mut Link) {
        if let Some(figures) = self.cx.own.next_spare.take_if(|it| it.link == link.id) {
            figures.apply_to(link);
        }
    }

    /// Tells the sender of a copy that it has gone onto a spare link. Spec CAR-24.
    pub(crate) fn report_slow_hop(&mut self, from: LinkRef, reference: Reference) -> Option<()> {
        let to = self.routing.returning_mut(reference)?.to?;
        let speed = self.cx.out.link(to).filter(|link| link.is_spare())?.speed?;
        if speed.is_worth_telling() {
            self.send_slow(from, reference, speed);
        }
        Some(())
    }

    fn send_slow(&mut self, to: LinkRef, reference: Reference, speed: Speed) {
        if !self.cx.is_muted(to) && !self.cx.out.link_is(to, Link::is_metered) {
            let report = LinkJob::Slow(speed.to_frame(reference));
            self.cx.out.push_control(to, report);
        }
    }

    /// Spec CAR-25.
    pub(crate) fn on_slow(&mut self, at: LinkRef, body: &[u8]) -> Step {
        let slow = Slow::parse(body)?;
        let speed = Speed::from_frame(slow);
        let now = self.cx.now;
        if let Some(message) = self.delivery.outbox.by_key(&slow.reference.0) {
            let to = message.contact;
            let contact = self.session.contacts.get_mut(to);
            let contact = contact.filter(|_| message.link() == Some(at));
            contact.ok_or(DropReason::ReceiptUnknown)?.slow_hop =
                Some(SlowHop::new(speed.believable(), now));
            self.cx.own.has_met_slow_link = true;
            #[cfg(feature = "hybrid")]
            self.update_exchange_slack(to);
            return Ok(None);
        }
        let entry = self.routing.returning_mut(slow.reference);
        let entry = entry.filter(|entry| entry.to == Some(at));
        let entry = entry.ok_or(DropReason::ReceiptUnknown)?;
        if u32::from(entry.slows) >= entry.attempts.count_ones() {
            return Err(DropReason::RateLimited.into());
        }
        entry.slows += 1;
        let back = entry.from;
        self.send_slow(back, slow.reference, speed);
        Ok(None)
    }

    /// A proof may show that the way is no longer slow, or that a better one is worth a search. Spec CAR-23, CAR-26.
    pub(crate) fn review_slow_way(&mut self, settled: &Settled, over: Option<LinkRef>) {
        if let Some(contact) = self.session.contacts.get_mut(settled.contact) {
            contact
                .slow_hop
                .take_if(|hop| hop.told() < settled.accepted);
        }
        if over.is_some_and(|at| self.cx.out.link_is(at, Link::is_spare)) {
            find_shortcut(self, settled.contact.handle, 1);
        }
    }

    /// How much longer a message may be on a slow hop of which a relay has told. Spec CAR-25.
    pub(crate) fn time_left_on_slow_hop(&self, idx: Idx) -> Option<Span> {
        let message = self.delivery.outbox.get(idx).filter(|_| HAS_SPARE_LINKS)?;
        let hop = self.session.contacts.get(message.contact)?.slow_hop?;
        let wait = hop
            .speed
            .patience_behind_queue(message.envelope.len())
            .times(2);
        let latest = message.accepted.plus(LONGEST_WAIT);
        let until = hop.told().plus(wait).min(latest);
        (self.cx.now < until).then(|| until.since(self.cx.now))
    }

    /// Whether a message has yet to cross a spare link, which repairs it or goes down. Spec CAR-22.
    pub(crate) fn awaits_spare_link(&self, idx: Idx) -> bool {
        let message = self.delivery.outbox.get(idx);
        let Some(message) = message.filter(|it| HAS_SPARE_LINKS && it.taken_by().is_none()) else {
            return false;
        };
        if self.cx.now.since(message.accepted) >= LONGEST_WAIT {
            return false;
        }
        let link = match message.link() {
            Some(at) => self.cx.out.link(at),
            None => self.likely_first_hop(message.contact.handle),
        };
        link.is_some_and(|link| link.is_spare() && !link.is_metered())
    }

    /// Spec CAR-26.
    pub(crate) fn slow_way(&self, to: &PublicKey) -> Option<SlowWay> {
        let contacts = &self.session.contacts;
        let far = contacts.find(to).and_then(|at| contacts.get(at)?.slow_hop);
        let far = far.map(|hop| hop.speed.to_way(None));
        let own = self.likely_first_hop(to.handle());
        let own = own.and_then(|link| Some(link.speed?.to_way(Some(link.id))));
        let (Some(own), Some(far)) = (own, far) else {
            return own.or(far);
        };
        Some(SlowWay {
            bytes_per_second: own.bytes_per_second.min(far.bytes_per_second),
            round_trip: own.round_trip.plus(far.round_trip),
            own_link: None,
        })
    }

    fn likely_first_hop(&self, to: Handle) -> Option<&Link> {
        let known = self.routing.known_hop(&self.cx, to);
        if let Some(at) = known.or_else(|| self.routing.linked_to(&self.cx, to)) {
            return self.cx.out.link(at);
        }
        let links = self.cx.out.links.values();
        links.min_by_key(|link| link.patience(0))
    }

    /// An exchange may be under way already.
    #[cfg(feature = "hybrid")]
    fn update_exchange_slack(&mut self, with: ContactRef) -> Option<()> {
        let slack = self.exchange_slack(with);
        let peer = &self.session.contacts.get(with)?.key;
        self.open.hybrid()?.allow_slack(peer, slack);
        Some(())
    }

    /// How much longer than usual an exchange of keys with this contact may take. Spec CAR-27.
    #[cfg(feature = "hybrid")]
    pub(crate) fn exchange_slack(&self, with: ContactRef) -> Span {
        let is_radio = |id| {
            let link = self.cx.out.find(id).and_then(|at| self.cx.out.link(at));
            link.is_some_and(|link| !link.is_spare())
        };
        let contact = self.session.contacts.get(with);
        let contact = contact.filter(|_| self.cx.own.has_met_slow_link);
        match contact.and_then(|contact| self.slow_way(&contact.key)) {
            Some(way) if !way.own_link.is_some_and(is_radio) => {
                let speed = Speed::new(way.bytes_per_second, way.round_trip);
                let slack = speed.patience(EXCHANGE_BYTES).times(2);
                match way.own_link {
                    Some(_) => slack,
                    None => slack.min(LONGEST_WAIT.times(2)),
                }
            }
            Some(_) | None => Span::ZERO,
        }
    }
}
