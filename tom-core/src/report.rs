//! Reports on messages, peers and tables. Spec: delivery, "Path report".

#[cfg(feature = "open")]
#[doc(hidden)]
pub use crate::clock::Unconfirmed;
#[cfg(feature = "open")]
pub use crate::open::accounts::{Score, VitalSigns};
#[cfg(feature = "open")]
pub use crate::open::presence::AnchorReport;
#[cfg(feature = "open")]
pub use crate::open::ring::Health;
#[cfg(feature = "open")]
pub use crate::open::traversal::{NatKind, NatStatus};
#[cfg(feature = "open")]
pub use crate::open::{overlay::NetworkStatus, peers::PeerInfo};

use crate::api::{MessageState, Wait};
use crate::error::TableName;
use crate::identity::PublicKey;
use crate::time::{Instant, Short, Span, UnixTime};
use crate::wire::{Handle, MessageId, Reference};

/// How many attempts are reported per message: the first and the latest ones. Without an allocator, only the
/// latest is reported.
pub(crate) const ATTEMPTS_KEPT: usize = 4;

/// One transmission of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SendAttempt {
    /// The neighbour to which the message was sent.
    pub neighbour: Handle,
    /// Whether the neighbour is the recipient itself.
    pub direct: bool,
    /// When the message was handed to the link.
    pub sent: Instant,
    /// The time until the neighbour's TAKEN, if one arrived.
    pub taken: Option<Span>,
    /// The time until a relay's PASSED, if one arrived.
    pub passed: Option<Span>,
}

/// What is known about the path of one message.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MessagePath {
    /// The message's id.
    pub id: MessageId,
    /// The reference of the message's current or last envelope.
    pub reference: Reference,
    /// The message's state.
    pub state: MessageState,
    /// What the message waits for, or `None` once it has settled.
    pub wait: Option<Wait>,
    /// The time since the message was accepted or, once it has settled, how long that took.
    pub age: Span,
    /// How many times the message was transmitted.
    pub sends: u32,
    pub(crate) attempts: heapless::Vec<SendAttempt, ATTEMPTS_KEPT>,
    pub(crate) backups: heapless::Vec<Handle, 4>,
    /// When the next attempt is due; `None` when none is planned.
    pub next_attempt: Option<Instant>,
    /// Whether the message is sent in a session, rather than as a 0-RTT message.
    pub in_session: bool,
    /// The weakest protection that any of its envelopes has had, or `None` while it has none. Spec HYB-21.
    pub protection: Option<crate::api::Protection>,
    /// How many holders have recently shown that they store the message. Spec CUS-3.
    #[cfg(feature = "open")]
    pub holders: u8,
    #[cfg(feature = "open")]
    pub(crate) declared: crate::context::Trace,
}

impl MessagePath {
    /// The relays that claim to have carried the message, first relay first. Only a recipient in the open network
    /// reports them, and only for an empty message that asked for a trace. The last four such reports are kept.
    #[cfg(feature = "open")]
    pub fn relays(&self) -> impl Iterator<Item = crate::wire::TraceEntry> + '_ {
        let trace = crate::wire::Trace::parse(&self.declared);
        trace.into_iter().flat_map(|trace| trace.entries())
    }

    /// The first attempt and the latest ones, oldest first.
    #[must_use]
    pub fn attempts(&self) -> &[SendAttempt] {
        &self.attempts
    }

    /// The neighbours that could take another attempt now, best first.
    #[must_use]
    pub fn backups(&self) -> &[Handle] {
        &self.backups
    }
}

/// A message of this node that is under way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct UnsettledMessage {
    /// The message's id.
    pub id: MessageId,
    /// The recipient.
    pub to: PublicKey,
    /// The message's state.
    pub state: MessageState,
    /// What the message waits for.
    pub wait: Wait,
    /// The time since the message was accepted, or read back after a restart.
    pub age: Span,
    /// When the message expires.
    pub end: UnixTime,
    /// The message's length on the wire, in bytes.
    pub len: u32,
    /// How many holders have shown that they store the message. Spec CUS-3.
    pub holders: u8,
    /// How many copies of the message were given to roaming nodes since this node started. Nothing proves that those
    /// nodes have them. Spec ENC-7.
    pub carriers: u8,
    /// Whether the message waits for a pair key. `Node::pair_status` says why there is none.
    pub awaits_key: bool,
    /// Whether the message never leaves without a pair key.
    #[doc(hidden)]
    pub requires_key: bool,
    /// Whether the recipient's size limit, which was unknown when the message was accepted, rules it out. Spec ENV-8.
    #[doc(hidden)]
    pub is_too_long: bool,
    /// Whether it stays back because the clock cannot tell how long the node was off. Spec CON-26, CON-30, CON-32.
    #[doc(hidden)]
    pub awaits_clock: bool,
}

