//! Hybrid encryption: two nodes run ML-KEM in ordinary messages, and mix the result into every handshake.
//! Spec: hybrid.
//!
//! This concern keeps the pair keys and runs the exchange, whose transitions are in `state.rs`.
//! `dispatch` asks it what each message is sealed under.

mod asking;
mod concern;
mod early;
mod errand;
mod exchange;
mod letter;
mod pad;
mod pair;
mod record;
mod room;
mod state;

pub(crate) use concern::Host;
pub(crate) use errand::Errand;
pub(crate) use exchange::{Answer, Ends, Reply};
pub(crate) use letter::Letter;
pub(crate) use pad::{LIFE, Pad, question};
pub(crate) use pair::{Choice, NoKeyCause, PATIENCE, Pair, Wish};

use super::maker::Maker;
use crate::api::PairStatus;
use crate::config::Settings;
use crate::context::Context;
use crate::crypto::Suite;
use crate::crypto::noise::{NoiseError, Read1, Responder};
use crate::egress::LocalJob;
use crate::entropy::Drbg;
use crate::error::TableName;
use crate::flow::IfHeap;
use crate::identity::{PublicKey, SharedSecret};
use crate::policy::Bucket;
use crate::report::TableUsage;
use crate::session::PairKeys;
use crate::time::Instant;
use early::EarlySeals;
use exchange::Exchange;
use letter::REPLIES_AT_ONCE;
use room::BarePin;

/// The range of `Settings::pairs`.
const LEAST_KEPT: u32 = 16;
const MOST_KEPT: u32 = 1 << 17;
/// So many bare pins fit beside each kept pair. Spec HYB-27.
const BARE_PINS_EACH: u32 = 16;
/// Strangers get half of them. Spec HYB-18.
const EXCHANGES: u32 = 256;
/// A pair's keys make room once the newest is so many seconds old.
const PROMISED_FOR: u64 = 90 * 86_400;

#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(crate) struct State {
    rng: Drbg,
    /// Whether storage may lack the last change of some pair.
    has_unstored: bool,
    /// Whether some pair may have the secret of an offer.
    has_offers: bool,
    most_kept: u32,
    replies_to_chosen: Bucket,
    replies_to_strangers: Bucket,
    /// No errand runs earlier. `None`: they wait for a new link.
    pub(crate) errands_from: Option<Instant>,
    pub(crate) early: EarlySeals,
    /// The sender of a SEAL whose payload has just failed to decrypt. Anybody can claim to be that one, and only a
    /// pair gives the sign of its key.
    pub(crate) unreadable_from: Option<PublicKey>,
}

store! {
    struct Pairs {
        pairs: Table<Pair>,
        exchanges: Table<Exchange>,
        bare_pins: Table<BarePin>,
        errands: Timers,
    }
    pub(crate) state: State;
}

impl Store {
    /// Empty tables, unless the settings switch this concern off.
    pub(crate) fn join(settings: &Settings, mut make: Maker, _: Instant) -> Option<Self> {
        settings.hybrid?;
        make.lazily();
        let most_kept = settings.pairs.clamp(LEAST_KEPT, MOST_KEPT);
        let pairs = most_kept + most_kept / 4;
        Some(Self {
            pairs: make.table(pairs),
            exchanges: make.table(EXCHANGES),
            bare_pins: make.table(most_kept * BARE_PINS_EACH),
            errands: make.timers(pairs),
            state: State {
                rng: make.rng,
                has_unstored: false,
                has_offers: false,
                most_kept,
                replies_to_chosen: Bucket::full(REPLIES_AT_ONCE),
                replies_to_strangers: Bucket::full(REPLIES_AT_ONCE),
                errands_from: None,
                early: EarlySeals::default(),
                unreadable_from: None,
            },
        })
    }

    pub(crate) fn usage(&self) -> [TableUsage; 2] {
        [
            self.pairs.usage(TableName::Pairs),
            self.bare_pins.usage(TableName::Pins),
        ]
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

impl Pairs<'_> {
    pub(crate) fn pair(&self, peer: &PublicKey) -> Option<&Pair> {
        self.pairs.by_key(&pair_id(peer))
    }

    pub(crate) fn pair_mut(&mut self, peer: &PublicKey) -> Option<&mut Pair> {
        self.pairs.by_key_mut(&pair_id(peer))
    }

    /// Queues the record of a pair that has changed. It precedes that of any message under the key. Spec HYB-8.
    fn store(&mut self, cx: &mut Context<'_>, peer: &PublicKey) {
        let pair = self.pair_mut(peer).filter(|_| cx.config.keeps_records());
        let Some(pair) = pair.filter(|pair| pair.is_kept && !pair.is_blank()) else {
            return;
        };
        pair.version = pair.version.saturating_add(1);
        pair.is_unstored = true;
        self.state.has_unstored = true;
        cx.out.push_local(LocalJob::Persist(record::key_of(peer)));
    }

    /// Notes that the peer has the key with this serial number. Spec HYB-10.
    fn confirm(&mut self, cx: &mut Context<'_>, peer: &PublicKey, serial: u8) {
        if let Some(pair) = self.pair_mut(peer)
            && pair.confirm(serial, cx.now)
        {
            if let Some(offer) = &mut pair.offer {
                offer.is_answered = true;
            }
            self.store(cx, peer);
        }
    }

    /// What the application learns of a pair. `None`: the peer has neither an entry nor a pin.
    pub(crate) fn status(&self, now: Instant, peer: &PublicKey) -> Option<PairStatus> {
        match self.pair(peer) {
            Some(pair) => Some(pair.status(now)),
            None if self.has_bare_pin(peer) => Some(Pair::pinned(*peer).status(now)),
            None => None,
        }
    }
}

/// Tries the sender's pair keys, the newest first, and then none. Spec HYB-2.
impl PairKeys for Option<Pairs<'_>> {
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
        let peer = pair.map(|pair| pair.peer).or(sender);
        let classical = first.finish::<C>(ss, buf);
        if let Some(tables) = self {
            tables.state.unreadable_from = peer.filter(|_| classical.is_err());
        }
        Ok((classical?, IfHeap::new(false)))
    }
}
