//! The part of a link's entry that only builds with the feature `open` have.

use crate::policy::FixedBucket;
use crate::time::{Instant, Span};

/// A node that said no is not asked again for this long. Spec OVL-33.
pub(crate) const REFUSED: Span = Span::from_secs(30);

/// The open network's state for one link.
#[derive(Clone, Debug)]
pub(crate) struct OpenLink {
    /// The peer takes part in the open network.
    pub(crate) takes_part: bool,
    /// Whether both ends have agreed to keep the link.
    pub(crate) active: bool,
    /// Whether either end has said BYE on it.
    pub(crate) released: bool,
    /// When this end sent its request. `None` after an answer or a timeout.
    pub(crate) asked: Option<Instant>,
    /// How often it has sent that request.
    pub(crate) asks: u8,
    /// The peer routes over the ring.
    pub(crate) routes: bool,
    /// The peer knows accounts, presence and audits.
    pub(crate) has_roles: bool,
    /// Whether the accounts know that it is active.
    pub(crate) has_account: bool,
    /// Whether its copies get no receipts, because they are part of a flood.
    pub(crate) muted: bool,
    /// Who paid for its latest envelope.
    #[cfg(feature = "open")]
    pub(crate) payer: crate::open::accounts::Payer,
    /// For how long an answer has been outstanding, in half seconds begun.
    pub(crate) silence: u8,
    /// Whether a stranger dialled it at this node's present addresses.
    pub(crate) stranger: bool,
    /// Whether the node requested the dial, rather than the driver dialling by itself. It then closes
    /// the link when it is idle.
    pub(crate) ours: bool,
    /// Whether the link was punched through an extra socket.
    pub(crate) extra_socket: bool,
    /// When the peer last said no.
    pub(crate) refused: Option<Instant>,
    /// When the link came up.
    pub(crate) since: Instant,
    /// When it last carried an envelope; `None`: never.
    pub(crate) used: Option<Instant>,
    /// When the PING under way left, and its nonce.
    pub(crate) pinged: Option<Instant>,
    pub(crate) ping: u32,
    /// When we last repeated our HELLO, in wrapping milliseconds.
    pub(crate) greeted_again: u32,
    pub(crate) records: FixedBucket<64>,
    pub(crate) requests: FixedBucket<32>,
    pub(crate) stores: FixedBucket<128>,
    pub(crate) proofs: FixedBucket<512>,
    /// What the peer's own clock shows, like [`Link::epoch`](super::Link::epoch).
    pub(crate) own_epoch: u32,
    pub(crate) twin: Twin,
    pub(crate) encounter: Encounter,
}

impl OpenLink {
    pub(crate) fn may_ask(&self, now: Instant) -> bool {
        self.active || self.refused.is_none_or(|at| now.since(at) >= REFUSED)
    }

    pub(crate) const fn new() -> Self {
        Self {
            takes_part: false,
            active: false,
            released: false,
            asked: None,
            asks: 0,
            routes: false,
            has_roles: false,
            has_account: false,
            muted: false,
            #[cfg(feature = "open")]
            payer: crate::open::accounts::Payer::Nobody,
            silence: 0,
            stranger: false,
            ours: false,
            extra_socket: false,
            refused: None,
            since: Instant::ZERO,
            used: None,
            pinged: None,
            ping: 0,
            greeted_again: 1 << 31,
            records: FixedBucket::FULL,
            requests: FixedBucket::FULL,
            stores: FixedBucket::FULL,
            proofs: FixedBucket::FULL,
            own_epoch: 0,
            twin: Twin::None,
            encounter: Encounter::No,
        }
    }
}

/// Whether a link is an encounter. Spec ENC-1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Encounter {
    /// This end does not propose it.
    No,
    /// This end proposes it, and the peer's HELLO has not arrived.
    Proposed,
    Agreed,
    Declined,
}

impl Encounter {
    /// Whether the link is one, or can still become one.
    pub(crate) const fn is_possible(self) -> bool {
        matches!(self, Self::Proposed | Self::Agreed)
    }
}

/// The progress of checking whether two links with one key lead to two nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Twin {
    /// No check is running.
    #[default]
    None,
    /// A PING is due.
    Due,
    /// A PING was sent.
    Asked,
    /// The PING was answered.
    Here,
    /// The twin was reported.
    Told,
}
