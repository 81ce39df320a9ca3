//! Estimates of a path's bottleneck bandwidth and RTT, from the first hop and from what a relay has reported, and the
//! longer timeouts that follow from them. Spec: carriers, "Slow ways".

use crate::api::{SlowWay, Wait};
use crate::bounded::{Idx, Table};
use crate::context::Context;
use crate::delivery::Message;
use crate::dispatch::World;
#[cfg(feature = "hybrid")]
use crate::egress::Speed;
use crate::egress::{HAS_SPARE_LINKS, Link};
use crate::identity::PublicKey;
use crate::open::uplink;
use crate::routing::Router;
#[cfg(feature = "hybrid")]
use crate::session::ContactRef;
use crate::session::Contacts;
use crate::time::Span;
use crate::wire::Handle;

/// Neither a spare link nor a relay's word keeps a message from holders for longer than this. Spec CAR-22, CAR-25.
const LONGEST_WAIT: Span = Span::from_secs(1_800);
/// About what an exchange of keys sends in one direction, with repairs.
#[cfg(feature = "hybrid")]
const EXCHANGE_BYTES: u32 = 8_192;

/// What is known of the paths to contacts. It changes nothing.
pub(crate) struct SlowPaths<'b, 'a> {
    cx: &'b Context<'a>,
    contacts: &'b Contacts<'a>,
    outbox: &'b Table<'a, Message>,
    routing: &'b Router<'a>,
}

impl<'a, K, C> World<'a, K, C> {
    #[inline(always)]
    pub(crate) const fn slow_paths(&self) -> SlowPaths<'_, 'a> {
        SlowPaths {
            cx: &self.cx,
            contacts: &self.session.contacts,
            outbox: &self.delivery.outbox,
            routing: &self.routing,
        }
    }
}

impl SlowPaths<'_, '_> {
    /// How much longer a message may be on a slow hop of which a relay has told. Spec CAR-25.
    pub(crate) fn time_left_on_slow_hop(&self, idx: Idx) -> Option<Span> {
        let message = self.outbox.get(idx).filter(|_| HAS_SPARE_LINKS)?;
        let hop = self.contacts.get(message.contact)?.slow_hop?;
        let wait = hop
            .speed
            .patience_behind_queue(message.envelope.len())
            .times(2);
        // A guest's copies end once its gateway has the message. Spec GWY-5.
        let is_guest = uplink::holder(self.cx).is_some();
        let longest = if is_guest { wait } else { LONGEST_WAIT };
        let latest = message.accepted.plus(longest.min(LONGEST_WAIT));
        let until = hop.told().plus(wait).min(latest);
        (self.cx.now < until).then(|| until.since(self.cx.now))
    }

    /// Whether a message has yet to cross a spare link, which repairs it or goes down. Spec CAR-22.
    pub(crate) fn awaits_spare_link(&self, idx: Idx) -> bool {
        let message = self.outbox.get(idx);
        let Some(message) = message.filter(|it| HAS_SPARE_LINKS && it.taken_by().is_none()) else {
            return false;
        };
        if self.cx.now.since(message.accepted) >= LONGEST_WAIT {
            return false;
        }
        let link = match message.link() {
            Some(at) => self.cx.out.link(at),
            // It would cross only once, as mail. Spec GWY-5.
            None if self.may_go_as_mail(message) => None,
            None => self.likely_first_hop(message.contact.handle),
        };
        link.is_some_and(|link| link.is_spare() && !link.is_metered())
    }

    fn may_go_as_mail(&self, message: &Message) -> bool {
        let is_linked = self.routing.linked_to(self.cx, message.contact.handle);
        uplink::holder(self.cx).is_some() && is_linked.is_none() && message.wait() != Wait::PairKey
    }

    /// Spec CAR-26.
    pub(crate) fn slow_way(&self, to: &PublicKey) -> Option<SlowWay> {
        let contacts = self.contacts;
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
        let known = self.routing.known_hop(self.cx, to);
        if let Some(at) = known.or_else(|| self.routing.linked_to(self.cx, to)) {
            return self.cx.out.link(at);
        }
        let rank = |link: &&Link| {
            let is_slow = link.speed.is_some();
            (is_slow, !link.is_gateway(), !link.relays, link.patience(0))
        };
        self.cx.out.links.values().min_by_key(rank)
    }

    /// How much longer than usual an exchange of keys with this contact may take. Spec CAR-27.
    #[cfg(feature = "hybrid")]
    #[inline]
    pub(crate) fn exchange_slack(&self, with: ContactRef) -> Span {
        let is_radio = |id| {
            let link = self.cx.out.find(id).and_then(|at| self.cx.out.link(at));
            link.is_some_and(|link| !link.is_spare())
        };
        let contact = self.contacts.get(with);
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
