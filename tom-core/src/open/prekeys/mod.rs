//! Short-lived keys that give 0-RTT messages forward secrecy. Spec: prekeys.
//!
//! A message can be decrypted for as long as its key exists. An identity key lives for years, but a
//! prekey for only two days. This concern stores our prekeys with their secrets, and each contact's
//! newest prekey.

mod concern;
mod record;
#[cfg(test)]
mod tests;

pub(crate) use concern::Host;
pub(crate) use record::{prekey_end, read as read_record};

use super::maker::Maker;
use crate::bounded::Idx;
use crate::config::Settings;
use crate::crypto::{Key, Suite};
use crate::entropy::Drbg;
use crate::identity::{Keys, PublicKey, SharedSecret, Signature, WeakKey, XPublic};
use crate::policy::push_evicting;
use crate::report::TableUsage;
use crate::time::Instant;
use crate::wire::Handle;
use crate::wire::open::{Beat, Prekey};

/// How long a prekey is the current one, in seconds. Spec PRE-1.
const TURN: u64 = 23 * 3_600;
/// How long its secret exists, in seconds. Spec PRE-3.
const LIFE: u64 = 48 * 3_600;
/// A prekey dated more than this many seconds ahead came from a wrong clock, and is ignored.
const AHEAD: u64 = 600;
/// The most prekeys alive at once, plus one.
const OWN: usize = 4;

/// A prekey of this node.
#[derive(Clone, Debug)]
pub(crate) struct Own {
    pub(crate) kid: u8,
    created: u32,
    /// When this node created or restored it. This bounds its life even if the wall clock is wrong.
    since: Instant,
    secret: Key,
    public: XPublic,
    /// Whether its record is durable, so that it may be published.
    durable: bool,
}

/// A contact's newest prekey.
#[derive(Clone, Debug)]
pub(crate) struct Known {
    handle: Handle,
    prekey: Prekey,
    /// Whether its owner has lost it.
    lost: bool,
    /// When the newest peer record that was looked at was signed.
    signed: u32,
    /// Whether the application was told that it could not be used.
    told: bool,
}

keyed! { Known, |known| -> [u8; 8] { known.handle.0 } }

/// The concern's small state.
#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(crate) struct State {
    /// The node is outside the open network, so nothing else wipes its prekeys.
    signs_no_record: bool,
    own: heapless::Vec<Own, OWN>,
    pub(crate) rng: Drbg,
}

store! {
    struct Prekeys {
        known: Table<Known>,
    }
    pub(crate) state: State;
}

impl Store {
    /// Empty tables, unless the settings switch this concern off.
    pub(crate) fn join(settings: &Settings, make: Maker, _: Instant) -> Option<Self> {
        let Some(rules) = settings.open else {
            // Mail may wait for the prekeys of an earlier run, and NO_KEY would make its holder wipe it.
            let mut store = settings.keeps_records().then(|| Self::new(1, make))?;
            store.state.signs_no_record = true;
            return Some(store);
        };
        rules.prekeys.then(|| Self::new(rules.peers, make))
    }

    pub(crate) fn usage(&self) -> [TableUsage; 0] {
        []
    }

    fn new(capacity: u32, mut make: Maker) -> Self {
        let known = make.table(capacity);
        let own = heapless::Vec::new();
        Self {
            known,
            state: State {
                own,
                rng: make.rng,
                signs_no_record: false,
            },
        }
    }
}

