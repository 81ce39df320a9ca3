//! What the overlay notes about each link, active or not. Spec: overlay, "Neighbours".

use crate::api::LinkId;
use crate::context::Context;
use crate::egress::{Link, LinkJob, LinkRef};
use crate::error::DropReason;
use crate::policy::FixedBucket;
use crate::time::{Instant, Span};
use crate::wire::open::address_block;
use crate::wire::{Candidate, Candidates};

/// The bits of HELLO's features that say: this node takes part, routes over the ring, and has roles.
/// Spec OVL-1, RNG-1, ACC-1.
pub(crate) const TAKES_PART: u32 = 1;
const ROUTES: u32 = 8;
const ROLES: u32 = 16;
pub(crate) const FEATURES: u32 = TAKES_PART | ROUTES | ROLES;
/// The idle timeout of a temporary link. It is longer if the link has carried an envelope. Spec
/// OVL-15.
const IDLE: Span = Span::from_secs(15);
const IDLE_USED: Span = Span::from_secs(300);
/// A HELLO that may be lost is repeated this often. Spec OVL-1.
pub(crate) const GREET_AGAIN: Span = Span::from_secs(2);
/// From this answer to a repeated HELLO on, each doubles the pause before the next, up to a limit. Spec OVL-26.
const FIRST_DOUBLING: u8 = 8;
const MOST_DOUBLINGS: u8 = 11;
/// Enough time to exchange HELLO and peer records.
const GREETED: Span = Span::from_secs(1);
/// The most requests answered per neighbour and minute. Spec OVL-8.
const REQUESTS_PER_MINUTE: u32 = 120;
/// The most peer records handled per neighbour and minute. Each new one costs a signature check.
const PEER_RECORDS_PER_MINUTE: u32 = 240;
/// A neighbour's budget for what costs a hash to check, and for custody's frames beyond their usual budgets. Spec FLW-20.
pub(crate) type MailBudget = FixedBucket<8_192>;
const MAIL_PER_MINUTE: u32 = 1_200;
/// One token pays for a frame, or for hashing so many bytes.
const MAIL_BYTES: u32 = 4_096;
/// A node that said no is not asked again for this long. Spec OVL-33.
pub(crate) const REFUSED: Span = Span::from_secs(30);

#[derive(Clone, Debug, Default)]
pub(crate) struct LinkState {
    /// The peer takes part in the open network.
    pub(crate) takes_part: bool,
    /// The lowest byte of the features in its HELLO.
    features: u8,
    /// Both ends have agreed to keep the link.
    pub(crate) active: bool,
    /// Either end has said BYE on it.
    pub(crate) released: bool,
    /// When this end sent its request. `None` after an answer or a timeout.
    pub(crate) asked: Option<Instant>,
    /// When the peer last said no.
    pub(crate) refused: Option<Instant>,
    /// When the link came up.
    pub(crate) since: Instant,
    /// When it last carried an envelope; `None`: never.
    pub(crate) used: Option<Instant>,
    /// When the PING under way left.
    pub(crate) pinged: Option<Instant>,
    pub(crate) ping_nonce: u32,
    /// When this end last answered a repeated HELLO, and how often it has.
    greeted_again: WrappingMillis,
    greetings_answered: u8,
    peer_records: FixedBucket<64>,
    requests: FixedBucket<32>,
    /// One budget for all frames that make this node keep something: ROUTE, STORE and WANT.
    pub(crate) stores: FixedBucket<128>,
}

/// A moment in four bytes. The default is as far from the start as can be.
#[derive(Clone, Copy, Debug)]
struct WrappingMillis(u32);

impl Default for WrappingMillis {
    fn default() -> Self {
        Self(1 << 31)
    }
}

impl LinkState {
    /// Notes the features in the HELLO of a node that takes part.
    pub(crate) const fn note_features(&mut self, features: u32) {
        self.takes_part = true;
        self.features = features as u8;
    }

    /// A closed node notes only whether its peer takes part.
    pub(crate) const fn note_from_outside(&mut self, features: u32) {
        self.features = (features & TAKES_PART) as u8;
    }

    /// The least time between two answers to a HELLO. An echo dies once this exceeds the round trip.
    fn greeting_pause_ms(&self) -> u64 {
        let doublings = self.greetings_answered.saturating_sub(FIRST_DOUBLING - 1);
        GREET_AGAIN.as_millis() << doublings.min(MOST_DOUBLINGS)
    }

    pub(crate) fn may_ask(&self, now: Instant) -> bool {
        self.active || self.refused.is_none_or(|at| now.since(at) >= REFUSED)
    }
}

/// What every concern may read.
impl Link {
    pub(crate) const fn is_active(&self) -> bool {
        self.open.neighbours.active
    }

    pub(crate) const fn takes_part(&self) -> bool {
        self.open.neighbours.takes_part
    }

