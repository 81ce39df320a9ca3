//! Keys for one-shots that are forgotten soon. Spec: prekeys.
//!
//! *Theory.* What is sealed to a key can be read for as long as that key exists. An identity lives for
//! years; a prekey for two days. The own ones are kept here with their secrets, and of every contact the
//! newest it told of.

mod concern;
mod record;
#[cfg(test)]
mod tests;

pub(crate) use concern::Host;
pub(crate) use record::{prekey_end, read as read_record};

use super::maker::Maker;
use crate::bounded::{Entry, HeapTable, Idx, Table};
use crate::config::NetworkSettings;
use crate::crypto::{Key, Suite};
use crate::entropy::{Draw, Drbg};
use crate::identity::{Keys, PublicKey, SharedSecret, Signature, WeakKey, XPublic};
use crate::report::TableUsage;
use crate::time::Instant;
use crate::wire::Handle;
use crate::wire::open::Prekey;

/// The newest is used for so long, in seconds. Spec PRE-1.
const TURN: u64 = 23 * 3_600;
/// Its secret is kept for so long, in seconds. Spec PRE-3.
const LIFE: u64 = 48 * 3_600;
/// One made so many seconds later than now, by a clock that was ahead, is taken up by nobody.
const AHEAD: u64 = 600;
/// As many as live at once, and one to spare.
const OWN: usize = 4;

/// A prekey of this node.
#[derive(Clone, Debug)]
pub(crate) struct Own {
    pub(crate) kid: u8,
    created: u32,
    /// When this node began to hold it: whatever the wall clock does, it lives no longer.
    since: Instant,
    secret: Key,
    public: XPublic,
    /// Its record is written: it may be told.
    durable: bool,
}

/// The newest prekey that somebody told of.
#[derive(Clone, Debug)]
pub(crate) struct Known {
    handle: Handle,
    prekey: Prekey,
    /// Its owner has it no more.
    lost: bool,
    /// The application knows that it could not be used.
    told: bool,
}

impl Entry for Known {
    type Key = [u8; 8];
    fn key(&self) -> [u8; 8] {
        self.handle.0
    }
}

/// The concern's small state.
#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(crate) struct State {
    own: heapless::Vec<Own, OWN>,
    pub(crate) rng: Drbg,
}

/// The memory of this concern.
#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(crate) struct Store {
    known: HeapTable<Known>,
    state: State,
}

/// The concern's tables, lent by the storage for one input.
pub(crate) struct Tables<'a> {
    known: Table<'a, Known>,
    pub(crate) state: &'a mut State,
}

impl Store {
    /// Empty tables, unless the settings switch this concern off.
    pub(crate) fn join(rules: NetworkSettings, make: Maker, _: Instant) -> Option<Self> {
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
            state: State { own, rng: make.rng },
        }
    }

    pub(crate) fn view(&mut self) -> Tables<'_> {
        Tables {
            known: self.known.view(),
            state: &mut self.state,
        }
    }

    pub(crate) fn give_back(&mut self) {
        self.known.give_back();
    }
}

impl Tables<'_> {
    /// Makes a new prekey if the newest is old; says which is to be written. Spec PRE-1.
    pub(crate) fn renew<C: Suite>(&mut self, now: Instant, unix: u64) -> Option<u8> {
        let created = u32::try_from(unix).ok()?;
        let good = u64::from(created).saturating_sub(TURN - 1)..=unix + AHEAD;
        let mut own = self.state.own.iter();
        if own.any(|own| good.contains(&own.created.into())) {
            return None;
        }
        let next = |kid: u8| kid.checked_add(1).unwrap_or(1);
        let mut kid = self.state.own.last().map_or(1, |own| next(own.kid));
        // One that a clock made which was ahead may stand behind newer ones.
        while self.own(kid).is_some() {
            kid = next(kid);
        }
        let mut secret = Key::new([0; 32]);
        self.state.rng.draw(Draw::Prekey, secret.as_mut_bytes());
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

    /// Takes up one of its own, the oldest going if there are too many.
    fn add(&mut self, own: Own) {
        if self.state.own.is_full() {
            self.state.own.remove(0);
        }
        let _there_is_room = self.state.own.push(own);
    }

    /// Wipes a prekey that is over; says which. Spec PRE-3.
    pub(crate) fn wipe(&mut self, now: Instant, unix: u64) -> Option<u8> {
        let over = |own: &Own| {
            u64::from(own.created) + LIFE <= unix || now.since(own.since).as_secs() >= LIFE
        };
        let at = self.state.own.iter().position(over)?;
        Some(self.state.own.remove(at).kid)
    }

    /// The record of one is written; true: it may be told from now on. Spec PRE-2.
    pub(crate) fn written(&mut self, kid: u8) -> bool {
        let own = self.state.own.iter_mut().find(|own| own.kid == kid);
        own.is_some_and(|own| !core::mem::replace(&mut own.durable, true))
    }

    /// Those that are still to be written.
    pub(crate) fn unwritten(&self) -> heapless::Vec<u8, OWN> {
        let own = self.state.own.iter().filter(|own| !own.durable);
        own.map(|own| own.kid).collect()
    }

    /// What the own beat tells at this time. Spec PRE-2.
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

    /// What opens a one-shot to this prekey. Spec PRE-6.
    pub(crate) fn own(&self, kid: u8) -> Option<&Own> {
        self.state.own.iter().find(|own| own.kid == kid)
    }

    /// Remembers what a beat of this time told; true: it is news. Spec PRE-4.
    pub(crate) fn remember(&mut self, handle: Handle, prekey: Prekey, time: u32) -> bool {
        let known = self.known.find(&handle.0);
        let before = known.and_then(|idx| self.known.get(idx));
        let is_newer = before.is_none_or(|it| it.prekey.created < prekey.created);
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
            told: false,
        };
        self.known.insert(known).is_ok()
    }

    /// The prekey for an envelope that ends at `until`, a margin for clocks included. Spec PRE-5.
    pub(crate) fn of(&self, handle: Handle, until: u64) -> Option<Prekey> {
        let known = self.known.get(self.known.find(&handle.0)?)?;
        let alive = until < u64::from(known.prekey.created) + LIFE;
        (alive && !known.lost).then_some(known.prekey)
    }

    /// Its owner could not open what was sealed to it. Spec PRE-6.
    pub(crate) fn lost(&mut self, handle: Handle) {
        let known = self.known.find(&handle.0);
        if let Some(known) = known.and_then(|idx| self.known.get_mut(idx)) {
            known.lost = true;
        }
    }

    /// A message went without one; true: its recipient had told one, and nobody was told so. Spec PRE-7.
    pub(crate) fn is_news(&mut self, handle: Handle) -> bool {
        let known = self.known.find(&handle.0);
        let known = known.and_then(|idx| self.known.get_mut(idx));
        known.is_some_and(|known| !core::mem::replace(&mut known.told, true))
    }
}

/// The keys of an identity, but for agreements, which are those of a prekey.
pub(crate) struct ByPrekey<'a, K, C> {
    identity: &'a K,
    secret: &'a Key,
    suite: core::marker::PhantomData<C>,
}

impl Own {
    /// What opens a one-shot to it, and its public half.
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
