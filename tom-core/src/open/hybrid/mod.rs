//! Hybrid encryption: two nodes run ML-KEM in ordinary messages, and mix the result into every handshake.
//! Spec: hybrid.
//!
//! This concern keeps the pair keys and runs the exchange. `dispatch` asks it what each message is sealed under.

mod concern;
mod exchange;
mod pad;
mod pair;
mod record;

pub(crate) use exchange::{Answer, Ends, Reply};
pub(crate) use pad::{LIFE, Pad, question};
pub(crate) use pair::{Choice, NoKeyCause, Pair, Wish};

use super::maker::Maker;
use crate::config::Settings;
use crate::context::Context;
use crate::crypto::Suite;
use crate::crypto::noise::{NoiseError, Read1, Responder};
use crate::egress::LocalJob;
use crate::entropy::Drbg;
use crate::flow::IfHeap;
use crate::identity::{PublicKey, SharedSecret};
use crate::report::TableUsage;
use crate::session::PairKeys;
use crate::time::Instant;
use exchange::Exchange;

/// Strangers get half of each table. Spec HYB-17, HYB-18.
const PAIRS: u32 = 4_096;
const EXCHANGES: u32 = 256;
/// A stranger's keys make room once the newest is so many seconds old.
const PROMISED_FOR: u64 = 90 * 86_400;

#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(crate) struct State {
    rng: Drbg,
    /// Whether storage may lack the last change of some pair.
    has_unstored: bool,
}

store! {
    tables {
        pairs: Table<Pair>,
        exchanges: Table<Exchange>,
    }
    state: State;
}

impl Store {
    /// Empty tables, unless the settings switch this concern off.
    pub(crate) fn join(settings: &Settings, make: Maker, _: Instant) -> Option<Self> {
        settings.hybrid?;
        let mut make = make.always_lazy();
        Some(Self {
            pairs: make.table(PAIRS),
            exchanges: make.table(EXCHANGES),
            state: State {
                rng: make.rng,
                has_unstored: false,
            },
        })
    }

    pub(crate) fn usage(&self) -> [TableUsage; 0] {
        []
    }
}

/// What a pair and its record are found by. A SEAL names its sender's key without the sign.
fn pair_id(peer: &PublicKey) -> [u8; 16] {
    let unsigned = peer.with_sign(false);
    unsigned
        .as_bytes()
        .first_chunk()
        .copied()
        .unwrap_or_default()
}

impl Tables<'_> {
    pub(crate) fn pair(&self, peer: &PublicKey) -> Option<&Pair> {
        self.pairs.by_key(&pair_id(peer))
    }

    pub(crate) fn pair_mut(&mut self, peer: &PublicKey) -> Option<&mut Pair> {
        self.pairs.by_key_mut(&pair_id(peer))
    }

    /// Finds or creates a pair. `None`: all others have to stay. Spec HYB-17.
    pub(crate) fn obtain(
        &mut self,
        cx: &mut Context<'_>,
        peer: &PublicKey,
        is_chosen: bool,
    ) -> Option<&mut Pair> {
        if self.pair(peer).is_none() {
            self.make_room(cx);
            self.pairs.insert(Pair::new(*peer)).ok()?;
        }
        let pair = self.pair_mut(peer)?;
        if is_chosen && !pair.is_chosen {
            pair.is_chosen = true;
            pair.is_kept = cx.config.keeps_records();
            self.store(cx, peer);
        }
        self.pair_mut(peer)
    }

    fn make_room(&mut self, cx: &mut Context<'_>) {
        if !self.pairs.is_full() {
            return;
        }
        let unix = cx.unix().unwrap_or_default();
        let pairs = self.pairs.iter().map(|(_, pair)| pair);
        let spare = pairs.filter(|pair| pair.is_spare(unix));
        let idle = spare.filter(|pair| self.exchanges.find(pair.peer.as_bytes()).is_none());
        if let Some(peer) = idle
            .min_by_key(|pair| pair.has_keys())
            .map(|pair| pair.peer)
        {
            self.forget(cx, &peer);
        }
    }

    /// Pins a peer, for whom there may be no key. A table that is full of other pins has no room. Spec HYB-12.
    pub(crate) fn pin(&mut self, cx: &mut Context<'_>, peer: &PublicKey) {
        if let Some(pair) = self.obtain(cx, peer, true) {
            pair.is_pinned = true;
            self.store(cx, peer);
        }
    }

    /// Wipes the keys of a pair, and its pin.
    pub(crate) fn forget(&mut self, cx: &mut Context<'_>, peer: &PublicKey) {
        let Some(idx) = self.pairs.find(&pair_id(peer)) else {
            return;
        };
        if self.pairs.get(idx).is_some_and(|pair| pair.version > 0) {
            cx.out.push_local(LocalJob::Forget(record::key_of(peer)));
        }
        self.pairs.discard(idx);
        self.end_exchange(peer);
    }

    /// Decides whether this node promises to store the keys of a pair. Spec HYB-17.
    fn promises(&mut self, cx: &Context<'_>, peer: &PublicKey) -> bool {
        if !cx.config.keeps_records() {
            return false;
        }
        if self.pair(peer).is_some_and(|pair| pair.is_kept) {
            return true;
        }
        let unix = cx.unix().unwrap_or_default();
        let is_owed = |pair: &Pair| !pair.is_chosen && !pair.is_spare(unix);
        let strangers = self.pairs.iter().filter(|(_, pair)| is_owed(pair));
        let has_room = strangers.count() < PAIRS as usize / 2;
        self.pair_mut(peer).is_some_and(|pair| {
            pair.is_kept |= has_room;
            pair.is_kept
        })
    }

    /// Queues the record of a pair that has changed. It precedes that of any message under the key. Spec HYB-8.
    fn store(&mut self, cx: &mut Context<'_>, peer: &PublicKey) {
        let pair = self.pair_mut(peer);
        let Some(pair) = pair.filter(|pair| pair.is_kept && pair.has_keys()) else {
            return;
        };
        pair.version = pair.version.saturating_add(1);
        pair.is_unstored = true;
        self.state.has_unstored = true;
        cx.out.push_local(LocalJob::Persist(record::key_of(peer)));
    }

    /// Notes that the peer has the key with this serial number. Spec HYB-10.
    fn confirm(&mut self, cx: &mut Context<'_>, peer: &PublicKey, serial: u8) {
        let pair = self.pair_mut(peer);
        if pair.is_some_and(|pair| pair.confirm(serial, cx.now)) {
            self.store(cx, peer);
        }
    }
}

/// Tries the sender's pair keys, the newest first, and then none. Spec HYB-2.
impl PairKeys for Option<Tables<'_>> {
    fn finish<C: Suite>(
        &mut self,
        first: Read1,
        sender: Option<PublicKey>,
        ss: &SharedSecret,
        buf: &mut [u8],
    ) -> Result<(Responder, IfHeap<bool>), NoiseError> {
        let pair = self.as_ref().zip(sender);
        let pair = pair.and_then(|(tables, sender)| tables.pair(&sender));
        for key in pair.into_iter().flat_map(Pair::keys) {
            if let Ok(responder) = first.fork().finish::<C>(&key.mix::<C>(ss)?, buf) {
                return Ok((responder, IfHeap::new(true)));
            }
        }
        Ok((first.finish::<C>(ss, buf)?, IfHeap::new(false)))
    }
}