    /// Whether the peer takes part in the open network, even if this node does not.
    pub(crate) const fn is_in_network(&self) -> bool {
        self.open.neighbours.features as u32 & TAKES_PART != 0
    }

    /// Whether the peer routes over the ring.
    pub(crate) const fn routes(&self) -> bool {
        self.open.neighbours.features as u32 & ROUTES != 0
    }

    /// Whether the peer knows the frames of accounts, audits and anchors.
    pub(crate) const fn has_roles(&self) -> bool {
        self.open.neighbours.features as u32 & ROLES != 0
    }
}

/// Answers a repeated HELLO: the neighbour has not received this node's. False: it is too soon. Spec OVL-26.
pub(crate) fn greet_again(cx: &mut Context<'_>, at: LinkRef) -> bool {
    let now = cx.now.as_millis() as u32;
    let Some(link) = cx.out.link_mut(at) else {
        return false;
    };
    let state = &mut link.open.neighbours;
    if u64::from(now.wrapping_sub(state.greeted_again.0)) < state.greeting_pause_ms() {
        return false;
    }
    state.greeted_again.0 = now;
    state.greetings_answered = state.greetings_answered.saturating_add(1);
    cx.out.push_control(at, LinkJob::Hello)
}

/// Whether a link has served its purpose and is to be closed. Spec OVL-15.
pub(crate) fn is_spent(cx: &Context<'_>, link: &Link, crowded: bool) -> bool {
    let now = cx.now;
    let open = &link.open.neighbours;
    let idle = match open.used {
        Some(used) => now.since(used) >= IDLE_USED || crowded && now.since(used) >= IDLE,
        None => now.since(open.since) >= IDLE,
    };
    let ends = link.open.peers.requested || crowded && !link.dialed;
    ends && idle
        && !link.is_spare()
        && !open.active
        && open.asked.is_none_or(|at| now.since(at) >= IDLE)
        && cx.out.has_room()
}

/// The link to close so that a stranger can come: the one that has been idle longest. Spec OVL-15.
pub(crate) fn idlest(cx: &Context<'_>) -> Option<LinkId> {
    let idle = cx.out.links.values().filter_map(|link| {
        let state = &link.open.neighbours;
        let quiet = state.used.is_none_or(|used| cx.now.since(used) >= IDLE);
        let served = state.released || cx.now.since(state.since) >= GREETED;
        (quiet && served && !state.active && !link.is_spare())
            .then(|| (state.used.unwrap_or(state.since), link.id))
    });
    idle.min().map(|(_, id)| id)
}

/// Charges one request to a neighbour's budget. Spec OVL-8, ACC-26.
pub(crate) fn may_request(cx: &mut Context<'_>, at: LinkRef) -> Result<(), DropReason> {
    let link = cx.out.link_mut(at).ok_or(DropReason::UnknownLink)?;
    let budget = &mut link.open.neighbours.requests;
    let allowed = !link.open.accounts.muted && budget.take(cx.now, REQUESTS_PER_MINUTE);
    allowed.then_some(()).ok_or(DropReason::RateLimited)
}

/// Charges a frame that makes this node hash so many bytes. Spec CUS-10, FLW-20.
pub(crate) fn may_hash(cx: &mut Context<'_>, at: LinkRef, bytes: u32) -> bool {
    let now = cx.now;
    cx.out.link_mut(at).is_some_and(|link| {
        (0..=bytes / MAIL_BYTES).all(|_| link.open.mail.take(now, MAIL_PER_MINUTE))
    })
}

/// Charges a frame of custody that its usual budget has refused. Spec FLW-20.
pub(crate) fn may_send_mail(cx: &mut Context<'_>, at: LinkRef, hashed: u32) -> bool {
    cx.config.has_windows() && !cx.is_muted(at) && may_hash(cx, at, hashed)
}

/// Charges one peer record to a neighbour's budget. Spec OVL-8.
pub(crate) fn may_send_peer_record(cx: &mut Context<'_>, at: LinkRef) -> Result<(), DropReason> {
    let link = cx.out.link_mut(at).ok_or(DropReason::UnknownLink)?;
    let budget = &mut link.open.neighbours.peer_records;
    let allowed = budget.take(cx.now, PEER_RECORDS_PER_MINUTE);
    allowed.then_some(()).ok_or(DropReason::RateLimited)
}

/// The address at which a link's peer is seen.
pub(crate) fn seen_at(link: &Link) -> Option<Candidate> {
    Candidates::parse(&link.observed).ok()?.next()
}

/// The name of the block at which a link's peer is seen. Without a public address, it is the peer's handle.
pub(crate) fn block_of(link: &Link) -> [u8; 8] {
    seen_at(link)
        .and_then(address_block)
        .map_or(link.handle.0, |[a, b, c, d, e, f]| [a, b, c, d, e, f, 0, 0])
}
