//! Route optimisation: the longer a relayed conversation lasts, the more a node spends on a shorter path for it.
//! Spec: ring, "Messages"; ring, "A nearer relay".

use super::shortcuts::{dial_relays, find_shortcut};
use super::{Host, is_last_relay};
use crate::delivery::{Purpose, Settled};
use crate::egress::LinkRef;

/// From this session counter on, a conversation is worth a lasting link. Spec ACC-20.
const SUBNET_FROM: u32 = 8;
/// From this one on, its recipient may have found a nearer relay. Spec RNG-40.
const FOLLOW_FROM: u32 = 4;

/// Returns whether two nodes have talked enough for an introduction. If that has brought no link, they meet
/// at the recipient's home. Spec RNG-23, OVL-22.
pub(crate) fn shorten_route<'a>(host: &mut impl Host<'a>, settled: &Settled, at: LinkRef) -> bool {
    let Some((upkeep, (mut ring, cx, routing))) = host.upkeep() else {
        return true;
    };
    if ring.is_small() {
        return settled.session.is_some() || !upkeep.waiting.is_crowded(&ring);
    }
    let dst = settled.contact.handle;
    // The first two session messages leave the introduction time to work.
    let counter = settled
        .session
        .filter(|_| settled.purpose != Purpose::Protocol)
        .map_or(0, |(_, n)| n);
    if counter > 1 && !is_last_relay(&ring, cx, at, dst) {
        find_shortcut(host, dst, 1);
        return true;
    }
    if counter >= FOLLOW_FROM
        && settled.purpose == Purpose::Application
        && cx.config.has_windows()
        && routing.linked_to(cx, dst).is_none()
        && upkeep.conversations.is_due(dst, cx.now)
    {
        upkeep.finds.start(&mut ring, cx, dst, 1);
    }
    if counter >= SUBNET_FROM
        && let Some(other) = upkeep.join_subnet(&mut ring, cx, at, dst)
    {
        routing.keep_routes(dst, |over| over != at);
        dial_relays(host, dst, |_, relay| relay == other);
    }
    settled.session.is_some()
}
