//! The dials that the overlay asks for. Spec: overlay, "Neighbours".

use super::active::count_active;
use super::concern::Host;
use super::publish::SETTLE;
use super::routes::found_nothing;
use super::search::on_unreachable;
use super::{Chore, Tables};
use crate::context::Context;
use crate::egress::{LocalJob, OverlayJob, Prepared, Queue};
use crate::identity::PublicKey;
use crate::routing;
use crate::time::Span;
use crate::wire::Handle;

/// A node that no stranger has dialled asks for a dial this many times in a row. After that it asks
/// once per `ASK_EVERY` random dials. Spec OVL-12.
const ASK_FIRST: u32 = 6;
const ASK_EVERY: u32 = 2;
/// The first and the longest interval between random dials. The interval doubles each time. Spec
/// OVL-13.
pub(super) const FEEL: Span = Span::from_secs(60);
const FEEL_CALM: Span = Span::from_secs(300);
/// A dial is forgotten if the driver reports no result within this time. Spec DRV-24.
pub(crate) const DIAL_LIFE: Span = Span::from_secs(60);

/// The driver could not reach a peer.
pub(crate) fn dial_failed<'a>(host: &mut impl Host<'a>, handle: Handle) {
    let Some((mut overlay, cx, _)) = host.overlay() else {
        return;
    };
    if let Some(idx) = overlay.peers.find(&handle.0)
        && let Some(peer) = overlay.peers.get_mut(idx)
    {
        peer.failed = Some(cx.now);
    }
    dial_ended(host, handle);
    let Some((mut overlay, cx, _)) = host.overlay() else {
        return;
    };
    overlay.seek_soon(cx);
}

/// A dial has ended without a link. Whatever waited for it goes on.
pub(crate) fn dial_ended<'a>(host: &mut impl Host<'a>, handle: Handle) {
    let Some((mut overlay, _, _)) = host.overlay() else {
        return;
    };
    let dial = overlay.forget_dial(handle);
    on_unreachable(host, handle);
    for dst in dial.into_iter().flat_map(|dial| dial.reach) {
        found_nothing(host, dst);
    }
}

impl Tables<'_> {
    /// Dials a node by its peer record, unless there is a link or a dial already. `reach` is a
    /// destination that it relays to. Returns `false` if no dial is under way.
    pub(crate) fn visit(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Tables<'_>,
        who: Handle,
        reach: Option<Handle>,
    ) -> bool {
        let peer = self.peers.find(&who.0).and_then(|idx| self.peers.get(idx));
        let Some(peer) = peer.filter(|peer| peer.is_worth_a_dial(cx.now)) else {
            return false;
        };
        let key = peer.key;
        let mut list = [0; 84];
        let addresses = peer.record().and_then(|record| record.addresses);
        let Some(Ok(len)) = addresses.map(|list_of| list_of.to_list().emit(&mut list)) else {
            return false;
        };
        self.dial_at(cx, routing, key, list.get(..len).unwrap_or_default(), reach)
    }

    /// Dials a key at these addresses. Spec OVL-15.
    pub(super) fn dial_at(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Tables<'_>,
        key: PublicKey,
        packed: &[u8],
        reach: Option<Handle>,
    ) -> bool {
        let now = cx.now;
        let handle = key.handle();
        // An empty list is one byte long.
        if packed.len() < 2 || handle == cx.me || routing.linked_to(cx, handle).is_some() {
            return false;
        }
        if let Some(idx) = self.dials.find(&handle.0)
            && let Some(dial) = self.dials.get_mut(idx)
        {
            if let Some(dst) = reach.filter(|dst| !dial.reach.contains(dst)) {
                let _full = dial.reach.push(dst);
            }
            return true;
        }
        let dial = super::Dial {
            handle,
            key,
            packed: heapless::Vec::from_slice(packed).unwrap_or_default(),
            reach: reach.into_iter().collect(),
            at: now,
        };
        if self.dials.insert(dial).is_err() {
            return false;
        }
        self.meet(handle, now);
        if cx.out.push_local(LocalJob::Visit(handle)) {
            return true;
        }
        self.forget_dial(handle);
        false
    }

    pub(super) fn forget_dial(&mut self, handle: Handle) -> Option<super::Dial> {
        let idx = self.dials.find(&handle.0)?;
        self.dials.remove(idx)
    }

    /// Dials a random node. That shows whether it can be dialled, and it may be nearer than the
    /// current neighbours. If no stranger has dialled this node, also asks for that. Spec OVL-12,
    /// OVL-13.
    pub(super) fn dial_at_random(&mut self, cx: &mut Context<'_>, routing: &routing::Tables<'_>) {
        let (now, me) = (cx.now, cx.me);
        let near = count_active(cx, false);
        if near == 0 {
            return;
        }
        // Ask sooner while this node does not know whether it can be dialled.
        let unsure = self.rules.service > 0 && !self.serves(now);
        if self.state.unsure != unsure {
            (self.state.unsure, self.state.felt) = (unsure, 0);
            if self.state.reached.is_some() {
                // It has stopped serving, so its peer record must change.
                self.soon(Chore::Sign, now.plus(SETTLE));
            }
        }
        let tries = self.state.felt;
        self.state.felt = tries.saturating_add(1);
        let first = if unsure { SETTLE } else { FEEL };
        let wait = crate::policy::backoff(first, FEEL_CALM, tries.saturating_add(1));
        let wait = self.about(wait);
        self.soon(Chore::Feel, now.plus(wait));
        if let Some(end) = self.serves_until().filter(|end| now < *end) {
            self.soon(Chore::Feel, end);
        }
        let salt = self.state.rng.next_u64();
        let asks = tries < ASK_FIRST || tries.is_multiple_of(ASK_EVERY);
        if unsure
            && asks
            && !self.state.own.is_empty()
            && let Some((at, _)) = self.any_neighbour(cx, None)
        {
            let by = Handle::NONE;
            cx.out
                .push(at, Queue::Control, OverlayJob::Meet { by, who: me });
        }
        if (!unsure || tries >= ASK_FIRST)
            && let Some(who) = self.pick_unlinked(cx, routing, salt, true)
        {
            self.visit(cx, routing, who, None);
        }
    }

    /// Copies a dial's candidates out, for the driver.
    pub(crate) fn prepare_dial(&self, handle: Handle, buf: &mut [u8]) -> Option<Prepared> {
        let dial = self.dials.get(self.dials.find(&handle.0)?)?;
        buf.get_mut(..dial.packed.len())?
            .copy_from_slice(&dial.packed);
        Some(Prepared::Dial(dial.key, dial.packed.len()))
    }
}
