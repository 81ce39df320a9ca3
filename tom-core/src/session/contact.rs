//! The identities a node has dealt with.

use super::{Pairing, SESSIONS_PER_CONTACT};
use crate::bounded::{Chain, Idx, Table};
use crate::error::{DropReason, Full, Refusal, TableName};
use crate::flow::{ContactFlow, IfHeap, SHARED_ENTRIES};
use crate::identity::{PublicKey, SharedSecret, XPublic};
use crate::time::{Instant, Span};
use crate::wire::{Handle, Sid};

/// How many entries an eviction examines.
const EVICT_STEPS: u32 = 8;
/// The same in a table with shares, half of which strangers' unread messages may pin. Spec FLW-3.
const SHARED_EVICT_STEPS: u32 = 1_024;
/// At most one renewal of a session per peer in this time. Spec SES-32.
const RENEW_EVERY: Span = Span::from_secs(10);

/// A node that we exchange messages with.
#[derive(Clone, Debug)]
pub(crate) struct Contact {
    pub(crate) key: PublicKey,
    pub(crate) handle: Handle,
    #[cfg(feature = "heap")]
    x: XPublic,
    /// The static-static agreement, computed once.
    pub(crate) ss: Option<SharedSecret>,
    /// Whether this node chose to talk to it. Strangers evict such a contact only to get their quarter.
    pub(crate) chosen: bool,
    /// The session to send on.
    pub(crate) send: Option<Sid>,
    pub(crate) sessions: u8,
    pub(crate) pending: u8,
    /// The number of unsettled messages to or from it. They prevent its eviction.
    pub(crate) held: u32,
    /// Whether the next message should start a new session.
    pub(crate) renew: bool,
    pub(crate) renewed: Option<Instant>,
    pub(crate) answered: Option<Instant>,
    /// When an empty 0-RTT message last asked for a session.
    pub(crate) requested: Option<Instant>,
    pub(crate) intro: Introduction,
    pub(crate) flow: IfHeap<ContactFlow>,
    pub(crate) pairing: IfHeap<Pairing>,
    #[cfg(feature = "open")]
    pub(crate) slow_hop: Option<crate::open::spare::SlowHop>,
}

/// The progress towards a direct link.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Introduction {
    /// When our candidates were last sent.
    pub(crate) told: Option<Instant>,
    /// Whether to send our candidates as soon as the session is usable.
    pub(crate) owed: bool,
    /// When its candidates last arrived.
    pub(crate) heard: Option<Instant>,
    /// Its candidates, stored in the pool.
    pub(crate) theirs: Option<Chain>,
    pub(crate) dialing: bool,
    pub(crate) next_dial: Option<Instant>,
    /// The latest wait between dials, in seconds.
    pub(crate) wait: u16,
}

impl Contact {
    #[inline(always)]
    pub(crate) const fn has_slow_hop(&self) -> bool {
        core::cfg_select! {
            feature = "open" => self.slow_hop.is_some(),
            _ => false,
        }
    }

    /// Its key for X25519. Only a 0-RTT message needs it, so a build without a heap derives it each time.
    pub(crate) fn x(&self) -> XPublic {
        #[cfg(feature = "heap")]
        return self.x;
        #[cfg(not(feature = "heap"))]
        self.key.to_x()
    }
}

keyed! { Contact, |contact| -> [u8; 32] { *contact.key.as_bytes() } }

/// A reference to a contact. It does not match a later contact in the same slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ContactRef {
    pub(crate) idx: Idx,
    pub(crate) handle: Handle,
}

/// The table of contacts.
pub(crate) struct Contacts<'a>(pub(crate) Table<'a, Contact>);