impl UnsettledMessage {
    /// One that has not left yet.
    #[doc(hidden)]
    #[must_use]
    pub const fn pending(id: MessageId, to: PublicKey, age: Span, end: UnixTime, len: u32) -> Self {
        Self {
            id,
            to,
            state: MessageState::Pending,
            wait: Wait::Outbox,
            age,
            end,
            len,
            holders: 0,
            carriers: 0,
            awaits_key: false,
            requires_key: false,
            is_too_long: false,
            awaits_clock: false,
        }
    }
}

/// How many attempts an entry stores. Without an allocator it is one, because there are dozens of entries.
const KEPT: usize = if cfg!(feature = "heap") {
    ATTEMPTS_KEPT
} else {
    1
};

/// One transmission as it is kept: times count from the moment the message was accepted.
#[derive(Clone, Copy, Debug)]
struct Transmission {
    neighbour: Handle,
    direct: bool,
    sent: Short,
    taken: Option<Short>,
    passed: Option<Short>,
}

/// The transmissions of a message that are kept, oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Transmissions(heapless::Vec<Transmission, KEPT, u8>);

impl Transmissions {
    /// Adds a transmission. If the list is full, the oldest after the first is removed.
    pub(crate) fn add(&mut self, neighbour: Handle, direct: bool, since_accepted: Span) {
        if self.0.is_full() {
            self.0.remove(usize::from(KEPT > 1));
        }
        let _full = self.0.push(Transmission {
            neighbour,
            direct,
            sent: Short::new(since_accepted),
            taken: None,
            passed: None,
        });
    }

    /// Records the delay until the latest transmission's TAKEN.
    pub(crate) fn taken(&mut self, after: Span) {
        if let Some(latest) = self.0.last_mut() {
            latest.taken.get_or_insert(Short::new(after));
        }
    }

    /// Records a further TAKEN of a neighbour. If a copy to it has none, the TAKENs since then were late, and each
    /// belongs to the copy before the one that has it.
    #[cfg(feature = "heap")]
    pub(crate) fn taken_again(&mut self, neighbour: Handle, since_accepted: Span) {
        let is_owed = |copy: &Transmission| copy.neighbour == neighbour && copy.taken.is_none();
        if !self.0.iter().any(is_owed) {
            return;
        }
        let mut arrived = Instant::ZERO.plus(since_accepted);
        let copies = self.0.iter_mut().filter(|copy| copy.neighbour == neighbour);
        for copy in copies.rev() {
            let sent = Instant::ZERO.plus(copy.sent.span());
            let delay = Short::new(arrived.since(sent));
            let Some(displaced) = copy.taken.replace(delay) else {
                return;
            };
            arrived = sent.plus(displaced.span());
        }
    }

    /// Records the delay until the latest transmission's PASSED.
    pub(crate) fn passed(&mut self, after: Span) {
        if let Some(latest) = self.0.last_mut() {
            latest.passed.get_or_insert(Short::new(after));
        }
    }

    /// Converts them for a report.
    pub(crate) fn report(&self, accepted: Instant) -> heapless::Vec<SendAttempt, ATTEMPTS_KEPT> {
        let whole = |entry: &Transmission| SendAttempt {
            neighbour: entry.neighbour,
            direct: entry.direct,
            sent: accepted.plus(entry.sent.span()),
            taken: entry.taken.map(Short::span),
            passed: entry.passed.map(Short::span),
        };
        self.0.iter().map(whole).collect()
    }
}

/// How full a table is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TableUsage {
    /// The table's name.
    pub table: TableName,
    /// The current number of entries.
    pub len: u32,
    /// The peak number of entries.
    pub high_water: u32,
    /// The maximum number of entries.
    pub capacity: u32,
}

impl TableUsage {
    pub(crate) const fn of(table: TableName, meta: &crate::bounded::Meta, capacity: u32) -> Self {
        Self::counted(table, meta.len(), meta.high_water(), capacity)
    }

    pub(crate) const fn counted(
        table: TableName,
        len: u32,
        high_water: u32,
        capacity: u32,
    ) -> Self {
        Self {
            table,
            len,
            high_water,
            capacity,
        }
    }
}
