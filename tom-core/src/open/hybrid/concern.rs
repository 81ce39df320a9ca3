//! How pair keys plug into the node.

use super::{BarePin, Errand, Pair, Pairs, Store, record};
use crate::api::{Command, Record, RecordKey, RecordKind};
use crate::concern::{Concern, Inputs, Lend};
use crate::context::{BAD, Context, Step};
use crate::egress::{LinkRef, LocalJob};
use crate::entropy::Drbg;
use crate::error::{DropReason, Refusal};
use crate::time::Span;
use crate::timer::{Deadlines, Timer};

/// The node around the pair keys.
pub(crate) trait Host<'a>: Lend<'a, Store> {
    /// Sends the questions and offers that are due. Bounded work.
    fn run_errands(&mut self);
}

/// By then a node that has started has had the reply that was waiting for it. Spec LET-6.
const FETCHING: Span = Span::from_secs(10);

impl Pairs<'_> {
    /// A pin that finds no room for its keys, as after the table was made smaller, stays a pin.
    fn restore(&mut self, cx: &mut Context<'_>, mut pair: Pair) -> Option<()> {
        let is_bare = !pair.has_keys() && pair.offer.is_none();
        let most = self.state.most_kept + self.state.most_kept / 8;
        let unix = cx.confirmed_unix().unwrap_or_default();
        let kept = || self.pairs.filter(move |pair| !pair.is_spare(unix));
        let is_crowded = self.pairs.len() >= most && kept().count() >= most as usize;
        if pair.is_chosen && pair.is_pinned && (is_bare || is_crowded) {
            let Pair { peer, version, .. } = pair;
            return self
                .bare_pins
                .insert(BarePin { peer, version })
                .ok()
                .map(drop);
        }
        self.make_room(cx);
        self.state.has_offers |= pair.offer.is_some();
        // Its peer may come only once in days, and then has to find an offer. Spec LET-6.
        let is_healing = pair.is_pinned && pair.has_keys() && pair.awaits_reply();
        let peer = pair.peer;
        pair.is_mail_refused = is_healing;
        self.pairs.insert(pair).ok()?;
        if is_healing {
            self.plan(&peer, Errand::Offer, cx.now.plus(FETCHING));
        }
        Some(())
    }

    fn of_record(&mut self, key: RecordKey) -> Option<&mut Pair> {
        if key.kind != RecordKind::Pair {
            return None;
        }
        let pair = self.pairs.by_key_mut(&key.id);
        pair.filter(|pair| pair.version > 0)
    }
}

impl Concern for Pairs<'_> {
    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(Timer::Delivery, self.next_errand_at());
        next.add(Timer::Delivery, self.state.early.deadline());
    }

    fn streams(&mut self, visit: &mut impl FnMut(&mut Drbg)) {
        visit(&mut self.state.rng);
    }

    fn has_ageing(&mut self) -> bool {
        self.state.has_unstored || self.state.has_offers || !self.exchanges.is_empty()
    }

    /// Also offers the records again that storage has refused. Spec DRV-15.
    fn housekeeping(&mut self, cx: &mut Context<'_>) {
        self.end_old_exchanges(cx.now);
        self.wipe_old_offers(cx);
        if !core::mem::take(&mut self.state.has_unstored) {
            return;
        }
        for (_, pair) in self.pairs.iter().filter(|(_, pair)| pair.is_unstored) {
            self.state.has_unstored = true;
            if cx.out.has_room() {
                cx.out
                    .push_local(LocalJob::Persist(record::key_of(&pair.peer)));
            }
        }
    }

    fn write_record(&mut self, key: RecordKey, buf: &mut [u8]) -> Option<(u32, usize)> {
        if key.kind == RecordKind::Pair
            && let Some(pin) = self.bare_pins.by_key(&key.id)
        {
            let len = record::write(&Pair::pinned(pin.peer), buf).ok()?;
            return Some((pin.version, len));
        }
        let pair = self.of_record(key)?;
        Some((pair.version, record::write(pair, buf).ok()?))
    }
}

impl<'a, H: Host<'a>> Inputs<H> for Store {
    /// Spec HYB-24.
    fn command(host: &mut H, command: &Command<'_>) -> Option<Step> {
        if let Command::Unprepare(peer) = command {
            host.lend().0?.view().cancel_errand(peer);
            return Some(Ok(None));
        }
        let Command::Prepare(peer) = command else {
            return None;
        };
        let (store, cx) = host.lend();
        let mut tables = store?.view();
        if !cx.out.has_room() {
            return Some(Err(Refusal::Backpressure.into()));
        }
        if peer != cx.public
            && let Some(pair) = tables.obtain(cx, peer, true)
            && pair.serial(cx.now).is_none()
        {
            pair.is_prepared = true;
            tables.plan(peer, Errand::Ask, cx.now);
        }
        Some(Ok(None))
    }

    fn on_link_up(host: &mut H, at: LinkRef) {
        let (Some(store), cx) = host.lend() else {
            return;
        };
        let mut tables = store.view();
        tables.state.errands_from.get_or_insert(cx.now);
        let wants_key = |pair: &Pair| pair.is_prepared && !pair.has_keys();
        if let Some(link) = cx.out.link(at)
            && tables.pair(&link.peer).is_some_and(wants_key)
        {
            tables.plan(&link.peer, Errand::Ask, cx.now);
        }
    }

    fn tick(host: &mut H) {
        let (Some(store), cx) = host.lend() else {
            return;
        };
        while cx.out.has_room()
            && let Some(seal) = store.state.early.take_overdue(cx.now)
        {
            cx.stats.count(DropReason::BadSeal);
            cx.nack_unreadable_seal(seal.arrival);
        }
        host.run_errands();
    }

    /// A node that runs without hybrid encryption leaves the record alone, so that its pin is there again later.
    fn restored(host: &mut H, record: Record<'_>) -> Option<Step> {
        (record.key.kind == RecordKind::Pair).then(|| {
            let pair = record::read(record.bytes, record.version).ok_or(BAD)?;
            let (store, cx) = host.lend();
            let is_read = store.map(|store| store.view().restore(cx, pair).is_some());
            cx.own.has_unread_keys |= is_read != Some(true);
            if is_read == Some(false) {
                return Err(BAD.into());
            }
            Ok(None)
        })
    }

    fn persisted(host: &mut H, key: RecordKey, version: u32) {
        let Some(mut tables) = host.lend().0.map(Self::view) else {
            return;
        };
        if let Some(pair) = tables.of_record(key) {
            pair.is_unstored &= pair.version != version;
        }
    }
}
