//! What every concern may use during one input: the time, the settings, the counters and the queues.

mod own;
mod receipts;

pub(crate) use own::{CANDIDATES_LEN, Own};
pub(crate) use receipts::{Arrival, Trace};

use crate::api::{Event, LinkId};
use crate::bounded::Lent;
use crate::clock::Clock;
use crate::config::Settings;
use crate::egress::{Egress, LinkRef};
use crate::error::{DropReason, Full, Misuse, Refusal, TableName};
use crate::identity::PublicKey;
use crate::stats::Stats;
use crate::time::{Instant, Span};
use crate::wire::{ContentHead, Handle, Head, MessageId};

/// The part of a node that belongs to no concern, borrowed for one input.
pub(crate) struct Context<'a> {
    pub(crate) now: Instant,
    pub(crate) config: &'a Settings,
    /// This node's public key.
    pub(crate) public: &'a PublicKey,
    /// This node's handle.
    pub(crate) me: Handle,
    pub(crate) clock: &'a mut Clock,
    pub(crate) stats: &'a mut Stats,
    pub(crate) own: &'a mut Own,
    pub(crate) out: Egress<'a>,
    /// The buffer in which envelopes are sealed.
    pub(crate) scratch: Lent<'a, u8>,
}

/// The most entries that one `Tick` processes.
pub(crate) const WORK: u32 = 64;
/// How often expired entries are purged.
pub(crate) const HOUSEKEEPING: Span = Span::from_secs(60);
pub(crate) const BAD: Refusal = Refusal::Misuse(Misuse::BadRecord);

/// The result of handling an input.
pub(crate) type Step = Result<Option<MessageId>, Fault>;

/// Why a step did not use its input.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    /// The caller's fault.
    Refused(Refusal),
    /// The network's fault.
    Dropped(DropReason),
}

impl From<DropReason> for Fault {
    fn from(reason: DropReason) -> Self {
        Self::Dropped(reason)
    }
}

impl From<Refusal> for Fault {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

pub(crate) fn full(table: TableName, capacity: u32) -> Fault {
    Fault::Refused(Refusal::Full(Full { table, capacity }))
}

impl Context<'_> {
    /// Counts a drop.
    pub(crate) fn drop(&mut self, reason: DropReason) -> Fault {
        self.stats.count(reason);
        Fault::Dropped(reason)
    }

    /// Wall time in seconds, if known.
    pub(crate) fn unix(&self) -> Option<u64> {
        self.clock.unix(self.now)
    }

    /// The wall time by which something may be deleted. Spec CON-26.
    #[inline(always)]
    pub(crate) fn confirmed_unix(&self) -> Option<u64> {
        let unix = self.unix();
        #[cfg(feature = "open")]
        let unix = unix.map(|unix| unix.saturating_sub(self.clock.unconfirmed(self.now).secs()));
        unix
    }

    /// Notes that a link carried an envelope, so it is not idle.
    #[cfg_attr(
        not(feature = "open"),
        expect(unused_variables, reason = "only the overlay closes idle links")
    )]
    #[inline]
    pub(crate) fn carried(&mut self, at: LinkRef) {
        #[cfg(feature = "open")]
        if self.config.open.is_some()
            && let Some(link) = self.out.link_mut(at)
        {
            link.open.neighbours.used = Some(self.now);
        }
    }

    /// Whether the copies from a link get no receipts. Spec ACC-23.
    #[cfg_attr(
        not(feature = "open"),
        expect(unused_variables, reason = "only accounts mute a link")
    )]
    #[inline]
    pub(crate) fn is_muted(&self, at: LinkRef) -> bool {
        #[cfg(feature = "open")]
        if self.config.open.is_some() {
            return self
                .out
                .link(at)
                .is_some_and(|link| link.open.accounts.muted);
        }
        false
    }

    pub(crate) fn bug(&mut self, bug: crate::invariant::Bug) {
        self.stats.bugs += 1;
        self.out.notify(Event::Bug(crate::invariant::broken(bug)));
    }

    /// Rejects an envelope that has expired, or whose expiry is too far ahead. Spec ENV-23, ENV-24.
    pub(crate) fn check_life(&self, head: &Head, mine: bool) -> Result<(), DropReason> {
        // Spec DEV-5.
        let is_strict = mine && self.config.is_punctual;
        let Some(unix) = self.unix() else {
            return if is_strict {
                Err(DropReason::Expired)
            } else {
                Ok(())
            };
        };
        if self.is_over(
            unix,
            head.expiry,
            mine && !is_strict || head.kind.is_answer(),
        ) {
            return Err(DropReason::Expired);
        }
        let skew = self.config.skew.as_secs();
        if u64::from(head.expiry) > unix + crate::config::MAX_LIFE.as_secs() + skew {
            return Err(DropReason::ExpiryTooFar);
        }
        Ok(())
    }

    /// Whether `expiry` has passed at this wall time. `grace` allows for clock skew. Spec ENV-24.
    pub(crate) fn is_over(&self, unix: u64, expiry: u32, grace: bool) -> bool {
        let skew = if grace { self.config.skew.as_secs() } else { 0 };
        u64::from(expiry) + skew < unix && !planted!(ForgetExpiry)
    }

    pub(crate) fn known(&self, link: LinkId) -> Result<LinkRef, Refusal> {
        self.out
            .find(link)
            .ok_or(Refusal::Misuse(Misuse::UnknownLink))
    }

    /// Writes content to the start of the scratch buffer.
    #[inline]
    pub(crate) fn put_content(&mut self, head: ContentHead, body: &[u8]) -> Result<usize, Fault> {
        let too_long = Refusal::Misuse(Misuse::TooLong { max: 0 });
        self.scratch.complete();
        let at = head.emit(&mut self.scratch).map_err(|_| too_long)?;
        let slot = self.scratch.get_mut(at..at + body.len()).ok_or(too_long)?;
        slot.copy_from_slice(body);
        Ok(at + body.len())
    }
}
