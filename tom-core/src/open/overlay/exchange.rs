//! Neighbours exchange peer records. Spec OVL-6, OVL-8, OVL-12.

use super::Host;
use super::links::announce_if_serving;
use crate::api::Role;
use crate::context::{Context, Step};
use crate::egress::{Link, LinkRef, OverlayJob};
use crate::error::DropReason;
use crate::identity::handle_of;
use crate::open::neighbours::may_send_peer_record;
use crate::open::peers::{Outlook, PHONE, SETTLE, scatter};
use crate::open::ring;
use crate::open::tasks::PeriodicTask;
use crate::time::Span;
use crate::wire::Handle;
use crate::wire::open::{Beat, Beats};

/// The pauses, in seconds, after each of a node's first requests to be dialled. Spec OVL-34.
const MEET_PAUSES: [u64; 3] = [3, 12, 45];
const MEET_CALM: Span = Span::from_secs(3_600);
/// Among fewer members than this, a request may fail for lack of a stranger.
const FEW_STRANGERS: u64 = 32;
/// A neighbour is a newcomer for this long. Spec ACC-15.
const NEWCOMER: Span = Span::from_secs(60);

/// Stores a peer record that came over a link. `None`: it is known, ours or of no use. Spec OVL-6.
pub(crate) fn learn<'a, H: Host<'a>>(
    host: &mut H,
    at: LinkRef,
    peer_record: &Beat<'_>,
) -> Result<Option<Handle>, DropReason> {
    let (upkeep, (mut ring, cx, _)) = host.upkeep().ok_or(DropReason::UnknownFrame)?;
    let (now, me, skew) = (cx.now, cx.me, cx.config.skew);
    let Some(unix) = cx.unix() else {
        return Ok(None);
    };
    may_send_peer_record(cx, at)?;
    let from = cx.out.link(at).ok_or(DropReason::UnknownLink)?.handle;
    let owner = handle_of(&peer_record.key);
    let known = ring.peers.signed_at(owner);
    let has_moved = ring.has_member_moved(owner, peer_record);
    let learnt = ring
        .peers
        .insert(peer_record, me, unix, skew, |peer_record| {
            peer_record.verify::<H::Suite>()
        })?;
    if let Some(handle) = learnt {
        let newer = ring.peers.signed_at(handle) > known;
        if newer && has_moved {
            ring.note_move(cx, handle, peer_record, from);
        }
        if handle == from && upkeep.needs_link(&ring, handle) {
            ring.tasks.schedule(PeriodicTask::Sign, now.plus(SETTLE));
        }
        host.learnt(handle, peer_record);
    }
    Ok(learnt)
}

/// Tries every peer record, and returns the first fault. Spec LNK-3.
pub(super) fn learn_all<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    peer_records: Beats<'_>,
) -> Result<(), DropReason> {
    let mut first = Ok(());
    for peer_record in peer_records {
        if let Err(reason) = learn(host, at, &peer_record) {
            first = first.and(Err(reason));
        }
    }
    first
}

pub(super) fn on_peers<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    wanted: bool,
    peer_records: Beats<'_>,
) -> Step {
    let learnt = learn_all(host, at, peer_records);
    let (mut ring, cx, _) = host.ring().ok_or(DropReason::UnknownFrame)?;
    if wanted {
        ring.send_peers(cx, at, false);
    }
    ring.review_soon(cx);
    learnt?;
    Ok(None)
}

/// A node wants a stranger to dial it. Spec OVL-12.
pub(super) fn on_meet<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    by: Handle,
    peer_record: &Beat<'_>,
) -> Step {
    let Some(who) = learn(host, at, peer_record)? else {
        return Ok(None);
    };
    let (mut ring, cx, routing) = host.ring().ok_or(DropReason::UnknownFrame)?;
    if by == cx.me {
        ring.peers.dial_peer(cx, routing, who, None);
        return Ok(None);
    }
    let from = cx.out.link(at).map(|link| link.handle);
    if !by.is_none() || from != Some(who) {
        // MEET is forwarded only once, and only for the neighbour that sent it.
        return Err(DropReason::WrongLink.into());
    }
    // A member pays for the dial if there is one, since other neighbours may be phones.
    let large = !ring.is_small();
    if let Some((to, by)) = ring.any_neighbour(|other| {
        other.handle != who && other.names(who).is_none() && (!large || other.position.is_some())
    }) {
        cx.out.push_control(to, OverlayJob::Meet { by, who });
    }
    let is_new = |link: &Link| cx.now.since(link.open.neighbours.since) < NEWCOMER;
    if ring.neighbours.is(at, |neighbour| neighbour.urgent) && cx.out.link_is(at, is_new) {
        host.acted_as(Role::Guardian);
    }
    Ok(None)
}

/// Spec OVL-43.
fn review_presumption(ring: &mut ring::Ring<'_>, cx: &Context<'_>) {
    // Until the third request, the members may not have introduced themselves.
    let has_settled = ring.peers.state.meets_sent > 1;
    let outlook = Outlook {
        has_no_member: has_settled && ring.state.place.size == 0,
        is_translated: cx.own.is_translated(),
        is_small: ring.is_small(),
        has_few_strangers: ring.state.place.size < FEW_STRANGERS,
    };
    let served = ring.peers.serves(cx.now);
    if let Some(restart) = &mut ring.peers.state.restart {
        restart.review(cx.now, outlook);
    }
    announce_if_serving(ring, cx.now, served);
}

/// Asks for a stranger's dial, unless one has shown that this node serves. Spec OVL-34.
pub(super) fn ask_to_be_dialled(ring: &mut ring::Ring<'_>, cx: &mut Context<'_>) {
    let now = cx.now;
    if ring.rules.service == 0 {
        return;
    }
    if cx.out.links.any(|link| link.open.peers.by_stranger) {
        ring.peers.state.reached_at = Some(now);
    }
    if let Some(reached) = ring.peers.state.reached_at
        && let check = reached.plus(ring.rules.epoch)
        && now < check
    {
        ring.peers.state.meets_sent = 0;
        return ring.tasks.schedule(PeriodicTask::Meet, check);
    }
    review_presumption(ring, cx);
    let salt = ring.rng.next_u64();
    let links = cx.out.links_where(Link::takes_part);
    let drawn =
        links.min_by_key(|(_, link)| (!link.is_active(), scatter(salt ^ u64::from(link.id.0))));
    let Some((at, _)) = drawn else {
        ring.peers.state.meets_sent = 0;
        return;
    };
    cx.out.push_control(
        at,
        OverlayJob::Meet {
            by: Handle::NONE,
            who: cx.me,
        },
    );
    // Only a small ring needs phones.
    let needed = ring.rules.service != PHONE || ring.is_small();
    let calm = if needed && ring.state.place.size < FEW_STRANGERS {
        ring.rules.epoch
    } else {
        MEET_CALM
    };
    let pause = MEET_PAUSES
        .get(ring.peers.state.meets_sent as usize)
        .copied();
    let pause = ring.jitter(pause.map_or(calm, Span::from_secs));
    ring.peers.state.meets_sent = ring.peers.state.meets_sent.saturating_add(1);
    ring.tasks.schedule(PeriodicTask::Meet, now.plus(pause));
}