impl Prekeys<'_> {
    /// Creates a prekey if the newest is old. Returns its number, so that its record can be
    /// written. Spec PRE-1.
    pub(crate) fn renew<C: Suite>(&mut self, now: Instant, unix: u64) -> Option<u8> {
        let created = u32::try_from(unix).ok()?;
        let good = u64::from(created).saturating_sub(TURN - 1)..=unix + AHEAD;
        let mut own = self.state.own.iter();
        if own.any(|own| good.contains(&own.created.into())) {
            return None;
        }
        let next = |kid: u8| kid.checked_add(1).unwrap_or(1);
        let mut kid = self.state.own.last().map_or(1, |own| next(own.kid));
        // Skip numbers in use. A prekey from a clock that was ahead can sort after newer ones.
        while self.own(kid).is_some() {
            kid = next(kid);
        }
        let mut secret = Key::new([0; 32]);
        self.state.rng.fill(secret.as_mut_bytes());
        let public = XPublic(C::x25519_base(secret.as_bytes()));
        self.add(Own {
            kid,
            created,
            since: now,
            secret,
            public,
            durable: false,
        });
        Some(kid)
    }

    /// Adds one of our prekeys. Evicts the oldest if necessary.
    fn add(&mut self, own: Own) {
        push_evicting(&mut self.state.own, own);
    }

    /// Wipes one expired prekey and returns its number. Spec PRE-3.
    pub(crate) fn wipe(&mut self, now: Instant, unix: u64) -> Option<u8> {
        let over = |own: &Own| {
            u64::from(own.created) + LIFE <= unix || now.since(own.since).as_secs() >= LIFE
        };
        let at = self.state.own.iter().position(over)?;
        Some(self.state.own.remove(at).kid)
    }

    /// Marks a prekey as durable. Returns whether it has just become ready to publish. Spec PRE-2.
    pub(crate) fn written(&mut self, kid: u8) -> bool {
        let own = self.state.own.iter_mut().find(|own| own.kid == kid);
        own.is_some_and(|own| !core::mem::replace(&mut own.durable, true))
    }

    /// The prekeys that are not durable yet.
    pub(crate) fn unwritten(&self) -> heapless::Vec<u8, OWN> {
        let own = self.state.own.iter().filter(|own| !own.durable);
        own.map(|own| own.kid).collect()
    }

    /// The prekey to publish at this time. Spec PRE-2.
    pub(crate) fn newest(&self, unix: u64) -> Option<Prekey> {
        let own = self.state.own.iter().filter(|own| own.durable);
        let own = own.filter(|own| u64::from(own.created) <= unix + AHEAD);
        let own = own.max_by_key(|own| own.created)?;
        Some(Prekey {
            kid: own.kid,
            created: own.created,
            key: own.public.0,
        })
    }

    /// Our prekey with this number. Spec PRE-6.
    pub(crate) fn own(&self, kid: u8) -> Option<&Own> {
        self.state.own.iter().find(|own| own.kid == kid)
    }

    /// Notes the prekey of a valid peer record, or that it has none. Returns whether the prekey is new. Spec HRD-12.
    pub(crate) fn learn(&mut self, handle: Handle, record: &Beat<'_>) -> bool {
        let signed = record.head.time;
        if !planted!(NackDowngrades)
            && let Some(known) = self.known.by_key_mut(&handle.0)
            && known.signed < signed
        {
            known.signed = signed;
            known.lost = match record.prekey {
                Some(prekey) => known.lost && prekey != known.prekey,
                None => true,
            };
        }
        record
            .prekey
            .is_some_and(|prekey| self.remember(handle, prekey, signed))
    }

    /// Stores the prekey from a peer record signed at `time`. Returns whether it is new. Spec
    /// PRE-4.
    pub(crate) fn remember(&mut self, handle: Handle, prekey: Prekey, time: u32) -> bool {
        let known = self.known.find(&handle.0);
        let before = known.and_then(|idx| self.known.get(idx));
        let is_newer = before.is_none_or(|known| known.prekey.created < prekey.created);
        if !is_newer || prekey.created > time || prekey.kid == 0 {
            return false;
        }
        let oldest = if known.is_none() && self.known.is_full() {
            self.known.oldest()
        } else {
            known
        };
        oldest.map(|idx: Idx| self.known.discard(idx));
        let known = Known {
            handle,
            prekey,
            lost: false,
            signed: time,
            told: false,
        };
        self.known.insert(known).is_ok()
    }

    /// A contact's prekey, if it is still alive at `until`. That time should include the skew. Spec
    /// PRE-5.
    pub(crate) fn of(&self, handle: Handle, until: u64) -> Option<Prekey> {
        let known = self.known.by_key(&handle.0)?;
        let alive = until < u64::from(known.prekey.created) + LIFE;
        (alive && !known.lost).then_some(known.prekey)
    }

    /// When a contact's newest known peer record was signed.
    pub(crate) fn signed_at(&self, handle: Handle) -> Option<u32> {
        Some(self.known.by_key(&handle.0)?.signed)
    }

    /// Marks a contact's prekey as lost, after the contact failed to decrypt with it. Spec PRE-6.
    pub(crate) fn lost(&mut self, handle: Handle) {
        if let Some(known) = self.known.by_key_mut(&handle.0) {
            known.lost = true;
        }
    }

    /// Whether to report that a message went without a prekey. True once per known prekey. Spec
    /// PRE-7.
    pub(crate) fn is_news(&mut self, handle: Handle) -> bool {
        let known = self.known.by_key_mut(&handle.0);
        known.is_some_and(|known| !core::mem::replace(&mut known.told, true))
    }
}

/// An identity's keys, except that key agreement uses a prekey.
pub(crate) struct ByPrekey<'a, K, C> {
    identity: &'a K,
    secret: &'a Key,
    suite: core::marker::PhantomData<C>,
}

impl Own {
    /// The keys that decrypt a 0-RTT message to this prekey, and its public key.
    pub(crate) const fn opener<'a, K, C>(
        &'a self,
        identity: &'a K,
    ) -> (ByPrekey<'a, K, C>, &'a XPublic) {
        let by = ByPrekey {
            identity,
            secret: &self.secret,
            suite: core::marker::PhantomData,
        };
        (by, &self.public)
    }
}

impl<K: Keys, C: Suite> Keys for ByPrekey<'_, K, C> {
    fn public(&self) -> &PublicKey {
        self.identity.public()
    }

    fn sign(&self, message: &[u8]) -> Signature {
        self.identity.sign(message)
    }

    fn agree(&self, their: &XPublic) -> Result<SharedSecret, WeakKey> {
        SharedSecret::new(C::x25519(self.secret.as_bytes(), &their.0))
    }
}
