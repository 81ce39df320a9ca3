//! Which pairs stay, and which make room. Spec HYB-17, HYB-27.
//!
//! Only so many pairs are *kept*. The table is a quarter larger, so a newcomer always gets a key.

use super::{Pair, Pairs, pair_id, record};
use crate::context::Context;
use crate::egress::LocalJob;
use crate::identity::PublicKey;

/// All that is left of a pair that has been idle for long.
#[derive(Clone, Debug)]
pub(crate) struct BarePin {
    pub(super) peer: PublicKey,
    /// That of its record.
    pub(super) version: u32,
}

keyed! { BarePin, |pin| -> [u8; 16] { pair_id(&pin.peer) } }

impl Pairs<'_> {
    pub(crate) fn has_bare_pin(&self, peer: &PublicKey) -> bool {
        self.bare_pins.find(&pair_id(peer)).is_some()
    }

    /// Finds or creates a pair. `None`: all others have to stay.
    pub(crate) fn obtain(
        &mut self,
        cx: &mut Context<'_>,
        peer: &PublicKey,
        is_chosen: bool,
    ) -> Option<&mut Pair> {
        if self.pair(peer).is_none() {
            self.make_room(cx);
            let pair = if self.has_bare_pin(peer) {
                Pair::pinned(*peer)
            } else {
                Pair::new(*peer)
            };
            self.pairs.insert(pair).ok()?;
        }
        let unix = cx.confirmed_unix().unwrap_or_default();
        let pair = self.pair_mut(peer)?;
        if !pair.has_answered() {
            // An unreadable SEAL has not shown the sign of its sender's key.
            pair.peer = *peer;
        }
        if is_chosen && !pair.is_chosen {
            pair.is_kept = !pair.is_spare(unix);
            pair.is_chosen = true;
            self.keep(cx, peer);
            self.store(cx, peer);
        }
        self.pair_mut(peer)
    }

    pub(super) fn make_room(&mut self, cx: &mut Context<'_>) {
        if !self.pairs.is_full() {
            return;
        }
        let unix = cx.confirmed_unix().unwrap_or_default();
        let spare = self.pairs.values().filter(|pair| pair.is_spare(unix));
        let idle = spare.filter(|pair| self.exchanges.find(pair.peer.as_bytes()).is_none());
        let cheapest = idle.min_by_key(|pair| {
            (
                pair.question.awaits_key(cx.now, pair.exchange_life()),
                pair.has_keys(),
            )
        });
        if let Some(peer) = cheapest.map(|pair| pair.peer) {
            self.forget(cx, &peer);
        }
    }

    /// Decides whether this node promises to store the keys of a pair.
    pub(super) fn promises(&mut self, cx: &mut Context<'_>, peer: &PublicKey) -> bool {
        self.keep(cx, peer) && cx.config.keeps_records()
    }

    /// Makes a pair a kept one, if there is room.
    fn keep(&mut self, cx: &mut Context<'_>, peer: &PublicKey) -> bool {
        let unix = cx.confirmed_unix().unwrap_or_default();
        let Some(pair) = self.pair(peer) else {
            return false;
        };
        // A promise that is on its way holds too.
        if !pair.is_spare(unix) || pair.is_kept && self.awaits_ciphertext(cx.now, peer) {
            return true;
        }
        let is_chosen = pair.is_chosen;
        let is_worth_it = is_chosen || cx.config.keeps_records();
        let is_kept = is_worth_it && self.make_room_to_keep(cx, is_chosen);
        let bare_pin = self.bare_pins.find(&pair_id(peer)).filter(|_| is_kept);
        let bare_pin = bare_pin.and_then(|idx| self.bare_pins.remove(idx));
        if let Some(pair) = self.pair_mut(peer) {
            pair.is_kept = is_kept;
            pair.version = bare_pin.map_or(pair.version, |pin| pin.version);
        }
        is_kept
    }

    fn make_room_to_keep(&mut self, cx: &mut Context<'_>, is_chosen: bool) -> bool {
        let most = self.state.most_kept as usize;
        if self.pairs.len() as usize <= most / 2 {
            return true;
        }
        let unix = cx.confirmed_unix().unwrap_or_default();
        let has_promise = |pair: &&Pair| {
            !pair.is_spare(unix) || pair.is_kept && self.awaits_ciphertext(cx.now, &pair.peer)
        };
        let kept = || self.pairs.values().filter(has_promise);
        if !is_chosen && kept().filter(|pair| !pair.is_chosen).count() >= most / 2 {
            return false;
        }
        if kept().count() < most {
            return true;
        }
        let idle = kept()
            .find(|pair| pair.is_idle(unix) && self.exchanges.find(pair.peer.as_bytes()).is_none());
        let Some(peer) = idle.map(|pair| pair.peer) else {
            return false;
        };
        self.shrink_to_pin(cx, &peer);
        true
    }

    fn shrink_to_pin(&mut self, cx: &mut Context<'_>, peer: &PublicKey) {
        let version = self.remove(peer).saturating_add(1);
        if self.has_bare_pin(peer) {
            return;
        }
        let oldest = self.bare_pins.values().next().map(|pin| pin.peer);
        if let Some(oldest) = oldest.filter(|_| self.bare_pins.is_full()) {
            self.forget_bare_pin(cx, &oldest);
        }
        let _has_room = self.bare_pins.insert(BarePin {
            peer: *peer,
            version,
        });
        if cx.config.keeps_records() {
            cx.out.push_local(LocalJob::Persist(record::key_of(peer)));
        }
    }

    /// Pins a peer, for whom there may be no key. Spec HYB-12.
    pub(crate) fn pin(&mut self, cx: &mut Context<'_>, peer: &PublicKey) {
        match self.obtain(cx, peer, true).filter(|pair| pair.is_kept) {
            Some(pair) => {
                pair.is_pinned = true;
                self.store(cx, peer);
            }
            None => self.shrink_to_pin(cx, peer),
        }
    }

    /// Wipes the keys of a pair, and its pin.
    pub(crate) fn unpin(&mut self, cx: &mut Context<'_>, peer: &PublicKey) {
        self.forget(cx, peer);
        self.forget_bare_pin(cx, peer);
    }

    pub(super) fn forget(&mut self, cx: &mut Context<'_>, peer: &PublicKey) {
        if self.remove(peer) > 0 && cx.config.keeps_records() {
            cx.out.push_local(LocalJob::Forget(record::key_of(peer)));
        }
    }

    fn forget_bare_pin(&mut self, cx: &mut Context<'_>, peer: &PublicKey) {
        let Some(idx) = self.bare_pins.find(&pair_id(peer)) else {
            return;
        };
        self.bare_pins.discard(idx);
        if cx.config.keeps_records() {
            cx.out.push_local(LocalJob::Forget(record::key_of(peer)));
        }
    }

    /// Returns the version of its record, or 0 if there is none.
    fn remove(&mut self, peer: &PublicKey) -> u32 {
        let version = self.pair(peer).map_or(0, |pair| pair.version);
        if let Some(idx) = self.pairs.find(&pair_id(peer)) {
            self.errands.clear(idx);
            self.pairs.discard(idx);
        }
        self.end_exchange(peer);
        version
    }
}
