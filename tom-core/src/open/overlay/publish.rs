//! When this node signs its peer record, and where it is published. Spec OVL-4, OVL-21.

use super::concern::Host;
use super::search::start_lookup;
use super::{Chore, Goal, Relay, Tables};
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::LinkRef;
use crate::identity::Keys;
use crate::time::Span;
use crate::wire::Candidate;
use crate::wire::open::MAX_ADDRESSES;
use crate::wire::open::{Beat, MAX_RELAYS, Prekey};

/// How long changes to our peer record are batched.
pub(crate) const SETTLE: Span = Span::from_secs(1);
/// The minimum interval between publications. The first waits until the node probably knows whether
/// it serves. Spec OVL-21.
const PUBLISH: Span = Span::from_secs(30);
const PUBLISH_FIRST: Span = Span::from_secs(5);
/// This many relays are enough, because a sender dials two. Spec OVL-23.
const ENOUGH_RELAYS: usize = 2;

/// The active neighbours, the addresses or the prekey have changed, so the peer record may be outdated.
pub(crate) fn changed<'a>(host: &mut impl Host<'a>) {
    let Some((mut overlay, cx, _)) = host.overlay() else {
        return;
    };
    overlay.soon(Chore::Sign, cx.now.plus(SETTLE));
    host.neighbours_changed();
}

pub(super) fn sign<'a>(host: &mut impl Host<'a>) {
    let (keys, prekey) = host.signer();
    let Some((mut overlay, cx, _)) = host.overlay() else {
        return;
    };
    overlay.renew_record(cx, keys, prekey);
}

/// Has the peer record stored where lookups for it end. Spec OVL-21.
pub(super) fn publish<'a>(host: &mut impl Host<'a>) {
    let Some((mut overlay, cx, _)) = host.overlay() else {
        return;
    };
    let (now, me) = (cx.now, cx.me);
    let wait = overlay.about(overlay.rules.epoch);
    overlay.soon(Chore::Publish, now.plus(wait));
    if !overlay.state.own.is_empty() {
        overlay.state.published = Some(now);
        start_lookup(host, me, Goal::Publish);
    }
}

impl Tables<'_> {
    /// Records that our addresses have changed. This matters only once a peer record has been
    /// signed.
    pub(crate) fn moved(&mut self, cx: &Context<'_>) {
        let now = cx.now;
        if !self.state.own.is_empty() {
            self.state.moved = true;
            self.soon(Chore::Sign, now.plus(SETTLE));
        }
    }

    /// Signs this node's peer record if it has changed or grown old, and plans to publish it. Spec OVL-4.
    fn renew_record(&mut self, cx: &mut Context<'_>, keys: &impl Keys, prekey: Option<Prekey>) {
        let (now, unix, public) = (cx.now, cx.unix(), cx.public);
        let addresses = &published(cx);
        let relays = self.relays(cx);
        // Without wall time it is tried again now and then.
        let news = unix
            .is_some_and(|unix| self.sign(keys, public, (now, unix), addresses, (prekey, &relays)));
        let wait = self.until_old(unix.unwrap_or_default());
        self.soon(Chore::Sign, now.plus(wait));
        let moved = core::mem::take(&mut self.state.moved);
        if news {
            let last = self.state.published;
            let least = last.map_or(now.plus(PUBLISH_FIRST), |last| last.plus(PUBLISH));
            self.soon(Chore::Publish, least.max(now.plus(SETTLE)));
        }
        if news && moved {
            self.tell_all_neighbours(cx);
        }
    }

    /// Sends our new peer record to all active neighbours, whose copy has old addresses.
    fn tell_all_neighbours(&mut self, cx: &mut Context<'_>) {
        let mut next = cx.out.links.oldest();
        while let Some(idx) = next {
            next = cx.out.links.after(idx);
            if let Some(link) = cx.out.links.get(idx).filter(|link| link.open.active) {
                let at = LinkRef { idx, id: link.id };
                self.tell_peers(cx, at, false);
            }
        }
    }

    /// The relays for our peer record: the serving neighbours with the shortest round trips. The
    /// current ones stay while two remain, because a change has to be published. Spec OVL-21.
    fn relays(&self, cx: &Context<'_>) -> heapless::Vec<Relay, MAX_RELAYS> {
        let mut near: heapless::Vec<(Option<Span>, Idx), 64> = heapless::Vec::new();
        for (idx, link) in cx.out.links.iter() {
            if link.open.active && link.relays {
                let _more_are_not_looked_at = near.push((link.rtt, idx));
            }
        }
        near.sort_unstable_by_key(|(rtt, idx)| (rtt.is_none(), *rtt, *idx));
        let relay = |(_, idx): (Option<Span>, Idx)| {
            let handle = cx.out.links.get(idx)?.handle;
            let peer = self.peers.get(self.peers.find(&handle.0)?)?;
            let record = peer.record().filter(|_| peer.serves)?;
            let packed = super::short_list(record.addresses?);
            let packed = crate::wire::Candidates::parse(&packed).ok()?.collect();
            Some((record.key, packed))
        };
        let near = near.into_iter().filter_map(relay);
        let last = self.state.published;
        let lately = |last| cx.now.since(last).times(4) < self.rules.epoch.times(3);
        if last.is_some_and(lately)
            && let Ok(own) = Beat::parse(&self.state.own)
        {
            let named = own.relays.into_iter().flatten();
            let stay = named.filter_map(|old| near.clone().find(|(key, _)| *key == old.key));
            let stay: heapless::Vec<Relay, MAX_RELAYS> = stay.collect();
            if stay.len() >= ENOUGH_RELAYS {
                return stay;
            }
        }
        near.take(MAX_RELAYS).collect()
    }
}

/// The addresses of this node's peer record. Spec NAT-30.
fn published(cx: &Context<'_>) -> heapless::Vec<Candidate, MAX_ADDRESSES> {
    let all = cx.own.addresses();
    let (given, observed) = all.as_slice().split_at(cx.own.given().len());
    let reserved = usize::from(cx.config.punches() && !observed.is_empty());
    given
        .iter()
        .take(MAX_ADDRESSES - reserved)
        .chain(observed)
        .take(MAX_ADDRESSES)
        .copied()
        .collect()
}