impl Contacts<'_> {
    pub(crate) fn get(&self, at: ContactRef) -> Option<&Contact> {
        self.0
            .get(at.idx)
            .filter(|contact| contact.handle == at.handle)
    }

    pub(crate) fn get_mut(&mut self, at: ContactRef) -> Option<&mut Contact> {
        self.0
            .get_mut(at.idx)
            .filter(|contact| contact.handle == at.handle)
    }

    /// This scans the whole table.
    #[cfg(feature = "open")]
    pub(crate) fn find_handle(&self, handle: Handle) -> Option<ContactRef> {
        let (idx, _) = self.0.iter().find(|(_, it)| it.handle == handle)?;
        Some(ContactRef { idx, handle })
    }

    pub(crate) fn find(&self, key: &PublicKey) -> Option<ContactRef> {
        let idx = self.0.find_recent(key.as_bytes())?;
        Some(ContactRef {
            idx,
            handle: self.0.get(idx)?.handle,
        })
    }

    /// Finds or creates the contact with this key. `x` is its X25519 form, if known. `chosen` means
    /// that this node wants to talk to it.
    ///
    /// A full table evicts the least recently used stranger. Contacts that the search skips move to
    /// the end, so repeated searches cover the whole table.
    #[cfg_attr(not(feature = "heap"), inline(never))]
    pub(crate) fn obtain(
        &mut self,
        key: &PublicKey,
        x: Option<XPublic>,
        chosen: bool,
        evicted: &mut Option<Contact>,
    ) -> Result<ContactRef, Refusal> {
        if let Some(found) = self.find(key) {
            if let Some(contact) = self.get_mut(found) {
                contact.chosen |= chosen;
            }
            return Ok(found);
        }
        if self.0.is_full() {
            let may_evict_any = self.has_few_strangers();
            *evicted = self
                .evict(may_evict_any)
                .or_else(|| chosen.then(|| self.evict(true)).flatten());
        }
        #[cfg(not(feature = "heap"))]
        let _not_kept = x;
        let contact = Contact {
            handle: key.handle(),
            #[cfg(feature = "heap")]
            x: x.unwrap_or_else(|| key.to_x()),
            key: *key,
            ss: None,
            chosen,
            send: None,
            sessions: 0,
            pending: 0,
            held: 0,
            renew: false,
            renewed: None,
            answered: None,
            requested: None,
            intro: Introduction::default(),
            flow: IfHeap::default(),
            pairing: IfHeap::default(),
            #[cfg(feature = "open")]
            slow_hop: None,
        };
        let handle = contact.handle;
        let capacity = self.0.capacity();
        match self.0.insert(contact) {
            Ok(idx) => Ok(ContactRef { idx, handle }),
            Err(_) => Err(Refusal::Full(Full {
                table: TableName::Contacts,
                capacity,
            })),
        }
    }

    /// Whether a table with shares has less than its quarter of strangers. A node that answers everybody would
    /// otherwise hear no newcomer. Spec FLW-35.
    #[inline(always)]
    fn has_few_strangers(&self) -> bool {
        let capacity = self.0.capacity();
        let quarter = capacity as usize / 4;
        let strangers = self.0.values().filter(|contact| !contact.chosen);
        cfg!(feature = "heap")
            && capacity >= SHARED_ENTRIES
            && strangers.take(quarter).count() < quarter
    }

    /// Evicts the least recently used contact that has no unsettled messages. Unless `any` is set,
    /// it must be a stranger.
    fn evict(&mut self, any: bool) -> Option<Contact> {
        let shared = cfg!(feature = "heap") && self.0.capacity() >= SHARED_ENTRIES;
        for _ in 0..if shared {
            SHARED_EVICT_STEPS
        } else {
            EVICT_STEPS
        } {
            let idx = self.0.oldest()?;
            let contact = self.0.get(idx)?;
            if contact.held == 0 && (any || !contact.chosen) {
                return self.0.remove(idx);
            }
            self.0.touch(idx);
        }
        None
    }

    /// Counts a message to or from the contact. It is not evicted until [`Self::unpin`].
    pub(crate) fn pin(&mut self, at: ContactRef) {
        if let Some(contact) = self.get_mut(at) {
            contact.held += 1;
        }
    }

    /// Undoes one [`Self::pin`].
    pub(crate) fn unpin(&mut self, at: ContactRef) {
        if let Some(contact) = self.get_mut(at) {
            contact.held = contact.held.saturating_sub(1);
        }
    }

    /// Notes that an empty 0-RTT message has asked for a session.
    pub(crate) fn note_request(&mut self, now: Instant, at: ContactRef) {
        if let Some(contact) = self.get_mut(at) {
            contact.requested = Some(now);
        }
    }

    /// The contact could not decrypt a message of the session `lost`, or a 0-RTT message. Fails if
    /// that message should not be sealed again.
    pub(crate) fn renew(
        &mut self,
        now: Instant,
        at: ContactRef,
        lost: Option<Sid>,
    ) -> Result<(), DropReason> {
        let contact = self.get_mut(at).ok_or(DropReason::BadNack)?;
        let fresh = contact
            .renewed
            .is_some_and(|last| now.since(last) < RENEW_EVERY);
        // Shortly after a renewal, messages of the lost session are still sealed again. But an
        // unauthenticated NACK starts no further handshake.
        if !fresh {
            contact.renewed = Some(now);
            contact.renew = true;
        } else if lost.is_none() || (!contact.renew && contact.send == lost) {
            return Err(DropReason::NackLimited);
        }
        Ok(())
    }

    /// Whether this node is a device, and the contact its owner.
    pub(crate) fn is_owner(&self, config: &crate::config::Settings, at: ContactRef) -> bool {
        self.get(at)
            .is_some_and(|contact| config.is_owner(&contact.key))
    }

    /// Lifts the rate limit for the next [`Self::renew`].
    #[cfg(feature = "open")]
    pub(crate) fn allow_renewal(&mut self, at: ContactRef) {
        if let Some(contact) = self.get_mut(at) {
            contact.renewed = None;
        }
    }

    /// Whether the contact has room for one more session.
    pub(crate) fn may_add_session(&self, at: ContactRef) -> bool {
        self.get(at)
            .is_some_and(|contact| contact.sessions < SESSIONS_PER_CONTACT)
    }
}
